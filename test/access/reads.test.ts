import { describe, expect, test } from '@jest/globals';
import { revisionOf } from '../../src/data/service/entry.ts';
import { ada, admin, bob, codeOf, keysOf, user, valuesOf, visitor, withAccess } from './support.ts';

describe('get', () => {
  test('a key rule allows its user, denies others, and does not apply to other roles', () =>
    withAccess(async ({ here }) => {
      await here.put(ada, 'users/ada/note', 1);
      expect(valuesOf(await here.get(ada, 'users/ada/note'))).toEqual([1]);
      expect(valuesOf(await here.get(admin, 'users/ada/note'))).toEqual([1]);
      await expect(here.get(bob, 'users/ada/note')).rejects.toThrow(
        /^User "bob" is not allowed to read key "users\/ada\/note" in keyspace "app"\.$/,
      );
      await expect(here.get(visitor, 'users/ada/note')).rejects.toThrow(/^A visitor/);
    }));

  test('a keyspace without rules denies everything', () =>
    withAccess(async ({ here }) => {
      const args = { keyspace: 'members', key: 'k', keys: ['k'], value: '1' };
      for (const method of ['get', 'getMany', 'range', 'put', 'delete', 'deleteRange', 'copies'])
        expect([method, await codeOf(here.call(method)(ada, args))]).toEqual([method, 'FORBIDDEN']);
    }));

  test.each(['ONE', 'SESSION', 'QUORUM', 'LINEARIZABLE'])(
    'hidden, deleted and unwritten keys give the same response at %s',
    (level) =>
      withAccess(async ({ here }) => {
        const { session } = await here.put(ada, 'users/ada/secret', 1, { level: 'CAUSAL' });
        const post = { key: 'posts/hidden', value: '{"owner":"ada"}' };
        await here.call('put')(ada, post, { level: 'CAUSAL', session });
        await here.put(ada, 'posts/deleted', { owner: 'ada', public: true });
        await here.delete(ada, 'posts/deleted');
        const read = async (key) => {
          const { entry, receipt, session } = await here.get(bob, `posts/${key}`, { level });
          return [entry.live, revisionOf(entry.cell), { ...receipt, elapsedMs: 0 }, session];
        };
        const unwritten = await read('unwritten');
        expect([await read('hidden'), await read('deleted')]).toEqual([unwritten, unwritten]);
      }),
  );

  test('a key in conflict is readable only if every version is', () =>
    withAccess(async ({ here }) => {
      await here.put(admin, 'posts/1', { owner: 'ada', public: true });
      await here.put(admin, 'posts/1', { owner: 'bob' });
      expect(valuesOf(await here.get(ada, 'posts/1'))).toEqual([]);
      expect(valuesOf(await here.get(bob, 'posts/1'))).toHaveLength(2);
    }));

  test('a rule sees values that the client did not select, and hidden ones use no response size', () =>
    withAccess(async ({ here }) => {
      await here.put(ada, 'posts/1', { owner: 'ada' });
      const { entry } = await here.call('get')(ada, { key: 'posts/1', omitValues: true });
      expect(entry.live.map(({ value }) => value)).toEqual(['']);
      const sizes = [];
      const responseSize = { add: (bytes) => sizes.push(bytes) };
      await here.get(bob, 'posts/1', {}, { responseSize });
      await here.range(bob, { prefix: 'posts/' }, {}, { responseSize });
      expect(sizes).toEqual([]);
      await here.get(ada, 'posts/1', {}, { responseSize });
      expect(sizes).toHaveLength(1);
    }));

  test('a denied key fails alone in a batch of gets', () =>
    withAccess(async ({ here }) => {
      const keys = ['users/ada/a', 'users/bob/a', 'posts/1'];
      const results = await here.call('getEach')(ada, { keys });
      expect(results.map(({ code }) => code)).toEqual([undefined, 'FORBIDDEN', undefined]);
    }));

  test('in development, a denial lists the rules that were tried', () =>
    withAccess(
      ({ here }) =>
        expect(here.get(bob, 'users/ada/a')).rejects.toThrow(/Tried rules\[0\].*auth.sub == user/),
      {},
      { explainsDenials: true },
    ));
});

