import type {
  ChangedKey,
  ChangeFilter,
  KeyRange,
} from '../../../replication/replica/change-source.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { KeyBloomFilter } from '../../../replication/replica/key-bloom-filter.ts';
import { listedKeys, type Selector } from '../selector.ts';
import { RangeIndex } from '../../../replication/placement/range-index.ts';

interface KeyspaceEntry<T> {
  readonly range: KeyRange;
  readonly rangeMembers: RangeIndex<T>;
  members: number;
  liveQueries: number;
}

/**
 * Indexes subscriptions by the keys that they follow: a map for listed keys, and a tree per keyspace for ranges. Live
 * queries are only counted, because `QueryRouter` dispatches to them.
 */
export class SubscriberRegistry<T extends { readonly selector: Selector }> {
  readonly #byKey = new Map<string, Set<T>>();
  readonly #keyspaces = new Map<string, KeyspaceEntry<T>>();
  readonly #filter = new KeyBloomFilter(() => this.#keys());
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /**
   * Returns the filter for log reads. A keyspace with a range subscription or a live query is read in full; the others
   * go through the Bloom filter.
   */
  wanted(): Pick<ChangeFilter, 'ranges' | 'keyFilter'> {
    const ranges: KeyRange[] = [];
    const keyspaces: KeyRange[] = [];
    for (const { range, rangeMembers, liveQueries } of this.#keyspaces.values())
      (rangeMembers.size + liveQueries > 0 ? ranges : keyspaces).push(range);
    return { ranges, keyFilter: { keyspaces, bloomFilter: this.#filter.bytes } };
  }

  add(member: T): void {
    const { tenant, storageName, selection } = member.selector;
    const name = refName({ tenant, storageName, key: '' });
    const entry = this.#keyspaces.get(name) ?? {
      range: { tenant, storageName, from: '', to: undefined },
      rangeMembers: new RangeIndex<T>(),
      members: 0,
      liveQueries: 0,
    };
    this.#keyspaces.set(name, entry);
    entry.members++;
    this.#size++;
    const keys = listedKeys(member.selector);
    if (selection) entry.liveQueries++;
    else if (keys) for (const key of keys) this.#keyMembers(member.selector, key).add(member);
    else entry.rangeMembers.add(member, member.selector);
  }

  remove(member: T): void {
    const { tenant, storageName, selection } = member.selector;
    const name = refName({ tenant, storageName, key: '' });
    const entry = this.#keyspaces.get(name);
    if (!entry) return;
    if (--entry.members === 0) this.#keyspaces.delete(name);
    this.#size--;
    const keys = listedKeys(member.selector);
    if (selection) entry.liveQueries--;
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
    return entry !== undefined && (entry.liveQueries > 0 || entry.rangeMembers.covers(changed.key));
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
