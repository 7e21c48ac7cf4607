import { describe, expect, test } from '@jest/globals';
import { signWriteId } from '../../../src/data/service/signing/signed-values.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { Bench, me, rejectionOf } from '../../support/bench.ts';

const at = { keyspace: 'orders', key: 'k' };
const unknown = { code: 'WRITE_UNCERTAIN', outcome: 'UNKNOWN', retryable: true };

async function open(settings) {
  const bench = new Bench();
  const keyspace = await bench.keyspace(at.keyspace, settings);
  const store = withSignedWriteIds(bench.store, bench.gateway.signer);
  const holders = bench.holders(keyspace, at.key);
  const increment = (path, level) => {
    const changes = [{ kind: 'increment', path, value: '1' }];
    return bench.run(store.update(me, { ...at, changes }, { level }));
  };
  return {
    bench,
    store,
    holders,
    increment,
    put: (value, level) => bench.run(store.put(me, { ...at, value, overwrite: true }, { level })),
    resolve: (writeId) => bench.run(store.resolveWrite(me, { ...at, writeId }, {})),
    async values() {
      const { entry } = await bench.run(store.get(me, at, { level: 'ALL' }));
      return entry.live.map(({ value }) => value);
    },
    /** Makes only the replicas at these positions reachable. */
    async reach(...positions) {
      holders.forEach((replica, n) => replica.all(positions.includes(n) ? undefined : 'down'));
      await bench.clock.advance(5_000);
    },
    /** Returns the write ID of an increment whose swaps fail as specified. */
    async uncertainIncrement(...fates) {
      holders.forEach((replica, n) => replica.only('swap', fates[n]));
      const { code, details } = await rejectionOf(increment('/n'));
      expect(code).toBe('WRITE_UNCERTAIN');
      return details.writeId;
    },
  };
}

describe.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'an acknowledged write, %s',
  (conflicts) => {
    test('is not fenced while its only replica is unreachable', async () => {
      const key = await open({ conflicts });
      await key.reach(0);
      const { writeId } = await key.put('"paid"', 'ONE');
      await key.reach(1, 2);
      expect(await rejectionOf(key.resolve(writeId))).toMatchObject(unknown);
      await key.reach(0, 1, 2);
      expect(await key.resolve(writeId)).toBe('APPLIED');
      expect(await key.values()).toEqual(['"paid"']);
    });

    test('is SUPERSEDED once it is replaced, also with a replica down', async () => {
      const key = await open({ conflicts });
      const { writeId } = await key.put('1');
      await key.put('2');
      await key.reach(1, 2);
      expect(await key.resolve(writeId)).toBe('SUPERSEDED');
    });
  },
);

test('the id of an earlier release, which may be that of a success, is not fenced while a replica is down', async () => {
  const key = await open({});
  await key.reach(0);
  const written = await key.bench.run(
    key.bench.store.put(me, { ...at, value: '1' }, { level: 'ONE' }),
  );
  const writeId = signWriteId(key.bench.gateway.signer, written.entry, written.writeId);
  await key.reach(1, 2);
  expect(await rejectionOf(key.resolve(writeId))).toMatchObject(unknown);
  await key.reach(0, 1, 2);
  expect(await key.resolve(writeId)).toBe('APPLIED');
});

test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'an expired write is SUPERSEDED, %s',
  async (conflicts) => {
    const { bench, store, resolve } = await open({ conflicts });
    const put = { ...at, value: '1', ttlSeconds: 2 };
    const { writeId } = await bench.run(store.put(me, put, {}));
    await bench.clock.advance(3_000);
    expect(await resolve(writeId)).toBe('SUPERSEDED');
  },
);

test.each(['SIBLINGS', 'MERGE'])(
  'both ids of a retried write stay SUPERSEDED and usable, %s',
  async (conflicts) => {
    const key = await open({ conflicts });
    const attempt = () =>
      key.bench.run(key.store.put(me, { ...at, value: '1', idempotencyKey: 'once' }, {}));
    for (const replica of key.holders.slice(1)) replica.only('swap', 'refuse');
    const first = (await rejectionOf(attempt())).details.writeId;
    await key.reach(1, 2);
    const { writeId } = await attempt();
    await key.put('2');
    expect(await key.resolve(first)).toBe('SUPERSEDED');
    await key.reach(0, 1, 2);
    expect(await key.resolve(writeId)).toBe('SUPERSEDED');
    const awaited = key.store.awaitReplication(me, { ...at, writeId, level: 'ALL' }, {});
    expect((await key.bench.run(awaited)).answered).toBe(3);
  },
);

test('an acknowledged LINEARIZABLE write is APPLIED, then SUPERSEDED', async () => {
  const key = await open({ replication: 'LEADER' });
  const { writeId } = await key.put('1');
  expect(await key.resolve(writeId)).toBe('APPLIED');
  await key.put('2');
  expect(await key.resolve(writeId)).toBe('SUPERSEDED');
});

test('the id of a write that lost to a later stamp on arrival is accepted', async () => {
  const { bench, store, resolve } = await open({ conflicts: 'LAST_WRITE_WINS' });
  const ahead = bench.addGateway(undefined, 60_000).store;
  await bench.run(ahead.put(me, { ...at, value: '1' }, { level: 'ALL' }));
  const { writeId } = await bench.run(store.put(me, { ...at, value: '2' }, {}));
  expect(await resolve(writeId)).toBe('SUPERSEDED');
  const receipt = await bench.run(store.awaitReplication(me, { ...at, writeId, level: 'ALL' }, {}));
  expect(receipt.answered).toBe(3);
});

describe('an uncertain change of a document', () => {
  test('is not declared NEVER while an unreachable replica may have merged it', async () => {
    const key = await open({ conflicts: 'MERGE' });
    const writeId = await key.uncertainIncrement(undefined, 'refuse', 'refuse');
    await key.reach(0);
    await key.increment('/other', 'ONE');
    await key.reach(1, 2);
    const error = await rejectionOf(key.resolve(writeId));
    expect(error).toMatchObject(unknown);
    expect(error.message).toContain(key.holders[0].id);
    await key.reach(0, 1, 2);
    expect(await key.resolve(writeId)).toBe('SUPERSEDED');
    expect(await key.values()).toEqual(['{"n":1,"other":1}']);
  });

  test('is NEVER when all replicas can say that they lack it', async () => {
    const key = await open({ conflicts: 'MERGE' });
    await key.increment('/other');
    const [first] = key.holders;
    first.fate = (call) => {
      if (call === 'swap') first.all('frozen');
      return call === 'swap' ? 'frozen' : undefined;
    };
    const { writeId } = (await rejectionOf(key.increment('/n'))).details;
    await key.reach(0, 1, 2);
    expect(await key.resolve(writeId)).toBe('NEVER');
    first.thaw();
    expect(await key.values()).toEqual(['{"other":1}']);
  });

  test('has an id that awaitReplication accepts', async () => {
    const key = await open({ conflicts: 'MERGE' });
    const writeId = await key.uncertainIncrement(undefined, 'refuse', 'refuse');
    await key.reach(0, 1, 2);
    const awaited = key.store.awaitReplication(me, { ...at, writeId, level: 'ALL' }, {});
    expect((await key.bench.run(awaited)).answered).toBe(3);
    expect(await key.resolve(writeId)).toBe('APPLIED');
  });
});
