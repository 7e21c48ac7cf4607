import type { Level } from './documents.ts';
import type { IndexSelection } from './find-documents.ts';
import type { IndexValue } from '../sync/index-order.ts';
import type { Paging } from './paging.ts';
import { stalenessOf, type StalenessOptions } from './receipt.ts';

export interface FindOptions extends StalenessOptions {
  /** The name of the index. */
  readonly index: string;
  /**
   * The values of the index's leading fields, in order. Null also matches a missing field.
   *
   * @default No field is fixed.
   */
  readonly equal?: readonly IndexValue[];
  /**
   * The inclusive lower bound of the field after those in `equal`. Values sort as null, false, true, numbers, strings.
   *
   * @default No lower bound.
   */
  readonly from?: IndexValue;
  /**
   * The exclusive upper bound of that field. Without `from`, entries that lack the field are included.
   *
   * @default No upper bound.
   */
  readonly to?: IndexValue;
  /**
   * Lists only entries in which that field is a string with this prefix. Cannot be combined with `from` or `to`.
   *
   * @default Any value.
   */
  readonly prefix?: string;
  /**
   * Lists only keys with this prefix. In a RANGE keyspace, only their replicas are asked.
   *
   * @default Any key.
   */
  readonly keyPrefix?: string;
  /**
   * Whether to list entries in descending order.
   *
   * @default false
   */
  readonly reverse?: boolean;
  /**
   * The page size, from 1 to 800. Larger pages exceed the gateway's default `limits.cost`.
   *
   * @default 100
   */
  readonly first?: number;
  /**
   * The consistency level for reads.
   *
   * @default The `quorate-consistency` header, or else the keyspace's default.
   */
  readonly consistency?: Level;
}

export interface FindArgs extends Paging {
  readonly selection: IndexSelection;
  /** Why the options are invalid. Such a query is never sent. */
  readonly problem?: string;
}

/** Returns the options as JSON text that is the same for equal options. It parses to `FindArgs`. */
export function serializeFindArgs(keyspace: string, options: FindOptions): string {
  const { index, equal, from, to, prefix, keyPrefix } = options;
  const { reverse = false, first = 100, consistency } = options;
  // JavaScript callers also pass null for a missing option.
  const conditions = Object.entries({ equal, from, to, prefix, keyPrefix }).filter(
    ([, value]) => value !== undefined && value !== null,
  );
  const problem = findProblem(options);
  const selection = { keyspace, index, ...(!problem && Object.fromEntries(conditions)) };
  return JSON.stringify({
    selection,
    reverse,
    pageSize: first,
    consistency,
    ...stalenessOf(options),
    problem,
  });
}

/** Catches the mistakes that the gateway cannot see. JSON turns undefined and NaN into null, which is a valid value. */
function findProblem({ equal, from, to, first = 100 }: FindOptions): string | undefined {
  if (!Number.isInteger(first) || first < 1)
    return `Option "first" must be a positive integer; got ${String(first)}.`;
  const values: unknown = equal ?? [];
  if (!Array.isArray(values))
    return `Option "equal" must be an array with one value for each leading field; got ${describe(values)}.`;
  const named: (readonly [string, unknown])[] = [
    ...Array.from(values, (value: unknown, field) => [`equal[${field}]`, value] as const),
    ['from', from ?? null],
    ['to', to ?? null],
  ];
  const [name, value] = named.find(([, one]) => !isJsonValue(one)) ?? [];
  if (name === undefined) return undefined;
  return `Option "${name}" must be a string, a finite number, a boolean or null; got ${describe(value)}.`;
}

function isJsonValue(value: unknown): boolean {
  if (typeof value === 'number' || value instanceof Date) return Number.isFinite(Number(value));
  return ['string', 'boolean', 'object'].includes(typeof value);
}

function describe(value: unknown): string {
  if (value instanceof Date) return isJsonValue(value) ? 'a Date' : 'an invalid Date';
  if (value === undefined) return 'undefined';
  if (typeof value === 'object') return 'an object';
  return typeof value === 'number' ? String(value) : `a ${typeof value}`;
}
