import { leafFactors, fullRing, type Bucketing } from '../../buckets.ts';
import type { BucketRequest, DigestScope, KeyRequest } from '../../digest-source.ts';
import { keyColumns, batchInput, matchesCall } from './batch-input.ts';
import { ageMsOf } from './empty-row-statements.ts';
import type { Statement } from './statements.ts';

/** These statements must match `leafOf` and `bucketOf` in replication/replica/buckets.ts. The contract tests compare them. */

const word = 4_294_967_295;
const [first, second, third] = leafFactors;

/**
 * Matches the keyspace ($1, $2) through the index `cells_by_place`, which is on an expression so that single-key
 * lookups do not use it. The names are also compared separately, because the concatenation is ambiguous. `is true`
 * keeps the planner off the primary key, where each token range would read the whole keyspace.
 */
const inKeyspace = `(c.tenant || '/' || c.keyspace) = ($1::text || '/' || $2::text) and (c.tenant = $1 and c.keyspace = $2) is true`;

/**
 * The first column of `cells_by_place` and `cells_listed`. Start an `order by` with it, although a statement has only
 * one value for it: under row security, Postgres does not infer that, and sorts the whole range before the limit.
 */
export const keyspaceColumn = `tenant || '/' || keyspace`;

const hasToken = 'c.token is not null';

/** Here `is true` keeps the planner off `cells_by_place`, where it would search every keyspace for the tokens. */
const byPrimaryKey = `c.tenant = $1 and c.keyspace = $2 and (${hasToken}) is true`;

/** A key range is read by primary key only if a pass has at most this many token ranges, since each rereads it. */
const maxRangesByPrimaryKey = 16;

/** Builds the `where` clause for the parameters of `scopeValues`. `next` is the first unused parameter. */
export function scopeConditions(
  scope: DigestScope,
  rows = `${inKeyspace} and ${hasToken}`,
): { name: string; sql: string; next: number } {
  let next = 3;
  const clauses: { name: string; sql: string }[] = [];
  const add = (name: string, sql: (param: number) => string, count = 1): void => {
    clauses.push({ name, sql: sql(next) });
    next += count;
  };
  if (scope.keys?.from !== undefined) add('from', (param) => `and c.key >= $${param}`);
  if (scope.keys?.to !== undefined) add('to', (param) => `and c.key < $${param}`);
  if (scope.modulo)
    add('modulo', (param) => `and c.token % $${param}::int8 = $${param + 1}::int8`, 2);
  return {
    name: clauses.map(({ name }) => `_${name}`).join(''),
    sql: `${rows} and c.digest <> 0 ${clauses.map(({ sql }) => sql).join(' ')}`,
    next,
  };
}

export function scopeValues(scope: DigestScope): readonly unknown[] {
  return [
    scope.tenant,
    scope.storageName,
    ...(scope.keys?.from === undefined ? [] : [scope.keys.from]),
    ...(scope.keys?.to === undefined ? [] : [scope.keys.to]),
    ...(scope.modulo ? [scope.modulo.divisor, scope.modulo.remainder] : []),
  ];
}

const bucketSql = {
  arcs: (param: number) => `(c.token * $${param}::int8) >> 32`,
  divisor: (param: number) => `c.token % $${param}::int8`,
  splitKeys: (param: number) => `width_bucket(c.key, $${param}::text[])`,
  grid: (param: number) =>
    `width_bucket(c.key, $${param}::text[]) * $${param + 1}::int8 + ((c.token * $${param + 1}::int8) >> 32)`,
} as const;

function bucketingName(bucketing: Bucketing): keyof typeof bucketSql {
  if ('arcs' in bucketing) return 'arcs';
  if ('arcsPerRange' in bucketing) return 'grid';
  return 'divisor' in bucketing ? 'divisor' : 'splitKeys';
}

export function bucketingValues(bucketing: Bucketing): readonly unknown[] {
  if ('arcs' in bucketing) return [bucketing.arcs];
  if ('arcsPerRange' in bucketing) return [bucketing.splitKeys, bucketing.arcsPerRange];
  return ['divisor' in bucketing ? bucketing.divisor : bucketing.splitKeys];
}

/**
 * True if the row `c` has a record that `withoutRecordsUpTo` would remove, and not for a null parameter. It cuts the
 * text before each record's time, which has 16 digits and precedes the members that keep a record. Unlike a cast to
 * `jsonb`, that cannot fail.
 */
const hasRecordUpTo = (param: number): string => `
      case when $${param}::text is not null and octet_length(c.outcomes) > 0 then exists (
        select from unnest(string_to_array(c.outcomes collate "C", '"atUs":')) as record
        where left(record, 16) <= $${param}::text and record not like all (array['%"settlement":%', '%"lineage":%', '%],[%'])) end`;

/** The rows of a usual ring segment. */
const maxTrimmableTokens = 20_000;

/**
 * Builds the statement that returns each bucket's row count and XOR of leaves. `isFullRing` omits the token bounds, so
 * that Postgres can scan the table in physical order. `offset 0` stops it from inlining, and so recomputing, each step.
 */
