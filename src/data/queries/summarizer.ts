import { StoreError } from '../../base/errors.ts';
import { addDecimals, divideDecimal, isDecimal } from '../../base/json/decimal.ts';
import { detached } from '../../base/runtime/detached.ts';
import type { Field, RecordShape } from '../models/model.ts';
import { collationOf, comparable, compareValues } from './collation.ts';
import { valueAt, type Row } from './matches.ts';
import type {
  Aggregate,
  Collation,
  GroupedSummary,
  GroupList,
  Inclusion,
  Path,
  Scalar,
  Summary,
  SummaryRequest,
} from './query.ts';
import type { SortKey } from './sort-order.ts';

/** The length of one list of groups. */
export const maxGroups = 1_000;
/** The decimal places of an exact average, unless its values have more. */
const averageScale = 20;
/** The approximate memory of a group, each of its aggregates and a pending record, without their text. */
const [groupBytes, accumulatorBytes, includedBytes] = [400, 300, 100];

export interface SummarizerLimits {
  /** The number of groups to choose from, if every list has `first`. */
  readonly maxCandidates: number;
  /** Receives each change in the memory that the summary holds, and returns false to refuse it. */
  readonly hold: (bytes: number) => boolean;
}

interface OpenGroup {
  readonly folded: SortKey;
  key: SortKey;
  readonly totals: Totals;
}

/** Computes a summary from a stream of records. The result does not depend on their order. */
export class Summarizer {
  /** The caller's sum of the counted records' digests. */
  digest = 0;
  readonly #shape: RecordShape;
  readonly #request: SummaryRequest;
  readonly #limits: SummarizerLimits;
  readonly #collations: readonly Collation[];
  readonly #total: Totals;
  readonly #groups = new Map<string, OpenGroup>();
  readonly #included: Inclusion['records'][number][] = [];
  /** True if a list has every group, so that `maxGroups` also limits the groups that are counted. */
  readonly #listsAll: boolean;

  constructor(shape: RecordShape, request: SummaryRequest, limits: SummarizerLimits) {
    this.#shape = shape;
    this.#request = request;
    this.#limits = limits;
    this.#collations = (request.groupBy ?? []).map((path) => collationAt(shape, path));
    this.#total = new Totals(shape, request.aggregates);
    this.#listsAll = request.groupLists?.some(({ first }) => first === undefined) ?? false;
  }

