import { gql } from '@apollo/client';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { livenessOf } from '../../../packages/client/src/sync/live-status.ts';
import { runSeed } from '../../support/seed.ts';
import { createTypedWorld, idsOf, mutations } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world, client;
afterEach(() => world.close());

const run = (text, variables?) => world.run('ann', text, variables);
const add = (id, projectId = 'p', due = 99) =>
  run(mutations.create, { input: { id, projectId, due } });
const remove = (id) => void world.mutate(client, mutations.remove, { id });
const pick = (items) => items[Math.floor(Math.random() * items.length)];
const paged = '{ tasks(first: 3) { totalCount nodes { id } } }';
const countOf = ({ tasks }) => tasks.totalCount;

const recount = () =>
  finish(client.query({ query: gql('{ tasks { totalCount } }'), fetchPolicy: 'network-only' }));

async function start(seed?) {
  world = await createTypedWorld(['ann'], seed);
  client = world.connect();
}

/** Returns the distinct pairs of a status and a value that a query shows. */
function watch(text, valueOf = countOf, context = {}) {
  const [query, seen] = [client.watchQuery({ query: gql(text), context }), []];
  const note = () => {
    const { data, loading } = query.getCurrentResult();
    const shown = data && !loading && `${livenessOf(client).current().state} ${valueOf(data)}`;
    if (shown && shown !== seen.at(-1)) seen.push(shown);
  };
  query.subscribe(note);
  livenessOf(client).subscribe(note);
  return seen;
}

/** Like `watch`, from the moment at which the query has settled. */
async function open(...args) {
  const seen = watch(...args);
  await pass(5_000);
  seen.splice(0, seen.length - 1);
  return seen;
}

const runs = Number(process.env.QUORATE_CLIENT_RUNS ?? 3);
// In seed 38, a deletion is refused while a count is read.
test.each([...new Set([38, ...Array.from({ length: runs }, (_, at) => runSeed + at)])])(
  'while two users remove the same rows, a live summary was true since the last outage (seed %i)',
  async (seed) => {
    await start(seed);
    const { network } = world;
    // Each sum identifies a set of tasks.
    const dues = Array.from({ length: 24 }, (_, at) => 2 ** (at + 7));
    for (const due of dues) await add(`t${due}`, 'p', due);
    // These keep the list from ending.
    for (const id of 'stuvwxyz') await add(`z${id}`, 'p', 0);
    const [own, others] = [new Set(), []];
    let oldest = 0;
    const summaryAt = (moment, shownSum) => {
      // A deletion counts once its row has gone. The second one of a task is refused and rolled back.
      const isKept = (due) =>
        !own.has(due) || rows.includes(due) || (others.includes(due) && shownSum & due);
      const left = dues.filter((due) => isKept(due) && !others.slice(0, moment).includes(due));
      return `${left.length + 8} ${left.reduce((sum, due) => sum + due, 0)}`;
    };
    const text = `{
      tasks(where: { due: { notIn: [10, 20, 30, 40, 50, 60, 99] } }, first: 6) { totalCount aggregate { sum { due } } nodes { due } }
      projects { nodes { tasks { totalCount } } }
    }`;
    let rows = [];
    const seen = await open(text, ({ tasks, projects }) => {
      rows = tasks.nodes.map(({ due }) => due);
      if (projects.nodes.map(countOf).includes(0)) return 'placeholder';
      const shown = `${tasks.totalCount} ${tasks.aggregate.sum.due}`;
      const allowed = [0, ...others]
        .map((_, moment) => summaryAt(moment, tasks.aggregate.sum.due))
        .slice(oldest);
      return allowed.includes(shown) ? 'right' : `wrong: ${shown}`;
    });
    const delay = () => pick([5, 100, 400, 1_500]);
    network.fate = () => ({ requestMs: delay(), responseMs: delay() });
    for (let step = 0; step < 30; step++) {
      network.socketDelayMs = pick([5, 400, 3_000]);
      const due = pick(rows.slice(0, 2));
      const removeAsOther = () =>
        others.push(due) &&
        world.gateway.execute('ann', { query: mutations.remove, variables: { id: `t${due}` } });
      const reconnect = async () => {
        network.cut();
        await pass(50);
        await removeAsOther();
        oldest = others.length;
        network.isDown = false;
      };
      await pick([
        () => own.add(due) && remove(`t${due}`),
        () => own.add(due) && remove(`t${due}`),
        removeAsOther,
        () => void client.refetchObservableQueries().catch(() => undefined),
        pick([
          reconnect,
          () => add(`n${step}`, `q${step}`).then(() => run(mutations.project, { id: `q${step}` })),
        ]),
      ])();
      await pass(pick([10, 450, 1_200, 3_000]));
    }
    await pass(60_000);
    expect(seen.filter((shown) => /live wrong|placeholder/.test(shown))).toEqual([]);
    expect(seen.at(-1)).toBe('live right');
    expect(client.readQuery({ query: gql(text) })).toMatchObject(await run(text));
  },
);

