import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { read } from '../../src/replication/coordinator/read/read.ts';
import { ReadRepair } from '../../src/replication/repair/read-repair.ts';
import {
  type Bench,
  me,
  rejectionOf,
  requestMs,
  statuses,
  threeHolders,
} from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

let bench: Bench;
let keyspace: Keyspace;
let first: FaultyReplica;
let second: FaultyReplica;
let third: FaultyReplica;

const key = 'k';

beforeEach(async () => {
  ({
    bench,
    keyspace,
    holders: [first, second, third],
  } = await threeHolders(key));
  // Connect to every replica, so that all start out healthy.
  await bench.run(
    bench.store.put(me, { keyspace: 'carts', key: 'warm', value: '0' }, { level: 'ALL' }),
  );
});

const get = (level: 'ONE' | 'QUORUM' | 'ALL') =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const values = (response: Awaited<ReturnType<typeof get>>) =>
  response.entry.live.map(({ value }) => value);

/** Writes a version to the first replica only, as if forwarding had failed. */
async function writeToFirstOnly(value: string): Promise<void> {
  second.all('down');
  third.all('down');
  await bench.run(bench.store.put(me, { keyspace: 'carts', key, value }, { level: 'ONE' }));
  second.all(undefined);
  third.all(undefined);
  await bench.quiet();
  expect(
    [first, second, third].map((replica) => bench.values(replica, keyspace, key).length),
  ).toEqual([1, 0, 0]);
}

describe('a quorum read of divergent replicas', () => {
  test('writes the newest state back to a quorum before returning it', async () => {
    await writeToFirstOnly('"new"');
    third.all('frozen');
    const response = await get('QUORUM');
    expect(values(response)).toEqual(['"new"']);
    expect(bench.values(second, keyspace, key)).toEqual(['"new"']);
    expect(statuses(response.receipt.replicas)).toEqual({
      [first.id]: 'OK',
      [second.id]: 'REPAIRED',
      [third.id]: 'NOT_ASKED',
    });
    expect(response.receipt).toMatchObject({
      required: 2,
      answered: 2,
      stale: 1,
      repaired: 1,
      hinted: 0,
    });
  });

  test.each([
    { writeBack: true, laterReaderSees: ['"new"'] },
    { writeBack: false, laterReaderSees: [] }, // Control: without write-back, a later read returns an older value.
  ])(
    'with write-back $writeBack lets a later reader see $laterReaderSees',
    async ({ writeBack, laterReaderSees }) => {
      await writeToFirstOnly('"new"');
      const place = bench.place(keyspace, key);
      third.all('frozen');
      // Background repair hangs on the frozen replica, so it cannot help the second reader.
      const early = await bench.run(read(bench.gateway.deps, place, bench.plan({ writeBack })));
      expect(early.cell.siblings.map(({ value }) => value)).toEqual(['"new"']);
      third.all(undefined);
      first.all('frozen');
      const late = await bench.run(read(bench.gateway.deps, place, bench.plan({ writeBack })));
      expect(late.cell.siblings.map(({ value }) => value)).toEqual(laterReaderSees);
    },
  );

  test('fails if the write-back misses its quorum, and reports the live replicas accurately', async () => {
    await writeToFirstOnly('"new"');
    third.all('down');
    second.only('swap', 'refuse');
    const refused = await rejectionOf(get('QUORUM'));
    expect(refused.outcome).toBe('NONE');
    expect(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT']).toContain(refused.code);
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'OK',
      [second.id]: 'REFUSED',
      [third.id]: 'DOWN',
    });
    expect(refused.message).not.toMatch(/0 of/);
  });

  test('uses the third replica if the lagging one fails during repair', async () => {
    await writeToFirstOnly('"new"');
    third.fate = (call) => (call === 'read' ? { afterMs: 100 } : undefined);
    second.only('swap', 'refuse');
    const response = await get('QUORUM');
    expect(values(response)).toEqual(['"new"']);
    expect(bench.values(third, keyspace, key)).toEqual(['"new"']);
    expect(statuses(response.receipt.replicas)[third.id]).toBe('REPAIRED');
    expect(response.receipt.repaired).toBe(1);
  });

  test('repairs replicas outside the quorum in the background', async () => {
    await writeToFirstOnly('"new"');
    await get('ONE');
    await bench.quiet();
    for (const replica of bench.replicas)
      expect(bench.values(replica, keyspace, key)).toEqual(['"new"']);
  });

  test('at ALL repairs every replica', async () => {
    await writeToFirstOnly('"new"');
    const response = await get('ALL');
    for (const replica of bench.replicas)
      expect(bench.values(replica, keyspace, key)).toEqual(['"new"']);
    expect(response.receipt).toMatchObject({ required: 3, answered: 3, stale: 2, repaired: 2 });
  });

  test('joins during repair, so it never overwrites unseen writes', async () => {
    await writeToFirstOnly('"old"');
    // The second replica gets its own version while the repair is in flight.
    let written = false;
    second.fate = (call) => {
      if (call !== 'swap' || written) return undefined;
      written = true;
      return { afterMs: 50 };
    };
    const reading = get('QUORUM');
    first.only('swap', 'down');
    const writing = bench.run(
      bench.store.put(me, { keyspace: 'carts', key, value: '"beside"' }, { level: 'ONE' }),
    );
    await Promise.allSettled([reading, writing]);
    first.all(undefined);
    await bench.quiet();
    await get('QUORUM');
    await bench.quiet();
    for (const replica of bench.replicas) {
      expect(bench.values(replica, keyspace, key)).toEqual(['"beside"', '"old"']);
    }
  });
});