  /**
   * Returns the number of groups that the record is in, or undefined if memory was refused, which leaves the summary
   * incomplete. Throws LIMIT_EXCEEDED if there are too many groups.
   */
  add(row: Row): number | undefined {
    this.#total.add(row);
    if (this.#request.pending?.has(row.id) && !this.#include(row)) return undefined;
    const keys = this.#keysOf(row);
    for (const key of keys) {
      const group = this.#groupOf(key);
      if (!group || !this.#limits.hold(group.totals.add(row))) return undefined;
    }
    return keys.length;
  }

  /** Adds records without their values, and to no group. The request must have no aggregates. */
  addCount(records: number): void {
    this.#total.count += records;
  }

  /** Puts records from `addCount` into a group. Returns false if memory was refused, and throws like `add`. */
  addToGroup(key: SortKey, records: number): boolean {
    const group = this.#groupOf(key);
    if (group) group.totals.count += records;
    return group !== undefined;
  }

  get count(): number {
    return Math.min(this.#total.count, this.#request.upTo ?? Infinity);
  }

  result(): GroupedSummary {
    const byKey = [...this.#groups.values()].sort((a, b) =>
      compareKeys(a.folded, b.folded, this.#collations),
    );
    // Many lists may differ only in their length, so each order is sorted once.
    const orders = new Map<string, readonly OpenGroup[]>();
    const groupLists = (this.#request.groupLists ?? []).map((list) => {
      const name = `${list.byCount} ${list.byKey}`;
      const sorted = orders.get(name) ?? sortGroups(byKey, list);
      orders.set(name, sorted);
      return sorted.slice(0, list.first).map(({ key, totals }) => ({ key, ...totals.result() }));
    });
    const summary = { ...this.#total.result(), count: this.count, groupLists };
    const { pending, aggregates } = this.#request;
    if (!pending) return summary;
    const sizes = aggregates.length > 0 && { sizes: this.#total.sizes() };
    return { ...summary, inclusion: { records: this.#included, ...sizes } };
  }

  #include(row: Row): boolean {
    const { aggregates, groupBy = [] } = this.#request;
    const paths = [...aggregates.map(({ path }) => path), ...groupBy];
    const values = Object.fromEntries(paths.map((path) => [path.join(), valueAt(row, path)]));
    this.#included.push({ ...values, id: detached(row.id) });
    return this.#limits.hold(2 * JSON.stringify(values).length + includedBytes);
  }

  #groupOf(key: SortKey): OpenGroup | undefined {
    const folded = key.map((value, at) => comparable(value, this.#collations[at]));
    const id = JSON.stringify(folded);
    const group = this.#groups.get(id) ?? this.#startGroup(id, folded, key);
    if (!group) return undefined;
    // Of several spellings, a group shows the lowest.
    if (compareKeys(key, group.key) < 0) group.key = key;
    return group;
  }

  #startGroup(id: string, folded: SortKey, key: SortKey): OpenGroup | undefined {
    const { aggregates } = this.#request;
    this.#checkGroups(this.#groups.size + 1);
    const bytes = groupBytes + 2 * id.length + accumulatorBytes * aggregates.length;
    if (!this.#limits.hold(bytes)) return undefined;
    const group = { folded, key, totals: new Totals(this.#shape, aggregates) };
    this.#groups.set(id, group);
    return group;
  }

  /** A record is in the group of each distinct element of a list. An empty list counts as a missing value. */
  #keysOf(row: Row): readonly SortKey[] {
    const { groupBy } = this.#request;
    if (!groupBy) return [];
    let keys: readonly SortKey[] = [[]];
    for (const [at, path] of groupBy.entries()) {
      const elements = [valueAt(row, path)].flat() as (Scalar | null)[];
      const spellings = elements.sort((a, b) => compareValues(b, a));
      const distinct = new Map(
        spellings.map((one) => [comparable(one, this.#collations[at]), one]),
      );
      const values = distinct.size > 0 ? [...distinct.values()] : [null];
      this.#checkGroups(keys.length * values.length);
      keys = keys.flatMap((key) => values.map((value) => [...key, value]));
    }
    return keys;
  }

  #checkGroups(count: number): void {
    const limit = this.#listsAll ? maxGroups : Math.max(maxGroups, this.#limits.maxCandidates);
    if (count <= limit) return;
    const { name } = this.#shape;
    const remedy = this.#listsAll ? 'Pass "first" to "groups", group' : 'Group';
    throw new StoreError(
      'LIMIT_EXCEEDED',
      `The query of ${name} has too many groups (limit ${limit}). ${remedy} by fields with fewer values, or narrow "where".`,
      { keyspace: name, limit, retryable: false },
    );
  }
}

/** `groups` must be in ascending order of key. The sort is stable, so equal counts stay in key order. */
function sortGroups(groups: readonly OpenGroup[], { byCount, byKey }: GroupList) {
  const ties = byKey === 'ASC' ? groups : groups.toReversed();
  const sign = byCount === 'ASC' ? 1 : -1;
  return byCount ? ties.toSorted((a, b) => sign * (a.totals.count - b.totals.count)) : ties;
}

/** Without `collations`, it orders the spellings of equal values. */
function compareKeys(a: SortKey, b: SortKey, collations: readonly Collation[] = []): number {
  return a.reduce<number>(
    (order, value, at) => order || compareValues(value, b[at] ?? null, collations[at]),
    0,
  );
}

function collationAt({ fields, objects }: RecordShape, path: Path): Collation {
  let field: Field | undefined;
  for (const name of path) {
    const siblings = field?.type.kind === 'object' ? objects[field.type.name] : fields;
    field = siblings?.find((one) => one.name === name);
  }
  return field ? collationOf(field) : {};
}

interface Accumulator {
  add(value: Scalar): void;
  result(): Scalar | null;
  /** The length of the text that it holds, if that can be long. */
  textLength?(): number;
}

class Totals {
  readonly #parts: readonly { path: Path; accumulator: Accumulator; size: number }[];
  #textLength = 0;
  count = 0;

  constructor(shape: RecordShape, aggregates: readonly Aggregate[]) {
    this.#parts = aggregates.map(({ operator, path }) => ({
      path,
      size: 0,
      accumulator: createAccumulator(operator, collationAt(shape, path)),
    }));
  }

  /** Returns the change in the length of the text that is held. */
  add(row: Row): number {
    const before = this.#textLength;
    this.count += 1;
    this.#textLength = 0;
    for (const part of this.#parts) {
      const { path, accumulator } = part;
      const value = valueAt(row, path);
      if (value !== null) {
        accumulator.add(value as Scalar);
        part.size += 1;
      }
      this.#textLength += accumulator.textLength?.() ?? 0;
    }
    return this.#textLength - before;
  }

  sizes(): Record<string, number> {
    return Object.fromEntries(this.#parts.map(({ path, size }) => [path.join(), size]));
  }

  result(): Summary {
    const values = this.#parts.map(({ accumulator }) => accumulator.result());
    return { count: this.count, values };
  }
}

function createAccumulator(operator: Aggregate['operator'], collation: Collation): Accumulator {
  if (operator === 'min' || operator === 'max') return createExtreme(operator, collation);
  return collation.isDecimal ? createDecimalSum(operator) : createSum(operator);
}

function createDecimalSum(operator: 'sum' | 'avg'): Accumulator {
  let [count, sum] = [0, '0'];
  return {
    add(value) {
      if (!isDecimal(value)) return;
      count += 1;
      sum = addDecimals(sum, value);
    },
    result() {
      if (count === 0) return null;
      return operator === 'sum' ? sum : divideDecimal(sum, count, averageScale);
    },
  };
}

function createExtreme(operator: 'min' | 'max', collation: Collation): Accumulator {
  const sign = operator === 'min' ? -1 : 1;
  let best: SortKey | undefined;
  return {
    add(value) {
      const key = [comparable(value, collation), value];
      if (!best || sign * compareKeys(key, best, [collation]) > 0) best = key;
    },
    result: () => best?.[1] ?? null,
    textLength: () => (typeof best?.[1] === 'string' ? best[1].length : 0),
  };
}

/** Adds exactly and rounds once, because rounding each step would make the sum depend on the plan's order. */
function createSum(operator: 'sum' | 'avg'): Accumulator {
  let count = 0;
  /** The sum is `whole + scaled / 2^scale`. 32-bit integers go to `whole`, which holds 2^22 of them exactly. */
  let [whole, scaled, scale] = [0, 0n, 0];
  return {
    add(value) {
      if (typeof value !== 'number' || !Number.isFinite(value)) return;
      count += 1;
      if ((value | 0) === value) {
        whole += value;
        return;
      }
      let [integer, bits] = [value, 0];
      for (; !Number.isInteger(integer); bits += 32) integer *= 2 ** 32;
      if (bits > scale) [scaled, scale] = [scaled << BigInt(bits - scale), bits];
      scaled += BigInt(integer) << BigInt(scale - bits);
    },
    result() {
      if (count === 0) return null;
      const exact = scaled + (BigInt(whole) << BigInt(scale));
      const sum = toNumber(exact, scale);
      if (operator === 'sum') return sum;
      return Number.isFinite(sum) ? sum / count : toNumber(exact / BigInt(count), scale);
    },
  };
}

/** Returns `scaled / 2^scale`. It keeps 64 bits, and sets the lowest if it drops any, so that it rounds correctly. */
function toNumber(scaled: bigint, scale: number): number {
  if (scaled < 0n) return -toNumber(-scaled, scale);
  const dropped = BigInt(Math.max(0, scaled.toString(2).length - 64));
  const kept = scaled >> dropped;
  const rounded = Number(kept << dropped === scaled ? kept : kept | 1n);
  // One power of two could underflow.
  const exponent = (Number(dropped) - scale) / 2;
  return rounded * 2 ** Math.floor(exponent) * 2 ** Math.ceil(exponent);
}
