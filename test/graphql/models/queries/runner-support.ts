import { createQueryRunner } from '../../../../src/api/query-runner/runner.ts';
import { and, orderOf } from '../../../queries/filters.ts';
import { admin, withModels } from '../support.ts';
import { throughShorthands } from '../../../support/through-shorthands.ts';

export const sdl = (settings = '') => `
  type Board @model @allow(to: [READ], when: "value.name != 'hidden'") {
    id: ID!
    name: String! @unique
    tasks: TaskConnection! @hasMany(index: "byBoard")
  }
  type Task @model${settings}
    @index(name: "byBoard", fields: ["boardId", "rank"])
    @index(name: "byTag", fields: ["tags", "title"])
    @index(name: "byLabel", fields: ["label"])
    @index(name: "byTitle", fields: ["title"])
    @allow(to: [READ], when: "value.size != 99") {
    id: ID!
    title: String
    label: String @caseInsensitive
    rank: Int
    size: Int
    level: Int! @default(value: 1)
    tags: [String!]
    boardId: ID
    board: Board @belongsTo(field: "boardId")
  }`;

export const idsOf = ({ edges }) => edges.map(({ entry }) => entry.key);
export const numbered = (count, valueOf, prefix = 't') =>
  Array.from({ length: count }, (_, n) => [prefix + String(n).padStart(5, '0'), valueOf(n)]);

/** Returns the call of a query that runs with these changes. */
export const callOf = ({ caller = admin, options = {}, scope } = {}) => ({
  ...scope,
  caller,
  options,
});

/** Adds `fill`, `runner`, `page`, `walk` and `count`. Their last parameter changes the runner's dependencies. */
export function withRunner(body, { settings, schema = sdl(settings), ...options } = {}) {
  const run = (world) => {
    const { compiled, services, store } = world;
    // A poll that is slower than usual becomes an ordinary read, so random delays would make cache hits random.
    world.world.network.delay = () => 1;
    const runner = (changes) =>
      createQueryRunner({
        caller: admin,
        clock: services.clock,
        random: services.random,
        timeouts: services.admission.timeouts,
        models: new Map(compiled.models.map((model) => [model.name, model])),
        maxScannedRecords: 50_000,
        pageBytes: 4_194_304,
        openWorkspace: () => services.admission.budget.openWorkspace(),
        ...changes,
        store: throughShorthands(changes?.store ?? store),
      });
    const page = async (query, args, changes) =>
      (await runner(changes).pages([toQuery(query)], args, callOf(changes)))[0];
    return body({
      ...world,
      runner,
      page,
      async fill(keyspace, records) {
        const items = records.map(([key, value]) => ({ key, value: JSON.stringify(value) }));
        while (items.length > 0) {
          const batch = { keyspace, items: items.splice(0, 500) };
          const { results } = await store.putMany(admin, batch, {});
          expect(results.filter(({ error }) => error)).toEqual([]);
        }
      },
      /** Returns the IDs of each page, in the query's order. A negative size pages backward. */
      async walk(query, size, changes) {
        const pages = [];
        for (let cursor, more = true; more;) {
          const args = size > 0 ? { first: size, after: cursor } : { last: -size, before: cursor };
          const found = await page(query, args, changes);
          pages.push(idsOf(found));
          more = size > 0 ? found.hasNextPage : found.hasPreviousPage;
          cursor =
            found.endCursor ?? found.startCursor ?? found.edges.at(size > 0 ? -1 : 0)?.cursor;
        }
        return size > 0 ? pages : pages.reverse();
      },
      async count(query, changes) {
        const [queries, request] = [[toQuery(query)], { aggregates: [] }];
        return (await runner(changes).summaries(queries, request, callOf(changes)))[0].count;
      },
    });
  };
  return withModels(schema, run, options);
}

export const toQuery = ({ model = 'Task', filter = and(), order }) => ({
  model,
  filter,
  order: orderOf(order),
});
