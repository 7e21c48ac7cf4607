import { gql } from '@apollo/client';
import { useQuery, useSubscription } from '@apollo/client/react';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { ownerOf } from '../../packages/client/src/identity/credential-owner.ts';
import { sessionLink, signIn, signOut } from '../../packages/client/src/quorate-link.ts';
import { useCounter, useEntry, useOutbox, useRange } from '../../packages/client/src/react.ts';
import { tokenOf } from './fake-network.ts';
import { createWorld, finish, pass } from './world.ts';

const ks = 'merge';
let world;
beforeEach(async () => {
  world = await createWorld([ks]);
  for (const tenant of ['ann', 'bob']) await world.put(ks, 'k', `of ${tenant}`, { tenant });
});
afterEach(() => world.close());

const query = gql`
  {
    get(keyspace: "merge", key: "k") {
      entry {
        id
        current {
          revision
          value
        }
      }
    }
  }
`;
const feed = gql`
  subscription ($keyspace: String!) {
    changes(keyspace: $keyspace) {
      ... on EntryChanged {
        entry {
          id
          current {
            revision
            value
          }
        }
      }
    }
  }
`;
const usePage = () => ({
  entry: useEntry(ks, 'k'),
  likes: useCounter(ks, 'likes'),
  range: useRange(ks),
  outbox: useOutbox(),
  queried: useQuery(query).data?.get.entry.current.value,
  heard: useSubscription(feed, { variables: { keyspace: ks } }).data?.changes.entry?.current.value,
});
const textOf = (renders) =>
  JSON.stringify(
    renders.map((one) => [one.entry.value, one.range.entries, one.queried, one.heard]),
  );
const valueOf = async (key, tenant) => (await world.stored(ks, key, tenant)).value;

describe.each([
  ['synchronous', () => world.token],
  ['asynchronous', async () => world.token],
])('with a %s credential', (_name, credential) => {
  let client;
  let page;
  beforeEach(async () => {
    client = world.connect({ credential });
    page = await world.open(client, usePage);
  });

  test('another user is noticed without a call, and gets nothing of the previous one', async () => {
    world.token = tokenOf('bob');
    await world.put(ks, 'k', 'secret of ann');
    await pass(2_000);
    expect(textOf(page.seen)).not.toContain('secret');
    expect(textOf([page.now])).not.toContain('ann');
    await world.put(ks, 'k', 'news of bob', { tenant: 'bob' });
    await pass();
    expect(page.now).toMatchObject({
      entry: { value: 'news of bob' },
      queried: 'news of bob',
      heard: 'news of bob',
    });
    expect([...world.network.sockets].map(({ tenant }) => tenant)).toEqual(['bob']);
  });

  test("a hook or query that starts just after the switch never sees the previous user's cache", async () => {
    page.close();
    await pass();
    world.token = tokenOf('bob');
    const queried = client.query({ query });
    const next = await world.open(client, () => useEntry(ks, 'k').value);
    expect(new Set(next.seen)).toEqual(new Set([undefined, 'of bob']));
    expect((await finish(queried)).data.get.entry.current.value).toBe('of bob');
  });

  test('pending writes wait for their own user', async () => {
    world.network.cut();
    const saves = [page.now.entry.set('draft of ann'), page.now.likes.increment(7)];
    await pass();
    world.token = tokenOf('bob');
    world.network.isDown = false;
    await pass(30_000);
    expect(page.now).toMatchObject({ entry: { value: 'of bob' }, outbox: { waiting: 0 } });
    expect([await valueOf('k', 'bob'), await valueOf('likes', 'bob')]).toEqual(['of bob', null]);
    world.token = tokenOf('ann');
    expect(await finish(Promise.all(saves))).toEqual([true, true]);
    expect([await valueOf('k', 'ann'), await valueOf('likes', 'ann')]).toEqual(['draft of ann', 7]);
  });

  test("a save from the previous user's screen reaches neither user", async () => {
    const { set } = page.now.entry;
    world.token = tokenOf('bob');
    expect(await finish(set('early'))).toBe(false);
    expect(await finish(set('late'))).toBe(false);
    world.token = tokenOf('ann');
    await pass(5_000);
    expect([await valueOf('k', 'ann'), await valueOf('k', 'bob')]).toEqual(['of ann', 'of bob']);
  });

  test("the application's own mutation is not retried for the next user", async () => {
    world.network.cut();
    const mutation = gql`
      mutation {
        increment(keyspace: "merge", key: "likes", idempotencyKey: "one") {
          writeId
        }
      }
    `;
    const failure = client.mutate({ mutation }).catch((error) => error.name);
    await pass(20);
    world.token = tokenOf('bob');
    world.network.isDown = false;
    expect(await finish(failure)).toBe('IdentityError');
    await pass(5_000);
    expect(await valueOf('likes', 'bob')).toBe(null);
  });

  test('a refreshed token changes nothing', async () => {
    const before = [[...world.network.sockets], world.network.requests.length, page.seen.length];
    world.token = tokenOf('ann', { role: 'ADMIN' });
    await pass(5_000);
    expect([[...world.network.sockets], world.network.requests.length, page.seen.length]).toEqual(
      before,
    );
  });

  test.each([false, true])(
    'signOut clears everything (discardWrites: %s)',
    async (discardWrites) => {
      world.network.cut();
      const saved = page.now.entry.set('draft of ann');
      await pass();
      await finish(signOut(client, { discardWrites }));
      world.network.isDown = false;
      await pass(30_000);
      expect(textOf([page.now]) + JSON.stringify(client.extract(true))).not.toContain('ann');
      expect([world.network.sockets.size, page.now.entry.error.name]).toEqual([0, 'IdentityError']);
      await finish(signIn(client));
      expect(await finish(saved)).toBe(!discardWrites);
      await pass(15_000);
      expect(page.now.entry.value).toBe(discardWrites ? 'of ann' : 'draft of ann');
    },
  );
});

