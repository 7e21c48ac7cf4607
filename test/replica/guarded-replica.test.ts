import { describe, expect, jest, test } from '@jest/globals';
import { seenNothing, emptyCell, write } from '../../src/replication/causality/cell.ts';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import {
  InFlightLimitError,
  NeverSentError,
  ConnectTimeoutError,
} from '../../src/replication/replica/replica.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

const refOf = (key: string) => ({ tenant: 'acme', storageName: 'carts', key });
const cellOf = (value: string) => {
  const version = { dot: { actor: 'a', counter: 1 }, writeId: 'w', writtenAtUs: 1, value };
  return write(emptyCell, seenNothing, version);
};

function guarded(limits?: { calls: number; chars: number }) {
  const clock = new ManualClock();
  const inner = new FaultyReplica({ id: 'replica-1', clock });
  const metrics = createMetrics();
  const replica = new GuardedReplica(inner, { clock, metrics, ...(limits ? { limits } : {}) });
  const soon = () => ({ deadlineMs: clock.monotonicMs() + 1_000 });
  const read = (key: string) => replica.read(refOf(key), soon());
  const swap = (key: string, value: string) =>
    replica.swap(refOf(key), { expected: 0n, next: cellOf(value) }, soon());
  return { clock, inner, replica, read, swap };
}

const page = { tenant: 'acme', storageName: 'carts', reverse: false, limit: 5, bytes: 1_000_000 };
/** Returns three replicas, two of which are at their in-flight limit whenever `isFull` returns true. */
async function fullAtTwo(isFull: () => boolean): Promise<Bench> {
  const bench = new Bench();
  const keyspace = await bench.keyspace('carts');
  for (const { replica } of bench.place(keyspace, 'k').targets.slice(0, 2))
    Object.defineProperty(replica, 'isFullFor', { value: isFull });
  return bench;
}

const refused = { fault: 'REFUSED', maybeApplied: false };

describe('the in-flight limit', () => {
  test('rejects excess calls unsent, without blaming the replica', async () => {
    const { clock, inner, replica, read } = guarded({ calls: 3, chars: 1_000 });
    inner.all('frozen');
    const open = ['a', 'b', 'c'].map((key) => read(key).catch(() => undefined));
    expect(replica.isFull).toBe(true);
    await expect(read('d')).rejects.toMatchObject(refused);
    expect(inner.calls('read')).toHaveLength(3); // 4 without the limit.
    expect(replica.state).toBe('UP');
    await clock.settled(Promise.all(open));
    expect(replica.isFull).toBe(false);
  });

  test('applies to the size of the values', async () => {
    const { clock, inner, read, swap } = guarded({ calls: 100, chars: 1_000 });
    inner.all('frozen');
    const open = [swap('a', 'x'.repeat(600)), swap('b', 'x'.repeat(600))].map((call) =>
      call.catch(() => undefined),
    );
    await expect(swap('c', 'x')).rejects.toMatchObject(refused);
    await expect(read('c')).rejects.toMatchObject(refused);
    await clock.settled(Promise.all(open));
    inner.all(undefined);
    await expect(swap('c', 'x')).resolves.toEqual({ status: 'swapped' });
  });

  // Guard: the per-tenant share in `isFullFor`. Without it, the other tenant is rejected too.
  test('rejects a flooding tenant but not the others', async () => {
    const { clock, inner, replica, read } = guarded({ calls: 80, chars: 1_000 });
    inner.all('frozen');
    const open: Promise<unknown>[] = [];
    for (let nth = 0; nth < 200; nth++) open.push(read(`${nth}`).catch(() => undefined));
    expect(inner.calls('read')).toHaveLength(70);
    expect([replica.isFullFor('acme'), replica.isFullFor('other'), replica.isFull]).toEqual([
      true,
      false,
      false,
    ]);
    const deadlineMs = clock.monotonicMs() + 1_000;
    const neighbor = replica.read({ ...refOf('a'), tenant: 'other' }, { deadlineMs });
    open.push(neighbor.catch(() => undefined));
    expect(inner.calls('read')).toHaveLength(71);
    await clock.settled(Promise.all(open));
    expect(replica.isFullFor('acme')).toBe(false);
  });

  test('fails a read with OVERLOADED if the replicas fill up after the first check', async () => {
    const bench = new Bench();
    const refuse = () => Promise.reject(new InFlightLimitError());
    for (const { replica } of bench.place(await bench.keyspace('carts'), 'k').targets)
      Object.assign(replica, { read: refuse, readMany: refuse, readDigests: refuse });
    const reading = bench.store.get(me, { keyspace: 'carts', key: 'k' }, { level: 'QUORUM' });
    expect(await rejectionOf(bench.run(reading))).toMatchObject({ code: 'OVERLOADED' });
  });

  test('fails a request with OVERLOADED before sending if too many replicas are full', async () => {
    const bench = await fullAtTwo(() => true);
    const sent = () => bench.replicas.map(({ seen }) => seen.length);
    const before = sent();
    const args = { keyspace: 'carts', key: 'k' };
    for (const work of [
      bench.store.get(me, args, { level: 'QUORUM' }),
      bench.store.put(me, { ...args, value: '1' }, { level: 'QUORUM' }),
    ]) {
      const failure = await rejectionOf(bench.run(work));
      expect(failure).toMatchObject({ code: 'OVERLOADED', outcome: 'NONE' });
      expect(failure.details['retryAfterMs']).toBeGreaterThan(0);
    }
    expect(sent()).toEqual(before);
    // The remaining replica is enough for ONE.
    await bench.run(bench.store.get(me, args, { level: 'ONE' }));
  });
});

