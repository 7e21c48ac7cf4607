import { DatabaseSync, type StatementSync } from 'node:sqlite';
import {
  decodeCell,
  encodeCell,
  type CellText,
} from '../../../../replication/causality/cell-codec.ts';
import type { Cell } from '../../../../replication/causality/cell.ts';
import { tokenOf } from '../../../../replication/placement/token.ts';
import type { KeyRequest } from '../../../../replication/replica/digest-source.ts';
import type { StoredKeyspace } from '../../../../replication/replica/index-store.ts';

/** The cells of one key, by the ID of the replica that logged them, or `fromBase`. */
export type CellsBySource = ReadonlyMap<string, Cell>;

/** The source of a cell that comes from the base. No replica has this ID. */
export const fromBase = '';

type KeyRef = StoredKeyspace & { readonly key: string };

interface Row extends Required<CellText> {
  readonly source: string;
}

/**
 * Holds the latest cell of each key from each source, and lists them in the order of a backup.
 *
 * It is a temporary SQLite database, which has a fixed page cache and spills to an unlinked file in `TMPDIR`. Memory
 * use therefore does not grow with the data, and a killed command leaves nothing behind.
 */
export class CellSpool {
  readonly #database = new DatabaseSync('');
  readonly #upsert: StatementSync;
  readonly #selectKey: StatementSync;
  readonly #selectKeys: StatementSync;

  constructor() {
    this.#database.exec(`
      pragma journal_mode = off;
      create table states (keyspace text, token integer, key text, source text, siblings text, context text, outcomes text);
      create unique index states_in_order on states (keyspace, token, key, source);
      begin`);
    // A blind upsert logs no outcomes, although the row keeps them.
    this.#upsert = this.#database.prepare(`
      insert into states values (?, ?, ?, ?, ?, ?, ?) on conflict do update
      set siblings = excluded.siblings, context = excluded.context, outcomes = coalesce(nullif(excluded.outcomes, ''), outcomes)`);
    this.#selectKey = this.#database.prepare(
      'select * from states where keyspace = ? and token = ? and key = ?',
    );
    this.#selectKeys = this.#database.prepare(
      'select distinct token, key from states where keyspace = ? and (token, key) > (?, ?) order by token, key limit ?',
    );
  }

  /** Replaces the cell that `source` has for the key. */
  put(source: string, ref: KeyRef, cell: Cell): void {
    const { siblings, context, outcomes } = encodeCell(cell);
    this.#upsert.run(idOf(ref), tokenOf(ref.key), ref.key, source, siblings, context, outcomes);
  }

  get(ref: KeyRef): CellsBySource {
    const rows = this.#selectKey.all(idOf(ref), tokenOf(ref.key), ref.key) as unknown as Row[];
    return new Map(rows.map((row) => [row.source, decodeCell(row)]));
  }

  /** Returns a page of keys, ordered by token and then by their bytes. */
  keys(keyspace: StoredKeyspace, { after, limit }: Pick<KeyRequest, 'after' | 'limit'>): string[] {
    const token = after === undefined ? -1 : tokenOf(after);
    const rows = this.#selectKeys.all(idOf(keyspace), token, after ?? '', limit);
    return rows.map(({ key }) => key as string);
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }
}

export function idOf({ tenant, storageName }: StoredKeyspace): string {
  return `${tenant}/${storageName}`;
}
