import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { until } from '../../client/models/support.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { mustSend } from '../../support/user-requests.ts';
import { revert } from './revert-support.ts';

const sdl = `
  type Board @model { id: ID! name: String! }
  type Task @model(partitionBy: "boardId") @index(name: "byBoard", fields: ["boardId"]) {
    id: ID! @generated votes: Int! @counter boardId: ID! @immutable
    board: Board @belongsTo(field: "boardId", onDelete: CASCADE) }`;
const tasksPerBoard = 20;
let edge;

const ask = (query, variables) => mustSend(edge.url, query, variables);

async function tasksOf(board) {
  const list = `{ tasksByBoard(boardId: "${board}", first: 100) { nodes { id votes } } }`;
  return (await ask(list)).tasksByBoard.nodes;
}

async function createBoard(board) {
  await ask(`mutation { createBoard(input: { id: "${board}", name: "n" }) { id } }`);
  for (let n = 0; n < tasksPerBoard; n += 1)
    await ask(`mutation { createTask(input: { boardId: "${board}" }) { id } }`);
  return tasksOf(board);
}

async function findHolder(taskId) {
  const sql = `select 1 from cells where keyspace = 'Task' and key = $1`;
  for (const { id } of edge.cluster.replicas)
    if ((await edge.cluster.query(id, sql, [taskId])).length > 0) return id;
  throw new Error(`No replica holds the task ${taskId}.`);
}

async function deleteBoard(board) {
  await ask(`mutation { deleteBoard(id: "${board}") { id } }`);
  await until(async () => expect(await tasksOf(board)).toEqual([]));
}

/** Returns the option for a time after all earlier writes and before all later ones. */
async function toNow() {
  await sleep(100);
  const time = new Date().toISOString();
  await sleep(100);
  return `--to=${time}`;
}

beforeAll(async () => {
  edge = await startRealEdge({}, { replicas: 12 });
  await ask('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  await until(() => tasksOf('none'));
}, 120_000);
afterAll(() => edge?.close());

test.each([
  ['vote', 'deletion'],
  ['deletion', 'revert'],
  ['revert', 'end'],
])(
  'on twelve replicas, a board returns with its tasks if one of theirs is down during the %s',
  async (from, to) => {
    const board = `board-${from}`;
    const tasks = await createBoard(board);
    const replica = await findHolder(tasks[0].id);
    const reach = async (step) => {
      if (step === from) await edge.cluster.kill(replica);
      if (step === to) await edge.cluster.restart(replica);
    };
    await reach('vote');
    const saved = tasks.map(({ id }, index) => ({ id, votes: index + 1 }));
    for (const { id, votes } of saved)
      await ask(
        `mutation { updateTask(id: "${id}", input: { votes: { increment: ${votes} } }) { id } }`,
      );
    const before = await toNow();
    await reach('deletion');
    await deleteBoard(board);
    const after = await toNow();
    await reach('revert');
    const args = `--keyspace Board --key ${board} --only-deleted --with-children`;
    expect(await revert(edge, after, args)).toMatchObject({
      code: 3,
      lines: [{ key: board, reason: expect.stringContaining('no value since that time') }],
    });
    const { code, counts, err } = await revert(edge, before, args);
    expect([code, counts]).toEqual([0, { restored: tasksPerBoard + 1 }]);
    if (from === 'revert') expect(err).toContain(`the log of ${replica} was not used`);
    await reach('end');
    expect(await tasksOf(board)).toEqual(saved);
  },
  120_000,
);
