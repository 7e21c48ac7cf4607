import { InMemoryCache } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { entryQuery, type EntryNode } from '../../packages/client/src/keys/documents.ts';
import {
  singleValueState,
  addOptimisticUpdate,
} from '../../packages/client/src/keys/optimistic.ts';
import { possibleTypes, typePolicies } from '../../packages/client/src/cache/type-policies.ts';

/** Watches the keys `a` and `b`, and counts notifications. */
function page() {
  const cache = new InMemoryCache({ typePolicies, possibleTypes });
  const shown: Record<string, unknown> = {};
  const notifications = { times: 0 };
  const write = (key: string, value: unknown, revision: string): EntryNode => {
    const rest = { inConflict: false, siblings: [], context: '', updatedAt: null, expiresAt: null };
    const current = { __typename: 'Revision', revision, exists: true, value, ...rest };
    const entry = { __typename: 'Entry', id: key, key, current };
    const data = { get: { __typename: 'GetPayload', entry } };
    cache.writeQuery({ query: entryQuery, variables: { keyspace: 'k', key }, data });
    return entry;
  };
  const entries = ['a', 'b'].map((key) => write(key, 1, '1')) as [EntryNode, EntryNode];
  for (const key of ['a', 'b'])
    cache.watch({
      query: entryQuery,
      variables: { keyspace: 'k', key },
      optimistic: true,
      immediate: true,
      callback({ result }) {
        shown[key] = (result as { get: { entry: EntryNode } }).get.entry.current.value;
        notifications.times++;
      },
    });
  return { cache, shown, notifications, write, entries };
}

const plus = (by: number) => (present: { value: unknown }) =>
  singleValueState((present.value as number) + by);

test('optimistic updates stack, and can be rolled back in any order', () => {
  const { cache, shown, entries } = page();
  const ends = [10, 100, 1_000].map((by) => addOptimisticUpdate(cache, entries[0], plus(by)));
  const other = addOptimisticUpdate(cache, entries[1], () => singleValueState('x'));
  expect(shown).toEqual({ a: 1_111, b: 'x' });
  ends[1]!();
  expect(shown).toEqual({ a: 1_011, b: 'x' });
  other();
  ends[0]!();
  ends[0]!();
  expect(shown).toEqual({ a: 1_001, b: 1 });
  ends[2]!();
  expect(shown).toEqual({ a: 1, b: 1 });
});

test('the remaining updates are reapplied on top of a gateway response', () => {
  const { cache, shown, write, entries } = page();
  const ends = [10, 100].map((by) => addOptimisticUpdate(cache, entries[0], plus(by)));
  write('a', 11, '2');
  expect(shown['a']).toBe(111);
  ends[0]!();
  expect(shown['a']).toBe(111);
  write('a', 111, '3');
  ends[1]!();
  expect(shown['a']).toBe(111);
});

test('an update that throws is skipped, and the others are applied', () => {
  const { cache, shown, entries } = page();
  addOptimisticUpdate(cache, entries[0], plus(1));
  addOptimisticUpdate(cache, entries[0], () => {
    throw new Error('no');
  });
  addOptimisticUpdate(cache, entries[0], plus(1));
  expect(shown['a']).toBe(3);
});

test('rolling back one of many updates notifies watchers once and rebuilds no other layer', () => {
  const { cache, notifications, entries } = page();
  let made = 0;
  const count = (present: { value: unknown }) => {
    made++;
    return plus(1)(present);
  };
  addOptimisticUpdate(cache, entries[1], count);
  const ends = Array.from({ length: 200 }, () => addOptimisticUpdate(cache, entries[0], plus(1)));
  [made, notifications.times] = [0, 0];
  ends[0]!();
  expect([made, notifications.times]).toEqual([0, 1]);
});
