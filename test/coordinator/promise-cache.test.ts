import { describe, expect, test } from '@jest/globals';
import { nextBallot } from '../../src/replication/causality/ballot.ts';
import { emptyCell, type Cell } from '../../src/replication/causality/cell.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { accept } from '../../src/replication/coordinator/consensus/accept.ts';
import { PromiseCache } from '../../src/replication/coordinator/consensus/promise-cache.ts';
import { cachedPromiseTtlMs } from '../../src/replication/paxos/acceptor.ts';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'locks', key: 'k' };
const agreed = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' } as const;

/** Writes a key three times through the first gateway, and returns the cost of the third write. */
async function writeThreeTimes(settings: object = agreed) {
  const bench = new Bench();
  const keyspace = await bench.keyspace('locks', settings);
  const other = bench.addGateway();
  for (const value of ['1', '2', '3']) {
    forget(bench);
    await put(bench, value);
  }
  await bench.clock.advance(100);
  return { bench, keyspace, other };
}

function put(bench: Bench, value: string, gateway = bench.gateway) {
  return bench.run(gateway.store.put(me, { ...at, value }, { level: 'LINEARIZABLE' }));
}

function compareAndSet(bench: Bench, expected: string, value: string) {
  const args = { ...at, expect: { value: expected }, value };
  return bench.run(bench.store.compareAndSet(me, args, {}));
}

function forget({ replicas }: Bench): void {
  for (const replica of replicas) replica.seen.splice(0);
}

/** Returns the number of calls to each of the key's replicas, in preference order. */
function asked(bench: Bench, keyspace: Keyspace, call: 'prepare' | 'swap'): readonly number[] {
  return bench.holders(keyspace, 'k').map((holder) => holder.calls(call).length);
}

describe('a piggybacked promise', () => {
  test('reduces the third consecutive write of a key to one accept per replica', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    expect(asked(bench, keyspace, 'prepare')).toEqual([0, 0, 0]);
    expect(asked(bench, keyspace, 'swap')).toEqual([1, 1, 1]);
    for (const holder of bench.holders(keyspace, 'k'))
      expect(bench.values(holder, keyspace, 'k')).toEqual(['3']);
  });

  test('is not requested if the keyspace allows ordinary writes', async () => {
    const { bench, keyspace } = await writeThreeTimes({});
    expect(asked(bench, keyspace, 'prepare')).toEqual([1, 1, 1]);
  });

  test('is void after another gateway writes, and does not delay that gateway', async () => {
    const { bench, keyspace, other } = await writeThreeTimes();
    forget(bench);
    await put(bench, '4', other);
    // One round is enough, because a piggybacked promise has no grace period.
    expect(asked(bench, keyspace, 'prepare')).toEqual([1, 1, 1]);
    const { applied, entry } = await compareAndSet(bench, '3', '5');
    expect(applied).toBe(false);
    expect(entry.live.map(({ value }) => value)).toEqual(['4']);
    expect((await compareAndSet(bench, '4', '6')).applied).toBe(true);
  });

  test('is not used to fail a CAS, so writes from other gateways are seen', async () => {
    const { bench, other } = await writeThreeTimes();
    await put(bench, '4', other);
    // The cached cell holds "3" and would fail this CAS (rule `prepareForNoOp`).
    expect((await compareAndSet(bench, '4', '5')).applied).toBe(true);
  });

  test('is void after a topology change', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    const kept = new PromiseCache({ clock: bench.clock, once: true });
    const key = bench.place(keyspace, 'k');
    const holders = bench.holders(keyspace, 'k');
    const promise = {
      ballot: nextBallot(0, { number: 1, nowMs: bench.clock.nowMs() }),
      stored: { cell: emptyCell, digest: 0n },
      by: new Map(holders.map(({ id, incarnation }) => [id, incarnation])),
    };
    kept.store(key, promise);
    expect(kept.take({ ...key, epoch: key.epoch + 1 })).toBeUndefined();
    kept.store(key, promise);
    expect(kept.take(key)).toBe(promise);
  });

  test('is not used after it expires', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    await bench.clock.advance(cachedPromiseTtlMs);
    forget(bench);
    await put(bench, '4');
    expect(asked(bench, keyspace, 'prepare')).toEqual([1, 1, 1]);
  });

  test('counts only for the incarnations that gave it', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    const [first, second] = bench.holders(keyspace, 'k');
    const copies = [first!, second!].map(({ inner }) => ({ inner, copy: inner.save() }));
    for (const { inner, copy } of copies) {
      copy.identity.incarnation = `another ${inner.id}`;
      inner.restore(copy);
    }
    forget(bench);
    await put(bench, '4');
    expect(asked(bench, keyspace, 'prepare')).toEqual([1, 1, 1]);
    // `PromiseCache.take` must require a majority of the incarnations that promised.
    expect(asked(bench, keyspace, 'swap')).toEqual([1, 1, 1]);
  });

  test('is abandoned if a row has changed', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    const { ref } = bench.place(keyspace, 'k');
    for (const { inner } of bench.holders(keyspace, 'k')) {
      const { cell, digest } = await inner.read(ref);
      const next = { ...cell, context: new Map(cell.context).set('somebody', 1) };
      await inner.swap(ref, { expected: digest, next }, { deadlineMs: Infinity });
    }
    forget(bench);
    await put(bench, '4');
    // The `exact` accept detects ordinary writes that this gateway did not know about.
    expect(asked(bench, keyspace, 'prepare')).toEqual([1, 1, 1]);
  });

  test('is not used once the keyspace allows ordinary writes', async () => {
    const { bench, keyspace } = await writeThreeTimes();
    const [first, second, third] = bench.holders(keyspace, 'k');
    third!.only('swap', 'refuse');
    await put(bench, '4');
    third!.all(undefined);
    const mixed = { minimumWriteLevel: 'ONE' } as const;
    await bench.run(bench.store.updateKeyspace(me, 'locks', mixed));
    const { entry } = await bench.run(bench.store.get(me, at, { level: 'QUORUM' }));
    second!.only('swap', 'refuse');
    const ordinary = { ...at, value: '5', context: bench.store.contextOf(entry) };
    await bench.run(bench.store.put(me, ordinary, { level: 'QUORUM' }));
    second!.all(undefined);
    first!.only('swap', 'refuse');
    // The cached cell holds "4" and misses the ordinary write of "5", so it must not be used.
    expect((await compareAndSet(bench, '4', '6')).applied).toBe(false);
  });
});

