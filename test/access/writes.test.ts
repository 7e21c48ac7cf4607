import { describe, expect, test } from '@jest/globals';
import { ada, admin, bob, codeOf, keysOf, user, valuesOf, withAccess } from './support.ts';

const contextOf = async (gateway, caller, key) =>
  gateway.store.contextOf((await gateway.get(caller, key)).entry, caller);

describe('a write under a key rule', () => {
  test('runs at the requested level, and its receipt names no replica', () =>
    withAccess(async ({ here }) => {
      const { receipt } = await here.put(ada, 'users/ada/a', 1, { level: 'ONE' });
      expect(receipt).toMatchObject({ level: 'ONE', required: 1, replicas: [] });
      expect(await codeOf(here.put(bob, 'users/ada/a', 2))).toBe('FORBIDDEN');
    }));

  test('returns no entry without READ, and cannot test a guess about the value', () =>
    withAccess(async ({ here }) => {
      await here.put(ada, 'inbox/1', 'from ada');
      expect(valuesOf(await here.put(bob, 'inbox/1', 'from bob'))).toEqual([]);
      const cas = (expected) =>
        here.call('compareAndSet')(bob, { key: 'inbox/1', expect: expected, value: '1' });
      expect(await codeOf(cas({ value: '"guess"' }))).toBe('FORBIDDEN');
      const failed = await cas({ absent: true });
      expect([failed.applied, valuesOf(failed)]).toEqual([false, []]);
    }));

  test('users have separate idempotency keys and write IDs', () =>
    withAccess(async ({ here }) => {
      const { writeId } = await here.put(ada, 'inbox/1', 'a', { idempotencyKey: 'same' });
      await here.put(bob, 'inbox/1', 'b', { idempotencyKey: 'same' });
      expect(valuesOf(await here.get(admin, 'inbox/1')).sort()).toEqual(['a', 'b']);
      const resolve = (caller) => here.call('resolveWrite')(caller, { key: 'inbox/1', writeId });
      expect(await resolve(ada)).toBe('APPLIED');
      expect(await codeOf(resolve(bob))).toBe('BAD_USER_INPUT');
    }));

  test('a time to live requires DELETE, and lifting one requires CREATE', () =>
    withAccess(async ({ here }) => {
      await expect(here.put(ada, 'inbox/1', 1, { ttlSeconds: 9 })).rejects.toThrow(
        /requires DELETE/,
      );
      expect(await codeOf(here.put(ada, 'posts/1', { owner: 'ada' }, { ttlSeconds: 9 }))).toBe(
        'OK',
      );
      await here.join('1/ada');
      await here.put(admin, 'tasks/t', { board: '1' }, { ttlSeconds: 60 });
      const edit = (args) => here.put(ada, 'tasks/t', { board: '1' }, { overwrite: true, ...args });
      await expect(edit({})).rejects.toThrow(/requires CREATE/);
      await expect(edit({ ttlSeconds: 1 })).rejects.toThrow(/requires DELETE/);
      expect((await edit({ keepExpiry: true })).entry.live[0].expiresAtMs).toBeDefined();
    }));

  test('a retry gets its first outcome after access has ended, and a new write does not', () =>
    withAccess(async ({ world, here }) => {
      await here.join('1/ada');
      await here.put(ada, 'boards/1/a', 1, { idempotencyKey: 'first' });
      await here.leave('1/ada');
      await world.sleep(1_001);
      expect(valuesOf(await here.put(ada, 'boards/1/a', 1, { idempotencyKey: 'first' }))).toEqual(
        [],
      );
      expect(await codeOf(here.put(ada, 'boards/1/a', 1, { idempotencyKey: 'new' }))).toBe(
        'FORBIDDEN',
      );
      expect(valuesOf(await here.get(admin, 'boards/1/a'))).toEqual([1]);
    }));
});

