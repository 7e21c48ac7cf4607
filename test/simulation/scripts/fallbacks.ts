/** Orders of events in which a fallback mints a sloppy write. docs/internals/repair.md explains the rules. */
import type { Script, Stage } from './stage.ts';

const options = { keyspace: 'parcels', read: 'ONE', write: 'ONE', sloppy: true } as const;
const key = 'k1';

/** Writes without a context through gateway 1, while all primaries are down. */
export async function writeInOutage(stage: Stage, value: number): Promise<void> {
  const primaries = stage.replicasOf(options.keyspace, key).map((name) => stage.server(name));
  for (const server of primaries) server.crash();
  await stage.settle();
  await stage.client('g1', options).write(key, value);
  for (const server of primaries) server.recover();
}

export function afterHandover(stage: Stage): Promise<void> {
  return stage.until(
    () => stage.world.servers.every(({ replica }) => replica.storedHints.length === 0),
    30_000,
  );
}

/** A row that was handed over must take a new actor name. */
export const twoOutages: Script = async (stage) => {
  // The fallback mints 1. Hints bring it to the primaries, and its row is emptied.
  await writeInOutage(stage, 1);
  await afterHandover(stage);
  // It mints 2 for a client that has not seen 1. Under the same name, the context of 2 covers 1.
  await writeInOutage(stage, 2);
};

/** Anti-entropy must find a row on a fallback that no hint refers to. */
export const deathBeforeHint: Script = async (stage) => {
  // The fallback mints 1, and the gateway dies before any of its hints is stored.
  stage.hold({ from: 'g1', call: 'putHint' });
  await writeInOutage(stage, 1);
  await stage.world.replaceGateway(0);
};
