import { describe, expect, test } from '@jest/globals';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { ConsistencyOptions } from '../../src/data/service/store.ts';
import type { HintSettings } from '../../src/replication/repair/hints/hint-settings.ts';
import { Bench, me, rejectionOf, statuses } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

const key = 'key';

/** Creates a keyspace with N = 3 on the given number of replicas, with hints enabled. */
async function withHints(
  replicas: number,
  more: { hints?: Partial<HintSettings>; lww?: boolean } = {},
): Promise<{
  bench: Bench;
  keyspace: Keyspace;
  holders: FaultyReplica[];
  others: FaultyReplica[];
}> {
  const bench = new Bench(replicas, more.hints ?? {});
  const conflicts = more.lww ? 'LAST_WRITE_WINS' : 'SIBLINGS';
  const keyspace = await bench.keyspace('carts', { conflicts, replicationFactor: 3 });
  const holders = bench.holders(keyspace, key);
  const others = bench.replicas.filter((replica) => !holders.includes(replica));
  return { bench, keyspace, holders, others };
}

const put = (bench: Bench, value: string, asked: ConsistencyOptions = {}, sloppy = false) =>
  bench.run(bench.store.put(me, { keyspace: 'carts', key, value, sloppy }, asked));

/** Returns `holder → target` for every stored hint of the keyspace, sorted. */
async function kept(bench: Bench): Promise<string[]> {
  const lines = await Promise.all(
    bench.replicas.map(async ({ id, inner }) =>
      (await inner.countHints()).map(({ target, hints }) => `${id} → ${target}: ${hints}`),
    ),
  );
  return lines.flat().sort();
}

/** No client reads during this time, so any repair comes from hints. */
const quietMs = 20_000;

describe('a write that a primary missed', () => {
  test.each(['put', 'delete', 'putMany', 'LINEARIZABLE', 'LAST_WRITE_WINS'] as const)(
    'by %s leaves a hint, which is delivered without a read when the primary returns',
    async (how) => {
      const { bench, keyspace, holders } = await withHints(3, { lww: how === 'LAST_WRITE_WINS' });
      const away = holders[1]!;
      away.all('down');
      const args = { keyspace: 'carts', key };
      const asked: ConsistencyOptions = { level: how === 'LINEARIZABLE' ? how : 'QUORUM' };
      if (how === 'delete') await bench.run(bench.store.delete(me, args, asked));
      else if (how === 'putMany')
        await bench.run(
          bench.store.putMany(me, { keyspace: 'carts', items: [{ key, value: '1' }] }, asked),
        );
      else await put(bench, '1', asked);
      await bench.quiet();
      expect(bench.values(away, keyspace, key)).toEqual([]);
      const lines = await kept(bench);
      expect(lines).toHaveLength(1);
      expect(lines[0]).toContain(`→ ${away.id}: 1`);
      expect(bench.store.cluster().replicas.find(({ id }) => id === away.id)!.openHints).toBe(1);

      away.all(undefined);
      await bench.clock.advance(quietMs);
      expect(bench.held(away, keyspace, key)).toEqual(bench.held(holders[0]!, keyspace, key));
      expect(await kept(bench)).toEqual([]);
    },
  );

  test('is delivered even if the primary promised a ballot to a crashed gateway', async () => {
    const { bench, keyspace, holders } = await withHints(3);
    const away = holders[1]!;
    const asked = { level: 'LINEARIZABLE' } as const;
    await put(bench, '1', asked);
    away.all('down');
    await put(bench, '2', asked);
    await bench.quiet();
    expect(await kept(bench)).toHaveLength(1);
    // No gateway follows this promise with an accept.
    const { ref } = bench.place(keyspace, key);
    const { promised } = await away.inner.read(ref);
    const ballot = promised + 4_096 * 40_000;
    await away.inner.prepare(ref, ballot, { deadlineMs: bench.clock.monotonicMs() + 1_000 });
    away.all(undefined);
    await bench.clock.advance(quietMs);
    expect(bench.values(away, keyspace, key)).toEqual(['2']);
    expect(await kept(bench)).toEqual([]);
  });

  test('is HINTED in the receipt if the hint is stored before the response', async () => {
    const { bench, holders } = await withHints(5);
    holders[2]!.all('down');
    await put(bench, '0');
    // The other forward is slow, so the hint comes first.
    holders[1]!.only('swap', { afterMs: 50 });
    const { receipt } = await put(bench, '1');
    expect(receipt).toMatchObject({ required: 2, answered: 2, hinted: 1, overlapping: true });
    expect(statuses(receipt.replicas)[holders[2]!.id]).toBe('HINTED');
  });

  test('is hinted on a fallback if there is one, which adds a copy', async () => {
    const { bench, holders, others } = await withHints(5);
    holders[0]!.all('down');
    await put(bench, '1');
    await bench.quiet();
    const lines = await kept(bench);
    expect(lines).toHaveLength(1);
    expect(others.some(({ id }) => lines[0]!.startsWith(`${id} → `))).toBe(true);
  });

  test('is also hinted after a late failure or a rejection under rule A', async () => {
    const { bench, keyspace, holders } = await withHints(3);
    await put(bench, '0', { level: 'LINEARIZABLE' });
    const ref = bench.place(keyspace, key).ref;
    const options = { deadlineMs: Infinity };
    // The replica misses one round, then promises a later one that no gateway finishes.
    holders[2]!.all('down');
    await put(bench, '1', { level: 'LINEARIZABLE' });
    holders[2]!.all(undefined);
    const far = 2 ** 50;
    await holders[2]!.inner.prepare(ref, far, options);
    await bench.clock.advance(quietMs);
    expect(bench.values(holders[2]!, keyspace, key)).toEqual(['0']);
    expect(await kept(bench)).toHaveLength(1);
  });

  test('is never applied by a hint after being reported as not written (trap 1)', async () => {
    // `Hinting` must defer hints until some replica may have the write.
    const { bench, keyspace, holders } = await withHints(5, { lww: true });
    for (const holder of holders) holder.only('keepNewest', 'refuse');
    const refused = await rejectionOf(put(bench, '1', { level: 'ONE' }));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(quietMs);
    expect(holders.map((holder) => bench.values(holder, keyspace, key))).toEqual([[], [], []]);
  });

  test('is dropped and counted beyond the hint limits', async () => {
    const { bench, holders } = await withHints(3, { hints: { maxHints: 1 } });
    holders[1]!.all('down');
    for (const value of ['1', '2', '3', '4']) await put(bench, value);
    await bench.quiet();
    // Two other replicas hold one hint each.
    expect(await kept(bench)).toHaveLength(2);
    const { metrics } = bench.gateway.deps;
    const results = (await metrics.hints.get()).values.map(
      ({ labels, value }) => `${String(labels.result)} ${value}`,
    );
    expect(results).toContain('kept 2');
    expect(results).toContain('dropped 2');
  });

  test('is not delivered by an expired hint', async () => {
    const { bench, keyspace, holders } = await withHints(3, { hints: { expireMs: 10_000 } });
    holders[1]!.all('down');
    await put(bench, '1');
    await bench.clock.advance(50_000);
    holders[1]!.all(undefined);
    await bench.clock.advance(quietMs);
    expect(bench.values(holders[1]!, keyspace, key)).toEqual([]);
    expect(await kept(bench)).toEqual([]);
  });
});

