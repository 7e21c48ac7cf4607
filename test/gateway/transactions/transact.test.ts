import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { authenticatorByName, bearer, principalOf } from '../../support/edge-users.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { memoryAudit } from '../../support/memory-records.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import {
  account,
  clientOf,
  levels,
  put,
  snapshotQuery,
  transactQuery,
  valuesIn,
} from './requests.ts';

const principals = {
  'Bearer limited': { ...principalOf('WRITER'), keyspaces: ['acc*'] },
  'Bearer neighbor': { ...principalOf('ADMIN'), tenant: 'neighbor' },
};
const authenticator = {
  ...authenticatorByName,
  authenticate: async (header) => principals[header] ?? authenticatorByName.authenticate(header),
};
const create = (name, settings = levels) =>
  `${name}: createKeyspace(input: { name: "${name}", ${settings} }) { name }`;
const doc = (key, more = {}) => ({ keyspace: 'docs', key, ...more });
const increment = (key) => ({ update: doc(key, { changes: [{ increment: { path: '/n' } }] }) });

describe.each([
  ['the compiled executor', true],
  ['graphql-js', false],
])('with %s', (_executor, fastLane) => {
  const audit = memoryAudit();
  let assembled, edge, api;
  beforeAll(async () => {
    assembled = openOverMemory({ requestMs: 30_000 });
    const signed = withSignedWriteIds(assembled.store, assembled.signer);
    const { store, rules } = assembleAccess({ assembled, store: signed });
    edge = await startMemoryEdge({ store, rules, authenticator, audit, fastLane });
    api = clientOf(edge, bearer('ADMIN'));
    await api.run(`mutation {
      ${create('accounts')} ${create('docs', `${levels}, conflicts: MERGE`)} ${create('plain', '')}
      ${create('strict', `${levels}, strictContext: true`)}
    }`);
  });
  afterAll(async () => {
    await edge.close();
    await assembled.close();
  });

  test('a transfer applies once, and then fails the checks of the keys that changed', async () => {
    await api.transact({ writes: [put('ada', 100), put('bob', 100)] });
    const [a, b] = (await api.snapshot('ada', 'bob')).entries.map(({ current }) => current.context);
    const transfer = `mutation ($a: CausalContext!, $b: CausalContext!) {
      transact(
        checks: [{ keyspace: "accounts", key: "ada", expect: { context: $a } }
                 { keyspace: "accounts", key: "bob", expect: { context: $b } }]
        writes: [{ put: { keyspace: "accounts", key: "ada", value: 70 } }
                 { put: { keyspace: "accounts", key: "bob", value: 130 } }]
        idempotencyKey: "transfer-17"
      ) { applied failed { keyspace key } entries { key current { value context } } }
    }`;
    const { transact } = await api.run(transfer, { a, b });
    expect([transact.applied, transact.failed, valuesIn(transact)]).toEqual([true, [], [70, 130]]);
    const { snapshot } = await api.run(
      '{ snapshot(keys: [{ keyspace: "accounts", key: "ada" }, { keyspace: "accounts", key: "bob" }]) { entries { key current { value context } } } }',
    );
    expect(valuesIn(snapshot)).toEqual([70, 130]);
    const another = await api.run(transfer.replace('-17', '-18'), { a, b });
    expect(another.transact).toMatchObject({
      applied: false,
      failed: [account('ada'), account('bob')],
    });
  });

  test('the contexts in a result are good for the next transaction', async () => {
    let result = await api.transact({ writes: [put('c1', 0), put('c2', 0)] });
    for (const n of [1, 2]) {
      const checks = result.entries.map(({ key, current: { context } }) =>
        account(key, { expect: { context } }),
      );
      result = await api.transact({ checks, writes: [put('c1', n)] });
      expect([result.applied, valuesIn(result)]).toEqual([true, [n, 0]]);
    }
  });

  test('one failed check writes nothing, and the result shows what was found', async () => {
    await api.transact({ writes: [put('stock', 0), put('price', 5)] });
    const checks = [
      account('price', { expect: { value: 5 } }),
      account('stock', { expect: { value: 1 } }),
    ];
    const result = await api.transact({ checks, writes: [put('order', 1), increment('orders')] });
    expect(result).toMatchObject({
      applied: false,
      failed: [account('stock')],
      transactionId: null,
      writeId: null,
    });
    expect(result.entries.map(({ keyspace, key }) => `${keyspace}/${key}`)).toEqual([
      ...['accounts/order', 'docs/orders', 'accounts/price', 'accounts/stock'],
    ]);
    expect(valuesIn(result)).toEqual([null, null, 5, 0]);
    expect(await api.values('order', doc('orders'))).toEqual([null, null]);
  });

  test('puts, updates and deletes across keyspaces, at LINEARIZABLE despite the header', async () => {
    await api.transact({ writes: put('old', 1), checks: null });
    const relaxed = clientOf(edge, { ...bearer('WRITER'), 'quorate-consistency': 'ONE' });
    const result = await relaxed.transact({
      writes: [put('new', 2), increment('count'), { delete: account('old') }],
    });
    const snapshot = await relaxed.snapshot('new', doc('count'), 'old');
    for (const one of [result, snapshot])
      expect([one.receipt.level, valuesIn(one)]).toEqual(['LINEARIZABLE', [2, { n: 1 }, null]]);
  });

  test('values and expected values keep their exact numbers', async () => {
    const value = '{"n":9007199254740993,"m":1.0}';
    const target = '"keyspace":"accounts","key":"exact"';
    const writes = `[{"put":{${target},"value":${value}}},${JSON.stringify(put('beside', 1))}]`;
    expect((await api.reply(transactQuery, `{"writes":${writes}}`)).text).toContain(value);
    expect((await api.reply(snapshotQuery, { keys: account('exact') })).text).toContain(value);
    const holds = async (text) =>
      (await api.transact(`{"checks":[{${target},"expect":{"value":${text}}}]}`)).applied;
    expect([await holds(value), await holds(value.replace('993', '992'))]).toEqual([true, false]);
  });

  test('a retry with the same idempotency key applies once, and a different request is refused', async () => {
    const request = { writes: [increment('i1'), increment('i2')], idempotencyKey: 'once' };
    const [first, retry] = [await api.transact(request), await api.transact(request)];
    expect(retry).toMatchObject({ applied: true, transactionId: first.transactionId });
    const other = await api.reply(transactQuery, {
      ...request,
      writes: [increment('i1'), increment('i3')],
    });
    expect(other.errors[0].extensions).toMatchObject({
      code: 'BAD_USER_INPUT',
      field: 'idempotencyKey',
    });
    expect(await api.values(doc('i1'), doc('i2'), doc('i3'))).toEqual([{ n: 1 }, { n: 1 }, null]);
    await api.transact({ writes: request.writes });
    expect(await api.values(doc('i1'), doc('i2'))).toEqual([{ n: 2 }, { n: 2 }]);
  });

  test('the write ID works with resolveWrite and awaitReplication', async () => {
    const { writeId } = await api.transact({ writes: [put('w1', 1), put('w2', 1)] });
    const args = `keyspace: "accounts", key: "w1", writeId: "${writeId}"`;
    const resolve = async () => (await api.run(`mutation { resolveWrite(${args}) }`)).resolveWrite;
    expect(await resolve()).toBe('APPLIED');
    const { awaitReplication } = await api.run(
      `mutation { awaitReplication(${args}, consistency: LINEARIZABLE) { level } }`,
    );
    expect(awaitReplication.level).toBe('LINEARIZABLE');
    const elsewhere = `mutation { resolveWrite(${args.replace('w1', 'w2')}) }`;
    expect((await api.reply(elsewhere)).code).toBe('BAD_USER_INPUT');
  });

  test('the session covers every write, for later fields and later requests', async () => {
    const get = (key) =>
      `${key}: get(keyspace: "accounts", key: "${key}", consistency: READ_YOUR_WRITES) { entry { current { value } } }`;
    const query = `mutation ($w: [TransactionWrite!]) { transact(writes: $w) { session } ${get('s2')} }`;
    const { data, headers } = await api.reply(query, { w: [put('s1', 1), put('s2', 2)] });
    expect(data.s2.entry.current.value).toBe(2);
    const later = clientOf(edge, {
      ...bearer('READER'),
      'quorate-session': headers.get('quorate-session'),
    });
    expect((await later.run(`{ ${get('s1')} }`)).s1.entry.current.value).toBe(1);
    expect(await later.values('s1', 's2')).toEqual([1, 2]);
    const invalid = clientOf(edge, {
      ...bearer('WRITER'),
      'quorate-session': data.transact.session.slice(0, -4),
    });
    expect(
      (await invalid.reply(transactQuery, { writes: [put('s1', 3), put('s2', 3)] })).code,
    ).toBe('BAD_USER_INPUT');
    expect(await api.values('s1', 's2')).toEqual([1, 2]);
  });

  test('each write has its own expiry, which keepExpiry keeps', async () => {
    const expiries = async (...writes) => {
      await api.transact({ writes });
      return (await api.snapshot('t1', 't2')).entries.map(({ current }) => current.expiresAt);
    };
    const [soon, never] = await expiries(put('t1', 1, { ttlSeconds: 3_600 }), put('t2', 1));
    expect([typeof soon, never]).toEqual(['string', null]);
    const keep = { ttlSeconds: 9_000, keepExpiry: true };
    expect(await expiries(put('t1', 2, keep), put('t2', 2, keep))).toEqual([soon, null]);
    expect(await expiries(put('t1', 3), put('t2', 3))).toEqual([null, null]);
  });

  test('with strictContext, replacing a value needs a check or overwrite', async () => {
    const target = { keyspace: 'strict', key: 'k' };
    const writes = (value, more?) => [{ put: { ...target, value, ...more } }, put('loose', value)];
    await api.transact({ writes: writes(1) });
    expect((await api.reply(transactQuery, { writes: writes(2) })).code).toBe('CONFLICT');
    expect(await api.values(target, 'loose')).toEqual([1, 1]);
    await api.transact({ writes: writes(2), checks: [{ ...target, expect: { value: 1 } }] });
    await api.transact({ writes: writes(3, { overwrite: true }) });
    expect(await api.values(target, 'loose')).toEqual([3, 3]);
  });

  const many = (length) => Array.from({ length }, (_, n) => account(`many-${n}`));
  const absent = (target) => ({ ...target, expect: { absent: true } });
  const plain = { keyspace: 'plain', key: 'k' };

  test.each([
    [
      'a write to a keyspace with ordinary writes',
      [],
      [{ delete: plain }],
      /quorate keyspace update plain/,
    ],
    [
      'a check in a keyspace with ordinary writes',
      [absent(plain)],
      [],
      /quorate keyspace update plain/,
    ],
    ['a key that is written twice', [], [{ delete: account('untouched') }], /untouched/],
    ['a key that is checked twice', [absent(account('x')), absent(account('x'))], [], /"x"/],
    ['101 keys', many(100).map(absent), [], /101.*100/],
    ['an unknown keyspace', [], [{ delete: { keyspace: 'nowhere', key: 'k' } }], /nowhere/],
    ['an empty key', [], [put('', 1)], /key/i],
    ['a value over maxValueBytes', [], [put('large', 'x'.repeat(262_144))], /262144/],
    ['a TTL of 0', [], [put('x', 1, { ttlSeconds: 0 })], /ttlSeconds/],
    ['a null value', [], [put('x', null)], /delete/],
    ['a write of two kinds', [], [{ ...put('x', 1), delete: account('x') }], /one/i],
    [
      'an update without MERGE',
      [],
      [{ update: { ...increment('x').update, keyspace: 'accounts' } }],
      /MERGE/,
    ],
    ['a context that was not issued', [account('x', { expect: { context: 'x' } })], [], /context/i],
  ])('refuses %s, and writes nothing', async (_input, checks, writes, message) => {
    const { errors } = await api.reply(transactQuery, {
      checks,
      writes: [put('untouched', 1), ...writes],
    });
    expect(errors[0]).toMatchObject({
      message: expect.stringMatching(message),
      extensions: { outcome: 'NONE', retryable: false },
    });
    expect(await api.values('untouched')).toEqual([null]);
  });

  test('takes 100 keys; refuses an empty transaction, and a snapshot that it cannot guarantee', async () => {
    const writes = many(100).map(({ key }) => put(key, 1));
    expect((await api.transact({ checks: many(100).map(absent), writes })).applied).toBe(true);
    expect(await api.values(...many(100))).toEqual(Array(100).fill(1));
    expect((await api.reply(transactQuery, {})).code).toBe('BAD_USER_INPUT');
    await expect(api.snapshot(...many(101))).rejects.toThrow(/101.*100/);
    await expect(api.snapshot('x', plain)).rejects.toThrow('quorate keyspace update plain');
  });

  test('a limited credential is refused for any keyspace beyond its own', async () => {
    const limited = clientOf(edge, bearer('limited'));
    const own = put('mine', 1);
    const requests = [
      [transactQuery, { writes: [own], checks: [absent(account('x')), absent(doc('x'))] }],
      [transactQuery, { writes: [own, { put: doc('x', { value: 1 }) }] }],
      [transactQuery, { writes: [own, increment('x')] }],
      [transactQuery, { writes: { delete: doc('x') } }],
      [snapshotQuery, { keys: [account('x'), doc('x')] }],
      [
        'mutation ($k: String = "docs") { transact(writes: { delete: { keyspace: $k, key: "x" } }) { applied } }',
      ],
    ];
    for (const [query, variables] of requests) {
      const { errors } = await limited.reply(query, variables);
      expect(errors[0].extensions).toMatchObject({ code: 'FORBIDDEN', keyspace: 'docs' });
    }
    expect(await api.values('mine', doc('x'))).toEqual([null, null]);
    expect((await limited.transact({ writes: [own, put('mine-too', 1)] })).applied).toBe(true);
    await audit.flush();
    const { auditLog } = await api.run('{ auditLog { nodes { action outcome } } }');
    expect(auditLog.nodes).toContainEqual({ action: 'Mutation.transact', outcome: 'FORBIDDEN' });
  });

  test('tenants share neither keys nor idempotency keys', async () => {
    const neighbor = clientOf(edge, bearer('neighbor'));
    await neighbor.run(`mutation { ${create('accounts')} }`);
    const request = (value) => ({
      writes: [put('n1', value), put('n2', value)],
      idempotencyKey: 'shared',
    });
    const [ours, theirs] = [await api.transact(request(1)), await neighbor.transact(request(2))];
    expect(theirs.transactionId).not.toBe(ours.transactionId);
    expect([await api.values('n1', 'n2'), await neighbor.values('n1', 'n2')]).toEqual([
      [1, 1],
      [2, 2],
    ]);
    expect((await neighbor.reply(snapshotQuery, { keys: [doc('x')] })).code).toBe(
      'KEYSPACE_NOT_FOUND',
    );
  });
});
