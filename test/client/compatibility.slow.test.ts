import { ApolloClient, HttpLink, InMemoryCache } from '@apollo/client';
import { afterEach, expect, test } from '@jest/globals';
import { quorateLink, typePolicies } from '../../packages/client/src/quorate-link.ts';
import {
  useCompareAndSet,
  useCounter,
  useEntry,
  usePresence,
  useRange,
} from '../../packages/client/src/react.ts';
import { createWorld, finish, pass } from './world.ts';

let world;
afterEach(() => world.close());

async function start(keyspace, hook) {
  world = await createWorld([keyspace]);
  return world.open(world.connect(), hook);
}

/** Rejects documents as the previous release does, whenever `isOlder` returns true. */
function useOlderGateway(isOlder = () => true) {
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request, level) => {
    const [name] = /keepExpiry|overwrite|strictContext/.exec(request.query) ?? [];
    if (!name || !isOlder()) return execute(tenant, request, level);
    const problem = name === 'strictContext' ? 'Cannot query field' : 'Unknown argument';
    return { errors: [{ message: `${problem} "${name}".` }] };
  };
}

test.each(['merge', 'leaderMerge'])('%s: hooks write to an older gateway', async (keyspace) => {
  const page = await start(keyspace, () => ({
    entry: useEntry(keyspace, 'entry'),
    counter: useCounter(keyspace, 'counter'),
    seat: useCompareAndSet(keyspace, 'seat'),
  }));
  useOlderGateway();
  const { entry, counter, seat } = page.now;
  const writes = [
    entry.set({ a: 1 }),
    entry.update({ set: { path: '/b', value: 2 } }),
    counter.increment(3),
    seat.compareAndSet('ann'),
  ];
  expect(await finish(Promise.all(writes))).toEqual([true, true, true, true]);
  expect(await world.versions(keyspace, 'entry')).toEqual([{ a: 1, b: 2 }]);
  expect(await world.versions(keyspace, 'counter')).toEqual([3]);
  expect(await world.versions(keyspace, 'seat')).toEqual(['ann']);
});

test('heartbeats replace each other at an older gateway', async () => {
  const page = await start('siblings', () => usePresence('siblings', 'room', 'ann'));
  useOlderGateway();
  await pass(45_000);
  expect(page.now.error).toBeUndefined();
  expect(await world.versions('siblings', `room/${page.now.present[0].id}`)).toEqual(['ann']);
});

test('a write does not drop an expiry at an older gateway unless it says so', async () => {
  const page = await start('siblings', () => useEntry('siblings', 'k'));
  await world.put('siblings', 'k', 'old', { ttl: 600 });
  await pass();
  useOlderGateway();
  expect(await finish(page.now.set('new'))).toBe(false);
  await pass();
  expect(page.now.error.message).toContain('keepExpiry: false');
  expect(await finish(page.now.set('new', { keepExpiry: false }))).toBe(true);
});

test.each([true, false])(
  'an increment counts once if its retry reaches the other release (older first: %s)',
  async (isOlderFirst) => {
    const page = await start('merge', () => useCounter('merge', 'k'));
    let isOlder = isOlderFirst;
    useOlderGateway(() => isOlder);
    world.network.fate = ({ query }) => {
      const isApplied = query.startsWith('mutation') && !(isOlder && query.includes('keepExpiry'));
      if (!isApplied) return {};
      world.network.fate = () => ({});
      setTimeout(() => (isOlder = !isOlder), 20);
      return { isLost: true };
    };
    const done = page.now.increment();
    await pass(5_000);
    isOlder = false;
    expect(await finish(done)).toBe(true);
    expect(await world.versions('merge', 'k')).toEqual([1]);
  },
);

test.each([
  [{ read: 'ONE', write: 'ALL' }, 'ALL'],
  [{ write: 'ALL' }, 'ALL'],
  [{ read: 'ONE' }, 'QUORUM'],
])('with the header %j, hooks write at %s', async (header, expected) => {
  const page = await start('siblings', () => useEntry('siblings', 'k'));
  world.network.level = header;
  for (const value of [1, 2]) expect(await finish(page.now.set(value))).toBe(true);
  const levels = world.network.requests
    .filter(({ query }) => query.startsWith('mutation'))
    .map(({ variables }) => variables.consistency ?? header.write ?? 'QUORUM');
  expect(levels).toEqual([expected, expected]);
});

test('after a receipt has shown write=LINEARIZABLE, a stale save is refused', async () => {
  const page = await start('siblings', () => useEntry('siblings', 'k'));
  world.network.level = { write: 'LINEARIZABLE' };
  await finish(page.now.set('first'));
  await pass(120_000);
  world.gateway.followers.clear();
  await world.put('siblings', 'k', 'theirs');
  expect(await finish(page.now.set('mine'))).toBe(false);
  expect(await world.versions('siblings', 'k')).toEqual(['theirs']);
});

test('with write=LINEARIZABLE in the header, even the first stale save is refused', async () => {
  const page = await start('siblings', () => useEntry('siblings', 'k'));
  world.network.level = { write: 'LINEARIZABLE' };
  world.gateway.followers.clear();
  await world.put('siblings', 'k', 'theirs');
  expect(await finish(page.now.set('mine'))).toBe(false);
  expect(await world.versions('siblings', 'k')).toEqual(['theirs']);
});

test('useRange takes null for a missing prefix or bound', async () => {
  const page = await start('siblings', () =>
    useRange('siblings', { prefix: null, from: null, to: null }),
  );
  await world.put('siblings', 'k', 1);
  await pass();
  expect(page.now.entries).toMatchObject([{ key: 'k' }]);
});

test("hooks send the context of the client's defaultOptions", async () => {
  world = await createWorld(['siblings']);
  const context = { headers: { authorization: `Bearer ${world.token}` } };
  const client = new ApolloClient({
    link: quorateLink(new HttpLink({ uri: 'http://gateway.test/graphql' })),
    cache: new InMemoryCache({ typePolicies }),
    defaultOptions: { watchQuery: { context }, mutate: { context } },
  });
  await world.put('siblings', 'k', 'old');
  const page = await world.open(client, () => useEntry('siblings', 'k'));
  expect(page.now.value).toBe('old');
  expect(await finish(page.now.set('new'))).toBe(true);
});
