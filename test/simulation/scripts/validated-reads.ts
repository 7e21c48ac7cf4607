/** Orders of events in which a cache serves an outdated page if a rule is missing. See docs/internals/validated-reads.md. */
import type { View } from '../workloads/indexes/client.ts';
import { runCount } from '../workloads/indexes/counts.ts';
import { byKeys, byRange, byTeam } from '../workloads/indexes/data.ts';
import {
  asOneQuery,
  keys,
  newClient,
  places,
  runs,
} from '../workloads/validated-reads/validated-reads.ts';
import { caller } from '../workloads/writer.ts';
import type { Script, Stage } from './stage.ts';

/** It does not exist yet, and will belong to team `a`. */
const [key] = keys;
const stores = ['swap', 'keepNewest'];
const page = { level: 'QUORUM', pageSize: 20, reverse: false } as const;
const allKeys: View = { ...page, query: { index: byKeys, equal: [] } };
const teamPage: View = { ...page, query: { index: byTeam, equal: ['a'] } };

/** Gateway 1 reads, and gateway 2 creates the key. */
async function cast({ world }: Stage) {
  const run = runs.get(world)!;
  const reader = newClient(world, run, places.reading);
  const writer = newClient(world, run, places.writing).client;
  const read = () => reader.client.read(teamPage);
  // Both gateways learn that the index is ready.
  for (const client of [reader.client, writer])
    while (!(await client.read(teamPage))?.isComplete) await world.sleep(100);
  return { run, reader, read, create: (name = key) => writer.create(name, 'QUORUM', 'a') };
}

/** Repeats a read until it comes from the cache. */
async function fillCache({ world }: Stage, read: () => Promise<unknown>): Promise<void> {
  const before = world.cacheHits;
  for (let reads = 0; reads < 10 && world.cacheHits === before; reads += 1) {
    await read();
    await world.sleep(10);
  }
}

/** The key's creation has reached only C. Gateway 1 has a page without it, whose witnesses are A and B. */
async function halfWritten(stage: Stage) {
  const { run, read, create } = await cast(stage);
  const members = stage.replicasOf(run.space.keyspace, key).toSorted();
  const swaps = members.map((to) => stage.hold({ from: 'g2', to, call: stores, key }));
  const creation = create();
  await stage.until(() => swaps.some(({ size }) => size > 0));
  // Some keyspaces write to one replica first. That one is C.
  const first = swaps.findIndex(({ size }) => size > 0);
  swaps[first].release();
  stage.hold({ from: 'g1', to: members[first], call: ['scan', 'pageDigest', 'read'] });
  await fillCache(stage, read);
  /** Lets the creation reach A, the member after C, and waits for its acknowledgment. */
  const finish = async (): Promise<void> => {
    // A transaction would otherwise replace its intent on C, and log that.
    stage.hold({ from: 'g2', to: members[first], call: 'swap', key });
    swaps[(first + 1) % members.length].release();
    await creation;
  };
  return { read, finish };
}

/** B and C are a majority too, but neither reports the write when it is acknowledged. */
export const writeOnOneWitness: Script = async (stage) => {
  const { read, finish } = await halfWritten(stage);
  await finish();
  await read();
};

/** A poll that the witnesses answered before a write cannot confirm a read that began after it. */
export const writeDuringPoll: Script = async (stage) => {
  const { read, finish } = await halfWritten(stage);
  const responses = stage.hold({ to: 'g1', call: 'pollChanges' });
  const earlier = read();
  await stage.until(() => responses.size >= 2);
  await finish();
  const later = read();
  await stage.world.sleep(1);
  responses.release();
  await Promise.all([earlier, later]);
};

/** The poll for a page reports a write while the responses to a read of its key are still on their way. */
export const writeDuringRead: Script = async (stage) => {
  const { reader, read, create } = await cast(stage);
  // At ALL, the page's polls include every witness of the key.
  const pollAll = () => reader.client.read({ ...teamPage, level: 'ALL' });
  await fillCache(stage, read);
  await fillCache(stage, pollAll);
  const responses = stage.hold({ to: 'g1', call: 'read' });
  const reading = reader.client.read(allKeys);
  await stage.until(() => responses.size >= 2);
  await stage.world.sleep(1);
  responses.close();
  await create();
  await stage.settle();
  await pollAll();
  responses.release();
  await reading;
  await reader.client.read(allKeys);
};

/** A count must notice a key that it did not include before. */
export const keyEntersCount: Script = async (stage) => {
  const { run, reader, create } = await cast(stage);
  const conditions = [{ member: 'team', values: ['a'], isNegated: false }];
  const count = async (): Promise<void> => {
    const options = { conditions, pageSize: 2 };
    const result = await runCount(reader.driver, run.space, reader.random, options);
    if (result) run.counts.push(result);
  };
  await fillCache(stage, count);
  await create();
  await count();
};

/** Once a field has shown a write, the next field cannot rely on a poll from before it. */
export const writeBetweenFields: Script = async (stage) => {
  const { run, reader, read, create } = await cast(stage);
  await fillCache(stage, read);
  await asOneQuery(reader, run.space, async (readField) => {
    // Fields share only a poll that began after their query.
    await stage.settle();
    await readField(teamPage);
    // The second write begins after the first has ended, so whoever sees it must see both.
    await create();
    await create(keys[1]);
    await stage.world.sleep(50);
    await readField({ ...page, query: { index: byRange, equal: [] } });
    await readField(teamPage);
  });
};

/** A poll for another partition passes a write to this one, so it must not be trusted with a result of this one. */
export const writeOutsideFilter: Script = async (stage) => {
  const { world } = stage;
  const run = runs.get(world)!;
  const reader = newClient(world, run, places.reading).client;
  const writer = newClient(world, run, places.writing).client;
  // At ALL, both partitions have the same witnesses.
  const level = 'ALL';
  const read = () => reader.read({ ...allKeys, level });
  const other = { keyspace: run.space.keyspace, keys: keys.map((name) => `1${name.slice(1)}`) };
  const readOther = () => world.gateways[places.reading]!.store.getMany(caller, other, { level });
  for (let reads = 0; reads < 5; reads += 1) await readOther().then(() => stage.settle());
  const polls = stage.hold({ from: 'g1', call: 'pollChanges' });
  const earlier = readOther();
  await stage.until(() => polls.size >= 3);
  polls.close();
  await read();
  await writer.create(keys[0], 'QUORUM', 'a');
  polls.release();
  await earlier;
  await stage.settle();
  await read();
  await writer.create(keys[1], 'QUORUM', 'a');
  await read();
};

/** After a move, a majority of the new replicas need not include a witness. */
export const writeAfterMove: Script = async (stage) => {
  const { world, moves } = stage;
  const { run, read, create } = await cast(stage);
  const { members } = world.gateways[0]!.assembled.cluster.topology;
  const spare = world.servers.find(({ id }) => members.every((member) => member.id !== id))!;
  const [leaving, ...staying] = stage.replicasOf(run.space.keyspace, key);
  // An index that becomes ready would end the entry.
  await world.sleep(5_000);
  const unread = stage.hold({ from: 'g1', to: staying[0], call: ['scan', 'pageDigest'] });
  await fillCache(stage, read);
  unread.lose();
  await moves.replace(leaving, spare.id);
  await moves.advanceTo(undefined);
  await stage.losing({ from: 'g2', to: staying[1], call: stores }, async () => {
    await create();
    await read();
  });
};
