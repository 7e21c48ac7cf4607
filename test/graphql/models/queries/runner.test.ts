import fc from 'fast-check';
import { StoreError } from '../../../../src/base/errors.ts';
import { matches } from '../../../../src/data/queries/matches.ts';
import * as f from '../../../queries/filters.ts';
import { runSeed as seed } from '../../../support/seed.ts';
import {
  defaultBudgetLimits,
  GatewayBudget,
} from '../../../../src/security/quotas/gateway-budget.ts';
import { admin, user, withModels } from '../support.ts';
import { callOf, idsOf, numbered, toQuery, withRunner } from './runner-support.ts';

const { and, eq, not, or, related } = f;
const caller = user('ada');
const failureOf = (promise) => promise.then(JSON.stringify, (e) => `${e.code}: ${e.message}`);

describe('random queries', () => {
  // An index cuts the long titles before they differ.
  const titles = [
    '',
    'a',
    'ab',
    'b',
    'é',
    ...['a', 'b', 'c'].map((end) => 'a'.repeat(1_100) + end),
  ];
  const [title, rank] = [fc.constantFrom(...titles), fc.integer({ min: -1, max: 2 })];
  const [tag, boardId] = [fc.constantFrom('x', 'y', 'z'), fc.constantFrom('b0', 'b1', 'b2', 'b3')];
  const id = fc.constantFrom(...numbered(45, () => 0).map(([key]) => key));
  const task = fc.record({
    title: fc.option(title),
    rank: fc.option(rank),
    size: fc.constantFrom(1, 2, 3, 99),
    tags: fc.option(fc.array(tag, { maxLength: 3 })),
    boardId: fc.option(boardId),
  });
  const compared = (name, value) =>
    fc.oneof(
      fc.array(value, { minLength: 1, maxLength: 3 }).map((values) => eq(name, ...values)),
      fc.tuple(fc.constantFrom(f.lt, f.lte, f.gt, f.gte), value).map(([op, one]) => op(name, one)),
    );
  const name = fc.constantFrom('one', 'two', 'hidden');
  const { filter } = fc.letrec((tie) => ({
    filter: fc.oneof(
      { maxDepth: 3 },
      compared('boardId', boardId),
      compared('title', title),
      compared('rank', rank),
      compared('id', id),
      tag.map((one) => f.has('tags', one)),
      title.map((one) => f.startsWith('title', one)),
      fc.constantFrom('title', 'rank', 'boardId').map(f.isNull),
      compared('name', name).map((inner) => related('board', inner)),
      tie('filter').map((inner) => related('board', related('tasks', inner))),
      tie('filter').map(not),
      { weight: 3, arbitrary: fc.array(tie('filter'), { maxLength: 2 }).map((all) => and(...all)) },
      { weight: 2, arbitrary: fc.array(tie('filter'), { maxLength: 3 }).map((all) => or(...all)) },
    ),
  }));
  const order = fc.constantFrom(
    ...',-id,rank,-rank,title,-title,title -id,boardId rank,-boardId -rank,boardId -rank,rank boardId,size -title'.split(
      ',',
    ),
  );

  /** Filters and sorts in memory, without the planner. */
  function expectedIds(data, { model, filter, order }) {
    const holds = (one, [id, values]) =>
      matches(one, { id, values }, ({ relation, filter: inner }) =>
        relation === 'board'
          ? data.Board.some((board) => board[0] === values.boardId && holds(inner, board))
          : data.Task.some((other) => other[1].boardId === id && holds(inner, other)),
      );
    const fields = [...order, { path: ['id'], direction: order.at(-1)?.direction }];
    const compare = (a, b) =>
      fields.reduce((result, { path: [field], direction }) => {
        const [x, y] = [a, b].map(([id, values]) => (field === 'id' ? id : values[field]));
        const sign = x === y ? 0 : x === null || (y !== null && x < y) ? -1 : 1;
        return result || (direction === 'DESC' ? -sign : sign);
      }, 0);
    const found = data[model].filter((record) => holds(filter, record));
    return found.sort(compare).map(([key]) => key);
  }

  test('pages, offsets and counts equal a plain filter and sort of the visible records', () =>
    withRunner(async ({ fill, walk, page, count, compiled }) => {
      const values = fc.sample(task, { seed, numRuns: 40 });
      const boards = ['one', 'two', 'hidden'].map((name, n) => [`b${n}`, { name }]);
      const all = { Task: numbered(40, (n) => values[n]), Board: boards };
      const visible = {
        Task: all.Task.filter(([, { size }]) => size !== 99),
        Board: boards.slice(0, 2),
      };
      await fill('Task', all.Task);
      await fill('Board', all.Board);
      const [Board, Task] = compiled.models;
      const unindexed = new Map(
        [Board, { ...Task, indexes: Task.indexes.slice(0, 1) }].map((one) => [one.name, one]),
      );
      const size = fc.constantFrom(3, 11, -4, -12);
      const cases = fc.tuple(fc.record({ filter, order }), size, fc.boolean(), fc.nat(5));
      for (const [query, size, isUser, offset] of fc.sample(cases, { seed, numRuns: 100 })) {
        const as = isUser ? { caller } : {};
        const expected = expectedIds(isUser ? visible : all, toQuery(query));
        const pages = await walk(query, size, as);
        expect({ query, size, ids: pages.flat() }).toEqual({ query, size, ids: expected });
        expect(pages.length).toBe(Math.max(1, Math.ceil(expected.length / Math.abs(size))));
        expect(await count(query, as)).toBe(expected.length);
        // The cursors of one plan bound the page of another.
        const { edges } = await page(query, { offset }, { ...as, models: unindexed });
        expect(idsOf({ edges })).toEqual(expected.slice(offset));
        const between = {
          after: edges[0]?.cursor,
          before: edges.at(-1)?.cursor,
          [size > 0 ? 'first' : 'last']: 50,
        };
        if (edges.length > 1)
          expect(idsOf(await page(query, between, as))).toEqual(expected.slice(offset + 1, -1));
      }
    }));
});

