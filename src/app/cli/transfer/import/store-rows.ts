import { FileError } from '../decode.ts';
import type { Row } from '../row.ts';
import { idOf } from '../write/change.ts';
import { SpooledMap } from '../write/spooled-list.ts';
import { withoutReferences } from '../write/parents.ts';
import type { Group, WriteOrder } from '../write/write-order.ts';
import { splitIntoBatches, type Batch } from './batches.ts';
import type { CheckedTable } from './check-file.ts';
import type { Spool } from './spool.ts';
import { CongestionWindow } from './congestion-window.ts';
import { Problems } from './problems.ts';
import {
  noCounts,
  storeBatch,
  type StoreContext,
  type Counts,
  type PlacedRow,
} from './store-batch.ts';

export interface Progress extends Counts {
  /** The number of leading rows that are all finished. `--skip` can resume from here. */
  readonly finishedRows: number;
}

/** The counts include the rows of a batch that failed. `error` is set if the import stopped because of one. */
export interface StoreResult extends Progress {
  readonly error: Error | undefined;
}

export interface StoreOptions extends Omit<StoreContext, 'onRejected' | 'isAtomic'> {
  readonly spool: Spool;
  readonly isStopped: () => boolean;
  readonly onProgress?: (progress: Progress) => void;
}

interface OrderedBatch extends Batch<PlacedRow> {
  readonly overrides?: Partial<StoreContext>;
  /** Set for the rows of a cycle that is written twice. See `Group.cleared`. */
  readonly pass?: 'first' | 'second';
}

/** Stores batches concurrently, limited by a congestion window. Only the batches in flight are held in memory. */
export async function storeRows(
  tables: readonly CheckedTable[],
  order: WriteOrder,
  options: StoreOptions,
): Promise<StoreResult> {
  const { clock, spool, isStopped, onProgress } = options;
  const congestion = new CongestionWindow();
  const context = { ...options, onRejected: () => congestion.onRejected() };
  /** A batch that failed stays here, so that `finishedRows` cannot pass it. */
  const unfinished = new Map<Batch, Promise<void>>();
  const errors: Error[] = [];
  let progress: Progress = { ...noCounts, finishedRows: 0 };
  let startedRows = 0;

  const store = async (batch: OrderedBatch): Promise<void> => {
    const startMs = clock.monotonicMs();
    const { counts: own, errors: failures } = await storeBatch(batch.rows, {
      ...context,
      ...batch.overrides,
    });
    const counts = countsOfPass(own, batch);
    errors.push(...failures);
    if (failures.length === 0) unfinished.delete(batch);
    congestion.onSuccess(clock.monotonicMs() - startMs);
    progress = {
      written: progress.written + counts.written,
      kept: progress.kept + counts.kept,
      expired: progress.expired + counts.expired,
      conflicts: progress.conflicts + counts.conflicts,
      unknown: progress.unknown + counts.unknown,
      finishedRows: unfinished.keys().next().value?.startRow ?? startedRows,
    };
    onProgress?.(progress);
  };

  try {
    for await (const batch of orderedBatches(tables, order, spool)) {
      while (errors.length === 0 && unfinished.size >= (batch.waits ? 1 : congestion.size))
        await Promise.race(unfinished.values());
      if (errors.length > 0 || isStopped()) break;
      unfinished.set(batch, store(batch));
      startedRows = batch.endRow;
    }
  } catch (error) {
    errors.push(error as Error);
  }
  await Promise.all(unfinished.values());
  return { ...progress, error: combine(errors) };
}

/** A row that is written twice counts once, and as unknown in between. */
function countsOfPass(counts: Counts, { pass }: OrderedBatch): Counts {
  const { written, kept, expired, conflicts, unknown } = counts;
  const settled = written + kept + expired + conflicts;
  if (pass === 'first') return { ...noCounts, unknown: unknown + settled };
  return pass ? { ...counts, written: written + kept, kept: 0, unknown: -settled } : counts;
}

