import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { GatewayBudget } from '../../../../src/security/quotas/gateway-budget.ts';
import { createQueryRunner } from '../../../../src/api/query-runner/runner.ts';
import { createExecutableSchema } from '../../../../src/api/graphql/schema.ts';
import type { Model } from '../../../../src/data/models/model.ts';
import type { Filter, Scalar } from '../../../../src/data/queries/query.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { ConsistencyOptions, Store } from '../../../../src/data/service/store.ts';
import type { Condition, Count } from '../../checkers/indexes/counts.ts';
import { withOverrides } from '../../controls/stores.ts';
import { caller } from '../writer.ts';
import type { Space } from './client.ts';
import { domains, pick } from './data.ts';
import { Failure, faultCodes } from './driver.ts';
import type { Route, SimulatedDriver } from './simulated-driver.ts';
import { throughShorthands } from '../../../support/through-shorthands.ts';

/** Declares every index of the workload, so a query also meets one that is being built or was dropped. */
const sdl = `type Item @model
  @index(name: "byTeam", fields: ["team", "status", "rank"])
  @index(name: "byVotes", fields: ["votes", "owner"])
  @index(name: "byStatus", fields: ["status", "tags"]) {
  id: ID!  team: String  status: String  rank: Float  owner: String  votes: Int  tags: [String!]
}`;
let compiled: Model | undefined;

function modelFor(name: string): Model {
  compiled ??= compileSchema(sdl, createExecutableSchema()).compiled!.models[0]!;
  return { ...compiled, name, shape: { ...compiled.shape, name } };
}

function randomConditions(random: Random): readonly Condition[] {
  const members = ['team', 'status', 'owner', 'votes'].filter(() => random.next() < 0.3);
  return members.map((member) => {
    const isNegated = random.next() < 0.25;
    const values = domains[member]!.filter(() => random.next() < (isNegated ? 0.3 : 0.7));
    return { member, values, isNegated };
  });
}

function toFilter({ member, values, isNegated }: Condition): Filter {
  const filter: Filter = { kind: 'in', path: [member], values: values as Scalar[] };
  return isNegated ? { kind: 'not', filter } : filter;
}

/** A workload has few keys. With short pages, a query still takes several reads, and a fault can fall between them. */
function withShortPages(store: Store, first: number): Store {
  return withOverrides<Store>(store, {
    // With the shortest pages, a count reads its rows, as it does if a USER's rules need them.
    ...(first === 2 && { count: async () => undefined }),
    range: (who, args, options, scope) => store.range(who, { ...args, first }, options, scope),
    find: (who, args, options, scope) => store.find(who, { ...args, first }, options, scope),
    findEach(who, args, options, scope) {
      const queries = args.queries.map((query) => ({ ...query, first }));
      return store.findEach(who, { ...args, queries }, options, scope);
    },
  });
}

/** Counts or lists the matches of a filter, which is random by default. Returns undefined if that fails. */
export function randomCount(
  driver: SimulatedDriver,
  space: Space,
  random: Random,
  conditions = randomConditions(random),
): Promise<Count | undefined> {
  const [pageSize, lists] = [pick(random, [2, 3, 100]), random.next() < 0.3];
  return runCount(driver, space, random, { conditions, pageSize, lists });
}

/** Counts the matches of a filter, or lists them. Returns undefined if that fails. */
export async function runCount(
  driver: SimulatedDriver,
  { keyspace, indexes }: Space,
  random: Random,
  options: { conditions: readonly Condition[]; pageSize: number; lists?: boolean },
): Promise<Count | undefined> {
  const { conditions, pageSize, lists } = options;
  const filter: Filter = { kind: 'and', filters: conditions.map(toFilter) };
  const queries = [{ model: keyspace, filter, order: [] }];
  const run = async (store: Store, options: ConsistencyOptions, { gateway, scope }: Route) => {
    const { assembled } = gateway;
    const admin = { ...caller, role: 'ADMIN', credential: 'simulator' } as const;
    const call = { ...scope, caller: admin, options };
    const runner = createQueryRunner({
      store: throughShorthands(withShortPages(store, pageSize)),
      caller: admin,
      models: new Map([[keyspace, modelFor(keyspace)]]),
      clock: assembled.deps.clock,
      timeouts: assembled.timeouts,
      random,
      maxScannedRecords: 1_000,
      pageBytes: 1_000_000,
      openWorkspace: () => new GatewayBudget().openWorkspace(),
    });
    const [page] = lists ? await runner.pages(queries, { first: 100 }, call) : [];
    const [summary] = lists ? [] : await runner.summaries(queries, { aggregates: [] }, call);
    const read = indexes.filter(({ name }) => runner.plans.some(({ index }) => index === name));
    return {
      indexed: read.flatMap(({ fields }) => fields),
      count: summary?.count ?? page!.edges.length,
      keys: page?.edges.map(({ entry }) => entry.key),
      isShort: page?.hasNextPage,
    };
  };
  const start = driver.tick();
  const result = await driver.read({ keyspace, level: 'QUORUM' }, run);
  if (!(result instanceof Failure))
    return result.isShort ? undefined : { ...result, conditions, start, end: driver.tick() };
  if (!faultCodes.includes(result.code))
    driver.report(`${keyspace}: no fault explains a count's ${result.code}: ${result.message}`);
  return undefined;
}
