import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { byOwner, clusterWith, keyOf, keysOwnedBy } from './build-support.ts';

describe('createIndex', () => {
  test.each([
    { conflicts: 'SIBLINGS' },
    { conflicts: 'MERGE' },
    { conflicts: 'LAST_WRITE_WINS' },
    { replication: 'LEADER' },
  ])('returns the index of a small keyspace ready: %j', async (settings) => {
    const cluster = await clusterWith(25, { settings });
    expect(await cluster.create()).toMatchObject({ ...byOwner, isReady: true });
    const via = cluster.there;
    expect(await cluster.find('bob', { via, level: 'ALL' })).toEqual(keysOwnedBy('bob', 25));
    await cluster.expectVerified(2 * 3 * 25);
  });

  test('returns BUILDING for a large keyspace, and progress grows to 1', async () => {
    const cluster = await clusterWith(150);
    cluster.slowPages();
    expect(await cluster.create()).toMatchObject({ isReady: false });
    expect(await rejectionOf(cluster.find('ada'))).toMatchObject({ code: 'INDEX_BUILDING' });
    const seen = [];
    await cluster.until(async () => {
      seen.push(await cluster.call('indexProgress'));
      return seen.at(-1) === 1;
    });
    expect(seen).toEqual(seen.toSorted((a, b) => a - b));
    expect(new Set(seen).size).toBeGreaterThan(5);
    await cluster.untilReady({ withinMs: 1_000 });
    expect(await cluster.find('ada')).toEqual(keysOwnedBy('ada', 150));
  });

  test('refuses a name that is taken, and says whether the fields are the same', async () => {
    const cluster = await clusterWith(0);
    const via = cluster.there;
    await cluster.record({ via });
    await cluster.create();
    expect(await rejectionOf(cluster.create(byOwner, { via }))).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: 'Index "byOwner" already exists in keyspace "tasks" with the same fields.',
    });
    const other = await rejectionOf(cluster.create({ name: 'byOwner', fields: ['/nth'] }));
    expect(other.message).toContain('with different fields: ["/owner"]');
  });

  test('lets one of two concurrent requests for a name win', async () => {
    const cluster = await clusterWith(5);
    const requests = cluster.gateways.map(({ store }) => store.createIndex(me, 'tasks', byOwner));
    const results = await cluster.run(Promise.allSettled(requests));
    const outcomes = results.map(({ reason }) => reason?.code ?? 'OK');
    expect(outcomes.toSorted()).toEqual(['BAD_USER_INPUT', 'OK']);
    expect((await cluster.record()).indexes).toHaveLength(1);
  });

  test('refuses the 17th index, a malformed field and an unknown keyspace', async () => {
    const cluster = await clusterWith(0);
    const malformed = await rejectionOf(cluster.create({ name: 'a', fields: ['owner'] }));
    expect(malformed.message).toContain('JSON Pointer');
    const unknown = await rejectionOf(cluster.create(byOwner, { keyspace: 'none' }));
    expect(unknown.code).toBe('KEYSPACE_NOT_FOUND');
    expect((await cluster.record()).indexes).toBeUndefined();
    for (let nth = 0; nth < 16; nth += 1) await cluster.create({ name: `i${nth}`, fields: ['/a'] });
    expect(await rejectionOf(cluster.create())).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining('already has 16 indexes (limit 16)'),
    });
    expect(new Set((await cluster.record()).indexes.map(({ id }) => id)).size).toBe(16);
  });

  test('refuses a keyspace that is being restored, which the restore itself can index', async () => {
    const cluster = await clusterWith(0);
    const { directory, indexes, indexBuilder } = cluster.here;
    const closed = await cluster.run(directory.create(me.tenant, 'old', {}, { isRestored: true }));
    const refusal = await rejectionOf(cluster.create(byOwner, { keyspace: 'old' }));
    expect(refusal.code).toBe('KEYSPACE_RESTORING');
    await cluster.run(indexBuilder.build(await cluster.run(indexes.add(closed, byOwner))));
    expect(await cluster.record({ keyspace: 'old' })).toMatchObject({
      isBeingRestored: true,
      indexes: [{ name: 'byOwner', isReady: true }],
    });
  });
});

