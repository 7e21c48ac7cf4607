import { afterEach, describe, expect, test } from '@jest/globals';
import { parseExtension } from '../../../src/api/graphql/derived/extension.ts';
import { segmentLimits } from '../../../src/data/service/count/count-parts.ts';
import { admin, user, withModels } from '../../graphql/models/support.ts';
import { withOverrides } from '../../simulation/controls/stores.ts';
import { Moves } from '../../simulation/world/moves.ts';
import { runSeed } from '../../support/seed.ts';

const sdl = `type Owner @model @allow(to: [READ], when: "true") { id: ID!  name: String  tasks: TaskConnection! @hasMany(index: "byOwner") }
  type Task @model @index(name: "byOwner", fields: ["owner", "status"]) @allow(to: [READ], when: "value.owner == auth.sub") {
    id: ID!  owner: ID!  status: String!  hours: Int
  }`;
const open = 'owner: { eq: "ada" }, status: { in: ["todo", "doing"] }';
const query = `{
  indexed: tasks(where: { ${open} }) { totalCount }
  cached: tasks(where: { ${open} }, maxStalenessMs: 1000) { totalCount }
  scanned: tasks(where: { ${open}, hours: { gt: 0 } }) { totalCount aggregate { sum { hours } } }
  grouped: tasks(where: { ${open} }) { a: groups(by: status) { count } b: groups(by: hours) { count } }
  owners { nodes { tasks(where: { ${open} }) { totalCount } } }
}`;
const counts = ['indexed', 'cached', 'scanned', 'owners.nodes.0.tasks'].map(
  (at) => `${at}.totalCount`,
);
const naming = (ids) => ({ quorate: parseExtension({ pending: { Task: ids } }) });

const usualLimits = { ...segmentLimits };
afterEach(() => void Object.assign(segmentLimits, usualLimits));

/** Ada has eight open tasks of one hour each. */
const withTasks = ({ settings = {}, ...cluster }, body) =>
  withModels(
    sdl,
    async (context) => {
      await context.world.sleep(3_000);
      for (const id of ['ada', 'bob']) await context.put('Owner', id, {});
      for (const id of 'acegikmo')
        await context.put('Task', id, { owner: 'ada', status: 'todo', hours: 1 });
      return body(context);
    },
    { settingsOf: () => settings, cluster: { seed: runSeed, ...cluster } },
  );

/**
 * Counts while the named tasks change, and returns the distinct results without the reported records. `disturb`
 * runs before each round, and returns true to ask for another.
 */
async function remainders({ disturb = (_world, _round): unknown => false, level, ...cluster }) {
  Object.assign(segmentLimits, { firstKeys: 3, keys: 6 });
  const found = new Set();
  await withTasks(cluster, async ({ world, run, there, store }) => {
    const random = world.randomFor('writes');
    const pick = (items) => items[Math.floor(random.next() * items.length)];
    const change = async (key) => {
      await world.sleep(20 * random.next());
      const value = JSON.stringify({
        owner: pick(['ada', 'ada', 'bob']),
        status: pick(['todo', 'doing', 'done']),
        hours: pick([2, 3]),
      });
      await store.put(admin, { keyspace: 'Task', key, value, overwrite: true }, { level });
    };
    for (let round = 0; (await disturb(world, round)) || round < 12; round++) {
      const options = {
        as: pick([admin, user('ada')]),
        compiled: pick([true, false]),
        preferences: { ...naming([...'bhp']), read: level },
      };
      const [{ data, errors, quorate }] = await Promise.all([
        pick([run, there.run])(query, options),
        ...[...'bhp'].map(change),
      ]);
      expect(errors).toBeUndefined();
      const valueAt = (path) => path.split('.').reduce((value, key) => value[key], data);
      const reported = (path) => quorate.counted.fields[path]?.records ?? [];
      const total = (items, name) => items.reduce((sum, item) => sum + item[name], 0);
      for (const path of counts) found.add(valueAt(path) - reported(path).length);
      for (const path of ['grouped.a', 'grouped.b'])
        found.add(total(valueAt(path), 'count') - reported(path).length);
      found.add(data.scanned.aggregate.sum.hours - total(reported('scanned.aggregate'), 'hours'));
    }
  });
  return [...found];
}

/** Each replica returns without the writes that it has missed. */
async function crashInTurn(world, round) {
  if (round % 3 > 0) return;
  for (const server of world.servers) server.recover();
  await world.sleep(6_000);
  world.servers[(round / 3) % 3].crash();
}

const twoRegions = {
  replicas: 6,
  regions: { replicas: [...'aaabbb'], gateways: [...'ab'], crossingMs: 20 },
  settings: { regions: [...'ab'].map((region) => ({ region, copies: 3 })) },
};

describe('a summary reports exactly the named records that it includes', () => {
  test.each([
    ['on 3 replicas', {}],
    ['on 12 replicas', { replicas: 12 }],
    ['with a replica down', { disturb: crashInTurn, withoutHints: true, antiEntropyEveryMs: 0 }],
    ['in each of two regions', { ...twoRegions, level: 'LOCAL_QUORUM' }],
    ['across two regions', { ...twoRegions, level: 'QUORUM' }],
  ])('%s', async (_, options) => {
    expect(await remainders(options)).toEqual([8]);
  });

  test('during a move', async () => {
    const stages = new Set();
    const disturb = async (world, round) => {
      await (round === 0 ? new Moves(world).grow(7) : world.sleep(200));
      const { change } = world.gateways[0].assembled.topology.manager.current;
      stages.add(change?.stage);
      return Boolean(change);
    };
    expect(await remainders({ replicas: 7, initialMembers: 3, disturb })).toEqual([8]);
    expect(stages).toContain('NEW');
  });
});

test('control: not if the replicas also count them', async () => {
  const link = (inner) =>
    withOverrides(inner, {
      countRows: (request, options) => inner.countRows({ ...request, except: [] }, options),
    });
  expect(await remainders({ link })).not.toEqual([8]);
});

test('a hidden record is reported like an absent one', () =>
  withTasks({}, async ({ run, put }) => {
    const ask = async () => {
      const text =
        '{ a: tasks { totalCount } b: tasks { aggregate { max { hours } } } c: tasks { groups(by: status) { count } } }';
      const { data, quorate } = await run(text, {
        as: user('ada'),
        preferences: naming(['a', 'x']),
      });
      return { data, quorate };
    };
    const before = await ask();
    await put('Task', 'x', { owner: 'bob', status: 'todo', hours: 9 });
    expect(await ask()).toEqual(before);
    expect(before.quorate.counted.fields).toEqual({
      'a.totalCount': { records: [{ id: 'a' }] },
      'b.aggregate': { records: [{ id: 'a', hours: 1 }], sizes: { hours: 8 } },
      'c.groups': { records: [{ id: 'a', status: 'todo' }] },
    });
  }));

test('invalid and surplus IDs are left out of the report, and other input is refused', () =>
  withTasks({}, async ({ run }) => {
    const ids = ['', '\0', '\ud800', 'x'.repeat(5_000), ...Array(95).fill('a'), '"{,\\', 'c'];
    const { data, quorate } = await run('{ tasks { totalCount } }', { preferences: naming(ids) });
    expect([data.tasks.totalCount, quorate.counted.ids]).toEqual([8, { Task: ['a', '"{,\\'] }]);
    for (const pending of [1, [], { Task: 'a' }, { Task: [1] }])
      expect(() => parseExtension({ pending })).toThrow(/pending/);
  }));
