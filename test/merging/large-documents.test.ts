import { afterEach, expect, test } from '@jest/globals';
import { documentVersion } from '../../src/replication/coordinator/write/compose-document.ts';
import { entryResolvers } from '../../src/api/graphql/resolvers/entries.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { isolate, watch, withIndex } from '../feed/live/support.ts';
import { caller, follow } from '../feed/simulated.ts';
import { withPauses } from '../../src/base/runtime/pauses.ts';

const size = 1_500;
const at = { keyspace: 'k', key: 'a' };
const all = { level: 'ALL' };
const { set } = Map.prototype;

afterEach(() => void (Map.prototype.set = set));

/**
 * Every pass over a document fills a map, and every step ends with a look at the clock. The most entries between two
 * looks therefore measure the longest step.
 */
function measureSteps(gateways) {
  const steps = { longest: 0, current: 0 };
  Map.prototype.set = function (key, value) {
    steps.longest = Math.max(steps.longest, ++steps.current);
    return set.call(this, key, value);
  };
  for (const { clock } of gateways.map(({ assembled }) => assembled.deps)) {
    const now = clock.monotonicMs.bind(clock);
    clock.monotonicMs = () => ((steps.current = 0), now());
  }
  return steps;
}

const numbers = Array.from({ length: size }, (_, n) => n);
const documentOf = (text) => ({
  owner: 'ada',
  due: 1,
  members: Object.fromEntries(numbers.map((n) => [`m${n}`, text])),
  list: numbers,
});
const valueOf = ({ live }) => JSON.parse(live[0].value);
const edit = (kind, path, value) => ({ kind, path, value: JSON.stringify(value) });
const update = ({ store }, changes, options, args) =>
  store.update(caller, { ...at, changes, ...args }, options);

/** Leaves one version on each replica. They conflict in every member, and each adds to the list and the counter. */
async function writeConcurrently(world, gateway) {
  const ids = gateway.assembled.cluster.members.map(({ id }) => id);
  await gateway.store.put(caller, { ...at, value: JSON.stringify(documentOf('')) }, all);
  for (const [n, id] of ids.entries()) {
    for (const each of world.gateways) isolate(world, each, ...ids.filter((other) => other !== id));
    await world.sleep(10_000);
    const changes = [
      edit('set', '/members', documentOf(id).members),
      edit('add', '/list', -1 - n),
      edit('increment', '/due', 1),
    ];
    await update(gateway, changes, { level: 'ONE' });
    if (n === ids.length - 1) break;
    world.network.heal();
  }
  world.network.heal();
  await world.sleep(10_000);
}

const merged = expect.objectContaining({ due: 4, list: [...numbers, -1, -2, -3] });
const stamp = edit('set', '/stamp', 1);

const requests = {
  async 'a get and its context'({ store, assembled }) {
    const { entry } = await store.get(caller, at, all);
    expect([valueOf(entry), entry.live.length]).toEqual([merged, 3]);
    const context = { store, principal: caller, clock: assembled.deps.clock };
    const token = await entryResolvers.Revision.context.resolve(entry, {}, context);
    const value = JSON.stringify({ ...documentOf('new'), list: numbers.toReversed() });
    const written = await store.put(caller, { ...at, value, context: token }, all);
    expect(written.entry.live.map((version) => version.value)).toEqual([value]);
  },
  async 'lists and batches'({ store }) {
    const query = { keyspace: 'k', index: 'byOwner', equal: ['"ada"', '4'] };
    const entries = [
      (await store.getMany(caller, { keyspace: 'k', keys: ['a'] }, all)).entries[0],
      (await store.range(caller, { keyspace: 'k' }, all)).edges[0].entry,
      (await store.range(caller, { keyspace: 'k' }, { level: 'CAUSAL' })).edges[0].entry,
      (await store.find(caller, query, all)).edges[0].entry,
    ];
    for (const entry of entries) expect(valueOf(entry)).toEqual(merged);
  },
  async 'an update'(gateway) {
    const { entry } = await update(gateway, [stamp], all, { idempotencyKey: 'once' });
    expect(valueOf(entry)).toMatchObject({ due: 4, stamp: 1 });
  },
  async 'updates by consensus'(gateway) {
    const increment = () =>
      update(gateway, [edit('increment', '/due', 1)], { level: 'LINEARIZABLE' });
    const results = await Promise.all([increment(), increment(), increment()]);
    expect(results.map(({ entry }) => valueOf(entry).due)).toEqual([5, 6, 7]);
  },
  async 'an overwrite'({ store }) {
    const { entry } = await store.put(caller, { ...at, value: '{"a":1}', overwrite: true }, all);
    expect(valueOf(entry)).toEqual({ a: 1 });
  },
  async 'a deletion of several keys'({ store }) {
    await store.deleteMany(caller, { keyspace: 'k', keys: ['a'] }, all);
    expect((await store.get(caller, at, all)).entry.live).toEqual([]);
  },
  async 'a new index'({ store }) {
    await store.createIndex(caller, 'k', { name: 'byDue', fields: ['/due'] });
    const query = { keyspace: 'k', index: 'byDue', equal: ['4'] };
    expect((await store.find(caller, query, all)).edges).toHaveLength(1);
  },
  async 'a snapshot of a live query'(gateway, world) {
    const { entries } = await watch(gateway, { snapshot: true });
    await world.sleep(1_000);
    expect(valueOf(entries.get('a').entry)).toEqual(merged);
  },
};

