import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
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

export async function sendQuery(to: Target, request: Request<'query'>): Promise<RangeResult> {
  const { model: name, where, orderBy, offset, ...page } = request;
  const { query, runner } = await prepare(to, { name, where, orderBy });
  const bounds = offset === undefined ? page : { ...page, offset };
  return only(await runner.pages([query], bounds, to.call));
}

export async function sendSummary(
  to: Target,
  { model: name, where, aggregate, groupBy, orderBy, first }: Request<'summarize'>,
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

/** Each call has its own budget of scanned records, as it has its own limit of bytes. */
async function prepare(
  { services, call: { caller }, payer }: Target,
  { name, where, orderBy }: { name: string; where: unknown; orderBy?: unknown },
) {
  const { schemas, store, clock, random, admission } = services;
  const pushed = schemas.getFresh(caller.tenant) ?? (await schemas.find(caller.tenant));
  const models = new Map(pushed?.compiled.models.map((one) => [one.name, one]));
  const model =
    withAliasModels([...models.values()]).find((one) => typeNameOf(one) === name) ??
    models.get(name);
  if (!model) {
    const message = `The schema has no model "${name.slice(0, 64)}". Push one that has it, or use range or find for a keyspace without a model.`;
    throw badInput(message, 'model');
  }
  const filter = toFilter(model, where, { models, principal: caller });
  const query: Query = { model: model.name, filter, order: toOrder(model, orderBy) };
  const runner = createQueryRunner({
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
  return { model, query, runner };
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
