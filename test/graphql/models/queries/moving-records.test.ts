import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { and, eq, has, or, related } from '../../../queries/filters.ts';
import { withOverrides } from '../../../simulation/controls/stores.ts';
import { runSeed as seed } from '../../../support/seed.ts';
import { admin, user, withModels } from '../support.ts';
import { idsOf, numbered, withRunner } from './runner-support.ts';

describe('while cards change their column and rank', () => {
  const sdl = `
    type Board @model @allow(to: [READ]) { id: ID! name: String cards: CardConnection! @hasMany(index: "byRank") }
    type Card @model @allow(to: [READ], when: "value.size != 99")
      @index(name: "byRank", fields: ["boardId", "rank"])
      @index(name: "byColumn", fields: ["column", "rank"]) {
      id: ID! boardId: ID! column: Int! rank: Int! size: Int!
    }`;
  /** The first eight cards always rank below the next eight. A USER cannot see the rest. */
  const ids = numbered(20, () => 0).map(([id]) => id);
  const [low, high] = [ids.slice(0, 8), ids.slice(8, 16)];
  const [byRank, nodes] = ['orderBy: [{ rank: ASC }]', '{ nodes { id rank } }'];
  const [inColumns, onBoard] = ['column: { in: [0, 1, 2] }', 'boardId: { eq: "b" }'];
  const lists = {
    columns: [`cards(where: { ${inColumns} }, ${byRank}, first: 8) ${nodes}`, low],
    covered: [`cards(where: { ${onBoard} }, ${byRank}, first: 8) ${nodes}`, low],
    bounded: [
      `cards(where: { ${inColumns} }, ${byRank}, first: 8, maxStalenessMs: 200) ${nodes}`,
      low,
    ],
    offset: [`cards(where: { ${inColumns} }, ${byRank}, offset: 8, first: 8) ${nodes}`, high],
    filtered: [`cards(where: { ${onBoard}, size: { eq: 1 } }, ${byRank}, last: 8) ${nodes}`, high],
    named: [`cardsByRank(boardId: "b", first: 16) ${nodes}`, [...low, ...high]],
    backward: [`cardsByRank(boardId: "b", rank: { to: 200 }, last: 8) ${nodes}`, high],
    relation: [`boards { nodes { cards(first: 8) ${nodes} } }`, low],
  };
  const sum = `cards(where: { ${inColumns}, size: { eq: 1 } }) { totalCount aggregate { sum { size } } }`;

  /** The replicas list three entries at a time, slowly, so that even one page takes several statements. */
  function slowScans(link, { world }, polled) {
    const short = (request) =>
      Array.isArray(request) ? request.map(short) : { ...request, limit: 3 };
    const slow = (name) => [
      name,
      (request, options) =>
        [request].flat()[0].index
          ? world.sleep(4).then(() => link[name](short(request), options))
          : link[name](request, options),
    ];
    return withOverrides(link, {
      ...Object.fromEntries(['scan', 'scanMany', 'pageDigest', 'pageDigests'].map(slow)),
      pollChanges: (request, options) =>
        link.pollChanges(request, options).then((result) => polled(result, request)),
    });
  }

  /** Returns the names of the queries that had a wrong result. */
  async function wrongResults({ as, replicas, rounds }, polled = (result) => result) {
    const [random, wrong] = [seededRandom(seed), new Set()];
    const below = (limit) => Math.floor(random.next() * limit);
    const body = async ({ put, run }) => {
      const move = (n) =>
        put('Card', ids[n], {
          boardId: 'b',
          column: below(3),
          rank: 100 * (n >> 3) + below(100),
          size: n < 16 ? 1 : 99,
        });
      await Promise.all([
        put('Board', 'b', {}),
        put('Board', 'empty', {}),
        ...ids.map((_, n) => move(n)),
      ]);
      let isOver = false;
      const movers = [0, 1, 2, 3].map(async (own) => {
        for (;;) if (await move(4 * below(5) + own).then(() => isOver)) return;
      });
      const ask = async (field) => {
        const { data, errors } = await run(`{ result: ${field} }`, { as });
        expect(errors).toBeUndefined();
        return data.result.nodes?.[0].cards ?? data.result;
      };
      const checks = Object.entries(lists).map(([name, [field, expected]]) => async () => {
        const found = (await ask(field)).nodes;
        expect(found).toEqual(found.toSorted((a, b) => a.rank - b.rank));
        if (
          found
            .map(({ id }) => id)
            .sort()
            .join() !== expected.join()
        )
          wrong.add(name);
      });
      checks.push(async () => {
        const { totalCount, aggregate } = await ask(sum);
        if (totalCount !== 16 || aggregate.sum.size !== 16) wrong.add('sum');
      });
      for (let round = 0; round < rounds && wrong.size < checks.length; round++)
        await Promise.all(checks.map((check) => check()));
      isOver = true;
      await Promise.all(movers);
    };
    await withModels(sdl, body, {
      cluster: { seed, replicas, link: (link, place) => slowScans(link, place, polled) },
    });
    return [...wrong].sort();
  }

  test.each([
    ['an ADMIN', 3, admin],
    ['a USER', 3, user('ada')],
    ['a USER', 12, user('ada')],
  ])('%s on %i replicas gets each card once', async (_, replicas, as) => {
    expect(await wrongResults({ as, replicas, rounds: 12 })).toEqual([]);
  });

  test('control: each of the queries misses cards without the change logs', async () => {
    const ignoring = (result, { listedIn }) => (listedIn ? { ...result, changes: [] } : result);
    expect(await wrongResults({ as: admin, replicas: 3, rounds: 200 }, ignoring)).toEqual(
      [...Object.keys(lists), 'sum'].sort(),
    );
  });
});

