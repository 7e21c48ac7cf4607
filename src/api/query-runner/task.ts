import type { ImpliedFilters } from '../../data/queries/implied-filter.ts';
import { matchesBriefly, type Row } from '../../data/queries/matches.ts';
import type { PlanOptions } from '../../data/queries/plan.ts';
import type { Query } from '../../data/queries/query.ts';
import type { RulePlan } from '../../data/queries/rule-plan.ts';
import type { Entry } from '../../data/service/store.ts';
import { OpenScan } from './scan.ts';
import type { Stop } from './stops.ts';
import type { Batch } from './reads.ts';
import { toRow } from './rows.ts';
import { decodedBytes } from './decode-values.ts';
import type { Model } from '../../data/models/model.ts';
import { valueBytes } from '../../replication/coordinator/range/page-fill.ts';

export interface Planned extends RulePlan {
  readonly query: Pick<Query, 'filter' | 'order'>;
  readonly order: NonNullable<PlanOptions['order']>;
  readonly implied?: ImpliedFilters | undefined;
}

export interface Examined {
  readonly entry: Entry;
  readonly row: Row;
  /** The memory of the entry and the row. */
  readonly bytes: number;
  isMatch: boolean | undefined;
}

/** Records of a task, of which some may not have their `isMatch` yet. */
export interface Undecided {
  readonly task: Task;
  readonly records: readonly Examined[];
}

/** A planned query and the consumer of its matches. A consumer that returns a stop ends the reads of all tasks. */
export interface Task extends Planned {
  /** Set if the task needs only IDs. It is the part of a record that each one counts as. */
  readonly keyWeight?: number | undefined;
  /** Returns the scans to read next, or none if the task is finished. */
  next(): readonly OpenScan[];
  /** The size of a scan's first read. Default: a share of one call. */
  readonly firstSize?: number | undefined;
  /** Takes a match. Those of one scan arrive in its order. */
  add(record: Examined): Stop | undefined;
  /** Called after the matches of a batch, with its last record, which need not match. */
  endBatch?(scan: OpenScan, last: Examined | undefined): Stop | undefined;
  /** Reports whether a batch is the task's result as it is. It then goes to `takeWhole` without being examined. */
  isWholeResult?(scan: OpenScan, batch: Batch): boolean;
  takeWhole?(scan: OpenScan, batch: Batch): Stop | undefined;
  /** Reports whether the task has taken a record, which then need not be read again if it has changed. */
  has?(id: string): boolean;
  /**
   * Set if the task has a result even after a stop. Takes the matches that may have moved past the scans, which
   * otherwise go to `add`. Returns false if it cannot place them.
   */
  addLate?(records: readonly Examined[]): boolean;
}

/** Returns a task that reads all its scans to their end. A record that two of them list is passed twice. */
export function forEachMatch(
  planned: Planned,
  use: (row: Row, entry: Entry) => Stop | undefined,
): Task & { scans: readonly OpenScan[] } {
  const scans = planned.plan.scans.map((scan) => new OpenScan(scan));
  return {
    ...planned,
    scans,
    next: () => scans.filter(({ isDone }) => !isDone),
    add: ({ row, entry }) => use(row, entry),
  };
}

export function countOf(scans: readonly OpenScan[]): number {
  return scans.reduce((sum, { count }) => sum + count, 0);
}

/** Reports whether a record can move past the scans of a query. */
export function canMove({ plan }: Planned): boolean {
  return plan.hasCrossings === true || plan.scans.some(({ isStable }) => !isStable);
}

/** The approximate memory of an entry without its values. */
export const entryBytes = 600;

export function examine(
  { shape }: Model,
  { keyWeight, query }: Pick<Task, 'keyWeight' | 'query'>,
  entry: Entry,
): Examined {
  const row = keyWeight === undefined ? toRow(shape, entry) : { id: entry.key, values: {} };
  const bytes = entryBytes + 2 * valueBytes(entry.cell) + decodedBytes(row.values);
  const isMatch = keyWeight !== undefined || matchesBriefly(query.filter, row);
  return { entry, row, bytes, isMatch };
}
