import { beforeEach, describe, expect, test } from '@jest/globals';
import { emptyCell, join } from '../../src/replication/causality/cell.ts';
import { parseWriteName } from '../../src/replication/causality/write-id.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { StoreError } from '../../src/base/errors.ts';
import type { Operation } from '../../src/replication/paxos/proposer.ts';
import { condemn, evaluateWrite } from '../../src/replication/paxos/settlement.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { type Bench, me, rejectionOf, threeHolders } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

let bench: Bench;
let keyspace: Keyspace;
let first: FaultyReplica;
let second: FaultyReplica;
let third: FaultyReplica;

const key = 'k';

async function open(settings: Parameters<Bench['keyspace']>[1] = {}): Promise<void> {
  ({
    bench,
    keyspace,
    holders: [first, second, third],
  } = await threeHolders(key, settings));
}
beforeEach(() => open());

type Level = 'ONE' | 'QUORUM' | 'ALL' | 'LINEARIZABLE';
const put = (value: string, level: Level = 'QUORUM', more: object = {}) =>
  bench.run(bench.store.put(me, { keyspace: 'carts', key, value, ...more }, { level }));
const get = (level: Level = 'QUORUM') =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const values = async (level: Level = 'QUORUM') =>
  (await get(level)).entry.live.map(({ value }) => value).sort();
const contextAt = async (level: Level) => bench.store.contextOf((await get(level)).entry);
const resolve = (writeId: string, gateway = bench.gateway, at = key) =>
  bench.run(gateway.store.resolveWrite(me, { keyspace: 'carts', key: at, writeId }, {}));
const plain = (name: string) => parseWriteName(name).writeId;
const writeIdOf = (error: StoreError) => String(error.details['writeId']);

/** Makes an unacknowledged write that only the first replica stores. */
async function writeToFirstOnly(value = '"lost"', more: object = {}, guesses = 0): Promise<string> {
  let swaps = 0;
  // A cache miss costs one extra swap.
  const ofSwap = (): 'cut' | undefined => ((swaps += 1) > guesses ? 'cut' : undefined);
  first.fate = (call) => (call === 'swap' ? ofSwap() : call === 'read' ? undefined : 'down');
  const error = await rejectionOf(put(value, 'QUORUM', more));
  expect(error).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
  expect(bench.values(first, keyspace, key)).toContain(value);
  expect(bench.values(second, keyspace, key)).not.toContain(value);
  first.all('down');
  await bench.clock.advance(3_000);
  return writeIdOf(error);
}

async function back(replica: FaultyReplica): Promise<void> {
  replica.all(undefined);
  await bench.clock.advance(3_000);
}

describe('a write that no reachable replica holds', () => {
  test('is NEVER, and stays hidden when its only holder returns', async () => {
    await put('"before"', 'ALL');
    const writeId = await writeToFirstOnly();
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    expect(await values()).toEqual(['"before"']);
    await bench.quiet();
    for (const level of ['ONE', 'QUORUM', 'ALL', 'LINEARIZABLE'] as const)
      expect(await values(level)).toEqual(['"before"']);
    expect(await resolve(writeId, bench.addGateway())).toBe('NEVER');
  });

  test('is NEVER on an empty key, which ranges still omit', async () => {
    const writeId = await writeToFirstOnly();
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    expect(await values('ALL')).toEqual([]);
    const page = await bench.run(bench.store.range(me, { keyspace: 'carts' }, { level: 'ALL' }));
    expect(page.edges).toEqual([]);
  });

  test('is removed by the next write that has read the key', async () => {
    const writeId = await writeToFirstOnly();
    await resolve(writeId);
    await back(first);
    await put('"after"', 'ALL', { context: await contextAt('ALL') });
    await bench.quiet();
    for (const replica of [first, second, third])
      expect(bench.values(replica, keyspace, key)).toEqual(['"after"']);
    expect(await resolve(writeId)).toBe('NEVER');
  });

  test('is ignored by a CAS', async () => {
    const writeId = await writeToFirstOnly();
    await resolve(writeId);
    await back(first);
    await values('ALL');
    const args = { keyspace: 'carts', key, expect: { absent: true }, value: '"set"' } as const;
    expect(await bench.run(bench.store.compareAndSet(me, args, {}))).toMatchObject({
      applied: true,
    });
    expect(await values('ALL')).toEqual(['"set"']);
  });

  test('causes a retry with its idempotency key to be rejected', async () => {
    const writeId = await writeToFirstOnly('1', { idempotencyKey: 'pay' });
    expect(writeId).toMatch(/^retryable-[0-9a-f]{32}-[0-9a-f]{16}~\d+$/);
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    const retried = await rejectionOf(put('1', 'QUORUM', { idempotencyKey: 'pay' }));
    expect(retried).toMatchObject({ code: 'BAD_USER_INPUT', outcome: 'NONE' });
    expect(await values('ALL')).toEqual([]);
  });
});

