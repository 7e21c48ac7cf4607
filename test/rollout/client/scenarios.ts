/** What an application does with `quorate-client`. Each scenario uses only the exports of the release that added its feature. */
import assert from 'node:assert/strict';
import { gql } from '@apollo/client';
import { useMutation, useQuery } from '@apollo/client/react';
import type { Tab } from './tab.ts';

const valueOf = async (tab: Tab, keyspace: string, key: string) => {
  const args = `keyspace: "${keyspace}", key: "${tab.options.user}/${key}"`;
  const { entry } = await tab.other(`{ get(${args}) { entry { current { value } } } }`);
  return entry.current.value;
};

async function keys(tab: Tab): Promise<void> {
  const { useEntry, useCounter, useCompareAndSet, useRange, usePresence } = tab.api;
  const { user } = tab.options;
  const page = tab.render(() => ({
    title: useEntry('texts', `${user}/list/a`),
    list: useRange('texts', { prefix: `${user}/list/` }),
    document: useEntry('documents', `${user}/profile`),
    likes: useCounter('documents', `${user}/likes`),
    seat: useCompareAndSet('texts', `${user}/seat`),
    room: usePresence('texts', `${user}/room`, 'me'),
  }));
  const loading = () => Object.values(page.now).filter((hook) => hook.loading).length;
  await tab.expect('loading', loading, 0);
  for (const write of [
    () => page.now.title.set('first'),
    () => page.now.title.set((text) => `${text}, second`),
    () => page.now.document.set({ name: 'Ada' }),
    // The first release of the package has no `update`.
    () =>
      page.now.document.update?.({ add: { path: '/tags', value: 'new' } }) ??
      page.now.document.set({ name: 'Ada', tags: ['new'] }),
    () => page.now.likes.increment(2),
    () => page.now.seat.compareAndSet('ada'),
  ])
    assert.equal(await write(), true, `${write} failed.`);
  const stored = async () => [
    await valueOf(tab, 'texts', 'list/a'),
    await valueOf(tab, 'documents', 'profile'),
    await valueOf(tab, 'documents', 'likes'),
    await valueOf(tab, 'texts', 'seat'),
  ];
  await tab.expect('writes', stored, ['first, second', { name: 'Ada', tags: ['new'] }, 2, 'ada']);
  await tab.expect('presence', () => page.now.room.present.map(({ who }) => who), ['me']);

  const listed = () => page.now.list.entries.map(({ value }) => value);
  const put = (key: string) =>
    `put(keyspace: "texts", key: "${user}/list/${key}", value: "${key}")`;
  await tab.expectLive(put('b'), listed, ['first, second', 'b']);
  await tab.expectLive(put('a'), () => page.now.title.inConflict, true);
  assert.equal(await page.now.title.remove(), true, 'Deleting both versions failed.');
  tab.closeSockets();
  await tab.expectLive(put('c'), listed, ['b', 'c']);
  const errors = () => Object.values(page.now).flatMap(({ error }) => error?.message ?? []);
  await tab.expect('errors', errors, []);
  page.close();
}

async function find(tab: Tab): Promise<void> {
  const { user } = tab.options;
  const put = (key: string, rank: number) =>
    `put(keyspace: "documents", key: "${user}/${key}", value: { owner: "${user}", rank: ${rank} })`;
  await tab.other(`mutation { ${put('x', 2)} { writeId } }`);
  const page = tab.render(() => tab.api.useFind('documents', { index: 'ranks', equal: [user] }));
  const ranks = () => page.now.entries.map(({ value }) => value.rank);
  await tab.expect('first page', ranks, [2]);
  await tab.expectLive(put('y', 1), ranks, [1, 2]);
  page.close();
}

async function transactions(tab: Tab): Promise<void> {
  const [from, to] = ['from', 'to'].map((key) => `${tab.options.user}/${key}`);
  const transfer = () =>
    tab.api.transaction(tab.client, async (tx) => {
      const [source = 100, target = 0] = await tx.getMany('accounts', [from, to]);
      tx.put('accounts', from, source - 10);
      tx.put('accounts', to, target + 10);
    });
  await Promise.all([transfer(), transfer(), transfer()]);
  const balances = [await valueOf(tab, 'accounts', 'from'), await valueOf(tab, 'accounts', 'to')];
  assert.deepEqual(balances, [70, 30]);
}

const documents = {
  list: gql`
    query Tasks($ownerId: ID!) {
      tasksByOwner(ownerId: $ownerId) {
        nodes {
          id
          title
          votes
          owner {
            name
          }
        }
      }
    }
  `,
  create: gql`
    mutation Create($input: CreateTaskInput!) {
      createTask(input: $input) {
        id
      }
    }
  `,
  update: gql`
    mutation Update($id: ID!, $input: UpdateTaskInput!) {
      updateTask(id: $id, input: $input) {
        task {
          votes
        }
      }
    }
  `,
  remove: gql`
    mutation Remove($id: ID!) {
      deleteTask(id: $id) {
        id
      }
    }
  `,
};

