import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import { Bench, me, rejectionOf, statuses } from '../support/bench.ts';
import type { CellRef } from '../../src/replication/replica/replica.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

const keys = Array.from({ length: 20 }, (_, index) => `k${index}`);

let bench: Bench;
let keyspace: Keyspace;

async function seeded(
  replicas: number,
  conflicts: Keyspace['conflicts'] = 'LAST_WRITE_WINS',
): Promise<void> {
  bench = new Bench(replicas);
  keyspace = await bench.keyspace('carts', { conflicts });
  const items = keys.map((key) => ({ key, value: `"${key}"` }));
  await bench.run(bench.store.putMany(me, { keyspace: 'carts', items }, { level: 'ALL' }));
  await bench.quiet();
}

beforeEach(() => seeded(3));

const many = (level: LevelName, session?: string, of = keys) =>
  bench.run(bench.store.getMany(me, { keyspace: 'carts', keys: of }, { level, session }));
const one = (level: LevelName, key: string) =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const valuesOf = ({ entries }: Awaited<ReturnType<typeof many>>) =>
  entries.map(({ live }) => live.map(({ value }) => value).join());

/** Records the size of each multi-key call, by replica. */
function counted(): Map<string, number[]> {
  const calls = new Map<string, number[]>();
  for (const replica of bench.replicas) {
    const count = (refs: readonly CellRef[]): void => {
      if (refs[0]?.tenant !== me.tenant) return; // Ignore reads of the keyspace directory.
      calls.set(replica.id, [...(calls.get(replica.id) ?? []), refs.length]);
    };
    const readMany = replica.readMany.bind(replica);
    const readDigests = replica.readDigests.bind(replica);
    replica.readMany = (refs, options) => {
      count(refs);
      return readMany(refs, options);
    };
    replica.readDigests = (refs, options) => {
      count(refs);
      return readDigests(refs, options);
    };
  }
  return calls;
}

/** Writes a version to the key's first replica only. */
async function writeToFirstOnly(key: string, value: string): Promise<readonly FaultyReplica[]> {
  const [first, ...others] = bench.holders(keyspace, key);
  for (const other of others) other.all('down');
  await bench.run(bench.store.put(me, { keyspace: 'carts', key, value }, { level: 'ONE' }));
  for (const other of others) other.all(undefined);
  await bench.quiet();
  for (const other of others) expect(bench.values(other, keyspace, key)).not.toContain(value);
  return [first!, ...others];
}

