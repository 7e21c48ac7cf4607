import { indexLimits } from '../../../indexing/definition.ts';
import { countLimits } from '../../row-counter.ts';
import { batchInput, type Columns } from './batch-input.ts';
import { keyspaceColumn } from './digest-statements.ts';
import { versionBreak } from './scan-statements.ts';
import { responder, type Statement } from './statements.ts';

export interface CountShape {
  /** All cells, the cells that have certain terms, or the cells of index entries. */
  readonly source: 'keys' | 'terms' | 'entries';
  readonly isGrouped: boolean;
}

const scalars = {
  tenant: 'text',
  keyspace: 'text',
  low: 'text',
  high: 'text',
  most: 'int4',
  now_ms: 'int8',

  merges: 'bool',
  has_words: 'bool',
  needs_dependencies: 'bool',
  arcs: 'int8',
  is_modulo: 'bool',
  max_entries: 'int4',
} as const;

/** Each call passes these as array literals. `ranges` and `doubtful` alternate between lower and upper bounds. */
const lists = {
  left_out: 'text',
  splits: 'text',
  listed: 'int8',
  indexes: 'text',
  ranges: 'text',
  doubtful: 'text',
  group_after: 'text',
  lows: 'text',
  highs: 'text',
  mosts: 'int4',
} as const;

const columns: Columns = {
  ...scalars,
  ...Object.fromEntries(Object.keys(lists).map((name) => [name, 'text'])),
};

export type CountColumn = keyof typeof scalars | keyof typeof lists;
export const countColumns = Object.keys(columns) as readonly CountColumn[];

const parsedLists = Object.entries(lists).map(([name, type]) => `${name}::${type}[]`);
const input = `(select n, ${[...Object.keys(scalars), ...parsedLists].join(', ')} from ${batchInput(columns)} offset 0) i`;

/*
 * These conditions search `body`, the versions as `encodeSibling` writes them. A value can contain any of the markers,
 * so each condition is such that a further match can only keep a row from being plain.
 */
const has = (marker: string): string => `strpos(body, '${marker}') > 0`;
const eachTerm = `(select unnest(string_to_array(terms, E'\\x01')) as term) as split`;

/** True if `marker` is always followed by the SQL text `rest`. */
const isAlwaysBefore = (marker: string, rest: string): string =>
  `strpos(replace(body, '${marker}' || ${rest}, ''), '${marker}') = 0`;

const endTogether = `not ${has(',"deleted":true,"value":null')} and ${isAlwaysBefore(',"expiresAtMs":', `coalesce(gone_at, -1) || ','`)}`;

/** The first dot of a document's parts is that of its root. A merge keeps a root that all versions have. */
const firstDot = '"parts":{"dots":[[';
const haveSameRoot = isAlwaysBefore(
  firstDot,
  `split_part(split_part(body, '${firstDot}', 2), ']', 1) || ']'`,
);

const headerOf = (nth: number): string =>
  `split_part(split_part(body, '${versionBreak}', ${nth}), ',"value":', 1)`;

/** True for an ordinary version and the consensus version that it has replaced. */
const isRegisterReplaced = `split_part(body, '${versionBreak}', 3) = '' and ${headerOf(2)} like '%,"dot":["pi",%'
  and strpos(${headerOf(1)}, ',"replaces":[' || split_part(split_part(${headerOf(2)}, ',"writeId":', 2), ',"at":', 1)) > 0`;

/** Several versions can add terms that a reader does not see. See `termsOfCell`. */
const hasOnlyVisibleTerms = `(i.merges and (pi = 0 or ${isRegisterReplaced})
  or not i.has_words and (select count(*) from ${eachTerm} where split_part(split_part(term, ':', 1), '!', 1) = any (i.indexes)) = cardinality(i.indexes))`;

/** So can a counter beyond the range of its type. The pattern matches the encoding of a number with ten or more digits. */
const mayHaveOverflowed = `${has(',"more":')} and body ~ '"kind":"(total|once)"' and terms ~ '(65(?!00[0-8])|44(?!99[1-9]))[0-9]{4,}[.:]'`;

