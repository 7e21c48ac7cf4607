import { describe, expect, test } from '@jest/globals';
import { evaluateLatencies } from '../../../src/replication/replica/guard/traffic.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { openCache, valueOf } from './support.ts';

const requests = {
  getMany: { keys: ['b', 'c', 'd', 'e'] },
  range: { from: 'b', first: 3 },
  find: { index: 'byGroup', equal: ['1'], first: 3 },
};
const kinds = Object.keys(requests);
const uncached = { bypassesCache: true };

const rowsOf = ({ entries, edges, hasNextPage }) => ({
  rows: (entries ?? edges.map(({ entry }) => entry)).map((entry) => [
    entry.key,
    valueOf({ entry }),
  ]),
  hasNextPage,
});

/** Opens keys `b`, `d`, `f` and `h` in group 1, and `x` in group 2. `there` writes, and `here` reads. */
async function openGroups(settings, options, sizes) {
  const world = await openCache(settings, options, sizes);
  const { bench, clock, here, there, run } = world;
  await run(here.store.createIndex(me, 'app', { name: 'byGroup', fields: ['/group'] }));
  for (const key of 'bdfhx') await there.put(key, { group: key === 'x' ? 2 : 1 });
  await clock.advance(1_000);
  const read = (kind, consistency = {}, scope = {}) =>
    here.call(kind, requests[kind], consistency, scope);
  const countCalls = (...names) =>
    bench.replicas.flatMap(({ seen }) =>
      seen.filter(({ call, key = 'b' }) => names.includes(call) && key.length === 1),
    ).length;
  return {
    ...world,
    read,
    countCalls,
    fresh: async (kind) => rowsOf(await read(kind, {}, uncached)),
    /** The first read starts to follow the logs, and the second is kept. */
    async warm(kind, consistency) {
      for (let reads = 0; reads < 6; reads++) {
        await clock.advance(1);
        if ((await read(kind, consistency)).receipt.validated) return;
      }
      throw new Error(`no ${kind} was validated`);
    },
  };
}

