import type { ChangedKey } from '../../../replication/replica/change-source.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { KeyBloomFilter } from '../../../replication/replica/key-bloom-filter.ts';
import { listedKeys, type Selector } from '../selector.ts';
import { RangeIndex } from '../../../replication/placement/range-index.ts';

interface KeyspaceEntry<T> {
  readonly members: Set<T>;
  readonly rangeMembers: RangeIndex<T>;
  readonly liveQueries: RangeIndex<T>;
}

/**
 * Indexes subscriptions by the keys that they follow: a map for listed keys, and a tree per keyspace for ranges. Live
 * queries have a tree of their own, because `QueryRouter` dispatches to them.
 */
export class SubscriberRegistry<T extends { readonly selector: Selector }> {
  readonly #byKey = new Map<string, Set<T>>();
  readonly #keyspaces = new Map<string, KeyspaceEntry<T>>();
  readonly #filter = new KeyBloomFilter(() => this.#keys());
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** A Bloom filter over the keys that are followed one by one. */
  get bloomFilter(): Uint8Array {
    return this.#filter.bytes;
  }

  add(member: T): void {
    const { tenant, storageName, selections } = member.selector;
    const name = refName({ tenant, storageName, key: '' });
    const entry = this.#keyspaces.get(name) ?? {
      members: new Set<T>(),
      rangeMembers: new RangeIndex<T>(),
      liveQueries: new RangeIndex<T>(),
    };
    this.#keyspaces.set(name, entry);
    entry.members.add(member);
    this.#size++;
    const keys = listedKeys(member.selector);
    if (selections) entry.liveQueries.add(member, member.selector);
    else if (keys) for (const key of keys) this.#keyMembers(member.selector, key).add(member);
    else entry.rangeMembers.add(member, member.selector);
  }

  remove(member: T): void {
    const { tenant, storageName, selections } = member.selector;
    const name = refName({ tenant, storageName, key: '' });
    const entry = this.#keyspaces.get(name);
    if (!entry?.members.delete(member)) return;
    if (entry.members.size === 0) this.#keyspaces.delete(name);
    this.#size--;
    const keys = listedKeys(member.selector);
    if (selections) entry.liveQueries.delete(member);
    else if (keys) for (const key of keys) this.#removeKey(member, key);
    else entry.rangeMembers.delete(member);
  }

  #removeKey(member: T, key: string): void {
    const { tenant, storageName } = member.selector;
    const members = this.#keyMembers(member.selector, key);
    members.delete(member);
    if (members.size > 0) return;
    this.#byKey.delete(refName({ tenant, storageName, key }));
    this.#filter.remove();
  }

  has(changed: ChangedKey): boolean {
    if (this.#byKey.has(refName(changed))) return true;
    const entry = this.#keyspaceOf(changed);
    return (
      entry !== undefined &&
      (entry.liveQueries.covers(changed.key) || entry.rangeMembers.covers(changed.key))
    );
  }

  /**
   * Returns the key's own subscribers and then those of ranges, each in the order in which they were added. The result
   * is a copy, so subscriptions may close while the caller iterates.
   */
  subscribersOf(changed: ChangedKey): readonly T[] {
    const ofKey = this.#byKey.get(refName(changed));
    const ofRanges = this.#keyspaceOf(changed)?.rangeMembers.find(changed.key) ?? [];
    return ofKey ? [...ofKey, ...ofRanges] : ofRanges;
  }

  /** Returns any subscriber of the key's keyspace. */
  anyOfKeyspace(changed: ChangedKey): T | undefined {
    return this.#keyspaceOf(changed)?.members.values().next().value;
  }

  #keyspaceOf({ tenant, storageName }: ChangedKey): KeyspaceEntry<T> | undefined {
    return this.#keyspaces.get(refName({ tenant, storageName, key: '' }));
  }

  #keyMembers({ tenant, storageName }: Selector, key: string): Set<T> {
    const name = refName({ tenant, storageName, key });
    const existing = this.#byKey.get(name);
    if (existing) return existing;
    const members = new Set<T>();
    this.#byKey.set(name, members);
    this.#filter.add(key);
    return members;
  }

  *#keys(): Iterable<string> {
    for (const name of this.#byKey.keys()) yield name.slice(name.lastIndexOf('\0') + 1);
  }
}