test.each([
  ['returns the expired token', () => world.token],
  ['returns nothing', () => undefined],
  [
    'throws',
    () => {
      throw new Error('cannot refresh');
    },
  ],
])(
  'writes wait a quarter of an hour for a new token while the application %s',
  async (_name, stale) => {
    let source = () => world.token;
    world.token = tokenOf('ann', { exp: Date.now() / 1000 + 5 });
    const page = await world.open(
      world.connect({ credential: () => source(), identityCheckMs: 10_000 }),
      usePage,
    );
    world.network.cut();
    await pass(10);
    const { entry, likes } = page.now;
    const saves = [entry.set('offline')];
    await pass(6_000);
    world.network.isDown = false;
    saves.push(likes.increment());
    source = stale;
    await pass(15 * 60_000);
    source = () => tokenOf('ann');
    expect(await finish(Promise.all(saves))).toEqual([true, true]);
    expect([await valueOf('k', 'ann'), await valueOf('likes', 'ann')]).toEqual(['offline', 1]);
  },
);

test('useOutbox reports a rejected token; a fixed credential that is rejected fails the write', async () => {
  world.token = tokenOf('ann', { exp: 1 });
  const page = await world.open(world.connect(), usePage);
  void page.now.entry.set('waits');
  await pass();
  expect(page.now.outbox).toMatchObject({ waiting: 1, needsCredential: true });
  const fixed = await world.open(world.connect({ credential: world.token }), usePage);
  expect(await finish(fixed.now.entry.set('fails'))).toBe(false);
});

test('a slow credential call does not bring back the previous user', async () => {
  let delayMs = 0;
  const credential = () => new Promise((resolve) => setTimeout(resolve, delayMs, world.token));
  const client = world.connect({ credential });
  const page = await world.open(client, () => useEntry(ks, 'k'));
  delayMs = 3_000;
  await pass(600);
  [delayMs, world.token] = [0, tokenOf('bob')];
  await finish(signIn(client));
  await pass(100);
  const renders = page.seen.length;
  await pass(5_000);
  expect([page.now.value, page.seen.length]).toEqual(['of bob', renders]);
});

test('a stored session survives a reload for its own user only', async () => {
  const items = new Map([['quorate-session', 'of-ann']]);
  const storage = {
    getItem: (key) => items.get(key) ?? null,
    setItem: items.set.bind(items),
    removeItem: items.delete.bind(items),
  };
  const tokens = [];
  for (const user of ['ann', 'ann', 'bob']) {
    const session = sessionLink({ storage });
    await finish(signIn(world.connect({ session, credential: () => tokenOf(user) })));
    tokens.push(session.token);
  }
  expect(tokens).toEqual(['of-ann', 'of-ann', '']);
});

test('a client without user tracking discards pending writes on session.reset()', async () => {
  const session = sessionLink();
  const page = world.show(world.connect({ session, credential: undefined }), () =>
    useEntry(ks, 'k'),
  );
  world.network.cut();
  const saved = page.now.set('draft');
  await pass();
  session.reset();
  expect(await finish(saved)).toBe(false);
});

test.each([
  [
    { iat: 1, sid: 'x', origin_jti: 'y', org_role: 'admin', 'https://account.example/visits': 3 },
    true,
  ],
  [{ sub: 'other' }, false],
  [{ iss: 'other' }, false],
  [{ tenant: 'other' }, false],
  [{ org_id: 'other' }, false],
  [{ 'https://app.example/tenantId': 'other' }, false],
  [{ app_metadata: { workspace: 'other' } }, false],
])('a token with %j has the same owner: %s', (claims, isSame) => {
  expect(ownerOf(tokenOf('ann', claims)) === ownerOf(tokenOf('ann'))).toBe(isSame);
});

test('an increment that was never sent waits for as long as the credential function throws', async () => {
  let isBroken = false;
  const credential = async () =>
    isBroken ? Promise.reject(new Error('cannot refresh')) : world.token;
  const page = await world.open(world.connect({ credential, identityCheckMs: 10_000 }), () =>
    useCounter(ks, 'likes'),
  );
  await finish(page.now.increment());
  isBroken = true;
  const saved = page.now.increment();
  await pass(15 * 60_000);
  isBroken = false;
  expect([await finish(saved), await valueOf('likes', 'ann')]).toEqual([true, 2]);
});

test.each([
  ['at once', (client) => [signOut(client), (world.token = tokenOf('bob'))], 'of bob'],
  ['just before', (client) => [(world.token = tokenOf('bob')), signOut(client)], 'of bob'],
  [
    'later',
    (client) => [signOut(client), setTimeout(() => (world.token = tokenOf('bob')), 900)],
    'of bob',
  ],
  ['through signIn', (client) => [signOut(client).then(() => signIn(client))], 'of ann'],
])('signOut resets the store once if the next user arrives %s', async (_, change, expected) => {
  for (const credential of [() => world.token, async () => world.token]) {
    world.token = tokenOf('ann');
    const client = world.connect({ credential });
    const page = await world.open(client, () => [useQuery(query), useEntry(ks, 'k')]);
    let resets = 0;
    client.onResetStore(async () => resets++);
    await finish(Promise.all(change(client)));
    await pass(3_000);
    const [{ data, error }, { value }] = page.now;
    expect([resets, error]).toEqual([1, undefined]);
    expect([data.get.entry.current.value, value]).toEqual([expected, expected]);
  }
});
