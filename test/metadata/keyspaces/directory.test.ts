import { describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { Bench, me, rejectionOf, requestMs } from '../../support/bench.ts';

const create = async (bench: Bench, gateway: number, maxSiblings: number): Promise<string> => {
  const { store } = bench.gateways[gateway]!;
  return store.createKeyspace(me, 'contested', { maxSiblings }).then(
    () => 'won',
    () => 'lost',
  );
};

/** Returns the replicas of a directory record, in preference order. */
async function holdersOf(bench: Bench, name: string) {
  const any = await bench.keyspace('any');
  const system: Keyspace = {
    ...any,
    tenant: '$system',
    name: 'keyspaces',
    storageName: 'keyspaces',
  };
  return bench.holders(system, `acme/${name}`);
}

describe('two gateways that create the same keyspace concurrently', () => {
  test('agree on one winner, regardless of timing', async () => {
    for (const delayMs of [0, 1, 5, 20]) {
      const bench = new Bench();
      bench.addGateway();
      const holders = await holdersOf(bench, 'contested');
      for (const replica of holders) replica.fate = () => ({ afterMs: 5 });
      const one = create(bench, 0, 1);
      await bench.clock.advance(delayMs);
      const two = create(bench, 1, 2);
      const results = await bench.run(Promise.all([one, two]));
      expect(results.toSorted()).toEqual(['lost', 'won']);
      const winner = results[0] === 'won' ? 1 : 2;
      for (const { store } of bench.gateways) {
        expect((await bench.run(store.keyspace(me, 'contested')))?.maxSiblings).toBe(winner);
      }
    }
  });

  // Neither gateway can see the other's write in flight at a different replica, so this requires consensus.
  test('agree on one winner even if they reach different replicas', async () => {
    const bench = new Bench();
    bench.addGateway();
    const [first, second] = await holdersOf(bench, 'contested');
    const isEntry = (call: string, key: string | undefined) =>
      call === 'swap' && key === 'acme/contested';
    let [atFirst, atSecond] = [0, 0];
    first.fate = (call, key) => (isEntry(call, key) && ++atFirst === 1 ? 'down' : undefined);
    second.fate = (call, key) => {
      return isEntry(call, key) ? { afterMs: ++atSecond === 1 ? 200 : 300 } : undefined;
    };
    const two = create(bench, 1, 2);
    await bench.clock.advance(20);
    const one = create(bench, 0, 1);
    const results = await bench.run(Promise.all([one, two]));
    expect(results.filter((outcome) => outcome === 'won')).toHaveLength(1);
  });
});

// Without the request's deadline, each directory read would take its own timeout of 5 seconds.
describe('a gateway that has not cached a keyspace, while two of three replicas are frozen', () => {
  const args = { keyspace: 'carts', key: 'k' };

  /** Runs `work` on a new gateway during the freeze. Returns its result or error, and its duration. */
  async function attempt<T>(work: (store: Bench['store']) => Promise<T>, frozen = 2) {
    const bench = new Bench();
    await bench.keyspace('carts');
    await bench.run(bench.store.put(me, { ...args, value: '1' }, { level: 'ALL' }));
    const { store } = bench.addGateway();
    for (const replica of bench.replicas.slice(3 - frozen)) replica.all('frozen');
    const startMs = bench.clock.monotonicMs();
    const result = await bench.run(work(store).catch((error: unknown) => error));
    return { answer: result, tookMs: bench.clock.monotonicMs() - startMs };
  }

  test.each([
    ['read at QUORUM', { level: 'QUORUM', timeoutMs: 300 } as const],
    ['LINEARIZABLE read', { level: 'LINEARIZABLE', timeoutMs: 300 } as const],
  ])('fails a %s within the request timeout', async (_, options) => {
    const { answer: result, tookMs } = await attempt((store) => store.get(me, args, options));
    expect(result).toMatchObject({ code: 'READ_TIMEOUT', outcome: 'NONE' });
    expect(tookMs).toBeLessThanOrEqual(300);
  });

  test('serves a read at ONE within the request timeout', async () => {
    const options = { level: 'ONE', timeoutMs: 300 } as const;
    const { answer: result, tookMs } = await attempt((store) => store.get(me, args, options));
    expect(result).toMatchObject({ entry: { live: [{ value: '1' }] } });
    expect(tookMs).toBeLessThanOrEqual(300);
  });

  test('times out instead of reporting that a keyspace does not exist', async () => {
    const options = { level: 'ONE', timeoutMs: 300 } as const;
    const other = { ...args, keyspace: 'other' };
    const { answer: result, tookMs } = await attempt((store) => store.get(me, other, options));
    expect(result).toMatchObject({ code: 'READ_TIMEOUT', outcome: 'NONE' });
    expect(tookMs).toBeLessThanOrEqual(300);
  });

  test('fails a write in time and without effect if all replicas are frozen', async () => {
    const options = { level: 'ONE', timeoutMs: 300 } as const;
    const put = (store: Bench['store']) => store.put(me, { ...args, value: '2' }, options);
    const { answer: result, tookMs } = await attempt(put, 3);
    expect(result).toMatchObject({ code: 'READ_TIMEOUT', outcome: 'NONE' });
    expect(tookMs).toBeLessThanOrEqual(300);
  });

  test('fails within the default timeout if the request sets none', async () => {
    const { answer: result, tookMs } = await attempt((store) =>
      store.get(me, args, { level: 'QUORUM' }),
    );
    expect(result).toMatchObject({ code: 'READ_TIMEOUT', outcome: 'NONE' });
    expect(tookMs).toBeLessThanOrEqual(requestMs);
  });

  test('returns the keyspace itself within the default timeout', async () => {
    const { answer: result, tookMs } = await attempt((store) => store.keyspace(me, 'carts'));
    expect(result).toMatchObject({ name: 'carts' });
    expect(tookMs).toBeLessThanOrEqual(requestMs);
  });
});

describe('a gateway that has cached a keyspace', () => {
  test('keeps serving it while the directory has no quorum', async () => {
    const bench = new Bench();
    const keyspace = await bench.keyspace('carts');
    const args = { keyspace: 'carts', key: 'k' };
    await bench.run(bench.store.put(me, { ...args, value: '1' }, { level: 'ALL' }));
    for (const replica of bench.replicas.slice(1)) replica.all('down');
    await bench.clock.advance(60_000);
    const result = await bench.run(bench.store.get(me, args, { level: 'ONE' }));
    expect(result.entry.live.map(({ value }) => value)).toEqual(['1']);
    expect(result.entry.keyspace).toEqual(keyspace);
  });

  test('rejects create, update and drop without a quorum, and changes nothing', async () => {
    const bench = new Bench();
    await bench.keyspace('carts', { maxSiblings: 7 });
    for (const replica of bench.replicas.slice(1)) replica.all('down');
    const acts: readonly Promise<unknown>[] = [
      bench.store.createKeyspace(me, 'new', {}),
      bench.store.updateKeyspace(me, 'carts', { maxSiblings: 9 }),
      bench.store.dropKeyspace(me, 'carts'),
    ];
    for (const act of acts) {
      expect(await rejectionOf(bench.run(act))).toMatchObject({
        code: 'QUORUM_UNAVAILABLE',
        outcome: 'NONE',
      });
    }
    for (const replica of bench.replicas) replica.all(undefined);
    await bench.clock.advance(5_000);
    expect(await bench.run(bench.store.keyspace(me, 'new'))).toBeUndefined();
    expect((await bench.run(bench.store.keyspace(me, 'carts')))?.maxSiblings).toBe(7);
  });
});