describe('store calls', () => {
  const tasks = numbered(200, (n) => ({ boardId: `b${n % 20}`, rank: n, size: 1 }));

  test('a covered query reads the page of the index query, and shares it in the cache', () =>
    withRunner(async ({ fill, page, reads, store, services }) => {
      await fill('Task', tasks);
      await services.clock.sleep(1_000);
      const named = { keyspace: 'Task', index: 'byBoard', equal: ['"b1"'], first: 4 };
      const query = { filter: eq('boardId', 'b1'), order: 'rank' };
      let [theirs, ours] = [];
      for (let pages = 0; pages < 2; pages++) {
        const after = theirs?.edges.at(-1).cursor;
        for (let n = 0; n < 5; n++) {
          theirs = await store.find(admin, { ...named, after }, {});
          await services.clock.sleep(50);
        }
        expect(theirs.receipt.validated).toBe(true);
        reads.length = 0;
        ours = await page(query, { first: 4, after: ours?.edges.at(-1).cursor });
        expect([idsOf(ours), ours.hasNextPage]).toEqual([idsOf(theirs), true]);
        expect([reads.length, ours.receipt.validated]).toEqual([1, true]);
      }
    }));

  test('the counts of twenty parents take one call, which is validated when repeated', () =>
    withRunner(async ({ fill, runner, reads, services }) => {
      await fill('Task', tasks);
      const queries = tasks
        .slice(0, 20)
        .map(([, { boardId }]) => toQuery({ filter: eq('boardId', boardId) }));
      let found;
      for (let n = 0; n < 5; n++) {
        // A page is kept once the logs of its replicas are followed, and the first reads can meet different ones.
        await services.clock.sleep(100);
        found = await runner().summaries(queries, { aggregates: [] }, callOf());
      }
      expect(found.map(({ count }) => count)).toEqual(Array(20).fill(10));
      expect(reads.map(({ method }) => method)).toEqual(Array(5).fill('count'));
      expect(found[0].receipt.validated).toBe(true);
    }));

  test("a USER's repeated counts take one call if the rules hide nothing, and never include a hidden record", () =>
    withModels(
      `type Post @model @allow(to: [READ]) {
        id: ID!
        title: String
        likes: LikeConnection! @hasMany(index: "byPost")
        votes: VoteConnection! @hasMany(index: "byPost")
      }
      type Like @model @index(name: "byPost", fields: ["postId"]) @allow(to: [READ]) { id: ID!  postId: ID! }
      type Vote @model @index(name: "byPost", fields: ["postId"]) @allow(to: [READ], when: "id != 'a0'") { id: ID!  postId: ID! }`,
      async ({ put, run, reads, services, world }) => {
        world.network.delay = () => 1;
        for (const postId of 'ab') {
          await put('Post', postId, {});
          for (const model of ['Like', 'Vote'])
            for (const n of '012') await put(model, postId + n, { postId });
        }
        const query =
          '{ votes { totalCount } posts { nodes { likes { totalCount } votes { totalCount } } } }';
        const countsFor = async (as) => {
          await services.clock.sleep(100);
          reads.length = 0;
          return JSON.stringify(await run(query, { as, compiled: true }), [
            'data',
            'votes',
            'posts',
            'nodes',
            'likes',
            'totalCount',
          ])
            .match(/\d+/g)
            .join();
        };
        for (let n = 0; n < 4; n++) {
          expect(await countsFor(admin)).toBe('6,3,3,3,3');
          expect(await countsFor(user('ada'))).toBe('5,2,3,3,3');
        }
        const ofLikes = reads.filter(({ keyspace }) => keyspace === 'Like');
        expect(ofLikes.map(({ method }) => method)).toEqual(['count']);
      },
    ));

  test('a relation is read first if an index finds it, and otherwise once for each batch', () =>
    withRunner(async ({ fill, count, reads }) => {
      await fill('Task', tasks);
      await fill(
        'Board',
        tasks.slice(0, 20).map(([name, { boardId }]) => [boardId, { name }]),
      );
      const callsOf = async (query) => {
        reads.length = 0;
        return [
          await count(query),
          ...reads.map(({ method, keyspace }) => `${method} ${keyspace}`),
        ];
      };
      const [byName, byPart] = [eq('name', 't00003'), f.contains('name', '03')];
      expect(await callsOf({ filter: related('board', byName) })).toEqual([
        10,
        'find Board',
        'count Task',
      ]);
      expect(await callsOf({ filter: related('board', byPart) })).toEqual([
        10,
        'range Task',
        'getMany Board',
      ]);
      const some = related('tasks', eq('id', 't00003'));
      expect(await callsOf({ model: 'Board', filter: some })).toEqual([
        1,
        'getMany Task',
        'getMany Board',
      ]);
      const none = not(related('tasks', f.lt('rank', 5)));
      expect(await callsOf({ model: 'Board', filter: none })).toEqual([
        15,
        'range Board',
        'findEach Task',
      ]);
    }));
});