describe('trap 10: hints counted as acknowledgments', () => {
  test('QUORUM is rejected with two of three primaries down, even if fallbacks could store hints', async () => {
    // Hints must not count as acknowledgments for a write that is not sloppy.
    const { bench, holders } = await withHints(5);
    await put(bench, '0');
    for (const holder of holders.slice(1)) holder.all('down');
    const refused = await rejectionOf(put(bench, '1'));
    expect(refused).toMatchObject({ code: 'WRITE_UNCERTAIN', details: { acknowledged: 1 } });
    const again = await rejectionOf(put(bench, '2'));
    expect(again).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    // The same request succeeds with `sloppy`.
    const { receipt } = await put(bench, '3', {}, true);
    expect(receipt).toMatchObject({ answered: 1, overlapping: false });
  });
});

describe('trap 11: a hint for an owner that has moved', () => {
  const missed = (value: string) =>
    write(emptyCell, seenNothing, {
      dot: { actor: 'a', counter: 1 },
      writeId: 'w',
      writtenAtUs: 1,
      value,
    });
  const hint = { cell: missed('"late"'), stamp: '', epoch: 0, ttlMs: 3_600_000 };
  const inTime = { deadlineMs: Infinity };

  test.each(['a replica that is no more', 'one that is no primary of the key any more'])(
    "for %s is delivered to the key's current replicas",
    async (who) => {
      // Delivery must use the key's current placement rather than the hint's target.
      const { bench, keyspace, holders, others } = await withHints(5);
      const target = who.startsWith('a replica') ? 'replica-gone' : others[1]!.id;
      const { ref } = bench.place(keyspace, key);
      await others[0]!.inner.putHint({ ...hint, target, ref }, inTime);
      await bench.clock.advance(quietMs);
      expect(holders.map((holder) => bench.values(holder, keyspace, key))).toEqual([
        ['"late"'],
        ['"late"'],
        ['"late"'],
      ]);
      expect(others.map((other) => bench.values(other, keyspace, key))).toEqual([[], []]);
      expect(await kept(bench)).toEqual([]);
    },
  );

  test('waits while one of the current replicas is down', async () => {
    const { bench, keyspace, holders, others } = await withHints(5);
    const { ref } = bench.place(keyspace, key);
    holders[0]!.all('down');
    await others[0]!.inner.putHint({ ...hint, target: 'replica-gone', ref }, inTime);
    await bench.clock.advance(quietMs);
    expect(await kept(bench)).toHaveLength(1);
    holders[0]!.all(undefined);
    await bench.clock.advance(quietMs);
    expect(bench.values(holders[0]!, keyspace, key)).toEqual(['"late"']);
    expect(await kept(bench)).toEqual([]);
  });

  test('is discarded if its keyspace was dropped and recreated', async () => {
    const { bench, keyspace, holders, others } = await withHints(5);
    const { ref } = bench.place(keyspace, key);
    await bench.run(bench.store.dropKeyspace(me, 'carts'));
    await bench.keyspace('carts', { replicationFactor: 3 });
    await others[0]!.inner.putHint({ ...hint, target: holders[0]!.id, ref }, inTime);
    await bench.clock.advance(quietMs);
    expect(bench.values(holders[0]!, keyspace, key)).toEqual([]);
    expect(await kept(bench)).toEqual([]);
  });
});

