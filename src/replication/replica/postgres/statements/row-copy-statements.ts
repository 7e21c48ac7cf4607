import type { DigestScope } from '../../digest-source.ts';
import { keyspaceColumn, scopeConditions } from './digest-statements.ts';
import { negatedFence, unlessFenced, type Statement } from './statements.ts';
import { catalogVersion } from './term-clauses.ts';

const columns = 'key, siblings, context, digest, stamp, pi, outcomes, token, gone_at, intent';

/** Reads a page of raw rows, limited by count and bytes. `octet_length` does not fetch TOASTed values. */
export function exportRows(scope: DigestScope, hasCursor: boolean): Statement {
  const where = scopeConditions(scope);
  const param = where.next;
  const after = hasCursor
    ? `and (c.token, c.key) > ($${param + 4}::int8, $${param + 5}::text)`
    : '';
  return {
    name: `quorate_rows_out${where.name}${hasCursor ? '_after' : ''}`,
    text: `
    select ${columns}, bytes, found from (
      select rows.*, octet_length(siblings) as own, count(*) over () as found,
        sum(octet_length(siblings)) over (order by token, key rows unbounded preceding) as bytes
      from (
        select * from cells c
        where ${where.sql} and c.token >= $${param}::int8 and c.token < $${param + 1}::int8 ${after}
        order by ${keyspaceColumn}, c.token, c.key limit $${param + 2}
      ) as rows
    ) as page
    where bytes = own or bytes <= $${param + 3}::int8
    order by token, key`,
  };
}

/**
 * Inserts rows, or fills empty ones while preserving their promise and `emptied` count. Non-empty rows are untouched,
 * and nothing is written to the change log.
 */
export const importRows: Statement = {
  name: 'quorate_rows_in',
  text: `
    with judged as materialized (
      select ${unlessFenced('extract(epoch from clock_timestamp()) * 1000 < $13::float8', '$14')} as in_time,
        ${catalogVersion('$1', '$2')} = $15::int8 as is_current
      from replica r
    ),
    stored as (
      insert into cells as c (tenant, keyspace, ${columns}, promised, terms)
      select $1, $2, ${columns}, pi, terms
      from unnest($3::text[], $4::text[], $5::text[], $6::int8[], $7::text[], $8::int8[], $9::text[], $10::int8[], $11::int8[], $12::text[], $16::text[])
        as i (${columns}, terms)
      where (select in_time and is_current from judged) order by key
      on conflict (tenant, keyspace, key) do update set siblings = excluded.siblings, context = excluded.context,
        digest = excluded.digest, stamp = excluded.stamp, pi = excluded.pi, outcomes = excluded.outcomes, token = excluded.token,
        gone_at = excluded.gone_at, intent = excluded.intent, terms = excluded.terms, retired_at = null, promised = greatest(c.promised, excluded.pi), updated_at = clock_timestamp()
      where c.digest = 0 and (excluded.pi = 0 or c.promised <= excluded.pi)
      returning 1
    )
    select 1, (select count(*)::int from stored), in_time, true,
      case when in_time is null then ${negatedFence} when exists (select from stored) then pg_current_xact_id()::text end,
      is_current
    from judged`,
};
