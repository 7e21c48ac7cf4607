/** One gateway's view of a cluster-wide limit. */
export interface SharedLimit {
  readonly limit: number;
  /** Demand at this gateway. */
  readonly own: number;
  /** Combined demand at all other gateways. */
  readonly others: number;
  /** Number of gateways, including this one. */
  readonly gateways: number;
}

/**
 * Returns this gateway's share of a limit: its own demand plus an equal part of the unused remainder. If total demand
 * exceeds the limit, shares are proportional to demand.
 *
 * Invariant: the shares of gateways with the same view add up to the limit.
 * Invariant: while total demand is below the limit, each share covers its gateway's demand.
 */
export function localShare({ limit, own, others, gateways }: SharedLimit): number {
  const totalDemand = own + others;
  if (totalDemand > limit) return (limit * own) / totalDemand;
  return own + (limit - totalDemand) / gateways;
}

/**
 * Like `localShare`, for indivisible units such as in-flight requests. Rounds down, but grants one more than the
 * current demand while one is free, so that the last slot is not stranded at an idle gateway.
 */
export function integerShare(shared: SharedLimit): number {
  const { limit, own, others } = shared;
  const floored = Math.floor(localShare(shared) + 1e-9);
  return own + others + 1 <= limit ? Math.max(floored, own + 1) : floored;
}
