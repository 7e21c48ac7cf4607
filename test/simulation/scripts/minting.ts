/** Orders of events that give two versions one dot, or one write two versions. See docs/internals/data-model.md. */
import type { Script, Stage } from './stage.ts';

const [keyspace, key] = ['carts', 'k1'];

const clientOn = (stage: Stage, gateway: string) =>
  stage.client(gateway, { keyspace, tenant: 't', read: 'ONE', write: 'ONE' });

/** A gateway that has given up on a mint relies on its deadline: the replica must not run it later. */
export const lateMint: Script = async (stage) => {
  const [a] = stage.replicasOf(keyspace, key);
  const mint = stage.hold({ from: 'g1', to: a, call: 'swap' });
  // After the deadline, the gateway sees that A lacks the write, and mints it on B. The client then replaces it.
  const client = clientOn(stage, 'g1');
  await client.write(key, 1);
  await client.write(key, 2);
  mint.release();
  await stage.settle();
};

/** A mint that was meant for a replica's lost disk must not run on the new one, whose row is as empty as it expects. */
export const mintOnNewDisk: Script = async (stage) => {
  const [a] = stage.replicasOf(keyspace, key);
  const mint = stage.hold({ from: 'g1', to: a, call: 'swap' });
  const writing = clientOn(stage, 'g1').write(key, 1);
  await stage.until(() => mint.size > 0);
  // Another write takes the first dot of A, and reaches all replicas.
  await clientOn(stage, 'g2').write(key, 2, 'ALL');
  stage.wipe(a, { behindProxy: true });
  mint.release();
  await writing;
};
