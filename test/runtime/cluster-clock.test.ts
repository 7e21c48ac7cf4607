import { describe, expect, test } from '@jest/globals';
import { createSkewReporter } from '../../src/base/runtime/clock-report.ts';
import { ClusterClock } from '../../src/base/runtime/cluster-clock.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { ManualClock } from '../support/manual-clock.ts';

const hourMs = 3_600_000;

/** A gateway and its databases. Skews are relative to true time, and a test may change them. */
function setUp(gatewaySkewMs: number, databaseSkewsMs: readonly number[]) {
  const truth = new ManualClock();
  const gateway = { skewMs: gatewaySkewMs, suspendedMs: 0 };
  const local = {
    ...truth.ahead(0),
    nowMs: () => truth.nowMs() + gateway.skewMs,
    monotonicMs: () => truth.monotonicMs() - gateway.suspendedMs,
  };
  const databases = databaseSkewsMs.map((skewMs, index) => ({
    ...{ id: `r${index + 1}`, votes: true, skewMs, isDown: false, requestMs: 1, responseMs: 1 },
    async read() {
      if (this.isDown) throw new Error('down');
      await truth.sleep(this.requestMs);
      const timeMs = truth.nowMs() + this.skewMs;
      await truth.sleep(this.responseMs);
      return timeMs;
    },
  }));
  const time = new ClusterClock(local, () => databases);
  return {
    ...{ truth, gateway, databases, time },
    measure: () => truth.settled(time.measure()),
    synchronize: () => truth.settled(time.synchronize()),
    errorMs: () => time.clock.nowMs() - truth.nowMs(),
  };
}

describe('cluster time is the median of the databases', () => {
  test.each([
    ['the gateway is ahead', 30_000, [0, 0, 0], 0],
    ['the gateway is behind', -hourMs, [0, 0, 0], 0],
    ['one database is ahead', 0, [hourMs, 0, 0], 0],
    ['the gateway and a database share a wrong clock', 30_000, [30_000, 0, 0], 0],
    ['two of five are wrong', 30_000, [hourMs, hourMs, 0, 0, 0], 0],
    ['all differ', 30_000, [-5_000, 2_000, 9_000], 2_000],
    ['there is one database', 30_000, [0], 0],
    ['two disagree, and one is nearer to the gateway', 30_000, [hourMs, 0], 0],
  ])('when %s', async (_name, gatewayMs, databasesMs, expectedMs) => {
    const { synchronize, errorMs, time } = setUp(gatewayMs, databasesMs);
    expect(time.skews.gatewayMs).toBeUndefined();
    await synchronize();
    expect(errorMs()).toBe(expectedMs);
    expect(time.skews.gatewayMs).toBe(gatewayMs - expectedMs);
  });

  test('when a wrong database responds first', async () => {
    const { databases, synchronize, errorMs } = setUp(30_000, [30_000, 0, 0]);
    Object.assign(databases[2], { requestMs: 100, responseMs: 100 });
    await synchronize();
    expect(errorMs()).toBe(0);
  });

  test('and a database that is not a member is reported without a vote', async () => {
    const { databases, measure, errorMs, time } = setUp(0, [0, hourMs, hourMs]);
    databases[1].votes = databases[2].votes = false;
    await measure();
    expect(errorMs()).toBe(0);
    expect([...time.skews.replicas.values()]).toEqual([0, hourMs, hourMs]);
  });
});

