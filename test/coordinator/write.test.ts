import { beforeEach, describe, expect, test } from '@jest/globals';
import { parseWriteName } from '../../src/replication/causality/write-id.ts';
import type { Cell } from '../../src/replication/causality/cell.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import {
  Bench,
  me,
  mintMs,
  rejectionOf,
  requestMs,
  statuses,
  threeHolders,
} from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

let bench: Bench;
let keyspace: Keyspace;
let holders: FaultyReplica[];
let first: FaultyReplica;
let second: FaultyReplica;
let third: FaultyReplica;

const key = 'k';

beforeEach(async () => {
  ({ bench, keyspace, holders } = await threeHolders(key, { maxSiblings: 60 }));
  [first, second, third] = holders;
});

const put = (value: string, level: 'ONE' | 'QUORUM' | 'ALL' = 'QUORUM', context?: string) =>
  bench.store.put(me, { keyspace: 'carts', key, value, context }, { level });
const get = (level: 'ONE' | 'QUORUM' | 'ALL' = 'QUORUM') =>
  bench.run(bench.store.get(me, { keyspace: 'carts', key }, { level }));
const values = (response: Awaited<ReturnType<typeof get>>) =>
  response.entry.live.map(({ value }) => value).sort();
const heldEverywhere = () => holders.map((replica) => bench.values(replica, keyspace, key));

describe('a write', () => {
  test('is minted on the first replica, sent to all, and waits for the requested acknowledgments', async () => {
    third.all({ afterMs: 100 });
    const startMs = bench.clock.monotonicMs();
    const response = await bench.run(put('1', 'QUORUM'));
    expect(bench.clock.monotonicMs()).toBe(startMs);
    expect(response.entry.live[0]!.dot.actor).toBe(first.incarnation);
    expect(response.receipt).toMatchObject({
      level: 'QUORUM',
      required: 2,
      answered: 2,
      hinted: 0,
      stale: 0,
    });
    expect(statuses(response.receipt.replicas)).toEqual({
      [first.id]: 'OK',
      [second.id]: 'OK',
      [third.id]: 'PENDING',
    });
    await bench.quiet();
    expect(heldEverywhere()).toEqual([['1'], ['1'], ['1']]);
  });

  test('costs one swap per replica if they are up to date', async () => {
    await bench.run(put('1', 'ALL'));
    const before = holders.map((replica) => replica.calls('swap').length);
    await bench.run(put('2', 'ALL', bench.store.contextOf((await get()).entry)));
    const after = holders.map((replica) => replica.calls('swap').length);
    expect(after.map((count, index) => count - before[index]!)).toEqual([1, 1, 1]);
  });

  test('creates a sibling without a context, and a single value with one', async () => {
    await bench.run(put('"a"'));
    await bench.run(put('"b"'));
    const conflict = await get();
    expect(values(conflict)).toEqual(['"a"', '"b"']);
    await bench.run(put('"merged"', 'ALL', bench.store.contextOf(conflict.entry)));
    expect(values(await get())).toEqual(['"merged"']);
    expect(heldEverywhere()).toEqual([['"merged"'], ['"merged"'], ['"merged"']]);
  });

  test('is joined into a replica that is ahead instead of overwriting it', async () => {
    first.only('swap', 'down');
    third.all('down');
    await bench.run(put('"at-second"', 'ONE'));
    first.all(undefined);
    second.all('down');
    await bench.clock.advance(2_000);
    await bench.run(put('"at-first"', 'ONE'));
    for (const replica of holders) replica.all(undefined);
    await bench.clock.advance(2_000);
    await bench.run(put('"late"', 'ALL'));
    expect(bench.values(second, keyspace, key)).toEqual(['"at-first"', '"at-second"', '"late"']);
    await get('ALL');
    for (const held of heldEverywhere())
      expect(held).toEqual(['"at-first"', '"at-second"', '"late"']);
  });
});

