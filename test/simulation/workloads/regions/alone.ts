import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { Client } from '../../client.ts';
import type { Operation } from '../../history.ts';
import type { World } from '../../world/world.ts';
import { index, type Space } from './clients.ts';

const localLevels: readonly LevelName[] = ['ONE', 'READ_YOUR_WRITES', 'SESSION', 'LOCAL_QUORUM'];

/** The key that a region's client writes during the partition. */
export const aloneKey = (space: Space, region: string): string => `alone/${space}/${region}`;

/**
 * Cuts every region off from the others, on an otherwise healthy cluster, and returns the requests that clients made at
 * local levels. The first requests run before any gateway has noticed the partition.
 */
export async function serveAlone(world: World, space: Space): Promise<readonly Operation[]> {
  const keyspace = world.keyspaces.find(({ name }) => name === space)!;
  const regions = world.place(keyspace, 'any').regions!.each.flatMap(({ region }) => region ?? []);
  const heal = regions.map((region) => world.network.cutRegion(region, 'both'));
  world.note('all regions are cut off');
  const operations = await Promise.all(regions.map((region) => work(world, space, region)));
  for (const undo of heal) undo();
  return operations.flat();
}

async function work(world: World, keyspace: Space, region: string): Promise<Operation[]> {
  const gateways = world.gateways.filter((item) => item.region === region).map(({ name }) => name);
  const key = aloneKey(keyspace, region);
  const local = {
    keyspace,
    gateways,
    read: 'LOCAL_QUORUM',
    write: 'LOCAL_QUORUM',
    pages: true,
  } as const;
  // The session scans only its own key. After reading a version by another region's partial session, it needs that region.
  const client = new Client(world, {
    ...{ ...local, prefix: key, session: true, retries: 1 },
    isSoleWriter: keyspace === 'lww',
  });
  const visitor = new Client(world, { ...local, index });
  // On some seeds, the partition outlasts every cache of system records.
  const pauseMs = world.options.seed % 25 === 0 ? 25_000 : 1_000;
  const operations: (Operation | undefined)[] = [];
  for (let round = 0; round < 4; round += 1) {
    if (round > 0) await world.sleep(pauseMs);
    operations.push(await client.write(key, world.newValue(), client.pick(localLevels)));
    operations.push(await client.read(key, client.pick(localLevels.slice(1))));
    operations.push(await visitor.read(key, visitor.pick(['ONE', 'LOCAL_QUORUM'])));
  }
  return operations.filter((operation) => operation !== undefined);
}