const keyspace = { conflicts: 'MERGE' };

test.each(Object.entries(requests))('a large document is merged in steps for %s', (_, request) =>
  withIndex(
    async ({ world, here, there }) => {
      const steps = measureSteps(world.gateways);
      await writeConcurrently(world, here);
      expect((await here.store.get(caller, at, all)).entry.cell.siblings).toHaveLength(3);
      await request(there, world);
      expect(steps.longest).toBeLessThan(size / 3);
    },
    { keyspace },
  ),
);

test('subscribers get the merge of large versions, and only the queries that it matches', () =>
  withIndex(
    async ({ world, here, there }) => {
      const steps = measureSteps(world.gateways);
      const [ofKey, ofSum, ofOther] = [
        await follow(there, at),
        await watch(there, { equal: ['"ada"', '4'] }),
        await watch(there, { equal: ['"bob"'] }),
      ];
      await writeConcurrently(world, here);
      await here.store.get(caller, at, all);
      await world.sleep(5_000);
      expect(ofKey.lines.at(-1)).toContain('"due":4');
      expect(valueOf(ofSum.entries.get('a').entry)).toEqual(merged);
      expect([ofSum.log.at(-1), ofOther.log]).toEqual(['+a', []]);
      expect(steps.longest).toBeLessThan(size / 3);
    },
    { keyspace },
  ));

test('the hub does not wait for the merge that a live query needs', () =>
  withIndex(
    async ({ world, here, there }) => {
      await watch(there, {});
      await writeConcurrently(world, here);
      const { cell } = (await here.store.get(caller, at, all)).entry;
      const { storageName } = await here.store.keyspace(caller, 'k');
      const change = { ...caller, storageName, key: 'b', cell: structuredClone(cell) };
      const route = () => [...there.feed.hub.queries.route('r0', change)];
      expect(withPauses(there.assembled.deps.clock, route)).toHaveLength(1);
    },
    { keyspace },
  ));

test('a write may not store more tracked changes than one step can decode', () => {
  const versionBy = (actor) => {
    const removal = (_, n) => ({ by: 0, at: '/l', kind: 'gone', text: `${n}`, of: 'old' });
    const parts = {
      dots: [[actor, 1]],
      runs: [[0, 2]],
      more: Array.from({ length: 100_001 }, removal),
    };
    return { dot: { actor, counter: 1 }, writeId: actor, writtenAtUs: 1, value: '{"l":[]}', parts };
  };
  const cell = {
    siblings: ['a', 'b'].map(versionBy),
    context: new Map([
      ['a', 1],
      ['b', 1],
    ]),
  };
  const apply = (one) => {
    const change = {
      value: '',
      writeId: 'c',
      merging: { keyspace: 'k', edits: [one], maxValueBytes: 100 },
    };
    return finish(
      documentVersion(cell, change, { dot: { actor: 'c', counter: 2 }, nowUs: 2, nowMs: 0 }),
    );
  };
  expect(() => apply(stamp)).toThrow('would track too many');
  expect(apply(edit('set', '/l', [1])).value).toBe('{"l":[1]}');
});
