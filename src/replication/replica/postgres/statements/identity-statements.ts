import { warningsSql } from '../server-warnings.ts';
import type { Statement } from './statements.ts';

/** The parts of the server's location to query. Some managed services raise an error for either. */
export interface LocationQuery {
  readonly server: boolean;
  readonly timeline: boolean;
}

/**
 * True if the log holds transaction IDs that this server has not reached. Only rows restored from a dump can, since a
 * statement sees only finished transactions.
 */
const isRenumbered = `(
      coalesce((select top.xid >= pg_snapshot_xmax(pg_current_snapshot()) from changes top order by top.xid desc limit 1), false)
        or (select t.xid > pg_snapshot_xmax(pg_current_snapshot()) from changes_trimmed t))`;

const startTime = 'extract(epoch from pg_postmaster_start_time())::text';
/** A `boot` ends with the server's start time (see `parseIdentity`). */
const isBoot = (boot: string): string => `${startTime} = split_part(${boot}, ' ', 2)`;

/**
 * Builds the statement that reads the replica's identity on every new connection. It must reference something from the
 * newest migration, so that a database restored from an older schema fails here and is migrated again.
 */
export function identify({ server, timeline }: LocationQuery): Statement {
  const oid = '(select d.oid from pg_database d where d.datname = current_database())';
  return {
    name: `quorate_identify${server ? '' : '_without_server'}${timeline ? '' : '_without_timeline'}`,
    suitsAnyLane: true,
    text: `
    select r.incarnation::text, extract(epoch from clock_timestamp()) * 1000, r.state,
      extract(epoch from clock_timestamp() - r.state_since) * 1000, r.repair_cause, r.cluster, r.name, r.fence,
      pg_snapshot_xmax(pg_current_snapshot())::text, ${startTime},
      ${server ? `s.system_identifier || '/' || ${oid}` : `''`},
      ${timeline ? `('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int` : '0'},
      r.server, r.timeline, r.paused::text, ${isRenumbered}, r.epoch, r.min_gateway_level,
      ${warningsSql}, (select replaced_siblings from changes where false)
    from replica r ${server ? 'cross join pg_control_system() s' : ''}`,
  };
}

/**
 * Returns a row if the incarnation $1 lacks the log rows of one of the transactions $2, which it acknowledged at the
 * times $3. If the server has started since, a row from after its start belongs to another transaction with that ID.
 * A log without an earlier row shows nothing, because it may have been emptied by hand.
 */
export const findLostCommit: Statement = {
  name: 'quorate_find_lost_commit',
  text: `
    select 1 from replica r, changes_trimmed t, unnest($2::xid8[], $3::float8[]) as i (xid, at_ms)
    where r.incarnation = $1::uuid and t.xid <= i.xid and (select c.xid from changes c order by c.xid limit 1) < i.xid
      and (select c.at < pg_postmaster_start_time() or pg_postmaster_start_time() < to_timestamp(i.at_ms / 1000)
        from changes c where c.xid = i.xid limit 1) is not true
    limit 1`,
};

/** Reads the server's wall time, in Unix ms. */
export const readClock: Statement = {
  name: 'quorate_read_clock',
  suitsAnyLane: true,
  text: 'select extract(epoch from clock_timestamp()) * 1000',
};

/** Compares and swaps the incarnation and state, so only one of several racing gateways wins. */
export const changeStatus: Statement = {
  name: 'quorate_become',
  text: `
    update replica set incarnation = coalesce($3::uuid, incarnation), state = $4, cluster = $5, name = $6, server = $7,
      timeline = $8, repair_cause = $9, fence = greatest(fence, $10::int8) + 1, promise_floor = greatest(promise_floor, $11),
      state_since = clock_timestamp(), repair_owner = '', repair_until = '-infinity'
    where incarnation = $1::uuid and state = $2 and ($12::text is null or ${isBoot('$12')})
    returning 1`,
};

export const bumpHeartbeat: Statement = {
  name: 'quorate_beat',
  suitsAnyLane: true,
  text: `
    update replica set fence = fence + 1
    where incarnation = $1::uuid and ${isBoot('$2')} returning fence`,
};

/**
 * Locks out legacy gateways, which place keys by their configuration and ignore the fence. It records a migration
 * unknown to them, so they refuse to start. Returns how many are still connected.
 */
export const excludeLegacy: Statement = {
  name: 'quorate_keep_earlier_out',
  text: `
    with named as (
      insert into migrations (name, checksum) select name, checksum from additions where name = '0018_epoch.sql'
      on conflict do nothing
    )
    select count(*)::int from pg_stat_activity where application_name = 'quorate' and datname = current_database()`,
};

export const sessionNames: Statement = {
  name: 'quorate_session_names',
  text: `select distinct application_name from pg_stat_activity where datname = current_database()`,
};

/**
 * Locks out gateways below a level. Those of levels 0 and 1 do not read the column, so this also records a migration
 * unknown to them, and they refuse to start.
 */
export const raiseGatewayLevel: Statement = {
  name: 'quorate_raise_gateway_level',
  text: `
    with named as (
      insert into migrations (name, checksum) select name, checksum from additions
      where name = case when $1::int = 1 then '0018_epoch.sql' else '0022_gateway_level.sql' end
      on conflict do nothing
    )
    update replica set min_gateway_level = $1::int where min_gateway_level < $1::int`,
};

/** See `TopologyFence`. */
export const raiseEpoch: Statement = {
  name: 'quorate_raise_epoch',
  text: `update replica set epoch = greatest(epoch, $1::int8) returning epoch`,
};

/**
 * Lists the open transactions that write cells or hints. They hold this lock from before they check the fence until
 * they commit. Readers, such as a backup, are not listed. Needs no special privilege.
 */
const writers = `
    select distinct virtualtransaction from pg_locks
    where locktype = 'relation' and relation in ('cells'::regclass, 'hints'::regclass) and mode = 'RowExclusiveLock'
      and database = (select oid from pg_database where datname = current_database())`;
export const currentWriters: Statement = { name: 'quorate_writers', text: writers };
export const remainingWriters: Statement = {
  name: 'quorate_writers_left',
  text: `${writers} and virtualtransaction = any ($1::text[])`,
};

/** The advisory lock that serializes pauses and resumptions. It follows that of the migrations. */
export const pauseLockKey = '31927672937510002';

/**
 * Undoes `pauseWrites`. Dropping its triggers locks four tables against reads, which would stall behind a dump and can
 * deadlock with requests. If those locks are not free at once, the triggers stay, and their function is emptied.
 */
export const resumeWrites: Statement = {
  name: 'quorate_resume',
  text: `do $$ begin
    perform pg_advisory_xact_lock(${pauseLockKey});
    begin
      set local lock_timeout = 50;
      drop function if exists quorate_paused() cascade;
    exception when lock_not_available or deadlock_detected or insufficient_privilege then
      if exists (select from replica where paused is not null) then
        create or replace function quorate_paused() returns trigger language plpgsql as 'begin return new; end';
      end if;
    end;
    update replica set paused = null where paused is not null;
  end $$`,
};

/** Checks again under the lock, because another gateway may have truncated the log and written to it since. */
export const restartLog: Statement = {
  name: 'quorate_restart_log',
  text: `do $$ begin
    lock table changes in access exclusive mode;
    if ${isRenumbered} then
      truncate changes;
      update changes_trimmed set xid = pg_snapshot_xmax(pg_current_snapshot())::text::xid8, at = clock_timestamp();
    end if;
  end $$`,
};

export const readWitnesses: Statement = {
  name: 'quorate_witnesses',
  text: `select replica, incarnation::text, fence, xid::text, server, timeline from witnesses`,
};

/** Must match `newerObservation` in replication/replica/identity.ts. */
export const saveWitnesses: Statement = {
  name: 'quorate_remember',
  suitsAnyLane: true,
  text: `
    insert into witnesses as w (replica, incarnation, fence, xid, server, timeline)
    select * from unnest($1::text[], $2::uuid[], $3::int8[], $4::xid8[], $5::text[], $6::int[]) order by 1
    on conflict (replica) do update set incarnation = excluded.incarnation, fence = excluded.fence, xid = excluded.xid,
      server = excluded.server, timeline = excluded.timeline, seen_at = clock_timestamp()
    where w.fence < excluded.fence
      or (w.fence = excluded.fence and w.incarnation = excluded.incarnation and w.xid < excluded.xid)`,
};

export const prepareBootstrap: Statement = {
  name: 'quorate_promise_founding',
  text: `
    with promised as (
      update replica set founding_promised = $1 where state = 'new' and founding_promised < $1
      returning founding_accepted, cluster
    )
    select true, founding_accepted, cluster from promised
    union all
    select false, founding_accepted, cluster from replica where not exists (select from promised)`,
};

export const acceptBootstrap: Statement = {
  name: 'quorate_accept_founding',
  text: `
    update replica set founding_promised = $1, founding_accepted = $1, cluster = $2
    where state = 'new' and founding_promised <= $1 returning 1`,
};

export const leaseRepair: Statement = {
  name: 'quorate_lease_repair',
  text: `
    update replica set repair_owner = $1, repair_until = clock_timestamp() + $2::float8 * interval '1 millisecond'
    where repair_owner = $1 or repair_until < clock_timestamp() returning 1`,
};

/** Scans the whole table. It runs once per readmission of another replica, whose repair scans the table anyway. */
export const maxBallot: Statement = {
  name: 'quorate_greatest_ballot',
  text: `select coalesce(max(greatest(promised, pi)), 0) from cells`,
};

export const readNumbers: Statement = {
  name: 'quorate_numbers',
  text: `select number, owner, extract(epoch from seen_at) * 1000 from gateways`,
};

export const saveNumbers: Statement = {
  name: 'quorate_learn_numbers',
  text: `
    insert into gateways as g (number, owner, seen_at)
    select i.number, i.owner, to_timestamp(i.seen_ms / 1000)
    from unnest($1::int[], $2::text[], $3::float8[]) as i (number, owner, seen_ms) order by 1
    on conflict (number) do update set owner = excluded.owner, seen_at = excluded.seen_at
    where g.seen_at < excluded.seen_at`,
};
