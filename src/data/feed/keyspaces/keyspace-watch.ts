import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Caller, Store } from '../../service/store.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

/** Receives the keyspace that has the watched name now; undefined if there is none. */
export type KeyspaceListener = (keyspace: Keyspace | undefined) => void;

interface WatchOptions {
  readonly clock: Clock;
  readonly store: Pick<Store, 'keyspace'>;
  readonly everyMs: number;
}

interface Watch {
  readonly listeners: Set<KeyspaceListener>;
  cancel: Cancel;
}

/**
 * Polls the directory for each keyspace that has subscribers, once for all of them. A drop or a restore through another
 * gateway or the command line leaves nothing in the keyspace's own change log.
 */
export class KeyspaceWatch {
  readonly #options: WatchOptions;
  readonly #watched = new Map<string, Watch>();

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  /** Calls the listener after every successful poll until it is canceled. */
  watch(caller: Caller, name: string, listener: KeyspaceListener): Cancel {
    const id = `${caller.tenant}/${name}`;
    const watched = this.#watched.get(id) ?? this.#start(caller, name);
    this.#watched.set(id, watched);
    watched.listeners.add(listener);
    return () => {
      if (!watched.listeners.delete(listener) || watched.listeners.size > 0) return;
      watched.cancel();
      this.#watched.delete(id);
    };
  }

  #start(caller: Caller, name: string): Watch {
    const { clock, store, everyMs } = this.#options;
    const schedule = (): Cancel => clock.after(everyMs, () => void poll());
    const poll = async (): Promise<void> => {
      await store.keyspace(caller, name).then(
        (keyspace) => watched.listeners.forEach((listener) => listener(keyspace)),
        // An unreachable directory says nothing about the keyspace.
        () => undefined,
      );
      if (watched.listeners.size > 0) watched.cancel = schedule();
    };
    const watched: Watch = { listeners: new Set(), cancel: schedule() };
    return watched;
  }
}
