import { gql } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import { signIn } from '../../../packages/client/src/connect.ts';
import { livenessOf } from '../../../packages/client/src/sync/live-status.ts';
import { documents, sdl, until, useGateways } from './support.ts';

const world = useGateways();

describe('a watched list', () => {
  test("follows a USER's filter, order, relation and counts", async () => {
    const [board, ada] = [await world.board('abc'), await world.open('ada')];
    const query = gql`
      query ($id: ID!) {
        tasksByBoard(boardId: $id, where: { rank: { gte: 20 } }, orderBy: { rank: DESC }) {
          totalCount
          nodes {
            title
          }
        }
        named: tasks(where: { boardId: { eq: $id }, board: { name: { eq: "Launch" } } }) {
          totalCount
          nodes {
            title
          }
        }
        open: tasksByBoard(boardId: $id, status: OPEN) {
          totalCount
        }
        done: tasksByBoard(boardId: $id, status: DONE) {
          totalCount
        }
      }
    `;
    const view = ada.watch(query, { id: board.boardId });
    const shows = (titles, counts) =>
      until(() => {
        const lists = Object.values(view.data());
        const shown = lists.map(({ nodes = [] }) => nodes.map(({ title }) => title).join(''));
        expect([shown.join(' ').trim(), lists.map(({ totalCount }) => totalCount)]).toEqual([
          titles,
          counts,
        ]);
      });
    await shows('cb', [2, 0, 3, 0]);
    await board.update('a', { rank: 99, status: 'DONE' });
    await board.update('b', { rank: 1 });
    await shows('ac', [2, 0, 2, 1]);
    await board.change({ name: 'Launch' });
    await shows('ac abc', [2, 3, 2, 1]);
    await board.remove('c');
    await shows('a ab', [1, 2, 1, 1]);
  });

  test('follows records that enter, move and leave, unless it opts out', async () => {
    const [board, ada, bob] = [
      await world.board('abc'),
      await world.open('ada'),
      await world.open('bob'),
    ];
    const { boardId } = board;
    const [open, done] = [ada.column({ boardId }), ada.column({ boardId, status: 'DONE' })];
    const control = bob.column({ boardId }, { context: { live: false } });
    await Promise.all([open.shows('abc'), control.shows('abc')]);
    await board.add('x', 15);
    await open.shows('axbc');
    await board.update('a', { rank: 99 });
    await open.shows('xbca');
    await board.update('b', { status: 'DONE' });
    await Promise.all([open.shows('xca'), done.shows('b')]);
    await board.remove('c');
    await open.shows('xa');
    expect(open.history()).toEqual(['abc', 'axbc', 'xbca', 'xca', 'xa']);
    expect([control.titles(), bob.device.subscriptions]).toEqual(['abc', 0]);
    expect(open.data().tasksByBoard.nodes[0]).toEqual({
      __typename: 'Task',
      title: 'x',
      votes: 0,
      tags: [],
    });
  });

  test('stays within its loaded pages, refills, and grows with fetchMore', async () => {
    const [board, ada] = [await world.board('abcdefg'), await world.open('ada')];
    const list = ada.column({ boardId: board.boardId, first: 2 });
    await list.shows('ab');
    await board.add('z', 999);
    await board.remove('a');
    await list.shows('bc');
    await list.more();
    await list.shows('bcde');
    await board.add('x', 45);
    await list.shows('bcdxe');
    ada.device.disconnect();
    await board.update('d', { title: 'D' });
    ada.device.isDown = false;
    await list.shows('bcDxe');
    await list.more();
    await list.shows('bcDxefg');
    await list.more();
    await list.matches({ tasksByBoard: { pageInfo: { hasNextPage: false } } });
    expect(list.titles()).toBe('bcDxefgz');
  });

  test('reads backward with last, and selects a range', async () => {
    const [board, ada] = [await world.board('abcde'), await world.open('ada')];
    const query = gql`
      query ($boardId: ID!, $before: Cursor) {
        tasksByBoard(boardId: $boardId, status: OPEN, rank: { to: 45 }, last: 2, before: $before) {
          nodes {
            title
          }
          edges {
            cursor
            node {
              title: id
            }
          }
          pageInfo {
            startCursor
          }
        }
      }
    `;
    const list = ada.watch(query, { boardId: board.boardId });
    await list.shows('cd');
    // The read for the moved row's cursor starts with two rows shown, and must still keep all five.
    const reread = ada.device.hold('reread');
    await until(() => expect(livenessOf(ada.client).current().state).toBe('live'));
    await board.update('d', { rank: 41 });
    await reread.arrived;
    await list.query.fetchMore({
      variables: { before: list.data().tasksByBoard.pageInfo.startCursor },
    });
    await list.shows('abcd');
    await board.update('e', { rank: 25 });
    await list.shows('abecd');
    reread.release();
    await until(() => expect(ada.device.named('reread').length).toBeGreaterThanOrEqual(2));
    expect(list.titles()).toBe('abecd');
    await board.update('a', { rank: null });
    await list.shows('becd');
    expect(list.data().tasksByBoard.edges.map(({ node }) => node.title)).toEqual(
      [...'becd'].map(board.id),
    );
  });

  test('gets the changes between its read and its subscription', async () => {
    const [board, ada] = [await world.board('ab'), await world.open('ada')];
    ada.device.hasSockets = false;
    const list = ada.column({ boardId: board.boardId });
    await list.shows('ab');
    await board.remove('a');
    await board.add('c', 30);
    expect(list.titles()).toBe('ab');
    ada.device.hasSockets = true;
    await list.shows('bc');
  });

  test('keeps its size when it is complete and grows before it subscribes', async () => {
    const [board, ada] = [await world.board('ab'), await world.open('ada')];
    ada.device.hasSockets = false;
    const list = ada.column({ boardId: board.boardId, first: 2 });
    await list.shows('ab');
    await board.add('x', 15);
    ada.device.hasSockets = true;
    await list.shows('ax');
    await board.remove('a');
    await list.shows('xb');
    expect(list.history()).toEqual(['ab', 'ax', 'xb']);
  });

  test('is not set back by a late response', async () => {
    const [board, ada] = [await world.board('abc'), await world.open('ada')];
    const list = ada.column({ boardId: board.boardId });
    await board.add('d', 40);
    await list.shows('abcd');
    const late = ada.device.hold('Column');
    const reading = ada.client.query({
      query: documents.column,
      variables: { boardId: board.boardId },
      fetchPolicy: 'network-only',
    });
    await late.arrived;
    await board.update('a', { title: 'A' });
    await board.remove('b');
    await board.add('e', 50);
    await list.shows('Acde');
    list.forgetHistory();
    late.release();
    const { nodes, pageInfo } = (await reading).data.tasksByBoard;
    expect([nodes, pageInfo.hasNextPage]).toEqual([list.data().tasksByBoard.nodes, false]);
    await board.add('f', 60);
    await list.shows('Acdef');
    expect(list.history()).toEqual(['Acde', 'Acdef']);
    // The cursor of a row from an event is read in the background. Until then, an earlier row's stands in for it.
    const { data } = await ada.client.query({
      query: documents.column,
      variables: { boardId: board.boardId, after: pageInfo.endCursor },
      fetchPolicy: 'no-cache',
    });
    expect(data.tasksByBoard.nodes.map(({ title }) => title).join('')).toMatch(/^(d?e)?f$/);
  });
});

