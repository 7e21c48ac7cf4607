import { describe, expect, test } from '@jest/globals';
import { openRecords } from '../../../src/app/assembly/tenancy.ts';
import { encodeCell } from '../../../src/replication/causality/cell-codec.ts';
import { ballotOf } from '../../../src/replication/causality/cell.ts';
import { backupRecords } from '../../../src/app/cli/backup/backup.ts';
import { restoreRecords } from '../../../src/app/cli/backup/restore.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { unsweptBank } from '../../service/transactions/storage-support.ts';
import { at, equals, put, stall, valueOf } from '../../service/transactions/support.ts';
import { Bench, me } from '../../support/bench.ts';
import { consensusCell } from '../../support/intent-cells.ts';

/** Opens a store that has seen no transaction, as the command does. */
function deploymentOf(bench) {
  const assembled = bench.addGateway();
  assembled.sweeper.stop();
  const records = openRecords(assembled, 30);
  const { tenantRecords: tenants, apiKeyRecords: apiKeys, issuerRecords: issuers } = records;
  return { assembled, tenants, apiKeys, issuers };
}
const backUp = ({ bench }, deployment = deploymentOf(bench)) =>
  bench.run(Array.fromAsync(backupRecords(deployment, {}, () => undefined)));
const restoreInto = ({ bench }, records) =>
  bench.run(restoreRecords(records, deploymentOf(bench), { selection: {}, onCells: () => 0 }));

/** Restores the backups, in order, into a new cluster, and returns its balances. */
async function balancesIn(...backups) {
  const bench = new Bench();
  bench.clock.skewMs = 60_000;
  for (const records of backups) await restoreInto({ bench }, records);
  const keys = ['ada', 'bob', 'eve'].map((key) => at(key));
  return (await bench.run(bench.store.snapshot(me, { keys }, {}))).entries.map(valueOf);
}

/** Changes a key, creates one, and only checks an existing and a missing one. */
const payment = {
  checks: [equals('bob', 100), { ...at('nobody'), expect: { absent: true } }],
  writes: [put('ada', 70), put('eve', 30)],
};

describe.each([
  ['prepared', [100, 100, undefined], ['ada', 'bob']],
  ['committed', [70, 100, 30], ['ada', 'bob', 'eve']],
])('a backup during a %s transaction', (step, balances, keys) => {
  test('has only committed values, in the first format', async () => {
    const bank = await unsweptBank();
    await stall(bank, step, payment);
    // Control: the replicas do hold what the file must not.
    const held = bank.bench.held(bank.bench.replicas[0], bank.keyspace, 'eve');
    expect(encodeCell(held).siblings).toMatch(/"intent".*"placeholder"/);
    const records = await backUp(bank);
    expect(records.map(({ cell }) => cell?.siblings).join()).not.toMatch(/"(intent|placeholder)"/);
    expect(records.flatMap(({ key }) => key ?? []).sort()).toEqual(keys);
    expect(records[0].backup.format).toBe(1);
    expect(await balancesIn(records)).toEqual(balances);
  });

  test('can be restored over it, even on a replica that missed the intents', async () => {
    const bank = await unsweptBank();
    const lagging = bank.bench.holders(bank.keyspace, 'ada')[0];
    const before = lagging.inner.save();
    const resume = await stall(bank, step, payment);
    const records = await backUp(bank);
    lagging.inner.restore(before);
    await restoreInto(bank, records);
    expect(bank.intentsOn('ada')).toBeGreaterThanOrEqual(2);
    expect(await bank.balances(['ada', 'eve'])).toEqual([balances[0], balances[2]]);
    expect((await resume()).applied).toBe(true);
    await bank.bench.quiet();
    expect(bank.stored('ada')).toEqual(['70', '70', '70']);
  });
});

test('a backup after the commit can be restored over one from before it, but not the reverse', async () => {
  const bank = await unsweptBank();
  const { records } = bank.bench.gateway.intents;
  const change = records.change.bind(records);
  const resume = await stall(bank, 'prepared', payment);
  const before = await backUp(bank);
  // Commits without finishing, so that both backups read the same cells.
  const [{ intent }] = bank.bench.held(bank.bench.replicas[0], bank.keyspace, 'ada').siblings;
  const record = { createdAtMs: 0, decidedUpToUs: intent.attemptUs, committed: [intent] };
  await bank.bench.run(
    change(intent.transaction, { modify: () => record, times: bank.bench.plan() }),
  );
  const after = await backUp(bank);
  expect(await balancesIn(before, after)).toEqual([70, 100, 30]);
  expect(await balancesIn(after, before)).toEqual([70, 100, 30]);
  await resume();
});

