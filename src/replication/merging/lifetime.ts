import type { Sibling } from '../causality/cell.ts';
import type { Outcomes } from '../causality/outcomes.ts';
import { isDuplicate } from './duplicates.ts';

/** The combined expiry of a document's concurrent versions. */
export interface Lifetime {
  /** ms since 1970; undefined if the document does not expire. */
  readonly expiresAtMs: number | undefined;
  /** The time of the latest write that set the expiry, in µs since 1970, or 0. */
  readonly setAtUs: number;
  /**
   * If a write recreated the document after it expired, the time of that expiry, or else 0. Older parts are dropped.
   */
  readonly restartedAtUs: number;
}

/**
 * Returns the expiry of the longest-lived concurrent version. A version that only inherited its expiry, or is a
 * duplicate attempt, yields to a later write that set one, because its replica had missed that write.
 */
export function lifetimeOf(versions: readonly Sibling[], outcomes: Outcomes | undefined): Lifetime {
  const only = versions.length === 1 ? versions[0] : undefined;
  if (only && only.value !== null)
    return { expiresAtMs: only.expiresAtMs, setAtUs: expirySetAt(only), restartedAtUs: 0 };
  const live = versions.filter(({ value }) => value !== null);
  const setAtUs = Math.max(0, ...live.map(expirySetAt));
  const yields = (version: Sibling): boolean =>
    expirySetAt(version) < setAtUs &&
    (version.expirySetAtUs !== undefined || isDuplicate(version, outcomes));
  const expiresAtMs = latestExpiry(live.filter((version) => !yields(version)));
  const endUs = (expiresAtMs ?? Infinity) * 1_000;
  const afterExpiry = live.filter((version) => yields(version) && version.writtenAtUs >= endUs);
  return afterExpiry.length === 0
    ? { expiresAtMs, setAtUs, restartedAtUs: 0 }
    : { expiresAtMs: latestExpiry(afterExpiry), setAtUs, restartedAtUs: endUs };
}

export function isDeletedOrExpired(
  versions: readonly Sibling[],
  { expiresAtMs = Infinity }: Lifetime,
  nowMs: number,
): boolean {
  return expiresAtMs <= nowMs || versions.every(({ value }) => value === null);
}

/** Returns the latest expiry time of the versions, or undefined if any of them never expires. */
export function latestExpiry(live: readonly Sibling[]): number | undefined {
  const ends = live.flatMap(({ expiresAtMs }) => expiresAtMs ?? []);
  return live.length > 0 && ends.length === live.length ? Math.max(...ends) : undefined;
}

function expirySetAt({ expirySetAtUs, writtenAtUs }: Sibling): number {
  return expirySetAtUs ?? writtenAtUs;
}
