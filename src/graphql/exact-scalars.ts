import { Kind, type ValueNode } from 'graphql';
import { exactScalars } from '../models/exact-scalars.ts';
import type { ExactScalarName } from '../models/model.ts';

/** Returns the stored form of a string or number literal, or undefined if it is invalid. */
export function parseExactLiteral(name: ExactScalarName, node: ValueNode): string | undefined {
  const hasText = node.kind === Kind.STRING || node.kind === Kind.INT || node.kind === Kind.FLOAT;
  return hasText ? exactScalars[name].parse(node.value) : undefined;
}
