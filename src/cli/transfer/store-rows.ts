import { batchesOf, type Batch } from './batches.ts';
import { Pace } from './pace.ts';
import { excerpt, type Row } from './row.ts';
import { storeBatch, type StoreContext, type Stored } from './store-batch.ts';

/** How far an import is. */
export interface Progress extends Stored {
  /** Rows that a later row of the same key has replaced. */
  readonly replaced: number;
  /** All rows of the file up to here are stored. */
  readonly through: number;
}

const noProgress: Progress = {
  written: 0,
  kept: 0,
  expired: 0,
  conflicts: 0,
  replaced: 0,
  through: 0,
};

/**
 * Stores rows with as many batches under way as the gateway takes. Two batches with the same key go one after the
 * other, so that the last row of a key stands. Whatever the file's length, no more is held than what is under way.
 */
export async function storeRows(
  rows: AsyncIterable<Row>,
  to: Omit<StoreContext, 'onRefused'>,
  { isStopped, onProgress }: { isStopped: () => boolean; onProgress: (progress: Progress) => void },
): Promise<Progress> {
  const pace = new Pace();
  const destination = { ...to, onRefused: () => pace.refused() };
  const running = new Map<Batch, Promise<void>>();
  let failure: { readonly error: unknown } | undefined;
  let progress = noProgress;
  let begun = 0;

  const tell = (stored: Stored): void => {
    const first = running.keys().next().value;
    progress = {
      written: progress.written + stored.written,
      kept: progress.kept + stored.kept,
      expired: progress.expired + stored.expired,
      conflicts: progress.conflicts + stored.conflicts,
      replaced: progress.replaced,
      through: first?.before ?? begun,
    };
    onProgress(progress);
  };
  const begin = (batch: Batch): void => {
    const begunMs = to.clock.monotonicMs();
    const storing = storeBatch(batch, destination).then(
      (stored) => {
        running.delete(batch);
        pace.taken(to.clock.monotonicMs() - begunMs);
        tell(stored);
      },
      (error: unknown) => {
        failure ??= { error }; // it stays among those under way: what comes after it is not all stored
      },
    );
    running.set(batch, storing);
    begun = batch.until;
  };
  const onReplaced = (earlier: Row, { line, key }: Row): void => {
    to.notify(
      'duplicate keys',
      line,
      `key ${excerpt(key)} is also on line ${earlier.line}; the later row replaces it.`,
    );
    progress = { ...progress, replaced: progress.replaced + 1 };
  };

  try {
    for await (const batch of batchesOf(until(isStopped, rows), onReplaced)) {
      while (!failure && (running.size >= pace.allowed || sharesKey(batch, running.keys())))
        await Promise.race(running.values());
      if (failure) break;
      begin(batch);
    }
  } finally {
    // After a fault in the file too, so that the reported progress is final.
    await Promise.all(running.values());
  }
  if (failure) throw failure.error;
  return progress;
}

async function* until(
  isStopped: () => boolean,
  rows: AsyncIterable<Row>,
): AsyncGenerator<Row, void, void> {
  for await (const row of rows) {
    if (isStopped()) return;
    yield row;
  }
}

function sharesKey({ rows }: Batch, others: Iterable<Batch>): boolean {
  for (const other of others) for (const key of rows.keys()) if (other.rows.has(key)) return true;
  return false;
}
