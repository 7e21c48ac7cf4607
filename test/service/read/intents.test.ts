import { describe, expect, test } from '@jest/globals';
import { intentOf, visibleVersions } from '../../../src/replication/causality/cell.ts';
import { indexedKeyspace, keysOf } from '../../coordinator/find-world.ts';
import { Bench, me } from '../../support/bench.ts';
import { checked, deleted, hold } from '../../support/intents.ts';
import { RegionBench } from '../../support/region-bench.ts';

const consensusOnly = { minimumWriteLevel: 'LINEARIZABLE' };
const [ada, bob] = [{ owner: 'ada' }, { owner: 'bob' }];
const changes = { changed: bob, checked, created: ada, removed: deleted };
const before = ['changed=ada', 'checked=ada', 'removed=ada', 'untouched=ada'];
const after = ['changed=bob', 'checked=ada', 'created=ada', 'untouched=ada'];

const linesOf = ({ edges }) =>
  edges.map(({ entry }) => `${entry.key}=${JSON.parse(entry.live[0].value).owner}`);

/** A keyspace with an index on the owner, and the keys of `before`. */
async function tasks(settings = consensusOnly, bench = new Bench()) {
  const world = await indexedKeyspace(['/owner'], settings, bench);
  for (const key of ['changed', 'checked', 'removed', 'untouched']) await world.put(key, ada);
  const { keyspace, call } = world;
  return {
    ...world,
    range: call('range'),
    hold: (stage, values = changes) => bench.run(hold(bench.gateway, keyspace, stage, values)),
    isLocked: (key) => bench.replicas.every((one) => intentOf(bench.held(one, keyspace, key))),
  };
}

async function allPages(read, size) {
  const pages = [];
  const [cursor, more] = size.last ? ['before', 'hasPreviousPage'] : ['after', 'hasNextPage'];
  for (let page, position; page?.[more] !== false;) {
    page = await read({ ...size, [cursor]: position });
    pages.push(keysOf(page));
    position = page.edges.at(size.last ? 0 : -1)?.cursor;
  }
  return pages;
}

describe.each([
  ['SIBLINGS', consensusOnly],
  ['MERGE', { ...consensusOnly, conflicts: 'MERGE' }],
  ['LEADER', { replication: 'LEADER' }],
])('in a %s keyspace', (_name, settings) => {
  test.each([
    ['prepared', before],
    ['aborted', before],
    ['committed', after],
  ])(
    'range and find show the committed state of a transaction that is %s',
    async (stage, lines) => {
      const world = await tasks(settings);
      await world.hold(stage);
      for (const level of ['QUORUM', 'ALL', 'READ_YOUR_WRITES', 'CAUSAL']) {
        expect(linesOf(await world.range({}, { level }))).toEqual(lines);
        for (const owner of ['ada', 'bob']) {
          const found = await world.find({ equal: [owner] }, { level });
          expect(linesOf(found)).toEqual(lines.filter((line) => line.endsWith(owner)));
        }
      }
      // The key is listed under both values, but appears once.
      expect(linesOf(await world.find({}, { level: 'QUORUM' })).toSorted()).toEqual(lines);
      expect(linesOf(await world.range({}, { level: 'ONE' }))).toEqual(before);
      expect(linesOf(await world.find({}, { level: 'ONE' }))).toEqual(before);
      expect(Object.keys(changes).every(world.isLocked)).toBe(true);
    },
  );

  test.each(['committed', 'aborted'])(
    'the index is complete before and after a transaction that is %s has finished',
    async (stage) => {
      const world = await tasks(settings);
      const verify = () => world.call('verifyIndex')({ index: 'by' });
      const transaction = await world.hold(stage);
      const during = await verify();
      await world.bench.run(transaction.finish());
      const afterward = await verify();
      expect([...during.differences, ...afterward.differences]).toEqual([]);
      expect(during.checked).toBeGreaterThan(afterward.checked);
      const found = linesOf(await world.find({}, { level: 'ONE' })).toSorted();
      expect(found).toEqual(stage === 'committed' ? after : before);
    },
  );

  test.each([
    ['deleteRange', {}],
    ['deleteMany', { keys: ['changed', 'checked', 'created', 'removed', 'untouched'] }],
  ])('%s deletes what a committed transaction has written', async (method, args) => {
    const world = await tasks(settings);
    await world.hold('committed', { ...changes, checked: deleted });
    expect(await world.call(method)(args)).toMatchObject({ deleted: 3, failed: [] });
    expect(linesOf(await world.range({}, { level: 'ALL' }))).toEqual([]);
  });
});

test('pages count a committed creation, and neither a committed deletion nor an undecided key', async () => {
  const world = await tasks();
  await world.hold('committed', { a: ada, changed: deleted, checked: deleted, created: ada });
  await world.hold('prepared', { b: ada, d: ada, removed: deleted, z: ada });
  for (const read of [world.range, world.find]) {
    const atQuorum = (args) => read(args, { level: 'QUORUM' });
    expect(await allPages(atQuorum, { first: 2 })).toEqual([
      ['a', 'created'],
      ['removed', 'untouched'],
    ]);
    expect(await allPages(atQuorum, { last: 3 })).toEqual([
      ['created', 'removed', 'untouched'],
      ['a'],
    ]);
  }
});

