import { expect, test } from '@jest/globals';
import { createTenantStore } from '../../../src/api/graphql/extensions/store/tenant-store.ts';
import { ada, admin, codeOf } from '../../access/support.ts';
import { errorOf, withStore, writer } from './support.ts';

const levels = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };
const account = (key, more = {}) => ({ keyspace: 'accounts', key, ...more });
const note = (key, more = {}) => ({ keyspace: 'notes', key, ...more });

const withBank = (body) =>
  withStore(async (setup) => {
    await setup.world.createKeyspace('t', 'accounts', levels);
    await setup.world.createKeyspace('t', 'notes', { ...levels, conflicts: 'MERGE' });
    await body(createTenantStore(setup.services, 't'), setup);
  });

test('a snapshot gives the contexts for a transaction, which then applies once', () =>
  withBank(async ({ put, snapshot, transact }) => {
    await put(account('ada', { value: 100 }));
    await put(account('old', { value: 0 }));
    const { entries } = await snapshot({ keys: [account('ada'), account('bob')] });
    const transfer = {
      checks: entries.map(({ key, context }) => account(key, { expect: { context } })),
      writes: [
        { put: account('ada', { value: 70 }) },
        { put: account('bob', { value: 9007199254740993n, ttlSeconds: 60 }) },
        { update: note('log', { changes: [{ increment: { path: '/transfers' } }] }) },
        { delete: account('old') },
      ],
    };
    const first = await transact(transfer);
    expect(first).toMatchObject({ applied: true, failed: [], transactionId: expect.any(String) });
    expect(JSON.stringify(first.entries.map(({ value }) => value))).toBe(
      '[70,9007199254740993,{"transfers":1},null]',
    );
    expect(first.entries[1].expiresAt).not.toBeNull();
    expect(await transact(transfer)).toMatchObject({
      ...{ applied: false, transactionId: null, writeId: null },
      failed: [account('ada'), account('bob')],
    });
  }));

test('events carry the ID of their transaction, and null otherwise', () =>
  withBank(async (store) => {
    const feed = store.changes({ keyspace: 'accounts' });
    await feed.next();
    await store.put(account('alone', { value: 1 }));
    const writes = ['ada', 'bob'].map((key) => ({ put: account(key, { value: 1 }) }));
    const { transactionId } = await store.transact({ writes });
    const ids = new Map();
    for await (const event of feed) {
      if (event.entry) ids.set(event.entry.key, event.transactionId);
      if (ids.size === 3) break;
    }
    expect(Object.fromEntries(ids)).toEqual({
      alone: null,
      ada: transactionId,
      bob: transactionId,
    });
  }));

test('refuses bad arguments', () =>
  withBank(async (store) => {
    const cases = [
      ['transact', { writes: [{}] }, '"writes[0]" must set exactly one of: put, update, delete'],
      [
        'transact',
        { writes: [{ put: account('a') }] },
        '"writes[0].put.value", which is undefined',
      ],
      ['transact', { checks: [account('a')] }, '"checks[0].expect" must be an object'],
      ['transact', { consistency: 'ONE' }, 'Unknown argument "consistency"'],
      ['snapshot', { keys: ['a'] }, '"keys[0]" must be an object; got a string'],
    ];
    for (const [method, options, message] of cases)
      await expect(store[method](options)).rejects.toThrow(message);
  }));

test('a snapshot holds its keys for the transaction that has its ticket', () =>
  withBank(async ({ snapshot, transact }) => {
    const keys = [account('ada')];
    expect((await snapshot({ keys })).ticket).toBeNull();
    const { ticket } = await snapshot({ keys, hold: true });
    expect(ticket).toEqual(expect.any(String));
    const writes = [{ put: account('ada', { value: 1 }) }];
    expect(await codeOf(transact({ writes, ticket: 'another' }))).toBe('BAD_USER_INPUT');
    expect((await transact({ writes, ticket })).applied).toBe(true);
  }));

test("a resolver's store checks the role, and every keyspace against the credential", () =>
  withBank(async (_store, { start }) => {
    const { store, asTenant } = start({ ...writer, keyspaces: ['accounts'] });
    const allowed = { put: account('a', { value: 1 }) };
    const calls = [
      ['transact', { writes: [allowed, { delete: note('a') }] }],
      ['transact', { writes: [allowed], checks: [note('a', { expect: { absent: true } })] }],
      ['snapshot', { keys: [account('a'), note('a')] }],
    ];
    for (const [method, options] of calls) {
      expect(await codeOf(store[method](options))).toBe('FORBIDDEN');
      expect(await codeOf(asTenant()[method](options))).toBe('OK');
    }
    expect(await codeOf(store.transact({ writes: [allowed] }))).toBe('OK');
    const reader = start({ tenant: 't', role: 'READER' }).store;
    await expect(reader.transact({ writes: [allowed] })).rejects.toThrow(
      'requires the WRITER role',
    );
    expect(await codeOf(reader.snapshot({ keys: [account('a')] }))).toBe('OK');
  }));

test("a transaction continues the operation's session, and clears its cached reads", () =>
  withBank(async (_store, { start }) => {
    const { store, request, token } = start(writer);
    const cached = async () =>
      (await request.reads.load(account('a', { call: { caller: request.principal, options: {} } })))
        .entry.live.length;
    expect(await cached()).toBe(0);
    const writes = ['a', 'b'].map((key) => ({ put: account(key, { value: 1 }) }));
    const { session } = await store.transact({ writes });
    expect([await cached(), token()]).toEqual([1, session]);
  }));

test('asTenant keeps the keys of a UNIQUE_VIOLATION from a user', () =>
  withBank(async (_store, { start, services, world }) => {
    await services.store.createIndex(admin, 'accounts', {
      name: 'byName',
      fields: ['/name'],
      unique: true,
    });
    while (!(await services.store.keyspace(admin, 'accounts')).indexes[0].isReady)
      await world.sleep(500);
    const claim = (caller, key) =>
      start(caller)
        .asTenant()
        .put(account(key, { value: { name: 'x' } }));
    await claim(writer, 'secret-1');
    const [shown, concealed] = [
      await errorOf(claim(writer, 'secret-2')),
      await errorOf(claim(ada, 'secret-2')),
    ];
    expect(shown.details).toMatchObject({ key: 'secret-2', existingKey: 'secret-1' });
    expect(concealed.code).toBe('UNIQUE_VIOLATION');
    expect(JSON.stringify([concealed.message, concealed.details])).not.toContain('secret');
  }));
