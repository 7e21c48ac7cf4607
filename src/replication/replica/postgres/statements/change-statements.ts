import { batchInput } from './batch-input.ts';
import { responder, type Statement } from './statements.ts';

/**
 * Statements that find rows through `changes_by_xid` or `changes_by_time` sort by `seq + 0`. With a plain
 * `order by seq limit n`, the planner may walk the whole log by primary key.
 */
const columns = 'seq, tenant, keyspace, key, siblings, context, outcomes, expired';
const pageColumns = `${columns}, removed_terms`;

const inRanges = `exists (
        select 1 from unnest($1::text[], $2::text[], $3::text[], $4::text[]) as f (tenant, keyspace, lo, hi)
        where f.tenant = c.tenant and f.keyspace = c.keyspace and c.key >= f.lo and (f.hi is null or c.key < f.hi))`;

/**
 * Matches rows of the keyspaces ($2, $3) whose token passes the Bloom filter $4, and rows in the ranges $1, which it
 * finds by a binary search (see `rangeBounds`). The bit test comes first, because it is cheap and rejects most rows.
 * See `recentChangesOfKeys` for `is true`. With `= 1`, the planner would expect few rows, and sort the window for each
 * page.
 */
const isSubscribed = `(
        coalesce(get_bit($4::bytea, c.token & (octet_length($4::bytea) * 8 - 1)), 1) = 1
          and ((c.tenant, c.keyspace) in (
            select f.tenant, f.keyspace from unnest($2::text[], $3::text[]) as f (tenant, keyspace))) is true
        or cardinality($1::text[]) > 0 and width_bucket(c.tenant || E'\\x01' || c.keyspace || E'\\x01' || c.key, $1::text[]) % 2 <> 0)`;

/** Applies a byte limit to a page, always keeping the first row. `found` is the row count before the cut. */
export const cutAtBytes = (
  rows: string,
  direction: 'asc' | 'desc',
  bytes: string,
  size = 'octet_length(r.siblings)',
): string => `
      select p.* from (
        select r.*, count(*) over () as found,
          sum(${size}) over (order by r.seq ${direction}) - (${size}) as bytes_before
        from (${rows}) r
      ) p where p.bytes_before < ${bytes}`;

/** The highest transaction ID in the log, or null if it is empty. Costs one index probe. */
const topXid = `(select top.xid::text from changes top order by top.xid desc limit 1)`;

/** Joins a page to the log's head, so even an empty page returns one row. An idle poll costs one index probe. */
const page = (rows: string): string => `
    select n.snapshot, n.incarnation, n.trimmed, n.top, w.found, w.seq, w.tenant, w.keyspace, w.key, w.siblings, w.context, w.outcomes, w.expired, w.removed_terms
    from (
      select pg_current_snapshot()::text as snapshot, r.incarnation::text as incarnation, t.xid::text as trimmed,
        ${topXid} as top
      from replica r cross join changes_trimmed t
    ) n left join lateral (${cutAtBytes(rows, 'asc', '$6', 'octet_length(r.siblings) + coalesce(octet_length(r.removed_terms), 0)')}
    ) w on true order by w.seq`;

/** Matches the transactions that were unfinished at the position, given its xmax ($7) and xip ($8). */
const unseen = `(c.xid >= $7::xid8 or c.xid = any($8::xid8[]))`;

/** Reads the first page of a window that ends now. */
export const firstPage: Statement = {
  name: 'quorate_changes_first',
  text: page(
    `select ${pageColumns} from changes c where ${unseen} and ${isSubscribed} order by seq + 0 limit $5`,
  ),
};

/** Reads the first page of a window that ends at the snapshot $9. */
export const firstPageUntil: Statement = {
  name: 'quorate_changes_first_until',
  text: page(`select ${pageColumns} from changes c
        where ${unseen} and pg_visible_in_snapshot(c.xid, $9::pg_snapshot) and ${isSubscribed} order by seq + 0 limit $5`),
};

/**
 * Reads a later page of the window ($7, $8]. It follows the primary key, so a long window is not rescanned for each
 * page.
 */