describe('a write whose forwarding fails', () => {
  test('is stored, and reported as uncertain with its write ID and accurate counts', async () => {
    second.all('down');
    third.all('refuse');
    const refused = await rejectionOf(bench.run(put('1', 'ALL')));
    expect(refused).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    expect(refused.details).toMatchObject({ required: 3, acknowledged: 1 });
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'OK',
      [second.id]: 'DOWN',
      [third.id]: 'REFUSED',
    });
    const held = bench.held(first, keyspace, key)!;
    expect(held.siblings[0]!.writeId).toBe(parseWriteName(refused.details['writeId']).writeId);
    for (const replica of holders) replica.all(undefined);
    await bench.clock.advance(2_000);
    expect(values(await get())).toEqual(['1']); // A failed write can become visible, and then stays.
    expect(values(await get())).toEqual(['1']);
  });

  test('fails in time if the other replicas are silent', async () => {
    second.all('frozen');
    third.all('frozen');
    const startMs = bench.clock.monotonicMs();
    const refused = await rejectionOf(bench.run(put('1', 'QUORUM')));
    expect(bench.clock.monotonicMs() - startMs).toBeLessThanOrEqual(requestMs);
    expect(refused.code).toBe('WRITE_UNCERTAIN');
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'OK',
      [second.id]: 'TIMEOUT',
      [third.id]: 'TIMEOUT',
    });
  });
});

describe('a write without available replicas', () => {
  test('is rejected immediately, and nothing is written', async () => {
    for (const replica of holders) replica.all('down');
    const refused = await rejectionOf(bench.run(put('1', 'ONE')));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'DOWN',
      [second.id]: 'DOWN',
      [third.id]: 'DOWN',
    });
    // Once the replicas are known to be down, they are not called.
    const asked = holders.map((replica) => replica.calls('swap').length);
    expect((await rejectionOf(bench.run(put('1', 'QUORUM')))).code).toBe('QUORUM_UNAVAILABLE');
    expect(holders.map((replica) => replica.calls('swap').length)).toEqual(asked);
    for (const replica of holders) replica.all(undefined);
    await bench.clock.advance(3_000);
    expect(values(await get())).toEqual([]);
  });

  test('at QUORUM is rejected without writing if only one replica is known to be up', async () => {
    second.all('down');
    third.all('down');
    await rejectionOf(get('QUORUM'));
    const refused = await rejectionOf(bench.run(put('1', 'QUORUM')));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    expect(refused.details).toMatchObject({ required: 2, alive: 1 });
    expect(bench.held(first, keyspace, key)).toBeUndefined();
    expect((await bench.run(put('1', 'ONE'))).receipt).toMatchObject({ required: 1, answered: 1 });
  });

  test('lists every replica in its error, including those it never called', async () => {
    for (const replica of holders) replica.all('refuse');
    const refused = await rejectionOf(bench.run(put('1', 'QUORUM')));
    expect(refused.outcome).toBe('NONE');
    expect(statuses(refused.details['perReplica'])).toEqual({
      [first.id]: 'REFUSED',
      [second.id]: 'REFUSED',
      [third.id]: 'REFUSED',
    });
    for (const replica of holders) replica.all('frozen');
    const short = bench.store.put(
      me,
      { keyspace: 'carts', key, value: '1' },
      { level: 'QUORUM', timeoutMs: mintMs },
    );
    const uncertain = await rejectionOf(bench.run(short));
    expect(uncertain.code).toBe('WRITE_UNCERTAIN');
    expect(Object.keys(statuses(uncertain.details['perReplica'])).sort()).toEqual(
      holders.map(({ id }) => id).sort(),
    );
  });
});

