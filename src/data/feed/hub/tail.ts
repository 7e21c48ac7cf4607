import type {
  ChangePage,
  ChangePosition,
  ChangeSession,
  ChangeSource,
  ChangeFilter,
} from '../../../replication/replica/change-source.ts';
import type { WriteNotice } from '../../../replication/replica/write-notice.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { WakePolicy } from './wake-policy.ts';

export interface TailOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** The log is read at least this often, because notifications can be lost. */
  readonly pollMs: number;
  /** The minimum delay before a read that a wake-up triggered. */
  readonly minIntervalMs: number;
  /** The limit to which that delay grows while reads find no relevant changes. */
  readonly maxIdleIntervalMs: number;
  readonly maxBackoffMs: number;
  /** Read numbers continue after this one, so that they differ from those of an earlier tail of the replica. */
  readonly lastRead: number;
}

export interface TailEvents {
  /** Returns the filter for the next read. */
  wanted(): ChangeFilter;
  /** Returns false if a write needs no read. */
  mayFollow(notice: WriteNotice): boolean;
  /** Called after each read. `window` is the number of the first read of the page's window. The next read waits for the result. */
  onPage(tail: Tail, page: ChangePage, window: number): Promise<void> | undefined;
  /** Called when the replica fails. The tail keeps retrying from its last position. */
  onLost(tail: Tail): void;
}

/** Follows one replica's change log over one connection. A replica that hangs blocks only its own tail. */
export class Tail {
  readonly id: string;
  readonly #source: ChangeSource;
  readonly #options: TailOptions;
  readonly #events: TailEvents;
  #position: ChangePosition | undefined;
  #session: ChangeSession | undefined;
  #stopped = false;
  #woken = false;
  /** True if a NOTIFY has arrived since the last read started. */
  #notified = false;
  /** Consecutive reads that found no relevant changes. */
  #emptyReads = 0;
  /** While true, a NOTIFY does not interrupt the sleep. */
  #isThrottled = false;
  #wakePolicy = new WakePolicy();
  #interruptSleep: (() => void) | undefined;
  #failures = 0;

  /** Numbers the reads, so that a caller can wait for one that starts after a given moment. */
  readsStarted: number;
  /** Whether the last read succeeded. */
  live = false;

  constructor(source: ChangeSource, options: TailOptions, events: TailEvents) {
    this.id = source.id;
    this.#source = source;
    this.#options = options;
    this.#events = events;
    this.readsStarted = options.lastRead;
  }

  /** True if the last attempt to reach the replica failed. Subscriptions do not wait for such a tail. */
  get isDown(): boolean {
    return !this.live && this.#failures > 0;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped = true;
    this.live = false;
    this.#session?.close();
    this.#interruptSleep?.();
  }

  /** Triggers a read, even if the tail is throttled. */
  wake(): void {
    this.#woken = true;
    this.#interruptSleep?.();
  }

  #onNotify(notices: readonly WriteNotice[] | undefined): void {
    const isIgnored =
      notices?.every((notice) => !this.#events.mayFollow(notice)) &&
      this.#wakePolicy.mayIgnore(this.#options.clock.monotonicMs(), notices.length);
    if (isIgnored) return;
    this.#notified = true;
    if (!this.#isThrottled) this.#interruptSleep?.();
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        await this.#follow();
      } catch (error) {
        if (this.#isStopped()) return;
        const reason = error instanceof Error ? error.message : 'unknown error';
        if (this.#failures === 0)
          this.#options.log.warn({ replica: this.id, reason }, 'failed to tail the change log');
      } finally {
        this.#session?.close();
        this.#session = undefined;
      }
      if (this.#isStopped()) return;
      this.live = false;
      this.#failures++;
      this.#events.onLost(this);
      const { random, maxBackoffMs } = this.#options;
      this.#woken = false;
      await this.#sleep(backoffMs({ initialMs: 100, maxMs: maxBackoffMs }, this.#failures, random));
    }
  }

  async #follow(): Promise<void> {
    const session = await this.#source.open({
      onWake: (notices) => this.#onNotify(notices),
      onLost: () => this.wake(),
    });
    this.#session = session;
    this.#wakePolicy = new WakePolicy();
    if (this.#isStopped()) return;
    this.#position ??= await session.head();
    let window = 0;
    for (let more = false; !this.#isStopped();) {
      const read = ++this.readsStarted;
      if (!more) window = read;
      this.#woken = false;
      this.#notified = false;
      const page = await session.read(this.#position, this.#events.wanted());
      if (this.#isStopped()) return;
      if (this.#failures > 0)
        this.#options.log.info({ replica: this.id }, 'resumed tailing the change log');
      this.#failures = 0;
      this.live = true;
      const logAdvanced = page.position.seen !== this.#position.seen;
      this.#position = page.position;
      more = page.kind === 'page' && page.more;
      const foundChanges = page.kind === 'gap' || page.changes.length > 0;
      this.#emptyReads = foundChanges ? 0 : this.#emptyReads + 1;
      const dispatching = this.#events.onPage(this, page, window);
      if (dispatching) {
        await dispatching;
        if (this.#isStopped()) return;
      }
      if (more) continue;
      const shouldListen = this.#wakePolicy.onRead({
        atMs: this.#options.clock.monotonicMs(),
        logAdvanced,
        foundChanges,
      });
      if (shouldListen !== undefined) await session.listen(shouldListen);
      await this.#idle();
    }
  }

  async #idle(): Promise<void> {
    const { pollMs, minIntervalMs, maxIdleIntervalMs, clock } = this.#options;
    const { mustPoll } = this.#wakePolicy;
    if (!this.#woken && this.#emptyReads > 0) {
      this.#isThrottled = true;
      await this.#sleep(
        backoffMs({ initialMs: minIntervalMs, maxMs: maxIdleIntervalMs }, this.#emptyReads),
      );
      this.#isThrottled = false;
      if (this.#hasWakeUp() || mustPoll) return;
      this.#emptyReads = 0;
    }
    if (this.#hasWakeUp()) await clock.sleep(minIntervalMs);
    else await this.#sleep(mustPoll ? minIntervalMs : pollMs);
  }

  #hasWakeUp(): boolean {
    return this.#woken || this.#notified;
  }

  #sleep(delayMs: number): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        this.#interruptSleep = undefined;
        resolve();
      };
      const cancel = this.#options.clock.after(delayMs, done);
      this.#interruptSleep = done;
    });
  }

  /** A method, so that TypeScript does not narrow the flag across an `await`. */
  #isStopped(): boolean {
    return this.#stopped;
  }
}
