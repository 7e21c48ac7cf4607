import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { transactionLimits } from '../../../src/data/service/transactions/transaction-api.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { connectSocket } from '../../support/socket.ts';
import { eventually } from '../../support/store.ts';
import { account, clientOf, levels, put, transactQuery } from './requests.ts';

let edge, api, other;
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  api = clientOf(edge);
  await api.run(`mutation {
    accounts: createKeyspace(input: { name: "accounts", replication: LEADER }) { name }
    users: createKeyspace(input: { name: "users", ${levels} }) { name }
  }`);
  other = clientOf(await edge.another());
}, 120_000);
afterAll(() => edge?.close());

const readUntil = (read, isDone) =>
  eventually(async () => {
    const result = await read();
    if (!isDone(result)) throw new Error(`Still got ${JSON.stringify(result)}.`);
    return result;
  });

describe('with the default limits', () => {
  const query =
    'mutation ($writes: [TransactionWrite!]) { transact(writes: $writes, timeoutMs: 30000) { applied } }';
  /** Returns 64 puts with the longest keys, whose values take `bytes` together. */
  const writesOf = (prefix, bytes) =>
    Array.from({ length: 64 }, (_, n) => {
      const size = Math.floor(bytes / 64) + (n === 0 ? bytes % 64 : 0);
      return put(`${prefix}-${n}-`.padEnd(1_024, 'k'), 'x'.repeat(size - 2));
    });
  const countOf = async (prefix) => {
    const { range } = await api.run(
      `{ range(keyspace: "accounts", prefix: "${prefix}", consistency: QUORUM, timeoutMs: 30000) { nodes { key } } }`,
    );
    return range.nodes.length;
  };
  const transports = {
    http: (writes) => api.reply(query, { writes }),
    async websocket(writes) {
      const socket = await connectSocket(edge);
      socket.send({ id: '1', type: 'subscribe', payload: { query, variables: { writes } } });
      const { payload } = await socket.next();
      await socket.close();
      return Array.isArray(payload) ? { errors: payload } : payload;
    },
  };

  test.each(Object.keys(transports))(
    '%s takes 4 MiB, and refuses one byte more',
    async (name) => {
      const { errors } = await transports[name](writesOf(name, transactionLimits.bytes + 1));
      expect(errors[0]).toMatchObject({
        message: expect.stringMatching(/4194305.*4194304/),
        extensions: { code: 'BAD_USER_INPUT', outcome: 'NONE' },
      });
      expect(await countOf(name)).toBe(0);
      expect(await transports[name](writesOf(name, transactionLimits.bytes))).toMatchObject({
        data: { transact: { applied: true } },
      });
      expect(await countOf(name)).toBe(64);
    },
    120_000,
  );

  test('a body that no transaction needs is refused before it is parsed', async () => {
    const { status, errors } = await transports.http(writesOf('huge', 6 * 1_048_576));
    expect([status, errors[0].message]).toEqual([
      413,
      expect.stringContaining('limit 5242880 bytes'),
    ]);
  });
});

test('another gateway reads a transaction, and recognizes its retry', async () => {
  const user = { keyspace: 'users', key: 'both' };
  const request = {
    checks: [account('both', { expect: { absent: true } })],
    writes: [put('both', 1), { put: { ...user, value: { name: 'both' } } }],
    idempotencyKey: 'both',
  };
  const { transactionId } = await api.transact(request);
  expect(await other.values('both', user)).toEqual([1, { name: 'both' }]);
  expect(await other.transact(request)).toMatchObject({ applied: true, transactionId });
  expect((await other.transact({ ...request, idempotencyKey: 'new' })).applied).toBe(false);
});

test('a key that a transaction wrote expires', async () => {
  await api.transact({ writes: [put('brief', 1, { ttlSeconds: 1 }), put('lasting', 1)] });
  const values = await readUntil(
    () => other.values('brief', 'lasting'),
    ([brief]) => brief === null,
  );
  expect(values).toEqual([null, 1]);
});

test('events and history carry the ID of the transaction, and null for other writes', async () => {
  const socket = await connectSocket(edge);
  const query =
    'subscription { changes(keyspace: "accounts", prefix: "feed/") { ... on EntryChanged { transactionId entry { key } } } }';
  socket.send({ id: '1', type: 'subscribe', payload: { query } });
  await socket.next();
  await api.run('mutation { put(keyspace: "accounts", key: "feed/alone", value: 1) { writeId } }');
  const { transactionId } = await api.transact({ writes: [put('feed/a', 1), put('feed/b', 1)] });
  const ids = new Map();
  while (ids.size < 3) {
    const { changes } = (await socket.next()).payload.data;
    if (changes.entry) ids.set(changes.entry.key, changes.transactionId);
  }
  await socket.close();
  expect(transactionId).toEqual(expect.any(String));
  expect(Object.fromEntries(ids)).toEqual({
    'feed/alone': null,
    'feed/a': transactionId,
    'feed/b': transactionId,
  });
  for (const [key, id] of ids) {
    const { history } = await readUntil(
      () =>
        api.run(
          `{ history(keyspace: "accounts", key: "${key}") { versions { transactionId version { value } } } }`,
        ),
      (data) => data.history.versions.length > 0,
    );
    expect(history.versions).toEqual([{ transactionId: id, version: { value: 1 } }]);
  }
});

describe('a unique index', () => {
  const user = (key, value) => ({ put: { keyspace: 'users', key, value } });
  async function build(name) {
    await api.run(
      `mutation { createIndex(keyspace: "users", input: { name: "${name}", fields: ["/${name}"], unique: true }) { name } }`,
    );
    const query =
      '{ keyspace(name: "users") { indexes { name unique state failure { hasMore violations { key existingKey reason } } } } }';
    const read = async () =>
      (await api.run(query)).keyspace.indexes.find((index) => index.name === name);
    return readUntil(read, ({ state }) => state !== 'BUILDING');
  }

  test('refuses a whole transaction for a duplicate, and names both keys', async () => {
    expect(await build('email')).toMatchObject({ unique: true, state: 'READY', failure: null });
    await api.transact({ writes: [user('ada', { email: 'a@example.com' })] });
    const writes = [put('bonus', 10), user('bob', { email: 'a@example.com' })];
    expect((await other.reply(transactQuery, { writes })).errors[0].extensions).toEqual({
      ...{ code: 'UNIQUE_VIOLATION', outcome: 'NONE', retryable: false },
      ...{ keyspace: 'users', index: 'email', key: 'bob', existingKey: 'ada' },
    });
    expect(await api.values('bonus')).toEqual([null]);
  }, 120_000);

  test('fails to build over duplicates, and lists them', async () => {
    await api.transact({ writes: [user('p1', { phone: 1 }), user('p2', { phone: 1 })] });
    const { state, failure } = await build('phone');
    expect([state, failure.hasMore]).toEqual(['FAILED', false]);
    const found = failure.violations.map(({ key, existingKey, reason }) => [
      ...[key, existingKey].toSorted(),
      reason,
    ]);
    expect(found).toEqual([['p1', 'p2', null]]);
  }, 120_000);
});
