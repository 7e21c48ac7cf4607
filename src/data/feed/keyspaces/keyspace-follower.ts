import { checkOpen, keyspaceNotFound } from '../../metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { ChangeEvent } from '../change-event.ts';
import { generationOf } from './generations.ts';
import type { MoveStep } from './moves.ts';
import type { Subscription } from '../subscription/subscription.ts';
import type { Replacement } from '../subscription/contract.ts';

/** A subscription to one generation of a keyspace. */
export interface Generation {
  readonly subscription: Pick<
    Subscription<ChangeEvent>,
    'queue' | 'start' | 'onMove' | 'emitBookmark'
  >;
  /** Returns an error if the subscription cannot continue under these settings of its generation. */
  readonly check?: (keyspace: Keyspace) => Error | undefined;
  /** Returns true if a successor must take over under these settings. */
  readonly isOutdated?: (keyspace: Keyspace) => boolean;
  /** Follows the keys to their current replicas. `step` is set if data may have moved since the last call. */
  readonly relocate: (step?: MoveStep) => void;
  /** The latest known settings of this generation. */
  keyspace: Keyspace;
}

export interface FollowerLimits {
  /** How long a subscription waits for the replicas before it continues without the unresponsive ones. */
  readonly readyMs: number;
  /**
   * The wait between noticing a drop and reporting it. Other gateways cache the old keyspace this long, and a client
   * that rereads after the gap must not get it from them. A restore also creates the new keyspace within this time.
   */
  readonly replaceMs: number;
  /** How long a subscription waits for a restore before it ends with the retryable KEYSPACE_RESTORING. */
  readonly restoreMs: number;
}

interface FollowerOptions {
  readonly clock: Clock;
  readonly limits: FollowerLimits;
  readonly first: Generation;
  readonly schemaVersion: number | undefined;
  /** Creates a subscription that starts with a gap. Throws if the new keyspace does not allow its level or lacks its index. */
  readonly successor: (keyspace: Keyspace, replacement: Replacement) => Generation;
  readonly onClose: () => void;
}

/**
 * The event stream of one subscriber, who follows a keyspace by name. If another keyspace takes the name, the stream
 * continues with a gap and that keyspace's changes. If none does, it ends with KEYSPACE_NOT_FOUND.
 */
export class KeyspaceFollower implements AsyncIterableIterator<ChangeEvent> {
  readonly #options: FollowerOptions;
  #current: Generation;
  /** The successor, while it waits for the replicas. */
  #starting: Generation | undefined;
  /** When the drop or conversion was noticed, and the storage name of the keyspace that has taken the name since. */
  #dropped: { readonly atMs: number; successor: string | undefined } | undefined;
  #schemaVersion: number | undefined;
  #isClosed = false;

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#current = options.first;
    this.#schemaVersion = options.schemaVersion;
  }

  /** Handles the result of a directory poll. */
  update(found: Keyspace | undefined): void {
    const current = this.#current.keyspace;
    if (found?.storageName === current.storageName) this.#adopt(found);
    // A lagging replica can report an earlier generation.
    else if (!this.#starting && (!found || generationOf(found) > generationOf(current)))
      this.#replaceWhenDue(found, 'replaced');
  }

  /** The layers above check the schema at each event, so a bookmark makes a quiet subscription follow a push. */
  noteSchemaVersion(version: number | undefined): void {
    if (version === undefined || version === this.#schemaVersion) return;
    if (this.#current.subscription.emitBookmark()) this.#schemaVersion = version;
  }

  relocate(step: MoveStep | undefined): void {
    this.#current.relocate(step);
    this.#starting?.relocate(step);
  }

  async next(): Promise<IteratorResult<ChangeEvent>> {
    for (;;) {
      const current = this.#current;
      try {
        const result = await current.subscription.queue.next();
        if (result.done !== true || current === this.#current) return result;
      } catch (error) {
        this.#close();
        throw error;
      }
    }
  }

  return(): Promise<IteratorResult<ChangeEvent>> {
    this.#close();
    return Promise.resolve({ value: undefined, done: true });
  }

  throw(error: Error): Promise<IteratorResult<ChangeEvent>> {
    this.#close();
    return Promise.reject(error);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #adopt(found: Keyspace): void {
    const { replicationFactor, version } = this.#current.keyspace;
    this.#current.keyspace = found;
    if (found.version !== version || found.replicationFactor !== replicationFactor)
      this.#current.relocate();
    const error = this.#current.check?.(found);
    if (error) this.#current.subscription.queue.fail(error);
    else if (!this.#starting && this.#current.isOutdated?.(found))
      this.#replaceWhenDue(found, 'converted');
  }

  #replaceWhenDue(found: Keyspace | undefined, replacement: Replacement): void {
    const { clock, limits } = this.#options;
    const nowMs = clock.monotonicMs();
    const successor = found?.storageName;
    // Gateways may also have cached a successor that was dropped in turn.
    if (!this.#dropped || (this.#dropped.successor ?? successor) !== successor)
      this.#dropped = { atMs: nowMs, successor };
    this.#dropped.successor = successor;
    const waitedMs = nowMs - this.#dropped.atMs;
    if (waitedMs < (found?.isBeingRestored ? limits.restoreMs : limits.replaceMs)) return;
    this.#switchTo(found, replacement).catch((error: unknown) => {
      const cause = error instanceof Error ? error : new Error(String(error));
      this.#current.subscription.queue.fail(cause);
    });
  }

  async #switchTo(found: Keyspace | undefined, replacement: Replacement): Promise<void> {
    if (!found) throw keyspaceNotFound(this.#current.keyspace.name);
    const next = this.#options.successor(checkOpen(found), replacement);
    this.#starting = next;
    // The stream is live already, so the subscriber needs no opening bookmark.
    const isLive = await next.subscription.start(this.#options.limits.readyMs, { bookmark: false });
    this.#starting = undefined;
    // If it could not start, the next poll tries again.
    if (!isLive || this.#isClosed) return void next.subscription.queue.return();
    const old = this.#current;
    [this.#current, this.#dropped] = [next, undefined];
    await old.subscription.queue.return();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    void this.#current.subscription.queue.return();
    void this.#starting?.subscription.queue.return();
    this.#options.onClose();
  }
}
