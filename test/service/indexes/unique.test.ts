import { describe, expect, test } from '@jest/globals';
import { intentOf } from '../../../src/replication/causality/cell.ts';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { me } from '../../support/bench.ts';
import { clusterWith } from './build-support.ts';
import {
  byEmail,
  claimOwners,
  outcomeOf,
  putOf,
  transact,
  tryPut,
  uniqueCluster,
} from './unique-support.ts';

const valueOf = async (cluster, key) =>
  (await cluster.call('get', { key })).entry.live.map(({ value }) => JSON.parse(value))[0];
const setEmail = (email) => [{ kind: 'set', path: '/email', value: JSON.stringify(email) }];

/** Returns the storage names that `work` stores cells in. */
async function swappedIn(cluster, work) {
  await cluster.clock.advance(50);
  const names = new Set();
  cluster.here.intercept = ({ method, args }) => {
    if (method === 'swap') names.add(args[0].storageName);
  };
  await work();
  cluster.here.intercept = undefined;
  return [...names].sort();
}

describe.each([
  ['SIBLINGS', {}],
  ['MERGE', { conflicts: 'MERGE' }],
  ['LEADER', { replication: 'LEADER' }],
])('in a %s keyspace', (_name, settings) => {
  test('a value belongs to one key until that key changes or is deleted', async () => {
    const cluster = await uniqueCluster({ settings });
    const via = cluster.there;
    await cluster.put('ada', { email: 'a' });
    const error = await cluster.put('eve', { email: 'a' }, { via }).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'UNIQUE_VIOLATION', outcome: 'NONE' });
    const details = { keyspace: 'tasks', index: 'byEmail', key: 'eve', existingKey: 'ada' };
    expect(error.details).toEqual(details);
    expect(error.message).not.toContain('ada');
    expect(await valueOf(cluster, 'eve')).toBeUndefined();
    await cluster.put('ada', { email: 'b' });
    expect(await tryPut(cluster, 'eve', 'a', { via })).toBe('OK');
    expect(await tryPut(cluster, 'eve', 'b', { via })).toBe('UNIQUE_VIOLATION');
    await cluster.call('delete', { key: 'ada' });
    expect(await claimOwners(cluster)).toEqual(['eve']);
    expect(await tryPut(cluster, 'eve', 'b', { via })).toBe('OK');
    expect(await cluster.find('b', { args: { index: 'byEmail' } })).toEqual(['eve']);
  });

  test('only a write that changes a term runs as a transaction', async () => {
    const cluster = await uniqueCluster({ settings });
    const put = (value) => swappedIn(cluster, () => cluster.put('ada', value));
    expect(await put({ email: 'a' })).toEqual(['claims', 'tasks', 'transactions']);
    expect(await put({ email: 'a', age: 36 })).toEqual(['tasks']);
  });

  test('a value is free once its key has expired, and not before', async () => {
    const cluster = await uniqueCluster({ settings });
    await cluster.put('ada', { email: 'a' }, { args: { ttlSeconds: 2 } });
    await cluster.put('ada', { email: 'a' }, { args: { ttlSeconds: 5 } });
    await cluster.put('ada', { email: 'a', age: 36 }, { args: { keepExpiry: true } });
    await cluster.clock.advance(3_000);
    expect(await tryPut(cluster, 'eve', 'a')).toBe('UNIQUE_VIOLATION');
    await cluster.clock.advance(3_000);
    expect(await claimOwners(cluster)).toEqual([]);
    expect(await tryPut(cluster, 'eve', 'a')).toBe('OK');
    expect(await tryPut(cluster, 'ada', 'a')).toBe('UNIQUE_VIOLATION');
  });
});

test('update claims the value of the merged document', async () => {
  const cluster = await uniqueCluster({ settings: { conflicts: 'MERGE' } });
  const update = (key, changes) => outcomeOf(cluster.call('update', { key, changes }));
  expect(await update('ada', setEmail('a'))).toBe('OK');
  expect(await update('ada', [{ kind: 'set', path: '/age', value: '36' }])).toBe('OK');
  expect(await update('eve', setEmail('a'))).toBe('UNIQUE_VIOLATION');
  expect(await update('ada', [{ kind: 'unset', path: '/email' }])).toBe('OK');
  expect(await update('eve', setEmail('a'))).toBe('OK');
});

