/** A value of a scalar or enum field. A DateTime is its ISO 8601 text in UTC, with milliseconds. */
export type Scalar = string | number | boolean;

/** The names that lead from a record to a field, through embedded types. `['id']` is the record's key. */
export type Path = readonly string[];

/** How the strings of a field compare. By default, they compare by their bytes. */
export interface Collation {
  /** If true, strings are compared after `foldCase`. Always set for a `@caseInsensitive` field. */
  readonly ignoreCase?: boolean;
  /** If true, they are compared after `foldAccents`. Only a field's directive sets it, together with `ignoreCase`. */
  readonly ignoreAccents?: boolean;
  /** If true, they compare as numbers. Always set for a Decimal or a BigInt. */
  readonly isDecimal?: boolean;
}

interface OnField extends Collation {
  readonly path: Path;
}

/**
 * A condition on a record. Logic has two values: a missing value satisfies only `isNull`, so `ne` and `notIn` are the
 * negation of `in`, and `none` is the negation of `related`.
 */
export type Filter =
  | { readonly kind: 'and' | 'or'; readonly filters: readonly Filter[] }
  | { readonly kind: 'not'; readonly filter: Filter }
  | { readonly kind: 'isNull'; readonly path: Path }
  | FieldFilter
  | RelatedFilter;

export type FieldFilter = OnField &
  (
    | { readonly kind: 'in'; readonly values: readonly Scalar[] }
    | { readonly kind: 'lt' | 'lte' | 'gt' | 'gte'; readonly value: string | number }
    | { readonly kind: 'startsWith' | 'contains'; readonly value: string }
    /** The field has the words of this search (see `parseSearch`), whatever its collation. */
    | { readonly kind: 'matches'; readonly value: string }
    /** The field is a list with this element. */
    | { readonly kind: 'has'; readonly value: Scalar }
  );

/** At least one record of a `@belongsTo` or `@hasMany` exists, is visible, and matches. */
export interface RelatedFilter {
  readonly kind: 'related';
  readonly relation: string;
  readonly filter: Filter;
}

export const everything: Filter = { kind: 'and', filters: [] };

/** Missing values come first in ascending order. Ties sort by ID, in the direction of the last field. */
export interface Order extends OnField {
  readonly direction: 'ASC' | 'DESC';
}

/** The records of one model that match a filter, in an order. Without one, they sort by ID. */
export interface Query {
  readonly model: string;
  readonly filter: Filter;
  readonly order: readonly Order[];
}

export interface Aggregate {
  readonly operator: 'sum' | 'avg' | 'min' | 'max';
  readonly path: Path;
}

/** The numbers to compute over all matches of a query. The count is always included. */
export interface SummaryRequest {
  readonly aggregates: readonly Aggregate[];
  /** If set, there is also one summary for each combination of these fields' values. A list counts each element. */
  readonly groupBy?: readonly Path[] | undefined;
  /** A positive number at which the count stops. Only for a request without aggregates and groups. */
  readonly upTo?: number | undefined;
  /** The lists of these groups to return. */
  readonly groupLists?: readonly GroupList[] | undefined;
  /** If set, the result has an `inclusion` for these IDs. */
  readonly pending?: ReadonlySet<string> | undefined;
}

/** The facts that a client needs to apply its own changes to a summary. */
export interface Inclusion {
  /** The `pending` records that were counted, each with its ID and the values that were aggregated or grouped. */
  readonly records: readonly Readonly<Record<string, unknown>>[];
  /** The number of matches that have a value, for each aggregated field. */
  readonly sizes?: Readonly<Record<string, number>>;
}

/** An order of groups, and the number to return. */
export interface GroupList {
  /** If set, the groups sort by their count, and only ties sort by key. */
  readonly byCount?: Order['direction'] | undefined;
  readonly byKey: Order['direction'];
  /** Default: all groups. */
  readonly first?: number | undefined;
}

export interface Summary {
  readonly count: number;
  /** One for each aggregate, in order. Missing values are skipped, and the result is null if there are no others. */
  readonly values: readonly (Scalar | null)[];
}

export interface Group extends Summary {
  /** One for each field of `groupBy`, in order. */
  readonly key: readonly (Scalar | null)[];
}

export interface GroupedSummary extends Summary {
  /** One for each of the request's `groupLists`, in order. */
  readonly groupLists: readonly (readonly Group[])[];
  readonly inclusion?: Inclusion;
}
