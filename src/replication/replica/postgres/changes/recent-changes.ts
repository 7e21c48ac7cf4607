import { compareKeys } from '../../../placement/key-order.ts';
import type {
  Change,
  ChangedKey,
  ChangePosition,
  RecentQuery,
  RecentChanges,
} from '../../change-source.ts';
import { refName } from '../../cell-ref.ts';
import { parseChange, parseChangedKey, rangeColumns, requireText } from './change-rows.ts';
import * as sql from '../statements/change-statements.ts';
import type { Row } from '../connection/connection.ts';
import type { Statement } from '../statements/statements.ts';

type Run = (statement: Statement, values: readonly unknown[]) => Promise<readonly Row[]>;

const maxRows = 10_000;
const maxBytes = 4_000_000;
const unread: RecentChanges = { changes: [], complete: false };

/** Runs the statements of one call, which share its room. */
class Scans {
  /** The limit on one statement's values. */
  readonly maxBytes: number;
  readonly #run: Run;
  #roomBytes: number;

  constructor(run: Run, roomBytes: number) {
    this.#run = run;
    this.#roomBytes = roomBytes;
    this.maxBytes = Math.min(maxBytes, Math.ceil(roomBytes / 4));
  }

  get isFull(): boolean {
    return this.#roomBytes <= 0;
  }

  async run(statement: Statement, values: readonly unknown[]): Promise<readonly Row[]> {
    const rows = await this.#run(statement, values);
    for (const row of rows) this.#roomBytes -= requireText(row[4]).length;
    return rows;
  }
}

/**
 * Queries with a similar `ageMs` share one log scan if they are for single keys, or for disjoint ranges of a keyspace.
 * Each scan reads every row in that period, so thousands of separate scans would occupy a busy server for minutes.
 * Once the scans have returned `roomBytes` of values, the remaining queries get an empty, incomplete result.
 */
export async function recentChanges(
  queries: readonly RecentQuery[],
  run: Run,
  roomBytes = Infinity,
): Promise<readonly RecentChanges[]> {
  const scans = new Scans(run, roomBytes);
  const results = new Map<RecentQuery, RecentChanges>();
  for (const group of groupByAge(queries)) {
    if (group[0]?.range.key !== undefined) await resolveGroup(sortByKey(group), scans, results);
    else for (const ranges of splitIntoDisjoint(group)) await resolveRanges(ranges, scans, results);
  }
  return queries.map((query) => results.get(query) ?? unread);
}

/**
 * Groups queries whose ages are within a factor of two, so that one resumed after hours does not slow down new ones. A
 * group holds either single keys or ranges of one keyspace.
 */
function groupByAge(queries: readonly RecentQuery[]): readonly (readonly RecentQuery[])[] {
  const groups = Map.groupBy(queries, ({ range, ageMs }) => {
    const age = Math.ceil(Math.log2(ageMs));
    return range.key === undefined ? `${age} ${nameOf(range)}` : age;
  });
  return [...groups.values()];
}

/**
 * Runs a group of single-key queries. If the result is truncated, it splits the group and retries each half. For a single
 * key, the newest changes are the result.
 */
async function resolveGroup(
  group: readonly RecentQuery[],
  scans: Scans,
  results: Map<RecentQuery, RecentChanges>,
): Promise<void> {
  const [first] = group;
  if (!first || scans.isFull) return;
  if (group.length === 1) return void results.set(first, await queryOne(first, scans));
  const rows = await queryKeys(group, scans);
  const isComplete = isUntruncated(rows, 9);
  const isOneKey = group.every(({ range }) => nameOf(range) === nameOf(first.range));
  if (!isComplete && !isOneKey) {
    const middle = Math.ceil(group.length / 2); // The group is sorted by key.
    await resolveGroup(group.slice(0, middle), scans, results);
    return resolveGroup(group.slice(middle), scans, results);
  }
  const rowsOf = Map.groupBy(rows, (row) => nameOf(parseChangedKey(row)));
  const getSnapshot = memoized(parseSnapshot);
  for (const query of group) {
    const { key = '', tenant, storageName } = query.range;
    const keyRows = rowsOf.get(nameOf({ tenant, storageName, key })) ?? [];
    const before = keyRows.filter((row) => wasDelivered(query.position, row, getSnapshot));
    // The position is older than all the rows returned, so query it separately.
    if (!isComplete && before.length === 0) results.set(query, await queryOne(query, scans));
    else results.set(query, { changes: toChanges(before, query.position), complete: isComplete });
  }
}

/**
 * Splits range queries into sorted lists without overlaps. A row then belongs to one query of its statement, so the row
 * limit also bounds the decoding that one response causes.
 */
function splitIntoDisjoint(group: readonly RecentQuery[]): readonly (readonly RecentQuery[])[] {
  const lists: RecentQuery[][] = [];
  for (const query of group.toSorted((a, b) => compareKeys(a.range.from, b.range.from))) {
    const fitting = lists.find((list) => {
      const end = list.at(-1)?.range.to;
      return end !== undefined && compareKeys(end, query.range.from) <= 0;
    });
    if (fitting) fitting.push(query);
    else lists.push([query]);
  }
  return lists;
}

