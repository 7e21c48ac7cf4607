import { gql } from '@apollo/client';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { runSeed } from '../../support/seed.ts';
import {
  createTypedWorld,
  generatedSdl,
  idsOf,
  memoryStorage,
  mutations,
  outboxOf,
} from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world;
afterEach(() => world.close());

const run = (text, variables?) => world.run('ann', text, variables);
const add = (id, due = 99, projectId = 'p') =>
  run(mutations.create, { input: { id, projectId, due } });
const create = (client, id) =>
  world.mutate(client, mutations.create, { input: { id, projectId: 'p', due: 99 } });
const pick = (items) => items[Math.floor(Math.random() * items.length)];
const isWrite = ({ query }) => query.startsWith('mutation');
const late = 'where: { due: { gte: 30 } }';
const count = `{ list: tasks(${late}) { totalCount } }`;
const paged = `{ list: tasks(${late}, first: 3) { totalCount nodes { id } } }`;
const countOf = ({ list }) => list.totalCount;

/** Returns the distinct values that a query shows. */
function historyOf(client, text, valueOf = countOf, options = {}) {
  const seen = [];
  client.watchQuery({ query: gql(text), ...options }).subscribe(({ data }) => {
    if (data && valueOf(data) !== seen.at(-1)) seen.push(valueOf(data));
  });
  return seen;
}

async function open(text, valueOf?, options?) {
  world = await createTypedWorld();
  const client = world.connect();
  const history = historyOf(client, text, valueOf, options);
  await pass(5_000);
  return { client, history };
}

describe('under random delays, outages and reloads', () => {
  const text = `{
    all: tasks { nodes { id due projectId } }
    list: tasks(${late}, first: 2) { totalCount nodes { id } aggregate { sum { due } avg { due } } groups(by: projectId) { key { projectId } count } }
    projects { nodes { id tasks { totalCount } } }
  }`;

  function faultIn({ all, list, projects }) {
    const matches = all.nodes.filter(({ due }) => due >= 30);
    const sum = matches.reduce((total, { due }) => total + due, null);
    const sizeOf = (tasks, id) => tasks.filter(({ projectId }) => projectId === id).length;
    const expected = JSON.stringify([
      [matches.length, sum, sum && sum / matches.length],
      [...'pq'].filter((id) => sizeOf(matches, id)).map((id) => id + sizeOf(matches, id)),
      [...'pq'].map((id) => sizeOf(all.nodes, id)),
    ]);
    const shown = JSON.stringify([
      [list.totalCount, list.aggregate.sum.due, list.aggregate.avg.due],
      list.groups.map((group) => group.key.projectId + group.count),
      projects.nodes.map(({ tasks }) => tasks.totalCount),
    ]);
    return shown === expected ? undefined : `${shown} instead of ${expected}`;
  }

  /** Returns the renders whose summaries differ from the records on the page. */
  async function faultsOf(seed, tamper?) {
    world = await createTypedWorld(['ann'], seed);
    const { network, gateway } = world;
    const { execute } = gateway;
    gateway.execute = (...args) => execute(...args).then((result) => tamper?.(result) ?? result);
    await run(mutations.project, { id: 'q' });
    const delay = () => pick([5, 5, 100, 400, 1_500]);
    network.fate = () => ({
      requestMs: delay(),
      responseMs: delay(),
      isLost: Math.random() < 0.05,
    });
    const [rows, storage, histories] = [new Map(), memoryStorage(), []];
    let [client, tab, ids] = [undefined, {}, [...'abcdef']];
    const reload = () => {
      tab.isClosed = true;
      client?.stop();
      tab = {};
      client = world.connect({ outbox: outboxOf(rows, tab), models: { storage } });
      histories.push(historyOf(client, text, faultIn));
    };
    const update = (input) => () =>
      void world.mutate(client, mutations.update, { id: pick(ids), input });
    const send = (mutation, variables) => () => void world.mutate(client, mutation, variables);
    const everydayWrites = (step) => {
      const input = { projectId: pick([...'pq']), due: pick([1, 35, 70]) };
      const some = [pick(ids), pick(ids)];
      return [
        send(mutations.upsert, { id: pick([...some, `u${step}`]), input }),
        send(mutations.createMany, { inputs: [input, input] }),
        send(mutations.updateMany, { ids: some, input }),
        send(mutations.removeMany, { ids: some }),
      ];
    };
    gateway.faults.of = () => pick([false, false, false, false, 'NONE', 'UNKNOWN']);
    reload();
    for (let step = 0; step < 25; step++) {
      network.socketDelayMs = delay();
      network.isDown &&= pick([true, false]);
      pick([
        ...[1, 35, 70].map((due) => update({ due })),
        update({ projectId: pick([...'pq']) }),
        () => void create(client, (ids = [...ids, `n${step}`]).at(-1)),
        () => void world.mutate(client, mutations.remove, { id: pick(ids) }),
        ...(tamper ? [] : everydayWrites(step)),
        pick([
          reload,
          () => network.cut(),
          () => void client.refetchObservableQueries().catch(() => undefined),
        ]),
      ])();
      await pass(pick([0, 50, 450, 1_200, 3_000]));
    }
    network.isDown = false;
    await pass(120_000);
    if (!tamper) expect(client.readQuery({ query: gql(text) })).toMatchObject(await run(text));
    return histories.flat().filter(Boolean);
  }

  const runs = Number(process.env.QUORATE_CLIENT_RUNS ?? 3);
  test.each(Array.from({ length: runs }, (_, at) => runSeed + at))(
    'every render has exact summaries (seed %i)',
    async (seed) => {
      expect(await faultsOf(seed)).toEqual([]);
    },
  );

  test('control: not if the gateway reports no record as included', async () => {
    const forget = ({ extensions }) =>
      void Object.assign(extensions?.quorate?.counted ?? {}, { fields: {} });
    expect(await faultsOf(1, forget)).not.toEqual([]);
  });
});

