import { FlowQueues } from './turns.ts';

export interface LimiterOptions {
  readonly maxRunning: number;
  /** Tasks that may wait for a slot. With 0, a task either starts immediately or is rejected. */
  readonly maxQueued: number;
}

export class QueueFullError extends Error {
  override readonly name = 'QueueFullError';

  constructor(maxQueued: number) {
    super(`Too many tasks are waiting (limit ${maxQueued}).`);
  }
}

/** Limits how many tasks run concurrently. Other tasks wait in order, and their flows take turns. */
export class Limiter {
  readonly #options: LimiterOptions;
  readonly #queue = new FlowQueues<string>();
  #running = 0;

  constructor(options: LimiterOptions) {
    this.#options = options;
  }

  /** Runs `task` when a slot is free. Rejects with `QueueFullError` if the queue is full. */
  async run<T>(task: () => Promise<T>, flow = ''): Promise<T> {
    const { maxRunning, maxQueued } = this.#options;
    if (this.#running < maxRunning) this.#running++;
    else if (this.#queue.size >= maxQueued) throw new QueueFullError(maxQueued);
    else await this.#queue.wait(flow);
    try {
      return await task();
    } finally {
      // The slot passes directly to the next task, so a new caller cannot jump the queue.
      if (!this.#queue.resumeNext()) this.#running--;
    }
  }
}

/**
 * Calls `task` for each item, with at most `maxRunning` calls in flight, and pulls items only as slots become free.
 * After a failure it starts no more calls, waits for those in flight, and rejects with the first error.
 */
export async function forEachLimited<T>(
  items: Iterable<T>,
  maxRunning: number,
  task: (item: T) => Promise<unknown>,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const errors: unknown[] = [];
  const work = async (): Promise<void> => {
    try {
      while (errors.length === 0) {
        const next = iterator.next();
        if (next.done) return;
        await task(next.value);
      }
    } catch (error) {
      errors.push(error);
    }
  };
  await Promise.all(Array.from({ length: maxRunning }, work));
  if (errors.length > 0) throw errors[0];
}

/**
 * Like `forEachLimited`, for tasks that compete for room. One that fails with an error for which `lacksRoom` holds runs
 * again alone after the others, so that concurrency within a request cannot make it fail.
 */
export async function forEachWithRoom<T>(
  items: Iterable<T>,
  maxRunning: number,
  task: (item: T) => Promise<unknown>,
  lacksRoom: (error: unknown) => boolean,
): Promise<void> {
  const postponed: T[] = [];
  await forEachLimited(items, maxRunning, async (item) => {
    try {
      await task(item);
    } catch (error) {
      if (maxRunning === 1 || !lacksRoom(error)) throw error;
      postponed.push(item);
    }
  });
  for (const item of postponed) await task(item);
}
