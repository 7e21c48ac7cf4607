import type { EventEmitter } from 'node:events';
import pg from 'pg';
import { ignoredParameters, postgresUrlProblem } from '../../../../base/config/postgres-url.ts';
import { passwordCandidates } from '../../../../base/config/url-credentials.ts';
import { ReplicaError } from '../../replica.ts';
import { parseAuthPolicy, enforceAuthPolicy, type AuthPolicy } from './authentication.ts';
import { sessionPoolingAdvice } from './errors.ts';
import { sharesBackends } from './pooler-probe.ts';
import { tlsAttempts, tlsParameters, type TlsAttempt } from './tls.ts';

export type Settings = Readonly<Record<string, string | number>>;

export interface SessionOptions {
  readonly url: string;
  /** The `application_name` shown in `pg_stat_activity`. */
  readonly name: string;
  /** Timeout per attempt for TCP, TLS and the startup message. A frozen server accepts TCP but never responds. */
  readonly connectMs: number;
  /** Timeout for each query. If omitted, the caller must enforce one. */
  readonly queryTimeoutMs?: number;
  readonly settings: Settings;
}

/** Overrides the server's default, because an acknowledgement must mean that the write is durable. */
const durable = { synchronous_commit: 'on' };

/** Load balancers silently drop connections that are idle for 4 to 6 minutes. */
const keepAliveMs = 60_000;

export class StandbyError extends ReplicaError {
  constructor() {
    const message =
      'the URL points to a read-only standby; use the URL of the primary or promote the standby';
    super('DOWN', message, false);
  }
}

/**
 * Opens a Postgres session. Every session in the program is opened here.
 *
 * - TLS parameters in the URL have their libpq meanings.
 * - `settings` override those of the URL, role and database. They are set after connecting, because poolers reject them
 *   in the startup message.
 * - A standby is rejected, because it may lack acknowledged writes.
 * - A pooler that shares backends between clients is rejected before any setting is changed.
 *
 * `onClient` receives each client before it connects, to attach listeners or abort it.
 */
export async function openSession(
  options: SessionOptions,
  onClient: (client: pg.Client) => void,
): Promise<pg.Client> {
  const problem = postgresUrlProblem(options.url);
  if (problem !== undefined) throw new ReplicaError('DOWN', `invalid URL: ${problem}`, false);
  const candidates = passwordCandidates(options.url);
  const first = acceptedPasswords.get(options.url) ?? 0;
  for (let tried = 0; ; tried += 1) {
    const index = (first + tried) % candidates.length;
    try {
      const client = await openAt(candidates[index] as URL, options, onClient);
      if (tried > 0) acceptedPasswords.set(options.url, index);
      return client;
    } catch (error) {
      if (tried === candidates.length - 1 || !isWrongPassword(error)) throw error;
    }
  }
}

/** For a URL with an ambiguous password, the index of the candidate that the server accepted. */
const acceptedPasswords = new Map<string, number>();

/** PgBouncer reports a wrong password as a protocol violation. */
function isWrongPassword(error: unknown): boolean {
  if (!(error instanceof pg.DatabaseError)) return false;
  return error.code === '28P01' || /authentication failed/i.test(error.message);
}

interface Route {
  readonly url: URL;
  readonly tls: TlsAttempt;
  readonly auth: AuthPolicy;
}

async function openAt(
  url: URL,
  options: SessionOptions,
  onClient: (client: pg.Client) => void,
): Promise<pg.Client> {
  const auth = parseAuthPolicy(url.searchParams, process.env);
  const attempts = attemptsFor(url, auth);
  for (const [index, tls] of attempts.entries()) {
    const route = { url, tls, auth };
    const client = createClient(options, route);
    onClient(client);
    try {
      await client.connect();
      await configureSession(client, options, route);
      return client;
    } catch (error) {
      destroySession(client);
      if (index === attempts.length - 1 || !isTlsError(error)) throw error;
    }
  }
  throw new Error('expected at least one TLS attempt');
}

/** Channel binding needs TLS, so requiring it rules out plain text and implies `sslmode=require`. */
function attemptsFor({ searchParams }: URL, auth: AuthPolicy): readonly TlsAttempt[] {
  const attempts = tlsAttempts(searchParams, process.env);
  if (auth.channelBinding !== 'require') return attempts;
  const encrypted = attempts.filter((tls) => tls !== false);
  if (encrypted.length > 0) return encrypted;
  const implied = new URLSearchParams(searchParams);
  implied.set('sslmode', 'require');
  return tlsAttempts(implied, {});
}

/** Closes the socket without the protocol's shutdown, which would hang on a frozen server. */
export function destroySession(client: pg.Client): void {
  streamOf(client).destroy();
}

export interface SocketLike {
  readonly writable: boolean;
  readonly bytesRead: number;
  end(bytes: Buffer, done: () => void): void;
  destroy(): void;
}

export function streamOf(client: pg.Client): SocketLike {
  return (client as unknown as { connection: { stream: SocketLike } }).connection.stream;
}

