import { badInput } from '../../../base/errors.ts';

/** Returns the error for a member of `extensions.quorate`. `expected` completes "must be". */
export function invalidMember(path: string, expected: string): Error {
  return badInput(`Extension "quorate.${path}" must be ${expected}.`, `extensions.quorate.${path}`);
}
