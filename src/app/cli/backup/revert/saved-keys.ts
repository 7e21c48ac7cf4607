/** Selects the keys that a revert examines, with their earlier values. */
import { toEntry, versionsToRestore } from '../../../../data/service/entry.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import type { Spool } from '../../transfer/import/spool.ts';
import { distinct, type Version } from '../../transfer/import/versions.ts';
import { fromCellRecord, type BackupRecord } from '../records.ts';
import { KeyBuckets, SpooledList } from '../../transfer/write/spooled-list.ts';
import { idOf, type KeyRef } from '../../transfer/write/change.ts';
import { parentsOf } from '../../transfer/write/parents.ts';
import type { Target, Targets } from './targets.ts';

/** The keys that the command line names. */
export interface Scope {
  readonly keyspaces: ReadonlySet<string>;
  readonly prefix: string | undefined;
  /** Undefined for all keys. */
  readonly keys: ReadonlySet<string> | undefined;
}

export interface SavedKey {
  readonly key: string;
  /** Oldest first, including those that have expired. Empty if the key did not exist. */
  readonly versions: readonly Version[];
  /** Set if the versions are those that the key had when the logs were read. Only the logs give this and the rest. */
  readonly wasLive?: boolean;
  /** When the key was first deleted, in µs since 1970, or Infinity if it was not. */
  readonly deletedUs?: number;
  readonly cleared?: readonly ClearedLink[];
}

/** The last parent that a `SET_NULL` field referred to, and when it was cleared, in µs since 1970. */
export interface ClearedLink {
  readonly field: string;
  readonly parent: KeyRef;
  readonly us: number;
}

/** When each record whose deletion is to be undone was deleted, by ID. See `findAncestors`. */
export type Ancestors = ReadonlyMap<string, number>;

/** A key to compare with the live keyspace. It is in the scope, or is a child that `--with-children` adds, or both. */
export interface Candidate extends SavedKey {
  readonly isInScope: boolean;
  /** True if deleting a record in the scope would have deleted this one. */
  readonly isDescendant: boolean;
  /** The fields that such a deletion would have cleared, with their IDs. */
  readonly links: readonly (readonly [field: string, id: string])[];
}

/** Spools the keys that had a value, by keyspace. `wants` receives each key of the tenant, which is a stored name. */
export async function readSavedKeys(
  records: AsyncIterable<BackupRecord>,
  options: { tenant: string; spool: Spool; wants: (keyspace: string, key: string) => boolean },
): Promise<ReadonlyMap<string, Iterable<SavedKey>>> {
  const lists = new Map<string, SpooledList<SavedKey>>();
  let keyspace: Keyspace | undefined;
  for await (const record of records) {
    if ('keyspace' in record) {
      const { tenant, name, settings } = record.keyspace;
      keyspace =
        tenant === options.tenant ? { ...settings, tenant, name, storageName: name } : undefined;
      if (keyspace) lists.set(name, new SpooledList(options.spool));
    }
    if (!('key' in record) || !keyspace || !options.wants(keyspace.name, record.key)) continue;
    const { key, cell } = fromCellRecord(record);
    const siblings = versionsToRestore(toEntry(keyspace, key, { cell, nowMs: 0 }));
    const versions = siblings.flatMap(({ value, expiresAtMs = Infinity }) =>
      value === null ? [] : { json: value, expiresAtMs },
    );
    if (versions.length > 0) lists.get(keyspace.name)?.push({ key, versions: distinct(versions) });
  }
  return lists;
}

export function isInScope(
  { keyspaces, prefix = '', keys }: Scope,
  keyspace: string,
  key: string,
): boolean {
  return keyspaces.has(keyspace) && key.startsWith(prefix) && keys?.has(key) !== false;
}

/** Returns the keyspaces whose records `onDelete` can change after a deletion in the scope. */
export function childKeyspaces({ keyspaces }: Scope, { links }: Targets): ReadonlySet<string> {
  const parents = new Set(keyspaces);
  const children = new Set<string>();
  for (const keyspace of parents)
    for (const { child, action } of links.filter(({ parent }) => parent === keyspace)) {
      children.add(child);
      if (action === 'CASCADE') parents.add(child);
    }
  return children;
}

export interface SavedKeyspace {
  readonly target: Target;
  readonly keys: Iterable<SavedKey>;
}

/**
 * Returns the parents in the scope that may have been deleted, and their descendants that are parents too. It does not
 * ask whether they exist now, so a repeated revert finds the same children.
 */
export function findAncestors(
  saved: readonly SavedKeyspace[],
  scope: Scope,
  { links }: Targets,
): Ancestors {
  const ancestors = new Map<string, number>();
  const parents = saved.filter(({ target }) =>
    links.some(({ parent }) => parent === target.keyspace),
  );
  for (let size = -1; size < ancestors.size;) {
    size = ancestors.size;
    for (const one of parents)
      for (const { key, isInScope, isDescendant, deletedUs = 0 } of candidatesOf(
        one,
        scope,
        ancestors,
      ))
        if ((isInScope && deletedUs < Infinity) || isDescendant)
          ancestors.set(idOf({ keyspace: one.target.keyspace, key }), deletedUs);
  }
  return ancestors;
}

export function* candidatesOf(
  { target: { keyspace, shape }, keys }: SavedKeyspace,
  scope: Scope,
  ancestors: Ancestors,
): Generator<Candidate, void, void> {
  for (const saved of keys) {
    const parents = (ancestors.size === 0 ? [] : (shape?.cascades ?? []))
      .flatMap((cascade) =>
        parentsOf(shape, cascade, saved).map((parent) => ({ ...cascade, parent })),
      )
      .filter(({ parent }) => ancestors.has(idOf(parent)));
    // A client has cleared a field that became null before its parent was deleted.
    const cleared = saved.cleared?.filter(
      ({ parent, us }) => us >= (ancestors.get(idOf(parent)) ?? Infinity),
    );
    const links = [...parents.filter(({ action }) => action === 'SET_NULL'), ...(cleared ?? [])];
    const candidate = {
      ...saved,
      isInScope: isInScope(scope, keyspace, saved.key),
      isDescendant: parents.some(({ action }) => action === 'CASCADE'),
      links: links.map(({ field, parent }) => [field, parent.key] as const),
    };
    if (candidate.isInScope || candidate.isDescendant || links.length > 0) yield candidate;
  }
}

/** Returns the `live` keys that the backup lacks. */
export async function findNewKeys(
  live: AsyncIterable<string> | Iterable<string>,
  saved: Iterable<SavedKey>,
  spool: Spool,
): Promise<Iterable<Candidate>> {
  const keys = new SpooledList<{ readonly key: string }>(spool);
  for await (const key of live) keys.push({ key });
  const absent = { versions: [], isInScope: true, isDescendant: false, links: [] };
  return withoutKeys(keys, saved, spool).map(({ key }) => ({ key, ...absent }));
}

/** Returns the items whose keys are not among `others`. The two come in any order, so this is a hash join on disk. */
export function withoutKeys<Item extends { readonly key: string }>(
  items: Iterable<Item>,
  others: Iterable<{ readonly key: string }>,
  spool: Spool,
): IteratorObject<Item> {
  const [wanted, unwanted] = [new KeyBuckets<Item>(spool), new KeyBuckets<string>(spool)];
  for (const item of items) wanted.push(item.key, item);
  for (const { key } of others) unwanted.push(key, key);
  return wanted.buckets.values().flatMap((bucket, index) => {
    const known = new Set(unwanted.buckets[index]);
    return Iterator.from(bucket).filter(({ key }) => !known.has(key));
  });
}
