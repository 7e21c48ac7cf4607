/** Orders of events in which a feed misses a change if a rule is missing. See docs/internals/change-feed.md. */
import { clientOptions, followNextKey } from '../workloads/changes.ts';
import type { Script } from './stage.ts';

/** Longer than a feed waits between two reads of a log. */
const pollMs = 300;

/** A transaction that commits after a later one must still be read. */
export const commitOutOfOrder: Script = async (stage) => {
  const { world } = stage;
  const writer = stage.client('g2', clientOptions);
  const key = await followNextKey(world, 'QUORUM');
  // Consensus sends a write to all replicas at once. Its transaction stays open on each.
  const accepts = stage.hold({ from: 'g2', call: 'swap', key });
  const writing = writer.write(key, world.newValue(), 'LINEARIZABLE');
  await stage.until(() => accepts.size > 0);
  const commits = world.servers.map((server) => server.keepOpen(key));
  accepts.release();
  await stage.settle();
  // A later transaction commits, and the feed reads the logs.
  await stage.client('g3', clientOptions).write('later', world.newValue(), 'ALL');
  await world.sleep(pollMs);
  for (const commit of commits) commit();
  await writing;
};

/** A gateway that already reads a log for one key must add the key of its next subscriber. */
export const secondSubscriber: Script = async (stage) => {
  const writer = stage.client('g2', clientOptions);
  for (let subscribers = 0; subscribers < 2; subscribers += 1) {
    const key = await followNextKey(stage.world, 'QUORUM');
    await writer.write(key, stage.world.newValue());
    await stage.world.sleep(pollMs);
  }
};
