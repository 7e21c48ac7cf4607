import { expect, test } from '@jest/globals';
import { emptyCell, seenNothing, write, type Cell } from '../../src/replication/causality/cell.ts';
import { keepSiblings } from '../../src/replication/causality/convergence.ts';
import { settlementId } from '../../src/replication/causality/outcomes.ts';
import { TombstoneReaper } from '../../src/replication/repair/anti-entropy/tombstone-reaper.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { simulated } from '../feed/simulated.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

const deleted = write(emptyCell, seenNothing, {
  dot: { actor: 'a', counter: 1 },
  writeId: 'w',
  writtenAtUs: 1,
  value: null,
});
const fence = { stage: 'fenced', verdict: 'NEVER' } as const;
const fenced: Cell = {
  ...deleted,
  outcomes: new Map([
    [settlementId('v'), { fingerprint: '', applied: false, atUs: 1, settlement: fence }],
  ]),
};

/** Stores `cell` on three replicas and returns the number of purged keys. */
async function reap(cell: Cell): Promise<number> {
  const clock = new ManualClock();
  const replicas = ['r1', 'r2', 'r3'].map((id) => new FaultyReplica({ id, clock }));
  const ref = { tenant: 't', storageName: 'k', key: 'key' };
  const options = { deadlineMs: clock.monotonicMs() + 1_000 };
  for (const replica of replicas) await replica.swap(ref, { expected: 0n, next: cell }, options);
  const reaper = new TombstoneReaper({
    clock,
    metrics: createMetrics(),
    graceMs: 1_000,
    hasHint: () => Promise.resolve(false),
    isHealthy: () => true,
  });
  const { collected } = await reaper.reap({
    tenant: 't',
    name: 'k',
    storageName: 'k',
    convergence: keepSiblings,
    partitioner: 'MODULO_HASH',
    splitKeys: [],
    epoch: 1,
    partitions: 1,
    primariesOf: () => replicas,
    partitionOf: () => 0,
  });
  return collected;
}

// Guard: `#canPurge` checks for fences. Otherwise a write resolved as NEVER could reappear.
test('a key with a fenced write is never purged', async () => {
  expect(await reap(deleted)).toBe(1);
  expect(await reap(fenced)).toBe(0);
});

test('a value that consensus deleted does not return from a replica that missed the purge', () =>
  simulated(async (world) => {
    const keyspace = await world.createKeyspace('t', 'k', {});
    const { store, repair } = world.gateways[0].assembled;
    const [caller, ref] = [{ tenant: 't' }, { keyspace: 'k', key: 'key' }];
    await store.put(caller, { ...ref, value: '"old"' }, { level: 'ALL' });
    await store.delete(caller, ref, { level: 'LINEARIZABLE' });
    await world.sleep(1_000);
    world.schedule.skippedMs += 2 * 86_400_000;
    const [{ id, replica }] = world.servers;
    replica.collect = () => Promise.resolve(false);
    for (let pass = 0; pass < 2; pass += 1) await repair.reaper.reap(repair.viewOf(keyspace));
    const isHeld = world.servers.map(
      (server) => server.replica.snapshot().get('t\0k\0key')?.digest,
    );
    expect(isHeld.map(Boolean)).toEqual([true, false, false]);
    world.network.cut(world.gateways[0].name, id);
    await store.put(caller, { ...ref, value: '"new"' }, { level: 'LINEARIZABLE' });
    world.network.heal();
    await world.sleep(5_000);
    const { entry } = await store.get(caller, ref, { level: 'ALL' });
    expect(entry.live.map(({ value }) => value)).toEqual(['"new"']);
  }));