describe('lookups and rule changes', () => {
  test('joining takes effect immediately, and leaving within a second, on any gateway', () =>
    withAccess(async ({ world, here, there }) => {
      expect(await codeOf(here.get(ada, 'boards/1/a'))).toBe('FORBIDDEN');
      await there.join('1/ada');
      expect(await codeOf(here.get(ada, 'boards/1/a'))).toBe('OK');
      await there.leave('1/ada');
      await world.sleep(1_001);
      expect(await codeOf(here.get(ada, 'boards/1/a'))).toBe('FORBIDDEN');
    }));

  test('new rules reach another gateway within a second', () =>
    withAccess(async ({ world, here, there }) => {
      await here.get(ada, 'users/ada/a');
      await there.store.updateKeyspace(admin, 'app', { rules: [] });
      await world.sleep(1_001);
      expect(await codeOf(here.get(ada, 'users/ada/a'))).toBe('FORBIDDEN');
    }));

  test('an invalid or outdated update leaves the old rules in force', () =>
    withAccess(async ({ here }) => {
      const update = (changes) => codeOf(here.store.updateKeyspace(admin, 'app', changes));
      const invalid = [{ keys: '**', allow: ['READ'], when: 'nobody' }];
      expect(await update({ rules: invalid })).toBe('BAD_USER_INPUT');
      expect(await update({ rules: [], expectedRules: [] })).toBe('CONFLICT');
      expect(await update({ maxSiblings: 5 })).toBe('OK');
      expect(await codeOf(here.get(ada, 'users/ada/a'))).toBe('OK');
    }));

  test('a lookup in a missing keyspace denies, even if it is negated', () =>
    withAccess(async ({ here }) => expect(await codeOf(here.get(ada, 'k'))).toBe('FORBIDDEN'), {
      rules: [{ keys: '**', allow: ['READ'], when: "!exists('banned', auth.sub)" }],
    }));

  test('an ADMIN cannot reach another keyspace through a lookup', () =>
    withAccess(async ({ here }) => {
      const limited = { ...admin, keyspaces: ['app', 'new'] };
      const rules = [{ keys: '**', allow: ['READ'], when: "get('members', key) == 1" }];
      const question = { keyspace: 'app', key: 'k', operation: 'READ', rules };
      const codes = await Promise.all([
        codeOf(here.store.updateKeyspace(limited, 'app', { rules })),
        codeOf(here.store.createKeyspace(limited, 'new', { rules })),
        codeOf(here.rules.checkAccess(limited, question)),
        codeOf(here.rules.checkAccess(admin, question)),
      ]);
      expect(codes).toEqual(['FORBIDDEN', 'FORBIDDEN', 'FORBIDDEN', 'OK']);
    }));

  test('checkAccess reports each matching rule and its lookups', () =>
    withAccess(async ({ here }) => {
      await here.join('1/ada');
      await here.put(admin, 'tasks/t', { board: '1' });
      const check = (sub) =>
        here.rules.checkAccess(admin, {
          keyspace: 'app',
          key: 'tasks/t',
          operation: 'READ',
          claims: { sub },
        });
      expect(await check('ada')).toMatchObject({
        allowed: true,
        rules: [{ index: 5, allowed: true, lookups: [{ key: '1/ada', exists: true }] }],
      });
      expect(await check('bob')).toMatchObject({ allowed: false, rules: [{ allowed: false }] });
    }));
});

describe('range', () => {
  const everyTenthIsPublic = (index) => [
    `posts/${String(index).padStart(3, '0')}`,
    { owner: 'eve', public: index % 10 === 0 },
  ];

  test('rows are filtered before the page is counted, in both directions', () =>
    withAccess(async ({ here }) => {
      await here.fill(45, everyTenthIsPublic);
      const first = await here.range(bob, { prefix: 'posts/', first: 3 });
      expect([keysOf(first), first.hasNextPage]).toEqual([
        ['posts/000', 'posts/010', 'posts/020'],
        true,
      ]);
      const second = await here.range(bob, {
        prefix: 'posts/',
        first: 2,
        after: first.edges[2].cursor,
      });
      expect([keysOf(second), second.hasNextPage]).toEqual([['posts/030', 'posts/040'], false]);
      const back = await here.range(bob, { last: 2, before: second.edges[0].cursor });
      expect([keysOf(back), back.hasPreviousPage]).toEqual([['posts/010', 'posts/020'], true]);
      const after = await here.range(bob, { prefix: 'posts/04', after: second.edges[1].cursor });
      expect([keysOf(after), after.hasNextPage]).toEqual([[], false]);
    }));

  test('a whole keyspace shows what each rule allows, and a denied prefix is FORBIDDEN', () =>
    withAccess(async ({ here }) => {
      await here.join('1/ada');
      const keys = ['boards/1/a', 'boards/2/a', 'other', 'users/ada/a', 'users/adam/a'];
      await here.fill(keys.length, (index) => [keys[index], {}]);
      expect(keysOf(await here.range(ada, {}))).toEqual(['boards/1/a', 'users/ada/a']);
      expect(keysOf(await here.range(user('ada/a'), {}))).toEqual([]);
      for (const prefix of ['users/bob/', 'users/b', 'boards/2/', 'other'])
        expect(await codeOf(here.range(ada, { prefix }))).toBe('FORBIDDEN');
      expect(keysOf(await here.range(ada, { from: 'k', to: 'k' }))).toEqual([]);
    }));

  test('a short timeout does not reveal that a range has hidden rows', () =>
    withAccess(async ({ here }) => {
      await here.fill(150, (index) => [`posts/${index}`, { owner: 'ada' }]);
      const pages = new Set();
      for (let timeoutMs = 1; timeoutMs <= 60; timeoutMs += 1) {
        const reading = here.range(bob, { prefix: 'posts/', first: 1 }, { timeoutMs });
        pages.add(
          await reading.then(
            ({ hasNextPage }) => hasNextPage,
            ({ code }) => code,
          ),
        );
      }
      expect(pages).toEqual(new Set(['READ_TIMEOUT', false]));
    }));

  test('a scan that runs out of budget ends with a cursor that hides its key', () =>
    withAccess(async ({ here }) => {
      await here.fill(1_500, (index) => [`tasks/secret-${index}`, { board: `b${index}` }]);
      await here.put(admin, 'tasks/z', { board: '1' });
      await here.join('1/ada');
      const args = { prefix: 'tasks/', first: 1_000 };
      const first = await here.range(ada, args);
      expect([keysOf(first), first.hasNextPage]).toEqual([[], true]);
      const decoded = first.endCursor.split('.').map((part) => Buffer.from(part, 'base64url'));
      expect(Buffer.concat(decoded).toString()).not.toContain('secret');
      expect(keysOf(await here.range(ada, { ...args, after: first.endCursor }))).toEqual([
        'tasks/z',
      ]);
    }));
});
