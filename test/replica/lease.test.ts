import { expect, test } from '@jest/globals';
import { jobLease } from '../../src/replication/replica/lease.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

const leaseMs = 3_000;

function setUp() {
  const clock = new ManualClock();
  const replicas = ['a', 'b'].map((id) => new MemoryReplica({ id, incarnation: id, clock }));
  const leaseOf = (owner: string) =>
    jobLease('job', { clock, owner, leaseMs, replicas: () => replicas });
  const disconnect = (index: number): void => {
    replicas[index]!.claimRepair = () => Promise.reject(new Error('unreachable'));
  };
  return { clock, replicas, disconnect, first: leaseOf('first'), second: leaseOf('second') };
}

test('only one gateway holds the lease until it expires', async () => {
  const { clock, first, second } = setUp();
  await first.acquire();
  await clock.advance(leaseMs - 1);
  await second.acquire();
  expect([first.isHeld, second.isHeld]).toEqual([true, false]);
  await clock.advance(2);
  await second.acquire();
  await first.acquire();
  expect([first.isHeld, second.isHeld]).toEqual([false, true]);
});

test('the first replica that responds stores the lease', async () => {
  const { replicas, disconnect, first, second } = setUp();
  disconnect(0);
  expect((await first.acquire())?.replica).toBe(replicas[1]);
  expect(await second.acquire()).toBeUndefined();
  disconnect(1);
  await expect(first.acquire()).rejects.toThrow('unreachable');
  expect(first.isHeld).toBe(false);
  expect(await first.tryAcquire()).toBeUndefined();
});

test('a renewal that is in flight does not outlive a release', async () => {
  const { first } = setUp();
  await first.acquire();
  await Promise.all([first.acquire(), first.release()]);
  expect(first.isHeld).toBe(false);
});

test('the lease is renewed while work runs, and not afterwards', async () => {
  const { clock, first, second } = setUp();
  await first.acquire();
  await clock.settled(first.renewWhile(() => clock.sleep(5 * leaseMs)));
  expect(await second.acquire()).toBeUndefined();
  await clock.advance(leaseMs + 1);
  expect(await second.acquire()).toBeDefined();
});

test('release frees the lease even while work is still running', async () => {
  const { clock, first, second } = setUp();
  await first.acquire();
  void first.renewWhile(() => new Promise(() => undefined));
  await first.release();
  await clock.advance(leaseMs / 2);
  expect(await second.acquire()).toBeDefined();
});

test("revoke ends only the named owner's lease, and that owner notices", async () => {
  const { clock, first, second } = setUp();
  await first.acquire();
  void first.renewWhile(() => new Promise(() => undefined));
  await second.revoke('third');
  expect(await second.acquire()).toBeUndefined();
  await second.revoke('first');
  expect(await second.acquire()).toBeDefined();
  await clock.advance(leaseMs / 2);
  expect(first.isHeld).toBe(false);
});

test('a job lease uses the row that earlier versions claim', async () => {
  const { replicas, first } = setUp();
  const row = { tenant: '$system', storageName: 'job', partitions: 1, everyMs: 0 };
  await replicas[0]!.claimRepair({ ...row, owner: 'old', leaseMs }, { deadlineMs: Infinity });
  expect(await first.acquire()).toBeUndefined();
});
