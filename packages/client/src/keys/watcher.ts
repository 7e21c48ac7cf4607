import type { ApolloLink, Observable } from '@apollo/client';
import { backoffMs, withJitter } from '../backoff.ts';
import { asError, hasCode } from '../errors.ts';
import { retryAfterMsOf } from '../links/retry-policy.ts';
import { scheduleRetry } from '../network.ts';
import { feedSubscription, type FeedEvent, type Selection } from './documents.ts';
import { selects } from '../sync/key-order.ts';
import type { KeyState } from './key-state.ts';
import type { KeyStore } from './key-store.ts';
import { errorOf, type Transport } from '../sync/transport.ts';

/** The parts of a user's store that a watcher needs. */
export interface WatcherHost {
  readonly transport: Transport;
  readonly keys: KeyStore;
  /** Whether data must stay hidden until the next user check finishes. */
  readonly needsUserCheck: boolean;
  checkUser(): unknown;
  /** Registers a running watcher. Returns a function that removes it. */
  register(watcher: Watcher): () => void;
  /** Returns whether a running list shows this key, and so keeps it up to date. */
  isListed(state: KeyState): boolean;
  onGap(keyspace: string): void;
  /** Reports that a read which started at this logical time found none of a watcher's keys readable. */
  onDenied(watcher: Watcher, startedAt: number): void;
  onGatewayReached(): void;
}

const readBackoff = { firstMs: 1_000, maxMs: 15_000 };
const feedBackoff = { firstMs: 1_000, maxMs: 60_000 };

/**
 * Keeps a selection of keys up to date while hooks subscribe to it. It reads immediately, reads again once the feed is
 * live and after each gap, and retries reads and feeds with backoff.
 */
export abstract class Watcher {
  readonly selection: Selection;
  protected readonly host: WatcherHost;
  /** The logical time since which the feed has missed no events, or Infinity while there is no feed. */
  protected liveAt = Infinity;
  protected isHidden: boolean;
  readonly #listeners = new Set<() => void>();
  #unregister: (() => void) | undefined;
  #readError: Error | undefined;
  #feedError: Error | undefined;
  #reads = 0;
  #readFailures = 0;
  #feedFailures = 0;
  #cancelRetry: (() => void) | undefined;
  #stopFeed: (() => void) | undefined;

  constructor(host: WatcherHost, selection: Selection) {
    this.host = host;
    this.selection = selection;
    this.isHidden = host.needsUserCheck;
  }