describe('limits', () => {
  const tasks = numbered(300, (n) => ({ boardId: 'b', rank: -n, size: n % 70 === 0 ? 2 : 1 }));
  const low = { maxScannedRecords: 100 };

  test('an ordered scan ends early, and a sort or count fails and names the index', () =>
    withRunner(async ({ fill, walk, page, count }) => {
      await fill('Task', tasks);
      const rare = { filter: eq('size', 2) };
      const ids = tasks.filter(([, { size }]) => size === 2).map(([id]) => id);
      expect(await walk(rare, 9, low)).toEqual([ids.slice(0, 2), [ids[2]], ids.slice(3)]);
      expect((await walk(rare, -9, low)).flat()).toEqual(ids);
      const message = (fields) =>
        `LIMIT_EXCEEDED: The query of Task would examine too many records (limit 100 for one operation). Add @index(${fields}) to Task.`;
      const bySize = message('name: "bySize", fields: ["size"]');
      expect(await failureOf(count(rare, low))).toBe(bySize);
      const { problem, missingIndex } = await count(rare, low).catch(({ details }) => details);
      expect(
        `LIMIT_EXCEEDED: ${problem} Add ${missingIndex.directive} to ${missingIndex.model}.`,
      ).toBe(bySize);
      expect(await failureOf(page(rare, { offset: 3 }, low))).toBe(bySize);
      expect(await failureOf(page({ order: 'size' }, {}, low))).toBe(bySize);
      expect(await count(rare, { maxScannedRecords: 300 })).toBe(5);
      // These need no values.
      expect(await count({}, low)).toBe(300);
      expect(await count({ filter: eq('boardId', 'b') }, low)).toBe(300);
      // The index finds too many records to sort, so the keys are read in order.
      const sorted = await page({ filter: eq('boardId', 'b') }, { first: 2 }, low);
      expect(idsOf(sorted)).toEqual(['t00000', 't00001']);
    }));

  test("an operation's queries share the limit, and are charged to its quotas", () =>
    withRunner(async ({ fill, runner }) => {
      await fill('Task', tasks);
      const charges = [];
      const shared = runner({ maxScannedRecords: 1_300, charge: (cost) => charges.push(cost) });
      const count = () =>
        shared.summaries([toQuery({ filter: eq('size', 2) })], { aggregates: [] }, callOf());
      for (let n = 0; n < 4; n++) await count();
      expect(await failureOf(count())).toMatch(/^LIMIT_EXCEEDED/);
      expect(charges).toEqual([250]);
      expect(shared.plans[0]).toMatchObject({ model: 'Task', isFullScan: true, examined: 300 });
    }));

  test('a count that runs out of time fails, and a page ends early', () =>
    withRunner(async ({ fill, count, page, store, services }) => {
      await fill('Task', tasks);
      const range = async (...args) =>
        (await Promise.all([store.range(...args), services.clock.sleep(600)]))[0];
      const slow = { store: { ...store, range }, options: { timeoutMs: 500 } };
      expect(await failureOf(count({ filter: eq('size', 2) }, slow))).toMatch(/^READ_TIMEOUT/);
      const short = await page({ filter: eq('size', 2) }, { first: 5 }, slow);
      expect([idsOf(short), short.hasNextPage]).toEqual([['t00000'], true]);
    }));

  test.each([
    ['an administrator', admin],
    ['a user', caller],
  ])('a query of %s keeps its timeout while the model’s definition is reloaded', (_, asking) =>
    withRunner(async ({ fill, count, world, services: { clock } }) => {
      await fill('Task', tasks);
      await clock.sleep(10_000);
      world.network.delay = () => 60_000;
      const startMs = clock.monotonicMs();
      const hurried = { caller: asking, options: { timeoutMs: 20 } };
      expect(await failureOf(count({ filter: eq('size', 2) }, hurried))).toMatch(/^[A-Z_]+: /);
      expect(clock.monotonicMs() - startMs).toBeLessThan(40);
      world.network.delay = () => 1;
    }),
  );

  test('only the returned records count toward the response size, and a page ends at its size', () =>
    withRunner(async ({ fill, count, page }) => {
      await fill('Task', tasks);
      const sizes = [];
      const scope = { responseSize: { add: (bytes) => sizes.push(bytes) } };
      await count({ filter: eq('size', 2) }, { scope });
      const found = await page({ order: 'size' }, {}, { scope, pageBytes: 50 });
      expect([found.edges.length, found.hasNextPage, sizes.length]).toEqual([2, true, 2]);
    }));
});

