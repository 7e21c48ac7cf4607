import { hash } from 'node:crypto';
import { emptyCell, type Cell, intentOf } from '../../../src/replication/causality/cell.ts';
import { lostRecords } from '../../../src/replication/causality/lost-records.ts';
import {
  digestOf,
  encodeCell,
  storedBytes,
} from '../../../src/replication/causality/cell-codec.ts';
import { attemptsOf, type OutcomeRecord } from '../../../src/replication/causality/outcomes.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import type { IdentityState } from './memory-identity.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import type { PollRequest, PollResult } from '../../../src/replication/replica/change-poller.ts';
import type { ChangePosition } from '../../../src/replication/replica/change-source.ts';
import type { IndexState } from '../../../src/replication/replica/index-store.ts';
import {
  largeCellBytes,
  type BriefCell,
  type CellRef,
  type PageDigest,
  type ScanPage,
  type ScanRequest,
  type StoredCell,
  type Trimming,
} from '../../../src/replication/replica/replica.ts';
import { forReading } from '../../../src/replication/causality/trimmed-cell.ts';
import { positionOf } from '../../../src/replication/indexing/terms.ts';
import type { StoredHint } from './memory-hints.ts';

export interface MemoryRow {
  readonly ref: CellRef;
  readonly cell: Cell;
  readonly stamp: string;
  readonly promised: number;
  readonly emptied?: number;
  /** When the row was created without a cell, or last emptied or renewed. */
  readonly emptySinceMs?: number;
  /** True if scans skip the row. See `Retirement`. */
  readonly isRetired?: boolean;
  /** True if the cell was retired before a lock listed it again, so its expiry is already in the log. */
  readonly isRelisted?: boolean;
  /** The terms that the row has index entries for. */
  readonly terms?: readonly string[] | undefined;
}

/** A change log entry, which holds the complete cell after the change. */
export interface MemoryChange {
  readonly ref: CellRef;
  readonly cell: Cell;
  /** True if the entry reports an expiry instead of a write. */
  readonly expired?: true;
  readonly isLock?: true;
  readonly removedTerms?: readonly string[];
  /** The cell before a write. */
  readonly replaced?: Cell;
}

/** A copy of a replica's on-disk state. */
export interface MemorySnapshot {
  readonly rows: ReadonlyMap<string, MemoryRow>;
  readonly changes: readonly MemoryChange[];
  readonly identity: IdentityState;
  readonly hints: ReadonlyMap<string, StoredHint>;
  readonly indexes: ReadonlyMap<string, IndexState>;
}

/** Matches `loggedOutcomes` in Postgres. */
export function toLogged(cell: Cell): Cell {
  const { outcomes, ...rest } = cell;
  const canHide = (record: OutcomeRecord) =>
    record.settlement?.stage === 'fenced' || attemptsOf(record).length > 1;
  return !outcomes || outcomes.values().some(canHide) ? cell : rest;
}

/** Like `toLogged`, for a write. Matches `orLostRecords` in Postgres. */
export function toLoggedWrite({ cell }: MemoryRow, before?: MemoryRow): Cell {
  const logged = toLogged(cell);
  if (logged.outcomes) return logged;
  const outcomes = lostRecords(before?.cell, cell);
  return outcomes.size > 0 ? { ...logged, outcomes } : logged;
}

/** Matches the trigger `quorate_index_update`. */
export function removedBy(row: MemoryRow, before?: MemoryRow): Pick<MemoryChange, 'removedTerms'> {
  const kept = new Set(row.terms);
  const isRemoved = (term: string) => !kept.has(term) || /^[^:]*!(TOO|INVALID)/.test(term);
  const removedTerms = before?.terms?.filter(isRemoved);
  if (!removedTerms?.length) return {};
  const intent = before && intentOf(before.cell);
  if (intent && !encodeCell(row.cell).siblings.includes(intent.transaction)) removedTerms.push('?');
  return { removedTerms };
}

/** Returns the logged cells of one key, oldest first. */
export function changesOf(changes: readonly MemoryChange[], ref: CellRef): readonly Cell[] {
  return changes.flatMap((change) => (refName(change.ref) === refName(ref) ? [change.cell] : []));
}

