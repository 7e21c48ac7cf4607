import { describe, expect, test } from '@jest/globals';
import { pruneDroppedKeyspaces } from '../../src/data/topology/range-administration.ts';
import { startChange } from '../../src/data/topology/record.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const letters = [...'abcdefghijklmnopqrstuvwxyz'];
const log = { tenant: 'acme', keyspace: 'log' };

/** Sets up two gateways, five replicas and a keyspace split at "m". */
async function world(initialMembers) {
  const options = { share: 1, gateway: 'bench', initialMembers };
  const bench = new Bench(5, undefined, undefined, options);
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  await bench.keyspace('log', { partitioner: 'RANGE', splitKeys: ['m'] });
  await bench.keyspace('carts');
  const desk = (act, ...args) =>
    bench.run(bench.gateways[0].topology.administration.ranges[act](...args));
  const refused = (act, ...args) => rejectionOf(desk(act, ...args));
  const put = (key, value, at = 0) =>
    bench.run(bench.gateways[at].store.put(me, { keyspace: 'log', key, value: String(value) }, {}));
  return { bench, desk, refused, put };
}

async function done({ bench }) {
  for (let second = 0; second < 120; second += 1) {
    if (bench.gateways.every(({ topology }) => !topology.manager.current.change)) return;
    await bench.clock.advance(1_000);
  }
  throw new Error(`it still waits: ${bench.gateway.topology.mover.waitsFor}`);
}

/** Returns the replicas that actually store the key. */
const holding = (bench, key) =>
  bench.replicas
    .filter(({ inner }) => (inner.snapshot().get(`acme\0log\0${key}`)?.digest ?? 0n) !== 0n)
    .map(({ id }) => id);

/** Reads all keys in pages of `first`, alternating gateways. */
async function walk(bench, first, level = 'QUORUM') {
  const found = [];
  for (let [after, nth] = [undefined, 0]; ; nth += 1) {
    const page = await bench.run(
      bench.gateways[nth % 2].store.range(me, { keyspace: 'log', first, after }, { level }),
    );
    for (const { entry } of page.edges)
      found.push([entry.key, entry.live.map(({ value }) => value)]);
    if (!page.hasNextPage) return found;
    after = page.edges.at(-1).cursor;
  }
}

describe('a range', () => {
  test('is split without moving any key', async () => {
    const { bench, desk, put } = await world();
    for (const letter of letters) await put(letter, 1);
    const before = letters.map((letter) => holding(bench, letter));
    const ranges = await desk('split', log, 't');
    expect(ranges.map(({ from }) => from)).toEqual(['', 'm', 't']);
    expect(ranges[2].replicas).toEqual(ranges[1].replicas);
    expect(bench.gateway.topology.manager.current.change).toBeUndefined();
    // The other gateway has not adopted the split yet.
    expect(await walk(bench, 4)).toEqual(letters.map((letter) => [letter, ['1']]));
    await bench.clock.advance(2_000);
    expect(letters.map((letter) => holding(bench, letter))).toEqual(before);
    expect(bench.gateways[1].cluster.topology.epoch).toBe(2);
  });

  test('moves to the requested replicas under load', async () => {
    const world1 = await world();
    const { bench, desk, put } = world1;
    for (const letter of letters) await put(letter, 0);
    for (const [round, to] of [
      ['replica-4', 'replica-5'],
      ['replica-1'],
      ['replica-2', 'replica-3', 'replica-5'],
    ].entries()) {
      await desk('move', log, 'm', to);
      for (const [nth, letter] of letters.entries()) {
        await bench.run(
          bench.gateways[nth % 2].store.delete(me, { keyspace: 'log', key: letter }, {}),
        );
        await put(letter, round + 1, (nth + 1) % 2);
      }
      expect(await walk(bench, 5)).toEqual(letters.map((letter) => [letter, [`${round + 1}`]]));
      await done(world1);
      const [first, second] = await desk('list', log);
      expect(second).toMatchObject({ from: 'm', movingTo: [] });
      expect(second.replicas).toEqual(expect.arrayContaining(to));
      for (const [letter, { replicas }] of [
        ['a', first],
        ['m', second],
        ['z', second],
      ])
        expect(holding(bench, letter)).toEqual(replicas.toSorted());
      for (const level of ['ONE', 'ALL', 'LINEARIZABLE'])
        for (const key of letters) {
          const at = { keyspace: 'log', key };
          const { entry } = await bench.run(bench.gateways[1].store.get(me, at, { level }));
          expect(entry.live.map(({ value }) => value)).toEqual([`${round + 1}`]);
        }
    }
  }, 60_000);

  test('is merged into the previous range, moving if necessary', async () => {
    const world1 = await world();
    const { bench, desk, put } = world1;
    for (const letter of letters) await put(letter, 1);
    await desk('split', log, 't');
    // Both halves are on the same replicas.
    await desk('merge', log, 't');
    expect(bench.gateway.topology.manager.current.change).toBeUndefined();
    await desk('move', log, 'm', ['replica-1', 'replica-2', 'replica-3']);
    await done(world1);
    await desk('move', log, '', ['replica-3', 'replica-4', 'replica-5']);
    await done(world1);
    const moving = await desk('merge', log, 'm');
    expect(moving.map(({ from, movingTo }) => [from, movingTo.toSorted()])).toEqual([
      ['', []],
      ['m', ['replica-3', 'replica-4', 'replica-5']],
    ]);
    expect(await walk(bench, 7)).toEqual(letters.map((letter) => [letter, ['1']]));
    await done(world1);
    expect(await desk('list', log)).toHaveLength(1);
    for (const letter of letters)
      expect(holding(bench, letter)).toEqual(['replica-3', 'replica-4', 'replica-5']);
  }, 60_000);

  test('stays in place if its move is canceled', async () => {
    const world1 = await world();
    const { bench, desk, put } = world1;
    await put('q', 1);
    const before = holding(bench, 'q');
    const others = bench.replicas.map(({ id }) => id).filter((id) => !before.includes(id));
    await desk('move', log, 'm', others);
    await bench.run(bench.gateways[1].topology.administration.cancel());
    await done(world1);
    expect(holding(bench, 'q')).toEqual(before);
    expect((await desk('list', log)).map(({ from }) => from)).toEqual(['', 'm']);
  }, 60_000);

  test('moves together with its other halves when members are added', async () => {
    const world1 = await world([1, 2, 3].map((nth) => `replica-${nth}`));
    const { bench, desk } = world1;
    for (const at of ['t', 'x']) await desk('split', log, at);
    await bench.run(
      bench.gateway.topology.manager.change((found) =>
        startChange(found, { plan: 'p', to: bench.replicas.map(({ id }) => ({ id })), lost: [] }),
      ),
    );
    await done(world1);
    const ranges = await desk('list', log);
    expect(ranges).toHaveLength(4);
    expect(new Set(ranges.slice(1).map(({ replicas }) => replicas.join())).size).toBe(1);
    expect(ranges.map(({ replicas }) => replicas.join())).not.toContain(
      'replica-1,replica-2,replica-3',
    );
  });
});