  protected get error(): Error | undefined {
    return [this.#readError, this.#feedError].find((error) => error && this.isReported(error));
  }

  protected get hasReadFailed(): boolean {
    return this.#readError !== undefined;
  }

  protected get isRunning(): boolean {
    return this.#unregister !== undefined;
  }

  /** Whether the last read was FORBIDDEN to a USER. */
  get isDenied(): boolean {
    return this.host.transport.deniesUser(this.#readError);
  }

  /** Whether a list makes this watcher's automatic reads unnecessary. */
  get reliesOnList(): boolean {
    return false;
  }

  /** Reads all visible keys. Only the first read may be stale: later ones must cover what the feed does not. */
  protected abstract read(isFirst: boolean): Promise<void>;
  /** Drops the cached snapshot. */
  protected abstract invalidate(): void;

  /** Returns whether the watcher's reads include this key. */
  covers(state: KeyState): boolean {
    return this.selects(state);
  }

  /** Returns whether the store must retain this key's state. */
  uses(state: KeyState): boolean {
    return this.selects(state);
  }

  /** Returns whether a change to this key can affect the watcher. */
  selects({ keyspace, key }: KeyState): boolean {
    return keyspace === this.selection.keyspace && selects(this.selection, key);
  }

  /** Returns whether the watcher is a list that has read this key and shows it. */
  lists(_state: KeyState): boolean {
    return false;
  }

  /** Handles a change to a key that the watcher selects. */
  keyChanged(_state: KeyState): void {
    this.notify();
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    if (!this.#unregister) this.#start();
    return () => {
      this.#listeners.delete(listener);
      // React unsubscribes and subscribes again within one commit.
      queueMicrotask(() => {
        if (this.#listeners.size === 0) this.stop();
      });
    };
  };

  /** Reads again immediately. On failure, it throws, sets the hooks' `error` and schedules a retry. */
  async refetch(isFirst = false): Promise<void> {
    this.#cancelRetry?.();
    const read = ++this.#reads;
    const startedAt = this.host.keys.tick();
    try {
      await this.read(isFirst);
      if (read === this.#reads) this.#readSucceeded();
    } catch (error) {
      if (read === this.#reads) this.#readFailed(asError(error), startedAt);
      throw error;
    }
  }

  /** Like `refetch`, but ignores the outcome. */
  refresh(isFirst = false): void {
    this.refetch(isFirst).catch(() => undefined);
  }

  /** Retries a failed read or feed without waiting for the backoff. */
  retryNow(): void {
    if (this.#readError) this.refresh();
    if (this.#feedError) this.#startFeed();
  }

  /** Restarts after `stop` if hooks are still subscribed. A user can sign out and back in before React renders. */
  revive(): void {
    if (this.#unregister || this.#listeners.size === 0) return;
    this.#start();
    this.notify();
  }

  /** Starts over with a new feed after the application clears the cache. */
  restart(): void {
    this.#startFeed();
    this.refresh();
    this.notify();
  }

  resubscribe(): void {
    this.#startFeed();
  }

  notify(): void {
    this.invalidate();
    for (const listener of [...this.#listeners]) listener();
  }

  stop(): void {
    this.#unregister?.();
    this.#cancelRetry?.();
    this.#stopFeed?.();
    this.#unregister = this.#readError = this.#feedError = undefined;
    this.#reads++;
    this.#readFailures = this.#feedFailures = 0;
    this.liveAt = Infinity;
    this.isHidden = this.host.needsUserCheck;
    this.invalidate();
  }

  /** Returns whether hooks show an error. It is retried either way. */
  protected isReported(_error: Error): boolean {
    return true;
  }

  protected onDenied(startedAt: number): void {
    this.host.onDenied(this, startedAt);
  }

  protected openFeed(): Observable<ApolloLink.Result> {
    return this.host.transport.observe(feedSubscription, this.selection);
  }

  protected applyEvent(event: FeedEvent): void {
    const { keys } = this.host;
    if (event.__typename === 'EntryChanged')
      keys.accept(this.selection.keyspace, event.entry, keys.tick());
  }

  #start(): void {
    this.#unregister = this.host.register(this);
    this.invalidate();
    this.refresh(true);
    this.#startFeed();
    if (!this.isHidden) return;
    void Promise.resolve(this.host.checkUser()).then(() => {
      this.isHidden = !this.#unregister;
      this.notify();
    });
  }

  #readSucceeded(): void {
    const hasRecovered = this.#readError !== undefined;
    this.#readFailures = 0;
    this.#readError = undefined;
    if (hasRecovered && this.#feedError) this.#startFeed();
    this.notify();
  }

  #readFailed(error: Error, startedAt: number): void {
    if (!this.#unregister) return;
    if (hasCode(error, 'KEYSPACE_NOT_FOUND')) this.host.keys.dropKeyspace(this.selection.keyspace);
    this.#readError = error;
    if (this.isDenied) this.onDenied(startedAt);
    const delayMs =
      retryAfterMsOf(error) + withJitter(backoffMs(this.#readFailures++, readBackoff));
    this.#cancelRetry = scheduleRetry(delayMs, () => this.refresh());
    this.notify();
  }

  #startFeed(): void {
    this.#stopFeed?.();
    this.liveAt = Infinity;
    let stop = (): void => undefined;
    const feed = { isStopped: false };
    this.#stopFeed = () => {
      feed.isStopped = true;
      stop();
    };
    const end = (error: Error | undefined): void => {
      if (!feed.isStopped) this.#feedEnded(error);
    };
    const subscription = this.openFeed().subscribe({
      next: (result) => {
        const error = errorOf(result);
        if (error) end(error);
        else if (!feed.isStopped)
          this.#onEvent((result as { data: { changes: FeedEvent } }).data.changes);
      },
      error: (error: unknown) => end(asError(error)),
      complete: () => end(undefined),
    });
    stop = () => subscription.unsubscribe();
    if (feed.isStopped) stop();
  }

  #feedEnded(error: Error | undefined): void {
    this.#stopFeed?.();
    if (!this.#unregister) return;
    const { keyspace } = this.selection;
    if (hasCode(error, 'KEYSPACE_NOT_FOUND') && this.liveAt < Infinity) {
      this.host.onGap(keyspace);
      this.host.keys.dropKeyspace(keyspace);
    }
    this.liveAt = Infinity;
    this.#feedError = error;
    const delayMs =
      retryAfterMsOf(error) + withJitter(backoffMs(this.#feedFailures++, feedBackoff));
    this.#stopFeed = scheduleRetry(delayMs, () => this.#startFeed());
    // No gap will report that access was revoked while the feed was disconnected.
    if (this.host.transport.deniesUser(error) && !this.isDenied) this.refresh();
    this.notify();
  }

  #onEvent(event: FeedEvent): void {
    const { keys } = this.host;
    const { keyspace } = this.selection;
    const isGap = event.__typename === 'FeedGap';
    if (isGap) this.host.onGap(keyspace);
    if (isGap || this.liveAt === Infinity) {
      this.liveAt = keys.tick();
      this.#feedFailures = 0;
      // After access returns, the first read may reach a gateway that still denies it.
      if (this.isDenied) this.#readFailures = 0;
      this.#feedError = undefined;
      this.refresh();
      this.notify();
    }
    this.applyEvent(event);
    this.host.onGatewayReached();
  }
}