test.each([
  ['prepared', [['changed', 'checked', 'removed', 'untouched']]],
  ['committed', [['changed'], ['checked', 'removed', 'untouched']]],
])(
  'the size of a page counts the visible values of a transaction that is %s',
  async (stage, pages) => {
    const world = await tasks(consensusOnly, new Bench(3, undefined, 1_000));
    const large = { ...ada, text: 'x'.repeat(600) };
    await world.hold(stage, { changed: large, checked: large });
    expect(await allPages((args) => world.range(args, { level: 'QUORUM' }), { first: 9 })).toEqual(
      pages,
    );
  },
);

test('a page without values has the keys of a committed transaction', async () => {
  const world = await tasks();
  await world.hold('committed');
  const page = await world.range({ omitValues: true }, { level: 'QUORUM' });
  expect(keysOf(page)).toEqual(['changed', 'checked', 'created', 'untouched']);
  expect(page.edges.map(({ entry }) => entry.live[0].value)).toEqual(['', '', '', '']);
});

test('a committed write brings back a key that scans were skipping, even if one replica missed it', async () => {
  const world = await tasks();
  const { bench, keyspace } = world;
  await world.call('delete')({ key: 'removed' });
  await bench.quiet();
  const scan = { ...me, storageName: 'tasks', from: 'r', to: 's', limit: 9, bytes: 999 };
  const pages = await Promise.all(bench.replicas.map(({ inner }) => inner.scan(scan, {})));
  expect(pages.map(({ cells }) => cells)).toEqual([[], [], []]);
  const [first, second] = bench.holders(keyspace, 'removed');
  await world.without([first], () => world.hold('committed', { removed: bob }));
  const read = () => world.range({ prefix: 'r' }, { level: 'QUORUM' });
  expect(linesOf(await world.without([second], read))).toEqual(['removed=bob']);
});

test('a session that lists a key does not get it back after a committed deletion', async () => {
  const world = await tasks();
  const { session } = await world.put('removed', bob);
  await world.hold('committed');
  const options = { level: 'READ_YOUR_WRITES', session };
  expect(linesOf(await world.range({}, options))).toEqual(after);
  expect(linesOf(await world.find({}, options)).toSorted()).toEqual(after);
});

test('a page resolves its intents concurrently, and nothing else', async () => {
  const world = await tasks();
  await world.hold('committed');
  const { intents } = world.bench.gateway;
  const { resolve } = intents;
  let barrier, keys;
  intents.resolve = async (key, ...rest) => {
    if (keys.push(key.ref.key) === 3) barrier.resolve();
    await barrier.promise;
    return resolve(key, ...rest);
  };
  for (const read of [world.range, world.find]) {
    [barrier, keys] = [Promise.withResolvers(), []];
    await read({}, { level: 'QUORUM' });
    expect(keys.toSorted()).toEqual(['changed', 'created', 'removed']);
  }
});

test.each([
  ['prepared', ['changed']],
  ['committed', ['created']],
])('skippedKeys follows the committed values of a transaction that is %s', async (stage, keys) => {
  const world = await tasks();
  await world.put('changed', { owner: {} });
  await world.hold(stage, { changed: ada, created: { owner: {} } });
  const { nodes } = await world.call('skippedKeys')({ index: 'by' });
  expect(nodes.map(({ key }) => key)).toEqual(keys);
});

test.each([
  ['prepared', ['old']],
  ['committed', []],
])('a conflict ends only with the commit (the transaction is %s)', async (stage, keys) => {
  const world = await tasks({});
  for (const value of ['1', '2']) await world.call('put')({ key: 'old', value }, { level: 'ALL' });
  await world.hold(stage, { old: 3, changed: bob, created: ada });
  expect(keysOf(await world.call('conflicts')({}, { level: 'QUORUM' }))).toEqual(keys);
});

test('copies lists neither a prepared value nor a placeholder', async () => {
  const world = await tasks();
  const valuesOf = async (key) =>
    (await world.bench.run(world.bench.store.copies(me, { keyspace: 'tasks', key }, {}))).map(
      ({ cell }) => visibleVersions(cell).map(({ value }) => JSON.parse(value)),
    );
  const transaction = await world.hold('committed');
  expect(await valuesOf('changed')).toEqual([[ada], [ada], [ada]]);
  expect(await valuesOf('created')).toEqual([[], [], []]);
  await world.bench.run(transaction.finish());
  expect(await valuesOf('created')).toEqual([[ada], [ada], [ada]]);
});

test.each(['ONE', 'QUORUM', 'ALL'])(
  'a range at %s shows a committed transaction in a regional keyspace with one copy',
  async (level) => {
    const bench = new RegionBench({ eu: 3 });
    const regions = [{ region: 'eu', copies: 1 }];
    const keyspace = await bench.keyspace('tasks', { ...consensusOnly, regions });
    await bench.run(hold(bench.gateways.get('eu'), keyspace, 'committed', { created: ada }));
    const page = await bench.run(bench.store('eu').range(me, { keyspace: 'tasks' }, { level }));
    expect(linesOf(page)).toEqual(['created=ada']);
  },
);
