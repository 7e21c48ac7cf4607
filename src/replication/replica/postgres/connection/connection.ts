import type { EventEmitter } from 'node:events';
import pg from 'pg';
import type { Cancel, Clock } from '../../../../base/runtime/clock.ts';
import { ConnectTimeoutError, ReplicaError } from '../../replica.ts';
import type { ReplicaIdentity } from '../../identity.ts';
import { updateClockOffset, type ClockReading } from './clock-offset.ts';
import { sqlStateOf, toReplicaError } from './errors.ts';
import { gatewayName } from '../gateway-names.ts';
import { parseIdentity } from '../identity-rows.ts';
import { PreparedStatements, type OnRow, type Row } from './prepared.ts';
import { destroySession, openSession, streamOf, type Settings } from './session.ts';
import { identify } from '../statements/identity-statements.ts';
import { checkClientConnection, type Statement } from '../statements/statements.ts';

/** Selects the session settings. `write` forces nested loops, so that rows are locked in input order. */
export type Lane = 'read' | 'write' | 'control';

/** An open Postgres session whose database has been identified. */
export interface Connection {
  /** The identity read at connect time, or the one last passed to `setIdentity`. */
  readonly identity: ReplicaIdentity;
  setIdentity(identity: ReplicaIdentity): void;
  readonly lane: Lane;
  /** Gives the session the settings that it would have if it had been opened for this lane. */
  setLane(lane: Lane): Promise<void>;
  /** True if the database was read-only when the session began. */
  readonly isReadOnly: boolean;
  /** The replica's clock minus the gateway's. */
  readonly clockOffsetMs: number;
  observeClock(reading: ClockReading): void;
  run(statement: Statement, values: readonly unknown[], onRow?: OnRow): Promise<readonly Row[]>;
  /** Sends several statements in one message, and returns the rows of the last. */
  runScript(text: string): Promise<readonly Row[]>;
  /** Closes the socket immediately, without waiting for the server. */
  destroy(): void;
  close(): Promise<void>;
}

export type { Row };

export interface ConnectOptions {
  readonly url: string;
  readonly clock: Clock;
  /** Maximum silence from the server while connecting. A frozen server accepts TCP but never responds. */
  readonly connectMs: number;
  readonly lane: Lane;
  readonly onLost: (reason: string) => void;
}

/**
 * Overrides the server's default. Writes must recheck concurrently updated rows, and must not use a fence read before
 * they took their locks (see `currentWriters`).
 */
const readCommitted = { default_transaction_isolation: 'read committed' };

/**
 * Plans made while a table is small are kept as it grows, so they must not rely on its size. `enable_seqscan=off`
 * forces index lookups. For reads, `enable_sort=off` makes a scan follow the index up to its limit instead of sorting
 * the whole range.
 */
const plannerSettings = {
  jit: 'off',
  plan_cache_mode: 'force_generic_plan',
  enable_seqscan: 'off',
};
const settings = {
  read: { ...plannerSettings, enable_sort: 'off', statement_timeout: 30_000 },
  write: {
    ...{
      ...readCommitted,
      ...plannerSettings,
      statement_timeout: 30_000,
      lock_timeout: 5_000,
    },
    ...{ enable_hashjoin: 'off', enable_mergejoin: 'off', enable_tidscan: 'on' },
    // A statement holds several copies of a large cell, which must not spill to disk.
    work_mem: '64MB',
  },
  // No statement timeout, because `getMaxBallot` scans the whole table. The caller's deadline bounds it.
  control: { statement_timeout: 0, lock_timeout: 5_000, jit: 'off' },
} as const;

/** A null value resets a setting that only other lanes have. */
function assignmentsOf(lane: Lane): string {
  const own: Settings = settings[lane];
  const names = new Set(Object.values(settings).flatMap((one) => Object.keys(one)));
  const valueOf = (name: string): string => (name in own ? `'${own[name]}'` : 'null');
  return Array.from(names, (name) => `set_config('${name}', ${valueOf(name)}, false)`).join(', ');
}

/**
 * Connecting takes up to ten round trips, and a busy or distant server may need `connectMs` for each. Giving up while
 * it still responds would restart the work and might never finish.
 */
const maxHandshakeRoundTrips = 10;

export function maxConnectMs(connectMs: number): number {
  return connectMs * maxHandshakeRoundTrips;
}

/** A setting that the server reports unasked when a session begins. */
interface ParameterStatus {
  readonly parameterName: string;
  readonly parameterValue: string;
}

