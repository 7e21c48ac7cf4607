import { describe, expect, test } from '@jest/globals';
import { ada, bob, codeOf, visitor } from '../../access/support.ts';
import { app, errorOf, withStore, writer } from './support.ts';

describe('authorization', () => {
  test('store applies the rules to each user, and asTenant skips them', () =>
    withStore(async ({ start }) => {
      const [asAda, asBob] = [start(ada), start(bob)];
      await asAda.store.put(app('users/ada/cart', { value: 1 }));
      await asAda.store.put(app('posts/1', { value: { owner: 'ada', public: false } }));
      expect(await codeOf(asBob.store.get(app('users/ada/cart')))).toBe('FORBIDDEN');
      expect(await codeOf(asBob.store.put(app('users/ada/cart', { value: 2 })))).toBe('FORBIDDEN');
      const posts = async (store) =>
        (await store.range({ keyspace: 'app', prefix: 'posts/' })).nodes.length;
      expect([await posts(asAda.store), await posts(asBob.store)]).toEqual([1, 0]);
      expect(await posts(asBob.asTenant())).toBe(1);
      expect((await asBob.asTenant().get(app('users/ada/cart'))).entry.value).toBe(1);
    }));

  test('a context from either store works in the other', () =>
    withStore(async ({ start }) => {
      const { store, asTenant } = start(ada);
      let { entry } = await store.put(app('users/ada/a', { value: 0 }));
      for (const next of [asTenant(), store])
        ({ entry } = await next.put(
          app(entry.key, { value: entry.value + 1, context: entry.context }),
        ));
      expect(entry).toMatchObject({ value: 2, inConflict: false });
    }));

  test('a READER can write only through asTenant', () =>
    withStore(async ({ start }) => {
      const { store, asTenant } = start({ tenant: 't', role: 'READER' });
      const writes = {
        put: app('a', { value: 1 }),
        putMany: { keyspace: 'app', items: [] },
        update: app('a', { changes: [] }),
        increment: app('a'),
        delete: app('a'),
        deleteMany: { keyspace: 'app', keys: [] },
        deleteRange: { keyspace: 'app', prefix: '' },
        compareAndSet: app('a', { expect: { absent: true }, value: 1 }),
        resolveWrite: app('a', { writeId: 'w' }),
      };
      for (const [method, options] of Object.entries(writes))
        await expect(store[method](options)).rejects.toThrow(`${method} requires the WRITER role`);
      await asTenant().put(writes.put);
      expect((await store.get(app('a'))).entry.value).toBe(1);
    }));

  test("store keeps to the credential's keyspaces, and asTenant to its tenant", () =>
    withStore(async ({ start, world }) => {
      await world.createKeyspace('other', 'theirs', {});
      const { store, asTenant } = start({ ...writer, keyspaces: ['do*'] });
      expect(await codeOf(store.get({ keyspace: 'docs', key: 'a' }))).toBe('OK');
      expect(await codeOf(store.get(app('a')))).toBe('FORBIDDEN');
      expect(await codeOf(store.changes({ keyspace: 'app' }).next())).toBe('FORBIDDEN');
      expect(await codeOf(asTenant().get(app('a')))).toBe('OK');
      expect(await codeOf(asTenant().get({ keyspace: 'theirs', key: 'a' }))).toBe(
        'KEYSPACE_NOT_FOUND',
      );
    }));

  test('refused items of a bulk write are audited', () =>
    withStore(async ({ start, rejections }) => {
      const items = ['users/ada/a', 'users/bob/a'].map((key) => ({ key, value: 1 }));
      await start(ada).asTenant().putMany({ keyspace: 'app', items });
      expect(rejections).toEqual([]);
      await start(ada).store.putMany({ keyspace: 'app', items });
      expect(rejections).toMatchObject([
        { action: 'Mutation.custom', outcome: 'FORBIDDEN', target: { refusedItems: '1' } },
      ]);
      expect(JSON.stringify(rejections)).not.toContain('users/bob');
    }));

  test('asTenant shows a user no replica in a receipt, and no key in an error', () =>
    withStore(async ({ start }) => {
      const observe = async (principal) => {
        const store = start(principal).asTenant();
        const { receipt } = await store.put(app('secret', { value: 1, overwrite: true }));
        const strict = app('secret', {
          value: 2,
          strictContext: true,
          consistency: 'LINEARIZABLE',
        });
        const { code, details } = await errorOf(store.put(strict));
        return [receipt.replicas.length, code, details.key];
      };
      expect(await observe(ada)).toEqual([0, 'CONFLICT', undefined]);
      expect(await observe(writer)).toEqual([3, 'CONFLICT', 'secret']);
    }));

  test('caller is a frozen copy', () =>
    withStore(async ({ start }) => {
      const claims = { sub: 'ada', teams: ['a'] };
      const { caller } = start({ tenant: 't@2', role: 'USER', claims, apiKey: 'prefix' });
      expect(caller).toEqual({ tenant: 't', role: 'USER', userId: 'ada', claims });
      expect(() => caller.claims.teams.push('admins')).toThrow();
      expect(() => (caller.role = 'ADMIN')).toThrow();
      expect(Object.isFrozen(claims)).toBe(false);
      expect(start(visitor).caller).toEqual({ tenant: 't', role: 'USER', claims: {} });
    }));
});

