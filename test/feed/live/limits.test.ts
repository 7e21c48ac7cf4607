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

describe('past the limit on scanned keys', () => {
  const settings = { maxScannedKeys: 2, maxStaleMs: 10_000 };
  const putKeys = async (gateway, level = 'ALL') => {
    for (const key of ['a', 'b', 'c']) await put(gateway, key, ada, { level });
  };
  const putSiblings = async (gateway) => {
    await put(gateway, 'z', bob);
    await put(gateway, 'z', ada, { overwrite: false, ttlSeconds: 3 });
  };

  test('a gap covers the expiry of a sibling', () =>
    withIndex(
      async ({ world, here }) => {
        await putKeys(here);
        await putSiblings(here);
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
        for (const key of ['a', 'b']) await put(here, key, ada);
        await putSiblings(here);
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
    await put(here, 'a', ada, { ttlSeconds: 2 });
    await put(here, 'b', ada);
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