export const nextPage: Statement = {
  name: 'quorate_changes_next',
  text: page(`select ${pageColumns} from changes c
        where c.seq > $9 and not pg_visible_in_snapshot(c.xid, $7::pg_snapshot)
          and pg_visible_in_snapshot(c.xid, $8::pg_snapshot) and ${isSubscribed} order by c.seq limit $5`),
};

const pollInput = batchInput({
  tenant: 'text',
  keyspaces: 'text',
  with_cells: 'text',
  with_prefixes: 'text',
  prefixes: 'text',
  unseen_from: 'text',
  running: 'text',
  most: 'int4',
  room: 'int8',
});

/** A poll's keyspaces share one text of prefixes, each of nine characters. A chance match only reports one more key. */
const isPolled = (keyspaces: string): string => `
            c.tenant = i.tenant and c.keyspace = any (string_to_array(${keyspaces}, E'\\x01'))
              and (c.keyspace <> all (string_to_array(i.with_prefixes, E'\\x01')) or strpos(i.prefixes, left(c.key, 9)) > 0)`;

/** These are two index scans, because a bitmap would be built in full before the limit applies. */
const unseenByPoll = `(
            (select * from changes c where c.xid = any (string_to_array(i.running, ',')::xid8[]))
            union all
            (select * from changes c where c.xid >= i.unseen_from::xid8 order by c.xid))`;

/** Lists the changed keys for each poll, as one JSON text, and returns the log's head. */
export const pollChanges: Statement = {
  name: 'quorate_changes_poll',
  text: `
    select i.n, ${responder}, w.scanned, w.changed::text,
      pg_current_snapshot()::text, r.incarnation::text, t.xid::text, ${topXid}
    from replica r cross join changes_trimmed t cross join ${pollInput}
    cross join lateral (
      select count(*)::int as scanned,
        json_agg(json_build_array(keyspace, key, case when has_cell and bytes <= i.room then json_build_array(siblings, context, outcomes) end))
          filter (where is_followed) as changed
      from (
        select c.*, sum(octet_length(siblings)) filter (where has_cell) over (rows unbounded preceding) as bytes
        from (
          select c.keyspace, c.key, c.siblings, c.context, c.outcomes,
            ${isPolled('i.keyspaces')} as is_followed,
            ${isPolled('i.with_cells')} as has_cell
          from ${unseenByPoll} c limit i.most
        ) c
      ) c
    ) w`,
};

const listedInput = batchInput({
  tenant: 'text',
  keyspaces: 'text',
  unseen_from: 'text',
  running: 'text',
  most: 'int4',
  bounds: 'text',
  most_keys: 'int4',
});

/** Like `pollChanges`, for the keys that have an index entry between two `bounds`, which are a JSON list. */
export const pollListedKeys: Statement = {
  name: 'quorate_changes_poll_listed',
  text: `
    select i.n, ${responder}, w.scanned, w.changed::text,
      pg_current_snapshot()::text, r.incarnation::text, t.xid::text, ${topXid}
    from replica r cross join changes_trimmed t cross join ${listedInput}
    cross join lateral (
      with logged as materialized (select c.tenant, c.keyspace, c.key from ${unseenByPoll} c limit i.most)
      select (select count(*)::int from logged) as scanned, json_agg(json_build_array(keyspace, key, null)) as changed
      from (
        select k.* from (
          select distinct l.keyspace, l.key from logged l
          where l.tenant = i.tenant and l.keyspace = any (string_to_array(i.keyspaces, E'\\x01')) offset 0
        ) k
        where exists (
          select from string_to_table(
            (select c.terms from cells c where c.tenant = i.tenant and c.keyspace = k.keyspace and c.key = k.key), E'\\x01') term
          where width_bucket(term || E'\\x01' || k.key, array(select json_array_elements_text(i.bounds::json))) % 2 = 1)
        limit i.most_keys
      ) k
    ) w`,
};

/** Returns SQL for the time `ageMs` ago. As a subquery it is evaluated once, so `changes_by_time` applies. */
export const notBefore = (ageMs: string): string =>
  `(select clock_timestamp() - ${ageMs}::float8 * interval '1 millisecond')`;

