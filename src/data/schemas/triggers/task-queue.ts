/** The records of one keyspace that wait for their trigger, as far as they are in memory. It does no I/O. */
import {
  includes,
  merge,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';

/** A record whose handler must run. */
export interface Task {
  readonly key: string;
  /** The writes that the logs have shown. The task remains until a majority has them, or no replica does. */
  readonly seen: VersionVector;
  /** The version's ID if the record is deleted. It keeps the idempotency key the same after the tombstone is purged. */
  readonly deletion: string | undefined;
  /** The number of handlers in a row whose writes led to this one. It is 0 after anybody else's write. */
  readonly depth: number;
  /** The consecutive calls of the handler that failed. */
  readonly failures: number;
  /** The consecutive reads that failed, or lacked `seen`. */
  readonly rereads: number;
  /** Set if its failure is reported. A brief conflict is not. */
  readonly isFailing: boolean;
  /** In monotonic time. */
  readonly dueMs: number;
}

/** The number of tasks that move to or from storage together. */
export const pageTasks = 500;
/** Failing tasks have as much room again, so that they cannot push the others out to pages. */
const maxWaiting = 2 * pageTasks;

export function newTask(
  change: Pick<Task, 'key' | 'seen' | 'deletion' | 'depth'>,
  nowMs: number,
): Task {
  return { ...change, failures: 0, rereads: 0, isFailing: false, dueMs: nowMs };
}

/** Anybody else's write may have corrected the record, so it ends a wait. A handler's own write does not. */
function combine(a: Task, b: Task): Task {
  const [failed, other] = a.failures >= b.failures ? [a, b] : [b, a];
  const keepsWaiting = failed.failures > 0 && other.depth > 0;
  const seen = merge(a.seen, b.seen);
  return {
    key: a.key,
    seen,
    deletion: [failed, other].find((one) => one.deletion && includes(one.seen, seen))?.deletion,
    depth: Math.min(a.depth, b.depth),
    failures: failed.failures,
    rereads: Math.max(a.rereads, b.rereads),
    isFailing: a.isFailing || b.isFailing,
    dueMs: keepsWaiting ? failed.dueMs : Math.min(a.dueMs, b.dueMs),
  };
}

/** A key can be both running and waiting. It is not taken again until its run has finished. */
export class TaskQueue {
  readonly #waiting = new Map<string, Task>();
  readonly #running = new Map<string, Task>();

  get running(): number {
    return this.#running.size;
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#running.size === 0;
  }

  get isFull(): boolean {
    return this.#overflowing() !== undefined;
  }

  /** Counts the running tasks that are failing, or else the others. */
  countRunning(isFailing: boolean): number {
    let count = 0;
    for (const task of this.#running.values()) if (task.isFailing === isFailing) count += 1;
    return count;
  }

  /** Returns one task for each key, including those that are running. */
  all(): readonly Task[] {
    const all = new Map(this.#waiting);
    for (const task of this.#running.values()) addTo(all, task);
    return [...all.values()];
  }

  add(task: Task): void {
    addTo(this.#waiting, task);
  }

  /** Marks up to `count` due tasks as running. Either all of them are failing, or none is. */
  take(
    count: number,
    { nowMs, isFailing }: { nowMs: number; isFailing: boolean },
  ): readonly Task[] {
    const taken: Task[] = [];
    for (const task of this.#waiting.values()) {
      if (taken.length >= count) break;
      if (task.isFailing !== isFailing || task.dueMs > nowMs || this.#running.has(task.key))
        continue;
      this.#waiting.delete(task.key);
      this.#running.set(task.key, task);
      taken.push(task);
    }
    return taken;
  }

  /** Ends the run of a key. `next` is set if it must run again. */
  finish(key: string, next: Task | undefined): void {
    this.#running.delete(key);
    if (next) this.add(next);
  }

  /** Removes the page of tasks that are due last. Either all of them are failing, or none is. */
  evict(): readonly Task[] {
    const byDueTime = this.#overflowing()?.sort((a, b) => a.dueMs - b.dueMs) ?? [];
    const evicted = byDueTime.slice(-pageTasks);
    for (const { key } of evicted) this.#waiting.delete(key);
    return evicted;
  }

  /** Returns true if a stored page whose first task is like this one would soon have its turn. */
  needsPage({ dueMs, isFailing }: Pick<Task, 'dueMs' | 'isFailing'>): boolean {
    let earlier = 0;
    for (const task of this.#waiting.values())
      if (task.isFailing === isFailing && task.dueMs <= dueMs) earlier += 1;
    return earlier < pageTasks / 2;
  }

  #overflowing(): Task[] | undefined {
    if (this.#waiting.size <= maxWaiting) return undefined;
    const groups = Map.groupBy(this.#waiting.values(), ({ isFailing }) => isFailing);
    return groups.values().find(({ length }) => length > maxWaiting);
  }
}

function addTo(tasks: Map<string, Task>, task: Task): void {
  const known = tasks.get(task.key);
  tasks.set(task.key, known ? combine(known, task) : task);
}
