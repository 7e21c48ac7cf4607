/** Orders of events that break consensus if a rule is missing. docs/internals/consensus.md explains the rules. */
import type { Client } from '../client.ts';
import { clientOptions } from '../workloads/linearizable.ts';
import type { Script, Stage } from './stage.ts';

export const { keyspace } = clientOptions;
export const key = 'k1';

/** A patient client, whose requests outlast the script's delays. */
export const clientOn = (stage: Stage, gateway: string): Client =>
  stage.client(gateway, { ...clientOptions, retries: 0, timeoutMs: 3_000 });

/** Waits until every gateway's next ballot is higher than all earlier ones, whichever clock is ahead. */
export const outlastSkew = ({ world }: Stage): Promise<void> =>
  world.sleep(2 * world.options.skewMaxMs + 100);

/** The key is 1 on the replicas A, B and C. Then gateway 1 writes 2, but its accept reaches only A. */
async function halfAccepted(stage: Stage) {
  const [a, b, c] = stage.replicasOf(keyspace, key);
  await clientOn(stage, 'g4').write(key, 1);
  await stage.settle();
  const accepts = stage.hold({ from: 'g1', to: [b, c], call: 'swap' });
  void clientOn(stage, 'g1').write(key, 2);
  await stage.until(() => accepts.size >= 2);
  await stage.settle();
  // Gateway 1 is cut off from now on, so that it cannot finish its write.
  stage.hold({ from: 'g1' });
  await outlastSkew(stage);
  return { a, b, c };
}

/** Rule A: repair must not give a half-accepted value a majority behind the back of a later round. */
export const repairPastPromise: Script = async (stage) => {
  const { a, b, c } = await halfAccepted(stage);
  // B and C promise gateway 2, which finds 1 and decides to replace it. Its accept is slow.
  stage.hold({ from: 'g2', to: a });
  const accepts = stage.hold({ from: 'g2', call: 'swap' });
  const swap = clientOn(stage, 'g2').cas(key, 1, 3);
  await stage.until(() => accepts.size >= 2);
  // Repair copies 2 from A to B. If B takes it, a read of A and B finds a majority for 2.
  await stage.repair(keyspace, key, { from: a, to: b });
  const prepares = stage.hold({ from: 'g3', call: 'prepare' });
  stage.hold({ from: 'g3', to: c });
  const read = clientOn(stage, 'g3').read(key);
  await stage.until(() => prepares.size > 0, 200);
  // The accept arrives, so 3 has replaced 1.
  accepts.release();
  await swap;
  prepares.release();
  await read;
  await clientOn(stage, 'g4').read(key);
};

/** Rule B: before a proposer reports that its own half-accepted value lost, it must make sure of that. */
export const lostWithoutRetag: Script = async (stage) => {
  const { a, b, c } = await halfAccepted(stage);
  // Gateway 2 finds 2 on A, and replaces it with 3. That accept too reaches only A.
  const prepares = stage.hold({ from: 'g2', to: c, call: 'prepare' });
  const accepts = stage.hold({ from: 'g2', to: [b, c], call: 'swap' });
  const swap = clientOn(stage, 'g2').cas(key, 2, 3);
  await stage.until(() => accepts.size >= 2);
  await stage.settle();
  // Gateway 4 takes the promises of B and C, and gets no further.
  stage.hold({ from: ['g2', 'g4'], to: a });
  const rival = stage.hold({ from: 'g4', call: 'swap' });
  void clientOn(stage, 'g4').write(key, 4);
  await stage.until(() => rival.size >= 2);
  stage.hold({ from: 'g4' });
  // They reject the accept. Gateway 2 tries again, finds 1, and reports that its comparison failed.
  prepares.lose();
  accepts.release();
  await swap;
  // Unless 1 now has a higher ballot than 3, the next round that asks A finds the value that "failed".
  await stage.losing({ from: 'g3', to: c }, () => clientOn(stage, 'g3').cas(key, 3, 5));
};

/** A comparison that fails on a half-accepted value has shown it, so that value must be chosen first. */
export const refusalOnHalfAccepted: Script = async (stage) => {
  const { a, c } = await halfAccepted(stage);
  await stage.losing({ from: 'g2', to: c }, () => clientOn(stage, 'g2').cas(key, 1, 3));
  await stage.losing({ from: 'g3', to: a }, () => clientOn(stage, 'g3').read(key));
};

/** A replica that has lost an accepted value must not vote: with C, it would be a majority that never saw it. */
export const forgottenAccept: Script = async (stage) => {
  const [a, b, c] = stage.replicasOf(keyspace, key);
  const client = clientOn(stage, 'g1');
  await stage.losing({ to: c, key }, async () => {
    await client.insist(() => client.write(key, stage.world.newValue()));
    await stage.settle();
    stage.wipe(a);
    stage.hold({ to: b, key });
  });
  for (const gateway of ['g2', 'g3']) await clientOn(stage, gateway).read(key);
};

/** Gateway 1 writes the key until it is 3. It then holds a promise for its next ballot. */
async function withPiggybackedPromise(stage: Stage): Promise<Client> {
  const client = clientOn(stage, 'g1');
  for (const value of [1, 2, 3]) await client.write(key, value);
  await outlastSkew(stage);
  return client;
}

/** Another proposer's prepare must end a piggybacked promise. */
export const acceptOnEndedPromise: Script = async (stage) => {
  const first = await withPiggybackedPromise(stage);
  // Gateway 2 finds 3, and decides to replace it. Its accept is slow.
  const accepts = stage.hold({ from: 'g2', call: 'swap' });
  const second = clientOn(stage, 'g2').cas(key, 3, 4);
  await stage.until(() => accepts.size >= 3);
  // Gateway 1 replaces 3 too, without a prepare.
  await first.cas(key, 3, 5);
  accepts.release();
  await second;
};

/** The value that came with a promise may be outdated, so it cannot decide that a comparison fails. */
export const refusalOnCachedValue: Script = async (stage) => {
  const first = await withPiggybackedPromise(stage);
  await clientOn(stage, 'g2').write(key, 4);
  await first.cas(key, 4, 5);
};

/** A proposal that loses must leave the ordinary version that it would have replaced. */
export const replacedByLostProposal: Script = async (stage) => {
  const [a, b, c] = stage.replicasOf('mixed', key);
  const options = { ...clientOptions, keyspace: 'mixed', retries: 0 };
  // An acknowledged write at ONE is only on A.
  stage.hold({ from: 'g4', to: [b, c] });
  await stage.client('g4', options).write(key, stage.world.newValue(), 'ONE');
  // Gateway 1 reads it, and proposes to replace it. The accept reaches only A.
  stage.hold({ from: 'g1', to: c });
  const accepts = stage.hold({ from: 'g1', to: b, call: 'swap' });
  void stage.client('g1', options).write(key, stage.world.newValue());
  await stage.until(() => accepts.size > 0);
  await stage.settle();
  stage.hold({ from: 'g1' });
  // B and C choose another value, from a proposer that never saw the first write.
  await outlastSkew(stage);
  await stage.losing({ from: 'g2', to: a }, () =>
    stage.client('g2', options).write(key, stage.world.newValue()),
  );
};
