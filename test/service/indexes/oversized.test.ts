import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { termsOfCell } from '../../../src/replication/indexing/cell-terms.ts';
import { indexLimits } from '../../../src/replication/indexing/definition.ts';
import { strictTermsOf } from '../../../src/replication/indexing/terms.ts';
import { me } from '../../support/bench.ts';
import { clusterWith, keyOf, refuse } from './build-support.ts';

const long = (end) => 'x'.repeat(1_021) + end;
/** Around the length at which a term is cut, with characters of each size. */
const strings = [
  '',
  'a',
  'x',
  ...['', 'a', 'ab', 'abc', 'aé', 'abé', 'a😀', 'b'.repeat(900)].map(long),
];
const filler = (count) => Array.from({ length: count }, (_, nth) => `tag ${nth}`);
const json = (value) => JSON.stringify(value);
const byTag = { name: 'byTag', fields: ['/tags/*'] };
const shapes = [['tags'], ['title', 'tags'], ['tags', 'title'], ['title', 'owner']];

/** Makes the gateway store the terms of earlier releases on these replicas. */
function writeAsEarlierRelease(gateway, catalog, replicaIds) {
  gateway.intercept = ({ method, replica, args }) => {
    if (method !== 'swap' || !args[1].terms || !replicaIds.includes(replica.id)) return;
    const terms = termsOfCell(catalog, args[1].next, strictTermsOf);
    args[1] = { ...args[1], terms: { ...args[1].terms, terms } };
  };
}

async function clusterOn(index, options) {
  const cluster = await clusterWith(0, options);
  await cluster.create(index);
  return Object.assign(cluster, await cluster.stateOn(cluster.replicas[0]));
}

async function findAll(cluster, conditions, { size = 1_000, reverse = false } = {}) {
  const keys = [];
  for (let cursor, more = true; more;) {
    const paging = reverse ? { last: size, before: cursor } : { first: size, after: cursor };
    const page = await cluster.call('find', { index: 'byTag', ...conditions, ...paging });
    const edges = reverse ? page.edges.toReversed() : page.edges;
    keys.push(...edges.map(({ entry }) => entry.key));
    cursor = (reverse ? page.startCursor : page.endCursor) ?? edges.at(-1)?.cursor;
    more = reverse ? page.hasPreviousPage : page.hasNextPage;
  }
  return reverse ? keys.toReversed() : keys;
}

const compare = (a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b));

/** A plain filter, which shares no code with the index. */
function matches(fields, { equal, prefix, from, to }, record) {
  const valuesAt = (position) => [record[fields[position]]].flat();
  if (!equal.every((value, position) => valuesAt(position).includes(value))) return false;
  if (equal.length === fields.length) return true;
  return valuesAt(equal.length).some(
    (value) =>
      value.startsWith(prefix ?? '') &&
      compare(value, from ?? '') >= 0 &&
      (to === undefined || compare(value, to) < 0),
  );
}

const argument = fc.constantFrom(...strings, 'tag 100');
const stored = fc.constantFrom(...strings, 'a\ud83d');
const record = fc.record({
  value: fc.record({
    title: stored,
    owner: stored,
    tags: fc
      .tuple(
        fc.constantFrom(0, 0, 99, 101, 1_001),
        fc.array(stored, { minLength: 1, maxLength: 3 }),
      )
      .map(([count, tags]) => [...filler(count), ...tags]),
  }),
  earlierOn: fc.subarray(['r1', 'r2', 'r3']),
  missedBy: fc.constantFrom('r2', 'r3', 'none'),
});
const query = fc.record({
  equal: fc.array(argument, { maxLength: 2 }),
  bounds: fc.oneof(
    fc.constant({}),
    fc.record({ prefix: argument }),
    fc.record({ from: argument }),
    fc.tuple(argument, argument).map((pair) => {
      const [from, to] = pair.toSorted(compare);
      return { from, to };
    }),
  ),
  size: fc.constantFrom(1, 2, 10),
});

