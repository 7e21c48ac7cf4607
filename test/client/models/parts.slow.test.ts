import { gql } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { livenessOf, watchLiveStatus } from '../../../packages/client/src/sync/live-status.ts';
import { until, useGateways } from './support.ts';

const world = useGateways();

const query = `query ($id: ID!) {
  board(id: $id) { tasks(status: OPEN, rank: { from: 10, to: 30 }) { nodes { id } } }
  labels { totalCount }
  fixed: board(id: "public") { tasks { nodes { id } } }
}`;
const tasks = (id) => ({ kind: 'rows', path: ['board', 'tasks'], id, page: { first: 5 } });
async function openFeeds({ origin }) {
  const metrics = await (await fetch(`${origin}/metrics`)).text();
  return Number(/^quorate_open_subscriptions\S* (\d+)/m.exec(metrics)[1]);
}

test.each([
  ['the rows of a count', [{ kind: 'rows', path: ['labels'] }]],
  ['a record of a count', [{ kind: 'record', path: ['labels'], id: 'x' }]],
  ['a count that is not selected', [{ ...tasks('x'), kind: 'summary' }]],
  ['a field that is not selected', [{ kind: 'rows', path: ['tasks'] }]],
  ['a nested list without its parent', [tasks(undefined)]],
  ['a record that a literal ID excludes', [{ kind: 'record', path: ['fixed'], id: 'x' }]],
  ["that record's list", [{ ...tasks('x'), path: ['fixed', 'tasks'] }]],
  ['invalid variables', [{ ...tasks('x'), variables: {} }]],
  ['too many parts', Array(101).fill(tasks('x'))],
])('a read of %s is refused', async (_, read) => {
  const response = await fetch(world.edge.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query, variables: { id: 'x' }, extensions: { quorate: { read } } }),
  });
  const { data, errors } = await response.json();
  expect([data, errors[0].extensions.code]).toEqual([undefined, 'BAD_USER_INPUT']);
});

test.each([false, true])(
  'a refused part leaves the others live, which reveal only what the query selects (plugins: %s)',
  async (hasPlugins) => {
    const seen = [];
    const plugins = [{ onSubscribe: () => void seen.push('feed') }];
    const edge = hasPlugins
      ? await world.edge.another({}, { extensions: { plugins } })
      : world.edge;
    const [one, two] = [await world.board('a'), await world.board()];
    const parts = [
      tasks(one.boardId),
      tasks(two.boardId),
      { kind: 'summary', path: ['labels'] },
      { kind: 'rows', path: ['labels'] },
    ];
    const extensions = { quorate: { records: true, follow: { parts, sharesFeeds: true } } };
    const socket = createClient({ url: edge.url.replace('http', 'ws'), webSocketImpl: WebSocket });
    const results = [];
    const note = (result) => void results.push(result);
    socket.subscribe(
      { query, variables: { id: 'x' }, extensions },
      { next: note, error: note, complete() {} },
    );
    const of = (part) => results.filter((result) => result.extensions.quorate.parts.includes(part));
    try {
      await until(() => expect(results).toHaveLength(3));
      expect(of(3)[0].errors[0].extensions.code).toBe('BAD_USER_INPUT');
      expect(of(0)[0].data.p0.edges).toMatchObject([{ node: { title: 'a' } }]);
      expect([await openFeeds(edge), seen.length]).toEqual([2, hasPlugins ? 2 : 0]);
      await two.add('done', 20, { status: 'DONE' });
      await two.add('late', 30);
      await two.add('b', 10);
      await world.admin(
        `mutation { createLabel(input: { id: "${one.boardId}", text: "" }) { id } }`,
      );
      await until(() => expect(results).toHaveLength(5));
      expect(of(1)[1].data.event.task.title).toBe('b');
      expect(of(2)[1].data.event).toEqual({ __typename: 'LabelChanged' });
    } finally {
      await socket.dispose();
    }
    await until(async () => expect(await openFeeds(edge)).toBe(0));
  },
);

test("a page with more parts than a user's quota is live through one subscription", async () => {
  const boards = await Promise.all(Array.from({ length: 60 }, () => world.board()));
  await Promise.all(boards.map((board, at) => board.add('a', 1, { labelId: at ? `l${at}` : '' })));
  const ada = await world.open('ada');
  const page = ada.watch(
    gql(`{ boardsByMember(members: "ada") { nodes { id
    tasks(first: 2) { nodes { title label { text } } } done: tasks(status: DONE) { totalCount }
  } } }`),
  );
  await page.matches({});
  await until(() => expect(livenessOf(ada.client).current()).toMatchObject({ state: 'live' }));
  expect([ada.device.sent.length, ada.device.subscriptions]).toEqual([1, 1]);
  await boards[7].update('a', { title: 'A', status: 'DONE' });
  await until(() =>
    expect(
      page.data().boardsByMember.nodes.find(({ id }) => id === boards[7].boardId),
    ).toMatchObject({ tasks: { nodes: [{ title: 'A' }] }, done: { totalCount: 1 } }),
  );
});

// This test comes last, because it changes the tenant's quota.
test('a part that is no longer shown gives up its share of the quota', async () => {
  await world.admin(
    'mutation { updateTenant(name: "demo", input: { quota: { userSubscriptions: 2 } }) { name } }',
  );
  const bob = await world.open('bob');
  const page = bob.watch(
    gql('query ($id: ID!) { label(id: $id) { text } labels { totalCount } }'),
    { id: 'one' },
  );
  const becomes = (state) =>
    until(() => expect(livenessOf(bob.client).current().state).toBe(state));
  await page.matches({});
  await becomes('live');
  const states = [];
  watchLiveStatus(bob.client, ({ state }) => states.push(state));
  await page.query.setVariables({ id: 'two' });
  await until(() => expect(states).toContain('interrupted'));
  await becomes('live');
});
