/**
 * If a feed can miss brief access, a result that only a gateway computes is read until two reads agree. See "Brief
 * access" in docs/internals/client.md.
 */
import { sameJson } from './json.ts';
import type { ListState } from './list-state.ts';
import { maxLagMs } from './record-state.ts';
import type { SyncData } from './sync-data.ts';

/** Forgetting a digest costs another read, so those of all current results must fit. */
const [spareDigests, digestsPerList] = [10_000, 8];

/**
 * Returns when the newest of a result's digests first arrived. A digest identifies the records that were counted, skipped
 * or related, which can differ between two equal results.
 */
export function noteDigests<Value>(data: SyncData<Value>, digests: readonly number[]): number {
  if (data.digests.size > spareDigests + digestsPerList * data.lists.size) data.digests.clear();
  return digests.reduce((latest, digest) => {
    const at = data.digests.get(digest) ?? data.tick();
    data.digests.set(digest, at);
    return Math.max(latest, at);
  }, 0);
}

/** Call it before subscribing. The new feed finds every record behind the current result. */
export function confirmResult<Value>(data: SyncData<Value>, list: ListState<Value>): void {
  if (list.spec.dependsOn) list.lastResult = { value: resultOf(data, list), sinceMs: -Infinity };
}

/** Returns when to confirm the list's result, in Unix milliseconds, or Infinity if a read has done so. */
export function confirmAtMs<Value>(data: SyncData<Value>, list: ListState<Value>, nowMs: number) {
  const value = resultOf(data, list);
  // The clock may have been set back.
  if (!sameJson(value, list.lastResult.value) || list.lastResult.sinceMs > nowMs)
    list.lastResult = { value, sinceMs: nowMs };
  const atMs = list.lastResult.sinceMs + maxLagMs;
  return atMs > list.readAtMs ? atMs : Infinity;
}

/** Includes the last event, because a missed record can offset its effect. */
function resultOf<Value>(data: SyncData<Value>, list: ListState<Value>): unknown {
  const rows = data.confirmedRows(list).slice(0, list.isWindow ? list.size : undefined);
  const shown = list.spec.isSummary ? list.extras : rows.map(({ id }) => id);
  return [list.outdatedAt, list.digestedAt, shown];
}
