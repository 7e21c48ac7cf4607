import { expect, test } from '@jest/globals';
import { toStore } from '../../src/data/service/store-layer.ts';

const kindsOf = {
  read: ['get', 'getEach', 'getMany', 'snapshot'],
  scan: ['range', 'find', 'findEach', 'count', 'conflicts'],
  write: [
    'put',
    'update',
    'delete',
    'compareAndSet',
    'putMany',
    'deleteMany',
    'deleteRange',
    'transact',
  ],
  resolve: ['resolveWrite', 'awaitReplication'],
};

const layerNamed = (layer: string) =>
  Object.fromEntries(
    Object.keys(kindsOf).map((method) => [method, (...args) => [layer, method, ...args]]),
  );

test('every shorthand reaches the top layer with its own kind, whatever the arguments say', () => {
  const store = toStore({ ...toStore(layerNamed('inner')), ...layerNamed('outer') });
  const [caller, options, scope] = [{ tenant: 't' }, { level: 'ONE' }, { waitedMs: 5 }];
  const request = { key: 'k', kind: 'other' };
  for (const [method, kinds] of Object.entries(kindsOf))
    for (const kind of kinds)
      expect(store[kind](caller, request, options, scope)).toEqual([
        'outer',
        method,
        { caller, options, waitedMs: 5 },
        { key: 'k', kind },
      ]);
  expect(Object.keys(store).sort()).toEqual(Object.entries(kindsOf).flat(2).sort());
});
