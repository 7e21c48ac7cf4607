import { expect, test } from '@jest/globals';
import {
  holdsKeys,
  shouldSendBatch,
  type QueuedCalls,
} from '../../src/replication/replica/postgres/batching/in-flight.ts';

const queued = (calls: number): QueuedCalls => ({ calls, maxBatchSize: 256, isBatchable: true });

test('a batch is sent once it is as large as all batches in flight', () => {
  const inFlight = [
    { calls: 1, sentMs: 95 },
    { calls: 2, sentMs: 99 },
  ];
  expect(shouldSendBatch([], queued(1), 100)).toBe(true);
  expect(shouldSendBatch(inFlight, queued(2), 100)).toBe(false);
  expect(shouldSendBatch(inFlight, queued(3), 100)).toBe(true);
});

test('a batch does not wait if those in flight are late or it is full', () => {
  const inFlight = [{ calls: 200, sentMs: 90 }];
  expect(shouldSendBatch(inFlight, queued(1), 100)).toBe(false);
  expect(shouldSendBatch(inFlight, queued(1), 110)).toBe(true);
  expect(shouldSendBatch([{ calls: 256, sentMs: 100 }], queued(256), 100)).toBe(true);
});

test('an unbatched call never waits', () => {
  const alone: QueuedCalls = { ...queued(1), isBatchable: false };
  expect(shouldSendBatch([{ calls: 5, sentMs: 99 }], alone, 100)).toBe(true);
});

test('a batch holds its keys for at most 500 ms', () => {
  expect(holdsKeys({ sentMs: 0 }, 499)).toBe(true);
  expect(holdsKeys({ sentMs: 0 }, 500)).toBe(false);
});
