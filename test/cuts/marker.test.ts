import { expect, test } from '@jest/globals';
import { startMarks } from '../../src/app/assembly/marks.ts';
import { openRecords } from '../../src/app/assembly/tenancy.ts';
import { MarkLog } from '../../src/data/cuts/mark-log.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { Bench, me } from '../support/bench.ts';

const admin = { ...me, role: 'ADMIN' };

/** Starts two gateways, and counts the barriers of one replica. */
function start(markEverySeconds) {
  const bench = new Bench();
  bench.addGateway();
  const logs = bench.gateways.map((gateway) => openRecords(gateway, 30).entries);
  const config = { markEverySeconds, changeLogHours: 1 };
  const started = bench.gateways.map((gateway, index) => startMarks(gateway, logs[index], config));
  const [replica] = bench.replicas;
  const seen = { barriers: 0 };
  const open = replica.openBarrier.bind(replica);
  replica.openBarrier = (options) => {
    seen.barriers += 1;
    return open(options);
  };
  const reasons = async () =>
    (await bench.run(new MarkLog(logs[0], 1).list())).map(({ reason }) => reason);
  return { bench, started, seen, reasons, markers: started.map((marks) => marks?.marker) };
}

test('marks are off by default', async () => {
  const { bench, seen, markers } = start(0);
  await bench.clock.advance(3_000);
  expect([markers, seen.barriers]).toEqual([[undefined, undefined], 0]);
});

test('one gateway takes the periodic marks, another takes over, and they expire with the log', async () => {
  const { bench, started, reasons } = start(1);
  await bench.clock.advance(3_500);
  expect(await reasons()).toEqual(['periodic', 'periodic', 'periodic']);
  started[0].loop.stop();
  await bench.clock.advance(4_000);
  expect((await reasons()).length).toBeGreaterThan(3);
  started[1].loop.stop();
  bench.clock.skewMs += 3_600_001;
  expect(await reasons()).toEqual([]);
});

test('marks continue although no gateway runs for a whole interval', async () => {
  const { bench, reasons } = start(0);
  const counts = [];
  for (let life = 0; life < 9; life += 1) {
    const { deps, ...gateway } = bench.gateway;
    const restarted = { ...gateway, deps: { ...deps, gatewayId: `life-${life}` } };
    const { entries } = openRecords(bench.gateway, 30);
    const { loop } = startMarks(restarted, entries, { markEverySeconds: 200, changeLogHours: 1 });
    await bench.clock.advance(150_000);
    loop.stop();
    counts.push((await reasons()).length);
  }
  // Each stopped gateway keeps the lease for two intervals.
  expect(counts).toEqual([1, 1, 1, 2, 2, 2, 3, 3, 3]);
});

test('a new gateway adds no mark to a recent one', async () => {
  const { bench, markers, reasons } = start(3_600);
  await bench.run(markers[0].take('manual'));
  await bench.clock.advance(150_000);
  expect(await reasons()).toEqual(['manual']);
});

async function reportOf({ store, deps }, bench) {
  const { status, headline, advice, lastMarkAgeMs } = await bench.run(
    store.health.status().checkHealth(),
  );
  return { status, headline, advice, lastMarkAgeMs, ...(await metricsOf(deps)) };
}
async function metricsOf({ metrics }) {
  const valueOf = async (gauge) => (await gauge.get()).values[0]?.value;
  return { age: await valueOf(metrics.lastMarkAge), overdue: await valueOf(metrics.marksOverdue) };
}
function refuseBarriers({ replicas }) {
  const originals = replicas.map(({ openBarrier }) => openBarrier);
  for (const replica of replicas)
    replica.openBarrier = () => Promise.reject(new ReplicaError('TIMEOUT', 'too slow', false));
  return () => replicas.forEach((replica, index) => (replica.openBarrier = originals[index]));
}

test('without periodic marks, none is overdue', async () => {
  const { bench } = start(0);
  await bench.clock.advance(60_000);
  expect(await reportOf(bench.gateway, bench)).toMatchObject({
    ...{ status: 'HEALTHY', lastMarkAgeMs: null },
    ...{ age: undefined, overdue: undefined },
  });
});

test.each([0, 12_000])(
  'every gateway warns while marks are overdue, if they fail after %i ms',
  async (workingMs) => {
    const { bench } = start(10);
    const expectAll = async (expected) => {
      for (const gateway of bench.gateways) {
        // The metrics must not depend on a health check.
        expect((await metricsOf(gateway.deps)).overdue).toBe(expected.overdue);
        expect(await reportOf(gateway, bench)).toMatchObject(expected);
      }
    };
    await bench.clock.advance(workingMs);
    const allow = refuseBarriers(bench);
    await bench.clock.advance(50_000);
    await expectAll({ status: 'HEALTHY', advice: [], overdue: 0 });
    await bench.clock.advance(23_000);
    await expectAll({
      ...{ status: 'DEGRADED', headline: 'Marks are overdue', overdue: 1 },
      advice: [{ command: 'quorate marks take' }],
      lastMarkAgeMs: workingMs === 0 ? null : expect.closeTo(75_000, -4),
      age: workingMs === 0 ? undefined : expect.closeTo(75, -1),
    });
    allow();
    await bench.clock.advance(20_000);
    await expectAll({ status: 'HEALTHY', overdue: 0, age: expect.closeTo(4, -1) });
  },
);

test('marks become overdue while they cannot be read either', async () => {
  const { bench } = start(10);
  await bench.clock.advance(25_000);
  for (const replica of bench.replicas) replica.all('down');
  await bench.clock.advance(90_000);
  expect(await metricsOf(bench.gateway.deps)).toMatchObject({ overdue: 1 });
});

test.each(['USER', 'READER', 'WRITER', undefined])(
  'the role %s causes no barrier',
  async (role) => {
    const { bench, markers, seen } = start(3_600);
    await bench.run(markers[0].before({ ...me, role }, 'deleteRange'));
    expect(seen.barriers).toBe(0);
  },
);

test('all administrators on all gateways share one rate limit', async () => {
  const { bench, markers, seen, reasons } = start(3_600);
  for (let second = 0; second < 15; second += 1) {
    const caller = { ...admin, tenant: `tenant-${second}` };
    await bench.run(Promise.all(markers.map((marker) => marker.before(caller, 'deleteRange'))));
    await bench.clock.advance(1_001);
  }
  expect(seen.barriers).toBe(2);
  expect(await reasons()).toEqual(['before deleteRange', 'before deleteRange']);
});

test.each(['down', 'frozen'])('a request continues if a majority is %s', async (fault) => {
  const { bench, markers } = start(3_600);
  for (const replica of bench.replicas.slice(0, 2)) replica.all(fault);
  await expect(bench.clock.settled(markers[0].before(admin, 'x'), 1_000)).resolves.toBeUndefined();
});