function createClient(options: SessionOptions, { url: originalUrl, tls, auth }: Route): pg.Client {
  const { name, connectMs, queryTimeoutMs } = options;
  const url = new URL(originalUrl);
  const startup = url.searchParams.get('options');
  const negotiation = url.searchParams.get('sslnegotiation');
  // The driver would let the URL override `application_name`, by which gateways recognize each other.
  for (const parameter of ['options', ...tlsParameters, ...ignoredParameters(originalUrl)])
    url.searchParams.delete(parameter);
  const client = new pg.Client({
    connectionString: url.href,
    connectionTimeoutMillis: connectMs,
    application_name: name,
    keepAlive: true,
    keepAliveInitialDelayMillis: keepAliveMs,
    ...(queryTimeoutMs === undefined ? {} : { query_timeout: queryTimeoutMs }),
    ssl: tls,
    enableChannelBinding: tls !== false && auth.channelBinding !== 'disable',
    ...negotiationOptions(tls, negotiation),
  });
  // Set this directly, or the driver falls back to PGOPTIONS, which is meant for `psql`.
  parametersOf(client).options = startup ?? undefined;
  const { connection } = client as unknown as { connection: EventEmitter };
  enforceAuthPolicy(connection, auth, (error) => {
    destroySession(client);
    connection.emit('error', error);
  });
  return client;
}

/** Without TLS, force the default negotiation so that PGSSLNEGOTIATION does not apply. */
function negotiationOptions(tls: TlsAttempt, requested: string | null): object {
  if (tls === false) return { sslnegotiation: 'postgres' };
  return requested === null ? {} : { sslnegotiation: requested };
}

function parametersOf(client: pg.Client): { options: string | undefined } {
  return (client as unknown as { connectionParameters: { options: string | undefined } })
    .connectionParameters;
}

interface Backend {
  readonly isStandby: boolean;
  readonly pid: number;
  readonly startedAt: string;
}

const backendQuery = `select pg_is_in_recovery() as "isStandby", pg_backend_pid() as pid,
  pg_postmaster_start_time()::text as "startedAt"`;

/** Takes one round trip on a direct connection. */
async function configureSession(
  client: pg.Client,
  options: SessionOptions,
  route: Route,
): Promise<void> {
  const { settings, connectMs } = options;
  // Without a pooler, the PID announced at startup is that of the backend.
  const announcedPid = (client as unknown as { processID: number | null }).processID ?? 0;
  const assignments = Object.entries({ ...settings, ...durable }).map(
    ([name, value]) => `set_config('${name}', '${value}', false)`,
  );
  const configure = `select ${assignments.join(', ')}`;
  const text = `${configure} where pg_backend_pid() = ${announcedPid}; ${backendQuery}`;
  const backend = await queryBackend(client, text, connectMs);
  if (backend.isStandby) throw new StandbyError();
  if (backend.pid === announcedPid) return;
  await assertExclusiveBackend(client, { backend: backendId(backend), options, route });
  const request = { text: configure, query_timeout: connectMs };
  await client.query(request);
}

async function queryBackend(client: pg.Client, text: string, timeoutMs: number): Promise<Backend> {
  const request = { text, query_timeout: timeoutMs };
  const backend = [await client.query<Backend>(request)].flat().at(-1)?.rows[0];
  if (!backend) throw new Error('the backend identity query returned no rows');
  return backend;
}

const backendId = ({ pid, startedAt }: Backend): string => `${pid} ${startedAt}`;

/** Open sessions that go through a pooler, by backend ID. */
const backends = new Map<string, { readonly client: pg.Client; readonly url: string }>();
/** How long the probe waits for a second connection, which a full session pool never grants. */
const probeTimeoutMs = 3_000;

/**
 * Throws if the pooler shares backends, which would leak settings, locks and LISTEN between sessions.
 *
 * If two open sessions have the same backend, both are closed. The other one may simply have died unnoticed, in which
 * case the next attempt succeeds. The first session to a URL has nothing to compare with, so it probes the pooler.
 */
async function assertExclusiveBackend(
  client: pg.Client,
  { backend, options, route }: { backend: string; options: SessionOptions; route: Route },
): Promise<void> {
  const { url } = options;
  const isFirst = [...backends.values()].every((session) => session.url !== url);
  const isShared = isFirst && (await probePooler(client, { backend, options, route }));
  const other = backends.get(backend);
  if (other) destroySession(other.client);
  if (isShared || other) throw new ReplicaError('DOWN', sessionPoolingAdvice, false);
  backends.set(backend, { client, url });
  client.once('end', () => backends.delete(backend));
}

async function probePooler(
  client: pg.Client,
  { backend, options, route }: { backend: string; options: SessionOptions; route: Route },
): Promise<boolean> {
  const connectMs = Math.min(options.connectMs, probeTimeoutMs);
  const second = createClient({ ...options, name: 'quorate-probe', connectMs }, route);
  second.on('error', () => undefined); // The running statement rejects with the error.
  const backendOf = async (target: pg.Client, timeoutMs = options.connectMs): Promise<string> =>
    backendId(await queryBackend(target, backendQuery, timeoutMs));
  const opening = second.connect().then(async () => ({
    backend: await backendOf(second, connectMs),
    currentBackend: () => backendOf(second),
  }));
  try {
    return await sharesBackends({ backend, currentBackend: () => backendOf(client) }, opening);
  } finally {
    destroySession(second);
  }
}

/** Reports whether the next TLS mode might succeed: the server either lacks TLS or requires it. */
function isTlsError(error: unknown): boolean {
  if (error instanceof pg.DatabaseError) return error.code === '28000'; // No entry in pg_hba.conf.
  const { code = '', message = '' } = error as { code?: string; message?: string };
  return /^ERR_(SSL|TLS)_|_CERT|CERT_/.test(code) || /\bSSL\b/.test(message);
}
