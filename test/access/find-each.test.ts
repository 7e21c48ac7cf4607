import { expect, test } from '@jest/globals';
import { ada, admin, keysOf, withAccess } from './support.ts';

const rules = [
  { keys: '**', allow: ['READ'], when: "exists('members', value.board + '/' + auth.sub)" },
];
const boards = Array.from({ length: 20 }, (_, board) => `b${board}`);
const queriesOf = (names, paging) => names.map((name) => ({ equal: [`"${name}"`], ...paging }));

const withBoards = (conflicts, body) =>
  withAccess(
    async ({ world, here }) => {
      await here.index('byBoard', ['/board']);
      for (const board of boards) await here.join(`${board}/ada`);
      await here.fill(60, (task) => [`t${task}`, { board: boards[task % 20] }]);
      await here.put(admin, 'secret', { board: 'other' });
      await world.sleep(1_000);
      await body(here, (queries) => here.call('findEach')(ada, { index: 'byBoard', queries }));
    },
    { conflicts, rules },
  );

test.each(['MERGE', 'SIBLINGS'])(
  'in a %s keyspace, the pages that the rules allow are one call of the store',
  (conflicts) =>
    withBoards(conflicts, async (here, findEach) => {
      const { pages } = await findEach(queriesOf(boards, { first: 2 }));
      expect(pages.map((page) => [page.edges.length, page.hasNextPage])).toEqual(
        boards.map(() => [2, true]),
      );
      expect(here.scans).toHaveLength(1);
    }),
);

test.each([{ first: 0 }, { first: 2 }, { first: 3 }, { last: 2 }, { first: 1_000 }, {}])(
  'pages of %j equal those of find, with or without hidden keys',
  (paging) =>
    withBoards('SIBLINGS', async (here, findEach) => {
      const queries = [...queriesOf(['b0', 'other', 'b1', 'b0'], paging), paging];
      const shown = (page) => [
        keysOf(page),
        page.hasNextPage,
        page.hasPreviousPage,
        page.endCursor,
        page.receipt,
      ];
      const before = await findEach(queries);
      // These match an allowed query, but their other sibling hides them.
      for (const key of ['a', 'b', 'c', 'x', 'y', 'z'])
        for (const board of ['b0', 'other'])
          await here.put(admin, key, { board }, { level: 'ALL' });
      const after = await findEach(queries);
      expect(after.pages.map(shown)).toEqual(before.pages.map(shown));
      expect(after.session).toHaveLength(before.session.length);
      for (const [at, query] of queries.entries())
        expect(shown(after.pages[at])).toEqual(
          shown(await here.call('find')(ada, { index: 'byBoard', ...query })),
        );
    }),
);

test('pages that are too large together are read one by one, and their rows count once', () =>
  withAccess(
    async ({ world, here }) => {
      await here.index('byBoard', ['/board']);
      for (const board of boards) await here.join(`${board}/ada`);
      await here.fill(20, (task) => [`t${task}`, { board: boards[task], text: 'x'.repeat(500) }]);
      await world.sleep(1_000);
      let scanned = 0;
      const args = {
        index: 'byBoard',
        queries: queriesOf(boards),
        onScanned: (rows) => (scanned += rows),
      };
      const { pages } = await here.call('findEach')(ada, args);
      expect(pages.map(keysOf)).toEqual(boards.map((_, task) => [`t${task}`]));
      expect([scanned, here.scans.length]).toEqual([20, 20]);
    },
    { conflicts: 'MERGE', rules },
    {},
    { pageBytes: 4_000 },
  ));
