import type pg from 'pg';
import { systemClock } from '../../../base/runtime/clock.ts';
import { isLockConflict } from './connection/errors.ts';

/** Long enough for ordinary statements in flight to end, and well below a request's timeout. */
const briefWaitMs = 250;
/** A transaction that lasts longer, such as a backup, is not worth making requests wait for. */
const maxWaitMs = 4_000;
const pollMs = 100;

const tableLocks = `pg_locks l join pg_class c on c.oid = l.relation
  where l.database = (select oid from pg_database where datname = current_database())
    and l.granted and c.relkind = 'r' and c.relnamespace = current_schema()::regnamespace`;

/**
 * Postgres cancels an autovacuum only for a session that has waited `deadlock_timeout` for it. This waits that long for
 * a lock that conflicts with vacuums, but not with reads or writes.
 */
const interruptVacuums = `do $$
  declare
    busy regclass;
  begin
    perform set_config('lock_timeout', (setting::int + 1000)::text, true) from pg_settings where name = 'deadlock_timeout';
    for busy in select c.oid from ${tableLocks} and l.mode = 'ShareUpdateExclusiveLock' loop
      begin
        execute format('lock table %s in share update exclusive mode', busy);
      exception when lock_not_available or deadlock_detected or insufficient_privilege then
        null; -- the next attempt shows whether this table matters
      end;
    end loop;
  end $$`;

/**
 * Runs work that locks tables which requests are using. Requests queue behind a statement that waits for a lock, so
 * each attempt waits only briefly, and is repeated until `timeoutMs` has passed. If the tables are held by a series of
 * slow statements rather than by one long transaction, the wait grows until it outlasts them.
 *
 * `attempt` must be safe to repeat, and must leave no transaction open. The session's `lock_timeout` is `timeoutMs`
 * afterward.
 */
export async function withBriefLockWaits(
  client: pg.Client,
  timeoutMs: number,
  attempt: () => Promise<unknown>,
): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + timeoutMs;
  for (let waitMs = briefWaitMs; ;) {
    await client.query(`set lock_timeout = ${waitMs}`);
    try {
      await attempt();
      break;
    } catch (error) {
      if (!isLockConflict(error) || systemClock.monotonicMs() >= deadlineMs) throw error;
    }
    const haveEnded = await waitForHolders(client, deadlineMs);
    waitMs = haveEnded ? Math.min(maxWaitMs, 2 * waitMs) : briefWaitMs;
  }
  await client.query(`set lock_timeout = ${Math.ceil(timeoutMs)}`);
}

/** Waits for the transactions that now use the tables, without blocking anyone. Returns false if one continues. */
async function waitForHolders(client: pg.Client, deadlineMs: number): Promise<boolean> {
  const listHolders = async (): Promise<readonly string[]> => {
    const sql = `select distinct l.virtualtransaction as id from ${tableLocks}`;
    return (await client.query<{ id: string }>(sql)).rows.map(({ id }) => id);
  };
  await client.query(interruptVacuums);
  const untilMs = Math.min(deadlineMs, systemClock.monotonicMs() + maxWaitMs);
  const holders = new Set(await listHolders());
  do {
    await systemClock.sleep(pollMs);
    if (!(await listHolders()).some((id) => holders.has(id))) return true;
  } while (systemClock.monotonicMs() < untilMs);
  return false;
}