describe('a write that a replica holds', () => {
  test('is APPLIED, and is on a majority afterward', async () => {
    const writeId = await writeToFirstOnly();
    await back(first);
    expect(await resolve(writeId)).toBe('APPLIED');
    first.all('down');
    expect(await values()).toEqual(['"lost"']);
  });

  test('is SUPERSEDED after it is replaced', async () => {
    const { writeId } = await put('"old"', 'ALL');
    await put('"new"', 'ALL', { context: await contextAt('ALL') });
    expect(await resolve(writeId)).toBe('SUPERSEDED');
    expect(await resolve(writeId, bench.addGateway())).toBe('SUPERSEDED');
    expect(await values('ALL')).toEqual(['"new"']);
  });

  test('is not NEVER if it was read and replaced on replicas that are never reachable together', async () => {
    // The other two logs lack the write, so only the fence's context shows that it was applied.
    const writeId = await writeToFirstOnly();
    await back(first);
    for (const other of [second, third]) other.all('down');
    await bench.clock.advance(3_000);
    const context = await contextAt('ONE');
    first.all('down');
    await back(second);
    await back(third);
    await put('"read it"', 'QUORUM', { context });
    const error = await rejectionOf(resolve(writeId));
    const mayAskAgain = { outcome: 'UNKNOWN', retryable: true };
    expect(error).toMatchObject({ code: 'WRITE_UNCERTAIN', ...mayAskAgain });
    expect(error.message).toContain(`the change log of ${first.id}`);
    await back(first);
    expect(await resolve(writeId)).toBe('SUPERSEDED');
    expect(await values('ALL')).toEqual(['"read it"']);
  });
});

describe('two gateways that resolve one write concurrently', () => {
  test.each(['APPLIED', 'NEVER'] as const)('agree on %s', async (expected) => {
    const writeId = await writeToFirstOnly();
    if (expected === 'APPLIED') await back(first);
    const other = bench.addGateway();
    const both = await Promise.all([resolve(writeId), resolve(writeId, other)]);
    expect(both).toEqual([expected, expected]);
  });
});

describe('a consensus write', () => {
  test('is NEVER if its only acceptor is unreachable', async () => {
    await put('"before"', 'LINEARIZABLE');
    await bench.quiet();
    for (const other of [second, third])
      other.fate = (call) => (call === 'swap' ? 'down' : undefined);
    const error = await rejectionOf(put('"half"', 'LINEARIZABLE'));
    expect(error.code).toBe('WRITE_UNCERTAIN');
    first.all('down');
    await back(second);
    await back(third);
    expect(await resolve(writeIdOf(error))).toBe('NEVER');
    await back(first);
    expect(await values('LINEARIZABLE')).toEqual(['"before"']);
    expect(await resolve(writeIdOf(error))).toBe('NEVER');
  });

  test('is SUPERSEDED if it was carried forward and then replaced', async () => {
    const { writeId } = await put('1', 'LINEARIZABLE');
    for (let count = 2; count < 24; count += 1) await put(String(count), 'LINEARIZABLE');
    expect(await resolve(writeId)).toBe('SUPERSEDED');
    expect(await values('LINEARIZABLE')).toEqual(['23']);
  });

  test('is SUPERSEDED if it was replaced within its own round and never stored', async () => {
    const both = await Promise.all([
      put('1', 'LINEARIZABLE'),
      put('2', 'LINEARIZABLE'),
      put('3', 'LINEARIZABLE'),
    ]);
    await bench.quiet();
    const logged = first.inner.changes.flatMap(({ cell }) =>
      cell.siblings.map(({ value }) => value),
    );
    expect(logged).not.toContain('2');
    expect(await resolve(both[1].writeId)).toBe('SUPERSEDED');
    await put('4', 'LINEARIZABLE');
    expect(await resolve(both[1].writeId)).toBe('SUPERSEDED');
    expect(await values('LINEARIZABLE')).toEqual(['4']);
  });
});

describe('a write ID', () => {
  test('from another key is unknown, and neither reveals nor fences anything there', async () => {
    const { writeId } = await put('"mine"', 'ALL');
    expect(await resolve(writeId, bench.gateway, 'another')).toBe('NEVER');
    expect(await values('ALL')).toEqual(['"mine"']);
    expect(await resolve(writeId)).toBe('APPLIED');
  });

  test('must be well-formed', async () => {
    for (const writeId of ['', 'x'.repeat(257)])
      expect(await rejectionOf(resolve(writeId))).toMatchObject({ code: 'BAD_USER_INPUT' });
  });
});

