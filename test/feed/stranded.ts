import { AntiEntropy } from '../simulation/world/anti-entropy.ts';
import { caller } from './simulated.ts';

/**
 * Writes at ONE through the second gateway, so that only one replica gets the value. The first gateway cannot read
 * keys from that replica until `reveal`. The other functions bring the write to one more replica.
 */
export async function strand(world, { keyspace, key, value }) {
  const [here, there] = world.gateways;
  const found = await there.assembled.directory.reload('t', keyspace);
  const [holder, second, ...rest] = world.servers;
  for (const { id } of [second, ...rest]) world.network.cut(there.name, id);
  await world.sleep(10_000);
  const put = { keyspace, key, value: JSON.stringify(value), overwrite: true };
  await there.store.put(caller, put, { level: 'ONE' });
  await world.sleep(600);
  world.network.cut(here.name, holder.id);
  return {
    reveal: () => world.network.reconnect(here.name, holder.id),
    hint: () => world.network.reconnect(there.name, second.id),
    'read repair': async () => {
      world.network.reconnect(there.name, second.id);
      await world.sleep(10_000);
      await there.store.get(caller, { keyspace, key }, { level: 'QUORUM' });
    },
    'anti-entropy': () =>
      new AntiEntropy(world).copy(found, key, { from: holder.id, to: second.id }),
    arrived: new Promise((resolve) =>
      second.onLogged((refs) => refs.some((ref) => ref.key === key) && resolve()),
    ),
  };
}
