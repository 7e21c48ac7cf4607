import { promiseGraceMs } from '../../../paxos/acceptor.ts';
import {
  keyColumns,
  parameterAfter,
  batchInput,
  matchesCall,
  type Columns,
} from './batch-input.ts';
import {
  indexed,
  plain,
  removedBytes,
  removesTooMuch,
  shrinking,
  type TermClauses,
} from './term-clauses.ts';
import { whenRelisted } from './lock-clauses.ts';
import { logWrites, writtenColumns } from './log-clauses.ts';
import { lockedCalls } from './locked-calls.ts';
import { negatedFence, loggedOutcomes, unlessFenced, type Statement } from './statements.ts';

const cell: Columns = {
  ...keyColumns,
  ...{ siblings: 'text', context: 'text', digest: 'int8', stamp: 'text' },
  ...{ deadline: 'float8', token: 'int8', gone_at: 'int8' },
};

/**
 * Returns CTEs that log the written cells. `answered` uses hashed subqueries, because a join would be a quadratic nested
 * loop under this lane's settings.
 */
const logAndReport = (outcomes: string): string => `
    ${logWrites('(select * from updated union all select 0, * from inserted)', outcomes)},
    answered as (
      select i.*, n in (select n from updated) or (tenant, keyspace, key) in (select tenant, keyspace, key from inserted) as is_applied
      from calls i offset 0
    )`;

/** The first row includes the server's time, so that a clock step is detected at the next response. */
const clockAndTransaction = `case when i.n = 1 then i.now_ms end,
      case when i.is_applied then (select pg_current_xact_id()::text) when i.in_time is null then (-i.epoch)::text end`;

/** `emptied` is the count that the row must have when a dot is minted, and null otherwise. */
const swap: Columns = {
  ...cell,
  ...{ pi: 'int8', outcomes: 'text', only_by: 'text', expected: 'int8' },
  ...{ accepts: 'bool', emptied: 'int4', promises: 'int8', retires: 'bool', intent: 'text' },
  is_lock: 'bool',
};
const sameIncarnation = `(i.only_by = '' or i.only_by = i.incarnation)`;
/** The promise floor, which applies only to accepts. */
const floor = 'case when i.accepts then i.promise_floor else 0 end';
/** True if `siblings` holds only versions to append to the stored ones. See `encodeAppended`. */
const isAppend = `ascii(i.siblings) = ascii(',')`;
/** Cuts by bytes, because `left` would scan every character twice. */
const withoutClosingBracket = `convert_from(substring(convert_to(c.siblings, getdatabaseencoding()) from 1 for octet_length(c.siblings) - 1), getdatabaseencoding())`;
/** An inserted row cannot return the position of its call. */
const callOfWritten = `coalesce(nullif(n, 0), (select i.n from calls i where (i.tenant, i.keyspace, i.key) = (w.tenant, w.keyspace, w.key)))`;
/** `lost` is an array with the `lostRecords` of each call. It is empty if no call has any. */
const orLostRecords = (lost: string): string =>
  `coalesce(nullif(${loggedOutcomes}, ''), case when cardinality(${lost}::text[]) > 0 then (${lost}::text[])[${callOfWritten}] end, '')`;
const isSwapPostponed = `(c.digest = i.expected and ${removesTooMuch})`;

/**
 * Compares and swaps cells by digest. `i.pi <= c.pi or greatest(c.promised, floor) <= i.pi` is rule A, which makes a
 * swap that advances `pi` a Paxos accept. A swap that loses a race returns the winner's cell, because `for update`
 * reads the latest row version. A postponed swap returns the bytes of terms that it would remove.
 */
