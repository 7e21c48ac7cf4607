import type { VerifyIndexQuery } from '../api/operations.generated.ts';

type Page = VerifyIndexQuery['verifyIndex'];

export interface Difference {
  readonly key: string;
  /** Absent for the problems of a unique index, which concern all replicas. */
  readonly replica?: string;
  readonly problem:
    | Page['differences'][number]['problem']
    | 'DUPLICATE'
    | 'UNINDEXABLE'
    | 'UNCLAIMED';
  readonly existingKey?: string | null;
}

/** The combined result of the pages that have been verified so far. */
export interface Verification {
  readonly checked: number;
  readonly differenceCount: number;
  /** The first `maxListedDifferences` differences. */
  readonly differences: readonly Difference[];
  readonly uncheckedReplicas: readonly string[];
  /** The cursor to continue from. */
  readonly after: string | null;
  readonly isComplete: boolean;
}

export const maxListedDifferences = 100;

export const notVerified: Verification = {
  checked: 0,
  differenceCount: 0,
  differences: [],
  uncheckedReplicas: [],
  after: null,
  isComplete: false,
};

export function addPage(total: Verification, page: Page): Verification {
  const found: readonly Difference[] = [
    ...page.differences,
    ...page.violations.map(
      (one) =>
        ({ ...one, problem: one.existingKey === null ? 'UNINDEXABLE' : 'DUPLICATE' }) as const,
    ),
    ...page.unclaimedKeys.map((key) => ({ key, problem: 'UNCLAIMED' }) as const),
  ];
  return {
    checked: total.checked + page.checked,
    differenceCount: total.differenceCount + found.length,
    differences: [...total.differences, ...found].slice(0, maxListedDifferences),
    uncheckedReplicas: [...new Set([...total.uncheckedReplicas, ...page.uncheckedReplicas])],
    after: page.endCursor,
    isComplete: !page.hasNextPage,
  };
}
