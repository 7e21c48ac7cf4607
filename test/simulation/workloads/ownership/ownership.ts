import { emptyCell, join, type Cell } from '../../../../src/replication/causality/cell.ts';
import { PI } from '../../../../src/replication/causality/dot.ts';
import type { Rule } from '../../../../src/data/rules/rule.ts';
import { toEntry } from '../../../../src/data/service/entry.ts';
import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import {
  parseVersion,
  versionsOf,
  type AccessHistory,
  type View,
} from '../../checkers/access-history.ts';
import { checkAccess } from '../../checkers/access.ts';
import { defaultSetting, type Scenario } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { caller as admin } from '../writer.ts';
import { Device } from './device.ts';
import { nameOf, read, write, type Target } from './requests.ts';

const isMember = "exists('members', auth.sub)";
const rules: readonly Rule[] = [
  { keys: 'docs/{id}', allow: ['CREATE'], when: `${isMember} && newValue.owner == auth.sub` },
  {
    keys: 'docs/{id}',
    allow: ['READ', 'UPDATE', 'DELETE'],
    when: `${isMember} && value.owner == auth.sub`,
  },
  { keys: 'board/**', allow: ['READ', 'CREATE', 'UPDATE', 'DELETE'], when: isMember },
];

const keyspaces: Readonly<Record<string, Partial<KeyspaceSettings>>> = {
  siblings: {},
  strict: { strictContext: true },
  merge: { conflicts: 'MERGE' },
  leader: { replication: 'LEADER' },
  'strict-leader': { replication: 'LEADER', strictContext: true },
  'strict-merge': { conflicts: 'MERGE', replication: 'LEADER', strictContext: true },
};
/** Keyspaces without leaders have more write paths, so they get more keys. */
const keyspaceChoices = [...Object.keys(keyspaces), 'siblings', 'siblings', 'strict', 'merge'];
const users = ['ada', 'bob', 'cyd'];
const revokedUser = 'cyd';
const keyCount = 6;
/** All devices work on one key at a time. Each new key is a race to create it. */
const operationsPerKey = 36;

interface Run extends AccessHistory {
  readonly targets: readonly Target[];
}

const runs = new WeakMap<World, Run>();

/** Three users, with two devices each, create, edit, transfer and delete the same keys. One loses its membership. */
export const ownership: Scenario = {
  name: 'ownership',
  guarantee: 'access rules: a key has one owner, and a revoked user loses access within 2 s',
  checker:
    "writes have an order that the rules allow; nobody reads or replaces another's version; refused writes leave no trace; acknowledged ones apply once",
  setting: { weather: { ...defaultSetting.weather, loss: 0.02, nearMs: 8, farMs: 120 } },
  faults: {
    ...{ crash: 1, freeze: 1, isolate: 1, strand: 3, oneWay: 1, gatewayCrash: 1 },
    ...{ everyMs: 600, lastMs: 900 },
  },
  repairEveryMs: 150,
  async setup(world) {
    await world.createKeyspace('t', 'members', {});
    for (const [name, settings] of Object.entries(keyspaces))
      await world.createKeyspace('t', name, { ...settings, rules });
    const { store } = world.gateways[0]!;
    for (const key of users)
      await store.put(admin, { keyspace: 'members', key, value: 'true' }, { level: 'ALL' });
    const random = world.randomFor('keyspaces');
    const targets = Array.from({ length: keyCount }, (_, index) => {
      const chosen = keyspaceChoices[Math.floor(random.next() * keyspaceChoices.length)];
      const keyspace = world.keyspaces.find(({ name }) => name === chosen)!;
      return { keyspace, key: `docs/${index}` };
    });
    const run = { writes: [], views: [], revocations: [], targets };
    runs.set(world, run);
    world.onStored = findSiblings(run);
  },
  async clients(world) {
    const run = runs.get(world)!;
    const devices = [...users, ...users].map((user) => new Device(world, run, user));
    const working = Promise.all(devices.map((device) => work(device, run)));
    await Promise.all([working, audit(world, run, working), revoke(world, run)]);
  },
  check(world) {
    const run = runs.get(world)!;
    const keys = new Set(run.writes.map(({ key }) => key));
    const final = [...keys].map((key) => finalView(world, key));
    return checkAccess({ ...run, views: [...run.views, ...final] });
  },
};

function currentTarget({ operations }: World, { targets }: Run): Target | undefined {
  return targets[Math.floor(operations / operationsPerKey)];
}