describe('a long scan', () => {
  /** Returns a store whose `range` repeats one record of this size `count` times, and logs each call. */
  async function repeating({ store, put }, count, bytes) {
    await put('Task', 't', { title: 'a'.repeat(bytes) });
    const { edges, ...page } = await store.range(admin, { keyspace: 'Task' }, {});
    const calls = [];
    const range = async (
      _caller,
      { first, after = '0' },
      _options,
      { responseSize, bypassesCache },
    ) => {
      const end = Math.min(count, Number(after) + first);
      const keys = Array.from({ length: end - after }, (_, n) => String(Number(after) + n + 1));
      responseSize?.add(keys.length * bytes);
      calls.push({ first, bypassesCache });
      const found = keys.map((key) => ({ entry: { ...edges[0].entry, key }, cursor: key }));
      return { ...page, edges: found, hasNextPage: end < count };
    };
    return { calls, store: { ...store, range, count: async () => undefined } };
  }

  test('stops filling the read cache, and lets other requests run', () =>
    withRunner(async (world) => {
      const { calls, store } = await repeating(world, 8_000, 1);
      let pauses = 0;
      const clock = { monotonicMs: () => 5 * calls.length, sleep: async () => void (pauses += 1) };
      expect(await world.count({}, { store, clock })).toBe(8_000);
      expect(calls.filter(({ bypassesCache }) => !bypassesCache)).toHaveLength(6);
      expect(pauses).toBeGreaterThan(0);
    }));

  test('asks for fewer records if they are large', () =>
    withRunner(async (world) => {
      const { calls, store } = await repeating(world, 600, 200_000);
      const changes = { store, ...budgetOf(32_000_000) };
      expect(await world.count({ filter: f.isNull('rank') }, changes)).toBe(600);
      expect(calls.every(({ first }) => first < 100)).toBe(true);
    }));
});