describe.each(kinds)('a %s', (kind) => {
  const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));

  test('is validated at every level, by as many replicas as the level needs', async () => {
    const { read, warm, countCalls } = await openGroups({ regions }, {}, { eu: 3, us: 3 });
    const levels = ['ONE', 'READ_YOUR_WRITES', 'SESSION', 'CAUSAL', 'LOCAL_QUORUM', 'QUORUM'];
    for (const level of [...levels, 'EACH_QUORUM', 'ALL']) {
      const ordinary = await read(kind, { level }, uncached);
      await warm(kind, { level });
      const polls = countCalls('poll');
      const hit = await read(kind, { level });
      const { required, overlapping } = ordinary.receipt;
      expect(hit.receipt).toMatchObject({ validated: true, level, required, overlapping });
      expect(hit.receipt.answered).toBeGreaterThanOrEqual(required);
      expect(countCalls('poll') - polls).toBeGreaterThanOrEqual(required);
      expect(rowsOf(hit)).toEqual(rowsOf(ordinary));
    }
  });

  test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
    'of a %s keyspace equals an ordinary one after every write elsewhere',
    async (conflicts) => {
      const { read, fresh, there, clock } = await openGroups({ conflicts });
      const random = seededRandom(7);
      const pick = (list) => list[Math.floor(random.next() * list.length)];
      let hits = 0;
      for (let step = 0; step < 120; step++) {
        const [key, group] = [pick([...'abcdefghix']), pick([1, 1, 2])];
        const action = pick(['put', 'put', 'expiring', 'delete', 'wait']);
        if (action === 'delete') await there.call('delete', { key });
        else if (action === 'wait') await clock.advance(700);
        else await there.put(key, { group, step }, action === 'put' ? {} : { ttlSeconds: 1 });
        const result = await read(kind);
        expect([step, rowsOf(result)]).toEqual([step, await fresh(kind)]);
        if (result.receipt.validated) hits += 1;
      }
      expect(hits).toBeGreaterThan(30);
    },
  );

  test.each(['down', 'frozen'])(
    'falls back to other replicas if a witness is %s',
    async (fault) => {
      const { bench, read, warm, there, clock } = await openGroups();
      await warm(kind);
      const { replica } = (await read(kind)).receipt.replicas.find(({ status }) => status === 'OK');
      bench.replica(replica).all(fault);
      await there.put('b', { group: 1, isNew: true });
      const startMs = clock.monotonicMs();
      expect(rowsOf(await read(kind)).rows[0]).toEqual(['b', { group: 1, isNew: true }]);
      expect(clock.monotonicMs() - startMs).toBeLessThan(250);
      await warm(kind);
    },
  );

  test('fails like an ordinary one without a quorum', async () => {
    const { bench, read, warm } = await openGroups();
    await warm(kind);
    for (const replica of bench.replicas.slice(1)) replica.all('down');
    expect((await rejectionOf(read(kind))).code).toBe('QUORUM_UNAVAILABLE');
  });

  test('shows a row again that had expired only by a clock that was ahead', async () => {
    const { read, warm, there, clock } = await openGroups();
    await there.put('c', { group: 1 }, { ttlSeconds: 10 });
    await clock.advance(100);
    clock.skewMs = 20_000;
    await warm(kind);
    clock.skewMs = 0;
    expect(rowsOf(await read(kind)).rows[1]).toEqual(['c', { group: 1 }]);
  });

  test('finds nothing in a keyspace that is created again', async () => {
    const { read, warm, there, clock, run } = await openGroups();
    await warm(kind);
    await run(there.store.dropKeyspace(me, 'app'));
    await run(there.store.createKeyspace(me, 'app', {}));
    await run(there.store.createIndex(me, 'app', { name: 'byGroup', fields: ['/group'] }));
    await clock.advance(10_000);
    // The gateway refreshes its directory in the background.
    await read(kind);
    await clock.advance(100);
    expect(rowsOf(await read(kind)).rows.filter(([, value]) => value)).toEqual([]);
  });

  test('is read again after a minute', async () => {
    const { read, warm, clock } = await openGroups();
    await warm(kind);
    const hits = [];
    for (let reads = 0; reads < 3; reads++) {
      await clock.advance(25_000);
      hits.push((await read(kind)).receipt.validated);
    }
    expect(hits).toEqual([true, true, undefined]);
  });

  test.each([
    ['the request bypasses the cache', {}, uncached],
    ['the cache has no memory', { readCache: { maxBytes: 0 } }, {}],
  ])('polls nothing if %s', async (_name, options, scope) => {
    const { read, countCalls } = await openGroups({}, options);
    for (let reads = 0; reads < 4; reads++)
      expect((await read(kind, {}, scope)).receipt.validated).toBeUndefined();
    expect(countCalls('poll')).toBe(0);
  });
});

test('LINEARIZABLE reads and the reads of a deletion are never validated', async () => {
  const { read, here, countCalls } = await openGroups();
  for (let reads = 0; reads < 3; reads++) {
    await read('getMany', { level: 'LINEARIZABLE' });
    await here.call('deleteMany', { keys: ['y', 'z'] });
    await here.call('deleteRange', { prefix: 'y' });
  }
  expect(countCalls('poll')).toBe(0);
});

test.each(['range', 'find'])('a %s reads only the row whose other fields changed', async (kind) => {
  const { read, warm, there, countCalls } = await openGroups();
  await warm(kind);
  await there.put('d', { group: 1, isNew: true });
  const scans = countCalls('scan', 'sum');
  for (let reads = 0; reads < 2; reads++)
    expect(rowsOf(await read(kind)).rows[1]).toEqual(['d', { group: 1, isNew: true }]);
  expect(countCalls('scan', 'sum')).toBe(scans);
});

