import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import type { TransactionAttempt } from '../../../replication/causality/intent.ts';
import { transactionWriteId } from '../../../replication/causality/write-id.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { fencedRetryError, idempotencyMismatchError, StoreError } from '../../../base/errors.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Turn } from '../../../replication/transactions/key-queues.ts';
import {
  abort,
  commit,
  fail,
  outcomeOf,
  verdictOf,
  type Proposal,
  type TransactionRecord,
} from '../../../replication/transactions/record.ts';
import type { Lock } from '../../../replication/transactions/operations.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import type { Call } from '../store.ts';
import { Attempt } from './attempt.ts';
import { lockedError } from './clear-intent.ts';
import { evaluateUnlocked, prepareWaves, readCommitted, type Dependents } from './prepare.ts';
import type { LockedKey, Participant } from './participant.ts';
import type { TransactionDeps } from './transaction-deps.ts';
import { commitError, unreadableResultError } from './transaction-errors.ts';
import { newTransactionId } from './transaction-id.ts';
import { waitForTurn } from './wait-for-turn.ts';

export interface TransactionRequest extends Pick<Call, 'onWriteId'> {
  /** At least one, each with a different key. */
  readonly participants: readonly Participant[];
  readonly dependents?: Dependents | undefined;
  readonly plan: RequestTimes;
  /** Set if the transaction has an idempotency key. `id` becomes its ID. */
  readonly retry?: { readonly id: string; readonly fingerprint: string } | undefined;
  /**
   * Set if the transaction carries out a single write. Its versions then keep their own write IDs, and WRITE_UNCERTAIN
   * reports this one.
   */
  readonly writeId?: string | undefined;
}

export interface TransactionResult {
  readonly applied: boolean;
  /** The positions of the participants that failed their checks. */
  readonly failed: readonly number[];
  /** The state of each participant. `result` is absent if the outcome is that of an earlier request. */
  readonly keys: readonly {
    readonly cell: Cell;
    readonly receipt: Receipt;
    readonly result?: LockedKey['result'];
  }[];
  readonly transaction: string;
  /** The write ID of the transaction's versions. Undefined unless it was applied. */
  readonly writeId: string | undefined;
}

const retryBackoff = { initialMs: 2, maxMs: 50 } as const;

/**
 * Runs two-phase commit over the participants (docs/internals/transactions.md). An attempt that another writer aborts
 * starts again with its original priority, until the deadline.
 *
 * Throws WRITE_UNCERTAIN if the commit may have been stored. After any other error, this request wrote nothing.
 */
export async function runTransaction(
  deps: TransactionDeps,
  request: TransactionRequest,
): Promise<TransactionResult> {
  const { metrics } = deps.coordinator;
  const turn =
    deps.hold?.turn ?? deps.queues.join(request.participants.map(({ key }) => refName(key.ref)));
  try {
    const result = await new Transaction(deps, request, turn).run();
    metrics.transactions.inc({ result: result.applied ? 'committed' : 'failed' });
    return result;
  } catch (error) {
    const isUncertain = error instanceof StoreError && error.outcome === 'UNKNOWN';
    metrics.transactions.inc({ result: isUncertain ? 'uncertain' : 'aborted' });
    throw error;
  } finally {
    turn.leave();
  }
}

class Transaction {
  readonly #deps: TransactionDeps;
  readonly #request: TransactionRequest;
  readonly #turn: Turn;
  readonly #id: string;
  readonly #startedUs: number;
  /** The next attempt must be later than this. The record may have been written by a gateway with a faster clock. */
  #decidedUpToUs = 0;

  constructor(deps: TransactionDeps, request: TransactionRequest, turn: Turn) {
    this.#deps = deps;
    this.#turn = turn;
    this.#request = request;
    this.#id = request.retry?.id ?? newTransactionId(deps.coordinator.random);
    this.#startedUs = deps.hold?.startedUs ?? deps.coordinator.hybridClock.tick();
  }

