import { expect, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import { isHit, openCache, valueOf } from './support.ts';

const long = { maxStalenessMs: 600_000 };
const regions = [
  { region: 'eu', copies: 3 },
  { region: 'us', copies: 3 },
];

/** Makes the replicas refuse the writes of key `a` while `write` runs. */
async function writeWithout(bench, ids, write) {
  const refuses = (call, key) => (call !== 'read' && key === 'a' ? 'refuse' : undefined);
  for (const id of ids) bench.replica(id).fate = refuses;
  await write();
  await bench.clock.advance(1_000);
  for (const id of ids) bench.replica(id).fate = () => undefined;
}

/** Writes `a` = 2 in the other region, to a majority of all replicas that excludes a majority of this region. */
async function missedByLocalQuorum(settings, value = 2) {
  const world = await openCache({ regions, ...settings }, {}, { eu: 3, us: 3 });
  const { bench, run } = world;
  const args = { keyspace: 'app', key: 'a', value: JSON.stringify(value), overwrite: true };
  await writeWithout(bench, ['eu-1', 'eu-2'], () => run(bench.store('us').put(me, args, {})));
  bench.replica('eu-3').fate = () => 'down';
  return world;
}

test.each([
  ['get', { key: 'a' }, (result) => result],
  ['getMany', { keys: ['a'] }, ({ entries: [entry] }) => ({ entry })],
  ['range', {}, ({ edges }) => edges[0]],
])('a local %s in memory never serves a global quorum', async (method, args, pick) => {
  const { here } = await missedByLocalQuorum();
  const read = (level) => here.call(method, args, { ...long, level });
  expect(valueOf(pick(await read('LOCAL_QUORUM')))).toBe(1);
  expect(isHit(await read('LOCAL_QUORUM'))).toBe(true);
  expect(valueOf(pick(await read('QUORUM')))).toBe(2);
  expect(valueOf(pick(await read(undefined)))).toBe(2);
});

test('a bound at ONE in a LEADER keyspace covers every write, whatever the default level', async () => {
  const settings = { replication: 'LEADER', defaultReadLevel: 'LOCAL_QUORUM' };
  const { here } = await openCache({ regions, ...settings }, {}, { eu: 3, us: 3 });
  const { receipt } = await here.get({ ...long, level: 'ONE' });
  expect([receipt.required, receipt.isLocal]).toEqual([4, undefined]);
});

test('a bound in a keyspace that reads at ALL covers the writes at ONE', async () => {
  const { bench, here, there } = await openCache({
    defaultReadLevel: 'ALL',
    defaultWriteLevel: 'ONE',
    conflicts: 'LAST_WRITE_WINS',
  });
  await writeWithout(bench, ['eu-1', 'eu-2'], () => there.put('a', 2));
  bench.replica('eu-3').fate = () => ({ afterMs: 100 });
  expect(valueOf(await here.get(long))).toBe(2);
});

test.each(['ONE', 'SESSION'])(
  'a result from memory is never labeled LINEARIZABLE (minimum: %s)',
  async (minimumReadLevel) => {
    const { here, there } = await openCache({ minimumReadLevel, defaultReadLevel: 'LINEARIZABLE' });
    await here.get(long);
    const { session } = await there.put('a', 2);
    expect((await here.get(long)).receipt).toMatchObject({ answered: 0, level: minimumReadLevel });
    const value = valueOf(await here.get({ ...long, session }));
    expect(value).toBe(minimumReadLevel === 'SESSION' ? 2 : 1);
  },
);
