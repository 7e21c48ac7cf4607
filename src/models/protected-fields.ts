import { memoize } from '../runtime/memoize.ts';
import type { RecordShape } from './model.ts';

/** Returns whether a put to the model must be checked against the stored record, because of one of its directives. */
export const isProtected = memoize(
  ({ isGenerated, fields }: RecordShape): boolean =>
    isGenerated === true ||
    fields.some(({ isImmutable, setTo, bounds }) => (isImmutable ?? setTo ?? bounds) !== undefined),
);

/**
 * Returns the fields that have one value in all versions of a record with a `@generated` ID. `@createdAt` is not among
 * them: two attempts of one creation that miss each other have different times until they merge.
 */
export const fixedFieldsOf = memoize(({ fields }: RecordShape): readonly string[] =>
  fields.flatMap(({ name, isImmutable, setTo }) =>
    isImmutable && setTo !== 'createdAt' ? name : [],
  ),
);

/** Returns whether an ID has the form of a `@generated` one: a time in 12 hexadecimal digits, and a hash in 32. */
export function hasGeneratedForm(id: string): boolean {
  return /^[\da-f]{12}-[\da-f]{32}$/.test(id);
}
