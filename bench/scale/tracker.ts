/** A task tracker with many small tenants, and one large tenant that has many boards. */
import { forEachLimited } from '../../src/base/runtime/limiter.ts';
import type { Farm } from './farm.ts';
import { recordMarker } from './tap.ts';

export const largeTenant = 0;
export const boardCount = 300;
const tasksPerBoard = 20;

/** One board of one tenant. */
export interface Board {
  readonly tenant: number;
  readonly boardId: string;
}

const sdl = (args: string) => `
  type Task @model${args}
    @index(name: "byBoard", fields: ["boardId", "rank"]) @index(name: "byRank", fields: ["rank"]) {
    id: ID! @generated  boardId: ID! @immutable  rank: Int!  title: String!
  }`;

export const documents = {
  list: 'query ($boardId: ID!) { tasksByBoard(boardId: $boardId, first: 50) { nodes { id title } } }',
  count: 'query ($boardId: ID!) { tasksByBoard(boardId: $boardId) { totalCount } }',
  live: 'subscription ($boardId: ID!) { tasksByBoardChanged(boardId: $boardId) { __typename } }',
  everyBoard: '{ tasksByRank(first: 50) { nodes { id title } } }',
  update: 'mutation ($id: ID!, $rank: Int!) { updateTask(id: $id, input: { rank: $rank }) { id } }',
};

export function smallBoards(tenants: number): readonly Board[] {
  return Array.from({ length: tenants }, (_, index) => ({ tenant: index + 1, boardId: 'main' }));
}

export const largeBoards: readonly Board[] = Array.from({ length: boardCount }, (_, index) => ({
  tenant: largeTenant,
  boardId: `board-${index}`,
}));

/** `isPartitioned` is false for a release that lacks `partitionBy`. */
export async function fill(farm: Farm, tenants: number, isPartitioned: boolean): Promise<void> {
  const push = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await farm.ask(largeTenant, push, { sdl: sdl(isPartitioned ? '(partitionBy: "boardId")' : '') });
  await forEachLimited(largeBoards, 8, (board) => addTasks(farm, board, tasksPerBoard));
  await forEachLimited(smallBoards(tenants), 8, async (board) => {
    await farm.ask(board.tenant, push, { sdl: sdl('') });
    await addTasks(farm, board, 5);
  });
}

async function addTasks(farm: Farm, { tenant, boardId }: Board, count: number): Promise<void> {
  const fields = Array.from({ length: count }, (_, index) => {
    const input = `{ boardId: $boardId, title: $title, rank: $rank${index} }`;
    return `t${index}: createTask(input: ${input}, idempotencyKey: $key${index}) { id }`;
  });
  const declared = fields.map((_, index) => `$rank${index}: Int!, $key${index}: String`);
  const values = fields.flatMap((_, index) => [
    [`rank${index}`, Math.floor(Math.random() * 1e9)],
    [`key${index}`, `${boardId} ${index}`],
  ]);
  await farm.ask(
    tenant,
    `mutation ($boardId: ID!, $title: String!, ${declared.join(', ')}) { ${fields.join(' ')} }`,
    {
      ...Object.fromEntries(values),
      boardId,
      title: recordMarker.padEnd(100, '.'),
    },
  );
}
