import type { EntryKey, ReadReceipt } from './documents.ts';
import { KeyState, type Snapshot } from './key-state.ts';
import type { ReadOptions } from './key-store.ts';
import { laterReads } from './receipt.ts';
import { Watcher, type WatcherHost } from './watcher.ts';

export interface EntrySnapshot {
  readonly view: Snapshot;
  readonly error: Error | undefined;
  readonly receipt: ReadReceipt | undefined;
}

/** Keeps one key up to date. */
export class EntryWatcher extends Watcher {
  readonly #entryKey: EntryKey;
  readonly #options: ReadOptions;
  /** An empty placeholder used while the key's data is hidden. */
  readonly #unread: KeyState;
  #snapshot: EntrySnapshot | undefined;
  #reads = 0;
  #receipt: ReadReceipt | undefined;

  constructor(host: WatcherHost, entryKey: EntryKey, options: ReadOptions) {
    super(host, entryKey);
    this.#entryKey = entryKey;
    this.#options = options;
    this.#unread = new KeyState(entryKey);
    host.keys.seedFromCache(entryKey);
  }

  readonly getSnapshot = (): EntrySnapshot => {
    const { snapshot: view } = this.isHidden ? this.#unread : this.state;
    const { error } = this;
    const last = this.#snapshot;
    const receipt = this.#receipt;
    const isSame = last?.view === view && last.error === error && last.receipt === receipt;
    return isSame ? last : (this.#snapshot = { view, error, receipt });
  };

  protected get state(): KeyState {
    return this.host.keys.get(this.#entryKey);
  }

  protected async read(isFirst: boolean): Promise<void> {
    const options = isFirst ? this.#options : laterReads(this.#options);
    const read = ++this.#reads;
    const receipt = await this.host.keys.readKey(this.#entryKey, this.liveAt, options);
    if (read === this.#reads && this.#options.withReceipt) this.#receipt = receipt;
  }

  protected invalidate(): void {
    // `getSnapshot` compares with the store on every call.
  }
}
