const sliceMs = 20;

/** Part of `Clock`, whose module needs Node.js. The console bundles this one. */
export interface SliceClock {
  monotonicMs(): number;
  endOfTick(task: () => void): void;
}

interface Waiter {
  readonly resume: () => void;
  readonly estimatedMs: number;
}

/**
 * The time for long work in one turn of the event loop. All requests share it, or a hundred of them would hold the loop
 * for a hundred slices.
 */
class Slice {
  readonly #clock: SliceClock;
  #spentMs = 0;
  /** Work that got none of this slice goes first in the next. */
  #starved: Waiter[] = [];
  #served: Waiter[] = [];

  constructor(clock: SliceClock) {
    this.#clock = clock;
  }

  get isOver(): boolean {
    return this.#spentMs > sliceMs;
  }

  spend(ms: number): void {
    if (this.#spentMs === 0 && ms > 0) this.#clock.endOfTick(() => this.#restart());
    this.#spentMs += ms;
  }

  next(wasServed: boolean, estimatedMs = 0): Promise<void> {
    const waiters = wasServed ? this.#served : this.#starved;
    return new Promise((resume) => waiters.push({ resume, estimatedMs }));
  }

  #restart(): void {
    const waiting = [...this.#starved, ...this.#served];
    [this.#spentMs, this.#starved, this.#served] = [0, [], []];
    for (const waiter of waiting) {
      if (this.isOver) this.#starved.push(waiter);
      else {
        this.spend(waiter.estimatedMs);
        waiter.resume();
      }
    }
  }
}

const slices = new WeakMap<SliceClock, Slice>();

function sliceOf(clock: SliceClock): Slice {
  const slice = slices.get(clock) ?? new Slice(clock);
  slices.set(clock, slice);
  return slice;
}

/** Claims time for work that follows, and that cannot be measured. Returns a promise only if the work must wait. */
export function takeSlice(clock: SliceClock, estimatedMs: number): Promise<void> | undefined {
  const slice = sliceOf(clock);
  if (slice.isOver) return slice.next(false, estimatedMs);
  slice.spend(estimatedMs);
  return undefined;
}

export function isSliceOver(clock: SliceClock): boolean {
  return sliceOf(clock).isOver;
}

/** Runs a step at once, and counts its time toward the slice. */
export function chargeSlice<Result>(clock: SliceClock, step: () => Result): Result {
  const startMs = clock.monotonicMs();
  try {
    return step();
  } finally {
    sliceOf(clock).spend(Math.max(0, clock.monotonicMs() - startMs));
  }
}

/** Calls `step` until `isDone`, and lets other requests run in between. Returns a promise only if it has to wait. */
export function repeatInSlices(
  clock: SliceClock,
  isDone: () => boolean,
  step: () => void,
): Promise<void> | undefined {
  const slice = sliceOf(clock);
  /** Returns the wait for the next slice, unless the work is done. */
  const work = (): Promise<void> | undefined => {
    for (let wasServed = false, lastMs = clock.monotonicMs(); !isDone(); wasServed = true) {
      if (slice.isOver) return slice.next(wasServed);
      try {
        step();
      } finally {
        const nowMs = clock.monotonicMs();
        slice.spend(Math.max(0, nowMs - lastMs));
        lastMs = nowMs;
      }
    }
    return undefined;
  };
  return work()?.then(async () => {
    for (let waiting = work(); waiting; waiting = work()) await waiting;
  });
}

/** Like `items.map`, but lets other requests run whenever the event loop has been held for a while. */
export function mapInSlices<Item, Result>(
  clock: SliceClock,
  items: readonly Item[],
  transform: (item: Item) => Result,
): Result[] | Promise<Result[]> {
  const done: Result[] = [];
  const waiting = repeatInSlices(
    clock,
    () => done.length === items.length,
    () => done.push(transform(items[done.length] as Item)),
  );
  return waiting ? waiting.then(() => done) : done;
}

/** Runs one step that cannot pause, as soon as the slice has time left. Returns a promise only if it has to wait. */
export function inSlice<Result>(clock: SliceClock, step: () => Result): Result | Promise<Result> {
  const done = mapInSlices(clock, [step], (run) => run());
  return done instanceof Promise ? done.then(([result]) => result as Result) : (done[0] as Result);
}

/** A computation that can pause at each `yield`. */
export type Steps<Result> = Generator<void, Result, void>;

export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

export async function finishInSlices<Result>(
  clock: SliceClock,
  steps: Steps<Result>,
): Promise<Result> {
  let step: IteratorResult<void, Result> | undefined;
  await repeatInSlices(
    clock,
    () => step?.done === true,
    () => (step = steps.next()),
  );
  return step?.value as Result;
}
