import { describe, expect, test } from '@jest/globals';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { ReplicaError } from '../../../../src/replication/replica/replica.ts';
import { connect } from '../../../graphql/models/push/support.ts';
import { unsweptBank } from '../../../service/transactions/storage-support.ts';
import { put, stall } from '../../../service/transactions/support.ts';
import { me } from '../../../support/bench.ts';
import { openSite, valuesIn } from './site.ts';

/** A site whose calls advance the clock, with the keyspace "carts". */
async function openShop(settings = {}, site = openSite()) {
  const { bench } = site;
  const run = async (work) => {
    const result = await bench.run(work);
    await bench.clock.advance(5);
    return result;
  };
  const all = { level: 'ALL' };
  return {
    ...site,
    carts: await bench.keyspace('carts', settings),
    put: (key, value, keyspace = 'carts') =>
      run(bench.store.put(me, { keyspace, key, value: String(value), overwrite: true }, all)),
    delete: (key) => run(bench.store.delete(me, { keyspace: 'carts', key }, all)),
    backUp: (selection) => run(site.backUp(selection)),
    mark: () => run(site.mark()),
    at: (base, { atMs }, selection) => run(site.backUpAt(base, atMs, { selection })),
  };
}

test('keyspaces come out as they were at the mark, and the result is a base again', async () => {
  const shop = await openShop();
  const { bench } = shop;
  await bench.keyspace('old');
  await bench.keyspace('reused');
  for (const name of ['carts', 'old', 'reused']) await shop.put('a', 1, name);
  const base = await shop.backUp();
  for (const name of ['old', 'reused']) await bench.run(bench.store.dropKeyspace(me, name));
  await bench.keyspace('reused', { conflicts: 'LAST_WRITE_WINS' });
  await bench.run(bench.store.updateKeyspace(me, 'carts', { minimumWriteLevel: 'QUORUM' }));
  await shop.put('b', 2, 'reused');
  const first = await shop.mark();
  const expected = await shop.backUp();
  await shop.put('b', 3);
  const second = await shop.mark();
  await bench.run(bench.store.dropKeyspace(me, 'carts'));
  await bench.keyspace('new');

  const records = await shop.at(base, { atMs: second.atMs - 1 });
  expect(valuesIn(records)).toEqual({ carts: { a: 1 }, reused: { b: 2 } });
  expect(records.slice(1, -1)).toEqual(expected.slice(1, -1));
  expect(records.at(-1).end.base.position.atMs).toBe(first.atMs);
  expect(valuesIn(await shop.at(records, second)).carts).toEqual({ a: 1, b: 3 });
});

test('schemas and tenants come out as they were at each mark', async () => {
  const shop = await openShop();
  const { bench } = shop;
  const gateway = connect(bench.gateway, me.tenant);
  const change = async (keys, fields) => {
    const blank = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [] };
    const record = { ...blank, quota: { keys }, apiKeys: [] };
    await bench.run(shop.tenants.change(me.tenant, () => record));
    await bench.run(gateway.push(`type Task @model { id: ID! ${fields} }`));
  };
  await change(10, 'a: Int');
  const base = await shop.backUp();
  const marks = [await shop.mark()];
  await change(20, 'a: Int b: Int');
  marks.push(await shop.mark());
  await change(30, 'a: Int b: Int c: Int');
  for (const [index, mark] of marks.entries()) {
    const records = await shop.at(base, mark);
    const { tenant, schema } = Object.assign({}, ...records);
    expect([tenant.record.quota.keys, schema.version]).toEqual([10 * (index + 1), index + 1]);
  }
});

describe.each(['prepared', 'committed'])('a transaction that is %s in the base', (step) => {
  const payment = { writes: [put('ada', 70), put('eve', 30)] };
  const [before, after] = [
    { ada: 100, bob: 100 },
    { ada: 70, bob: 100, eve: 30 },
  ];

  test('counts once its record has committed, although its keys have logged nothing', async () => {
    const bank = await unsweptBank();
    const { bench, keyspace } = bank;
    const shop = await openShop({}, openSite(bench));
    await stall(bank, step, payment);
    const base = await shop.backUp();
    const first = await shop.mark();
    const [{ intent }] = bench.held(bench.replicas[0], keyspace, 'ada').siblings;
    const record = { createdAtMs: 0, decidedUpToUs: intent.attemptUs, committed: [intent] };
    const change = { modify: (stored) => stored ?? record, times: bench.plan() };
    await bench.run(bench.gateways[1].intents.records.change(intent.transaction, change));
    const second = await shop.mark();
    for (const log of shop.sources)
      log.trimmed = Number(base.at(-1).end.base.position.replicas[log.id].seen);
    expect(valuesIn(await shop.at(base, first)).accounts).toEqual(
      step === 'prepared' ? before : after,
    );
    expect(valuesIn(await shop.at(base, second)).accounts).toEqual(after);
  });
});

