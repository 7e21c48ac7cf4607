import { gql } from '@apollo/client';
import { afterEach, describe, expect, test } from '@jest/globals';
import { runSeed } from '../../support/seed.ts';
import { createTypedWorld, idsOf, mutations } from '../typed-world.ts';
import { pass } from '../world.ts';

let world;
afterEach(() => world.close());

const run = (text, variables?) => world.run('ann', text, variables);
const add = (id, due = 99) => run(mutations.create, { input: { id, projectId: 'p', due } });
const pick = (items) => items[Math.floor(Math.random() * items.length)];
const late = 'where: { due: { gte: 30 } }';

function watch(client, text, onData) {
  client.watchQuery({ query: gql(text) }).subscribe(({ data }) => data && onData(data));
}

/** Opens a list. `history` has the distinct counts that it has shown, each with its rows. */
async function open(args) {
  world = await createTypedWorld();
  const [client, history] = [world.connect(), []];
  watch(client, `{ list: tasks(${args}) { totalCount nodes { id } } }`, ({ list }) => {
    const shown = `${list.totalCount} ${idsOf(list)}`;
    if (shown !== history.at(-1)) history.push(shown);
  });
  await pass(5_000);
  return { client, history };
}

describe('while two users write, under random delays and outages', () => {
  const text = `{
    own: tasks(where: { id: { in: ["a", "c", "f"] } }) { nodes { id due } }
    list: tasks(${late}, first: 3) { totalCount nodes { id } aggregate { sum { due } } }
  }`;
  const sumOf = (dues) => dues.reduce((sum, due) => sum + due, 0);

  /** Returns the renders that match no moment so far, apart from the user's own tasks. The sums identify the moments. */
  async function faultsOf(seed, tamper?) {
    world = await createTypedWorld(['ann'], seed);
    const { network, gateway } = world;
    const { execute } = gateway;
    gateway.execute = (...args) => execute(...args).then((result) => tamper?.(result) ?? result);
    // These keep the list from ending.
    for (const id of 'wxyz') await add(id);
    const others = new Map(Object.entries({ b: 20, d: 40, e: 50, w: 99, x: 99, y: 99, z: 99 }));
    const [moments, faults] = [[], []];
    const noteMoment = () => {
      const dues = [...others.values()].filter((due) => due >= 30);
      moments.push(`${dues.length} ${sumOf(dues)}`);
    };
    const writeAsOther = (id, due) => {
      const exists = others.has(id);
      if (exists && due === 0) others.delete(id);
      else others.set(id, due);
      noteMoment();
      if (!exists) return add(id, due);
      return due ? run(mutations.update, { id, input: { due } }) : run(mutations.remove, { id });
    };
    noteMoment();
    const client = world.connect();
    watch(client, text, ({ own, list }) => {
      const dues = own.nodes.map(({ due }) => due).filter((due) => due >= 30);
      const rest = `${list.totalCount - dues.length} ${list.aggregate.sum.due - sumOf(dues)}`;
      if (!moments.includes(rest)) faults.push(`${rest} is not among ${moments}`);
    });
    await pass(pick([50, 5_000]));
    const delay = () => pick([5, 5, 100, 400, 1_500]);
    network.fate = () => ({
      requestMs: delay(),
      responseMs: delay(),
      isLost: Math.random() < 0.05,
    });
    for (let step = 0; step < 30; step++) {
      network.socketDelayMs = delay();
      network.isDown &&= pick([true, false]);
      const due = pick([0, 1, 100 + step ** 2, 1_000 + step ** 2]);
      await pick([
        ...['12b', 'de', 'mn'].map((ids) => () => writeAsOther(pick([...ids]), due)),
        () => void world.mutate(client, mutations.update, { id: pick([...'acf']), input: { due } }),
        pick([
          () => network.cut(),
          () => gateway.publish({ tenant: 'ann', isGap: true }),
          () => void client.refetchObservableQueries().catch(() => undefined),
        ]),
      ])();
      await pass(pick([0, 50, 450, 1_200, 3_000]));
    }
    network.isDown = false;
    await pass(120_000);
    if (!tamper) expect(client.readQuery({ query: gql(text) })).toMatchObject(await run(text));
    return faults;
  }

  const runs = Number(process.env.QUORATE_CLIENT_RUNS ?? 3);
  test.each(Array.from({ length: runs }, (_, at) => runSeed + at))(
    'every summary was true at some moment, and has the own edits (seed %i)',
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

describe('after a gap, as when access changes', () => {
  /** Moves all six tasks into or out of the list, without their events. */
  async function setAll(due) {
    const { followers, log, publish } = world.gateway;
    const [paused, { length }] = [[...followers], log];
    followers.clear();
    for (const id of 'abcdef') await run(mutations.update, { id, input: { due } });
    log.length = length;
    for (const follower of paused) followers.add(follower);
    publish({ tenant: 'ann', isGap: true });
  }
  const args = 'where: { due: { gte: 99 } }, first: 2';
  const countsIn = (history) => [...new Set(history.map((shown) => parseInt(shown)))];

  test.each([100, 2_100, 5_000])(
    'the count arrives with the rows, %i ms after the last gap',
    async (ms) => {
      const { history } = await open(args);
      for (const [due, expected] of [
        [99, '6 ab'],
        [1, '0 '],
        [99, '6 ab'],
      ]) {
        await setAll(due);
        await pass(100);
        expect(history.at(-1)).toBe(expected);
        await pass(ms - 100);
      }
      expect(countsIn(history)).toEqual([0, 6]);
    },
  );

  test('a list that had all rows does not set the count until it is read again', async () => {
    const { history } = await open(args);
    world.network.fate = () => ({ requestMs: 2_000 });
    await add('x');
    await pass(100);
    await setAll(99);
    await pass(100);
    await add('y');
    await pass(10_000);
    expect(history.slice(0, 3)).toEqual(['0 ', '1 x', '1 xy']);
    expect(countsIn(history)).toEqual([0, 1, 8]);
  });
});

describe('deleting a row lowers a count only if that includes it', () => {
  test.each([
    ['created', '1', () => add('1'), '4 cde'],
    ['renamed', 'c', () => run(mutations.update, { id: 'c', input: { title: 'New' } }), '3 de'],
  ])('after another user has %s it', async (_, id, change, expected) => {
    const { client, history } = await open(`${late}, first: 3`);
    world.network.fate = () => ({ status: 502 });
    await change();
    await pass(100);
    void world.mutate(client, mutations.remove, { id });
    await pass(5_000);
    expect(history.at(-1)).toBe(expected);
  });

  test('after another user has deleted it, and the event is late', async () => {
    const { client, history } = await open(`${late}, first: 3`);
    world.network.fate = () => ({ requestMs: 500 });
    await add('x');
    await pass(200);
    world.network.socketDelayMs = 60_000;
    await run(mutations.remove, { id: 'c' });
    await pass(1_000);
    world.network.cut();
    void world.mutate(client, mutations.remove, { id: 'c' });
    await pass(1_000);
    expect(history).toEqual(['4 cde', '4 de']);
  });
});