export function bucketDigests(request: BucketRequest, isFullRing: boolean): Statement {
  const { keys, tokens, bucketing } = request;
  const byKeys =
    keys !== undefined && (tokens.to - tokens.from) * maxRangesByPrimaryKey >= fullRing.to;
  const where = scopeConditions(request, byKeys ? byPrimaryKey : undefined);
  const name = bucketingName(bucketing);
  const param = where.next;
  const upTo = param + bucketingValues(bucketing).length;
  const bound = upTo + 1;
  const between = isFullRing
    ? ''
    : `and (c.token >= $${bound}::int8 and c.token < $${bound + 1}::int8)${byKeys ? ' is true' : ''}`;
  return {
    name: `quorate_buckets_${name}${where.name}${isFullRing ? '_whole' : ''}${byKeys ? '_by_keys' : ''}`,
    text: `
    select bucket, count(*)::int, bit_xor((y << 32) | (((x # y) * ${third}) & ${word})),
      to_json((array_agg(due) filter (where due is not null))[:${maxTrimmableTokens}])
    from (
      select bucket, due, x, y # (y >> 13) as y from (
        select bucket, due, x, ((high # x) * ${second}) & ${word} as y from (
          select bucket, due, high, x # (x >> 15) as x from (
            select (${bucketSql[name](param)})::int8 as bucket, (c.digest >> 32) & ${word} as high,
              (((c.digest & ${word}) # c.token) * ${first}) & ${word} as x,
              case when ${hasRecordUpTo(upTo)} then c.token end as due
            from cells c where ${where.sql} ${between}
          offset 0 ) as mixed_low ) as folded_low offset 0 ) as mixed_high ) as folded_high
    group by bucket`,
  };
}

/** Matches the end of a version's header, as `encodeSibling` writes it. */
const isUnmarked = `c.pi > 0 and c.siblings !~ ',"chosen":true,"(chars|deleted)":'`;

/**
 * Builds the statement that lists keys and digests for token ranges, given as two arrays. The inner limit stops
 * Postgres from reordering the join and reading the whole keyspace.
 */
export function keyDigests(
  scope: DigestScope & Pick<KeyRequest, 'onlyUnmarked'>,
  hasCursor: boolean,
): Statement {
  const unmarked = scope.onlyUnmarked ? ` and ${isUnmarked}` : '';
  const where = scopeConditions(scope);
  const param = where.next;
  const after = hasCursor
    ? `and (c.token, c.key) > ($${param + 3}::int8, $${param + 4}::text)`
    : '';
  return {
    name: `quorate_key_digests${where.name}${unmarked && '_unmarked'}${hasCursor ? '_after' : ''}`,
    text: `
    select found.key, found.digest
    from unnest($${param}::int8[], $${param + 1}::int8[]) as r (low, high)
    cross join lateral (
      select c.token, c.key, c.digest from cells c
      where ${where.sql} and c.token >= r.low and c.token < r.high ${after}${unmarked}
      order by ${keyspaceColumn}, c.token, c.key limit $${param + 2}
    ) as found
    order by found.token, found.key limit $${param + 2}`,
  };
}

/** `held` steps through the primary key from one keyspace to the next, so the cost does not depend on their sizes. */
export const summarizeKeyspaces: Statement = {
  name: 'quorate_summarize_keyspaces',
  text: `
    with recursive held (tenant, keyspace, n) as (
      select $1::text collate "C", $2::text collate "C", 0
      union all
      select following.tenant, following.keyspace, h.n + 1 from held h cross join lateral (
        select c.tenant, c.keyspace from cells c where (c.tenant, c.keyspace) > (h.tenant, h.keyspace)
        order by c.tenant, c.keyspace limit 1
      ) as following where h.n < $3::int
    )
    select h.tenant, h.keyspace, s.* from held h cross join lateral (
      select case when count(*) <= $4::int and count(*) = count(token) then coalesce(encode(sha256(convert_to(
          string_agg(digest || ' ' || length(key) || ' ' || key, '') filter (where digest <> 0), 'UTF8')), 'hex'), '') end,
        (count(*) filter (where digest <> 0))::int, min(gone_at) filter (where gone_at > 0), bool_or(is_due),
        ${ageMsOf('min(updated_at) filter (where gone_at = 0)')}
      from (
        select c.key, c.digest, c.token, c.gone_at, c.updated_at, ${hasRecordUpTo(5)} as is_due
        from cells c where c.tenant = h.tenant and c.keyspace = h.keyspace
        order by c.tenant, c.keyspace, c.key limit $4::int + 1
      ) as page
    ) as s where h.n > 0 order by h.n`,
};

export const rowsWithoutToken: Statement = {
  name: 'quorate_without_token',
  text: `select tenant, keyspace, key, siblings, context, digest from cells where token is null limit $1`,
};

/** Skips rows that were written since they were read, which already have a token. */
export const fillTokens: Statement = {
  name: 'quorate_fill_tokens',
  text: `
    with locked as materialized (
      select i.*, (select c.ctid from cells c where ${matchesCall} for update) as place
      from ${batchInput({ ...keyColumns, token: 'int8', gone_at: 'int8', digest: 'int8' })}
    ),
    filled as (
      update cells c set token = i.token, gone_at = case when c.digest = i.digest then i.gone_at else c.gone_at end
      from locked i where c.ctid = i.place and (c.token is null) is true
      returning 1)
    select count(*)::int from filled`,
};
