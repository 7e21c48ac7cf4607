import type { Type } from './static-type.ts';
import {
  DateTime,
  isList,
  isMap,
  kindOf,
  memberOf,
  numberOf,
  RecordMap,
  type Value,
} from './values.ts';

/** Evaluates `parent.key` or `parent[key]`. */
export function select(parent: Value, key: Value): Value {
  const member = isMap(parent) ? memberOf(parent, key) : itemOf(parent, key);
  if (member !== undefined) return member;
  if (parent instanceof RecordMap && typeof key === 'string' && readsAsNull(parent, key))
    return null;
  throw new Error(`No such key: ${describe(key)}`);
}

/**
 * Like `select`, for a comparison with null. Only there does an absent member of a JSON field read as null: otherwise
 * `value.roles[auth.sub] != 'guest'` would allow every stranger.
 */
export function selectOrNull(parent: Value, key: Value): Value {
  const isJson = parent instanceof RecordMap && !parent.fields;
  return isJson ? (memberOf(parent, key) ?? null) : select(parent, key);
}

/** A missing field with a default is not null to a query, so a rule must not take it for null. */
function readsAsNull({ fields, cleared }: RecordMap, name: string): boolean {
  const field = fields?.get(name);
  const isOptional = field?.presence === 'optional' && field.defaultValue === undefined;
  return isOptional || cleared?.includes(name) === true;
}

/** Returns the field's type if queries read its default: the record lacks it, or has null although it is required. */
export function defaultedField(record: RecordMap, name: string): Type | undefined {
  const field = record.fields?.get(name);
  if (field?.defaultValue === undefined || record.has(name)) return undefined;
  return field.presence === 'optional' && record.cleared?.includes(name) ? undefined : field;
}

function itemOf(parent: Value, index: Value): Value | undefined {
  return isList(parent) ? parent[Number(numberOf(index))] : undefined;
}

function describe(key: Value): string {
  return typeof key === 'string' ? key : String(numberOf(key) ?? kindOf(key));
}

/** Builds the value of a map literal. */
export function createMap(entries: readonly (readonly [Value, Value])[]): Value {
  const map = new Map<Value, Value>();
  const seen = new Set<Value>();
  for (const [given, member] of entries) {
    const key = given instanceof DateTime ? given.text : given;
    if (!['string', 'int', 'uint', 'bool'].includes(kindOf(key)))
      throw new Error(`A map cannot have a key of type ${kindOf(key)}.`);
    const identity = numberOf(key) ?? key;
    if (seen.has(identity)) throw new Error(`Repeated map key: ${describe(key)}`);
    seen.add(identity);
    map.set(key, member);
  }
  return map;
}
