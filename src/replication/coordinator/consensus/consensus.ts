import type { Cell } from '../../causality/cell.ts';
import { StoreError } from '../../../base/errors.ts';
import { promiseGraceMs } from '../../paxos/acceptor.ts';
import type { Operation } from '../../paxos/proposer.ts';
import { refName } from '../../replica/cell-ref.ts';
import { chargingTo, readMeterOf } from '../../replica/read-meter.ts';
import type { ConsensusResult, Consensus, ConsensusRequest } from '../agreement.ts';
import { rejectOperation, type PendingOperation } from './consensus-call.ts';
import { PromiseCache } from './promise-cache.ts';
import { EarlyPromises, prepare } from './promises.ts';
import { majorityPlan, type PlacedKey, type Plan } from '../plan.ts';
import { withKeyPlacement } from '../topology-retry.ts';
import { CellCache } from '../write/cell-cache.ts';
import { runProposal } from './run-proposal.ts';
import type { ConsensusDeps, RunDeps } from './run.ts';
import { holdUntilMs, isContended, ContentionScheduler, type RoundDelay } from './contention.ts';
import { SlotMap } from '../../../base/runtime/slots.ts';
import { charsOf } from '../../replica/guard/traffic.ts';
import { smallCacheBytes } from '../../../base/runtime/heap.ts';

interface KeyQueue {
  /** The key's placement in the latest epoch that any caller has seen. */
  key: PlacedKey;
  waiting: PendingOperation[];
  /** The recent number of concurrent operations on the key. */
  expectedCount: number;
  onEnqueue: (pending: PendingOperation) => void;
  /** The cell after the last round. */
  latest: Cell | undefined;
  /** Set while the key has a leader and is contended. */
  scheduler: ContentionScheduler | undefined;
}

const maxGroupSize = 64;
/** Each operation of a round may process the whole value, without a pause. A MERGE document costs more. */
const maxCharsPerRound = { plain: 2_000_000, merging: 200_000 } as const;
const reservationCacheBytes = smallCacheBytes();
const yieldMs = 1;
/** How long to wait for rejected clients to retry: `min` ms plus the duration of `rounds` rounds, up to `max` ms. */
const clientReturnMs = { min: 10, rounds: 2, max: 100 } as const;

/**
 * Runs CASPaxos with one queue per key (Rystsov, "CASPaxos", 2018; docs/internals/consensus.md). A gateway's operations
 * on one key never duel: those that are queued together are applied in order within one round.
 *
 * If several CAS operations expect the same value, one succeeds and all get their results at once, so the fastest
 * client would win every time. The next round therefore waits briefly for the others and shuffles the queue. Keys with
 * a leader use `ContentionScheduler` instead.
 */
export class ConsensusCoordinator implements Consensus {
  readonly #deps: RunDeps;
  readonly #queues = new SlotMap<KeyQueue>();

