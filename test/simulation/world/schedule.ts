/** A task scheduled in virtual time. */
interface Planned {
  readonly atMs: number;
  readonly sequence: number;
  task: (() => void) | undefined;
}

/** The run hangs: no events remain or the time limit has passed. */
export class Stuck extends Error {}

/**
 * Virtual time: an event queue ordered by (time, sequence), so one seed gives one order.
 *
 * The microtask queue drains between events. The code under test waits only for promises and its clock, and the
 * language defines microtask order, so runs are deterministic.
 */
export class Schedule {
  /** Added to every wall clock. A scenario raises it to let time pass without running that time's events. */
  skippedMs = 0;
  #nowMs = 0;
  #sequence = 0;
  #events = 0;
  readonly #heap: Planned[] = [];

  /** Milliseconds since the run began. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Number of events run so far. */
  get events(): number {
    return this.#events;
  }

  /** Runs `task` after `delayMs` of virtual time; the returned function cancels it. */
  after(delayMs: number, task: () => void): () => void {
    const planned: Planned = {
      atMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      task,
    };
    push(this.#heap, planned);
    return () => (planned.task = undefined);
  }

  /** Runs events until `main` settles. Rejects with `Stuck` if it does not settle within `limitMs`. */
  async run<T>(main: Promise<T>, limitMs: number): Promise<T> {
    const state = { settled: false };
    const settle = (): void => void (state.settled = true);
    main.then(settle, settle);
    await inTurns(() => state.settled || this.#next(limitMs));
    return main;
  }

  /** Runs the next event. */
  #next(limitMs: number): false {
    let next = pop(this.#heap);
    while (next && !next.task) next = pop(this.#heap);
    if (!next?.task) throw new Stuck('nothing is planned any more, and a request is still open');
    if (next.atMs > limitMs) throw new Stuck(`a request is still open after ${limitMs} ms`);
    this.#nowMs = next.atMs;
    this.#events += 1;
    next.task();
    return false;
  }
}

/**
 * Calls `step` until it returns true. Node drains microtasks between immediates. They are queued in bursts, because an
 * event-loop iteration costs more than most events.
 */
function inTurns(step: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    let isOver = false;
    const item = (): void => {
      if (isOver) return;
      try {
        isOver = step();
        if (isOver) resolve();
      } catch (error) {
        isOver = true;
        reject(error as Error);
      }
    };
    const burst = (): void => {
      if (isOver) return;
      for (let index = 0; index < burstSize; index += 1) setImmediate(item);
      setImmediate(burst);
    };
    burst();
  });
}

const burstSize = 64;

function isBefore(a: Planned, b: Planned): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}

function push(heap: Planned[], planned: Planned): void {
  let at = heap.length;
  heap.push(planned);
  while (at > 0) {
    const parent = (at - 1) >> 1;
    if (!isBefore(planned, heap[parent]!)) break;
    heap[at] = heap[parent]!;
    at = parent;
  }
  heap[at] = planned;
}

function pop(heap: Planned[]): Planned | undefined {
  const first = heap[0];
  const last = heap.pop();
  if (!first || !last || heap.length === 0) return first;
  let at = 0;
  for (;;) {
    let child = 2 * at + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
    if (!isBefore(heap[child]!, last)) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = last;
  return first;
}
