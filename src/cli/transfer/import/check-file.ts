import type { Clock } from '../../../runtime/clock.ts';
import { FileError } from '../decode.ts';
import type { Notices } from '../notices.ts';
import { excerpt, type Row } from '../row.ts';
import { readKeys } from '../stored-keys.ts';
import { retryTransient } from '../transient-errors.ts';
import { splitIntoBatches } from './batches.ts';
import type { Destination } from './destination.ts';
import { DuplicateFinder, type Duplicates } from './duplicates.ts';
import { dependsOnStored, findMisfit, findRefusal } from './model-rows.ts';
import { Problems } from './problems.ts';
import type { Spool } from './spool.ts';
import { isStored, liveVersions, storedVersions } from './versions.ts';

export interface CheckOptions {
  readonly destination: Destination;
  /** If false, the last row with a key wins. */
  readonly rejectsDuplicates: boolean;
  readonly spool: Spool;
  readonly clock: Clock;
  readonly notices: Notices;
  readonly onProgress: (rows: number) => void;
}

export interface CheckedFile {
  readonly rows: number;
  readonly duplicates: Duplicates;
}

/** A row whose problems, if it has any, depend on what its key holds. */
interface Suspect extends Row {
  readonly misfits: readonly FileError[];
}

/** Reads the entire file, and throws an error that lists what the keyspace would refuse. Writes nothing. */
export async function checkFile(
  rows: AsyncIterable<Row>,
  options: CheckOptions,
): Promise<CheckedFile> {
  const { destination, spool, clock, onProgress } = options;
  const problems = new Problems();
  const finder = new DuplicateFinder(spool);
  let count = 0;
  let lastError: FileError | undefined;
  async function* suspects(): AsyncGenerator<Suspect, void, void> {
    try {
      for await (const row of rows) {
        finder.add(row.versions.length > 0 ? row : { key: '', line: row.line });
        if (++count % 1_000 === 0) onProgress(count);
        const suspect = checkRow(row, destination, { nowMs: clock.nowMs(), problems });
        if (suspect) yield suspect;
      }
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      lastError = error;
    }
  }
  for await (const batch of splitIntoBatches(suspects()))
    for (const problem of await checkAgainstStored(batch.rows, options)) problems.add(problem);
  const duplicates = finder.finish();
  reportDuplicates(duplicates, problems, options);
  // The reader cannot continue after an error in the file's structure, so that error is always shown.
  if (lastError) throw problems.toError(lastError.message, 'Nothing was written.');
  if (problems.count > 0) throw problems.toError('Nothing was written.');
  return { rows: count, duplicates };
}

function checkRow(
  row: Row,
  destination: Destination,
  { nowMs, problems }: { readonly nowMs: number; readonly problems: Problems },
): Suspect | undefined {
  const { shape } = destination;
  try {
    const versions = liveVersions(row, destination, nowMs);
    if (row.versions.length === 0) for (const problem of row.problems ?? []) problems.add(problem);
    if (!shape || versions.length === 0) return undefined;
    const misfits =
      row.problems ?? versions.flatMap(({ json }) => findMisfit(shape, row, json) ?? []);
    return misfits.length > 0 || dependsOnStored(shape) ? { ...row, misfits } : undefined;
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    problems.add(error);
    return undefined;
  }
}

/** A record from before a schema change may stay as it is, although it no longer fits. */
async function checkAgainstStored(
  rows: readonly Suspect[],
  { destination, clock }: CheckOptions,
): Promise<readonly FileError[]> {
  const keys = [...new Set(rows.map(({ key }) => key))];
  const entries = await retryTransient(clock, () => readKeys(keys, destination));
  const storedByKey = new Map(entries.map(({ key, current }) => [key, storedVersions(current)]));
  return rows.flatMap((row) => {
    const stored = storedByKey.get(row.key) ?? [];
    const versions = liveVersions(row, destination, clock.nowMs());
    if (isStored(versions, stored, destination)) return [];
    if (row.misfits.length > 0) return row.misfits;
    return versions.flatMap(({ json }) => findRefusal(destination, { row, json, stored }) ?? []);
  });
}

function reportDuplicates(
  { count, first }: Duplicates,
  problems: Problems,
  { rejectsDuplicates, notices }: CheckOptions,
): void {
  for (const { key, line, earlierLine } of first) {
    const finding = `key ${excerpt(key)} is also on line ${earlierLine}`;
    const advice = 'Pass --key A,B if several columns form the key';
    if (rejectsDuplicates) problems.add(new FileError(line, `${finding}. ${advice}`, '(key)'));
    else
      notices.notify('duplicate keys', line, `${finding}; the later row replaces it. ${advice}.`);
  }
  if (rejectsDuplicates) problems.addUnlisted(count - first.length);
  else notices.addUnprinted('duplicate keys', count - first.length);
}
