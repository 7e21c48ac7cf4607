import { expect, test } from '@jest/globals';
import { startMarks } from '../../src/app/assembly/marks.ts';
import { openRecords } from '../../src/app/assembly/tenancy.ts';
import { MarkLog } from '../../src/data/cuts/mark-log.ts';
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
