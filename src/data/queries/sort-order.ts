import { comparable, compareValues } from './collation.ts';
import { valueAt, type Row } from './matches.ts';
import type { Order, Path, Scalar } from './query.ts';

/**
 * A place in a sort order. A complete sort key has a value for each sort field, and belongs to one record. A shorter
 * one lies at the near edge of the records that start with its values, so the empty one precedes all records.
 */
export type SortKey = readonly (Scalar | null)[];

export const isId = (path: Path): boolean => path.length === 1 && path[0] === 'id';

/** Returns the fields that decide an order. The last one is always the ID. */
export function sortFieldsOf(order: readonly Order[]): readonly Order[] {
  const end = order.findIndex(({ path, ignoreCase }) => isId(path) && !ignoreCase);
  if (end >= 0) return order.slice(0, end + 1);
  return [...order, { path: ['id'], direction: order.at(-1)?.direction ?? 'ASC' }];
}

/** The order in which a page is filled: that of the query, or its reverse for `last`. */
export class SortOrder {
  readonly fields: readonly Order[];
  readonly isBackward: boolean;

  constructor(order: readonly Order[], isBackward = false) {
    this.fields = sortFieldsOf(order);
    this.isBackward = isBackward;
  }

  /** A list sorts by its lowest element, as in an index. */
  keyOf(row: Row): SortKey {
    return this.fields.map((field) => {
      const value = valueAt(row, field.path) as Scalar | SortKey | null;
      if (typeof value !== 'object' || value === null) return comparable(value, field);
      const items = value.map((item) => comparable(item, field));
      return items.sort((a, b) => compareValues(a, b, field))[0] ?? null;
    });
  }

  compareField(at: number, a: Scalar | null, b: Scalar | null): number {
    const field = this.fields[at];
    const isReversed = (field?.direction === 'DESC') !== this.isBackward;
    return isReversed ? compareValues(b, a, field) : compareValues(a, b, field);
  }

  compare(a: SortKey, b: SortKey): number {
    return this.#compareShared(a, b) || a.length - b.length;
  }

  /** Reports whether a record lies before the cursor that ends a page. */
  isBeforeEnd(key: SortKey, end: SortKey): boolean {
    return (this.#compareShared(key, end) || end.length - key.length) < 0;
  }

  #compareShared(a: SortKey, b: SortKey): number {
    for (let at = 0; at < a.length && at < b.length; at++) {
      const order = this.compareField(at, a[at] ?? null, b[at] ?? null);
      if (order !== 0) return order;
    }
    return 0;
  }
}