describe('a scan of several batches', () => {
  const query = { filter: and(eq('boardId', 'b'), eq('size', 1)), order: 'rank' };
  const task = (rank, size = 1) => ({ boardId: 'b', rank, size });
  /** Only the first and the last of 100 tasks match. */
  const sparse = numbered(100, (n) => task(n, n % 99 === 0 ? 1 : 2));

  /** Returns a store that runs `action` before the first read that continues a scan with known log positions. */
  async function interrupted({ store, page, world }, action) {
    await page(query, { first: 5 });
    await world.sleep(50);
    let pending = action;
    const find = async (caller, args, ...rest) => {
      const due = args.after && pending;
      if (due) pending = await due().then(() => undefined);
      return store.find(caller, args, ...rest);
    };
    return { store: { ...store, find } };
  }

  test.each([
    ['nothing else happens', () => undefined],
    ...[0, 1, 2].flatMap((n) => [
      [`replica ${n} crashes`, ({ servers }) => servers[n].crash()],
      [`replica ${n} hangs`, ({ servers }) => servers[n].freeze()],
    ]),
  ])('finds a record that moves behind it, if %s', (_, fault) =>
    withRunner(async (setup) => {
      await setup.fill('Task', sparse);
      const changes = await interrupted(setup, async () => {
        await setup.put('Task', 't00099', task(-1));
        fault(setup.world);
      });
      expect(idsOf(await setup.page(query, { first: 5 }, changes))).toEqual(['t00099', 't00000']);
    }),
  );

  test.each([3, 70])('shifts a page by the %i records that move into its offset', (count) =>
    withRunner(async (setup) => {
      const all = numbered(500, (n) => task(n, n < 81 || n >= 400 ? 1 : 2));
      await setup.fill('Task', all);
      const changes = await interrupted(setup, () =>
        Promise.all(all.slice(400, 400 + count).map(([id]) => setup.put('Task', id, task(-1)))),
      );
      const found = await setup.page(query, { offset: 80, first: 4 }, changes);
      expect(idsOf(found)).toEqual(all.slice(80 - count, 84 - count).map(([id]) => id));
    }),
  );

  test('does without its index if the change logs always have a gap', () => {
    const link = (inner) =>
      withOverrides(inner, {
        pollChanges: (request, options) =>
          inner.pollChanges({ ...request, after: undefined }, options),
      });
    return withRunner(
      async ({ fill, page }) => {
        await fill('Task', sparse);
        expect(idsOf(await page(query, { first: 5 }))).toEqual(['t00000', 't00099']);
      },
      { cluster: { link } },
    );
  });
});

