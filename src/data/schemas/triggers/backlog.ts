import { Limiter } from '../../../base/runtime/limiter.ts';
import { maxDepth } from './causes.ts';
import { TaskQueue, type Task } from './task-queue.ts';
import {
  decodeTask,
  encodeTask,
  sizeOf,
  type Head,
  type LastError,
  type StoredTask,
  type TriggerRecords,
} from './trigger-records.ts';

interface BacklogDeps {
  readonly records: TriggerRecords;
  readonly term: number;
  /** `tenant/keyspace` */
  readonly key: string;
  readonly storageName: string;
}

interface Page {
  readonly count: number;
  readonly failing: number;
  /** The time at which its first task is due. */
  readonly dueMs: number;
}

/**
 * All tasks of one keyspace: a bounded queue in memory, and any number of stored pages.
 *
 * A page is written before a head lists it, and its slot is used again only once no stored head does. The stored head
 * and its pages therefore always have every task that was unfinished when that head was written.
 */
export class Backlog {
  readonly queue = new TaskQueue();
  lastError: LastError | undefined;
  processed = 0;
  /** Set it after any change to the queue. */
  hasChanged = false;
  readonly #deps: BacklogDeps;
  /** By slot. A consensus round leaves a row behind, so the keys of pages are reused. */
  readonly #pages: (Page | 'loaded' | undefined)[] = [];
  readonly #storage = new Limiter({ maxRunning: 1, maxQueued: Infinity });
  #isStored = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(deps: BacklogDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.queue.isEmpty && this.#pages.every((page) => typeof page !== 'object');
  }

  /** Continues from the head of an earlier term. */
  resume(head: Head, nowMs: number): void {
    for (const task of head.tasks) this.queue.add(revive(task, nowMs));
    for (const page of head.pages)
      this.#pages.push(page ? { count: page[0], failing: page[1], dueMs: nowMs } : undefined);
    this.lastError = head.lastError;
    this.processed = head.processed;
    this.#isStored = true;
    this.hasChanged = true;
  }

  /** Moves tasks to pages until the queue is within its limit. If this rejects, the term must end. */
  async spill(): Promise<void> {
    if (this.queue.isFull) await this.#inTurn(() => this.#spill());
  }

  /** Returns true if `load` has a page to load. */
  hasDuePage(nowMs: number): boolean {
    return this.#dueSlot(nowMs) !== undefined;
  }

  /** Moves the page whose turn has come to the queue. If this rejects, the term must end. */
  load(nowMs: number): Promise<void> {
    const { records, term, key } = this.#deps;
    return this.#inTurn(async () => {
      const due = this.#dueSlot(nowMs);
      if (!due) return;
      const page = await records.pages.read(`${key}/${due.slot}`);
      for (const task of page?.tasks ?? [])
        this.queue.add(page?.term === term ? decodeTask(task) : revive(task, due.dueMs));
      this.#pages[due.slot] = 'loaded';
      this.hasChanged = true;
      await this.#spill();
    });
  }

  /** Stores the head, or removes the backlog if it is empty. Returns its size. */
  save(trigger: string): Promise<ReturnType<typeof sizeOf>> {
    const { records, term, key, storageName } = this.#deps;
    return this.#inTurn(async () => {
      this.hasChanged = false;
      const tasks = this.queue.all().map(encodeTask);
      const pages = this.#pages.map((page): Head['pages'][number] =>
        typeof page === 'object' ? [page.count, page.failing] : null,
      );
      const size = sizeOf({ tasks, pages });
      if (size.failing === 0) this.lastError = undefined;
      if (size.waiting === 0) await this.#remove();
      else {
        const { processed, lastError } = this;
        const head = { term, storageName, trigger, tasks, pages, processed, lastError };
        await records.heads.write(key, head);
        this.#isStored = true;
        for (const [slot, page] of this.#pages.entries())
          if (page === 'loaded') this.#pages[slot] = undefined;
      }
      return size;
    });
  }

  /** Deletes the backlog of a keyspace that no longer exists. */
  discard(): Promise<void> {
    return this.#inTurn(() => this.#remove());
  }

  /** After a failure, memory may list a page that was never stored, so nothing more may be stored. */
  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#storage.run(async () => {
      if (this.#failure) throw this.#failure.error;
      return work().catch((error: unknown) => {
        this.#failure = { error };
        throw error;
      });
    });
  }

  async #remove(): Promise<void> {
    const { records, term, key } = this.#deps;
    this.processed = 0;
    if (this.#isStored) await records.heads.remove(key, term);
    this.#isStored = false;
    const slots = this.#pages.splice(0).length;
    // A gateway that died may have left further pages, which no head lists.
    for (let slot = 0, isUsed = slots > 0; isUsed; slot += 1)
      isUsed = (await records.pages.remove(`${key}/${slot}`, term)) || slot < slots;
  }

  async #spill(): Promise<void> {
    const { records, term, key } = this.#deps;
    while (this.queue.isFull) {
      const tasks = this.queue.evict();
      const free = this.#pages.indexOf(undefined);
      const slot = free < 0 ? this.#pages.length : free;
      this.#pages[slot] = {
        count: tasks.length,
        failing: tasks.filter(({ isFailing }) => isFailing).length,
        dueMs: Math.min(...tasks.map(({ dueMs }) => dueMs)),
      };
      this.hasChanged = true;
      await records.pages.write(`${key}/${slot}`, { term, tasks: tasks.map(encodeTask) });
    }
  }

  #dueSlot(nowMs: number): { readonly slot: number; readonly dueMs: number } | undefined {
    const firsts = new Map<boolean, { slot: number; dueMs: number; isFailing: boolean }>();
    for (const [slot, page] of this.#pages.entries()) {
      if (typeof page !== 'object' || page.dueMs > nowMs) continue;
      const isFailing = page.failing > 0;
      if (page.dueMs < (firsts.get(isFailing)?.dueMs ?? Infinity))
        firsts.set(isFailing, { slot, dueMs: page.dueMs, isFailing });
    }
    return [...firsts.values()]
      .sort((a, b) => a.dueMs - b.dueMs)
      .find((first) => this.queue.needsPage(first));
  }
}

/** A new term may have corrected code, so every task runs again, and one that was stopped may take a few more steps. */
function revive(stored: StoredTask, dueMs: number): Task {
  const task = decodeTask(stored);
  return { ...task, depth: Math.min(task.depth, maxDepth - 2), dueMs };
}
