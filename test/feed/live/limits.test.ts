import { describe, expect, jest, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { caller } from '../simulated.ts';
import { ofAda, put, watch, withIndex } from './support.ts';

const [ada, bob] = [{ owner: 'ada' }, { owner: 'bob' }];

/** Runs `before` ahead of each `find` of the gateway. */
function interceptFind({ store }, before) {
  const find = store.find.bind(store);
  store.find = async (...args) => (await before(args[1], args[2]), find(...args));
}

/** Gives the key a value that stays, and a sibling that expires. */
async function putSiblings(gateway, key, ttlSeconds, value = ada) {
  await put(gateway, key, bob);
  await put(gateway, key, value, { overwrite: false, ttlSeconds });
}

describe('the scan for expiring siblings', () => {
  const long = 'x'.repeat(2_000);
  const overflowing = Array.from({ length: 1_001 }, (_, n) => n);
  const index = { name: 'byOwner', fields: ['/owner', '/due/*'] };

  /** Returns the number of entries that the query reads, and its events. */
  async function observe({ world, here }, args) {
    await world.sleep(1_000);
    const find = jest.spyOn(here.store, 'find');
    const { log, close } = await watch(here, args);
    await world.sleep(11_000);
    await close();
    const pages = await Promise.all(find.mock.results.map(({ value }) => value));
    find.mockRestore();
    return [pages.flatMap(({ edges }) => edges).length, log];
  }

  test.each([
    ['a value', {}, ada],
    ['a key prefix', { equal: ['"ada"', 'null'], keyPrefix: 'k', consistency: 'QUORUM' }, ada],
    ['a range of a list', { fromValue: '2' }, { ...ada, due: [1, 2, 3] }],
    ['a cut term', { equal: [`"${long}"`] }, { owner: long }],
    ['an overflow entry', {}, ada, { ...ada, due: overflowing }],
  ])('reads no other match of %s', (...[, args, value, expiring = value]) =>
    withIndex(
      async (cluster) => {
        const { here } = cluster;
        for (let n = 0; n < 5; n++) await put(here, `k${n}`, value, { ttlSeconds: 100 });
        await putSiblings(here, 'kept', undefined, value);
        await putSiblings(here, 'key of another list', 3, { owner: 'cy' });
        await putSiblings(here, 'key', 3, expiring);
        const { differences } = await here.store.verifyIndex(caller, ofAda);
        const { nodes } = await here.store.skippedKeys(caller, ofAda);
        expect([differences, nodes.length]).toEqual([[], Number(expiring !== value)]);
        expect(await observe(cluster, args)).toEqual([1, ['-key']]);
      },
      { index, settings: { maxScannedKeys: 2, maxStaleMs: 10_000 } },
    ),
  );

  test("reads all matches of an older release's index, until that is converted", () =>
    withIndex(async (cluster) => {
      const { world, here } = cluster;
      const { directory } = here.assembled;
      const stores = world.gateways.flatMap(({ assembled }) =>
        assembled.cluster.members.map(({ identityStore }) => identityStore),
      );
      // A replica without this method counts as having locked out older gateways.
      for (const store of stores) store.excludeLegacyGateways = async () => undefined;
      await directory.changeCatalog(await directory.reload('t', 'k'), ({ version, indexes }) => ({
        version: version + 1,
        indexes: [{ ...indexes[0], listsExpiring: undefined }],
      }));
      await world.sleep(70_000);
      await put(here, 'a', ada);
      await putSiblings(here, 'early', 3);
      await putSiblings(here, 'late', 40);
      expect(await observe(cluster, {})).toEqual([3, ['-early']]);
      for (const store of stores) delete store.excludeLegacyGateways;
      await world.sleep(20_000);
      expect(await observe(cluster, {})).toEqual([1, ['-late']]);
    }));
});

describe('past the limit on scanned keys', () => {
  const settings = { maxScannedKeys: 2, maxStaleMs: 10_000 };
  const putKeys = async (gateway, level) => {
    for (const key of ['a', 'b', 'c']) await put(gateway, key, ada, { level });
  };

  test('a gap covers the expiry of a sibling', () =>
    withIndex(
      async ({ world, here }) => {
        for (const key of ['a', 'b', 'c']) await putSiblings(here, key, 100);
        await putSiblings(here, 'z', 3);
        await world.sleep(1_000);
        const { log } = await watch(here, {});
        await world.sleep(11_000);
        expect(log).toEqual(['gap']);
      },
      { settings },
    ));

  test('a resumed client gets that gap, even if all keys fit by then', () =>
    withIndex(
      async ({ world, here, there }) => {
        for (const key of ['a', 'b']) await putSiblings(here, key, 100);
        await putSiblings(here, 'z', 3);
        await world.sleep(1_000);
        const { cursor: after, close } = await watch(here, {});
        await close();
        await world.sleep(3_000);
        const { log } = await watch(there, { after });
        await world.sleep(15_000);
        expect(log).toEqual(['gap']);
      },
      { settings },
    ));

  test.each([{ conflicts: 'MERGE' }, { conflicts: 'LAST_WRITE_WINS' }, { replication: 'LEADER' }])(
    'a keyspace with %o needs no gap',
    (keyspace) =>
      withIndex(
        async ({ world, here }) => {
          await putKeys(here, keyspace.replication ? 'LINEARIZABLE' : 'ALL');
          const { log } = await watch(here, {});
          await world.sleep(11_000);
          expect(log).not.toContain('gap');
        },
        { settings, keyspace },
      ),
  );
});

test('a key that expires during the scan leaves after the opening bookmark', () =>
  withIndex(async ({ world, here }) => {
    await putSiblings(here, 'a', 2);
    await putSiblings(here, 'b', 100);
    const find = here.store.find.bind(here.store);
    here.store.find = async (caller, args, options) => {
      if (args.after) await world.sleep(3_000);
      return find(caller, { ...args, first: 1 }, options);
    };
    const events = await here.feed.subscribe(caller, ofAda);
    expect((await events.next()).value.__typename).toBe('FeedBookmark');
    expect((await events.next()).value).toMatchObject({ __typename: 'EntryLeft', key: 'a' });
  }));

test('a scan that keeps timing out causes no gap until it can succeed', () =>
  withIndex(async ({ world, here }) => {
    let isSlow = true;
    interceptFind(here, () => {
      if (isSlow) throw new StoreError('READ_TIMEOUT', 'Slow.');
    });
    const { log } = await watch(here, {});
    await world.sleep(12_000);
    expect(log).toEqual([]);
    isSlow = false;
    await world.sleep(25_000);
    expect(log).toEqual(['gap']);
  }));

test('reads of unconfirmed keys back off while a replica is down', () =>
  withIndex(async ({ world, here, there }) => {
    const { log } = await watch(here, { consistency: 'ALL' });
    await world.sleep(2_500);
    world.servers[2].crash();
    await put(there, 'a', ada, { level: 'QUORUM' });
    await world.sleep(20_000);
    const get = jest.spyOn(here.store, 'get');
    await world.sleep(20_000);
    expect(get.mock.calls.length).toBeLessThanOrEqual(3);
    world.servers[2].recover();
    await world.sleep(10_000);
    expect(log).toEqual(['+a']);
  }));
