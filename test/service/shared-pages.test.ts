import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { me, rejectionOf, UncachedBench } from '../support/bench.ts';

const at = { keyspace: 'tasks', index: 'byBoard' };

async function open(replicas, settings = {}, pageBytes = 4_194_304) {
  const bench = new UncachedBench(replicas, undefined, pageBytes);
  const { store } = bench;
  await bench.keyspace('tasks', { conflicts: 'MERGE', ...settings });
  await bench.run(store.createIndex(me, 'tasks', { name: 'byBoard', fields: ['/board'] }));
  await bench.run(bench.gateway.indexBuilder.build(await bench.run(store.keyspace(me, 'tasks'))));
  let writes = 0;
  const put = (key, board, level = 'ALL') => {
    const value = JSON.stringify({ board, edit: (writes += 1) });
    return bench.run(
      store.put(me, { keyspace: 'tasks', key, value, idempotencyKey: value }, { level }),
    );
  };
  const findEach = (boards, paging, options = { level: 'QUORUM' }) => {
    const queries = boards.map((board) => ({ equal: [String(board)], ...paging }));
    return bench.run(store.findEach(me, { ...at, queries }, options));
  };
  return { bench, put, findEach };
}

const keysOf = ({ edges }) => edges.map(({ entry }) => entry.key);
const boards = Array.from({ length: 60 }, (_, board) => board);

test.each([
  ['QUORUM', 3, 0, { scan: 1, sum: 1 }],
  ['QUORUM', 3, 1, { scan: 1, sum: 1 }],
  ['ONE', 3, 0, { scan: 1, sum: 0 }],
  ['ALL', 3, 0, { scan: 1, sum: 2 }],
  ['QUORUM', 12, 0, { scan: 12, sum: 0 }],
])(
  'sixty parents at %s on %d replicas, with %d down, take the calls %j',
  async (level, replicas, down, calls) => {
    const { bench, put, findEach } = await open(replicas);
    for (const board of boards) await put(`task${board}`, board);
    for (const replica of bench.replicas.slice(0, down)) replica.all('down');
    // The first read shows how large the rows are.
    await findEach(boards, { first: 50 }, { level });
    for (const { seen } of bench.replicas) seen.length = 0;
    const { pages } = await findEach(boards, { first: 50 }, { level });
    expect(pages.map(keysOf)).toEqual(boards.map((board) => [`task${board}`]));
    const count = (name) => bench.replicas.slice(down).flatMap((one) => one.calls(name)).length;
    expect({ scan: count('scan'), sum: count('sum'), read: count('read') }).toEqual({
      ...calls,
      read: 0,
    });
  },
);

test.each([3, 5])('on %d replicas that each miss some writes, every page is exact', (replicas) => {
  const write = fc.record({ key: fc.nat(7), board: fc.nat(2), missedBy: fc.nat(2 * replicas) });
  const reading = fc.record({
    size: fc.integer({ min: 1, max: 4 }),
    reverse: fc.boolean(),
    fault: fc.constantFrom(undefined, 'down', 'frozen', { afterMs: 70 }),
    faulty: fc.nat(replicas - 1),
  });
  const property = fc.asyncProperty(
    fc.array(write, { minLength: 4 }),
    reading,
    async (writes, { size, reverse, fault, faulty }) => {
      const { bench, put, findEach } = await open(replicas, { conflicts: 'LAST_WRITE_WINS' });
      const stored = new Map();
      for (const { key, board, missedBy } of writes) {
        bench.replicas[missedBy]?.all('refuse');
        const { entry } = await put(`task${key}`, board, 'QUORUM');
        await bench.quiet();
        bench.replicas[missedBy]?.all(undefined);
        stored.set(entry.key, { board, row: `${entry.key} ${entry.live[0].value}` });
      }
      bench.replicas[faulty].all(fault);
      const { pages } = await findEach([0, 1, 2], reverse ? { last: size } : { first: size });
      pages.forEach(({ edges, hasNextPage, hasPreviousPage }, board) => {
        const rows = [...stored.values()]
          .flatMap((one) => (one.board === board ? one.row : []))
          .sort();
        expect(edges.map(({ entry }) => `${entry.key} ${entry.live[0].value}`)).toEqual(
          reverse ? rows.slice(-size) : rows.slice(0, size),
        );
        expect(reverse ? hasPreviousPage : hasNextPage).toBe(rows.length > size);
      });
    },
  );
  return fc.assert(property, { numRuns: 40 });
});

describe('pages that are read together', () => {
  test('report a stale replica only for the page on which it differs', async () => {
    const { bench, put, findEach } = await open(3);
    await put('a', 0);
    bench.replicas[2].only('swap', 'refuse');
    await put('b', 1, 'QUORUM');
    await bench.quiet();
    bench.replicas[2].all(undefined);
    const { pages } = await findEach([0, 1], {}, { level: 'ALL' });
    expect(pages.map(({ receipt }) => receipt)).toMatchObject([
      { answered: 3, stale: 0, repaired: 0 },
      { answered: 3, stale: 1, repaired: 1 },
    ]);
  });

  test('end by their bytes where a single page does', async () => {
    const { put, findEach } = await open(3, {}, 70);
    for (let task = 0; task < 10; task++) await put(`task${task}`, task % 2);
    const [alone] = (await findEach([0])).pages;
    const [together] = (await findEach([0, 1])).pages;
    expect([keysOf(together), together.hasNextPage]).toEqual([keysOf(alone), true]);
  });

  test.each([
    ['down', { code: 'QUORUM_UNAVAILABLE', details: { required: 2, alive: 1 } }],
    ['frozen', { code: 'READ_TIMEOUT', details: { required: 2 } }],
  ])('fail if a majority is %s', async (fault, error) => {
    const { bench, findEach } = await open(3);
    for (const replica of bench.replicas.slice(1)) replica.all(fault);
    expect(await rejectionOf(findEach([0, 1]))).toMatchObject(error);
  });
});
