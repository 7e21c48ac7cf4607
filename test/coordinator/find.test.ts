import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { Bench, me, rejectionOf, UncachedBench } from '../support/bench.ts';
import { indexedKeyspace, keysOf } from './find-world.ts';

async function walk({ find }, { size, reverse, ...args }) {
  const keys = [];
  for (let cursor, hasMore = true; hasMore;) {
    const paging = reverse ? { last: size, before: cursor } : { first: size, after: cursor };
    const page = await find({ ...args, ...paging });
    keys.push(...(reverse ? keysOf(page).toReversed() : keysOf(page)));
    hasMore = reverse ? page.hasPreviousPage : page.hasNextPage;
    cursor = page.startCursor ?? page.endCursor ?? page.edges.at(reverse ? 0 : -1)?.cursor;
  }
  return reverse ? keys.toReversed() : keys;
}

describe('find at QUORUM', () => {
  const write = fc.record({
    key: fc.constantFrom(...'abcdefghijkl'),
    ranks: fc.option(fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 1, maxLength: 3 })),
    missedBy: fc.integer({ min: 0, max: 4 }),
  });
  const query = fc.record({
    size: fc.integer({ min: 1, max: 9 }),
    reverse: fc.boolean(),
    from: fc.integer({ min: 0, max: 3 }),
  });

  test.each([
    [3, { conflicts: 'SIBLINGS' }],
    [5, { conflicts: 'LAST_WRITE_WINS' }],
    [4, { conflicts: 'MERGE', partitioner: 'RANGE', splitKeys: ['d', 'h'] }],
  ])('equals a filter over %i replicas that missed writes, with %j', async (count, settings) => {
    const writes = fc.array(write, { minLength: 10, maxLength: 40 });
    const property = fc.asyncProperty(writes, query, async (all, { from, ...paging }) => {
      const world = await indexedKeyspace(['/ranks/*'], settings, new Bench(count, undefined, 200));
      const model = new Map();
      for (const { key, ranks, missedBy } of all) {
        await world.without([world.bench.replicas[missedBy % count]], () =>
          ranks ? world.put(key, { ranks }) : world.call('delete')({ key }),
        );
        model.set(key, Math.min(...(ranks ?? []).filter((rank) => rank >= from)));
      }
      const expected = [...model]
        .filter(([, rank]) => rank < Infinity)
        .sort(([keyA, rankA], [keyB, rankB]) => rankA - rankB || keyA.localeCompare(keyB))
        .map(([key]) => key);
      expect(await walk(world, { ...paging, from: String(from) })).toEqual(expected);
    });
    await fc.assert(property, { numRuns: 8 });
  });

  test("does not return a stale replica's match, and repairs that replica", async () => {
    const { bench, put, find, without } = await indexedKeyspace(['/status']);
    const [first, second, stale] = bench.replicas;
    await put('t1', { status: 'open' }, { level: 'ALL' });
    await without([stale], () => put('t1', { status: 'done' }));
    const page = await without([first], () => find({ equal: ['open'] }));
    expect(keysOf(page)).toEqual([]);
    expect(page.receipt).toMatchObject({ stale: 1, repaired: 1 });
    const alone = await without([first, second], () => find({ equal: ['done'] }, { level: 'ONE' }));
    expect(keysOf(alone)).toEqual(['t1']);
  });

  test('takes one call per replica if they agree', async () => {
    const { bench, put, find } = await indexedKeyspace(['/n'], {}, new UncachedBench());
    for (let n = 0; n < 30; n += 1) await put(`k${n}`, { n }, { level: 'ALL' });
    for (const replica of bench.replicas) replica.seen.length = 0;
    expect((await find({ first: 20 })).edges).toHaveLength(20);
    const calls = bench.replicas.flatMap(({ seen }) => seen.map(({ call }) => call));
    expect(calls.sort()).toEqual(['scan', 'sum', 'sum']);
  });

  test('ends a page early behind many expired entries, and the next page continues', async () => {
    const world = await indexedKeyspace(['/n'], { conflicts: 'LAST_WRITE_WINS' });
    for (let start = 0; start < 5_500; start += 500) {
      const items = Array.from({ length: 500 }, (_, offset) => ({
        key: `k${start + offset}`,
        value: '{"n":1}',
        ttlSeconds: 1,
      }));
      await world.call('putMany')({ items });
    }
    await world.put('kept', { n: 2 });
    await world.bench.gateway.repair.retirer.stop();
    await world.bench.clock.advance(1_500);
    const first = await world.find();
    expect(first).toMatchObject({ edges: [], hasNextPage: true });
    expect(keysOf(await world.find({ after: first.endCursor }))).toEqual(['kept']);
  });
});

