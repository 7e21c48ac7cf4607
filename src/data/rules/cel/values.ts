import { compareDecimals } from '../../../base/json/decimal.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { Decimal, plainFormOf } from './decimal.ts';
import { Duration, parseDate, parseTimestamp, Timestamp } from './time.ts';
import type { Kind, Type } from './static-type.ts';

/** A CEL value. An int is a `bigint`, and a double is a `number`. */
export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint
  | Decimal
  | Uint8Array
  | Timestamp
  | Duration
  | TypeValue
  | List
  | ValueMap;

export type List = readonly Value[];
export type ValueMap = ReadonlyMap<Value, Value>;

/** Throws if the number does not fit in 64 bits. */
export function toInt(value: bigint): bigint {
  if (BigInt.asIntN(64, value) !== value) throw new Error('Integer overflow.');
  return value;
}

export class Uint {
  readonly kind = 'uint';
  readonly value: bigint;

  constructor(value: bigint) {
    if (BigInt.asUintN(64, value) !== value) throw new Error('Unsigned integer overflow.');
    this.value = value;
  }
}

/** The result of `type(…)`. */
export class TypeValue {
  readonly kind = 'type';
  readonly of: Kind;

  constructor(of: Kind) {
    this.of = of;
  }
}

/** The value of a model's DateTime field. It is a timestamp, and acts as its stored text where a string is needed. */
export class DateTime extends Timestamp {
  readonly text: string;

  constructor(ns: bigint, text: string) {
    super(ns);
    this.text = text;
  }
}

/** The value of a model's Date field: the start of that day in UTC. */
export class CalendarDate extends DateTime {}

/** An object in a model's record. It has no null members, so that null and missing behave alike. */
export class RecordMap extends Map<Value, Value> {
  /** The declared fields. Undefined inside a JSON field. */
  fields: Type['fields'];
  /** The declared fields that are stored as null. */
  cleared: string[] | undefined;
}

/** A record that has each default where queries read it. It shares them, because a list can hold 80,000 empty objects. */
export class DefaultedRecord extends RecordMap {
  readonly #defaults: ValueMap;

  constructor(defaults: ValueMap) {
    super();
    this.#defaults = defaults;
  }

  override get(name: Value): Value | undefined {
    if (typeof name !== 'string') return undefined;
    // A required field can hold a null from when it was optional.
    const isNull = this.cleared?.includes(name) && this.fields?.get(name)?.presence === 'optional';
    return isNull ? undefined : (super.get(name) ?? this.#defaults.get(name));
  }

  override has(name: Value): boolean {
    return this.get(name) !== undefined;
  }

  override get size(): number {
    return this.#members().size;
  }

  override keys(): MapIterator<Value> {
    return this.#members().keys();
  }

  override [Symbol.iterator](): MapIterator<[Value, Value]> {
    return this.#members().entries();
  }

  #members(): ValueMap {
    const implied = [...this.#defaults].filter(([name]) => !super.has(name) && this.has(name));
    return new Map([...super.entries(), ...implied]);
  }
}

interface KnownPart {
  readonly knownFields: readonly string[];
  /** The fields of which only some items are known. */
  readonly partialLists: readonly string[];
}

/** A record of which only some fields are known. Reading another one, or all of them together, calls `unknown`. */
export class PartialRecord extends RecordMap {
  readonly #record: ValueMap;
  readonly #known: KnownPart;
  readonly #unknown: () => never;

  constructor(record: ValueMap, known: KnownPart, unknown: () => never) {
    super();
    if (record instanceof RecordMap) {
      this.fields = record.fields;
      this.cleared = record.cleared;
    }
    this.#record = record;
    this.#known = known;
    this.#unknown = unknown;
  }

  override get(name: Value): Value | undefined {
    const isKnown = this.#known.knownFields.includes(name as string);
    return isKnown ? this.#record.get(name) : this.#unknown();
  }

  /** Returns whether the field is a list whose known items include this one. */
  isKnownItem(name: string, item: Value): boolean {
    const list = this.#known.partialLists.includes(name) ? this.#record.get(name) : undefined;
    return list !== undefined && isList(list) && list.some((known) => equals(item, known));
  }

  override has(name: Value): boolean {
    return this.get(name) !== undefined;
  }

  override get size(): number {
    return this.#unknown();
  }

