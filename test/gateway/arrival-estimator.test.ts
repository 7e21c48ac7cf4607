import { expect, test } from '@jest/globals';
import { ArrivalEstimator } from '../../src/api/gateway/arrival-estimator.ts';

/** Each `c` is a tick of 200 ms that accepts a connection, and each `.` one that does not. */
function acceptDuring(ticks: string, inputDelayMs = 0) {
  const tasks = [];
  let nowMs = 0;
  const delay = new ArrivalEstimator({
    endOfTick: (task) => tasks.push(task),
    monotonicMs: () => nowMs,
    inputDelayMs: () => inputDelayMs,
  });
  let socket;
  for (const tick of ticks) {
    if (tick === 'c') delay.onConnection((socket = {}));
    for (const task of tasks.splice(0)) task();
    nowMs += 200;
  }
  return { waitOfNextRequest: () => nowMs - delay.arrivalOn(socket), tasks };
}

test.each([
  ['alone', 'c', 0],
  ['behind three others', 'cccc', 600],
  ['after the queue has emptied', 'cccc.cc', 200],
  ['behind many, up to the limit', 'c'.repeat(30), 1_000],
  ['that then stays idle', 'cccc.....', 0],
])('the wait of a connection %s', (_, ticks, waitedMs) => {
  const { waitOfNextRequest } = acceptDuring(ticks);
  expect([waitOfNextRequest(), waitOfNextRequest()]).toEqual([waitedMs, 0]);
});

test.each([
  ['alone', 'c', 300],
  ['behind three others', 'cccc', 900],
  ['behind many, up to the limit', 'c'.repeat(30), 1_000],
])('a connection %s also waits for the event loop', (_, ticks, waitedMs) => {
  const { waitOfNextRequest } = acceptDuring(ticks, 150);
  expect([waitOfNextRequest(), waitOfNextRequest()]).toEqual([waitedMs, 150]);
});

test('nothing keeps the event loop turning once no connection arrives', () => {
  expect(acceptDuring('ccc.').tasks).toEqual([]);
});
