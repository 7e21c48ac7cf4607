import { describe, expect, test } from '@jest/globals';
import { verifySession } from '../../src/data/service/sessions/session-token.ts';
import { ada, admin, bob, codeOf, keysOf, user, withAccess } from './support.ts';

/** Runs the body with an index on `/n`, and a `find` that takes plain values. */
const withIndex = (body, settings = {}) =>
  withAccess(async (cluster) => {
    const { here, world } = cluster;
    await here.index('byN', ['/n']);
    const find = (caller, args = {}, options = {}, scope = {}) =>
      here.call('find')(caller, { index: 'byN', ...asConditions(args) }, options, scope);
    await body({ ...cluster, world, find });
  }, settings);

function asConditions({ equal, from, to, ...rest }) {
  const [fromText, toText] = [from, to].map((bound) => JSON.stringify(bound));
  const texts = equal?.map((value) => JSON.stringify(value));
  return { ...rest, equal: texts, from: fromText, to: toText };
}

/** Everything that a client receives. */
const responseOf = ({ edges, ...page }) => ({
  ...page,
  edges: edges.map(({ cursor, entry }) => [cursor, entry.key, entry.live]),
});

describe('find', () => {
  test('rows are filtered before the page is counted, in both directions', () =>
    withIndex(async ({ here, find }) => {
      await here.fill(45, (n) => [`posts/${99 - n}`, { n, owner: 'eve', public: n % 10 === 0 }]);
      const first = await find(bob, { first: 3 });
      expect([keysOf(first), first.hasNextPage]).toEqual([
        ['posts/99', 'posts/89', 'posts/79'],
        true,
      ]);
      const second = await find(bob, { first: 2, after: first.edges[2].cursor });
      expect([keysOf(second), second.hasNextPage]).toEqual([['posts/69', 'posts/59'], false]);
      const back = await find(bob, { last: 2, before: second.edges[0].cursor });
      expect([keysOf(back), back.hasPreviousPage]).toEqual([['posts/89', 'posts/79'], true]);
      expect(keysOf(await find(admin))).toHaveLength(45);
    }));

  test('rules on keys and lookups apply to each row', () =>
    withIndex(async ({ here, find }) => {
      await here.join('1/ada');
      const keys = ['users/bob/a', 'users/ada/a', 'other', 'boards/2/a', 'boards/1/a', 'inbox/a'];
      await here.fill(keys.length, (n) => [keys[n], { n }]);
      expect(keysOf(await find(ada))).toEqual(['users/ada/a', 'boards/1/a']);
    }));

  test('it is FORBIDDEN if the keys alone deny everything, and unfiltered if they allow everything', () =>
    withIndex(
      async ({ here, find }) => {
        await here.put(admin, 'k', { n: 1 });
        await expect(find(bob)).rejects.toThrow(
          /^User "bob" is not allowed to read any key in keyspace "app"\.$/,
        );
        const page = await find(user('ada', { staff: true }));
        expect(keysOf(page)).toEqual(['k']);
        expect(page.receipt.replicas).toEqual([]);
        expect([page.session, page.edges[0].cursor].map((token) => token.slice(0, 2))).toEqual([
          'e.',
          'e.',
        ]);
      },
      { rules: [{ keys: '**', allow: ['READ'], when: 'auth.staff' }] },
    ));

  test.each(['ONE', 'SESSION', 'CAUSAL', 'QUORUM'])(
    'hidden rows and siblings change no part of a response at %s',
    (level) =>
      withIndex(async ({ here, world, find }) => {
        await here.put(bob, 'posts/mine', { owner: 'bob', n: 5 }, { level: 'ALL' });
        const queries = [
          ...[{}, { first: 0 }, { first: 1 }, { last: 1 }, { last: 0, to: 5 }],
          ...[{ equal: [7] }, { equal: [7], first: 0 }, { from: 6 }, { prefix: 'se' }],
        ];
        const respond = async (caller) => {
          const responses = [];
          for (const args of queries)
            responses.push(responseOf(await find(caller, args, { level })));
          return responses;
        };
        const before = await respond(bob);
        const { session } = await here.put(ada, 'users/ada/a', { n: 7 }, { level: 'CAUSAL' });
        const hidden = { key: 'posts/hidden', value: '{"owner":"ada","n":"secret"}' };
        await here.call('put')(ada, hidden, { level: 'CAUSAL', session });
        await here.put(admin, 'posts/low', { owner: 'ada', n: 1 });
        await here.put(admin, 'posts/split', { owner: 'bob', n: 6 });
        await here.put(admin, 'posts/split', { owner: 'ada', n: 7 });
        await world.sleep(100);
        expect(await respond(bob)).toEqual(before);
        const forAda = await respond(ada);
        expect(forAda.filter(({ edges }) => edges.length > 0).length).toBeGreaterThan(4);
      }),
  );

  test("a hidden write's timestamp does not reach a LAST_WRITE_WINS session", () =>
    withIndex(
      async ({ world, there, find }) => {
        const { signer } = world.gateways[0].assembled;
        await there.put(admin, 'k', { owner: 'ada', n: 1 }, { level: 'ALL' });
        await world.sleep(60_000);
        const stampOf = async (caller) => {
          const { session } = await find(caller, { equal: [1] }, { level: 'SESSION' });
          return verifySession(signer, 't', session).stampUs;
        };
        const [forBob, written] = [await stampOf(bob), await stampOf(admin)];
        expect(forBob - written).toBeGreaterThan(10_000_000);
      },
      {
        conflicts: 'LAST_WRITE_WINS',
        rules: [{ keys: '**', allow: ['READ'], when: 'value.owner == auth.sub' }],
      },
    ));

  test('a session finds its own write', () =>
    withIndex(async ({ here, there }) => {
      const { session } = await here.put(ada, 'users/ada/a', { n: 1 }, { level: 'SESSION' });
      const page = await there.call('find')(ada, { index: 'byN' }, { level: 'SESSION', session });
      expect(keysOf(page)).toEqual(['users/ada/a']);
    }));

  test('rules see values that the client did not select, and hidden ones use no response size', () =>
    withIndex(async ({ here, find }) => {
      await here.put(ada, 'posts/1', { owner: 'ada', n: 1 });
      const { edges } = await find(ada, { omitValues: true });
      expect(edges.map(({ entry }) => entry.live[0].value)).toEqual(['']);
      const sizes = [];
      const responseSize = { add: (bytes) => sizes.push(bytes) };
      await find(bob, {}, {}, { responseSize });
      expect(sizes).toEqual([]);
      await find(ada, {}, {}, { responseSize });
      expect(sizes).toHaveLength(1);
    }));

  test('bad input is reported, and administration is refused', () =>
    withIndex(async ({ here, find }) => {
      await expect(find(ada, { index: 'other' })).rejects.toThrow(/no index "other"/);
      await expect(find(ada, { equal: [1, 2] })).rejects.toThrow(/"equal" has 2 values/);
      const methods = ['skippedKeys', 'verifyIndex', 'indexProgress', 'skippedCounts', 'dropIndex'];
      for (const method of methods)
        expect(await codeOf(here.call(method)(ada, { index: 'byN' }))).toBe('FORBIDDEN');
    }));

  test.each([
    ['first', 'after', 'endCursor', 'hasNextPage'],
    ['last', 'before', 'startCursor', 'hasPreviousPage'],
  ])('with "%s", short pages lose no row, and their cursors hold no hidden value', (...names) =>
    withIndex(async ({ here, world, find }) => {
      const [size, from, cursor, hasMore] = names;
      const isVisible = (n) => n % 7 === 0;
      await here.join('1/ada');
      // Each hidden row needs ten lookups of its own, so a few hundred exhaust the budget.
      const lookups = Array.from({ length: 10 }, (_, i) => `exists('members', value.b + '${i}')`);
      const when = `value.b == 'open' || ${lookups.join(' || ')}`;
      await here.store.updateKeyspace(admin, 'app', {
        rules: [{ keys: '**', allow: ['READ'], when }],
      });
      const row = (n) => ({ n: `${1_000 + n}-secret`, b: isVisible(n) ? 'open' : `b${n}-` });
      await here.fill(150, (n) => [`k${n}`, row(n)]);
      const [found, stops] = [[], []];
      for (let page = { [hasMore]: true }; page[hasMore];) {
        page = await find(ada, { [size]: 50, [from]: page[cursor] }, { timeoutMs: 30_000 });
        found.push(...keysOf(page));
        if (page[hasMore]) stops.push(page[cursor]);
      }
      const expected = Array.from({ length: 150 }, (_, n) => n).filter(isVisible);
      expect(found.toSorted()).toEqual(expected.map((n) => `k${n}`).toSorted());
      const { storageName } = await here.store.keyspace(admin, 'app');
      const { signer } = world.gateways[0].assembled;
      expect(stops).not.toEqual([]);
      for (const stop of stops)
        expect(signer.verify('cursor', ['t', storageName, 'index'], stop, 'after')).toMatch(
          /:71\d{0,2}$/,
        );
    }),
  );
});