describe('an accept', () => {
  test('that a non-voting replica rejects still delivers the ordinary part, once', async () => {
    const bench = new Bench();
    const keyspace = await bench.keyspace('mixed');
    const key = bench.place(keyspace, 'k');
    const [, , third] = bench.holders(keyspace, 'k');
    const version = { writeId: 'w', writtenAtUs: 1, value: '1' };
    const ordinary = { ...version, dot: { actor: 'a', counter: 1 } };
    const held: Cell = { siblings: [ordinary], context: new Map([['a', 1]]) };
    const forEver = { deadlineMs: Infinity };
    for (const { inner } of bench.holders(keyspace, 'k'))
      await inner.swap(key.ref, { expected: 0n, next: held }, forEver);
    const [ballot, greater] = [80 * 4_096 + 1, 90 * 4_096 + 7];
    await third!.inner.prepare(key.ref, greater, forEver);
    const target = key.targets.find(({ replica }) => replica.id === third!.id);
    target!.replica.setStatus({ status: 'repairing', cause: 'copy' });
    const chosen = { ...version, dot: { actor: PI, counter: ballot }, lineage: [0] };
    const cell = {
      siblings: [chosen, ordinary],
      context: new Map([
        ['a', 1],
        [PI, ballot],
      ]),
    };
    const stored = { cell: held, digest: digestOf(held) };
    const stateOfReplica = () => ({ stored, by: undefined });
    const plan = bench.plan({ need: 3 });
    forget(bench);
    const args = {
      cell,
      ballot,
      stateOfReplica,
      usesCachedPromise: false,
      promises: undefined,
      plan,
    };
    await bench.run(accept(bench.gateway.deps, key, args).catch(() => undefined));
    await bench.quiet();
    // If `withMemoizedJoin` ignored its argument, the whole cell would be resent repeatedly.
    expect(third!.calls('swap').length).toBeLessThan(4);
  });
});
