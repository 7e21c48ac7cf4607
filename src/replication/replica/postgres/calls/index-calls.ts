import type { Cell } from '../../../causality/cell.ts';
import { decodeCell, type CellText } from '../../../causality/cell-codec.ts';
import { emptyCatalog, type IndexCatalog } from '../../../indexing/definition.ts';
import type {
  BackfillBatch,
  EntryCountRequest,
  IndexState,
  StoredKeyspace,
  TermPage,
  TermPageRequest,
  TermRow,
} from '../../index-store.ts';
import { alone, type CallKind } from '../batching/call-kind.ts';
import type { Row } from '../connection/connection.ts';
import * as sql from '../statements/index-statements.ts';
import { missingIdentityError } from './cell-calls.ts';
import { decodeTerms, encodeTerms } from './terms.ts';

type Kind<Reply> = CallKind<undefined, Reply>;

export function readIndexesKind(keyspace: StoredKeyspace): Kind<IndexState> {
  const values = [keyspace.tenant, keyspace.storageName];
  const kind = alone({ name: 'read_indexes', statement: sql.readCatalog, values, reply: toState });
  return { ...forTenant(keyspace, kind), incarnationColumn: 0 };
}

function toState([row]: readonly Row[]): IndexState {
  if (!row) throw missingIdentityError();
  const [, catalog, ready, after, scanned, total] = row;
  if (typeof catalog !== 'string') return { catalog: emptyCatalog, ready: [], backfill: undefined };
  const progress = { scanned: Number(scanned), total: Number(total) };
  return {
    catalog: JSON.parse(catalog) as IndexCatalog,
    ready: ready as string[],
    backfill: typeof after === 'string' ? { after, ...progress } : undefined,
  };
}

export function estimateKeysKind(keyspace: StoredKeyspace): Kind<number> {
  const values = [keyspace.tenant, keyspace.storageName];
  const kind = alone({
    name: 'estimate_keys',
    statement: sql.estimateKeys,
    values,
    reply: toCount,
  });
  return forTenant(keyspace, kind);
}

export function installKind(
  keyspace: StoredKeyspace,
  catalog: IndexCatalog,
  total: number,
): Kind<undefined> {
  const { tenant, storageName } = keyspace;
  const ids = catalog.indexes.map(({ id }) => id);
  const kind = alone({
    name: 'install_indexes',
    statement: sql.installCatalog,
    writes: true,
    values: [tenant, storageName, catalog.version, JSON.stringify(catalog), ids, total],
    reply: () => undefined,
  });
  return forTenant(keyspace, kind);
}

export function readTermsKind(request: TermPageRequest): Kind<TermPage> {
  const { tenant, storageName, after, limit, bytes } = request;
  const maxBytes = Math.min(Math.floor(bytes), Number.MAX_SAFE_INTEGER);
  const kind = alone({
    name: 'read_terms',
    statement: sql.readTerms,
    values: [tenant, storageName, after, limit, maxBytes, request.forBackfill === true],
    reply: (rows) => toTermPage(rows, limit),
  });
  return { ...forTenant(request, kind), incarnationColumn: 0 };
}

function toTermPage(result: readonly Row[], limit: number): TermPage {
  if (!result[0]) throw missingIdentityError();
  const [incarnation = ''] = String(result[0][0]).split('/');
  const found = result
    .filter(([, key]) => key !== null)
    .sort((a, b) => Number(a[7]) - Number(b[7]));
  const rows = found.map((row) => new LazyTermRow(row as TermColumns));
  const isCutByBytes = found.at(-1)?.[8] === true;
  return { rows, exhausted: rows.length < limit && !isCutByBytes, incarnation };
}

type TermColumns = readonly [string, string, string, string | null, string, string, string];

/** Decodes its cell on first use, because a backfill needs only one replica's copy of each state. */
class LazyTermRow implements TermRow {
  readonly key: string;
  readonly digest: bigint;
  readonly terms: readonly string[];
  readonly #text: CellText;
  #cell: Cell | undefined;

  constructor([, key, digest, terms, siblings, context, outcomes]: TermColumns) {
    this.key = key;
    this.digest = BigInt(digest);
    this.terms = decodeTerms(terms);
    this.#text = { siblings, context, outcomes };
  }

  get cell(): Cell {
    return (this.#cell ??= decodeCell(this.#text));
  }
}

export function writeTermsKind(batch: BackfillBatch): Kind<boolean> {
  const { tenant, storageName, version, after, upTo, scanned, incarnation } = batch;
  // Lock rows in the batcher's order, to avoid deadlocks with writes.
  const rows = batch.rows.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const kind = alone({
    name: 'write_terms',
    statement: sql.writeTerms,
    writes: true,
    values: [
      rows.map(({ key }) => key),
      rows.map(({ digest }) => digest),
      rows.map(({ terms }) => encodeTerms(terms)),
      ...[tenant, storageName, version, after, upTo, scanned, incarnation],
    ],
    reply: (result) => result.length > 0,
  });
  return forTenant(batch, kind);
}

export function countEntriesKind(request: EntryCountRequest): Kind<number> {
  const { tenant, storageName, from, to, limit } = request;
  const values = [tenant, storageName, from, to, limit];
  const kind = alone({
    name: 'count_entries',
    statement: sql.countEntries,
    values,
    reply: toCount,
  });
  return forTenant(request, kind);
}

function toCount([row]: readonly Row[]): number {
  return Number(row?.[0]);
}

/** Queues the call with the tenant's other calls, so that its indexes cannot crowd out other tenants. */
function forTenant<Reply>({ tenant }: StoredKeyspace, kind: Kind<Reply>): Kind<Reply> {
  return { ...kind, keyOf: () => `${tenant}\0${kind.name}` };
}
