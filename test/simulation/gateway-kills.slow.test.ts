import { describe, expect, test } from '@jest/globals';
import type { Replica } from '../../src/replication/replica/replica.ts';
import { transactionRules } from '../../src/replication/transactions/rules.ts';
import { withOverrides } from './controls/stores.ts';
import { defaultSetting } from './scenario.ts';
import { bankKeyspaces } from './workloads/transactions/bank-client.ts';
import { recordKeyspace, storedIntents } from './workloads/transactions/faults.ts';
import { waitForSweeper } from './workloads/transactions/scenario.ts';
import { valueOf } from './workloads/transactions/simulated-driver.ts';
import { caller } from './workloads/writer.ts';
import { World } from './world/world.ts';

const [led, leaderless, merged, checked] = [
  { keyspace: 'checking', key: 'led' },
  { keyspace: 'savings', key: 'leaderless' },
  { keyspace: 'points', key: 'merged' },
  { keyspace: 'savings', key: 'checked' },
];
const keys = [led, leaderless, merged, checked];
const put = (ref, n) => ({ ...ref, kind: 'put', value: JSON.stringify({ n }) }) as const;
const add = (ref, n) =>
  ({
    ...ref,
    kind: 'update',
    changes: [{ kind: 'increment', path: '/n', value: `${n}` }],
  }) as const;

// It replaces a value, creates a key, edits a document and checks a fourth key.
const transaction = {
  checks: [{ ...checked, expect: { absent: true } }],
  writes: [put(led, 2), put(leaderless, 2), add(merged, 1)],
};
const nothing = [{ n: 1 }, undefined, { n: 1 }, undefined];
const all = [{ n: 2 }, { n: 2 }, { n: 2 }, undefined];

/** Kills the first gateway instead of sending its nth write to a replica, for a key or for a record. */
function killBeforeWrite(fuse: { writes: number }) {
  return (link: Replica, { process, world }) => {
    const send = (ref, call) => {
      const counts = ref.tenant === 't' || ref.storageName === recordKeyspace;
      if (process.name === 'g1' && counts && --fuse.writes === 0) world.gateways[0].kill();
      return process.alive ? call() : new Promise(() => undefined);
    };
    return withOverrides<Replica>(link, {
      prepare: (ref, ...args) => send(ref, () => link.prepare(ref, ...args)),
      swap: (ref, ...args) => send(ref, () => link.swap(ref, ...args)),
    });
  };
}

/** Runs the transaction once per step, and calls `inspect` at the moment of each kill. Returns its results. */
async function atEveryStep(inspect, { rules = transactionRules, idempotencyKey = undefined } = {}) {
  const results = [];
  for (let step = 1; ; step += 1) {
    const fuse = { writes: Infinity };
    const world = new World({
      ...defaultSetting,
      ...{ seed: 1, gateways: 2, requestMs: 2_000, operationsMax: Infinity, trace: 'none' },
      ...{ defects: {}, link: killBeforeWrite(fuse), transactions: { rules } },
    });
    const [victim, survivor] = world.gateways;
    const run = async () => {
      for (const [name, settings] of Object.entries(bankKeyspaces))
        await world.createKeyspace('t', name, settings);
      await survivor.store.transact(
        caller,
        { checks: [], writes: [put(led, 1), add(merged, 1)] },
        {},
      );
      await world.sleep(500);
      fuse.writes = step;
      let isAcknowledged = false;
      void victim.store
        .transact(caller, { ...transaction, idempotencyKey }, {})
        .then(({ applied }) => (isAcknowledged = applied));
      for (let ms = 0; ms < 500 && victim.process.alive; ms += 1) await world.sleep(1);
      if (victim.process.alive) return undefined;
      return { step, isAcknowledged, ...(await inspect(survivor.store, world)) };
    };
    const result = await world.schedule.run(run(), 60_000);
    if (!result) return results;
    results.push(result);
  }
}

const snapshot = async (store) => (await store.snapshot(caller, { keys }, {})).entries.map(valueOf);
const isEqual = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** Returns the steps that left part of the transaction, or lost it after its acknowledgment. */
const brokenSteps = (results) =>
  results.filter(
    ({ values, isAcknowledged }) =>
      !isEqual(values, all) && (isAcknowledged || !isEqual(values, nothing)),
  );

/** Waits for the killed gateway's last messages, then reads before any recovery and again after it. */
async function readThenSweep(store, world) {
  await world.sleep(10);
  const hadIntents = storedIntents(world).length > 0;
  const values = await snapshot(store);
  const left = await waitForSweeper(world);
  return { hadIntents, values, left, afterSweep: await snapshot(store) };
}

describe('a gateway that is killed before each write of a transaction', () => {
  test('leaves all or nothing, and the sweeper finishes its intents', async () => {
    const results = await atEveryStep(readThenSweep);
    expect(brokenSteps(results)).toEqual([]);
    expect(brokenSteps(results.map((r) => ({ ...r, values: r.afterSweep })))).toEqual([]);
    expect(results.flatMap(({ left }) => left)).toEqual([]);
    // A commit that only one replica accepted may still take effect, but none is undone.
    expect(results.filter((r) => isEqual(r.values, all) && !isEqual(r.afterSweep, all))).toEqual(
      [],
    );
    // Four keys are prepared and finished, and the record is written, each on three replicas.
    expect(results.length).toBeGreaterThanOrEqual(27);
    const withIntents = results.filter(({ hadIntents }) => hadIntents).map(({ values }) => values);
    expect(withIntents).toContainEqual(nothing);
    expect(withIntents).toContainEqual(all);
  });

  test('control: leaves part of the transaction to a reader that ignores intents', async () => {
    const rules = { ...transactionRules, readIntents: false };
    const read = async (store, world) => ({
      values: await world.sleep(10).then(() => snapshot(store)),
    });
    expect(brokenSteps(await atEveryStep(read, { rules }))).not.toEqual([]);
  });

  test.each(['one transaction', 'single writes'])(
    'lets another gateway write its keys within 2 s, with %s',
    async (how) => {
      const writes = [put(led, 5), put(leaderless, 5), add(merged, 10), put(checked, 5)];
      const results = await atEveryStep(async (store, { schedule }) => {
        const [startMs, options] = [schedule.nowMs, { timeoutMs: 10_000 }];
        if (how === 'one transaction')
          await store.transact(caller, { checks: [], writes }, options);
        else {
          const single = (write) =>
            store[write.kind](
              caller,
              { ...write, overwrite: write.kind === 'put' || undefined },
              options,
            );
          await Promise.all(writes.map(single));
        }
        return { tookMs: schedule.nowMs - startMs, values: await snapshot(store) };
      });
      expect(results.filter(({ tookMs }) => tookMs > 2_000)).toEqual([]);
      const outcomes = new Set(results.map(({ values }) => values.map(({ n }) => n).join(' ')));
      expect(outcomes).toEqual(new Set(['5 5 11 5', '5 5 12 5']));
    },
  );

  test('lets a retry with the same idempotency key apply it exactly once', async () => {
    const idempotencyKey = 'once';
    const retry = async (store) => {
      const { applied } = await store.transact(caller, { ...transaction, idempotencyKey }, {});
      return { applied, values: await snapshot(store) };
    };
    const results = await atEveryStep(retry, { idempotencyKey });
    expect(results.length).toBeGreaterThanOrEqual(27);
    expect(results.filter(({ applied, values }) => !applied || !isEqual(values, all))).toEqual([]);
  });
});
