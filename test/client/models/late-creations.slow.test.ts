import { gql } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import { signIn } from '../../../packages/client/src/connect.ts';
import { documents, until, useGateways } from './support.ts';

const world = useGateways();
const inline = gql`
  mutation Create($boardId: ID!) {
    createTask(input: { boardId: $boardId, title: "x" }) {
      id
    }
  }
`;
const batch = gql`
  mutation Create($boardId: ID!) {
    createTasks(inputs: [{ boardId: $boardId, title: "x" }]) {
      count
    }
  }
`;

/** Closes a tab whose creation has an unknown outcome, and dates that attempt 20 minutes back in cluster time. */
async function closeUncertain(board, create, { arrives }) {
  const ada = await world.open('ada');
  await ada.update(board.id('a'), { rank: 1 });
  const response = ada.device.hold('Create');
  if (!arrives) ada.device.isDown = true;
  create(ada, board).catch(() => undefined);
  const { rows } = ada.device;
  if (arrives) await response.arrived;
  await until(() => expect([...rows.values()][0].text).toMatch(/"uncertainSinceOnCluster"/));
  ada.close();
  ada.device.intercept = async () => undefined;
  if (arrives) response.lose();
  const [row] = rows.values();
  row.text = row.text.replace(/(?<="uncertainSinceOnCluster":)\d+/, (ms) => ms - 1_200_000);
  ada.device.isDown = false;
  return ada.device;
}

async function reopen(device) {
  const ada = await world.open('ada', {}, device);
  await signIn(ada.client);
  await until(() => expect(device.rows.size).toBe(0));
  return ada;
}

const titlesOn = async (board) =>
  (await board.column()).tasksByBoard.nodes
    .map(({ title }) => title)
    .sort()
    .join('');

const creations = [
  ['a variable', (tab, { boardId }) => tab.create({ boardId, title: 'x' })],
  ['an inline input', (tab, { boardId }) => tab.mutate(inline, { boardId })],
];

describe("a user's late creation without an ID", () => {
  test.each([...creations, ['a batch', (tab, { boardId }) => tab.mutate(batch, { boardId })]])(
    'is applied if it never arrived: %s',
    async (_name, create) => {
      const board = await world.board('a');
      await reopen(await closeUncertain(board, create, { arrives: false }));
      expect(await titlesOn(board)).toBe('ax');
    },
  );

  test.each(creations)('does not bring back a deleted record: %s', async (_name, create) => {
    const board = await world.board('a');
    const device = await closeUncertain(board, create, { arrives: true });
    // A new idempotency key stands in for one that gateways have forgotten.
    const [row] = device.rows.values();
    const key = JSON.parse(row.text).write.variables.quorate0;
    row.text = row.text.replaceAll(key, `${key.slice(0, -12)}000000000000`);
    const where = `{ boardId: { eq: "${board.boardId}" }, title: { eq: "x" } }`;
    const { deleteTasks } = await world.admin(
      `mutation { deleteTasks(where: ${where}) { count } }`,
    );
    const ada = await reopen(device);
    expect([deleteTasks.count, await titlesOn(board)]).toEqual([1, 'a']);
    await until(() => expect(ada.outbox().denied[0].error.message).toMatch(/key has been used/));
  });
});

test("a user's late creation of an ID that may have been another user's keeps its input", async () => {
  const board = await world.board('a');
  const input = { id: board.id('x'), boardId: board.boardId, title: 'x' };
  const create = (tab) => tab.mutate(documents.create, { input });
  const ada = await reopen(await closeUncertain(board, create, { arrives: false }));
  await until(() =>
    expect(ada.outbox().denied).toMatchObject([
      { unsaved: { title: 'x' }, error: { message: expect.stringMatching(/access rules hide/) } },
    ]),
  );
  expect(await titlesOn(board)).toBe('a');
});
