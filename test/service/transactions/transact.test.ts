import { describe, expect, jest, test } from '@jest/globals';
import { revisionOf } from '../../../src/data/service/entry.ts';
import { Reader } from '../../../src/data/service/read/reader.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, consensusOnly, equals, openBank, put, stall, transfer, valueOf } from './support.ts';

const modes = [
  ['leaderless', consensusOnly],
  ['LEADER', { replication: 'LEADER' }],
  ['MERGE', { ...consensusOnly, conflicts: 'MERGE' }],
];

describe.each(modes)('in a %s keyspace', (_, settings) => {
  test('a transaction applies all its writes and leaves no intent', async () => {
    const bank = await openBank(settings);
    const result = await bank.first.transact(transfer);
    expect(result).toMatchObject({ applied: true, failed: [], receipt: { level: 'LINEARIZABLE' } });
    expect(result.entries.map(valueOf)).toEqual([70, 130]);
    expect(await bank.balances()).toEqual([70, 130]);
    await bank.bench.quiet();
    expect([bank.intentsOn('ada'), bank.intentsOn('bob')]).toEqual([0, 0]);
    const { entry } = await bank.second.get('ada');
    expect(entry.live[0].transaction).toBe(result.transactionId);
  });

  test('a failed check writes nothing, and outdates no context', async () => {
    const bank = await openBank(settings);
    const context = bank.first.store.contextOf((await bank.first.get('ada')).entry);
    const checks = [equals('bob', 1), { ...at('eve'), expect: { absent: true } }];
    const result = await bank.first.transact({ ...transfer, checks });
    expect(result).toMatchObject({ applied: false, failed: [at('bob')], writeId: undefined });
    expect(result.entries.map(valueOf)).toEqual([100, 100, undefined]);
    const unchanged = [{ ...at('ada'), expect: { context } }, checks[1]];
    expect((await bank.second.transact({ ...transfer, checks: unchanged })).applied).toBe(true);
    expect((await bank.second.transact({ ...transfer, checks: unchanged })).applied).toBe(false);
  });

  test('the contexts in a response can be checked by the next transaction', async () => {
    const bank = await openBank(settings);
    const { entries } = await bank.first.transact(transfer);
    const checks = entries.map((entry) => ({
      ...at(entry.key),
      expect: { context: bank.first.store.contextOf(entry) },
    }));
    const writes = [{ ...at('ada'), kind: 'delete' }, put('eve', 70)];
    expect((await bank.second.transact({ checks, writes })).applied).toBe(true);
    expect(await bank.balances(['ada', 'bob', 'eve'])).toEqual([undefined, 130, 70]);
  });

  test('readers see the old values before the commit, and the new ones after it', async () => {
    for (const [step, expected] of [
      ['prepared', 100],
      ['committed', 70],
    ]) {
      const bank = await openBank(settings);
      await stall(bank, step);
      for (const level of ['SESSION', 'CAUSAL', 'QUORUM', 'ALL', 'LINEARIZABLE'])
        expect(valueOf((await bank.second.get('ada', { level })).entry)).toBe(expected);
      expect(valueOf((await bank.second.get('ada', { level: 'ONE' })).entry)).toBe(100);
      expect(await bank.balances()).toEqual([expected, 200 - expected]);
    }
  });

  test('a context from before the commit fails its check afterward', async () => {
    const bank = await openBank(settings);
    const resume = await stall(bank, 'prepared');
    const { entry } = await bank.second.get('ada');
    const { entries } = await resume();
    expect(revisionOf(entries[0].cell) > revisionOf(entry.cell)).toBe(true);
    const checks = [{ ...at('ada'), expect: { context: bank.first.store.contextOf(entry) } }];
    expect((await bank.second.transact({ checks })).applied).toBe(false);
    expect((await bank.second.transact({ ...transfer, checks })).applied).toBe(false);
  });

  test('a writer aborts an abandoned transaction, which can then no longer commit', async () => {
    const bank = await openBank(settings);
    const resume = await stall(bank, 'prepared');
    const startMs = bank.bench.clock.monotonicMs();
    await bank.second.put('ada', 5);
    expect(bank.bench.clock.monotonicMs() - startMs).toBeLessThan(2_000);
    expect(await resume()).toMatchObject({ applied: false, failed: [at('ada')] });
    expect(await bank.balances()).toEqual([5, 100]);
  });

  test('a writer finishes a committed transaction first', async () => {
    const bank = await openBank(settings);
    await stall(bank, 'committed');
    const args = { ...equals('ada', 70), value: '71' };
    const { applied } = await bank.bench.run(bank.second.store.compareAndSet(me, args, {}));
    expect([applied, await bank.balances()]).toEqual([true, [71, 130]]);
  });

  test('transactions that lock the same keys through two gateways all commit', async () => {
    const bank = await openBank(settings);
    const running = Array.from({ length: 8 }, (_, n) => {
      const writes = [put('ada', n), put('bob', -n - 1)];
      const { store } = n % 2 ? bank.first : bank.second;
      return store.transact(me, { checks: [], writes: n % 4 ? writes : writes.reverse() }, {});
    });
    const results = await bank.bench.run(Promise.all(running));
    expect(results.every(({ applied }) => applied)).toBe(true);
    const [ada, bob] = await bank.balances();
    expect(ada + bob).toBe(-1);
  });
});

