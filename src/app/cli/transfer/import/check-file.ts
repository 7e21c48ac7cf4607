import { FileError } from '../decode.ts';
import { hasPrivateFields } from '../model-shape.ts';
import type { Notices } from '../notices.ts';
import { excerpt, type Row } from '../row.ts';
import { readStates } from '../stored-keys.ts';
import { idOf, type Change, type CheckContext } from '../write/change.ts';
import { SpooledList } from '../write/spooled-list.ts';
import { orderWrites, type WriteOrder } from '../write/write-order.ts';
import { withKeptFields } from './absent-fields.ts';
import { splitIntoBatches } from './batches.ts';
import type { Destination } from './destination.ts';
import { DuplicateFinder, type Duplicates } from './duplicates.ts';
import { findMisfit, findValueProblem } from './model-rows.ts';
import { everyRow, Problems } from './problems.ts';
import { isStored, liveVersions, storedVersions } from './versions.ts';

/** The rows of one keyspace. An import has one table, and a seed has one for each model. */
export interface Table {
  readonly destination: Destination;
  /** Starts another pass. */
  readonly rows: () => AsyncIterable<Row>;
}

export interface CheckOptions extends CheckContext {
  /** If false, the last row with a key wins. */
  readonly rejectsDuplicates: boolean;
  readonly notices: Notices;
  readonly onProgress?: (rows: number) => void;
}

export interface CheckedTable extends Table {
  readonly count: number;
  readonly duplicates: Duplicates;
  /** The rows that differ from their keys, if the keyspace has unique values or parents. */
  readonly changes: SpooledList<Change & { readonly index: number }>;
}

/** Reads all rows, and throws an error that lists those that the keyspaces would refuse on their own. Writes nothing. */
export async function checkRows(
  tables: readonly Table[],
  options: CheckOptions,
): Promise<readonly CheckedTable[]> {
  const problems = new Problems();
  const checked: CheckedTable[] = [];
  for (const table of tables) checked.push(await checkTable(table, problems, options));
  if (problems.count > 0) throw problems.toError('Nothing was written.');
  return checked;
}

/** Returns the order of the writes. Throws an error that lists the rows that lack a parent or repeat a unique value. */
export async function orderRows(
  tables: readonly CheckedTable[],
  options: CheckOptions,
): Promise<WriteOrder> {
  const changes = {
    *[Symbol.iterator]() {
      for (const table of tables)
        for (const change of table.changes)
          if (!table.duplicates.isSuperseded(change.index)) yield change;
    },
  };
  const order = await orderWrites(changes, options);
  const problems = new Problems();
  for (const { line = 0, ...change } of order.needs.size > 0 ? changes : [])
    for (const need of order.needs.get(idOf(change)) ?? []) {
      const { isUnmet, isOptional, isAtRisk, problem, subject } = need;
      if (isUnmet && !isOptional) problems.add(new FileError(line, problem, subject));
      else if (isUnmet && (isAtRisk || !options.allowsOrphans))
        options.notices.notify('missing parents', line, problem);
    }
  if (problems.count > 0) throw problems.toError('Nothing was written.');
  return order;
}

async function checkTable(
  table: Table,
  problems: Problems,
  options: CheckOptions,
): Promise<CheckedTable> {
  const { destination } = table;
  const { keyspace, uniqueIndexes, links } = destination;
  const { spool, command, onProgress } = options;
  const finder = new DuplicateFinder(spool);
  const changes: CheckedTable['changes'] = new SpooledList(spool);
  const isRelated =
    command === 'seed' ||
    uniqueIndexes.length > 0 ||
    links.some((link) => link.mustExist || link.action);
  let count = 0;
  let lastError: FileError | undefined;
  /** Yields the rows whose problems, if they have any, depend on what is stored. */
  async function* suspects(): AsyncGenerator<Row & { readonly index: number }, void, void> {
    try {
      for await (const row of table.rows()) {
        finder.add(row.versions.length > 0 ? row : { key: '', line: row.line });
        if (++count % 1_000 === 0) onProgress?.(count);
        if (row.versions.length === 0)
          for (const problem of row.problems ?? []) problems.add(problem);
        const live = problems.attempt(() => liveVersions(row, destination, options.clock.nowMs()));
        if (live?.length && (isRelated || dependsOnStored(row, live, destination)))
          yield { ...row, index: count - 1 };
      }
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      lastError = error;
    }
  }
  for await (const { rows } of splitIntoBatches(suspects())) {
    const stateOf = await readStates(
      rows.map(({ key }) => key),
      destination,
      options,
    );
    for (const given of rows)
      problems.attempt(() => {
        const { key, line, index } = given;
        const stored = storedVersions(stateOf(key));
        if (stored.length > 0 && hidesFields(destination))
          throw new FileError(
            line,
            `record ${excerpt(key)} exists, and a user cannot replace one that has fields with READ rules. Use an API key`,
            everyRow,
          );
        const row = withKeptFields(given, stored, destination.shape);
        const versions = liveVersions(row, destination, options.clock.nowMs());
        // A record from before a schema change may stay as it is, although it no longer fits.
        if (versions.length === 0 || isStored(versions, stored, destination)) return;
        const found =
          row.problems ??
          versions.flatMap(
            ({ json }) => findValueProblem(destination, { row, json, stored }) ?? [],
          );
        for (const problem of found) problems.add(problem);
        if (isRelated) changes.push({ keyspace, key, line, index, versions, stored });
      });
  }
  const duplicates = finder.finish();
  reportDuplicates(duplicates, destination, problems, options);
  // The reader cannot continue after an error in the file's structure, so that error is always shown.
  if (lastError)
    throw Object.assign(problems.toError(lastError.message, 'Nothing was written.'), {
      isComplete: false,
    });
  return { ...table, count, duplicates, changes };
}

/** A hidden value reads as null, so a row cannot be compared with its record. */
function hidesFields({ shape, isUser }: Destination): boolean {
  return isUser && hasPrivateFields(shape);
}

function dependsOnStored(
  row: Row,
  versions: Change['versions'],
  destination: Destination,
): boolean {
  const { shape } = destination;
  if (!shape) return false;
  if (hidesFields(destination) || (destination.isUser && shape.isGenerated)) return true;
  if (row.keptFields || row.problems || shape.fields.some(({ isImmutable }) => isImmutable))
    return true;
  return versions.some(({ json }) => findMisfit(shape, row, json));
}

function reportDuplicates(
  { count, first }: Duplicates,
  { shape }: Destination,
  problems: Problems,
  { command, rejectsDuplicates, notices }: CheckOptions,
): void {
  for (const { key, line, earlierLine } of first) {
    const finding = `key ${excerpt(key)} is also on line ${earlierLine}`;
    const advice = shape?.derivedFrom
      ? 'Both rows have the same values in the fields of @generated(from:)'
      : 'Pass --key A,B if several columns form the key';
    const problem =
      command === 'seed' ? 'an earlier record has the same "id"' : `${finding}. ${advice}`;
    if (rejectsDuplicates) problems.add(new FileError(line, problem, '(key)'));
    else
      notices.notify('duplicate keys', line, `${finding}; the later row replaces it. ${advice}.`);
  }
  if (rejectsDuplicates) problems.addUnlisted(count - first.length);
  else notices.addUnprinted('duplicate keys', count - first.length);
}
