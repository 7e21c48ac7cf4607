import { describe, expect, test } from '@jest/globals';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'counters', key: 'k' };
const sum = (all) => all.reduce((a, b) => a + b, 0);

/**
 * Starts clients that increment a key with a leader. `clients` is the count per gateway, `awayMs` their latency to it,
 * and `thinkMs` their pause after a write. A replica call takes 1 ms.
 */
async function counting({ clients, awayMs = [], aheadMs = [], thinkMs = 0, asked = {} }) {
  const bench = new Bench(3, { enabled: false }, Infinity, { share: 1, gateway: 'first' });
  for (let index = 1; index < clients.length; index += 1)
    bench.addGateway(undefined, aheadMs[index]);
  for (const { topology } of bench.gateways) await bench.run(topology!.manager.initialize());
  await bench.keyspace(at.keyspace, { replication: 'LEADER' });
  for (const { store } of bench.gateways) await bench.run(store.put(me, { ...at, value: '0' }, {}));
  for (const one of bench.replicas) {
    one.fate = () => ({ afterMs: 1 });
    one.seen.splice(0);
  }
  const responses = [];
  let isOver = false;
  const countUp = async (gateway: number, index: number) => {
    let [value, times] = [0, 0];
    while (!isOver) {
      await bench.clock.sleep((awayMs[gateway] ?? 1) + index / 50);
      const args = { ...at, expect: { value: `${value}` }, value: `${value + 1}` };
      const { store } = bench.gateways[gateway];
      const { applied, entry, receipt } = await store.compareAndSet(me, args, asked);
      if (!isOver) responses.push({ applied, ms: receipt.elapsedMs });
      if (applied) times += 1;
      if (applied && thinkMs) await bench.clock.sleep(thinkMs);
      value = Number(entry.live[0].value);
    }
    return times;
  };
  const loops = clients.map((length, gateway) =>
    Promise.all(Array.from({ length }, (_, index) => countUp(gateway, index))),
  );
  /** Runs for `ms`, and returns the totals so far with the calls and rejections per write. */
  const after = async (ms: number) => {
    await bench.clock.advance(ms);
    isOver = true;
    const calls = bench.replicas.flatMap(({ seen }) => seen).filter(({ key }) => key === at.key);
    const times = await bench.run(Promise.all(loops));
    const writes = responses.filter(({ applied }) => applied).length;
    const each = (name) => calls.filter(({ call }) => call === name).length / writes;
    return {
      times,
      shares: times.map((own) => sum(own) / sum(times.flat())),
      writes,
      refusals: responses.length / writes - 1,
      reads: each('read'),
      prepares: each('prepare'),
      slowestMs: Math.max(...responses.map(({ ms }) => ms)),
    };
  };
  return { bench, after };
}

const counted = async (how, ms = 1_500) => (await counting(how)).after(ms);

describe('many clients incrementing one key by CAS', () => {
  test.each([
    ['two gateways', { clients: [4, 4] }],
    ['three gateways', { clients: [3, 3, 3] }],
    ['gateways whose clocks differ', { clients: [4, 4], aheadMs: [0, 2_037] }],
  ])('through %s share it fairly, with few wasted reads and attempts', async (_, how) => {
    const { times, writes, refusals, reads, prepares } = await counted(how);
    expect(Math.min(...times.flat())).toBeGreaterThan(0);
    expect(writes).toBeGreaterThan(400);
    expect(refusals).toBeLessThan(1);
    expect(reads).toBeLessThan(1);
    expect(prepares).toBe(0);
  });

  test('are not starved by clients that are closer to their gateway', async () => {
    const { shares } = await counted({ clients: [8, 8], awayMs: [1, 6] });
    expect(shares[1]).toBeGreaterThan(0.15);
  });

  test('regain the key from a single client after yielding to it', async () => {
    const { shares } = await counted({ clients: [6, 1], awayMs: [1, 2] });
    expect(Math.min(...shares)).toBeGreaterThan(0.15);
  });

  test('do not wait for time slices or for a writer if clients pause between writes', async () => {
    const { writes, slowestMs } = await counted({ clients: [2, 2], thinkMs: 10 }, 1_000);
    expect(writes).toBeGreaterThan(180);
    expect(slowestMs).toBeLessThan(30);
  });

  test('lose little throughput by yielding if there is no other gateway', async () => {
    const alone = await counted({ clients: [1] });
    const crowd = await counted({ clients: [8] });
    expect(crowd.writes).toBeGreaterThan(0.9 * alone.writes);
  });

  test('are held for at most a quarter of their timeout plus one delay, at the same throughput', async () => {
    const { slowestMs, writes } = await counted({ clients: [8, 8], asked: { timeoutMs: 80 } }, 600);
    expect(slowestMs).toBeLessThan(40);
    expect(writes).toBeGreaterThan(170);
  });
});

test.each([
  ['a put', (store) => store.put(me, { ...at, value: '0' }, {})],
  ['a read', (store) => store.get(me, at, { level: 'LINEARIZABLE' })],
])("%s does not wait for its gateway's time slice", async (_, ask) => {
  const { bench, after } = await counting({ clients: [8, 8] });
  for (let index = 0; index < 8; index += 1) {
    await bench.clock.advance(37);
    const { receipt } = await bench.run(ask(bench.store));
    expect(receipt.elapsedMs).toBeLessThan(10);
  }
  await after(0);
});