test('a key that is only checked cannot change before the commit', async () => {
  const bank = await openBank();
  const resume = await stall(bank, 'prepared', {
    checks: [{ ...at('eve'), expect: { absent: true } }],
    writes: [put('ada', 0)],
  });
  const error = await rejectionOf(bank.second.put('eve', 1, { timeoutMs: 200 }));
  expect([error.code, error.outcome]).toEqual(['CONTENDED', 'NONE']);
  expect((await resume()).applied).toBe(true);
});

test('a transaction spans keyspaces, updates documents and sets expiries', async () => {
  const bank = await openBank();
  await bank.bench.keyspace('stats', { ...consensusOnly, conflicts: 'MERGE' });
  const changes = [{ kind: 'increment', path: '/transfers', value: '1' }];
  const writes = [
    { ...at('day', 'stats'), kind: 'update', changes },
    put('ada', 1, { ttlSeconds: 5 }),
  ];
  await bank.first.transact({ writes });
  const { entries } = await bank.second.transact({ writes });
  expect(entries.map(valueOf)).toEqual([{ transfers: 2 }, 1]);
  await bank.bench.clock.advance(6_000);
  expect(await bank.balances()).toEqual([undefined, 100]);
});

test('a session reads its transaction from one replica before it is finished', async () => {
  const bank = await openBank({ replication: 'LEADER' });
  await stall(bank, 'committed');
  const { session } = await bank.second.get('ada', { level: 'QUORUM' });
  const read = (options) => bank.second.get('ada', options);
  expect(valueOf((await read({ level: 'SESSION', session })).entry)).toBe(70);
  expect(valueOf((await read({ maxStalenessMs: 60_000 })).entry)).toBe(70);
  expect((await read({ level: 'ONE' })).receipt.stalenessMs).toBeUndefined();
});

test('a transaction of one key stores no intent and no record', async () => {
  const bank = await openBank();
  const { intents } = bank.bench.gateway;
  const args = { checks: [equals('ada', 100)], writes: [put('ada', 1)], idempotencyKey: 'one' };
  const result = await bank.first.transact(args);
  expect(bank.intentsOn('ada')).toBe(0);
  const record = intents.records.read(result.transactionId, bank.bench.plan());
  expect(await bank.bench.run(record)).toBeUndefined();
  expect(await bank.second.transact(args)).toMatchObject({
    applied: true,
    transactionId: result.transactionId,
  });
});

test('a snapshot locks its keys if they change after each of its passes', async () => {
  const bank = await openBank();
  const { readMany } = Reader.prototype;
  let moved = 0;
  const spy = jest.spyOn(Reader.prototype, 'readMany');
  spy.mockImplementation(async function readThenTransfer(...args) {
    const found = await readMany.apply(this, args);
    moved += 1;
    const writes = [put('ada', 100 - moved), put('bob', 100 + moved)];
    await bank.first.store.transact(me, { checks: [], writes }, {});
    return found;
  });
  const balances = await bank.balances().finally(() => spy.mockRestore());
  expect(balances).toEqual([97, 103]);
  await bank.bench.quiet();
  expect(bank.intentsOn('ada')).toBe(0);
});

