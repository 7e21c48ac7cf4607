import { memoize } from '../../base/runtime/memoize.ts';
import { isDecimal } from '../../base/json/decimal.ts';
import { Decimal } from './cel/decimal.ts';
import { parseDate, parseTimestamp } from './cel/time.ts';
import { dyn, isDate, isDateTime, type Type } from './cel/static-type.ts';
import { CalendarDate, DateTime, DefaultedRecord, RecordMap, type Value } from './cel/values.ts';
import { convert } from '../../base/json/conversions.ts';

interface Typed {
  readonly type: Type;
  readonly value: Value;
}

/** A JSON value that a condition may read. It is parsed on first use, because most conditions read none. */
export class JsonInput {
  readonly text: string;
  #parsed: Value | undefined;
  #record: Typed | undefined;
  #lookedUp: Typed | undefined;

  constructor(text: string) {
    this.text = text;
  }

  get isParsed(): boolean {
    return this.#parsed !== undefined || (this.#record ?? this.#lookedUp) !== undefined;
  }

  /** The value as the rules of a plain keyspace see it. */
  get parsed(): Value {
    return (this.#parsed ??= toCelValue(JSON.parse(this.text)));
  }

  /** Returns a model's record as the rules of a plain keyspace see it: as JSON, but with exact scalars by value. */
  asLookedUp(type: Type): Value {
    if (this.#lookedUp?.type !== type)
      this.#lookedUp = { type, value: toCelValue(JSON.parse(this.text), type) };
    return this.#lookedUp.value;
  }

  /** Returns the value as the rules of a model see it. */
  asRecord(type: Type): Value {
    if (this.#record?.type !== type)
      this.#record = { type, value: toRecordValue(JSON.parse(this.text), type) };
    return this.#record.value;
  }
}

export function toCelValue(stored: unknown, type = dyn): Value {
  const json = convert(type.reading, stored);
  if (typeof json === 'string') return toExactValue(json, type);
  if (typeof json !== 'object' || json === null) return json as Value;
  if (Array.isArray(json)) return json.map((item) => toCelValue(item, type.item));
  return new Map(
    Object.entries(json).map(([name, member]) => [
      name,
      toCelValue(member, type.fields?.get(name)),
    ]),
  );
}

function toExactValue(text: string, type: Type): Value {
  if (type.kind === 'decimal') return isDecimal(text) ? new Decimal(text) : text;
  const ns = isDate(type) ? parseDate(text) : undefined;
  return ns === undefined ? text : new CalendarDate(ns, text);
}

/** Returns a field's default as a model's rules see it. */
export const defaultOf = memoize((field: Type): Value =>
  toRecordValue(JSON.parse(field.defaultValue ?? 'null'), field),
);

const defaultsOf = memoize(({ fields }: Type) => {
  const defaults = new Map<Value, Value>();
  for (const [name, field] of fields ?? []) {
    const value = defaultOf(field);
    if (value !== null) defaults.set(name, value);
  }
  return defaults;
});

/** Drops null members at every depth, and reads DateTime fields. A value that does not fit its type stays as it is. */
function toRecordValue(stored: unknown, type: Type): Value {
  const json = convert(type.reading, stored);
  if (typeof json === 'string') {
    if (isDate(type) || !isDateTime(type)) return toExactValue(json, type);
    const ns = parseTimestamp(json);
    return ns === undefined ? json : new DateTime(ns, json);
  }
  if (typeof json !== 'object' || json === null) return json as Value;
  if (Array.isArray(json)) return json.map((item) => toRecordValue(item, type.item ?? dyn));
  return toRecordMap(json, type);
}

function toRecordMap(json: object, type: Type): RecordMap {
  const record = type.showsDefaults ? new DefaultedRecord(defaultsOf(type)) : new RecordMap();
  record.fields = type.fields;
  for (const [name, member] of Object.entries(json)) {
    const field = type.fields?.get(name);
    if (member !== null) record.set(name, toRecordValue(member, field ?? dyn));
    else if (field) (record.cleared ??= []).push(name);
  }
  return record;
}
