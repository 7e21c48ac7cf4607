import { refName } from '../../cell-ref.ts';
import { readMeterOf } from '../../read-meter.ts';
import {
  responseDropped,
  type BriefCell,
  type CellRef,
  type ReadOptions,
  type SharedCells,
  type StoredCell,
  type Trimming,
  largeCellBytes,
} from '../../replica.ts';
import { oldestEpoch } from '../../topology-fence.ts';
import type { Batcher } from '../batching/batcher.ts';
import { indexByPosition, type CallKind } from '../batching/call-kind.ts';
import {
  noSizeLimit,
  omittedCellDefaults,
  omittedCellsPerBatch,
  sizeLimitFor,
} from '../batching/result-size.ts';
import { readCells } from '../statements/statements.ts';
import { missingIdentityError } from './cell-calls.ts';
import { parseCells } from './rows.ts';

interface ReadCall extends Trimming {
  readonly refs: readonly CellRef[];
  /** The size from which a cell comes as its digest. */
  readonly digestFrom?: number;
  readonly shared: SharedCells | undefined;
  /** The index of each key in `shared`, if it is not its index in `refs`. */
  readonly indexes?: readonly number[];
}

/** A number is the size of a cell that was omitted. */
type Reply = readonly (BriefCell | number)[];

/** The keys of all calls are concatenated into one statement. */
function readKind(sizeLimit: (keys: number) => number): CallKind<ReadCall, Reply> {
  return {
    name: 'read',
    statement: readCells,
    writes: false,
    incarnationColumn: 2,
    mayRepeatKeys: true,
    keyOf: ({ refs: [first] }) => (first ? refName(first) : ''),
    epochOf: ({ refs }) => oldestEpoch(refs),
    sizeOf: ({ refs }) => refs.length,
    rowsOf: ({ refs }) => refs.length,
    cells: {
      count: ({ refs }) => refs.length,
      nameOf: ({ refs }, _replica, index) => refName(refs[index] as CellRef),
    },
    values: (calls) => {
      const columns: [string[], string[], string[], number[], boolean[]] = [[], [], [], [], []];
      for (const { refs, digestFrom = noSizeLimit, trims = false } of calls)
        for (const { tenant, storageName, key } of refs) {
          columns[0].push(tenant);
          columns[1].push(storageName);
          columns[2].push(key);
          columns[3].push(digestFrom);
          columns[4].push(trims);
        }
      return [...columns, sizeLimit(columns[0].length)];
    },
    replies: (rows, calls) => {
      const rowOf = indexByPosition(rows);
      let position = 0;
      return calls.map(({ refs, shared, indexes }) => {
        const texts = refs.map(() => rowOf[(position += 1)]?.[1]);
        return texts.includes(undefined)
          ? missingIdentityError()
          : parseCells(texts as (string | null)[], shared, indexes);
      });
    },
  };
}

const firstRead = readKind(sizeLimitFor);
/** It omits no cell. */
export const wholeRead: CallKind<ReadCall, Reply> = {
  ...readKind(() => noSizeLimit),
  ...omittedCellDefaults,
};

/** The cast is safe because a cell that could be omitted is large enough to come as a digest. */
export function readDigests(
  batcher: Batcher,
  refs: readonly CellRef[],
  { deadlineMs, shared, trims, omitsAll }: ReadOptions,
): Promise<readonly BriefCell[]> {
  const call = { refs, digestFrom: omitsAll ? 0 : largeCellBytes, shared, trims };
  return batcher.call(firstRead, call, deadlineMs) as Promise<readonly BriefCell[]>;
}

/** Reads the cells in one statement, and then those that it omitted. The request pays for those before they are sent. */
export function readInFull(
  batcher: Batcher,
  refs: readonly CellRef[],
  { deadlineMs, shared, trims }: ReadOptions,
): Promise<readonly StoredCell[]> {
  const batch = refs[0] && readMeterOf(refs[0].tenant)?.batch;
  return batcher
    .call(firstRead, { refs, shared, trims }, deadlineMs)
    .then((reply) =>
      reply.some((cell) => typeof cell === 'number')
        ? readOmitted(batcher, refs, reply, { deadlineMs, shared, trims, batch })
        : reply,
    ) as Promise<readonly StoredCell[]>;
}

async function readOmitted(
  batcher: Batcher,
  refs: readonly CellRef[],
  reply: Reply,
  {
    deadlineMs,
    shared,
    trims,
    batch,
  }: Pick<ReadCall, 'shared' | 'trims'> & { deadlineMs: number; batch: number | undefined },
): Promise<Reply> {
  const omitted = refs.flatMap((ref, index) => {
    const bytes = reply[index];
    if (typeof bytes !== 'number') return [];
    if (readMeterOf(ref.tenant)?.prepay(refName(ref), bytes, batch) === false)
      throw responseDropped();
    return index;
  });
  const cells = [...reply];
  const parts = Map.groupBy(omitted, (_, at) => Math.floor(at / omittedCellsPerBatch));
  const reads = [...parts.values()].map(async (indexes) => {
    const part = indexes.map((index) => refs[index] as CellRef);
    const call = { refs: part, shared, trims, indexes };
    const read = await batcher.call(wholeRead, call, deadlineMs, batch);
    indexes.forEach((index, at) => (cells[index] = read[at] as BriefCell));
  });
  await Promise.all(reads);
  return cells;
}

export function onlyReply<Reply>([first]: readonly Reply[]): Reply {
  if (!first) throw new Error('expected one reply to a call for one key or page; got none');
  return first;
}
