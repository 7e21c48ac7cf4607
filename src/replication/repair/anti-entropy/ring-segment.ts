import { tokensOfArcs, type TokenRange } from '../../replica/buckets.ts';

/** The part of the ring that one statement covers. */
export interface RingSegment {
  readonly tokens: TokenRange;
  /** The step at which the next segment starts. It is fractional if a step was subdivided. */
  readonly end: number;
}

/** A power of two, so that sums of pieces are exact in floating point. */
const piecesPerStep = 4_096;

/**
 * Yields consecutive segments from step `from` to the end of the ring. `nextLength` is called before each one, so that
 * the caller can size it by the rows found in the previous one.
 */
export function* ringSegments(
  steps: number,
  from: number,
  nextLength: () => number,
): Generator<RingSegment & { readonly length: number }> {
  for (let step = from; step < steps;) {
    const segment = segmentFrom(steps, step, nextLength());
    yield { ...segment, length: segment.end - step };
    step = segment.end;
  }
}

/**
 * Returns a segment of about `length` steps that starts at `step`, on a ring of `steps` steps. It ends on a step
 * boundary unless `length` is below 1.
 *
 * Invariant: consecutive segments cover every token exactly once.
 */
export function segmentFrom(steps: number, step: number, length: number): RingSegment {
  const end = Math.min(steps, length >= 1 ? Math.floor(step + length) : endInStep(step, length));
  return {
    tokens: tokensOfArcs(steps * piecesPerStep, step * piecesPerStep, end * piecesPerStep - 1),
    end,
  };
}

/**
 * Avoids leaving a tiny remainder. It might hold no rows, and the next segment would then be sized for an empty
 * keyspace.
 */
function endInStep(step: number, length: number): number {
  const next = Math.floor(step) + 1;
  const end = step + Math.ceil(length * piecesPerStep) / piecesPerStep;
  return next - end < length / 2 ? next : end;
}
