import { latestUs, type Sibling } from '../../../replication/causality/cell.ts';
import { reachesMajority, type Plan } from '../../../replication/coordinator/plan.ts';
import { StoreError, withoutStack } from '../../../base/errors.ts';
import { fullMessageOf } from '../../models/validation/field-errors.ts';
import type { HybridClock } from '../../../base/runtime/hybrid-clock.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { RequestPath } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import type { ResolvedLevel } from './request-plan.ts';
import { isUntracked, type SessionQuorums } from '../sessions/session-quorums.ts';
import {
  minWriteReserve,
  noReserve,
  reserveFor,
  inheritFromSiblings,
  type TokenSpace,
} from '../sessions/session-size.ts';
import {
  inheritDependencies,
  markPartial,
  quorumOf,
  withStamp,
  type Session,
} from '../sessions/session.ts';
import type { KeyReadFlags, WriteFlags } from '../request-flags.ts';
import type { Call, Entry, BatchItemResult } from '../store.ts';

/** The state of a request once its keyspace, level and session are resolved. */
export interface RequestScope extends Pick<
  Call,
  'caller' | 'checkReferences' | 'onWriteId' | 'unusedKeys'
> {
  readonly keyspace: Keyspace;
  readonly resolved: ResolvedLevel;
  readonly session: Session;
  /** Whether the session token can list the request's keys individually. */
  readonly isListed: boolean;
  /** True if the keys are unlisted and the token relies on a quorum of primaries (not hints) holding them. */
  readonly isUnlistedOnQuorum: boolean;
}

export interface TrackedRequest extends WriteFlags, Omit<KeyReadFlags, 'omitValues'> {
  readonly path: RequestPath;
  readonly keys: readonly string[];
  readonly session: Session;
  readonly carriesSession: boolean;
  /** True if the token has no room for the keys, however few they are. */
  readonly isTokenFull?: boolean;
}

export type SessionTracking = Pick<RequestScope, 'resolved' | 'isListed' | 'isUnlistedOnQuorum'> & {
  readonly reserve: TokenSpace;
};

/**
 * Decides how a request's keys are tracked in its session, and how much token space to reserve.
 *
 * If the keys are too many to list, a request that uses a session is raised to a quorum, and its token becomes partial.
 * A read at ONE, or a write at ONE that neither has nor starts a session, makes no promise to later requests and is not tracked.
 */
export function planSessionTracking(
  quorums: SessionQuorums,
  { keyspace, resolved }: Pick<RequestScope, 'keyspace' | 'resolved'>,
  request: TrackedRequest,
): SessionTracking {
  const { path, keys } = request;
  if (request.prefersUnlisted && isCoveredUnlisted(quorums, { keyspace, resolved }, request)) {
    const unlisted = { ...resolved, unlistedQuorum: true } as const;
    return { resolved: unlisted, isListed: false, isUnlistedOnQuorum: true, reserve: noReserve };
  }
  const needed = keys.length === 0 ? noReserve : reserveFor(keyspace, keys);
  const isListed = needed !== undefined && !request.isTokenFull;
  // A read can shrink its token afterward. A write reserves space first, because it must not fail once applied.
  const reserve = path === 'write' ? (isListed ? needed : minWriteReserve) : noReserve;
  if (isListed && path !== 'range' && !request.isUnlisted)
    return { resolved, isListed, isUnlistedOnQuorum: false, reserve };
  const plan = unlistedPlan(quorums, { keyspace, resolved, isListed }, request);
  const unlistedQuorum = quorums.reachedBy(keyspace, plan, request.session);
  return {
    resolved: { ...resolved, plan, unlistedQuorum },
    isListed,
    isUnlistedOnQuorum: !isListed && unlistedQuorum !== undefined,
    reserve,
  };
}