describe('bad input is refused before anything is written', () => {
  const many = Array.from({ length: 101 }, (_, n) => put(`k${n}`, n));
  const large = Array.from({ length: 17 }, (_, n) => put(`k${n}`, 'x'.repeat(250_000)));
  test.each([
    [[put('k0', 1), put('k0', 2)], 'Combine them into one write.'],
    [[put('k0', 1), put('', 2)], 'Argument "key" is empty.'],
    [many, 'too many keys: 101 (limit 100)'],
    [large, 'too large: 4250034 bytes'],
    [[put('k0', 1), put('k1', 'x'.repeat(300_000))], 'Value is too large'],
    [[], 'at least one check or write'],
    [
      [put('k0', 1), put('k1', 1, { keyspace: 'carts' })],
      'quorate keyspace update carts --minimum-write-level LINEARIZABLE',
    ],
    [[put('k0', 1), put('k1', 1, { keyspace: 'clicks' })], 'does not support consensus'],
  ])('%#', async (writes, message) => {
    const bank = await openBank();
    await bank.bench.keyspace('carts');
    await bank.bench.keyspace('clicks', { conflicts: 'LAST_WRITE_WINS' });
    const error = await rejectionOf(bank.first.transact({ writes }));
    expect([error.code, error.message]).toEqual([
      'BAD_USER_INPUT',
      expect.stringContaining(message),
    ]);
    for (const replica of bank.bench.replicas)
      expect(bank.bench.held(replica, bank.keyspace, 'k0')).toBeUndefined();
  });
});

test('a level that another gateway has just raised is accepted', async () => {
  const bank = await openBank({});
  await bank.second.get('ada');
  await bank.bench.run(bank.first.store.updateKeyspace(me, 'accounts', consensusOnly));
  expect((await bank.second.transact(transfer)).applied).toBe(true);
  expect((await bank.second.get('ada')).entry.live).toHaveLength(1);
  expect(await bank.balances()).toEqual([70, 130]);
});

test('an ordinary write that missed the lock survives beside the transaction', async () => {
  const bank = await openBank({});
  await bank.second.get('ada');
  await bank.bench.run(bank.first.store.updateKeyspace(me, 'accounts', consensusOnly));
  const resume = await stall(bank, 'prepared');
  await bank.second.put('ada', 5, { level: 'QUORUM' });
  await resume();
  const values = async () => (await bank.first.get('ada')).entry.live.map(({ value }) => value);
  expect((await values()).sort()).toEqual(['5', '70']);
  await bank.bench.quiet();
  expect((await values()).sort()).toEqual(['5', '70']);
});

test('64 clients on 10 accounts all commit, and none aborts another', async () => {
  const { bench, first, balances } = await openBank({ replication: 'LEADER' });
  const keys = Array.from({ length: 10 }, (_, n) => `account-${n}`);
  for (const key of keys) await first.put(key, 100);
  const retries = jest.spyOn(bench.gateway.deps.metrics.transactions, 'inc');
  const transferUntilApplied = async (client) => {
    const pair = [keys[client % 10], keys[(client + 1 + (client % 9)) % 10]];
    for (let applied = false; !applied;) {
      const { entries } = await first.store.getMany(me, { keyspace: 'accounts', keys: pair }, {});
      const [from, to] = entries.map(valueOf);
      const checks = [equals(pair[0], from), equals(pair[1], to)];
      const writes = [put(pair[0], from - 1), put(pair[1], to + 1)];
      ({ applied } = await first.store.transact(me, { checks, writes }, {}));
    }
  };
  await bench.run(
    Promise.all(Array.from({ length: 64 }, (_, client) => transferUntilApplied(client))),
  );
  expect((await balances(keys)).reduce((sum, balance) => sum + balance)).toBe(1_000);
  const results = new Set(retries.mock.calls.map(([{ result }]) => result));
  expect(results).toEqual(new Set(['committed', 'failed']));
});
