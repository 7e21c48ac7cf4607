import type pg from 'pg';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { systemClock } from '../../../base/runtime/clock.ts';
import { isLockConflict } from './connection/errors.ts';

/** Long enough for the statements in flight to end, and well below a request's timeout. */
const lockWaitMs = 250;
const betweenAttempts = { initialMs: 100, maxMs: 4_000 };

/**
 * Postgres cancels an autovacuum only for a session that has waited `deadlock_timeout` for it. This waits that long for
 * a lock that conflicts with vacuums, but not with reads or writes.
 */
const interruptVacuums = `do $$
  declare
    busy regclass;
  begin
    perform set_config('lock_timeout', (setting::int + 1000)::text, true) from pg_settings where name = 'deadlock_timeout';
    for busy in
      select c.oid from pg_locks l join pg_class c on c.oid = l.relation
      where l.database = (select oid from pg_database where datname = current_database())
        and l.mode = 'ShareUpdateExclusiveLock' and c.relkind = 'r' and c.relnamespace = current_schema()::regnamespace
    loop
      begin
        execute format('lock table %s in share update exclusive mode', busy);
      exception when lock_not_available or deadlock_detected or insufficient_privilege then
        null; -- the next attempt shows whether this table matters
      end;
    end loop;
  end $$`;

/**
 * Runs work that locks tables which requests are using. Requests queue behind a statement that waits for a lock, so
 * each attempt waits only briefly, and is repeated until `timeoutMs` has passed. The session's `lock_timeout` is
 * `timeoutMs` afterward.
 *
 * `attempt` must be safe to repeat, and must leave no transaction open.
 */
export async function withBriefLockWaits(
  client: pg.Client,
  timeoutMs: number,
  attempt: () => Promise<unknown>,
): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + timeoutMs;
  await client.query(`set lock_timeout = ${lockWaitMs}`);
  for (let retry = 0; ; retry += 1) {
    try {
      await attempt();
      break;
    } catch (error) {
      const leftMs = deadlineMs - systemClock.monotonicMs();
      if (!isLockConflict(error) || leftMs <= 0) throw error;
      await systemClock.sleep(Math.min(leftMs, backoffMs(betweenAttempts, retry)));
      await client.query(interruptVacuums);
    }
  }
  await client.query(`set lock_timeout = ${Math.ceil(timeoutMs)}`);
}
