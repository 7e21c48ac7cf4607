import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { bounded, delayNextRead, isHit, keysOf, openCache, valueOf } from './support.ts';

test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'a %s key is served from memory until its bound ends, with a true receipt',
  async (conflicts) => {
    const { here, there, clock } = await openCache({ conflicts });
    const startMs = clock.monotonicMs();
    expect((await here.get()).receipt).toMatchObject({ answered: 2, stalenessMs: 0 });
    await there.put('a', 2);
    await clock.advance(startMs + 900 - clock.monotonicMs());
    const hit = await here.get({ ...bounded, level: 'QUORUM' });
    expect(valueOf(hit)).toBe(1);
    const receipt = { answered: 0, required: 0, stalenessMs: 900, overlapping: false };
    expect(hit.receipt).toMatchObject(receipt);
    expect(valueOf(await here.get({ maxStalenessMs: 899 }))).toBe(2);
  },
);

describe('a read in flight', () => {
  async function slowRead(options = {}, consistency = bounded) {
    const world = await openCache({}, options);
    await world.here.get({});
    delayNextRead(world, 800);
    const first = world.here.start('get', { key: 'a' }, consistency).catch((error) => error);
    await world.clock.advance(100);
    return { ...world, first };
  }

  test.each([
    [false, 2],
    [true, 1],
  ])('is dated by its start (control: %s)', async (datesByEnd, expected) => {
    const { here, there, clock, first, run } = await slowRead({ readCache: { datesByEnd } });
    await there.put('a', 2);
    await run(first);
    await clock.advance(500);
    expect(valueOf(await here.get())).toBe(expected);
  });

  test('is shared only within the bound, and within the deadline', async () => {
    const { here, there, run } = await slowRead();
    await there.put('a', 2);
    const sharing = here.start('get', { key: 'a' }, bounded);
    const error = await rejectionOf(here.get({ ...bounded, timeoutMs: 50 }));
    expect(error.code).toBe('READ_TIMEOUT');
    expect(valueOf(await here.get({ maxStalenessMs: 50 }))).toBe(2);
    const shared = await run(sharing);
    expect([valueOf(shared), isHit(shared)]).toEqual([1, true]);
    expect(shared.receipt.stalenessMs).toBeGreaterThanOrEqual(100);
    expect(valueOf(await here.get())).toBe(2);
  });

  test('does not pass its own timeout on', async () => {
    const { here, first } = await slowRead({}, { ...bounded, timeoutMs: 200 });
    expect(valueOf(await here.get())).toBe(1);
    expect((await first).code).toBe('READ_TIMEOUT');
  });

  test('is neither shared nor stored after a local write', async () => {
    const { here, first, run } = await slowRead();
    await here.put('a', 2);
    expect(valueOf(await here.get())).toBe(2);
    expect(valueOf(await run(first))).toBe(1);
    expect(valueOf(await here.get())).toBe(2);
  });
});

describe('a local write', () => {
  const write = { keyspace: 'app', key: 'a', kind: 'put', value: '2' };
  test.each([
    ['put', { key: 'a', value: '2' }],
    ['delete', { key: 'a' }],
    ['putMany', { items: [{ key: 'a', value: '2' }] }],
    ['deleteMany', { keys: ['a'] }],
    ['deleteRange', { prefix: 'a' }],
    ['compareAndSet', { key: 'a', expect: { value: '1' }, value: '2' }],
    ['transact', { checks: [], writes: [write, { ...write, key: 'ab' }] }],
    ['resolveWrite', { key: 'a', writeId: 'unknown' }],
  ])('by %s drops the key and its pages, and nothing else', async (method, args) => {
    const { here } = await openCache({ minimumWriteLevel: 'LINEARIZABLE' });
    const hits = async () => [
      isHit(await here.get()),
      isHit(await here.range({ prefix: 'a' })),
      isHit(await here.get(bounded, 'b')),
      isHit(await here.range({ prefix: 'b' })),
    ];
    await hits();
    expect(await hits()).toEqual([true, true, true, true]);
    await here.call(method, args);
    expect(await hits()).toEqual([false, false, true, true]);
  });

  test('drops a page even if the log has forgotten the write', async () => {
    const { here } = await openCache({ conflicts: 'LAST_WRITE_WINS' });
    await here.range({ prefix: 'a' });
    await here.put('ab', 1);
    const items = Array.from({ length: 40 }, (_, n) => ({ key: `${n}`.padEnd(500), value: '1' }));
    await here.call('putMany', { items });
    expect(keysOf(await here.range({ prefix: 'a' }))).toEqual(['a', 'ab']);
  });
});

test('a batch mixes hits and misses, and each counts toward the response size', async () => {
  const { here, clock } = await openCache();
  await here.get();
  await clock.advance(100);
  const each = await here.call('getEach', { keys: ['a', 'b'] }, bounded);
  expect(each.map(isHit)).toEqual([true, false]);
  let bytes = 0;
  const responseSize = { add: (more) => (bytes += more) };
  const many = await here.call('getMany', { keys: ['c', 'a'] }, bounded, { responseSize });
  expect(many.entries.map((entry) => valueOf({ entry }))).toEqual([undefined, 1]);
  expect(many.receipt).toMatchObject({ answered: 0, required: 0 });
  expect(many.receipt.stalenessMs).toBeGreaterThanOrEqual(100);
  expect(bytes).toBe(1);
});

