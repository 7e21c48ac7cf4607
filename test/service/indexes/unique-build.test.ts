import { describe, expect, test } from '@jest/globals';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { me } from '../../support/bench.ts';
import { clusterWith, keyOf, refuse } from './build-support.ts';
import {
  byEmail,
  claimOwners,
  consensusCluster,
  freezeDirectory,
  linearizable,
  outcomeOf,
  putOf,
  putUnclaimed,
  transact,
  tryPut,
  uniqueCluster,
  untilBuilt,
  withoutFence,
} from './unique-support.ts';

const byNth = { name: 'byNth', fields: ['/nth'], unique: true };
const pairOf = ({ failure }) =>
  failure?.violations.flatMap(({ key, existingKey }) => [key, existingKey]).sort();

test('the build claims the existing keys, and another gateway resumes it', async () => {
  const cluster = await clusterWith(35, { settings: linearizable });
  let scans = 0;
  cluster.here.intercept = ({ method, args }) =>
    method === 'scan' && args[0].storageName === 'tasks' && ++scans > 6 ? refuse() : undefined;
  expect(await cluster.create(byNth)).toMatchObject({ isReady: false });
  cluster.here.indexBuilder.stop();
  expect(await claimOwners(cluster)).toHaveLength(20);
  const starts = [];
  cluster.there.intercept = ({ method, args: [{ storageName, from } = {}] }) => {
    if (method === 'scan' && storageName === 'tasks') starts.push(from?.slice(0, -1));
  };
  const via = cluster.there;
  const progress = await cluster.call('indexProgress', { index: 'byNth' }, { via });
  expect(progress).toBeCloseTo((1 + 20 / 35) / 2);
  expect(await untilBuilt(cluster, { via })).toMatchObject({ isReady: true });
  expect(starts[0]).toBe(keyOf(19));
  for (const nth of [0, 34])
    expect(await outcomeOf(cluster.put('new', { nth }, { via }))).toBe('UNIQUE_VIOLATION');
});

test.each([
  ['another keyspace', 'other', true],
  ['its own keyspace', 'tasks', false],
])('a build during a move of %s', async (_, moved, isReady) => {
  const cluster = await clusterWith(5, { settings: linearizable });
  for (const { cluster: view } of cluster.gateways) {
    const copies = { [`${me.tenant}/${moved}`]: 2 };
    view.adopt({
      ...view.topology,
      move: { members: view.topology.members, copies, stage: 'FILL' },
    });
  }
  expect(await cluster.create(byNth)).toMatchObject({ isReady });
});

test('a build over duplicates fails, lists them, and succeeds once they are fixed', async () => {
  const cluster = await consensusCluster();
  for (const [key, email] of Object.entries({ ada: 'a', bob: 'b', eve: 'a', odd: {} }))
    await cluster.put(key, { email });
  expect(await cluster.create(byEmail)).toMatchObject({
    isReady: false,
    failure: {
      violations: [
        { key: 'eve', existingKey: 'ada' },
        { key: 'odd', reason: 'OBJECT' },
      ],
      hasMore: false,
    },
  });
  await cluster.until(async () => (await claimOwners(cluster)).length === 0);
  expect(await tryPut(cluster, 'odd', 'b')).toBe('OK');
  await expect(cluster.create(byEmail)).rejects.toThrow('its build has failed');
  const finding = cluster.find('a', { args: { index: 'byEmail' } });
  await expect(finding).rejects.toThrow('because its build failed');
  for (const key of ['eve', 'odd']) await cluster.call('delete', { key });
  await cluster.call('dropIndex', { index: 'byEmail' });
  expect(await cluster.create(byEmail)).toMatchObject({ isReady: true });
  expect(await tryPut(cluster, 'eve', 'a')).toBe('UNIQUE_VIOLATION');
});

test('a failure lists at most 20 keys', async () => {
  const cluster = await clusterWith(30, { settings: linearizable });
  await cluster.create({ ...byEmail, fields: ['/owner'] });
  const { failure } = await untilBuilt(cluster);
  expect([failure.violations.length, failure.hasMore]).toEqual([20, true]);
});

test('the build counts siblings from before the level was raised, even on one replica', async () => {
  const cluster = await clusterWith(0);
  await cluster.put('ada', { email: 'a' });
  for (const replica of cluster.replicas.slice(1)) replica.only('swap', 'refuse');
  await cluster.put('eve', { email: 'a' }, { level: 'ONE' });
  for (const replica of cluster.replicas) replica.all(undefined);
  await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', linearizable));
  await cluster.create(byEmail);
  expect(pairOf(await untilBuilt(cluster))).toEqual(['ada', 'eve']);
});

