import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import { largeCellBytes, type CellRef } from '../../src/replication/replica/replica.ts';
import { type Bench, me, statuses, threeHolders } from '../support/bench.ts';
import type { CallFault, FaultyReplica } from '../support/faulty-replica.ts';

let bench: Bench;
let keyspace: Keyspace;
let first: FaultyReplica;
let second: FaultyReplica;
let third: FaultyReplica;

const key = 'k';
const large = (letter: string): string => `"${letter.repeat(2 * largeCellBytes)}"`;

beforeEach(async () => {
  ({
    bench,
    keyspace,
    holders: [first, second, third],
  } = await threeHolders(key));
});

const put = (value: string, level: LevelName = 'ALL', of = key) =>
  bench.run(bench.store.put(me, { keyspace: 'carts', key: of, value }, { level }));
const get = (level: LevelName = 'QUORUM') =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const valuesOf = ({ entry }: Awaited<ReturnType<typeof get>>) =>
  entry.live.map(({ value }) => value).toSorted();

/** Records the calls to each replica from now on. */
function watched(): () => readonly string[] {
  const asked = new Map<string, string[]>();
  for (const replica of bench.replicas) {
    const reported = (args: string, [first]: readonly CellRef[]): void => {
      if (first?.tenant !== me.tenant) return; // Ignore reads of the keyspace directory.
      asked.set(replica.id, [...(asked.get(replica.id) ?? []), args]);
    };
    const readMany = replica.readMany.bind(replica);
    const readDigests = replica.readDigests.bind(replica);
    replica.readMany = (refs, options) => {
      reported('whole', refs);
      return readMany(refs, options);
    };
    replica.readDigests = (refs, options) => {
      reported('briefly', refs);
      return readDigests(refs, options);
    };
  }
  return () => [first, second, third].map(({ id }) => (asked.get(id) ?? []).join(' and '));
}

/** Writes a version to the first replica only. */
async function writeToFirstOnly(value: string): Promise<void> {
  for (const other of [second, third]) other.all('down');
  await put(value, 'ONE');
  for (const other of [second, third]) other.all(undefined);
  await bench.quiet();
  expect(bench.values(second, keyspace, key)).not.toContain(value);
}

describe('a large cell', () => {
  test.each([
    { level: 'QUORUM', told: ['whole', 'briefly', ''], answered: 2 },
    { level: 'ALL', told: ['whole', 'briefly', 'briefly'], answered: 3 },
  ] as const)(
    'is transferred from one replica at $level',
    async ({ level, told: reported, answered }) => {
      await put(large('a'));
      const asked = watched();
      const response = await get(level);
      expect(valuesOf(response)).toEqual([large('a')]);
      expect(asked()).toEqual(reported);
      expect(response.receipt).toMatchObject({ answered, stale: 0, repaired: 0 });
    },
  );

  // Without the digest comparison, all replicas appear to match the first and none is repaired.
  test('is fetched and written back to a quorum if its digest differs', async () => {
    await put(large('a'));
    await writeToFirstOnly(large('b'));
    const asked = watched();
    const response = await get('ALL');
    expect(valuesOf(response)).toEqual([large('a'), large('b')]);
    expect(asked()).toEqual(['whole', 'briefly and whole', 'briefly and whole']);
    expect(response.receipt).toMatchObject({ stale: 2, repaired: 2 });
    for (const replica of [first, second, third])
      expect(bench.values(replica, keyspace, key)).toEqual([large('a'), large('b')]);
  });

  // Without the hedge, the read waits for the first replica until its deadline.
  test.each<CallFault>(['frozen', 'refuse', 'down', { afterMs: 1_500 }])(
    'is fetched from the other replicas if the first is %j',
    async (fate) => {
      await put(large('a'));
      first.all(fate);
      const startedMs = bench.clock.monotonicMs();
      const response = await get();
      expect(valuesOf(response)).toEqual([large('a')]);
      expect(bench.clock.monotonicMs() - startedMs).toBeLessThan(400);
      expect(statuses(response.receipt.replicas)).toMatchObject({
        [second.id]: 'OK',
        [third.id]: 'OK',
      });
    },
  );

  // Without the cap at half of the timeout, the wait would use up the whole read.
  test('is fetched from the other replicas with half of even a short timeout left', async () => {
    await put(large('a'));
    first.all('frozen');
    const asked = { keyspace: 'carts', key };
    const options = { level: 'QUORUM', timeoutMs: 40 } as const;
    expect(valuesOf(await bench.run(bench.store.get(me, asked, options)))).toEqual([large('a')]);
  });

  // If the budget applied, reads would wait for a slow replica once others had used it up.
  test('is fetched from the other replicas even if the hedge budget is empty', async () => {
    await put(large('a'));
    const { clock, gateway } = bench;
    const { targets } = gateway.cluster.placeKey(keyspace, key);
    const { replica } = targets.find((target) => target.replica.id === first.id)!;
    const startMs = clock.monotonicMs();
    const hedge = gateway.deps.hedging.forCall('read');
    while (hedge.allows({ replica, role: 'primary' }, startMs));
    first.all({ afterMs: 1_000 });
    // The replica responds to other calls meanwhile, so it does not count as silent.
    const response = (): void => {
      replica.statsFor('read').recordStart(clock.monotonicMs());
      replica.statsFor('read').recordResponse(clock.monotonicMs(), 5);
    };
    for (let atMs = 5; atMs < 1_000; atMs += 5) clock.after(atMs, response);
    expect(valuesOf(await get())).toEqual([large('a')]);
    expect(clock.monotonicMs() - startMs).toBeLessThan(200);
  });

  test('does not count as a response until a replica has sent it in full', async () => {
    await put(large('a'));
    for (const replica of [first, second, third]) {
      const readMany = replica.readMany.bind(replica);
      replica.readMany = (refs, options) => {
        replica.all('frozen');
        return readMany(refs, options);
      };
    }
    await expect(get()).rejects.toMatchObject({ code: 'READ_TIMEOUT', details: { received: 0 } });
  });
});

test('every queried replica sends a small cell in full', async () => {
  await put('"a"');
  first.all('refuse');
  const startedMs = bench.clock.monotonicMs();
  expect(valuesOf(await get())).toEqual(['"a"']);
  expect(bench.clock.monotonicMs()).toBe(startedMs);
});

test('a multi-key read refetches only the keys that differ', async () => {
  await put(large('a'));
  await put(large('s'), 'ALL', 'same');
  await put('"small"', 'ALL', 'small');
  await writeToFirstOnly(large('b'));
  const refs: number[] = [];
  const readMany = second.readMany.bind(second);
  second.readMany = (of, options) => {
    if (of[0]?.tenant === me.tenant) refs.push(of.length);
    return readMany(of, options);
  };
  const args = { keyspace: 'carts', keys: [key, 'same', 'small'] };
  const { entries } = await bench.run(bench.store.getMany(me, args, { level: 'ALL' }));
  expect(entries.map(({ live }) => live.map(({ value }) => value).toSorted())).toEqual([
    [large('a'), large('b')],
    [large('s')],
    ['"small"'],
  ]);
  expect(refs).toEqual([1]);
});