test('compareAndSet and putMany are checked, and a failed expectation claims nothing', async () => {
  const cluster = await uniqueCluster();
  const cas = (key, email) =>
    cluster.call('compareAndSet', { ...putOf(key, email), expect: { absent: true } });
  expect(await cas('ada', 'a')).toMatchObject({ applied: true });
  expect(await cas('ada', 'b')).toMatchObject({ applied: false });
  expect(await outcomeOf(cas('eve', 'a'))).toBe('UNIQUE_VIOLATION');
  const items = ['x', 'y', 'z'].map((key) => ({ key, value: '{"email":"b"}' }));
  const { results } = await cluster.call('putMany', { items });
  const codes = results.map(({ error }) => error?.code ?? 'OK').sort();
  expect(codes).toEqual(['OK', 'UNIQUE_VIOLATION', 'UNIQUE_VIOLATION']);
});

test('a transaction is judged by its end state', async () => {
  const cluster = await uniqueCluster();
  const run = (...writes) => outcomeOf(transact(cluster, writes));
  expect(await run(putOf('ada', 'a'), putOf('bob', 'b'))).toBe('OK');
  expect(await run(putOf('ada', 'b'), putOf('bob', 'a'))).toBe('OK');
  expect(await run(putOf('x', 'c'), putOf('y', 'c'))).toBe('UNIQUE_VIOLATION');
  expect(await run(putOf('ada', 'b'), putOf('x', 'b'))).toBe('UNIQUE_VIOLATION');
  expect(await run(putOf('y', 'c'), putOf('x', 'a'))).toBe('UNIQUE_VIOLATION');
  expect(await run(putOf('x', 'a'))).toBe('UNIQUE_VIOLATION');
  expect(await run({ keyspace: 'tasks', key: 'bob', kind: 'delete' }, putOf('x', 'a'))).toBe('OK');
  expect(await claimOwners(cluster)).toEqual(['ada', 'x']);
});

test('a transaction of one key stores the ID that it returns', async () => {
  const cluster = await uniqueCluster();
  const { transactionId } = await transact(cluster, [putOf('ada', 'a')]);
  await cluster.clock.advance(50);
  const { entry } = await cluster.call('get', { key: 'ada' });
  expect(entry.live).toMatchObject([{ transaction: transactionId }]);
});

test('a retry repeats its first outcome, even after the value has passed to another key', async () => {
  const cluster = await uniqueCluster();
  const args = { idempotencyKey: 'signup' };
  const first = await cluster.put('ada', { email: 'a' }, { args });
  await cluster.put('ada', { email: 'b' });
  await cluster.put('eve', { email: 'a' });
  const retry = await cluster.put('ada', { email: 'a' }, { args, via: cluster.there });
  expect(retry.writeId).toBe(first.writeId);
  expect(await valueOf(cluster, 'ada')).toEqual({ email: 'b' });
});

test.each([
  [true, 'APPLIED', 'UNIQUE_VIOLATION'],
  [false, 'NEVER', 'OK'],
])('an uncertain write can be resolved (commit stored: %s)', async (isStored, verdict, rival) => {
  const cluster = await uniqueCluster();
  let isCut = false;
  cluster.here.intercept = ({ method, replica, args }) => {
    const isCommit = method === 'swap' && args[0].storageName === 'transactions';
    if (isCommit && isStored) void replica.swap(...args);
    isCut ||= isCommit;
    return isCut ? Promise.reject(new ReplicaError('TIMEOUT', 'timed out', true)) : undefined;
  };
  const error = await cluster.put('ada', { email: 'a' }).catch((thrown) => thrown);
  expect(error.code).toBe('WRITE_UNCERTAIN');
  const via = cluster.there;
  const { writeId } = error.details;
  expect(await cluster.call('resolveWrite', { key: 'ada', writeId }, { via })).toBe(verdict);
  expect(await tryPut(cluster, 'eve', 'a', { via })).toBe(rival);
});