describe('a write whose mint gets no response', () => {
  test("is minted elsewhere only after the statement's deadline", async () => {
    first.only('swap', 'frozen');
    const startMs = bench.clock.monotonicMs();
    const response = await bench.run(put('1', 'QUORUM'));
    expect(bench.clock.monotonicMs() - startMs).toBe(mintMs);
    const [retry] = second.calls('swap').filter((call) => call.key === key);
    expect(retry!.atMs - startMs).toBeGreaterThanOrEqual(mintMs);
    expect(response.entry.live[0]!.dot.actor).toBe(second.incarnation);
    // The frozen server resumes and runs the statement, but its deadline has passed.
    first.thaw();
    await bench.quiet();
    await get('ALL');
    expect(heldEverywhere()).toEqual([['1'], ['1'], ['1']]);
    expect(values(await get())).toEqual(['1']);
  });

  test('also waits for that deadline after a broken connection, because the statement may still run', async () => {
    first.only('swap', 'cut');
    const startMs = bench.clock.monotonicMs();
    const response = await bench.run(put('1', 'QUORUM'));
    const [retry] = second.calls('swap').filter((call) => call.key === key);
    expect(retry!.atMs - startMs).toBeGreaterThanOrEqual(mintMs);
    first.all(undefined);
    await bench.clock.advance(3_000);
    const { entry } = await get('ALL');
    expect(entry.live.map(({ writeId }) => writeId)).toEqual([response.writeId]);
  });

  test('is minted elsewhere immediately if the first replica certainly did nothing', async () => {
    first.only('swap', 'down');
    const startMs = bench.clock.monotonicMs();
    await bench.run(put('1', 'QUORUM'));
    expect(bench.clock.monotonicMs()).toBe(startMs);
  });

  test('creates no second version if it was minted after all', async () => {
    first.only('swap', 'lost-reply');
    const response = await bench.run(put('1', 'QUORUM'));
    first.all(undefined);
    await bench.quiet();
    const seen = await get('ALL');
    expect(seen.entry.live).toHaveLength(1);
    expect(seen.entry.live[0]!.writeId).toBe(response.writeId);
    // A client that read the key has seen both dots, so its next write leaves one value.
    await bench.run(put('2', 'ALL', bench.store.contextOf(seen.entry)));
    expect(heldEverywhere()).toEqual([['2'], ['2'], ['2']]);
  });

  test('is uncertain if the connection broke and no other replica is available', async () => {
    const cut = { swap: 'cut', read: 'down' } as const;
    second.all('down');
    third.all('down');
    const asked = put('1', 'ONE');
    first.fate = (call) => (call === 'swap' || call === 'read' ? cut[call] : undefined);
    const refused = await rejectionOf(bench.run(asked));
    expect(refused).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    expect(refused.details).toMatchObject({ required: 1, acknowledged: 0 });
    expect(refused.details['writeId']).toEqual(expect.any(String));
  });
});

describe('concurrent writes to one key', () => {
  test('are batched into few swaps, each with its own dot', async () => {
    const writes = Array.from({ length: 50 }, (_, index) => put(String(index), 'ALL'));
    const responses = await bench.run(Promise.all(writes));
    expect(responses).toHaveLength(50);
    for (const replica of holders) expect(replica.calls('swap').length).toBeLessThan(10);
    const { entry } = await get();
    expect(entry.live).toHaveLength(50);
    const dots = entry.cell.siblings.map(({ dot }) => `${dot.actor}:${dot.counter}`);
    expect(new Set(dots).size).toBe(50);
    expect(
      new Set(holders.map((replica) => digestOf(bench.held(replica, keyspace, key)!))).size,
    ).toBe(1);
  });

  test('through two gateways are all retained', async () => {
    const other = bench.addGateway().store;
    const writes = Array.from({ length: 20 }, (_, index) => [
      put(`"a${index}"`),
      other.put(me, { keyspace: 'carts', key, value: `"b${index}"` }, {}),
    ]);
    await bench.run(Promise.all(writes.flat()));
    expect((await get('ALL')).entry.live).toHaveLength(40);
  });

  test('each receive the error if their batch fails, and later writes proceed', async () => {
    first.only('swap', 'refuse');
    second.only('swap', 'refuse');
    third.only('swap', 'refuse');
    const writes = Array.from({ length: 10 }, () => rejectionOf(put('1')));
    const refused = await bench.run(Promise.all(writes));
    expect(new Set(refused.map(({ outcome }) => outcome))).toEqual(new Set(['NONE']));
    for (const replica of holders) replica.all(undefined);
    await bench.run(put('2'));
    expect(values(await get())).toEqual(['2']);
  });
});

