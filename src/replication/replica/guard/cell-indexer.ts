import { LRUCache } from 'lru-cache';
import type { Cell } from '../../causality/cell.ts';
import { listedVersions, termsOfCell } from '../../indexing/cell-terms.ts';
import { emptyCatalog, type IndexCatalog } from '../../indexing/definition.ts';
import { parseValue } from '../../indexing/encoding.ts';
import { overflows } from '../../indexing/terms.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { CellTerms, StoredKeyspace } from '../index-store.ts';
import {
  ListFenceError,
  ReplicaError,
  StaleIndexesError,
  UniqueIndexFenceError,
  type CallOptions,
  type Replica,
  type SwapRequest,
} from '../replica.ts';
import { mapWithPauses, withPauses } from '../../../base/runtime/pauses.ts';

type Writes = Pick<Replica, 'swap' | 'keepNewest' | 'copyIn'>;

const maxCatalogs = 100_000;

/**
 * Adds index terms to every write that stores cells on one replica.
 *
 * The catalog comes from the replica itself, not from the directory. A gateway that has not heard of an index learns of
 * it when the replica rejects a write, and retries. Hints, repair, moves and restores therefore need no index code.
 *
 * A new write that was decided without knowing a unique index is not sent again, because it has no claims. Nor
 * is one whose list is too long for an index that it did not know, because a USER may not write such a list.
 */
export class CellIndexer implements Writes {
  readonly #replica: Replica;
  readonly #clock: Clock;
  // Unlike `max`, `maxSize` does not allocate every slot up front.
  readonly #catalogs = new LRUCache<string, IndexCatalog>({
    maxSize: maxCatalogs,
    sizeCalculation: () => 1,
  });
  readonly #reloads = new Map<string, Promise<true>>();

  constructor(replica: Replica, clock: Clock) {
    this.#replica = replica;
    this.#clock = clock;
  }

  /** Returns the replica's catalog as of this gateway's last write to the keyspace. */
  catalogOf(keyspace: StoredKeyspace): IndexCatalog {
    if (this.#catalogs.size === 0) return emptyCatalog;
    return this.#catalogs.get(nameOf(keyspace)) ?? emptyCatalog;
  }

  swap: Writes['swap'] = (ref, request, options) => {
    const cached = this.catalogOf(ref);
    return this.#write(ref, options, (catalog) => {
      if (missesUniqueIndex(request, catalog))
        return refuse(new UniqueIndexFenceError(), catalog === cached);
      const sending = withPauses(this.#clock, () => {
        if (hasUncheckedList(catalog, request.next, options.listsCheckedFor ?? request.decidedFor))
          return () => refuse(new ListFenceError(), catalog === cached);
        const terms = cellTerms(catalog, request.retires ? undefined : request.next);
        return () => this.#replica.swap(ref, terms ? { ...request, terms } : request, options);
      });
      return sending instanceof Promise ? sending.then((send) => send()) : sending();
    });
  };

  keepNewest: Writes['keepNewest'] = (ref, next, options) => {
    const cached = this.catalogOf(ref);
    return this.#write(ref, options, (catalog) => {
      if (hasUncheckedList(catalog, next.cell, options.listsCheckedFor))
        return refuse(new ListFenceError(), catalog === cached);
      const terms = cellTerms(catalog, next.cell);
      return this.#replica.keepNewest(ref, terms ? { ...next, terms } : next, options);
    });
  };

  copyIn: Writes['copyIn'] = (rows, options) =>
    this.#write(rows, options, (catalog) => {
      if (catalog.version === 0) return this.#replica.copyIn(rows, options);
      const send = (byRow: readonly (readonly string[])[]) =>
        this.#replica.copyIn(rows, { ...options, terms: { version: catalog.version, byRow } });
      const terms = mapWithPauses(this.#clock, rows.decode(), (cell) => termsOfCell(catalog, cell));
      return terms instanceof Promise ? terms.then(send) : send(terms);
    });

  #write<T>(
    keyspace: StoredKeyspace,
    options: CallOptions,
    send: (catalog: IndexCatalog) => Promise<T>,
  ): Promise<T> {
    const catalog = this.catalogOf(keyspace);
    return send(catalog).catch(async (error: unknown) => {
      if (!(error instanceof StaleIndexesError)) throw error;
      const { applyByMs = options.deadlineMs } = options;
      const isReloaded =
        this.catalogOf(keyspace) !== catalog ||
        (await withDeadline(this.#clock, this.#reload(keyspace, options), applyByMs));
      if (!isReloaded || this.#clock.monotonicMs() >= options.deadlineMs)
        throw new ReplicaError('TIMEOUT', "timed out loading the keyspace's indexes", false);
      return this.#write(keyspace, options, send);
    });
  }

  /**
   * Writes that are rejected together share one read. Its failure rejects only the write that started it, whose
   * deadline may have been the cause. The others try again.
   */
  #reload({ tenant, storageName }: StoredKeyspace, { deadlineMs }: CallOptions): Promise<true> {
    const name = nameOf({ tenant, storageName });
    const pending = this.#reloads.get(name);
    if (pending) return pending.catch(() => true as const);
    // The catalog is copied, so that its identity shows that it was reloaded.
    const reload = this.#replica
      .readIndexes({ tenant, storageName }, { deadlineMs })
      .then(({ catalog }) => (this.#catalogs.set(name, { ...catalog }), true as const))
      .finally(() => this.#reloads.delete(name));
    this.#reloads.set(name, reload);
    return reload;
  }
}

/** A cached catalog is reloaded before it refuses a write, because the index may have been dropped. */
function refuse(error: ReplicaError, isCached: boolean): Promise<never> {
  return Promise.reject(isCached ? new StaleIndexesError() : error);
}

function hasUncheckedList(catalog: IndexCatalog, cell: Cell, checkedFor = Infinity): boolean {
  if (checkedFor >= catalog.version) return false;
  return listedVersions(catalog, cell).some(({ value }) => {
    const parsed = parseValue(value ?? 'null');
    return catalog.indexes.some((index) => overflows(index, parsed));
  });
}

/** An ordinary write, which mints a dot, never has claims. */
function missesUniqueIndex(
  { decidedFor, mintedBy }: SwapRequest,
  { version, indexes }: IndexCatalog,
): boolean {
  const known = mintedBy === undefined ? (decidedFor ?? Infinity) : 0;
  return known < version && indexes.some(({ unique }) => unique);
}

function cellTerms(catalog: IndexCatalog, cell: Cell | undefined): CellTerms | undefined {
  const { version } = catalog;
  return version === 0 ? undefined : { version, terms: cell ? termsOfCell(catalog, cell) : [] };
}

function nameOf({ tenant, storageName }: StoredKeyspace): string {
  return `${tenant}\0${storageName}`;
}