test('only the ranges of dropped keyspaces are pruned', async () => {
  const { bench, desk } = await world();
  await bench.keyspace('old', { partitioner: 'RANGE' });
  await desk('split', log, 't');
  await desk('split', { ...log, keyspace: 'old' }, 't');
  const { manager } = bench.gateway.topology;
  const prune = () => bench.run(pruneDroppedKeyspaces({ ...bench.gateway, manager }));
  await prune();
  expect(Object.keys(manager.current.ranges)).toEqual(['acme/log', 'acme/old']);
  await bench.run(bench.store.dropKeyspace(me, 'old'));
  await prune();
  expect(Object.keys(manager.current.ranges)).toEqual(['acme/log']);
  expect(await desk('list', log)).toHaveLength(3);
});

describe('rejects, without moving data,', () => {
  test.each([
    ['a split at an existing boundary', 'split', [log, 'm'], 'already starts at "m"'],
    ['a split at the empty key', 'split', [log, ''], 'is empty'],
    [
      'a split of a hashed keyspace',
      'split',
      [{ ...log, keyspace: 'carts' }, 'm'],
      'has no ranges',
    ],
    ['a merge of the first range', 'merge', [log, ''], 'first range has no previous range'],
    ['a merge at a key that starts no range', 'merge', [log, 'p'], 'starts at "m"'],
    ['a move from a key that starts no range', 'move', [log, 'b', ['replica-1']], 'starts at ""'],
    ['a move to no replica', 'move', [log, 'm', []], 'Specify at least one replica'],
    ['a move to a non-member', 'move', [log, 'm', ['replica-9']], 'is not a cluster member'],
    [
      'a move to one replica twice',
      'move',
      [log, 'm', ['replica-1', 'replica-1']],
      'listed more than once',
    ],
    [
      'a move to more replicas than there are copies',
      'move',
      [log, 'm', ['replica-1', 'replica-2', 'replica-3', 'replica-4']],
      'replication factor is 3',
    ],
  ])('%s', async (_, act, args, reason) => {
    const { bench, refused } = await world();
    expect(await refused(act, ...args)).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining(reason),
    });
    expect(bench.gateway.topology.manager.current).toMatchObject({ epoch: 1 });
  });

  test('a move, but not a split, while a replica is down', async () => {
    const { bench, desk, refused } = await world();
    bench.replica('replica-2').all('down');
    await bench.clock.advance(5_000);
    const [, { replicas }] = await desk('list', log);
    const others = bench.replicas.map(({ id }) => id).filter((id) => !replicas.includes(id));
    expect(await refused('move', log, 'm', others)).toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
      message: expect.stringContaining('"replica-2" is DOWN'),
    });
    expect(await desk('split', log, 't')).toHaveLength(3);
  });

  test('a second concurrent change', async () => {
    const { desk, refused } = await world();
    const [, { replicas }] = await desk('list', log);
    const other = [1, 2, 3, 4, 5]
      .map((nth) => `replica-${nth}`)
      .find((id) => !replicas.includes(id));
    await desk('move', log, 'm', [other]);
    expect(await refused('split', log, 't')).toMatchObject({ code: 'CONTENDED' });
  });
});