function findsWhatAFilterFinds(prepare = () => {}) {
  const cases = [
    fc.constantFrom(...shapes),
    fc.array(record, { minLength: 3, maxLength: 6 }),
    fc.array(query, { minLength: 6, maxLength: 6 }),
  ];
  return fc.asyncProperty(...cases, async (fields, records, queries) => {
    const paths = fields.map((name) => (name === 'tags' ? '/tags/*' : `/${name}`));
    const cluster = await clusterOn({ ...byTag, fields: paths });
    prepare(cluster);
    for (const [nth, { value, earlierOn, missedBy }] of records.entries()) {
      writeAsEarlierRelease(cluster.there, cluster.catalog, earlierOn);
      const { intercept } = cluster.there;
      cluster.there.intercept = (call) =>
        call.method === 'swap' && call.replica.id === missedBy ? refuse() : intercept(call);
      await cluster.put(`k${nth}`, value, { via: cluster.there });
    }
    for (const { size, bounds, ...rest } of queries) {
      const equal = rest.equal.slice(0, fields.length);
      const { prefix, from, to } = equal.length < fields.length ? bounds : {};
      const conditions = { equal: equal.map(json), prefix, from: json(from), to: json(to) };
      const expected = records.flatMap(({ value }, nth) =>
        matches(fields, { equal, prefix, from, to }, value) ? `k${nth}` : [],
      );
      const found = await findAll(cluster, conditions, { size });
      expect(found.toSorted()).toEqual(expected);
      expect(await findAll(cluster, conditions, { reverse: true })).toEqual(found);
    }
  });
}

test('find agrees with a filter on data of any size, whichever release indexed it', () =>
  fc.assert(findsWhatAFilterFinds(), { numRuns: 40 }));

test('control: it does not if replicas conceal their overflow entries', async () => {
  const conceal = ({ replicas }) => {
    for (const { inner } of replicas) {
      const scan = inner.scan.bind(inner);
      inner.scan = async (request) => ({ ...(await scan(request)), hasOverflow: undefined });
    }
  };
  const { failed } = await fc.check(findsWhatAFilterFinds(conceal), { endOnFailure: true });
  expect(failed).toBe(true);
});

test('verification accepts the entries of either release', async () => {
  const cluster = await clusterOn(byTag);
  writeAsEarlierRelease(cluster.there, cluster.catalog, ['r1']);
  for (const tags of [filler(101), ['a', long('long')], ['\ud800']])
    await cluster.put(`k${tags.length}`, { tags }, { via: cluster.there, level: 'ALL' });
  expect((await cluster.verify({ index: 'byTag' })).differences).toEqual([]);
});

test('keys are sorted by their values, whether or not they have entries of their own', async () => {
  const cluster = await clusterOn(byTag);
  const lists = {
    d: ['a'],
    c: ['b', ...filler(1_001)],
    b: [`c${long('...')}`],
    a: ['d', ...filler(101)],
  };
  for (const [key, tags] of Object.entries(lists)) await cluster.put(key, { tags });
  expect(await findAll(cluster, {}, { size: 1 })).toEqual(['d', 'c', 'b', 'a']);
  expect(await cluster.call('skippedCounts', { index: 'byTag' })).toEqual([
    { reason: 'TOO_MANY_ELEMENTS', keys: 1 },
  ]);
});

test.each([100, indexLimits.listEntries])(
  'a set that passes %i elements only by merging is found',
  async (limit) => {
    const cluster = await clusterOn(byTag, { settings: { conflicts: 'MERGE' } });
    const add = (tags, options) => {
      const changes = tags.map((tag) => ({ kind: 'add', path: '/tags', value: json(tag) }));
      return cluster.call('update', { key: 'k', changes }, options);
    };
    await cluster.put('k', { tags: filler(limit - 1) });
    for (const [via, id] of [
      [cluster.here, 'r1'],
      [cluster.there, 'r2'],
    ]) {
      via.intercept = ({ method, replica }) =>
        method === 'swap' && replica.id !== id ? refuse() : undefined;
      await add([id], { via, level: 'ONE' });
      via.intercept = undefined;
    }
    await cluster.call('get', { key: 'k' }, { level: 'ALL' });
    for (const tag of ['r1', 'r2', 'tag 7'])
      expect(await findAll(cluster, { equal: [json(tag)] })).toEqual(['k']);
  },
);

