import { describe, expect, jest, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { LiveQuery } from '../../../src/data/feed/query/live-query.ts';
import { caller } from '../simulated.ts';
import {
  byOwner,
  interceptReads,
  isolate,
  ofAda,
  put,
  remove,
  watch,
  withIndex,
} from './support.ts';

const [ada, bob] = [{ owner: 'ada' }, { owner: 'bob' }];
/** Virtual time in which a change reaches a subscriber, even if it has to be read. */
const settleMs = 2_500;

describe.each([
  ['SIBLINGS', 'ONE', {}],
  ['SIBLINGS', 'ALL', {}],
  ['MERGE', 'QUORUM', { conflicts: 'MERGE' }],
  ['LAST_WRITE_WINS', 'ONE', { conflicts: 'LAST_WRITE_WINS' }],
  ['LEADER', 'QUORUM', { replication: 'LEADER' }],
])('in a %s keyspace at %s', (_name, consistency, keyspace) => {
  test('keys enter, change and leave, also those that matched before the subscription', () =>
    withIndex(
      async ({ world, here, there }) => {
        const level = keyspace.replication ? 'LINEARIZABLE' : 'ALL';
        const write = (key, value, args) => put(there, key, value, { level, ...args });
        for (const key of ['moved', 'deleted']) await write(key, ada);
        await write('expired', ada, { ttlSeconds: 30 });
        await write('other', bob);
        await world.sleep(10_000);
        const { take } = await watch(here, { consistency });
        const after = async (work) => (await work, await world.sleep(settleMs), take());
        expect(await after(write('new', { ...ada, due: 1 }))).toEqual(['+new']);
        expect(await after(write('new', { ...ada, due: 2 }))).toEqual(['+new']);
        expect(await after(write('other', { owner: 'cy' }))).toEqual([]);
        expect(await after(write('moved', bob))).toEqual(['-moved']);
        expect(await after(remove(there, 'deleted', level))).toEqual(['-deleted']);
        expect(await after(write('moved', { owner: 'cy' }))).toEqual([]);
        expect(await after(world.sleep(6_000))).toEqual(['-expired']);
      },
      { keyspace, retireEveryMs: 1_000 },
    ));
});

test('a snapshot lists the matches in index order, within bounds of any type', () =>
  withIndex(async ({ world, here }) => {
    for (const [key, due] of Object.entries({ a: 30, b: 9, c: 100, d: 2, e: '5' }))
      await put(here, key, { ...ada, due });
    const numbers = await watch(here, { snapshot: true, fromValue: '9', toValue: '100' });
    const strings = await watch(here, { snapshot: true, from: '4', to: '6' });
    const prefixed = await watch(here, { snapshot: true, prefix: '5' });
    await put(here, 'b', { ...ada, due: 100 });
    await world.sleep(settleMs);
    expect(numbers.log).toEqual(['+b', '+a', '-b']);
    expect([strings.log, prefixed.log]).toEqual([['+e'], ['+e']]);
  }));

test('a key stays while any element of its list matches', () =>
  withIndex(
    async ({ world, here }) => {
      const { log } = await watch(here, { index: 'byTag', equal: [], prefix: 'x' });
      for (const tags of [['x1', 'x2', 'y'], ['x2'], ['y']]) {
        await put(here, 'a', { tags });
        await world.sleep(settleMs);
      }
      expect(log).toEqual(['+a', '+a', '-a']);
    },
    { index: { name: 'byTag', fields: ['/tags/*'] } },
  ));

describe('a key whose only matching sibling expires', () => {
  async function putSiblings(gateway) {
    await put(gateway, 'a', bob);
    await put(gateway, 'a', ada, { overwrite: false, ttlSeconds: 5 });
  }

  test('leaves, although no replica logs that', () =>
    withIndex(async ({ world, here }) => {
      await putSiblings(here);
      const { log } = await watch(here, { snapshot: true });
      await world.sleep(4_000);
      expect(log).toEqual(['+a']);
      await world.sleep(1_500);
      expect(log).toEqual(['+a', '-a']);
    }));

  test.each([
    [1_000, ['-a']],
    [6_000, ['gap']],
  ])('is reported to a client that resumes after %i ms', (awayMs, expected) =>
    withIndex(async ({ world, here, there }) => {
      await putSiblings(here);
      const { cursor, close } = await watch(here, {});
      await close();
      await world.sleep(awayMs);
      const { log } = await watch(there, { after: cursor });
      await world.sleep(6_000);
      expect(log).toEqual(expected);
    }),
  );
});

test.each([
  ['an unconfirmed write holds the cursor back', 0, ['r2']],
  ["the replicas report it before the gateway's clock does", -1_500, []],
])('an expiry that was sent causes no later gap if %s', (_name, skewMs, unreached) =>
  withIndex(async ({ world, here, there }) => {
    here.process.skewMs = skewMs;
    const first = await watch(here, { consistency: 'ALL' });
    await put(there, 'brief', ada, { ttlSeconds: 2 });
    await world.sleep(1_700);
    isolate(world, there, ...unreached);
    await put(there, 'other', ada, { level: 'QUORUM' });
    while (!first.log.includes('-brief')) await world.sleep(10);
    await put(here, 'later', ada);
    while (!first.log.includes('+later')) await world.sleep(10);
    await first.close();
    await world.sleep(settleMs);
    const resumed = await watch(here, { consistency: 'ALL', after: first.cursor });
    await world.sleep(settleMs);
    expect(resumed.reasons).toEqual([]);
  }),
);

test('a resumed client learns of a key that expired and was deleted before a replica logged that', () =>
  withIndex(
    async ({ world, here, there }) => {
      await put(here, 'a', ada, { ttlSeconds: 2 });
      const { cursor, close } = await watch(here, {});
      await close();
      await world.sleep(settleMs);
      const { log } = await watch(there, { after: cursor });
      await world.sleep(500);
      await remove(here, 'a');
      await world.sleep(settleMs);
      expect(log).toEqual(['-a']);
    },
    { retireEveryMs: 0 },
  ));

test('a merged document enters although no replica holds a matching copy', () =>
  withIndex(
    async ({ world, here, there }) => {
      await put(there, 'a', { owner: 'bob', due: 1 });
      const { log, entries } = await watch(here, { equal: ['"ada"', '2'] });
      await world.sleep(settleMs);
      const writeAt = async (replica, value) => {
        world.network.heal();
        isolate(world, there, ...['r0', 'r1', 'r2'].filter((other) => other !== replica));
        const { entry } = await there.store.get(
          caller,
          { keyspace: 'k', key: 'a' },
          { level: 'ONE' },
        );
        expect(entry.live[0].value).toBe('{"owner":"bob","due":1}');
        await put(there, 'a', value, { level: 'ONE' });
      };
      await writeAt('r0', { owner: 'ada', due: 1 });
      await writeAt('r1', { owner: 'bob', due: 2 });
      await world.sleep(600);
      expect(log).toEqual(['+a']);
      expect(JSON.parse(entries.get('a').entry.live[0].value)).toEqual({ owner: 'ada', due: 2 });
    },
    { keyspace: { conflicts: 'MERGE' } },
  ));

test('each level waits for its number of replicas, for entering and for leaving', () =>
  withIndex(async ({ world, here, there }) => {
    await put(there, 'old', ada);
    const levels = ['ONE', 'QUORUM', 'ALL'];
    const watched = await Promise.all(levels.map((consistency) => watch(here, { consistency })));
    const logs = () => watched.map(({ log }) => log.toSorted().join(' '));
    await world.sleep(settleMs);
    world.servers[1].crash();
    world.servers[2].crash();
    await put(there, 'new', ada, { level: 'ONE' });
    await put(there, 'old', bob, { level: 'ONE' });
    await world.sleep(10_000);
    expect(logs()).toEqual(['+new -old', '', '']);
    world.servers[1].recover();
    await world.sleep(10_000);
    expect(logs()).toEqual(['+new -old', '+new -old', '']);
    world.servers[2].recover();
    await world.sleep(10_000);
    expect(logs()).toEqual(['+new -old', '+new -old', '+new -old']);
    expect(watched.map(({ entries }) => entries.get('new').confirmedBy)).toEqual([1, 2, 3]);
  }));

test('a query at ONE starts without a quorum, and still reports departures', () =>
  withIndex(async ({ world, here }) => {
    await put(here, 'old', ada);
    for (const server of world.servers.slice(1)) server.crash();
    const { take } = await watch(here, {});
    await world.sleep(settleMs);
    await put(here, 'old', bob, { level: 'ONE' });
    await world.sleep(5_000);
    expect(take()).toEqual(['-old']);
    world.stopFaults();
    await world.sleep(20_000);
    expect(take()).toContain('gap');
    await put(here, 'other', bob);
    await world.sleep(settleMs);
    expect(take()).toEqual([]);
  }));

test('a query at ONE reports a key that its client may have read from a stale replica', () =>
  withIndex(async ({ world, here }) => {
    await put(here, 'a', ada);
    world.servers[2].crash();
    await put(here, 'a', bob, { level: 'QUORUM' });
    const { log } = await watch(here, {});
    await world.sleep(5_000);
    expect(log).toEqual([]);
    world.stopFaults();
    await world.sleep(10_000);
    expect(log).toEqual(['-a']);
  }));

test('a wiped replica causes a gap, after which keys still leave', () =>
  withIndex(async ({ world, here }) => {
    await put(here, 'a', ada);
    const { take } = await watch(here, { consistency: 'QUORUM' });
    await world.sleep(settleMs);
    world.servers[0].wipe(world.randomFor('wipe').uuid(), false);
    await world.sleep(settleMs);
    expect(take()).toContain('gap');
    await put(here, 'a', bob, { level: 'QUORUM' });
    await world.sleep(settleMs);
    expect(take()).toContain('-a');
  }));

test('a write visits only the queries that it concerns', () =>
  withIndex(async ({ world, here }) => {
    await put(here, 'a', { owner: 'user1' });
    const queries = Array.from({ length: 50 }, (_, n) => watch(here, { equal: [`"user${n}"`] }));
    await Promise.all(queries);
    await world.sleep(settleMs);
    const deliver = jest.spyOn(LiveQuery.prototype, 'report');
    const visitedBy = async (key, owner) => {
      deliver.mockClear();
      await put(here, key, { owner });
      await world.sleep(settleMs);
      return new Set(deliver.mock.contexts).size;
    };
    const counts = [await visitedBy('b', 'nobody'), await visitedBy('a', 'user2')];
    deliver.mockRestore();
    expect(counts).toEqual([0, 2]);
  }));

describe('when the gateway gets reports from only some logs', () => {
  /** Hides the changes of the replicas in `muted` from the tails. */
  function withMutedLogs(body) {
    const muted = new Set();
    const log = interceptReads(async (read, { replica }) => {
      const page = await read();
      return muted.has(replica) ? { ...page, changes: [] } : page;
    });
    return withIndex((cluster) => body({ ...cluster, muted }), { defects: { log } });
  }

  test('a read confirms the state, and cursors lead back to it until then', () =>
    withMutedLogs(async ({ world, here, there, muted }) => {
      await put(here, 'a', ada);
      const watched = await watch(here, { consistency: 'QUORUM' });
      await world.sleep(settleMs);
      muted.add('r1').add('r2');
      await put(here, 'a', bob);
      await world.sleep(300);
      muted.clear();
      await put(here, 'b', ada);
      await world.sleep(300);
      const { cursor: after } = watched;
      expect(watched.take()).toEqual(['+b']);
      await world.sleep(settleMs);
      expect(watched.take()).toEqual(['-a']);
      const resumed = await watch(there, { consistency: 'QUORUM', after });
      await world.sleep(settleMs);
      expect(resumed.log).toContain('-a');
    }));

  test('an old match does not enter after a newer state that the query was not sent', () =>
    withMutedLogs(async ({ world, here, there, muted }) => {
      const { log } = await watch(here, {});
      await world.sleep(settleMs);
      isolate(world, here, 'r0');
      muted.add('r1').add('r2');
      await put(there, 'a', ada);
      await world.sleep(settleMs);
      muted.clear();
      isolate(world, there, 'r0');
      await put(there, 'a', bob, { level: 'QUORUM' });
      await world.sleep(settleMs);
      world.network.reconnect(here.name, 'r0');
      await world.sleep(10_000);
      expect(log).toEqual(['-a']);
    }));
});

describe('resuming', () => {
  async function resumeAfter({ world, here, there }, writes) {
    for (const key of ['left', 'changed', 'same']) await put(here, key, ada);
    const { cursor, close } = await watch(here, { consistency: 'QUORUM' });
    await close();
    await writes();
    const watched = await watch(there, { consistency: 'QUORUM', after: cursor });
    await world.sleep(settleMs);
    return watched;
  }

  test('reports each key that changed once, and keeps following the others', () =>
    withIndex(async (cluster) => {
      const { world, here } = cluster;
      const { take } = await resumeAfter(cluster, async () => {
        await put(here, 'left', bob);
        for (const due of [1, 2]) await put(here, 'changed', { ...ada, due });
        await put(here, 'new', ada);
      });
      expect(take().sort()).toEqual(['+changed', '+new', '-left']);
      await remove(here, 'same');
      await put(here, 'other', bob);
      await world.sleep(settleMs);
      expect(take()).toEqual(['-same']);
    }));

  test.each([
    ['joins late', (filter) => filter.until === undefined],
    ['catches up late', (filter) => filter.until !== undefined],
  ])('does not report a key again when a replica %s', (_name, isSlow) => {
    let sleep;
    const log = interceptReads(async (read, { replica, filter }) => {
      if (replica === 'r2' && isSlow(filter)) await sleep?.(200);
      return read();
    });
    return withIndex(
      async (cluster) => {
        const { world, here } = cluster;
        const { take } = await resumeAfter(cluster, async () => {
          await put(here, 'left', bob);
          await put(here, 'changed', { ...ada, due: 1 });
          await remove(here, 'same');
          sleep = (ms) => world.sleep(ms);
        });
        expect(take().sort()).toEqual(['+changed', '-left', '-same']);
      },
      { defects: { log } },
    );
  });

  test('ends with a gap if too much has changed', () =>
    withIndex(
      async (cluster) => {
        const { log } = await resumeAfter(cluster, async () => {
          for (let n = 0; n < 10; n++) await put(cluster.here, `other${n}`, bob);
        });
        expect(log.at(-1)).toBe('gap');
        expect(log.length).toBeLessThan(6);
      },
      { settings: { maxCatchUpRows: 3 } },
    ));

  test('rejects the cursor of another selection', () =>
    withIndex(async ({ here }) => {
      const { cursor: after } = await watch(here, {});
      for (const other of [{ equal: ['"bob"'] }, { to: 'z' }, { index: null, equal: null }])
        await expect(watch(here, { ...other, after })).rejects.toMatchObject({
          code: 'BAD_USER_INPUT',
          details: { field: 'after' },
        });
    }));
});

test.each([
  ['the scan', { maxScannedKeys: 3 }, false],
  ['a snapshot', { maxKeys: 3 }, true],
])('past the limit on keys in %s, every key still leaves', (_name, settings, snapshot) =>
  withIndex(
    async ({ world, here }) => {
      const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
      for (const key of keys) await put(here, key, ada);
      const { take } = await watch(here, { snapshot });
      await world.sleep(settleMs);
      take();
      // Each evicted key is read, and more than `maxKeys` waiting reads would cause a gap.
      for (const burst of snapshot ? [keys.slice(0, 3), keys.slice(3)] : [keys]) {
        await Promise.all(burst.map((key) => put(here, key, bob)));
        await world.sleep(settleMs);
      }
      expect([...new Set(take())].sort()).toEqual(keys.map((key) => `-${key}`));
    },
    { settings },
  ),
);

test('a slow client gets a gap instead of the queued events, and then the changes again', () =>
  withIndex(
    async ({ world, here }) => {
      const events = await here.feed.subscribe(caller, ofAda);
      await world.sleep(settleMs);
      for (let n = 0; n < 8; n++) await put(here, `key${n}`, ada);
      await world.sleep(settleMs);
      while ((await events.next()).value.__typename !== 'FeedGap');
      await remove(here, 'key7');
      const lines = [];
      for await (const { __typename, entry, key = entry?.key } of events) {
        if (__typename !== 'FeedBookmark') lines.push(`${__typename} ${key}`);
        if (__typename === 'EntryLeft') break;
      }
      // The writes since the overflow were queued behind the gap.
      expect(lines.slice(-2)).toEqual(['EntryChanged key7', 'EntryLeft key7']);
      expect(lines).not.toContain('FeedGap undefined');
    },
    { settings: { queueEvents: 4 } },
  ));

describe('the index', () => {
  const drop = ({ store }) => store.dropIndex(caller, { keyspace: 'k', index: 'byOwner' });

  test('ends the query when its unique build fails', () =>
    withIndex(
      async ({ world, here, there }) => {
        const watched = await watch(here, {});
        const { directory } = there.assembled;
        const failure = { violations: [], hasMore: false };
        await directory.changeCatalog(await directory.reload('t', 'k'), ({ version, indexes }) => ({
          version: version + 1,
          indexes: [{ ...indexes[0], isReady: false, failure }],
        }));
        await world.sleep(6_000);
        expect(watched.error.message).toContain('its build failed');
        await expect(watch(here, {})).rejects.toThrow('its build failed');
      },
      { keyspace: { minimumWriteLevel: 'LINEARIZABLE' }, index: { ...byOwner, unique: true } },
    ));

  test.each([
    ['dropped', false, 'Index "byOwner" of keyspace "k" was dropped.'],
    ['recreated', true, expect.stringMatching(/^Index "byOwner" of keyspace "k" was dropped/)],
  ])('ends the query when it is %s', (_name, isRecreated, message) =>
    withIndex(async ({ world, here, there }) => {
      const watched = await watch(here, {});
      await drop(there);
      if (isRecreated) await there.store.createIndex(caller, 'k', byOwner);
      await world.sleep(6_000);
      expect(watched.error).toMatchObject({ code: 'BAD_USER_INPUT', message });
      expect(here.feed.hub.subscriptionCount).toBe(0);
    }),
  );

  test('can be used as soon as another gateway has created it, which disturbs no other query', () =>
    withIndex(async ({ world, here, there }) => {
      const first = await watch(here, {});
      await there.store.createIndex(caller, 'k', { name: 'byDue', fields: ['/due'] });
      const second = await watch(here, { index: 'byDue', equal: ['1'] });
      await put(there, 'a', { ...ada, due: 1 });
      await world.sleep(6_000);
      expect([first.log, second.log]).toEqual([['+a'], ['+a']]);
    }));

  test.each([
    [true, ['+old', 'gap', '+new']],
    [false, ['+old', 'BAD_USER_INPUT']],
  ])('must exist in a keyspace that replaces the first (exists: %s)', (exists, expected) =>
    withIndex(async ({ world, here, there }) => {
      await put(there, 'old', ada);
      const { log } = await watch(here, { snapshot: true });
      await there.store.dropKeyspace(caller, 'k');
      await there.store.createKeyspace(caller, 'k', {});
      if (exists) await there.store.createIndex(caller, 'k', byOwner);
      await put(there, 'new', ada);
      await world.sleep(12_000);
      expect(log).toEqual(expected);
    }),
  );

  test.each([{}, { snapshot: true }])('must be built: %o', (args) =>
    withIndex(async ({ here }) => {
      const { directory } = here.assembled;
      await directory.changeCatalog(await directory.reload('t', 'k'), ({ version, indexes }) => ({
        version,
        indexes: [{ ...indexes[0], isReady: false }],
      }));
      here.store.find = () => Promise.reject(new StoreError('INDEX_BUILDING', 'Not built yet.'));
      await expect(watch(here, args)).rejects.toMatchObject({ code: 'INDEX_BUILDING' });
      expect(here.feed.hub.subscriptionCount).toBe(0);
    }),
  );
});

test.each([
  [{ index: 'nope' }, 'index', 'has no index "nope"'],
  [{ equal: ['1', '2', '3'] }, 'equal', 'has 3 values'],
  [{ fromValue: '{}' }, 'fromValue', '"fromValue" must be a string, number'],
  [{ from: 'a', toValue: '1' }, 'from', '"from" sorts after "toValue"'],
  [{ prefix: 'a', to: 'b' }, 'prefix', '"prefix" or "from"/"to"'],
  [{ from: 'a', fromValue: '1' }, 'fromValue', '"fromValue" or "from"'],
  [{ key: 'a' }, 'index', '"index" or "key"'],
  [{ keys: ['a'] }, 'keys', '"keys" or "index"'],
  [{ index: undefined }, 'equal', 'needs "index"'],
])('rejects %j', (args, field, text) =>
  withIndex(async ({ here }) => {
    await expect(watch(here, args)).rejects.toMatchObject({
      code: 'BAD_USER_INPUT',
      details: { field },
      message: expect.stringContaining(text),
    });
  }),
);