describe('a sloppy write', () => {
  // These hints are the only copies of an acknowledged write, so they must not expire.
  test.each([true, false])('outlives the TTL of ordinary hints (LWW: %j)', async (lww) => {
    const { bench, keyspace, holders } = await withHints(6, { lww, hints: { expireMs: 10_000 } });
    for (const holder of holders) holder.all('down');
    await put(bench, '1', {}, true);
    await bench.clock.advance(50_000);
    expect(await kept(bench)).not.toEqual([]);
    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(quietMs);
    for (const holder of holders) expect(bench.values(holder, keyspace, key)).toEqual(['1']);
    expect(await kept(bench)).toEqual([]);
  });

  test('succeeds with one primary plus hints, and reports them', async () => {
    const { bench, holders, others } = await withHints(5);
    await put(bench, '0');
    for (const holder of holders.slice(1)) holder.all('down');
    const { receipt } = await put(bench, '1', { level: 'ALL' }, true);
    expect(receipt).toMatchObject({ required: 3, answered: 1, hinted: 2, overlapping: false });
    const roles = receipt.replicas.map(({ replica, role, status }) => [replica, role, status]);
    expect(roles.filter(([, role]) => role === 'FALLBACK').sort()).toEqual(
      others.map(({ id }) => [id, 'FALLBACK', 'HINTED']).sort(),
    );
    expect(statuses(receipt.replicas)).toMatchObject({
      [holders[0]!.id]: 'OK',
      [holders[1]!.id]: 'HINTED',
      [holders[2]!.id]: 'HINTED',
    });
  });

  test('behaves like an ordinary write while the primaries are up', async () => {
    const { bench } = await withHints(5);
    const { receipt } = await put(bench, '1', {}, true);
    expect(receipt).toMatchObject({ required: 2, hinted: 0, overlapping: true });
    expect(await kept(bench)).toEqual([]);
  });

  test('is minted on a fallback if all primaries are down, and that row is removed after delivery', async () => {
    const { bench, keyspace, holders, others } = await withHints(5);
    await put(bench, '0', { level: 'ALL' });
    for (const holder of holders) holder.all('down');
    const { receipt, entry } = await put(bench, '1', {}, true);
    expect(receipt).toMatchObject({ required: 2, answered: 0, overlapping: false });
    expect(receipt.hinted).toBeGreaterThanOrEqual(2);
    const actors = others.map(({ incarnation }) => incarnation);
    expect(actors).toContain(entry.cell.siblings[0]!.dot.actor);
    expect(others.flatMap((other) => bench.values(other, keyspace, key))).toEqual(['1']);

    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(quietMs);
    const [first, ...rest] = holders.map((holder) => bench.held(holder, keyspace, key));
    expect(first!.siblings.map(({ value }) => value).sort()).toEqual(['0', '1']);
    for (const cell of rest) expect(cell).toEqual(first);
    expect(others.flatMap((other) => bench.values(other, keyspace, key))).toEqual([]);
    expect(await kept(bench)).toEqual([]);
  });

  test('does not cover dots that the fallback minted before a handover', async () => {
    // Without a new actor (`actorOf`), the second version would replace the first everywhere.
    const { bench, keyspace, holders, others } = await withHints(4);
    for (const value of ['1', '2']) {
      for (const holder of holders) holder.all('down');
      await put(bench, value, { level: 'ONE' }, true);
      for (const holder of holders) holder.all(undefined);
      await bench.clock.advance(quietMs);
      expect(bench.held(others[0]!, keyspace, key)?.siblings).toEqual([]);
    }
    for (const holder of holders) expect(bench.values(holder, keyspace, key)).toEqual(['1', '2']);
    const { incarnation } = others[0]!;
    const actors = bench.held(holders[0]!, keyspace, key)!.siblings.map(({ dot }) => dot.actor);
    expect(actors.sort()).toEqual([incarnation, `${incarnation}~1`]);
  });

  test('counts each holder once, so one fallback cannot supply two acknowledgments', async () => {
    // A fallback that holds one hint for this write must not be counted for another.
    const { bench, holders } = await withHints(4);
    await put(bench, '0');
    for (const holder of holders.slice(1)) holder.all('down');
    const uncertain = await rejectionOf(put(bench, '1', { level: 'ALL' }, true));
    expect(uncertain).toMatchObject({ code: 'WRITE_UNCERTAIN', details: { acknowledged: 1 } });
    holders[0]!.all('down');
    const one = await put(bench, '1', { level: 'ONE' }, true);
    expect(one.receipt).toMatchObject({ required: 1, answered: 0 });
    const refused = await rejectionOf(put(bench, '2', { level: 'QUORUM' }, true));
    expect(refused).toMatchObject({ code: 'QUORUM_UNAVAILABLE', details: { alive: 1 } });
  });

  test('in an LWW keyspace is stored only in hints while all primaries are down', async () => {
    const { bench, keyspace, holders, others } = await withHints(5, { lww: true });
    for (const holder of holders) holder.all('down');
    const { receipt } = await put(bench, '1', {}, true);
    expect(receipt).toMatchObject({ answered: 0, hinted: 2, overlapping: false });
    expect(others.flatMap((other) => bench.values(other, keyspace, key))).toEqual([]);
    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(quietMs);
    expect(holders.map((holder) => bench.values(holder, keyspace, key))).toEqual([
      ['1'],
      ['1'],
      ['1'],
    ]);
  });

  // `hints.enabled` affects only new hints, not delivery.
  test('is rejected if hints are disabled, but existing hints are still delivered', async () => {
    const { bench, keyspace, holders } = await withHints(5);
    for (const holder of holders) holder.all('down');
    await rejectionOf(put(bench, '0'));
    await put(bench, '1', { level: 'ONE' }, true);
    const off = bench.addGateway({ enabled: false });
    await bench.run(bench.gateway.close());
    const args = { keyspace: 'carts', key, value: '2', sloppy: true };
    const refused = await rejectionOf(bench.run(off.store.put(me, args, { level: 'ONE' })));
    expect(refused).toMatchObject({ code: 'LEVEL_NOT_ALLOWED', outcome: 'NONE' });
    expect(refused.message).toContain('hinted handoff, which is disabled');
    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(quietMs);
    expect(await kept(bench)).toEqual([]);
    expect(bench.values(holders[0]!, keyspace, key)).toEqual(['1']);
  });

  test('has no effect if every replica is a primary, and the error says so', async () => {
    const { bench, holders } = await withHints(3);
    for (const holder of holders) holder.all('down');
    await rejectionOf(put(bench, '0'));
    const refused = await rejectionOf(put(bench, '1', {}, true));
    expect(refused.code).toBe('QUORUM_UNAVAILABLE');
    expect(refused.message).toContain('"sloppy" has no effect');
  });

  test('is rejected at levels whose guarantees hints would break', async () => {
    const { bench } = await withHints(5);
    const linearizable = await rejectionOf(put(bench, '1', { level: 'LINEARIZABLE' }, true));
    expect(linearizable).toMatchObject({ code: 'LEVEL_NOT_ALLOWED', outcome: 'NONE' });
    await bench.run(bench.store.updateKeyspace(me, 'carts', { minimumWriteLevel: 'QUORUM' }));
    const weak = await rejectionOf(put(bench, '1', { level: 'QUORUM' }, true));
    expect(weak).toMatchObject({ code: 'LEVEL_NOT_ALLOWED', outcome: 'NONE' });
  });

  test('is recorded in its session, so a reader with the token never sees older data', async () => {
    const { bench, holders, others } = await withHints(5);
    await put(bench, '0', { level: 'ALL' });
    for (const holder of holders) holder.all('down');
    const { session } = await put(bench, '1', {}, true);
    // The primaries return while the hint holders are unreachable.
    for (const other of others) other.all('down');
    for (const holder of holders) holder.all(undefined);
    await bench.clock.advance(3_000);
    const args = { keyspace: 'carts', key };
    const early = await rejectionOf(
      bench.run(bench.store.get(me, args, { level: 'READ_YOUR_WRITES', session })),
    );
    expect(early.code).toBe('SESSION_UNSATISFIED');
    for (const other of others) other.all(undefined);
    await bench.clock.advance(quietMs);
    const read = await bench.run(bench.store.get(me, args, { level: 'READ_YOUR_WRITES', session }));
    expect(read.entry.live.map(({ value }) => value)).toContain('1');
  });
});
