import { badInput } from '../../../../base/errors.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { noModels } from '../../../../data/models/empty-schema.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { CompiledSchema, Model } from '../../../../data/models/model.ts';
import type { Aggregate, Query } from '../../../../data/queries/query.ts';
import type { RangeResult, StoreResult } from '../../../../data/service/store.ts';
import type { FieldArguments } from '../../consistency-options.ts';
import { toFilter, toOrder, unknownMember } from '../../models/queries/arguments.ts';
import { groupFieldsOf, fieldsOf, isNumeric, isOrdered } from '../../models/queries/fields.ts';
import { createQueryRunner } from '../../../query-runner/runner.ts';
import { aggregateOperators, toGroupBy, toGroupList } from '../../models/queries/summaries.ts';
import { toSummaryView, type SummaryView } from '../../models/queries/summaries.ts';
import type { Checked } from './checks.ts';
import type { Target } from './scope.ts';
import type { shapes } from './shapes.ts';
import { memberName, withAliasModels } from '../../../../data/models/aliases.ts';
import { typeNameOf } from '../../../../data/models/names.ts';

type Request<M extends 'query' | 'summarize'> = Omit<
  Checked<(typeof shapes)[M]>,
  keyof FieldArguments
>;

export async function sendQuery(
  to: Target,
  request: Request<'query'>,
): Promise<RangeResult & { readonly model: Model }> {
  const { model: name, where, orderBy, offset, ...page } = request;
  const { model, query, runner } = await prepare(to, { name, where, orderBy });
  const bounds = offset === undefined ? page : { ...page, offset };
  return { ...only(await runner.pages([query], bounds, to.call)), model };
}

export async function sendSummary(
  to: Target,
  {
    model: name,
    where,
    aggregate,
    groupBy,
    orderBy,
    first,
  }: Partial<Request<'summarize'>> & { readonly model: string },
): Promise<SummaryView & StoreResult> {
  if (!groupBy && (orderBy ?? first) !== undefined)
    throw badInput('Arguments "orderBy" and "first" apply to groups. Add "groupBy".', 'groupBy');
  const { model, query, runner } = await prepare(to, { name, where });
  const request = {
    aggregates: aggregateOperators.flatMap((one) => toAggregates(model, one, aggregate?.[one])),
    groupBy: groupBy && toGroupBy(model, groupBy, 'groupBy'),
    groupLists: groupBy && [toGroupList({ orderBy, first })],
  };
  const summary = only(await runner.summaries([query], request, to.call));
  // The result has the names that the caller used, in the order of the request.
  const named = {
    aggregates: aggregateOperators.flatMap((operator) =>
      [...new Set(aggregate?.[operator])].map((field) => ({ operator, path: [field] })),
    ),
    groupBy:
      groupBy &&
      [...new Set(groupBy)].map((value) => [groupFieldsOf(model).get(value)?.name ?? value]),
  };
  const { groupLists, receipt, session } = summary;
  return { ...toSummaryView(named, summary, groupLists[0]), receipt, session };
}

async function prepare(
  to: Target,
  { name, where, orderBy }: { name: string; where: unknown; orderBy?: unknown },
) {
  const { model, models } = await findModel(to, name);
  const filter = toFilter(model, where, { models, principal: to.call.caller });
  const query: Query = { model: model.name, filter, order: toOrder(model, orderBy) };
  return { model, query, runner: createRunner(to, models) };
}

/** A schema's models by keyspace, and by each of their names. */
const indexModels = memoize((compiled: CompiledSchema) => {
  const models = new Map(compiled.models.map((one) => [one.name, one]));
  const named = withAliasModels(compiled.models).map((one) => [typeNameOf(one), one] as const);
  return { models, byName: new Map([...models, ...named]) };
});

/** Returns the tenant's model of this name, and all its models. Throws BAD_USER_INPUT or FORBIDDEN. */
export async function findModel({ services: { schemas }, call: { caller } }: Target, name: string) {
  const pushed = schemas.getFresh(caller.tenant) ?? (await schemas.find(caller.tenant));
  const { models, byName } = indexModels(pushed?.compiled ?? noModels);
  const model = byName.get(name);
  if (!model) {
    const message = `The schema has no model "${name.slice(0, 64)}". Push one that has it, or use range or find for a keyspace without a model.`;
    throw badInput(message, 'model');
  }
  authorizeKeyspace(caller, model.name);
  return { model, models };
}

/** Each call has its own budget of scanned records, as it has its own limit of bytes. */
export function createRunner(
  { services, call: { caller }, payer }: Target,
  models: ReadonlyMap<string, Model>,
) {
  const { store, clock, random, admission } = services;
  return createQueryRunner({
    store,
    caller,
    clock,
    random,
    models,
    timeouts: admission.timeouts,
    maxScannedRecords: admission.queryLimits.scannedRecords,
    pageBytes: admission.queryLimits.pageBytes,
    openWorkspace: (footprint) => admission.openWorkspace(payer, footprint),
    charge: (cost) => admission.chargeScan(payer, cost),
  });
}

function toAggregates(
  model: Model,
  operator: Aggregate['operator'],
  names: readonly string[] = [],
): Aggregate[] {
  const fits = operator === 'sum' || operator === 'avg' ? isNumeric : isOrdered;
  const fields = fieldsOf(model).filter(fits);
  return [...new Set(names)].map((name) => {
    const field = fields.find((one) => one.name === name);
    if (field) return { operator, path: [memberName(field)] };
    throw unknownMember(
      `aggregate.${operator}.${name}`,
      fields.map((one) => one.name),
    );
  });
}

function only<Result>([result]: readonly Result[]): Result {
  if (result === undefined) throw new Error('a query has no result');
  return result;
}