  async run(): Promise<TransactionResult> {
    const { clock, random, metrics } = this.#deps.coordinator;
    const { plan, participants } = this.#request;
    const early = this.#turn.isFirst ? undefined : await this.#waitForTurn();
    if (early) return early;
    for (let retry = 0; ; retry += 1) {
      const attempt = new Attempt(this.#deps, this.#nextLock(), plan);
      try {
        const result = await this.#runAttempt(attempt);
        if (result) return result;
      } finally {
        attempt.release();
      }
      const delayMs = backoffMs(retryBackoff, retry, random);
      if (clock.monotonicMs() + delayMs >= plan.deadlineMs)
        throw lockedError({ keyspace: participants[0]?.key.keyspace ?? '' });
      metrics.transactions.inc({ result: 'retried' });
      await clock.sleep(delayMs);
    }
  }

  /** Returns the result if a check fails in the meantime. */
  async #waitForTurn(): Promise<TransactionResult | undefined> {
    let evaluated: readonly LockedKey[] | undefined;
    try {
      evaluated = await waitForTurn(this.#deps, this.#turn, this.#request);
    } catch (error) {
      return this.#afterRejection(this.#nextLock(), error);
    }
    return evaluated && this.#fail(this.#nextLock(), evaluated);
  }

  #nextLock(): Lock {
    const { clock, hybridClock, gatewayId, random } = this.#deps.coordinator;
    const { plan, writeId, onWriteId } = this.#request;
    const nowUs = hybridClock.tick();
    const attemptUs = Math.max(nowUs, this.#decidedUpToUs + 1);
    // Only a tick is unique on this gateway. Two requests with one idempotency key must not share an attempt.
    const gateway = attemptUs === nowUs ? gatewayId : random.hex(8);
    const intent = {
      transaction: this.#id,
      attemptUs,
      gateway,
      startedUs: this.#startedUs,
      deadlineMs: Math.ceil(clock.nowMs() + plan.deadlineMs - clock.monotonicMs()),
    };
    onWriteId?.(this.#writeIdOf(intent));
    return { intent, writeId: writeId === undefined ? this.#writeIdOf(intent) : undefined };
  }

  /** Returns undefined if the attempt was aborted, and another one may succeed. */
  async #runAttempt(attempt: Attempt): Promise<TransactionResult | undefined> {
    const { participants, plan } = this.#request;
    let evaluated: readonly LockedKey[];
    try {
      const prepared = await prepareWaves(this.#deps, attempt, this.#request);
      if (prepared.kind === 'locked' && attempt.local.startCommit()) evaluated = prepared.keys;
      else if (prepared.kind !== 'failed') return undefined;
      else {
        attempt.release();
        evaluated = await evaluateUnlocked(this.#deps, participants, { ...prepared, plan });
      }
    } catch (error) {
      attempt.release();
      return this.#afterRejection(attempt.lock, error);
    }
    return attempt.local.state === 'committing'
      ? this.#commit(attempt, evaluated)
      : this.#fail(attempt.lock, evaluated);
  }

  async #commit(
    attempt: Attempt,
    locked: readonly LockedKey[],
  ): Promise<TransactionResult | undefined> {
    const { participants, plan, retry } = this.#request;
    const { intent } = attempt.lock;
    const writeId = this.#writeIdOf(intent);
    const hasWrites = locked.some(({ before }) => intentOf(before)?.write);
    const proposal = this.#proposalOf(attempt.lock);
    const change = {
      modify: (before?: TransactionRecord) => commit(before, proposal),
      times: plan,
    };
    const record = await this.#deps.records
      .change(this.#id, hasWrites ? { ...change, writeId } : change)
      .catch((error: unknown) => {
        throw commitError(error);
      });
    const isCommitted = verdictOf(record, intent) === 'committed';
    attempt.local.markDecided(isCommitted ? 'committed' : 'aborted');
    attempt.release({ removesRecord: isCommitted && !retry && this.#deps.removesRecords });
    if (isCommitted) this.#turn.leave({ hasCommitted: hasWrites });
    this.#decidedUpToUs = record.decidedUpToUs;
    if (!isCommitted) return this.#repeatOutcome(record, proposal);
    const keys = locked.slice(0, participants.length).map((key) => ({ ...key, cell: key.after }));
    return { applied: true, failed: [], keys, transaction: this.#id, writeId };
  }

  async #fail(lock: Lock, evaluated: readonly LockedKey[]): Promise<TransactionResult> {
    this.#turn.leave();
    const { plan, retry } = this.#request;
    const failed = evaluated.flatMap(({ result }, position) => (result.applied ? [] : [position]));
    const keys = evaluated.map((key) => ({ ...key, cell: key.before }));
    const result = { applied: false, failed, keys, transaction: this.#id, writeId: undefined };
    if (!retry) return result;
    // The checks may have failed because an earlier request with this idempotency key has committed.
    const proposal = this.#proposalOf(lock);
    const record = await this.#deps.records.change(this.#id, {
      modify: (before) => fail(before, proposal, failed),
      times: plan,
    });
    return (await this.#repeatOutcome(record, proposal, keys)) ?? result;
  }

  /** A retry must repeat the first outcome, even if that outcome is why the request is now rejected. */
  async #afterRejection(lock: Lock, error: unknown): Promise<TransactionResult | undefined> {
    const { plan, retry } = this.#request;
    if (error instanceof StoreError && error.code === 'CONTENDED') return undefined;
    if (!retry || !(error instanceof StoreError) || error.retryable) throw error;
    const proposal = this.#proposalOf(lock);
    const record = await this.#deps.records.change(this.#id, {
      modify: (before) => abort(before, proposal),
      times: plan,
    });
    const repeated = await this.#repeatOutcome(record, proposal);
    if (repeated) return repeated;
    throw error;
  }

  /** Returns undefined if the record has no outcome. `known` is the current state of the keys, if it has been read. */
  async #repeatOutcome(
    record: TransactionRecord,
    { nowMs, fingerprint }: Proposal,
    known?: TransactionResult['keys'],
  ): Promise<TransactionResult | undefined> {
    const { participants, plan } = this.#request;
    const outcome = outcomeOf(record, nowMs);
    if (!outcome) return undefined;
    const { result } = outcome;
    if (result.kind === 'fenced') throw fencedRetryError();
    if (outcome.fingerprint !== fingerprint)
      throw idempotencyMismatchError('NONE', 'a transaction');
    const transaction = this.#id;
    const readKeys = () =>
      Promise.all(participants.map(({ key }) => readCommitted(this.#deps, key, plan)));
    if (result.kind === 'failed') {
      const keys = known ?? (await readKeys());
      return { applied: false, failed: result.failed, keys, transaction, writeId: undefined };
    }
    const writeId = this.#writeIdOf({ ...result.by, transaction });
    // Some of the known keys may have been read before the commit.
    const keys = await readKeys().catch((error: unknown) => {
      throw unreadableResultError(error, writeId);
    });
    return { applied: true, failed: [], keys, transaction, writeId };
  }

  #proposalOf(lock: Lock): Proposal {
    const nowMs = this.#deps.coordinator.clock.nowMs();
    return { attempt: lock.intent, nowMs, fingerprint: this.#request.retry?.fingerprint };
  }

  #writeIdOf(attempt: TransactionAttempt): string {
    const { writeId, retry } = this.#request;
    return writeId ?? transactionWriteId({ ...attempt, fingerprint: retry?.fingerprint });
  }
}
