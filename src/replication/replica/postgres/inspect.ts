import type pg from 'pg';
import type { OffsetBounds } from '../../../base/runtime/clock-median.ts';
import { openSession } from './connection/session.ts';
import { parseWarnings, warningsSql } from './server-warnings.ts';

/** The status of one replica, read directly from its database. */
export type ReplicaReport =
  | {
      readonly state: 'UP' | 'REPAIRING';
      readonly incarnation: string;
      readonly reason?: string;
      /** True if no gateway has used the database yet. */
      readonly isNew: boolean;
      readonly warnings: readonly string[];
      /** The hints that it holds for other replicas. */
      readonly hints: readonly HintBacklog[];
      /** Each stored version of the topology record, as JSON. */
      readonly topologies: readonly string[];
      /** Whether it holds any key besides the topology record. */
      readonly holdsKeys: boolean;
      /** The age of the last mark that it holds, if any. */
      readonly markAgeMs: number | undefined;
      /** Bounds on the replica's wall time minus this process's monotonic time. */
      readonly clockOffset: OffsetBounds;
      /** Round-trip latency, sampled with trivial statements. */
      readonly p50Ms: number;
      readonly p99Ms: number;
    }
  | { readonly state: 'DOWN'; readonly reason: string };

export interface HintBacklog {
  readonly target: string;
  readonly hints: number;
  /** Age of the oldest hint. */
  readonly oldestMs: number;
}

export interface InspectOptions {
  readonly timeoutMs: number;
  readonly monotonicMs: () => number;
}

const sampleCount = 20;

/** Reports one replica's identity, hints and latency. Never rejects: any failure gives a DOWN report. */
export async function inspect(url: string, options: InspectOptions): Promise<ReplicaReport> {
  const { timeoutMs } = options;
  const session = {
    ...{ url, name: 'quorate-status', connectMs: timeoutMs, queryTimeoutMs: timeoutMs },
    settings: { statement_timeout: timeoutMs },
  };
  let client: pg.Client | undefined;
  try {
    client = await openSession(session, (next) => next.on('error', () => undefined));
    const { rows } = await client.query<{
      incarnation: string;
      state: string | null;
      warnings: unknown;
    }>(identityQuery);
    const [identity] = rows;
    if (identity === undefined)
      return { state: 'DOWN', reason: 'not migrated: no replica identity' };
    const hints = await client.query<{ target: string; hints: number; age: number }>(hintsQuery);
    const records = await client.query<{ record: string }>(topologyQuery);
    const keys = await client.query(anyKeyQuery);
    const marks = await client.query<{ age: number | null }>(lastMarkQuery);
    return {
      markAgeMs: marks.rows[0]?.age ?? undefined,
      holdsKeys: keys.rows.length > 0,
      topologies: records.rows.map(({ record }) => record),
      ...(identity.state === 'repairing'
        ? { state: 'REPAIRING', reason: 'the replica is being repaired' }
        : { state: 'UP' }),
      isNew: identity.state === 'new',
      incarnation: identity.incarnation,
      warnings: parseWarnings(identity.warnings),
      hints: hints.rows.map(({ age, ...backlog }) => ({ ...backlog, oldestMs: age })),
      ...(await measure(client, options)),
    };
  } catch (error) {
    return { state: 'DOWN', reason: describeError(error) };
  } finally {
    void client?.end().catch(() => undefined);
  }
}

/** Uses `to_jsonb`, so that it also works on older schemas without a `state` column. */
const identityQuery = `select incarnation, to_jsonb(replica) ->> 'state' as state, ${warningsSql} as warnings from replica`;

const topologyQuery = `
  select version ->> 'value' as record from cells, json_array_elements(siblings::json) as version
  where tenant = '$system' and keyspace = 'topology' and key = 'current' and version ->> 'value' <> ''`;

/** See `MarkLog`. "0" follows "/". */
const lastMarkQuery = `
  select extract(epoch from clock_timestamp())::float8 * 1000 - ((siblings::json -> 0 ->> 'value')::json ->> 'atMs')::float8 as age
  from cells where tenant = '$system' and keyspace = 'audit' and key > '$marks/' and key < '$marks0' and digest <> 0
  order by key desc limit 1`;

const anyKeyQuery = `
  select 1 from cells where digest <> 0 and (tenant, keyspace) not in (('$system', 'topology'), ('$system', 'snapshots')) limit 1`;

const serverTimeQuery =
  'select extract(epoch from clock_timestamp())::float8 * 1000 as ms from replica';

const hintsQuery = `
  select target, count(*)::float8 as hints,
    extract(epoch from clock_timestamp() - min(created_at))::float8 * 1000 as age
  from hints where expires_at > clock_timestamp() group by target`;

/** Measures on an open connection, since requests do not pay for connecting. */
async function measure(
  client: pg.Client,
  { monotonicMs }: InspectOptions,
): Promise<{ p50Ms: number; p99Ms: number; clockOffset: OffsetBounds }> {
  const latencies: number[] = [];
  const clockOffset = { minMs: -Infinity, maxMs: Infinity };
  for (let sample = 0; sample < sampleCount; sample += 1) {
    const startMs = monotonicMs();
    const { rows } = await client.query<{ ms: number }>(serverTimeQuery);
    const [endMs, serverMs] = [monotonicMs(), Number(rows[0]?.ms)];
    latencies.push(endMs - startMs);
    clockOffset.minMs = Math.max(clockOffset.minMs, serverMs - endMs);
    clockOffset.maxMs = Math.min(clockOffset.maxMs, serverMs - startMs);
  }
  latencies.sort((a, b) => a - b);
  return { p50Ms: latencies[sampleCount >> 1] ?? 0, p99Ms: latencies.at(-1) ?? 0, clockOffset };
}

function describeError(error: unknown): string {
  const { code, message } = error as { code?: string; message: string };
  if (code === '42P01') return 'not migrated: tables required by this version are missing';
  if (/timeout/i.test(message)) return `timed out (${message})`;
  return message === '' ? String(code) : message;
}
