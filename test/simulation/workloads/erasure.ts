import type { KeyspaceSettings } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { checkLinearizable } from '../checkers/linearizable.ts';
import { Client } from '../client.ts';
import type { Scenario, Violations } from '../scenario.ts';
import type { Gateway } from '../world/gateway.ts';
import type { World } from '../world/world.ts';
import { clientOptions, contend, linearizable } from './linearizable.ts';

const keys = ['k1', 'k2', 'k3'];
const bursts = 4;
/** Longer than any message or repair is in flight, as the grace period must be. */
const drainMs = 2_000;

/** Advances all wall clocks past the grace period. Deadlines and cached promises do not notice. */
export function skipGracePeriod({ schedule, options }: World): void {
  schedule.skippedMs += options.tombstoneGraceMs + 60_000;
}

/** Purges the keys between bursts of contention, and deletes their empty rows during the next burst. */
function withErasure(name: string, settings: Partial<KeyspaceSettings>): Scenario {
  return {
    ...linearizable,
    name,
    guarantee: `${settings.replication ?? 'LINEARIZABLE'}, while purged keys lose their rows`,
    checker: 'as LINEARIZABLE; afterwards no replica has a row of a deleted key, or an empty one',
    setting: {
      ...linearizable.setting,
      weather: { loss: 0.02, tail: 0.2, nearMs: 15, farMs: 350, duplicate: 0.05 },
    },
    faults: { ...linearizable.faults!, everyMs: 1_500 },
    repairEveryMs: 40,
    repairLoops: 2,
    setup: async (world) =>
      void (await world.createKeyspace('t', clientOptions.keyspace, settings)),
    async clients(world) {
      const random = world.randomFor('bursts');
      for (let burst = 0; burst < bursts; burst += 1) {
        void onTwoGateways(world, (gateway) => reapEmptyRows(world, gateway));
        // The first requests meet rows before, during and after their deletion.
        await world.sleep(random.next() * 1_500);
        await Promise.all([0, 1, 2, 3].map(() => contend(world, 80, { count: 4, keys })));
        await purgeInCalm(world);
      }
    },
    async afterwards(world) {
      await deleteKeys(world, keys);
      for (let round = 0; round < 8 && leftRows(world).length > 0; round += 1) {
        await world.sleep(drainMs);
        skipGracePeriod(world);
        await world.gateways[0]!.assembled.repair.loop.round();
      }
    },
    check: (world) => [...checkLinearizable(world.history.operations), ...leftRows(world)],
  };
}

export const erasure = withErasure('erasure', {
  minimumWriteLevel: 'LINEARIZABLE',
  defaultWriteLevel: 'LINEARIZABLE',
});
export const erasureLeader = withErasure('erasure-leader', { replication: 'LEADER' });

/** Leaves old empty rows of all keys but the last, which lives on with promises that the floor may pass. */
async function purgeInCalm(world: World): Promise<void> {
  world.stopFaults();
  await deleteKeys(world, keys.slice(0, -1));
  await world.sleep(drainMs);
  skipGracePeriod(world);
  for (let attempt = 0; attempt < 3; attempt += 1) {
    void onTwoGateways(world, ({ assembled: { repair } }) =>
      repair.reaper.reap(repair.viewOf(world.keyspaces.at(-1)!)),
    );
    await world.sleep(drainMs / 2);
  }
  await world.sleep(drainMs);
  skipGracePeriod(world);
  world.startFaults();
}

/** Any gateway may do this work, also several at once, and faults often interrupt it. */
function onTwoGateways(world: World, work: (gateway: Gateway) => Promise<unknown>) {
  return Promise.allSettled(world.gateways.slice(0, 2).map(work));
}

/** Skips the pass before it, which seldom succeeds during faults. No row is misplaced here. */
function reapEmptyRows(world: World, { assembled: { repair, cluster } }: Gateway) {
  const keyspace = repair.viewOf(world.keyspaces.at(-1)!);
  const proceed = async () => true;
  return Promise.allSettled(
    cluster.members.map((holder) => repair.emptyRows.reap({ keyspace, holder, proceed })),
  );
}

async function deleteKeys(world: World, some: readonly string[]): Promise<void> {
  const client = new Client(world, clientOptions);
  for (const key of some)
    for (let attempt = 0; attempt < 5; attempt += 1)
      if ((await client.delete(key))?.status === 'ok') break;
}

/** A replica that has left the cluster keeps its rows, because no gateway manages it. */
function leftRows({ servers, gateways }: World): Violations {
  const members = gateways[0]!.assembled.cluster.members.map(({ id }) => id);
  return servers
    .filter(({ id }) => members.includes(id))
    .flatMap(({ id, replica }) =>
      [...replica.snapshot()]
        .filter(([name, { digest }]) => digest === 0n || name.startsWith('t\0'))
        .map(([name]) => `${id} still has a row of ${name.replaceAll('\0', '/')}`),
    );
}