describe.each([{}, { strictContext: true }, { conflicts: 'MERGE' }, { replication: 'LEADER' }])(
  'a write under a value rule, in %j',
  (settings) => {
    const inKeyspace = (body) => withAccess(body, settings);

    test('of two concurrent creators, exactly one becomes the owner', () =>
      inKeyspace(async ({ here, there }) => {
        const codes = await Promise.all([
          codeOf(here.put(ada, 'posts/1', { owner: 'ada' })),
          codeOf(there.put(bob, 'posts/1', { owner: 'bob' })),
        ]);
        expect(codes.toSorted()).toEqual(['FORBIDDEN', 'OK']);
        const owner = codes[0] === 'OK' ? 'ada' : 'bob';
        expect(valuesOf(await here.get(admin, 'posts/1'))).toEqual([{ owner }]);
      }));

    test('only the owner can change, transfer and delete, and anyone can create the key again', () =>
      inKeyspace(async ({ here }) => {
        const edit = async (caller, value) =>
          here.put(caller, 'posts/1', value, { context: await contextOf(here, caller, 'posts/1') });
        expect((await edit(ada, { owner: 'ada' })).receipt.level).toBe('LINEARIZABLE');
        expect(await codeOf(edit(bob, { owner: 'bob' }))).toBe('FORBIDDEN');
        expect(await codeOf(here.delete(bob, 'posts/1'))).toBe('FORBIDDEN');
        expect(valuesOf(await edit(ada, { owner: 'bob' }))).toEqual([]);
        await here.delete(bob, 'posts/1');
        expect(valuesOf(await edit(ada, { owner: 'ada', n: 2 }))).toEqual([{ owner: 'ada', n: 2 }]);
      }));

    test('a refused write leaves the key exactly as it was', () =>
      inKeyspace(async ({ world, here }) => {
        await here.put(ada, 'posts/1', { owner: 'ada' });
        await world.sleep(100);
        const { entry: before } = await here.get(admin, 'posts/1');
        const refused = here.put(bob, 'posts/1', { owner: 'bob' }, { idempotencyKey: 'k' });
        expect(await codeOf(refused)).toBe('FORBIDDEN');
        expect((await here.get(admin, 'posts/1')).entry.cell).toEqual(before.cell);
      }));

    test("a reader's failed CAS returns the entry, and uses none of the key's idempotency records", () =>
      inKeyspace(async ({ here }) => {
        await here.put(ada, 'posts/1', { owner: 'ada', public: true });
        const args = {
          key: 'posts/1',
          expect: { absent: true },
          value: '{"owner":"bob"}',
          idempotencyKey: 'k',
        };
        const failed = await here.call('compareAndSet')(bob, args);
        expect([failed.applied, valuesOf(failed).length]).toEqual([false, 1]);
        const { outcomes = new Map() } = (await here.get(admin, 'posts/1')).entry.cell;
        expect([...outcomes.values()].filter(({ applied }) => !applied)).toEqual([]);
      }));

    test('the retry of a deletion succeeds', () =>
      inKeyspace(async ({ here }) => {
        await here.put(ada, 'posts/1', { owner: 'ada' });
        const remove = () => codeOf(here.delete(ada, 'posts/1', { idempotencyKey: 'once' }));
        expect([await remove(), await remove()]).toEqual(['OK', 'OK']);
      }));

    test('a lookup that depends on the stored value is read between rounds', () =>
      inKeyspace(async ({ here }) => {
        await here.join('1/ada');
        await here.put(admin, 'tasks/t', { board: '1' });
        const edit = (caller) =>
          codeOf(here.put(caller, 'tasks/t', { board: '1', done: true }, { overwrite: true }));
        expect([await edit(bob), await edit(ada)]).toEqual(['FORBIDDEN', 'OK']);
        await here.join('1/bob');
        expect(await edit(bob)).toBe('OK');
      }));
  },
);

