import { expect, test } from '@jest/globals';
import { getIntrospectionQuery, parse } from 'graphql';
import { SchemaCache } from '../../src/graphql/tenant-schemas/schema-cache.ts';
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
