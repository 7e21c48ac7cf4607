import { expect, test } from '@jest/globals';
import { RequestScheduler } from '../../src/api/gateway/request-scheduler.ts';

/** Returns the tick in which a request from tick 0 starts, given one new connection per tick. */
function startTick(connections: number, tickMs: number): number {
  const tasks: (() => void)[] = [];
  let tick = 0;
  let started: number | undefined;
  const scheduler = new RequestScheduler({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => tick * tickMs,
  });
  for (; started === undefined; tick += 1) {
    if (tick < connections) scheduler.onConnection();
    if (tick === 0) scheduler.schedule(() => (started = tick));
    for (const task of tasks.splice(0)) task();
  }
  return started;
}

test('a request is delayed only by a burst of connections', () => {
  expect([0, 1, 30].map((connections) => startTick(connections, 1))).toEqual([0, 1, 30]);
});

test('continuous connections delay a request by at most 200 ms', () => {
  expect(startTick(Infinity, 10)).toBe(20);
});

test('long ticks extend that delay, up to a second, so that the connections still get in', () => {
  expect([startTick(8, 100), startTick(Infinity, 25), startTick(Infinity, 250)]).toEqual([
    8, 20, 4,
  ]);
});

test('the requests of one tick start together at its end, in order', () => {
  const tasks = [];
  const started = [];
  const scheduler = new RequestScheduler({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => 0,
  });
  for (const name of ['a', 'b']) scheduler.schedule(() => started.push(name));
  expect([started, tasks.length]).toEqual([[], 1]);
  tasks.pop()();
  scheduler.schedule(() => started.push('c'));
  expect([started, tasks.length]).toEqual([['a', 'b'], 1]);
});

test('a burst of requests starts over several ticks, in order', () => {
  const tasks = [];
  const started = [];
  const scheduler = new RequestScheduler({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => 0,
  });
  const requests = Array.from({ length: 10_240 }, (_, n) => n);
  for (const request of requests) scheduler.schedule(() => started.push(request));
  expect(scheduler.isFlooded).toBe(true);
  tasks.shift()();
  expect([started.length, scheduler.isFlooded]).toEqual([512, false]);
  while (tasks.length > 0) tasks.shift()();
  expect(started).toEqual(requests);
});

test("another tenant's request does not wait for the backlog of a flood", () => {
  const tasks = [];
  const started = [];
  const scheduler = new RequestScheduler({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => 0,
  });
  const send = (tenant, n) =>
    scheduler.schedule(
      () => started.push({ tenant, n }),
      () => tenant,
    );
  const numbersOf = (name) => started.filter(({ tenant }) => tenant === name).map(({ n }) => n);
  const flood = Array.from({ length: 9_000 }, (_, n) => n);
  for (const n of flood) send('heavy', n);
  tasks.shift()();
  for (const n of [0, 1, 2]) {
    send('light', n);
    tasks.shift()();
    expect([numbersOf('light').at(-1), started.length]).toEqual([n, 512 * (n + 2)]);
  }
  while (tasks.length > 0) tasks.shift()();
  expect(numbersOf('heavy')).toEqual(flood);
});

test.each([
  { connections: 64, expected: { acceptedAfter: 2, endedAfter: 64 + 7 } },
  { connections: Infinity, expected: { acceptedAfter: undefined, endedAfter: 8 * 33 } },
])('$connections new connections and an old backlog take turns', ({ connections, expected }) => {
  const tasks = [];
  let [nowMs, started] = [0, 0];
  const scheduler = new RequestScheduler({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => nowMs,
  });
  for (let n = 0; n < 9 * 512; n += 1) scheduler.schedule(() => (started += 1));
  nowMs = 1_500;
  tasks.shift()();
  let [ticks, acceptedAfter] = [0, undefined];
  for (; tasks.length > 0; ticks += 1) {
    if (ticks < connections) scheduler.onConnection();
    if (ticks === connections - 1) acceptedAfter = started / 512;
    tasks.shift()();
  }
  expect({ acceptedAfter, endedAfter: ticks }).toEqual(expected);
});