describe('a multi-key read', () => {
  // Without `groupByReplicas`, each replica would get twenty calls.
  test('of keys on the same replicas makes one call per replica and shares one receipt', async () => {
    const calls = counted();
    const response = await many('QUORUM');
    expect(valuesOf(response)).toEqual(keys.map((key) => `"${key}"`));
    expect([...calls.values()]).toEqual([[20], [20], [20]]);
    expect(response.receipt).toMatchObject({ required: 2, stale: 0, replicationFactor: 3 });
  });

  test('across replica sets reads each key from its own replicas', async () => {
    await seeded(6);
    const response = await many('ALL');
    expect(valuesOf(response)).toEqual(keys.map((key) => `"${key}"`));
    for (const replica of bench.replicas) replica.seen.length = 0;
    await many('ALL');
    for (const key of keys) {
      const holders = bench.holders(keyspace, key).map(({ id }) => id);
      const asked = bench.replicas.filter(({ seen }) => seen.some((call) => call.key === key));
      expect(asked.map(({ id }) => id).sort()).toEqual(holders.sort());
    }
  });

  test('at ONE calls one replica and compares the others in the background', async () => {
    const [, second, third] = await writeToFirstOnly('k7', '"new"');
    await many('ONE');
    await bench.quiet();
    for (const replica of [second!, third!])
      expect(bench.values(replica, keyspace, 'k7')).toContain('"new"');
  });

  test('fails as a whole if a quorum is unavailable', async () => {
    bench.replicas[0]!.all('down');
    bench.replicas[1]!.all('down');
    const refused = await rejectionOf(many('QUORUM'));
    expect(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT']).toContain(refused.code);
  });
});

describe('a divergent key in a multi-key read', () => {
  // Without the fallback to `completeRead`, the first response would be returned.
  test('is written back to a quorum before it is returned, and the receipt reports it', async () => {
    const [first, second, third] = await writeToFirstOnly('k3', '"new"');
    third!.all('frozen');
    const response = await many('QUORUM');
    expect(valuesOf(response)[3]).toBe('"new"');
    expect(valuesOf(response)[4]).toBe('"k4"');
    expect(bench.values(second!, keyspace, 'k3')).toEqual(['"new"']);
    expect(response.receipt).toMatchObject({ stale: 1, repaired: 1 });
    expect(statuses(response.receipt.replicas)).toMatchObject({
      [first!.id]: 'OK',
      [second!.id]: 'REPAIRED',
    });
  });

  // Without `repairLater`, the third replica stays behind.
  test('is repaired in the background on a replica outside the quorum', async () => {
    const [first, second, third] = bench.holders(keyspace, 'k5');
    third.all('down');
    await bench.run(
      bench.store.put(me, { keyspace: 'carts', key: 'k5', value: '"new"' }, { level: 'QUORUM' }),
    );
    third.all(undefined);
    await bench.quiet();
    expect(bench.values(third, keyspace, 'k5')).not.toContain('"new"');
    third.fate = (call) => (call === 'read' ? { afterMs: 100 } : undefined);
    await many('QUORUM');
    await bench.quiet();
    for (const replica of [first, second, third])
      expect(bench.values(replica, keyspace, 'k5')).toContain('"new"');
  });

  // Without the `usable` check, a value that may not be chosen is returned.
  test('is the only key that needs a round at LINEARIZABLE', async () => {
    await seeded(3, 'SIBLINGS');
    const [first, second, third] = bench.holders(keyspace, 'k9');
    third!.all('down');
    const set = { keyspace: 'carts', key: 'k9', expect: { absent: true }, value: '"new"' };
    const { applied } = await bench.run(bench.store.compareAndSet(me, set, {}));
    expect(applied).toBe(false);
    const next = { ...set, expect: { value: '"k9"' } };
    expect((await bench.run(bench.store.compareAndSet(me, next, {}))).applied).toBe(true);
    third!.all(undefined);
    await bench.quiet();
    second!.all('down');
    for (const replica of bench.replicas) replica.seen.length = 0;
    const response = await many('LINEARIZABLE');
    expect(valuesOf(response)[9]).toBe('"new"');
    expect(valuesOf(response)[10]).toBe('"k10"');
    expect(new Set(first!.calls('prepare').map(({ key }) => key))).toEqual(new Set(['k9']));
  });
});

describe('a session', () => {
  test('sees a key again in a multi-key read, from whichever replica has it', async () => {
    await writeToFirstOnly('k11', '"mine"');
    const seen = await one('CAUSAL', 'k11');
    expect(seen.entry.live.map(({ value }) => value)).toEqual(['"mine"']);
    const response = await many('SESSION', seen.session);
    expect(valuesOf(response)[11]).toBe('"mine"');
  });

  // `getMany` must record its reads in the session, or the later read returns the older value.
  test('does not see older data in a single read after a multi-key read', async () => {
    const [first, ...others] = await writeToFirstOnly('k12', '"new"');
    for (const other of others) other.only('read', 'refuse');
    // Use few enough keys that the token lists each one.
    const response = await many('SESSION', undefined, ['k11', 'k12', 'k13']);
    expect(valuesOf(response)[1]).toBe('"new"');
    await bench.quiet();
    first!.all('down');
    for (const other of others) other.all(undefined);
    const args = { keyspace: 'carts', key: 'k12' };
    const asked = { level: 'SESSION', session: response.session, timeoutMs: 300 } as const;
    const refused = await rejectionOf(bench.run(bench.store.get(me, args, asked)));
    expect(refused.code).toBe('SESSION_UNSATISFIED');
  });
});
