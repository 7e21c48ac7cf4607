import type { Random } from './random.ts';

export interface Backoff {
  readonly initialMs: number;
  readonly maxMs: number;
}

/**
 * Returns an exponential delay: `initialMs` for retry 0, doubling up to `maxMs`. With `jitter`, the delay is scaled by
 * a random factor in [0.5, 1), so that callers do not retry in lockstep.
 */
export function backoffMs({ initialMs, maxMs }: Backoff, retry: number, jitter?: Random): number {
  const delayMs = Math.min(maxMs, initialMs * 2 ** retry);
  return jitter ? delayMs * (0.5 + jitter.next() / 2) : delayMs;
}
