import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { stalenessLimitMs } from '../../metadata/keyspaces/default-bound.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { describeMinimum, levels, type LevelName } from '../../metadata/levels.ts';
import { checkInteger } from '../request/validation.ts';
import type { Call, ConsistencyOptions } from '../store.ts';

const field = 'maxStalenessMs';

/** The staleness bound that applies to a read, and the levels that it implies. */
export interface RequestedBound {
  readonly ms: number;
  /** The level that the read counts as. */
  readonly level: LevelName;
  /** The level of the read that fills the cache. The bound is relative to the writes that this level sees. */
  readonly fillLevel: LevelName;
}

export interface Bound {
  readonly ms: number;
  /** The plan of the fill level, with the request's own start and deadline. */
  readonly fillPlan: Plan;
  /** See `Reuse.maxAgeMs`. Undefined if the read accepts nothing stale. */
  readonly maxAgeMs: number | undefined;
  /**
   * True for a session level with a token. A token omits the versions that all replicas hold, so only a replica can
   * show that a result is recent enough for it.
   */
  readonly needsReplica: boolean;
}

/** Returns undefined if the read has no bound. Throws BAD_USER_INPUT and LEVEL_NOT_ALLOWED. */
export function requestedBound(
  keyspace: Keyspace,
  call: Pick<Call, 'options' | 'allowsDefaultBound'>,
  isLookup = false,
): RequestedBound | undefined {
  const { maxStalenessMs: ms, level: named, replicas } = call.options;
  if (ms === undefined)
    return call.allowsDefaultBound ? defaultBound(keyspace, call.options) : undefined;
  checkInteger(field, ms, { min: 0, max: stalenessLimitMs });
  if (replicas !== undefined)
    throw badInput(`Argument "${field}" needs a level, not a count. Remove "replicas".`, field);
  const level = named ?? impliedLevel(keyspace, ms);
  if (levels[level].route === 'consensus') {
    if (ms === 0) return undefined;
    if (named !== undefined)
      throw badInput(`A ${level} read cannot be stale. Remove "consistency" or "${field}".`, field);
  }
  if (!isLookup) checkMinimum(keyspace, ms);
  return { ms, level, fillLevel: fillLevelOf(keyspace, level) };
}

function defaultBound(
  keyspace: Keyspace,
  { level, replicas }: ConsistencyOptions,
): RequestedBound | undefined {
  const { defaultMaxStalenessMs: ms, defaultReadLevel } = keyspace;
  if (!ms || level !== undefined || replicas !== undefined) return undefined;
  return { ms, level: defaultReadLevel, fillLevel: fillLevelOf(keyspace, defaultReadLevel) };
}

/** A bound without a level counts as ONE, unless that would drop a promise or undo more than the default bound. */
function impliedLevel(keyspace: Keyspace, ms: number): LevelName {
  const { defaultReadLevel, minimumReadLevel, replication } = keyspace;
  // A result that may be stale is never linearizable.
  if (ms > 0 && levels[defaultReadLevel].route === 'consensus') return minimumReadLevel;
  const keepsDefault =
    minimumReadLevel !== 'ONE' ||
    levels[defaultReadLevel].floor !== 'none' ||
    (ms === 0 && replication !== 'LEADER');
  return keepsDefault ? defaultReadLevel : 'ONE';
}

/** A level that defines no quorum uses the one that the keyspace relies on to see its writes. */
function fillLevelOf({ defaultReadLevel, replication }: Keyspace, level: LevelName): LevelName {
  if (levels[level].strength >= levels.LOCAL_QUORUM.strength) return level;
  // A leader commits every write to a majority of all replicas, which a local quorum can miss.
  if (replication === 'LEADER') return 'QUORUM';
  if (defaultReadLevel === 'EACH_QUORUM' || defaultReadLevel === 'ALL') return defaultReadLevel;
  return defaultReadLevel === 'LOCAL_QUORUM' && level !== 'CAUSAL' ? defaultReadLevel : 'QUORUM';
}

/** A minimum that reads a quorum promises recent results, so only the keyspace's own default bound can relax it. */
function checkMinimum(keyspace: Keyspace, ms: number): void {
  const { name, minimumReadLevel: minimum, defaultMaxStalenessMs: limit = 0 } = keyspace;
  if (ms <= limit || !levels[minimum].writeBack) return;
  const allowed = Object.entries(levels).flatMap(([other, { strength }]) =>
    strength >= levels[minimum].strength ? [other] : [],
  );
  throw new StoreError(
    'LEVEL_NOT_ALLOWED',
    `Keyspace "${name}" requires reads at ${describeMinimum(minimum)}, so "${field}" cannot exceed its defaultMaxStalenessMs (${limit}); got ${ms}.`,
    { asked: `${field}: ${ms}`, allowed, limit },
  );
}

/** Returns a plan that meets both the request's own plan and the fill level. */
export function freshPlan(plan: Plan, { fillPlan }: Bound): Plan {
  if (!plan.writeBack) return fillPlan;
  return {
    ...plan,
    need: Math.max(plan.need, fillPlan.need),
    scope: plan.scope === 'each' ? plan.scope : (fillPlan.scope ?? plan.scope),
    staysLocal: plan.staysLocal && fillPlan.staysLocal,
  };
}

/** Marks a result that its quorum gave or confirmed after the request began. One from memory keeps its age. */
export function asFresh<T extends { readonly receipt: Receipt }>(result: T): T {
  const { receipt } = result;
  return receipt.answered === 0 ? result : { ...result, receipt: freshReceipt(receipt) };
}

/** Keys that shared a receipt still share one. */
const freshReceipt = memoize((receipt: Receipt): Receipt => ({ ...receipt, stalenessMs: 0 }));
