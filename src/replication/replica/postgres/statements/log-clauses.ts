import { lockMark } from './lock-clauses.ts';
import { loggedOutcomes } from './statements.ts';

/** The columns that a write to `cells c` returns for `logWrites`, after `place` and `is_lock`. */
export const writtenColumns =
  'c.tenant, c.keyspace, c.key, c.token, c.siblings, c.context, c.outcomes';

/**
 * Returns a CTE that logs each row of `written` in the same statement, so the cell and its log row commit together.
 * `place` is the `ctid` of the row that was replaced, if any. The statement's snapshot still shows that row.
 */
export const logWrites = (written: string, outcomes = loggedOutcomes): string => `
    logged as (
      insert into changes (tenant, keyspace, key, token, siblings, context, outcomes, expired,
        replaced_siblings, replaced_context, replaced_outcomes)
      select tenant, keyspace, key, token, siblings, context, ${outcomes}, ${lockMark},
        case when not is_lock then coalesce(old_siblings, '') end, old_context, old_outcomes
      from ${written} w left join lateral (
        select siblings, context, ${loggedOutcomes} from cells c where c.ctid = w.place and not w.is_lock offset 0
      ) as replaced (old_siblings, old_context, old_outcomes) on true
    )`;
