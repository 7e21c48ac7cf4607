import type { RecordShape } from '../../../../data/models/model.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { FileError } from '../decode.ts';
import type { Notices } from '../notices.ts';
import { excerpt, type Row } from '../row.ts';
import { readKeys } from '../stored-keys.ts';
import { retryTransient } from '../transient-errors.ts';
import { withKeptFields } from './absent-fields.ts';
import { splitIntoBatches } from './batches.ts';
import type { DeletedParents } from './deleted-parents.ts';
import type { Destination } from './destination.ts';
import { DuplicateFinder, type Duplicates } from './duplicates.ts';
import { dependsOnStored, findMisfit, findRefusal } from './model-rows.ts';
import { Problems } from './problems.ts';
import type { Spool } from './spool.ts';
import { isStored, liveVersions, storedVersions, type Version } from './versions.ts';

export interface CheckOptions {
  readonly destination: Destination;
  /** If false, the last row with a key wins. */
  readonly rejectsDuplicates: boolean;
  /** Undefined if no row needs its parents checked. */
  readonly parents: DeletedParents | undefined;
  readonly spool: Spool;
  readonly clock: Clock;
  readonly notices: Notices;
  readonly onProgress: (rows: number) => void;
}

export interface CheckedFile {
  readonly rows: number;
  readonly duplicates: Duplicates;
}

/** Reads the entire file, and throws an error that lists what the keyspace would refuse. Writes nothing. */
export async function checkFile(
  rows: AsyncIterable<Row>,
  options: CheckOptions,
): Promise<CheckedFile> {
  const { spool, onProgress } = options;
  const problems = new Problems();
  const finder = new DuplicateFinder(spool);
  let count = 0;
  let lastError: FileError | undefined;
  /** Yields the rows whose problems, if they have any, depend on what is stored. */
  async function* suspects(): AsyncGenerator<Row, void, void> {
    try {
      for await (const row of rows) {
        finder.add(row.versions.length > 0 ? row : { key: '', line: row.line });
        if (++count % 1_000 === 0) onProgress(count);
        if (checkRow(row, problems, options)) yield row;
      }
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      lastError = error;
    }
  }
  for await (const batch of splitIntoBatches(suspects()))
    await checkAgainstStored(batch.rows, problems, options);
  const duplicates = finder.finish();
  reportDuplicates(duplicates, problems, options);
  // The reader cannot continue after an error in the file's structure, so that error is always shown.
  if (lastError) throw problems.toError(lastError.message, 'Nothing was written.');
  if (problems.count > 0) throw problems.toError('Nothing was written.');
  return { rows: count, duplicates };
}

/** Adds the problems that a row has whatever its key holds. Returns true if it can have others. */
function checkRow(row: Row, problems: Problems, options: CheckOptions): boolean {
  const { destination, parents, clock } = options;
  const { shape } = destination;
  return (
    problems.attempt(() => {
      const versions = liveVersions(row, destination, clock.nowMs());
      if (row.versions.length === 0)
        for (const problem of row.problems ?? []) problems.add(problem);
      if (!shape || versions.length === 0) return false;
      if (row.keptFields || parents || dependsOnStored(shape)) return true;
      return findMisfits(shape, row, versions).length > 0;
    }) ?? false
  );
}

function findMisfits(
  shape: RecordShape,
  row: Row,
  versions: readonly Version[],
): readonly FileError[] {
  return row.problems ?? versions.flatMap(({ json }) => findMisfit(shape, row, json) ?? []);
}

/** A record from before a schema change may stay as it is, although it no longer fits. */
async function checkAgainstStored(
  rows: readonly Row[],
  problems: Problems,
  { destination, parents, clock }: CheckOptions,
): Promise<void> {
  const { shape } = destination;
  const keys = [...new Set(rows.map(({ key }) => key))];
  const entries = await retryTransient(clock, () => readKeys(keys, destination));
  const storedByKey = new Map(entries.map(({ key, current }) => [key, storedVersions(current)]));
  const toWrite: Row[] = [];
  for (const given of rows)
    problems.attempt(() => {
      const stored = storedByKey.get(given.key) ?? [];
      const row = withKeptFields(given, stored, shape);
      const versions = liveVersions(row, destination, clock.nowMs());
      if (!shape || isStored(versions, stored, destination)) return;
      const misfits = findMisfits(shape, row, versions);
      const found =
        misfits.length > 0
          ? misfits
          : versions.flatMap(({ json }) => findRefusal(destination, { row, json, stored }) ?? []);
      for (const problem of found) problems.add(problem);
      if (found.length === 0) toWrite.push({ ...row, versions: versions.map(({ json }) => json) });
    });
  for (const problem of (await parents?.check(toWrite)) ?? []) problems.add(problem);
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