test.each([0, 1, 2])('a record is found although a move has reached only replica %i', (only) =>
  withRunner(
    async ({ fill, page, store, world }) => {
      await fill('Task', [['t', { boardId: 'a' }]]);
      const others = world.servers.filter((_, n) => n !== only);
      for (const server of others) server.crash();
      const edit = { keyspace: 'Task', key: 't', value: '{"boardId":"b"}', overwrite: true };
      await world.sleep(3_000);
      await store.put(admin, edit, { level: 'ONE' });
      for (const server of others) server.recover();
      await world.sleep(5_000);
      for (const options of [{ level: 'ONE' }, { replicas: 2 }, { level: 'QUORUM' }])
        expect(idsOf(await page({ filter: eq('boardId', 'a', 'b') }, {}, { options }))).toEqual([
          't',
        ]);
    },
    { cluster: { withoutHints: true } },
  ),
);

test.each([
  [
    'a relation with many values',
    {
      model: 'Board',
      filter: related('tasks', eq('rank', ...numbered(100, (n) => n).map(([, n]) => n))),
    },
    20,
    100,
  ],
  [
    'branches that list the same records',
    { filter: and(eq('size', 1), or(has('tags', 'x'), has('tags', 'y'), eq('title', 'a'))) },
    60,
    100,
  ],
  [
    'a less selective index',
    { filter: and(has('tags', 'x'), eq('title', 'a'), eq('boardId', 'b00000')) },
    3,
    30,
  ],
])('an index does not make a query fail through %s', (_, query, expected, maxScannedRecords) =>
  withRunner(async ({ fill, count }) => {
    await fill(
      'Board',
      numbered(20, (n) => ({ name: `${n}` }), 'b'),
    );
    const boardOf = (n) => `b${String(n % 20).padStart(5, '0')}`;
    await fill(
      'Task',
      numbered(60, (n) => ({
        boardId: boardOf(n),
        rank: n,
        size: 1,
        tags: ['x', 'y'],
        title: 'a',
      })),
    );
    expect(await count(query, { maxScannedRecords })).toBe(expected);
  }),
);

test('a relation whose parents have many records expands its values after all', () =>
  withRunner(async ({ fill, count }) => {
    await fill(
      'Board',
      numbered(4, (n) => ({ name: `${n}` }), 'b'),
    );
    await fill(
      'Task',
      numbered(120, (n) => ({ boardId: `b0000${n % 4}`, rank: -1 })),
    );
    const filter = related('tasks', eq('rank', ...Array(20).keys()));
    expect(await count({ model: 'Board', filter }, { maxScannedRecords: 100 })).toBe(0);
  }));

describe('a list of several ranges', () => {
  const query = { filter: eq('boardId', 'a', 'b') };

  test.each([
    [30, { timeoutMs: 100 }],
    [300, {}],
  ])('takes three round trips of %i ms, with %j', (tripMs, options) =>
    withRunner(async ({ fill, page, world, services: { clock } }) => {
      await fill('Task', [['t', { boardId: 'a' }]]);
      world.network.delay = () => tripMs / 2;
      const changes = { options, scope: { bypassesCache: true } };
      for (let done = 0; done < 20; done++) await page({}, {}, changes);
      const startMs = clock.monotonicMs();
      expect(idsOf(await page(query, {}, changes))).toEqual(['t']);
      expect(clock.monotonicMs() - startMs).toBeLessThan(4 * tripMs);
    }),
  );

  test('is served from memory within a staleness bound, unless its ranges differ in age', () =>
    withRunner(async ({ fill, page, world, there }) => {
      await fill('Task', [['t', { boardId: 'a' }]]);
      const read = (one) =>
        world.sleep(30).then(() => page(one, {}, { options: { maxStalenessMs: 30_000 } }));
      for (let done = 0; done < 4; done++) await read(query);
      expect((await read(query)).receipt.answered).toBe(0);
      await there.run('mutation { updateTask(id: "t", input: { boardId: "b" }) { id } }');
      // This renews the range of "a", and leaves that of "b" as it was.
      await page({ filter: eq('boardId', 'a', 'c') }, {});
      expect(idsOf(await read(query))).toEqual(['t']);
    }));
});
