import { describe, expect, test } from '@jest/globals';
import { TombstoneReaper } from '../../../src/replication/repair/anti-entropy/tombstone-reaper.ts';
import { handOver } from '../../../src/replication/repair/hand-over/hand-over.ts';
import { RecordGuard } from '../../../src/data/service/transactions/sweeper/record-guard.ts';
import { Bench } from '../../support/bench.ts';
import { plantIntent, unsweptBank } from './storage-support.ts';
import { consensusOnly, stall } from './support.ts';

const twoDaysMs = 48 * 3_600_000;

describe('the record of a transaction whose gateway died two days ago', () => {
  async function abandoned() {
    const bank = await unsweptBank();
    await stall(bank, 'committed');
    const { bench } = bank;
    bench.clock.skewMs += twoDaysMs;
    const keyspaces = await bench.run(bench.gateway.repair.keyspaces());
    const records = keyspaces.find(({ name }) => name === 'transactions');
    const reap = async (reaper = bench.gateway.repair.reaper) =>
      (await bench.run(reaper.reap(records))).collected;
    return { ...bank, reap };
  }

  test('is purged only after its intents are finished', async () => {
    const bank = await abandoned();
    expect(await bank.reap()).toBe(0);
    await bank.sweep();
    expect(await bank.reap()).toBe(1);
    expect(await bank.balances()).toEqual([70, 130]);
  });

  test('control: without the guard, the committed transaction is lost', async () => {
    const bank = await abandoned();
    const checks = { hasHint: async () => false, isHealthy: () => true };
    const reaper = new TombstoneReaper({ ...bank.bench.gateway.deps, graceMs: 1, ...checks });
    expect(await bank.reap(reaper)).toBe(1);
    await bank.sweep();
    expect(await bank.balances()).toEqual([100, 100]);
  });

  test('is kept if a replica fails to list its intents', async () => {
    const bank = await abandoned();
    await bank.sweep();
    bank.bench.replicas[2].only('intents', 'refuse');
    expect(await bank.reap()).toBe(0);
  });
});

describe('the guard of records', () => {
  const record = { tenant: '$system', storageName: 'transactions', key: 't' };
  function guarded() {
    const member = { state: 'UP', listIntents: async () => [] };
    const cluster = { topology: { epoch: 1 }, members: [member], unconfigured: [] };
    const guard = new RecordGuard({ clock: { monotonicMs: () => 0 }, cluster });
    return { member, cluster, guard };
  }

  test.each([
    ['nothing changes (control)', () => undefined, false],
    ['a move starts', ({ cluster }) => (cluster.topology.move = {}), true],
    ['the epoch changes', ({ cluster }) => (cluster.topology.epoch = 2), true],
    ['a member needs repair', ({ member }) => (member.state = 'REPAIRING'), true],
    ['a member is not configured', ({ cluster }) => cluster.unconfigured.push('r2'), true],
  ])('if %s during the listing', async (_, change, isNeeded) => {
    const subject = guarded();
    subject.member.listIntents = async () => {
      change(subject);
      return [];
    };
    expect(await subject.guard.isNeeded(record)).toBe(isNeeded);
  });

  test.each([
    ['no intent is left', [[], []], false],
    ['the first listing misses an intent that is handed over', [[], [{ transaction: 't' }]], true],
  ])('during a move of another keyspace, if %s', async (_, listings, isNeeded) => {
    const { member, cluster, guard } = guarded();
    cluster.topology.move = { stage: 'NEW' };
    member.listIntents = async () => listings.shift();
    expect(await guard.isNeeded(record)).toBe(isNeeded);
  });

  test('does not reuse a listing that started before the question', async () => {
    const { member, guard } = guarded();
    let later;
    member.listIntents = async () => {
      member.listIntents = async () => [{ transaction: 't' }];
      later = guard.isNeeded(record);
      return [];
    };
    expect([await guard.isNeeded(record), await later]).toEqual([false, true]);
  });
});

describe('a placeholder with an intent', () => {
  async function planted(holdersOf) {
    const bench = new Bench(4);
    const { sweeper, cluster, repair } = bench.gateway;
    sweeper.stop();
    const keyspace = await bench.keyspace('accounts', consensusOnly);
    const primaries = bench.holders(keyspace, 'a');
    const former = bench.replicas.find((replica) => !primaries.includes(replica));
    const cell = await plantIntent({ bench, keyspace }, 'a', holdersOf({ primaries, former }));
    const copies = () => primaries.map((replica) => bench.held(replica, keyspace, 'a'));
    return { bench, keyspace, former, repair, cell, copies, view: cluster.repairView(keyspace) };
  }

  test('is spread by anti-entropy, and is neither retired nor purged', async () => {
    const { bench, repair, view, cell, copies } = await planted(({ primaries }) => [primaries[0]]);
    await bench.run(repair.antiEntropy.pass(view, {}));
    bench.clock.skewMs += twoDaysMs;
    expect(await bench.run(repair.retirer.runPass())).toBe(0);
    expect((await bench.run(repair.reaper.reap(view))).collected).toBe(0);
    expect(copies()).toEqual([cell, cell, cell]);
    // Control: the placeholder is purged once the intent is dropped.
    await bench.run(bench.addGateway().sweeper.sweep());
    bench.clock.skewMs += twoDaysMs;
    expect((await bench.run(repair.reaper.reap(view))).collected).toBe(1);
  });

  test('is handed over by a former replica, unless it has been finished since', async () => {
    const { bench, keyspace, former, view, cell, copies } = await planted((all) => [all.former]);
    const stale = former.inner.save();
    const options = { clock: bench.clock, throttle: async () => undefined };
    const run = () => bench.run(handOver(view, bench.gateway.cluster.members, options));
    await run();
    expect(copies()).toEqual([cell, cell, cell]);
    bench.clock.skewMs += 2_000;
    await bench.run(bench.addGateway().sweeper.sweep());
    former.inner.restore(stale);
    await run();
    expect(bench.held(former, keyspace, 'a').siblings).toEqual([]);
    expect(copies().flatMap(({ siblings }) => siblings.filter(({ intent }) => intent))).toEqual([]);
  });
});
