import { expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { idempotencyWindowMs } from '../../../src/replication/transactions/record.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, equals, openBank, put, stall, transfer, valueOf } from './support.ts';

const keyed = { ...transfer, idempotencyKey: 'transfer-17' };

/** Fails the first gateway's next commit as uncertain, and stops it from finding out what happened. */
async function loseCommit(bank, args, { isStored }) {
  const { records } = bank.bench.gateway.intents;
  const change = records.change.bind(records);
  records.read = () => Promise.reject(new StoreError('READ_TIMEOUT', 'No response.'));
  records.change = async (id, request) => {
    if (isStored) await change(id, request);
    throw new StoreError('WRITE_UNCERTAIN', 'No response.', { writeId: request.writeId });
  };
  const error = await rejectionOf(bank.first.transact(args));
  expect(error).toMatchObject({ code: 'WRITE_UNCERTAIN', details: at('ada') });
  return () => bank.bench.run(bank.second.store.resolveWrite(me, error.details, {}));
}

test('a retry repeats the first outcome and shows the current values', async () => {
  const bank = await openBank();
  const { transactionId, writeId } = await bank.first.transact(keyed);
  await bank.first.put('bob', 1);
  const retry = await bank.second.transact(keyed);
  expect(retry).toMatchObject({ applied: true, transactionId, writeId });
  expect(retry.entries.map(valueOf)).toEqual([70, 1]);
});

test('a retry without checks does not write again, but a request without the key does', async () => {
  const bank = await openBank();
  await bank.first.transact({ ...keyed, checks: [] });
  await bank.first.put('bob', 1);
  await bank.second.transact({ ...keyed, checks: [] });
  expect(await bank.balances()).toEqual([70, 1]);
  await bank.second.transact({ writes: transfer.writes });
  expect(await bank.balances()).toEqual([70, 130]);
});

test('a failed check stays failed for its idempotency key', async () => {
  const bank = await openBank();
  const args = { ...keyed, checks: [equals('bob', 1)] };
  await bank.first.transact(args);
  await bank.first.put('bob', 1);
  expect(await bank.second.transact(args)).toMatchObject({ applied: false, failed: [at('bob')] });
  expect(await bank.balances()).toEqual([100, 1]);
});

test('an idempotency key is refused for other arguments until its window is over', async () => {
  const bank = await openBank();
  await bank.first.transact(keyed);
  const other = { writes: [put('ada', 1), put('bob', 2)], idempotencyKey: keyed.idempotencyKey };
  const error = await rejectionOf(bank.second.transact(other));
  expect([error.code, await bank.balances()]).toEqual(['BAD_USER_INPUT', [70, 130]]);
  const { store } = bank.bench.addGateway(undefined, idempotencyWindowMs + 1_000);
  await bank.bench.run(store.transact(me, { checks: [], ...other }, {}));
  expect(await bank.balances()).toEqual([1, 2]);
});

test.each(['prepared', 'committed'])(
  'a retry of a transaction that hangs when %s applies it once',
  async (step) => {
    const bank = await openBank({ replication: 'LEADER', conflicts: 'MERGE' });
    const changes = [{ kind: 'increment', path: '/n', value: '1' }];
    const writes = ['a', 'b'].map((key) => ({ ...at(key), kind: 'update', changes }));
    const args = { writes, idempotencyKey: 'count' };
    const resume = await stall(bank, step, args);
    expect((await bank.second.transact(args)).applied).toBe(true);
    expect((await resume()).applied).toBe(true);
    expect(await bank.balances(['a', 'b'])).toEqual([{ n: 1 }, { n: 1 }]);
  },
);

test('resolveWrite finds a commit whose acknowledgments were lost', async () => {
  const bank = await openBank();
  const resolve = await loseCommit(bank, transfer, { isStored: true });
  expect([await resolve(), await bank.balances()]).toEqual(['APPLIED', [70, 130]]);
});

test('after NEVER, the transaction and its retries stay unapplied', async () => {
  const bank = await openBank();
  const resolve = await loseCommit(bank, keyed, { isStored: false });
  expect([await resolve(), await resolve()]).toEqual(['NEVER', 'NEVER']);
  expect((await rejectionOf(bank.second.transact(keyed))).message).toContain('resolved as NEVER');
  expect(await bank.balances()).toEqual([100, 100]);
});

test.each([
  ['APPLIED', 'a retry', keyed],
  ['NEVER', 'another request with its idempotency key', { ...keyed, checks: [] }],
])('resolveWrite answers %s if %s has committed', async (expected, _, next) => {
  const bank = await openBank();
  const resolve = await loseCommit(bank, keyed, { isStored: false });
  expect((await bank.second.transact(next)).applied).toBe(true);
  expect(await resolve()).toBe(expected);
});

test('resolveWrite does not answer NEVER once the record may have been purged', async () => {
  const { bench, second } = await openBank();
  const twoDaysAgoUs = Math.floor(bench.clock.nowMs() - 48 * 3_600_000) * 1_000;
  const writeId = `txn-${'0'.repeat(32)}-${twoDaysAgoUs}-ab~${twoDaysAgoUs}`;
  const resolving = second.store.resolveWrite(me, { ...at('ada'), writeId }, {});
  expect((await rejectionOf(bench.run(resolving))).outcome).toBe('UNKNOWN');
});

test('a retry that cannot read the keys does not claim that nothing was written', async () => {
  const bank = await openBank();
  await bank.first.transact(keyed);
  const { records } = bank.bench.gateways[1].intents;
  const change = records.change.bind(records);
  records.change = (...args) =>
    change(...args).finally(() => bank.bench.replicas.forEach((replica) => replica.all('refuse')));
  expect((await rejectionOf(bank.second.transact(keyed))).outcome).toBe('UNKNOWN');
});

test('awaitReplication accepts the write ID of a transaction', async () => {
  const { bench, first, second, keyspace } = await openBank();
  const { writeId } = await first.transact(transfer);
  const args = { ...at('ada'), writeId, level: 'LINEARIZABLE' };
  await bench.run(second.store.awaitReplication(me, args, {}));
  for (const replica of bench.replicas)
    expect(bench.values(replica, keyspace, 'ada')).toEqual(['70']);
});
