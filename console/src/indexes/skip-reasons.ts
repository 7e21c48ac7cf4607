import type { SkipReason } from '../api/operations.generated.ts';

export const skipReasons: Readonly<Record<SkipReason, string>> = {
  OBJECT: 'A field holds an object',
  LIST: 'A field holds a list instead of one value',
  NOT_A_LIST: 'A field with * does not hold a list',
  TOO_LONG: 'The indexed values are too long',
  TOO_MANY_ELEMENTS: 'A list has too many elements',
  INVALID_STRING: 'A string is not valid Unicode',
};
