import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { levelNames } from '../../../src/data/service/health/requirements.ts';
import { Bench, me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

/** A gateway with one keyspace, and one key in each of its partitions. */
async function setUp(size: number | Record<string, number>, settings = {}) {
  const bench = typeof size === 'number' ? new Bench(size) : new RegionBench(size);
  const keyspace = await bench.keyspace('carts', settings);
  const { store, cluster } = [...bench.gateways.values()][0];
  const { partitions, partitionOf } = cluster.repairView(keyspace);
  const byReplicas = new Map();
  for (let index = 0, seen = new Set(); seen.size < partitions; index += 1) {
    const key = `key ${index}`;
    seen.add(partitionOf(key));
    const ids = cluster.placeKey(keyspace, key).targets.map(({ replica }) => replica.id);
    byReplicas.set(ids.sort().join(), key);
  }
  const health = () => bench.run(store.cluster().checkHealth());
  await health();
  const outcomeOf = (request) =>
    request.then(
      () => 'OK',
      (error) => {
        if (error instanceof StoreError) return error.code;
        throw error;
      },
    );
  const tryKeys = async (request) => {
    const outcomes = await bench.run(
      Promise.all(
        [...byReplicas.values()].map((key) => outcomeOf(request({ keyspace: 'carts', key }))),
      ),
    );
    if (outcomes.every((code) => code === 'LEVEL_NOT_ALLOWED')) return 'NOT_ALLOWED';
    if (outcomes.every((code) => code === 'OK')) return 'ALL_KEYS';
    return outcomes.includes('OK') ? 'SOME_KEYS' : 'NO_KEYS';
  };
  return {
    bench,
    cluster,
    health,
    kill: (ids) => ids.forEach((id) => bench.replica(id).all('down')),
    /** Sends a real read and a real write at every level. */
    async observe() {
      const rows = [];
      for (const level of levelNames) {
        const reads = await tryKeys((ref) => store.get(me, ref, { level }));
        rows.push({ level, reads });
      }
      for (const row of rows)
        row.writes = await tryKeys((ref) =>
          store.put(me, { ...ref, value: '1' }, { level: row.level }),
        );
      return rows;
    },
  };
}

const numbered = (...numbers) => numbers.map((number) => `replica-${number}`);
const twoRegions = { eu: 3, us: 3 };
const lww = { conflicts: 'LAST_WRITE_WINS' };

describe('the verdict agrees with real requests', () => {
  test.each([
    [3, {}, []],
    [3, {}, numbered(2)],
    [3, {}, numbered(1, 3)],
    [3, {}, numbered(1, 2, 3)],
    [3, lww, numbered(1, 2)],
    [3, { replicationFactor: 1 }, numbered(1)],
    [3, { minimumWriteLevel: 'QUORUM' }, numbered(1, 2)],
    [3, { replication: 'LEADER' }, numbered(1)],
    [5, {}, numbered(4)],
    [5, {}, numbered(1, 2)],
    [5, {}, numbered(1, 2, 3)],
    [5, { partitioner: 'RANGE', splitKeys: ['key 3', 'key 6'] }, numbered(1, 2)],
    [twoRegions, {}, ['us-1']],
    [twoRegions, {}, ['eu-1', 'us-1']],
    [twoRegions, {}, ['eu-1', 'eu-2']],
    [twoRegions, {}, ['us-1', 'us-2']],
    [twoRegions, {}, ['us-1', 'us-2', 'us-3']],
    [twoRegions, {}, ['eu-1', 'eu-2', 'eu-3']],
    [twoRegions, lww, ['us-1', 'us-2', 'us-3']],
    [
      twoRegions,
      { minimumWriteLevel: 'EACH_QUORUM', defaultWriteLevel: 'EACH_QUORUM' },
      ['us-1', 'us-2'],
    ],
    [twoRegions, { regions: [{ region: 'us', copies: 3 }] }, ['us-1']],
    [{ eu: 4, us: 3 }, {}, ['eu-1', 'eu-2']],
  ])('on %j replicas with %j, when %j are dead', async (size, settings, dead) => {
    const { kill, health, observe } = await setUp(size, settings);
    kill(dead);
    const { levels } = await health();
    expect(levels).toEqual(await observe());
  });

  test.each([
    ['empty', []],
    ['empty', numbered(2)],
    ['empty', numbered(2, 3)],
    ['copy', numbered(2, 3)],
  ])('when replica-1 is under repair (%s) and %j are dead', async (cause, dead) => {
    const { cluster, kill, health, observe } = await setUp(3);
    cluster.replica('replica-1').setStatus({ status: 'repairing', cause });
    kill(dead);
    const { levels } = await health();
    expect(levels).toEqual(await observe());
  });

  test('at a gateway that has no proposer number and cannot get one', async () => {
    const { bench, kill } = await setUp(5);
    const { store } = bench.addGateway();
    await bench.run(store.keyspace(me, 'carts'));
    await bench.run(store.cluster().checkHealth());
    kill(numbered(1, 2, 3));
    const linearizable = async (gateway) =>
      (await bench.run(gateway.cluster().checkHealth())).levels.at(-1).writes;
    expect([await linearizable(bench.store), await linearizable(store)]).toEqual([
      'SOME_KEYS',
      'NO_KEYS',
    ]);
    const puts = Array.from({ length: 20 }, (_, index) =>
      store.put(
        me,
        { keyspace: 'carts', key: `key ${index}`, value: '1' },
        { level: 'LINEARIZABLE' },
      ),
    );
    const outcomes = await bench.run(Promise.allSettled(puts));
    expect(new Set(outcomes.map(({ status }) => status))).toEqual(new Set(['rejected']));
  });

  test('control: a verdict from before a failure disagrees', async () => {
    const { kill, health, observe } = await setUp(3);
    const { levels } = await health();
    kill(numbered(1));
    expect(levels).not.toEqual(await observe());
  });
});

test.each([
  [3, numbered(1), 'replica-2'],
  [5, numbered(1), 'replica-2'],
  [twoRegions, ['us-1'], 'us-2'],
  [twoRegions, ['us-1', 'us-2'], 'eu-1'],
])('the predicted next failure comes true on %j replicas, after %j', async (size, dead, next) => {
  const { kill, health, observe } = await setUp(size);
  kill(dead);
  const { levels, nextFailures } = await health();
  const changed = nextFailures.find(({ replicas }) => replicas.includes(next)).levels;
  kill([next]);
  await health();
  expect(levels.map((row) => changed.find(({ level }) => level === row.level) ?? row)).toEqual(
    await observe(),
  );
});
