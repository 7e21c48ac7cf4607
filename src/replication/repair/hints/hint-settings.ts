export interface HintSettings {
  /**
   * If false, no hints are stored and no write is sloppy; read repair and anti-entropy recover missed writes. Existing
   * hints are still delivered.
   */
  readonly enabled: boolean;
  /** Lifetime of a hint, except for those stored with `untilDelivered`. */
  readonly expireMs: number;
  /**
   * Approximate limit per holder. Each gateway polls the count and adds its own hints between polls, because an exact
   * counter would be a hot row.
   */
  readonly maxHints: number;
  readonly maxBytes: number;
  /** Maximum delivery rate per gateway, over all targets. */
  readonly replayPerSecond: number;
  /** Interval between polls of the holders while there may be hints. A recovering replica causes one at once. */
  readonly pollIntervalMs: number;
  /** Time that a gateway has to deliver claimed hints before another gateway may claim them. */
  readonly claimMs: number;
}

/**
 * A lifetime of 100 years, for hints that may be the only trace of a write: those that counted as an acknowledgement,
 * and those that point to a row no primary has.
 */
export const untilDelivered = 36_525 * 86_400_000;

export const defaultHintSettings: HintSettings = {
  enabled: true,
  expireMs: 3 * 3_600_000,
  maxHints: 100_000,
  maxBytes: 256 * 1_048_576,
  replayPerSecond: 1_000,
  pollIntervalMs: 1_000,
  claimMs: 5_000,
};
