/** The reads of a cascade. They bypass the cache, and their write-back brings what they return to a majority. */
import { ordinaryPart } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { StoreError } from '../../../base/errors.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels } from '../../metadata/levels.ts';
import { maxBatchSize } from '../../service/request/validation.ts';
import { isValidKey } from '../../metadata/keyspaces/key-checks.ts';
import type {
  ConsistencyOptions,
  Entry,
  OperationScope,
  Page,
  Store,
} from '../../service/store.ts';
import type { Link } from '../../metadata/keyspaces/link.ts';
import { isPrepared, mayHideRevival } from '../../metadata/keyspaces/prepared-cascades.ts';
import { isDeleted } from './verdicts.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

export interface CascadeDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  /** The store below access rules and quotas. */
  readonly store: Store;
}

type ReadLevel = 'QUORUM' | 'ALL';

export const cascadeTimeoutMs = 5_000;

export function readOptions({ minimumReadLevel }: Keyspace, level: ReadLevel): ConsistencyOptions {
  const isTooWeak = levels[level].strength < levels[minimumReadLevel].strength;
  return { level: isTooWeak ? minimumReadLevel : level, timeoutMs: cascadeTimeoutMs };
}

export const uncached: OperationScope = { bypassesCache: true };

/** Returns those of the IDs that a majority holds as deleted. Throws CONFLICT if the keyspace has been replaced. */
export async function findDeleted(
  { store, coordinator }: CascadeDeps,
  link: Link,
  ids: Iterable<string>,
  level: ReadLevel = 'QUORUM',
): Promise<readonly string[]> {
  const { tenant, parent } = link;
  // An ID field accepts strings that no record can have as its key.
  const keys = [...new Set(ids)].filter(isValidKey);
  const deleted: string[] = [];
  for (let from = 0; from < keys.length; from += maxBatchSize) {
    const batch = { keyspace: parent.name, keys: keys.slice(from, from + maxBatchSize) };
    const options = readOptions(parent, level);
    const { entries } = await store.getMany({ tenant }, batch, options, uncached);
    checkGeneration(parent, entries);
    const checking = mapWithPauses(coordinator.clock, entries, (entry) => {
      if (isDeleted(link, entry)) deleted.push(entry.key);
    });
    if (checking instanceof Promise) await checking;
  }
  return deleted;
}

/** Like `findDeleted`, on the evidence of every replica that may have acknowledged a write to the parent. */
export async function confirmDeleted(
  deps: CascadeDeps,
  link: Link,
  keys: readonly string[],
): Promise<readonly string[]> {
  if (!mayHideRevival(link.parent)) return findDeleted(deps, link, keys);
  await checkFallbacks(deps, link.parent, keys);
  return findDeleted(deps, link, keys, 'ALL');
}

/** Reads a page of children for each parent. The pages reflect every acknowledged move. */
export async function readChildren(
  deps: CascadeDeps,
  { tenant, child, field, index }: Link,
  {
    parents,
    first,
  }: { parents: readonly { key: string; after?: string | undefined }[]; first: number },
): Promise<readonly Page[]> {
  const hasMajority = isPrepared(child, field);
  const queries = parents.map(({ key, after }) => ({ equal: [JSON.stringify(key)], first, after }));
  const checked = new Set<string>();
  // A sloppy move can be delivered between a read and its check, so the pages must be read after their keys' checks.
  for (;;) {
    const { pages } = await deps.store.findEach(
      { tenant },
      { keyspace: child.name, index, queries },
      readOptions(child, hasMajority ? 'QUORUM' : 'ALL'),
      uncached,
    );
    const entries = pages.flatMap(({ edges }) => edges.map(({ entry }) => entry));
    checkGeneration(child, entries);
    const unchecked = (hasMajority ? [] : entries.map(({ key }) => key)).filter(
      (key) => !checked.has(key) && deps.cluster.placeKey(child, key).fallbacks.length > 0,
    );
    if (unchecked.length === 0) return pages;
    await checkFallbacks(deps, child, unchecked);
    for (const key of unchecked) checked.add(key);
  }
}

/** Throws QUORUM_UNAVAILABLE if a sloppy write to one of the keys may not have reached a primary yet. */
export async function checkFallbacks(
  { cluster, coordinator }: Pick<CascadeDeps, 'cluster' | 'coordinator'>,
  keyspace: Keyspace,
  keys: readonly string[],
): Promise<void> {
  const options = deadlineIn(coordinator.clock, cascadeTimeoutMs);
  const checks = keys.flatMap((key) => {
    const { ref, fallbacks } = cluster.placeKey(keyspace, key);
    return fallbacks.map(async ({ replica }) => {
      const stored = await replica.read(ref, options).catch(() => undefined);
      if (stored && ordinaryPart(stored.cell).siblings.length === 0) return;
      const message = `Replica "${replica.id}" may hold a sloppy write that has not been delivered.`;
      throw new StoreError('QUORUM_UNAVAILABLE', message);
    });
  });
  await Promise.all(checks);
}

function checkGeneration({ name, storageName }: Keyspace, entries: readonly Entry[]): void {
  if (entries.some(({ keyspace }) => keyspace.storageName !== storageName))
    throw new StoreError('CONFLICT', `Keyspace "${name}" was replaced during the cascade.`);
}
