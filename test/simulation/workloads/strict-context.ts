import { StoreError } from '../../../src/base/errors.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import { caller, Expectations, finalValues, Writer } from './writer.ts';

const expectations = new Expectations();
const keyspaces = { values: 'SIBLINGS', documents: 'MERGE' } as const;

/** Clients read one object, add a member, and put it back with the context that they read. */
export const strictContext: Scenario = {
  name: 'strict-context',
  guarantee: 'strictContext: a LINEARIZABLE put replaces nothing that its writer has not seen',
  checker: 'every acknowledged member is there, and none of a put that failed with CONFLICT',
  setting: { weather: { ...defaultSetting.weather, loss: 0.01, nearMs: 8, farMs: 60 } },
  faults: { crash: 1, freeze: 1, isolate: 1, strand: 1, oneWay: 1, everyMs: 600, lastMs: 900 },
  async setup(world) {
    for (const [name, conflicts] of Object.entries(keyspaces))
      await world.createKeyspace('t', name, {
        conflicts,
        replication: 'LEADER',
        strictContext: true,
      });
  },
  clients: (world) => Promise.all(Array.from({ length: 4 }, () => append(new Writer(world)))),
  check: expectations.violations,
};

async function append(writer: Writer): Promise<void> {
  const { world } = writer;
  for (let done = 0; done < 12 && world.admit(); done += 1) {
    await writer.think(60);
    const at = { keyspace: writer.pick(Object.keys(keyspaces)), key: 'k' };
    const seen = await writer.send('get', async (store) => {
      const { entry } = await store.get(caller, at, {});
      return {
        value: JSON.parse(entry.live[0]?.value ?? '{}'),
        context: store.contextOf(entry, caller),
      };
    });
    if (seen instanceof StoreError) continue;
    const name = `m${world.newValue()}`;
    const put = {
      ...at,
      value: JSON.stringify({ ...seen.value, [name]: 1 }),
      context: seen.context,
    };
    const result = await writer.send(`put ${name}`, (store) => store.put(caller, put, {}));
    const isThere = () => name in (finalValues(world, at.keyspace, at.key)[0] ?? {});
    if (!(result instanceof StoreError))
      expectations.add(world, () => !isThere() && `${at.keyspace} has lost ${name}`);
    else if (result.outcome === 'NONE')
      expectations.add(world, () => isThere() && `${name} is there after ${result.code}`);
  }
}