const boardQuery = gql`
  query BoardPage($id: ID!) {
    board(id: $id) {
      name
      tasks(status: OPEN) {
        edges {
          node {
            ...Card
          }
        }
      }
    }
  }
  fragment Card on Task {
    id
    title
    label {
      text
    }
  }
`;
const cardsOf = (view) =>
  view.data().board.tasks.edges.map(({ node }) => `${node.title}:${node.label?.text}`);
const addLabel = (id) =>
  world.admin(`mutation { createLabel(input: { id: "${id}", text: "${id}" }) { id } }`);

test('gets and nested relations are live, without refetching the query', async () => {
  const [board, ada] = [await world.board('a'), await world.open('ada')];
  await addLabel('red');
  const page = ada.watch(boardQuery, { id: board.boardId });
  await page.matches({ board: { name: 'Plans' } });
  const fetches = ada.device.named('BoardPage').length;
  await board.add('b', 20, { labelId: 'red' });
  await until(() => expect(cardsOf(page)).toEqual(['a:undefined', 'b:red']));
  await world.admin('mutation { updateLabel(id: "red", input: { text: "pink" }) { id } }');
  await board.change({ name: 'Ideas' });
  await until(() => expect(cardsOf(page)).toEqual(['a:undefined', 'b:pink']));
  await page.matches({ board: { name: 'Ideas' } });
  expect(ada.device.named('BoardPage')).toHaveLength(fetches);
  const fragment = gql`
    fragment Title on Task {
      title
    }
  `;
  expect(
    ada.client.readFragment({ fragment, from: { __typename: 'Task', id: board.id('b') } }),
  ).toMatchObject({ title: 'b' });
});

test('losing access removes records, and regaining it restores them', async () => {
  const [board, ada] = [await world.board('ab'), await world.open('ada')];
  const list = ada.column({ boardId: board.boardId });
  const [task, page] = [
    ada.watch(documents.task, { id: board.id('a') }),
    ada.watch(boardQuery, { id: board.boardId }),
  ];
  await Promise.all([list.shows('ab'), task.matches({ task: { title: 'a' } })]);
  await board.change({ members: ['bob'] });
  await Promise.all([list.shows(''), task.matches({ task: null }), page.matches({ board: null })]);
  await board.change({ members: ['ada'] });
  await Promise.all([list.shows('ab'), task.matches({ task: { title: 'a' } })]);
  await until(() => expect(cardsOf(page)).toHaveLength(2));
});

