import type { Cancel, Clock } from '../../base/runtime/clock.ts';
import { ReplicaError } from '../replica/replica.ts';
import { createAttempt, recordError, recordReply, type Attempt } from './attempt.ts';
import { hedgeLimits, type Hedge } from './hedging.ts';
import type { Plan, Target } from './plan.ts';
import { GroupProgress, type Progress } from './group-progress.ts';
import { verdict, type QuorumVerdict } from '../placement/quorum.ts';

/** The state of a scatter call at the time its verdict was reached. */
export interface Round<T> {
  readonly verdict: Exclude<QuorumVerdict, 'pending'> | 'late';
  readonly attempts: readonly Attempt<T>[];
  /** The attempts that were acknowledged. */
  readonly replies: readonly Attempt<T>[];
  /** Resolves when every call has settled, for background repair. Never rejects. */
  readonly settled: Promise<readonly Attempt<T>[]>;
}

export interface ScatterOptions<T> {
  readonly clock: Clock;
  readonly plan: Pick<Plan, 'need' | 'deadlineMs' | 'groups'>;
  readonly call: (target: Target) => Promise<T>;
  /**
   * The number of targets to call immediately; more are called if `plan.groups` needs them. The rest are called one at
   * a time, after a failure or to hedge.
   */
  readonly initialCalls: number;
  readonly hedge?: Hedge;
  /** An existing acknowledgment. It counts toward `initialCalls`, and its replica is not called again. */
  readonly first?: Attempt<T> | undefined;
  /** Reports whether a reply is an acknowledgment rather than a rejection. Defaults to true. */
  readonly accepts?: (reply: T) => boolean;
  /**
   * Called for every target that fails or rejects, even after the verdict. If it returns a promise, the round waits for
   * it, and a result of true counts as that target's acknowledgment.
   */
  readonly onMissed?: (attempt: Attempt<T>) => Promise<boolean> | undefined;
  /** How long to wait for the others after a rejection. Retrying is faster than waiting for a silent replica. */
  readonly rejectionGraceMs?: number;
  /** Ends the round as `met` when it returns true, regardless of `need`. */
  readonly enough?: (replies: readonly T[]) => boolean;
}

/**
 * Calls replicas and resolves as soon as the verdict is known: `met`, `unreachable` if too many failed, or `late` at
 * the deadline. Never rejects.
 */
export function scatter<T>(
  targets: readonly Target[],
  options: ScatterOptions<T>,
): Promise<Round<T>> {
  return new Promise((resolve) => new Scatter(targets, options, resolve).start());
}

class Scatter<T> {
  readonly #options: ScatterOptions<T>;
  readonly #attempts: readonly Attempt<T>[];
  readonly #resolve: (round: Round<T>) => void;
  readonly #groups: GroupProgress<T> | undefined;
  #allSettled: ((attempts: readonly Attempt<T>[]) => void) | undefined;
  #cancel: Cancel | undefined;
  #halfTimeoutMs = 0;
  /** The state of each failed target's substitute; see `onMissed`. */
  #substitutes: Map<Attempt<T>, 'open' | 'counts'> | undefined;
  #next = 0;
  #inFlight = 0;
  #done = false;

  constructor(
    targets: readonly Target[],
    options: ScatterOptions<T>,
    resolve: (round: Round<T>) => void,
  ) {
    this.#options = options;
    this.#resolve = resolve;
    const { first } = options;
    this.#attempts = targets.map((target) =>
      target.replica === first?.target.replica ? first : createAttempt(target),
    );
    const { groups } = options.plan;
    this.#groups =
      groups && new GroupProgress(groups, this.#attempts, (attempt) => this.#progressOf(attempt));
  }

  start(): void {
    const { clock, plan, initialCalls } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#halfTimeoutMs = Math.max(0, plan.deadlineMs - nowMs) / 2;
    for (let started = 0; started < initialCalls; started += 1) this.#callNext(nowMs);
    this.#callMissing(nowMs);
    this.#wait(this.#hedgeDelayMs(), nowMs);
    this.#evaluate();
  }

