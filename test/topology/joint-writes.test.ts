import { expect, jest, test } from '@jest/globals';
import { seenNothing } from '../../src/replication/causality/cell.ts';
import { uncertainName } from '../../src/replication/causality/write-id.ts';
import { MoveHistory } from '../../src/data/feed/keyspaces/moves.ts';
import { Cluster } from '../../src/data/metadata/cluster/cluster.ts';
import { write } from '../../src/replication/coordinator/write/write.ts';
import { writeLww } from '../../src/replication/coordinator/write/write-lww.ts';
import { createTopology } from '../../src/replication/placement/membership.ts';
import { advanceChange, startChange } from '../../src/data/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);
const changeOf = (writeId) => ({ writeId, value: '1', seen: seenNothing, maxSiblings: 9 });

/** Enters JOINT with one of a key's replicas leaving. `old` is the key's placement in a fenced epoch. */
async function joint(conflicts, { hints = false } = {}) {
  const initialMembers = idsOf(1, 2, 3, 4, 5);
  const topology = { share: 1, initialMembers, isPassive: true };
  const bench = new Bench(5, { enabled: hints }, undefined, topology);
  const { manager } = bench.gateway.topology;
  await bench.run(manager.initialize());
  const keyspace = await bench.keyspace('carts', { conflicts });
  const old = bench.place(keyspace, 'k');
  const to = initialMembers.filter((id) => id !== old.targets[2].replica.id).map((id) => ({ id }));
  await bench.run(manager.change((found) => startChange(found, { plan: 'p', to, lost: [] })));
  await bench.run(manager.change(advanceChange));
  for (const { inner } of bench.replicas) await inner.raiseFence(3);
  return { bench, keyspace, old, present: bench.place(keyspace, 'k') };
}

test('a write from a fenced epoch cannot share the swap of a later one', async () => {
  const { bench, old, present } = await joint('SIBLINGS');
  const put = (key, id) =>
    write(bench.gateway.deps, key, { plan: bench.plan({ need: 1 }), change: changeOf(id) });
  const [, { receipt }] = await bench.run(Promise.all([put(present, 'new'), put(old, 'old')]));
  expect(receipt.epoch).toBe(3);
});

test('hints do not substitute for primaries that reject the epoch', async () => {
  const { bench, old } = await joint('LAST_WRITE_WINS', { hints: true });
  const plan = bench.plan({ sloppy: true });
  const written = writeLww(bench.gateway.deps, old, { plan, change: changeOf('w') });
  expect((await bench.run(written)).receipt.epoch).toBe(3);
});

test('a document write that needs a read succeeds with one of four replicas down', async () => {
  const { bench, keyspace } = await joint('MERGE');
  const [minting, , , last] = bench.holders(keyspace, 'k');
  const put = (value, context) =>
    bench.run(bench.store.put(me, { keyspace: 'carts', key: 'k', value, context }, {}));
  minting.all('down');
  const { entry } = await put('{"a":1}');
  minting.all(undefined);
  await bench.clock.advance(15_000);
  last.all('down');
  const written = await put('{"a":2}', bench.store.contextOf(entry));
  expect(written.entry.live).toMatchObject([{ value: '{"a":2}' }]);
});

test.each([
  [3, 0],
  [5, 4],
])(
  'with fences at epoch %d, a gateway of epoch 3 leaves %d copies unretired',
  async (fence, left) => {
    const { bench } = await joint('SIBLINGS');
    const what = { keyspace: 'carts', key: 'k', value: '1', ttlSeconds: 1 };
    await bench.run(bench.store.put(me, what, { level: 'ALL' }));
    for (const { inner } of bench.replicas) await inner.raiseFence(fence);
    await bench.clock.advance(5_000);
    const asked = { byMs: bench.clock.nowMs(), limit: 10 };
    const ended = await Promise.all(
      bench.replicas.map(({ inner }) => inner.listDeadCells(asked, { deadlineMs: Infinity })),
    );
    expect(ended.flat()).toHaveLength(left);
  },
);

test.each([0, 100])(
  'two callers get the same verdict even if one sees the write in the change log %i ms later',
  async (laterMs) => {
    const { bench, present } = await joint('LAST_WRITE_WINS');
    const writeId = uncertainName('w', { atUs: bench.clock.nowMs() * 1_000, gateway: 'a1' });
    const settle = () => bench.store.resolveWrite(me, { keyspace: 'carts', key: 'k', writeId }, {});
    const logged = { complete: true, versions: [{ writeId: 'w' }] };
    for (const { replica } of [...present.targets, ...present.fallbacks])
      jest
        .spyOn(replica, 'history')
        .mockImplementationOnce(() => bench.clock.sleep(10 + laterMs).then(() => logged))
        .mockImplementationOnce(() =>
          bench.clock.sleep(10).then(() => ({ ...logged, versions: [] })),
        );
    const [one, other] = await bench.run(Promise.all([settle(), settle()]));
    expect([other, await bench.run(settle())]).toEqual([one, one]);
  },
);

test('a gateway that skipped the epochs of a move notifies its subscriptions', () => {
  const at = (epoch) => createTopology({ epoch, members: [{ id: 'a' }] });
  const cluster = new Cluster(at(1), []);
  const told = [];
  const moves = new MoveHistory(() => cluster.topology.epoch);
  cluster.onAdopted((before, after) => moves.record(before, after) && told.push(after.epoch));
  for (const epoch of [2, 5]) cluster.adopt(at(epoch));
  expect(told).toEqual([5]);
});