test('the build covers every partition, and waits for a sloppy write to be handed over', async () => {
  const cluster = await clusterWith(25, { replicas: 6, hints: { enabled: true } });
  const { targets } = cluster.here.cluster.placeKey(await cluster.record(), 'zoe');
  const primaries = targets.map(({ replica }) => replica.id);
  for (const gateway of cluster.gateways)
    gateway.intercept = ({ method, replica, args }) =>
      method === 'swap' && args[0].key === 'zoe' && primaries.includes(replica.id)
        ? refuse()
        : undefined;
  await cluster.put('zoe', { nth: 24 }, { level: 'ONE', args: { sloppy: true } });
  await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', linearizable));
  await cluster.create(byNth);
  await cluster.clock.advance(3_000);
  expect((await cluster.record()).indexes[0]).toEqual({
    listsExpiring: true,
    ...byNth,
    id: expect.anything(),
    isReady: false,
  });
  for (const gateway of cluster.gateways) gateway.intercept = undefined;
  expect(pairOf(await untilBuilt(cluster))).toEqual([keyOf(24), 'zoe']);
});

test('the build hands over a sloppy write whose hint was never stored', async () => {
  const cluster = await clusterWith(5, { replicas: 4, hints: { enabled: true } });
  const { targets } = cluster.here.cluster.placeKey(await cluster.record(), 'zoe');
  const isPrimary = ({ id }) => targets.some(({ replica }) => replica.id === id);
  cluster.there.intercept = ({ method, replica }) =>
    method === 'putHint' || (method === 'swap' && isPrimary(replica)) ? refuse() : undefined;
  const sloppy = { level: 'ONE', args: { sloppy: true }, via: cluster.there };
  await outcomeOf(cluster.put('zoe', { nth: 4 }, sloppy));
  await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', linearizable));
  cluster.there.intercept = ({ method }) => (method === 'putHint' ? refuse() : undefined);
  await cluster.create(byNth);
  expect(pairOf(await untilBuilt(cluster))).toEqual([keyOf(4), 'zoe']);
});

describe('a gateway that has not heard of the index', () => {
  async function withStaleGateway(settings) {
    const cluster = await consensusCluster({ settings });
    await cluster.put('eve', { email: 'e' }, { via: cluster.there });
    await cluster.put('eve', { email: 'e' }, { via: cluster.there });
    await freezeDirectory(cluster, cluster.there);
    await cluster.put('ada', { email: 'a' });
    expect(await cluster.create(byEmail)).toMatchObject({ isReady: true });
    return cluster;
  }
  const writes = {
    put: (cluster, email) => cluster.put('eve', { email }, { via: cluster.there }),
    transact: (cluster, email) =>
      transact(cluster, [putOf('eve', email), putOf('bob', 'b')], { via: cluster.there }),
  };
  const cases = [
    ['put', 'LEADERLESS'],
    ['put', 'LEADER'],
    ['transact', 'LEADERLESS'],
  ];

  test.each(cases)('cannot %s a duplicate (%s)', async (name, replication) => {
    const cluster = await withStaleGateway({ replication });
    expect(await outcomeOf(writes[name](cluster, 'a'))).toBe('UNIQUE_VIOLATION');
    expect(await outcomeOf(writes[name](cluster, 'c'))).toBe('OK');
    expect(await tryPut(cluster, 'ada', 'c')).toBe('UNIQUE_VIOLATION');
  });

  test.each(cases)('control: it can %s one without the fence (%s)', async (name, replication) => {
    const cluster = await withStaleGateway({ replication });
    withoutFence(cluster.there);
    expect(await outcomeOf(writes[name](cluster, 'a'))).toBe('OK');
  });

  test('cannot make an ordinary write until the index is dropped', async () => {
    const cluster = await clusterWith(0);
    const via = cluster.there;
    await freezeDirectory(cluster, via);
    await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', linearizable));
    await cluster.create(byEmail);
    await expect(cluster.put('eve', { email: 'a' }, { via })).rejects.toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
      message: expect.stringContaining('a new unique index that this gateway has not loaded'),
    });
    await cluster.call('dropIndex', { index: 'byEmail' });
    await cluster.clock.advance(100);
    expect(await tryPut(cluster, 'eve', 'a', { via })).toBe('OK');
  });
});

