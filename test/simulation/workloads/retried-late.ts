import { defaultSetting, type Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { caller, Expectations, finalValues, Writer } from './writer.ts';

const expectations = new Expectations();

/** What the clients do in each round, and to which key. */
export const activities = [
  { at: { keyspace: 'documents', key: 'counts' }, run: count },
  { at: { keyspace: 'documents', key: 'members' }, run: remove },
  { at: { keyspace: 'values', key: 'k' }, run: erase },
];

/** Advances the gateways' clocks past the time in which a record answers retries. */
export function letTimePass(world: World): void {
  for (const { process } of world.gateways) process.skewMs += 16 * 60_000;
}

/** The first attempt of a retried write returns after its record has become too old to answer retries. */
export const retriedLate: Scenario = {
  name: 'retried-late',
  guarantee: 'a write with an idempotency key is applied once, however long a replica is away',
  checker: 'each increment counts once, and no removed value or member returns',
  setting: {
    requestMs: 300,
    weather: { ...defaultSetting.weather, loss: 0.01, nearMs: 4, farMs: 30 },
  },
  faults: { strand: 6, isolate: 1, oneWay: 1, everyMs: 900, lastMs: 2_500 },
  async setup(world) {
    await world.createKeyspace('t', 'values', {});
    await world.createKeyspace('t', 'documents', { conflicts: 'MERGE' });
  },
  async clients(world) {
    const writers = activities.map(() => new Writer(world));
    for (let round = 0; round < 14 && world.admit(); round += 1) {
      await Promise.all(activities.map(({ run }, index) => run(writers[index]!, round)));
      // Between rounds, so that every retry comes within the promised time.
      letTimePass(world);
    }
  },
  check: expectations.violations,
};

function edit(writer: Writer, key: string, kind: 'increment' | 'set' | 'unset', name: string) {
  const changes = [{ kind, path: `/${name}`, value: '1' }];
  const request = { keyspace: 'documents', key, changes, idempotencyKey: `${kind} ${name}` };
  return writer.retry(`${kind} ${name}`, (store) => store.update(caller, request, {}));
}

function member(world: World, key: string, name: string): number | undefined {
  return (finalValues(world, 'documents', key)[0] as Record<string, number> | undefined)?.[name];
}

async function count(writer: Writer, round: number): Promise<void> {
  const { world } = writer;
  const least = (await edit(writer, 'counts', 'increment', `n${round}`)) ? 1 : 0;
  expectations.add(world, () => {
    const counted = member(world, 'counts', `n${round}`) ?? 0;
    return (counted < least || counted > 1) && `increment ${round} counts ${counted} times`;
  });
}

async function remove(writer: Writer, round: number): Promise<void> {
  const { world } = writer;
  const name = `m${round}`;
  if (!(await edit(writer, 'members', writer.pick(['set', 'increment']), name))) return;
  if (!(await edit(writer, 'members', 'unset', name))) return;
  expectations.add(world, () => member(world, 'members', name) !== undefined && `${name} is back`);
}

async function erase(writer: Writer, round: number): Promise<void> {
  const { world } = writer;
  const at = { keyspace: 'values', key: 'k' };
  const put = { ...at, value: String(round), idempotencyKey: `put ${round}` };
  if (!(await writer.retry(`put ${round}`, (store) => store.put(caller, put, {})))) return;
  if (!(await writer.retry(`delete ${round}`, (store) => store.delete(caller, at, {})))) return;
  const isBack = () => finalValues(world, at.keyspace, at.key).includes(round);
  expectations.add(world, () => isBack() && `the deleted value ${round} is back`);
}

/** Repeats a put on another gateway, after that one has read and deleted its value. */
export async function retryAfterDeletion(world: World): Promise<void> {
  const [first, second] = world.gateways.map(({ assembled }) => assembled.store);
  const at = { keyspace: 'values', key: 'k' };
  const put = { ...at, value: '1', idempotencyKey: 'put' };
  await first.put(caller, put, {});
  await second.get(caller, at, { level: 'ALL' });
  await second.delete(caller, at, {});
  await second.put(caller, put, {});
  const isBack = finalValues(world, at.keyspace, at.key).includes(1);
  expectations.add(world, () => isBack && 'the deleted value 1 is back');
}
