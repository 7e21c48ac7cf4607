import { parameterAfter, batchInput, matchesCall, type Columns } from './batch-input.ts';
import { maxDeletedTermBytes, unlessFenced } from './statements.ts';

/**
 * Returns CTEs that lock the rows of a write batch and expose it as `calls`. `place` is the row's `ctid`, or null if
 * there is no row.
 *
 * The time is read once, after all locks are held, so a statement that waited past its deadline changes nothing. Rows
 * are locked in input order, which the batcher sorts to avoid deadlocks. If one still occurs, Postgres aborts a
 * statement, which is then retried.
 *
 * An update by `place` needs no index. It matches nothing if another transaction wrote the row after this statement
 * started.
 *
 * `isCurrent` is a condition on each call, exposed as `is_current`. See `TermClauses`.
 */
export const lockedCalls = (
  columns: Columns,
  {
    waitPolicy = '',
    isCurrent = 'true',
  }: { waitPolicy?: 'skip locked' | ''; isCurrent?: string } = {},
): string => `
    locked as materialized (
      select i.*, (select c.ctid from cells c where ${matchesCall} for update ${waitPolicy}) as place, ${isCurrent} as is_current
      from ${batchInput(columns)}
    ),
    here as materialized (
      select date_part('epoch', clock_timestamp()) * 1000 as now_ms, epoch, incarnation::text, promise_floor
      from replica, (select count(*) from locked) as all_locked
    ),
    calls as not materialized (
      select i.*, r.*, ${unlessFenced('r.now_ms < i.deadline', parameterAfter(columns))} as in_time from here r, locked i
    )`;

/** A CTE that follows `lockedCalls`: the calls to put off, because the earlier ones remove enough index entries. */
export const postponedCalls = `
    postponed as materialized (
      select n from (
        select n, sum((select octet_length(c.terms) from cells c where c.ctid = i.place))
          over (rows between unbounded preceding and 1 preceding) as earlier
        from locked i
      ) as sized where earlier >= ${maxDeletedTermBytes}
    )`;

export const isDue = 'n not in (select n from postponed)';