test('without a majority, resolving fails and reports why', async () => {
  const writeId = await writeToFirstOnly();
  second.all('down');
  await bench.clock.advance(3_000);
  const error = await rejectionOf(resolve(writeId));
  expect(error).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'UNKNOWN' });
  expect(error.details['writeId']).toBe(writeId);
});

describe('in an LWW keyspace', () => {
  beforeEach(() => open({ conflicts: 'LAST_WRITE_WINS' }));

  /** Makes an LWW write that only the first replica stores. */
  async function writeLwwToFirstOnly(more: object = {}): Promise<string> {
    first.fate = (call) => (call === 'read' ? undefined : 'cut');
    for (const other of [second, third])
      other.fate = (call) => (call === 'read' ? undefined : 'down');
    const error = await rejectionOf(put('"lost"', 'QUORUM', more));
    expect(error).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    first.all('down');
    await back(second);
    await back(third);
    return writeIdOf(error);
  }

  test('NEVER fences with a higher stamp and preserves the previous value', async () => {
    await put('"before"', 'ALL');
    const writeId = await writeLwwToFirstOnly();
    expect(writeId).toMatch(/~\d+\.[0-9a-f]+$/);
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    expect(await values('ALL')).toEqual(['"before"']);
    await bench.quiet();
    expect(await values('ONE')).toEqual(['"before"']);
    expect(await resolve(writeId, bench.addGateway())).toBe('NEVER');
  });

  test('NEVER leaves an empty key without a value', async () => {
    const writeId = await writeLwwToFirstOnly();
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    expect(await values('ALL')).toEqual([]);
  });

  test('a write that is later than the fenced one also beats the fence', async () => {
    const writeId = await writeLwwToFirstOnly();
    await bench.clock.advance(10);
    await put('"later"');
    // Two replicas have stored the later write but not this one.
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    expect(await values('ALL')).toEqual(['"later"']);
  });

  test('a write that a majority stored before it was replaced is SUPERSEDED', async () => {
    const writeId = await writeLwwToFirstOnly();
    await back(first);
    await values('QUORUM');
    await put('"later"', 'ALL');
    expect(await resolve(writeId)).toBe('SUPERSEDED');
    third.all('down');
    expect(await resolve(writeId, bench.addGateway())).toBe('SUPERSEDED');
  });

  // Without `replicateAndVerify`, one resolver would report APPLIED while the other fences the write.
  test('two concurrent resolvers agree even if only one reaches the holder', async () => {
    const other = bench.addGateway();
    await bench.run(other.store.put(me, { keyspace: 'carts', key, value: '"before"' }, {}));
    const writeId = await writeLwwToFirstOnly();
    let asked = 0;
    first.fate = (call) => {
      if (call === 'read' || call === 'ping') return undefined;
      return call === 'prepare' && (asked += 1) === 1 ? { afterMs: 200 } : 'down';
    };
    await bench.clock.advance(1_500);
    const ask = ({ store }: typeof other) =>
      store.resolveWrite(me, { keyspace: 'carts', key, writeId }, {});
    const reported = await bench.run(Promise.all([other, bench.gateway].map(ask)));
    expect(reported).toEqual(['NEVER', 'NEVER']);
    await back(first);
    expect(await values('ALL')).toEqual(['"before"']);
  });

  // Logs must be counted: the holder alone suggests SUPERSEDED, and the other two NEVER.
  test('there is no verdict while the unreadable logs could change it', async () => {
    const writeId = await writeLwwToFirstOnly();
    for (const one of [second, third]) one.only('history', 'refuse');
    expect(await rejectionOf(resolve(writeId))).toMatchObject({ outcome: 'UNKNOWN' });
    await back(first);
    third.all(undefined);
    second.all('down');
    await bench.clock.advance(3_000);
    const undecided = await rejectionOf(resolve(writeId));
    expect(undecided).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    expect(undecided.message).toContain('too few change logs can be read');
    await back(second);
    expect(await resolve(writeId)).toBe('NEVER');
  });

  test('APPLIED replicates the version to a majority', async () => {
    const writeId = await writeLwwToFirstOnly();
    await back(first);
    expect(await resolve(writeId)).toBe('APPLIED');
    first.all('down');
    expect(await values()).toEqual(['"lost"']);
  });

  test("a retry with the fenced write's idempotency key is rejected", async () => {
    const writeId = await writeLwwToFirstOnly({ idempotencyKey: 'pay' });
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    const retried = await rejectionOf(put('"lost"', 'QUORUM', { idempotencyKey: 'pay' }));
    expect(retried).toMatchObject({ code: 'BAD_USER_INPUT', outcome: 'NONE' });
    expect(await values('ALL')).toEqual([]);
  });

  test('an ID with a missing or far-future stamp is rejected', async () => {
    const [writeId = '', stamp = ''] = (await writeLwwToFirstOnly()).split('~');
    const [, gateway = ''] = stamp.split('.');
    for (const name of [writeId, `${writeId}~8000000000000000.${gateway}`])
      expect(await rejectionOf(resolve(name))).toMatchObject({ code: 'BAD_USER_INPUT' });
  });
});

