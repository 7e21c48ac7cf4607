import type { FindQuery, FindQueryVariables } from '../api/operations.generated.ts';

type Connection = FindQuery['find'];

/** A page in the order in which it is shown. */
export interface Page<Node = Connection['nodes'][number]> {
  readonly nodes: readonly Node[];
  /** Undefined on the last page. A short or empty page can have one. */
  readonly next: string | undefined;
}

/** Rows are fetched with their values, and again on every change, so pages are small. */
const pageSize = 25;

export function pageArguments(
  isDescending: boolean,
  cursor: string | undefined,
): Pick<FindQueryVariables, 'first' | 'after' | 'last' | 'before'> {
  return isDescending
    ? { last: pageSize, before: cursor ?? null }
    : { first: pageSize, after: cursor ?? null };
}

/** A connection is in ascending order even if it was read backward. */
export function toPage<Node>(
  isDescending: boolean,
  { nodes, pageInfo }: Pick<Connection, 'pageInfo'> & Pick<Page<Node>, 'nodes'>,
): Page<Node> {
  const hasMore = isDescending ? pageInfo.hasPreviousPage : pageInfo.hasNextPage;
  const cursor = isDescending ? pageInfo.startCursor : pageInfo.endCursor;
  return {
    nodes: isDescending ? nodes.toReversed() : nodes,
    next: hasMore && cursor !== null ? cursor : undefined,
  };
}
