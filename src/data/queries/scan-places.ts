import { indexLimits } from '../../replication/indexing/definition.ts';
import { varies, type Scan } from './plan.ts';
import type { Scalar } from './query.ts';
import { isId, type SortKey, type SortOrder } from './sort-order.ts';
import type { Model } from '../models/model.ts';
import { namedTypeOf } from '../models/field-types.ts';

/** A place in a scan's source: values of the fields that vary in it, and the ID if they are complete. */
export interface Place {
  readonly values: SortKey;
  readonly key?: string;
}

/**
 * Locates a cursor in a scan. `side` is 1 if the page lies after it, and -1 if before. Returns `all` or `none` if the
 * whole scan is on one side.
 */
export function placeOf(
  { sortedBy }: Scan,
  order: SortOrder,
  sortKey: SortKey,
  side: 1 | -1,
): Place | 'all' | 'none' {
  const values: (Scalar | null)[] = [];
  for (const [at, fixed] of sortedBy.slice(0, sortKey.length).entries()) {
    const value = sortKey[at] ?? null;
    if (at === order.fields.length - 1) return { values, key: String(value) };
    if (fixed === varies) {
      values.push(value);
      continue;
    }
    const lead = side * order.compareField(at, fixed, value);
    if (lead === 0) continue;
    if (values.length > 0) break;
    return lead > 0 ? 'all' : 'none';
  }
  return values.length > 0 ? { values } : 'all';
}

/**
 * Returns the sort key up to which a scan has delivered every record, once it has delivered the one with this key. An
 * index sorts by the start of a long value only, so the sort key is then cut to a part that it does sort by.
 */
export function frontierOf(
  { source, sortedBy }: Scan,
  order: SortOrder,
  key: SortKey,
  isReverse: boolean,
): SortKey {
  const sortKey = key.slice(0, sortedBy.length);
  if (source.kind !== 'index') return sortKey;
  let left: number = indexLimits.termBytes;
  // Folding can triple a value.
  for (const text of source.conditions.equal ?? []) left -= 3 * termBytesOf(text);
  for (const [at, value] of sortKey.entries()) {
    if (sortedBy[at] !== varies || at === key.length - 1) continue;
    const bytes = termBytesOf(JSON.stringify(value));
    if (bytes > left) {
      // A code point takes up to four bytes, and the string's tags take some too.
      const points = Math.floor(left / 4) - 2;
      // The first digits of a number are no bound for it.
      const isText = typeof value === 'string' && !order.fields[at]?.isDecimal;
      const start = isText && points > 0 ? [startOf(value, points, isReverse)] : [];
      return [...sortKey.slice(0, at), ...start];
    }
    left -= bytes;
  }
  return sortKey;
}

const shortTypes: ReadonlySet<string> = new Set(['Int', 'Float', 'Boolean', 'Date', 'DateTime']);

/** Reports whether a scan is of an index that cuts none of its terms, and so lists the records exactly in order. */
export function hasShortTerms(
  { shape }: Model,
  { source, sortedBy }: Scan,
  order: SortOrder,
): boolean {
  if (source.kind !== 'index') return false;
  const isShort = (name: string | undefined): boolean =>
    shape.fields.some(
      (field) => field.name === name && shortTypes.has(namedTypeOf(field.type).name),
    );
  return (
    3 * termBytesOf(source.conditions.equal?.join() ?? '') < indexLimits.termBytes / 2 &&
    order.fields.every(({ path }, at) => sortedBy[at] !== varies || isId(path) || isShort(path[0]))
  );
}

/** An upper bound. A large number is longer in a term than in JSON, by its exponent and tags. */
function termBytesOf(json: string): number {
  return Buffer.byteLength(json) + 8;
}

/** Returns a string that the scan passes before any value that shares the first code points of this one. */
function startOf(value: string, points: number, isReverse: boolean): string {
  const start = Array.from(value.slice(0, 2 * points))
    .slice(0, points)
    .join('');
  return isReverse ? `${start}\u{10ffff}\u{10ffff}` : start;
}