  constructor(deps: ConsensusDeps) {
    const { clock, rules } = deps;
    const promiseCache = new PromiseCache({ clock, singleUse: rules.singleUsePromise });
    this.#deps = {
      ...deps,
      promiseCache,
      earlyPromises: new EarlyPromises(clock),
      reservationCache: new CellCache(reservationCacheBytes),
    };
  }

  /** Rejects with WRITE_UNCERTAIN, or with CONTENDED, QUORUM_UNAVAILABLE or READ_TIMEOUT if nothing was written. */
  run<Result>(key: PlacedKey, request: ConsensusRequest<Result>): Promise<ConsensusResult<Result>> {
    return withKeyPlacement(this.#deps, { key, plan: request.plan }, (current, plan) =>
      this.#enqueue(withEpochFence(current), { ...request, plan: majorityPlan(current, plan) }),
    );
  }

  prepareEarly(placed: PlacedKey, plan: Plan): void {
    const { ballots, clock, earlyPromises } = this.#deps;
    // The prepare would fence the key's leader, or preempt this gateway's current round.
    if (placed.lead || this.#queues.get(refName(placed.ref))) return;
    const key = withEpochFence(placed);
    // An older ballot has no grace period left, so an unused promise delays no other proposer.
    const preparing = ballots
      .next(key.ref, 0, { backdateMs: promiseGraceMs + 1 })
      .then((ballot) => prepare(clock, key, { ballot, plan: majorityPlan(key, plan) }))
      .then(({ promises }) => promises)
      // The round then prepares again, and reports the error.
      .catch(() => undefined);
    earlyPromises.store(key, preparing);
  }

  #enqueue<Result>(
    key: PlacedKey,
    request: ConsensusRequest<Result>,
  ): Promise<ConsensusResult<Result>> {
    const { clock } = this.#deps;
    const name = refName(key.ref);
    const existing = this.#queues.get(name);
    const queue: KeyQueue = existing ?? {
      key,
      waiting: [],
      expectedCount: 1,
      onEnqueue: () => undefined,
      latest: undefined,
      scheduler: undefined,
    };
    if (key.epoch >= queue.key.epoch) queue.key = key;
    const meter = readMeterOf(key.ref.tenant);
    meter?.retain();
    return new Promise((resolve, reject) => {
      const pending: PendingOperation = {
        operation: catchingStoreErrors(request.operation as Operation<unknown>),
        plan: request.plan,
        writeId: request.writeId,
        alwaysAccepts: request.alwaysAccepts === true,
        above: request.above ?? 0,
        meter,
        owner: request.owner,
        precedesWrite: (result) =>
          !(result instanceof StoreError) && request.precedesWrite?.(result as Result) === true,
        resolve: (outcome) => {
          meter?.endRetention();
          queue.latest = outcome.cell;
          if (outcome.result instanceof StoreError) reject(outcome.result);
          else resolve(outcome as ConsensusResult<Result>);
        },
        reject: (error) => {
          meter?.endRetention();
          reject(error);
        },
        settled: false,
        wrote: false,
        willWrite: false,
        proposed: false,
        attempts: [],
        error: undefined,
        rounds: 0,
        cancelTimeout: () => undefined,
      };
      const leftMs = Math.max(0, request.plan.deadlineMs - clock.monotonicMs());
      pending.cancelTimeout = clock.after(leftMs, () => rejectOperation(key, pending));
      queue.waiting.push(pending);
      if (existing) return queue.onEnqueue(pending);
      this.#queues.set(name, queue);
      void this.#drain(name, queue);
    });
  }

  async #drain(name: string, queue: KeyQueue): Promise<void> {
    const { clock, random } = this.#deps;
    while (queue.waiting.length > 0) {
      const group = this.#nextGroup(queue).filter(({ settled }) => !settled);
      if (group.length === 0) continue;
      for (const pending of group) pending.plan = majorityPlan(queue.key, pending.plan);
      const startMs = clock.monotonicMs();
      const metRival = await chargingTo(group[0]?.meter, () =>
        runProposal(this.#deps, queue.key, group, queue.scheduler !== undefined),
      );
      const delay = this.#delayAfter(queue, group, startMs);
      if (delay) await this.#waitForClients(queue, delay);
      // Yield to the other gateway. Without a delay, the last winner would win every round.
      if (metRival && !queue.key.lead) await clock.sleep(random.next() * yieldMs);
    }
    this.#queues.delete(name);
  }

  #nextGroup(queue: KeyQueue): readonly PendingOperation[] {
    const { key, waiting, scheduler, latest } = queue;
    const size = groupSizeFor(latest);
    if (!key.lead || !scheduler) return waiting.splice(0, size);
    const { clock, random } = this.#deps;
    const group = scheduler
      .nextGroup(waiting, {
        nowMs: clock.monotonicMs(),
        random: random.next(),
      })
      .slice(0, size < maxGroupSize ? size : undefined);
    const taken = new Set(group);
    queue.waiting = waiting.filter((pending) => !taken.has(pending));
    return group;
  }

  /** Returns how the next round should wait for this round's clients, or undefined if it need not. */
  #delayAfter(
    queue: KeyQueue,
    group: readonly PendingOperation[],
    startMs: number,
  ): RoundDelay | undefined {
    const { key, waiting, latest } = queue;
    const nowMs = this.#deps.clock.monotonicMs();
    const ms = Math.min(
      clientReturnMs.max,
      clientReturnMs.min + clientReturnMs.rounds * (nowMs - startMs),
    );
    if (!key.lead) {
      queue.expectedCount = Math.max(group.length + waiting.length, queue.expectedCount - 1);
      return queue.expectedCount > 1 && group.some(wasRejected)
        ? { ms, expectedCount: queue.expectedCount }
        : undefined;
    }
    const needsScheduler = latest && isContended([...group, ...waiting]);
    queue.scheduler = needsScheduler
      ? (queue.scheduler ?? new ContentionScheduler(latest))
      : undefined;
    return latest && queue.scheduler?.delayAfter({ group, waiting, latest, nowMs, returnMs: ms });
  }

  /** Waits until the expected clients are back, the delay has passed, or an operation cannot be held any longer. */
  async #waitForClients(queue: KeyQueue, delay: RoundDelay): Promise<void> {
    const { ms, expectedCount } = delay;
    const { clock, random } = this.#deps;
    const nowMs = clock.monotonicMs();
    const dueAt = (pending: PendingOperation): number =>
      queue.key.lead ? holdUntilMs(pending, delay) : Infinity;
    const untilMs = queue.waiting.reduce(
      (min, pending) => Math.min(min, dueAt(pending)),
      nowMs + ms,
    );
    if (queue.waiting.length < expectedCount && untilMs > nowMs)
      await new Promise<void>((resolve) => {
        const cancel = clock.after(untilMs - nowMs, resolve);
        queue.onEnqueue = (pending) => {
          if (queue.waiting.length < expectedCount && dueAt(pending) >= untilMs) return;
          cancel();
          resolve();
        };
      });
    queue.onEnqueue = () => undefined;
    if (queue.key.lead) return;
    const positions = new Map(queue.waiting.map((pending) => [pending, random.next()]));
    queue.waiting.sort((a, b) => (positions.get(a) ?? 0) - (positions.get(b) ?? 0));
  }
}

