/** Orders of events in which a read is stale if a quorum ignores regions. See docs/operate/regions.md. */
import type { LevelName } from '../../../src/data/metadata/levels.ts';
import { Client } from '../client.ts';
import { bulk, index, keysOf } from '../workloads/regions/clients.ts';
import type { Script, Stage } from './stage.ts';

/** Returns a key, its replicas in a region that has three of them, a gateway there, and one elsewhere. */
function cast(stage: Stage) {
  const { keyspaces, gateways, network } = stage.world;
  const keyspace = keyspaces.some(({ name }) => name === 'merge') ? 'merge' : 'siblings';
  const [key] = keysOf[keyspace];
  const byRegion = Map.groupBy(stage.replicasOf(keyspace, key), (name) => network.regionOf(name));
  const [home, local] = [...byRegion].find(([, replicas]) => replicas.length === 3)!;
  return {
    key,
    local,
    here: gateways.find(({ region }) => region === home)!.name,
    there: gateways.find(({ region }) => region !== home)!.name,
    options: { keyspace, index, read: 'LOCAL_QUORUM', write: 'LOCAL_QUORUM' } as const,
  };
}

/** A write that reaches only one replica of a region must not be acknowledged, because a local read can miss it. */
function writeOnOneReplica(level: LevelName): Script {
  return async (stage) => {
    const { key, local, here, options } = cast(stage);
    const [, b, c] = local;
    // The write reaches A and the other regions.
    stage.hold({ to: [b, c], call: 'swap', key });
    await stage.client(here, options).write(key, stage.world.newValue(), level);
    // Only B and C respond to the read.
    const others = stage.world.servers.map(({ id }) => id).filter((id) => id !== b && id !== c);
    stage.hold({ to: others, key });
    await stage.client(here, options).get(key);
  };
}

export const localWriteOnOneReplica = writeOnOneReplica('LOCAL_QUORUM');
export const globalWriteOnOneReplica = writeOnOneReplica('EACH_QUORUM');

/** What does not fit in a token is on a majority of the region that read it, and maybe nowhere else. */
export const sessionChangesRegion: Script = async (stage) => {
  const { key, local, here, there, options } = cast(stage);
  const writer = stage.client(here, options);
  const gateways = [here];
  const reader = new Client(stage.world, { ...options, read: 'SESSION', session: true, gateways });
  await Promise.all(bulk.map((name) => writer.write(name, stage.world.newValue(), 'ALL')));
  // A write stays in its region, where the session sees it among many keys.
  const far = stage.replicasOf(options.keyspace, key).filter((name) => !local.includes(name));
  stage.hold({ to: far, call: 'swap', key });
  await writer.write(key, stage.world.newValue());
  await reader.readAmong(key, bulk);
  // The session continues in another region.
  gateways[0] = there;
  await reader.get(key);
};
