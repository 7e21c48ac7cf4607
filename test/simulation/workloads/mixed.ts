import type { LevelName } from '../../../src/data/metadata/levels.ts';
import { checkSiblings } from '../checkers/siblings.ts';
import { Client } from '../client.ts';
import { finalState } from '../final-state.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';

const keyspace = 'mixed';
const keys = ['k1', 'k2'];
const ordinary: readonly LevelName[] = ['ONE', 'QUORUM', 'SESSION'];

/**
 * Mixes ordinary and LINEARIZABLE writes on the same keys. Every acknowledged write must survive or be read by its
 * replacement, and no replaced value may reappear.
 */
export const mixed: Scenario = {
  name: 'mixed',
  guarantee: 'ordinary writes beside LINEARIZABLE ones',
  checker: 'lost acknowledged write, false conflict, unwritten value, divergence, resurrection',
  setting: { gateways: 4, requestMs: 700 },
  faults: {
    crash: 1,
    freeze: 1,
    isolate: 1,
    oneWay: 1,
    gatewayCrash: 1,
    everyMs: 300,
    lastMs: 300,
  },
  repairEveryMs: 10,
  async setup(world) {
    await world.createKeyspace('t', keyspace, {});
  },
  clients: (world) => Promise.all(Array.from({ length: 5 }, () => mix(world))),
  // An abandoned promise blocks repair on its replica until the next accept.
  async afterwards(world) {
    const client = new Client(world, { keyspace, read: 'LINEARIZABLE', write: 'LINEARIZABLE' });
    for (const key of [...keys, ...keys]) {
      // Wait until new ballots exceed all earlier ones, regardless of clock skew.
      await world.sleep(1_000);
      await client.insist(() => client.write(key, world.newValue()));
    }
  },
  check(world) {
    const space = world.keyspaces.find(({ name }) => name === keyspace)!;
    const { operations } = world.history;
    const replacers = operations.filter(({ status }) => status !== 'fail');
    const replaced = new Set(replacers.flatMap((operation) => operation.replaced ?? []));
    const superseded = world.rounds.superseded(replaced);
    return checkSiblings(operations, finalState(world, space), {
      // Of two writes in one round only the later is visible. The `linearizable` scenario checks those.
      superseded: ({ value, level }) =>
        level === 'LINEARIZABLE' || (typeof value === 'number' && superseded.has(value)),
    });
  },
};

async function mix(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'ONE', session: true });
  for (let done = 0; done < 16; done += 1) {
    await client.think(30);
    const key = client.pick(keys);
    const roll = client.random.next();
    if (roll < 0.1) client.forget(key);
    if (roll < 0.15) await client.read(key, 'LINEARIZABLE');
    else if (roll < 0.3) await client.read(key);
    else if (roll < 0.65) await client.write(key, world.newValue(), client.pick(ordinary));
    else if (roll < 0.8) await client.write(key, world.newValue(), 'LINEARIZABLE');
    else if (roll < 0.9) await client.cas(key, client.known(key)[0] ?? null, world.newValue());
    else await client.delete(key, client.random.next() < 0.5 ? 'LINEARIZABLE' : 'ONE');
  }
}
