import { expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { shapes } from '../../../src/api/graphql/extensions/store/shapes.ts';
import { createTenantStore } from '../../../src/api/graphql/extensions/store/tenant-store.ts';
import { app, errorOf, schema, withStore, writer } from './support.ts';

const withTenantStore = (body, quota) =>
  withStore((setup) => body(createTenantStore(setup.services, 't'), setup), quota);

// These two stand for the fields of a tenant's models.
const builtIn = Object.keys(shapes).filter((name) => !['query', 'summarize'].includes(name));

test.each(builtIn)('%s takes the arguments of its GraphQL field', (method) => {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const field = roots.map((root) => root.getFields()[method]).find(Boolean);
  const names = Object.keys(shapes[method]).filter((name) => name !== 'signal');
  expect(names.toSorted()).toEqual(field.args.map(({ name }) => name).toSorted());
});

test('writes, reads and deletes a key', () =>
  withTenantStore(async ({ get, put, delete: remove }) => {
    expect((await get(app('a'))).entry).toMatchObject({ exists: false, value: null, siblings: [] });
    const written = await put(app('a', { value: { n: 1 }, ttlSeconds: 60, consistency: 'ALL' }));
    expect(written.receipt).toMatchObject({ level: 'ALL', answered: 3 });
    const { entry, receipt } = await get(app('a', { replicas: 1, consistency: null }));
    expect(entry).toMatchObject({ ...app('a'), exists: true, value: { n: 1 }, inConflict: false });
    expect(Date.parse(entry.expiresAt) - Date.parse(entry.updatedAt)).toBeGreaterThan(59_000);
    expect(receipt.required).toBe(1);
    expect((await remove(app('a', { context: entry.context }))).entry.exists).toBe(false);
  }));

test('shows siblings, and their context replaces them', () =>
  withTenantStore(async (store) => {
    for (const value of [1, 2]) await store.put(app('a', { value }));
    const { entry } = await store.get(app('a'));
    expect(entry).toMatchObject({ exists: true, inConflict: true, value: null });
    expect(entry.siblings.map(({ value }) => value)).toEqual([2, 1]);
    const merged = await store.put(app('a', { value: 3, context: entry.context }));
    expect(merged.entry).toMatchObject({ inConflict: false, value: 3 });
  }));

test('a read-modify-write keeps large numbers', () =>
  withTenantStore(async (store, { services }) => {
    await services.store.put(writer, app('a', { value: '{"id":9007199254740993,"n":1.0}' }), {});
    const { value } = (await store.get(app('a'))).entry;
    const change = { expect: { value }, value: { ...value, n: value.n + 1 } };
    expect((await store.compareAndSet(app('a', change))).applied).toBe(true);
    const { entry } = await services.store.get(writer, app('a'), {});
    expect(entry.live[0].value).toBe('{"id":9007199254740993,"n":2}');
  }));

test('compareAndSet applies once, and null deletes', () =>
  withTenantStore(async (store) => {
    const create = (value) => store.compareAndSet(app('a', { expect: { absent: true }, value }));
    expect(await create(1)).toMatchObject({ applied: true, receipt: { level: 'LINEARIZABLE' } });
    const { applied, writeId, entry } = await create(2);
    expect([applied, writeId, entry.value]).toEqual([false, null, 1]);
    const deletion = app('a', { expect: { context: entry.context }, value: null });
    expect((await store.compareAndSet(deletion)).entry.exists).toBe(false);
  }));

test('edits a document', () =>
  withTenantStore(async (store) => {
    const doc = { keyspace: 'docs', key: 'd' };
    await store.put({ ...doc, value: { old: 1, tags: ['x'] } });
    const changes = [
      { set: { path: '/name', value: 'Ada' } },
      { unset: { path: '/old' } },
      { add: { path: '/tags', value: 'y' } },
      { remove: { path: '/tags', value: 'x' } },
      { increment: { path: '/n' } },
    ];
    await store.update({ ...doc, changes });
    const { entry } = await store.increment({ ...doc, path: '/n', by: 2.5 });
    expect(entry.value).toEqual({ name: 'Ada', tags: ['y'], n: 3.5 });
  }));

test('writes, lists, finds and deletes many keys', () =>
  withTenantStore(async (store, { services }) => {
    const keyspace = 'app';
    await services.store.createIndex(writer, keyspace, { name: 'byOdd', fields: ['/odd'] });
    const items = [1, 2, 3, 4, 5].map((n) => ({ key: `k${n}`, value: { odd: n % 2 === 1 } }));
    const bad = { key: 'k6', value: 1, context: 'forged' };
    const { results } = await store.putMany({ keyspace, items: [...items, bad] });
    expect(results[0]).toMatchObject({ key: 'k1', error: null, receipt: { required: 2 } });
    expect(results[5]).toMatchObject({ key: 'k6', entry: null, error: { outcome: 'NONE' } });
    const { entries } = await store.getMany({ keyspace, keys: ['k2', 'k6'] });
    expect(entries.map(({ value }) => value)).toEqual([{ odd: false }, null]);

    const keysOf = ({ nodes }) => nodes.map(({ key }) => key).join();
    const page = await store.range({ keyspace, prefix: 'k', first: 2 });
    expect([keysOf(page), page.pageInfo.hasNextPage]).toEqual(['k1,k2', true]);
    const after = page.pageInfo.endCursor;
    expect(keysOf(await store.range({ keyspace, prefix: 'k', after }))).toBe('k3,k4,k5');
    expect(keysOf(await store.find({ keyspace, index: 'byOdd', equal: [false] }))).toBe('k2,k4');

    expect((await store.deleteMany({ keyspace, keys: ['k1', 'k6'] })).deleted).toBe(1);
    expect((await store.deleteRange({ keyspace, to: 'k3' })).deleted).toBe(1);
    expect(await store.deleteRange({ keyspace, prefix: '' })).toMatchObject({
      ...{ deleted: 3, failed: [], hasNextPage: false },
    });
  }));

test('resolves a write, waits for its replication, and does not repeat it', () =>
  withTenantStore(async (store) => {
    const write = app('a', { value: 1, consistency: 'ONE', idempotencyKey: 'once' });
    const { writeId } = await store.put(write);
    const receipt = await store.awaitReplication(app('a', { writeId, consistency: 'ALL' }));
    expect(receipt).toMatchObject({ level: 'ALL', required: 3 });
    expect(await store.resolveWrite(app('a', { writeId }))).toBe('APPLIED');
    expect((await store.put(write)).entry.siblings).toHaveLength(1);
  }));

test('refuses bad arguments, and writes nothing', () =>
  withTenantStore(async (store) => {
    await store.put(app('kept', { value: 1 }));
    const cases = [
      ['get', undefined, '"options" must be an object; got undefined'],
      ['get', app(7), '"key" must be a string; got a number'],
      ['get', app('a', { consistency: 'quorum' }), 'LINEARIZABLE; got "quorum"'],
      ['get', app('a', { consistency: 'constructor' }), 'must be one of'],
      ['get', app('a', { timeoutMs: '5' }), '"timeoutMs" must be an integer; got a string'],
      ['get', app('a', { replicas: 4 }), 'must be from 1 to 3'],
      ['getMany', { keyspace: 'app', keys: 'a' }, '"keys" must be an array'],
      ['put', app('a', { value: 1, ttl: 5 }), 'Unknown argument "ttl". Expected one of:'],
      ['put', app('a', { value: 1, overwrite: 'false' }), 'must be true or false'],
      ['put', app('a'), '"value", which is undefined'],
      ['put', app('a', { value: null }), 'must not be null'],
      ['putMany', { keyspace: 'app', items: [{ key: 'a', value: NaN }] }, '"items[0].value"'],
      ['increment', app('a', { by: NaN }), 'must be a finite number; got NaN'],
      ['update', app('a', { changes: [{}] }), '"changes[0]" must set exactly one of'],
      ['compareAndSet', app('kept', { expect: { value: 1 } }), 'To delete the key, pass null'],
      ['compareAndSet', app('a', { expect: { absent: true, value: 1 }, value: 2 }), 'exactly one'],
      ['deleteRange', { keyspace: 'app', prefix: undefined }, 'pass an empty prefix'],
      ['awaitReplication', app('a', { writeId: 'w' }), '"consistency" must be one of'],
    ];
    for (const [method, options, message] of cases) {
      const error = await errorOf(store[method](options));
      expect(error).toBeInstanceOf(StoreError);
      expect([error.code, error.message]).toEqual([
        'BAD_USER_INPUT',
        expect.stringContaining(message),
      ]);
    }
    expect(() => store.changes({ keyspace: 'app', prefx: 'a' })).toThrow('Unknown argument');
    expect((await store.range({ keyspace: 'app' })).nodes.map(({ key }) => key)).toEqual(['kept']);
  }));

test('follows a tenant that is dropped and created again', () =>
  withTenantStore(async (store, { services, world }) => {
    await store.put(app('a', { value: 1 }));
    await services.tenants.tenants.drop('t');
    await expect(store.get(app('a'))).rejects.toThrow('Tenant "t" was dropped.');
    await services.tenants.tenants.create('t', {});
    await world.createKeyspace('t@2', 'app', {});
    expect((await store.get(app('a'))).entry.exists).toBe(false);
    for (const name of ['other', 't@2', '$system', ''])
      await expect(createTenantStore(services, name).get(app('a'))).rejects.toThrow(
        `Tenant "${name}" does not exist.`,
      );
  }));

test('accepts a tenant that has keyspaces but no record yet', () =>
  withStore(async ({ services, world }) => {
    await world.createKeyspace('configured', 'app', {});
    const { entry } = await createTenantStore(services, 'configured').put(app('a', { value: 1 }));
    expect(entry.value).toBe(1);
  }));

test("each call outside a request counts toward the tenant's quotas", () =>
  withTenantStore(
    async (store, { services, world }) => {
      const calls = await Promise.allSettled([1, 2, 3].map(() => store.get(app('a'))));
      const outcomes = calls.map(({ reason }) => reason?.details.quota);
      expect(outcomes).toEqual([undefined, undefined, 'requestsPerSecond']);
      await world.sleep(1_000);
      expect((await errorOf(store.get(app('a', { consistency: 'ALL' })))).code).toBe(
        'LEVEL_NOT_ALLOWED',
      );
      const { operations, bytes } = services.admission.budget;
      expect([operations, bytes]).toEqual([0, 0]);
    },
    { requestsPerSecond: 2, allowedLevels: ['QUORUM'] },
  ));