test("the next user sees none of the previous user's records", async () => {
  const [board, tab] = [await world.board(), await world.open('ada')];
  await board.add('secret', 1);
  const list = tab.column({ boardId: board.boardId });
  await list.shows('secret');
  const late = tab.device.hold('Task');
  const reading = tab.client
    .query({
      query: documents.task,
      variables: { id: board.id('secret') },
      fetchPolicy: 'network-only',
    })
    .catch(() => 'canceled');
  await late.arrived;
  expect(JSON.stringify(tab.client.extract(true))).toContain('"title":"secret"');
  const ada = tab.token;
  tab.token = await tab.tokenOf('eve');
  await signIn(tab.client);
  list.seen.length = 0;
  late.release();
  expect(await reading).toBe('canceled');
  await list.shows('');
  expect(JSON.stringify([tab.client.extract(true), list.seen])).not.toContain('"title"');
  tab.token = ada;
  await signIn(tab.client);
  await board.add('!', 2);
  await list.shows('secret!');
});

test('subscriptions are shared, and closed with their last query', async () => {
  const [board, ada] = [
    await world.board('abcd'),
    await world.open('ada', { models: { maxSubscriptions: 3 } }),
  ];
  const lists = [2, 3].map((first) => ada.column({ boardId: board.boardId, first }));
  await board.update('a', { title: 'A' });
  await Promise.all([lists[0].shows('Ab'), lists[1].shows('Abc')]);
  await until(() => expect(ada.device.subscriptions).toBe(1));
  const watchTask = (title) => ada.watch(documents.task, { id: board.id(title) });
  const tasks = [...'ab'].map(watchTask);
  await until(() => expect(ada.device.subscriptions).toBe(2));
  tasks.push(...[...'cd'].map(watchTask));
  await until(() => expect(ada.device.subscriptions).toBe(3));
  await board.update('d', { title: 'D', rank: 1 });
  await Promise.all([tasks[3].matches({ task: { title: 'D' } }), lists[1].shows('DAb')]);
  for (const view of [...lists, ...tasks]) view.close();
  await until(() => expect(ada.device.sockets.size).toBe(0));
});

test.each([true, false])("an app's subscription resumes (models known: %s)", async (isKnown) => {
  const [board, ada] = [await world.board('a'), await world.open('ada')];
  if (isKnown) await ada.client.query({ query: documents.task, variables: { id: board.id('a') } });
  const query = gql`
    subscription ($id: ID!) {
      taskChanged(id: $id) {
        ... on TaskChanged {
          task {
            title
          }
        }
      }
    }
  `;
  const events = [];
  const subscription = ada.client
    .subscribe({ query, variables: { id: board.id('a') } })
    .subscribe(({ data }) => events.push(data?.taskChanged));
  await until(() => expect(events).not.toHaveLength(0));
  ada.device.disconnect();
  await until(() => expect(ada.device.sockets.size).toBe(0));
  await board.update('a', { title: 'A' });
  ada.device.isDown = false;
  await until(() =>
    expect(events).toContainEqual({
      __typename: 'TaskChanged',
      task: { __typename: 'Task', title: 'A' },
    }),
  );
  // `client.stop()` leaves a subscription running, and this one would reconnect forever.
  subscription.unsubscribe();
});

test('generic operations are sent unchanged, and nothing else is sent', async () => {
  const sentBy = async (models) => {
    const { client, device } = await world.open('ada', { models });
    await client.query({
      query: gql`
        query Who {
          caller {
            role
          }
        }
      `,
    });
    return device.sent;
  };
  expect(await sentBy({})).toEqual(await sentBy(false));
});

test('a live query keeps its _meta current, and survives pushes that add and remove a field', async () => {
  const [board, ada] = [await world.board('a'), await world.open('ada')];
  const list = ada.column({ boardId: board.boardId });
  await list.shows('a');
  const variables = { id: board.id('a') };
  const meta = ada.watch(
    gql`
      query ($id: ID!) {
        task(id: $id) {
          title
          _meta {
            context
            conflicts {
              title
            }
          }
        }
      }
    `,
    variables,
  );
  await meta.matches({ task: { _meta: { conflicts: [] } } });
  const { context } = meta.data().task._meta;
  await world.push(sdl.replace('rank: Int', 'rank: Int note: String'));
  const query = gql`
    query ($id: ID!) {
      task(id: $id) {
        note
      }
    }
  `;
  await until(() => ada.client.query({ query, variables }));
  const note = ada.watch(query, variables);
  await board.update('a', { note: 'new' });
  await note.matches({ task: { note: 'new' } });
  await until(() => expect(meta.data().task._meta.context).not.toBe(context));
  note.close();
  await world.push(sdl);
  await board.add('b', 20);
  await list.shows('ab');
});