test('a quiet page makes no request for its counts but its own query', async () => {
  await open(`{ projects { nodes { tasks { totalCount } } } ${paged.slice(1)}`);
  await pass(60_000);
  expect(world.network.requests).toHaveLength(1);
});

test('a first count is repeated if a write overlaps it', async () => {
  const { client } = await open('{ projects { nodes { id } } }', () => 0);
  world.network.fate = (request) => (isWrite(request) ? { responseMs: 5_000 } : { requestMs: 300 });
  const history = historyOf(client, count);
  await pass(50);
  void create(client, 'x');
  await pass(10_000);
  expect(history).toEqual([5]);
});

test('a late departure does not undo the write that put the record back', async () => {
  const { client, history } = await open(`{ task(id: "c") { id } ${paged.slice(1)}`);
  await pass();
  const setDue = (due) => void world.mutate(client, mutations.update, { id: 'c', input: { due } });
  world.network.socketDelayMs = 300;
  world.network.fate = () => ({ requestMs: 400 });
  setDue(1);
  await pass(450);
  setDue(99);
  await pass(10_000);
  expect(history).toEqual([4, 3, 4]);
});

test('a record whose ID a gateway corrects counts once', async () => {
  world = await createTypedWorld(['ann'], 1, generatedSdl);
  world.network.restricted.add('ann');
  const [gatewayFetch, authorization] = [fetch, `Bearer ${world.token}`];
  globalThis.fetch = (url, init) => gatewayFetch(url, { ...init, headers: { authorization } });
  const client = world.connect({ credential: 'a session that a proxy exchanges for a token' });
  const history = historyOf(client, count);
  await pass();
  world.network.fate = (request) =>
    isWrite(request) ? { responseMs: 1_000 } : { requestMs: 1_200 };
  const context = { onRecordId: jest.fn() };
  void world.mutate(client, mutations.create, { input: { projectId: 'p', due: 99 } }, { context });
  await finish(client.refetchObservableQueries());
  await pass(10_000);
  expect([context.onRecordId.mock.calls.length, history]).toEqual([2, [4, 5]]);
});