/** Implements `ChangePoller`, given the unseen rows of the log. They are undefined after a gap. */
export function toPollResult(
  unseen: readonly MemoryChange[] | undefined,
  position: ChangePosition,
  { tenant, keyspaces, limit, bytes: maxBytes, listedIn }: PollRequest,
  termsOf: (ref: CellRef) => readonly string[],
): PollResult {
  const scanned = Math.min(unseen?.length ?? 0, limit + 1);
  if (!unseen || scanned > limit) return { position, changes: undefined, scanned };
  let bytes = 0;
  const changes = unseen.flatMap(({ ref: { storageName, key, ...ref }, cell }) => {
    const keyspace = keyspaces.find((one) => one.storageName === storageName);
    if (!keyspace || ref.tenant !== tenant) return [];
    if (keyspace.prefixes?.has(key.slice(0, 9)) === false) return [];
    if (keyspace.needsCells) bytes += Buffer.byteLength(encodeCell(cell).siblings);
    return [{ storageName, key, ...(keyspace.needsCells && bytes <= maxBytes && { cell }) }];
  });
  if (!listedIn) return { position, changes, scanned };
  const isListed = (at: string): boolean =>
    listedIn.bounds.filter((bound) => compareKeys(bound, at) <= 0).length % 2 === 1;
  const listed = [...new Map(changes.map((change) => [change.key, change])).values()].filter(
    ({ storageName, key }) =>
      termsOf({ tenant, storageName, key }).some((term) => isListed(positionOf(term, key))),
  );
  return { position, changes: listed.length > listedIn.maxKeys ? undefined : listed, scanned };
}

/** Returns `cell` with the row's stored outcomes, which a blind write must preserve. */
export function withStoredOutcomes(row: MemoryRow | undefined, cell: Cell): Cell {
  return row?.cell.outcomes ? { ...cell, outcomes: row.cell.outcomes } : cell;
}

/** Omits the contents of a large cell, as `readDigests` does. */
export function toBriefCell(
  { cell, ...state }: StoredCell,
  largeBytes: number = largeCellBytes,
): BriefCell {
  const isLarge = Buffer.byteLength(encodeCell(cell).siblings) >= largeBytes;
  return isLarge && state.digest !== 0n ? state : { cell, ...state };
}

/** Returns the rows in a scan's range and order, skipping retired and empty ones. */
export function rowsInRange(
  rows: Iterable<MemoryRow>,
  { tenant, storageName, from, to, reverse }: Omit<ScanRequest, 'limit' | 'bytes'>,
): readonly MemoryRow[] {
  const matching = [...rows]
    .filter(
      ({ ref, cell, isRetired }) =>
        ref.tenant === tenant &&
        ref.storageName === storageName &&
        cell.context.size > 0 &&
        !isRetired,
    )
    .filter(({ ref }) => isInBounds(ref.key, { from, to }))
    .sort((a, b) => compareKeys(a.ref.key, b.ref.key));
  return reverse ? matching.reverse() : matching;
}

export function isInBounds(key: string, { from, to }: Pick<ScanRequest, 'from' | 'to'>): boolean {
  return (
    (from === undefined || compareKeys(key, from) >= 0) &&
    (to === undefined || compareKeys(key, to) < 0)
  );
}

/** Cuts a page at the row limit or the byte limit, whichever comes first. */
export function toPage(
  rows: readonly MemoryRow[],
  {
    limit,
    bytes: maxBytes,
    summed,
    trims,
  }: Pick<ScanRequest, 'limit' | 'bytes' | 'summed' | 'trims'>,
  bytesOf = ({ cell }: MemoryRow) => storedBytes(cell),
): ScanPage {
  const cells: { key: string; stored: StoredCell }[] = [];
  let bytes = 0;
  for (const row of rows.slice(0, limit)) {
    bytes += bytesOf(row);
    if (cells.length > 0 && bytes > maxBytes) break;
    cells.push({ key: row.ref.key, stored: stored(row, { trims }) });
  }
  const exhausted = cells.length === rows.length && cells.length < limit;
  return { cells, exhausted, ...(summed ? { sum: toPageDigest({ cells, exhausted }) } : {}) };
}

/** Implements `CellStore.pageDigest`. */
export function toPageDigest({ cells, exhausted, hasOverflow }: ScanPage): PageDigest {
  const rows = cells.map(({ key, stored: { digest } }) => [key, String(digest)]);
  return {
    sum: hash('sha1', JSON.stringify(rows)),
    exhausted,
    ...(hasOverflow && { hasOverflow }),
  };
}

export function stored(row: MemoryRow | undefined, { trims }: Trimming = {}): StoredCell {
  if (!row) return { cell: emptyCell, digest: 0n, promised: 0 };
  const { cell, promised, emptied } = row;
  return {
    cell: trims ? forReading(cell) : cell,
    digest: digestOf(cell),
    promised,
    ...(emptied ? { emptied } : {}),
  };
}