/** Reports whether a read leaves its keys on a majority of all replicas, which the session already relies on. */
function isCoveredUnlisted(
  quorums: SessionQuorums,
  { keyspace, resolved }: Pick<RequestScope, 'keyspace' | 'resolved'>,
  { path, keys, session }: TrackedRequest,
): boolean {
  const { level, plan, bound } = resolved;
  if (path !== 'read' || keys.length === 0 || quorumOf(session) !== true) return false;
  const isPlain = level.route === 'quorum' && level.floor === 'none' && !bound;
  return isPlain && plan.writeBack && quorums.includes(keyspace, plan, true);
}

function unlistedPlan(
  quorums: SessionQuorums,
  { keyspace, resolved, isListed }: Pick<RequestScope, 'keyspace' | 'resolved' | 'isListed'>,
  { path, session, carriesSession, startsSession = false }: TrackedRequest,
): Plan {
  const { level, plan } = resolved;
  const isSessionLevel = level.floor !== 'none';
  if (isSessionLevel && path !== 'write') return quorums.forUnlistedRead(keyspace, plan, session);
  if (level.route === 'consensus') return plan;
  const isRecorded =
    path === 'write'
      ? carriesSession || startsSession
      : carriesSession && !isUntracked(level, plan);
  const needsQuorum = !isListed && (isRecorded || isSessionLevel);
  // A plan that has a majority anyway gains no replicas here, but may come to stand for the local quorum.
  const hasMajority = plan.writeBack && reachesMajority(plan, keyspace.replicationFactor);
  return needsQuorum || hasMajority ? quorums.forUnlistedKeys(keyspace, plan) : plan;
}

/** Converts an error into a batch item's result, including the write ID if the outcome is unknown. */
export function failedItem(
  key: string,
  error: StoreError,
): Extract<BatchItemResult, { error: unknown }> {
  const { code, outcome, details } = error;
  const { writeId, ...others } = details;
  const { fields } = details;
  return {
    key,
    error: {
      code,
      message: fullMessageOf(error),
      outcome,
      ...(Array.isArray(fields) && { fields }),
    },
    ...(typeof writeId === 'string' ? { writeId } : {}),
    cause: withoutStack(() => new StoreError(code, error.phrase, others)),
  };
}

/** Returns the session after reading too many keys to list. Its existing floors for these keys become partial. */
export function afterUnlistedReads(scope: RequestScope, entries: readonly Entry[]): Session {
  const { session, isUnlistedOnQuorum, keyspace } = scope;
  const quorum = scope.resolved.unlistedQuorum;
  const versions = entries.flatMap(({ cell }) => cell.siblings);
  if (!isUnlistedOnQuorum || versions.length === 0) return session;
  const keys = entries.map(({ key }) => ({ storageName: keyspace.storageName, key }));
  return inheritDependencies(markPartial(session, keys, quorum), versions);
}

/** Like `afterUnlistedReads`, for a write. `versions` are the versions in its response. */
export function afterUnlistedWrite(
  scope: RequestScope,
  written: {
    readonly key: string;
    readonly writeId: string;
    readonly versions: readonly Sibling[];
  },
): Session {
  const { session, isUnlistedOnQuorum, keyspace } = scope;
  const { key, versions } = written;
  if (!isUnlistedOnQuorum || versions.length === 0) return session;
  return inheritFromSiblings(
    markPartial(
      session,
      [{ storageName: keyspace.storageName, key }],
      scope.resolved.unlistedQuorum,
    ),
    written,
  );
}

/**
 * Advances the session's LWW stamp to the latest that this gateway has seen, which covers keys that were scanned but
 * not returned. For a single `entry`, that entry's stamp is enough.
 */
export function withLatestStamp(
  { keyspace }: RequestScope,
  session: Session,
  { clock, entry }: { clock: HybridClock; entry?: Entry | undefined },
): Session {
  if (!policies[keyspace.conflicts].isLww) return session;
  return withStamp(
    session,
    entry ? clock.tokenStamp(latestUs(entry.cell.context)) : clock.latestStampUs,
  );
}