describe('removing a row', () => {
  test.each([
    ['a new page', () => undefined],
    ['a refetched page', () => finish(client.refetchObservableQueries())],
  ])('of %s lowers its count immediately, and keeps the status', async (_, prepare) => {
    await start();
    const seen = await open(paged);
    await prepare();
    world.network.fate = () => ({ requestMs: 1_000 });
    remove('a');
    for (const ms of [10, 10_000]) {
      await pass(ms);
      expect(seen).toEqual(['live 6', 'live 5']);
    }
  });

  test('of a page that is not live is checked, because its count may have been read after the row', async () => {
    await start();
    const seen = await open(paged, countOf, { live: false });
    world.network.fate = () => ({ requestMs: 1_000 });
    remove('a');
    await pass(10);
    expect(seen.at(-1)).toBe('connecting 5');
    await pass(10_000);
    expect(seen.slice(-2)).toEqual(['connecting 5', 'live 5']);
  });

  test('that a later count of the application has missed subtracts nothing', async () => {
    await start();
    const seen = await open(paged);
    world.network.socketDelayMs = 3_000;
    await run(mutations.remove, { id: 'a' });
    await recount();
    remove('a');
    await pass(10_000);
    expect(seen).toEqual(['live 6', 'live 5']);
  });

  test.each([true, false])(
    'that only another query has read is reported until it is counted (live: %s)',
    async (live) => {
      await start();
      await finish(client.query({ query: gql('{ task(id: "a") { id } }') }));
      await run(mutations.remove, { id: 'a' });
      const seen = await open('{ tasks { totalCount } }', countOf, { live });
      remove('a');
      await pass(10_000);
      expect([...new Set(seen.filter((one) => one.startsWith('live')))]).toEqual(['live 5']);
      expect(seen.at(-1)).toBe('live 5');
    },
  );
});

test('a feed starts with rows that were read after its count', async () => {
  await start();
  const { follow, followers } = world.gateway;
  const afterRead = jest.fn().mockImplementationOnce(() => {
    followers.clear();
    return run(mutations.remove, { id: 'a' });
  });
  world.gateway.follow = (tenant, request, deps) => follow(tenant, request, { ...deps, afterRead });
  const seen = watch(paged, ({ tasks }) => `${tasks.totalCount} ${idsOf(tasks)}`);
  await pass(5_000);
  expect(seen).toContain('connecting 6 bcd');
});

test('an update of a row that the count has missed is reported', async () => {
  await start();
  const seen = await open(paged);
  world.network.socketDelayMs = 3_000;
  await run(mutations.remove, { id: 'a' });
  await recount();
  void world.mutate(client, mutations.update, { id: 'a', input: { title: 'New' } });
  await pass(10_000);
  expect(seen.lastIndexOf('live 6')).toBe(0);
  expect(seen.at(-1)).toBe('live 5');
});

test.each([
  ['refused', '', ['live 6', 'live 5', 'live 6', 'live 5']],
  ['undone by another user', 'a', ['live 6', 'live 5', 'connecting 5', 'connecting 6', 'live 6']],
])(
  'a count that is read after a removal was %s ends as the gateway has it',
  async (_, restored, expected) => {
    await start();
    await world.writeFirst(client);
    const seen = await open(paged);
    world.gateway.followers.clear();
    world.network.fate = ({ query }) => ({ requestMs: query.startsWith('mutation') ? 100 : 1_000 });
    if (!restored) await run(mutations.remove, { id: 'a' });
    remove('a');
    if (!restored) await recount();
    await pass(200);
    if (restored) await add(restored).then(() => pass(5_000));
    expect(seen).toEqual(expected);
  },
);

