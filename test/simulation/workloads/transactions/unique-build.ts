import { StoreError } from '../../../../src/base/errors.ts';
import { ReplicaError, type Replica } from '../../../../src/replication/replica/replica.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { Keyspace } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Store } from '../../../../src/data/service/store.ts';
import type { Defects } from '../../controls/defects.ts';
import { withOverrides } from '../../controls/stores.ts';
import type { Scenario } from '../../scenario.ts';
import { Disks } from '../../world/disks.ts';
import { GatewayKilled, type Gateway } from '../../world/gateway.ts';
import type { Process } from '../../world/process.ts';
import type { World } from '../../world/world.ts';
import { caller } from '../writer.ts';
import { sample } from './driver.ts';
import { index, verifyClaims } from './unique-names.ts';

const linearizable = { minimumWriteLevel: 'LINEARIZABLE' } as const;
/** `loose` gets duplicates before its index. The other two get one only from a gateway that has missed theirs. */
const keyspaces = { loose: {}, raised: {}, strict: linearizable };
type Name = keyof typeof keyspaces;
const names = Object.keys(keyspaces) as Name[];

/** The gateways that cannot read the directory, and so keep their cached keyspaces. */
const outdated = new WeakSet<Process>();

const withOutdatedGateways: NonNullable<Defects['link']> = (link, { process }) => {
  const unless = <T>(ref: { storageName: string } | undefined, call: () => Promise<T>) =>
    ref?.storageName === 'keyspaces' && outdated.has(process)
      ? Promise.reject(Object.assign(new ReplicaError('REFUSED', 'lost', false), inconclusive))
      : call();
  return withOverrides<Replica>(link, {
    read: (ref, options) => unless(ref, () => link.read(ref, options)),
    readMany: (refs, options) => unless(refs[0], () => link.readMany(refs, options)),
    readDigests: (refs, options) => unless(refs[0], () => link.readDigests(refs, options)),
    scan: (request, options) => unless(request, () => link.scan(request, options)),
    pageDigest: (request, options) => unless(request, () => link.pageDigest(request, options)),
  });
};

/** Keeps the failure detector from marking the replica as down. */
const inconclusive = { isInconclusive: true };

/**
 * Builds unique indexes during writes and faults. Random faults almost never leave a write on exactly one replica that
 * knows nothing of the index, so the scenario also aims at that: before the build with a sloppy write, and after it
 * with a wiped replica.
 */
export const uniqueBuild: Scenario = {
  name: 'unique-build',
  guarantee: 'unique indexes that are built through sloppy writes and lost disks',
  checker: 'every build ends; a READY index has no duplicate and all its claims',
  setting: {
    ...{ replicas: 4, requestMs: 1_500, transactions: {}, link: withOutdatedGateways },
    weather: { loss: 0.002, tail: 0.03, nearMs: 8, farMs: 100, duplicate: 0.03 },
    identity: { settleMs: 2_000, callMs: 400 },
  },
  faults: { crash: 2, freeze: 1, isolate: 1, oneWay: 1, everyMs: 2_500, lastMs: 500 },
  withoutAntiEntropy: true,
  async setup(world) {
    for (const name of names) {
      await world.createKeyspace('t', name, keyspaces[name]);
      const write = { keyspace: name, key: 'ada', value: JSON.stringify({ name: 'ada' }) };
      await world.gateways[0]!.store.put(caller, write, {});
    }
  },
  async clients(world) {
    const random = world.randomFor('unique build');
    const disks = new Disks(world);
    await strandSloppyWrite(world, random);
    outdated.add(world.gateways[2]!.process);
    if (random.next() < 0.3) disks.lose(sample(random, world.servers, 1)[0]!, random.next() < 0.5);
    await Promise.all(names.flatMap((name) => [build(world, name), writeDuring(world, name)]));
    await writeToWiped(world, disks, random);
  },
  async afterwards(world) {
    const { repair, cluster } = world.gateways[0]!.assembled;
    await until(world, () => cluster.members.every(({ votes }) => votes), 120_000);
    // This finds whatever is left on a single replica.
    for (const keyspace of await repair.keyspaces()) await repair.antiEntropy.pass(keyspace, {});
    await world.sleep(5_000);
    for (const name of names) world.problems.push(...(await checkIndex(world, name)));
  },
  check: () => [],
};

/** Leaves a write on a fallback without a hint. Its name is a duplicate in half of the runs. */
async function strandSloppyWrite(world: World, random: Random): Promise<void> {
  const gateway = world.gateways[1]!;
  for (const id of world.owners(keyspaceOf(world, 'loose'), 'eve'))
    world.network.cut(gateway.name, id);
  const { targets } = gateway.assembled.cluster.placeKey(keyspaceOf(world, 'loose'), 'eve');
  await until(world, () => targets.every(({ replica }) => replica.state !== 'UP'), 10_000);
  const name = random.next() < 0.5 ? 'ada' : 'eve';
  await putAndDie(world, 1, { keyspace: 'loose', key: 'eve', name, level: 'ONE', sloppy: true });
}

