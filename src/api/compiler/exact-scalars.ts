/** The GraphQL side of `Date`, `Decimal` and `BigInt`. Inputs become their stored form, and never pass through a double. */
import { GraphQLError, Kind, type GraphQLScalarType, type ValueNode } from 'graphql';
import { RawJson } from '../../base/json/raw.ts';
import { exactScalars } from '../../data/models/exact-scalars.ts';
import type { ExactScalarName } from '../../data/models/model.ts';
import { isExactNumber } from '../../base/json/exact-values.ts';

/** Marks a scalar, in its `extensions`, that takes a number as its source text. */
export const exactNumbersExtension = 'quorateExactNumbers';

/** Returns the stored form of a string or number literal, or undefined if it is invalid. */
export function parseExactLiteral(name: ExactScalarName, node: ValueNode): string | undefined {
  const hasText = node.kind === Kind.STRING || node.kind === Kind.INT || node.kind === Kind.FLOAT;
  return hasText ? exactScalars[name].parse(node.value) : undefined;
}

/**
 * Returns the stored form of a variable or of an extension's value, or undefined if it is invalid. A number in a request
 * arrives as `RawJson`. A JavaScript number may have been rounded already, unless it is a safe integer.
 */
export function parseExactValue(name: ExactScalarName, value: unknown): string | undefined {
  if (value instanceof RawJson) return exactScalars[name].parse(value.text);
  if (isExactNumber(value)) return exactScalars[name].parse(value.rawJSON);
  const isExact = ['string', 'bigint'].includes(typeof value) || Number.isSafeInteger(value);
  return isExact ? exactScalars[name].parse(String(value)) : undefined;
}

/** Makes a scalar of a tenant's schema check and convert its inputs. Its outputs are already strings. */
export function attachExactScalar(type: GraphQLScalarType, name: ExactScalarName): void {
  const refuse = (): never => {
    throw new GraphQLError(`${name} must be ${exactScalars[name].expected}.`);
  };
  type.parseValue = (value) => parseExactValue(name, value) ?? refuse();
  type.parseLiteral = (node) => parseExactLiteral(name, node) ?? refuse();
  type.extensions = { [exactNumbersExtension]: true };
}