/** Runs queries for sorted, disjoint ranges of one keyspace. If the result is truncated, it retries each half. */
async function resolveRanges(
  group: readonly RecentQuery[],
  scans: Scans,
  results: Map<RecentQuery, RecentChanges>,
): Promise<void> {
  const [first] = group;
  if (!first || scans.isFull) return;
  if (group.length === 1) return void results.set(first, await queryOne(first, scans));
  const { tenant, storageName } = first.range;
  // Only the last range can be without an end.
  const bounds = group.flatMap(({ range: { from, to } }) =>
    to === undefined ? [from] : [from, to],
  );
  const ageMs = Math.max(...group.map((query) => query.ageMs));
  const values = [tenant, storageName, bounds, ageMs, maxRows, scans.maxBytes];
  const rows = await scans.run(sql.recentChangesOfRanges, values);
  if (!isUntruncated(rows, 10)) {
    const middle = Math.ceil(group.length / 2);
    await resolveRanges(group.slice(0, middle), scans, results);
    return resolveRanges(group.slice(middle), scans, results);
  }
  const rowsOf = Map.groupBy(rows, (row) => Number(row[9]));
  const getSnapshot = memoized(parseSnapshot);
  for (const [index, query] of group.entries()) {
    const rangeRows = rowsOf.get(index) ?? [];
    const before = rangeRows.filter((row) => wasDelivered(query.position, row, getSnapshot));
    results.set(query, { changes: toChanges(before, query.position), complete: true });
  }
}

async function queryOne(
  { position, range, ageMs }: RecentQuery,
  scans: Scans,
): Promise<RecentChanges> {
  if (scans.isFull) return unread;
  const { seen, window } = position;
  const bounds = [seen, window?.until ?? seen, window?.seq ?? 0];
  const values = [...rangeColumns([range]), maxRows, scans.maxBytes, ...bounds, ageMs];
  const rows = await scans.run(sql.recentChanges, values);
  return { changes: toChanges(rows, position), complete: isUntruncated(rows, 8) };
}

function queryKeys(group: readonly RecentQuery[], scans: Scans): Promise<readonly Row[]> {
  const keys = [...new Map(group.map(({ range }) => [nameOf(range), range])).values()];
  const columns = [
    keys.map(({ tenant }) => tenant),
    keys.map(({ storageName }) => storageName),
    keys.map(({ key }) => key),
  ];
  const ageMs = Math.max(...group.map((query) => query.ageMs));
  return scans.run(sql.recentChangesOfKeys, [...columns, ageMs, maxRows, scans.maxBytes]);
}

/** Makes queries for the same key adjacent. */
function sortByKey(group: readonly RecentQuery[]): readonly RecentQuery[] {
  const order = new Map<string, number>();
  for (const { range } of group)
    if (!order.has(nameOf(range))) order.set(nameOf(range), order.size);
  const rank = ({ range }: RecentQuery): number => order.get(nameOf(range)) ?? 0;
  return group.toSorted((a, b) => rank(a) - rank(b));
}

/** `countColumn` holds the row count from before the byte limit was applied. */
function isUntruncated(rows: readonly Row[], countColumn: number): boolean {
  const found = Number(rows[0]?.[countColumn] ?? 0);
  return found === rows.length && found < maxRows;
}

function toChanges(rows: readonly Row[], position: ChangePosition): readonly Change[] {
  return rows.map((row) => parseChange(row, position, position.seen));
}

/** A parsed Postgres snapshot. A transaction is finished if it is below `end` and not in `running`. */
interface Snapshot {
  readonly end: bigint;
  readonly running: ReadonlySet<string>;
}

function parseSnapshot(snapshot: string): Snapshot {
  const [, end = '0', running = ''] = snapshot.split(':');
  return { end: BigInt(end), running: new Set(running.split(',')) };
}

/** Reports whether the row is at or before the position. Mirrors the condition in `sql.recentChanges`. */
function wasDelivered(
  { seen, window }: ChangePosition,
  row: Row,
  getSnapshot: (snapshot: string) => Snapshot,
): boolean {
  const xid = requireText(row[8]);
  const isIn = (snapshot: string): boolean => {
    const { end, running } = getSnapshot(snapshot);
    return BigInt(xid) < end && !running.has(xid);
  };
  return isIn(seen) || (window !== undefined && Number(row[0]) <= window.seq && isIn(window.until));
}

function memoized<T>(compute: (text: string) => T): (text: string) => T {
  const cache = new Map<string, T>();
  return (input) => {
    const value = cache.get(input) ?? compute(input);
    cache.set(input, value);
    return value;
  };
}

/** Identifies the key of a single-key range, or the keyspace of any other range. */
function nameOf({
  key = '',
  ...keyspace
}: Omit<ChangedKey, 'key'> & { key?: string | undefined }): string {
  return refName({ ...keyspace, key });
}