describe('a stale context under a value rule', () => {
  const race = async ({ here }, second, args = {}) => {
    await here.put(ada, 'posts/1', { owner: 'ada', n: 0 });
    const context = await contextOf(here, ada, 'posts/1');
    await here.put(ada, 'posts/1', { owner: 'ada', n: 1 }, { context });
    const write = () => here.put(ada, 'posts/1', second, { context, level: 'ONE', ...args });
    const result = await write().catch((error) => error);
    if (args.idempotencyKey) await write();
    return { result, stored: valuesOf(await here.get(admin, 'posts/1')) };
  };

  test('becomes one sibling on a majority, even if it is retried', () =>
    withAccess(async (world) => {
      const { result, stored } = await race(world, { owner: 'ada', n: 2 }, { idempotencyKey: 'k' });
      expect(result.receipt).toMatchObject({ level: 'ONE', required: 2 });
      expect(stored.map(({ n }) => n)).toEqual([2, 1]);
    }));

  test.each([
    ['would have another owner', { owner: 'bob' }, {}],
    ['is strict', { owner: 'ada' }, { strictContext: true }],
  ])('fails with CONFLICT if the write %s', (_name, value, args) =>
    withAccess(async (world) => {
      const { result, stored } = await race(world, value, args);
      expect([result.code, stored]).toEqual(['CONFLICT', [{ owner: 'ada', n: 1 }]]);
    }),
  );

  test('is merged in a MERGE keyspace', () =>
    withAccess(
      async (world) => {
        const { stored } = await race(world, { owner: 'ada', n: 0, extra: true });
        expect(stored).toEqual([{ owner: 'ada', n: 1, extra: true }]);
      },
      { conflicts: 'MERGE' },
    ));

  test('ALL still waits for every replica', () =>
    withAccess(async ({ here }) => {
      const { receipt } = await here.put(ada, 'posts/1', { owner: 'ada' }, { level: 'ALL' });
      expect(receipt).toMatchObject({ required: 3, answered: 3 });
    }));
});

describe('partial updates', () => {
  const increment = (gateway, caller, key, path) =>
    gateway.call('update')(caller, { key, changes: [{ kind: 'increment', path, value: '1' }] });

  test('a limit on newValue holds under concurrent increments', () =>
    withAccess(
      async ({ here, there }) => {
        const attempts = [here, there, here, there, here].map((gateway) =>
          codeOf(increment(gateway, ada, 'k', '/n')),
        );
        expect((await Promise.all(attempts)).filter((code) => code === 'OK')).toHaveLength(3);
        expect(valuesOf(await here.get(admin, 'k'))).toEqual([{ n: 3 }]);
      },
      {
        conflicts: 'MERGE',
        rules: [{ keys: 'k', allow: ['CREATE', 'UPDATE'], when: 'newValue.n <= 3' }],
      },
    ));

  test('a writer that cannot read learns nothing from the size or the elements of a document', () =>
    withAccess(
      async ({ here }) => {
        await here.put(ada, 'inbox/1', { tags: ['secret'] });
        const update = (change) => here.call('update')(bob, { key: 'inbox/1', changes: [change] });
        expect(await codeOf(update({ kind: 'remove', path: '/tags', value: '"guess"' }))).toBe(
          'FORBIDDEN',
        );
        const oversized = update({
          kind: 'set',
          path: '/x',
          value: JSON.stringify('x'.repeat(100)),
        });
        await expect(oversized).rejects.toThrow(
          /^The value would be too large \(limit 100 bytes\)/,
        );
        const messageFor = async (caller) => {
          const items = [{ key: 'inbox/1', value: JSON.stringify({ x: 'x'.repeat(85) }) }];
          return (await here.call('putMany')(caller, { items })).results[0].error.message;
        };
        expect(await messageFor(admin)).toMatch(/\d+ bytes/);
        expect(await messageFor(bob)).toMatch(
          /^The value would be too large \(limit \d+ bytes\)\.$/,
        );
      },
      { conflicts: 'MERGE', maxValueBytes: 100 },
    ));

  test('a value that lost a merge neither locks the owner out nor is shown', () =>
    withAccess(
      async ({ here }) => {
        await here.put(ada, 'posts/1', { owner: 'ada', public: true });
        const context = await contextOf(here, bob, 'posts/1');
        await here.put(ada, 'posts/1', { owner: 'bob', public: true }, { context });
        const value = { owner: 'ada2', public: true };
        await here.put(bob, 'posts/1', value, { context });
        expect(valuesOf(await here.get(admin, 'posts/1'))).toHaveLength(2);
        expect(valuesOf(await here.get(bob, 'posts/1'))).toEqual([value]);
        expect(await codeOf(here.delete(user('ada2'), 'posts/1'))).toBe('OK');
      },
      { conflicts: 'MERGE' },
    ));

  test('only a reader learns why an edit does not fit', () =>
    withAccess(
      async ({ here }) => {
        for (const key of ['posts/1', 'inbox/1'])
          await here.put(ada, key, { owner: 'ada', x: true });
        await expect(increment(here, ada, 'posts/1', '/x')).rejects.toThrow(/found true/);
        expect(await codeOf(increment(here, bob, 'posts/1', '/x'))).toBe('FORBIDDEN');
        await expect(increment(here, bob, 'inbox/1', '/x')).rejects.toThrow(/^A path is invalid/);
      },
      { conflicts: 'MERGE' },
    ));
});