test('a leftover claim does not block its value', async () => {
  const cluster = await uniqueCluster();
  let name;
  cluster.here.intercept = ({ method, args: [ref, request] }) => {
    if (method === 'swap' && ref.storageName === 'claims' && intentOf(request.next)) name = ref.key;
  };
  await cluster.put('ada', { email: 'a' });
  const claim = name;
  await cluster.put('ada', { email: 'b' });
  const { claims } = cluster.here;
  await cluster.run(claims.run(claim, () => claims.write(true, 'ada')));
  expect(await claimOwners(cluster)).toEqual(['ada', 'ada']);
  expect(await tryPut(cluster, 'eve', 'a')).toBe('OK');
  expect(await claimOwners(cluster)).toEqual(['ada', 'eve']);
});

test('a combination with a null or missing field is not constrained', async () => {
  const cluster = await uniqueCluster({ index: { ...byEmail, fields: ['/team', '/email'] } });
  const values = [{ team: 1 }, { team: 1, email: null }, { team: {} }, 'text', { email: 'a' }];
  for (const [nth, value] of [...values, ...values].entries()) await cluster.put(`k${nth}`, value);
  expect(await claimOwners(cluster)).toEqual([]);
  await cluster.put('ada', { team: 1, email: 'a' });
  await cluster.put('bob', { team: '1', email: 'a' });
  const same = cluster.call('put', { key: 'eve', value: '{"team":1.0,"email":"a"}' });
  expect(await outcomeOf(same)).toBe('UNIQUE_VIOLATION');
});

test('each element of a list belongs to one key, up to the limit of a request', async () => {
  const cluster = await uniqueCluster({ index: { ...byEmail, fields: ['/email/*'] } });
  expect(await tryPut(cluster, 'ada', ['a', 'b', 'a', null])).toBe('OK');
  expect(await tryPut(cluster, 'eve', ['c', 'b'])).toBe('UNIQUE_VIOLATION');
  expect(await tryPut(cluster, 'eve', ['c', null])).toBe('OK');
  const listOf = (key) => Array.from({ length: 100 }, (_, nth) => `${key}${nth}`);
  const writes = [...'uvwxyz'].map((key) => putOf(key, listOf(key)));
  await expect(transact(cluster, writes)).rejects.toThrow('600 (limit 500 per write');
});

test.each([
  ['OBJECT', {}],
  ['LIST', ['a']],
  ['TOO_LONG', 'a'.repeat(2_000)],
])('a value that the index cannot hold is refused: %s', async (reason, email) => {
  const cluster = await uniqueCluster();
  await expect(cluster.put('ada', { email })).rejects.toMatchObject({
    code: 'BAD_USER_INPUT',
    details: { index: 'byEmail', reason },
  });
  expect(await valueOf(cluster, 'ada')).toBeUndefined();
});

test('a unique index requires LINEARIZABLE writes for as long as it exists', async () => {
  const cluster = await clusterWith(0);
  const setLevel = (minimumWriteLevel) =>
    cluster.run(cluster.there.store.updateKeyspace(me, 'tasks', { minimumWriteLevel }));
  await expect(cluster.create(byEmail)).rejects.toThrow(
    'quorate keyspace update tasks --minimum-write-level LINEARIZABLE',
  );
  await setLevel('LINEARIZABLE');
  expect(await cluster.create(byEmail)).toMatchObject({ unique: true, isReady: true });
  await expect(setLevel('QUORUM')).rejects.toThrow('quorate index drop tasks byEmail');
  await cluster.call('dropIndex', { index: 'byEmail' });
  expect(await setLevel('QUORUM')).toMatchObject({ minimumWriteLevel: 'QUORUM' });
});

test('dropping an index or a keyspace deletes its claims and no others', async () => {
  const cluster = await uniqueCluster();
  const settings = { minimumWriteLevel: 'LINEARIZABLE' };
  await cluster.fill(0, { keyspace: 'other', settings });
  await cluster.create(byEmail, { keyspace: 'other' });
  await cluster.create({ name: 'byId', fields: ['/id'], unique: true });
  await cluster.put('ada', { email: 'a', id: 1 });
  await cluster.put('bob', { email: 'a' }, { args: { keyspace: 'other' } });
  const untilOwners = (expected) =>
    cluster.until(async () => (await claimOwners(cluster)).join() === expected);
  await untilOwners('ada,ada,bob');
  await cluster.call('dropIndex', { index: 'byEmail' });
  await untilOwners('ada,bob');
  expect(await tryPut(cluster, 'eve', 'a')).toBe('OK');
  await cluster.run(cluster.here.store.dropKeyspace(me, 'tasks'));
  await untilOwners('bob');
});