describe('a call that was never sent', () => {
  const never = () => Promise.reject(new NeverSentError());

  // Guard: `NeverSentError` in `#recordFailure`. Without it, three such calls mark the replica DOWN.
  test('does not count against a replica that responds to other calls', async () => {
    const { clock, inner, replica, read } = guarded();
    inner.fate = (call, key) => (key?.startsWith('late') ? { afterMs: 50 } : undefined);
    for (let nth = 0; nth < 6; nth += 1) {
      inner.scan = async () => {
        await clock.sleep(20);
        return never();
      };
      const waiting = replica.scan(page, { deadlineMs: clock.monotonicMs() + 20 });
      const failure = expect(waiting).rejects.toMatchObject({
        fault: 'TIMEOUT',
        maybeApplied: false,
      });
      await clock.settled(read(`k${nth}`));
      await clock.settled(failure);
    }
    expect(replica.state).toBe('UP');
  });

  test('counts against a replica that responds to nothing', async () => {
    const { inner, replica } = guarded();
    inner.scan = never;
    for (let nth = 0; nth < 6; nth += 1)
      await replica.scan(page, { deadlineMs: 1_000 }).catch(() => undefined);
    expect(replica.state).toBe('DOWN');
  });
});

describe('a connection timeout', () => {
  const never = () => Promise.reject(new ConnectTimeoutError(1_000));

  // Guard: `ConnectTimeoutError` in `#recordFailure`. Without it, one slow connection takes a busy replica out of
  // service.
  test('marks a replica SUSPECT if it responds to other calls', async () => {
    const { clock, inner, replica, read } = guarded();
    inner.scan = async () => {
      await clock.sleep(20);
      return never();
    };
    const waiting = replica.scan(page, { deadlineMs: clock.monotonicMs() + 100 });
    const failure = expect(waiting).rejects.toMatchObject({ fault: 'DOWN', maybeApplied: false });
    await clock.settled(read('a'));
    await clock.settled(failure);
    expect(replica.state).toBe('SUSPECT');
  });

  test('marks a replica DOWN immediately if it responds to nothing', async () => {
    const { inner, replica } = guarded();
    inner.scan = never;
    await replica.scan(page, { deadlineMs: 1_000 }).catch(() => undefined);
    expect(replica.state).toBe('DOWN');
  });
});

// Guard: `StaleTopologyError` in `#recordFailure`. Without it, the replica becomes SUSPECT.
test('a fenced call does not count against the replica', async () => {
  const { clock, replica } = guarded();
  const soon = { deadlineMs: clock.monotonicMs() + 1_000 };
  await replica.raiseFence(2, soon);
  const old = replica.read({ ...refOf('a'), epoch: 1 }, soon);
  await expect(old).rejects.toMatchObject({ name: 'StaleTopologyError', epoch: 2 });
  expect([replica.state, replica.reason]).toEqual(['UP', '']);
});

test('a replica can be fenced while it is still marked DOWN', async () => {
  const { clock, inner, replica, read } = guarded();
  inner.all('down');
  for (let nth = 0; nth < 6; nth += 1) await read('a').catch(() => undefined);
  inner.all(undefined);
  expect(replica.state).toBe('DOWN');
  await replica.raiseFence(2, { deadlineMs: clock.monotonicMs() + 1_000 });
  expect(inner.inner.identityStore.epoch).toBe(2);
});

