/**
 * Lets synchronous code, such as a consensus decision, contain a computation that is too long for one turn of the event
 * loop. The code is abandoned at that point, the computation runs in slices, and the code then starts again and finds
 * the result. See docs/internals/request-path.md.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isDeepStrictEqual } from 'node:util';
import { Limiter } from './limiter.ts';
import {
  chargeSlice,
  finish,
  finishInSlices,
  inSlice,
  isSliceOver,
  type SliceClock,
  type Steps,
} from './time-slices.ts';

export interface Computation<Result> {
  /** The size of its input. */
  readonly chars: number;
  /** Everything that can change its result between two attempts. Compared by content. */
  readonly inputs: readonly unknown[];
  readonly steps: () => Steps<Result>;
}

/** A computation on this much input runs as one step. */
const maxCharsPerStep = 8_000;
/** Ends the attempts of work whose inputs keep changing. */
const maxOutcomes = 200;

interface Outcome {
  readonly inputs: readonly unknown[];
  /** Returns the result, or throws the error. */
  readonly repeat: () => unknown;
}

interface Attempt {
  readonly clock: SliceClock | undefined;
  /** False once the attempt has had its turn in the slice. */
  needsTurn: boolean;
  /** Set once the work has its lane. */
  readonly outcomes?: Outcome[];
}

class Pause extends Error {
  readonly computation: Computation<unknown>;

  constructor(computation: Computation<unknown>) {
    super('The work has to wait for a computation.');
    this.computation = computation;
  }
}

let current: Attempt | undefined;
const tenants = new AsyncLocalStorage<string>();

/** Runs a tenant's operation. Its long computations take turns with those of other tenants. */
export function inTurnsOf<Result>(tenant: string, operation: () => Result): Result {
  return tenants.run(tenant, operation);
}

/** Returns the result of a computation. It can pause only within `withPauses`. */
export function resultOf<Result>(computation: Computation<Result>): Result {
  const attempt = current;
  const run = (): Result => finish(computation.steps());
  if (!attempt) return run();
  const { clock } = attempt;
  if (computation.chars > maxCharsPerStep) {
    const known = findOutcome(computation.inputs);
    if (known) return known.repeat() as Result;
    if ((attempt.outcomes?.length ?? 0) < maxOutcomes) throw new Pause(computation);
  } else if (clock && attempt.needsTurn && isSliceOver(clock)) throw new Pause(computation);
  attempt.needsTurn = false;
  return clock ? chargeSlice(clock, run) : run();
}

/** Returns the same value, such as the time, to all the attempts that share their computations. */
export function sameInEachAttempt<Value>(name: string, read: () => Value): Value {
  if (!current?.outcomes) return read();
  const known = findOutcome([name]);
  if (known) return known.repeat() as Value;
  const value = read();
  current.outcomes.push({ inputs: [name], repeat: () => value });
  return value;
}

function findOutcome(inputs: readonly unknown[]): Outcome | undefined {
  return current?.outcomes?.find((outcome) => isDeepStrictEqual(outcome.inputs, inputs));
}

/**
 * Runs `work`, and lets other requests run during its calls of `resultOf`. The work must be synchronous and safe to
 * repeat, and must not catch unknown errors. Returns a promise only if it has to wait.
 */
export function withPauses<Result>(
  clock: SliceClock,
  work: () => Result,
): Result | Promise<Result> {
  const result = tryWork({ clock, needsTurn: true }, work);
  return result instanceof Pause ? resume(clock, work, result) : result;
}

/**
 * For a caller that cannot wait, but can do without the result. Returns undefined if `work` needs a long computation or,
 * given a clock, any computation after the slice is over.
 */
export function unlessLong<Result>(work: () => Result, clock?: SliceClock): Result | undefined {
  const result = tryWork({ clock, needsTurn: true }, work);
  return result instanceof Pause ? undefined : result;
}

/** Like `unlessLong`, for the work of `withPauses`, which then waits only for its turn in a slice. */
export function inTurnUnlessLong<Result>(work: () => Result): Result | undefined {
  if (!current) return unlessLong(work);
  const result = tryWork(current, work);
  if (!(result instanceof Pause)) return result;
  if (result.computation.chars <= maxCharsPerStep) throw result;
  return undefined;
}

/** Like `items.map`, where each call is the work of `withPauses`. */
export function mapWithPauses<Item, Result>(
  clock: SliceClock,
  items: readonly Item[],
  transform: (item: Item) => Result,
): Result[] | Promise<Result[]> {
  const done: Result[] = [];
  const work = (): Promise<unknown> | undefined => {
    while (done.length < items.length) {
      const result = withPauses(clock, () => transform(items[done.length] as Item));
      if (result instanceof Promise) return result.then((value) => done.push(value));
      done.push(result);
    }
    return undefined;
  };
  const finishing = work()?.then(async () => {
    for (let waiting = work(); waiting; waiting = work()) await waiting;
    return done;
  });
  return finishing ?? done;
}

async function resume<Result>(
  clock: SliceClock,
  work: () => Result,
  { computation: { chars } }: Pause,
): Promise<Result> {
  const tryInTurn = (attempt: Pick<Attempt, 'outcomes'>) =>
    inSlice(clock, () => tryWork({ ...attempt, clock, needsTurn: false }, work));
  if (chars <= maxCharsPerStep) {
    const result = await tryInTurn({});
    return result instanceof Pause ? resume(clock, work, result) : result;
  }
  // The work starts again before anything is computed, because its deadline may have passed in the queue.
  return laneOf(clock, chars).run(async () => {
    for (const outcomes: Outcome[] = []; ;) {
      const result = await tryInTurn({ outcomes });
      if (!(result instanceof Pause)) return result;
      const { inputs, steps } = result.computation;
      const repeat = await finishInSlices(clock, steps()).then(
        (value) => () => value,
        (error: unknown) => () => {
          throw error;
        },
      );
      outcomes.push({ inputs, repeat });
    }
  }, tenants.getStore());
}

function tryWork<Result>(attempt: Attempt, work: () => Result): Result | Pause {
  try {
    return runAs(attempt, work);
  } catch (error) {
    if (error instanceof Pause) return error;
    throw error;
  }
}

function runAs<Result>(attempt: Attempt | undefined, work: () => Result): Result {
  const outer = current;
  current = attempt;
  try {
    return work();
  } finally {
    current = outer;
  }
}

const lanes = new WeakMap<SliceClock, { small?: Limiter; large?: Limiter }>();

/**
 * A paused computation holds many times the memory of its input, so only one runs at a time. Small inputs have their
 * own lane, so that they do not wait for the largest. Admission limits the number of requests that can wait here.
 */
function laneOf(clock: SliceClock, chars: number): Limiter {
  const all = lanes.get(clock) ?? {};
  lanes.set(clock, all);
  const lane = chars > 16 * maxCharsPerStep ? 'large' : 'small';
  return (all[lane] ??= new Limiter({ maxRunning: 1, maxQueued: Infinity }));
}
