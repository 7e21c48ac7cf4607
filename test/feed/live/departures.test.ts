import { expect, jest, test } from '@jest/globals';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { isolate, put, remove, watch, withIndex, ofAda, interceptReads } from './support.ts';
import { caller } from '../simulated.ts';
import { hold } from '../../support/intents.ts';
import { digestOf } from '../../../src/replication/causality/cell-codec.ts';
import { SeenKeys } from '../../../src/data/feed/dedup/seen-keys.ts';

const [ada, bob, cy] = ['ada', 'bob', 'cy'].map((owner) => ({ owner }));
const settleMs = 2_500;
const merging = { keyspace: { conflicts: 'MERGE' } };

test.each([
  ['MERGE', 'ONE'],
  ['MERGE', 'QUORUM'],
  ['LAST_WRITE_WINS', 'ONE'],
])(
  'a query of a %s keyspace at %s reads nothing, and ignores other lists',
  (conflicts, consistency) =>
    withIndex(
      async ({ world, here, there }) => {
        for (let n = 0; n < 10; n++) await put(there, `k${n}`, n < 8 ? ada : bob);
        const reads = ['find', 'get'].map((name) => jest.spyOn(here.store, name));
        const { log } = await watch(here, { consistency });
        for (const write of [
          () => put(there, 'k9', cy),
          () => remove(there, 'k8'),
          () => put(there, 'k7', cy),
          () => remove(there, 'k6'),
          () => put(there, 'k5', { ...ada, due: 1 }),
        ]) {
          await world.sleep(settleMs);
          await write();
        }
        await world.sleep(settleMs);
        expect(log).toEqual(['-k7', '-k6', '+k5']);
        expect(reads.flatMap(({ mock }) => mock.calls)).toEqual([]);
      },
      { keyspace: { conflicts }, settings: { maxKeys: 3 } },
    ),
);

test('a key that moves between the ranges of one query does not leave it', () =>
  withIndex(async ({ world, here }) => {
    await put(here, 'a', bob);
    const ranges = [{ equal: ['"ada"'] }, { equal: ['"bob"'] }];
    const { log } = await watch(here, { equal: undefined, ranges, snapshot: true });
    for (const value of [ada, cy, cy]) {
      await world.sleep(settleMs);
      await put(here, 'a', value);
    }
    expect(log).toEqual(['+a', '+a', '-a']);
  }, merging));

test('a key leaves although its list has only an overflow entry before and after', () =>
  withIndex(
    async ({ world, here }) => {
      const tags = Array.from({ length: 1_001 }, (_, n) => n);
      await put(here, 'a', { tags: [...tags, 'ada'] });
      const { log } = await watch(here, { index: 'byTag' });
      await put(here, 'a', { tags });
      await world.sleep(settleMs);
      expect(log).toEqual(['?a']);
    },
    { index: { name: 'byTag', fields: ['/tags/*'] } },
  ));

test('a key leaves although the only replica that lists it is down', () =>
  withIndex(
    async ({ world, here, there }) => {
      const { log } = await watch(here, {});
      isolate(world, there, 'r1', 'r2');
      await world.sleep(settleMs);
      await put(there, 'a', ada, { level: 'ONE' });
      await world.sleep(300);
      world.servers[0].crash();
      await world.sleep(5_000);
      await put(here, 'a', bob, { level: 'QUORUM' });
      await world.sleep(settleMs);
      expect(log).toEqual(['+a', '-a']);
    },
    { keyspace: { conflicts: 'LAST_WRITE_WINS' } },
  ));

test('a gap precedes an older state if the replica with the newer one is down', () =>
  withIndex(async ({ world, here, there }) => {
    const first = await watch(there, {});
    isolate(world, there, 'r1', 'r2');
    await world.sleep(settleMs);
    await put(here, 'a', { ...ada, due: 1 });
    await put(there, 'a', { ...ada, due: 2 }, { level: 'ONE' });
    await world.sleep(300);
    world.servers[0].crash();
    expect(first.entries.get('a').entry.live[0].value).toContain('"due":2');
    await first.close();
    const { log, reasons } = await watch(here, { after: first.cursor });
    await world.sleep(5_000);
    expect([log[0], reasons]).toEqual(['gap', [gapReasons['behind']]]);
  }, merging));

