import { overflowPrefixes } from '../../../indexing/terms.ts';
import { batchInput, type Columns } from './batch-input.ts';
import { keyspaceColumn } from './digest-statements.ts';
import { responder, type Statement, trimmedOutcomes } from './statements.ts';

/** Separates the rows of a page. See `scanCells`. */
export const rowSeparator = '\u001e';
/** Separates the versions in `siblings`. A value can contain it too. */
export const versionBreak = '},{"header":';
/** A window ends once its cells and their terms have this size, because they may have to be fetched from TOAST. */
const maxWindowBytes = 16_777_216;

/** Each combination has its own statement, so that each gets an index plan. */
interface ScanShape {
  readonly reverse: boolean;
  readonly bounded: boolean;
  /** Scans index entries instead of keys. Requires `bounded`. */
  readonly indexed?: boolean;
  /** See `DistinctScan`. Requires `indexed`. */
  readonly distinct?: boolean;
}

/**
 * Builds the statement that reads one page per input row. Keys are compared by bytes against bounds, never with LIKE or a
 * locale.
 *
 * The byte limit is applied on the server, and `found` is the row count before it. Excluded rows are never fetched from
 * TOAST. They are skipped with `case`, because `filter` makes Postgres sort again.
 *
 * A page is returned as one string, which avoids per-row protocol overhead and makes equal pages cheap to detect. The
 * separators are safe because keys and cells are JSON, which escapes control characters.
 */
export function scanCells(shape: ScanShape): Statement {
  const page = `string_agg(case when ${fits} then concat_ws(E'\\x1f', digest, promised, emptied, to_json(key), siblings, context, ${trimmedOutcomes}) end, E'\\x1e' order by ${orderOf(shape)})`;
  return {
    name: `quorate_scan_${nameOf(shape)}`,
    text: `
    select i.n, ${responder}, p.found, p.page, p.sum${indexState(shape)}
    from ${input(shape, { summed: 'bool', trims: 'bool' })}
    cross join lateral (
      select count(*)::int as found, ${page} as page, ${digestSql('i.summed')} as sum${windowState(shape)}
      from (select s.*, sum(own) over (order by ${orderOf(shape)} rows unbounded preceding) as bytes from ${rowsSql(shape)}) c
    ) p`,
  };
}

/**
 * Builds the statement that returns only page digests. Reusing `scanCells` would carry the cells through the window
 * function and take twice as long.
 */
export function digestCells(shape: ScanShape): Statement {
  return {
    name: `quorate_sum_${nameOf(shape)}`,
    text: `
    select i.n, ${responder}, p.found, p.found > 1 and p.bytes > i.room, p.sum${indexState(shape)}
    from ${input(shape)}
    cross join lateral (
      select count(*)::int as found, sum(own) as bytes, ${digestSql('true')} as sum${windowState(shape)}
      from ${rowsSql(shape)}
    ) p`,
  };
}

/** Always true for the first row, and true for later rows while they fit the byte limit. */
const fits = 'bytes = own or bytes <= i.room';

/**
 * Returns SQL for a 128-bit digest of the keys and their digests. It uses Postgres's partitioning hash, which is stable
 * across versions but not across architectures.
 */
function digestSql(condition: string): string {
  const words = ['digest', '~digest'].map(
    (seed) => `bit_xor(hashtextextended(key, ${seed})) filter (where ${condition})`,
  );
  return `concat_ws(' ', ${words.join(', ')})`;
}

/**
 * Matches the partial index `cells_listed`, so retired cells are never visited. `is true` keeps the planner off the
 * primary key, which includes them.
 */
const listed = `(tenant || '/' || keyspace) = (i.tenant || '/' || i.keyspace)
            and (tenant = i.tenant and keyspace = i.keyspace) is true and (retired_at = gone_at) is not true`;

const cellColumns = `siblings, context, digest, promised, outcomes, emptied, intent,
            octet_length(siblings) + octet_length(context) + octet_length(outcomes) as own`;

/**
 * Selects index entries with their cells, and calls the position `key`. `offset 0` forces one primary key lookup per
 * entry. The bounds lie within the positions that start with the index's ID; the last condition excludes longer IDs.
 *
 * A lookup in `cells_listed` would be 10% cheaper, but a plan made for a tiny table may then read a whole index.
 */
const entriesSql = `
          select e.position as key, c.* from index_entries e
          cross join lateral (
            select ${cellColumns} from cells c
            where c.tenant = i.tenant and c.keyspace = i.keyspace and c.key = substr(e.position, strpos(e.position, E'\\x01') + 1) offset 0
          ) c
          where e.tenant = i.tenant and e.keyspace = i.keyspace and e.position >= i.low and e.position < i.high
            and substr(e.position, length(i.index) + 1, 1) in (':', '!')`;

