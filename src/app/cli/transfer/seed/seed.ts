/** Imports the sample records of `quorate dev --seed`, once per data directory. */
import { isSeeded, markSeeded } from '../../../local-cluster/data-directory.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient } from '../../data/data-client.ts';
import { createReader, requireLatest } from '../../indexes/index-client.ts';
import { formatCount, formatQuantity } from '../../output/progress.ts';
import { resolveDestination } from '../import/destination.ts';
import { fetchModels, type ListedModel } from '../model-shape.ts';
import { retryTransient } from '../transient-errors.ts';
import { SeedFile } from './seed-file.ts';
import { SeedTable } from './seed-table.ts';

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
    const { tables, total } = await openTables(file, url, { ...ctx, env: {} });
    const problems: string[] = [];
    for (const table of tables) problems.push(...(await table.check()));
    if (problems.length > 0)
      throw new Error(
        [...problems, `Nothing was imported. Fix ${path}, and start again.`].join('\n'),
      );
    let written = 0;
    try {
      for (const table of tables) written += await table.store(isStopped);
    } catch (error) {
      const advice = `Stopped importing ${path}. The next start imports the missing records.`;
      throw new Error(`${(error as Error).message}\n${advice}`, { cause: error });
    }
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

/** Returns a table for each model that has records, in the order in which to write them. */
async function openTables(
  file: SeedFile,
  url: string,
  ctx: CliContext,
): Promise<{ readonly tables: readonly SeedTable[]; readonly total: number }> {
  const client = createDataClient({ url }, ctx);
  const read = createReader({ url }, ctx);
  const models = await retryTransient(ctx.clock, () => fetchModels(client));
  const nameOf = ({ declaredAs, shape }: ListedModel): string => declaredAs ?? shape.name;
  const shapes = new Map(models.map((model) => [nameOf(model), model.shape]));
  const byName = new Map(Object.entries(file.recordsOf(shapes)));
  const tables: SeedTable[] = [];
  let total = 0;
  for (const keyspace of parentsFirst(models)) {
    // A renamed model is listed under its former names too, and last under its current one.
    const names = models.filter(({ shape }) => shape.name === keyspace).map(nameOf);
    const records = names.flatMap((name) => byName.get(name) ?? []);
    if (records.length === 0) continue;
    const model = names.at(-1) ?? keyspace;
    const destination = await retryTransient(ctx.clock, () => resolveDestination(client, model));
    const indexes = await requireLatest(read, keyspace);
    tables.push(new SeedTable({ file, model, records, destination, indexes, ctx }));
    total += records.length;
  }
  return { tables, total };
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