test.each([
  [1, undefined],
  [80, true],
])(
  'polls a slow witness only if that beats a scan, which takes %i ms',
  async (scanMs, validated) => {
    const { bench, here, read, warm, clock } = await openGroups();
    const delays = { scan: { afterMs: scanMs } };
    for (const replica of bench.replicas) replica.fate = (call) => delays[call];
    for (let reads = 0; reads < 40; reads++) await read('find', { level: 'ALL' }, uncached);
    await warm('find');
    for (let reads = 0; reads < 15; reads++) await here.get({ level: 'ALL' });
    const { replica } = (await read('find')).receipt.replicas.find(({ status }) => status === 'OK');
    const isRead = (call) => call === 'read' || call === 'poll';
    bench.replica(replica).fate = (call) => (isRead(call) ? { afterMs: 30 } : delays[call]);
    for (let reads = 0; reads < 15; reads++) await here.get({ level: 'ALL' });
    const { cluster } = here.gateway;
    evaluateLatencies(cluster.replicas, clock.monotonicMs());
    expect(cluster.replica(replica).statsFor('read').slow).toBe(true);
    expect((await read('find')).receipt.validated).toBe(validated);
  },
);

test('a page notices a key whose value is too large for a poll', async () => {
  const { read, warm, there } = await openGroups({ maxValueBytes: 400_000 });
  await warm('find');
  await there.put('a1', { group: 1, text: 'x'.repeat(300_000) });
  expect(rowsOf(await read('find')).rows[0][0]).toBe('a1');
});

test('pages that are too large to keep do not stop the validation of others', async () => {
  const { read, warm, here, there, clock } = await openGroups({ maxValueBytes: 400_000 });
  for (const key of ['y1', 'y2', 'y3', 'y4']) await there.put(key, 'x'.repeat(300_000));
  await warm('find');
  for (let reads = 0; reads < 20; reads++) {
    await clock.advance(1);
    expect((await here.call('range', { from: 'y' })).receipt.validated).toBeFalsy();
    expect((await read('find')).receipt.validated).toBe(true);
  }
});

test('a burst of first reads does not stop validation', async () => {
  const { warm, here, there, run, clock } = await openGroups({ maxValueBytes: 400_000 });
  await there.put('y', 'x'.repeat(100_000));
  await warm('find');
  const start = () => here.start('range', { from: 'y' });
  await run(Promise.all(Array.from({ length: 40 }, start)));
  await clock.advance(1);
  expect((await run(start())).receipt.validated).toBe(true);
});

test('concurrent requests share a poll, and an idle gateway sends none', async () => {
  const { warm, here, run, clock, countCalls } = await openGroups();
  await warm('find');
  const before = countCalls('poll');
  const reads = Array.from({ length: 20 }, () => here.start('find', requests.find));
  const [{ receipt }] = await run(Promise.all(reads));
  await clock.advance(30_000);
  expect(countCalls('poll') - before).toBe(receipt.answered);
});

test('a session finds its write at ONE, which the witnesses lack', async () => {
  const { bench, read, warm, there } = await openGroups();
  const level = 'SESSION';
  for (const kind of kinds) await warm(kind, { level });
  const only = bench.replica('eu-3');
  for (const replica of bench.replicas) if (replica !== only) replica.only('swap', 'refuse');
  const { session } = await there.put('c', { group: 1 }, { overwrite: false }, { level });
  for (const replica of bench.replicas) replica.all(undefined);
  for (const kind of kinds)
    expect(rowsOf(await read(kind, { level, session })).rows[1]).toEqual(['c', { group: 1 }]);
});

test.each(kinds)('a %s gives up on a slow poll in time to read the replicas', async (kind) => {
  const { bench, here, read, warm, clock } = await openGroups();
  await warm(kind);
  await clock.advance(1);
  here.gateway.deps.hedging.delayMs = () => 1_000;
  for (const replica of bench.replicas) replica.only('poll', { afterMs: 3_000 });
  const { receipt } = await read(kind, { timeoutMs: 1_000 });
  expect(receipt.validated).toBeUndefined();
  expect(receipt.elapsedMs).toBeLessThan(1_000);
});

