import type { ExecutionResult } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { FilterSource } from '../../../../data/feed/filter-contract.ts';
import type { Model } from '../../../../data/models/model.ts';
import { adviseIndex } from '../../../../data/queries/plan.ts';
import type { Filter } from '../../../../data/queries/query.ts';
import type { PlanReport } from '../../../query-runner/plan-reports.ts';
import { hasRole, tenantNameOf } from '../../../../security/tenancy/principal.ts';
import { withExtension } from '../../execution/plain-result.ts';
import type { RequestContext } from '../../request-context.ts';
import { plansOf } from './operation-runner.ts';

/** By `outgoing`, which the copies of a context share. */
const livePlans = new WeakMap<object, readonly PlanReport[]>();

/** Records the source of a filtered subscription. A full scan then means that it checks every write to the model. */
export function reportLivePlan(
  context: RequestContext,
  model: Model,
  filter: Filter,
  sources: readonly FilterSource[],
): void {
  const isFullScan = sources.length === 1 && !sources[0]?.isExact;
  const advised = isFullScan ? adviseIndex(model, { filter, order: [] }, 'ignored') : undefined;
  // A subscription cannot follow an index of words.
  const advice = advised?.startsWith('@index') ? advised : undefined;
  const index = sources[0]?.part.index ?? undefined;
  const report = { model: model.name, index, isFullScan, examined: 0, advice };
  livePlans.set(context.outgoing, [{ ...report, replicas: new Set() }]);
}

/** Adds `extensions.plan` if an ADMIN asked for it. Other roles must not learn how many records their rules hide. */
export function withPlan(result: ExecutionResult, context: RequestContext): ExecutionResult {
  if (!context.preferences.showsPlan) return result;
  const { role } = context.principal;
  if (!hasRole(role, 'ADMIN'))
    return withExtension(
      result,
      'planError',
      `The plan requires the ADMIN role; this credential has ${role}.`,
    );
  const plan = (livePlans.get(context.outgoing) ?? plansOf(context)).map(
    ({ model, index = null, isFullScan, examined, replicas, advice }) => ({
      model,
      index,
      isFullScan,
      examined,
      replicas: replicas.size,
      advice: advice ?? null,
    }),
  );
  return withExtension(result, 'plan', plan);
}

const maxWarnedShapes = 1_000;

/** Returns a function that logs each shape of query or subscription that scans a whole model, once. */
export function createScanWarner(): (context: RequestContext) => void {
  const warned = new LRUCache<string, true>({ max: maxWarnedShapes });
  return (context) => {
    const live = livePlans.get(context.outgoing);
    for (const { model, isFullScan, advice } of live ?? plansOf(context)) {
      const tenant = tenantNameOf(context.principal.tenant);
      const shape = `${tenant} ${model} ${advice} ${!live}`;
      if (!isFullScan || warned.has(shape)) continue;
      warned.set(shape, true);
      const remedy = advice ? `Add ${advice} to ${model}.` : 'No index would help.';
      const message = live
        ? `A subscription checks every write to ${model} against its filter, so each subscriber makes writes cost more. ${remedy}`
        : `A query scans all ${model} records, so it slows down as they grow. ${remedy}`;
      context.log.warn({ tenant, model }, message);
    }
  };
}
