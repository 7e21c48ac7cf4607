import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { changes } from './changes.ts';

const caller = { tenant: 't' };
const keyspace = 'board';
/** Longer than a feed waits before it reports the new keyspace, so that the writes come after the gap. */
const reportedMs = 7_000;

/** Tests the change feed while its keyspace is dropped and recreated. */
export const changesReplaced: Scenario = {
  ...changes,
  name: 'changes-replaced',
  guarantee: 'changes, in a keyspace that is dropped and created again',
  checker: 'as changes',
  faults: { crash: 1, isolate: 1, everyMs: 1_500, lastMs: 300 },
  repairEveryMs: 300,
  async clients(world) {
    await changes.clients(world);
    const created = await replace(world);
    const at = world.keyspaces.findIndex(({ tenant }) => tenant === caller.tenant);
    world.keyspaces[at] = created;
    world.note('the keyspace is dropped and created again');
    await world.sleep(reportedMs);
    const client = new Client(world, { keyspace, ...caller, read: 'QUORUM', write: 'QUORUM' });
    for (let done = 0; done < 12; done += 1) {
      await client.think(60);
      await client.write(client.pick(['k1', 'k2', 'k3']), world.newValue());
    }
  },
};

/** Retries through faults until every gateway knows the second generation. */
async function replace(world: World): Promise<Keyspace> {
  const stores = world.gateways.map(({ assembled }) => assembled.store);
  const store = stores[0]!;
  while ((await store.dropKeyspace(caller, keyspace).catch(() => undefined)) === undefined)
    await world.sleep(50);
  for (; ; await world.sleep(200)) {
    await store.createKeyspace(caller, keyspace, {}).catch(() => undefined);
    const known = await Promise.all(
      stores.map((item) => item.keyspace(caller, keyspace).catch(() => undefined)),
    );
    if (known.every((item) => item?.storageName === `${keyspace}@2`)) return known[0]!;
  }
}