describe('bulk writes', () => {
  const posts = [
    ['posts/mine', { owner: 'bob' }],
    ['posts/private', { owner: 'ada' }],
    ['posts/public', { owner: 'ada', public: true }],
    ['users/ada/a', 1],
    ['users/bob/a', 1],
  ];
  const others = ['posts/private', 'posts/public', 'users/ada/a'];

  test('putMany decides each item', () =>
    withAccess(async ({ here }) => {
      await here.fill(posts.length, (index) => posts[index]);
      const items = [...posts.map(([key]) => key), ''].map((key) => ({
        key,
        value: '{"owner":"bob"}',
      }));
      const { results } = await here.call('putMany')(bob, { items });
      expect(results.map(({ error }) => error?.code ?? 'OK').join()).toBe(
        'OK,FORBIDDEN,FORBIDDEN,FORBIDDEN,OK,BAD_USER_INPUT',
      );
    }));

  test('deleteMany reports the keys that the user can tell are denied, and ignores hidden ones', () =>
    withAccess(async ({ here }) => {
      await here.fill(posts.length, (index) => posts[index]);
      const { deleted, failed } = await here.call('deleteMany')(bob, {
        keys: posts.map(([key]) => key),
      });
      expect([deleted, failed.map(({ key }) => key)]).toEqual([2, ['users/ada/a', 'posts/public']]);
      expect(keysOf(await here.range(admin, {}))).toEqual(others);
    }));

  test("deleteRange deletes only the user's keys", () =>
    withAccess(async ({ here }) => {
      await here.fill(posts.length, (index) => posts[index]);
      expect(await here.call('deleteRange')(bob, {})).toMatchObject({
        deleted: 2,
        failed: [],
        hasNextPage: false,
      });
      expect(keysOf(await here.range(admin, {}))).toEqual(others);
    }));
});

describe('a write with a stale context under a rule on values', () => {
  test('does not delete the owner of a merged document and leave the rest', () =>
    withAccess(
      async ({ here }) => {
        await here.put(ada, 'posts/1', { owner: 'ada' });
        const context = await contextOf(here, ada, 'posts/1');
        await here.put(ada, 'posts/1', { owner: 'ada', title: 'new' }, { context });
        expect(await codeOf(here.delete(ada, 'posts/1', { context }))).toBe('CONFLICT');
        expect(valuesOf(await here.get(ada, 'posts/1'))).toEqual([{ owner: 'ada', title: 'new' }]);
      },
      { conflicts: 'MERGE' },
    ));

  test('keeps a later write of the round that its context came from', () =>
    withAccess(async ({ here }) => {
      const put = (n, args) => here.put(ada, 'posts/1', { owner: 'ada', n }, args);
      await put(0);
      const [, second, third] = await Promise.all(
        [1, 2, 3].map((n) => put(n, { overwrite: true })),
      );
      expect(second.entry.live[0].dot).toEqual(third.entry.live[0].dot);
      await put(4, { context: here.store.contextOf(second.entry, ada) });
      const kept = valuesOf(await here.get(ada, 'posts/1')).map(({ n }) => n);
      expect(kept.toSorted()).toEqual([3, 4]);
    }));
});
