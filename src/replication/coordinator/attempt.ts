import type { Cell } from '../causality/cell.ts';
import type { JoinOutcome } from '../repair/join-into.ts';
import { ReplicaError } from '../replica/replica.ts';
import type { Target } from './plan.ts';
import type { ReplicaOutcome, ReplicaStatus } from './receipt.ts';

/** The state of one replica call. It is mutable, so a receipt also reflects responses that arrive after the quorum. */
export interface Attempt<T> {
  readonly target: Target;
  status: ReplicaStatus;
  reply: T | undefined;
  error: ReplicaError | undefined;
  startedMs: number | undefined;
  elapsedMs: number | undefined;
}

export function createAttempt<T>(target: Target): Attempt<T> {
  return {
    target,
    status: 'NOT_ASKED',
    reply: undefined,
    error: undefined,
    startedMs: undefined,
    elapsedMs: undefined,
  };
}

export function recordReply<T>(
  attempt: Attempt<T>,
  reply: T,
  { accepted, elapsedMs }: { accepted: boolean; elapsedMs: number },
): Attempt<T> {
  attempt.status = accepted ? 'OK' : 'REFUSED';
  attempt.reply = reply;
  attempt.elapsedMs = elapsedMs;
  return attempt;
}

/** An unrecognized error means that the call may have been applied. */
export function recordError<T>(attempt: Attempt<T>, error: unknown, elapsedMs: number): Attempt<T> {
  const replicaError =
    error instanceof ReplicaError ? error : new ReplicaError('REFUSED', String(error), true);
  attempt.status = replicaError.fault;
  attempt.error = replicaError;
  attempt.elapsedMs = elapsedMs;
  return attempt;
}

export function cellsOf(attempts: readonly Attempt<{ readonly cell: Cell }>[]): Cell[] {
  return attempts.flatMap(({ reply }) => (reply ? [reply.cell] : []));
}

export function isJoined({ status }: JoinOutcome): boolean {
  return status === 'joined';
}

export function joinedCellsOf(attempts: readonly Attempt<JoinOutcome>[]): Cell[] {
  return attempts.flatMap(({ reply }) => (reply?.status === 'joined' ? [reply.cell] : []));
}

export function outcomeOf(
  attempt: Attempt<unknown>,
  status: ReplicaStatus = attempt.status,
): ReplicaOutcome {
  const { replica, role } = attempt.target;
  const skipped = status === 'NOT_ASKED' ? skippedOutcome(replica) : undefined;
  const reason = skipped?.reason ?? attempt.error?.message ?? defaultReasons[status];
  const outcome: { -readonly [Name in keyof ReplicaOutcome]: ReplicaOutcome[Name] } = {
    replica: replica.id,
    role: role === 'primary' ? 'PRIMARY' : 'FALLBACK',
    status: skipped?.status ?? status,
  };
  if (replica.region !== undefined) outcome.region = replica.region;
  if (replica.zone !== undefined) outcome.zone = replica.zone;
  if (attempt.elapsedMs !== undefined) outcome.elapsedMs = roundedMs(attempt.elapsedMs);
  if (reason !== undefined) outcome.reason = reason;
  return outcome;
}

/**
 * Explains why an unhealthy replica was not called. Requests try such replicas last, so a plain NOT_ASKED would make a
 * dead replica look like a spare one. Returns undefined for a healthy replica.
 */
export function skippedOutcome(
  replica: Target['replica'],
): Required<Pick<ReplicaOutcome, 'status' | 'reason'>> | undefined {
  const { state, reason } = replica;
  if (state === 'UP') return undefined;
  if (state === 'DOWN') return { status: 'DOWN', reason: `replica is down: ${reason}` };
  // The failed call may have been another tenant's, so its error is left out.
  return { status: 'NOT_ASKED', reason: state === 'SUSPECT' ? 'an earlier call failed' : reason };
}

/** Rounds to microseconds, the resolution of the clocks. */
export function roundedMs(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}

const defaultReasons: Partial<Record<ReplicaStatus, string>> = {
  PENDING: 'still in flight when the request completed',
  TIMEOUT: 'timed out',
  REFUSED: 'promised a higher ballot',
};
