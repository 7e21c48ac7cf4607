import { expect, jest, test } from '@jest/globals';
import { seenNothing } from '../../src/causality/cell.ts';
import { settleNewest } from '../../src/coordinator/in-doubt/settle-newest.ts';
import { write, writeNewest } from '../../src/coordinator/write/write.ts';
import { begun } from '../../src/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);
const changeOf = (writeId) => ({ writeId, value: '1', seen: seenNothing, siblingsMax: 9 });

/** One replica of a key is leaving, and all are closed to the topology before, by which `old` is placed. */
async function joint(conflicts, { hints = false } = {}) {
  const founders = idsOf(1, 2, 3, 4, 5);
  const topology = { share: 1, founders, isOnlyFollowed: true };
  const bench = new Bench(5, { enabled: hints }, undefined, topology);
  const { keeper } = bench.gateway.topology;
  await bench.run(keeper.begin());
  const keyspace = await bench.keyspace('carts', { conflicts });
  const old = bench.place(keyspace, 'k');
  const to = founders.filter((id) => id !== old.targets[2].replica.id).map((id) => ({ id }));
  await bench.run(keeper.change((found) => begun(found, { plan: 'p', to, lost: [] })));
  for (const { inner } of bench.replicas) await inner.closeBefore(2);
  return { bench, keyspace, old, present: bench.place(keyspace, 'k') };
}

test('a write of the epoch before does not pass the fence in the swap of a later one', async () => {
  const { bench, old, present } = await joint('SIBLINGS');
  const put = (key, id) =>
    write(bench.gateway.deps, key, { plan: bench.plan({ need: 1 }), change: changeOf(id) });
  const [, { receipt }] = await bench.run(Promise.all([put(present, 'new'), put(old, 'old')]));
  expect(receipt.epoch).toBe(2);
});

test('hints do not stand in for primaries that refuse the epoch', async () => {
  const { bench, old } = await joint('LAST_WRITE_WINS', { hints: true });
  const plan = bench.plan({ sloppy: true });
  const written = writeNewest(bench.gateway.deps, old, { plan, change: changeOf('w') });
  expect((await bench.run(written)).receipt.epoch).toBe(2);
});

test('a document that must be read first is written with one of its four replicas away', async () => {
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
  [2, 0],
  [4, 4],
])(
  'with fences at epoch %d, a gateway of epoch 2 leaves %d copies unretired',
  async (fence, left) => {
    const { bench } = await joint('SIBLINGS');
    const what = { keyspace: 'carts', key: 'k', value: '1', ttlSeconds: 1 };
    await bench.run(bench.store.put(me, what, { level: 'ALL' }));
    for (const { inner } of bench.replicas) await inner.closeBefore(fence);
    await bench.clock.advance(5_000);
    const asked = { byMs: bench.clock.nowMs(), limit: 10 };
    const ended = await Promise.all(
      bench.replicas.map(({ inner }) => inner.endedCells(asked, { deadlineMs: Infinity })),
    );
    expect(ended.flat()).toHaveLength(left);
  },
);

test('a write that was settled as NEVER stays so when new replicas log it afterwards', async () => {
  const { bench, present } = await joint('LAST_WRITE_WINS');
  const sinceUs = bench.clock.nowMs() * 1_000;
  const stamp = { actor: 'gateway', counter: sinceUs };
  const name = { writeId: 'w', stamp, sinceUs, witnesses: present.targets };
  const settle = () => settleNewest(bench.gateway.deps, present, { plan: bench.plan({}), name });
  // The first gateway reads the logs late, when the second has answered and hints have been delivered.
  const logged = { complete: true, versions: [{ writeId: 'w' }] };
  for (const { replica } of present.targets)
    jest
      .spyOn(replica, 'history')
      .mockImplementationOnce(() => bench.clock.sleep(100).then(() => logged));
  expect(await bench.run(Promise.all([settle(), settle()]))).toEqual(['NEVER', 'NEVER']);
});
