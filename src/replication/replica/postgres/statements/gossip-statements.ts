import type { Statement } from './statements.ts';

/** Each gateway writes only its own rows, and locks them in key order. */
export const exchangeNotes: Statement = {
  name: 'quorate_exchange_notes',
  suitsAnyLane: true,
  text: `
    with told as (
      insert into tenant_use (tenant, gateway, told, told_at)
      select i.tenant, $1, i.told, clock_timestamp()
      from unnest($2::text[], $3::text[]) as i (tenant, told) order by i.tenant
      on conflict (tenant, gateway) do update set told = excluded.told, told_at = excluded.told_at
    ),
    -- Occasionally delete the rows that dead gateways have left behind.
    swept as (
      delete from tenant_use where random() < 0.01 and told_at < clock_timestamp() - interval '1 hour'
    )
    select tenant, gateway, told, extract(epoch from clock_timestamp() - told_at) * 1000 from tenant_use
    where tenant = any($4::text[]) and gateway <> $1
      and told_at > clock_timestamp() - $5::float8 * interval '1 ms'`,
};

/** The total size of the positions of a row's index entries. */
const entryBytes = `coalesce(octet_length(terms) + 1 + cardinality(string_to_array(terms, E'\\x01')) * octet_length(key), 0)`;

/**
 * Counts the keys and bytes in one page of a tenant's rows, by keyspace. `octet_length` does not fetch TOASTed values,
 * so the cost does not depend on their size.
 */
export const tenantSizes: Statement = {
  name: 'quorate_tenant_sizes',
  text: `
    select keyspace, count(*) filter (where live), coalesce(sum(bytes) filter (where live), 0), max(key), count(*)
    from (
      select keyspace, key, octet_length(key) + octet_length(siblings) + ${entryBytes} as bytes,
        digest <> 0 and (gone_at is null or gone_at > extract(epoch from clock_timestamp()) * 1000) as live
      from cells where tenant = $1 and (keyspace, key) > ($2::text collate "C", $3::text collate "C")
      order by keyspace, key limit $4
    ) as page
    group by keyspace order by keyspace`,
};
