import { keyColumns, batchInput } from './batch-input.ts';
import { negatedFence, unlessFenced, type Statement } from './statements.ts';

/**
 * Statements that store, claim or remove hints check a deadline in server time. A hint that a frozen server stored
 * hours late could resurrect purged data. Rows are found by subquery and changed by `ctid`; see `matchesCall`.
 */

/** Inserts hints. A duplicate holds the same cell, so it only extends the expiry and clears the claim. */
export const putHints: Statement = {
  name: 'quorate_put_hints',
  text: `
    with input as materialized (
      select i.*, ${unlessFenced('extract(epoch from clock_timestamp()) * 1000 < i.deadline', '$13')} as in_time
      from replica r cross join unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::int8[], $6::text[], $7::text[], $8::text[], $9::text[],
                  $10::int4[], $11::float8[], $12::float8[]) with ordinality
        as i (target, tenant, keyspace, key, digest, siblings, context, outcomes, stamp, epoch, life_ms, deadline, n)
    ),
    kept as (
      insert into hints (target, tenant, keyspace, key, digest, siblings, context, outcomes, stamp, epoch, bytes, expires_at)
      select target, tenant, keyspace, key, digest, siblings, context, outcomes, stamp, epoch,
        octet_length(siblings) + octet_length(context) + octet_length(outcomes),
        clock_timestamp() + life_ms * interval '1 millisecond'
      from input where in_time order by n
      on conflict (target, tenant, keyspace, key, digest)
        do update set expires_at = greatest(hints.expires_at, excluded.expires_at), claimed_by = null, claimed_until = null
    )
    select n::int, true, in_time, case when in_time is null then ${negatedFence} end from input`,
};

/** Claims hints for one target. It skips locked and claimed rows, so several gateways can drain concurrently. */
export const claimHints: Statement = {
  name: 'quorate_claim_hints',
  text: `
    update hints h set claimed_by = $3, claimed_until = clock_timestamp() + $4::float8 * interval '1 millisecond'
    where ctid = any (array(
      select ctid from hints
      where target = $1 and expires_at > clock_timestamp()
        and (claimed_until is null or claimed_until <= clock_timestamp())
        and extract(epoch from clock_timestamp()) * 1000 < $5::float8
      order by tenant, keyspace, key, digest limit $2 for update skip locked))
    returning h.tenant, h.keyspace, h.key, h.digest, h.stamp, h.epoch, h.siblings, h.context, h.digest, 0, h.outcomes`,
};

export const removeHints: Statement = {
  name: 'quorate_remove_hints',
  text: `
    delete from hints where ctid = any (array(
        select (select h.ctid from hints h where (h.target, h.tenant, h.keyspace, h.key, h.digest) = (i.target, i.tenant, i.keyspace, i.key, i.digest))
        from ${batchInput({ target: 'text', ...keyColumns, digest: 'int8' })}))
      and claimed_by = $6 and extract(epoch from clock_timestamp()) * 1000 < $7::float8`,
};

export const countHints: Statement = {
  name: 'quorate_count_hints',
  text: `
    select target, count(*)::int8, sum(bytes)::int8,
      extract(epoch from clock_timestamp() - min(created_at))::float8 * 1000
    from hints group by target order by target`,
};

/** Also matches an expired hint that a gateway is still delivering. */
export const findHints: Statement = {
  name: 'quorate_find_hints',
  text: `
    select i.n::int, exists (
      select from hints h where h.tenant = i.tenant and h.keyspace = i.keyspace and h.key = i.key
        and (h.expires_at > clock_timestamp() or h.claimed_until > clock_timestamp()))
    from unnest($1::text[], $2::text[], $3::text[]) with ordinality as i (tenant, keyspace, key, n)`,
};

/** Skips hints that a gateway is delivering. */
export const expireHints: Statement = {
  name: 'quorate_expire_hints',
  text: `
    with gone as (
      delete from hints where ctid = any (array(
        select ctid from hints
        where expires_at <= (select clock_timestamp()) and (claimed_until is null or claimed_until <= clock_timestamp())
        order by expires_at limit $1 for update skip locked))
      returning 1)
    select count(*)::int from gone`,
};

export const deleteKeyspaceHints: Statement = {
  name: 'quorate_delete_keyspace_hints',
  text: `
    with gone as (
      delete from hints where (target, tenant, keyspace, key, digest) in (
        select target, tenant, keyspace, key, digest from hints where tenant = $1 and keyspace = $2 limit $3)
      returning 1)
    select count(*)::int from gone`,
};
