import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { type Cell, emptyCell, join, seenNothing } from '../../src/replication/causality/cell.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import type { ChangeEvent } from '../../src/data/feed/feed.ts';
import { A, B, C, ChangesCluster, ids, Listener, textOf } from '../feed/changes-cluster.ts';
import { chain, written } from '../feed/support.ts';
import { eventually } from '../support/store.ts';

let cluster: ChangesCluster;
let serial = 0;
const closers: (() => Promise<void>)[] = [];

/** Creates a feed that is closed after the test. */
function gateway(...settings: Parameters<ChangesCluster['gateway']>) {
  const feed = cluster.gateway(...settings);
  closers.push(() => feed.close());
  return feed;
}
const newTenant = (): string => `tenant-${++serial}`;
const nowUs = (): number => Math.floor(systemClock.nowMs() * 1000);
const states = (values: readonly string[], actor = 'a'): readonly Cell[] =>
  chain(actor, values, nowUs());

beforeAll(async () => {
  cluster = await ChangesCluster.start();
});
afterAll(() => cluster.stop());
afterEach(async () => {
  await Promise.all(closers.splice(0).map((close) => close()));
});

describe('the change feed on three Postgres servers', () => {
  test('delivers a write once, after the bookmark, and nothing older', async () => {
    const tenant = newTenant();
    const [v1, v2] = states(['v1', 'v2']) as [Cell, Cell];
    await cluster.putAll({ tenant, key: 'x', cell: v1 });
    const listener = await Listener.open(gateway(), tenant);
    await cluster.putAll({ tenant, key: 'x', cell: v2 });
    await listener.waitFor('x=v2');
    await listener.quiet();
    expect(listener.received).toEqual(['bookmark', 'x=v2']);
  });

  test('delivers an older write that a slow replica logs after the bookmark only if no majority had it', async () => {
    const tenant = newTenant();
    const [v1] = states(['v1']) as [Cell];
    for (const replica of [A, C]) await cluster.put(replica, { tenant, key: 'x', cell: v1 });
    await cluster.put(A, { tenant, key: 'y', cell: v1 });
    const listener = await Listener.open(gateway(), tenant);
    for (const key of 'xy') await cluster.put(B, { tenant, key, cell: v1 });
    await listener.waitFor('y=v1');
    await listener.quiet();
    expect(listener.received).toEqual(['bookmark', 'y=v1']);
  });

  test('follows one key, a prefix or a range within its own tenant', async () => {
    const [tenant, other] = [newTenant(), newTenant()];
    const feed = gateway();
    const one = await Listener.open(feed, tenant, { key: 'b' });
    const prefix = await Listener.open(feed, tenant, { prefix: 'b' });
    const range = await Listener.open(feed, tenant, { from: 'b', to: 'c' });
    const [v] = states(['v']) as [Cell];
    for (const key of ['a', 'b', 'b1', 'c']) await cluster.put(A, { tenant, key, cell: v });
    await cluster.put(A, { tenant: other, key: 'b', cell: v });
    await range.waitFor('b1=v');
    await range.quiet(100);
    expect([one.changes, prefix.changes, range.changes]).toEqual([
      ['b=v'],
      ['b=v', 'b1=v'],
      ['b=v', 'b1=v'],
    ]);
  });

  test('loses nothing when transactions commit out of sequence order', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway(), tenant);
    const [v] = states(['v']) as [Cell];
    const early = await cluster.pools[A]!.connect();
    await early.query('begin');
    await cluster.put(A, { tenant, key: 'early', cell: v }, { client: early });
    await cluster.put(A, { tenant, key: 'late', cell: v });
    await listener.waitFor('late=v');
    expect(listener.changes).toEqual(['late=v']);
    const cursor = listener.cursor;
    await early.query('commit');
    early.release();
    await listener.waitFor('early=v');
    expect(listener.changes).toEqual(['late=v', 'early=v']);

    // A cursor from before the commit replays exactly the transaction that was open.
    const resumed = await Listener.open(gateway(), tenant, { after: cursor });
    await resumed.waitFor('early=v');
    await resumed.quiet();
    expect(resumed.changes).toEqual(['early=v']);
  });

  test('keeps a key in order when the later write has the earlier transaction ID and a third transaction is open', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway(), tenant, { key: 'x' });
    const [v1, v2] = states(['v1', 'v2']) as [Cell, Cell];
    const [older, between] = [await cluster.pools[A]!.connect(), await cluster.pools[A]!.connect()];
    await older.query('begin');
    await older.query('select pg_current_xact_id()'); // v2's transaction gets the first ID.
    await between.query('begin');
    await between.query('select pg_current_xact_id()'); // The second transaction stays open.
    await cluster.put(A, { tenant, key: 'x', cell: v1 }, { quiet: true }); // v1 gets the last ID but commits first.
    await cluster.put(A, { tenant, key: 'x', cell: v2 }, { client: older });
    await older.query('commit');
    await listener.waitFor('x=v2');
    expect(listener.changes).toEqual(['x=v1', 'x=v2']);
    await between.query('rollback');
    older.release();
    between.release();
  });

  test('delivers a state before its successor, even if they are on different replicas', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway({ pollMs: 60_000 }), tenant, { key: 'x' });
    const values = Array.from({ length: 20 }, (_, n) => `v${n}`);
    const all = states(values);
    for (const [n, cell] of all.entries()) {
      // Odd states reach only A, without NOTIFY. Even states reach only B, which notifies.
      if (n % 2 === 1) await cluster.put(A, { tenant, key: 'x', cell }, { quiet: true });
      else await cluster.put(B, { tenant, key: 'x', cell });
    }
    await cluster.put(A, { tenant, key: 'x', cell: all[19]! });
    await listener.waitFor('x=v19');
    expect(listener.changes).toEqual(values.map((value) => `x=${value}`));
  });

  test('joins concurrent versions of two replicas, and ends in the final state', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway(), tenant, { key: 'x' });
    const [v] = states(['v']) as [Cell];
    const w = written(emptyCell, { actor: 'b', at: nowUs(), value: 'w', seen: seenNothing });
    await cluster.put(A, { tenant, key: 'x', cell: v });
    await cluster.put(B, { tenant, key: 'x', cell: w });
    await cluster.putAll({ tenant, key: 'x', cell: join(v, w) });
    await listener.until(() => listener.changes.includes('x=v+w'), 'both versions');
    await listener.quiet();
    expect(listener.changes.at(-1)).toBe('x=v+w');
    expect(listener.changes).toHaveLength(2);
  });

  test('resumes at another gateway without loss, in order', async () => {
    const tenant = newTenant();
    const first = await Listener.open(gateway(), tenant);
    const values = Array.from({ length: 300 }, (_, n) => `v${n}`);
    const all = states(values);
    const write = async (from: number, to: number): Promise<void> => {
      for (const cell of all.slice(from, to))
        await Promise.all(ids.map((id) => cluster.put(id, { tenant, key: 'x', cell })));
    };
    await write(0, 100);
    await first.waitFor('x=v99');
    const cursor = first.events.find(
      (event) => event.__typename === 'EntryChanged' && event.entry.live[0]?.value === '"v57"',
    )!.cursor;
    await first.stop();
    await write(100, 200);
    const resuming = Listener.open(gateway(), tenant, { after: cursor });
    await write(200, 300);
    const second = await resuming;
    await second.waitFor('x=v299');
    expect(second.changes).toEqual(values.slice(58).map((value) => `x=${value}`));
  });

  test('waits for confirmations at QUORUM and ALL, and reports their number', async () => {
    const tenant = newTenant();
    const feed = gateway();
    const quorum = await Listener.open(feed, tenant, { consistency: 'QUORUM' });
    const all = await Listener.open(feed, tenant, { consistency: 'ALL' });
    const [v] = states(['v']) as [Cell];
    await cluster.put(A, { tenant, key: 'x', cell: v });
    await quorum.quiet(200);
    expect(quorum.changes).toEqual([]);
    await cluster.put(B, { tenant, key: 'x', cell: v });
    await quorum.waitFor('x=v');
    expect(quorum.events.at(-1)).toMatchObject({ confirmedBy: 2 });
    expect(all.changes).toEqual([]);
    await cluster.put(C, { tenant, key: 'x', cell: v });
    await all.waitFor('x=v');
    expect(all.events.at(-1)).toMatchObject({ confirmedBy: 3 });
  });

  test('counts reports from before the cursor when it resumes at QUORUM', async () => {
    const tenant = newTenant();
    const first = await Listener.open(gateway({ bookmarkMs: 50 }), tenant, {
      consistency: 'QUORUM',
    });
    const [v] = states(['v']) as [Cell];
    await cluster.put(A, { tenant, key: 'x', cell: v });
    await first.quiet(300);
    const { cursor } = first;
    await first.stop();
    const second = await Listener.open(gateway(), tenant, { consistency: 'QUORUM', after: cursor });
    await cluster.put(B, { tenant, key: 'x', cell: v });
    await second.waitFor('x=v');
    expect(second.events.at(-1)).toMatchObject({ confirmedBy: 2 });
  });

  test('sends a snapshot after the first bookmark and before live changes', async () => {
    const tenant = newTenant();
    const [v1, v2] = states(['v1', 'v2']) as [Cell, Cell];
    for (let n = 100; n < 350; n++)
      await cluster.put(B, { tenant, key: `k${n}`, cell: v1 }, { quiet: true });
    const feed = gateway();
    const all = await Listener.open(feed, tenant, { snapshot: true });
    const absent = await Listener.open(feed, tenant, { key: 'nobody', snapshot: true });
    await all.until(() => all.changes.length === 250, 'all present entries');
    await cluster.put(B, { tenant, key: 'k100', cell: v2 });
    await all.waitFor('k100=v2');
    expect(all.changes.slice(0, 250)).toEqual(
      Array.from({ length: 250 }, (_, n) => `k${n + 100}=v1`),
    );
    // One bookmark when the feed is live, and one after the snapshot.
    const bookmarks = all.received.flatMap((told, at) => (told === 'bookmark' ? [at] : []));
    expect(bookmarks).toEqual([0, 251]);
    await absent.waitFor('nobody=');
  });

  test('delivers a burst of 5,000 changes once each, in order per key', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway({ queueEvents: 20_000 }), tenant);
    const keys = Array.from({ length: 50 }, (_, n) => `key${n}`);
    const values = Array.from({ length: 100 }, (_, n) => `v${n}`);
    const byKey = keys.map((_, n) => chain(`a${n}`, values, nowUs()));
    await Promise.all(
      keys.map(async (key, n) => {
        for (let at = 0; at < values.length; at += 10) {
          const row = { tenant, key, cells: byKey[n]!.slice(at, at + 10) };
          await Promise.all(ids.map((id) => cluster.putBatch(id, row)));
        }
      }),
    );
    await listener.until(() => listener.changes.length >= 5000, '5,000 changes');
    await listener.quiet();
    expect(listener.changes).toHaveLength(5000);
    for (const key of keys)
      expect(listener.changes.filter((text) => text.startsWith(`${key}=`))).toEqual(
        values.map((value) => `${key}=${value}`),
      );
  }, 60_000);

  test('sends a slow subscriber a gap from which it can resume without loss', async () => {
    const tenant = newTenant();
    const feed = gateway({ queueEvents: 20 });
    const prompt = await Listener.open(feed, tenant, { key: 'last' });
    const iterator = await feed.subscribe({ tenant }, { keyspace: 'k' });
    const next = async (): Promise<ChangeEvent> => (await iterator.next()).value as ChangeEvent;
    await next(); // Read the bookmark, then stop reading.
    const rounds = [0, 1, 2].map((round) => Array.from({ length: 100 }, (_, n) => `${round}-${n}`));
    const cells = states(rounds.flat());
    const tails = states(rounds.map((_, round) => `v${round}`));
    for (const [round, values] of rounds.entries()) {
      for (const cell of cells.slice(round * 100, round * 100 + 100))
        await cluster.put(A, { tenant, key: 'x', cell });
      // Once the prompt subscriber has this marker, the tail has dispatched all earlier changes.
      const tail = `last=v${round}`;
      await cluster.put(A, { tenant, key: 'last', cell: tails[round]! });
      await prompt.waitFor(tail);
      await prompt.quiet(1_000);
      const told: string[] = [];
      let event: ChangeEvent;
      do {
        event = await next();
        told.push(textOf(event));
      } while (event.__typename !== 'FeedGap' && told.at(-1) !== tail);
      if (event.__typename === 'FeedGap') {
        expect(event.reason).toContain('slow');
        await iterator.return!();
        const resumed = await Listener.open(gateway(), tenant, { after: event.cursor });
        await resumed.waitFor(tail);
        told.push(...resumed.changes);
      }
      expect(told.filter((text) => text.includes('='))).toEqual([
        ...values.map((value) => `x=${value}`),
        tail,
      ]);
      if (event.__typename === 'FeedGap') return;
      // The subscription was still catching up, where backpressure prevents an overflow. Try again.
    }
    throw new Error('a subscriber that reads nothing was never told of a gap');
  }, 60_000);

  test('releases all resources when a subscription to a quiet key ends', async () => {
    const feed = gateway({ lingerMs: 50 });
    const sessions = async (): Promise<number> => {
      const { rows } = await cluster.query(
        A,
        `select count(*)::int as n from pg_stat_activity where application_name like 'quorate feed%'`,
      );
      return (rows as { n: number }[])[0]!.n;
    };
    const listener = await Listener.open(feed, newTenant(), { key: 'silent' });
    expect(feed.hub.subscriptionCount).toBe(1);
    // The subscription opens this connection in the background. It may appear only after the tail has closed.
    const opening = feed.hub.sideSession(A);
    await listener.stop();
    expect(feed.hub.subscriptionCount).toBe(0);
    await opening;
    await eventually(async () => expect(await sessions()).toBe(0));
    await expect(feed.hub.sideSession('any')).rejects.toThrow('the change feed has stopped');
  });

  test('sends periodic bookmarks on a quiet feed', async () => {
    const tenant = newTenant();
    const listener = await Listener.open(gateway({ bookmarkMs: 100 }), tenant, { key: 'silent' });
    await listener.until(() => listener.received.length >= 3, 'two more bookmarks');
    expect(new Set(listener.received)).toEqual(new Set(['bookmark']));
  });

  test.each([
    [{ key: 'a', prefix: 'a' }, 'BAD_USER_INPUT'],
    [{ after: 'forged' }, 'BAD_USER_INPUT'],
    [{ consistency: 'SESSION' as const }, 'LEVEL_NOT_ALLOWED'],
    [{ keyspace: 'nowhere' }, 'KEYSPACE_NOT_FOUND'],
  ])('rejects %j', async (what, code) => {
    await expect(
      gateway().subscribe({ tenant: 't' }, { keyspace: 'k', ...what }),
    ).rejects.toMatchObject({ code });
  });

  test('rejects a cursor of another tenant or key, and a level below the minimum', async () => {
    const [tenant, other] = [newTenant(), newTenant()];
    const feed = gateway();
    const { cursor } = await Listener.open(feed, tenant, { key: 'x' });
    expect(cursor.length).toBeLessThan(400);
    await expect(
      feed.subscribe({ tenant: other }, { keyspace: 'k', key: 'x', after: cursor }),
    ).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
    await expect(
      feed.subscribe({ tenant }, { keyspace: 'k', key: 'y', after: cursor }),
    ).rejects.toMatchObject({ details: { field: 'after' } });
    const strict = gateway({}, { minimumReadLevel: 'QUORUM' });
    await expect(
      strict.subscribe({ tenant }, { keyspace: 'k', consistency: 'ONE' }),
    ).rejects.toMatchObject({ code: 'LEVEL_NOT_ALLOWED' });
  });
});

test('2,000 subscriptions that open concurrently all become live', async () => {
  const tenant = newTenant();
  const feed = gateway();
  const keys = Array.from({ length: 2000 }, (_, n) => `key${n}`);
  const listeners = await Promise.all(keys.map((key) => Listener.open(feed, tenant, { key })));
  const [v] = states(['v']) as [Cell];
  for (const key of [keys[0]!, keys[999]!, keys[1999]!]) {
    await cluster.put(A, { tenant, key, cell: v });
    await listeners[Number(key.slice(3))]!.waitFor(`${key}=v`);
  }
  await feed.close();
  expect(feed.hub.subscriptionCount).toBe(0);
}, 180_000);
