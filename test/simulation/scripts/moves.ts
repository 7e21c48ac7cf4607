/**
 * Orders of events that lose a write during a move if a rule is missing. As in docs/internals/topology.md, a key is on
 * the replicas A, B and C, and D replaces C.
 */
import type { ClientOptions } from '../client.ts';
import { clientOptions as linearizable } from '../workloads/linearizable.ts';
import type { Script, Stage } from './stage.ts';

const quorum: ClientOptions = { keyspace: 'orders', read: 'QUORUM', write: 'QUORUM' };
const key = 'k1';

/** Names the replicas, and stops all hints, which would bring a write to those that missed it. */
function cast(stage: Stage, options: ClientOptions) {
  const old = stage.replicasOf(options.keyspace, key);
  const [a, b, c] = old;
  const d = stage.world.servers.find(({ id }) => !old.includes(id))!.id;
  stage.hold({ call: 'putHint' });
  /** Runs a request at a gateway that cannot reach one or more replicas. */
  const without = (to: string | string[], gateway: string, request: (client) => Promise<unknown>) =>
    stage.losing({ from: gateway, to }, async () => {
      // A write does not probe a replica that has just responded.
      await stage.settle();
      await request(stage.client(gateway, options));
      // The request may end while its other messages are on their way.
      await stage.settle();
    });
  return { a, b, c, d, without };
}

/** The fence: a gateway that has missed a move must not write to the old replicas. */
export const writeByOldTopology: Script = async (stage) => {
  const { a, b, c, d, without } = cast(stage, quorum);
  // Gateway 3 hears nothing of the move.
  stage.world.network.block('g3', 'current');
  await stage.moves.replace(c, d);
  await stage.moves.advanceTo(undefined);
  // It takes A and C for a majority. A read of B and D misses what they store.
  await without(b, 'g3', (client) => client.write(key, 1));
  await without(a, 'g1', (client) => client.read(key));
};

/** JOINT: while a key has four replicas, two of them are no quorum. */
export const disjointPairs: Script = async (stage) => {
  const { a, b, c, d, without } = cast(stage, quorum);
  await stage.moves.replace(c, d);
  await stage.moves.advanceTo('JOINT');
  await without([b, d], 'g2', (client) => client.write(key, 1));
  await without([a, c], 'g1', (client) => client.read(key));
};

/** JOINT: the comparison must bring the new replicas what the bulk copy has missed. */
export const writeMissedByCopy: Script = async (stage) => {
  const { a, b, c, d, without } = cast(stage, quorum);
  await stage.moves.replace(c, d);
  // A write in FILL reaches B and C. The mover copies from A.
  await without(a, 'g2', (client) => client.write(key, 1));
  // A and D are now a majority, and C has not handed over its rows yet.
  await stage.moves.advanceTo('NEW');
  await without(b, 'g1', (client) => client.read(key));
};

/** A majority of the new replicas must hold a chosen value before any round runs among them. */
export const choiceBeforeMove: Script = async (stage) => {
  const { a, b, c, d, without } = cast(stage, linearizable);
  // B and C choose 1.
  await without(a, 'g2', (client) => client.write(key, 1));
  await stage.moves.replace(c, d);
  // A and D are now a majority, and C has not handed over its rows yet.
  await stage.moves.advanceTo('NEW');
  await without(b, 'g1', (client) => client.read(key));
};

/** No tombstone may be purged during a move, because a replica on the other side may hold the deleted value. */
export const deletionDuringMove: Script = async (stage) => {
  const options = { keyspace: 'carts', tenant: 't', read: 'ONE', write: 'ONE' } as const;
  const { c, d } = cast(stage, options);
  const client = stage.client('g1', options);
  await client.write(key, 1);
  // The mover copies 1 to D.
  await stage.moves.replace(c, d);
  await stage.moves.advanceTo('JOINT');
  // D misses the deletion, and the tombstones on A, B and C outlive their grace period.
  await stage.losing({ to: d, key }, async () => {
    await client.delete(key);
    await stage.world.sleep(3 * stage.world.options.tombstoneGraceMs);
  });
  // If they are gone, the comparison brings 1 back from D.
  await stage.moves.advanceTo(undefined);
};
