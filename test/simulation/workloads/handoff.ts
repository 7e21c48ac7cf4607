import { checkQuorum } from '../checkers/quorum.ts';
import { checkSiblings } from '../checkers/siblings.ts';
import { Client } from '../client.ts';
import { ownRows } from '../final-state.ts';
import type { Scenario, Setting, Violations } from '../scenario.ts';
import type { Sibling } from '../../../src/replication/causality/cell.ts';
import { includes, emptyVector } from '../../../src/replication/causality/version-vector.ts';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import type { Faults } from '../world/nemesis.ts';
import type { World } from '../world/world.ts';

const keyspace = 'parcels';
const keys = ['k1', 'k2', 'k3'];
/** Each key has three primaries and two fallbacks. */
const setting: Partial<Setting> = { replicas: 5 };
/** Longer than a dead gateway's hint claim plus the next poll. */
const drainedMs = 12_000;

const faults: Faults = {
  crash: 3,
  freeze: 1,
  isolate: 2,
  oneWay: 2,
  gatewayCrash: 1,
  everyMs: 90,
  lastMs: 900,
};

/** Tests QUORUM with fallbacks and no anti-entropy. Hints are delivered but never count toward the quorum. */
export const handoff: Scenario = {
  name: 'handoff',
  guarantee: 'QUORUM with hints',
  checker: 'as QUORUM; afterwards no hint is left, and all replicas are equal',
  setting,
  faults,
  withoutAntiEntropy: true,
  setup,
  clients: (world) =>
    Promise.all(Array.from({ length: 4 }, () => send(world, { level: 'QUORUM', sloppy: false }))),
  afterwards: deliver,
  check: (world) => [...checkQuorum(world.history.operations), ...checkDelivered(world)],
};

/** Tests sloppy writes: a write acknowledged by a fallback survives even if all primaries were down. */
export const sloppy: Scenario = {
  name: 'sloppy',
  guarantee: 'ONE and QUORUM, sloppy',
  checker: 'lost acknowledged write, false conflict, unwritten value, divergence, a hint left',
  setting,
  faults: { ...faults, crash: 6, everyMs: 40, lastMs: 1_500 },
  leavesStrays: true,
  withoutAntiEntropy: true,
  setup,
  clients: (world) =>
    Promise.all(
      Array.from({ length: 4 }, (_, index) =>
        send(world, { level: index % 2 ? 'ONE' : 'QUORUM', sloppy: true }),
      ),
    ),
  afterwards: deliver,
  check: checkDelivered,
};

/** Repeats long outages with time for handoff between them, so the same fallback mints and hands off repeatedly. */
export const outages: Scenario = {
  name: 'outages',
  guarantee: 'ONE, sloppy, through outage after outage',
  checker: sloppy.checker,
  setting: { replicas: 4 },
  faults: { outage: 8, gatewayCrash: 1, everyMs: 1_000, lastMs: 1_200 },
  leavesStrays: true,
  withoutAntiEntropy: true,
  setup,
  clients: (world) =>
    Promise.all(
      Array.from({ length: 3 }, () =>
        send(world, { level: 'ONE', sloppy: true, thinkMs: 250, forgets: 0.7 }),
      ),
    ),
  afterwards: deliver,
  check: checkDelivered,
};

/**
 * Like `outages`, with gateway crashes and anti-entropy. A misplaced row must be found and handed off even if its
 * gateway died before storing a hint.
 */
export const strays: Scenario = {
  ...outages,
  name: 'strays',
  guarantee: 'ONE, sloppy, by gateways that are killed',
  checker: 'as sloppy; afterwards no misplaced row remains',
  setting: { replicas: 4, antiEntropyEveryMs: 1_000 },
  faults: { outage: 8, gatewayCrash: 12, everyMs: 300, lastMs: 1_200 },
  healsWithinMs: 30_000,
  leavesStrays: false,
  check: (world) => [...checkDelivered(world), ...anyRowElsewhere(world)],
};

async function setup(world: World): Promise<void> {
  await world.createKeyspace('t', keyspace, {});
}

async function send(
  world: World,
  options: { level: 'ONE' | 'QUORUM'; sloppy: boolean; thinkMs?: number; forgets?: number },
): Promise<void> {
  const { level, thinkMs = 30, forgets = 0.1 } = options;
  const client = new Client(world, { keyspace, read: level, write: level, sloppy: options.sloppy });
  for (let done = 0; done < 22; done += 1) {
    await client.think(thinkMs);
    const key = client.pick(keys);
    const roll = client.random.next();
    if (client.random.next() < forgets) client.forget(key);
    if (roll < 0.4) await client.read(key);
    else if (roll < 0.92) await client.write(key, world.newValue());
    else await client.delete(key);
  }
}

/** Waits for hint delivery, then reads at ALL to repair writes that a killed gateway did not forward. */
async function deliver(world: World): Promise<void> {
  await world.sleep(drainedMs);
  const client = new Client(world, { keyspace, read: 'ALL', write: 'ALL' });
  for (const key of keys) await client.insist(() => client.read(key));
}

function checkDelivered(world: World): Violations {
  const space = world.keyspaces.find(({ name }) => name === keyspace)!;
  const left = world.servers.flatMap(({ id, replica }) =>
    replica.storedHints.map(
      ({ target, hints }) => `${id} still keeps ${hints} hints for ${target}, which is back`,
    ),
  );
  const final = ownRows(world, space);
  const ofKeys = keys.flatMap((key) => {
    const owners = world.owners(space, key).map((id) => {
      const held = final.get(id)?.get(key);
      return [id, new Map(held ? [[key, held]] : [])] as const;
    });
    const operations = world.history.operations.filter((item) => item.key === key);
    return [...checkSiblings(operations, new Map(owners)), ...rowsElsewhere(world, space, key)];
  });
  return [...left, ...ofKeys];
}

/**
 * Finds undelivered rows on fallbacks. A row may remain if its hint was lost, but only if the primaries already have
 * its contents or its write was never acknowledged.
 */
function rowsElsewhere(world: World, space: Keyspace, key: string): Violations {
  const owners = world.owners(space, key);
  const name = `${space.tenant}\0${space.storageName}\0${key}`;
  const cells = new Map(
    world.servers.map(({ id, replica }) => [id, replica.snapshot().get(name)?.cell]),
  );
  const known = cells.get(owners[0]!)?.context ?? emptyVector;
  const { operations } = world.history;
  const isUnknown = ({ value }: Sibling): boolean =>
    operations.some(
      (item) =>
        item.key === key &&
        item.status === 'unknown' &&
        (value === null ? item.op === 'delete' : item.value === Number(value)),
    );
  return [...cells].flatMap(([id, cell]) => {
    if (!cell || owners.includes(id) || includes(known, cell.context)) return [];
    return cell.siblings.some(isUnknown)
      ? []
      : [`${id} has a row of ${key} that no gateway delivered`];
  });
}

/** Finds any remaining misplaced row. */
function anyRowElsewhere(world: World): Violations {
  const space = world.keyspaces.find(({ name }) => name === keyspace)!;
  return world.servers.flatMap(({ id, replica }) => {
    const rows = replica.snapshot();
    const foreign = keys.filter((key) => !world.owners(space, key).includes(id));
    const left = foreign.filter((key) => {
      const cell = rows.get(`${space.tenant}\0${space.storageName}\0${key}`)?.cell;
      return cell !== undefined && cell.siblings.length > 0;
    });
    return left.map((key) => `${id} still has a row of ${key}, which lies elsewhere`);
  });
}