describe('a write from before the index', () => {
  /** Cuts `there` off at its first swap in a keyspace. Only the listed replicas store that swap. */
  function cutOff(cluster, { storageName, storedOn }) {
    const state = { isCut: false };
    cluster.there.intercept = ({ method, replica, args }) => {
      const isTarget = method === 'swap' && args[0].storageName === storageName;
      if (isTarget && storedOn.includes(replica.id)) void replica.swap(...args);
      state.isCut ||= isTarget;
      return state.isCut ? Promise.reject(new ReplicaError('TIMEOUT', 'lost', true)) : undefined;
    };
  }

  test.each([
    ['committed', ['r1', 'r2', 'r3'], ['ada', 'eve']],
    ['undecided', [], undefined],
  ])('is settled by the build if it is an intent: %s', async (_name, storedOn, pair) => {
    const cluster = await consensusCluster();
    await cluster.put('ada', { email: 'a' });
    cutOff(cluster, { storageName: 'transactions', storedOn });
    const writing = cluster.there.store.transact(
      me,
      { checks: [], writes: [putOf('eve', 'a'), putOf('bob', 'b')] },
      {},
    );
    const outcome = outcomeOf(writing);
    await cluster.clock.advance(10);
    await cluster.create(byEmail);
    expect(pairOf(await untilBuilt(cluster))).toEqual(pair);
    expect(await cluster.run(outcome)).toBe('WRITE_UNCERTAIN');
    expect((await cluster.call('get', { key: 'eve' })).entry.live).toHaveLength(pair ? 1 : 0);
  });

  test('makes the build wait for the only replica that has it', async () => {
    const cluster = await consensusCluster();
    await cluster.put('ada', { email: 'a' });
    cutOff(cluster, { storageName: 'tasks', storedOn: ['r3'] });
    expect(await tryPut(cluster, 'eve', 'a', { via: cluster.there })).toBe('WRITE_UNCERTAIN');
    cluster.replicas[2].all('down');
    await cluster.create(byEmail);
    await cluster.clock.advance(5_000);
    expect((await cluster.record()).indexes).toMatchObject([{ isReady: false }]);
    cluster.replicas[2].all(undefined);
    const index = await untilBuilt(cluster);
    const { entry } = await cluster.call('get', { key: 'eve' }, { level: 'ALL' });
    // The build's round either adopts the write or makes it lose for good.
    expect([index.isReady, entry.live.length]).toEqual(index.failure ? [false, 1] : [true, 0]);
  });

  test('leaves no hint unless a replica has confirmed it', async () => {
    const cluster = await consensusCluster({ hints: { enabled: true } });
    const hintsAfter = async (silent) => {
      let hints = 0;
      cluster.there.intercept = ({ method, replica }) => {
        if (method === 'putHint') hints += 1;
        if (method !== 'swap' || !silent.includes(replica.id)) return undefined;
        return Promise.reject(new ReplicaError('REFUSED', 'lost', true));
      };
      await tryPut(cluster, 'eve', 'a', { via: cluster.there });
      await cluster.clock.advance(100);
      return hints;
    };
    expect(await hintsAfter(['r3'])).toBeGreaterThan(0);
    expect(await hintsAfter(['r1', 'r2', 'r3'])).toBe(0);
  });
});

test('hints still reach a replica that missed a write', async () => {
  const cluster = await uniqueCluster({ hints: { enabled: true } });
  const [, , last] = cluster.replicas;
  last.all('down');
  await cluster.put('ada', { email: 'a' });
  await cluster.clock.advance(100);
  last.all(undefined);
  const ref = { tenant: me.tenant, storageName: 'tasks', key: 'ada' };
  const valueOnLast = async () => (await last.inner.read(ref)).cell.siblings[0]?.value;
  expect(await valueOnLast()).toBeUndefined();
  await cluster.until(async () => (await valueOnLast()) === '{"email":"a"}');
});

test('rebuildUnique claims keys that were written without claims, and reports duplicates', async () => {
  const cluster = await uniqueCluster();
  const restore = async (key, email) => {
    const keyspace = await cluster.record();
    await cluster.run(putUnclaimed(cluster.here, keyspace, key, { email }));
    return cluster.run(cluster.here.indexes.rebuildUnique(keyspace));
  };
  expect(await restore('ada', 'a')).toMatchObject([{ isReady: true }]);
  expect(await tryPut(cluster, 'eve', 'a')).toBe('UNIQUE_VIOLATION');
  expect(await restore('eve', 'a')).toMatchObject([
    { failure: { violations: [{ key: 'eve', existingKey: 'ada' }] } },
  ]);
});