test.each([
  ['aborted', 0, { ada: 100, bob: 100 }],
  ['chosen', 2, { ada: 70, bob: 130 }],
])(
  'a commit that one replica had at the mark is %s later, and its record is purged',
  async (_name, absent, expected) => {
    const bank = await unsweptBank();
    const { bench } = bank;
    const shop = await openShop({}, openSite(bench));
    const base = await shop.backUp();
    const resume = await stall(bank, 'prepared');
    for (const replica of bench.replicas.slice(1)) replica.only('swap', 'down');
    await expect(resume()).rejects.toThrow();
    for (const replica of bench.replicas) replica.all(undefined);
    await bench.clock.advance(2_000);
    const mark = await shop.mark();
    const { ref } = bench.replicas[0].inner.changes.findLast(
      (change) => change.ref.storageName === 'transactions',
    );
    bench.replicas[absent].all('down');
    await bench.clock.advance(30_000);
    await bank.second.transact({ writes: [put('ada', 1), put('bob', 1)] });
    bench.replicas[absent].all(undefined);
    await bench.clock.advance(2_000);
    for (const { inner } of bench.replicas)
      await inner.collect(ref, (await inner.read(ref)).digest, { deadlineMs: Infinity });
    const records = await shop.at(base, mark);
    expect(valuesIn(records).accounts).toEqual(expected);
    expect(records.at(-1).end.moment).toHaveProperty('at');
  },
);

describe('a commit from before the base, which lacks its record,', () => {
  async function committed() {
    const bank = await unsweptBank();
    const shop = await openShop({}, openSite(bank.bench));
    await stall(bank, 'committed');
    const base = await shop.backUp();
    const kept = base.at(-1).end.base;
    kept.cells = kept.cells.filter(({ storageName }) => storageName !== 'transactions');
    return { shop, base, mark: await shop.mark(), positions: kept.position.replicas };
  }

  test('counts', async () => {
    const { shop, base, mark } = await committed();
    expect(valuesIn(await shop.at(base, mark)).accounts).toEqual({ ada: 70, bob: 130 });
  });

  test('is refused if the logs fail to supply the record', async () => {
    const { shop, base, mark } = await committed();
    for (const log of shop.sources) {
      const { scan } = log;
      log.scan = (window, onRow) =>
        typeof window.from === 'number'
          ? Promise.reject(new ReplicaError('TIMEOUT', 'too slow', false))
          : scan(window, onRow);
    }
    await expect(shop.at(base, mark)).rejects.toThrow('replica-1 (it is unavailable: too slow)');
  });

  test('is refused if the record has been trimmed', async () => {
    const { shop, base, mark, positions } = await committed();
    for (const log of shop.sources) log.trimmed = Number(positions[log.id].seen);
    await expect(shop.at(base, mark)).rejects.toThrow('Cannot tell whether a transaction');
  });
});

test.each([
  [{ tenant: me.tenant }, { carts: { a: 1, b: 2 }, later: { c: 3 }, orders: {} }],
  [{ keyspace: 'carts' }, { carts: { a: 1, b: 2 } }],
])(
  'a base of %j leads to the same selection, and reveals no other tenant',
  async (selection, values) => {
    const shop = await openShop();
    const { bench } = shop;
    const blank = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [] };
    for (const tenant of [me.tenant, 'rival']) {
      await bench.run(shop.tenants.change(tenant, () => ({ ...blank, quota: {}, apiKeys: [] })));
      await bench.run(bench.store.createKeyspace({ tenant }, 'orders', {}));
    }
    await shop.put('a', 1);
    const base = await shop.backUp(selection);
    await bench.keyspace('later');
    await shop.put('b', 2);
    await shop.put('c', 3, 'later');
    const mark = await shop.mark();
    const expected = await shop.backUp(selection);
    await shop.put('a', 4);
    const records = await shop.at(base, mark, selection);
    expect(valuesIn(records)).toEqual(values);
    expect(records.slice(1, -1)).toEqual(expected.slice(1, -1));
    expect(JSON.stringify([base, records])).not.toContain('rival');
    // Older releases would take these members for the base of a whole cluster.
    expect(base.at(-1).end.base).not.toHaveProperty('position');
  },
);

