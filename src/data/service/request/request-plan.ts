import type { UnlistedQuorum } from '../../../replication/causality/cell.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { checkInteger } from './validation.ts';
import { requestedBound, type Bound } from '../cache/bound.ts';
import type { Reuse } from '../cache/cache-lookup.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import {
  describeMinimum,
  levels,
  type Level,
  type LevelName,
  type RequestPath,
} from '../../metadata/levels.ts';
import { copiesForEachRegion, isOverlapping, localQuorumSize } from './overlap.ts';
import { policies } from '../../metadata/policies.ts';
import type { FeedFlags, LookupFlags } from '../request-flags.ts';
import type {
  Call,
  ClientReceipt,
  ConsistencyOptions,
  OperationScope,
  ReadHorizon,
} from '../store.ts';

export type Side = 'read' | 'write';

/** The level and plan that a request runs with. */
export interface ResolvedLevel {
  readonly side: Side;
  readonly name: LevelName | undefined;
  /** An entry of `levels`, or `replicaCountLevel` if the request gave a number of replicas. */
  readonly level: Level;
  readonly plan: Plan;
  /** The gateway's region. */
  readonly region?: string | undefined;
  /** Set for a read with a staleness bound. */
  readonly bound?: Bound | undefined;
  /** Set for a read that may be validated. */
  readonly reuse?: Reuse | undefined;
  /** See `OperationScope.horizon`. */
  readonly horizon?: ReadHorizon | undefined;
  /** See `FeedFlags`. */
  readonly finishesIntents?: true;
  /** The quorum that holds the request's keys afterward, if its session token does not list them. */
  readonly unlistedQuorum?: UnlistedQuorum | undefined;
}

/** Added to the default timeout for each item of a batch write. */
const extraMsPerItem = 20;

/** The default and maximum of `timeoutMs`. */
export interface TimeoutRules {
  readonly requestMs: number;
  readonly requestMaxMs: number;
}

/** A request's start and deadline, in monotonic time. */
export type RequestTimes = Pick<Plan, 'startMs' | 'deadlineMs'>;

/** Waiting never shortens a timeout below this, so that a write does not start with too little time to finish. */
export const minRemainingMs = 250;

export function defaultTimeoutMs({ requestMs, requestMaxMs }: TimeoutRules, items: number): number {
  return Math.max(requestMs, Math.min(requestMs + items * extraMsPerItem, requestMaxMs));
}

/** Returns the part of a timeout that is left after the request's wait. */
export function timeLeftMs(timeoutMs: number, waitedMs = 0): number {
  return Math.max(timeoutMs - waitedMs, Math.min(timeoutMs, minRemainingMs));
}

export function abandonedError(): StoreError {
  return new StoreError('BAD_USER_INPUT', 'The client canceled the request.');
}

/**
 * Returns the times of a request that starts now. The default timeout grows with `items`. Throws BAD_USER_INPUT if
 * `timeoutMs` is out of range.
 */
export function requestTimes(
  { options: { timeoutMs }, waitedMs }: Pick<Call, 'options' | 'waitedMs'>,
  clock: Clock,
  rules: TimeoutRules,
  items = 0,
): RequestTimes {
  const startMs = clock.monotonicMs();
  const requestedMs = checkInteger('timeoutMs', timeoutMs, { min: 1, max: rules.requestMaxMs });
  const totalMs = requestedMs ?? defaultTimeoutMs(rules, items);
  return { startMs, deadlineMs: startMs + timeLeftMs(totalMs, waitedMs) };
}

/**
 * Resolves the requested level, or the keyspace's default, into a plan.
 *
 * Throws LEVEL_NOT_ALLOWED if the level is below the keyspace's minimum or unsupported on this path, and BAD_USER_INPUT
 * for invalid options.
 */
export function resolveLevel(
  keyspace: Keyspace,
  options: ConsistencyOptions,
  context: LevelContext,
): ResolvedLevel {
  const resolved = resolvePlan(keyspace, options, context);
  return context.region === undefined ? resolved : { ...resolved, region: context.region };
}

/** Like `resolveLevel`, for the reads that may use the cache. */
export function resolveBoundedLevel(
  keyspace: Keyspace,
  call: Omit<Call, 'caller'>,
  context: LevelContext & FeedFlags & LookupFlags,
): ResolvedLevel {
  const { options, horizon } = call;
  const { region, finishesIntents, isLookup } = context;
  const requested = requestedBound(keyspace, call, isLookup);
  const named = requested ? { ...options, level: requested.level } : options;
  const { side, name, level, plan } = resolvePlan(keyspace, named, context);
  const reuse = finishesIntents ? undefined : reuseOf(level, call);
  const resolved = { side, name, level, plan, region, horizon, reuse };
  if (!requested) return finishesIntents ? { ...resolved, finishesIntents } : resolved;
  const ms = call.refusesStale ? 0 : requested.ms;
  const bound = {
    ms: requested.ms,
    fillPlan: resolvePlan(keyspace, { level: requested.fillLevel }, context).plan,
    maxAgeMs: ms > 0 || isLookup ? ms : undefined,
    needsReplica: level.floor !== 'none' && options.session !== undefined,
  };
  return { ...resolved, bound };
}

function reuseOf({ route, floor }: Level, scope: OperationScope): Reuse | undefined {
  if (route === 'consensus' || scope.bypassesCache) return undefined;
  // A token omits the versions that all replicas hold, and they may have arrived after the query's first poll.
  return { validates: true, horizon: floor === 'none' ? scope.horizon : undefined };
}