  override keys(): never {
    return this.#unknown();
  }

  override [Symbol.iterator](): never {
    return this.#unknown();
  }
}

export function isList(value: Value): value is List {
  return Array.isArray(value);
}

export function isMap(value: Value | undefined): value is ValueMap {
  return value instanceof Map;
}

export function kindOf(value: Value): Kind {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'number') return 'double';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'boolean') return 'bool';
  if (value === null) return 'null';
  if (isList(value)) return 'list';
  if (isMap(value)) return 'map';
  return value instanceof Uint8Array ? 'bytes' : value.kind;
}

/** Values of different types are unequal, except that numbers compare by value. */
export function equals(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (typeof a === typeof b && typeof a !== 'object') return false;
  if (isList(a))
    return isList(b) && a.length === b.length && a.every((item, i) => equals(item, b[i] ?? null));
  if (isMap(a)) return isMap(b) && equalMaps(a, b);
  if (a instanceof TypeValue) return b instanceof TypeValue && a.of === b.of;
  return compare(a, b) === 0;
}

function equalMaps(a: ValueMap, b: ValueMap): boolean {
  // A record has no null members, so those of a literal that it is compared with do not count.
  const ignoresNull = a instanceof RecordMap || b instanceof RecordMap;
  const sizeOf = (map: ValueMap): number =>
    ignoresNull && !(map instanceof RecordMap)
      ? [...map.values()].filter((member) => member !== null).length
      : map.size;
  if (sizeOf(a) !== sizeOf(b)) return false;
  for (const [key, member] of a) {
    if (ignoresNull && member === null) continue;
    const other = memberOf(b, key);
    if (other === undefined || !equals(member, other)) return false;
  }
  return true;
}

/** Returns a negative number if `a` is less, NaN if either is NaN, and undefined if their types have no order. */
export function compare(a: Value, b: Value): number | undefined {
  const x = numberOf(a);
  const y = numberOf(b);
  if (x !== undefined && y !== undefined) return compareNumbers(x, y);
  if (typeof a === 'string' && typeof b === 'string') return compareKeys(a, b);
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  if (a instanceof Decimal) return compareWithDecimal(a, b);
  return b instanceof Decimal ? negate(compareWithDecimal(b, a)) : compareTimes(a, b);
}

const negate = (order: number | undefined): number | undefined => order && -order;

/** A string compares by the number that it spells, and has no order if it spells none. */
function compareWithDecimal({ text }: Decimal, other: Value): number | undefined {
  const plain = plainFormOf(numberOf(other) ?? other);
  if (plain !== undefined) return compareDecimals(text, plain);
  return typeof other === 'number' ? compareNumbers(Number(text), other) : undefined;
}

function compareTimes(a: Value, b: Value): number | undefined {
  if (a instanceof Timestamp && b instanceof Timestamp) return Number(a.ns - b.ns);
  if (a instanceof Duration && b instanceof Duration) return Number(a.ns - b.ns);
  if (a instanceof DateTime && typeof b === 'string') return compareWithText(a, b);
  return b instanceof DateTime && typeof a === 'string' ? negate(compareWithText(b, a)) : undefined;
}

/**
 * A complete time compares by its instant. A DateTime compares any other text, such as '2027-01', with its stored text,
 * whereas a Date takes only a date.
 */
function compareWithText(time: DateTime, text: string): number | undefined {
  const isDate = time instanceof CalendarDate;
  const ns = parseTimestamp(text) ?? (isDate ? parseDate(text) : undefined);
  if (ns !== undefined) return Number(time.ns - ns);
  return isDate ? undefined : compareKeys(time.text, text);
}

function compareNumbers(a: number | bigint, b: number | bigint): number {
  if (typeof a === 'bigint' && typeof b === 'bigint') return Number(a - b);
  const x = Number(a);
  const y = Number(b);
  // Infinity minus Infinity is NaN.
  return x === y ? 0 : x - y;
}

export function numberOf(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  return value instanceof Uint ? value.value : undefined;
}

/** Returns undefined if the map lacks the key. */
export function memberOf(map: ValueMap, key: Value): Value | undefined {
  if (key instanceof DateTime) return map.get(key.text);
  if (numberOf(key) === undefined && !(key instanceof Decimal)) return map.get(key);
  for (const [candidate, member] of map) if (equals(candidate, key)) return member;
  return undefined;
}