/** Opens a connection. Rejects with a `ReplicaError` (`DOWN` or `REFUSED`). */
export async function connect(options: ConnectOptions): Promise<Connection> {
  const { url, clock, connectMs, lane } = options;
  // Until the connection is open, failures are reported by rejecting instead of through `onLost`.
  let isOpen = false;
  const handleLoss = (reason: string): void => {
    if (!isOpen) return;
    isOpen = false;
    options.onLost(reason);
  };
  const latest: { client?: pg.Client; isReadOnly: boolean } = { isReadOnly: false };
  const onClient = (client: pg.Client): void => {
    latest.client = client;
    const { connection } = client as unknown as { connection: EventEmitter };
    connection.on('parameterStatus', ({ parameterName, parameterValue }: ParameterStatus) => {
      if (parameterName === 'default_transaction_read_only')
        latest.isReadOnly = parameterValue === 'on';
    });
    client.on('error', (error) => handleLoss(toReplicaError(error).message));
    client.on('end', () => handleLoss('the connection was closed'));
  };
  const abort = (): void => {
    if (latest.client) destroySession(latest.client);
  };
  const timeoutMs = maxConnectMs(connectMs);
  const session = { url, name: gatewayName, connectMs: timeoutMs, settings: settings[lane] };
  const startMs = clock.monotonicMs();
  const bytesRead = (): number => (latest.client ? streamOf(latest.client).bytesRead : 0);
  const cancel = onSilence(clock, { bytesRead, silentMs: connectMs }, abort);
  try {
    const client = await openSession(session, onClient);
    const identity = parseIdentity(await queryIdentity(client), clock.nowMs());
    await enableDisconnectCheck(client);
    isOpen = true;
    return wrapClient(client, { ...options, isReadOnly: latest.isReadOnly }, identity);
  } catch (error) {
    abort();
    const isLate = clock.monotonicMs() - startMs >= connectMs;
    throw isLate && isLocalAbort(error)
      ? new ConnectTimeoutError(connectMs)
      : toReplicaError(error);
  } finally {
    cancel();
  }
}

/** Runs `task` once no bytes have arrived for between one and two times `silentMs`. */
function onSilence(
  clock: Clock,
  { bytesRead, silentMs }: { bytesRead: () => number; silentMs: number },
  task: () => void,
): Cancel {
  let cancel: Cancel = () => undefined;
  let isCanceled = false;
  const arm = (before: number): void => {
    const check = (): void => {
      if (isCanceled) return;
      const now = bytesRead();
      if (now === before) task();
      else arm(now);
    };
    // Read pending I/O first, so that a busy event loop is not mistaken for a silent server.
    cancel = clock.after(silentMs, () => clock.endOfTick(check));
  };
  arm(0);
  return () => {
    isCanceled = true;
    cancel();
  };
}

/** Reports whether the error has no server or network code, which means that the gateway aborted the attempt. */
function isLocalAbort(error: unknown): boolean {
  return !(error instanceof ReplicaError) && typeof (error as { code?: unknown }).code !== 'string';
}

/** Some platforms reject this setting. There, only `statement_timeout` ends abandoned statements. */
async function enableDisconnectCheck(client: pg.Client): Promise<void> {
  try {
    await client.query(checkClientConnection);
  } catch (error) {
    if (!(error instanceof pg.DatabaseError)) throw error;
  }
}

/** The database lacks the current schema. It may have been replaced or restored. */
export class NotMigratedError extends ReplicaError {}

/** Variants of the identity query, most complete first. Some managed services forbid parts of it. */
const identityVariants = [true, false].flatMap((timeline) =>
  [true, false].map((server) => ({ server, timeline })),
);

async function queryIdentity(client: pg.Client): Promise<Row | undefined> {
  let lastError: unknown;
  for (const variant of identityVariants) {
    try {
      const { rows } = await client.query({ ...identify(variant), rowMode: 'array' });
      return rows[0];
    } catch (error) {
      const { fault } = toReplicaError(error);
      const code = sqlStateOf(error);
      if (code === '42P01' || code === '42703')
        throw new NotMigratedError('REFUSED', 'the database has no Quorate tables', false);
      if (fault !== 'REFUSED') throw error;
      lastError = error;
    }
  }
  throw lastError;
}

function wrapClient(
  client: pg.Client,
  options: ConnectOptions & Pick<Connection, 'isReadOnly'>,
  initial: ReplicaIdentity,
): Connection {
  const { clock, connectMs, isReadOnly } = options;
  let { lane } = options;
  let { clockOffsetMs } = initial;
  let identity = initial;
  const statements = new PreparedStatements(client);
  return {
    get identity() {
      return identity;
    },
    setIdentity(next) {
      identity = next;
    },
    get lane() {
      return lane;
    },
    async setLane(next) {
      await client.query(`select ${assignmentsOf(next)}`);
      lane = next;
    },
    isReadOnly,
    get clockOffsetMs() {
      return clockOffsetMs;
    },
    observeClock(reading) {
      clockOffsetMs = updateClockOffset(clockOffsetMs, reading);
    },
    run: (statement, values, onRow) => statements.run(statement, values, onRow),
    runScript: async (text) =>
      [await client.query({ text, rowMode: 'array' })].flat().at(-1)?.rows ?? [],
    destroy: () => destroySession(client),
    async close() {
      // A frozen server would never complete a clean close.
      const cancel = clock.after(connectMs, () => destroySession(client));
      await client.end().finally(cancel);
    },
  };
}