interface LevelContext {
  readonly path: RequestPath;
  readonly times: RequestTimes;
  /** The gateway's region. */
  readonly region?: string | undefined;
}

function resolvePlan(
  keyspace: Keyspace,
  options: ConsistencyOptions,
  { path, times, region }: LevelContext,
): ResolvedLevel {
  const side = path === 'write' ? 'write' : 'read';
  if (options.level !== undefined && options.replicas !== undefined) {
    throw badInput('Pass either "consistency" or "replicas", not both.', 'replicas');
  }
  if (options.replicas !== undefined)
    return resolveReplicaCount(keyspace, options.replicas, { side, times });
  const name =
    options.level ?? (side === 'read' ? keyspace.defaultReadLevel : keyspace.defaultWriteLevel);
  const level: Level = levels[name];
  checkLevelSupported(keyspace, name, path);
  const minimum = minimumOf(keyspace, side);
  if (level.strength < levels[minimum].strength)
    throw levelTooWeakError(keyspace, side, { requested: name, minimum });
  const localNeed = level.scope === 'local' ? localQuorumSize(keyspace, region) : undefined;
  const need = localNeed ?? needOf(level, side, keyspace.replicationFactor);
  const { startMs, deadlineMs } = times;
  const plan = withScope({ startMs, deadlineMs, need, writeBack: level.writeBack }, level);
  return { side, name, level, plan };
}

function withScope(plan: Plan, { scope }: Level): Plan {
  if (!scope) return plan;
  return scope === 'local' ? { ...plan, scope, staysLocal: true } : { ...plan, scope };
}

/** Rejects a level whose guarantee cannot be met on this path or keyspace. */
function checkLevelSupported(keyspace: Keyspace, name: LevelName, path: RequestPath): void {
  const level: Level = levels[name];
  const unsupported = (reason: string, allowed: readonly string[]): StoreError =>
    new StoreError('LEVEL_NOT_ALLOWED', `Consistency ${name} is not supported here: ${reason}.`, {
      asked: name,
      allowed,
    });
  const reason = level.unsupportedOn?.[path];
  if (reason !== undefined)
    throw unsupported(
      reason,
      levelNamesWhere((other) => other.unsupportedOn?.[path] === undefined),
    );
  if (level.route === 'quorum' || policies[keyspace.conflicts].consensus) return;
  const message = `keyspace "${keyspace.name}" uses LAST_WRITE_WINS, where a later timestamp could silently overwrite a write that consensus confirmed`;
  throw unsupported(
    message,
    levelNamesWhere((other) => other.route === 'quorum'),
  );
}

export function levelNamesWhere(predicate: (level: Level) => boolean): string[] {
  return Object.entries(levels).flatMap(([name, level]) => (predicate(level) ? [name] : []));
}

/** Adds the level's name and the gateway's region to a receipt, and whether the request overlaps the other side. */
export function withLevel(
  keyspace: Keyspace,
  resolved: ResolvedLevel,
  receipt: Receipt,
): ClientReceipt {
  const { name, region } = resolved;
  const isCached = resolved.bound !== undefined && receipt.answered === 0;
  const overlapping = !isCached && isOverlapping(keyspace, resolved, receipt);
  return { ...receipt, level: name, region, overlapping };
}

/** The level of a request that gives `replicas`. It has no session guarantees, and the plan carries the count. */
const replicaCountLevel: Level = {
  route: 'quorum',
  readNeed: (n) => n,
  writeNeed: (n) => n,
  writeBack: true,
  floor: 'none',
  storesDependencies: false,
  strength: 0,
};

function resolveReplicaCount(
  keyspace: Keyspace,
  replicas: number,
  { side, times }: { side: Side; times: RequestTimes },
): ResolvedLevel {
  const n = keyspace.replicationFactor;
  if (!Number.isInteger(replicas) || replicas < 1 || replicas > n) {
    throw badInput(
      `Argument "replicas" must be from 1 to ${n}, the replication factor of keyspace "${keyspace.name}"; got ${replicas}.`,
      'replicas',
      { limit: n, value: replicas },
    );
  }
  const minimum = minimumOf(keyspace, side);
  const required: Level = levels[minimum];
  const needsNamedLevel = required.floor !== 'none' || required.route === 'consensus';
  const inEachRegion = required.scope === 'each' ? copiesForEachRegion(keyspace) : 0;
  if (needsNamedLevel || replicas < Math.max(needOf(required, side, n), inEachRegion))
    throw levelTooWeakError(keyspace, side, { requested: `replicas: ${replicas}`, minimum });
  return {
    side,
    name: undefined,
    level: replicaCountLevel,
    plan: { ...times, need: replicas, minNeed: replicas, writeBack: replicas > 1 },
  };
}

function minimumOf(keyspace: Keyspace, side: Side): LevelName {
  return side === 'read' ? keyspace.minimumReadLevel : keyspace.minimumWriteLevel;
}

function needOf(level: Level, side: Side, n: number): number {
  return side === 'read' ? level.readNeed(n) : level.writeNeed(n);
}

function levelTooWeakError(
  keyspace: Keyspace,
  side: Side,
  { requested, minimum }: { requested: string; minimum: LevelName },
): StoreError {
  const minStrength = levels[minimum].strength;
  const allowed = levelNamesWhere(({ strength }) => strength >= minStrength);
  return new StoreError(
    'LEVEL_NOT_ALLOWED',
    `Keyspace "${keyspace.name}" requires ${side}s at ${describeMinimum(minimum)}; got ${requested}.`,
    { asked: requested, allowed },
  );
}
