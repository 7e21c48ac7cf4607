import { expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/assembly/store.ts';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'counters', key: 'one' };

/** Counts up by compare-and-set until `untilMs`, as a client `awayMs` off does; how often it came through. */
async function countUp(
  { store }: AssembledStore,
  { bench, untilMs, awayMs }: { bench: Bench; untilMs: number; awayMs: number },
): Promise<number> {
  let [seen, times] = ['0', 0];
  while (bench.clock.monotonicMs() < untilMs) {
    await bench.clock.sleep(awayMs);
    const value = String(Number(seen) + 1);
    const what = { ...at, expect: { value: seen }, value };
    const { applied, entry } = await store.compareAndSet(me, what, {});
    if (applied) times += 1;
    seen = entry.live[0]!.value!;
  }
  return times;
}

test.each([1, 2])(
  'every one of 20 loops of compare-and-set gets its turns, over %d gateway(s)',
  async (gateways) => {
    const bench = new Bench();
    while (bench.gateways.length < gateways) bench.addGateway();
    await bench.keyspace('counters');
    await bench.run(bench.store.put(me, { ...at, value: '0' }, { level: 'LINEARIZABLE' }));
    for (const replica of bench.replicas)
      replica.fate = (call) => (['swap', 'prepare'].includes(call) ? { afterMs: 2 } : undefined);
    const untilMs = bench.clock.monotonicMs() + 1_500;
    const loops = Array.from({ length: 20 }, (_, nth) =>
      // No replica is exactly as far away as another one.
      countUp(bench.gateways[nth % gateways]!, { bench, untilMs, awayMs: 1 + nth / 10 }),
    );
    const times = await bench.run(Promise.all(loops));
    const all = times.reduce((sum, one) => sum + one, 0);
    expect(all).toBeGreaterThan(100);
    expect(Math.min(...times)).toBeGreaterThan(0);
    expect(Math.max(...times)).toBeLessThan((all / times.length) * 4);
  },
);
