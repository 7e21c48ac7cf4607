import { expect, test } from '@jest/globals';
import { indexedKeyspace, keysOf } from '../../coordinator/find-world.ts';
import { Bench, rejectionOf } from '../../support/bench.ts';

async function withKeys(fields, value) {
  const settings = { partitioner: 'RANGE', splitKeys: ['b', 'c'] };
  const world = await indexedKeyspace(fields, settings, new Bench(6));
  for (const key of ['a/1', 'a/2', 'aa/1', 'b/1']) await world.put(key, value);
  return world;
}

test('each key prefix has its own cached page, and takes the cursors of the others', async () => {
  const { find, put } = await withKeys(['/n'], { n: 1 });
  const options = { maxStalenessMs: 1_000 };
  for (const round of [1, 2, 3]) {
    const pages = [];
    for (const keyPrefix of ['a/', 'b/', '', 'c'])
      pages.push(keysOf(await find({ keyPrefix }, round > 1 ? options : {})).join());
    expect(pages).toEqual(['a/1,a/2', 'b/1', 'a/1,a/2,aa/1,b/1', '']);
  }
  await put('a/3', { n: 1 });
  const { cursor: after } = (await find({ first: 1 })).edges[0];
  expect(keysOf(await find({ keyPrefix: 'a/', after }))).toEqual(['a/2', 'a/3']);
});

test('a query that fixes every field passes no entry of another prefix', async () => {
  const { find } = await withKeys(['/n'], { n: 1 });
  const scanned = [];
  for (const equal of [[1], []])
    await find({ equal, keyPrefix: 'a/', onScanned: (rows) => scanned.push(rows) });
  expect(scanned[0]).toBe(2);
  expect(scanned[1]).toBeGreaterThan(2);
});

test('a key prefix applies to overflow entries', async () => {
  const tags = Array.from({ length: 1_001 }, (_, n) => n);
  const { find } = await withKeys(['/tags/*'], { tags });
  for (const conditions of [{ equal: [5] }, { from: '5' }])
    expect(keysOf(await find({ ...conditions, keyPrefix: 'a/' }))).toEqual(['a/1', 'a/2']);
});

test('a query reports its prefix as load, and refuses a prefix that no key can have', async () => {
  const { find, bench } = await withKeys(['/n'], { n: 1 });
  const reported = [];
  bench.gateway.cluster.onKeyAccess(({ name }, key) => name === 'tasks' && reported.push(key));
  for (const keyPrefix of ['b/', 'c/']) await find({ keyPrefix });
  expect(reported).toEqual(['b/', 'c/']);
  expect(await rejectionOf(find({ keyPrefix: 'a\0' }))).toMatchObject({
    code: 'BAD_USER_INPUT',
    details: { field: 'keyPrefix' },
  });
});
