import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { Hedging, hedgeLimits } from '../../src/replication/coordinator/hedging.ts';
import { read } from '../../src/replication/coordinator/read/read.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { type Bench, me, statuses, threeHolders } from '../support/bench.ts';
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
});

const get = (level: 'ONE' | 'QUORUM') => bench.store.get(me, { keyspace: 'carts', key }, { level });
const put = (level: 'ONE' | 'QUORUM', name = key) =>
  bench.run(bench.store.put(me, { keyspace: 'carts', key: name, value: '1' }, { level }));
const everyone = (afterMs: number) => {
  for (const replica of bench.replicas) replica.all({ afterMs });
};

async function timed<T>(work: () => Promise<T>): Promise<{ answer: T; ms: number }> {
  const startMs = bench.clock.monotonicMs();
  const response = await bench.run(work());
  return { answer: response, ms: bench.clock.monotonicMs() - startMs };
}

/** Runs enough reads with the given latency to establish a percentile. */
async function warmUpLatency(afterMs: number): Promise<void> {
  everyone(afterMs);
  for (let index = 0; index < 40; index += 1) await bench.run(get('ONE'));
  await bench.quiet();
}

async function reported(
  metrics: ReturnType<typeof createMetrics>,
): Promise<Record<string, number>> {
  const { values } = await metrics.hedges.get();
  return Object.fromEntries(values.map(({ labels, value }) => [String(labels.result), value]));
}

describe('a hedged request is sent', () => {
  test('when the first replica exceeds its recent p95', async () => {
    await warmUpLatency(10);
    first.all('frozen');
    second.all(undefined);
    const { answer: response, ms } = await timed(() => get('ONE'));
    // The next test is the control: without a percentile, the delay is 50 ms.
    expect(ms).toBeGreaterThan(9.5);
    expect(ms).toBeLessThan(10.5);
    expect(statuses(response.receipt.replicas)).toMatchObject({
      [first.id]: 'PENDING',
      [second.id]: 'OK',
    });
  });

  test('after 50 ms if there are too few samples', async () => {
    first.all('frozen');
    const { ms } = await timed(() => get('ONE'));
    expect(ms).toBe(hedgeLimits.silenceMs);
  });

  test('no sooner than 2 ms and no later than 200 ms', async () => {
    await warmUpLatency(0.1);
    first.all('frozen');
    second.all(undefined);
    expect((await timed(() => get('ONE'))).ms).toBe(hedgeLimits.minDelayMs);
    first.all(undefined);
    await bench.quiet();
    await warmUpLatency(400);
    everyone(0);
    first.all('frozen');
    expect((await timed(() => get('ONE'))).ms).toBe(hedgeLimits.maxDelayMs);
  });
});

describe('the hedge budget', () => {
  // The second row is the control: with an unlimited budget, every late read is hedged.
  test.each([
    { budget: { ratio: 0.1, burst: 20 }, extra: 20 },
    { budget: { ratio: 1, burst: Infinity }, extra: 1_000 },
  ])('of $budget allows $extra hedges for 500 concurrent late reads', async (row) => {
    await warmUpLatency(10);
    const metrics = createMetrics();
    const hedging = new Hedging({ clock: bench.clock, metrics }, row.budget);
    const deps = { ...bench.gateway.deps, hedging };
    everyone(40);
    const place = bench.place(keyspace, key);
    const plan = bench.plan({ need: 1, writeBack: false });
    const reads = Array.from({ length: 500 }, () => read(deps, place, plan));
    await bench.run(Promise.all(reads));
    const { sent = 0, withheld = 0, instead = 0 } = await reported(metrics);
    expect(sent).toBe(row.extra);
    expect(withheld > 0).toBe(row.budget.burst === 20);
    expect(instead).toBe(0);
  });

  test('does not apply to a silent replica, so all 500 reads are hedged', async () => {
    await warmUpLatency(10);
    first.all('frozen');
    second.all(undefined);
    const all = await timed(() => Promise.all(Array.from({ length: 500 }, () => get('ONE'))));
    expect(all.answer).toHaveLength(500);
    expect(all.ms).toBeLessThan(10.5 + hedgeLimits.silenceMs);
  });
});

test('a distant replica is tried last for reads, and in preference order for writes', async () => {
  await put('QUORUM');
  first.fate = () => ({ afterMs: 10 });
  // Control: the read waits for the replica until it has been flagged.
  expect((await timed(() => get('QUORUM'))).ms).toBe(10);
  for (let index = 0; index < 16; index += 1) await bench.run(get('QUORUM'));
  await bench.quiet();
  expect((await timed(() => get('QUORUM'))).ms).toBe(0);
  expect((await timed(() => put('QUORUM'))).ms).toBeGreaterThanOrEqual(10);
});

describe('a replica with 500 ms of latency', () => {
  test('does not slow quorum requests once detected, even if it is first in the preference list', async () => {
    for (let index = 0; index < 5; index += 1) await put('QUORUM');
    first.fate = () => ({ afterMs: 500 });
    for (let index = 0; index < 16; index += 1) await bench.run(get('QUORUM'));
    // Writes to one key would share their calls, and so give too few samples.
    for (let index = 0; index < 10; index += 1)
      await put('QUORUM', `k${index}`).catch(() => undefined);
    await bench.quiet();
    for (const ask of [() => get('QUORUM'), () => get('ONE'), () => put('QUORUM')]) {
      expect((await timed(ask)).ms).toBe(0);
    }
    // The replica is still UP, but is tried last.
    const known = bench.gateway.cluster.replicas.find(({ id }) => id === first.id)!;
    expect(known.state).not.toBe('DOWN');
    expect(known.statsFor('read').slow).toBe(true);
    expect(third.calls('read').length).toBeGreaterThan(0);
  });

  test('is preferred again soon after it recovers', async () => {
    first.fate = () => ({ afterMs: 400 });
    for (let index = 0; index < 16; index += 1) await bench.run(get('QUORUM'));
    await bench.quiet();
    first.all(undefined);
    for (let index = 0; index < 16; index += 1) await bench.run(get('QUORUM'));
    await bench.quiet();
    expect(statuses((await bench.run(get('ONE'))).receipt.replicas)[first.id]).toBe('OK');
  });
});
