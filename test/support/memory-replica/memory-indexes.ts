import { digestOf, storedBytes } from '../../../src/replication/causality/cell-codec.ts';
import { emptyCatalog, type IndexCatalog } from '../../../src/replication/indexing/definition.ts';
import { isOverflowTerm, keyAt, positionOf } from '../../../src/replication/indexing/terms.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import type {
  BackfillBatch,
  IndexState,
  StoredKeyspace,
  TermPage,
  TermPageRequest,
} from '../../../src/replication/replica/index-store.ts';
import type {
  DistinctScan,
  ScanPage,
  ScanRequest,
} from '../../../src/replication/replica/replica.ts';
import { committedView } from '../../../src/replication/transactions/committed-view.ts';
import { isInBounds, rowsInRange, toPage, toPageDigest, type MemoryRow } from './memory-rows.ts';

const noIndexes: IndexState = { catalog: emptyCatalog, ready: [], backfill: undefined };

/** Implements `IndexStore`. Entries are derived from the terms of each row, so they cannot drift from it. */
export class MemoryIndexes {
  readonly #rows: Map<string, MemoryRow>;
  #states = new Map<string, IndexState>();

  constructor(rows: Map<string, MemoryRow>) {
    this.#rows = rows;
  }

  stateOf(keyspace: StoredKeyspace): IndexState {
    if (this.#states.size === 0) return noIndexes;
    return this.#states.get(nameOf(keyspace)) ?? noIndexes;
  }

  install(keyspace: StoredKeyspace, catalog: IndexCatalog): IndexState {
    const before = this.stateOf(keyspace);
    if (catalog.version <= before.catalog.version) return before;
    const ready = before.ready.filter((id) => catalog.indexes.some((index) => index.id === id));
    const total = this.#listed(keyspace).length;
    const state = { catalog, ready, backfill: { after: '', scanned: 0, total } };
    this.#states.set(nameOf(keyspace), state);
    return state;
  }

  readTerms(request: TermPageRequest): Omit<TermPage, 'incarnation'> {
    const rows = this.#listed(request).filter(({ ref }) => compareKeys(ref.key, request.after) > 0);
    const { cells, exhausted } = toPage(rows, request, bytesWithTerms);
    return {
      rows: cells.map(({ key, stored: { cell, digest } }, index) => {
        return { key, cell, digest, terms: rows[index]?.terms ?? [] };
      }),
      exhausted,
    };
  }

  writeTerms(batch: BackfillBatch): boolean {
    const { tenant, storageName, upTo } = batch;
    const { catalog, ready, backfill } = this.stateOf(batch);
    if (catalog.version !== batch.version || backfill?.after !== batch.after) return false;
    for (const { key, digest, terms } of batch.rows) {
      const name = refName({ tenant, storageName, key });
      const row = this.#rows.get(name);
      if (row && !row.isRetired && digestOf(row.cell) === digest)
        this.#rows.set(name, { ...row, terms });
    }
    const scanned = backfill.scanned + batch.scanned;
    this.#states.set(
      nameOf(batch),
      upTo === undefined
        ? { catalog, ready: catalog.indexes.map(({ id }) => id), backfill: undefined }
        : { catalog, ready, backfill: { ...backfill, after: upTo, scanned } },
    );
    return true;
  }

  page(request: ScanRequest & { readonly index: string }): ScanPage {
    const { tenant, storageName, index: id } = request;
    const entries = this.entries(request);
    const page = request.distinct
      ? toDistinctPage(entries, request, request.distinct)
      : toPage(entries, request);
    const hasOverflow = this.#rows
      .values()
      .some(
        ({ ref, terms }) =>
          ref.tenant === tenant &&
          ref.storageName === storageName &&
          terms?.some((term) => isOverflowTerm({ id }, term)),
      );
    return hasOverflow ? { ...page, hasOverflow } : page;
  }

  /** Returns a row for each entry within the bounds, in order, with the entry's position as its key. */
  entries(request: Omit<ScanRequest, 'limit' | 'bytes'>): readonly MemoryRow[] {
    const { tenant, storageName, index } = request;
    const entries: MemoryRow[] = [];
    for (const row of this.#rows.values()) {
      const { ref, terms } = row;
      if (!terms || ref.tenant !== tenant || ref.storageName !== storageName) continue;
      for (const term of terms) {
        if (index !== undefined && term.split(/[:!]/, 1)[0] !== index) continue;
        const key = positionOf(term, ref.key);
        if (isInBounds(key, request)) entries.push({ ...row, ref: { ...ref, key } });
      }
    }
    entries.sort((a, b) => compareKeys(a.ref.key, b.ref.key));
    return request.reverse ? entries.reverse() : entries;
  }

  removeKeyspace(keyspace: StoredKeyspace): void {
    this.#states.delete(nameOf(keyspace));
  }

  save(): ReadonlyMap<string, IndexState> {
    return new Map(this.#states);
  }

  load(states: ReadonlyMap<string, IndexState> | undefined): void {
    this.#states = new Map(states);
  }

  #listed({ tenant, storageName }: StoredKeyspace): readonly MemoryRow[] {
    return rowsInRange(this.#rows.values(), { tenant, storageName, reverse: false });
  }
}

function toDistinctPage(
  entries: readonly MemoryRow[],
  request: ScanRequest,
  { prefix, window }: DistinctScan,
): ScanPage {
  const places = new Map<string, string>();
  const placeOf = ({ ref, cell, terms = [] }: MemoryRow): string => {
    if (cell.siblings.length > 1 || committedView(cell) !== cell) return ref.key;
    const [lowest = ''] = terms.filter((term) => term.startsWith(prefix)).sort(compareKeys);
    return positionOf(lowest, keyAt(ref.key));
  };
  const listed = entries.slice(0, window).filter((entry, at) => {
    const key = keyAt(entry.ref.key);
    if (!places.has(key)) places.set(key, placeOf(entry));
    return places.get(key) === entry.ref.key || at === window - 1;
  });
  const page = toPage(listed, request);
  if (entries.length < window || page.cells.length < listed.length) return page;
  const ended = { cells: page.cells, exhausted: false, endsWindow: true } as const;
  return request.summed ? { ...ended, sum: toPageDigest(ended) } : ended;
}

function bytesWithTerms({ cell, terms = [] }: MemoryRow): number {
  return storedBytes(cell) + Buffer.byteLength(terms.join(' '));
}

function nameOf({ tenant, storageName }: StoredKeyspace): string {
  return `${tenant}\0${storageName}`;
}
