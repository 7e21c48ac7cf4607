import { DatabaseSync, type StatementSync } from 'node:sqlite';
import {
  decodeCell,
  encodeCell,
  type CellText,
} from '../../../../replication/causality/cell-codec.ts';
import { ballotOf, type Cell } from '../../../../replication/causality/cell.ts';
import { tokenOf } from '../../../../replication/placement/token.ts';
import type { KeyRequest } from '../../../../replication/replica/digest-source.ts';
import type { StoredKeyspace } from '../../../../replication/replica/index-store.ts';
import { keyspaceId } from '../../../../data/topology/range-edits.ts';
import type { KnownState } from './logged-cell.ts';

type KeyRef = StoredKeyspace & { readonly key: string };

interface Row extends Required<CellText> {
  readonly source: string;
  readonly at: number;
  /** 0 for the source's last cell, and otherwise unique. */
  readonly ended: number;
}

/**
 * Holds the known states of each key, and lists the keys in the order of a backup.
 *
 * It is a temporary SQLite database, which has a fixed page cache and spills to an unlinked file in `TMPDIR`. Memory
 * use therefore does not grow with the data, and a killed command leaves nothing behind.
 */
export class CellSpool {
  readonly #database = new DatabaseSync('');
  readonly #upsert: StatementSync;
  readonly #selectKey: StatementSync;
  readonly #selectKeys: StatementSync;
  readonly #selectLast: StatementSync;
  readonly #end: StatementSync;
  readonly #addOutline: StatementSync;
  readonly #selectOutlines: StatementSync;
  #ended = 0;

  constructor() {
    this.#database.exec(`
      pragma journal_mode = off;
      create table states (keyspace text, token integer, key text, source text, ended integer, at real, siblings text, context text, outcomes text);
      create unique index states_in_order on states (keyspace, token, key, source, ended);
      create table outlines (keyspace text, token integer, key text, ballot real, at real, siblings text, context text, outcomes text);
      create index outlines_in_order on outlines (keyspace, token, key, ballot desc, at);
      begin`);
    // A blind upsert logs no outcomes, although the row keeps them.
    this.#upsert = this.#database.prepare(`
      insert into states values (?, ?, ?, ?, 0, ?, ?, ?, ?) on conflict do update
      set at = excluded.at, siblings = excluded.siblings, context = excluded.context, outcomes = coalesce(nullif(excluded.outcomes, ''), outcomes)`);
    this.#selectKey = this.#database.prepare(
      'select * from states where keyspace = ? and token = ? and key = ?',
    );
    const isLast = 'keyspace = ? and token = ? and key = ? and source = ? and ended = 0';
    this.#selectLast = this.#database.prepare(`select * from states where ${isLast}`);
    this.#end = this.#database.prepare(`update states set ended = ? where ${isLast}`);
    this.#addOutline = this.#database.prepare(
      'insert into outlines values (?, ?, ?, ?, ?, ?, ?, ?)',
    );
    this.#selectOutlines = this.#database.prepare(
      'select siblings, context, outcomes from outlines where keyspace = ? and token = ? and key = ? and at >= ? order by ballot desc, at',
    );
    this.#selectKeys = this.#database.prepare(
      'select distinct token, key from states where keyspace = ? and (token, key) > (?, ?) order by token, key limit ?',
    );
  }

  /** Replaces the last cell that the source has for the key. */
  put(ref: KeyRef, { source, cell, atMs }: Omit<KnownState, 'isLast'>): void {
    const { siblings, context, outcomes } = encodeCell(cell);
    this.#upsert.run(...columnsOf(ref), source, atMs, siblings, context, outcomes);
  }

  last(ref: KeyRef, source: string): Cell | undefined {
    const row = this.#selectLast.get(...columnsOf(ref), source) as Row | undefined;
    return row && decodeCell(row);
  }

  /** Keeps the source's last cell from being replaced. */
  preserve(ref: KeyRef, source: string): void {
    this.#ended += 1;
    this.#end.run(this.#ended, ...columnsOf(ref), source);
  }

  get(ref: KeyRef): readonly KnownState[] {
    const rows = this.#selectKey.all(...columnsOf(ref)) as unknown as Row[];
    return rows.map((row) => {
      return { source: row.source, cell: decodeCell(row), atMs: row.at, isLast: row.ended === 0 };
    });
  }

  /** Keeps a result of `outlineOf`, or the lost records of a row. Unlike a state, it is never replaced. */
  addOutline(ref: KeyRef, outline: Cell, atMs: number): void {
    const { siblings, context, outcomes } = encodeCell(outline);
    this.#addOutline.run(...columnsOf(ref), ballotOf(outline), atMs, siblings, context, outcomes);
  }

  /** Yields the highest ballot first, and within a ballot the oldest. */
  *outlines(ref: KeyRef, sinceMs = 0): Generator<Cell> {
    for (const row of this.#selectOutlines.iterate(...columnsOf(ref), sinceMs))
      yield decodeCell(row as unknown as CellText);
  }

  /** Returns a page of keys, ordered by token and then by their bytes. */
  keys(keyspace: StoredKeyspace, { after, limit }: Pick<KeyRequest, 'after' | 'limit'>): string[] {
    const token = after === undefined ? -1 : tokenOf(after);
    const rows = this.#selectKeys.all(keyspaceId(keyspace), token, after ?? '', limit);
    return rows.map(({ key }) => key as string);
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }
}

function columnsOf(ref: KeyRef): readonly [string, number, string] {
  return [keyspaceId(ref), tokenOf(ref.key), ref.key];
}
