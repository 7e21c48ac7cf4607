import { expect, test } from '@jest/globals';
import { retryOnStaleTopology } from '../../src/replication/coordinator/topology-retry.ts';
import { StoreError } from '../../src/base/errors.ts';
import { StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

test('a request does not wait for a new topology beyond its deadline', async () => {
  const clock = new ManualClock();
  const refused = Object.assign(new StoreError('READ_TIMEOUT', 'refused'), {
    cause: new StaleTopologyError(2),
  });
  const placed = { epoch: 1, relocate: () => new Promise(() => undefined) };
  const plan = { deadlineMs: clock.monotonicMs() + 800 };
  const work = retryOnStaleTopology(clock, { placed, plan }, () => Promise.reject(refused));
  await expect(clock.settled(work)).rejects.toBe(refused);
  expect(clock.monotonicMs()).toBe(plan.deadlineMs);
});

test('a write that may be on the old replicas stays uncertain if the new ones reject it', async () => {
  const clock = new ManualClock();
  const failures = {
    1: Object.assign(new StoreError('WRITE_UNCERTAIN', 'half'), {
      cause: new StaleTopologyError(2),
    }),
    2: new StoreError('QUORUM_UNAVAILABLE', 'nothing'),
  };
  const placed = { epoch: 1, relocate: async () => ({ epoch: 2 }) };
  const plan = { deadlineMs: clock.monotonicMs() + 800 };
  const work = retryOnStaleTopology(clock, { placed, plan }, ({ epoch }) =>
    Promise.reject(failures[epoch]),
  );
  await expect(clock.settled(work)).rejects.toBe(failures[1]);
});