test('a base of one keyspace is refused for a tenant that it lacks', async () => {
  const shop = await openShop();
  const selection = { keyspace: 'carts' };
  const base = await shop.backUp(selection);
  await shop.bench.run(shop.bench.store.createKeyspace({ tenant: 'rival' }, 'carts', {}));
  await expect(shop.at(base, await shop.mark(), selection)).rejects.toThrow('lacks rival/carts');
});

describe.each(['SIBLINGS', 'LAST_WRITE_WINS'])('a purged tombstone (%s)', (conflicts) => {
  async function purged() {
    const shop = await openShop({ conflicts });
    const { bench, carts } = shop;
    await shop.put('a', 1);
    const old = await shop.backUp();
    await shop.delete('a');
    const base = await shop.backUp();
    bench.clock.skewMs += 3_600_000;
    const { ref } = bench.place(carts, 'a');
    for (const { inner } of bench.replicas)
      await inner.collect(ref, (await inner.read(ref)).digest, { deadlineMs: Infinity });
    return { shop, old, base };
  }

  test('does not hide a value that a restore brought back', async () => {
    const { shop, old, base } = await purged();
    await shop.bench.run(restoreRecords(old, shop, { selection: {}, onCells: () => 0 }));
    expect(valuesIn(await shop.at(base, await shop.mark())).carts).toEqual({ a: 1 });
  });

  test('does not conflict with a new value that one replica lacks', async () => {
    const { shop, base } = await purged();
    const { bench, carts } = shop;
    const [lagging] = bench.holders(carts, 'a');
    lagging.fate = (_, key) => (key === 'a' ? 'refuse' : undefined);
    await bench.run(bench.store.put(me, { keyspace: 'carts', key: 'a', value: '2' }, {}));
    await bench.clock.advance(5_000);
    expect(valuesIn(await shop.at(base, await shop.mark())).carts).toEqual({ a: 2 });
  });
});

describe('a time that cannot be reached', () => {
  const withEnd = (base, change) => [...base.slice(0, -1), { end: change(base.at(-1).end) }];
  const cases = {
    'before the base': [({ early }) => ({ at: early }), /base was taken later.*reaches one mark/],
    'before the first mark': [
      ({ mark }) => ({ at: { atMs: mark.atMs - 1 } }),
      /No mark was taken.*reaches one mark/,
    ],
    'trimmed logs': [
      ({ shop }) => shop.sources.slice(1).forEach((log) => (log.trimmed = Infinity)),
      /replica-2 \(its change log was trimmed past the base\).*reaches no mark/,
    ],
    'one replaced and one trimmed replica': [
      ({ shop: { sources }, base }) => {
        sources[0].trimmed = Infinity;
        base.at(-1).end.base.position.replicas['replica-2'].incarnation = 'earlier';
      },
      /replica-1 \(its change log.*replica-2 \(it was replaced/,
    ],
    'an epoch that the logs lack': [
      async ({ shop }) => {
        const { cluster } = shop.assembled;
        cluster.adopt({ ...cluster.topology, epoch: 2 });
        return { at: await shop.mark() };
      },
      /lack a topology between the base \(epoch 1\) and the mark \(epoch 2\)/,
    ],
    'another cluster': [
      ({ base }) => {
        for (const position of Object.values(base.at(-1).end.base.position.replicas))
          position.incarnation = 'foreign';
      },
      /from another cluster/,
    ],
    'an earlier format': [
      ({ base }) => ({ base: withEnd(base, ({ base: _, ...end }) => end) }),
      /cannot be a base/,
    ],
    'all tenants from a base of one': [
      async ({ shop }) => ({ base: await shop.backUp({ tenant: me.tenant }) }),
      /Pass --tenant acme here too/,
    ],
  };

  test.each(Object.keys(cases))('is refused: %s', async (name) => {
    const [prepare, message] = cases[name];
    const shop = await openShop();
    const early = await shop.mark();
    const base = await shop.backUp();
    const mark = await shop.mark();
    const changed = await prepare({ shop, early, base, mark });
    await expect(shop.at(changed?.base ?? base, changed?.at ?? mark)).rejects.toThrow(message);
  });

  test('is reached without one trimmed log', async () => {
    const shop = await openShop();
    const base = await shop.backUp();
    await shop.put('a', 1);
    const mark = await shop.mark();
    shop.sources[0].trimmed = Infinity;
    const records = await shop.at(base, mark);
    expect(valuesIn(records).carts).toEqual({ a: 1 });
    expect(records.at(-2).keyspaceEnd.coverage.unavailable).toEqual(['replica-1']);
  });
});
