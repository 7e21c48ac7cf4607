import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { partitionPrefix, partitionSplitKeys } from '../../src/data/models/partition.ts';
import { fairShares } from '../../src/data/topology/load/fullness.ts';
import { moveTo, pinsOf, splitAt } from '../../src/data/topology/range-edits.ts';
import { rangesOfSplitKeys } from '../../src/replication/placement/key-range.ts';
import { BalancerWorld, sized } from './balancer-world.ts';

const times = (length, make) => Array.from({ length }, (_, nth) => make(nth));
const ids = (count) => times(count, (nth) => `${1e6 + nth}`);
const membersOf = (count, place = () => ({})) =>
  times(count, (nth) => ({ id: `replica-${nth + 1}`, ...place(nth) }));
const twelve = membersOf(12);

const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
const layouts = {
  'no zones': [twelve],
  'three zones': [membersOf(12, (nth) => ({ zone: `z${nth % 3}` }))],
  'uneven zones': [membersOf(12, (nth) => ({ zone: `z${nth < 2 ? 0 : 1 + (nth % 2)}` }))],
  'two regions': [
    membersOf(12, (nth) => ({ region: nth < 4 ? 'eu' : 'us' })),
    { regions, replicationFactor: 6 },
  ],
};

const tenants = (count, megabytesOf, settings, seed = '') =>
  times(count, (nth) =>
    ['A', 'B', 'C'].map((model) =>
      sized(`t${seed}-${nth}/${model}`, megabytesOf(nth) / 3, ids(4), settings),
    ),
  ).flat();
/** A few values are far larger than the others. */
const partitioned = (id, megabytes, settings) =>
  sized(
    id,
    megabytes,
    times(300, (nth) =>
      ids(1 + Math.floor(200 / (nth + 1))).map((key) => partitionPrefix(`${nth}`) + key),
    ).flat(),
    { ...settings, splitKeys: partitionSplitKeys, model: { partitionBy: 'boardId' } },
  );
const shapes = {
  'many small tenants': (seed, settings) =>
    tenants(30 + (seed % 100), (nth) => 10 + ((nth * seed) % 50), settings, seed),
  'one large tenant': (seed, settings) => [
    sized(`t${seed}/Log`, 500 + (seed % 5_000), ids(1_000), settings),
  ],
  'a partitioned model': (seed, settings) => [partitioned(`t${seed}/Task`, 2_000, settings)],
  'a hashed keyspace beside a model': (seed, settings) => [
    sized(`t${seed}/old`, 1_000, [''], { ...settings, partitioner: 'CONSISTENT_HASH' }),
    sized(`t${seed}/Log`, 2_000, ids(1_000), settings),
  ],
};

describe.each(Object.keys(shapes))('%s on twelve replicas', (shape) => {
  test('fill none beyond 1.3 times its share, and come to rest under load and sampling errors', async () => {
    const input = fc.record({
      layout: fc.constantFrom(...Object.keys(layouts)),
      seed: fc.noBias(fc.nat(1e6)),
      perSecond: fc.constantFrom(0, 1_500, 9_000),
    });
    const property = fc.asyncProperty(input, async ({ layout, seed, perSecond }) => {
      const [members, settings] = layouts[layout];
      const keyspaces = shapes[shape](seed, settings);
      const world = new BalancerWorld(members, keyspaces);
      for (const [{ tenant, name, partitioner }, { samples }] of keyspaces.slice(-4)) {
        const keys = samples.filter((_, nth) => nth % 8 === 0);
        const load = keys.map(({ key }) => ({ key, perSecond: perSecond / keys.length }));
        if (partitioner === 'RANGE') world.loads.set(`${tenant}/${name}`, load);
      }
      let draws = seed;
      world.error = () => 1 + 0.03 * Math.sin((draws += 1));
      await world.settle();
      expect(world.fullest).toBeLessThanOrEqual(1.3);
      if (perSecond === 0) expect(world.moves).toBeLessThanOrEqual(15);
    });
    await fc.assert(property, { numRuns: 6 });
  }, 60_000);
});

describe('small tenants', () => {
  const listed = (world) => Object.keys(world.record.ranges ?? {});

  test('stay out of the topology record if their homes are even enough', async () => {
    const world = new BalancerWorld(
      twelve,
      tenants(1_000, () => 3),
    );
    await world.settle();
    expect(world.fullest).toBeLessThanOrEqual(1.3);
    expect(listed(world)).toEqual([]);
  });

  test('stay at home while a large one can make room', async () => {
    const world = new BalancerWorld(twelve, [
      ...tenants(200, () => 3),
      sized('big/Log', 3_000, ids(1_000)),
    ]);
    await world.settle();
    expect(listed(world)).toEqual(['big/Log']);
  });

  test('move with all their models, and are not split', async () => {
    const world = new BalancerWorld(
      twelve,
      tenants(40, () => 30),
    );
    await world.settle();
    expect(listed(world).length).toBeGreaterThan(0);
    for (const id of listed(world))
      for (const model of 'ABC')
        expect(world.rangesOf(id.replace(/.$/, model))).toEqual([world.rangesOf(id)[0]]);
  });

  test('stay at home in a nearly empty cluster', async () => {
    const world = new BalancerWorld(
      twelve,
      tenants(1, () => 5),
    );
    expect(await world.run(10)).toBe(0);
  });
});

