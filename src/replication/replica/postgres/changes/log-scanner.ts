import type { Clock } from '../../../../base/runtime/clock.ts';
import { decodeCell } from '../../../causality/cell-codec.ts';
import type { LogGap, LogRow, LogScanner, LogWindow } from '../../log-scanner.ts';
import type { Row } from '../connection/connection.ts';
import { toReplicaError } from '../connection/errors.ts';
import { destroySession, openSession } from '../connection/session.ts';
import { headOfChanges } from '../statements/change-statements.ts';
import { parseChangedKey, requireText } from './change-rows.ts';
import { detectGap } from './log-position.ts';

export interface PostgresLogScannerOptions {
  readonly id: string;
  readonly url: string;
  readonly clock: Clock;
  readonly connectMs: number;
  /** The most log rows that one statement passes. Default: 100,000. */
  readonly stepRows?: number;
}

type Query = (text: string, values?: readonly unknown[]) => Promise<readonly Row[]>;
type ScanDeps = PostgresLogScannerOptions & { readonly query: Query };

const pageRows = 1_000;
const pageBytes = 4_000_000;
/** Sequential scans are off because a freshly filled log has no planner statistics. */
const settings = {
  jit: 'off',
  enable_seqscan: 'off',
  statement_timeout: 30_000,
  lock_timeout: 5_000,
};
const queryTimeoutMs = 35_000;

/** An age is independent of how the replica's clock differs from the reader's. */
const ageMs = 'extract(epoch from clock_timestamp() - at) * 1000';

/** Reads the first rows of the keyspaces ($3, $4) with a `seq` in ($1, $2]. `is true` makes Postgres hash the list. */
const pageSql = `
  select * from (
    select *, sum(octet_length(siblings)) over (order by seq) - octet_length(siblings) as bytes_before from (
      select seq, tenant, keyspace, key, siblings, context, outcomes, ${ageMs} from changes
      where seq > $1 and seq <= $2 and ((tenant, keyspace) in (select * from unnest($3::text[], $4::text[]))) is true
      order by seq limit ${pageRows}
    ) found
  ) page where bytes_before < ${pageBytes} order by seq`;

/** Each scan has its own connection. */
export function postgresLogScanner(options: PostgresLogScannerOptions): LogScanner {
  const { id, url, connectMs } = options;
  const fail = (error: unknown): never => {
    throw toReplicaError(error);
  };
  return {
    id,
    async scan(window, onRow) {
      const session = { url, name: 'quorate-replay', connectMs, queryTimeoutMs, settings };
      // The running statement rejects with the error.
      const client = await openSession(session, (next) => next.on('error', () => undefined)).catch(
        fail,
      );
      const query: Query = async (text, values = []) =>
        (await client.query({ text, values: [...values], rowMode: 'array' }).catch(fail)).rows;
      try {
        const gap = await findGap(window, { ...options, query });
        if (gap && (gap !== 'trimmed' || typeof window.from !== 'number')) return gap;
        if (window.keyspaces.length === 0) return gap;
        await readRows(window, onRow, { ...options, query });
        // The log may have been trimmed meanwhile.
        return await findGap(window, { ...options, query });
      } finally {
        destroySession(client);
      }
    },
  };
}

async function findGap(
  { from, to }: LogWindow,
  { query, clock }: ScanDeps,
): Promise<LogGap | undefined> {
  const [head] = await query(headOfChanges.text);
  if (typeof to === 'object' && detectGap(to, head) === 'incarnation') return 'incarnation';
  if (typeof from === 'object') return detectGap(from, head);
  const sql = `select from changes_trimmed where ${ageMs} <= $1::float8`;
  return (await query(sql, [clock.nowMs() - from])).length > 0 ? 'trimmed' : undefined;
}

async function readRows(
  { from, to, keyspaces }: LogWindow,
  onRow: (row: LogRow) => void,
  { query, clock, stepRows = 100_000 }: ScanDeps,
): Promise<void> {
  const [[first, last] = []] = await query('select min(seq), max(seq) from changes');
  const log = { after: Number(first ?? 1) - 1, last: Number(last ?? 0) };
  const seqOf = ({ seen }: { readonly seen: string }): Promise<number> =>
    lastSeqWhere('pg_visible_in_snapshot(xid, $2::pg_snapshot)', seen, { query, ...log });
  let after = await (typeof from === 'object'
    ? seqOf(from)
    : lastSeqWhere(`${ageMs} > $2::float8`, clock.nowMs() - from, { query, ...log }));
  const end = typeof to === 'object' ? await seqOf(to) : (to ?? log.last);
  const names = [keyspaces.map((one) => one.tenant), keyspaces.map((one) => one.storageName)];
  while (after < end) {
    const until = Math.min(end, after + stepRows);
    const rows = await query(pageSql, [after, until, ...names]);
    const nowMs = clock.nowMs();
    for (const row of rows) onRow(parseRow(row, nowMs));
    after = Number(rows.at(-1)?.[0] ?? until);
  }
}

/** Finds by bisection where the rows that meet `condition` end. They must come before all others. */
async function lastSeqWhere(
  condition: string,
  value: unknown,
  { query, after, last }: { readonly query: Query; readonly after: number; readonly last: number },
): Promise<number> {
  const sql = `select ${condition} from changes where seq >= $1 order by seq limit 1`;
  let [low, high] = [after, last];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const [row] = await query(sql, [middle, value]);
    if (row?.[0] === true) low = middle;
    else high = middle - 1;
  }
  return low;
}

function parseRow(row: Row, nowMs: number): LogRow {
  const [seq, , , , siblings, context, outcomes, age] = row;
  const cell = decodeCell({
    siblings: requireText(siblings),
    context: requireText(context),
    outcomes: requireText(outcomes),
  });
  return { ...parseChangedKey(row), cell, seq: Number(seq), atMs: nowMs - Number(age) };
}
