import { describe, expect, test } from '@jest/globals';
import { ReplicaBacklog } from '../../src/base/runtime/replica-backlog.ts';
import { runMs, simulate, type Load, type Result, type Scenario } from './load-model.ts';

/** The gateway can serve 1,000 gets per second, 200 transactions or 100 scans. */
const get = { steps: 1, cpuMs: 1, latencyMs: 2 };
const transaction = { steps: 5, cpuMs: 1, latencyMs: 3 };
const scan = { steps: 1, cpuMs: 0.1, latencyMs: 1, replicaMs: 10 };
const light: Load = { work: get, perSecond: 20 };

const inTimePerSecond = (results: readonly Result[]): number =>
  results.filter(({ outcome, elapsedMs }) => outcome === 'done' && elapsedMs <= 2_000).length /
  (runMs / 1_000);
const count = (results: readonly Result[], outcome: Result['outcome']): number =>
  results.filter((result) => result.outcome === outcome).length;

/** Returns the promises that a gateway breaks while one tenant offers a multiple of its capacity. */
async function brokenPromises({ work, capacity, factor }, targetDelayMs?: number) {
  const loads = [{ work, perSecond: factor * capacity }, light];
  const { results, endMs, queue } = await simulate({ loads, targetDelayMs });
  const [heavy, other] = results;
  const times = other.map(({ elapsedMs }) => elapsedMs).toSorted((a, b) => a - b);
  const kept = {
    goodput: inTimePerSecond(heavy) >= 0.8 * capacity,
    deadlines: heavy.every(({ elapsedMs }) => elapsedMs <= 2_500),
    earlyRefusal: count(heavy, 'refused') > 2 * count(heavy, 'expired'),
    isolation: count(other, 'done') === other.length && times[times.length >> 1] < 300,
    recovery: endMs < runMs + 2_000 && queue.waiting === 0 && queue.windowSize === 64,
  };
  return Object.keys(kept).filter((name) => !kept[name]);
}

describe.each([
  { name: 'gets', work: get, capacity: 1_000, factor: 3 },
  { name: 'transactions', work: transaction, capacity: 200, factor: 3 },
  { name: 'transactions', work: transaction, capacity: 200, factor: 6 },
  { name: 'scans that saturate the replicas', work: scan, capacity: 100, factor: 3 },
])('$name at $factor times capacity', (overload) => {
  test('the excess is refused, and the rest completes in time', async () => {
    expect(await brokenPromises(overload)).toEqual([]);
  });

  test('control: without the queue, every promise is broken', async () => {
    expect(await brokenPromises(overload, 0)).toHaveLength(5);
  });
});

test.each<[string, Scenario]>([
  ['90% of capacity', { loads: [{ work: transaction, perSecond: 180 }] }],
  ['a stall of three seconds', { loads: [{ work: get, perSecond: 150 }], stallMs: 3_000 }],
  ['a short stall under load', { loads: [{ work: get, perSecond: 600 }], stallMs: 800 }],
  ['a burst of gets', { loads: [{ work: get, burst: 1_200 }] }],
  ['a burst of transactions', { loads: [{ work: transaction, burst: 300 }] }],
  [
    'a slow burst with a long timeout',
    { loads: [{ work: transaction, burst: 400, timeoutMs: 20_000 }], isMachineBusy: true },
  ],
  [
    'a simultaneous burst to far regions',
    { loads: [{ work: { steps: 7, cpuMs: 0.05, latencyMs: 200 }, burst: 2_000, startMs: 0 }] },
  ],
  [
    'large values that wait for a frozen replica',
    {
      loads: [{ work: { steps: 1, cpuMs: 1, latencyMs: 1_000, bytes: 1_000_000 }, perSecond: 100 }],
    },
  ],
  ['128 closed-loop clients', { loads: [{ work: transaction, clients: 128 }] }],
  [
    '24 slow clients on a busy machine, with a stall',
    {
      loads: [{ work: { ...transaction, cpuMs: 10 }, clients: 24 }],
      isMachineBusy: true,
      stallMs: 3_000,
    },
  ],
  [
    'far regions',
    { loads: [{ work: { steps: 7, cpuMs: 0.05, latencyMs: 200 }, perSecond: 1_000 }] },
  ],
  [
    'requests that wait for a frozen replica, beside others of the tenant',
    {
      loads: [
        { tenant: 'a', work: { steps: 1, cpuMs: 0.1, latencyMs: 2_000 }, perSecond: 1_000 },
        { tenant: 'a', work: get, perSecond: 200 },
      ],
    },
  ],
])('nothing is refused under %s', async (_name, scenario) => {
  const results = (await simulate(scenario)).results.flat();
  expect(results.length).toBeGreaterThan(24);
  expect(count(results, 'done')).toBe(results.length);
});

test('overloading tenants share the gateway by weight, whatever they offer', async () => {
  const { results } = await simulate({
    loads: [
      { work: transaction, perSecond: 800 },
      { work: transaction, perSecond: 200 },
      { work: transaction, perSecond: 400, weight: 2 },
    ],
    // A window of a few operations cannot be divided exactly.
    targetDelayMs: 60,
  });
  const [greedy, modest, weighted] = results.map((own) =>
    count(
      own.filter(({ sentMs }) => sentMs > 2_000),
      'done',
    ),
  );
  expect(greedy / modest).toBeLessThan(1.5);
  expect(weighted / modest).toBeGreaterThan(1.4);
});

