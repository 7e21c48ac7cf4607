import { describe, expect, jest, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { ada, admin, bob, codeOf, follow, valuesOf, visitor } from './support.ts';
import {
  absent,
  equals,
  put,
  ref,
  remove,
  valuesIn,
  withTransactions,
} from './transaction-support.ts';

describe.each([{}, { replication: 'LEADER' }])("a user's transaction, in %j", (settings) => {
  const inKeyspace = (body) => withTransactions(body, settings);

  test('writes nothing if the stored value of one key denies it', () =>
    inKeyspace(async ({ here }) => {
      await here.put(ada, 'posts/1', { owner: 'ada', public: true });
      const edit = (caller, owner) =>
        here.transact(caller, { writes: [put(`users/${owner}/a`, 1), put('posts/1', { owner })] });
      expect(await codeOf(edit(bob, 'bob'))).toBe('FORBIDDEN');
      expect(valuesIn(await edit(ada, 'ada'))).toEqual([1, { owner: 'ada' }]);
      expect(await here.stored('users/bob/a', 'users/ada/a')).toEqual([null, 1]);
    }));

  test('makes exactly one of two concurrent creators the owner of both keys', () =>
    inKeyspace(async ({ here, there }) => {
      const create = (gateway, caller, owner) =>
        codeOf(
          gateway.transact(caller, {
            writes: [put('posts/1', { owner }), put('posts/2', { owner })],
          }),
        );
      const codes = await Promise.all([create(here, ada, 'ada'), create(there, bob, 'bob')]);
      expect(codes.toSorted()).toEqual(['FORBIDDEN', 'OK']);
      const owner = codes[0] === 'OK' ? 'ada' : 'bob';
      expect(await here.stored('posts/1', 'posts/2')).toEqual([{ owner }, { owner }]);
    }));

  test.each([
    [true, 'FORBIDDEN'],
    [false, 'OK'],
  ])('is decided on the outcome of a transfer that holds its key (commits: %s)', (commits, code) =>
    inKeyspace(async ({ world, here, there }) => {
      await here.put(ada, 'posts/1', { owner: 'ada' });
      const finish = await there.prepare(put('posts/1', { owner: 'bob' }));
      const editing = codeOf(
        here.transact(ada, { writes: [remove('posts/1'), put('inbox/1', 1)] }),
      );
      await world.sleep(100);
      await finish(commits);
      expect(await editing).toBe(code);
    }),
  );
});

describe('the keys of a transaction', () => {
  test.each([
    ['write', { writes: [put('users/bob/a', 1), put('users/ada/a', 1)] }],
    ['deletion', { writes: [put('users/bob/a', 1), remove('users/ada/a')] }],
    ['check', { writes: [put('users/bob/a', 1)], checks: [absent('users/ada/a')] }],
  ])('a %s that its name denies is refused before any key is touched', (_name, args) =>
    withTransactions(async ({ world, here }) => {
      await expect(here.transact(bob, { ...args, idempotencyKey: 'k' })).rejects.toMatchObject({
        code: 'FORBIDDEN',
        details: ref('users/ada/a'),
      });
      const cellOf = async () => (await here.get(admin, 'users/bob/a')).entry.cell;
      await world.sleep(100);
      // A lock would have left a placeholder.
      expect((await cellOf()).siblings).toEqual([]);
      await here.transact(admin, args);
      expect((await cellOf()).siblings).toHaveLength(1);
    }),
  );

  test('each key follows the rules of its own keyspace', () =>
    withTransactions(async ({ here }) => {
      const write = (name) =>
        codeOf(here.transact(ada, { writes: [put('inbox/1', 1), put(name, 1)] }));
      expect(await write('teams:open/ada')).toBe('OK');
      expect(await write('teams:users/ada/a')).toBe('FORBIDDEN');
      expect(await write('app:open/ada')).toBe('FORBIDDEN');
    }));

  test('a check needs READ, and a reader learns that it failed', () =>
    withTransactions(async ({ here }) => {
      const post = { owner: 'ada', public: true };
      await here.put(ada, 'posts/1', post);
      const run = (check) =>
        here.transact(bob, { checks: [check], writes: [put('users/bob/a', 1)] });
      const failed = await run(equals('posts/1', 0));
      expect(failed).toMatchObject({ applied: false, failed: [ref('posts/1')] });
      expect(valuesIn(failed)).toEqual([null, post]);
      expect((await run(equals('posts/1', post))).applied).toBe(true);
      expect(await codeOf(run(absent('inbox/1')))).toBe('FORBIDDEN');
    }));

  test('a writer without READ gets no entry, and cannot test a guess', () =>
    withTransactions(async ({ here }) => {
      await here.put(ada, 'inbox/1', 'secret');
      const writes = [put('inbox/1', 'mine'), put('users/bob/a', 1)];
      const run = (check) => here.transact(bob, { checks: [check], writes });
      for (const guess of ['secret', 'wrong'])
        expect(await codeOf(run(equals('inbox/1', guess)))).toBe('FORBIDDEN');
      const failed = await run(absent('inbox/1'));
      expect([failed.applied, valuesIn(failed)]).toEqual([false, [null, null]]);
      expect(valuesIn(await here.transact(bob, { writes }))).toEqual([null, 1]);
      expect(await here.stored('inbox/1')).toEqual(['mine']);
    }));

  test('the context of a deleted key that looks unwritten allows creating it', () =>
    withTransactions(async ({ here }) => {
      await here.put(ada, 'posts/1', { owner: 'ada' });
      await here.delete(ada, 'posts/1');
      const [entry] = (await here.snapshot(bob, ['posts/1'])).entries;
      const checks = [{ ...ref('posts/1'), expect: { context: here.store.contextOf(entry, bob) } }];
      const writes = [put('posts/1', { owner: 'bob' }), put('users/bob/a', 1)];
      const create = async () => (await here.transact(bob, { checks, writes })).applied;
      expect([await create(), await create()]).toEqual([true, false]);
    }));

  test('a time to live requires DELETE', () =>
    withTransactions(async ({ here }) => {
      const expire = (key) =>
        here.transact(ada, { writes: [put('users/ada/a', 1), { ...put(key, 1), ttlSeconds: 9 }] });
      await expect(expire('inbox/1')).rejects.toThrow(/requires DELETE/);
      expect(await codeOf(expire('users/ada/b'))).toBe('OK');
    }));

  test('a second write to a key cannot lend its permission to the first', () =>
    withTransactions(async ({ here }) => {
      const writes = [put('posts/1', { owner: 'ada' }), put('posts/1', { owner: 'bob' })];
      expect(await codeOf(here.transact(bob, { writes }))).toBe('BAD_USER_INPUT');
      expect(await here.stored('posts/1')).toEqual([null]);
    }));

  test('a rule on newValue sees the merged document, and a hidden one is not described', () =>
    withTransactions(
      async ({ here }) => {
        const increment = (key, path) => ({
          ...{ ...ref(key), kind: 'update' },
          changes: [{ kind: 'increment', path, value: '1' }],
        });
        const run = (...writes) => here.transact(ada, { writes });
        const count = () => codeOf(run(increment('limited', '/n'), increment('free', '/n')));
        expect([await count(), await count()]).toEqual(['OK', 'FORBIDDEN']);
        expect(await here.stored('limited', 'free')).toEqual([{ n: 1 }, { n: 1 }]);
        await here.put(admin, 'free', { x: true });
        const writes = [increment('free', '/x'), put('other', {})];
        await expect(here.transact(admin, { writes })).rejects.toThrow(/found true/);
        await expect(run(...writes)).rejects.toThrow(/^A path is invalid/);
      },
      {
        conflicts: 'MERGE',
        rules: [
          { keys: 'limited', allow: ['CREATE', 'UPDATE'], when: 'newValue.n <= 1' },
          { keys: '**', allow: ['CREATE', 'UPDATE'], when: "key != 'limited'" },
        ],
      },
    ));
});

describe('hidden keys', () => {
  /** Each puts `posts/x` in a state that Bob cannot read. */
  const states = [
    () => undefined,
    (here) => here.put(ada, 'posts/x', { owner: 'ada' }),
    async (here) => {
      const { session } = await here.put(ada, 'users/ada/secret', 1);
      await here.transact(
        ada,
        { writes: [put('posts/x', { owner: 'ada', n: 2 }), put('inbox/1', 1)] },
        { session },
      );
    },
    (here) => here.delete(ada, 'posts/x'),
  ];

  async function observeInEachState(here, caller, request) {
    const responses = [];
    for (const enter of states) {
      await enter(here);
      responses.push(JSON.stringify(await here.observe(caller, request(caller))));
    }
    return new Set(responses);
  }

  const check = (here, checks) => (caller) =>
    here.transact(caller, { checks, writes: [put('teams:open/bob', 1)] });
  const guess = equals('posts/x', { owner: 'ada' });
  const failing = equals('users/bob/a', 0);

  test.each([
    ['a snapshot', (here) => (caller) => here.snapshot(caller, ['posts/x', 'teams:open/bob'])],
    ['a guess at the value', (here) => check(here, [guess])],
    ['a check for absence', (here) => check(here, [absent('posts/x')])],
    ['a guess before a failing check', (here) => check(here, [guess, failing])],
    ['a guess after a failing check', (here) => check(here, [failing, guess])],
    ['a guess beside another denial', (here) => check(here, [guess, absent('posts/y')])],
    [
      'a deletion',
      (here) => (caller) =>
        here.transact(caller, { checks: [failing], writes: [remove('posts/x')] }),
    ],
  ])('%s gives the same response in every hidden state', (_name, requestOn) =>
    withTransactions(async ({ here }) => {
      expect((await observeInEachState(here, bob, requestOn(here))).size).toBe(1);
      expect((await observeInEachState(here, admin, requestOn(here))).size).toBeGreaterThan(1);
    }),
  );

  test('a failed check of a write-only key does not depend on its value or its revision', () =>
    withTransactions(async ({ here }) => {
      const args = { checks: [absent('inbox/1')], writes: [put('inbox/1', 0), put('inbox/2', 0)] };
      const observe = async (caller, value) => {
        await here.put(ada, 'inbox/1', value);
        return here.observe(caller, here.transact(caller, args));
      };
      expect(await observe(bob, 'a')).toEqual(await observe(bob, 'b'));
      expect((await observe(admin, 'a')).session).not.toBe((await observe(admin, 'b')).session);
    }));
});

describe("a user's snapshot", () => {
  test('hides keys by value, and is refused for a key that its name denies', () =>
    withTransactions(async ({ here }) => {
      const posts = [{ owner: 'ada' }, { owner: 'ada', public: true }];
      await here.transact(ada, { writes: [put('posts/0', posts[0]), put('posts/1', posts[1])] });
      const keys = ['posts/0', 'posts/1'];
      expect(valuesIn(await here.snapshot(ada, keys))).toEqual(posts);
      expect(valuesIn(await here.snapshot(visitor, keys))).toEqual([null, posts[1]]);
      expect(await codeOf(here.snapshot(bob, [...keys, 'users/ada/a']))).toBe('FORBIDDEN');
    }));

  test('checks values that the client did not select, and hidden ones use no response size', () =>
    withTransactions(async ({ here }) => {
      await here.put(ada, 'posts/1', { owner: 'ada' });
      const { entries } = await here.store.snapshot(
        ada,
        { keys: [ref('posts/1')], omitValues: true },
        {},
      );
      expect(entries[0].live.map(({ value }) => value)).toEqual(['']);
      const sizes = [];
      const responseSize = { add: (bytes) => sizes.push(bytes) };
      await here.snapshot(bob, ['posts/1'], {}, { responseSize });
      expect(sizes).toEqual([]);
      await here.snapshot(ada, ['posts/1'], {}, { responseSize });
      expect(sizes).toHaveLength(1);
    }));
});

describe('the response size of a transaction', () => {
  const meterOf = (limit) => {
    let used = 0;
    const add = (bytes) => {
      if (used + bytes > limit) throw new StoreError('LIMIT_EXCEEDED', 'Response is too large.');
      used += bytes;
    };
    return { responseSize: { add } };
  };
  const large = 'x'.repeat(1_000);

  test('counts the stored values that the caller can read', () =>
    withTransactions(async ({ here }) => {
      await here.put(ada, 'inbox/1', large);
      const args = { checks: [absent('inbox/1')], writes: [put('inbox/1', 1), put('inbox/2', 1)] };
      expect(await codeOf(here.transact(admin, args, {}, meterOf(100)))).toBe('LIMIT_EXCEEDED');
      expect(await codeOf(here.transact(bob, args, {}, meterOf(100)))).toBe('OK');
    }));

  test('never fails a transaction that has committed, and refuses the next one', () =>
    withTransactions(async ({ here }) => {
      await here.put(ada, 'users/ada/a', large);
      const checks = [equals('users/ada/a', large)];
      const run = (n, scope) =>
        codeOf(here.transact(ada, { checks, writes: [put('users/ada/b', n)] }, {}, scope));
      const [roomy, tight] = [meterOf(5_000), meterOf(100)];
      const codes = [
        await run(1, roomy),
        await run(2, roomy),
        await run(3, tight),
        await run(4, tight),
      ];
      expect(codes).toEqual(['OK', 'OK', 'OK', 'LIMIT_EXCEEDED']);
      expect(await here.stored('users/ada/b')).toEqual([3]);
    }));
});

describe('tokens and IDs', () => {
  test.each([
    ['key rules', put('users/ada/b', 1)],
    ['value rules', put('posts/1', { owner: 'ada' })],
  ])('under %s, tokens are encrypted and work on another gateway', (_name, write) =>
    withTransactions(async ({ here, there }) => {
      const result = await here.transact(ada, { writes: [write, put('teams:open/ada', 1)] });
      const { session, writeId, receipt } = result;
      const snapshot = await here.snapshot(ada, [write.key], { session });
      for (const token of [session, writeId, snapshot.session]) expect(token).toMatch(/^e\./);
      expect([receipt.replicas, snapshot.receipt.replicas]).toEqual([[], []]);
      expect(valuesOf(await there.get(ada, write.key, { level: 'SESSION', session }))).toHaveLength(
        1,
      );
      const resolve = (caller) => there.call('resolveWrite')(caller, { key: write.key, writeId });
      expect(await resolve(ada)).toBe('APPLIED');
      expect(await codeOf(resolve(bob))).toBe('BAD_USER_INPUT');
    }),
  );

  test('an idempotency key replays, and refuses other arguments, only for its own user', () =>
    withTransactions(async ({ here, there }) => {
      const send = (gateway, caller, n) =>
        gateway.transact(caller, {
          writes: [put('inbox/1', n), put('inbox/2', n)],
          idempotencyKey: 'k',
        });
      const first = await send(here, ada, 1);
      expect(await codeOf(send(here, ada, 2))).toBe('BAD_USER_INPUT');
      expect((await send(here, bob, 1)).transactionId).not.toBe(first.transactionId);
      await send(here, admin, 3);
      expect((await send(there, ada, 1)).transactionId).toBe(first.transactionId);
      expect(await here.stored('inbox/1', 'inbox/2')).toEqual([3, 3]);
    }));

  test('a retry gets its first outcome after access has ended, and a new transaction does not', () =>
    withTransactions(async ({ world, here }) => {
      await here.put(ada, 'open/ada', true, { keyspace: 'teams' });
      const [entry] = (await here.snapshot(ada, ['cards/2'])).entries;
      const context = here.store.contextOf(entry, ada);
      const leave = (idempotencyKey) =>
        here.transact(ada, {
          checks: [{ ...ref('cards/2'), expect: { context } }],
          writes: [put('cards/1', 'goodbye'), remove('teams:open/ada')],
          idempotencyKey,
        });
      const { transactionId } = await leave('first');
      await world.sleep(1_001);
      const retry = await leave('first');
      expect(retry).toMatchObject({ applied: true, transactionId });
      expect(valuesIn(retry)).toEqual([null, null, null]);
      expect(await codeOf(leave('second'))).toBe('FORBIDDEN');
    }));

  test('a retry of one write gets its first outcome after access has ended', () =>
    withTransactions(async ({ world, here }) => {
      await here.join('1/ada');
      const write = (idempotencyKey) =>
        codeOf(here.transact(ada, { writes: [put('boards/1/a', 1)], idempotencyKey }));
      await write('first');
      await here.leave('1/ada');
      await world.sleep(1_001);
      expect([await write('first'), await write('second')]).toEqual(['OK', 'FORBIDDEN']);
    }));

  test('a used idempotency key does not let a user break the lock of a denied key', () =>
    withTransactions(async ({ here, there }) => {
      const send = (caller, key) =>
        codeOf(
          here.transact(caller, { writes: [put('inbox/1', 1), put(key, 2)], idempotencyKey: 'k' }),
        );
      for (const caller of [ada, bob]) await send(caller, 'inbox/2');
      await there.prepare(put('users/ada/a', 1));
      expect([await send(bob, 'users/ada/a'), await here.isLocked('users/ada/a')]).toEqual([
        'FORBIDDEN',
        true,
      ]);
      expect(await send(ada, 'users/ada/a')).toBe('BAD_USER_INPUT');
    }));

  test('the ID of an uncertain commit is encrypted, and only its user can resolve it', () =>
    withTransactions(async ({ world, here, there }) => {
      const { records } = world.gateways[0].assembled.intents;
      const change = records.change.bind(records);
      jest.spyOn(records, 'change').mockImplementationOnce(async (id, request) => {
        await change(id, request);
        const details = { writeId: request.writeId, replicas: ['r1'] };
        throw new StoreError('WRITE_UNCERTAIN', 'The response of r1 was lost.', details);
      });
      const writes = [put('posts/1', { owner: 'ada' }), put('teams:open/ada', 1)];
      const { code, details } = await here.transact(ada, { writes }).catch((error) => error);
      expect([code, details]).toEqual([
        'WRITE_UNCERTAIN',
        { ...ref('posts/1'), writeId: expect.stringMatching(/^e\./) },
      ]);
      const resolve = (caller) => there.call('resolveWrite')(caller, details);
      expect(await codeOf(resolve(bob))).toBe('BAD_USER_INPUT');
      expect(await resolve(ada)).toBe('APPLIED');
    }));

  test("events carry the user's transaction ID, unless the write hid the key", () =>
    withTransactions(async ({ world, here, there }) => {
      const follower = async (caller) => {
        const ids = [];
        const events = await there.feed.subscribe(caller, ref('posts/1'));
        void (async () => {
          for await (const event of events) if (event.entry) ids.push(event.transaction);
        })();
        return ids;
      };
      const [ofBob, ofAdmin] = [await follower(bob), await follower(admin)];
      const publish = async (isPublic) => {
        const writes = [put('posts/1', { owner: 'ada', public: isPublic }), put('inbox/1', 1)];
        const { transactionId } = await here.transact(ada, { writes });
        await world.sleep(2_000);
        return transactionId;
      };
      const shown = await publish(true);
      await publish(false);
      expect(ofBob).toEqual([shown, undefined]);
      expect(ofAdmin).toEqual([expect.any(String), expect.any(String)]);
      expect(ofAdmin).not.toContain(shown);
    }));
});

describe.each([{}, { minimumReadLevel: 'LINEARIZABLE', defaultReadLevel: 'LINEARIZABLE' }])(
  'lookups, in %j',
  (teams) => {
    const withTeams = (body) => withTransactions(body, {}, teams);

    test('a transaction can use the membership that it creates, but only in later writes', () =>
      withTeams(async ({ here }) => {
        await here.put(admin, 'notes/1', { team: 'open' });
        const join = put('teams:open/ada', true);
        const run = (...writes) => codeOf(here.transact(ada, { writes }));
        for (const write of [put('cards/1', 1), put('notes/1', { team: 'open', n: 1 })]) {
          expect([await run(write, join), await run(join, write)]).toEqual(['FORBIDDEN', 'OK']);
          await run(remove('teams:open/ada'));
        }
      }));

    test('a guard reads the old value of a key that its own transaction has locked', () =>
      withTeams(async ({ here }) => {
        await here.transact(admin, {
          writes: [put('notes/1', { team: 'open' }), put('teams:open/ada', 1)],
        });
        const writes = [remove('teams:open/ada'), put('notes/1', { team: 'open', n: 1 })];
        // Shorter than the wait after which a lock is broken.
        expect((await here.transact(ada, { writes }, { timeoutMs: 500 })).applied).toBe(true);
      }));

    test.each([
      [false, 'FORBIDDEN', []],
      [true, 'OK', ['gap']],
    ])(
      'a prepared membership grants nothing until it commits (commits: %s)',
      (commits, code, gaps) =>
        withTeams(async ({ world, here, there }) => {
          await here.put(admin, 'notes/1', { team: 'open' });
          const take = await follow(here, ada, { prefix: 'notes/' });
          const finish = await there.prepare(put('teams:open/ada', true));
          await here.put(admin, 'notes/1', { team: 'open', n: 1 });
          await world.sleep(500);
          expect([await codeOf(here.get(ada, 'cards/1')), take()]).toEqual(['FORBIDDEN', []]);
          await finish(commits);
          await world.sleep(2_000);
          expect([await codeOf(here.get(ada, 'cards/1')), take().slice(0, 1)]).toEqual([
            code,
            gaps,
          ]);
        }),
    );
  },
);

test.each([
  [false, []],
  [true, ['+posts/1']],
])('a prepared value does not make its key visible (commits: %s)', (commits, events) =>
  withTransactions(async ({ world, here, there }) => {
    await here.put(ada, 'posts/1', { owner: 'ada' });
    const take = await follow(here, bob, { prefix: 'posts/' });
    const finish = await there.prepare(put('posts/1', { owner: 'ada', public: true }));
    await world.sleep(500);
    expect([valuesIn(await here.snapshot(bob, ['posts/1'])), take()]).toEqual([[null], []]);
    await finish(commits);
    await world.sleep(2_000);
    expect(take()).toEqual(events);
  }),
);
