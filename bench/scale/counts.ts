import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { secretAt } from '../harness/load.ts';
import { gatewayCount, type Farm } from './farm.ts';
import type { Statement } from './tap.ts';
import { documents, largeTenant, type Board } from './tracker.ts';

const sampledBoards = 10;
const foreignWrites = 40;
const writeEveryMs = 100;
/** Long enough for a gateway to close its spare connections, and to count as idle. */
const quietMs = 30_000;
const idleMs = 20_000;

/** The statements that read data for a request. Those of a repair or a move can fall into any count. */
const readStatement = /^quorate_(read$|scan_|sum_|count_by_|changes_)/;

const isAboutTasks = ({ name, parameters }: Statement): boolean =>
  parameters.includes('Task') && !parameters.includes('$system') && readStatement.test(name);

const replicasIn = (statements: readonly Statement[]): number =>
  new Set(statements.filter(isAboutTasks).map(({ replica }) => replica)).size;

function query(farm: Farm, document: string, { tenant, boardId }: Board) {
  return farm.ask(tenant, document, { boardId });
}

/** Opens a live list at the first gateway, and returns a function that closes it. */
async function subscribe(farm: Farm, { tenant, boardId }: Board): Promise<() => Promise<void>> {
  const client = createClient({
    url: `${farm.origins[0].replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
    connectionParams: { authorization: `Bearer ${secretAt(tenant)}` },
  });
  await client.iterate({ query: documents.live, variables: { boardId } }).next();
  return async () => client.dispose();
}

/** Returns the most replicas that a list, a count or a subscription of one of the boards asks. */
export async function replicasAsked(farm: Farm, boards: readonly Board[]): Promise<number> {
  const counts: number[] = [];
  for (const board of boards.slice(0, sampledBoards))
    for (const document of [documents.list, documents.count])
      counts.push(replicasIn(await farm.tap.during(() => query(farm, document, board))));
  let close = async () => {};
  counts.push(
    replicasIn(await farm.tap.during(async () => (close = await subscribe(farm, boards[0])))),
  );
  await close();
  return Math.max(...counts);
}

/** Lists each board once, and returns the number of pages for each statement of the busiest replica. */
export async function pagesPerStatement(farm: Farm, boards: readonly Board[]): Promise<number> {
  const statements = await farm.tap.during(async () => {
    for (const board of boards) await query(farm, documents.list, board);
  });
  const byReplica = Map.groupBy(statements.filter(isAboutTasks), ({ replica }) => replica);
  return boards.length / Math.max(...[...byReplica.values()].map(({ length }) => length));
}

/** Follows the first board at one gateway, and returns that gateway's extra log reads for a write to another. */
export async function logReadsPerWrite(
  farm: Farm,
  [followed, ...others]: readonly Board[],
): Promise<number> {
  const tasks: { tenant: number; id: string }[] = [];
  for (const board of others.slice(0, foreignWrites))
    tasks.push({
      tenant: board.tenant,
      id: (await query(farm, documents.list, board)).nodes[0].id,
    });
  const close = await subscribe(farm, followed);
  await sleep(3_000);
  const logReads = async (work: () => Promise<unknown>): Promise<number> =>
    (await farm.tap.during(work))
      .filter(isAboutTasks)
      .filter(({ gateway, name }) => gateway === 0 && /^quorate_changes_(first|next)/.test(name))
      .length;
  const startMs = performance.now();
  const withWrites = await logReads(async () => {
    for (const { tenant, id } of tasks) {
      await farm.ask(
        tenant,
        documents.update,
        { id, rank: Math.floor(Math.random() * 1e9) },
        { gateway: 1 },
      );
      await sleep(writeEveryMs);
    }
  });
  const durationMs = performance.now() - startMs;
  const without = await logReads(() => sleep(durationMs));
  await close();
  return Math.max(0, withWrites - without) / tasks.length;
}

/** Returns the records that the replicas send for a page of 50 across all boards of the large tenant. */
export async function recordsSent(farm: Farm): Promise<number> {
  const statements = await farm.tap.during(() => farm.ask(largeTenant, documents.everyBoard));
  return statements.reduce((sum, { records }) => sum + records, 0);
}

/** Returns what one idle gateway costs one replica. */
export async function idleCost(farm: Farm): Promise<{ perSecond: number; connections: number }> {
  await sleep(quietMs);
  const statements = await farm.tap.during(() => sleep(idleMs));
  const pairs = gatewayCount * farm.replicas.length;
  const rateOf = ({ length }: readonly Statement[]) => length / (idleMs / 1_000) / pairs;
  const kinds = [...Map.groupBy(statements, ({ name }) => name)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([name, all]) => `${name} ${rateOf(all).toFixed(2)}`);
  console.error(`Idle statements: ${kinds.join(', ')}`);
  return { perSecond: rateOf(statements), connections: farm.tap.connections / pairs };
}

/** Returns the fullest replica's size, as a multiple of the mean. */
export async function fullestShare(farm: Farm): Promise<number> {
  const sizes = await farm.sizes();
  return (Math.max(...sizes) * sizes.length) / sizes.reduce((sum, size) => sum + size);
}
