/** Imports the sample records of `quorate dev --seed`, once per data directory. */
import { Readable } from 'node:stream';
import { replaceMarked, textOf, type Phrase } from '../../../../base/errors.ts';
import { isSeeded, markSeeded } from '../../../local-cluster/data-directory.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient } from '../../data/data-client.ts';
import { formatCount, formatQuantity } from '../../output/progress.ts';
import { FileError } from '../decode.ts';
import { checkRows, orderRows, type CheckOptions, type Table } from '../import/check-file.ts';
import { cacheDestinations, resolveDestination } from '../import/destination.ts';
import { ProblemsError } from '../import/problems.ts';
import { Spool } from '../import/spool.ts';
import { storeRows } from '../import/store-rows.ts';
import { fetchModels, type ListedModel } from '../model-shape.ts';
import { Notices } from '../notices.ts';
import { createRowReader } from '../row-reader.ts';
import { withoutOptionAdvice, type Row } from '../row.ts';
import { retryTransient } from '../transient-errors.ts';
import { ColumnFormats } from '../typed/column-formats.ts';
import { generatesIds, RowIds } from '../typed/row-ids.ts';
import { idOf } from '../write/change.ts';
import { findWritten } from '../write/parents.ts';
import { SeedFile, type SeedRecord } from './seed-file.ts';

/** `model` is the name in the schema file. */
type ModelRecord = SeedRecord & { readonly model: string };

/** Imports into the anonymous tenant of the gateway at `url`. Rejects if the file does not fit its models. */
export type Seed = (url: string, isStopped: () => boolean) => Promise<void>;

/** Reads the file immediately, so that a syntax error is reported before the databases start. */
export function prepareSeed(path: string, directory: string, ctx: CliContext): Seed {
  const startOver = `To start over, stop Quorate and delete ${directory}, which deletes all data.`;
  if (isSeeded(directory))
    return () => {
      ctx.print(`Skipped ${path}: the data is already seeded. ${startOver}\n`);
      return Promise.resolve();
    };
  const file = new SeedFile(path);
  return async (url, isStopped) => {
    // The variables for other commands, such as QUORATE_API_KEY, may belong to another cluster.
    const { written, total } = await importRecords(
      file,
      { path, url, isStopped },
      { ...ctx, env: {} },
    );
    if (isStopped()) {
      ctx.print(`Stopped importing ${path}. The next start finishes it.\n`);
      return;
    }
    markSeeded(directory);
    const kept =
      written < total ? `, and skipped ${formatCount(total - written)} written earlier` : '';
    ctx.print(
      `Imported ${formatQuantity(written, 'record')} from ${path}${kept}. Later starts do not import it again. ${startOver}\n`,
    );
  };
}

async function importRecords(
  file: SeedFile,
  { path, url, isStopped }: { path: string; url: string; isStopped: () => boolean },
  ctx: CliContext,
): Promise<{ readonly written: number; readonly total: number }> {
  const { clock, random, printErr } = ctx;
  const client = createDataClient({ url }, ctx);
  const records = listRecords(file, await retryTransient(clock, () => fetchModels(client)));
  const describe = (line: number, problem: Phrase): string => {
    const { model = '', id = '', offset = 0 } = records[line - 1] ?? {};
    // A seed has fields instead of columns.
    const text = textOf(replaceMarked(withoutOptionAdvice(problem), 'name', () => 'field'));
    return file.describe({ offset, message: `${model}${id && ` ${id}`}: ${text}` });
  };
  const notices = new Notices(printErr, describe);
  const options = {
    command: 'seed' as const,
    destinationOf: cacheDestinations(clock, (name) => resolveDestination(client, name)),
    allowsOrphans: false,
    rejectsDuplicates: true,
    spool: new Spool(),
    clock,
    notices,
    warn: (message: string) => printErr(`Warning: ${message}\n`),
  };
  let advice = `Nothing was imported. Fix ${path}, and start again.`;
  try {
    const tables: Table[] = [];
    for (const model of new Set(records.map((record) => record.model)))
      tables.push(await readTable(records, model, options));
    const checked = await checkRows(tables, options);
    const order = await orderRows(checked, options);
    advice = `Stopped importing ${path}. The next start imports the missing records.`;
    const { notify } = notices;
    const { written, error } = await storeRows(checked, order, {
      ...options,
      random,
      notify,
      isStopped,
      clearsExpiry: false,
    });
    if (error) throw error;
    return { written, total: records.length };
  } catch (error) {
    throw new Error([...explain(error as Error, describe), advice].join('\n'), { cause: error });
  } finally {
    notices.printTotals();
    options.spool.close();
  }
}