/** Reads the newest rows at or before a position ($7 seen, $8 until, $9 seq) from the last $10 ms. */
export const recentChanges: Statement = {
  name: 'quorate_changes_recent',
  text: `${cutAtBytes(
    `select ${columns} from changes c
        where c.at >= ${notBefore('$10')} and ${inRanges}
          and (pg_visible_in_snapshot(c.xid, $7::pg_snapshot)
            or (c.seq <= $9 and pg_visible_in_snapshot(c.xid, $8::pg_snapshot)))
        order by c.seq + 0 desc limit $5`,
    'desc',
    '$6',
  )} order by p.seq`,
};

/**
 * Reads the newest rows of the keys ($1, $2, $3) from the last $4 ms, with their transaction IDs, up to $5 rows and $6
 * bytes. `is true` stops the planner from using a join, whose size it cannot estimate; it hashes the keys once instead.
 */
export const recentChangesOfKeys: Statement = {
  name: 'quorate_changes_recent_keys',
  text: `${cutAtBytes(
    `select ${columns}, c.xid::text as xid from changes c
        where c.at >= ${notBefore('$4')}
          and ((c.tenant, c.keyspace, c.key) in (
            select f.tenant, f.keyspace, f.key
            from unnest($1::text[], $2::text[], $3::text[]) as f (tenant, keyspace, key))) is true
        order by c.seq + 0 desc limit $5`,
    'desc',
    '$6',
  )} order by p.seq`,
};

/**
 * Like `recentChangesOfKeys`, for disjoint ranges of the keyspace ($1, $2). $3 lists their bounds in order, so a binary
 * search with `width_bucket` returns 2n + 1 for a key in range n, and an even number for a key between ranges.
 */
export const recentChangesOfRanges: Statement = {
  name: 'quorate_changes_recent_ranges',
  text: `${cutAtBytes(
    `select ${columns}, c.xid::text as xid, width_bucket(c.key, $3::text[]) / 2 as range_index from changes c
        where c.at >= ${notBefore('$4')} and c.tenant = $1 and c.keyspace = $2
          and width_bucket(c.key, $3::text[]) % 2 = 1
        order by c.seq + 0 desc limit $5`,
    'desc',
    '$6',
  )} order by p.seq`,
};

export const headOfChanges: Statement = {
  name: 'quorate_changes_head',
  text: `
    select pg_current_snapshot()::text, r.incarnation::text, t.xid::text, ${topXid} from replica r cross join changes_trimmed t`,
};

/** Returns the first transaction logged in the last $1 ms (or null), and whether the log reaches back that far. */
export const changesSince: Statement = {
  name: 'quorate_changes_since',
  text: `
    select pg_current_snapshot()::text, r.incarnation::text, t.xid::text, ${topXid},
      (select min(c.xid::text::numeric)::text from changes c where c.at >= ${notBefore('$1')}),
      t.at is null or t.at < ${notBefore('$1')}
    from replica r cross join changes_trimmed t`,
};

/**
 * Deletes any of the first $2 rows that are older than $1 hours and below the oldest running transaction. The same
 * statement advances the trim mark, so no reader sees a gap without it.
 */
export const trimChanges: Statement = {
  name: 'quorate_changes_trim',
  text: `
    with first as (select seq, at, xid from changes order by seq limit $2),
    gone as (
      delete from changes c using first f
      where c.seq = f.seq and f.at < clock_timestamp() - $1::float8 * interval '1 hour'
        and f.xid < pg_snapshot_xmin(pg_current_snapshot())
      returning c.xid, c.at
    ),
    marked as (
      update changes_trimmed t set xid = greatest(t.xid, m.xid), at = greatest(t.at, m.at)
      from (select (max(g.xid::text::numeric) + 1)::text::xid8 as xid, max(g.at) as at from gone g) m where m.xid is not null
    )
    select count(*)::int from gone`,
};

/** Lets the trimming session plan each statement for its actual parameters. */
export const resetPlanCacheMode: Statement = {
  name: 'quorate_changes_plan_anew',
  text: `set plan_cache_mode = auto`,
};

/** Ensures that only one gateway trims a replica at a time. The lock is released when the session ends. */
export const lockTrimming: Statement = {
  name: 'quorate_changes_trim_lock',
  text: `select pg_try_advisory_lock(hashtext('quorate'), hashtext('trim changes'))`,
};