/** Returns a budget of this size, and the dependency that charges a runner to it. */
function budgetOf(bytes) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes });
  return { budget, openWorkspace: () => budget.openWorkspace() };
}

describe("the gateway's memory budget", () => {
  // The titles take 1.2 MB, and one field may hold 600 KB.
  const tasks = numbered(300, (n) => ({ size: (n * 7) % 300, title: `${n}`.padEnd(4_000, 'a') }));
  const bySize = tasks.toSorted(([, a], [, b]) => a.size - b.size).map(([id]) => id);
  const small = () => ({ ...budgetOf(200_000), pageBytes: 50_000 });
  const groups = { aggregates: [], groupBy: [['title']], groupLists: [{ byKey: 'ASC', first: 1 }] };

  test('a sort keeps only the keys of the records that it skips', () =>
    withRunner(async ({ fill, page }) => {
      await fill('Task', tasks);
      for (const offset of [0, 100, 295]) {
        const changes = small();
        const found = await page({ order: 'size' }, { offset, first: 5 }, changes);
        expect(idsOf(found)).toEqual(bySize.slice(offset, offset + 5));
        expect(found.edges.every(({ entry }) => entry.live[0].value.length > 4_000)).toBe(true);
        expect(changes.budget.bytes).toBe(0);
      }
    }));

  test('a record that leaves its place before it is read again is not on the page', () =>
    withRunner(async ({ fill, page, store, put }) => {
      await fill(
        'Task',
        tasks.map(([id, task], n) => [id, { ...task, size: 300 - n }]),
      );
      const getMany = async (caller, request, ...rest) => {
        await put('Task', request.keys.at(-1), { size: 0 });
        return store.getMany(caller, request, ...rest);
      };
      const changes = { ...small(), store: { ...store, getMany } };
      const found = await page({ order: 'size' }, { offset: 200, first: 3 }, changes);
      expect(idsOf(found)).toEqual(['t00099', 't00098']);
      const next = await page({ order: 'size' }, { after: found.endCursor, first: 1 });
      expect(idsOf(next)).toEqual(['t00096']);
    }));

  test('a field that cannot fit gets LIMIT_EXCEEDED, and one that must wait for others OVERLOADED', () =>
    withRunner(async ({ fill, page, runner }) => {
      await fill('Task', tasks);
      const queries = [
        (changes) => page({ order: 'size title' }, { offset: 290 }, changes),
        (changes) => runner(changes).summaries([toQuery({})], groups, callOf(changes)),
      ];
      for (const query of queries) {
        const [tight, busy] = [small(), budgetOf(4_000_000)];
        expect(await failureOf(query(tight))).toMatch('would hold too much data (limit 600000');
        await query(busy);
        busy.budget.reserve().grow(3_450_000);
        await expect(query(busy)).rejects.toMatchObject({ code: 'OVERLOADED' });
        expect([tight.budget.bytes, busy.budget.bytes]).toEqual([0, 3_450_000]);
      }
    }));
});

