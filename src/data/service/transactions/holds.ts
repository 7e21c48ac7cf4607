import { intentOf } from '../../../replication/causality/cell.ts';
import { isSameAttempt } from '../../../replication/causality/intent.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { Turn } from '../../../replication/transactions/key-queues.ts';
import { finishIntent, type Lock } from '../../../replication/transactions/operations.ts';
import { attemptLeaseMs } from '../../../replication/transactions/patience.ts';
import { fail, type TransactionRecord } from '../../../replication/transactions/record.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import type { Signer } from '../signing/signer.ts';
import type { Caller, StepAside } from '../store.ts';
import { Attempt } from './attempt.ts';
import { majorityPlanFor, readChosen } from './chosen-cell.ts';
import { lockedError } from './clear-intent.ts';
import type { LockedKey, Participant } from './participant.ts';
import { prepareWaves, type Dependents } from './prepare.ts';
import type { TransactionDeps } from './transaction-deps.ts';
import { newTransactionId } from './transaction-id.ts';

/** The intent of a hold, which is also the payload of its ticket. */
type HoldIntent = Lock['intent'];

/** A hold that a request has taken over. The request must call `end`. */
export interface Hold {
  readonly intent: HoldIntent;
  /** The hold's place at the front of this gateway's queues. */
  readonly turn: Turn;
  /** Drops the intents that remain, in the background. */
  end(): void;
}

interface HoldRequest<Result> {
  /** At least one. They must only check their keys. */
  readonly participants: readonly Participant[];
  readonly plan: RequestTimes;
  /** The ticket of the caller's previous hold. */
  readonly ticket: string | undefined;
  readonly isAbandoned: (() => boolean) | undefined;
  readonly stepAside: StepAside | undefined;
  /** Runs while all keys are locked, which they were at `nowMs`. It may run several times. */
  readonly read: (locked: readonly LockedKey[], nowMs: number) => Promise<Result>;
}

const retryBackoff = { initialMs: 2, maxMs: 50 } as const;
const pollBackoff = { initialMs: 30, maxMs: 100 } as const;
/** How long the ticket of an aborted hold can pass on its age. */
const inheritanceMs = 10_000;

/**
 * Keeps keys locked between a client's snapshot and its commit (docs/internals/transactions.md#holds). A hold is an
 * attempt that writes nothing and never commits, so anyone may drop its intents at any time without harm.
 */
export class Holds {
  readonly #deps: TransactionDeps;
  readonly #signer: Signer;
  /** The holds that this gateway has granted and that no request has taken over, by transaction ID. */
  readonly #granted = new Map<string, Hold>();
  /** The USERs who have a hold or wait for one, by `holderOf`. */
  readonly #users = new Set<string>();

  constructor(deps: TransactionDeps, signer: Signer) {
    this.#deps = deps;
    this.#signer = signer;
  }

  /** Waits for the keys and holds them. Returns undefined if the caller gets no hold. Throws CONTENDED at the deadline. */
  async acquire<Result>(
    caller: Caller,
    request: HoldRequest<Result>,
  ): Promise<{ readonly result: Result; readonly ticket: string } | undefined> {
    const holder = holderOf(caller);
    if (caller.role === 'READER' || this.#users.has(holder)) return undefined;
    if (caller.role === 'USER') this.#users.add(holder);
    const keys = request.participants.map(({ key }) => key);
    const turn = this.#deps.queues.join(keys.map(({ ref }) => refName(ref)));
    const leave = (): void => {
      turn.leave();
      this.#users.delete(holder);
    };
    const locked = await this.#lock(caller, turn, request).catch((error: unknown) => {
      leave();
      throw error;
    });
    if (!locked) {
      leave();
      return undefined;
    }
    const { attempt, result } = locked;
    const { intent } = attempt.lock;
    const end = (): void => {
      attempt.local.markDecided('aborted');
      attempt.release();
      leave();
    };
    this.#granted.set(intent.transaction, { intent, turn, end });
    void this.#watch(intent, keys);
    const ticket = this.#signer.sign('ticket', [holder], JSON.stringify(intent));
    return { result, ticket: this.#signer.encrypt(ticket) };
  }