test('a key that left, and was then purged, enters without its old members', () =>
  withIndex(
    async ({ world, here, there }) => {
      const { storageName } = await there.store.keyspace(caller, 'k');
      const { entries } = await watch(here, { consistency: 'QUORUM' });
      for (const value of [ada, { ...bob, old: 1 }]) {
        await put(here, 'a', value);
        await world.sleep(settleMs);
      }
      await remove(here, 'a');
      const { cell } = (await here.store.get(caller, { keyspace: 'k', key: 'a' }, { level: 'ALL' }))
        .entry;
      await world.sleep(settleMs);
      for (const { replica } of world.servers)
        await replica.collect({ ...caller, storageName, key: 'a' }, digestOf(cell), {
          deadlineMs: Infinity,
        });
      here.feed.hub.queries.forgetReports();
      // Another replica must mint the next version.
      const [minter] = here.assembled.cluster.placeKey(
        await here.store.keyspace(caller, 'k'),
        'a',
      ).targets;
      isolate(world, there, minter.replica.id);
      await world.sleep(10_000);
      await put(there, 'a', ada, { level: 'QUORUM' });
      await world.sleep(settleMs);
      expect(JSON.parse(entries.get('a').entry.live[0].value)).toEqual(ada);
    },
    { ...merging, settings: { purgeAfterMs: 10_000 } },
  ));

test('the departure of a value that never committed is uncertain', () =>
  withIndex(
    async ({ world, here, there }) => {
      await put(there, 'a', bob, { level: 'LINEARIZABLE' });
      const { log } = await watch(here, { consistency: 'QUORUM' });
      const keyspace = await there.store.keyspace(caller, 'k');
      const transaction = await hold(there.assembled, keyspace, 'aborted', { a: ada });
      await world.sleep(settleMs);
      isolate(world, there, 'r2');
      await transaction.finish();
      await put(here, 'a', cy, { level: 'LINEARIZABLE' });
      await world.sleep(settleMs);
      expect(log).toEqual(['?a']);
    },
    {
      withoutHints: true,
      keyspace: { minimumWriteLevel: 'LINEARIZABLE' },
      transactions: { sweepEveryMs: 0 },
    },
  ));

test('an event that was queued behind a gap has a cursor that covers the expiry of a sibling', () =>
  withIndex(
    async ({ world, here }) => {
      await put(here, 'a', ada, { ttlSeconds: 30 });
      await put(here, 'a', bob, { overwrite: false });
      const events = await here.feed.subscribe(caller, ofAda);
      for (let n = 0; n < 6; n++) {
        await put(here, `k${n}`, ada);
        await world.sleep(100);
      }
      while ((await events.next()).value.__typename !== 'FeedGap');
      const { cursor: after } = (await events.next()).value;
      await events.return();
      await world.sleep(40_000);
      const { log } = await watch(here, { after });
      await world.sleep(settleMs);
      expect(log).toEqual(['gap']);
    },
    { settings: { queueEvents: 5 } },
  ));

test("a key leaves after an older release's cursor, although no row has its removed terms", () => {
  const log = interceptReads(async (read) => {
    const page = await read();
    return { ...page, changes: page.changes.map((one) => ({ ...one, removedTerms: [] })) };
  });
  return withIndex(
    async ({ world, here }) => {
      await put(here, 'a', ada);
      const unsent = jest.spyOn(SeenKeys.prototype, 'unsentUs', 'get').mockReturnValue(undefined);
      const { cursor, close } = await watch(here, {});
      await close();
      unsent.mockRestore();
      await put(here, 'a', bob);
      // The opening bookmark of a resumed query precedes those rows too.
      const interrupted = await here.feed.subscribe(caller, { ...ofAda, after: cursor });
      const resumed = await watch(here, { after: (await interrupted.next()).value.cursor });
      await world.sleep(settleMs);
      expect(resumed.log).toEqual(['?a']);
    },
    { defects: { log } },
  );
});
