import { FileError } from '../decode.ts';
import type { Batch } from './batches.ts';
import { CongestionWindow } from './congestion-window.ts';
import { Problems } from './problems.ts';
import { noCounts, storeBatch, type StoreContext, type Counts } from './store-batch.ts';

export interface Progress extends Counts {
  /** The number of leading rows that are all finished. `--skip` can resume from here. */
  readonly finishedRows: number;
}

/** The counts include the rows of a batch that failed. `error` is set if the import stopped because of one. */
export interface StoreResult extends Progress {
  readonly error: Error | undefined;
}

/**
 * Stores batches concurrently, limited by a congestion window. No two rows may have the same key. Only the batches in
 * flight are held in memory.
 */
export async function storeRows(
  batches: AsyncIterable<Batch>,
  target: Omit<StoreContext, 'onRejected'>,
  { isStopped, onProgress }: { isStopped: () => boolean; onProgress: (progress: Progress) => void },
): Promise<StoreResult> {
  const congestion = new CongestionWindow();
  const destination = { ...target, onRejected: () => congestion.onRejected() };
  /** A batch that failed stays here, so that `finishedRows` cannot pass it. */
  const unfinished = new Map<Batch, Promise<void>>();
  const errors: Error[] = [];
  let progress: Progress = { ...noCounts, finishedRows: 0 };
  let startedRows = 0;

  const store = async (batch: Batch): Promise<void> => {
    const startMs = target.clock.monotonicMs();
    const { counts, errors: failures } = await storeBatch(batch, destination);
    errors.push(...failures);
    if (failures.length === 0) unfinished.delete(batch);
    congestion.onSuccess(target.clock.monotonicMs() - startMs);
    progress = {
      written: progress.written + counts.written,
      kept: progress.kept + counts.kept,
      expired: progress.expired + counts.expired,
      conflicts: progress.conflicts + counts.conflicts,
      unknown: progress.unknown + counts.unknown,
      finishedRows: unfinished.keys().next().value?.startRow ?? startedRows,
    };
    onProgress(progress);
  };

  try {
    for await (const batch of batches) {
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

/** Lists the rows that the gateway refused. Other errors follow from those, or are all alike. */
function combine(errors: readonly Error[]): Error | undefined {
  const refusals = errors.filter((error) => error instanceof FileError);
  if (refusals.length === 0) return errors[0];
  const problems = new Problems();
  for (const refusal of refusals.toSorted((a, b) => a.line - b.line)) problems.add(refusal);
  return problems.toError();
}
