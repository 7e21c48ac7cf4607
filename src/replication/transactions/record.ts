import type { TransactionAttempt } from '../causality/intent.ts';

export type TransactionVerdict = 'committed' | 'aborted';

type AttemptId = Omit<TransactionAttempt, 'transaction'>;

interface CommittedAttempt extends AttemptId {
  readonly fingerprint?: string | undefined;
}

/** The result that a request with the same idempotency key repeats. */
export type RecordedResult =
  | { readonly kind: 'applied'; readonly by: CommittedAttempt }
  /** `failed` holds the positions of the keys that failed their checks. */
  | { readonly kind: 'failed'; readonly failed: readonly number[] }
  /** `resolveWrite` has answered NEVER. */
  | { readonly kind: 'fenced' };

/**
 * The decisions on all attempts of one transaction ID. It is changed only by consensus, and a verdict never changes.
 * Requests with the same idempotency key share a record, so at most one of them commits.
 */
export interface TransactionRecord {
  /** In ms since 1970. */
  readonly createdAtMs: number;
  /** Every attempt up to this time is decided: it is either listed in `committed`, or aborted. */
  readonly decidedUpToUs: number;
  /** Has several items only if an idempotency key was used again after its window. */
  readonly committed: readonly CommittedAttempt[];
  readonly outcome?: {
    readonly result: RecordedResult;
    readonly fingerprint: string;
    readonly atMs: number;
  };
}

/** How long a request with the same idempotency key repeats the first result. Ten minutes are guaranteed. */
export const idempotencyWindowMs = 15 * 60_000;

/** Returns undefined if the attempt is undecided. */
export function verdictOf(
  record: TransactionRecord | undefined,
  { attemptUs, gateway }: AttemptId,
): TransactionVerdict | undefined {
  if (!record || attemptUs > record.decidedUpToUs) return undefined;
  const isListed = record.committed.some(
    (other) => other.attemptUs === attemptUs && other.gateway === gateway,
  );
  return isListed ? 'committed' : 'aborted';
}

export interface Proposal {
  readonly attempt: AttemptId;
  readonly nowMs: number;
  /** Identifies the request's arguments. Set only if it has an idempotency key. */
  readonly fingerprint?: string | undefined;
}

/** Each function below returns the changed record, or its input if there is nothing to change. */
type MaybeRecord = TransactionRecord | undefined;

/** Aborts the attempt, and all earlier ones, unless they have committed. */
export function abort(record: MaybeRecord, { attempt, nowMs }: Proposal): TransactionRecord {
  if (record && verdictOf(record, attempt)) return record;
  return { createdAtMs: nowMs, committed: [], ...record, decidedUpToUs: attempt.attemptUs };
}

/** Commits the attempt, unless it is decided or its idempotency key already has a result. */
export function commit(record: MaybeRecord, proposal: Proposal): TransactionRecord {
  if (record && verdictOf(record, proposal.attempt)) return record;
  if (record && outcomeOf(record, proposal.nowMs)) return record;
  const { attemptUs, gateway } = proposal.attempt;
  const by = { attemptUs, gateway, fingerprint: proposal.fingerprint };
  const decided = withResult(record, proposal, { kind: 'applied', by });
  return { ...decided, committed: [...decided.committed, by] };
}

/** Records failed checks, so that a retry cannot succeed. */
export function fail(
  record: MaybeRecord,
  proposal: Proposal,
  failed: readonly number[],
): TransactionRecord {
  return withResult(record, proposal, { kind: 'failed', failed });
}

/** Makes sure that neither the attempt nor a retry of its request commits from now on. */
export function fence(record: MaybeRecord, proposal: Proposal): TransactionRecord {
  if (record && wasApplied(record, proposal)) return record;
  return withResult(record, proposal, { kind: 'fenced' });
}

/** Reports whether the attempt, or a retry of its request, has committed. */
export function wasApplied(
  { committed }: TransactionRecord,
  { attempt, fingerprint }: Proposal,
): boolean {
  return committed.some(
    (other) =>
      other.fingerprint === fingerprint &&
      Math.abs(other.attemptUs - attempt.attemptUs) < idempotencyWindowMs * 1_000,
  );
}

/** Returns the recorded outcome, unless its window is over. */
export function outcomeOf(
  { outcome }: TransactionRecord,
  nowMs: number,
): TransactionRecord['outcome'] {
  return outcome && nowMs < outcome.atMs + idempotencyWindowMs ? outcome : undefined;
}

function withResult(
  record: MaybeRecord,
  proposal: Proposal,
  result: RecordedResult,
): TransactionRecord {
  const { fingerprint, nowMs } = proposal;
  const decided = abort(record, proposal);
  if (fingerprint === undefined || outcomeOf(decided, nowMs)) return decided;
  return { ...decided, outcome: { result, fingerprint, atMs: nowMs } };
}
