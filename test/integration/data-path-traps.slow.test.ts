import { beforeEach, describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { join } from '../../src/replication/causality/cell.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { revisionOf } from '../../src/data/service/entry.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { keepSiblings } from '../../src/replication/causality/convergence.ts';
import { type Bench, me, mintMs, rejectionOf, statuses, threeHolders } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

/**
 * Regression tests for bugs known from other replicated stores. Those that need real processes are in faults.test.ts.
 */
let bench: Bench;
let keyspace: Keyspace;
let first: FaultyReplica;
let second: FaultyReplica;
let third: FaultyReplica;

const key = 'k';
type Level = 'ONE' | 'QUORUM' | 'ALL';

beforeEach(async () => {
  ({
    bench,
    keyspace,
    holders: [first, second, third],
  } = await threeHolders(key));
});

const ref = { tenant: me.tenant, storageName: 'carts', key };
const put = (value: string, level: Level = 'QUORUM', more: object = {}) =>
  bench.run(bench.store.put(me, { keyspace: 'carts', key, value, ...more }, { level }));
const remove = (level: Level = 'QUORUM') =>
  bench.run(bench.store.delete(me, { keyspace: 'carts', key }, { level }));
const get = (level: Level = 'QUORUM') =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const seen = async (level: Level = 'QUORUM') =>
  (await get(level)).entry.live.map(({ value }) => value).sort();
const held = (replica: FaultyReplica) => bench.values(replica, keyspace, key);

async function heal(): Promise<void> {
  for (const replica of bench.replicas) replica.thaw();
  await bench.clock.advance(3_000);
}

describe('a failed write that surfaces later', () => {
  test('is reported as unknown, and stays visible once it has been read', async () => {
    second.all('refuse');
    third.all('refuse');
    const refused = await rejectionOf(put('"failed"'));
    expect(refused).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    await heal();
    expect(await seen('ALL')).toEqual(['"failed"']);
    // The value stays visible whichever replica is down.
    for (const away of bench.replicas) {
      away.all('down');
      expect(await seen()).toEqual(['"failed"']);
      await heal();
    }
  });

  test('never appears if every replica rejected it', async () => {
    for (const replica of bench.replicas) replica.all('refuse');
    expect((await rejectionOf(put('"refused"'))).outcome).toBe('NONE');
    await heal();
    expect(await seen('ALL')).toEqual([]);
    await bench.quiet();
    expect(bench.replicas.map(held)).toEqual([[], [], []]);
  });
});

describe('a statement that runs when its frozen server thaws', () => {
  test('mints nothing after its deadline, so no duplicate of a replaced write appears', async () => {
    first.only('swap', 'frozen');
    await put('"once"');
    const { entry } = await get();
    await put('"replaced"', 'QUORUM', { context: bench.store.contextOf(entry) });
    await heal();
    await bench.quiet();
    expect(await seen('ALL')).toEqual(['"replaced"']);
  });

  test('is applied exactly once if the server thaws before the deadline', async () => {
    first.only('swap', 'frozen');
    const writing = bench.store.put(me, { keyspace: 'carts', key, value: '"slow"' }, {});
    await bench.clock.advance(mintMs / 2);
    first.thaw();
    await bench.run(writing);
    await bench.quiet();
    const { entry } = await get('ALL');
    expect(entry.live.map(({ value }) => value)).toEqual(['"slow"']);
  });
});

describe('a wiped replica', () => {
  test('never reuses a dot, because it has a new incarnation and counters start at the current time', async () => {
    await put('"old"', 'ALL');
    const before = (await get()).entry;
    first.inner.wipe('born-again');
    await put('"new"', 'ALL', { context: bench.store.contextOf(before) });
    const after = await get('ALL');
    expect(after.entry.live.map(({ value }) => value)).toEqual(['"new"']);
    expect(after.entry.live[0]!.dot.actor).toBe('born-again');
    expect(revisionOf(after.entry.cell) > revisionOf(before.cell)).toBe(true);
  });

  test('rejects a dot that was created for its old incarnation', async () => {
    await put('"old"', 'ALL');
    const { cell, digest } = await first.inner.read(ref);
    first.inner.wipe('born-again');
    const deadlineMs = bench.clock.monotonicMs() + 100;
    const minted = { expected: digest, next: cell, mintedBy: `incarnation-of-${first.id}` };
    await expect(first.inner.swap(ref, minted, { deadlineMs })).rejects.toMatchObject({
      fault: 'REFUSED',
      maybeApplied: false,
    });
    expect(held(first)).toEqual([]);
  });

  test('is repaired from the other replicas', async () => {
    await put('"kept"', 'ALL');
    first.inner.wipe('born-again');
    expect(await seen()).toEqual(['"kept"']);
    await bench.quiet();
    expect(held(first)).toEqual(['"kept"']);
  });
});

describe('a repair based on an old read', () => {
  test('keeps a newer write instead of overwriting it', async () => {
    await put('"old"', 'ALL');
    const old = await second.inner.read(ref);
    const context = bench.store.contextOf((await get()).entry);
    await put('"new"', 'ALL', { context });
    const options = { deadlineMs: bench.clock.monotonicMs() + 100 };
    const request = { ref, cell: old.cell, convergence: keepSiblings, guess: old };
    await bench.run(joinInto(second, request, options));
    expect(held(second)).toEqual(['"new"']);
    const digest = digestOf(bench.held(first, keyspace, key)!);
    expect(digestOf(bench.held(second, keyspace, key)!)).toBe(digest);
  });
});

describe('reporting "not found"', () => {
  test('requires a quorum of absent results, and errors do not count', async () => {
    await put('"there"', 'ONE');
    await bench.quiet();
    second.inner.wipe('second-again');
    first.all('refuse');
    third.all('refuse');
    const refused = await rejectionOf(get());
    expect(refused.outcome).toBe('NONE');
    expect(statuses(refused.details['perReplica'])[second.id]).toBe('OK');
    await heal();
    expect(await seen()).toEqual(['"there"']);
  });

  test('requires a quorum for a keyspace too', async () => {
    const fresh = bench.addGateway();
    const holders = bench.replicas;
    holders[0]!.inner.wipe('empty');
    for (const replica of holders.slice(1)) replica.all('down');
    const asked = fresh.store.get(me, { keyspace: 'carts', key }, { level: 'ONE' });
    expect((await rejectionOf(bench.run(asked))).code).toBe('QUORUM_UNAVAILABLE');
  });
});

describe('an old tombstone that arrives late', () => {
  test('removes only the versions that its writer had seen', async () => {
    await put('"first"', 'ALL');
    third.all('frozen');
    await remove();
    const tombstone = bench.held(first, keyspace, key)!;
    third.all('down');
    await put('"second"', 'QUORUM');
    await heal();
    const options = { deadlineMs: bench.clock.monotonicMs() + 100 };
    for (const replica of bench.replicas) {
      await bench.run(
        joinInto(replica, { ref, cell: tombstone, convergence: keepSiblings }, options),
      );
    }
    expect(await seen('ALL')).toEqual(['"second"']);
    expect(join(bench.held(first, keyspace, key)!, tombstone)).toEqual(
      bench.held(first, keyspace, key),
    );
  });

  test('loses to every later LWW version', async () => {
    await bench.keyspace('profiles', { conflicts: 'LAST_WRITE_WINS' });
    const args = { keyspace: 'profiles', key };
    await bench.run(bench.store.put(me, { ...args, value: '1' }, { level: 'ALL' }));
    third.all('frozen');
    await bench.run(bench.store.delete(me, args, {}));
    await bench.run(bench.store.put(me, { ...args, value: '2' }, {}));
    third.thaw();
    await bench.quiet();
    const answer = await bench.run(bench.store.get(me, args, { level: 'ALL' }));
    expect(answer.entry.live.map(({ value }) => value)).toEqual(['2']);
  });
});

describe('a version with a TTL', () => {
  test('expires for every reader at the same instant, without changing any digest', async () => {
    await put('"soon gone"', 'ALL', { ttlSeconds: 10 });
    const digests = () =>
      bench.replicas.map((replica) => digestOf(bench.held(replica, keyspace, key)!));
    const before = digests();
    await bench.clock.advance(9_990);
    expect(await seen('ONE')).toEqual(['"soon gone"']);
    await bench.clock.advance(20);
    for (const away of [undefined, ...bench.replicas]) {
      away?.all('down');
      expect(await seen()).toEqual([]);
      await heal();
    }
    const swaps = bench.replicas.map((replica) => replica.calls('swap').length);
    const { receipt } = await get('ALL');
    await bench.quiet();
    expect(receipt).toMatchObject({ stale: 0, repaired: 0 });
    expect(digests()).toEqual(before);
    expect(bench.replicas.map((replica) => replica.calls('swap').length)).toEqual(swaps);
  });
});

describe('a range page over diverged replicas', () => {
  const names = Array.from({ length: 40 }, (_, nth) => `k${String(nth).padStart(2, '0')}`);
  const page = async (first: number) => {
    const answer = await bench.run(bench.store.range(me, { keyspace: 'carts', first }, {}));
    return { keys: answer.edges.map(({ entry }) => entry.key), more: answer.hasNextPage };
  };

  test('is full and has no deleted keys, although one replica missed the deletions', async () => {
    for (const name of names)
      await bench.run(
        bench.store.put(me, { keyspace: 'carts', key: name, value: '1' }, { level: 'ALL' }),
      );
    first.all('down');
    for (const name of names.slice(0, 30))
      await bench.run(bench.store.delete(me, { keyspace: 'carts', key: name }, {}));
    await heal();
    expect(await page(5)).toEqual({ keys: names.slice(30, 35), more: true });
  });

  test('includes newer versions while one of the replicas that hold them is frozen', async () => {
    for (const name of names.slice(0, 10)) {
      first.all('down');
      await bench.run(bench.store.put(me, { keyspace: 'carts', key: name, value: '1' }, {}));
    }
    await heal();
    second.all('frozen');
    expect(await page(10)).toEqual({ keys: names.slice(0, 10), more: false });
    expect(first.calls('scan').length).toBeGreaterThan(0);
  });
});
