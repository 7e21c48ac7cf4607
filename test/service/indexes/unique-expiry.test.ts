import { describe, expect, test } from '@jest/globals';
import { shape } from '../../models/validation/shape.ts';
import { me } from '../../support/bench.ts';
import { clusterWith } from './build-support.ts';
import {
  consensusCluster,
  outcomeOf,
  putOf,
  transact,
  tryPut,
  uniqueCluster,
} from './unique-support.ts';

const brief = { args: { ttlSeconds: 1 } };
const liveOf = async (cluster, key, options) =>
  (await cluster.call('get', { key }, options)).entry.live;

/** Runs `work`, and moves the wall clock past every expiry after its `nth` reading. Returns whether it did. */
async function expiringAt({ clock }, nth, work) {
  const nowMs = clock.nowMs.bind(clock);
  let readings = 0;
  clock.nowMs = () => {
    if (readings++ === nth) clock.skewMs += 1_500;
    return nowMs();
  };
  await work();
  clock.nowMs = nowMs;
  if (readings <= nth) clock.skewMs += 1_500;
  return readings > nth;
}

/** Repeats a case with the expiry between every two readings of the clock. */
async function atEveryReading(cluster, { prepare, act, check }) {
  for (let nth = 0, isReached = true; isReached; nth += 1) {
    await prepare(nth);
    await cluster.clock.advance(5);
    let result;
    isReached = await expiringAt(cluster, nth, async () => (result = await act(nth)));
    await check(nth, result);
  }
}

describe.each(['SIBLINGS', 'MERGE'])('in a %s keyspace', (conflicts) => {
  const options = { settings: { conflicts } };

  test('a rename to a taken value never frees it, whenever the key expires', async () => {
    const cluster = await uniqueCluster(options);
    await cluster.put('ada', { email: 'a' });
    await atEveryReading(cluster, {
      prepare: (nth) => cluster.put(`eve${nth}`, { email: `e${nth}` }, brief),
      act: (nth) => tryPut(cluster, `eve${nth}`, 'a', { args: { keepExpiry: true } }),
      check: async (_nth, outcome) =>
        expect([outcome, await tryPut(cluster, 'bob', 'a')]).toEqual(
          Array(2).fill('UNIQUE_VIOLATION'),
        ),
    });
  });

  test('a write that has found the key alive keeps its expiry', async () => {
    const cluster = await consensusCluster(options);
    const write = { value: '{"n":2}', keepExpiry: true, expect: { value: '{"n":1}' } };
    await atEveryReading(cluster, {
      prepare: (nth) => cluster.put(`k${nth}`, { n: 1 }, brief),
      act: (nth) => cluster.call('compareAndSet', { key: `k${nth}`, ...write }),
      check: async (nth) => expect(await liveOf(cluster, `k${nth}`)).toEqual([]),
    });
  });

  test('a gateway with a slower clock does not see an expired key beside its successor', async () => {
    const cluster = await uniqueCluster(options);
    const fast = { via: cluster.addGateway({ clock: cluster.clock.ahead(300) }) };
    await cluster.put('ada', { email: 'a' }, brief);
    await cluster.clock.advance(600);
    expect(await tryPut(cluster, 'eve', 'a', fast)).toBe('UNIQUE_VIOLATION');
    await cluster.clock.advance(200);
    expect(await tryPut(cluster, 'eve', 'a', fast)).toBe('OK');
    expect(await cluster.find('a', { args: { index: 'byEmail' } })).toEqual(['eve']);
    await cluster.put('ada', { email: 'b' });
    expect(await liveOf(cluster, 'ada')).toMatchObject([{ value: '{"email":"b"}' }]);
  });
});

test('a typed update without consensus never revives a record for good', async () => {
  const cluster = await clusterWith(0, { settings: { conflicts: 'LAST_WRITE_WINS' } });
  const args = { record: { action: 'update', shape } };
  await atEveryReading(cluster, {
    prepare: (nth) => cluster.put(`k${nth}`, { title: 'a' }, brief),
    act: (nth) => outcomeOf(cluster.put(`k${nth}`, { title: 'b' }, { args })),
    check: async (nth, outcome) => {
      expect(['OK', 'NOT_FOUND']).toContain(outcome);
      expect(await liveOf(cluster, `k${nth}`)).toEqual([]);
    },
  });
});

test('a transaction never sees one of two keys expired that expire together', async () => {
  const cluster = await consensusCluster();
  const exists = (key, absent) => ({ keyspace: 'tasks', key, expect: { absent } });
  await atEveryReading(cluster, {
    prepare: (nth) =>
      transact(
        cluster,
        ['a', 'b'].map((key) => ({ ...putOf(key + nth, 'x'), ttlSeconds: 1 })),
      ),
    act: (nth) =>
      transact(cluster, [putOf('out', 'x')], {
        checks: [exists(`a${nth}`, false), exists(`b${nth}`, true)],
      }),
    check: (_nth, { applied }) => expect(applied).toBe(false),
  });
});

test('a transaction that checks an expired key takes its value once every clock agrees', async () => {
  const cluster = await uniqueCluster();
  const via = cluster.addGateway({ clock: cluster.clock.ahead(300) });
  await cluster.put('ada', { email: 'a' }, brief);
  await cluster.clock.advance(800);
  const checks = [{ keyspace: 'tasks', key: 'ada', expect: { absent: true } }];
  expect((await transact(cluster, [putOf('eve', 'a')], { via, checks })).applied).toBe(true);
  expect(await liveOf(cluster, 'ada')).toEqual([]);
});

test('a key that has just expired does not fail a build, and is not seen again', async () => {
  const cluster = await consensusCluster();
  await cluster.put('ada', { email: 'a' });
  await cluster.put('eve', { email: 'a' }, brief);
  await cluster.clock.advance(800);
  const via = cluster.addGateway({ clock: cluster.clock.ahead(300) });
  const input = { name: 'byEmail', fields: ['/email'], unique: true };
  expect(await cluster.run(via.store.createIndex(me, 'tasks', input))).toMatchObject({
    isReady: true,
  });
  expect(await liveOf(cluster, 'eve')).toEqual([]);
});