const swapStatement = (terms: TermClauses): Statement => ({
  name: `quorate_swap${terms.nameSuffix}`,
  text: `
    with ${lockedCalls({ ...swap, ...terms.columns }, terms)},
    updated as (
      update cells c set siblings = case when ${isAppend} then ${withoutClosingBracket} || i.siblings else i.siblings end,
        context = i.context, digest = i.digest, stamp = i.stamp, pi = i.pi, outcomes = i.outcomes, token = i.token, gone_at = i.gone_at,
        retired_at = case when i.retires then i.gone_at ${whenRelisted} end,
        promised = greatest(c.promised, i.pi, i.promises), updated_at = clock_timestamp(),
        intent = i.intent${terms.assigned('i')}
      from calls i
      where c.ctid = i.place and c.digest = i.expected and i.in_time and i.is_current and ${sameIncarnation}
        and (i.pi <= c.pi or greatest(c.promised, ${floor}) <= i.pi) and coalesce(i.emptied, c.emptied) = c.emptied
        ${terms.ifLimited(`and not ${removesTooMuch}`)}
      returning i.n, i.place, i.is_lock, ${writtenColumns}
    ),
    inserted as (
      insert into cells as c (tenant, keyspace, key, siblings, context, digest, stamp, pi, promised, outcomes, token, gone_at, retired_at, intent${terms.listed})
      select tenant, keyspace, key, siblings, context, digest, stamp, pi, greatest(pi, promises), outcomes, token, gone_at,
        case when retires then gone_at end, intent${terms.listed}
      from calls i
      where place is null and expected = 0 and in_time and is_current and ${sameIncarnation} and (pi = 0 or ${floor} <= pi) and coalesce(emptied, 0) = 0
      on conflict do nothing returning null::tid, false, ${writtenColumns}
    ),
    ${logAndReport(orLostRecords(parameterAfter({ ...swap, ...terms.columns }, 2)))}
    select i.n, i.is_applied, i.in_time, ${sameIncarnation},
      ${terms.ifLimited(`case when not ${isSwapPostponed} then c.siblings end`) || 'c.siblings'}, c.context, c.digest,
      greatest(c.promised, ${floor}), c.outcomes, c.emptied, ${clockAndTransaction}, i.is_current
      ${terms.ifLimited(`, case when ${isSwapPostponed} then ${removedBytes} end`)}
    from answered i left join lateral (select * from cells c where not i.is_applied and ${matchesCall} for update) c on true`,
});

export const swapCells = swapStatement(plain);
export const swapIndexedCells = swapStatement(indexed);
export const swapShrinkingCells = swapStatement(shrinking);

const assignFrom = (from: string): string =>
  `siblings = ${from}.siblings, context = ${from}.context, digest = ${from}.digest, stamp = ${from}.stamp,
        gone_at = ${from}.gone_at, token = ${from}.token, retired_at = null, updated_at = clock_timestamp()`;

/**
 * Null unless the call is postponed. It reads the statement's snapshot, so the upsert and the response agree on it.
 * Otherwise a skipped write could be reported as superseded.
 */
const postponedBytes = `(select ${removedBytes} from cells c where c.ctid = i.place and c.stamp < i.stamp and ${removesTooMuch})`;

/** If the upsert met a row, this finds the key's state when the statement began, and so before the concurrent write. */
const placeBeforeUpsert = `case when c.xmax::text <> '0' then (
        select o.ctid from cells o where o.tenant = c.tenant and o.keyspace = c.keyspace and o.key = c.key) end`;

/**
 * Stores LWW cells, keeping the greater stamp. The upsert handles what the update missed: new keys and concurrently
 * written rows. Cells with outcomes go through `swapCells` instead.
 *
 * Rows are locked first even here. Otherwise one late call would delay its batch, and a new row could be written after
 * its deadline.
 */
