import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { admin, ada, rules } from '../../access/support.ts';
import { CountedCluster } from '../../support/counted-cluster.ts';

const keyspace = 'app';
const at = { keyspace, key: 'tasks/1' };
const value = '{"board":"b","n":0}';
const once = { idempotencyKey: 'once' };
const edit = (kind, path = '/n') => ({
  ...at,
  kind: 'update',
  changes: [{ kind, path, value: '1' }],
});
const batch = (items) => ({ kind: 'putMany', keyspace, items });

/** The record was written through the second gateway, so the first has not cached it. */
async function open() {
  const cluster = await new CountedCluster({ gateways: 2 }).settle();
  const [here, there] = cluster.gateways;
  const run = (work) => cluster.run(work);
  await run(there.store.createKeyspace(admin, keyspace, { conflicts: 'MERGE', rules }));
  await run(there.store.createKeyspace(admin, 'members', {}));
  await run(there.store.put(admin, { keyspace: 'members', key: 'b/ada', value }, {}));
  await run(there.store.put(admin, { ...at, value }, { level: 'ALL' }));
  // Sampled read repair is not part of a write.
  here.deps.repair.comparisonBudget.tryTake = () => false;
  const { store } = assembleAccess({ assembled: here, store: here.store });
  const keys = Array.from({ length: 20 }, (_, nth) => `new/${nth}`);
  const { entries } = await run(store.getMany(admin, { keyspace, keys }, {}));
  const rows = entries.map((entry) => ({
    key: entry.key,
    value,
    context: store.contextOf(entry, admin),
    ...once,
  }));
  await cluster.clock.advance(20);
  const send = (write, caller = admin, options = {}) =>
    run(store.write({ caller, options }, write));
  return { cluster, here, there, rows, send };
}

test.each([
  ['a put of a new key', () => ({ ...at, key: 'new', kind: 'put', value }), { read: 1, swap: 3 }],
  ['a put', () => ({ ...at, kind: 'put', value }), { read: 1, swap: 3 }],
  [
    'a put with an idempotency key',
    () => ({ ...at, kind: 'put', value, ...once }),
    { read: 2, swap: 3 },
  ],
  ['an increment', () => edit('increment'), { read: 1, swap: 3 }],
  ['an update', () => edit('set'), { read: 2, swap: 3 }],
  ['an update with an idempotency key', () => ({ ...edit('set'), ...once }), { read: 2, swap: 3 }],
  ['a deletion', () => ({ ...at, kind: 'delete' }), { read: 2, swap: 3 }],
  ["a USER's update whose rule has a lookup", () => edit('set'), { prepare: 3, swap: 3 }],
  ['20 puts', (rows) => batch(rows.map(({ key }) => ({ key, value }))), { read: 3, swap: 60 }],
  ['20 imported rows', batch, { read: 3, swap: 60 }],
])('the replica calls of %s', async (name, writeOf, expected) => {
  const { cluster, rows, send } = await open();
  cluster.calls = [];
  await send(writeOf(rows), name.includes('USER') ? ada : admin);
  const counts = {};
  for (const { method, args } of cluster.calls) {
    const [ref] = [args[0]].flat();
    const kind = method.replace(/Many|Digests/, '');
    if (ref?.storageName === keyspace && ref.key) counts[kind] = (counts[kind] ?? 0) + 1;
  }
  expect(counts).toEqual(expected);
});

test.each(['r1', 'r2', 'r3'])('a retried import finds the rows that %s has missed', async (id) => {
  const { cluster, there, rows, send } = await open();
  there.cut.add(id);
  await cluster.run(there.store.putMany(admin, batch(rows), {}));
  await cluster.run(
    there.store.deleteMany(admin, { keyspace, keys: rows.map(({ key }) => key) }, {}),
  );
  const { results } = await send(batch(rows));
  expect(results.flatMap(({ result }) => result.entry.live)).toEqual([]);
});

test.each([
  ['the same write', 0],
  ['another write', 3],
])('after a round that kept its promises, %s sends %i prepares', async (who, prepares) => {
  const { cluster, here } = await open();
  const key = here.cluster.placeKey(
    await cluster.run(here.store.keyspace(admin, keyspace)),
    at.key,
  );
  const startMs = cluster.clock.monotonicMs();
  const plan = { need: 2, writeBack: true, startMs, deadlineMs: startMs + 2_000 };
  const owner = {};
  const round = (decision, more) =>
    cluster.run(
      here.deps.consensus.run(key, { plan, operation: { decide: () => decision }, ...more }),
    );
  await round({ kind: 'answer' }, { owner, precedesWrite: () => true });
  cluster.calls = [];
  const draft = { writeId: 'w', writtenAtUs: 1, value };
  await round({ kind: 'write', draft }, { owner: who === 'the same write' ? owner : {} });
  expect(cluster.calls.filter(({ method }) => method === 'prepare')).toHaveLength(prepares);
});
