import { backoffMs, withJitter } from '../backoff.ts';
import { isUnauthenticated } from '../errors.ts';
import { isTransientWriteError, retryAfterMsOf } from '../links/retry-policy.ts';
import { hasNetwork, onNetworkChange, scheduleRetry } from '../network.ts';

/**
 * A write that a gateway rejected with FORBIDDEN, or whose outcome stayed unknown until it could no longer be resent
 * safely. `isDenied(error)` tells them apart. It has been rolled back and is not retried.
 */
export interface DeniedWrite {
  readonly keyspace: string;
  readonly key: string;
  readonly error: Error;
  /** The value that was not saved, or undefined for a deletion. */
  readonly unsaved: unknown;
  /** Removes this write from `denied`. */
  readonly dismiss: () => void;
}

/** The status of the signed-in user's pending writes. */
export interface OutboxState {
  /** The number of writes that no gateway has confirmed yet. */
  readonly waiting: number;
  /** Whether the browser is offline or writes are being retried. */
  readonly isOffline: boolean;
  /** True while writes wait because the gateway rejects the credential. */
  readonly needsCredential?: boolean | undefined;
  /** The latest error from the persistent outbox, a write restored after a reload, or the refused records of a batch. */
  readonly error?: Error | undefined;
  /** The last denied write of up to 100 keys, oldest first. Undefined if there are none. */
  readonly denied?: readonly DeniedWrite[] | undefined;
}

export interface Delivery<Result> {
  /** Sends one attempt. Every attempt must use the same idempotency key. */
  readonly send: () => Promise<Result>;
  /** Returns whether to retry after this error. By default, outages and unknown outcomes are retried. */
  readonly isTemporary?: (error: unknown) => boolean;
}

const maxWrites = 1_000;
const maxDenied = 100;
const backoff = { firstMs: 500, maxMs: 10_000 };

/**
 * Queues unconfirmed writes and retries them until a gateway responds. Writes with the same queue key are sent one at a
 * time, in order.
 */
export class Outbox {
  /** Each returns whether closing the page now would lose a write of its queue. */
  readonly unsavedChecks = new Set<() => boolean>();
  readonly #queues = new Map<string, Promise<void>>();
  readonly #listeners = new Set<() => void>();
  readonly #sleepers = new Set<() => void>();
  /** The last error of each delivery that is being retried. */
  readonly #failing = new Map<object, unknown>();
  /** The number of queued requests. Unlike `waiting`, it excludes writes that were coalesced into another. */
  #size = 0;
  #error: Error | undefined;
  #denied: readonly DeniedWrite[] = [];
  #unsubscribeNetwork: () => void = () => undefined;
  #state: OutboxState = { waiting: 0, isOffline: !hasNetwork() };

  get state(): OutboxState {
    return this.#state;
  }

  /** Calls `listener` whenever `state` changes. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void {
    if (this.#listeners.size === 0)
      this.#unsubscribeNetwork = onNetworkChange(() => this.#publish());
    this.#publish();
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#unsubscribeNetwork();
    };
  }

  /**
   * Queues a write and resolves with its response. `createDelivery` runs when the write reaches the head of its queue.
   */
  async add<Result>(
    queueKey: string,
    createDelivery: () => Delivery<Result>,
    { ignoresLimit = false } = {},
  ): Promise<Result> {
    const rejection = ignoresLimit ? undefined : this.capacityError();
    if (rejection) throw rejection;
    this.#size++;
    try {
      return await this.count(this.enqueue(queueKey, () => this.#deliver(createDelivery())));
    } finally {
      this.#size--;
    }
  }

  /** Returns an error if the outbox is full. */
  capacityError(): Error | undefined {
    if (this.#size < maxWrites) return undefined;
    return new Error(
      `The outbox is full: ${this.#size} writes are waiting for a gateway (limit ${maxWrites}). This write was not queued; try again after reconnecting.`,
    );
  }

  /** Counts a write as waiting until it settles. */
  async count<Result>(write: Promise<Result>): Promise<Result> {
    this.#publish(this.#state.waiting + 1);
    try {
      return await write;
    } finally {
      this.#publish(this.#state.waiting - 1);
    }
  }

  /** Publishes an error that has no caller to reject. */
  report(error: Error): void {
    this.#error = error;
    this.#publish();
  }

  reportDenied(write: Omit<DeniedWrite, 'dismiss'>): void {
    const denied: DeniedWrite = {
      ...write,
      dismiss: () => this.#setDenied(this.#denied.filter((other) => other !== denied)),
    };
    const others = this.#denied.filter(
      ({ keyspace, key }) => keyspace !== write.keyspace || key !== write.key,
    );
    this.#setDenied([...others, denied].slice(-maxDenied));
  }

  #setDenied(denied: readonly DeniedWrite[]): void {
    this.#denied = denied;
    this.#publish();
  }

  /** Runs `task` once, without retries, after all earlier tasks with the same queue key have settled. */
  enqueue<Result>(queueKey: string, task: () => Promise<Result>): Promise<Result> {
    const done = (this.#queues.get(queueKey) ?? Promise.resolve()).then(task);
    const settled = done.then(
      () => undefined,
      () => undefined,
    );
    this.#queues.set(queueKey, settled);
    void settled.then(() => {
      if (this.#queues.get(queueKey) === settled) this.#queues.delete(queueKey);
    });
    return done;
  }

  /** Ends all backoff delays, because a gateway has responded. */
  wake(): void {
    for (const resume of [...this.#sleepers]) resume();
  }

  async #deliver<Result>(delivery: Delivery<Result>): Promise<Result> {
    const { send, isTemporary = isTransientWriteError } = delivery;
    try {
      for (let retry = 0; ; retry++) {
        try {
          const response = await send();
          if (this.#failing.has(delivery)) this.wake();
          return response;
        } catch (error) {
          if (!isTemporary(error)) throw error;
          this.#failing.set(delivery, error);
          this.#publish();
          await this.#sleep(withJitter(backoffMs(retry, backoff)), retryAfterMsOf(error));
        }
      }
    } finally {
      if (this.#failing.delete(delivery)) this.#publish();
    }
  }

  /** Waits out the gateway's `retryAfterMs` in full, followed by a backoff delay that `wake` can cut short. */
  async #sleep(delayMs: number, retryAfterMs: number): Promise<void> {
    if (retryAfterMs > 0) await new Promise((resolve) => setTimeout(resolve, retryAfterMs));
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        cancel();
        this.#sleepers.delete(wake);
        resolve();
      };
      const cancel = scheduleRetry(delayMs, wake);
      this.#sleepers.add(wake);
    });
  }

  #publish(waiting = this.#state.waiting): void {
    const next: OutboxState = {
      waiting,
      isOffline: !hasNetwork() || this.#failing.size > 0,
      ...([...this.#failing.values()].some(isUnauthenticated) && { needsCredential: true }),
      ...(this.#error && { error: this.#error }),
      ...(this.#denied.length > 0 && { denied: this.#denied }),
    };
    const fields = ['waiting', 'isOffline', 'needsCredential', 'error', 'denied'] as const;
    if (fields.every((field) => next[field] === this.#state[field])) return;
    this.#state = next;
    for (const listener of this.#listeners) listener();
  }
}
