import type { Cell } from '../../causality/cell.ts';
import type { RangeSource } from './range-source.ts';

/** Everything that a page was computed from. While none of it changes, the same replicas would give the same page. */
export interface PageBasis {
  /** The IDs of the replicas whose responses were used. */
  readonly replicas: readonly string[];
  /** The keys that could become rows, but are not: the first match after the page, and an index's other candidates. */
  readonly others: readonly { readonly key: string; readonly cell: Cell }[];
  /** The key or position of the first match after the page. Undefined if there is none. */
  readonly next: string | undefined;
}

export function respondersOf(sources: readonly RangeSource[]): readonly string[] {
  return sources.filter(({ hasResponded }) => hasResponded).map(({ id }) => id);
}
