import { fullRing } from '../../buckets.ts';
import { batchInput, type Columns } from './batch-input.ts';
import { keyspaceColumn } from './digest-statements.ts';
import { responder, trimmedMark, trimmedOutcomes, type Statement } from './statements.ts';

const thisKeyspace = 'tenant = $1 and keyspace = $2';

/** Like `inKeyspace` in digest-statements.ts, selects one of the expression indexes on `cells`. */
const byExpression = `(tenant || '/' || keyspace) = ($1::text || '/' || $2::text) and (${thisKeyspace}) is true`;
const isListed = '(retired_at = gone_at) is not true and digest <> 0';

export const readCatalog: Statement = {
  name: 'quorate_read_catalog',
  text: `
    select ${responder}, k.catalog, to_json(k.ready), k.backfill_after, k.scanned, k.total
    from replica r left join index_catalogs k on ${thisKeyspace}`,
};

/** The number of arcs is prime, so that they do not line up with the partitions. */
const sample = { arcs: 127, rowsPerArc: 16 } as const;
const arcTokens = Math.ceil(fullRing.to / sample.arcs);
const maxCountedKeys = sample.arcs * sample.rowsPerArc;

/**
 * Counts the keys of a small keyspace. For a larger one, it extrapolates from the token density at the start of each
 * arc of the ring. It samples many arcs because a replica may hold only some partitions.
 */
export const estimateKeys: Statement = {
  name: 'quorate_estimate_keys',
  text: `
      select case when count(*) < ${maxCountedKeys} then count(*) else greatest(count(*), (
        select sum(case when found < ${sample.rowsPerArc} then listed
          else listed * (found - 1.0) / found * ${arcTokens} / (last - low + 1) end)::int8
        from generate_series(0, ${fullRing.to - 1}, ${arcTokens}) as low
        cross join lateral (
          select count(*) as found, count(*) filter (where ${isListed}) as listed, max(token) as last
          from (
            select token, digest, gone_at, retired_at from cells
            where ${byExpression} and token >= low and token < low + ${arcTokens} order by ${keyspaceColumn}, token limit ${sample.rowsPerArc}
          ) as sampled
        ) as arc)) end
      from (select from cells where ${byExpression} and ${isListed} order by ${keyspaceColumn}, key limit ${maxCountedKeys}) as counted`,
};

export const installCatalog: Statement = {
  name: 'quorate_install_catalog',
  text: `
    insert into index_catalogs as k (tenant, keyspace, version, catalog, ids, backfill_after, total)
    values ($1, $2, $3::int8, $4, $5::text[], '', $6::int8)
    on conflict (tenant, keyspace) do update set version = excluded.version, catalog = excluded.catalog, ids = excluded.ids,
      ready = array(select id from unnest(k.ready) as id where id = any (excluded.ids)),
      backfill_after = '', scanned = 0, total = excluded.total
    where k.version < excluded.version`,
};

/** Checks each term of the row `p` against the table, so that verification notices a lost entry. */
const termsWithEntries = `(
        select string_agg(term, E'\\x01') from string_to_table(p.terms, E'\\x01') as term
        where (select true from index_entries where ${thisKeyspace} and position = term || E'\\x01' || p.key))`;

/** Returns a page of cells with their terms, or one row of nulls if there are none. See `scanCells` for the limits. */
export const readTerms: Statement = {
  name: 'quorate_read_terms',
  text: `
    select ${responder}, p.key, p.digest, case when $6::bool then p.terms else ${termsWithEntries} end,
      p.siblings, p.context, p.outcomes, p.nth, p.is_followed
    from replica r left join lateral (
      select * from (
        select s.*, sum(own) over so_far as bytes, row_number() over so_far as nth, lead(true, 1, false) over so_far as is_followed
        from (
          select key, digest, terms, siblings, context, coalesce(nullif(${trimmedOutcomes}, '${trimmedMark}'), '') as outcomes,
            octet_length(siblings) + octet_length(context) + octet_length(outcomes) + coalesce(octet_length(terms), 0) as own
          from cells c, (select $6::bool as trims) i
          where ${byExpression} and ${isListed} and key > $3::text order by ${keyspaceColumn}, key limit $4::int
        ) s window so_far as (order by key rows unbounded preceding)
      ) s where nth = 1 or bytes <= $5::int8
    ) p on true`,
};

const backfilled: Columns = { key: 'text', digest: 'int8', terms: 'text' };
const backfilledKeyspace = 'tenant = $4 and keyspace = $5';
const positionsIn = (terms: string): string =>
  `select (unnest(string_to_array(${terms}, E'\\x01')) || E'\\x01' || key) collate "C" as position from outdated`;

/**
 * Advances a backfill and stores its terms. Returns no row if the backfill is not at the expected position. The lock on
 * the catalog's row orders it with other backfills and with `installCatalog`.
 *
 * The insert always conflicts, because its rows are locked. Unlike an update by `ctid`, it also reaches a row version
 * that is newer than the statement, such as one in which a prepare changed only the promise.
 *
 * It writes the entries itself, and turns the trigger off until its transaction ends. Its snapshot has all entries of
 * an outdated row, because a concurrent write would have brought that row up to date.
 */
export const writeTerms: Statement = {
  name: 'quorate_write_terms',
  text: `
    with advanced as (
      update index_catalogs set backfill_after = $8::text, scanned = scanned + $9::int8,
        ready = case when $8::text is null then ids else ready end
      where ${backfilledKeyspace} and version = $6::int8 and backfill_after = $7::text
        and (select coalesce(incarnation::text = $10::text, true) from replica)
      returning set_config('quorate.writes_entries', 'on', true)
    ),
    locked as materialized (
      select i.*, (
        select case when c.digest = i.digest and ${isListed} and c.terms is distinct from i.terms then coalesce(c.terms, '') end
        from cells c where ${backfilledKeyspace} and c.key = i.key for update) as old_terms
      from ${batchInput(backfilled)} where exists (select from advanced)
    ),
    outdated as not materialized (select * from locked where old_terms is not null),
    stored as (
      insert into cells (tenant, keyspace, key, siblings, context, digest, terms)
      select $4, $5, key, '', '', digest, terms from outdated
      on conflict (tenant, keyspace, key) do update set terms = excluded.terms
    ),
    added as (
      insert into index_entries
      select $4, $5, position from (${positionsIn('terms')} except ${positionsIn('old_terms')}) as a
      on conflict do nothing
    ),
    removed as (
      delete from index_entries where ctid = any (array(
        select (select e.ctid from index_entries e where ${backfilledKeyspace} and e.position = r.position)
        from (${positionsIn('old_terms')} except ${positionsIn('terms')}) as r))
    )
    select from advanced`,
};

export const countEntries: Statement = {
  name: 'quorate_count_entries',
  text: `
    select count(*)::int from (
      select from index_entries where ${thisKeyspace} and position >= $3::text and position < $4::text
      order by position limit $5::int8
    ) as entries`,
};
