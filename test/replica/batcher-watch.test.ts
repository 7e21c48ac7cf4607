import { expect, test } from '@jest/globals';
import { Batcher } from '../../src/replication/replica/postgres/batching/batcher.ts';
import { alone } from '../../src/replication/replica/postgres/batching/call-kind.ts';
import { NeverSentError } from '../../src/replication/replica/replica.ts';

/** Returns a batcher that never connects, with a manual clock. */
function stuck() {
  const [timers, turn] = [[] as (() => void)[], [] as (() => void)[]];
  const time = { nowMs: 0 };
  const clock = {
    monotonicMs: () => time.nowMs,
    after: (_ms: number, task: () => void) => (timers.push(task), () => undefined),
    endOfTick: (task: () => void) => turn.push(task),
  };
  const prepare = () => new Promise(() => undefined);
  const batcher = new Batcher({
    clock,
    prepare,
    connect: { lane: 'read' },
    connections: 1,
    maxBatchSize: 8,
    maxQueueSize: 8,
  } as never);
  const kind = alone({
    name: 'ask',
    statement: { name: '', text: '' },
    values: [],
    reply: () => 0,
  });
  const failures: unknown[] = [];
  return {
    failures,
    call: (deadlineMs: number) =>
      void batcher.call(kind, undefined, deadlineMs).catch((error) => failures.push(error)),
    nextTask: () => turn.shift()?.(),
    ringAt(nowMs: number) {
      time.nowMs = nowMs;
      for (const task of timers.splice(0)) task();
    },
  };
}

test('a call made between the last watchdog check and a scheduled flush still times out', async () => {
  const { call, nextTask, ringAt, failures } = stuck();
  call(10);
  nextTask();
  ringAt(20);
  call(20); // Schedules a flush after the watchdog check.
  nextTask(); // The check rejects both calls and stops the watchdog.
  call(30);
  nextTask();
  ringAt(40);
  nextTask();
  await Promise.resolve();
  expect(failures).toEqual(Array(3).fill(expect.any(NeverSentError)));
});