/**
 * Selects the entries of a `DistinctScan`. The window is read from the index alone. Cells are then looked up in order,
 * and only until the page is full. `terms` is sorted, so the first term with the prefix is the lowest.
 */
function distinctEntriesSql(order: string): string {
  const entries = `
          select position as key, substr(position, strpos(position, E'\\x01') + 1) as id from index_entries
          where tenant = i.tenant and keyspace = i.keyspace and position >= i.low and position < i.high
          order by ${order} limit 2 * i.span`;
  // A damaged index can have an entry without a cell. As the last one, it would make the range seem exhausted.
  const window = `
          select * from (select *, row_number() over (order by ${order} rows unbounded preceding) >= i.span as is_last from (${entries}) e) e
          where not is_last or (select true from cells c where c.tenant = i.tenant and c.keyspace = i.keyspace and c.key = e.id)
          order by ${order} limit i.span`;
  const marked = `
          select *, key = first_value(key) over same as is_first, key = min(key) over same as is_lowest
          from (${window}) w
          window same as (partition by id order by ${order} rows between unbounded preceding and unbounded following)`;
  const loaded = `
          select e.*, c.*, sum(size) over (order by ${order} rows unbounded preceding) as passed
          from (select * from (${marked}) m where is_first or is_lowest or is_last order by ${order} offset 0) e
          cross join lateral (
            select ${cellColumns}, terms, octet_length(siblings) + coalesce(octet_length(terms), 0) as size from cells c
            where c.tenant = i.tenant and c.keyspace = i.keyspace and c.key = e.id offset 0
          ) c`;
  const isEnd = `is_last or passed >= ${maxWindowBytes}`;
  const lowestTerm = `i.prefix || split_part(split_part(E'\\x01' || terms, E'\\x01' || i.prefix, 2), E'\\x01', 1)`;
  return `
          select *, ${isEnd} as is_end from (${loaded}) l
          where case when passed - size >= ${maxWindowBytes} then false when ${isEnd} then true
            when intent is not null or strpos(siblings, '${versionBreak}') > 0 then is_first
            else is_lowest and split_part(key, E'\\x01', 1) = ${lowestTerm} end`;
}

function windowState({ distinct }: ScanShape): string {
  return distinct ? ', bool_or(is_end) as ends_window' : '';
}

/**
 * Adds two columns to the first page of each call, from the same snapshot as the entries: whether the index is
 * ready, and has overflow entries. A distinct scan has a third on every page.
 */
function indexState({ indexed, distinct }: ScanShape): string {
  if (!indexed) return '';
  return `,
      case when i.is_first then coalesce((select i.index = any (k.ready) from index_catalogs k where k.tenant = i.tenant and k.keyspace = i.keyspace), false) end,
      case when i.is_first then coalesce(${overflowPrefixes.map(hasEntrySql).join(', ')}, false) end${distinct ? ', p.ends_window' : ''}`;
}

/** The order keeps the planner on the primary key, as in `rowsSql`. */
function hasEntrySql(reasonPrefix: string): string {
  const start = `i.index || '!${reasonPrefix}'`;
  return `(select true from index_entries e where e.tenant = i.tenant and e.keyspace = i.keyspace
        and e.position >= ${start} and e.position < ${start} || '~' order by e.position limit 1)`;
}

function rowsSql({ reverse, bounded, indexed, distinct }: ScanShape): string {
  const order = orderOf({ reverse });
  const keysSql = `
          select key, ${cellColumns}
          from cells where ${listed} and key >= i.low ${bounded ? 'and key < i.high' : ''} and digest <> 0
          order by ${keyspaceColumn} ${reverse ? 'desc' : 'asc'}, ${order}`;
  const entries = distinct ? distinctEntriesSql(order) : entriesSql;
  return `(${indexed ? `${entries} order by ${order}` : keysSql} limit i.most) s`;
}

/** Optional columns come last, so that both statements share the other parameter numbers. */
function input({ bounded, indexed, distinct }: ScanShape, extraColumns?: Columns): string {
  return `replica r cross join ${batchInput({
    ...{ tenant: 'text', keyspace: 'text', low: 'text', most: 'int4', room: 'int8' },
    ...(bounded && { high: 'text' }),
    ...(indexed && { index: 'text', is_first: 'bool' }),
    ...(distinct && { prefix: 'text', span: 'int4' }),
    ...extraColumns,
  })}`;
}

function orderOf({ reverse }: Pick<ScanShape, 'reverse'>): string {
  return `key ${reverse ? 'desc' : 'asc'}`;
}

function nameOf({ reverse, bounded, indexed, distinct }: ScanShape): string {
  return `${reverse ? 'down' : 'up'}${bounded ? '_to' : ''}${indexed ? '_indexed' : ''}${distinct ? '_distinct' : ''}`;
}
