import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from '../comparison/options.ts';
import { compare, type Case } from '../comparison/rounds.ts';
import type { Running } from '../harness/contender.ts';
import { findTodos } from '../peers/mercurius.ts';
import { peerOnPostgres } from '../peers/on-postgres.ts';
import { startGateway } from '../rules/application.ts';
import { createTasks, page, pageQuery, pageSize, todosSql } from './tasks.ts';

/** Compares `find` with `range` and with a plain SQL query, at two sizes. Each size has databases of its own. */
export async function compareReads(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const cases: Case[] = [];
  for (const keys of [options.keys, 10 * options.keys]) {
    const gateway = running.adopt(await startGateway(options), (item) => item.stop());
    await createTasks(gateway, { name: 'tasks', keys, fields: ['/status', '/due'] });
    const peer = running.adopt(await startPeer(options, keys), (item) => item.stop());
    const isLarge = keys > options.keys;
    const caseOf = (name: string, server: Running): Case => ({
      name: `${name}, ${keys} keys`,
      operation: 'range',
      running: server,
      keys: keys - pageSize,
      baseline: `${isLarge ? name : 'range'}, ${options.keys} keys`,
    });
    const reading = (field: 'range' | 'find'): Running => ({
      ...gateway,
      operations: { range: page(pageQuery('tasks', field)) },
    });
    cases.push(
      caseOf('range', reading('range')),
      caseOf('find', reading('find')),
      caseOf('Mercurius', peer),
    );
  }
  await compare(cases, options);
}

/** Starts Mercurius on one Postgres, with the same tasks in a table that has a b-tree index. */
function startPeer(options: Options, keys: number): Promise<Running> {
  const directory = mkdtempSync(join(options.directory, 'peer-'));
  chmodSync(directory, 0o755);
  const [sql, range] = [todosSql(keys), page(findTodos)];
  const peer = { name: 'mercurius', description: '', server: 'mercurius.mjs' };
  return peerOnPostgres({ ...peer, sql, operations: { range } }).start({ directory, keys: 0 });
}
