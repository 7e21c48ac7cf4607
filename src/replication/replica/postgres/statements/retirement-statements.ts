import { keyColumns, matchesCall } from './batch-input.ts';
import { relistedByLock } from './lock-clauses.ts';
import { isDue, lockedCalls, postponedCalls } from './locked-calls.ts';
import { negatedFence, loggedOutcomes, type Statement } from './statements.ts';

/** True while a write to the cell is being resolved. Must match the stages in replication/causality/outcomes.ts. */
const isBeingResolved = `(outcomes <> '' and outcomes ~ '"stage":"(doubted|condemned)"')`;

/** Uses the index `cells_by_end`. */
export function listDeadCells(hasCursor: boolean): Statement {
  return {
    name: `quorate_ended${hasCursor ? '_after' : ''}`,
    text: `
    select tenant, keyspace, key, digest, gone_at, position('"expiresAtMs":' in siblings) > 0
    from cells
    where gone_at is not null and (retired_at = gone_at) is not true and gone_at <= $1::int8 and digest <> 0 and not ${isBeingResolved}
      ${hasCursor ? 'and (gone_at, tenant, keyspace, key) > ($3::int8, $4::text, $5::text, $6::text)' : ''}
    order by gone_at, tenant, keyspace, key limit $2`,
  };
}

/**
 * Retires cells and logs those that expired. Locked rows are skipped: the write in progress would undo the retirement,
 * and waiting for it would delay the batch. The subquery in `logged` sees each row as it was before the update.
 */
export const retireCells: Statement = {
  name: 'quorate_retire',
  text: `
    with ${lockedCalls({ ...keyColumns, expected: 'int8', deadline: 'float8', has_expired: 'bool' }, { waitPolicy: 'skip locked' })},
    ${postponedCalls},
    retired as (
      update cells c set retired_at = c.gone_at, terms = null
      from calls i
      where c.ctid = i.place and c.digest = i.expected and i.in_time and ${isDue}
        and coalesce(c.retired_at <> c.gone_at, c.gone_at is not null)
      returning i.n, i.has_expired, c.tenant, c.keyspace, c.key, c.token, c.siblings, c.context, c.outcomes
    ),
    logged as (
      insert into changes (tenant, keyspace, key, token, siblings, context, outcomes, expired)
      select tenant, keyspace, key, token, siblings, context,
        ${loggedOutcomes}, true
      from retired i
      where has_expired and (select c.retired_at from cells c where ${matchesCall}) is distinct from ${relistedByLock}
      order by n
    )
    select n, is_retired, in_time, case when is_retired then pg_current_xact_id()::text when in_time is null then ${negatedFence} end
    from (select n, in_time, case when ${isDue} then n in (select n from retired) end as is_retired from calls) as i`,
};