describe('the catalog', () => {
  test('survives updateKeyspace, and starts empty in a recreated keyspace', async () => {
    const cluster = await clusterWith(5);
    const { store } = cluster.here;
    await cluster.create();
    const { indexes, indexVersion } = await cluster.record();
    // Setting `listsExpiring` takes another version.
    expect(indexes[0].id).toBe((indexVersion - 1).toString(36));
    const updated = await cluster.run(store.updateKeyspace(me, 'tasks', { maxSiblings: 5 }));
    expect(updated).toMatchObject({ indexes, indexVersion });
    await cluster.run(store.dropKeyspace(me, 'tasks'));
    await cluster.fill(2);
    expect((await cluster.record()).indexes).toBeUndefined();
    await cluster.create();
    await cluster.expectVerified(2 * 3 * 2);
  });

  test('overtakes the replicas after the directory was rolled back', async () => {
    const cluster = await clusterWith(5);
    await cluster.create();
    const before = await cluster.record();
    await cluster.call('dropIndex');
    await cluster.clock.advance(100);
    const older = { version: before.indexVersion, indexes: before.indexes };
    await cluster.run(cluster.here.directory.changeCatalog(before, () => older));
    expect(await rejectionOf(cluster.find('ada'))).toMatchObject({ code: 'INDEX_BUILDING' });
    for (const replica of cluster.replicas) await cluster.untilBuiltOn(replica);
    expect(await cluster.find('ada')).toEqual(keysOwnedBy('ada', 5));
  });
});

test('indexProgress times out rather than deny an index that it could not look up', async () => {
  const cluster = await clusterWith(3);
  const via = cluster.there;
  await cluster.record({ via });
  await cluster.create();
  via.intercept = ({ method }) => (/^read/.test(method) ? cluster.clock.sleep(2_500) : undefined);
  const error = await rejectionOf(cluster.call('indexProgress', {}, { via }));
  expect(error.code).toBe('READ_TIMEOUT');
});

describe('dropIndex', () => {
  test('frees the entries, and leaves the other indexes usable throughout', async () => {
    const cluster = await clusterWith(30);
    await cluster.create();
    await cluster.create({ name: 'byNumber', fields: ['/nth'] });
    expect(await cluster.entriesOn(cluster.replicas[0])).toBe(60);
    cluster.slowPages();
    expect(await cluster.call('dropIndex', { index: 'byNumber' })).toBe(true);
    expect(await cluster.call('dropIndex', { index: 'byNumber' })).toBe(false);
    expect(await cluster.find('cy', { level: 'ALL' })).toEqual(keysOwnedBy('cy', 30));
    for (const replica of cluster.replicas) await cluster.untilBuiltOn(replica);
    for (const replica of cluster.replicas) expect(await cluster.entriesOn(replica)).toBe(30);
    await cluster.call('dropIndex');
    await cluster.clock.advance(5_000);
    for (const replica of cluster.replicas) expect(await cluster.entriesOn(replica)).toBe(0);
  });

  test('drops an index that another gateway has just created', async () => {
    const cluster = await clusterWith(3);
    await cluster.record({ via: cluster.there });
    await cluster.create();
    expect(await cluster.call('indexProgress', {}, { via: cluster.there })).toBe(1);
    expect(await cluster.call('dropIndex', {}, { via: cluster.there })).toBe(true);
  });

  test('a recreated index does not see the old entries', async () => {
    const cluster = await clusterWith(30);
    await cluster.create();
    cluster.slowPages();
    await cluster.call('dropIndex');
    await cluster.create({ name: 'byOwner', fields: ['/nth'] });
    await cluster.untilReady();
    expect(await cluster.find('ada')).toEqual([]);
    expect(await cluster.find(7)).toEqual([keyOf(7)]);
    await cluster.expectVerified(2 * 3 * 30);
  });
});

describe('skippedCounts', () => {
  const unindexable = [{ a: 1 }, { b: 2 }, { c: 3 }, [1], [2], []];
  const counts = [
    { reason: 'OBJECT', keys: 3 },
    { reason: 'LIST', keys: 3 },
  ];

  test.each([3, 5])('counts each key once on %i replicas', async (replicas) => {
    const cluster = await clusterWith(4, { replicas });
    for (const [nth, owner] of unindexable.entries()) await cluster.put(`odd-${nth}`, { owner });
    expect(await cluster.create()).toMatchObject({ isReady: true });
    expect(await cluster.call('skippedCounts')).toEqual(counts);
    await cluster.expectVerified(2 * 3 * 10);
  });

  test('uses the replicas that respond, and fails if none does', async () => {
    const cluster = await clusterWith(4);
    await cluster.create();
    expect(await cluster.call('skippedCounts')).toEqual([]);
    for (const [nth, owner] of unindexable.entries()) await cluster.put(`odd-${nth}`, { owner });
    cluster.replicas[0].all('down');
    expect(await cluster.call('skippedCounts')).toEqual(counts);
    for (const replica of cluster.replicas) replica.all('down');
    expect((await rejectionOf(cluster.call('skippedCounts'))).code).toBe('QUORUM_UNAVAILABLE');
  });
});
