import { describe, expect, test } from '@jest/globals';
import { getIntrospectionQuery, parse } from 'graphql';
import { SchemaCache } from '../../src/api/graphql/tenant-schemas/schema-cache.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { baseSchema, compile } from './models/support.ts';

const sdl = 'type Task @model { id: ID! title: String }';
const pushed = { version: 1, sdl, compiled: compile(sdl) };
const options = { introspection: 'by role', compiled: true, isExtended: false, maxCost: 5_000 };
const oneSchema = new SchemaCache(2 ** 30, options).get('a', pushed, baseSchema).bytes;

function createCache(schemas) {
  const cache = new SchemaCache(Math.ceil(schemas * oneSchema), options);
  return { cache, get: (tenant, record = pushed) => cache.get(tenant, record, baseSchema) };
}

test('the least recently used schema is evicted, and reused if something still holds it', () => {
  const { cache, get } = createCache(2.5);
  const [, b] = [get('a'), get('b')];
  get('a');
  get('c');
  expect(cache.bytes).toBe(2 * oneSchema);
  expect([cache.lastPushed('a'), cache.lastPushed('b')]).toEqual([pushed, undefined]);
  expect(get('b') === b).toBe(true);
});

test('a schema is rebuilt for another version or text, but not for another copy of its record', () => {
  const { get } = createCache(2);
  const isKept = (record) => get('a') === get('a', record);
  expect(isKept({ ...pushed })).toBe(true);
  expect(isKept({ ...pushed, version: 2 })).toBe(false);
  expect(isKept({ ...pushed, sdl: `${sdl} ` })).toBe(false);
});

test('a schema that is larger than the cache is still built only once', () => {
  const { get } = createCache(0.5);
  expect(get('a') === get('a')).toBe(true);
});

describe('a schema that is larger than the cache', () => {
  function lendingCache(lendableBytes) {
    const lender = { lendableBytes, lent: 0, lend: (bytes) => (lender.lent = bytes) };
    const cache = new SchemaCache(1_000, options, lender);
    return { cache, lender, get: () => cache.get('a', pushed, baseSchema) };
  }
  const withRole = (schema, role) => (finish(schema.prepareRole(role)), schema.bytes);
  const oneRole = withRole(createCache(100).get('a'), 'OPERATOR') - oneSchema;

  test('borrows the excess until it leaves, and keeps only as many roles as fit', () => {
    const { cache, lender, get } = lendingCache(oneSchema + 1.1 * oneRole);
    const schema = get();
    expect(lender.lent).toBe(oneSchema - 1_000);
    for (const role of ['ADMIN', 'OPERATOR', 'WRITER', 'ADMIN']) {
      const bytes = withRole(schema, role);
      expect(lender.lent).toBe(bytes - 1_000);
      expect(lender.lent).toBeLessThanOrEqual(lender.lendableBytes);
      expect(schema.prepareRole(role)).toBeUndefined();
    }
    cache.delete('a');
    expect(lender.lent).toBe(0);
  });

  test('is served without introspection if no role fits', () => {
    const schema = lendingCache(oneSchema).get();
    expect(() => schema.prepareRole('USER')).toThrow(/to answer introspection.*larger heap/);
  });

  test('is served if it fits without its upserts and batches, as it did in afb2d206', () => {
    const cacheOf = (bytes) => lendingCache(bytes - 1_000);
    expect(cacheOf(128_780).get().bytes).toBeGreaterThan(128_780);
    expect(cacheOf(125_000).get).toThrow(/too large/);
  });

  test('is refused, and not built again, if it does not fit at all', () => {
    const { cache, lender, get } = lendingCache(oneSchema / 2);
    expect(get).toThrow(/too large for this gateway to serve/);
    expect(() => cache.prepare({ tenant: 'a', api: 'main', base: baseSchema, pushed })).toThrow();
    expect([cache.bytes, lender.lent]).toEqual([0, 0]);
  });
});

test('role schemas and documents count toward the limit', () => {
  const { cache, get } = createCache(2.1);
  get('a');
  const b = get('b');
  b.validate(parse('{ tasks { nodes { id } } }'));
  expect(cache.bytes).toBeGreaterThan(2 * oneSchema);
  expect(cache.lastPushed('a')).toBe(pushed);
  b.visible.schemaFor(b.schema, parse(getIntrospectionQuery()), 'ADMIN');
  expect(cache.lastPushed('a')).toBeUndefined();
});

test("one tenant's documents cannot fill the cache", () => {
  const { cache, get } = createCache(100);
  const a = get('a');
  for (let count = 0; count < 100; count++)
    a.validate(Object.assign({ ...parse('{ __typename }') }, { tokenCount: 1_000 }));
  expect(cache.bytes - oneSchema).toBeLessThan(5 * 1_048_576);
});