describe('unusual records and indexes', () => {
  test('a record that moves during a scan is counted once', () =>
    withRunner(async ({ fill, count, put, store }) => {
      await fill(
        'Task',
        numbered(300, (rank) => ({ boardId: 'b', rank })),
      );
      const find = async (...args) => {
        const found = await store.find(...args);
        await put('Task', 't00000', { boardId: 'b', rank: 1_000 });
        return found;
      };
      expect(await count({ filter: eq('boardId', 'b') }, { store: { ...store, find } })).toBe(300);
    }));

  test('a record in conflict is matched and placed by the version that its client sees', () =>
    withRunner(
      async ({ put, walk, count }) => {
        for (const title of ['b', 'c', 'd']) await put('Task', title, { title });
        for (const title of ['a', 'e']) await put('Task', 'both', { title }, { overwrite: false });
        expect((await walk({ order: 'title' }, 1)).flat()).toEqual(['b', 'c', 'd', 'both']);
        expect(await count({ filter: eq('title', 'a') })).toBe(0);
      },
      { settings: '(conflicts: SIBLINGS)' },
    ));

  test('a record that does not fit its model keeps its place', () =>
    withRunner(
      async ({ fill, walk, count }) => {
        await fill(
          'Task',
          numbered(3, (n) => ({ boardId: 'b', rank: ['high', 2, 1][n] })),
        );
        for (const filter of [eq('boardId', 'b'), eq('level', 1)]) {
          expect((await walk({ filter, order: 'rank' }, 1)).flat()).toEqual([
            't00002',
            't00001',
            't00000',
          ]);
          expect(await count({ filter })).toBe(3);
        }
      },
      { validatesWrites: false },
    ));

  test('a case-insensitive index serves filters, orders and cursors', () =>
    withRunner(async ({ fill, runner }) => {
      const labels = ['b', 'É', 'A', 'e\u0301', 'B', 'a', 'Ba'];
      await fill(
        'Task',
        numbered(7, (n) => ({ label: labels[n] })),
      );
      const order = [{ path: ['label'], direction: 'ASC', ignoreCase: true }];
      const queries = runner();
      for (const [filter, expected] of [
        [f.gt('label', 'A'), '04613'],
        [f.lte('label', 'B'), '2504'],
        [f.startsWith('label', 'B'), '046'],
        [eq('label', 'é', 'É', 'a'), '2513'],
      ]) {
        const query = { model: 'Task', filter: { ...filter, ignoreCase: true }, order };
        let [found, page] = ['', undefined];
        do {
          [page] = await queries.pages(
            [query],
            { first: 1, after: page?.edges[0].cursor },
            callOf(),
          );
          found += idsOf(page)[0].at(-1);
        } while (page.hasNextPage);
        expect(found).toBe(expected);
      }
      expect(new Set(queries.plans.map(({ index }) => index))).toEqual(new Set(['byLabel']));
    }));

  test('a query does without an index that is building, missing, or slowed by overflow entries', () =>
    withRunner(async ({ fill, count, store }) => {
      await fill(
        'Task',
        numbered(9, (n) => ({ title: `${n % 3}` })),
      );
      const query = { filter: eq('title', '1') };
      const find = () => Promise.reject(new StoreError('INDEX_BUILDING', 'Building.'));
      const building = { store: { ...store, find, count: find } };
      expect(await count(query, building)).toBe(3);
      const failure = await failureOf(count(query, { ...building, maxScannedRecords: 5 }));
      expect(failure).toMatch(/operation\)\. Index "byTitle" of Task is not available now\.$/);
      const slow = () =>
        Promise.reject(new StoreError('READ_TIMEOUT', 'Slow.', { field: 'index' }));
      expect(await count(query, { store: { ...store, find: slow, count: slow } })).toBe(3);
      await store.dropIndex(admin, { keyspace: 'Task', index: 'byTitle' });
      expect(await count(query)).toBe(3);
    }));

  test('a cursor is bound to its model and order, and works for values of any length', () =>
    withRunner(async ({ fill, page, walk, put }) => {
      await fill(
        'Task',
        numbered(3, (n) => ({ title: 'a'.repeat(20_000) + (9 - n) })),
      );
      expect((await walk({ order: 'title' }, 1)).flat()).toEqual(['t00002', 't00001', 't00000']);
      const [after, byId] = await Promise.all(
        ['title', ''].map(async (order) => (await page({ order }, {})).edges[0].cursor),
      );
      expect(await failureOf(page({ order: '-title' }, { after }))).toMatch('not a cursor of Task');
      expect(await failureOf(page({ model: 'Board' }, { after: byId }))).toMatch(
        'not a cursor of Board',
      );
      await put('Task', 't00002', { title: 'b' });
      expect(await failureOf(page({ order: 'title' }, { after }))).toMatch('has changed');
    }));
});