  /** Sets one timer, for the next hedge or else the deadline. Most rounds finish before it fires. */
  #wait(hedgeMs: number, nowMs: number): void {
    if (this.#done) return;
    const { clock, plan } = this.#options;
    const leftMs = Math.max(0, plan.deadlineMs - nowMs);
    // First process any responses that arrived while the event loop was busy.
    const late = (): void => clock.endOfTick(() => this.#finish('late'));
    this.#cancel =
      hedgeMs < leftMs ? clock.after(hedgeMs, () => this.#hedge()) : clock.after(leftMs, late);
  }

  #nextAttempt(): Attempt<T> | undefined {
    if (!this.#groups) return this.#attempts[this.#next];
    const { first } = this.#options;
    return this.#next === 0 && first && this.#attempts.includes(first) ? first : this.#groups.next;
  }

  /** Calls replicas until every group has enough calls that may still succeed. */
  #callMissing(startedMs: number): void {
    while (!this.#done && this.#groups?.missing) this.#callNext(startedMs);
  }

  #callNext(startedMs: number): void {
    const attempt = this.#nextAttempt();
    if (!attempt || this.#done) return;
    this.#next += 1;
    const { clock, call, first } = this.#options;
    if (attempt === first) return;
    const { replica } = attempt.target;
    attempt.startedMs = startedMs;
    if (replica.state === 'DOWN') {
      // Fail synchronously, or a receipt built now would show the replica as pending.
      const error = new ReplicaError('DOWN', `replica is down: ${replica.reason}`, false);
      this.#onMissed(recordError(attempt, error, 0));
      return this.#callNext(startedMs);
    }
    this.#inFlight += 1;
    attempt.status = 'PENDING';
    call(attempt.target).then(
      (reply) => this.#onReply(attempt, reply, clock.monotonicMs() - startedMs),
      (error: unknown) =>
        this.#onSettled(recordError(attempt, error, clock.monotonicMs() - startedMs)),
    );
  }

  /** Calls one more target if the hedge allows it. No target is called twice. */
  #hedge(): void {
    const { clock, hedge, initialCalls } = this.#options;
    if (!hedge || this.#done) return;
    const nowMs = clock.monotonicMs();
    if (this.#next >= this.#attempts.length) return this.#wait(Infinity, nowMs);
    // If several responses are needed, one more call adds proportionally little load.
    const forceAfterMs =
      initialCalls === 1 ? Infinity : this.#hedgeDelayMs() + hedgeLimits.silenceMs;
    const isAllowed = this.#attempts.some(
      ({ status, target, startedMs = -Infinity }) =>
        status === 'PENDING' && hedge.allows(target, startedMs, forceAfterMs),
    );
    if (!isAllowed) return this.#wait(hedgeLimits.silenceMs, nowMs);
    this.#callNext(nowMs);
    this.#wait(this.#hedgeDelayMs(), nowMs);
  }

  /**
   * Returns the longest hedge delay of the pending calls, capped at half of the timeout so that a hedged request has
   * time to finish. Returns Infinity if no hedge is possible.
   */
  #hedgeDelayMs(): number {
    const { hedge } = this.#options;
    if (!hedge || this.#next >= this.#attempts.length) return Infinity;
    let delayMs = 0;
    for (const { status, target } of this.#attempts)
      if (status === 'PENDING') delayMs = Math.max(delayMs, hedge.delayMs(target));
    return Math.min(delayMs, this.#halfTimeoutMs);
  }

  #onReply(attempt: Attempt<T>, reply: T, elapsedMs: number): void {
    const accepted = this.#options.accepts?.(reply) ?? true;
    this.#onSettled(recordReply(attempt, reply, { accepted, elapsedMs }));
    if (!accepted) this.#startRejectionTimer();
  }

  #startRejectionTimer(): void {
    const { clock, rejectionGraceMs } = this.#options;
    if (rejectionGraceMs !== undefined && !this.#done)
      clock.after(rejectionGraceMs, () => this.#finish('unreachable'));
  }

  #onSettled(attempt: Attempt<T>): void {
    this.#inFlight -= 1;
    if (!isAck(attempt)) {
      this.#onMissed(attempt);
      this.#callNext(this.#options.clock.monotonicMs());
    }
    this.#evaluate();
    if (this.#inFlight === 0) this.#allSettled?.(this.#attempts);
  }

  #onMissed(attempt: Attempt<T>): void {
    const substitute = this.#options.onMissed?.(attempt);
    if (!substitute) return;
    this.#inFlight += 1;
    const substitutes = (this.#substitutes ??= new Map());
    substitutes.set(attempt, 'open');
    void substitute.then((counts) => {
      if (counts) substitutes.set(attempt, 'counts');
      else substitutes.delete(attempt);
      this.#inFlight -= 1;
      this.#evaluate();
      if (this.#inFlight === 0) this.#allSettled?.(this.#attempts);
    });
  }

  #evaluate(): void {
    if (this.#done) return;
    const { enough, plan } = this.#options;
    if (enough?.(this.#attempts.filter(isAck).flatMap(({ reply = [] }) => reply as T | [])))
      return this.#finish('met');
    let acks = 0;
    let faults = 0;
    for (const attempt of this.#attempts) {
      const substitute = this.#substitutes?.get(attempt);
      if (isAck(attempt) || substitute === 'counts') acks += 1;
      else if (isFailed(attempt) && !substitute) faults += 1;
    }
    // Callers that pass `enough` make `need` unreachable on purpose, so wait for all calls.
    if (enough && this.#inFlight > 0) return;
    const result = verdict({ sent: this.#attempts.length, need: plan.need, acks, faults });
    const final = this.#groups && result !== 'unreachable' ? this.#groupVerdict(result) : result;
    if (final !== 'pending') this.#finish(final);
  }

  /** Applies the regional conditions to the verdict of the plain count. */
  #groupVerdict(counted: QuorumVerdict): QuorumVerdict {
    if (this.#groups?.missing) this.#callMissing(this.#options.clock.monotonicMs());
    const regional = this.#groups?.verdict ?? 'met';
    return regional === 'met' ? counted : regional;
  }

  #progressOf(attempt: Attempt<T>): Progress {
    const substitute = this.#substitutes?.get(attempt);
    if (isAck(attempt) || substitute === 'counts') return 'acknowledged';
    if (attempt.status === 'NOT_ASKED') return 'uncalled';
    return isFailed(attempt) && !substitute ? 'failed' : 'pending';
  }

  #finish(result: Round<T>['verdict']): void {
    if (this.#done) return;
    this.#done = true;
    this.#cancel?.();
    const attempts = this.#attempts;
    const settled =
      this.#inFlight === 0
        ? Promise.resolve(attempts)
        : new Promise<typeof attempts>((resolve) => (this.#allSettled = resolve));
    this.#resolve({ verdict: result, attempts, replies: attempts.filter(isAck), settled });
  }
}

function isAck({ status }: Attempt<unknown>): boolean {
  return status === 'OK';
}

function isFailed({ status }: Attempt<unknown>): boolean {
  return status !== 'OK' && status !== 'PENDING' && status !== 'NOT_ASKED';
}
