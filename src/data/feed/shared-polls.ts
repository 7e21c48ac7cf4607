import type { Cancel, Clock } from '../../base/runtime/clock.ts';

/** `last` is the result of the previous successful read. */
type Read<T> = (last: T | undefined) => Promise<T>;

interface Poll<T> {
  readonly listeners: Set<(value: T) => void>;
  cancel: Cancel;
}

/**
 * Polls each record that has subscribers, once for all of them. A drop, a restore or a schema push through another
 * gateway or the command line leaves nothing in a keyspace's own change log.
 */
export class SharedPolls<T> {
  readonly #clock: Clock;
  readonly #everyMs: number;
  readonly #polls = new Map<string, Poll<T>>();

  constructor(clock: Clock, everyMs: number) {
    this.#clock = clock;
    this.#everyMs = everyMs;
  }

  /** Calls the listener after every successful poll until it is canceled. Listeners of one ID share the first `read`. */
  watch(id: string, read: Read<T>, listener: (value: T) => void): Cancel {
    const poll = this.#polls.get(id) ?? this.#start(read);
    this.#polls.set(id, poll);
    poll.listeners.add(listener);
    return () => {
      if (!poll.listeners.delete(listener) || poll.listeners.size > 0) return;
      poll.cancel();
      this.#polls.delete(id);
    };
  }

  #start(read: Read<T>): Poll<T> {
    let last: T | undefined;
    const schedule = (): Cancel => this.#clock.after(this.#everyMs, () => void run());
    const run = async (): Promise<void> => {
      await read(last).then(
        (value) => {
          last = value;
          for (const listener of poll.listeners) listener(value);
        },
        // A failed read says nothing about the record.
        () => undefined,
      );
      if (poll.listeners.size > 0) poll.cancel = schedule();
    };
    const poll: Poll<T> = { listeners: new Set(), cancel: schedule() };
    return poll;
  }
}
