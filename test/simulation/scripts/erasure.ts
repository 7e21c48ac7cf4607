/** Orders of events in which an empty row is deleted. docs/internals/repair.md explains the rules. */
import { skipGracePeriod } from '../workloads/erasure.ts';
import { clientOptions } from '../workloads/linearizable.ts';
import { afterHandover, writeInOutage } from './fallbacks.ts';
import { key, outlastSkew } from './paxos.ts';
import type { Script, Stage } from './stage.ts';

async function reapEmptyRows({ world }: Stage): Promise<void> {
  skipGracePeriod(world);
  await world.gateways.at(-1)!.assembled.repair.loop.round();
}

/** The floor must reject what a deleted promise would have rejected. */
export const acceptsAfterErasure: Script = async (stage) => {
  // Two gateways find the key absent, one after the other. All their accepts are slow.
  const rounds = [];
  for (const gateway of ['g1', 'g2']) {
    const accepts = stage.hold({ from: gateway, call: 'swap', key });
    const client = stage.client(gateway, { ...clientOptions, retries: 0, timeoutMs: 20_000 });
    rounds.push({ accepts, swap: client.cas(key, null, stage.world.newValue()) });
    await stage.until(() => accepts.size >= 3);
    await outlastSkew(stage);
  }
  await reapEmptyRows(stage);
  // Only the promise to gateway 2 kept gateway 1 from succeeding too.
  for (const { accepts, swap } of rounds) {
    accepts.release();
    await swap;
  }
};

/** A fallback must keep its empty row while the key has a version that it minted. */
export const outagesAroundErasure: Script = async (stage) => {
  await writeInOutage(stage, 1);
  await afterHandover(stage);
  await stage.world.sleep(5_000);
  await reapEmptyRows(stage);
  await writeInOutage(stage, 2);
};
