import {
  isTombstone,
  latestUs,
  pastOf,
  registerOf,
  visibleVersions,
  type Cell,
  type Sibling,
} from '../../replication/causality/cell.ts';
import { withCountersInRange } from '../../replication/merging/counter-limits.ts';
import { mergedRecord, mergedVersions } from '../../replication/merging/merged-cell.ts';
import { detached } from '../../base/runtime/detached.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { detachedSibling, detachedVector } from './cache/sizes.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { policies } from '../metadata/policies.ts';
import { scalarTypesIn } from './records/counter-range.ts';
import { resolutions } from '../metadata/resolution.ts';
import type { ValueFlags } from './request-flags.ts';
import type { Entry } from './store.ts';
import { withPauses } from '../../base/runtime/pauses.ts';
import type { SliceClock } from '../../base/runtime/time-slices.ts';

interface Reading {
  readonly cell: Cell;
  readonly nowMs: number;
  /** Set if the losing variants of a document are not needed, which can save its merge. */
  readonly ignoresLosers?: boolean;
}

/** Like `toEntry`, but lets other requests run during a long merge. Returns a promise only if it has to wait. */
export function toEntryInTurn(
  clock: SliceClock,
  { keyspace, key }: Pick<Entry, 'keyspace' | 'key'>,
  reading: Reading,
): Entry | Promise<Entry> {
  return withPauses(clock, () => toEntry(keyspace, key, reading));
}

/** Returns the cell as a reader sees it at `nowMs`. A gateway calls it within `withPauses`, because it may merge. */
export function toEntry(keyspace: Keyspace, key: string, args: Reading): Entry {
  const { cell, nowMs } = args;
  if (policies[keyspace.conflicts].merges) {
    const { model } = keyspace;
    const exact =
      args.ignoresLosers && cell.siblings.length === 1
        ? mergedVersions(cell, -Infinity, { isRecord: model !== undefined, maxLosers: 0 })
        : (model ? recordOf : documentOf)(cell);
    const merged = model ? withCountersInRange(exact, cell.siblings, scalarTypesIn(model)) : exact;
    // The first version carries the expiry of the whole document.
    const isExpired = (merged[0]?.expiresAtMs ?? Infinity) <= nowMs;
    return { keyspace, key, cell, live: isExpired ? [] : merged };
  }
  const versions = visibleVersions(cell);
  const isDeletedOrExpired = (sibling: Sibling): boolean => isTombstone(sibling, nowMs);
  const live = versions.some(isDeletedOrExpired)
    ? versions.filter((sibling) => !isDeletedOrExpired(sibling))
    : versions;
  return { keyspace, key, cell, live };
}

const [documentOf, recordOf] = [mergingOnce(mergedVersions), mergingOnce(mergedRecord)];

/**
 * Returns a function that merges a cell as it reads before it expires. The result stays with the cell if the cache's
 * estimate of its size allows for that: one merged copy of several versions, but no losing variants.
 */
function mergingOnce(merge: typeof mergedVersions): (cell: Cell) => readonly Sibling[] {
  const slotOf = memoize<Cell, { merged: readonly Sibling[] | undefined }>(() => ({
    merged: undefined,
  }));
  return (cell) => {
    const slot = slotOf(cell);
    if (slot.merged) return slot.merged;
    const merged = merge(cell, -Infinity);
    const isCopy = merged.length > 0 && merged[0] !== cell.siblings[0];
    if (!isCopy || (merged.length === 1 && cell.siblings.length > 1)) slot.merged = merged;
    return merged;
  };
}

/** Returns the versions that give a key this value again if they are written in order. */
export function versionsToRestore({ keyspace, live }: Entry): readonly Sibling[] {
  // The merged document comes first, followed by the variants that lost.
  return policies[keyspace.conflicts].merges ? live.slice(0, 1) : live.toReversed();
}

/** Returns whether concurrent writes left different values, which a client has to reconcile. */
export function isInConflict({ keyspace, live, conflictSummary }: Entry): boolean {
  if (conflictSummary) return conflictSummary.inConflict;
  if (policies[keyspace.conflicts].merges) return false;
  return live.some(({ value }) => value !== live[0]?.value);
}

/** Returns the version that provides the value, or undefined if the key is absent or has an unresolved conflict. */
export function currentVersion(entry: Entry): Sibling | undefined {
  const { keyspace, live, conflictSummary } = entry;
  if (conflictSummary) return conflictSummary.current;
  const newest = live[0];
  if (!newest || live.length === 1 || policies[keyspace.conflicts].merges) return newest;
  if (isInConflict(entry)) return resolutions[keyspace.resolve]([newest, ...live.slice(1)]);
  // All values are equal, so the value lasts until the last version expires.
  return live.reduce((best, version) =>
    expiryOrInfinity(version) > expiryOrInfinity(best) ? version : best,
  );
}

function expiryOrInfinity({ expiresAtMs = Infinity }: Sibling): number {
  return expiresAtMs;
}

/** Placeholder for a value that the client did not select. JSON text is never empty, so it is unambiguous. */
export const omittedValue = '';

/** MERGE keyspaces always need the values, because a document's context is computed from them. */
export function shouldOmitValues(
  { conflicts }: Keyspace,
  { omitValues = false }: ValueFlags,
): boolean {
  return omitValues && !policies[conflicts].merges;
}

/** The other strings of an entry are cut from the same text as its values. Beyond this, they are worth copying. */
const maxRetainedChars = 1_024;

/** Returns the entry with placeholders instead of values. The result must never be written to a replica. */
export function withoutValues(entry: Entry): Entry {
  const { key, cell, live } = entry;
  const isLarge = cell.siblings.some(({ value }) => (value?.length ?? 0) > maxRetainedChars);
  const strip = (sibling: Sibling): Sibling => {
    const bare = sibling.value === null ? sibling : { ...sibling, value: omittedValue };
    return isLarge ? detachedSibling(bare) : bare;
  };
  const context = isLarge ? detachedVector(cell.context) : cell.context;
  const stripped = {
    ...entry,
    key: isLarge ? detached(key) : key,
    cell: { ...cell, context, siblings: cell.siblings.map(strip) },
  };
  if (live.length < 2) return { ...stripped, live: live.map(strip) };
  const current = currentVersion(entry);
  const conflictSummary = { inConflict: isInConflict(entry), current: current && strip(current) };
  return { ...stripped, live: live.map(strip), conflictSummary };
}

/**
 * Returns a string that sorts higher as the cell sees more writes. It also grows when a key is recreated after its
 * tombstone was collected, because new dots start at the current time. Concurrent states are ordered arbitrarily.
 *
 * The format is the latest time in the context (µs, 16 digits), then the sum of all counters (20 digits). The maximum
 * alone would not grow when an event from a slower clock is added.
 */
export function revisionOf(cell: Cell): string {
  let sum = 0n;
  // Sum each ballot as one number. If it were split into time and proposer number, a later round with a smaller
  // proposer number could lower the sum.
  const past = pastOf(cell);
  // A commit changes how the cell reads before it changes the cell.
  if (registerOf(cell)?.isUnfinished) sum += 1n;
  for (const counter of past.values()) sum += BigInt(counter);
  return `${String(latestUs(past)).padStart(16, '0')}.${String(sum).padStart(20, '0')}`;
}