describe('a USER', () => {
  test('has encrypted cursors, and a limit that hidden records do not count toward', () =>
    withRunner(async ({ fill, count, page }) => {
      await fill(
        'Task',
        numbered(200, (n) => ({ size: n % 10 === 0 ? 1 : 99 })),
      );
      const query = { filter: eq('size', 1, 99) };
      expect(await count(query, { caller, maxScannedRecords: 20 })).toBe(20);
      expect(await failureOf(count(query, { caller, maxScannedRecords: 19 }))).toMatch('limit 19');
      expect((await page(query, {}, { caller })).edges[0].cursor).toMatch(/^e\./);
    }));

  test('pages through any number of hidden records, but each request passes only so many', () =>
    withRunner(async ({ fill, count, walk, store }) => {
      await fill(
        'Task',
        numbered(8, (n) => ({ size: n === 0 || n === 7 ? 1 : 99 })),
      );
      // Each hidden record stands for a stretch at which the store ends a page.
      const range = async (as, args, ...rest) => {
        const unfiltered = { ...args, first: 1 };
        const found = await store.range(admin, unfiltered, ...rest);
        const [edge] = found.edges;
        if (!edge?.entry.live[0].value.includes('99')) return found;
        args.onScanned(10_000);
        return { ...found, edges: [], endCursor: edge.cursor };
      };
      const changes = { caller, maxScannedRecords: 100, store: { ...store, range } };
      const pages = await walk({}, 5, changes);
      expect([pages.flat(), pages.length > 2]).toEqual([['t00000', 't00007'], true]);
      expect(await failureOf(count({}, changes))).toMatch(/^LIMIT_EXCEEDED/);
    }));

  test('cannot filter through a model that its credential excludes', () =>
    withRunner(async ({ count }) => {
      const limited = { caller: { ...caller, keyspaces: ['Task'] } };
      const query = { filter: related('board', and()) };
      expect(await failureOf(count(query, limited))).toMatch(/^FORBIDDEN/);
    }));
});