describe('the reads of one query', () => {
  async function openQuery() {
    const world = await openGroups();
    for (const kind of ['getMany', 'find']) await world.warm(kind);
    for (const replica of world.bench.replicas) replica.only('poll', { afterMs: 1 });
    await world.clock.advance(1);
    const startMs = world.clock.monotonicMs();
    await world.clock.advance(1);
    return { ...world, query: { horizon: { startMs, sinceMs: startMs } } };
  }

  test('share one round of polls', async () => {
    const { read, query, countCalls } = await openQuery();
    await read('find', {}, query);
    const polls = countCalls('poll');
    expect((await read('getMany', {}, query)).receipt.validated).toBe(true);
    expect(countCalls('poll')).toBe(polls);
  });

  test.each([
    ['get', { key: 'x' }],
    ['range', { prefix: 'x' }],
  ])('are no older than a parent that a %s has read since', async (kind, args) => {
    const { read, query, here, there } = await openQuery();
    await read('find', {}, query);
    await there.put('c', { group: 2 });
    await there.put('x', { parent: 'c' });
    await here.call(kind, args, {}, query);
    expect(rowsOf(await read('getMany', {}, query)).rows[1]).toEqual(['c', { group: 2 }]);
  });
});

test('a keyspace whose changes cost more than its hits save is not followed for a while', async () => {
  const { here, there, read, warm, clock, countCalls } = await openGroups({
    conflicts: 'LAST_WRITE_WINS',
  });
  await warm('find');
  const items = Array.from({ length: 500 }, (_, n) => ({ key: `other${n}`, value: '{}' }));
  for (let round = 0; round < 3; round++) {
    await there.call('putMany', { items });
    await read('find');
  }
  const polls = countCalls('poll');
  expect((await here.call('find', requests.find)).receipt.validated).toBeUndefined();
  expect(countCalls('poll')).toBe(polls);
  await clock.advance(1_000);
  await warm('find');
});

test('a keyspace that is no longer read is not followed through the polls of others', async () => {
  const world = await openGroups({ conflicts: 'LAST_WRITE_WINS' });
  const { bench, here, there, run, warm } = world;
  await run(here.store.createKeyspace(me, 'other', {}));
  await warm('find');
  for (let reads = 0; reads < 2; reads++) await here.call('range', { keyspace: 'other' });
  const followed = new Set();
  for (const { inner } of bench.replicas) {
    const poll = inner.pollChanges.bind(inner);
    inner.pollChanges = (request) => {
      for (const { storageName } of request.keyspaces) followed.add(storageName);
      return poll(request);
    };
  }
  const items = Array.from({ length: 300 }, (_, n) => ({ key: `other${n}`, value: '{}' }));
  const sizes = [];
  for (let round = 0; round < 6; round++) {
    await there.call('putMany', { items });
    followed.clear();
    await here.call('range', { keyspace: 'other' });
    await world.clock.advance(1);
    sizes.push(followed.size);
  }
  expect([sizes.at(0), sizes.at(-1)]).toEqual([2, 1]);
});

test('the cache stays within its limit', async () => {
  const maxBytes = 60_000;
  const { here, clock } = await openGroups({}, { readCache: { maxBytes } });
  const [size] = here.gateway.deps.metrics.readCacheSizes;
  let most = 0;
  for (let n = 0; n < 200; n++) {
    await clock.advance(1);
    await here.call('getMany', { keys: [`k${n}`, 'b'] });
    most = Math.max(most, size.bytes);
  }
  expect(most).toBeGreaterThan(maxBytes / 2);
  expect(most).toBeLessThanOrEqual(maxBytes);
});
