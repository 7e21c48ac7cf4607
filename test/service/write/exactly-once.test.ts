import { describe, expect, test } from '@jest/globals';
import { mergeOutcomes } from '../../../src/replication/causality/merge-outcomes.ts';
import {
  createConfirmation,
  confirmationId,
  maxOutcomes,
  maxUnconfirmed,
} from '../../../src/replication/causality/record-retention.ts';
import { Bench, me, rejectionOf } from '../../support/bench.ts';

const at = { keyspace: 'orders', key: 'k' };
const minute = 60_000;

async function open(conflicts) {
  const bench = new Bench();
  const keyspace = await bench.keyspace(at.keyspace, { conflicts });
  const holders = bench.holders(keyspace, at.key);
  let aheadMs = 0;
  let { store } = bench;
  const get = async (level = 'QUORUM') => {
    const { entry } = await bench.run(store.get(me, at, { level }));
    return {
      values: entry.live.map(({ value }) => JSON.parse(value)),
      context: store.contextOf(entry),
    };
  };
  return {
    bench,
    get,
    records: () => holders.map((replica) => bench.held(replica, keyspace, at.key).outcomes.size),
    put: (value, options) => store.put(me, { ...at, value: JSON.stringify(value), ...options }, {}),
    remove: (options) => store.delete(me, { ...at, ...options }, {}),
    edit: (kind, path, value, options) =>
      store.update(
        me,
        { ...at, changes: [{ kind, path, value: JSON.stringify(value) }], ...options },
        {},
      ),
    /** Continues with a gateway whose clock is later, which is quicker than waiting. */
    skip(ms) {
      aheadMs += ms;
      ({ store } = bench.addGateway(undefined, aheadMs));
    },
    /** The first replica commits the write and is cut off; the retry succeeds on the others. */
    async strandAndRetry(write) {
      const [first] = holders;
      first.fate = (call) => {
        if (call !== 'swap') return undefined;
        first.all('down');
        return 'cut';
      };
      expect((await rejectionOf(bench.run(write()))).code).toBe('WRITE_UNCERTAIN');
      await bench.run(write());
    },
    async reconnect() {
      holders[0].all(undefined);
      await bench.clock.advance(5_000);
    },
  };
}

const once = { idempotencyKey: 'once' };

describe('a put whose first attempt is on a replica that was cut off', () => {
  test.each([
    ['replaced', ({ put }, context) => put('new', { context }), ['blind', 'new']],
    ['deleted', ({ remove }, context) => remove({ context }), ['blind']],
  ])('stays %s, however long the replica is away', async (_, replace, expected) => {
    const key = await open('SIBLINGS');
    await key.strandAndRetry(() => key.put('old', once));
    await key.bench.run(replace(key, (await key.get()).context));
    key.skip(600 * minute);
    await key.bench.run(key.put('blind'));
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual(expected);
    // The attempt is still stored, so its record must outlive the confirmation.
    for (const value of ['later', 'last']) {
      key.skip(60 * minute);
      await key.bench.run(key.put(value));
      await key.bench.quiet();
    }
    expect((await key.get('ALL')).values).toEqual(['last', 'later', ...expected]);
  });
});

describe('a change of a document whose first attempt is on a replica that was cut off', () => {
  test.each([
    ['an increment counts once', ['increment', '/a', 1], undefined, { a: 1 }],
    ['an increment stays reset', ['increment', '/a', 1], ['set', '/a', 0], { a: 0 }],
    ['an increment stays unset', ['increment', '/a', 1], ['unset', '/a', null], {}],
    ['a member stays', ['set', '/a', { b: 1 }], undefined, { a: { b: 1 } }],
    ['a member stays unset', ['set', '/a', { b: 1 }], ['unset', '/a', null], {}],
    ['a member stays replaced', ['set', '/a', { b: 1 }], ['set', '/a', { c: 2 }], { a: { c: 2 } }],
    ['a text stays replaced', ['set', '/a', 'old'], ['set', '/a', 'new'], { a: 'new' }],
    ['an element stays', ['add', '/a', 'x'], undefined, { a: ['x'] }],
    ['an element stays removed', ['add', '/a', 'x'], ['remove', '/a', 'x'], { a: [] }],
  ])('%s', async (_, change, later, expected) => {
    const key = await open('MERGE');
    await key.strandAndRetry(() => key.edit(...change, once));
    if (later) await key.bench.run(key.edit(...later));
    const write = async () => {
      key.skip(600 * minute);
      await key.bench.run(key.edit('increment', '/n', 1));
      await key.bench.run(key.edit('increment', '/n', 1));
    };
    await write();
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual([{ ...expected, n: 2 }]);
    await write();
    expect((await key.get('ALL')).values).toEqual([{ ...expected, n: 4 }]);
  });

  test('a removed number does not return under a new counter', async () => {
    const key = await open('MERGE');
    await key.strandAndRetry(() => key.put({ n: 500 }, once));
    await key.bench.run(key.remove());
    await key.bench.run(key.edit('increment', '/n', 1));
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual([{ n: 1 }]);
  });

  test('an expired document stays expired', async () => {
    const key = await open('MERGE');
    await key.strandAndRetry(() => key.put({ a: 1 }, once));
    await key.bench.run(key.put({ b: 2 }, { overwrite: true, ttlSeconds: 2 }));
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual([]);
  });

  test('a deleted document stays deleted', async () => {
    const key = await open('MERGE');
    await key.strandAndRetry(() => key.put({ card: 'old' }, once));
    await key.bench.run(key.remove());
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual([]);
  });

  test('an increment counts once on a key that is too busy to remember it for retries', async () => {
    const key = await open('MERGE');
    await key.strandAndRetry(() => key.edit('increment', '/a', 1, once));
    const perRound = 100;
    const rounds = maxOutcomes / perRound + 1;
    for (let round = 0; round < rounds; round += 1) {
      key.skip(minute / 2);
      const writes = Array.from({ length: perRound }, (_, n) =>
        key.edit('set', '/n', round, { idempotencyKey: `${round}.${n}` }),
      );
      await key.bench.run(Promise.all(writes));
    }
    await key.reconnect();
    expect((await key.get('ALL')).values).toEqual([{ a: 1, n: rounds - 1 }]);
  });
});

test('the records of a busy key expire once all replicas are known to hold them', async () => {
  const key = await open('SIBLINGS');
  for (let n = 0; n < 100; n += 1)
    await key.bench.run(key.put(1, { idempotencyKey: `${n}`, overwrite: true }));
  await key.bench.quiet();
  expect(key.records()).toEqual([100, 100, 100]);
  key.skip(20 * minute);
  await key.get('ALL');
  await key.bench.run(key.put(2));
  await key.bench.quiet();
  // Only the confirmation is left.
  expect(key.records()).toEqual([1, 1, 1]);
});

test('during a long outage a key keeps a bounded number of records: the first and the latest', () => {
  const record = (n) => [
    `id-${n}`,
    { fingerprint: 'f', applied: true, atUs: n, minted: [['r', n]] },
  ];
  const all = new Map(Array.from({ length: 5_000 }, (_, n) => record(n + 1)));
  const kept = mergeOutcomes(all, new Map([[confirmationId, createConfirmation(100)]]), 5_000);
  expect(kept.size).toBe(maxUnconfirmed + maxOutcomes + 1);
  const has = (n) => kept.has(`id-${n}`);
  expect([100, 101, 100 + maxUnconfirmed, 101 + maxUnconfirmed, 5_000].map(has)).toEqual([
    false,
    true,
    true,
    false,
    true,
  ]);
});