describe('paging', () => {
  /** Lets the versions with a TTL of 1 s expire while the page waits for its second round of responses. */
  async function expiringWorld() {
    const world = await indexedKeyspace(['/n'], {}, new Bench(3, undefined, 1));
    const slowDown = () => {
      for (const replica of world.bench.replicas) replica.only('scan', { afterMs: 600 });
    };
    const put = (key, n, args) =>
      world.call('put')({ key, value: JSON.stringify({ n }), ...args }, { level: 'ALL' });
    return { ...world, put, slowDown };
  }

  test.each([
    ['first', 'after', 'endCursor', 1],
    ['last', 'before', 'startCursor', 3],
  ])('with "%s" continues after entries that expire in mid-query', async (size, from, end, n) => {
    const { put, find, slowDown } = await expiringWorld();
    await put('expires', n, { ttlSeconds: 1 });
    await put('kept', 2);
    slowDown();
    const page = await find({ [size]: 1 });
    expect(page).toMatchObject({ edges: [], [end]: expect.any(String) });
    expect(keysOf(await find({ [size]: 1, [from]: page[end] }))).toEqual(['kept']);
  });

  test('omits a key whose only matching sibling expires in mid-query', async () => {
    const { put, find, slowDown } = await expiringWorld();
    await put('a', 1, { ttlSeconds: 1 });
    await put('a', 2);
    await put('b', 1);
    expect(keysOf(await find({ equal: [1] }))).toEqual(['a']);
    slowDown();
    expect(keysOf(await find({ equal: [1] }))).toEqual([]);
  });

  test.each([false, true])(
    'gets past the repeated entries of large values with lists (reverse: %s)',
    async (reverse) => {
      const world = await indexedKeyspace(['/tags/*'], {}, new Bench(3, undefined, 250_000));
      const value = { tags: [...Array(100).keys()], text: 'x'.repeat(100_000) };
      for (const key of ['a', 'b']) await world.put(key, value, { level: 'ALL' });
      for (const replica of world.bench.replicas) replica.only('scan', { afterMs: 50 });
      expect(await walk(world, { size: 10, reverse })).toEqual(['a', 'b']);
    },
  );
});

describe('find', () => {
  test.each(['READ_YOUR_WRITES', 'SESSION', 'CAUSAL'])(
    'at %s shows a write of the session that only one replica has',
    async (level) => {
      const { bench, put, call, find, without } = await indexedKeyspace(['/status']);
      const [holder, ...others] = bench.replicas;
      const { entry } = await put('t1', { status: 'open' }, { level: 'ALL' });
      const args = { key: 't1', value: '{"status":"done"}', context: bench.store.contextOf(entry) };
      const { session } = await without(others, () => call('put')(args, { level: 'ONE' }));
      holder.fate = (name) => (name === 'scan' || name === 'sum' ? 'refuse' : undefined);
      expect(keysOf(await find({ equal: ['done'] }, { level: 'QUORUM' }))).toEqual([]);
      expect(keysOf(await find({ equal: ['done'] }, { level, session }))).toEqual(['t1']);
      expect(keysOf(await find({ equal: ['open'] }, { level, session }))).toEqual([]);
    },
  );

  test('returns a key in conflict for each sibling, but once per query', async () => {
    const { call, find } = await indexedKeyspace(['/n']);
    for (const n of [1, 2]) await call('put')({ key: 'k', value: JSON.stringify({ n }) });
    for (const equal of [[1], [2], []]) expect(keysOf(await find({ equal }))).toEqual(['k']);
  });

  test('uses an index that another gateway has just created', async () => {
    const { bench, put } = await indexedKeyspace(['/a']);
    await put('k', { b: 1 });
    const other = bench.addGateway().store;
    await bench.run(other.keyspace(me, 'tasks'));
    await bench.run(bench.store.createIndex(me, 'tasks', { name: 'new', fields: ['/b'] }));
    const page = await bench.run(other.find(me, { keyspace: 'tasks', index: 'new' }, {}));
    expect(keysOf(page)).toEqual(['k']);
  });

  test('does not fail a write because another one timed out loading the catalog', async () => {
    const { bench, find } = await indexedKeyspace(['/a'], { conflicts: 'LAST_WRITE_WINS' });
    const { store } = bench.addGateway();
    await bench.run(store.keyspace(me, 'tasks'));
    for (const replica of bench.replicas) replica.only('readIndexes', { afterMs: 100 });
    const put = (key, options) => store.put(me, { keyspace: 'tasks', key, value: '{}' }, options);
    const hurried = rejectionOf(put('hurried', { timeoutMs: 50 }));
    await bench.clock.advance(10);
    await bench.run(Promise.all([hurried, put('patient', {})]));
    expect(keysOf(await find())).toContain('patient');
  });

  test('rejects cursors of a range and of an index that has been recreated', async () => {
    const { bench, put, call, find } = await indexedKeyspace(['/a']);
    await put('k', { a: 1 });
    const cursors = [await call('range')({}), await find()].map(({ edges }) => edges[0].cursor);
    await bench.run(bench.store.dropIndex(me, { keyspace: 'tasks', index: 'by' }));
    await bench.run(bench.store.createIndex(me, 'tasks', { name: 'by', fields: ['/a'] }));
    for (const after of cursors)
      expect(await rejectionOf(find({ after }))).toMatchObject({ code: 'BAD_USER_INPUT' });
  });

  test('rejects LINEARIZABLE', async () => {
    const { find } = await indexedKeyspace(['/a']);
    const error = await rejectionOf(find({}, { level: 'LINEARIZABLE' }));
    expect(error.code).toBe('LEVEL_NOT_ALLOWED');
  });
});