test('a count follows others while more writes are queued than a request can name', async () => {
  const { client, history } = await open(count);
  world.network.fate = (request) => ({ responseMs: isWrite(request) ? 700 : 300 });
  for (let at = 0; at < 120; at++) void create(client, `n${at}`);
  await pass(2_000);
  await add('x');
  await pass(4_000);
  expect(history.slice(history.indexOf(124))).toEqual([124, 125]);
});

test.each([
  ['is created', () => add('1'), '4 1cd', '5 1cd'],
  ['is deleted', () => run(mutations.remove, { id: 'c' }), '4 de', '3 def'],
  ['leaves', () => run(mutations.update, { id: 'c', input: { due: 1 } }), '4 de', '3 def'],
])(
  'beside a list with more pages, a count waits for a read if a row %s',
  async (_, change, during, after) => {
    const { history } = await open(paged, ({ list }) => `${list.totalCount} ${idsOf(list)}`);
    world.network.fate = () => ({ status: 502 });
    await change();
    await pass(10_000);
    expect(history).toEqual(['4 cde', during]);
    world.network.fate = () => ({});
    await pass(30_000);
    expect(history.at(-1)).toBe(after);
  },
);

test('a new row appears with its count, however long that takes', async () => {
  const text = '{ projects { nodes { id tasks { totalCount } } } }';
  const { history } = await open(text, ({ projects }) =>
    projects.nodes.map(({ tasks }) => tasks.totalCount).join(''),
  );
  for (const [id, delayMs] of [
    ['q', 200],
    ['r', 2_000],
  ]) {
    world.network.fate = () => ({ responseMs: delayMs });
    world.network.socketDelayMs = delayMs;
    await add(`of-${id}`, 1, id);
    await run(mutations.project, { id });
    await pass(20_000);
  }
  expect(history).toEqual(['6', '61', '611']);
});

describe('with levels in headers', () => {
  const at = (level) => ({ context: { live: false, headers: { 'quorate-consistency': level } } });

  test('a weaker read does not replace the count', async () => {
    const { client, history } = await open(count, countOf, at('QUORUM'));
    const { execute } = world.gateway;
    jest.spyOn(world.gateway, 'execute').mockImplementationOnce(async (...args) => {
      const result = await execute(...args);
      result.data.list.totalCount = 3;
      return result;
    });
    await finish(client.query({ query: gql(count), fetchPolicy: 'network-only', ...at('ONE') }));
    await pass(5_000);
    expect(history).toEqual([4]);
  });

  test('a stronger query has the count read again', async () => {
    const { client } = await open(count, countOf, at('ONE'));
    await add('x');
    const history = historyOf(client, count, countOf, at('QUORUM'));
    await pass(5_000);
    expect(history.at(-1)).toBe(5);
  });
});

test('in an outage, eight lists make about as many requests as one, and recover together', async () => {
  const failures = [];
  for (const lists of [1, 8]) {
    if (lists > 1) await world.close();
    const { client } = await open('{ projects { nodes { id } } }', () => 0);
    const histories = Array.from({ length: lists }, (_, at) =>
      historyOf(client, count.replace('30', `${30 - at}`)),
    );
    await pass(5_000);
    const fate = (world.network.fate = jest.fn(() => ({ status: 502 })));
    await add('x');
    await pass(30_000);
    fate.mockClear();
    await pass(300_000);
    failures.push(fate.mock.calls.length);
    world.network.fate = () => ({});
    await pass(18_000);
    expect(histories).toEqual(histories.map(() => [4, 5]));
  }
  expect(failures[1]).toBeLessThan(1.5 * failures[0]);
});
