import {
  keyColumns,
  parameterAfter,
  batchInput,
  matchesCall,
  singleInput,
  type Columns,
} from './batch-input.ts';
import { whenRelisted } from './lock-clauses.ts';
import { logWrites, writtenColumns } from './log-clauses.ts';
import type { Statement } from './statements.ts';
import { indexed, plain, removesTooMuch, type TermClauses } from './term-clauses.ts';

const accept: Columns = {
  ...keyColumns,
  ...{ siblings: 'text', context: 'text', outcomes: 'text', digest: 'int8', gone_at: 'int8' },
  ...{ pi: 'int8', promises: 'int8', expected: 'int8', intent: 'text', is_lock: 'bool' },
};

/** Larger cells are not returned, because the cells of the whole batch share one string. */
const maxReturnedBytes = 100_000;

/**
 * A fast path for Paxos accept that costs about 80% of `swapCells`. It updates only rows that exist, match and are not
 * locked. It never waits for a lock, so it checks the deadline once, up front. Skipping the row lock altogether would
 * save nothing. `num_nulls` replaces `is not null`, which would let the planner scan a whole token index.
 *
 * Returns one row: the positions of the applied calls, the cells of the others (in the `readCells` format), the
 * server's time and the transaction ID. If it returns no row, nothing was written and `swapCells` will report why.
 */
function acceptSql(terms: TermClauses, callsOf: typeof batchInput, count: string): string {
  const columns = { ...accept, ...terms.columns };
  // Scalar parameters for the whole batch: the oldest epoch, the expected incarnation and the earliest deadline.
  const oldest = parameterAfter(columns);
  const incarnation = parameterAfter(columns, 2);
  const deadline = parameterAfter(columns, 3);
  return `
    with here as materialized (
      select promise_floor, date_part('epoch', clock_timestamp()) * 1000 as now_ms from replica
      where epoch <= ${oldest}::int8 and incarnation::text = ${incarnation}::text
        and date_part('epoch', clock_timestamp()) * 1000 < ${deadline}::float8
    ),
    updated as (
      update cells c set siblings = i.siblings, context = i.context, outcomes = i.outcomes, digest = i.digest, pi = i.pi,
        gone_at = i.gone_at, intent = i.intent, retired_at = case ${whenRelisted} end,
        promised = greatest(i.pi, i.promises), updated_at = clock_timestamp()${terms.assigned('i')}
      from (
        select i.*, (select c.ctid from cells c where ${matchesCall} for update skip locked) as place
        from ${callsOf(columns)} where ${terms.isCurrent} offset 0
      ) i
      where c.ctid = i.place and c.digest = i.expected
        and c.promised <= i.pi and (select promise_floor from here) <= i.pi and c.stamp = '' and num_nulls(c.token) = 0
        ${terms.ifLimited(`and not ${removesTooMuch}`)}
      returning i.n, i.place, i.is_lock, ${writtenColumns}
    ),
    ${logWrites('updated')}
    select to_json(taken), case when cardinality(taken) < ${count} then (
        select json_object_agg(i.n, (
          select concat_ws(E'\\x1f', c.digest, greatest(c.promised, promise_floor), c.emptied, c.siblings, c.context, c.outcomes)
          from cells c where ${matchesCall} and octet_length(c.siblings) < ${maxReturnedBytes}))
        from ${callsOf(keyColumns)} where i.n <> all (taken)) end,
      now_ms, case when cardinality(taken) > 0 then pg_current_xact_id()::text end
    from here, (select array(select n from updated) as taken offset 0) as written`;
}

const acceptBatch = (terms: TermClauses): Statement => ({
  name: `quorate_swap_accept${terms.nameSuffix}`,
  text: acceptSql(terms, batchInput, 'cardinality($1)'),
});

/** For a single call, setup dominates the cost and each array parameter adds to it. */
const acceptOne = (terms: TermClauses): Statement => ({
  name: `quorate_swap_accept_one${terms.nameSuffix}`,
  text: acceptSql({ ...terms, ifLimited: () => '' }, singleInput, '1'),
});

export const acceptCells = acceptBatch(plain);
export const acceptOneCell = acceptOne(plain);
export const acceptIndexedCells = acceptBatch(indexed);
export const acceptOneIndexedCell = acceptOne(indexed);
