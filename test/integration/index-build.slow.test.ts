import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { StoreError } from '../../src/base/errors.ts';
import { startTestCluster } from '../support/cluster.ts';
import { eventually, openStore, pause, waitUntilHealthy } from '../support/store.ts';

const me = { tenant: 'acme' };
const keyspace = 'tasks';
const ref = { keyspace, index: 'byOwner' };
const input = { name: 'byOwner', fields: ['/owner', '/tags/*'] };
const options = { identity: { settleMs: 2_500 } };
const keyCount = 1_600;
let cluster;
let here;
let there;

const keyOf = (nth) => `task-${String(nth).padStart(4, '0')}`;
const valueOf = (nth) => JSON.stringify({ owner: `user-${nth % 7}`, tags: ['a', `t${nth % 5}`] });

beforeAll(async () => {
  cluster = await startTestCluster();
  here = openStore(cluster.replicas, options);
  await waitUntilHealthy(here);
  there = openStore(cluster.replicas, options);
  await waitUntilHealthy(here, there);
  await here.store.createKeyspace(me, keyspace, {});
  for (let start = 0; start < keyCount; start += 200) {
    const items = Array.from({ length: 200 }, (_, nth) => ({
      key: keyOf(start + nth),
      value: valueOf(start + nth),
    }));
    await here.store.putMany(me, { keyspace, items }, { level: 'ALL' });
  }
}, 120_000);

afterAll(async () => {
  await Promise.all([here?.close(), there?.close()]);
  await cluster?.stop();
});

/** Rewrites and deletes keys until `stop` is called. `untilWritten` waits for more than ten successful writes. */
function keepWriting() {
  let writes = 0;
  let isStopped = false;
  const write = async (turn) => {
    const args = { keyspace, key: keyOf((turn * 37) % keyCount) };
    const { entry } = await there.store.get(me, args, {});
    const context = there.store.contextOf(entry);
    if (turn % 5 === 0) await there.store.delete(me, { ...args, context }, {});
    else await there.store.put(me, { ...args, context, value: valueOf(turn) }, {});
    writes += 1;
  };
  let turns = 0;
  const writer = async () => {
    while (!isStopped) {
      await write(turns++).catch((error) => expect(error).toBeInstanceOf(StoreError));
      await pause(10);
    }
  };
  // A write whose replica is killed waits for `mintMs`, which can outlast the build.
  const running = Promise.all([writer(), writer(), writer()]);
  const untilWritten = () => eventually(async () => expect(writes).toBeGreaterThan(10));
  const stop = async () => {
    await untilWritten().finally(() => (isStopped = true));
    await running;
  };
  return { untilWritten, stop };
}

async function verify() {
  const total = { checked: 0, differences: [], unchecked: [] };
  let after;
  do {
    const page = await here.store.verifyIndex(me, { ...ref, after });
    total.checked += page.checked;
    total.differences.push(...page.differences);
    total.unchecked.push(...page.uncheckedReplicas);
    after = page.endCursor;
  } while (after);
  return total;
}

async function entriesOf(method, args, level) {
  const entries = [];
  for (let after, hasMore = true; hasMore;) {
    const page = await here.store[method](me, { ...args, first: 500, after }, { level });
    entries.push(...page.edges.map(({ entry }) => entry));
    after = page.endCursor ?? page.edges.at(-1)?.cursor;
    hasMore = page.hasNextPage;
  }
  return entries;
}

async function expectFindToMatchRange(level) {
  const isMatch = ({ live }) => live.some(({ value }) => JSON.parse(value).owner === 'user-3');
  const expected = (await entriesOf('range', { keyspace }, level)).filter(isMatch);
  const found = await entriesOf('find', { ...ref, equal: ['"user-3"', '"a"'] }, level);
  expect(expected.length).toBeGreaterThan(100);
  expect(found.map(({ key }) => key)).toEqual(expected.map(({ key }) => key));
}

const untilBuiltEverywhere = () =>
  eventually(async () => {
    const stored = { tenant: me.tenant, storageName: keyspace };
    for (const replica of here.cluster.replicas) {
      const deadlineMs = here.deps.clock.monotonicMs() + 5_000;
      expect((await replica.readIndexes(stored, { deadlineMs })).ready).toHaveLength(1);
    }
  }, 40_000);

test('an index cannot be created while an older gateway is connected', async () => {
  const connectionString = cluster.url('replica-2');
  const older = new pg.Client({ connectionString, application_name: 'quorate' });
  await older.connect();
  await expect(here.store.createIndex(me, keyspace, input)).rejects.toThrow(
    'Cannot create an index: a gateway of an earlier version is connected to replica "replica-2"',
  );
  await older.end();
  expect((await here.directory.reload(me.tenant, keyspace)).indexes).toBeUndefined();
});

test('an index is built under writes while a replica is killed', async () => {
  const { untilWritten, stop } = keepWriting();
  const keyspaceRecord = await here.directory.reload(me.tenant, keyspace);
  const build = here.indexBuilder.build(
    await eventually(() => here.indexes.add(keyspaceRecord, input)),
  );
  await eventually(async () => expect(await here.store.indexProgress(me, ref)).toBeGreaterThan(0));
  await cluster.kill('replica-3');
  await build;
  await eventually(async () => {
    expect((await there.store.keyspace(me, keyspace)).indexes?.[0].isReady).toBe(true);
  }, 40_000);
  // Later writes would not count, because they could follow the last replica's build.
  await untilWritten();
  await cluster.restart('replica-3');
  await untilBuiltEverywhere();
  await waitUntilHealthy(here, there);
  expect(await verify()).toMatchObject({ differences: [], unchecked: [] });
  await stop();
  await expectFindToMatchRange('ALL');
}, 90_000);

test('a wiped replica gets its index back', async () => {
  const { incarnation } = here.cluster.replica('replica-1');
  const { stop } = keepWriting();
  await cluster.disks.wipe('replica-1');
  await eventually(async () => {
    expect(here.cluster.replica('replica-1').incarnation).not.toBe(incarnation);
  }, 30_000);
  await waitUntilHealthy(here, there);
  await untilBuiltEverywhere();
  await stop();
  const { checked, ...result } = await verify();
  expect(result).toEqual({ differences: [], unchecked: [] });
  // Each live key counts once, and so does each of its two entries, on three replicas.
  expect(checked).toBeGreaterThan(3 * 3 * keyCount * 0.75);
  await expectFindToMatchRange('ALL');
}, 90_000);
