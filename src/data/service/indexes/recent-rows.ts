import { LRUCache } from 'lru-cache';
import { PI } from '../../../replication/causality/dot.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import type { StoredKeyspace, TermPage } from '../../../replication/replica/index-store.ts';

/** One state of a key, as backfills for one catalog have read it. */
export interface RecentRow {
  readonly key: string;
  readonly digest: bigint;
  readonly terms: readonly string[];
  readonly hasOrdinaryVersion: boolean;
  /** The IDs of the replicas that held this state after their writes from before the catalog had finished. */
  readonly holders: string[];
  /** True once one state that includes those writes is known to be on a majority. */
  isAgreed: boolean;
}

/** About 10,000 rows with one short term. */
const maxBytes = 4 * 1_048_576;

/** Lets the backfills of a key's replicas, which reach it at about the same time, share their work. */
export class RecentRows {
  readonly #rows = new LRUCache<string, RecentRow>({
    maxSize: maxBytes,
    sizeCalculation: ({ terms }, name) =>
      terms.reduce((sum, term) => sum + 32 + 2 * term.length, 256 + 4 * name.length),
  });

  /** Decodes the cell and computes its terms only if no other replica had the same state. */
  add(
    source: { keyspace: StoredKeyspace; catalog: IndexCatalog; replica: string },
    row: TermPage['rows'][number],
  ): RecentRow {
    const { keyspace, catalog, replica } = source;
    const { key, digest } = row;
    const name = `${keyspace.tenant}\0${keyspace.storageName}\0${catalog.version}\0${key}`;
    let recent = this.#rows.peek(name);
    if (recent?.digest !== digest) {
      const terms = termsOfCell(catalog, row.cell);
      const hasOrdinaryVersion = row.cell.siblings.some(({ dot }) => dot.actor !== PI);
      recent = { key, digest, terms, hasOrdinaryVersion, holders: [], isAgreed: false };
      this.#rows.set(name, recent);
    }
    if (!recent.holders.includes(replica)) recent.holders.push(replica);
    return recent;
  }
}
