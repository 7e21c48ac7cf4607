import { describe, expect, test } from '@jest/globals';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { MisplacedRows } from '../../src/replication/repair/anti-entropy/misplaced-rows.ts';
import { deliverHints } from '../../src/replication/repair/hints/hint-delivery.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { Bench, me } from '../support/bench.ts';

const inTime = { deadlineMs: Infinity };

/** Sets up a replica that holds a key for which it is no longer a primary. */
async function oneThatHasLeft() {
  const bench = new Bench(4);
  const keyspace = await bench.keyspace('records', { replicationFactor: 3 });
  await bench.run(
    bench.store.put(me, { keyspace: 'records', key: 'k', value: '1' }, { level: 'ALL' }),
  );
  const [primary] = bench.holders(keyspace, 'k');
  const leaver = bench.replicas.find((one) => !bench.holders(keyspace, 'k').includes(one));
  const { ref, convergence } = bench.place(keyspace, 'k');
  const next = bench.held(primary, keyspace, 'k');
  await leaver.inner.swap(ref, { expected: 0n, previous: emptyCell, next }, inTime);
  const hint = { target: primary.id, ref, cell: next, stamp: '', epoch: 1, ttlMs: 1e9 };
  return { bench, keyspace, leaver, ref, convergence, hint };
}

describe.each([
  { of: 'the topology record', isKeptByOldReplicas: true, left: 1 },
  { of: 'any other key', isKeptByOldReplicas: undefined, left: 0 },
])('a former primary of $of', ({ isKeptByOldReplicas, left }) => {
  test(`holds ${left} copies once its hints are delivered`, async () => {
    const { bench, keyspace, leaver, ref, convergence, hint } = await oneThatHasLeft();
    const primaries = bench.holders(keyspace, 'k').map(({ inner }) => inner);
    const place = { ref, convergence, primaries, isKeptByOldReplicas };
    const deps = { metrics: createMetrics(), locate: async () => place };
    const what = { holder: leaver.inner, target: hint.target, deadlineMs: Infinity };
    const { completed } = await deliverHints(deps, { ...what, hints: [{ ...hint, digest: 1n }] });
    expect(completed).toHaveLength(1);
    expect((await leaver.inner.read(ref)).cell.siblings).toHaveLength(left);
  });

  test(`gets ${1 - left} hints from anti-entropy`, async () => {
    const { bench, keyspace, leaver } = await oneThatHasLeft();
    const view = { ...bench.gateway.cluster.repairView(keyspace), isKeptByOldReplicas };
    const partition = view.partitionOf('k');
    const told = new Map([[leaver.inner, new Map([[partition, { digest: 1n, count: 1 }]])]]);
    const tally = { fail: (_, error) => expect(error).toBeUndefined() };
    const within = { keyspace: view, tokens: fullRing, tally, options: () => inTime };
    await new MisplacedRows({ log: silentLog }).addHints(told, within);
    expect(leaver.inner.storedHints.map(({ hints }) => hints)).toEqual(left === 1 ? [] : [1]);
  });
});