test('a key is found although its overflow entry is replaced during the query', async () => {
  const cluster = await clusterOn(byTag);
  await cluster.put('k', { tags: filler(1_001) });
  let shortened;
  cluster.here.intercept = ({ method, args }) => {
    if (method !== 'scan' || !args[0].from.includes('!')) return undefined;
    const request = { keyspace: 'tasks', key: 'k', value: '{"tags":["tag 7"]}', overwrite: true };
    return (shortened ??= cluster.there.store.put(me, request, { level: 'ALL' }));
  };
  expect(await findAll(cluster, { equal: ['"tag 7"'] })).toEqual(['k']);
  expect(shortened).toBeDefined();
});

describe('more overflow entries than a query can hold', () => {
  const count = Math.ceil(indexLimits.overflowBytes / 250_000) + 30;
  const keys = Array.from({ length: count }, (_, nth) => keyOf(nth));
  let cluster;

  beforeAll(async () => {
    cluster = await clusterOn(byTag);
    await cluster.put('short', { tags: ['rare'] });
    for (const [nth, key] of keys.entries()) {
      // The ranks are in another order than the keys, and sizes differ.
      const tags = ['all', `rank ${100 + ((nth * 37) % count)}`, ...filler(1_000)];
      if (nth === count - 2) tags.push('rare');
      await cluster.put(key, { tags, text: 'x'.repeat(nth % 9 ? 250_000 : 10) });
    }
  });
  afterEach(() => (cluster.here.intercept = undefined));

  const byRank = keys.toSorted((a, b) => rankOf(a) - rankOf(b));
  function rankOf(key) {
    return (keys.indexOf(key) * 37) % count;
  }

  test.each([
    [{ equal: ['"rare"'] }, ['short', keys.at(-2)]],
    [{ equal: ['"all"'] }, keys],
    [{ equal: ['"all"'], keyPrefix: 'task-001' }, keys.slice(10, 20)],
    [{ prefix: 'rank' }, byRank],
  ])('are paged through for %j', async (conditions, expected) => {
    for (const reverse of [false, true])
      expect(await findAll(cluster, conditions, { reverse })).toEqual(expected);
  });

  test('end a page early if the query fixes every field', async () => {
    const page = await cluster.call('find', { index: 'byTag', equal: ['"none"'] });
    expect(page).toMatchObject({ edges: [], hasNextPage: true });
  });

  test('take only half the time of another query, which leaves the rest for another plan', async () => {
    let delay;
    cluster.here.intercept = ({ method }) =>
      method === 'scan' ? (delay ??= cluster.clock.advance(1_100)) : undefined;
    await expect(findAll(cluster, { prefix: 'rank' })).rejects.toMatchObject({
      code: 'READ_TIMEOUT',
      details: { field: 'index' },
    });
  });
});

test('a build replaces the overflow entries of an earlier release', async () => {
  const cluster = await clusterOn(byTag);
  writeAsEarlierRelease(cluster.there, cluster.catalog, ['r1', 'r2', 'r3']);
  const tags = ['a', long('long')];
  await cluster.put('k', { tags }, { via: cluster.there });
  const skipped = () => cluster.call('skippedCounts', { index: 'byTag' });
  expect(await skipped()).toEqual([{ reason: 'TOO_LONG', keys: 1 }]);
  await cluster.create();
  await cluster.untilReady();
  expect([await skipped(), await findAll(cluster, { equal: [json(tags[1])] })]).toEqual([
    [],
    ['k'],
  ]);
});

test('a build indexes stored lists, also if their entries do not fit in one page', async () => {
  const cluster = await clusterWith(0, { indexes: { pageRows: 500 } });
  for (let nth = 0; nth < 52; nth++) await cluster.put(`k${nth}`, { tags: filler(1_000) });
  const sizes = [];
  cluster.here.intercept = ({ method, args }) =>
    void (method === 'writeTerms' && sizes.push(args[0].rows.length));
  await cluster.create(byTag);
  await cluster.untilReady();
  expect(Math.max(...sizes)).toBe(50);
  expect(await findAll(cluster, { equal: ['"tag 999"'] })).toHaveLength(52);
});
