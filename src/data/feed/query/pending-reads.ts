import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import type { Limiter } from '../../../base/runtime/limiter.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface PendingReadsOptions {
  readonly clock: Clock;
  readonly limiter: Limiter;
  readonly delayMs: number;
  /** Returns undefined if it fails. */
  readonly read: (key: string) => Promise<Cell | undefined>;
  /** Merges what `onRead` will need, and may pause. Until it returns, the key stays pending. */
  readonly prepare: (key: string, state: Cell) => unknown;
  /** `state` is undefined if the read failed. It is then tried again. */
  readonly onRead: (key: string, state: Cell | undefined) => void;
}

interface PendingRead {
  /** A cursor from before the oldest report that is not settled. */
  readonly cursor: FeedCursor;
  dueMs: number;
  /** False if more reports can make the read unnecessary. */
  isRequired: boolean;
  hasFailed: boolean;
  /** True if a report has arrived since the last read started, which the read may have missed. */
  hasNewReport: boolean;
}

const batchSize = 20;
/** The longest pause during an outage, as a multiple of `delayMs`. */
const maxBackoff = 8;

/** The keys of a live query whose state the reports have not settled, and the reads that settle them. */
export class PendingReads {
  readonly #options: PendingReadsOptions;
  /** Oldest first. */
  readonly #reads = new Map<string, PendingRead>();
  #timer: { readonly dueMs: number; readonly cancel: Cancel } | undefined;
  #isRunning = false;
  #isClosed = false;
  #failedBatches = 0;

  constructor(options: PendingReadsOptions) {
    this.#options = options;
  }

  has(key: string): boolean {
    return this.#reads.has(key);
  }

  /** A cursor that leads back to every pending key. No event may have a later one. */
  get oldestCursor(): FeedCursor | undefined {
    return this.#reads.values().next().value?.cursor;
  }

  /** Returns whether the key's events must wait for a read. They stop waiting once it has failed. */
  blocks(key: string): boolean {
    const read = this.#reads.get(key);
    return read !== undefined && read.isRequired && !read.hasFailed;
  }

  /** A required read starts immediately. Any other starts after the delay, unless `confirm` comes first. */
  add(key: string, { cursor, isRequired }: Pick<PendingRead, 'cursor' | 'isRequired'>): void {
    if (this.#isClosed) return;
    const { clock, delayMs } = this.#options;
    const dueMs = clock.monotonicMs() + (isRequired ? 0 : delayMs);
    const read = this.#reads.get(key) ?? {
      cursor,
      dueMs,
      isRequired,
      hasFailed: false,
      hasNewReport: true,
    };
    this.#reads.set(key, read);
    read.hasNewReport = true;
    if (!read.hasFailed) read.dueMs = Math.min(read.dueMs, dueMs);
    read.isRequired ||= isRequired;
    this.#wakeAt(read.dueMs);
  }

  /** Call it when every report of the key has been confirmed. */
  confirm(key: string): void {
    const read = this.#reads.get(key);
    if (read?.isRequired) read.hasNewReport = false;
    else this.#reads.delete(key);
  }

  clear(): void {
    this.#reads.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.#reads.clear();
    this.#timer?.cancel();
  }

  #wakeAt(dueMs: number): void {
    if (this.#isRunning || dueMs >= (this.#timer?.dueMs ?? Infinity)) return;
    const { clock } = this.#options;
    this.#timer?.cancel();
    const delayMs = Math.max(0, dueMs - clock.monotonicMs());
    this.#timer = { dueMs, cancel: clock.after(delayMs, () => void this.#run()) };
  }

  /** Backs off once every read has failed, because all live queries of a gateway retry during an outage. */
  async #run(): Promise<void> {
    const { clock, limiter, delayMs } = this.#options;
    [this.#timer, this.#isRunning] = [undefined, true];
    const hasProgressed = await limiter.run(() => this.#readBatch()).catch(() => false);
    this.#isRunning = false;
    let dueMs = Infinity;
    for (const read of this.#reads.values()) dueMs = Math.min(dueMs, read.dueMs);
    if (hasProgressed) this.#failedBatches = 0;
    const backoff = { initialMs: delayMs, maxMs: maxBackoff * delayMs };
    const pauseMs = hasProgressed ? 0 : backoffMs(backoff, this.#failedBatches++);
    this.#wakeAt(Math.max(dueMs, clock.monotonicMs() + pauseMs));
  }

  /** Keys that have not failed go first, because their events are waiting. */
  async #readBatch(): Promise<boolean> {
    const nowMs = this.#options.clock.monotonicMs();
    const due = [...this.#reads].filter(([, { dueMs }]) => dueMs <= nowMs);
    due.sort(([, a], [, b]) => Number(a.hasFailed) - Number(b.hasFailed) || a.dueMs - b.dueMs);
    const batch = due.slice(0, batchSize).map(([key, read]) => this.#read(key, read));
    const results = await Promise.all(batch);
    return results.length === 0 || results.includes(true) || this.#hasUntriedKeys();
  }

  #hasUntriedKeys(): boolean {
    return this.#reads.values().some(({ hasFailed }) => !hasFailed);
  }

  async #read(key: string, read: PendingRead): Promise<boolean> {
    const { clock, delayMs, prepare, onRead } = this.#options;
    read.hasNewReport = false;
    const state = await this.#options.read(key);
    return withPauses(clock, () => {
      if (this.#reads.get(key) !== read) return true;
      if (state) {
        // `confirm` must not drop the key during a pause.
        read.isRequired = true;
        prepare(key, state);
      }
      Object.assign(read, { hasFailed: !state, dueMs: clock.monotonicMs() + delayMs });
      if (state) this.#finish(key, read);
      onRead(key, state);
      return state !== undefined;
    });
  }

  /** A key with a newer report keeps its place in the order, and therefore its cursor. */
  #finish(key: string, read: PendingRead): void {
    read.isRequired = false;
    if (!read.hasNewReport) this.#reads.delete(key);
  }
}
