import { keyColumns } from './batch-input.ts';
import { lockedCalls } from './locked-calls.ts';
import { negatedFence, type Statement } from './statements.ts';

/** SQL for the ms since a row was created or written. A later promise does not count as a write. */
export const ageMsOf = (updatedAt: string): string =>
  `date_part('epoch', clock_timestamp() - ${updatedAt}) * 1000`;

/**
 * Returns the old rows of a page, and always its last one. Empty rows have `gone_at` 0. An equality would let the
 * planner read the whole keyspace by primary key, instead of using `cells_gone`.
 */
export const listEmptyRows: Statement = {
  name: 'quorate_empty_rows',
  text: `
    with page as materialized (
      select key, promised, digest = 0 and ${ageMsOf('updated_at')} >= $3::float8 as is_old from cells
      where tenant = $1 and keyspace = $2 and (gone_at, key) > (0, $4::text) and gone_at <= 0
      order by gone_at, key limit $5
    )
    select key, promised, is_old, (select count(*)::int from page) from page
    where is_old or key = (select max(key) from page) order by key`,
};

export const raisePromiseFloor: Statement = {
  name: 'quorate_raise_promise_floor',
  text: `update replica set promise_floor = $1::int8 where promise_floor < $1::int8`,
};

const isAsListed = `c.ctid = i.place and i.in_time and c.digest = 0 and c.promised = i.promised
        and ${ageMsOf('c.updated_at')} >= i.min_age`;

export const reapEmptyRows: Statement = {
  name: 'quorate_reap_empty_rows',
  text: `
    with ${lockedCalls({ ...keyColumns, promised: 'int8', min_age: 'float8', is_needed: 'bool', deadline: 'float8' })},
    renewed as (
      update cells c set updated_at = clock_timestamp() from calls i where ${isAsListed} and i.is_needed
    ),
    removed as (
      delete from cells c using calls i where ${isAsListed} and not i.is_needed and c.promised < i.promise_floor
      returning i.n
    )
    select n, n in (select n from removed), in_time, case when in_time is null then ${negatedFence} end
    from calls`,
};

/**
 * Gateways from before migration 0014 leave empty rows without a `gone_at`, where `listEmptyRows` misses them. This
 * reads the whole table before it locks any row.
 */
export const markEmptyRows: Statement = {
  name: 'quorate_mark_empty_rows',
  text: `
    update cells set gone_at = 0, retired_at = 0
    where ctid = any (array(select ctid from cells where digest = 0 and gone_at is null)) and digest = 0`,
};
