import {
  keyColumns,
  parameterAfter,
  batchInput,
  matchesCall,
  type Columns,
} from './batch-input.ts';
import { loggedOutcomes, type Statement } from './statements.ts';
import { indexed, plain, type TermClauses } from './term-clauses.ts';

const call: Columns = { ...keyColumns, deadline: 'float8' };
const stored: Columns = {
  ...{ siblings: 'text', context: 'text', outcomes: 'text', digest: 'int8', stamp: 'text' },
  ...{ token: 'int8', gone_at: 'int8' },
};

/** Larger cells are not returned, because the cells of the whole batch share one string, which no request pays for. */
const maxReturnedBytes = 4_096;

/** Takes the place of the cell in the result of a call whose deadline has passed. */
export const lateMark = 'late';

/** Must run before the first row is inserted. The trigger would write the entries one by one. */
const skipTrigger = `, set_config('quorate.writes_entries', 'on', true)`;
/** A new row has no entries, and checking for a conflict would add a fifth to the cost of the statement. */
const writeEntries = `,
    listed as (
      insert into index_entries
      select tenant, keyspace, unnest(string_to_array(terms, E'\\x01')) || E'\\x01' || key from inserted
    )`;

/**
 * A fast path of `swapCells` for keys without a row. It looks for the row first, because `on conflict` alone would wait
 * for that row's writer after the deadline has been checked.
 *
 * Returns one row: the cells of the calls that were not applied (by position, in the `readCells` format), the server's
 * time and the transaction ID. If it returns no row, nothing was written and `swapCells` will report why.
 */
function insertStatement(terms: TermClauses): Statement {
  const columns = { ...call, ...stored, ...terms.columns };
  // For the whole batch: the oldest epoch, and the incarnations that its new dots name.
  const [oldest, incarnations] = [parameterAfter(columns), parameterAfter(columns, 2)];
  const names = `tenant, keyspace, key, ${Object.keys(stored).join(', ')}${terms.listed}`;
  return {
    name: `quorate_swap_insert${terms.nameSuffix}`,
    text: `
    with here as materialized (
      select date_part('epoch', clock_timestamp()) * 1000 as now_ms${terms === indexed ? skipTrigger : ''} from replica
      where epoch <= ${oldest}::int8 and incarnation::text = all (${incarnations}::text[])
    ),
    inserted as (
      insert into cells (${names}) select ${names} from ${batchInput(columns)}
      where (select now_ms from here) < i.deadline and ${terms.isCurrent}
        and (select true from cells c where ${matchesCall}) is null
      on conflict do nothing returning tenant, keyspace, key, token, siblings, context, outcomes${terms.listed}
    ),
    logged as (
      insert into changes (tenant, keyspace, key, token, siblings, context, outcomes, replaced_siblings)
      select tenant, keyspace, key, token, siblings, context, ${loggedOutcomes}, '' from inserted
    )${terms === indexed ? writeEntries : ''}
    select case when taken < cardinality($1) then (
        select json_object_agg(i.n, case when now_ms >= i.deadline then '${lateMark}' else (
          select concat_ws(E'\\x1f', c.digest, c.promised, c.emptied, c.siblings, c.context, c.outcomes) from cells c
          where ${matchesCall} and octet_length(c.siblings) + octet_length(c.outcomes) < ${maxReturnedBytes}) end)
        from ${batchInput(call)} where (tenant, keyspace, key) not in (select tenant, keyspace, key from inserted)) end,
      now_ms, case when taken > 0 then pg_current_xact_id()::text end
    from here, (select count(*) as taken from inserted) as written`,
  };
}

export const insertCells = insertStatement(plain);
export const insertIndexedCells = insertStatement(indexed);
