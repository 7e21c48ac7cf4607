import type { PartitionerName } from '../../../src/replication/placement/partitioner.ts';
import type { LevelName } from '../../../src/data/metadata/levels.ts';
import type { RangeResult, Store } from '../../../src/data/service/store.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { checkQuorum } from '../checkers/quorum.ts';
import { checkRange, type Walk } from '../checkers/range.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import { GatewayKilled, type Gateway } from '../world/gateway.ts';
import type { World } from '../world/world.ts';

const keyspace = 'index';
const names = Array.from({ length: 26 }, (_, index) => `k${String(index).padStart(2, '0')}`);
/** Runs of adjacent keys that are deleted repeatedly. A page must skip all of them. */
const churning = new Set(names.filter((_, index) => index % 2 === 1 || (index > 8 && index < 15)));
const stable = new Set(names.filter((name) => !churning.has(name)));
/** Keys that expire repeatedly. A scan may or may not return them. */
const expiring = new Set(names.filter((_, index) => index % 4 === 1).map((name) => `${name}x`));
const walks = new WeakMap<World, Walk[]>();
/** Small enough that two or three of the larger values overflow a page. */
const pageBytes = 3_000;
const valueOf = (name: string): string =>
  JSON.stringify('x'.repeat([0, 0, 1_100, 0, 2_000, 100][names.indexOf(name) % 6] ?? 0));
/** Includes room for siblings from concurrent writes. */
const valueBytes = 2_100;

/** Scans stable and churning keys with every partitioner and page size, in both directions. */
export const range: Scenario = {
  name: 'range',
  guarantee: 'range',
  checker:
    'every stable key exactly once and in order; nothing doubled, nothing foreign, no short page; range reads satisfy QUORUM',
  setting: { replicas: 4, requestMs: 1_200, pageBytes, retireEveryMs: 50 },
  faults: { crash: 1, freeze: 1, isolate: 1, oneWay: 2, everyMs: 400, lastMs: 400 },
  repairEveryMs: 60,
  async setup(world) {
    walks.set(world, []);
    const roll = world.randomFor('partitioner').next();
    const partitioner: PartitionerName = roll < 0.5 ? 'CONSISTENT_HASH' : 'RANGE';
    // With four copies all keys share their primaries. With three they do not.
    const replicationFactor = world.randomFor('primaries').next() < 0.5 ? 4 : 3;
    const splits = partitioner === 'RANGE' ? { splitKeys: ['k05', 'k10', 'k18'] } : {};
    await world.createKeyspace('t', keyspace, { partitioner, replicationFactor, ...splits });
    await world.createKeyspace('t', 'other', {});
    await world.createKeyspace('u', keyspace, {});
    const { store } = world.gateways[0]!;
    const put = (tenant: string, where: string, key: string) =>
      store.put({ tenant }, { keyspace: where, key, value: valueOf(key) }, { level: 'ALL' });
    await Promise.all([...stable].map((key) => put('t', keyspace, key)));
    // Keys in another keyspace and another tenant, which must not appear.
    await Promise.all(
      ['k00x', 'k12x', 'k25x'].flatMap((key) => [put('t', 'other', key), put('u', keyspace, key)]),
    );
  },
  clients: (world) =>
    Promise.all([churn(world), churn(world), writeExpiring(world), walk(world), walk(world)]),
  check(world) {
    const sets = { stable, churning: new Set([...churning, ...expiring]), pageBytes, valueBytes };
    const { operations } = world.history;
    return [...checkRange(walks.get(world)!, sets), ...checkQuorum(operations)];
  },
};

async function churn(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM', ranges: true });
  for (let done = 0; done < 60; done += 1) {
    await client.think(15);
    // Often pick from two keys, so that writes are also read.
    const key = client.pick([...churning].slice(0, client.random.next() < 0.5 ? 2 : undefined));
    if (client.random.next() < 0.5) await client.read(key);
    else if (client.known(key).length > 0) await client.delete(key);
    else await client.write(key, world.newValue());
  }
}

/** Writes keys with a short TTL, including keys that have already expired. */
async function writeExpiring(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM' });
  for (let done = 0; done < 20 && world.admit(); done += 1) {
    await client.think(100);
    const args = { keyspace, key: client.pick([...expiring]), value: '0', ttlSeconds: 1 };
    await tryRequest(world, client.gateway(), (store) =>
      store.put({ tenant: 't' }, args, { level: 'QUORUM' }),
    );
  }
}

async function walk(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM' });
  for (let done = 0; done < 3; done += 1) {
    const args = {
      level: client.pick<LevelName>(['ONE', 'QUORUM', 'QUORUM']),
      pageSize: 1 + Math.floor(client.random.next() * 12),
      reverse: client.random.next() < 0.4,
    };
    walks.get(world)!.push(await oneWalk(client, args));
  }
}

/** Returns the response, or undefined if the request failed. */
async function tryRequest<T>(
  world: World,
  gateway: Gateway,
  ask: (store: Store) => Promise<T>,
): Promise<T | undefined> {
  try {
    return await gateway.ask(ask);
  } catch (error) {
    const codes = ['QUORUM_UNAVAILABLE', 'READ_TIMEOUT', 'WRITE_UNCERTAIN', 'OVERLOADED'];
    const isStorm =
      error instanceof GatewayKilled || (error instanceof StoreError && codes.includes(error.code));
    if (!isStorm)
      world.problems.push(`a request failed in a way that no fault explains: ${String(error)}`);
    return undefined;
  }
}

type ScanOptions = Pick<Walk, 'level' | 'pageSize' | 'reverse'>;

async function oneWalk(client: Client, args: ScanOptions): Promise<Walk> {
  const pages: string[][] = [];
  const bytes: number[] = [];
  let cursor: string | undefined;
  for (let failures = 0; failures < 4;) {
    if (!client.world.admit()) break;
    const page = await onePage(client, args, cursor);
    if (page === undefined) {
      failures += 1;
      continue;
    }
    const keys = page.edges.map(({ entry }) => entry.key);
    pages.push(args.reverse ? keys.reverse() : keys);
    const values = page.edges.flatMap(({ entry }) => entry.cell.siblings);
    bytes.push(values.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
    const more = args.reverse ? page.hasPreviousPage : page.hasNextPage;
    const edge = args.reverse ? page.edges[0] : page.edges.at(-1);
    if (!more || !edge) return { ...args, pages, bytes, complete: !more };
    cursor = edge.cursor;
    await client.think(10);
  }
  return { ...args, pages, bytes, complete: false };
}

async function onePage(
  client: Client,
  { level, pageSize, reverse }: ScanOptions,
  cursor: string | undefined,
): Promise<RangeResult | undefined> {
  const size = reverse ? { last: pageSize, before: cursor } : { first: pageSize, after: cursor };
  const gateway = client.gateway();
  client.world.note(
    `client ${client.process} page at ${gateway.name} ${level} ${JSON.stringify(size).length}`,
  );
  return tryRequest(client.world, gateway, (store) =>
    store.range({ tenant: 't' }, { keyspace, ...size }, { level }),
  );
}