/** The first round of a queue has one operation, so later ones know the size of the cell. */
function groupSizeFor(latest: Cell | undefined): number {
  if (!latest) return maxGroupSize;
  const maxChars =
    maxCharsPerRound[latest.siblings.some(({ parts }) => parts) ? 'merging' : 'plain'];
  return Math.max(1, Math.min(maxGroupSize, Math.floor(maxChars / charsOf(latest))));
}

function wasRejected({ writeId, wrote, willWrite }: PendingOperation): boolean {
  return writeId !== undefined && !wrote && !willWrite;
}

/**
 * Pins the key's calls to its epoch, even if it can be read under an older topology. A round on former replicas could
 * miss newer chosen values and re-accept a stale one under a higher ballot.
 */
function withEpochFence(key: PlacedKey): PlacedKey {
  const { ref } = key;
  if (ref.epoch === key.epoch) return key;
  // The first record is written in epoch 0, which a readmitted replica has already fenced.
  const epoch = Math.max(1, key.epoch);
  return { ...key, ref: { ...ref, epoch }, relocate: () => key.relocate().then(withEpochFence) };
}

/** Turns a `StoreError` from the operation into its result, so that it does not fail the others in the round. */
function catchingStoreErrors(operation: Operation<unknown>): Operation<unknown> {
  const { outcomeFor, settlementFor, expects, first } = operation;
  return {
    first,
    expects,
    decide: (state, ballot) => {
      try {
        return operation.decide(state, ballot);
      } catch (error) {
        if (error instanceof StoreError) return { kind: 'answer', result: error };
        throw error;
      }
    },
    outcomeFor:
      outcomeFor && ((result) => (result instanceof StoreError ? undefined : outcomeFor(result))),
    settlementFor:
      settlementFor &&
      ((result) => (result instanceof StoreError ? undefined : settlementFor(result))),
  };
}
