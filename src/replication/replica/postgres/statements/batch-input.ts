/** The name and type of each batch column, in parameter order. */
export type Columns = Readonly<Record<string, 'text' | 'int4' | 'int8' | 'float8' | 'bool'>>;

export const keyColumns: Columns = { tenant: 'text', keyspace: 'text', key: 'text' };

/**
 * Returns SQL that exposes a batch as the table `i`, with its 1-based position in `n`. The arrays are unnested in the
 * select list, because in `from` Postgres would first materialize each one.
 */
export function batchInput(columns: Columns): string {
  const lists = Object.entries(columns).map(
    ([name, type], index) => `unnest($${index + 1}::${type}[]) as ${name}`,
  );
  return `(select ${lists.join(', ')}, generate_series(1, cardinality($1)) as n) i`;
}

/** Like `batchInput`, for a single call with scalar parameters. */
export function singleInput(columns: Columns): string {
  const values = Object.entries(columns).map(
    ([name, type], index) => `$${index + 1}::${type} as ${name}`,
  );
  return `(select ${values.join(', ')}, 1 as n) i`;
}

/** Returns the placeholder of the `nth` parameter after the columns. */
export function parameterAfter(columns: Columns, nth = 1): string {
  return `$${Object.keys(columns).length + nth}`;
}

/**
 * Matches the row `c` to the call `i`. Use it in a subquery, never in a join: a join planned while the table was small
 * may scan all of it, and the session keeps that plan.
 */
export const matchesCall = 'c.tenant = i.tenant and c.keyspace = i.keyspace and c.key = i.key';
