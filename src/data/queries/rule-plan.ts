/**
 * Narrows a USER's plan by the filter that the READ rules imply. The query keeps its own filter, and the store still
 * applies the rules to each row, so the scans only leave out records that the user could not have seen.
 */
import type { Model, ModelIndex } from '../models/model.ts';
import { conjunctsOf } from './conditions.ts';
import { combine, type ImpliedFilters } from './implied-filter.ts';
import {
  adviseIndex,
  orderings,
  planQuery,
  type Plan,
  type PlanOptions,
  type Scan,
} from './plan.ts';
import { everything, type Filter, type Query } from './query.ts';

export interface RulePlan {
  readonly plan: Plan;
  /** Set if the plan sorts where the query's own would not. Beyond this many records, use that one. */
  readonly maxSorted?: number;
}

interface OwnPlan {
  readonly query: Pick<Query, 'filter' | 'order'>;
  readonly plan: Plan;
  /** True if the query runs for each of many parents, which would multiply any additional scan. */
  readonly isRepeated?: boolean;
}

/** A claim can also select most of a model, as an organization does. */
const maxSorted = 500;
const maxScans = 100;
/** Each takes a planning. Leaving out a condition only widens the scans. */
const maxConditions = 6;

/** Returns undefined unless the rules give a better plan than the query's own. */
export function planWithRules(
  model: Model,
  own: OwnPlan,
  implied: ImpliedFilters,
  options: PlanOptions,
): RulePlan | undefined {
  const indexes = options.indexes ?? model.indexes;
  const isWholeModel = own.plan.narrowing === 0;
  const used = own.plan.scans.flatMap((scan) => fieldsUsedBy(scan, indexes));
  if (!isWholeModel && !own.plan.scans.every((scan) => fieldsUsedBy(scan, indexes).length > 0))
    return undefined;
  const wider = indexes.filter(({ fields }) => used.every((name) => fields.includes(name)));
  const useful = new Set(wider.flatMap(({ fields }) => fields));
  if (isWholeModel) for (const name of idFieldsOf(model)) useful.add(name);
  for (const name of used) useful.delete(name);
  const attempt = (filter: Filter, order: PlanOptions['order']): Plan | undefined => {
    const conditions = conjunctsOf(onFields(filter, useful)).slice(0, maxConditions);
    if (conditions.length === 0) return undefined;
    const planning = { ...options, ...(order && { order }), indexes: wider };
    const plan = planWith(model, own.query, conditions, planning);
    const isBetter =
      plan.narrowing > own.plan.narrowing &&
      plan.scans.length <= Math.max(own.plan.scans.length, own.isRepeated ? 1 : maxScans) &&
      (isExact(plan) || !isExact(own.plan)) &&
      plan.scans.every((scan) => used.every((name) => fieldsUsedBy(scan, indexes).includes(name)));
    return isBetter ? plan : undefined;
  };
  const narrowest = attempt(implied.filter, options.order);
  if (!narrowest) return undefined;
  if (narrowest.ordering >= own.plan.ordering) return { plan: narrowest };
  const ordered = attempt(implied.filter, 'required');
  if (ordered && ordered.ordering >= own.plan.ordering) return { plan: ordered };
  // Only a plan that is completely in order can take over from a sort that turns out too large.
  const maySort = isWholeModel && own.plan.ordering === orderings.complete;
  const sorted = maySort && attempt(implied.byClaims, options.order);
  return sorted ? { plan: sorted, maxSorted } : undefined;
}

/** Drops each condition that the plan does not need, because it would keep the scans from being exact. */
function planWith(
  model: Model,
  { filter, order }: OwnPlan['query'],
  conditions: readonly Filter[],
  options: PlanOptions,
): Plan {
  const planOf = (some: readonly Filter[]): Plan =>
    planQuery(model, { filter: { kind: 'and', filters: [filter, ...some] }, order }, options);
  let [kept, plan] = [conditions, planOf(conditions)];
  if (conjunctsOf(filter).length === 0)
    return { ...plan, scans: plan.scans.map((scan) => ({ ...scan, isExact: true })) };
  for (const condition of conditions) {
    if (isExact(plan) || kept.length === 1) break;
    const fewer = kept.filter((other) => other !== condition);
    const simpler = planOf(fewer);
    if (simpler.narrowing >= plan.narrowing && simpler.ordering >= plan.ordering)
      [kept, plan] = [fewer, simpler];
  }
  return plan;
}

const isExact = ({ scans }: Plan): boolean => scans.every((scan) => scan.isExact);

/** Returns the fields of an index that a scan fixes or bounds. */
function fieldsUsedBy({ source }: Scan, indexes: readonly ModelIndex[]): readonly string[] {
  if (source.kind !== 'index') return [];
  const { equal = [], from, to, prefix } = source.conditions;
  const count = equal.length + ((from ?? to ?? prefix) === undefined ? 0 : 1);
  return indexes.find(({ name }) => name === source.index)?.fields.slice(0, count) ?? [];
}

/** Widens an implied filter, which has no negations, to its conditions on these fields. */
function onFields(filter: Filter, names: ReadonlySet<string>): Filter {
  if (filter.kind !== 'and' && filter.kind !== 'or')
    return 'path' in filter && names.has(filter.path[0] ?? '') ? filter : everything;
  return combine(
    filter.kind,
    filter.filters.map((part) => onFields(part, names)),
  );
}

/** Like `adviseIndex`, but the index also has the fields that the rules compare with claims. */
export function adviseOwnerIndex(
  model: Model,
  { query, plan, order }: OwnPlan & Pick<PlanOptions, 'order'>,
  { byClaims }: ImpliedFilters,
): string | undefined {
  const filter: Filter = { kind: 'and', filters: [byClaims, query.filter] };
  const isUsed = (part: Filter): boolean =>
    !('path' in part) ||
    plan.scans.every((scan) => fieldsUsedBy(scan, model.indexes).includes(part.path[0] ?? ''));
  const isCovered = plan.ordering === orderings.complete && isExact(plan);
  if (isCovered && conjunctsOf(byClaims).every(isUsed)) return undefined;
  return adviseIndex(model, { filter, order: query.order }, order);
}

/** Returns the fields whose conditions narrow a scan of IDs. */
function idFieldsOf({ shape: { partitionBy = 'id', derivedFrom = [] } }: Model): readonly string[] {
  return ['id', partitionBy, ...derivedFrom];
}
