import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, jest, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import {
  byOwner,
  clusterWith,
  IndexedCluster,
  keyOf,
  keysOwnedBy,
  refuse,
} from './build-support.ts';

const pagesRead = (replica) => replica.calls('readTerms').length;
const isSystemCall = ({ args: [first] }) => [first].flat()[0]?.tenant === '$system';
const metricOf = async ({ deps }, name) =>
  (await deps.metrics.registry.getSingleMetric(name).get()).values;

describe('a build', () => {
  test('resumes on another gateway from the last stored page', async () => {
    const cluster = await clusterWith(195);
    const [replica] = cluster.replicas;
    cluster.slowPages();
    await cluster.create();
    await cluster.run(cluster.here.close());
    await cluster.clock.advance(30_000);
    const { backfill } = await cluster.stateOn(replica);
    expect(backfill.scanned).toBeGreaterThan(0);
    const before = pagesRead(replica);
    const via = cluster.addGateway();
    await cluster.untilReady({ via });
    expect(pagesRead(replica) - before).toBe(Math.ceil((195 - backfill.scanned) / 10));
    await cluster.expectVerified(2 * 3 * 195, {}, { via });
  });

  test.each(['find', 'indexProgress'])('is woken by %s without a sweep', async (method) => {
    const cluster = await clusterWith(25, { indexes: { sweepEveryMs: 0 } });
    await cluster.run(cluster.here.indexes.add(await cluster.record(), byOwner));
    await cluster.clock.advance(70_000);
    expect((await cluster.record()).indexes[0].isReady).toBe(false);
    await cluster.call(method, { first: 1 }, { via: cluster.there }).catch(() => undefined);
    await cluster.untilReady({ withinMs: 1_000 });
    await cluster.expectVerified(2 * 3 * 25);
  });

  test('is found by the periodic sweep', async () => {
    const cluster = await clusterWith(5);
    await cluster.create({ name: 'byNumber', fields: ['/nth'] });
    await cluster.clock.advance(5_000);
    await cluster.run(cluster.here.indexes.add(await cluster.record(), byOwner));
    await cluster.untilReady({ stepMs: 1_000, withinMs: 65_000 });
    await cluster.expectVerified(2 * 3 * 5);
  });

  test('is not repeated by a second gateway, which takes over when the first stops', async () => {
    const cluster = await clusterWith(400);
    const [replica] = cluster.replicas;
    const writers = [];
    for (const gateway of cluster.gateways)
      gateway.intercept = (call) =>
        void (call.method === 'writeTerms' && call.replica === replica && writers.push(gateway));
    cluster.slowPages();
    await cluster.create();
    await cluster.until(async () => {
      for (const via of cluster.gateways) await cluster.call('indexProgress', {}, { via });
      return (await cluster.stateOn(replica)).backfill.scanned >= 300;
    });
    expect(new Set(writers).size).toBe(2);
    expect(writers.length).toBeLessThanOrEqual(31);
    const active = writers.at(-1);
    const via = cluster.gateways.find((gateway) => gateway !== active);
    active.indexBuilder.stop();
    await cluster.untilReady({ via, withinMs: 40_000 });
    await cluster.expectVerified(2 * 3 * 400);
  });

  test('leaves no hole behind a gateway that cannot read the directory', async () => {
    const cluster = await clusterWith(100);
    const via = cluster.there;
    await cluster.put('warm', { owner: 'dee' }, { via });
    via.intercept = (call) => (isSystemCall(call) ? refuse() : undefined);
    cluster.slowPages();
    await cluster.create();
    // Both keys sort before the backfill's position.
    await cluster.put('a-during', { owner: 'dee' }, { via, level: 'ALL' });
    await cluster.untilReady();
    await cluster.put('a-later', { owner: 'dee' }, { via, level: 'ALL' });
    expect((await cluster.run(via.store.keyspace(me, 'tasks'))).indexes).toBeUndefined();
    expect(await cluster.find('dee')).toEqual(['a-during', 'a-later', 'warm']);
    await cluster.expectVerified(2 * 3 * 103);
  });

  test('does not overwrite the terms of a key that changed after its page was read', async () => {
    const cluster = await clusterWith(5, { settings: { conflicts: 'LAST_WRITE_WINS' } });
    const written = Promise.withResolvers();
    cluster.here.intercept = ({ method }) =>
      method === 'writeTerms' ? written.promise : undefined;
    await cluster.create();
    await cluster.put(keyOf(0), { owner: 'dee' }, { via: cluster.there });
    written.resolve();
    await cluster.untilReady();
    expect(await cluster.find('dee')).toEqual([keyOf(0)]);
    await cluster.expectVerified(2 * 3 * 5);
  });

  test('reads no page until an installation has succeeded', async () => {
    const cluster = await clusterWith(5);
    const [replica] = cluster.replicas;
    replica.only('installIndexes', 'cut');
    await cluster.create();
    await cluster.clock.advance(20_000);
    expect((await cluster.stateOn(replica)).catalog.indexes).toHaveLength(1);
    expect(pagesRead(replica)).toBe(0);
    replica.all(undefined);
    await cluster.untilBuiltOn(replica);
  });

  test('fills both indexes when a second one is created meanwhile', async () => {
    const cluster = await clusterWith(150);
    cluster.slowPages();
    expect(await cluster.create()).toMatchObject({ isReady: false });
    await cluster.create({ name: 'byNumber', fields: ['/nth'] }, { via: cluster.there });
    await cluster.untilReady();
    expect(await cluster.find(3, { args: { index: 'byNumber' } })).toEqual([keyOf(3)]);
    for (const index of ['byOwner', 'byNumber']) await cluster.expectVerified(900, { index });
  });

  test('ends when its keyspace is dropped', async () => {
    const cluster = await clusterWith(200);
    cluster.slowPages();
    await cluster.create();
    await cluster.run(cluster.there.store.dropKeyspace(me, 'tasks'));
    await cluster.clock.advance(20_000);
    for (const replica of cluster.replicas)
      expect((await cluster.stateOn(replica)).catalog.version).toBe(0);
    expect(await metricOf(cluster.here, 'quorate_index_builds')).toMatchObject([{ value: 0 }]);
  });

  test('reports its work and its failures', async () => {
    const cluster = await clusterWith(25);
    cluster.replicas[0].only('writeTerms', 'refuse');
    expect(await cluster.create()).toMatchObject({ isReady: false });
    // A replica that keeps failing does not block the index.
    await cluster.untilReady({ withinMs: 15_000 });
    const { here } = cluster;
    expect(await metricOf(here, 'quorate_index_builds')).toMatchObject([{ value: 1 }]);
    const [failures] = await metricOf(here, 'quorate_index_build_failures_total');
    expect(failures.value).toBeGreaterThanOrEqual(3);
    const keys = await metricOf(here, 'quorate_index_build_keys_total');
    expect(keys.map(({ value }) => value)).toEqual([25, 25]);
    expect(here.lines.filter(({ msg }) => /^index (build|is)/.test(msg))).toMatchObject([
      { msg: 'index build failed; retrying', replica: 'r1', reason: 'disk full' },
      { msg: 'index is ready', keyspace: 'tasks', index: 'byOwner' },
    ]);
    cluster.replicas[0].all(undefined);
    await cluster.untilBuiltOn(cluster.replicas[0], { withinMs: 15_000 });
  });

  test('is not reported as failed when a replica cannot be checked for a ready index', async () => {
    const cluster = await clusterWith(5);
    await cluster.create();
    await cluster.untilReady();
    const { here, replicas } = cluster;
    replicas[0].only('readIndexes', 'refuse');
    await cluster.run(here.indexBuilder.build(await cluster.record()));
    expect(here.lines.filter(({ msg }) => msg.endsWith('retrying'))).toMatchObject([
      { msg: "could not check a replica's indexes; retrying", replica: 'r1' },
    ]);
    expect(await metricOf(here, 'quorate_index_build_failures_total')).toEqual([]);
  });

  test('waits until its gateway has loaded the topology', async () => {
    const options = { topology: { share: 1, isPassive: true }, indexes: { sweepEveryMs: 60_000 } };
    const { here, clock } = new IndexedCluster(options);
    Object.defineProperty(here.indexBuilder, 'mayHaveIndexes', { value: true });
    const sweep = jest.spyOn(here.indexBuilder, 'sweep');
    await clock.advance(2_500);
    expect(sweep).not.toHaveBeenCalled();
    await clock.settled(here.topology.manager.initialize());
    await clock.advance(2_500);
    expect(sweep).toHaveBeenCalledTimes(1);
  });

  test('is not marked ready without a majority of every group', async () => {
    const cluster = await clusterWith(25, { replicas: 5 });
    const failing = cluster.replicas.slice(0, 2);
    for (const replica of failing) replica.only('writeTerms', 'refuse');
    await cluster.create();
    await cluster.clock.advance(30_000);
    expect((await cluster.record()).indexes[0].isReady).toBe(false);
    failing[0].all(undefined);
    await cluster.untilReady();
    expect(await cluster.find('ada')).toEqual(keysOwnedBy('ada', 25));
  });
});