const keepNewestStatement = (terms: TermClauses): Statement => ({
  name: `quorate_keep_newest${terms.nameSuffix}`,
  text: `
    with ${lockedCalls({ ...cell, ...terms.columns }, terms)},
    updated as (
      update cells c set ${assignFrom('i')}${terms.assigned('i')}
      from calls i where c.ctid = i.place and c.stamp < i.stamp and i.in_time and i.is_current
        ${terms.ifLimited(`and not ${removesTooMuch}`)}
      returning i.n, i.place, false as is_lock, ${writtenColumns}
    ),
    inserted as (
      insert into cells as c (tenant, keyspace, key, siblings, context, digest, stamp, token, gone_at${terms.listed})
      select tenant, keyspace, key, siblings, context, digest, stamp, token, gone_at${terms.listed}
      from calls i where in_time and is_current and n not in (select n from updated)
        ${terms.ifLimited(`and ${postponedBytes} is null`)}
      on conflict (tenant, keyspace, key) do update set ${assignFrom('excluded')}${terms.assigned('excluded')}
      where c.stamp < excluded.stamp
      returning ${placeBeforeUpsert}, false, ${writtenColumns}
    ),
    ${logAndReport(`''`)}
    select i.n, i.is_applied, i.in_time, true, ${clockAndTransaction}, i.is_current
      ${terms.ifLimited(`, case when not i.is_applied then ${postponedBytes} end`)}
    from answered i`,
});

export const keepNewestCells = keepNewestStatement(plain);
export const keepNewestIndexedCells = keepNewestStatement(indexed);
export const keepNewestShrinkingCells = keepNewestStatement(shrinking);

const prepare: Columns = { ...keyColumns, ballot: 'int8', deadline: 'float8', token: 'int8' };
const fitsInResult = `octet_length(c.siblings) < ${parameterAfter(prepare, 2)}::int4`;

/**
 * Runs Paxos prepare, and must match `mayPromise` in replication/paxos/acceptor.ts. An absent key gets a row with digest 0, which
 * reads treat as absent. The `full join` rules out a quadratic nested loop. A cell that does not fit in the result
 * is left as it is, and returns its size.
 */
export const prepareBallots: Statement = {
  name: 'quorate_prepare',
  text: `
    with input as materialized (
      select i.*, r.promise_floor, r.incarnation, ${unlessFenced(`date_part('epoch', clock_timestamp()) * 1000 < i.deadline`, parameterAfter(prepare))} as in_time
      from replica r, ${batchInput(prepare)}
    ),
    raised as (
      insert into cells as c (tenant, keyspace, key, siblings, context, digest, promised, token, gone_at, retired_at)
      select i.tenant, i.keyspace, i.key, '[]', '{}', 0, i.ballot, i.token, 0, 0 from input i
      where i.in_time and (i.ballot = 0 or i.ballot > i.promise_floor or (select true from cells c where ${matchesCall}))
      on conflict (tenant, keyspace, key) do update set promised = excluded.promised
      where ${fitsInResult} and greatest(c.promised, (select promise_floor from replica)) < excluded.promised and (c.promised <= c.pi or c.promised = c.pi + 4096 or c.promised % 4096 = excluded.promised % 4096
        or excluded.promised / 4096 - c.promised / 4096 > case when c.promised % 4096 = 0 then 0 else ${promiseGraceMs} end)
      returning tenant, keyspace, key, siblings, context, digest, promised, outcomes, emptied
    )
    select i.n, r.key is not null, i.in_time,
      coalesce(r.siblings, case when ${fitsInResult} then c.siblings end), coalesce(r.context, c.context), coalesce(r.digest, c.digest),
      greatest(r.promised, c.promised, i.promise_floor), coalesce(r.outcomes, c.outcomes),
      coalesce(r.emptied, c.emptied), case when i.n = 1 then i.incarnation::text end,
      case when r.key is not null then (select pg_current_xact_id()::text) when i.in_time is null then ${negatedFence} end,
      case when not ${fitsInResult} then octet_length(c.siblings) end
    from input i
    full join raised r on r.tenant = i.tenant and r.keyspace = i.keyspace and r.key = i.key
    left join lateral (select * from cells c where r.key is null and ${matchesCall} offset 0) c on true`,
};