test('the level comes from the call, the directive, the header or the keyspace', () =>
  withStore(async ({ start }) => {
    const levelOf = async (call) => (await call).receipt.level;
    const { store, asTenant, enter } = start(writer, { operation: null, read: 'ONE' });
    expect(await levelOf(store.get(app('a')))).toBe('ONE');
    expect(await levelOf(store.put(app('a', { value: 1 })))).toBe('QUORUM');
    enter('mutation @consistency(read: ALL, write: SESSION)');
    expect(await levelOf(asTenant().get(app('a')))).toBe('ALL');
    expect(await levelOf(store.put(app('a', { value: 1 })))).toBe('SESSION');
    expect(await levelOf(store.get(app('a', { consistency: 'CAUSAL' })))).toBe('CAUSAL');
    const create = app('b', { expect: { absent: true }, value: 1 });
    expect(await levelOf(store.compareAndSet(create))).toBe('LINEARIZABLE');
  }));

describe('quotas', () => {
  test('each call is charged its cost, but not as a request', () =>
    withStore(async ({ start }) => {
      const { store, asTenant, request } = start(writer);
      await store.get(app('a'));
      await asTenant().getMany({ keyspace: 'app', keys: ['a', 'b'] });
      await store.range({ keyspace: 'app', first: 10 });
      expect(request.account.totals).toMatchObject({ requests: 0, cost: 1 + 3 + 11 });
    }));

  const countAdmitted = async (store) => {
    const calls = Array.from({ length: 60 }, () => codeOf(store.get(app('users/ada/a'))));
    const codes = await Promise.all(calls);
    expect(codes.at(-1)).toBe('LIMIT_EXCEEDED');
    return codes.filter((code) => code === 'OK').length;
  };

  test("calls stop at the tenant's cost limit", () =>
    withStore(async ({ start }) => expect(await countAdmitted(start(writer).store)).toBe(40), {
      costPerSecond: 40,
    }));

  test("asTenant cannot take more than a user's share", () =>
    withStore(
      async ({ start }) => {
        expect(await countAdmitted(start(ada).asTenant())).toBe(10);
        expect(await countAdmitted(start(bob).asTenant())).toBe(10);
      },
      { costPerSecond: 40 },
    ));

  test('allowed levels and the value size apply to asTenant', () =>
    withStore(
      async ({ start }) => {
        const store = start(ada).asTenant();
        const all = { consistency: 'ALL' };
        expect(await codeOf(store.put(app('a', { value: 1 })))).toBe('OK');
        expect(await codeOf(store.put(app('a', { value: 'x'.repeat(20) })))).toBe('LIMIT_EXCEEDED');
        expect(await codeOf(store.get(app('a', all)))).toBe('LEVEL_NOT_ALLOWED');
        expect(await codeOf(store.changes(app('a', all)).next())).toBe('LEVEL_NOT_ALLOWED');
      },
      { allowedLevels: ['QUORUM'], valueBytes: 10 },
    ));
});

describe('reads', () => {
  test('concurrent gets are batched and deduplicated, and get separate values', () =>
    withStore(async ({ start, reads }) => {
      const { store } = start(ada, { operation: 'query' });
      await store.put(app('users/ada/a', { value: [] }));
      const keys = ['users/ada/a', 'users/ada/b', 'users/ada/a', 'users/bob/a'];
      const results = await Promise.allSettled(keys.map((key) => store.get(app(key))));
      expect(reads).toEqual([['users/ada/a', 'users/ada/b', 'users/bob/a']]);
      results[0].value.entry.value.push('changed');
      expect(results[2].value.entry.value).toEqual([]);
      expect(results[3].reason.code).toBe('FORBIDDEN');
    }));

  test.each(['query', 'mutation', 'subscription'])('a %s never gets a cached value', (operation) =>
    withStore(async ({ start }) => {
      // At ALL the session token stays the same, so it cannot be what tells the reads apart.
      const { store } = start(writer, { operation, read: 'ALL', write: 'ALL' });
      const other = start(writer, { write: 'ALL' }).store;
      for (const [value, source] of [store, other, other].entries()) {
        await store.get(app('a'));
        await source.put(app('a', { value, overwrite: true }));
        expect((await store.get(app('a'))).entry.value).toBe(value);
      }
    }),
  );

  test("a write clears the cache of the operation's built-in get", () =>
    withStore(async ({ start }) => {
      const { store, request } = start(writer);
      const load = () =>
        request.reads.load({ ...app('a'), call: { caller: request.principal, options: {} } });
      expect(await load()).toBe(await load());
      await store.put(app('a', { value: 1 }));
      expect((await load()).entry.live).toHaveLength(1);
    }));

  test('concurrent compareAndSet loops lose no update', () =>
    withStore(async ({ start }) => {
      const add = async ({ store }) => {
        for (;;) {
          const { value, context } = (await store.get(app('n'))).entry;
          const next = app('n', { expect: { context }, value: value + 1 });
          if ((await store.compareAndSet(next)).applied) return;
        }
      };
      await Promise.all([1, 2, 3, 4].map(() => add(start(writer))));
      expect((await start(writer).store.get(app('n'))).entry.value).toBe(4);
    }));
});
