import { expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'counters', key: 'one' };

/** Increments by CAS until `untilMs`, as a client with `awayMs` of latency. Returns the number of successes. */
async function countUp(
  { store }: AssembledStore,
  { bench, untilMs, awayMs }: { bench: Bench; untilMs: number; awayMs: number },
): Promise<number> {
  let [seen, times] = ['0', 0];
  while (bench.clock.monotonicMs() < untilMs) {
    await bench.clock.sleep(awayMs);
    const value = String(Number(seen) + 1);
    const args = { ...at, expect: { value: seen }, value };
    const { applied, entry } = await store.compareAndSet(me, args, {});
    if (applied) times += 1;
    seen = entry.live[0]!.value!;
  }
  return times;
}

test.each([1, 2])('none of 20 CAS loops starves on %d gateway(s)', async (gateways) => {
  const bench = new Bench();
  while (bench.gateways.length < gateways) bench.addGateway();
  await bench.keyspace('counters');
  await bench.run(bench.store.put(me, { ...at, value: '0' }, { level: 'LINEARIZABLE' }));
  for (const replica of bench.replicas)
    replica.fate = (call) => (['swap', 'prepare'].includes(call) ? { afterMs: 2 } : undefined);
  const untilMs = bench.clock.monotonicMs() + 1_500;
  const loops = Array.from({ length: 20 }, (_, index) =>
    // Give every client a slightly different latency.
    countUp(bench.gateways[index % gateways]!, { bench, untilMs, awayMs: 1 + index / 10 }),
  );
  const times = await bench.run(Promise.all(loops));
  const all = times.reduce((sum, one) => sum + one, 0);
  expect(all).toBeGreaterThan(100);
  expect(Math.min(...times)).toBeGreaterThan(0);
  expect(Math.max(...times)).toBeLessThan((all / times.length) * 4);
});
