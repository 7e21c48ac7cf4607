import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import { allTermsOf, positionOf } from '../../../replication/indexing/terms.ts';
import { isWithin } from '../../../replication/placement/key-bounds.ts';
import { RangeIndex } from '../../../replication/placement/range-index.ts';
import type { PolledChange } from '../../../replication/replica/change-poller.ts';
import type { CacheEntry, Dependencies } from './cache-entry.ts';
import { unlessLong } from '../../../base/runtime/pauses.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

/** Finds the entries of one keyspace that a change concerns, without visiting the others. */
export class EntryRouter {
  readonly #byKey = new Map<string, CacheEntry[]>();
  readonly #byKeyRange = new RangeIndex<CacheEntry>();
  readonly #byPosition = new RangeIndex<CacheEntry>();
  readonly #indexPages = new Set<CacheEntry>();
  /** Lists the indexes that have had pages. */
  #catalog: IndexCatalog;

  constructor(merges: boolean) {
    this.#catalog = { version: 0, merges, indexes: [] };
  }

  add(entry: CacheEntry, { keys, range, index }: Dependencies): void {
    for (const key of keys) {
      const entries = this.#byKey.get(key);
      if (entries) entries.push(entry);
      else this.#byKey.set(key, [entry]);
    }
    if (!range) return;
    if (!index) return this.#byKeyRange.add(entry, range);
    this.#byPosition.add(entry, range);
    this.#indexPages.add(entry);
    const { indexes } = this.#catalog;
    if (!indexes.some(({ id }) => id === index.id))
      this.#catalog = { ...this.#catalog, indexes: [...indexes, index] };
  }

  delete(entry: CacheEntry, { keys, range, index }: Dependencies): void {
    for (const key of keys) {
      const entries = this.#byKey.get(key) ?? [];
      if (entries.length > 1) entries.splice(entries.indexOf(entry), 1);
      else this.#byKey.delete(key);
    }
    if (range) (index ? this.#byPosition : this.#byKeyRange).delete(entry);
    this.#indexPages.delete(entry);
  }

  /** The result is a copy, so entries may be deleted while the caller iterates. */
  route({ key, cell }: PolledChange, clock: Clock): ReadonlySet<CacheEntry> {
    const found = new Set([...(this.#byKey.get(key) ?? []), ...this.#byKeyRange.find(key)]);
    if (this.#indexPages.size === 0) return found;
    const terms = cell && unlessLong(() => termsOfCell(this.#catalog, cell, allTermsOf), clock);
    // Without its terms, the key may have entered any page.
    const pages =
      terms?.flatMap((term) => [...this.#byPosition.find(positionOf(term, key))]) ??
      this.#indexPages;
    for (const page of pages) if (isWithin(key, page.dependencies?.within ?? {})) found.add(page);
    return found;
  }
}