async function work(device: Device, run: Run): Promise<void> {
  for (;;) {
    // Refusals are quick, so a revoked user would otherwise use up most of the operations.
    await device.think(run.revocations.some(({ user }) => user === device.user) ? 400 : 50);
    const target = currentTarget(device.world, run);
    if (!target || !device.world.admit()) return;
    await (device.chance(0.1) ? useBoard(device, run, target) : useDocument(device, run, target));
  }
}

function useDocument(device: Device, run: Run, target: Target): Promise<void> {
  const snapshots = device.snapshots(nameOf(target));
  const latest = snapshots.at(-1);
  if (device.chance(latest?.value ? 0.15 : 0.4)) return read(device, target);
  // Old contexts also come from before a transfer or deletion.
  const old = device.pick([undefined, ...snapshots.filter(({ value }) => value)]);
  const basis = device.chance(0.7) ? latest : old;
  const roll = device.random.next();
  if (roll < (basis?.value ? 0.5 : 0.85))
    return write(device, target, { owner: device.user, basis });
  if (device.chance(0.45)) return write(device, target, { owner: undefined, basis });
  // A key that belongs to a revoked user would never change again.
  const recipients = users.filter(
    (user) => user !== device.user && !run.revocations.some((revoked) => revoked.user === user),
  );
  return write(device, target, { owner: device.pick(recipients), basis });
}

/** Uses keys that need only a membership, so that writes keep their level. */
function useBoard(device: Device, { writes }: Run, { keyspace }: Target): Promise<void> {
  const posted = writes.findLast(({ key }) => key.startsWith(`${keyspace.name}:board/`));
  if (posted && device.chance(0.5))
    return read(device, { keyspace, key: posted.key.split(':')[1]! });
  const key = `board/${device.world.newValue()}`;
  return write(device, { keyspace, key }, { owner: device.user, basis: undefined });
}

/** Records true states while the users work. It reads rarely, because a read also completes half-accepted writes. */
async function audit(world: World, run: Run, working: Promise<unknown>): Promise<void> {
  const auditor = new Device(world, run, undefined);
  const done = working.then(() => true);
  while (!(await Promise.race([done, auditor.think(200)]))) {
    const target = currentTarget(world, run);
    if (target) await read(auditor, target, 'LINEARIZABLE');
  }
}

async function revoke(world: World, run: Run): Promise<void> {
  const device = new Device(world, run, undefined);
  await device.think(2_500);
  const revocation = { user: revokedUser, start: world.history.tick(), end: Infinity };
  run.revocations.push(revocation);
  const ref = { keyspace: 'members', key: revokedUser };
  while (revocation.end === Infinity) {
    const level = device.pick(['QUORUM', 'LINEARIZABLE'] as const);
    const result = await device.attempt(
      { op: 'delete', key: `members:${revokedUser}` },
      {
        ...{ label: 'revocation', level },
        send: (store, options) =>
          store.delete(admin, ref, options).then(({ session }) => ({ entries: [], session })),
      },
    );
    if (result instanceof Error) await device.think(40);
    else revocation.end = world.history.tick();
  }
}

/** Returns a listener that marks the writes that a replica stores outside consensus. Responses do not reveal that. */
function findSiblings({ writes }: Run): World['onStored'] {
  const known = new Set<string>();
  return ({ storageName, key }, { siblings }) => {
    for (const { dot, writeId, value } of siblings) {
      if (dot.actor === PI || known.has(writeId)) continue;
      known.add(writeId);
      // A tombstone has no mark, so it may belong to any deletion in flight.
      for (const item of writes.filter((other) => other.key === `${storageName}:${key}`))
        item.isSibling ||=
          value === null
            ? item.owner === undefined && item.status === 'unknown'
            : parseVersion(value).marks.has(item.id);
    }
  };
}

function finalView(world: World, name: string): View {
  const [keyspaceName, key] = name.split(':') as [string, string];
  const keyspace = world.keyspaces.find((item) => item.name === keyspaceName)!;
  const cells = world.servers.map(
    ({ replica }): Cell => replica.snapshot().get(`t\0${keyspaceName}\0${key}`)?.cell ?? emptyCell,
  );
  const entry = toEntry(keyspace, key, { cell: cells.reduce(join), nowMs: 0 });
  const versions = versionsOf(entry, 'final');
  const start = world.history.tick();
  return { user: undefined, key: name, versions, source: 'final', start, end: start };
}
