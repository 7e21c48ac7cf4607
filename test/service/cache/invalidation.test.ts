import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { isHit, keysOf, openCache, valueOf } from './support.ts';

const long = { maxStalenessMs: 600_000 };

/** Returns the value of `a` as a bounded get, getMany and range see it. */
async function valuesAt(gateway) {
  const [entry] = (await gateway.call('getMany', { keys: ['a'] }, long)).entries;
  const [edge] = (await gateway.range({}, long)).edges;
  return [valueOf(await gateway.get(long)), valueOf({ entry }), edge && valueOf(edge)];
}

/** Fills the memory of both gateways. `there` is the control: it handles no write, and keeps the old value. */
async function warmCaches(settings) {
  const world = await openCache(settings);
  for (const gateway of [world.here, world.there]) await valuesAt(gateway);
  return world;
}

describe('only the gateway that handles it sees', () => {
  test.each(['SIBLINGS', 'LAST_WRITE_WINS'])(
    'a %s write with an unknown outcome',
    async (conflicts) => {
      const { bench, here, there, clock } = await warmCaches({ conflicts });
      const [, , silent] = bench.replicas;
      silent.fate = (call) => (['swap', 'keepNewest'].includes(call) ? 'lost-reply' : undefined);
      const error = await rejectionOf(here.put('a', 2, {}, { level: 'ALL' }));
      expect(error.outcome).toBe('UNKNOWN');
      silent.fate = () => undefined;
      await clock.advance(100);
      expect([await valuesAt(here), await valuesAt(there)]).toEqual([
        [2, 2, 2],
        [1, 1, 1],
      ]);
    },
  );

  const write = (key) => ({ keyspace: 'app', key, kind: 'put', value: '2' });
  test.each([
    ['a transaction', 'transact', { checks: [], writes: [write('b'), write('a')] }, 2],
    ['an import', 'putMany', { items: [{ key: 'a', value: '2', overwrite: true }] }, 2],
    ['a range deletion', 'deleteRange', { prefix: 'a' }, undefined],
  ])('%s', async (_name, method, args, value) => {
    const { here, there } = await warmCaches({ minimumWriteLevel: 'LINEARIZABLE' });
    await here.call(method, args);
    expect([await valuesAt(here), await valuesAt(there)]).toEqual([
      [value, value, value],
      [1, 1, 1],
    ]);
  });
});

test('a transaction with an unknown outcome drops its keys', async () => {
  const { bench, here } = await warmCaches({ minimumWriteLevel: 'LINEARIZABLE' });
  const { records } = here.gateway.intents;
  const change = records.change.bind(records);
  const setFault = (fault) => {
    for (const replica of bench.replicas)
      replica.fate = (call) => (call === 'swap' ? fault : undefined);
  };
  records.change = (...request) => {
    setFault('lost-reply');
    return change(...request);
  };
  const writes = ['a', 'b'].map((key) => ({ keyspace: 'app', key, kind: 'put', value: '2' }));
  const error = await rejectionOf(here.call('transact', { checks: [], writes }));
  expect(error.outcome).toBe('UNKNOWN');
  records.change = change;
  setFault(undefined);
  expect(await valuesAt(here)).toEqual([2, 2, 2]);
});

test('a range deletion does not take its keys from memory', async () => {
  const { here, there } = await openCache({ defaultMaxStalenessMs: 600_000 });
  const client = { allowsDefaultBound: true };
  await here.call('range', { first: 100 }, long, client);
  await here.call('get', { key: 'a' }, long, client);
  await there.put('a', 2);
  await there.put('b', 2);
  expect((await here.call('deleteRange', { first: 100 }, long, client)).deleted).toBe(2);
  expect(keysOf(await there.range({}, {}))).toEqual([]);
});

test.each([
  ['created again', false],
  ['restored', true],
])(
  'a keyspace that another gateway has dropped and %s serves nothing old',
  async (_, isRestored) => {
    const { here, there, run, clock } = await warmCaches();
    const { directory } = there.gateway;
    await run(directory.drop(me.tenant, 'app'));
    await run(directory.create(me.tenant, 'app', {}, { isRestored }));
    await run(directory.open(me.tenant, 'app'));
    await there.put('a', 2);
    await run(here.gateway.directory.reload(me.tenant, 'app', clock.monotonicMs() + 1_000));
    expect(await valuesAt(here)).toEqual([2, 2, 2]);
  },
);

test('tenants with the same keyspace and key share nothing', async () => {
  const { here, run } = await warmCaches();
  const other = { tenant: 'other' };
  await run(here.store.createKeyspace(other, 'app', {}));
  expect(valueOf(await here.call('get', { key: 'a' }, long, { caller: other }))).toBeUndefined();
  expect(keysOf(await here.call('range', {}, long, { caller: other }))).toEqual([]);
  await here.call('put', { key: 'a', value: '2' }, {}, { caller: other });
  expect([isHit(await here.get(long)), await valuesAt(here)]).toEqual([true, [1, 1, 1]]);
});
