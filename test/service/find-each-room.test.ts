import { expect, test } from '@jest/globals';
import { sliceSizeOf } from '../../src/data/schemas/cascades/cascade-slice.ts';
import { Bench, me } from '../support/bench.ts';

test('queries whose pages together exceed the limit on calls in flight take turns', async () => {
  const bench = new Bench(1);
  const { store } = bench;
  const keyspace = 'files';
  await bench.keyspace(keyspace);
  await bench.run(store.createIndex(me, keyspace, { name: 'byOwner', fields: ['/owner'] }));
  await bench.run(bench.gateway.indexBuilder.build(await bench.run(store.keyspace(me, keyspace))));
  const owners = Array.from({ length: 8 }, (_, owner) => owner);
  for (const owner of owners) {
    const value = JSON.stringify({ owner, text: 'x'.repeat(200_000) });
    await bench.run(store.put(me, { keyspace, key: `k${owner}`, value }, { level: 'ALL' }));
  }
  const queries = owners.map((owner) => ({ equal: [String(owner)], first: 200 }));
  // The second round knows how large the rows are, and expects 40 MB for each page.
  for (let round = 0; round < 2; round++) {
    const args = { keyspace, index: 'byOwner', queries };
    const { pages } = await bench.run(store.findEach(me, args, {}, { bypassesCache: true }));
    expect(pages.map(({ edges }) => edges.map(({ entry }) => entry.key))).toEqual(
      owners.map((owner) => [`k${owner}`]),
    );
  }
});

test.each([
  [262_144, 16, { children: 16, writes: 3, tasks: 16 }],
  [262_144, 360, { children: 250, writes: 32, tasks: 50 }],
  [1_024, 16, { children: 250, writes: 32, tasks: 50 }],
  [8_388_608, 16, { children: 1, writes: 1, tasks: 1 }],
])('a cascade of values up to %d bytes fits a share of %d MiB', (maxValueBytes, share, size) => {
  expect(sliceSizeOf({ maxValueBytes }, share * 1_048_576)).toEqual(size);
});
