import { gql } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { sdl, until, useGateways } from './support.ts';

const world = useGateways();

const withFields = sdl
  .replace('title: String!', 'name: String! @renamed(from: "title")')
  .replace('votes: Int!', 'likes: Int! @renamed(from: "votes")')
  .replace('status: Status!', 'state: Status! @renamed(from: "status")')
  .replace('"status", "rank"', '"state", "rank"');
const withModel = withFields
  .replace('type Task @model', 'type Todo @model @renamed(from: "Task")')
  .replace('TaskConnection', 'TodoConnection');

const related = gql`
  query Related($id: ID!) {
    board(id: $id) {
      tasks {
        nodes {
          ...Card
        }
      }
    }
  }
  fragment Card on Task {
    title
  }
`;

test.each([
  ['fields', withFields, 'Task', 'tasks'],
  ['a model', withModel, 'Todo', 'todos'],
])(
  'an open page and a stored outbox survive a rename of %s',
  async (_, next, type, list) => {
    const board = await world.board('ab');
    const { boardId } = board;
    const [page, closed] = [await world.open('ada'), await world.open('bob')];
    const [column, cards] = [page.column({ boardId }), page.watch(related, { id: boardId })];
    const showsCards = (titles) =>
      cards.matches({ board: { tasks: { nodes: [...titles].map((title) => ({ title })) } } });
    await column.shows('ab');
    await showsCards('ab');
    await closed.column({ boardId }).shows('ab');
    closed.device.disconnect();
    for (const queued of [
      closed.create({ id: board.id('c'), boardId, title: 'c', rank: 30 }),
      closed.update(board.id('a'), { votes: { increment: 1 } }),
    ])
      queued.catch(() => undefined);
    await until(() => expect(closed.device.rows.size).toBe(2));
    closed.close();

    const pushed = await world.admin(
      'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { applied } }',
      { sdl: next },
    );
    expect(pushed.pushSchema.applied).toBe(true);
    await board.update('b', { name: 'B' });
    await column.shows('aB');

    closed.device.isDown = false;
    const reopened = await world.open('bob', {}, closed.device);
    const update = gql`mutation ($id: ID!, $input: Update${type}Input!) { update${type}(id: $id, input: $input) { id } }`;
    await reopened.mutate(update, { id: board.id('c'), input: { name: 'C' } });
    await column.shows('aBC');
    await showsCards('aBC');

    const current = page.watch(
      gql`query ($boardId: ID!) { list: ${list}ByBoard(boardId: $boardId, state: OPEN) { nodes { name likes } } }`,
      { boardId },
    );
    await current.matches({
      list: { nodes: [{ name: 'a', likes: 1 }, { name: 'B' }, { name: 'C' }] },
    });
    page.device.disconnect();
    const writing = page.update(board.id('a'), { name: 'A', likes: { increment: 1 } });
    await column.matches({ tasksByBoard: { nodes: [{ title: 'A', votes: 2 }, {}, {}] } });
    page.device.isDown = false;
    await writing;
    await board.update('b', { status: 'DONE' });
    await column.shows('AC');
    await current.matches({ list: { nodes: [{ name: 'A', likes: 2 }, { name: 'C' }] } });
    await showsCards('BAC');
  },
  30_000,
);