test('nothing is split while every replica holds every key', async () => {
  const world = new BalancerWorld(membersOf(3), [sized('t/Log', 3_000, ids(1_000))]);
  expect(await world.run(10)).toBe(0);
});

test('a partitioned model is split within a value only if that is huge', async () => {
  const world = new BalancerWorld(twelve, [partitioned('t/Task', 500)]);
  await world.settle();
  const within = world.rangesOf('t/Task').filter(({ from }) => from.length > 8);
  // Only the first value, with a seventh of the keys, exceeds 64 MiB.
  expect(within.map(({ from }) => from.slice(0, 9))).toEqual([partitionPrefix('0')]);
});

describe('a manual move', () => {
  const [keyspace, measurement] = sized('t/Log', 3_000, ids(1_000), { hasHome: undefined });
  const halves = splitAt(rangesOfSplitKeys([]), '1000500');

  test.each([
    ['of this release', moveTo(halves, '1000500', 7)],
    ['of an earlier release', [halves[0], { from: '1000500', point: 7 }]],
  ])('%s is never undone, even after splits', async (_, ranges) => {
    const world = new BalancerWorld(twelve, [[keyspace, measurement]], {
      ranges: { 't/Log': ranges },
    });
    await world.settle();
    const after = world.rangesOf('t/Log');
    const { true: placed, false: others } = Object.groupBy(after, ({ from }) => from >= '1000500');
    expect(placed.length).toBeGreaterThan(1);
    expect(placed.filter(({ point }) => point !== 7)).toEqual([]);
    expect(others.some(pinsOf(keyspace, after))).toBe(false);
    expect(new Set(others.map(({ point }) => point)).size).toBeGreaterThan(1);
  });
});

test('a canceled automatic move is not repeated for an hour', async () => {
  const world = new BalancerWorld(twelve, [sized('t/Log', 60, ids(100))]);
  world.cancelsMoves = true;
  await world.run(55);
  expect(world.moves).toBe(1);
  await world.run(10);
  expect(world.moves).toBe(2);
});

describe('at the limit', () => {
  test('of 900 automatic ranges, a keyspace is still spread', async () => {
    const ranges = ids(899).reduce((all, at) => splitAt(all, at), rangesOfSplitKeys([], 't'));
    const world = new BalancerWorld(twelve, [sized('t/Log', 900_000, ids(1_000))], {
      ranges: { 't/Log': ranges },
    });
    await world.settle();
    expect(world.rangesOf('t/Log')).toHaveLength(900);
    expect(world.fullest).toBeLessThanOrEqual(1.3);
  });

  test('of the topology record, half of it is left to operators', async () => {
    const long = ids(1_000).map((key) => 'k'.repeat(1_000) + key);
    const world = new BalancerWorld(twelve, [
      sized('t/Log', 900_000, long),
      sized('u/Log', 90_000, long),
    ]);
    await world.settle();
    expect(JSON.stringify(world.record.ranges).length).toBeLessThan(540_000);
    expect(world.fullest).toBeLessThanOrEqual(1.3);
  });
});

test('a share counts what the zones and regions force onto a replica', () => {
  const sharesIn = (layout, copies) => [
    ...new Set(fairShares(layouts[layout][0], [{ copies, bytes: 120 }]).values()),
  ];
  expect(sharesIn('three zones', 3)).toEqual([30]);
  expect(sharesIn('uneven zones', 3)).toEqual([60, 30]);
  expect(sharesIn('two regions', regions)).toEqual([90, 45]);
});

test('a model is reported once its last range has been hot for five minutes', async () => {
  const names = ['Log', 'Counter', 'Listed'];
  const world = new BalancerWorld(
    twelve,
    names.map((name) => sized(`t/${name}`, 1, ids(4), { model: {} })),
  );
  const hotAfter = async (minutes, perSecond) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      const keysOf = {
        Log: (nth) => `${2e6 + 30 * (clock += 1) + nth}`,
        Counter: () => 'k',
        Listed: () => '',
      };
      for (const name of names)
        world.loads = new Map(world.loads).set(
          `t/${name}`,
          times(30, (nth) => ({ key: keysOf[name](nth), perSecond })),
        );
      await world.run(1);
    }
    return (await world.hotModels.list()).map(({ name }) => name);
  };
  let clock = 0;
  expect(await hotAfter(4, 100)).toEqual([]);
  expect(await hotAfter(3, 100)).toEqual(['Log']);
  expect(await hotAfter(1, 10)).toEqual([]);
});
