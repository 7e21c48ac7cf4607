import type { Cancel, Clock } from '../../base/runtime/clock.ts';
import { SlotMap } from '../../base/runtime/slots.ts';
import { ballotOf, type Cell } from '../causality/cell.ts';
import { digestOf } from '../causality/cell-codec.ts';
import { refName } from '../replica/cell-ref.ts';
import { charsOf } from '../replica/guard/traffic.ts';
import { ReplicaError, type CallOptions, type CellStore } from '../replica/replica.ts';
import { holds, isBlind, joinInto, type JoinOutcome, type JoinRequest } from './join-into.ts';

/** An accept and a decided value are checked one by one, so they cannot share a swap. */
export type SharedJoinRequest = Omit<JoinRequest, 'accept' | 'decidedFor'>;
export type SharedJoinOptions = Pick<CallOptions, 'deadlineMs' | 'listsCheckedFor'>;

interface Join {
  readonly request: SharedJoinRequest;
  readonly options: SharedJoinOptions;
}

type Joins = [Join, ...Join[]];

interface Group {
  readonly joins: Joins;
  readonly outcome: Promise<JoinOutcome>;
  chars: number;
}

/** A join that takes longer probably has a broken connection, which the others need not share. */
const maxWaitMs = 500;
/** A join with less time would end a turn at once, and its deadline would then fail its group. */
const minLeftMs = 50;
/** A replica's in-flight limit does not count the joins that wait, so those beyond this size do not wait. */
const maxGroupChars = 1_000_000;

const turnsByStore = new WeakMap<CellStore, SlotMap<Turn>>();

/**
 * Like `joinInto`, but the joins of one key that arrive while another is in flight share the next swap, and its outcome.
 * Sent separately, each would make all the others fail and retry. See docs/internals/replica-calls.md#hot-keys.
 */
export function joinInTurn(
  clock: Clock,
  store: CellStore,
  request: SharedJoinRequest,
  options: SharedJoinOptions,
): Promise<JoinOutcome> {
  const joinAlone = (): Promise<JoinOutcome> => joinInto(store, request, options);
  // Only a swap to this very cell can retire it.
  if (request.retiresAs !== undefined) return joinAlone();
  if (isBlind(request)) return waitForTurn(store, request, options)?.then(joinAlone) ?? joinAlone();
  const name = turnName(request);
  const turn = turnsAt(store).get(name);
  if (!turn) return new Turn(clock, store, name).run({ request, options });
  return turn.addToNext({ request, options }) ?? joinAlone();
}

/** Returns a promise if a blind upsert must wait. A stream of them would make a swap fail again and again. */
export function waitForTurn(
  store: CellStore,
  request: Pick<JoinRequest, 'ref' | 'cell'>,
  options: SharedJoinOptions,
): Promise<unknown> | undefined {
  const turns = turnsAt(store);
  return turns.size === 0 ? undefined : turns.get(turnName(request))?.waitForEnd(options);
}

function turnsAt(store: CellStore): SlotMap<Turn> {
  let turns = turnsByStore.get(store);
  if (!turns) turnsByStore.set(store, (turns = new SlotMap()));
  return turns;
}

/** A replica can refuse a cell for its epoch or its ballot, so only cells that agree in both are sent as one. */
function turnName({ ref, cell }: Pick<JoinRequest, 'ref' | 'cell'>): string {
  return `${ref.epoch ?? ''}\0${ballotOf(cell)}\0${refName(ref)}`;
}

/** A join in flight, and the group that will follow it. */
class Turn {
  readonly #clock: Clock;
  readonly #store: CellStore;
  readonly #name: string;
  #next: Group | undefined;
  /** Resolves with the replica's cell, if the join has returned it. */
  #ending: PromiseWithResolvers<Cell | undefined> | undefined;
  #endsByMs = Infinity;
  #cancelTimer: Cancel | undefined;

  constructor(clock: Clock, store: CellStore, name: string) {
    this.#clock = clock;
    this.#store = store;
    this.#name = name;
  }