describe('the sibling limit', () => {
  const fill = async (count: number) => {
    await bench.run(
      Promise.all(Array.from({ length: count }, (_, index) => put(String(index), 'ALL'))),
    );
  };

  test('rejects one more sibling without writing, but allows a write with a context', async () => {
    await fill(60);
    const refused = await rejectionOf(bench.run(put('"more"')));
    expect(refused).toMatchObject({
      code: 'TOO_MANY_SIBLINGS',
      outcome: 'NONE',
      details: { limit: 60 },
    });
    expect((await get()).entry.live).toHaveLength(60);
    await bench.run(put('"one"', 'QUORUM', bench.store.contextOf((await get()).entry)));
    expect(values(await get())).toEqual(['"one"']);
  });

  test('accepts as many concurrent writes as fit, and rejects the rest', async () => {
    await fill(55);
    const crowd = Array.from({ length: 10 }, (_, index) =>
      put(`"x${index}"`).then(
        () => 'in',
        () => 'refused',
      ),
    );
    const reported = await bench.run(Promise.all(crowd));
    expect(reported.filter((one) => one === 'in')).toHaveLength(5);
    expect((await get()).entry.live).toHaveLength(60);
  });

  test('does not apply to a key that another gateway has since resolved', async () => {
    await fill(60);
    const other = bench.addGateway().store;
    const seen = await bench.run(other.get(me, { keyspace: 'carts', key }, {}));
    const context = other.contextOf(seen.entry);
    await bench.run(
      other.put(me, { keyspace: 'carts', key, value: '"one"', context }, { level: 'ALL' }),
    );
    await bench.run(put('"two"'));
    expect(values(await get())).toEqual(['"one"', '"two"']);
  });

  test('also limits total size, while the key stays readable and resolvable', async () => {
    keyspace = await bench.keyspace('pictures');
    const picture = { keyspace: 'pictures', key };
    const put = (value: string, context?: string) =>
      bench.store.put(me, { ...picture, value, context }, { level: 'ALL' });
    const large = (index: number) => put(`"${index}${'x'.repeat(250_000)}"`);
    for (let index = 0; index < 50; index += 1) await bench.run(large(index));
    const crowd = await bench.run(
      Promise.allSettled(Array.from({ length: 20 }, (_, index) => large(index))),
    );
    const refused = crowd.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
    expect(refused.length).toBeGreaterThan(0);
    expect(refused[0]).toMatchObject({
      code: 'TOO_MANY_SIBLINGS',
      outcome: 'NONE',
      details: { limit: 16_000_000, versions: 63 },
    });
    const { entry } = await bench.run(bench.store.get(me, picture, {}));
    expect(entry.live).toHaveLength(63);
    await bench.run(put('"one"', bench.store.contextOf(entry)));
    expect(heldEverywhere()).toEqual([['"one"'], ['"one"'], ['"one"']]);
  });

  test('never blocks a deletion', async () => {
    await fill(60);
    await bench.run(bench.store.delete(me, { keyspace: 'carts', key }, { level: 'ALL' }));
    expect(values(await get())).toEqual([]);
  });

  test('does not report an uncertain write as certainly not applied', async () => {
    await fill(59);
    await bench.quiet();
    // The first replica stores the 60th write without replying. The second is full by then.
    first.fate = (call) => (call === 'swap' ? 'lost-reply' : 'frozen');
    third.all('down');
    const asked = put('"a"', 'QUORUM');
    await bench.clock.advance(mintMs / 2);
    const held = bench.held(first, keyspace, key)!;
    const others = Array.from({ length: 5 }, (_, index) => versionOf(index));
    const kept = held.siblings.filter(({ value }) => value !== '"a"');
    const context = new Map(held.context).set('elsewhere', 5);
    const outside: Cell = { siblings: [...others, ...kept], context };
    const { digest } = await second.inner.read({ tenant: 'acme', storageName: 'carts', key });
    const ref = { tenant: 'acme', storageName: 'carts', key };
    const options = { deadlineMs: bench.clock.monotonicMs() + 1 };
    await second.inner.swap(ref, { expected: digest, next: outside }, options);
    const refused = await rejectionOf(bench.run(asked));
    expect(refused).toMatchObject({ code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN' });
    expect(bench.values(first, keyspace, key)).toContain('"a"');
  });
});

function versionOf(index: number): Cell['siblings'][number] {
  const dot = { actor: 'elsewhere', counter: index + 1 };
  return { dot, writeId: `elsewhere-${index}`, writtenAtUs: index, value: `"e${index}"` };
}

describe('an LWW write', () => {
  beforeEach(async () => {
    keyspace = await bench.keyspace('profiles', { conflicts: 'LAST_WRITE_WINS' });
    holders = bench.holders(keyspace, key);
    [first, second, third] = holders;
  });

  const putNewest = (
    value: string,
    level: 'ONE' | 'QUORUM' | 'ALL' = 'QUORUM',
    gateway = bench.gateway,
  ) => gateway.store.put(me, { keyspace: 'profiles', key, value }, { level });
  const getNewest = () => bench.run(bench.store.get(me, { keyspace: 'profiles', key }, {}));

  test('makes one parallel call per replica, and the later write wins', async () => {
    await bench.run(putNewest('1', 'ALL'));
    const response = await bench.run(putNewest('2', 'ALL'));
    expect(response.receipt).toMatchObject({ required: 3, answered: 3 });
    expect(heldEverywhere()).toEqual([['2'], ['2'], ['2']]);
    expect(holders.map((replica) => replica.calls('keepNewest').length)).toEqual([2, 2, 2]);
  });

  test('that loses to a later version is acknowledged and returns the winner', async () => {
    await bench.run(putNewest('"later"', 'ALL'));
    const slow = bench.addGateway();
    bench.clock.skewMs = -3_600_000;
    const behind = new Bench(); // A clock that is an hour behind.
    expect(behind.clock.nowMs()).toBeGreaterThan(bench.clock.nowMs());
    const response = await bench.run(putNewest('"earlier"', 'ALL', slow));
    bench.clock.skewMs = 0;
    expect(response.entry.live.map(({ value }) => value)).toEqual(['"later"']);
    expect((await getNewest()).entry.live.map(({ value }) => value)).toEqual(['"later"']);
    expect(heldEverywhere()).toEqual([['"later"'], ['"later"'], ['"later"']]);
  });

  test('converges when two gateways write through different replicas', async () => {
    const other = bench.addGateway();
    third.all('down');
    await bench.run(putNewest('"a"', 'ONE'));
    await bench.clock.advance(2_000);
    third.all(undefined);
    await bench.clock.advance(2_000);
    first.all('down');
    second.all('down');
    await bench.run(putNewest('"b"', 'ONE', other));
    for (const replica of holders) replica.all(undefined);
    await bench.clock.advance(2_000);
    await getNewest();
    await bench.quiet();
    const { entry } = await getNewest();
    const winner = entry.live.map(({ value }) => value);
    expect(winner).toEqual(['"b"']);
    expect(heldEverywhere()).toEqual([winner, winner, winner]);
  });

  test('is uncertain with too few acknowledgments, and fails definitely if no replica could store it', async () => {
    second.all('frozen');
    third.all('frozen');
    const uncertain = await rejectionOf(bench.run(putNewest('1', 'QUORUM')));
    expect(uncertain).toMatchObject({
      code: 'WRITE_UNCERTAIN',
      details: { required: 2, acknowledged: 1 },
    });
    for (const replica of holders) replica.all('down');
    await bench.clock.advance(2_000);
    const refused = await rejectionOf(bench.run(putNewest('1', 'ONE')));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
  });

  test("is later than any version its writer read, even if the gateway's clock is slow", async () => {
    await bench.run(putNewest('"read"', 'ALL'));
    const { entry } = await getNewest();
    bench.clock.skewMs = -3_600_000;
    const slow = bench.addGateway();
    const context = bench.store.contextOf(entry);
    await bench.run(
      slow.store.put(me, { keyspace: 'profiles', key, value: '"next"', context }, { level: 'ALL' }),
    );
    bench.clock.skewMs = 0;
    expect(heldEverywhere()).toEqual([['"next"'], ['"next"'], ['"next"']]);
  });
});
