import type { Model, ModelIndex } from '../../data/models/model.ts';
import { conjunctsOf } from '../../data/queries/conditions.ts';
import {
  adviseIndex,
  orderings,
  planQuery,
  scansWords,
  type Plan,
} from '../../data/queries/plan.ts';
import type { IndexName } from './stops.ts';
import type { Planned } from './task.ts';
import { adviseOwnerIndex, planWithRules } from '../../data/queries/rule-plan.ts';

export interface PlanReport {
  readonly model: string;
  /** Undefined if the query read keys. A union of several indexes lists them, separated by commas. */
  readonly index: string | undefined;
  /** True if the query may have to read the whole model. A page that needs no filter and is read in order does not. */
  readonly isFullScan: boolean;
  examined: number;
  /** The IDs of the replicas that the query asked. */
  readonly replicas: Set<string>;
  /** The `@index` directive that would help. */
  readonly advice?: string | undefined;
}

/** The reports of one field. Queries that differ only in their parent share one, and so do repeated attempts. */
export class PlanReports {
  readonly #byPlan = new Map<string, PlanReport>();
  readonly #all: PlanReport[];

  /** New reports are added to `all`. */
  constructor(all: PlanReport[]) {
    this.#all = all;
  }

  of(model: Model, { query, plan, order, implied }: Planned): PlanReport {
    const index = indexesIn(plan).join(', ') || undefined;
    const isExact = plan.scans.every((one) => one.isExact);
    const endsEarly = isExact && order !== 'ignored' && plan.ordering !== orderings.none;
    const isFullScan = plan.narrowing === 0 && !endsEarly;
    const id = `${model.name} ${index} ${isFullScan}`;
    const known = this.#byPlan.get(id);
    if (known) return known;
    const isCovered = isExact && plan.ordering === orderings.complete;
    const advice = implied
      ? adviseOwnerIndex(model, { query, plan, order }, implied)
      : !isCovered && adviseIndex(model, query, order);
    const report = {
      model: model.name,
      index,
      isFullScan,
      examined: 0,
      replicas: new Set<string>(),
      ...(advice && { advice }),
    };
    this.#byPlan.set(id, report);
    this.#all.push(report);
    return report;
  }
}

export function indexesIn({ scans }: Plan): readonly string[] {
  const names = new Set<string>();
  for (const { source } of scans) if (source.kind === 'index') names.add(source.index);
  return [...names];
}

/**
 * Returns an index without which a plan might examine fewer records. The planner has no statistics, so it may have
 * chosen the less selective of two, and the branches of an `or` may each list the same records.
 */
export function avoidableIndex(
  model: Model,
  { query, plan, order }: Planned,
  all: readonly ModelIndex[],
): string | undefined {
  const [used] = indexesIn(plan);
  const other = planQuery(model, query, {
    order,
    indexes: all.filter(({ name }) => name !== used),
  });
  const mayOverlap =
    plan.scans.length > 1 && conjunctsOf(query.filter).some(({ kind }) => kind === 'or');
  const mayBeNarrower = other.narrowing > 0 && plan.scans.some(({ isExact }) => !isExact);
  return mayOverlap || mayBeNarrower || other.ordering > plan.ordering ? used : undefined;
}

/** Returns the indexes that keep the rules from choosing another, or undefined if they would choose none anyway. */
export function ownerlessIndexes(
  model: Model,
  [first, second]: readonly Planned[],
  all: readonly ModelIndex[],
): readonly IndexName[] | undefined {
  // The ordinary plan of a search runs beside those of its words.
  if (!first?.implied || scansWords(first.plan)) return undefined;
  const { query, order, implied } = first;
  const avoided: string[] = [];
  let found: readonly IndexName[] | undefined;
  for (let { plan } = first; indexesIn(plan).length > 0;) {
    avoided.push(...indexesIn(plan));
    const options = { order, indexes: all.filter(({ name }) => !avoided.includes(name)) };
    plan = planQuery(model, query, options);
    const own = { query, plan, isRepeated: second !== undefined };
    const ruled = planWithRules(model, own, implied, options);
    if (!ruled) continue;
    found = avoided.map((index) => ({ model: model.name, index }));
    // Otherwise an index in the query's order would soon take over again.
    if (ruled.maxSorted === undefined) break;
  }
  return found;
}
