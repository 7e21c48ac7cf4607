import { tokensOfArcs, type TokenRange } from '../../replica/buckets.ts';

/** What one statement looks at on the way round a ring. */
export interface Stretch {
  readonly tokens: TokenRange;
  /** The step at which the next one begins; not a whole number where a step is cut. */
  readonly end: number;
}

/** Into so many pieces at most a step is cut. A power of two, so that their sums are exact. */
const pieces = 4_096;

/**
 * The stretch from `step` on, of a ring of `steps`, that is about `length` steps long: whole steps where it can
 * be, and a part of one where a step holds too many rows.
 *
 * Law: stretches that each begin at the end of the one before have every token once.
 */
export function stretchFrom(steps: number, step: number, length: number): Stretch {
  const wanted =
    length >= 1
      ? Math.floor(step + length)
      : Math.min(Math.floor(step) + 1, step + Math.ceil(length * pieces) / pieces);
  const end = Math.min(steps, wanted);
  return { tokens: tokensOfArcs(steps * pieces, step * pieces, end * pieces - 1), end };
}
