import type { Plan } from '../../../replication/coordinator/plan.ts';
import { hasBound } from '../../../replication/merging/edit.ts';
import { fixedFieldsOf } from '../../models/protected-fields.ts';
import { majority, overlappingCount } from '../../../replication/placement/quorum.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import { editsBoundedField } from '../records/protected-write.ts';
import { createsGenerated } from '../records/record-write.ts';
import { mayRaceWithCascade } from './cascade-writes.ts';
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
  /** It is an upsert that must know whether its record exists. */
  | 'upsert'
  /** It checks a record's context, or edits a record that is stored as a plain value. */
  | 'record'
  /** It creates a record with immutable fields whose ID is not `@generated`, or its author is a visitor. */
  | 'creation'
  /** It is a generic put, which must be compared with the stored record of a protected model. */
  | 'wholeRecord'
  /** It changes a counter or a set that has a bound, or has an increment with one. */
  | 'bound'
  /** It can change a reference with `onDelete`, or create a record under the ID of a deleted parent. */
  | 'cascade'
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
  | 'regions'
  /** Brings the ordinary writes that the session has seen to the majority that a round reads. */
  | 'session';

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
  | 'protection'
  | 'isUndecided'
  | 'followsSession'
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
  const readFirst = write.followsSession ? 'session' : undefined;
  return { via: 'consensus', raisedBy, readFirst, plan, after };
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

function reasonToRaise(write: RoutedWrite): RaiseReason | undefined {
  const { keyspace, record, guard } = write;
  if (record?.action === 'create' && !record.isKeyGenerated) return 'chosenId';
  // Without consensus, a guard only hides the record from a typed mutation's existence check.
  if (!policies[keyspace.conflicts].consensus) return undefined;
  const reason =
    reasonOfAction(write) ??
    reasonOfContent(write) ??
    (mayRaceWithCascade(write) ? 'cascade' : undefined);
  return reason ?? (guard && !triesFixedFields(write) ? 'rules' : undefined);
}

function reasonOfAction({ keyspace, record, hasContext }: RoutedWrite): RaiseReason | undefined {
  if (!record || record.action === 'create') return undefined;
  if (record.upsert) return record.upsert.renews ? undefined : 'upsert';
  const editsPlainValue = record.action === 'update' && !policies[keyspace.conflicts].merges;
  return hasContext || editsPlainValue ? 'record' : undefined;
}

function reasonOfContent(write: RoutedWrite): RaiseReason | undefined {
  const { protection, record, change } = write;
  const edits = change.merging?.edits ?? 'PUT';
  if (edits !== 'PUT' && edits.some(hasBound)) return 'bound';
  if (!protection) return undefined;
  const { shape, author } = protection;
  if (isProtectedPut(write)) return 'wholeRecord';
  if (record?.action === 'create') {
    // Visitors share an identity, and so could share an ID.
    const isVisitor = author.isUser && author.sub === undefined;
    return (shape.isGenerated ? isVisitor : fixedFieldsOf(shape).length > 0)
      ? 'creation'
      : undefined;
  }
  return edits !== 'PUT' && editsBoundedField(shape, edits) ? 'bound' : undefined;
}

/** Returns whether the write is a generic put to a protected model. */
export function isProtectedPut({ protection, record, change }: RoutedWrite): boolean {
  return protection !== undefined && !record && change.value !== null;
}

/**
 * Returns whether the guard may be checked on any version of the record, without consensus. A sloppy write is excluded,
 * because its fallback could mint long after the ID has been given to another record.
 */
export function triesFixedFields(write: RoutedWrite): boolean {
  const { keyspace, guard, record, plan, hasContext, isUndecided } = write;
  if (!guard || !keyspace.fixedFields || !policies[keyspace.conflicts].merges) return false;
  if (hasContext || isUndecided || plan.sloppy || record?.upsert) return false;
  return record?.action !== 'create' || createsGenerated(record);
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

/** Returns whether a region that is cut off may have to build an ordinary write on one of the consensus versions. */
export function marksChosenVersions({ model, conflicts, minimumWriteLevel }: Keyspace): boolean {
  const allowsOrdinary = levels[minimumWriteLevel].route !== 'consensus';
  return model !== undefined && policies[conflicts].merges && allowsOrdinary;
}

export function needsState(write: RoutedWrite): boolean {
  const { replacesCurrent, change, record } = write;
  return replacesCurrent || change.keepExpiry === true || (!record && triesFixedFields(write));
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

/** True for a write at QUORUM in one of two regions of equal size. */
function overlapsLocally({ key, plan, level }: RoutedWrite): boolean {
  const { targets, replicationFactor } = key;
  const isQuorum = plan.need === majority(replicationFactor) && plan.scope !== 'each';
  if (!isQuorum || level.floor !== 'none') return false;
  const local = targets.filter(({ isRemote, replica }) => !isRemote && replica.votes);
  return local.length >= overlappingCount(replicationFactor);
}