const summarize = (list) => list?.nodes.map(({ title, votes }) => `${title}:${votes}`).join(' ');

/** Stores the task `a` of the tab's user, and shows their tasks with Apollo's hooks. */
async function openTasks(tab: Tab) {
  const { user } = tab.options;
  await tab.other(`mutation {
    createPerson(input: { id: "${user}", name: "Ada" }) { id }
    createTask(input: { id: "${user}-a", ownerId: "${user}", title: "a" }) { id }
  }`);
  const page = tab.render(() => ({
    list: useQuery(documents.list, { variables: { ownerId: user } }).data?.tasksByOwner,
    create: useMutation(documents.create)[0],
    update: useMutation(documents.update)[0],
    remove: useMutation(documents.remove)[0],
  }));
  const shown = () => summarize(page.now.list);
  await tab.expect('first page', shown, 'a:0');
  return {
    page,
    shown,
    create: (title: string, ownerId = user) =>
      page.now.create({ variables: { input: { ownerId, title } } }),
    vote: () =>
      page.now.update({ variables: { id: `${user}-a`, input: { votes: { increment: 1 } } } }),
  };
}

const storedTasks = async (tab: Tab) =>
  summarize(
    await tab.other(`{ tasksByOwner(ownerId: "${tab.options.user}") { nodes { title votes } } }`),
  );

async function models(tab: Tab): Promise<void> {
  const { user } = tab.options;
  const { page, shown, create, vote } = await openTasks(tab);
  await tab.expectLive(`updateTask(id: "${user}-a", input: { title: "c" })`, shown, 'c:0');
  const owner = () => page.now.list.nodes[0].owner.name;
  await tab.expectLive(`updatePerson(id: "${user}", input: { name: "Ida" })`, owner, 'Ida');

  tab.network = 'offline';
  const pending = Promise.all([create('b'), vote()]);
  await tab.expect('optimistic updates', shown, 'b:0 c:1');
  assert.equal(await storedTasks(tab), 'c:0');
  tab.network = 'online';
  await pending;
  assert.equal(await storedTasks(tab), 'b:0 c:1');

  await assert.rejects(create('forged', 'someone else'), tab.api.isDenied);
  await page.now.remove({ variables: { id: `${user}-a` } });
  tab.closeSockets();
  await tab.expectLive(`createTask(input: { ownerId: "${user}", title: "d" })`, shown, 'b:0 d:0');
  assert.equal(await storedTasks(tab), 'b:0 d:0');
  page.close();
}

/** A gateway below level 12 cannot follow the application's own queries. The client must report that, and lose no write. */
async function modelsWithoutFollowing(tab: Tab): Promise<void> {
  const { page, shown, create, vote } = await openTasks(tab);
  const status = tab.render(() => tab.api.useLiveStatus());
  await tab.expect('the status', () => status.now.state, 'interrupted');
  tab.network = 'lossy';
  const pending = Promise.all([vote(), create('b')]);
  await tab.expect('a lost response', () => storedTasks(tab), 'a:1');
  tab.network = 'online';
  await pending;
  assert.equal(await storedTasks(tab), 'a:1 b:0');
  await tab.expect('own writes', shown, 'a:1 b:0');
  await assert.rejects(create('forged', 'someone else'), tab.api.isDenied);
  page.close();
}

/** Leaves writes in the outbox: two increments that the gateway has applied without saying so, and three unsent writes. */
async function storeOutbox(tab: Tab): Promise<void> {
  const { user } = tab.options;
  const { create, vote } = await openTasks(tab);
  const page = tab.render(() => ({
    title: tab.api.useEntry('texts', `${user}/title`),
    likes: tab.api.useCounter('documents', `${user}/likes`),
  }));
  await tab.expect('loading', () => page.now.title.loading || page.now.likes.loading, false);
  assert.equal(await page.now.title.set('online'), true);
  tab.network = 'lossy';
  void Promise.all([vote(), page.now.likes.increment(1)]);
  await tab.expect('lost responses', () => storedState(tab), ['a:1', 1, 'online']);
  tab.network = 'offline';
  void Promise.all([create('b'), vote(), page.now.title.set('offline')]);
  await tab.expect('stored writes', () => tab.stored.length, 5);
}

const storedState = async (tab: Tab) => [
  await storedTasks(tab),
  await valueOf(tab, 'documents', 'likes'),
  await valueOf(tab, 'texts', 'title'),
];

/** Delivers the writes of `storeOutbox`, each once, and without a conflict. */
async function deliverOutbox(tab: Tab): Promise<void> {
  const page = tab.render(() => tab.api.useOutbox());
  await tab.expectUnlessBroken('stored writes', () => tab.stored.length, 0);
  assert.equal(page.now.error, undefined);
  assert.deepEqual(await storedState(tab), ['a:2 b:0', 1, 'offline']);
}

export const scenarios = {
  keys,
  find,
  transactions,
  models,
  modelsWithoutFollowing,
  storeOutbox,
  deliverOutbox,
};

export type Scenario = keyof typeof scenarios;
