/** Orders of events that break consensus if a rule is missing. docs/internals/consensus.md explains the rules. */
import { clientOptions } from '../workloads/linearizable.ts';
import type { Script, Stage } from './stage.ts';

const { keyspace } = clientOptions;
const key = 'k1';

/** The key is 1 on the replicas A, B and C. Then gateway 1 writes 2, but its accept reaches only A. */
async function halfAccepted(stage: Stage) {
  const [a, b, c] = stage.replicasOf(keyspace, key);
  const clientOf = (gateway: string) =>
    stage.client(gateway, { ...clientOptions, retries: 0, timeoutMs: 3_000 });
  await clientOf('g4').write(key, 1);
  await stage.settle();
  const accepts = stage.hold({ from: 'g1', to: [b, c], call: 'swap' });
  void clientOf('g1').write(key, 2);
  await stage.until(() => accepts.size >= 2);
  await stage.settle();
  // Gateway 1 is cut off from now on, so that it cannot finish its write.
  stage.hold({ from: 'g1' });
  // The next proposer need not wait for the grace period of gateway 1.
  await stage.world.sleep(500);
  return { a, b, c, clientOf };
}

/** Rule A: repair must not give a half-accepted value a majority behind the back of a later round. */
export const repairPastPromise: Script = async (stage) => {
  const { a, b, c, clientOf } = await halfAccepted(stage);
  // B and C promise gateway 2, which finds 1 and decides to replace it. Its accept is slow.
  stage.hold({ from: 'g2', to: a });
  const accepts = stage.hold({ from: 'g2', call: 'swap' });
  const swap = clientOf('g2').cas(key, 1, 3);
  await stage.until(() => accepts.size >= 2);
  // Repair copies 2 from A to B. If B takes it, a read of A and B finds a majority for 2.
  await stage.repair(keyspace, key, { from: a, to: b });
  const prepares = stage.hold({ from: 'g3', call: 'prepare' });
  stage.hold({ from: 'g3', to: c });
  const read = clientOf('g3').read(key);
  await stage.until(() => prepares.size > 0, 200);
  // The accept arrives, so 3 has replaced 1.
  accepts.release();
  await swap;
  prepares.release();
  await read;
  await clientOf('g4').read(key);
};

/** Rule B: before a proposer reports that its own half-accepted value lost, it must make sure of that. */
export const lostWithoutRetag: Script = async (stage) => {
  const { a, b, c, clientOf } = await halfAccepted(stage);
  // Gateway 2 finds 2 on A, and replaces it with 3. That accept too reaches only A.
  const prepares = stage.hold({ from: 'g2', to: c, call: 'prepare' });
  const accepts = stage.hold({ from: 'g2', to: [b, c], call: 'swap' });
  const swap = clientOf('g2').cas(key, 2, 3);
  await stage.until(() => accepts.size >= 2);
  await stage.settle();
  // Gateway 4 takes the promises of B and C, and gets no further.
  stage.hold({ from: ['g2', 'g4'], to: a });
  const rival = stage.hold({ from: 'g4', call: 'swap' });
  void clientOf('g4').write(key, 4);
  await stage.until(() => rival.size >= 2);
  stage.hold({ from: 'g4' });
  // They reject the accept. Gateway 2 tries again, finds 1, and reports that its comparison failed.
  prepares.lose();
  accepts.release();
  await swap;
  // Unless 1 now has a higher ballot than 3, the next round that asks A finds the value that "failed".
  await stage.losing({ from: 'g3', to: c }, () => clientOf('g3').cas(key, 3, 5));
};
