import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type pg from 'pg';
import { systemClock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { withBriefLockWaits } from './brief-lock-waits.ts';
import { isLockConflict, toReplicaError, sessionPoolingAdvice } from './connection/errors.ts';
import { openSession } from './connection/session.ts';

export interface MigrateOptions {
  /** The replica's name in messages. The URL is never shown, because it contains a password. */
  readonly replica: string;
  readonly log: Log;
  /** Timeout for connecting, for waiting while another process migrates, and for waiting for a table. */
  readonly timeoutMs: number;
  /** Directory of the SQL files. Default: the package's `migrations/`. */
  readonly directory?: string;
}

export class MigrationError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'MigrationError';
  }
}

/** The database could not be reached, so the state of its schema is unknown. */
export class UnreachableError extends MigrationError {
  readonly reason: string;

  constructor(replica: string, reason: string) {
    super(`Replica ${replica} is unreachable: ${reason}.`);
    this.reason = reason;
  }
}

interface Migration {
  readonly name: string;
  readonly sql: string;
  readonly checksum: string;
  /** The table that records the migration. */
  readonly record: 'migrations' | 'additions';
}

/**
 * First line of a migration that removes something that older versions use. Such migrations are recorded in
 * `migrations`, where an unknown entry stops a gateway from starting. Additive ones are recorded in `additions`, which
 * older gateways tolerate.
 */
const breakingMarker = /^-- breaking\b/;
/** Earlier migrations are always recorded in `migrations`. */
const firstAddition = '0014';

/** Derived from "quorate" in ASCII, to avoid other applications' advisory locks. */
const lockKey = '31927672937510001';
const lockPollMs = 50;

/**
 * First line of a migration whose statements run one by one outside a transaction, as `create index concurrently`
 * requires. Each statement must be idempotent, because a crash may leave the file partly applied.
 */
const stepwiseMarker = '-- In steps';
/** Such a step blocks no request while it waits, and must wait for every older transaction. */
const concurrentStep = /^(?:(?!--).)*\bconcurrently\b/im;

/**
 * Applies any missing migrations to one replica and returns their names.
 *
 * An advisory lock serializes concurrent callers. Each file is applied and recorded in one transaction, unless it
 * starts with `stepwiseMarker`.
 *
 * Throws if an applied file has since changed, or if a newer version applied a breaking migration. In both cases the
 * schema is unknown.
 */
export async function migrate(url: string, options: MigrateOptions): Promise<readonly string[]> {
  const migrations = readMigrations(options.directory ?? findMigrationsDirectory());
  const session = {
    ...{ url, name: 'quorate-migrate', connectMs: options.timeoutMs },
    // Override the server's statement timeout, because building an index can take long.
    settings: { lock_timeout: Math.ceil(options.timeoutMs), statement_timeout: 0 },
  };
  let client: pg.Client | undefined;
  try {
    client = await openSession(session, (next) => {
      next.on('error', () => undefined); // The running statement rejects with the error.
    });
    await acquireLock(client, options);
    await assertOwnMigrationsTable(client, options);
    const applied = await applyMissing(client, migrations, options);
    await client.end(); // Also releases the lock.
    return applied;
  } catch (error) {
    void client?.end().catch(() => undefined); // Not awaited: a frozen server never responds.
    throw toMigrationError(error, options, client !== undefined);
  }
}

/** Polls instead of blocking. A blocked statement holds a snapshot, which a concurrent index build would wait for. */
async function acquireLock(
  client: pg.Client,
  { replica, timeoutMs }: MigrateOptions,
): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + timeoutMs;
  for (;;) {
    const { rows } = await client.query<{ held: boolean }>(
      `select pg_try_advisory_lock(${lockKey}) as held`,
    );
    if (rows[0]?.held) return;
    if (systemClock.monotonicMs() >= deadlineMs) {
      throw new MigrationError(
        `Cannot migrate ${replica}: another process has held the migration lock for more than ${timeoutMs} ms.`,
      );
    }
    await systemClock.sleep(lockPollMs);
  }
}

/** Throws if `migrations` belongs to another application. The table name is a common one. */
async function assertOwnMigrationsTable(
  client: pg.Client,
  { replica }: MigrateOptions,
): Promise<void> {
  const { rowCount } = await client.query(
    `select from pg_attribute where attrelid = to_regclass('migrations')
     having count(*) > 0 and count(*) filter (where attname in ('name', 'checksum', 'applied_at')) < 3`,
  );
  if (rowCount === 0) return;
  throw new MigrationError(
    `The database of ${replica} has a "migrations" table that belongs to another application. Check the URL: Quorate needs its own database.`,
  );
}

const createHistoryTable = (record: Migration['record']): string => `
  create table if not exists ${record} (
    name       text primary key,
    checksum   text not null,
    applied_at timestamptz not null default clock_timestamp()
  )`;

async function applyMissing(
  client: pg.Client,
  migrations: readonly Migration[],
  options: MigrateOptions,
): Promise<readonly string[]> {
  const { replica, log } = options;
  // Check before creating: a read-only database may already be fully migrated.
  for (const record of ['migrations', 'additions'] as const) {
    const found = await client.query<{ isNew: boolean }>(
      `select to_regclass('${record}') is null as "isNew"`,
    );
    if (found.rows[0]?.isNew)
      await withRowSecurity(client, () => client.query(createHistoryTable(record)));
  }
  const { rows } = await client.query<AppliedMigration>(
    `select name, checksum, false as "isAddition" from migrations
     union all select name, checksum, true from additions order by name`,
  );
  const missing = findMissing(migrations, rows, replica);
  for (const migration of missing) {
    await applyOne(client, migration, options);
    log.info({ replica, migration: migration.name }, 'migration applied');
  }
  return missing.map(({ name }) => name);
}

