import { detached } from '../../../base/runtime/detached.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';

/** Beyond this many, the gap is sent whether or not the subscriber can see one of the keys. */
const maxDeferredKeys = 1_000;

export interface OlderStatesOptions {
  readonly seen: Pick<SeenKeys, 'evictions'>;
  /** See `SubscriptionOptions.mayHideKeys`. */
  readonly mayHideKeys: boolean;
}

/** Decides when to warn that a key's next state may be older than the client's. One gap serves until the next eviction. */
export class OlderStates {
  readonly #options: OlderStatesOptions;
  readonly #onGap: () => void;
  #evictionsAtGap: number | undefined;
  /** The keys whose gap waits until the subscriber is shown one of them. */
  #deferred: { readonly keys: Set<string>; readonly requestGap: () => void } | undefined;

  constructor(options: OlderStatesOptions, onGap: () => void) {
    this.#options = options;
    this.#onGap = onGap;
  }

  add(key: string): void {
    const { seen, mayHideKeys } = this.#options;
    if (this.#evictionsAtGap === seen.evictions) return;
    const { keys } = (this.#deferred ??= { keys: new Set(), requestGap: () => this.#sendGap() });
    if (keys.add(detached(key)).size > maxDeferredKeys || !mayHideKeys) this.#sendGap();
  }

  /** See `requestGap` in `ChangeEvent`. */
  gapRequestFor(key: string): (() => void) | undefined {
    return this.#deferred?.keys.has(key) ? this.#deferred.requestGap : undefined;
  }

  #sendGap(): void {
    this.#deferred = undefined;
    this.#evictionsAtGap = this.#options.seen.evictions;
    this.#onGap();
  }
}