describe('with databases down', () => {
  test('an agreeing majority does not wait for a frozen one', async () => {
    const { databases, synchronize, errorMs } = setUp(30_000, [0, 0, 0]);
    databases[2].read = () => new Promise(() => undefined);
    await synchronize();
    expect(errorMs()).toBe(0);
  });

  test('a single one confirms a gateway that agrees with it', async () => {
    const { databases, synchronize, errorMs } = setUp(300, [0, 0, 0]);
    databases[1].isDown = databases[2].isDown = true;
    await synchronize();
    expect(errorMs()).toBe(0);
  });

  test('a single one that disagrees with the gateway is not enough', async () => {
    const { databases, synchronize, errorMs } = setUp(0, [hourMs, 0, 0]);
    databases[1].isDown = databases[2].isDown = true;
    await expect(synchronize()).rejects.toThrow('by 3600000 ms (limit 500 ms)');
    databases[1].isDown = false;
    await synchronize();
    expect(errorMs()).toBe(0);
  });

  test('none is not enough', async () => {
    const { databases, synchronize } = setUp(0, [0]);
    databases[0].isDown = true;
    await expect(synchronize()).rejects.toThrow('unchecked');
  });

  test('a running gateway keeps its time, even if only a wrong clock is left', async () => {
    const { truth, databases, measure, errorMs, time } = setUp(30_000, [30_000, 0, 0]);
    await measure();
    for (const database of databases.slice(1)) {
      database.isDown = true;
      truth.pass(60_000);
      await measure();
      expect(errorMs()).toBe(0);
    }
    expect([...time.skews.replicas.keys()]).toEqual(['r1']);
  });
});

describe('while the gateway runs', () => {
  test.each([hourMs, -hourMs])('a step of its clock by %d ms has no effect', async (stepMs) => {
    const { gateway, measure, errorMs, time } = setUp(0, [0, 0, 0]);
    await measure();
    gateway.skewMs = stepMs;
    expect(errorMs()).toBe(0);
    await measure();
    expect([errorMs(), time.skews.gatewayMs]).toEqual([0, stepMs]);
  });

  test('requests wait for a measurement after a suspend, and only then', async () => {
    const { truth, gateway, measure, errorMs, time } = setUp(0, [0, 0, 0]);
    await measure();
    expect(time.clock.resync()).toBeUndefined();
    truth.pass(hourMs);
    gateway.suspendedMs = hourMs;
    const [first, second] = [time.clock.resync(), time.clock.resync()];
    expect(second).toBe(first);
    await truth.settled(first);
    expect(errorMs()).toBe(0);
    expect(time.clock.resync()).toBeUndefined();
  });

  test('noisy round trips do not move the time', async () => {
    const { truth, databases, measure, errorMs, time } = setUp(30_000, [0, 0, 0]);
    const random = seededRandom(1);
    await measure();
    let lastMs = time.clock.nowMs();
    for (let round = 0; round < 20; round += 1) {
      for (const database of databases)
        Object.assign(database, { requestMs: random.next() * 300, responseMs: random.next() * 5 });
      await measure();
      expect(time.clock.nowMs()).toBeGreaterThanOrEqual(lastMs);
      expect(Math.abs(errorMs())).toBeLessThanOrEqual(1);
      lastMs = time.clock.nowMs();
      truth.pass(1_000);
    }
  });

  test('time stands still for a small correction backwards, and steps for a large one', async () => {
    const { truth, databases, measure, errorMs, time } = setUp(0, [0, 0, 0]);
    await measure();
    const beforeMs = time.clock.nowMs();
    for (const database of databases) database.skewMs = -400;
    await measure();
    expect(time.clock.nowMs()).toBe(beforeMs);
    truth.pass(400);
    expect(errorMs()).toBe(-400);
    for (const database of databases) database.skewMs = -hourMs;
    await measure();
    expect(errorMs()).toBe(-hourMs);
  });
});

test('a skew is exported, and logged once when it starts and once when it ends', async () => {
  const lines = [];
  const log = {
    warn: ({ replica, skewMs }) => lines.push(['warn', replica, skewMs]),
    info: ({ replica, skewMs }) => lines.push(['info', replica, skewMs]),
  };
  const metrics = createMetrics();
  const report = createSkewReporter(log, metrics);
  for (const gatewayMs of [undefined, 400, 600, 450, 600, 3])
    report({ gatewayMs, replicas: new Map([['r1', -2_000]]) });
  expect(lines).toEqual([
    ['warn', 'r1', -2_000],
    ['warn', undefined, 600],
    ['info', undefined, 3],
  ]);
  const text = await metrics.registry.metrics();
  expect(text).toContain('quorate_clock_skew_seconds 0.003\n');
  expect(text).toContain('quorate_replica_clock_skew_seconds{replica="r1"} -2\n');
});