function explain(
  error: Error,
  describe: (line: number, problem: Phrase) => string,
): readonly string[] {
  if (error instanceof FileError) return [describe(error.line, error.markedProblem)];
  if (!(error instanceof ProblemsError)) return [error.message];
  const more = error.unlisted > 0 ? [`And ${formatQuantity(error.unlisted, 'more problem')}.`] : [];
  return [...error.listed.flatMap((problem) => explain(problem, describe)), ...more];
}

function listRecords(file: SeedFile, models: readonly ListedModel[]): readonly ModelRecord[] {
  const nameOf = ({ declaredAs, shape }: ListedModel): string => declaredAs ?? shape.name;
  const shapes = new Map(models.map((model) => [nameOf(model), model.shape]));
  const byName = new Map(Object.entries(file.recordsOf(shapes)));
  return parentsFirst(models).flatMap((keyspace) => {
    // A renamed model is listed under its former names too, and last under its current one.
    const names = models.filter(({ shape }) => shape.name === keyspace).map(nameOf);
    const model = names.at(-1) ?? keyspace;
    return names.flatMap((name) => byName.get(name) ?? []).map((record) => ({ ...record, model }));
  });
}

/**
 * Reads one model's records as JSON Lines, so that a row's line is its position among all records. It leaves out those
 * that exist or were deleted, so that a seed never undoes a later change.
 */
async function readTable(
  records: readonly ModelRecord[],
  model: string,
  options: CheckOptions,
): Promise<Table> {
  const destination = await options.destinationOf(model);
  const { keyspace, shape } = destination;
  const text = Buffer.from(
    records.map((record) => (record.model === model ? record.json : '')).join('\n'),
  );
  const flags = { format: 'json', ...(shape && !generatesIds(shape) && { key: 'id' }) };
  const formats = new ColumnFormats();
  const read = async (notices?: Notices): Promise<readonly Row[]> => {
    const reader = createRowReader(flags, new RowIds(), formats);
    const all: Row[] = [];
    for await (const row of reader(Readable.from([text]), notices?.notify, shape)) all.push(row);
    return all;
  };
  const first = await read(options.notices);
  const rows = formats.hasChanged ? await read() : first;
  const written = await findWritten(
    rows.map(({ key }) => ({ keyspace, key })),
    options,
  );
  const unwritten = rows.filter(
    ({ key, problems }) => problems ?? !written.has(idOf({ keyspace, key })),
  );
  return { destination, rows: () => Readable.from(unwritten) };
}

/** Orders the keyspaces so that each follows those that it belongs to. A cycle is cut where it closes. */
function parentsFirst(models: readonly ListedModel[]): readonly string[] {
  const byKeyspace = new Map(models.map((model) => [model.shape.name, model]));
  const visited = new Set<string>();
  const visit = (keyspace: string): readonly string[] => {
    if (visited.has(keyspace)) return [];
    visited.add(keyspace);
    const parents = byKeyspace.get(keyspace)?.relations.filter(({ kind }) => kind === 'belongsTo');
    return [...(parents ?? []).flatMap(({ model }) => visit(model)), keyspace];
  };
  return [...byKeyspace.keys()].flatMap(visit);
}
