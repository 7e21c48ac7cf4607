import { memoize } from '../../base/runtime/memoize.ts';
import type { Field, RecordShape } from './model.ts';

export function limitsItems({ check }: Pick<Field, 'check'>): boolean {
  return (check?.minItems ?? check?.maxItems) !== undefined;
}

/** Returns whether the field is a counter or a set with a limit that concurrent changes could cross together. */
export function isBounded(field: Field): boolean {
  return field.bounds !== undefined || (field.merge === 'set' && limitsItems(field));
}

/** Returns whether a put to the model must be checked against the stored record, because of one of its directives. */
export const isProtected = memoize(
  ({ isGenerated, fields }: RecordShape): boolean =>
    isGenerated === true ||
    fields.some((field) => (field.isImmutable ?? field.setTo) !== undefined || isBounded(field)),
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

/** Returns whether each creation gets an ID that no record has had. A derived ID can be used again. */
export function hasFreshIds(shape: RecordShape | undefined): boolean {
  return shape?.isGenerated === true && !shape.derivedFrom;
}

/** Returns whether a record's ID depends on its fields, so that a keyspace with other keys cannot hold the model. */
export function constrainsIds({ partitionBy, derivedFrom }: RecordShape): boolean {
  return (partitionBy ?? derivedFrom) !== undefined;
}

/**
 * Returns whether an upsert can be stored without knowing if its record exists. A parent must see its tombstone, and
 * the changes that outlive a deletion could cross a bound.
 */
export function mergesUpserts({ derivedFrom, isParent, fields }: RecordShape): boolean {
  return derivedFrom !== undefined && !isParent && !fields.some(isBounded);
}

/** Returns the fields with `@createdAt` or `@updatedAt`. */
export const timeFieldsOf = memoize(({ fields }: RecordShape): readonly string[] =>
  fields.flatMap(({ name, setTo }) => (setTo === 'createdAt' || setTo === 'updatedAt' ? name : [])),
);

/**
 * Returns whether an ID has the form of a `@generated` one: a time in 12 hexadecimal digits, and a hash in 32, after
 * any partition prefix.
 */
export function hasGeneratedForm(id: string): boolean {
  return /^([\da-f]{8}-)?[\da-f]{12}-[\da-f]{32}$/.test(id);
}
