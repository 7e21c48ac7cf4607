// A plain filter and sort order for index queries. It must not use src/replication/indexing, which is the code under test.

export type Scalar = null | boolean | number | string;
export type Document = Readonly<Record<string, Scalar | readonly Scalar[] | undefined>>;

export interface Index {
  readonly name: string;
  /** Top-level members, such as `/team`, or the elements of one, such as `/tags/*`. */
  readonly fields: readonly string[];
}

export interface Query {
  readonly index: Index;
  readonly equal: readonly Scalar[];
  readonly from?: Scalar;
  readonly to?: Scalar;
  readonly prefix?: string;
}

/** The values of an index's fields, followed by the key. */
export type Position = readonly Scalar[];

/** A key and its live values. */
export interface Row {
  readonly key: string;
  readonly values: readonly Document[];
}

const typeOrder = ['object', 'boolean', 'number', 'string'];

function compareScalars(a: Scalar, b: Scalar): number {
  if (typeof a !== typeof b) return typeOrder.indexOf(typeof a) - typeOrder.indexOf(typeof b);
  if (typeof a === 'string') return Buffer.compare(Buffer.from(a), Buffer.from(b as string));
  return Number(a) - Number(b);
}

export function comparePositions(a: Position, b: Position): number {
  return a.map((value, at) => compareScalars(value, b[at]!)).find((order) => order !== 0) ?? 0;
}

export const memberOf = (field: string): string => field.split('/')[1]!;

/** Returns one tuple of field values, or one for each element of a list field. */
export function tuplesOf({ fields }: Index, document: Document): readonly Position[] {
  let tuples: Position[] = [[]];
  for (const field of fields) {
    const values = [document[memberOf(field)] ?? []].flat();
    const choices = values.length > 0 ? values : [null];
    tuples = tuples.flatMap((tuple) => choices.map((value) => [...tuple, value]));
  }
  return tuples;
}

function isSelected({ equal, from, to, prefix }: Query, tuple: Position): boolean {
  const next = tuple[equal.length]!;
  return (
    equal.every((value, at) => value === tuple[at]) &&
    (from === undefined || compareScalars(next, from) >= 0) &&
    (to === undefined || compareScalars(next, to) < 0) &&
    (prefix === undefined || (typeof next === 'string' && next.startsWith(prefix)))
  );
}

/** Returns the row's lowest selected position, or undefined if it does not match. */
export function positionOf(query: Query, { key, values }: Row): Position | undefined {
  const tuples = values.flatMap((value) => tuplesOf(query.index, value));
  const [lowest] = tuples.filter((tuple) => isSelected(query, tuple)).sort(comparePositions);
  return lowest && [...lowest, key];
}

/** Returns the matching rows in ascending order. */
export function filterRows(query: Query, rows: readonly Row[]): readonly Row[] {
  return rows
    .filter((row) => positionOf(query, row))
    .sort((a, b) => comparePositions(positionOf(query, a)!, positionOf(query, b)!));
}