test('restoring a later version of a locked key does not split the transaction', async () => {
  const bank = await unsweptBank();
  const records = await backUp(bank);
  await stall(bank, 'committed');
  const locked = bank.bench.held(bank.bench.replicas[0], bank.keyspace, 'ada');
  const cell = encodeCell(consensusCell(ballotOf(locked) + 1, { value: '100' }));
  const edited = records.map((record) => (record.key === 'ada' ? { ...record, cell } : record));
  const report = await restoreInto(bank, edited);
  expect(await bank.balances()).toEqual([70, 130]);
  expect(report.text()).toContain('Skipped because of a newer write');
});

describe('if the outcome of a transaction cannot be read', () => {
  test('because replicas fail, the keyspace is incomplete and has the earlier values', async () => {
    const bank = await unsweptBank();
    await stall(bank, 'committed');
    const [{ intent }] = bank.bench.held(bank.bench.replicas[0], bank.keyspace, 'ada').siblings;
    for (const replica of bank.bench.replicas.slice(1))
      replica.fate = (_, key) => (key === intent.transaction ? 'refuse' : undefined);
    const records = await backUp(bank);
    const { coverage } = records.at(-2).keyspaceEnd;
    expect(coverage.unavailable).toEqual(['replica-2', 'replica-3']);
    expect(coverage.incompletePartitions).toBeGreaterThan(0);
    expect(await balancesIn(records)).toEqual([100, 100, undefined]);
  });

  test('for any other reason, the backup fails', async () => {
    const bank = await unsweptBank();
    await stall(bank, 'committed');
    for (const replica of bank.bench.replicas) replica.only('barrier', 'refuse');
    const deployment = deploymentOf(bank.bench);
    deployment.assembled.intents.records.read = () =>
      Promise.reject(new StoreError('CONTENDED', 'Too much contention.'));
    await expect(backUp(bank, deployment)).rejects.toThrow('the transaction that holds it');
  });
});

test('a backup leaves out a transaction that commits after its moment', async () => {
  const bank = await unsweptBank();
  const resume = await stall(bank, 'prepared', payment);
  const backup = backupRecords(deploymentOf(bank.bench), {}, () => undefined);
  const { value: header } = await bank.bench.run(backup.next());
  expect((await resume()).applied).toBe(true);
  const records = [header, ...(await bank.bench.run(Array.fromAsync(backup)))];
  expect(records.at(-1).end.moment).toHaveProperty('at');
  expect(await balancesIn(records)).toEqual([100, 100, undefined]);
});

const [without, withPayment] = [
  [100, 100, undefined],
  [70, 100, 30],
];
test.each([
  ['committed', (record) => record, withPayment, 'at'],
  ['aborted', (record) => ({ ...record, committed: [] }), without, 'at'],
  ['undecided', () => undefined, without, 'at'],
  ['unreadable', () => Promise.reject(new StoreError('CONTENDED', '')), withPayment, 'reason'],
])(
  'a commit on a minority follows a live record that is %s',
  async (_name, live, balances, moment) => {
    const bank = await unsweptBank();
    const { bench } = bank;
    await stall(bank, 'prepared', payment);
    const [{ intent }] = bench.held(bench.replicas[0], bank.keyspace, 'ada').siblings;
    const record = { createdAtMs: 0, decidedUpToUs: intent.attemptUs, committed: [intent] };
    const majority = bench.replicas.slice(1).map(({ inner }) => [inner, inner.save()]);
    const change = { modify: () => record, times: bench.plan() };
    await bench.run(bench.addGateway().intents.records.change(intent.transaction, change));
    for (const [replica, before] of majority) replica.restore(before);
    const deployment = deploymentOf(bench);
    deployment.assembled.intents.records.read = async () => live(record);
    const records = await backUp(bank, deployment);
    expect(records.at(-1).end.moment).toHaveProperty(moment);
    expect(await balancesIn(records)).toEqual(balances);
  },
);