  async run({ request, options }: Join): Promise<JoinOutcome> {
    turnsAt(this.#store).set(this.#name, this);
    let stored: Cell | undefined;
    try {
      const outcome = await joinInto(this.#store, request, options);
      if (outcome.status === 'joined') stored = outcome.cell;
      return outcome;
    } finally {
      this.#end(stored);
    }
  }

  /** Ends the turn early if necessary, so that the caller keeps half of its time. Returns undefined if it has too little. */
  waitForEnd({ deadlineMs }: SharedJoinOptions): Promise<Cell | undefined> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (deadlineMs - nowMs < minLeftMs) return undefined;
    const waitMs = Math.min(maxWaitMs, (deadlineMs - nowMs) / 2);
    if (nowMs + waitMs < this.#endsByMs) {
      this.#endsByMs = nowMs + waitMs;
      this.#cancelTimer?.();
      this.#cancelTimer = this.#clock.after(waitMs, () => this.#end(undefined));
    }
    return (this.#ending ??= Promise.withResolvers()).promise;
  }

  /** Returns undefined if the group is full, or the join cannot wait. */
  addToNext(join: Join): Promise<JoinOutcome> | undefined {
    const chars = (this.#next?.chars ?? 0) + charsOf(join.request.cell);
    const ended = chars <= maxGroupChars && this.waitForEnd(join.options);
    if (!ended) return undefined;
    if (this.#next) this.#next.joins.push(join);
    else {
      const joins: Joins = [join];
      const outcome = ended.then((stored) =>
        new Turn(this.#clock, this.#store, this.#name).run(combine(joins, stored)),
      );
      this.#next = { joins, outcome, chars };
    }
    this.#next.chars = chars;
    const { joins, outcome } = this.#next;
    return outcome.then(
      async (shared) => outcomeFor(join, shared, await ended),
      (error: unknown) => {
        if (joins.length === 1) throw error;
        return this.#retryAlone(join, error);
      },
    );
  }

  /** The group may have failed for another member's reason, such as a shorter deadline. */
  async #retryAlone({ request, options }: Join, groupError: unknown): Promise<JoinOutcome> {
    if (this.#clock.monotonicMs() >= options.deadlineMs) throw groupError;
    return joinInto(this.#store, request, options).catch((error: unknown) => {
      const isUncertain = groupError instanceof ReplicaError && groupError.maybeApplied;
      throw isUncertain && error instanceof ReplicaError ? asMaybeApplied(error) : error;
    });
  }

  #end(stored: Cell | undefined): void {
    const turns = turnsAt(this.#store);
    if (turns.get(this.#name) === this) turns.delete(this.#name);
    this.#cancelTimer?.();
    this.#ending?.resolve(stored);
  }
}

/** Returns one join that delivers all the cells, within the strictest of their options. */
function combine(joins: Joins, stored: Cell | undefined): Join {
  const [{ request }] = joins;
  const { convergence } = request;
  const cell = joins.map((join) => join.request.cell).reduce((a, b) => convergence.join(a, b));
  // A right guess is always written, which would log a cell that the replica already holds.
  const isNeeded = stored && !holds(convergence, stored, cell);
  const guess = isNeeded ? { cell: stored, digest: digestOf(stored) } : request.guess;
  const least = (valueOf: (options: SharedJoinOptions) => number): number =>
    joins.reduce((min, { options }) => Math.min(min, valueOf(options)), Infinity);
  return {
    request: { ...request, cell, guess, swaps: true },
    options: {
      deadlineMs: least(({ deadlineMs }) => deadlineMs),
      listsCheckedFor: least(({ listsCheckedFor = Infinity }) => listsCheckedFor),
    },
  };
}

/** The group's swap wrote nothing for a member whose versions the replica already had. */
function outcomeFor({ request }: Join, shared: JoinOutcome, before: Cell | undefined): JoinOutcome {
  const wasHeld = before && request.convergence.reflects(before, request.cell.context);
  return wasHeld && shared.status === 'joined' ? { ...shared, wrote: false } : shared;
}

/** Keeps the error's class, on which callers act. It copies the error, because a whole batch can share it. */
function asMaybeApplied(error: ReplicaError): ReplicaError {
  const copy = Object.create(error) as ReplicaError;
  return Object.assign(copy, { maybeApplied: true });
}
