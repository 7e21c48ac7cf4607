import { badInput } from '../errors.ts';

/** Deeper values would overflow the stack in many of the programs that read them back. */
export const maxNestingDepth = 500;

export function tooDeepError(field: string, depth: number): Error {
  const message = `JSON value "${field}" is nested too deeply: ${depth} levels (limit ${maxNestingDepth}).`;
  return badInput(message, field, { limit: maxNestingDepth, value: depth });
}
