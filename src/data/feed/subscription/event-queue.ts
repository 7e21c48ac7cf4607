import type { Cell } from '../../../replication/causality/cell.ts';
import { evictedError, type FeedMemory, type Holding } from '../feed-memory.ts';

/** A producer that can wait, such as a snapshot, stays no further ahead than this. */
const maxSizeAhead = 262_144;

/** `create` runs only when the item is consumed, so dropped items cost nothing to build. */
export interface QueueItem<T> {
  readonly create: () => T | Promise<T>;
  /** Approximate memory use, in UTF-16 code units. */
  readonly size: number;
  readonly cells?: readonly Cell[];
}

type Next<T> = IteratorResult<T> | Promise<IteratorResult<T>>;

function consume<T>({ create }: QueueItem<T>): Next<T> {
  const value = create();
  return value instanceof Promise
    ? value.then((event) => ({ value: event, done: false }))
    : { value, done: false };
}

/**
 * A bounded queue between the feed and one subscriber, consumed as an async iterator.
 *
 * An async generator would not work: its `return()` waits behind a pending `next()`, so a subscription to a quiet key
 * would outlive its socket. Here `return()` ends a pending `next()` and calls `onClose` immediately.
 */
export class EventQueue<T> implements AsyncIterableIterator<T> {
  /** Counts the queued cells, and those that the producer keeps. If the gateway needs them back, the queue fails. */
  readonly holding: Holding | undefined;
  readonly #limits: { readonly maxLength: number; readonly maxSize: number };
  readonly #onClose: () => void;
  #items: QueueItem<T>[] = [];
  #size = 0;
  #consumers: { resolve: (result: Next<T>) => void; reject: (error: Error) => void }[] = [];
  #blockedProducers: (() => void)[] = [];
  #closed = false;
  #error: Error | undefined;

  constructor(
    limits: { readonly maxLength: number; readonly maxSize: number },
    onClose: () => void,
    memory?: FeedMemory,
  ) {
    this.holding = memory?.open(() => this.#abort());
    this.#limits = limits;
    this.#onClose = onClose;
  }

  get length(): number {
    return this.#items.length;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Returns false, and drops the item, if the queue is full. */
  push(item: QueueItem<T>): boolean {
    if (this.#closed) return true;
    const consumer = this.#consumers.shift();
    if (consumer) {
      consumer.resolve(consume(item));
      return true;
    }
    if (this.#items.length >= this.#limits.maxLength) return false;
    if (this.#items.length > 0 && this.#size + item.size > this.#limits.maxSize) return false;
    this.#items.push(item);
    this.#size += item.size;
    this.holding?.add(item.cells ?? []);
    return true;
  }

  /** Discards all queued items and queues `item` instead. */
  replace(item: QueueItem<T>): void {
    this.holding?.remove(this.#items.flatMap(({ cells = [] }) => cells));
    this.#items = [];
    this.#size = 0;
    this.push(item);
  }

  /** Resolves when the queue is at most half full, or closed. Producers use it for backpressure. */
  async waitForCapacity(): Promise<void> {
    while (!this.#closed && !this.#hasCapacity())
      await new Promise<void>((resolve) => this.#blockedProducers.push(resolve));
  }

  /** Ends the iteration with an error once the queued items have been consumed. */
  fail(error: Error): void {
    if (this.#closed) return;
    this.#error = error;
    const consumer = this.#consumers.shift();
    if (!consumer) return; // A later `next()` throws it.
    this.#close();
    consumer.reject(error);
  }

  next(): Promise<IteratorResult<T>> {
    const item = this.#items.shift();
    if (item) {
      this.#size -= item.size;
      this.holding?.remove(item.cells ?? []);
      if (this.#hasCapacity()) this.#wakeProducers();
      return Promise.resolve(consume(item));
    }
    if (this.#error) {
      const error = this.#error;
      this.#error = undefined;
      this.#close();
      return Promise.reject(error);
    }
    if (this.#closed) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => this.#consumers.push({ resolve, reject }));
  }

  return(): Promise<IteratorResult<T>> {
    this.#close();
    return Promise.resolve({ value: undefined, done: true });
  }

  throw(error: Error): Promise<IteratorResult<T>> {
    this.#close();
    return Promise.reject(error);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Drops the queued items. The cursor of the last consumed one still covers them. */
  #abort(): void {
    this.fail(evictedError());
    this.#close();
  }

  #hasCapacity(): boolean {
    const { maxLength, maxSize } = this.#limits;
    return this.#items.length <= maxLength / 2 && this.#size <= Math.min(maxSize / 2, maxSizeAhead);
  }

  #wakeProducers(): void {
    const producers = this.#blockedProducers;
    this.#blockedProducers = [];
    for (const resume of producers) resume();
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.holding?.close();
    this.#items = [];
    this.#size = 0;
    const consumers = this.#consumers;
    this.#consumers = [];
    for (const { resolve } of consumers) resolve({ value: undefined, done: true });
    this.#wakeProducers();
    this.#onClose();
  }
}
