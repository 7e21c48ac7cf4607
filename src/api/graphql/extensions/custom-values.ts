import {
  getNullableType,
  isCompositeType,
  isEnumType,
  isInputObjectType,
  isLeafType,
  isListType,
  isNonNullType,
  type GraphQLEnumType,
  type GraphQLInputField,
  type GraphQLInputType,
  type GraphQLLeafType,
  type GraphQLNamedType,
  type GraphQLOutputType,
} from 'graphql';
import { isDate, isNativeError } from 'node:util/types';
import { exactNumbersExtension } from '../../compiler/exact-scalars.ts';
import { RawJson } from '../../../base/json/raw.ts';
import { parseExact, stringifyExact } from '../../../base/json/exact-values.ts';

type Values = Readonly<Record<string, unknown>>;
type Convert = (value: unknown) => unknown;

/** Marks a tenant's enum, in its `extensions`, whose values have other names in storage. Extensions see neither. */
export const storedValuesExtension = 'quorateStoredValues';

/** Returns the source object for a value of a composite type, or undefined if the value is that already. */
export type LoadObject = (
  type: GraphQLNamedType,
  value: object | null,
  isRequired: boolean,
) => Promise<unknown> | undefined;

function hasStoredValues(type: GraphQLNamedType): type is GraphQLEnumType {
  return isEnumType(type) && type.extensions[storedValuesExtension] === true;
}

/** Returns the arguments with each JSON value parsed. */
export function toPlainArguments(definitions: readonly GraphQLInputField[], args: Values): Values {
  // A plugin may have replaced an argument with a plain value.
  return mapFields(definitions, args, (json) =>
    json instanceof RawJson ? parseExact(json.text) : json,
  );
}

/** Converts the non-null values of type JSON inside a coerced input value. */
export function mapJsonInput(
  declared: GraphQLInputType,
  value: unknown,
  convert: Convert,
): unknown {
  if (value === null || value === undefined) return value;
  const type = getNullableType(declared);
  if (isListType(type))
    return (value as readonly unknown[]).map((item) => mapJsonInput(type.ofType, item, convert));
  if (isInputObjectType(type))
    return mapFields(Object.values(type.getFields()), value as Values, convert);
  if (hasStoredValues(type)) return type.serialize(value);
  return type.name === 'JSON' ? convert(value) : value;
}

function mapFields(fields: readonly GraphQLInputField[], values: Values, convert: Convert): Values {
  const mapped = { ...values };
  for (const { name, type } of fields)
    if (Object.hasOwn(values, name)) mapped[name] = mapJsonInput(type, values[name], convert);
  return mapped;
}

/**
 * Runs `produce`, and converts its result to what the built-in scalars serialize. graphql accepts a promise or an Error
 * in place of a value, also inside a list, so every failure is passed through `toError` and returned in its place.
 */
export function toFieldResult(
  declared: GraphQLOutputType,
  produce: () => unknown,
  toError: (error: unknown) => Error,
  load?: LoadObject,
): unknown {
  try {
    const value = produce();
    const type = getNullableType(declared);
    const loadObject = (object: object | null) =>
      load?.(type as GraphQLNamedType, object, isNonNullType(declared))?.then(
        (one) => (one instanceof Error ? toError(one) : one),
        toError,
      ) ?? value;
    if (value === null || value === undefined)
      return isNonNullType(declared) && isCompositeType(type) ? loadObject(null) : value;
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- Node 22 lacks `Error.isError`
    if (value instanceof Error || isNativeError(value)) return toError(value);
    if (isThenable(value))
      return Promise.resolve(value).then(
        (settled) => toFieldResult(declared, () => settled, toError, load),
        toError,
      );
    if (isLeafType(type)) return toLeaf(type, value);
    if (!isListType(type)) return loadObject(Object(value) as object);
    if (typeof value !== 'object' || !(Symbol.iterator in value)) return value;
    return Array.from(value as Iterable<unknown>, (item) =>
      toFieldResult(type.ofType, () => item, toError, load),
    );
  } catch (error) {
    return toError(error);
  }
}

function toLeaf(type: GraphQLLeafType, value: unknown): unknown {
  // These types of a tenant serialize their stored forms.
  if (type.extensions[storedValuesExtension] ?? type.extensions[exactNumbersExtension])
    return type.parseValue(value);
  if (type.name === 'JSON') return toRawJson(value);
  return type.name === 'DateTime' && isDate(value) ? value.toISOString() : value;
}

function toRawJson(value: unknown): RawJson {
  try {
    return new RawJson(stringifyExact(value, 'result'));
  } catch (error) {
    // The resolver is at fault, not the client, so the BAD_USER_INPUT error must not be a `cause`.
    // eslint-disable-next-line preserve-caught-error
    throw new AggregateError([error], 'a custom resolver returned a value that is not JSON');
  }
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>>).then === 'function';
}
