import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

const sdl = `
  type Board @model { id: ID! name: String tasks: TaskConnection! @hasMany(index: "byBoard") }
  type Task @model @index(name: "byBoard", fields: ["boardId"]) { id: ID! boardId: ID! text: String }`;

let edge;
beforeAll(async () => {
  const limits = { bodyBytes: 300_000, heldBytes: 1_200_000, readCacheBytes: 0 };
  edge = await startRealEdge({ limits }, { shared: true });
});
afterAll(() => edge.close());

async function ask(query, variables) {
  const { data, errors } = await send(edge, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

test("a second replica's copy of shared pages does not count toward the request's memory", async () => {
  await ask('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  const create =
    'mutation ($input: CreateTaskInput!) { createTask(input: $input, consistency: ALL) { __typename } }';
  for (let board = 0; board < 60; board++) {
    await ask(`mutation { createBoard(input: { id: "b${board}" }) { __typename } }`);
    const tasks = [...'012345'].map((task) => ({
      id: `t${board}-${task}`,
      boardId: `b${board}`,
      text: 'x'.repeat(6_000),
    }));
    await Promise.all(tasks.map((input) => ask(create, { input })));
  }
  for (let board = 0; board < 8; board++) {
    // Any two replicas now differ.
    for (const replica of [1, 2])
      await edge.cluster.query(`replica-${replica}`, 'delete from cells where key = $1', [
        `t${board}-${replica}`,
      ]);
    const { boards } = await ask(
      '{ boards(first: 60) { nodes { tasks(where: { text: { isNull: false } }) { totalCount } } } }',
    );
    expect(boards.nodes).toEqual(Array(60).fill({ tasks: { totalCount: 6 } }));
  }
}, 90_000);
