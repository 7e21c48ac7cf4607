/** Computes a `@generated` ID and a partition's prefix as a gateway does. Both sides are tested against test/fixtures/generated-ids.json. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { isExactNumber } from '../../exact-json.ts';
import {
  keyspaceOf,
  membersOf,
  type Field,
  type FieldType,
  type Model,
} from '../schema/catalog.ts';
import { isDecimalType } from '../schema/decimal.ts';
import { toStoredLeaf } from '../schema/stored-forms.ts';
import { coerce, withDefaults } from '../schema/values.ts';
import { partitionPrefix } from './partition-prefix.ts';

export interface Creation {
  /** The JSON text of `[iss, sub]` for a signed-in USER, and otherwise empty. */
  readonly user: string;
  readonly idempotencyKey: string;
  /** The field's response key, if it is part of a transaction. A batch adds the record's position. */
  readonly alias: string | undefined;
  /** The input as it is sent, so without Date objects or undefined members. */
  readonly input: unknown;
}

const uuidV7 = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

export function generatedId(model: Model, creation: Creation): string {
  const { user, idempotencyKey, alias, input } = creation;
  if (model.shape.derivedFrom) return derivedId(model, creation);
  const { id: _id, ...fields } = membersOf(input);
  const text = recordText(model, model.shape.fields, fields);
  const hashed = JSON.stringify([user, keyspaceOf(model), idempotencyKey, alias, text]);
  const prefix = prefixOf(model, input, user);
  const digest = digestOf(hashed + prefix);
  const time = uuidV7.exec(idempotencyKey)?.slice(1).join('').toLowerCase();
  return `${prefix}${time ?? digest.slice(-12)}-${digest.slice(0, 32)}`;
}

function derivedId(model: Model, { input, user }: Creation): string {
  const { fields, derivedFrom = [] } = model.shape;
  const record = withDefaults(model, fields, membersOf(input));
  const values = derivedFrom.map((stored) => {
    const field = fields.find(({ name, storedAs = name }) => storedAs === stored);
    return field && valueText(model, field.type, record[field.name] ?? subOf(user) ?? null);
  });
  return prefixOf(model, record, user) + digestOf(`[${values.join()}]`).slice(0, 32);
}

const subOf = (user: Creation['user']) => (user ? (JSON.parse(user) as unknown[])[1] : undefined);

/** `crypto.subtle` is asynchronous, and is missing on pages without TLS. */
export function digestOf(text: string): string {
  return bytesToHex(sha256(utf8ToBytes(text)));
}

/**
 * Returns the start of a new record's ID. It is empty without `partitionBy`, and if neither the input nor `user` gives
 * the field a value.
 */
export function prefixOf(model: Model, input: unknown, user: Creation['user']): string {
  const { fields, partitionBy } = model.shape;
  for (const { name, storedAs = name, type } of fields) {
    const given = (storedAs === partitionBy ? membersOf(input)[name] : undefined) ?? null;
    const value: unknown = JSON.parse(valueText(model, type, given));
    if (typeof value === 'string') return partitionPrefix(value);
  }
  const field = fields.find(({ name, storedAs = name }) => storedAs === partitionBy);
  const sub = field?.setTo && subOf(user);
  return typeof sub === 'string' ? partitionPrefix(sub) : '';
}

function recordText(model: Model, fields: readonly Field[], input: unknown): string {
  const { __typename: _typename, ...members } = membersOf(input);
  return objectText(members, (value, name) => {
    const field = fields.find((other) => other.name === name);
    // A push may have added the field since the models were read.
    return field ? valueText(model, field.type, value) : jsonText(value);
  });
}

/** Returns the canonical text of a value after GraphQL has coerced it. That of an invalid value does not matter. */
function valueText(model: Model, type: FieldType, value: unknown): string {
  if (value === null) return 'null';
  if (type.kind === 'list')
    return listText([value].flat(), (item) => valueText(model, type.item, item));
  if (type.kind === 'object') return recordText(model, model.shape.objects[type.name] ?? [], value);
  if (type.name === 'JSON') return jsonText(value);
  const isRounded = isExactNumber(value) && !isDecimalType(type);
  return JSON.stringify(
    toStoredLeaf(type, coerce(model, type, isRounded ? Number(value.rawJSON) : value)),
  );
}

function jsonText(value: unknown): string {
  if (Array.isArray(value)) return listText(value, jsonText);
  const isObject = typeof value === 'object' && value !== null && !isExactNumber(value);
  return isObject ? objectText(value, jsonText) : JSON.stringify(value);
}

function listText(items: readonly unknown[], textOf: (item: unknown) => string): string {
  return `[${items.map(textOf).join(',')}]`;
}

/** Sorts by UTF-16 code units. An object cannot hold that order, because it lists names such as "9" first. */
function objectText(object: object, textOf: (value: unknown, name: string) => string): string {
  const members = Object.entries(object)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${JSON.stringify(name)}:${textOf(value, name)}`);
  return `{${members.join(',')}}`;
}