/** Returns 1 for a plain row, 0 for a tombstone, -1 for any other row, and null for one that is not selected. */
function worthOf({ source }: CountShape): string {
  const ifIndexed = (sql: string): string => (source === 'keys' ? '' : sql);
  return `case when is_sure is null then null
    when not is_sure or bucket is null or intent is not null
      or outcomes <> '' and (strpos(outcomes, '"settlement":') > 0 or strpos(outcomes, '],[') > 0) then -1
    when gone_at <= i.now_ms then 0
    when body is null or i.merges and (${has('"runs":[[-1')} ${ifIndexed(`or ${mayHaveOverflowed}`)})
      or i.needs_dependencies and ${has(',"after')} and (${has(',"after":[{')} or ${has(',"afterQuorum":')}) then -1
    when not ${has(versionBreak)} then case when gone_at is null or ${endTogether} then 1 else -1 end
    when ${endTogether} and ${haveSameRoot} ${ifIndexed(`and ${hasOnlyVisibleTerms}`)} then 1 else -1 end`;
}

const isIn = (bounds: string, text = 'term'): string =>
  `width_bucket(${text}, i.${bounds}) % 2 = 1`;

/** Returns true if the row's terms select it, false if they may, and null if they do not. */
function selectionOf({ source, isGrouped }: CountShape): string {
  if (source === 'keys') return 'true';
  if (source === 'entries' && !isGrouped)
    return 'key not in (select unnest(doubtful_keys) from segment)';
  const fits = `and max(octet_length(term)) < ${indexLimits.termBytes} and sum(octet_length(term)) <= ${countLimits.groupedBytes}`;
  return `(select bool_and(not ${isIn('doubtful')}) ${isGrouped ? fits : ''} from ${eachTerm} where ${isIn('ranges')} or ${isIn('doubtful')})`;
}

/** Must match `bucketOf`. It is null for a row that an early release wrote. */
const bucket = `(width_bucket(key, i.splits) * i.arcs + case when i.is_modulo then token % i.arcs else (token * i.arcs) >> 32 end)`;

const cellColumns = 'token, digest, pi, gone_at, intent, outcomes, siblings, terms';

/** Uses `cells_listed`, like `scanCells`. */
const cellsInOrder = `
  select key, ${cellColumns} from cells
  where (${keyspaceColumn}) = (i.tenant || '/' || i.keyspace) and (tenant = i.tenant and keyspace = i.keyspace) is true
    and (retired_at = gone_at) is not true and key >= i.low and key < i.high and digest <> 0
  order by ${keyspaceColumn}, key limit i.most`;

/** `substr` decodes every character, so it is used only for a key that contains the separator. */
const keyOfEntry = `case when position like E'%\\x01%\\x01%' then substr(position, strpos(position, E'\\x01') + 1)
  else split_part(position, E'\\x01', 2) end`;

const entries = `entries as materialized (
  select ${keyOfEntry} as key, 2 * r.nth > cardinality(i.doubtful) as is_sure
  from unnest(i.lows, i.highs, i.mosts) with ordinality as r (low, high, most, nth) cross join lateral (
    select position from index_entries where tenant = i.tenant and keyspace = i.keyspace and position >= r.low and position < r.high
    order by position limit r.most
  ) e limit i.max_entries),
segment as materialized (
  select array_agg(key) as keys, array_agg(key) filter (where not is_sure) as doubtful_keys,
    case when count(*) = i.most then max(key) end as stopped_at
  from (
    select key, bool_and(is_sure) as is_sure from entries where key >= i.low and key < i.high group by key order by key limit i.most
  ) e),`;

const listedKeys = `case when not exists (select from entries offset ${countLimits.listedKeys}) then to_json(array(select key from entries)) end`;

/**
 * One index scan for all keys costs about half as much as a lookup for each. But an older Postgres may plan `= any` as a
 * filter on the whole keyspace.
 */
