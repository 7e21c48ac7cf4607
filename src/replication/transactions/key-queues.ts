/** A transaction's place in the queues of its keys. */
export interface Turn {
  /** True if no earlier transaction shares a key with this one. */
  readonly isFirst: boolean;
  /** The number of transactions on its keys that have committed since it joined. */
  readonly commitsSeen: number;
  /** Resolves when either of the above may have changed. */
  changed(): Promise<undefined>;
  /** Idempotent. */
  leave(options?: { readonly hasCommitted: boolean }): void;
}

interface Waiter {
  commitsSeen: number;
  signal: PromiseWithResolvers<undefined> | undefined;
}

/**
 * Orders the transactions of one gateway that share a key, so that they do not abort each other. A transaction joins all
 * its queues at once, so the order has no cycle. It has no effect on safety, which rests on intents.
 */
export class KeyQueues {
  readonly #queues = new Map<string, Set<Waiter>>();

  join(keys: readonly string[]): Turn {
    const waiter: Waiter = { commitsSeen: 0, signal: undefined };
    const queues = keys.map((key) => {
      const queue = this.#queues.get(key) ?? new Set();
      this.#queues.set(key, queue.add(waiter));
      return { key, queue };
    });
    return {
      get isFirst() {
        return queues.every(({ queue }) => firstOf(queue) === waiter);
      },
      get commitsSeen() {
        return waiter.commitsSeen;
      },
      changed: () => (waiter.signal ??= Promise.withResolvers()).promise,
      leave: ({ hasCommitted } = { hasCommitted: false }) => {
        for (const { key, queue } of queues) {
          if (!queue.delete(waiter)) continue;
          if (queue.size === 0) this.#queues.delete(key);
          if (hasCommitted) for (const other of queue) other.commitsSeen += 1;
          for (const other of hasCommitted ? queue : [firstOf(queue)]) wake(other);
        }
      },
    };
  }
}

function firstOf(queue: ReadonlySet<Waiter>): Waiter | undefined {
  return queue.values().next().value;
}

function wake(waiter: Waiter | undefined): void {
  waiter?.signal?.resolve(undefined);
  if (waiter) waiter.signal = undefined;
}
