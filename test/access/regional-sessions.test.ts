import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { Mirrors } from '../../src/app/assembly/mirrors.ts';
import { me, rejectionOf } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const user = { ...me, role: 'USER', claims: { sub: 'ann' } } as const;
const keyspace = 'notes';
const at = (name: string) => ({ keyspace, key: `ann/${name}` });
const level = 'SESSION';

/** Returns each region's store, with the regions cut apart. */
async function setUp() {
  const bench = new RegionBench();
  const allow = ['READ', 'CREATE', 'UPDATE', 'DELETE'] as const;
  await bench.keyspace(keyspace, {
    rules: [{ keys: '{owner}/**', allow, when: 'owner == auth.sub' }],
  });
  const stores = [];
  for (const assembled of bench.gateways.values()) {
    await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
    stores.push(assembleAccess({ assembled, store: assembled.store }).store);
  }
  bench.isolated.add('eu');
  const heal = async () => {
    bench.isolated.clear();
    await bench.clock.advance(10_000);
  };
  return { bench, eu: stores[0], us: stores[1], heal };
}

test("a user's token never hides its write in another region, and is served there after the cut", async () => {
  const { bench, eu, us, heal } = await setUp();
  const { session } = await bench.run(eu.put(user, { ...at('a'), value: '1' }, { level }));
  const read = (options) => bench.run(us.get(user, at('a'), options));
  // Control: without the token, the read misses the write.
  expect((await read({ level })).entry.live).toEqual([]);
  expect((await rejectionOf(read({ level, session }))).code).toBe('SESSION_UNSATISFIED');
  const moved = await bench.timed(() =>
    us.put(user, { ...at('b'), value: '2' }, { level, session }),
  );
  expect(moved.crossings).toBe(0);
  await heal();
  expect((await read({ level, session: moved.result.session })).entry.live).toHaveLength(1);
});

test("a user's range and deletions stay in their region, and the token holds in the other", async () => {
  const { bench, eu, us, heal } = await setUp();
  let session;
  const step = async (request) => {
    const { result, crossings } = await bench.timed(() => request({ level, session }));
    expect(crossings).toBe(0);
    ({ session } = result);
    return result;
  };
  const list = (store) => (options) => store.range(user, { keyspace, prefix: 'ann/' }, options);
  const keysOf = ({ edges }) => edges.map(({ entry }) => entry.key);
  for (const name of ['a', 'b', 'c'])
    await step((options) => eu.put(user, { ...at(name), value: '1' }, options));
  expect(keysOf(await step(list(eu)))).toEqual(['ann/a', 'ann/b', 'ann/c']);
  await step((options) => eu.deleteMany(user, { keyspace, keys: ['ann/b'] }, options));
  await step((options) => eu.deleteRange(user, { keyspace, prefix: 'ann/c' }, options));
  expect(keysOf(await step(list(eu)))).toEqual(['ann/a']);
  const moved = () => bench.run(list(us)({ level, session }));
  expect((await rejectionOf(moved())).code).toBe('SESSION_UNSATISFIED');
  await heal();
  expect(keysOf(await moved())).toEqual(['ann/a']);
});
