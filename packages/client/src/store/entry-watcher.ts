import type { Level, Place } from '../react/documents.ts';
import { KeyState, type Snapshot } from './key-state.ts';
import { Watcher, type WatcherHost } from './watcher.ts';

export interface EntrySnapshot {
  readonly view: Snapshot;
  readonly error: Error | undefined;
}

/** Keeps one key current. */
export class EntryWatcher extends Watcher {
  readonly #place: Place;
  readonly #consistency: Level | undefined;
  /** Stands in for the key while its data is hidden. */
  readonly #unread: KeyState;
  #snapshot: EntrySnapshot | undefined;

  constructor(host: WatcherHost, place: Place, consistency: Level | undefined) {
    super(host, place);
    this.#place = place;
    this.#consistency = consistency;
    this.#unread = new KeyState(place);
    host.keys.seedFromCache(place);
  }

  readonly getSnapshot = (): EntrySnapshot => {
    const { snapshot: view } = this.isHidden ? this.#unread : this.host.keys.get(this.#place);
    const { error } = this;
    const last = this.#snapshot;
    return last?.view === view && last.error === error ? last : (this.#snapshot = { view, error });
  };

  protected read(): Promise<void> {
    return this.host.keys.readKey(this.#place, this.liveAt, this.#consistency);
  }

  protected invalidate(): void {
    // `getSnapshot` compares with the store on every call.
  }
}
