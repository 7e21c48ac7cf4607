import { comparePositions, filterRows, positionOf, type Position, type Row } from './filter.ts';
import { isLocalScan, writesIn, type IndexHistory, type Page, type Scan } from './history.ts';
import { KeyModel, WriteLog } from './key-model.ts';

/** A page of this size holds every entry of a workload, so each replica is scanned only once. */
export const fullPageSize = 200;

export interface IndexVerdict {
  readonly violations: readonly string[];
  /** The number of times that a scan was obliged to return a key. If it is low, the run shows little. */
  readonly obligations: number;
}

/** Checks every scan of a keyspace against the guarantees of `find` at its level. */
export function checkIndexes(history: IndexHistory): IndexVerdict {
  const log = new WriteLog(history);
  const violations: string[] = [];
  let obligations = 0;
  for (const scan of history.scans.filter(({ pages }) => pages.length > 0)) {
    const problems = [...checkShape(scan), ...scan.pages.flatMap((p) => checkValues(log, scan, p))];
    const returned = scan.pages.flatMap(({ rows }) => rows.map(({ key }) => key));
    for (const key of scan.level === 'ONE' ? [] : log.byKey.keys()) {
      const { min, max } = expectedCount(log, scan, key);
      const count = returned.filter((other) => other === key).length;
      obligations += min;
      if (count < min) problems.push(`missed ${key}, which matched throughout`);
      if (count > max) problems.push(`returned ${key} ${count} times, although it did not move`);
    }
    violations.push(...problems.map((problem) => `${describe(history, scan)} ${problem}`));
  }
  return { violations, obligations };
}

/** Checks a scan of a keyspace at rest, whose keys have the values in `rows`. */
export function checkAtRest(
  history: IndexHistory,
  scan: Scan,
  rows: readonly Row[],
): readonly string[] {
  const subject = `after the faults ended, ${describe(history, scan)}`;
  // A lost disk can take the only copy of a session's write. Readers that inherit it as a dependency must then fail.
  if (scan.failure === 'SESSION_UNSATISFIED' && history.diskLosses.length > 0) return [];
  if (!scan.isComplete) return [`${subject} failed with ${scan.failure}`];
  const found = scan.pages.flatMap((page) => page.rows);
  const actual = JSON.stringify(scan.reverse ? found.toReversed() : found);
  const expected = JSON.stringify(filterRows(scan.query, rows));
  return actual === expected ? [] : [`${subject} returned ${actual}; the filter gives ${expected}`];
}

/** Checks what holds at every level: rows match, are in order, and appear once on a page. */
function checkShape(scan: Scan): readonly string[] {
  const problems: string[] = [];
  let previous: Position | undefined;
  for (const { rows } of scan.pages) {
    if (rows.length > scan.pageSize) problems.push(`returned a page of ${rows.length} rows`);
    if (new Set(rows.map(({ key }) => key)).size < rows.length)
      problems.push('returned a key twice on one page');
    for (const row of rows) {
      const position = positionOf(scan.query, row);
      if (!position) problems.push(`returned ${JSON.stringify(row)}, which does not match`);
      else if (previous && !isBefore(scan, previous, position))
        problems.push(`returned ${JSON.stringify(position)} after ${JSON.stringify(previous)}`);
      previous = position ?? previous;
    }
  }
  return problems;
}

/** Checks that each row of a page is a value that `get` could have returned. */
function checkValues(log: WriteLog, scan: Scan, page: Page): readonly string[] {
  const { level, session } = scan;
  const isLocal = isLocalScan(log.history, scan);
  return page.rows.flatMap(({ key, values }) => {
    const model = new KeyModel(log, key, { ...page, session, isLocal, isMonotonic: true });
    const shown = writesIn(values);
    const [allowed, survivors] =
      level === 'ONE' ? [model.possible, []] : [model.allowed(), model.survivors()];
    const extra = shown.filter((id) => !allowed.some((write) => write.id === id));
    const missing = survivors.filter(({ id }) => !shown.includes(id));
    const stale = `returned a stale value of ${key}`;
    return [
      ...extra.map((id) => `${stale}, with write ${id}, which failed, expired or was replaced`),
      ...missing.map(({ id }) => `${stale}, without write ${id}`),
    ];
  });
}

/** Returns how often a scan above ONE may return a key. One that can change its position may be missed or repeated. */
function expectedCount(log: WriteLog, scan: Scan, key: string): { min: number; max: number } {
  const { query, pages, session } = scan;
  const isLocal = isLocalScan(log.history, scan);
  const reader = { start: pages[0]!.start, end: pages.at(-1)!.end, session, isLocal };
  const states = new KeyModel(log, key, reader).states(query.index);
  if (!states) return { min: 0, max: Infinity };
  const positions = states.flatMap((values) => {
    const position = positionOf(query, { key, values });
    return position ? [position] : [];
  });
  const [first] = positions;
  if (!first) return { min: 0, max: 1 };
  const isFixed = positions.every((position) => comparePositions(position, first) === 0);
  const isCovered = isFixed ? hasReached(scan, first) : scan.pageSize >= fullPageSize;
  const isRequired = isCovered && positions.length === states.length;
  return { min: isRequired ? 1 : 0, max: isFixed ? 1 : Infinity };
}

function hasReached(scan: Scan, position: Position): boolean {
  if (scan.isComplete) return true;
  const last = scan.pages.flatMap(({ rows }) => rows).at(-1);
  const reached = last && positionOf(scan.query, last);
  return reached !== undefined && !isBefore(scan, reached, position);
}

function isBefore({ reverse }: Scan, a: Position, b: Position): boolean {
  return comparePositions(a, b) * (reverse ? -1 : 1) < 0;
}

function describe({ keyspace }: IndexHistory, scan: Scan): string {
  const { index, ...conditions } = scan.query;
  const paging = `${scan.reverse ? 'last' : 'first'} ${scan.pageSize}`;
  const startMs = ((scan.pages[0]?.start ?? 0) / 1e6).toFixed(1);
  return `find in ${keyspace}.${index.name} ${JSON.stringify(conditions)} (${paging}, at ${startMs} ms) at ${scan.level}`;
}
