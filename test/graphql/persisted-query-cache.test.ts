import { expect, test } from '@jest/globals';
import { PersistedQueryCache } from '../../src/api/graphql/documents/persisted-query-cache.ts';

const text = 'x'.repeat(100); // 456 bytes including overhead
const limits = { documentsPerTenant: 3, bytesPerTenant: 2_000, bytes: 4_000 };

test('evicts a tenant’s least recently used document at the count limit', () => {
  const cache = new PersistedQueryCache(limits);
  for (const hash of ['a', 'b', 'c']) cache.set('shop', hash, text);
  cache.get('shop', 'a');
  cache.set('shop', 'd', text);
  expect(['a', 'b', 'c', 'd'].map((hash) => cache.get('shop', hash) === text)).toEqual([
    true,
    false,
    true,
    true,
  ]);
});

test('evicts at the byte limit and skips documents that exceed it', () => {
  const cache = new PersistedQueryCache(limits);
  cache.set('shop', 'small', text);
  cache.set('shop', 'large', 'x'.repeat(860));
  expect([cache.get('shop', 'small'), cache.get('shop', 'large')?.length]).toEqual([
    undefined,
    860,
  ]);
  cache.set('shop', 'huge', 'x'.repeat(1_000));
  expect([cache.get('shop', 'huge'), cache.get('shop', 'large')?.length]).toEqual([undefined, 860]);
});

// Eviction must pick the largest tenant, not the least recently used one.
test('a flooding tenant evicts only its own documents, and tenants are isolated', () => {
  const cache = new PersistedQueryCache({
    ...limits,
    documentsPerTenant: 1_000,
    bytesPerTenant: 4_000,
  });
  cache.set('quiet', 'q', text);
  for (let i = 0; i < 1_000; i++) cache.set('loud', `hash${i}`, text);
  expect(cache.get('quiet', 'q')).toBe(text);
  expect(cache.get('loud', 'hash999')).toBe(text);
  expect(cache.get('loud', 'hash0')).toBeUndefined();
  expect([cache.get('loud', 'q'), cache.get('quiet', 'hash999')]).toEqual([undefined, undefined]);
});

test('evicted documents no longer count toward the total limit', () => {
  const cache = new PersistedQueryCache(limits);
  for (let i = 0; i < 100; i++) cache.set('by-count', `hash${i}`, text);
  for (let i = 0; i < 100; i++) cache.set('by-size', `hash${i}`, 'x'.repeat(860));
  cache.set('third', 'a', text);
  const survivors = [
    cache.get('by-count', 'hash97'),
    cache.get('by-size', 'hash99'),
    cache.get('third', 'a'),
  ];
  expect(survivors.map((document) => document?.length)).toEqual([100, 860, 100]);
});

test('the total limit can evict the only document of a tenant', () => {
  const cache = new PersistedQueryCache({ ...limits, bytes: 500 });
  for (const tenant of ['a', 'b', 'c']) cache.set(tenant, 'hash', text);
  expect(['a', 'b', 'c'].map((tenant) => cache.get(tenant, 'hash'))).toEqual([
    undefined,
    undefined,
    text,
  ]);
});