describe('the builder', () => {
  test('makes no call in a cluster without indexes', async () => {
    const cluster = await clusterWith(5);
    await cluster.clock.advance(1_000);
    const calls = () => cluster.replicas.flatMap(({ seen }) => seen);
    const sweepCalls = () => calls().filter(({ call }) => /scan|Indexes/.test(call)).length;
    await cluster.clock.advance(65_000);
    expect(sweepCalls()).toBe(0);
    await cluster.create();
    expect(sweepCalls()).toBeGreaterThan(0);
  });

  test('works outside the trace of the request that created the index', async () => {
    const cluster = await clusterWith(25);
    const trace = new AsyncLocalStorage();
    const traced = new Set();
    cluster.here.intercept = ({ method }) => void (trace.getStore() && traced.add(method));
    await cluster.run(
      trace.run('request', () => cluster.here.store.createIndex(me, 'tasks', byOwner)),
    );
    expect(traced).toContain('swap');
    expect(traced).not.toContain('readTerms');
  });

  test.each([
    ['does not pause on an idle gateway', 0, [100, 101]],
    ['pauses briefly beside a few requests', 2, [101, 200]],
    ['pauses for longer than its pages take on a busy gateway', 500, [100 / 0.3, Infinity]],
  ])('%s', async (_, requestMsPerStep, [minMs, maxMs]) => {
    const cluster = await clusterWith(400, { indexes: { pageRows: 50 } });
    const keyspace = await cluster.record();
    const serve = () => {
      cluster.here.deps.metrics.levels.addRequest(
        keyspace,
        { operation: 'READ' },
        0,
        requestMsPerStep,
      );
      cluster.clock.after(50, serve);
    };
    serve();
    cluster.slowPages();
    await cluster.create();
    await cluster.until(() => pagesRead(cluster.replicas[0]) >= 8);
    const starts = cluster.replicas[0].calls('readTerms').map(({ atMs }) => atMs);
    const gaps = starts.slice(1).map((atMs, nth) => atMs - starts[nth]);
    expect(gaps.filter((ms) => ms < minMs || ms > maxMs)).toEqual([]);
  });

  test.each([3, 12])(
    'reads no document again if its copies on %d replicas are equal',
    async (replicas) => {
      const cluster = await clusterWith(100, { replicas, settings: { conflicts: 'MERGE' } });
      const reread = [];
      cluster.here.intercept = ({ method, args: [refs] }) =>
        void (method === 'readMany' && refs[0].tenant === me.tenant && reread.push(...refs));
      await cluster.create();
      await cluster.untilReady();
      expect(reread).toEqual([]);
    },
  );

  test("alternates one tenant's many builds with another tenant's build", async () => {
    const cluster = await clusterWith(30);
    const caller = { tenant: 'large' };
    const names = ['a', 'b', 'c', 'd'];
    for (const keyspace of names) await cluster.fill(100, { keyspace, caller });
    cluster.slowPages();
    await cluster.run(
      Promise.all(names.map((name) => cluster.here.store.createIndex(caller, name, byOwner))),
    );
    const turns = [];
    cluster.here.intercept = ({ method, replica, args }) =>
      void (method === 'readTerms' && replica.id === 'r1' && turns.push(args[0].tenant));
    await cluster.create();
    await cluster.untilReady();
    const first = turns.indexOf('acme');
    expect(first).toBeLessThanOrEqual(1);
    expect(turns.slice(first, first + 5)).toEqual(['acme', 'large', 'acme', 'large', 'acme']);
  });
});