/** Yields the rows that need no other as they are read, and then the others step by step. */
async function* orderedBatches(
  tables: readonly CheckedTable[],
  { needs, steps }: WriteOrder,
  spool: Spool,
): AsyncGenerator<OrderedBatch, void, void> {
  const spooled = new SpooledMap<Row>(spool);
  /** The parts of a waiting row that many rows share. */
  const shared = new Map<string, Pick<PlacedRow, 'destination' | 'keptFields'>>();
  /** `--skip` must not pass a row that waits. */
  let firstWaiting = Infinity;
  for (const { destination, rows, duplicates } of tables) {
    const isLeftOut = (index: number, row: Row): boolean => {
      if (duplicates.isSuperseded(index)) return true;
      const id = idOf({ keyspace: destination.keyspace, key: row.key });
      if (!needs.has(id)) return false;
      const { keptFields, ...own } = row;
      spooled.set(id, { ...own, namedFields: [] });
      shared.set(id, { destination, ...(keptFields && { keptFields }) });
      firstWaiting = Math.min(firstWaiting, index);
      return true;
    };
    for await (const batch of splitIntoBatches(rows(), isLeftOut, undefined, destination.shape))
      yield {
        rows: batch.rows.map((row) => ({ ...row, destination })),
        startRow: Math.min(batch.startRow, firstWaiting),
        endRow: Math.min(batch.endRow, firstWaiting),
        waits: batch.startRow === 0,
      };
  }
  const rowsOf = (ids: readonly string[]): Iterable<PlacedRow> =>
    ids
      .values()
      .flatMap((id) =>
        spooled.getAll([id]).map((row) => ({ ...row, ...shared.get(id) }) as PlacedRow),
      );
  const position = { startRow: firstWaiting, endRow: firstWaiting };
  for (const step of steps) {
    let isFirst = true;
    for await (const batch of batchesOfStep(step, needs, rowsOf)) {
      yield { ...batch, ...position, waits: isFirst || batch.waits };
      isFirst = false;
    }
  }
}

async function* batchesOfStep(
  step: readonly Group[],
  needs: WriteOrder['needs'],
  rowsOf: (ids: readonly string[]) => Iterable<PlacedRow>,
): AsyncGenerator<Omit<OrderedBatch, 'startRow' | 'endRow'>, void, void> {
  const {
    atomic = [],
    single = [],
    cycle = [],
    twice = [],
  } = Object.groupBy(step, ({ ids, isAtomic, cleared }) => {
    if (isAtomic) return 'atomic';
    if (cleared) return 'twice';
    return ids.length > 1 ? 'cycle' : 'single';
  });
  const idOfRow = ({ destination: { keyspace }, key }: PlacedRow) => idOf({ keyspace, key });
  const isOrdered = (row: PlacedRow): boolean =>
    !needs.get(idOfRow(row))?.every(({ isDeferrable, clearable }) => isDeferrable ?? clearable);
  const batchesOf = (
    groups: readonly Group[],
    { isCycle = false, map = (row: PlacedRow) => row } = {},
  ) => {
    const ids = groups.flatMap((group) => group.ids);
    const [first] = rowsOf(ids);
    const mustWait = (row: PlacedRow, previous: PlacedRow): boolean =>
      row.destination !== previous.destination || (isCycle && isOrdered(row));
    const rows = Iterator.from(rowsOf(ids)).map(map);
    return splitIntoBatches(rows, undefined, mustWait, first?.destination.shape);
  };
  const cleared = new Map(twice.flatMap((group) => [...(group.cleared ?? [])]));
  const clear = (row: PlacedRow): PlacedRow => {
    const fields = cleared.get(idOfRow(row));
    return fields
      ? { ...row, versions: row.versions.map((json) => withoutReferences(json, fields)) }
      : row;
  };
  const overrides = { allowsOrphans: true };
  for (const { ids } of atomic)
    yield { rows: [...rowsOf(ids)], waits: false, overrides: { isAtomic: true } };
  yield* batchesOf(single);
  for await (const batch of batchesOf(cycle, { isCycle: true })) yield { ...batch, overrides };
  for await (const batch of batchesOf(twice, { isCycle: true, map: clear }))
    yield { ...batch, overrides, pass: 'first', waits: true };
  for await (const batch of batchesOf(twice)) yield { ...batch, pass: 'second', waits: true };
}

/** Lists the rows that the gateway refused. Other errors follow from those, or are all alike. */
function combine(errors: readonly Error[]): Error | undefined {
  const refusals = errors.filter((error) => error instanceof FileError);
  if (refusals.length === 0) return errors[0];
  const problems = new Problems();
  for (const refusal of refusals.toSorted((a, b) => a.line - b.line)) problems.add(refusal);
  return problems.toError();
}