describe('call timeouts', () => {
  /** Lets six concurrent calls time out, with one more call in between. Returns the replica's state. */
  async function sixUnanswered({ answersOthers }: { answersOthers: boolean }): Promise<string> {
    const { clock, inner, replica, read } = guarded();
    inner.fate = (_, key) => (key === 'quick' && answersOthers ? undefined : 'frozen');
    const deadlineMs = clock.monotonicMs() + 500;
    const late = Array.from({ length: 6 }, (_, nth) =>
      replica.read(refOf(`late-${nth}`), { deadlineMs }).catch(() => undefined),
    );
    await clock.settled(clock.sleep(10));
    const quick = read('quick').catch(() => undefined);
    await clock.settled(Promise.all(late));
    const { state } = replica;
    await clock.settled(quick);
    return state;
  }

  // Guard: `LATE` in `#recordFailure`. Without it, one slow burst marks the replica DOWN.
  test('mark a replica SUSPECT if it responds to other calls, and DOWN otherwise', async () => {
    expect(await sixUnanswered({ answersOthers: true })).toBe('SUSPECT');
    expect(await sixUnanswered({ answersOthers: false })).toBe('DOWN');
  });
});

describe('multi-key reads', () => {
  // Guard: `#readLoad` in `GuardedReplica`. Without it, all 20 are sent.
  test('count their estimated size against the limit', async () => {
    const { clock, inner, replica, read, swap } = guarded({ calls: 1_000, chars: 10_000 });
    await swap('a', 'x'.repeat(1_000));
    await read('a');
    inner.all('frozen');
    const refs = ['a', 'b', 'c', 'd', 'e'].map(refOf);
    const open = Array.from({ length: 20 }, () =>
      replica.readMany(refs, { deadlineMs: clock.monotonicMs() + 1_000 }).catch(() => 'refused'),
    );
    expect(inner.calls('read')).toHaveLength(1 + 2 * refs.length);
    await expect(read('a')).rejects.toMatchObject(refused);
    await clock.settled(Promise.all(open));
    expect(replica.isFullFor('acme')).toBe(false);
  });

  test('that exceed the limit leave room for the small reads of another tenant', async () => {
    const { clock, inner, replica, read, swap } = guarded({ calls: 1_000, chars: 10_000 });
    await swap('a', 'x'.repeat(1_000));
    await read('a');
    inner.all('frozen');
    const options = { deadlineMs: clock.monotonicMs() + 1_000 };
    const large = replica.readMany([...'abcdefghijkl'].map(refOf), options);
    const small = [...'abc'].map((key) =>
      replica.read({ ...refOf(key), tenant: 'other' }, options),
    );
    expect(inner.calls('read')).toHaveLength(1 + 12 + 3);
    await clock.settled(Promise.allSettled([large, ...small]));
  });
});

