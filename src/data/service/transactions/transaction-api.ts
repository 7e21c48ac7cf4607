import type { Edit } from '../../../replication/merging/edit.ts';

/** The limits of one transaction or snapshot. `bytes` counts the values, edits and expected values in the request. */
export const transactionLimits = { keys: 100, bytes: 4 * 1_048_576 } as const;

/** The new content of a key. `value` is the exact JSON text. */
export type WriteContent =
  | { readonly kind: 'put'; readonly value: string }
  | { readonly kind: 'update'; readonly changes: readonly Edit[] }
  | { readonly kind: 'delete' };
