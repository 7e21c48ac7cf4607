import { expect, test } from '@jest/globals';
import { Batcher } from '../../src/replication/replica/postgres/batching/batcher.ts';
import { alone } from '../../src/replication/replica/postgres/batching/call-kind.ts';

const kind = alone({ name: 'ask', statement: { name: '', text: '' }, values: [], reply: () => 0 });

/** Returns batchers that share a manual clock. The first flush of each takes `flushMs`, and starts to connect. */
function gatewayWith(names: string, flushMs: number) {
  const [timers, tasks, flushed] = [[], [], []];
  let nowMs = 0;
  const clock = {
    monotonicMs: () => nowMs,
    after: (_ms, task) => (timers.push(task), () => undefined),
    endOfTick: (task) => tasks.push(task),
  };
  const batcherOf = (name) => {
    const prepare = () => {
      flushed.push(name);
      nowMs += flushMs;
      return new Promise(() => undefined);
    };
    const limits = { connections: 1, maxBatchSize: 8, maxQueueSize: 8 };
    return new Batcher({ clock, prepare, connect: { lane: 'read' }, ...limits });
  };
  const batchers = new Map([...names].map((name) => [name, batcherOf(name)]));
  return {
    call(called: string) {
      for (const name of called) void batchers.get(name).call(kind, undefined, Infinity);
    },
    /** Runs a tick in which every watchdog is due, and returns the batchers that it flushed. */
    tick() {
      for (const task of timers.splice(0)) task();
      for (const task of tasks.splice(0)) task();
      return flushed.splice(0).join('');
    },
  };
}

test.each([
  [1, ['abcdefg']],
  [4, ['abc', 'def', 'g']],
  [500, [...'abcdefg']],
])('flushes of %d ms leave in the ticks %j', (flushMs, ticks) => {
  const { call, tick } = gatewayWith('abcdefg', flushMs);
  call('abcdefg');
  expect([...ticks.map(tick), tick()]).toEqual([...ticks, '']);
});

test('batchers that missed a tick go before those that were called since', () => {
  const { call, tick } = gatewayWith('abcdefg', 4);
  call('cdefg');
  expect(tick()).toBe('cde');
  call('abc');
  expect([tick(), tick()]).toEqual(['fga', 'b']);
});