describe('awaitReplication', () => {
  const bring = (writeId: string, level: 'ONE' | 'QUORUM' | 'ALL' | 'LINEARIZABLE', at = key) =>
    bench.run(bench.store.awaitReplication(me, { keyspace: 'carts', key: at, writeId, level }, {}));

  test('replicates a write at ONE to all replicas, and reports the repaired ones', async () => {
    for (const other of [second, third]) other.all('down');
    const { writeId } = await put('1', 'ONE');
    await back(second);
    await back(third);
    const receipt = await bring(writeId, 'ALL');
    expect(receipt).toMatchObject({
      level: 'ALL',
      required: 3,
      answered: 3,
      stale: 2,
      repaired: 2,
    });
    for (const replica of [first, second, third])
      expect(bench.values(replica, keyspace, key)).toEqual(['1']);
    expect(await bring(writeId, 'QUORUM')).toMatchObject({ stale: 0, repaired: 0 });
  });

  test('replicates the successor of a replaced write', async () => {
    const { writeId } = await put('1', 'ALL');
    third.all('down');
    await put('2', 'QUORUM', { context: await contextAt('QUORUM') });
    await back(third);
    expect(await bring(writeId, 'ALL')).toMatchObject({ answered: 3 });
    expect(bench.values(third, keyspace, key)).toEqual(['2']);
  });

  test('reports unreachable replicas in time, and that nothing was lost', async () => {
    const { writeId } = await put('1', 'QUORUM');
    third.all('down');
    await bench.clock.advance(3_000);
    const error = await rejectionOf(bring(writeId, 'ALL'));
    expect(error.outcome).toBe('NONE');
    expect(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT']).toContain(error.code);
    expect(await bring(writeId, 'QUORUM')).toMatchObject({ answered: 2 });
  });

  test('rejects an ID from another key, but only if all primaries respond', async () => {
    const { writeId } = await put('1', 'ALL');
    const error = await rejectionOf(bring(writeId, 'QUORUM', 'another'));
    expect(error).toMatchObject({ code: 'BAD_USER_INPUT', details: { field: 'writeId' } });
    third.all('down');
    await bench.clock.advance(3_000);
    const unsure = await rejectionOf(bring(writeId, 'QUORUM', 'another'));
    expect(unsure.code).not.toBe('BAD_USER_INPUT');
  });

  test('at LINEARIZABLE runs a round for a consensus write, and rejects an ordinary one', async () => {
    const decided = await put('1', 'LINEARIZABLE');
    expect(await bring(decided.writeId, 'LINEARIZABLE')).toMatchObject({ level: 'LINEARIZABLE' });
    const ordinary = await put('2', 'ALL');
    expect(await rejectionOf(bring(ordinary.writeId, 'LINEARIZABLE'))).toMatchObject({
      code: 'LEVEL_NOT_ALLOWED',
    });
  });

  test('rejects a write that was resolved as NEVER', async () => {
    const writeId = await writeToFirstOnly();
    await resolve(writeId);
    await back(first);
    expect(await rejectionOf(bring(writeId, 'ALL'))).toMatchObject({ code: 'BAD_USER_INPUT' });
  });
});

describe('the version that a fenced write replaced', () => {
  // Without `renew`, the context of the replica that stored the write would remove the version.
  test.each(['put', 'delete'] as const)('is visible again after a fenced %s', async (kind) => {
    await put('"before"', 'ALL');
    const context = await contextAt('ALL');
    first.fate = (call) => (call === 'swap' ? 'cut' : call === 'read' ? undefined : 'down');
    const args = { keyspace: 'carts', key, context };
    const asked = { level: 'QUORUM' } as const;
    const error = await rejectionOf(
      kind === 'put'
        ? bench.run(bench.store.put(me, { ...args, value: '"lost"' }, asked))
        : bench.run(bench.store.delete(me, args, asked)),
    );
    expect(error.code).toBe('WRITE_UNCERTAIN');
    first.all('down');
    await bench.clock.advance(3_000);
    expect(await resolve(writeIdOf(error))).toBe('NEVER');
    await back(first);
    expect(await values('ALL')).toEqual(['"before"']);
    await bench.quiet();
    for (const level of ['ONE', 'QUORUM', 'LINEARIZABLE'] as const)
      expect(await values(level)).toEqual(['"before"']);
    // A client that read it before the renewal can still replace it without a conflict.
    await put('"after"', 'ALL', { context });
    expect(await values('ALL')).toEqual(['"after"']);
  });

  // Without `hasUnresolvedVersion`, the writer sees the fenced write, and its next write replaces "before" unseen.
  test('is returned instead of the fenced write to a writer on the replica that stored it', async () => {
    await put('"before"', 'ALL');
    const writeId = await writeToFirstOnly('"lost"', { context: await contextAt('ALL') });
    expect(await resolve(writeId)).toBe('NEVER');
    first.all(undefined);
    expect(bench.values(first, keyspace, key)).toEqual(['"lost"']);
    const { store } = bench.addGateway();
    const beside = { keyspace: 'carts', key, value: '"beside"' };
    const { entry } = await bench.run(store.put(me, beside, { level: 'QUORUM' }));
    expect(bench.values(first, keyspace, key)).toContain('"beside"');
    expect(entry.live.map(({ value }) => value).sort()).toEqual(['"before"', '"beside"']);
    const last = { ...beside, value: '"last"', context: store.contextOf(entry) };
    const { entry: left } = await bench.run(store.put(me, last, { level: 'ALL' }));
    expect(left.live.map(({ value }) => value)).toEqual(['"last"']);
  });

  test('is visible again if it was a consensus version', async () => {
    await put('"decided"', 'LINEARIZABLE');
    await bench.quiet();
    const context = await contextAt('ALL');
    const writeId = await writeToFirstOnly('"lost"', { context }, 1);
    expect(await resolve(writeId)).toBe('NEVER');
    await back(first);
    for (const level of ['ALL', 'LINEARIZABLE'] as const)
      expect(await values(level)).toEqual(['"decided"']);
  });
});

describe('a reader that finds a write whose resolver crashed', () => {
  const begin = async (steps: readonly Operation<unknown>[]) => {
    for (const operation of steps) {
      const args = { plan: bench.plan(), operation, alwaysAccepts: true } as const;
      await bench.run(bench.gateway.deps.consensus.run(bench.place(keyspace, key), args));
    }
    await back(first);
  };

  test('clears the doubt and returns the write if it was only doubted', async () => {
    const writeId = await writeToFirstOnly();
    await begin([evaluateWrite(plain(writeId)) as Operation<unknown>]);
    expect(await values()).toEqual(['"lost"']);
    expect(await resolve(writeId, bench.addGateway())).toBe('APPLIED');
  });

  test('fences and hides the write if it was condemned', async () => {
    const writeId = await writeToFirstOnly();
    await begin([evaluateWrite(plain(writeId)), condemn(plain(writeId))] as Operation<unknown>[]);
    expect(await values()).toEqual([]);
    expect(await resolve(writeId, bench.addGateway())).toBe('NEVER');
    expect(await values('ALL')).toEqual([]);
  });

  test('does not find a condemned write in an index, although every replica lists it', async () => {
    await bench.run(bench.store.createIndex(me, 'carts', { name: 'by', fields: ['/n'] }));
    // The first write loads the catalog, which the faults below would prevent.
    await put('{"n":0}', 'ALL', { key: 'other' });
    const writeId = plain(await writeToFirstOnly('{"n":1}'));
    await begin([evaluateWrite(writeId), condemn(writeId)] as Operation<unknown>[]);
    const placed = bench.place(keyspace, key);
    const replicas = placed.targets.map(({ replica }) => replica);
    const copies = await bench.run(
      Promise.all(replicas.map((replica) => replica.read(placed.ref, bench.plan()))),
    );
    const cell = copies.map((stored) => stored.cell).reduce(join, emptyCell);
    for (const replica of replicas)
      await bench.run(joinInto(replica, { ...placed, cell }, bench.plan()));
    const find = (level: Level) =>
      bench.run(bench.store.find(me, { keyspace: 'carts', index: 'by', equal: ['1'] }, { level }));
    expect((await find('ONE')).edges).toHaveLength(1);
    expect((await find('QUORUM')).edges).toEqual([]);
  });
});
