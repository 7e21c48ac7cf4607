/** Orders of events in which a query misses a key if a rule is missing. See docs/internals/indexes.md. */
import { IndexClient } from '../workloads/indexes/client.ts';
import { runCount } from '../workloads/indexes/counts.ts';
import { byTeam } from '../workloads/indexes/data.ts';
import { runs } from '../workloads/indexes/indexes.ts';
import { PinnedDriver } from '../workloads/validated-reads/drivers.ts';
import type { Script, Stage } from './stage.ts';

/** Returns a keyspace with indexes, and a driver that uses only gateway 1. */
function cast({ world }: Stage) {
  const { spaces, faults, counts } = runs.get(world)!;
  const [space] = spaces;
  const driver = new PinnedDriver(world, faults, 0);
  return { space, driver, counts: counts.get(space)!, random: world.randomFor('script') };
}

/** A session must find its own write, although the replicas that list the keys have not received it. */
export const findOfOwnWrite: Script = async (stage) => {
  const { space, driver, random } = cast(stage);
  const client = new IndexClient(driver, space, random);
  const key = 'new';
  Object.assign(space, { keys: [...space.keys, key] });
  const [a, ...others] = stage.replicasOf(space.keyspace, key);
  // The write is only on A, which does not respond to scans.
  stage.hold({ to: others, call: 'swap', key });
  await client.create(key, 'SESSION', 'a');
  stage.hold({ to: a, call: ['scan', 'pageDigest'] });
  const query = { index: byTeam, equal: ['a'] };
  await client.read({ query, level: 'SESSION', pageSize: 20, reverse: false });
};

/** A count whose later page cannot be read must fail, instead of returning what it has so far. */
export const countWithFailedPage: Script = async (stage) => {
  const { space, driver, counts, random } = cast(stage);
  // The replicas respond only to scans from the start, so a page after the first times out.
  const laterStarts = space.keys.flatMap((key) => [key, `${key}\0`, `${key}\u0001`]);
  stage.hold({ from: 'g1', call: 'scan', key: laterStarts });
  const count = await runCount(driver, space, random, { conditions: [], pageSize: 2 });
  if (count) counts.push(count);
};

/** Each replica misses the creation of one key, so no replica's pages are complete. */
export const sharedPagesThatDiffer: Script = async (stage) => {
  const { space, driver, counts, random } = cast(stage);
  const client = new IndexClient(driver, space, random);
  stage.hold({ call: 'putHint' });
  const holds = [];
  for (const { id } of stage.world.servers) {
    const keys = Array.from({ length: 50 }, (_, n) => `new${n}`);
    const key = keys.find(
      (one) => stage.replicasOf(space.keyspace, one).indexOf(id) > 0 && !space.keys.includes(one),
    )!;
    Object.assign(space, { keys: [...space.keys, key] });
    holds.push(stage.hold({ to: id, call: 'swap', key }));
    await client.create(key, 'QUORUM', 'b');
  }
  await stage.settle();
  for (const hold of holds) hold.lose();
  const conditions = [{ member: 'team', values: ['a', 'b'], isNegated: false }];
  const count = await runCount(driver, space, random, { conditions, pageSize: 100, lists: true });
  if (count) counts.push(count);
};