test('cheap refusals beyond a rate are delayed until their timeout at most', async () => {
  const [results] = (await simulate({ loads: [{ work: get, perSecond: 5_000 }] })).results;
  const delays = results.filter(({ outcome }) => outcome === 'refused').map((one) => one.elapsedMs);
  // The first that are delayed find the pace free, so this counts only the second half of the run.
  const prompt = results.filter(({ sentMs, elapsedMs }) => sentMs > runMs / 2 && elapsedMs < 500);
  expect(count(prompt, 'refused')).toBeLessThanOrEqual(200 + (200 * runMs) / 2_000);
  expect(delays.filter((ms) => ms > 2_500)).toHaveLength(0);
  expect(inTimePerSecond(results)).toBeGreaterThan(800);
});

describe('at three times its capacity, if a refusal costs over half as much as a get', () => {
  const capacity = 4_000;
  const work = { steps: 1, cpuMs: 0.07, latencyMs: 2 };
  async function brokenBy(without?: Scenario['without'], connections = 5_000) {
    const loads = [
      { work, perSecond: 3 * capacity, connections },
      { work, perSecond: 100 },
    ];
    const overhead = { httpMs: 0.14, parseMs: 0.04 };
    const [loud, quiet] = (await simulate({ loads, overhead, without })).results;
    const refused = loud.filter(({ outcome, sentMs }) => outcome !== 'done' && sentMs > 3_000);
    const kept = {
      goodput: inTimePerSecond(loud) >= 0.6 * capacity,
      unparsed: refused.filter(({ wasParsed }) => wasParsed).length < refused.length / 10,
      isolation: quiet.every(({ outcome, elapsedMs }) => outcome === 'done' && elapsedMs <= 2_000),
    };
    return Object.keys(kept).filter((name) => !kept[name]);
  }

  test('the gateway keeps working, refuses without parsing, and serves a quiet tenant', async () => {
    expect(await brokenBy()).toEqual([]);
  });

  test('so it does if the flood has three times as many connections as its capacity', async () => {
    expect(await brokenBy(undefined, 3 * capacity)).toEqual([]);
  });

  test('control: it does not if all refusals are immediate', async () => {
    expect(await brokenBy('delayed refusals')).toEqual(
      expect.arrayContaining(['goodput', 'isolation']),
    );
  });
});

const isLate = ({ outcome, elapsedMs }: Result) => outcome === 'done' && elapsedMs > 2_000;
const isDelayed = ({ outcome, elapsedMs }: Result) => outcome !== 'done' || elapsedMs > 1_000;
const large = { steps: 3, cpuMs: 3, latencyMs: 2, bytes: 240_000 };
const distant = { steps: 1, cpuMs: 0.01, latencyMs: 300 };

test.each<[string, Load[]]>([
  ['is the first of its tenant', []],
  ['follows large values', [{ tenant: 'a', work: large, perSecond: 40 }]],
  ['follows small values', [{ tenant: 'a', work: get, perSecond: 100 }]],
  [
    'follows another burst, in a gateway that is never calm',
    [
      { work: distant, burst: 2_000, startMs: 0 },
      { work: distant, clients: 40 },
    ],
  ],
])('a burst of large values is served in time or refused if it %s', async (_name, earlier) => {
  const loads = [{ tenant: 'a', work: large, burst: 776, startMs: 4_000 }, light, ...earlier];
  const [burst, other] = (await simulate({ loads })).results;
  expect(count(burst, 'done')).toBeGreaterThan(120);
  expect([burst.filter(isLate), other.filter(isDelayed)]).toEqual([[], []]);
});

describe('too many operations that each read a hundred large values', () => {
  const work = { steps: 4, cpuMs: 15, latencyMs: 2, bytes: 24_000_000 };
  const loads = [{ work, perSecond: 50 }, light];

  test('are served in time or refused, and another tenant is served', async () => {
    const [heavy, other] = (await simulate({ loads })).results;
    expect(count(heavy, 'done')).toBeGreaterThan(120);
    expect([heavy.filter(isLate), other.filter(isDelayed)]).toEqual([[], []]);
  });

  test('control: if sizes do not count, they time out, and the other tenant waits', async () => {
    const [heavy, other] = (await simulate({ loads, without: 'sizes' })).results;
    expect(heavy.filter(isLate).length).toBeGreaterThan(100);
    expect(other.some(({ elapsedMs }) => elapsedMs > 500)).toBe(true);
  });
});

test('many small tenants cannot overload the gateway together', async () => {
  const loads = Array.from({ length: 300 }, () => ({ work: transaction, perSecond: 2 }));
  const { results } = await simulate({ loads });
  expect(inTimePerSecond(results.flat())).toBeGreaterThan(160);
});

test.each([
  ['no replica', [0, 0, 0], 0],
  ['one slow replica', [900, 0, 0], 0],
  ['most replicas', [900, 120, 0], 100],
])('the backlog of %s', (_name, waits, expected) => {
  const backlog = new ReplicaBacklog();
  waits.forEach((waitedMs, nth) => backlog.observe(`r${nth}`, { waitedMs, roundTripMs: 10 }, 500));
  expect([backlog.delayMs(510), backlog.delayMs(1_000)]).toEqual([expected, 0]);
});
