import { expect, test } from '@jest/globals';
import { Readmission } from '../../src/replication/repair/identity/readmission.ts';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { ManualClock } from '../support/manual-clock.ts';

const within = (clock: ManualClock) => ({ deadlineMs: clock.monotonicMs() + 1_000 });

/** Creates three members, of which the listed ones are REPAIRING. */
async function opened(repairing: readonly string[]) {
  const clock = new ManualClock();
  const replicas = ['replica-1', 'replica-2', 'replica-3'].map((id) => {
    const inner = new MemoryReplica({ id, incarnation: `first of ${id}`, clock });
    return new GuardedReplica(inner, { clock, metrics: createMetrics() });
  });
  for (const replica of replicas.filter(({ id }) => repairing.includes(id))) {
    const {
      incarnation,
      cluster = '',
      location,
    } = await replica.identityStore.readIdentity(within(clock));
    await replica.identityStore.changeStatus(
      {
        from: { incarnation, status: 'admitted' },
        to: 'repairing',
        incarnation: `second of ${replica.id}`,
        ...{ cluster, name: replica.id, location, cause: 'copy', heartbeat: 0, promiseFloor: 0 },
      },
      within(clock),
    );
    replica.setStatus(await replica.identityStore.readIdentity(within(clock)));
  }
  const leases = async (owner: string) =>
    replicas[1]!.identityStore.lease({ owner, forMs: 1 }, within(clock));
  const open = (work: () => Promise<unknown>) =>
    new Readmission({
      ...{ clock, log: silentLog, replicas, owner: 'us', isMember: () => true },
      installCatalogs: async () => undefined,
      rebuild: async () => {
        await work();
        return true;
      },
      rebuildFromReachable: async () => {
        await work();
        return new Map();
      },
      onAdmitted: (replica, found) => replica.setStatus(found),
      settings: { settleMs: 0 },
    });
  return { clock, replicas, open, leases };
}

test('the lease is renewed during the repair and released afterwards', async () => {
  // Guard: `Lease.renewWhile`. Without it, another gateway would start the same work after a minute.
  const { clock, replicas, open, leases } = await opened(['replica-2']);
  const taken: boolean[] = [];
  const admission = open(async () => {
    for (let minute = 0; minute < 5; minute += 1) {
      await clock.sleep(60_000);
      taken.push(await leases('another'));
    }
  });
  await clock.settled(admission.pass(), 600_000);
  expect(taken).toEqual([false, false, false, false, false]);
  expect(replicas.map(({ state }) => state)).toEqual(['UP', 'UP', 'UP']);
  expect(await leases('another')).toBe(true);
});

test('a replica that loses data during the comparison cannot vouch for another', async () => {
  // Guard: the other replicas' identities are read again. Otherwise data held only by these two would be lost silently.
  const { clock, replicas, open } = await opened(['replica-2']);
  const [, , third] = replicas;
  const admission = open(async () => {
    const {
      incarnation,
      cluster = '',
      location,
    } = await third!.identityStore.readIdentity(within(clock));
    const lost = { from: { incarnation, status: 'admitted' }, to: 'repairing' } as const;
    const member = { cluster, name: third!.id, location, cause: 'copy', heartbeat: 0 } as const;
    await third!.identityStore.changeStatus(
      { ...lost, ...member, incarnation: 'another', promiseFloor: 0 },
      within(clock),
    );
  });
  await clock.settled(admission.pass());
  expect(replicas[1]!.state).toBe('REPAIRING');
});

test('a replica that restarts during its repair is compared again, because it may be a copy', async () => {
  const { clock, replicas, open } = await opened(['replica-2']);
  const admission = open(async () => (replicas[1].identityStore.boot = 2));
  await clock.settled(admission.pass());
  expect(replicas[1].identityStore.latest.status).toBe('repairing');
  await clock.settled(admission.pass());
  expect(replicas[1].state).toBe('UP');
});

test('two replicas that lost data stay REPAIRING until the loss is accepted for one', async () => {
  const { clock, replicas, open } = await opened(['replica-2', 'replica-3']);
  const admission = open(async () => undefined);
  const states = () => replicas.map(({ state }) => state);
  await clock.settled(admission.pass());
  expect(states()).toEqual(['UP', 'REPAIRING', 'REPAIRING']);
  await clock.settled(admission.acceptLoss('replica-2'));
  expect(states()).toEqual(['UP', 'UP', 'REPAIRING']);
  await clock.settled(admission.pass());
  expect(states()).toEqual(['UP', 'UP', 'UP']);
});

test('acceptLoss is rejected for a voting replica, or if all others can vouch', async () => {
  const { clock, open } = await opened(['replica-2']);
  const admission = open(async () => undefined);
  const refusals = ['replica-1', 'replica-2'].map((id) =>
    clock.settled(admission.acceptLoss(id).catch((error: unknown) => String(error))),
  );
  expect(await Promise.all(refusals)).toEqual([
    expect.stringContaining('is not REPAIRING'),
    expect.stringContaining('no data loss to accept'),
  ]);
});
