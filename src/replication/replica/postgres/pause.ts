import type pg from 'pg';
import { systemClock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { openSession } from './connection/session.ts';
import { pauseLockKey, resumeWrites as resume } from './statements/identity-statements.ts';

/** The tables that a dump must capture completely: cells and promises, hints, and proposer numbers. */
const pausedTables = ['cells', 'hints', 'gateways'] as const;

/**
 * Waits for the writes in flight, so that every acknowledged write is committed first. It precedes any row lock: a
 * heartbeat that waited for the `replica` row would hold that table, and the two would deadlock.
 */
const lockTables = `lock table ${pausedTables.join(', ')}, replica in share row exclusive mode`;

/**
 * Triggers that block writes. They live in the database, so they stop gateways of any version and are included in a
 * dump. An earlier pause may have left them in place with an empty function (see `resume`).
 *
 * The `replica` row may only change to a new, admitted incarnation, which is how the copy is reopened. Migrations are
 * exempt, so they work before that.
 */
const barrier = [
  'update replica set paused = incarnation',
  `create or replace function quorate_paused() returns trigger language plpgsql as $$ begin
     if current_setting('application_name') = 'quorate-migrate' then return new; end if;
     raise exception 'writes are paused until the database is moved or "quorate resume" is run'
       using errcode = 'read_only_sql_transaction';
   end $$`,
  // The owner of the tables must be able to replace the function, whichever role has paused.
  `do $$ begin
     execute format('alter function quorate_paused() owner to %s', (select relowner::regrole from pg_class where oid = 'cells'::regclass));
   exception when insufficient_privilege then null;
   end $$`,
  ...pausedTables.map(
    (table) =>
      `create or replace trigger quorate_paused before insert or update or delete or truncate on ${table}
       for each statement execute function quorate_paused()`,
  ),
  `create or replace trigger quorate_paused before update on replica for each row
   when (new.state <> 'admitted' or new.incarnation = old.incarnation) execute function quorate_paused()`,
] as const;

/**
 * Blocks all writes to a database until it is resumed or detected on another server. Returns false if it was already
 * paused. Rejects unless the replica is admitted, since a copy would inherit any missing data.
 */
export function pauseWrites(url: string, timeoutMs: number): Promise<boolean> {
  return withSession(url, timeoutMs, async (client) => {
    await client.query('begin');
    await client.query(`select pg_advisory_xact_lock(${pauseLockKey}); ${lockTables}`);
    const { rows } = await client.query<{ state: string; isPaused: boolean | null }>(
      'select state, paused = incarnation as "isPaused" from replica',
    );
    const [row] = rows;
    if (row?.state !== 'admitted')
      throw new Error(
        'the replica is not admitted yet; wait until "quorate status" shows it as UP',
      );
    // A gateway would remove the marker of another incarnation, and with it this pause.
    if (row.isPaused === false)
      throw new Error('the pause before its move has not ended; run "quorate resume" first');
    if (row.isPaused) return false;
    for (const statement of barrier) await client.query(statement);
    await client.query('commit');
    return true;
  });
}

/** Ends a pause. It has its own session, because a replica's connection rests after each heartbeat that is refused. */
export async function resumeWrites(url: string, timeoutMs: number): Promise<void> {
  const isDone = await withSession(url, timeoutMs, (client) =>
    withDeadline(systemClock, client.query(resume.text), systemClock.monotonicMs() + timeoutMs),
  );
  if (!isDone) throw new Error('no response in time');
}

async function withSession<T>(
  url: string,
  timeoutMs: number,
  work: (client: pg.Client) => Promise<T>,
): Promise<T> {
  const session = {
    ...{ url, name: 'quorate-pause', connectMs: timeoutMs },
    settings: {
      default_transaction_isolation: 'read committed',
      lock_timeout: timeoutMs,
      statement_timeout: 0,
    },
  };
  const client = await openSession(session, (next) => {
    next.on('error', () => undefined); // The running statement rejects with the error.
  });
  try {
    return await work(client);
  } finally {
    void client.end().catch(() => undefined); // Not awaited: a frozen server never responds.
  }
}
