import type { Level, PageVariables, RangePage } from './documents.ts';
import { boundVariable, type StalenessOptions } from './receipt.ts';

/** How a list is read. */
export interface Paging extends StalenessOptions {
  readonly pageSize: number;
  readonly reverse: boolean;
  readonly consistency?: Level;
}

/** Returns the variables for the page that follows `cursor` in the list's direction. */
export function pageVariables(
  { pageSize, reverse, consistency, maxStalenessMs }: Paging,
  cursor: string | undefined,
): PageVariables {
  return {
    ...(consistency && { consistency }),
    ...boundVariable(maxStalenessMs),
    [reverse ? 'last' : 'first']: pageSize,
    ...(cursor !== undefined && { [reverse ? 'before' : 'after']: cursor }),
  };
}

/** Returns the cursor that continues a list after this page, or undefined at its end. */
export function nextCursor(
  { pageSize, reverse }: Paging,
  { pageInfo }: RangePage,
): string | undefined {
  const hasMore = pageSize > 0 && (reverse ? pageInfo.hasPreviousPage : pageInfo.hasNextPage);
  const cursor = reverse ? pageInfo.startCursor : pageInfo.endCursor;
  return hasMore ? (cursor ?? undefined) : undefined;
}
