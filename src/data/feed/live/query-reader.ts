import type { Cell } from '../../../replication/causality/cell.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Caller, ConsistencyOptions, RangeResult, Store } from '../../service/store.ts';
import { cellOfGeneration } from '../keyspaces/generations.ts';
import type { QueryConditions } from '../selector.ts';
import { readLevelOf, type FeedLevel, type FeedReadLevel } from '../subscription/feed-level.ts';
import { createLookup } from '../subscription/lookup.ts';

export interface QueryReaderOptions {
  readonly store: Pick<Store, 'get' | 'find'>;
  /** Returns whether every replica of the query's keys responds. */
  readonly reachesAll: () => boolean;
  readonly caller: Caller;
  readonly keyspace: Keyspace;
  readonly query: QueryConditions & { readonly index: string };
  readonly level: FeedLevel;
}

export interface KeyState {
  readonly key: string;
  readonly cell: Cell;
  readonly confirmedBy: number;
}

export interface Page {
  readonly first: number;
  readonly after: string | undefined;
}

export interface MatchPage {
  readonly matches: readonly KeyState[];
  /** The cursor of the next page. Undefined after the last one. */
  readonly next: string | undefined;
  /** True if a replica that can serve the client's own `find` was not read, and so was not repaired. */
  readonly isPartial: boolean;
}

const fromAll: ConsistencyOptions = { level: 'ALL', timeoutMs: 1_000 };

/**
 * Reads for one live query, at its level. At ONE it tries ALL and then QUORUM, because the client may have read from any
 * replica.
 */
export class QueryReader {
  readonly #options: QueryReaderOptions;
  readonly #level: FeedReadLevel;

  constructor(options: QueryReaderOptions) {
    this.#options = options;
    this.#level = readLevelOf(options.level);
  }

  async page(page: Page): Promise<MatchPage> {
    const { level, keyspace } = this.#options;
    const complete = level === 'ONE' ? await this.#findAtAll(page) : undefined;
    const result = complete ?? (await this.#find(page, { level: this.#level }));
    const { edges, receipt, hasNextPage, endCursor } = result;
    return {
      matches: edges.map(({ entry }) => ({
        key: entry.key,
        cell: cellOfGeneration(keyspace.storageName, entry),
        confirmedBy: receipt.answered,
      })),
      next: hasNextPage ? (endCursor ?? edges.at(-1)?.cursor) : undefined,
      isPartial: level === 'ONE' && !complete,
    };
  }

  /** Returns whether the page can be read now or, with `fromEveryReplica`, without being partial. */
  async canRead(page: Page, { fromEveryReplica }: { fromEveryReplica: boolean }): Promise<boolean> {
    const probe = fromEveryReplica
      ? this.#findAtAll(page)
      : this.#find(page, { level: this.#level }).catch(() => undefined);
    return (await probe) !== undefined;
  }

  async key(key: string): Promise<KeyState> {
    const { store, caller, keyspace, level } = this.#options;
    if (level === 'ONE') {
      const { cell } = await createLookup({ store }, { caller, keyspace, level: 'QUORUM' })(key);
      return { key, cell, confirmedBy: 1 };
    }
    const { entry, receipt } = await store.get(
      caller,
      { keyspace: keyspace.name, key, finishesIntents: true },
      { level },
    );
    const cell = cellOfGeneration(keyspace.storageName, entry);
    return { key, cell, confirmedBy: receipt.answered };
  }

  async #findAtAll(page: Page): Promise<RangeResult | undefined> {
    if (!this.#options.reachesAll()) return undefined;
    return this.#find(page, fromAll).catch(() => undefined);
  }

  #find(page: Page, options: ConsistencyOptions): Promise<RangeResult> {
    const { store, caller, keyspace, query } = this.#options;
    const args = { ...query, ...page, keyspace: keyspace.name, finishesIntents: true };
    return store.find(caller, args, options);
  }
}
