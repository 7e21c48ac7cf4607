import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import type { Model } from '../../../../data/models/model.ts';
import type { RequestContext } from '../../request-context.ts';
import { recordDigest } from '../../../query-runner/record-digest.ts';
import { createQueryRunner, type QueryRunner } from '../../../query-runner/runner.ts';

/** Creates a runner with its own budget. Use one for each operation, or for each event of a subscription. */
export function queryRunnerFor(
  context: Pick<
    RequestContext,
    'store' | 'principal' | 'clock' | 'random' | 'admission' | 'metrics'
  >,
  models: ReadonlyMap<string, Model>,
  { minScannedRecords = 0, hasDigests = false } = {},
): QueryRunner {
  const { store, principal: caller, clock, random, admission, metrics } = context;
  const { timeouts, queryLimits } = admission;
  return createQueryRunner({
    store,
    caller,
    clock,
    random,
    metrics,
    timeouts,
    models,
    maxScannedRecords: Math.max(minScannedRecords, queryLimits.scannedRecords),
    digestOf: hasDigests ? recordDigest : undefined,
    pageBytes: queryLimits.pageBytes,
    openWorkspace: (footprint) => admission.openWorkspace(caller, footprint),
    charge(cost) {
      admission.chargeScan(caller, cost);
    },
  });
}

/** By `outgoing`, which the copies of a context share, or by `variableValues`, which is new for each event. */
const runners = new WeakMap<object, QueryRunner>();

/** Returns the runner of a query or mutation, or of one event of a subscription. */
export function runnerOf(
  context: RequestContext,
  { operation, variableValues }: GraphQLResolveInfo,
  models: ReadonlyMap<string, Model>,
): QueryRunner {
  const isEvent = operation.operation === OperationTypeNode.SUBSCRIPTION;
  const key = isEvent ? variableValues : context.outgoing;
  const { principal, preferences } = context;
  const hasDigests = !isEvent && principal.role === 'USER' && preferences.quorate?.records === true;
  const runner = runners.get(key) ?? queryRunnerFor(context, models, { hasDigests });
  runners.set(key, runner);
  return runner;
}

/** The operation's cost bounds its plain pages, so a low `scannedRecords` must not shorten them. */
const minPlainRecords = 100_000;
const plainRunners = new WeakMap<object, QueryRunner>();

/** Returns an operation's runner for lists without a filter, which do not count toward the limit of its other queries. */
export function plainRunnerOf(
  context: RequestContext,
  models: ReadonlyMap<string, Model>,
): QueryRunner {
  const runner =
    plainRunners.get(context.outgoing) ??
    queryRunnerFor(context, models, { minScannedRecords: minPlainRecords });
  plainRunners.set(context.outgoing, runner);
  return runner;
}

/** Returns the plans that a query or mutation has run. */
export function plansOf({ outgoing }: RequestContext): QueryRunner['plans'] {
  return runners.get(outgoing)?.plans ?? [];
}