describe('a MERGE document that was written before the index existed', () => {
  const byBoth = { name: 'byOwner', fields: ['/owner', '/status'] };
  const args = { equal: ['"dee"', '"open"'] };

  /** Leaves the state after two QUORUM writes whose majorities shared only r5, which is now down. */
  async function splitDocument() {
    const settings = { conflicts: 'MERGE', replicationFactor: 5 };
    const cluster = await clusterWith(0, { replicas: 5, settings });
    await cluster.put('split', { owner: 'ada', status: 'done' }, { level: 'ALL' });
    const setOn = async (ids, path, value) => {
      const via = cluster.addGateway();
      via.intercept = (call) =>
        ids.includes(call.replica.id) || isSystemCall(call) ? undefined : refuse();
      const changes = [{ kind: 'set', path, value }];
      await cluster.call('update', { key: 'split', changes }, { via, level: 'ONE' });
      await cluster.clock.advance(100);
      via.intercept = undefined;
      await cluster.run(via.close());
    };
    await setOn(['r1', 'r2'], '/owner', '"dee"');
    await setOn(['r3', 'r4'], '/status', '"open"');
    cluster.replicas[4].all('down');
    return cluster;
  }

  test.each([{}, { minimumWriteLevel: 'LINEARIZABLE' }])(
    'is found although no reachable replica held the merged state; settings %j',
    async (changes) => {
      const cluster = await splitDocument();
      await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', changes));
      await cluster.create(byBoth);
      await cluster.untilReady();
      expect(await cluster.find('dee', { args })).toEqual(['split']);
      expect(await cluster.verify()).toMatchObject({ differences: [], unchecked: ['r5'] });
    },
  );
});
