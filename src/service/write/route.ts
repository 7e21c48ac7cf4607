import type { Plan } from '../../coordinator/plan.ts';
import { majority } from '../../placement/quorum.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { policies } from '../policies.ts';
import type { PreparedWrite } from './prepared-write.ts';
import { globalMajority, hasLocalMajority, isLocal, nearestMajority } from './write-quorums.ts';

/** How a write runs. `routeOf` is the only place that decides this. */
export interface Route {
  /** `quorum` mints a dot and forwards it, `lww` sends a stamped upsert, and `consensus` runs CASPaxos rounds. */
  readonly via: 'quorum' | 'lww' | 'consensus';
  /** Set if the write needs a majority across all regions although its level does not. */
  readonly raisedBy: RaiseReason | undefined;
  readonly readFirst: FirstRead | undefined;
  /** The replicas that must hold the write. A round waits only for its count; `regions` below adds its scope. */
  readonly plan: Plan;
  /** The steps between storing the write and acknowledging it. */
  readonly after: readonly ('regions' | 'indexes')[];
}

export type RaiseReason =
  /** It creates a record under an ID that another writer could choose too. */
  | 'chosenId'
  /** It checks a record's context, or edits a record that is stored as a plain value. */
  | 'record'
  /** The access rules check it against the stored value. */
  | 'rules';

/** The read that precedes a write. See docs/internals/unknown-outcomes.md for those that look for an earlier attempt. */
export type FirstRead =
  /** Reads the state that the write builds on, at the write's level. */
  | 'level'
  /** Looks for an earlier attempt on a majority across all regions. */
  | 'majority'
  /** Looks for an earlier attempt on a majority of the gateway's region. */
  | 'local'
  /** Like `local`, for a write that then goes to other regions. It falls back to `majority` if the region fails. */
  | 'localFirst'
  /** Reads as many local replicas as overlap with every global majority. */
  | 'overlap'
  /** Brings the ordinary writes of the level's regions to the majority that a round reads. */
  | 'regions';

type RoutedWrite = Pick<
  PreparedWrite,
  | 'keyspace'
  | 'key'
  | 'level'
  | 'plan'
  | 'change'
  | 'retryable'
  | 'hasContext'
  | 'replacesCurrent'
  | 'guard'
  | 'record'
>;

export function routeOf(write: RoutedWrite): Route {
  const { keyspace, key, level } = write;
  const { consensus, merges } = policies[keyspace.conflicts];
  const isLinearizable = level.route === 'consensus';
  const raisedBy = isLinearizable ? undefined : reasonToRaise(write);
  if (!isLinearizable && !(raisedBy && consensus)) return ordinaryRouteOf(write);
  const plan = raisedBy ? raisedPlanOf(write) : write.plan;
  const indexes = merges ? (['indexes'] as const) : [];
  // A round waits for any majority, which may not overlap with a region's.
  if (plan.scope)
    return {
      via: 'consensus',
      raisedBy,
      readFirst: 'regions',
      plan,
      after: ['regions', ...indexes],
    };
  const reachesRegions = key.regions !== undefined && hasRegionalMinimum(keyspace);
  const after = reachesRegions ? (['regions', ...indexes] as const) : indexes;
  return { via: 'consensus', raisedBy, readFirst: undefined, plan, after };
}

/** The route without consensus. A raised write takes it too if its round finds that it must become a sibling. */
export function ordinaryRouteOf(write: RoutedWrite): Route {
  const { keyspace, key, plan, retryable } = write;
  const { mintsDots, merges } = policies[keyspace.conflicts];
  const raisedBy = reasonToRaise(write);
  // Two creations with one ID must overlap at every level. So must two attempts with one idempotency key, but at a
  // local level only within their region.
  const majorityFor = raisedBy === 'chosenId' ? globalMajority : retryable && nearestMajority;
  return {
    via: mintsDots ? 'quorum' : 'lww',
    raisedBy,
    readFirst: (key.regions && !raisedBy ? nearbyReadOf(write) : undefined) ?? firstReadOf(write),
    plan: majorityFor ? { ...majorityFor(key, plan), writeBack: plan.writeBack } : plan,
    after: merges ? ['indexes'] : [],
  };
}

function reasonToRaise({ keyspace, record, guard, hasContext }: RoutedWrite) {
  if (record?.action === 'create' && !record.isKeyGenerated) return 'chosenId';
  const { consensus, merges } = policies[keyspace.conflicts];
  // Without consensus, a guard only hides the record from a typed mutation's existence check.
  if (!consensus) return undefined;
  const isChange = record !== undefined && record.action !== 'create';
  if (isChange && (hasContext || (record.action === 'update' && !merges))) return 'record';
  return guard ? 'rules' : undefined;
}

/** The plan is rebuilt without `sloppy`, because a later round would not see a hint. */
function raisedPlanOf({ keyspace, key, plan }: RoutedWrite): Plan {
  const { startMs, deadlineMs, scope } = plan;
  const need = Math.max(plan.need, majority(keyspace.replicationFactor));
  const raised = { startMs, deadlineMs, need, writeBack: true };
  return scope && key.regions ? { ...raised, scope } : raised;
}

/** Reports whether every write that the keyspace accepts reaches a majority in each region. */
export function hasRegionalMinimum({ minimumWriteLevel }: Keyspace): boolean {
  return minimumWriteLevel === 'EACH_QUORUM' || minimumWriteLevel === 'ALL';
}

export function needsState({ replacesCurrent, change }: RoutedWrite): boolean {
  return replacesCurrent || change.keepExpiry === true;
}

function firstReadOf(write: RoutedWrite): FirstRead | undefined {
  if (write.retryable) return 'majority';
  return needsState(write) ? 'level' : undefined;
}

/** Returns a read that the gateway's region can serve alone, if there is one. */
function nearbyReadOf(write: RoutedWrite): FirstRead | undefined {
  const { key, plan, retryable } = write;
  if (!retryable && !needsState(write)) return undefined;
  if (isLocal(key, nearestMajority(key, plan))) return retryable && 'local';
  if (overlapsLocally(write)) return 'overlap';
  // A second LWW attempt gets a later stamp, so it must not miss a first one that a global majority acknowledged.
  const canMissAttempt = !key.convergence.isLww || plan.scope === 'each';
  return !needsState(write) && canMissAttempt && hasLocalMajority(key) ? 'localFirst' : undefined;
}

/** Returns the number of replicas that overlaps with every majority. */
export function overlappingCount(replicationFactor: number): number {
  return replicationFactor - majority(replicationFactor) + 1;
}

/** True for a write at QUORUM in one of two regions of equal size. */
function overlapsLocally({ key, plan, level }: RoutedWrite): boolean {
  const { targets, replicationFactor } = key;
  const isQuorum = plan.need === majority(replicationFactor) && plan.scope !== 'each';
  if (!isQuorum || level.floor !== 'none') return false;
  const local = targets.filter(({ isRemote, replica }) => !isRemote && replica.votes);
  return local.length >= overlappingCount(replicationFactor);
}
