import { describe, expect, test } from '@jest/globals';
import { EarlyPromises, prepare } from '../../src/replication/coordinator/consensus/promises.ts';
import { nextBallot } from '../../src/replication/causality/ballot.ts';
import { cachedPromiseTtlMs } from '../../src/replication/paxos/acceptor.ts';
import { majorityPlanFor } from '../../src/data/service/transactions/chosen-cell.ts';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'locks', key: 'k' };

/** The key holds "1". `set` returns whether its CAS applied, and how many prepares the first replica got for it. */
async function open() {
  const bench = new Bench();
  const keyspace = await bench.keyspace('locks', { minimumWriteLevel: 'LINEARIZABLE' });
  const other = bench.addGateway();
  await bench.run(bench.store.put(me, { ...at, value: '1' }, {}));
  await bench.clock.advance(100);
  const key = bench.place(keyspace, 'k');
  const startMs = bench.clock.monotonicMs();
  const plan = majorityPlanFor(key, { startMs, deadlineMs: startMs + 1_000 });
  const holders = bench.holders(keyspace, 'k');
  const countPrepares = () => holders[0].calls('prepare').length;
  const set = async ({ store }, expected, value) => {
    const before = countPrepares();
    const args = { ...at, expect: { value: expected }, value };
    const { applied } = await bench.run(store.compareAndSet(me, args, {}));
    return { applied, prepares: countPrepares() - before };
  };
  const prepareEarly = async () => {
    bench.gateway.deps.consensus.prepareEarly(key, plan);
    await bench.clock.advance(1);
  };
  return { bench, other, key, plan, set, prepareEarly };
}

describe('an early prepare', () => {
  test('spares the next write its prepare', async () => {
    const { bench, set, prepareEarly } = await open();
    await prepareEarly();
    expect(await set(bench, '1', '2')).toEqual({ applied: true, prepares: 0 });
  });

  test.each([
    ['fails although the promised state matches', '1', false],
    ['applies although the promised state differs', '2', true],
  ])('does not delay another gateway, and a later CAS %s', async (_, expected, applied) => {
    const { bench, other, set, prepareEarly } = await open();
    await prepareEarly();
    expect(await set(other, '1', '2')).toEqual({ applied: true, prepares: 1 });
    await bench.clock.advance(100);
    expect(await set(bench, expected, '3')).toEqual({ applied, prepares: 1 });
  });

  test('serves one proposal, in its epoch, on its incarnations, until it expires', async () => {
    const { bench, key, plan } = await open();
    const { clock } = bench;
    const ballot = nextBallot(0, { number: 1, nowMs: clock.nowMs() });
    const { promises } = await bench.run(prepare(clock, key, { ballot, plan }));
    const early = new EarlyPromises(clock);
    const storeAndTake = (changes) => {
      early.store(key, Promise.resolve({ ...promises, ...changes }));
      return early.take(key);
    };
    expect(await storeAndTake({})).toEqual(promises);
    expect(early.take(key)).toBeUndefined();
    expect(await storeAndTake({ epoch: key.epoch - 1 })).toBeUndefined();
    const by = new Map(promises.by).set([...promises.by.keys()][0], 'before a wipe');
    expect(await storeAndTake({ by })).toBeUndefined();
    await clock.advance(cachedPromiseTtlMs + 1);
    expect(await storeAndTake({})).toBeUndefined();
  });
});
