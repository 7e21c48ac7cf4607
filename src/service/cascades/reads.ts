/** The reads of a cascade. They bypass the cache, and their write-back brings what they return to a majority. */
import { ordinaryPart } from '../../causality/cell.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { StoreError } from '../../errors.ts';
import { deadlineIn } from '../../runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Directory } from '../keyspaces/directory.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { levels } from '../levels.ts';
import { isValidKey, maxBatchSize } from '../request/validation.ts';
import type { ConsistencyOptions, Entry, Page, Store } from '../store.ts';
import type { Link } from './link.ts';
import { isDeleted, mayHideMove, mayHideRevival } from './verdicts.ts';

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
  return {
    level: isTooWeak ? minimumReadLevel : level,
    bypassesCache: true,
    timeoutMs: cascadeTimeoutMs,
  };
}

/** Reads any number of keys. Throws CONFLICT if the keyspace has been replaced. */
export async function readKeys(
  { store }: CascadeDeps,
  keyspace: Keyspace,
  { keys, level }: { readonly keys: readonly string[]; readonly level: ReadLevel },
): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  for (let from = 0; from < keys.length; from += maxBatchSize) {
    const batch = { keyspace: keyspace.name, keys: keys.slice(from, from + maxBatchSize) };
    const read = await store.getMany(
      { tenant: keyspace.tenant },
      batch,
      readOptions(keyspace, level),
    );
    entries.push(...read.entries);
  }
  checkGeneration(keyspace, entries);
  return entries;
}

/** Returns those of the IDs that a majority holds as deleted. That is a reason to look closer, but not to act. */
export async function findDeleted(
  deps: CascadeDeps,
  link: Link,
  ids: Iterable<string>,
): Promise<readonly string[]> {
  // An ID field accepts strings that no record can have as its key.
  const keys = [...new Set(ids)].filter(isValidKey);
  const entries = await readKeys(deps, link.parent, { keys, level: 'QUORUM' });
  return entries.flatMap((entry) => (isDeleted(link, entry) ? entry.key : []));
}

/** Returns those of the keys that are deleted, on the evidence of every replica that may have acknowledged a write. */
export async function confirmDeleted(
  deps: CascadeDeps,
  link: Link,
  keys: readonly string[],
): Promise<ReadonlySet<string>> {
  const mayHideWrite = mayHideRevival(link.parent);
  if (mayHideWrite) await checkFallbacks(deps, link.parent, keys);
  const entries = await readKeys(deps, link.parent, { keys, level: levelFor(deps, mayHideWrite) });
  return new Set(entries.flatMap((entry) => (isDeleted(link, entry) ? entry.key : [])));
}

/** Reads a page of children for each parent, from every replica that may have acknowledged a move. */
export async function readChildren(
  deps: CascadeDeps,
  { tenant, child, field, index }: Link,
  {
    parents,
    first,
  }: { parents: readonly { key: string; after?: string | undefined }[]; first: number },
): Promise<readonly Page[]> {
  const mayHideWrite = mayHideMove(child, field);
  const queries = parents.map(({ key, after }) => ({ equal: [JSON.stringify(key)], first, after }));
  const options = readOptions(child, levelFor(deps, mayHideWrite));
  const { pages } = await deps.store.findEach(
    { tenant },
    { keyspace: child.name, index, queries },
    options,
  );
  const entries = pages.flatMap(({ edges }) => edges.map(({ entry }) => entry));
  checkGeneration(child, entries);
  if (mayHideWrite)
    await checkFallbacks(
      deps,
      child,
      entries.map(({ key }) => key),
    );
  return pages;
}

/** Uses ALL whenever that costs no wait, because a weak write may date from before the model forbade it. */
function levelFor({ cluster }: CascadeDeps, mayHideWrite: boolean): ReadLevel {
  const isHealthy = cluster.members.every(({ votes, acceptsWrites }) => votes && acceptsWrites);
  return mayHideWrite || isHealthy ? 'ALL' : 'QUORUM';
}

/** Throws QUORUM_UNAVAILABLE if a sloppy write to one of the keys may not have reached a primary yet. */
async function checkFallbacks(
  { cluster, coordinator }: CascadeDeps,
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
