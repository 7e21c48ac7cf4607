import { cutAtBytes, notBefore } from './change-statements.ts';
import type { Statement } from './statements.ts';

/**
 * Returns the `seq` before the rows of the last $1 ms, and the last `seq`. It bisects the primary key, so it takes the
 * same time however long the period is.
 */
export const findWindow: Statement = {
  name: 'quorate_changes_window',
  text: `
    with recursive bounds (low, high) as (
      select coalesce(min(seq), 1) - 1, coalesce(max(seq), 0) from changes
      union all
      select case when is_older then middle else low end, case when is_older then high else middle - 1 end
      from bounds, lateral (select (low + high + 1) / 2 as middle) m, lateral (
        select (select c.at from changes c where c.seq >= middle order by c.seq limit 1) < ${notBefore('$1')} as is_older
        offset 0
      ) o
      where low < high
    )
    select max(low), max(high) from bounds`,
};

/**
 * Reads the first $5 rows or $6 bytes with a `seq` in ($3, $4] and a key in the ranges $2 (see `rangeBounds`), whose
 * keyspaces $1 lists because that test is cheaper. Each result row ends with whether the log reaches back $7 ms.
 */
export const scanWindow: Statement = {
  name: 'quorate_changes_scan',
  text: `
    select w.seq, w.tenant, w.keyspace, w.key, w.siblings, w.context, w.outcomes, w.expired, w.found,
      r.incarnation::text, extract(epoch from clock_timestamp() - r.state_since) * 1000,
      t.at is null or t.at < ${notBefore('$7')}
    from replica r cross join changes_trimmed t left join lateral (${cutAtBytes(
      `select seq, tenant, keyspace, key, siblings, context, outcomes, expired from changes c
        where c.seq > $3 and c.seq <= $4 and case when c.keyspace = any ($1::text[])
          then width_bucket(c.tenant || E'\\x01' || c.keyspace || E'\\x01' || c.key, $2::text[]) % 2 = 1 end
          and c.expired is not true
        order by c.seq limit $5`,
      'asc',
      '$6',
    )}
    ) w on true order by w.seq`,
};

/** Reads the cells that the rows $3 of the keyspace ($1, $2) replaced, up to $4 bytes. */
export const readReplaced: Statement = {
  name: 'quorate_changes_replaced',
  text: `${cutAtBytes(
    `select seq, tenant, keyspace, key, replaced_siblings, replaced_context, replaced_outcomes from changes
        where seq = any ($3::int8[]) and tenant = $1 and keyspace = $2`,
    'asc',
    '$4',
    'coalesce(octet_length(r.replaced_siblings), 0)',
  )} order by p.seq`,
};