describe('a read', () => {
  test('makes no other calls if all replicas agree', async () => {
    await bench.run(bench.store.put(me, { keyspace: 'carts', key, value: '1' }, { level: 'ALL' }));
    await bench.quiet();
    const before = bench.replicas.map((replica) => replica.calls('swap').length);
    const response = await get('ALL');
    expect(bench.replicas.map((replica) => replica.calls('swap').length)).toEqual(before);
    expect(response.receipt).toMatchObject({ answered: 3, stale: 0, repaired: 0 });
  });

  test('calls only a quorum, and hedges a slow replica', async () => {
    const quick = await get('QUORUM');
    expect(statuses(quick.receipt.replicas)).toEqual({
      [first.id]: 'OK',
      [second.id]: 'OK',
      [third.id]: 'NOT_ASKED',
    });
    await bench.quiet();
    first.all('frozen');
    const startMs = bench.clock.monotonicMs();
    const slow = await get('QUORUM');
    expect(bench.clock.monotonicMs() - startMs).toBe(50);
    expect(statuses(slow.receipt.replicas)).toEqual({
      [first.id]: 'PENDING',
      [second.id]: 'OK',
      [third.id]: 'OK',
    });
  });

  // The second row is the control: with no budget, only anti-entropy repairs the replica.
  test.each([
    { comparedPerSecond: 100, found: ['"new"'] },
    { comparedPerSecond: 0, found: [] },
  ])('compares the other replicas for $comparedPerSecond keys per second', async (row) => {
    await writeToFirstOnly('"new"');
    const { comparedPerSecond } = row;
    const repair = new ReadRepair({ ...bench.gateway.deps, comparedPerSecond });
    const place = bench.place(keyspace, key);
    const plan = bench.plan({ need: 1, writeBack: false });
    await bench.run(read({ ...bench.gateway.deps, repair }, place, plan));
    await bench.run(repair.idle());
    expect(bench.values(third, keyspace, key)).toEqual(row.found);
  });

  test('at ONE calls one replica, and hedges if it is slow', async () => {
    const quick = await get('ONE');
    expect(statuses(quick.receipt.replicas)).toEqual({
      [first.id]: 'OK',
      [second.id]: 'NOT_ASKED',
      [third.id]: 'NOT_ASKED',
    });
    await bench.quiet();
    first.all('frozen');
    const startMs = bench.clock.monotonicMs();
    const slow = await get('ONE');
    expect(bench.clock.monotonicMs() - startMs).toBe(50);
    expect(statuses(slow.receipt.replicas)).toEqual({
      [first.id]: 'PENDING',
      [second.id]: 'OK',
      [third.id]: 'NOT_ASKED',
    });
  });

  test('replaces a failed replica immediately', async () => {
    first.all('down');
    const startMs = bench.clock.monotonicMs();
    const response = await get('ONE');
    expect(bench.clock.monotonicMs() - startMs).toBe(0);
    expect(statuses(response.receipt.replicas)).toEqual({
      [first.id]: 'DOWN',
      [second.id]: 'OK',
      [third.id]: 'NOT_ASKED',
    });
  });
});

describe('a read during an outage', () => {
  test('fails immediately if too few replicas are up, with a reason for each', async () => {
    first.all('down');
    second.all('down');
    const startMs = bench.clock.monotonicMs();
    const refused = await rejectionOf(get('QUORUM'));
    expect(bench.clock.monotonicMs()).toBe(startMs);
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    expect(refused.details).toMatchObject({ required: 2, alive: 1 });
    expect(statuses(refused.details['perReplica'])).toMatchObject({
      [first.id]: 'DOWN',
      [second.id]: 'DOWN',
    });
    const again = await rejectionOf(get('ALL'));
    expect(statuses(again.details['perReplica'])).toEqual({
      [first.id]: 'DOWN',
      [second.id]: 'DOWN',
      [third.id]: 'NOT_ASKED',
    });
    expect(JSON.stringify(again.details['perReplica'])).toContain('connection refused');
  });

  test('fails in time if too many replicas are silent', async () => {
    first.all('frozen');
    second.all('frozen');
    const startMs = bench.clock.monotonicMs();
    const refused = await rejectionOf(get('QUORUM'));
    expect(bench.clock.monotonicMs() - startMs).toBeLessThanOrEqual(requestMs);
    expect(refused).toMatchObject({ code: 'READ_TIMEOUT', outcome: 'NONE' });
    expect(refused.details).toMatchObject({ required: 2, received: 1 });
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'TIMEOUT',
      [second.id]: 'TIMEOUT',
      [third.id]: 'OK',
    });
  });

  test('succeeds at ONE as long as any replica is up', async () => {
    await bench.run(bench.store.put(me, { keyspace: 'carts', key, value: '1' }, { level: 'ALL' }));
    first.all('down');
    second.all('down');
    expect(values(await get('ONE'))).toEqual(['1']);
    third.all('down');
    expect((await rejectionOf(get('ONE'))).code).toBe('QUORUM_UNAVAILABLE');
  });

  test('never reports an error as "not found"', async () => {
    expect(values(await get('QUORUM'))).toEqual([]);
    first.only('read', 'refuse');
    second.only('read', 'refuse');
    expect((await rejectionOf(get('QUORUM'))).outcome).toBe('NONE');
  });
});