  /**
   * Takes over the ticket's hold for a request on `keys`. Returns undefined if the hold has ended, so a ticket works
   * once. Throws BAD_USER_INPUT unless the ticket was issued to this caller.
   */
  async takeOver(
    caller: Caller,
    ticket: string,
    { keys, plan }: { readonly keys: readonly PlacedKey[]; readonly plan: RequestTimes },
  ): Promise<Hold | undefined> {
    const { coordinator, queues } = this.#deps;
    const intent = this.#open(caller, ticket);
    if (intent.gateway === coordinator.gatewayId) return this.#take(intent);
    const found = await Promise.all(keys.map((key) => this.#isHeld(key, intent, plan)));
    const held = keys.filter((_, position) => found[position]);
    if (held.length === 0) return undefined;
    const end = (): void => {
      const startMs = coordinator.clock.monotonicMs();
      const times = { startMs, deadlineMs: startMs + attemptLeaseMs };
      const operation = finishIntent(intent, 'aborted');
      // After a failure, the hold's own gateway or the next writer drops the intent.
      void Promise.allSettled(
        held.map((key) =>
          coordinator.consensus.run(key, { plan: majorityPlanFor(key, times), operation }),
        ),
      );
    };
    return { intent, turn: queues.join([]), end };
  }

  async #lock<Result>(
    caller: Caller,
    turn: Turn,
    request: HoldRequest<Result>,
  ): Promise<{ attempt: Attempt; result: Result } | undefined> {
    const { clock, hybridClock, random, gatewayId: gateway } = this.#deps.coordinator;
    const { participants, plan, ticket } = request;
    const timedOut = () => lockedError({ keyspace: participants[0]?.key.keyspace ?? '' });
    const arrivedUs = hybridClock.tick();
    const startedUs = (ticket ? await this.#inherit(caller, ticket, plan) : undefined) ?? arrivedUs;
    // Waiting holds could otherwise fill a congested gateway, and keep out the commit that they wait for.
    const resume = turn.isFirst ? undefined : request.stepAside?.();
    try {
      while (!turn.isFirst) {
        const hasChanged = turn.changed().then(() => true);
        if (!(await withDeadline(clock, hasChanged, plan.deadlineMs))) throw timedOut();
      }
    } finally {
      resume?.();
    }
    for (let retry = 0; !request.isAbandoned?.(); retry += 1) {
      const intent = {
        transaction: newTransactionId(random),
        attemptUs: hybridClock.tick(),
        gateway,
        startedUs,
        deadlineMs: Math.ceil(clock.nowMs() + attemptLeaseMs),
      };
      const attempt = new Attempt(this.#deps, { intent }, plan);
      try {
        const locked = await this.#runAttempt(attempt, request);
        if (locked) return { attempt, ...locked };
      } finally {
        if (attempt.local.state !== 'committing') attempt.release();
      }
      const delayMs = backoffMs(retryBackoff, retry, random);
      if (clock.monotonicMs() + delayMs >= plan.deadlineMs) throw timedOut();
      await clock.sleep(delayMs);
    }
    return undefined;
  }

  /** Returns undefined if another writer has aborted the attempt. */
  async #runAttempt<Result>(
    attempt: Attempt,
    { participants, plan, read }: HoldRequest<Result>,
  ): Promise<{ result: Result } | undefined> {
    let nowMs = 0;
    const dependents: Dependents = (_locked, lockedAtMs) => ((nowMs = lockedAtMs), []);
    const waves = { participants, dependents, plan };
    const prepared = await prepareWaves(this.#deps, attempt, waves);
    if (prepared.kind !== 'locked') return undefined;
    const result = await read(prepared.keys, nowMs);
    // Another gateway records an abort before it drops an intent. Without a record, all locks have stood together.
    if (await this.#deps.records.read(attempt.lock.intent.transaction, plan)) return undefined;
    // From now on, this gateway's writers record their aborts too, which `#inherit` relies on.
    return attempt.local.startCommit() ? { result } : undefined;
  }

  /**
   * Returns the age of the ticket's hold if another writer aborted that hold. The record notes the heir, so an age is
   * passed on once. A hold that was used or released has no record.
   */
  async #inherit(caller: Caller, ticket: string, times: RequestTimes): Promise<number | undefined> {
    const { coordinator, records } = this.#deps;
    const attempt = this.#open(caller, ticket);
    const nowMs = coordinator.clock.nowMs();
    if (nowMs > attempt.attemptUs / 1_000 + inheritanceMs) return undefined;
    const fingerprint = coordinator.random.hex(8);
    const modify = (before?: TransactionRecord) =>
      before && fail(before, { attempt, nowMs, fingerprint }, []);
    const record = await records.change(attempt.transaction, { modify, times });
    return record?.outcome?.fingerprint === fingerprint ? attempt.startedUs : undefined;
  }

  /** Ends a hold after a second, or when it loses a key. That is how this gateway learns of a commit through another. */
  async #watch(intent: HoldIntent, keys: readonly PlacedKey[]): Promise<void> {
    const { clock, random } = this.#deps.coordinator;
    const startMs = clock.monotonicMs();
    const times = { startMs, deadlineMs: startMs + attemptLeaseMs };
    let isLost = false;
    for (let poll = 0; !isLost; poll += 1) {
      const leftMs = times.deadlineMs - clock.monotonicMs();
      await clock.sleep(Math.max(0, Math.min(leftMs, backoffMs(pollBackoff, poll, random))));
      const key = keys[poll % keys.length];
      const isOver = clock.monotonicMs() >= times.deadlineMs;
      if (!key || isOver || !this.#granted.has(intent.transaction)) break;
      isLost = (await this.#isHeld(key, intent, times)) === false;
    }
    const hold = this.#take(intent);
    hold?.turn.leave({ hasCommitted: isLost });
    hold?.end();
  }

  /** Returns undefined if the key cannot be read. */
  #isHeld(key: PlacedKey, intent: HoldIntent, times: RequestTimes): Promise<boolean | undefined> {
    return readChosen(this.#deps.coordinator, key, times).then(
      ({ cell }) => isSameAttempt(intentOf(cell), intent),
      () => undefined,
    );
  }

  #take({ transaction }: HoldIntent): Hold | undefined {
    const hold = this.#granted.get(transaction);
    this.#granted.delete(transaction);
    return hold;
  }

  #open(caller: Caller, ticket: string): HoldIntent {
    const payload = this.#signer.verify('ticket', [holderOf(caller)], ticket, 'ticket');
    return JSON.parse(payload) as HoldIntent;
  }
}

/** All visitors of a tenant are one holder. */
function holderOf({ tenant, role, claims }: Caller): string {
  return JSON.stringify(role === 'USER' ? [tenant, claims?.['iss'], claims?.['sub']] : [tenant]);
}
