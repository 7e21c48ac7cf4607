import type { ExecutionResult } from 'graphql';
import { LRUCache } from 'lru-cache';
import { hasRole, tenantNameOf } from '../../../../security/tenancy/principal.ts';
import { withExtension } from '../../execution/plain-result.ts';
import type { RequestContext } from '../../request-context.ts';
import { plansOf } from './operation-runner.ts';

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
  const plan = plansOf(context).map(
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

/** Returns a function that logs each shape of query that scans a whole model, once. */
export function createScanWarner(): (context: RequestContext) => void {
  const warned = new LRUCache<string, true>({ max: maxWarnedShapes });
  return (context) => {
    for (const { model, isFullScan, advice } of plansOf(context)) {
      const tenant = tenantNameOf(context.principal.tenant);
      const shape = `${tenant} ${model} ${advice}`;
      if (!isFullScan || warned.has(shape)) continue;
      warned.set(shape, true);
      const remedy = advice ? `Add ${advice} to ${model}.` : 'No index would help.';
      const message = `A query scans all ${model} records, so it slows down as they grow. ${remedy}`;
      context.log.warn({ tenant, model }, message);
    }
  };
}
