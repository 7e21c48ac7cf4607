import { StoreError } from '../errors.ts';
import { addDecimals, divideDecimal, isDecimal } from '../json/decimal.ts';
import type { Field, RecordShape } from '../models/model.ts';
import { collationOf, comparable, compareValues } from './collation.ts';
import { valueAt, type Row } from './matches.ts';
import type {
  Aggregate,
  Collation,
  Group,
  Path,
  Scalar,
  Summary,
  SummaryRequest,
} from './query.ts';
import type { Mark } from './sort-order.ts';

export const maxGroups = 1_000;
/** The decimal places of an exact average, unless its values have more. */
const averageScale = 20;

/** Computes a summary from a stream of records. The result does not depend on their order. */
export class Summarizer {
  readonly #shape: RecordShape;
  readonly #request: SummaryRequest;
  readonly #onGroup: (key: Mark) => void;
  readonly #collations: readonly Collation[];
  readonly #total: Totals;
  readonly #groups = new Map<string, { folded: Mark; key: Mark; totals: Totals }>();

  /** `onGroup` is called for each new group, and may throw to refuse it. */
  constructor(shape: RecordShape, request: SummaryRequest, onGroup: (key: Mark) => void) {
    this.#shape = shape;
    this.#request = request;
    this.#onGroup = onGroup;
    this.#collations = (request.groupBy ?? []).map((path) => collationAt(shape, path));
    this.#total = new Totals(shape, request.aggregates);
  }

  /** Returns the number of groups that the record is in. Throws LIMIT_EXCEEDED beyond `maxGroups`. */
  add(row: Row): number {
    this.#total.add(row);
    const keys = this.#keysOf(row);
    for (const key of keys) {
      const folded = key.map((value, at) => comparable(value, this.#collations[at]));
      const id = JSON.stringify(folded);
      const group = this.#groups.get(id) ?? this.#startGroup(id, folded, key);
      // Of several spellings, a group shows the lowest.
      if (compareKeys(key, group.key) < 0) group.key = key;
      group.totals.add(row);
    }
    return keys.length;
  }

  /** The groups are sorted by key. */
  result(): Summary & { groups?: readonly Group[] } {
    if (!this.#request.groupBy) return this.#total.result();
    const groups = [...this.#groups.values()]
      .sort((a, b) => compareKeys(a.folded, b.folded, this.#collations))
      .map(({ key, totals }) => ({ key, ...totals.result() }));
    return { ...this.#total.result(), groups };
  }

  #startGroup(id: string, folded: Mark, key: Mark) {
    this.#checkGroups(this.#groups.size + 1);
    this.#onGroup(key);
    const group = { folded, key, totals: new Totals(this.#shape, this.#request.aggregates) };
    this.#groups.set(id, group);
    return group;
  }

  /** A record is in the group of each distinct element of a list. An empty list counts as a missing value. */
  #keysOf(row: Row): readonly Mark[] {
    const { groupBy } = this.#request;
    if (!groupBy) return [];
    let keys: readonly Mark[] = [[]];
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
    if (count <= maxGroups) return;
    const { name } = this.#shape;
    throw new StoreError(
      'LIMIT_EXCEEDED',
      `The query of ${name} has too many groups (limit ${maxGroups}). Group by fields with fewer values, or narrow "where".`,
      { keyspace: name, limit: maxGroups, retryable: false },
    );
  }
}

/** Without `collations`, it orders the spellings of equal values. */
function compareKeys(a: Mark, b: Mark, collations: readonly Collation[] = []): number {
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
}

class Totals {
  readonly #parts: readonly { path: Path; accumulator: Accumulator }[];
  #count = 0;

  constructor(shape: RecordShape, aggregates: readonly Aggregate[]) {
    this.#parts = aggregates.map(({ operator, path }) => ({
      path,
      accumulator: createAccumulator(operator, collationAt(shape, path)),
    }));
  }

  add(row: Row): void {
    this.#count += 1;
    for (const { path, accumulator } of this.#parts) {
      const value = valueAt(row, path);
      if (value !== null) accumulator.add(value as Scalar);
    }
  }

  result(): Summary {
    const values = this.#parts.map(({ accumulator }) => accumulator.result());
    return { count: this.#count, values };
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
  let best: Mark | undefined;
  return {
    add(value) {
      const key = [comparable(value, collation), value];
      if (!best || sign * compareKeys(key, best, [collation]) > 0) best = key;
    },
    result: () => best?.[1] ?? null,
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
      const sum = toNumber(scaled + (BigInt(whole) << BigInt(scale)), scale);
      return operator === 'sum' ? sum : sum / count;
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