test('an expired value is not served, alone or on a page', async () => {
  const { here, there, clock } = await openCache();
  await there.put('0', 1, { ttlSeconds: 1 });
  const long = { maxStalenessMs: 60_000 };
  const read = async () => [
    valueOf(await here.get(long, '0')),
    keysOf(await here.range({ first: 1 }, long)),
  ];
  expect(await read()).toEqual([1, ['0']]);
  await clock.advance(1_100);
  expect(await read()).toEqual([undefined, ['a']]);
});

test('a recreated keyspace or index serves nothing old', async () => {
  const { here, there, run } = await openCache();
  const long = { maxStalenessMs: 60_000 };
  const index = (field) => run(here.store.createIndex(me, 'app', { name: 'i', fields: [field] }));
  const find = () => here.call('find', { index: 'i', equal: ['1'] }, long);
  await there.put('b', { x: 1 });
  await index('/x');
  expect(keysOf(await find())).toEqual(['b']);
  expect(isHit(await find())).toBe(true);
  await here.put('c', { x: 1 });
  expect(keysOf(await find())).toEqual(['b', 'c']);
  await here.call('dropIndex', { index: 'i' });
  expect((await rejectionOf(find())).code).toBe('BAD_USER_INPUT');
  await index('/y');
  expect(keysOf(await find())).toEqual([]);
  await here.get(long);
  await run(here.store.dropKeyspace(me, 'app'));
  await run(here.store.createKeyspace(me, 'app', {}));
  expect(valueOf(await here.get(long))).toBeUndefined();
});

describe('levels', () => {
  test('an entry serves only the quorum that filled it', async () => {
    const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
    const { here } = await openCache({ regions }, {}, { eu: 3, us: 3 });
    for (const level of ['LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM', 'ALL']) {
      const read = async () => [
        isHit(await here.get({ ...bounded, level })),
        isHit(await here.range({}, { ...bounded, level })),
      ];
      expect([level, await read(), await read()]).toEqual([level, [false, false], [true, true]]);
    }
  });

  test.each(['ONE', 'ALL'])(
    'a session sees its write at %s through another gateway',
    async (level) => {
      const { here, there } = await openCache();
      const options = { ...bounded, level: 'SESSION' };
      await here.range({}, options);
      await here.get(options);
      expect(isHit(await here.get(options))).toBe(true);
      const { session } = await there.put('a', 2, {}, { level });
      expect(valueOf(await here.get({ ...options, session }))).toBe(2);
      expect(valueOf((await here.range({}, { ...options, session })).edges[0])).toBe(2);
    },
  );

  test('a minimum of QUORUM allows no more than the default bound', async () => {
    const { here, run } = await openCache({ minimumReadLevel: 'QUORUM' });
    const options = { ...bounded, level: 'QUORUM' };
    expect((await rejectionOf(here.get(options))).code).toBe('LEVEL_NOT_ALLOWED');
    await run(here.store.updateKeyspace(me, 'app', { defaultMaxStalenessMs: 1_000 }));
    expect(valueOf(await here.get(options))).toBe(1);
    expect((await rejectionOf(here.get({ ...bounded, level: 'ONE' }))).code).toBe(
      'LEVEL_NOT_ALLOWED',
    );
  });

  test('the default bound applies only to a client read that names nothing', async () => {
    const { here, run } = await openCache({ defaultMaxStalenessMs: 60_000 });
    const client = { allowsDefaultBound: true };
    const hitsTwice = async (method, scope, options = {}) => {
      await here.call(method, { key: 'a' }, options, scope);
      return isHit(await here.call(method, { key: 'a' }, options, scope));
    };
    expect(await hitsTwice('get', client)).toBe(true);
    for (const named of [{ level: 'QUORUM' }, { replicas: 2 }, { maxStalenessMs: 0 }])
      expect(await hitsTwice('get', client, named)).toBe(false);
    expect(await hitsTwice('get', {})).toBe(false);
    expect(await hitsTwice('conflicts', client)).toBe(false);
    const change = (changes) => run(here.store.updateKeyspace(me, 'app', changes));
    expect((await rejectionOf(change({ defaultReadLevel: 'LINEARIZABLE' }))).message).toContain(
      'cannot be stale',
    );
    expect(await change({ defaultMaxStalenessMs: 0 })).not.toHaveProperty('defaultMaxStalenessMs');
    expect(await hitsTwice('get', client)).toBe(false);
  });

  test('a LEADER keyspace reads a follower if the cache is off', async () => {
    const { here } = await openCache({ replication: 'LEADER' }, { readCache: { maxBytes: 0 } });
    expect((await here.get()).receipt.required).toBe(2);
    expect((await here.get()).receipt.required).toBe(1);
  });
});