async function build(world: World, name: Name): Promise<void> {
  await insist(world, (store) => store.updateKeyspace(caller, name, linearizable));
  await insist(world, async (store) => {
    if (!(await indexOf(world, name))) await store.createIndex(caller, name, index);
  });
  const isBuilding = async () => {
    const { isReady, failure } = (await insist(world, () => indexOf(world, name)))!;
    return !isReady && !failure;
  };
  while (await isBuilding()) await world.sleep(500);
}

/** Renames a few keys. No name is used twice, except in `loose`. */
async function writeDuring(world: World, keyspace: Name): Promise<void> {
  const random = world.randomFor(`writes to ${keyspace}`);
  for (let done = 0; done < 8 && world.admit(); done += 1) {
    await world.sleep(random.next() * 500);
    const name = keyspace === 'loose' && random.next() < 0.04 ? 'ada' : `n${world.newValue()}`;
    const key = sample(random, ['u1', 'u2', 'u3', 'u4'], 1)[0]!;
    await put(world.gateways[done % 2]!, { keyspace, key, name });
  }
}

/** The outdated gateway is the first to reach a wiped replica, and writes a taken name. */
async function writeToWiped(world: World, disks: Disks, random: Random): Promise<void> {
  const keyspace = random.next() < 0.5 ? 'raised' : 'strict';
  const [id, ...others] = sample(random, world.owners(keyspaceOf(world, keyspace), 'eve'), 3);
  const gateway = world.gateways[2]!;
  const server = world.servers.find((one) => one.id === id)!;
  await until(world, () => server.state === 'UP', 5_000);
  for (const { name } of world.gateways.slice(0, 2)) world.network.cut(name, server.id);
  disks.lose(server, random.next() < 0.5);
  const replica = gateway.assembled.cluster.replica(server.id)!;
  await until(world, () => replica.state === 'REPAIRING', 10_000);
  await world.sleep(random.next() * 2_000);
  // An ordinary write is minted on a replica under repair only as a last resort.
  if (keyspace === 'raised') {
    for (const other of others) world.network.cut(gateway.name, other);
    const isDown = (other: string) => gateway.assembled.cluster.replica(other)!.state === 'DOWN';
    await until(world, () => others.every(isDown), 10_000);
  }
  const level = keyspace === 'raised' ? 'ONE' : 'LINEARIZABLE';
  await putAndDie(world, 2, { keyspace, key: 'eve', name: 'ada', level });
}

async function checkIndex(world: World, keyspace: Name): Promise<readonly string[]> {
  const { failure } = (await insist(world, () => indexOf(world, keyspace)))!;
  const { edges } = await insist(world, (store) =>
    store.range(caller, { keyspace, first: 100 }, { level: 'ALL' }),
  );
  if (failure) return keyspace === 'loose' ? [] : [`the build in ${keyspace} failed without cause`];
  const values = edges.flatMap(({ entry }) =>
    [...new Set(entry.live.map(({ value }) => value))].map((value) => ({ key: entry.key, value })),
  );
  const duplicates = [...Map.groupBy(values, ({ value }) => value).values()]
    .filter((holders) => holders.length > 1)
    .map((holders) => holders.map(({ key }) => key).join(' and '));
  return [
    ...duplicates.map((keys) => `duplicate name: ${keys} under the READY index of ${keyspace}`),
    ...(await insist(world, (store) => verifyClaims(store, keyspace))),
  ];
}

interface Put {
  readonly keyspace: Name;
  readonly key: string;
  readonly name: string;
  readonly level?: LevelName;
  readonly sloppy?: boolean;
}

/** The outcome does not matter, because only the final state is checked. */
async function put(gateway: Gateway, { name, level, ...args }: Put): Promise<void> {
  const write = { ...args, value: JSON.stringify({ name }), overwrite: level === undefined };
  await gateway.ask((store) => store.put(caller, write, { level })).catch(ignoreFault);
}

/** Kills the gateway as soon as one replica has stored the write, or else when the write has failed. */
async function putAndDie(world: World, position: number, write: Put): Promise<void> {
  const gateway = world.gateways[position]!;
  world.onStored = ({ storageName, key }) => {
    if (storageName === write.keyspace && key === write.key) gateway.kill();
  };
  await put(gateway, write);
  world.onStored = () => undefined;
  gateway.kill();
  await world.replaceGateway(position);
}

async function indexOf(world: World, name: Name) {
  return (await world.gateways[0]!.assembled.directory.reload('t', name))?.indexes?.[0];
}

function keyspaceOf(world: World, name: Name): Keyspace {
  return world.keyspaces.find((keyspace) => keyspace.name === name)!;
}

/** Repeats a request through the first gateway, which is never killed. */
async function insist<T>(world: World, request: (store: Store) => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await request(world.gateways[0]!.store);
    } catch (error) {
      ignoreFault(error);
      await world.sleep(200);
    }
  }
}

function ignoreFault(error: unknown): void {
  if (!(error instanceof StoreError || error instanceof GatewayKilled)) throw error;
}

/** Gives up silently, because a random fault may have undone what the caller waits for. */
async function until(world: World, condition: () => boolean, withinMs: number): Promise<void> {
  for (let waitedMs = 0; !condition() && waitedMs < withinMs; waitedMs += 50) await world.sleep(50);
}