test('a count is not live after an outage until a read has replaced it', async () => {
  await start();
  const seen = await open(paged);
  world.network.cut();
  await add('x');
  await add('y');
  world.network.fate = () => ({ responseMs: 4_000 });
  world.network.isDown = false;
  remove('a');
  await pass(20_000);
  expect(seen.filter((one) => one.startsWith('live'))).toEqual(['live 6', 'live 7']);
});

describe.each([true, false])('while a nested summary cannot be read (live: %s)', (live) => {
  const namesOf = ({ projects }) => projects.nodes.map(({ id, name }) => name ?? id).join('');
  const failRereads = () =>
    (world.network.fate = ({ extensions }) => extensions?.quorate?.read && { status: 502 });

  test.each([
    'totalCount',
    'totalCount(upTo: 5)',
    'aggregate { sum { due } }',
    'groups(by: due) { count }',
  ])('only the row that selects its %s is held back', async (field) => {
    await start();
    const plain = await open('{ projects { nodes { id name } } }', namesOf);
    const seen = await open(`{ projects { nodes { id name tasks { ${field} } } } }`, namesOf, {
      live,
    });
    failRereads();
    await add('x', 'q');
    await run(mutations.project, { id: 'q' });
    await pass(5_000);
    void world.mutate(client, mutations.rename, { id: 'p', name: 'P' });
    await pass(10);
    expect([plain.at(-1), seen.at(-1)]).toEqual(['interrupted Pq', 'interrupted P']);
    world.network.fate = () => ({});
    await pass(30_000);
    expect(seen.at(-1)).toBe('live Pq');
  });

  test.each([
    '{ project(id: "q") { tasks { totalCount } } }',
    '{ tasksByProject(projectId: "q") { totalCount } }',
    '{ task(id: "x") { project { tasks { totalCount } } } }',
  ])('%s misses the cache', async (text) => {
    await start();
    await open('{ projects { nodes { id } } tasks { nodes { id } } }', namesOf);
    await open('{ projects { nodes { id tasks { totalCount } } } }', namesOf, { live });
    failRereads();
    await add('x', 'q');
    await run(mutations.project, { id: 'q' });
    await pass(5_000);
    expect((await finish(client.query({ query: gql(text) }))).data).toMatchObject(await run(text));
  });

  test('a row that the user has moved into the list is shown, and reported', async () => {
    await start();
    await finish(client.query({ query: gql('{ project(id: "p") { id } }') }));
    const text =
      '{ projects(where: { name: { eq: "P" } }) { nodes { name tasks { totalCount } } } }';
    const seen = await open(text, namesOf, { live });
    failRereads();
    void world.mutate(client, mutations.rename, { id: 'p', name: 'P' });
    await pass(5_000);
    expect(seen.slice(-2)).toEqual(['connecting P', 'interrupted P']);
  });
});

test("a failed count recovers although the application's own query has replaced it", async () => {
  await start();
  const seen = await open(paged);
  world.network.fate = ({ extensions }) => extensions?.quorate?.read && { status: 502 };
  await run(mutations.update, { id: 'a', input: { title: 'New' } });
  await pass(60_000);
  expect(seen.at(-1)).toBe('interrupted 6');
  world.network.fate = () => ({});
  await recount();
  await pass(30_000);
  expect(seen.at(-1)).toBe('live 6');
});

test('a row that returns is not live with the count that it left with', async () => {
  await start();
  const rename = (name) => run(mutations.rename, { id: 'p', name });
  await rename('P');
  const seen = await open(
    '{ projects(where: { name: { eq: "P" } }) { nodes { tasks { totalCount } } } }',
    ({ projects }) => `[${projects.nodes.map(countOf)}]`,
  );
  for (const step of [() => rename('Q'), () => add('x')]) await step().then(() => pass(3_000));
  world.network.fate = () => ({ responseMs: 3_000 });
  await rename('P');
  await pass(15_000);
  expect(seen.filter((one) => one.startsWith('live'))).toEqual(['live [6]', 'live []', 'live [7]']);
});