describe('range pages', () => {
  // Guard: `SizeEstimator` in `GuardedReplica.scan`. Without it, all 40 are sent.
  test('count their estimated size against the limit', async () => {
    const { clock, inner, replica, swap, read } = guarded({ calls: 1_000, chars: 10_000 });
    await swap('a', 'x'.repeat(1_000));
    await replica.scan(page, { deadlineMs: clock.monotonicMs() + 1_000 });
    inner.all('frozen');
    const open = Array.from({ length: 40 }, () =>
      replica.scan(page, { deadlineMs: clock.monotonicMs() + 1_000 }).catch(() => 'refused'),
    );
    // Two pages of five 1,000-character rows reach the limit.
    expect(inner.calls('scan')).toHaveLength(1 + 2);
    expect([replica.isFullFor('acme'), replica.isFullFor('other')]).toEqual([true, false]);
    await expect(read('a')).rejects.toMatchObject(refused);
    await clock.settled(Promise.all(open));
    expect(replica.isFullFor('acme')).toBe(false);
  });

  // Guard: `maxPlausibleBytes`. Without it, all 40 whole pages are sent.
  test.each(['no sample', 'a sample of an absent key'])(
    'that are large despite %s count at their real size, and arrive whole',
    async (sample) => {
      const { clock, inner, replica, swap, read } = guarded({ calls: 1_000, chars: 1_000_000 });
      if (sample !== 'no sample') await read('a');
      for (const key of 'abcde') await swap(key, 'x'.repeat(100_000));
      const asked = jest.spyOn(inner, 'scan');
      inner.fate = () => ({ afterMs: asked.mock.lastCall?.[0].bytes === page.bytes ? 50 : 10 });
      const open = Array.from({ length: 40 }, () =>
        replica.scan(page, { deadlineMs: clock.monotonicMs() + 1_000 }).then(
          ({ cells }) => cells.length,
          ({ fault }) => fault,
        ),
      );
      const outcomes = await clock.settled(Promise.all(open));
      expect(new Set(outcomes)).toEqual(new Set([5, 'REFUSED']));
      expect(asked.mock.calls.filter(([{ bytes }]) => bytes === page.bytes)).toHaveLength(2);
      expect(await clock.settled(replica.scan(page, { deadlineMs: Infinity }))).toBeDefined();
      expect(asked).toHaveBeenCalledTimes(40 + 2 + 1);
    },
  );

  // Guard: `withEstimate`. With a default estimate, large pages of an unseen keyspace would be batched.
  test('get a size estimate only after their keyspace has been sampled', async () => {
    const { clock, inner, replica, swap } = guarded();
    const asked = jest.spyOn(inner, 'scan');
    const weights = async () => {
      asked.mockClear();
      await replica.scan(page, { deadlineMs: clock.monotonicMs() + 1_000 });
      return asked.mock.calls.map(([{ expected }]) => expected);
    };
    expect(await weights()).toEqual([undefined]);
    await swap('a', 'x'.repeat(1_000));
    expect(await weights()).toEqual([undefined]);
    expect(await weights()).toEqual([5_000]);
  });

  // Guard: the capacity check before a range page. Without it, the error is QUORUM_UNAVAILABLE.
  test('fail with OVERLOADED before sending if too many replicas are full', async () => {
    const bench = await fullAtTwo(() => true);
    const before = bench.replicas.map(({ seen }) => seen.length);
    const what = { keyspace: 'carts', first: 5 };
    const failure = await rejectionOf(bench.run(bench.store.range(me, what, { level: 'QUORUM' })));
    expect(failure).toMatchObject({ code: 'OVERLOADED', outcome: 'NONE' });
    expect(bench.replicas.map(({ seen }) => seen.length)).toEqual(before);
    await bench.run(bench.store.range(me, what, { level: 'ONE' }));
  });

  // Guard: a failed range checks for `InFlightLimitError`. Otherwise the replicas are reported as unreachable.
  test('fail with OVERLOADED if the replicas fill up after the first check', async () => {
    let looks = 0;
    const bench = await fullAtTwo(() => (looks += 1) > 2);
    const what = { keyspace: 'carts', first: 5 };
    const failure = await rejectionOf(bench.run(bench.store.range(me, what, { level: 'QUORUM' })));
    expect(failure).toMatchObject({ code: 'OVERLOADED', outcome: 'NONE' });
  });
});

describe('latency statistics', () => {
  test('are separate for reads and writes, and count timeouts as slow', async () => {
    const { clock, inner, replica, read, swap } = guarded();
    inner.fate = (call) => ({ afterMs: call === 'read' ? 4 : 64 });
    for (let nth = 0; nth < 30; nth += 1) {
      await clock.settled(read(`r${nth}`));
      await clock.settled(swap(`w${nth}`, '1'));
    }
    const nowMs = clock.monotonicMs();
    expect(replica.statsFor('read').latencies(nowMs)!.p99).toBeCloseTo(4, 0);
    expect(replica.statsFor('write').latencies(nowMs)!.p50 / 64).toBeCloseTo(1, 1);
    inner.all('frozen');
    await clock.settled(read('x').catch(() => undefined));
    expect(replica.statsFor('read').latencies(clock.monotonicMs())!.p99).toBeGreaterThan(900);
  });

  test('are reset after an outage', async () => {
    const { clock, inner, replica, read } = guarded();
    inner.all({ afterMs: 300 });
    for (let nth = 0; nth < 8; nth += 1) await clock.settled(read('k'));
    inner.all('down');
    await expect(read('k')).rejects.toMatchObject({ fault: 'DOWN' });
    inner.all(undefined);
    await clock.advance(200);
    await replica.probe(1_000);
    expect(replica.state).toBe('UP');
    expect(replica.statsFor('read').latestMedian()).toBeUndefined();
  });

  test('report how long in-flight calls have had no response', async () => {
    const { clock, inner, replica, read } = guarded();
    expect(replica.statsFor('read').silentForMs(clock.monotonicMs())).toBe(0);
    inner.all('frozen');
    const open = read('k').catch(() => undefined);
    await clock.advance(150);
    expect(replica.statsFor('read').silentForMs(clock.monotonicMs())).toBe(150);
    replica.statsFor('read').evaluate(clock.monotonicMs(), undefined);
    expect(replica.statsFor('read').slow).toBe(true);
    await clock.settled(open);
    expect(replica.statsFor('read').silentForMs(clock.monotonicMs())).toBe(0);
  });
});