interface AppliedMigration {
  readonly name: string;
  readonly checksum: string;
  readonly isAddition: boolean;
}

/** Returns the migrations still to apply. Throws if the applied ones conflict with this version's. */
function findMissing(
  available: readonly Migration[],
  applied: readonly AppliedMigration[],
  replica: string,
): readonly Migration[] {
  for (const { name, checksum, isAddition } of applied) {
    const local = available.find((migration) => migration.name === name);
    if (local === undefined) {
      if (isAddition) continue;
      throw new MigrationError(
        `${replica} was migrated by a newer Quorate (unknown migration ${name}). ` +
          'Upgrade Quorate.',
      );
    }
    if (local.checksum !== checksum) {
      throw new MigrationError(
        `Migration ${name} was changed after it was applied to ${replica}. Restore the file ` +
          'and put the change in a new migration.',
      );
    }
  }
  const names = applied.map(({ name }) => name);
  const missing = available.filter(({ name }) => !names.includes(name));
  const last = names.at(-1);
  const outOfOrder = missing.find(({ name }) => last !== undefined && name < last);
  if (outOfOrder === undefined) return missing;
  throw new MigrationError(
    `Migration ${outOfOrder.name} sorts before ${String(last)}, which is already applied to ${replica}. Give it a higher number.`,
  );
}

async function applyOne(
  client: pg.Client,
  migration: Migration,
  { replica, timeoutMs }: MigrateOptions,
): Promise<void> {
  try {
    if (migration.sql.startsWith(stepwiseMarker)) await applyInSteps(client, migration, timeoutMs);
    else await withBriefLockWaits(client, timeoutMs, () => applyInTransaction(client, migration));
  } catch (error) {
    const { code, message } = error as { code?: string; message: string };
    if (code === undefined) throw error; // A connection error, not an SQL error.
    const reason = isLockConflict(error)
      ? `a table stayed in use for ${timeoutMs} ms. Wait until any backup, pg_dump, manual VACUUM or long query ends, and try again`
      : message;
    throw new MigrationError(`Migration ${migration.name} failed on ${replica}: ${reason}.`);
  }
}

async function applyInTransaction(client: pg.Client, migration: Migration): Promise<void> {
  await client.query('begin');
  try {
    await withRowSecurity(client, () => client.query(migration.sql));
    await recordApplied(client, migration);
  } catch (error) {
    if (isLockConflict(error)) await client.query('rollback');
    throw error;
  }
  await client.query('commit');
}

async function applyInSteps(
  client: pg.Client,
  migration: Migration,
  timeoutMs: number,
): Promise<void> {
  await withRowSecurity(client, async () => {
    for (const step of migration.sql.split(/;$/m)) {
      if (concurrentStep.test(step)) await client.query(step);
      else await withBriefLockWaits(client, timeoutMs, () => client.query(step));
    }
  });
  await recordApplied(client, migration);
}

async function recordApplied(
  client: pg.Client,
  { name, checksum, record }: Migration,
): Promise<void> {
  await client.query(`insert into ${record} (name, checksum) values ($1, $2)`, [name, checksum]);
}

/**
 * Runs `work` and enables row-level security on the tables that it creates.
 *
 * Some services publish the `public` schema through PostgREST, which logs in as one role and switches to another. The
 * policy hides rows from such sessions and shows them to any role that logs in as itself.
 */
async function withRowSecurity(client: pg.Client, work: () => Promise<unknown>): Promise<void> {
  const before = await listTables(client);
  await work();
  for (const table of await listTables(client)) {
    if (before.includes(table)) continue;
    await client.query(`alter table ${table} enable row level security`);
    // Migration 0027 creates the function, and switches the earlier tables to it.
    const { rowCount } = await client.query(
      `select where to_regproc('quorate_is_own_session') is null`,
    );
    const check = rowCount === 0 ? 'quorate_is_own_session()' : 'session_user = current_user';
    await client.query(`create policy quorate_sessions on ${table} using (${check})`);
  }
}

/** Returns the tables in the current schema, quoted where necessary. */
async function listTables(client: pg.Client): Promise<readonly string[]> {
  const { rows } = await client.query<{ name: string }>(
    `select oid::regclass::text as name from pg_class
     where relkind = 'r' and relnamespace = current_schema()::regnamespace`,
  );
  return rows.map(({ name }) => name);
}

function readMigrations(directory: string): readonly Migration[] {
  const names = readdirSync(directory).filter((name) => name.endsWith('.sql'));
  return names.sort().map((name) => {
    const sql = readFileSync(join(directory, name), 'utf8').replaceAll('\r\n', '\n');
    const isAddition = name >= firstAddition && !breakingMarker.test(sql);
    const checksum = createHash('sha256').update(sql).digest('hex');
    return { name, sql, checksum, record: isAddition ? 'additions' : 'migrations' };
  });
}

/** Searches the parent directories, so that it works from both `src/` and `dist/`. */
function findMigrationsDirectory(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, 'migrations'))) {
    const parent = dirname(directory);
    if (parent === directory)
      throw new MigrationError('The migrations/ directory is missing. Reinstall Quorate.');
    directory = parent;
  }
  return join(directory, 'migrations');
}

function toMigrationError(
  error: unknown,
  { replica }: MigrateOptions,
  wasConnected: boolean,
): Error {
  if (error instanceof MigrationError) return error;
  const { code, message } = error as { code?: string; message: string };
  // An AggregateError (every address refused the connection) has a code but no message.
  const reason = message === '' ? String(code) : message;
  if (!wasConnected && reason !== sessionPoolingAdvice && toReplicaError(error).fault === 'DOWN')
    return new UnreachableError(replica, reason);
  return new MigrationError(`Cannot migrate ${replica}: ${reason}.`);
}