const scansArrays = `current_setting('server_version_num')::int >= 180000`;
const cellsOfKeyspace = `select key, ${cellColumns} from cells where tenant = i.tenant and keyspace = i.keyspace`;
const cellsOfEntries = `
  ${cellsOfKeyspace} and key = any ((select keys from segment)::text[]) and ${scansArrays}
  union all
  select c.* from (select unnest(keys) as key from segment where not ${scansArrays}) e
  cross join lateral (${cellsOfKeyspace} and key = e.key offset 0) c`;

/** Cuts the first value from `rest`. See `encodeValue`. */
const firstValue = `left(rest, case left(rest, 1) when '7' then strpos(rest, E'\\x02') when '6' then strpos(rest, '.') when '4' then strpos(rest, ':') else 1 end)`;

/** Counts the values of one tally's rows. */
const groups = `(
  select json_object_agg(value, records) from (
    select value, count(*) as records from (
      select distinct nth, ${firstValue} as value from (
        select nth, substr(term, length(i.group_after[(width_bucket(term, i.ranges) + 1) / 2]) + 1) as rest
        from (select nth, unnest(string_to_array(terms, E'\\x01')) as term from unnest(all_terms) with ordinality as t (terms, nth)) as split
        where ${isIn('ranges')} offset 0
      ) as rests
    ) as pairs group by value
  ) as totals)`;

/**
 * Builds the statement of `RowCounter.countRows`, which returns one row per call. `offset 0` keeps Postgres from
 * repeating a step wherever its result is used, and `|| ''` reads a value from TOAST once.
 */
export function countRows(shape: CountShape): Statement {
  const { source, isGrouped } = shape;
  const hasEntries = source === 'entries';
  return {
    name: `quorate_count_by_${source}${isGrouped ? '_grouped' : ''}`,
    text: `
    select i.n, ${responder}, cardinality(i.indexes) = 0 or
      (select i.indexes <@ k.ready from index_catalogs k where k.tenant = i.tenant and k.keyspace = i.keyspace), p.*
    from replica r cross join ${input} cross join lateral (
      with ${hasEntries ? entries : ''}
      selected as (
        select key, ${cellColumns}, ${bucket} as bucket,
          case when key <> all (i.left_out) and (i.listed is null or (${bucket} = any (i.listed)) is not false) then ${selectionOf(shape)} end as is_sure
        from (${hasEntries ? cellsOfEntries : cellsInOrder}) c ${source === 'keys' ? '' : 'offset 0'}),
      loaded as (
        select *, case when is_sure and octet_length(siblings) <= ${countLimits.rowBytes} then siblings || '' end collate "C" as body
        from selected offset 0),
      rated as (
        select key, digest, gone_at, bucket, terms, ${worthOf(shape)} as worth,
          coalesce(octet_length(body), 0) ${source === 'keys' ? '' : '+ coalesce(octet_length(terms), 0)'} as bytes
        from loaded offset 0),
      tallies as (
        select worth >= 0 as is_tally, max(key) as key, count(*) as examined, sum(worth) as records, sum(bytes) as bytes,
          bit_xor(hashtextextended(key, digest)) as digest, min(gone_at) filter (where worth = 1) as gone_at
          ${isGrouped ? ', array_agg(terms) filter (where worth = 1) as all_terms' : ''}
        from rated group by 1, bucket, case when worth < 0 or worth >= 0 and i.listed is not null then key end)
      select json_agg(json_build_array(key, digest::text, records${isGrouped ? `, ${groups}` : ''})) filter (where is_tally),
        json_agg(key) filter (where not is_tally),
        ${hasEntries ? '(select stopped_at from segment)' : 'case when sum(examined) = i.most then max(key) end'},
        ${hasEntries ? '(select count(*) = i.max_entries from entries)' : 'false'}, min(gone_at), sum(bytes)::int8,
        ${hasEntries ? listedKeys : 'null'}
      from tallies
    ) p`,
  };
}
