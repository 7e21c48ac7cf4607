import { memoize } from '../../../../base/runtime/memoize.ts';
import { compareKeys } from '../../../placement/key-order.ts';
import type { Cell } from '../../../causality/cell.ts';
import { decodeCell } from '../../../causality/cell-codec.ts';
import type {
  Change,
  ChangedKey,
  ChangePosition,
  KeyRange,
  KeyFilter,
} from '../../change-source.ts';
import { ReplicaError } from '../../replica.ts';
import type { Row } from '../connection/connection.ts';

/** Log rows have the columns (seq, tenant, keyspace, key, siblings, context, outcomes, expired). */
export function parseChangedKey(row: Row): ChangedKey {
  return {
    tenant: requireText(row[1]),
    storageName: requireText(row[2]),
    key: requireText(row[3]),
  };
}

/** Returns the position after `row`, in the window from `before` to `until`. */
export function positionAfter(row: Row, before: ChangePosition, until: string): ChangePosition {
  const { incarnation, seen } = before;
  return { incarnation, seen, window: { until, seq: Number(row[0]) } };
}

export function parseCell([, , , , siblings, context, outcomes]: Row): Cell {
  return decodeCell({
    siblings: requireText(siblings),
    context: requireText(context),
    outcomes: requireText(outcomes),
  });
}

export function parseChange(row: Row, before: ChangePosition, until: string): Change {
  const expired = row[7];
  const change = {
    ...parseChangedKey(row),
    cell: parseCell(row),
    position: positionAfter(row, before, until),
  };
  // The column is null for a write, true for an expiry and false for a lock.
  if (expired === false) return { ...change, isLock: true };
  return expired === true ? { ...change, expired } : change;
}

export function withRemovedTerms(change: Change, column: unknown): Change {
  return typeof column === 'string' ? { ...change, removedTerms: column.split('\u0001') } : change;
}

export function rangeColumns(ranges: readonly KeyRange[]): unknown[] {
  const column = (name: keyof KeyRange): unknown[] => ranges.map((range) => range[name] ?? null);
  return [column('tenant'), column('storageName'), column('from'), column('to')];
}

/**
 * Returns the starts and ends of the ranges' union, in order. Each bound has its tenant and keyspace in front,
 * separated by U+0001, which no name contains.
 */
export const rangeBounds = memoize((ranges: readonly KeyRange[]): readonly string[] => {
  const spans = ranges.map(({ tenant, storageName, from, to }) => {
    const name = `${tenant}\u0001${storageName}`;
    const end = to === undefined ? `${name}\u0002` : `${name}\u0001${to}`;
    return { start: `${name}\u0001${from}`, end };
  });
  const bounds: string[] = [];
  for (const { start, end } of spans.sort((a, b) => compareKeys(a.start, b.start))) {
    const last = bounds.at(-1);
    if (compareKeys(start, end) >= 0) continue;
    if (last === undefined || compareKeys(last, start) < 0) bounds.push(start, end);
    else if (compareKeys(last, end) < 0) bounds[bounds.length - 1] = end;
  }
  return bounds;
});

export function keyFilterColumns({
  keyspaces,
  bloomFilter,
}: KeyFilter = emptyKeyFilter): unknown[] {
  const tenants = keyspaces.map(({ tenant }) => tenant);
  return [tenants, keyspaces.map(({ storageName }) => storageName), bloomFilter];
}

/** The filter has one byte, because `get_bit` fails on an empty value. */
const emptyKeyFilter: KeyFilter = { keyspaces: [], bloomFilter: new Uint8Array(1) };

export function requireText(value: unknown): string {
  if (typeof value !== 'string')
    throw new ReplicaError('REFUSED', 'malformed row in the change log', false);
  return value;
}
