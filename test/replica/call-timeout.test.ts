import { describe, expect, test } from '@jest/globals';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import { Batcher } from '../../src/replication/replica/postgres/batching/batcher.ts';
import { alone } from '../../src/replication/replica/postgres/batching/call-kind.ts';
import {
  queueTimeout,
  responseTimeout,
} from '../../src/replication/replica/postgres/batching/call-timeout.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { ManualClock } from '../support/manual-clock.ts';

const kind = alone({ name: 'read', statement: { name: '', text: '' }, values: [], reply: () => 0 });
const ref = { tenant: 'acme', storageName: 'carts', key: 'a' };

/** Returns the state of a silent replica after ten reads have timed out together. */
async function stateAfter(timeoutsOf, { timeoutMs, stallMs = 0, isFlushed = true }) {
  const clock = new ManualClock();
  const inner = { id: 'replica-1', read: timeoutsOf(clock) };
  const replica = new GuardedReplica(inner, { clock, metrics: createMetrics() });
  const options = { deadlineMs: clock.monotonicMs() + timeoutMs };
  const reads = Promise.allSettled(Array.from({ length: 10 }, () => replica.read(ref, options)));
  if (isFlushed) await new Promise((resolve) => setImmediate(resolve));
  clock.pass(stallMs);
  const outcomes = await clock.settled(reads);
  expect(outcomes.map(({ reason }) => reason.fault)).toEqual(Array(10).fill('TIMEOUT'));
  return replica.state;
}

const timeouts = {
  'in the queue'(clock) {
    const prepare = () => new Promise(() => undefined);
    const limits = { connections: 1, maxBatchSize: 8, maxQueueSize: 100 };
    const batcher = new Batcher({ clock, prepare, connect: { lane: 'read' }, ...limits });
    return (_ref, { deadlineMs }) => batcher.call(kind, undefined, deadlineMs);
  },
  'in flight'(clock) {
    return async (_ref, { deadlineMs }) => {
      const queuedMs = clock.monotonicMs();
      await clock.sleep(deadlineMs - queuedMs);
      throw responseTimeout({ queuedMs, deadlineMs, kind }, clock.monotonicMs());
    };
  },
};

describe.each(Object.entries(timeouts))('calls that time out %s', (_where, timeoutsOf) => {
  test('mark the replica DOWN if it had time to respond', async () => {
    expect(await stateAfter(timeoutsOf, { timeoutMs: 200 })).toBe('DOWN');
  });

  test.each([-100, 1, 99])('leave it UP if they allowed %d ms', async (timeoutMs) => {
    expect(await stateAfter(timeoutsOf, { timeoutMs })).toBe('UP');
  });

  test('leave it UP if the gateway was stalled', async () => {
    expect(await stateAfter(timeoutsOf, { timeoutMs: 200, stallMs: 3_000 })).toBe('UP');
  });
});

test('calls that expire before the gateway tries to send them leave the replica UP', async () => {
  const options = { timeoutMs: 200, stallMs: 250, isFlushed: false };
  expect(await stateAfter(timeouts['in the queue'], options)).toBe('UP');
});

const nowMs = 5_000;
const sentAgo = (ms) => ({ batch: [], sentMs: nowMs - ms });
const opening = { opening: true };

test.each([
  ['every connection is idle', [{}], false],
  ['a slow link has not returned the batch ahead yet', [sentAgo(600), opening], false],
  ['a batch has had no response for a second', [sentAgo(1_000), sentAgo(10)], true],
  ['no connection has opened', [opening], true],
])(
  'whether a call that expires unsent counts against the replica, if %s',
  (_name, slots, counts) => {
    const call = { queuedMs: nowMs - 500, sendByMs: nowMs };
    expect(queueTimeout(call, slots, nowMs).isInconclusive).toBe(!counts);
  },
);
