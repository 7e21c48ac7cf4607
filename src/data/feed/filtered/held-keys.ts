import { StoreError } from '../../../base/errors.ts';
import type { Entry } from '../../service/store.ts';
import { VisibleKeys } from '../live/visible-keys.ts';
import type { LiveFilter } from './contract.ts';

export interface HeldKeyLimits {
  readonly maxKeys: number;
  /** A seed stops after this many matches. The keys after them are unknown. */
  readonly maxSeedKeys: number;
  /** The number of unknown keys that are reported as having left, before a gap and a seed are cheaper. */
  readonly maxSpareDepartures: number;
}

/**
 * The keys that the subscriber of a filter may hold, from an event or from its own read. An event carries only the new
 * state, so this is how a key that stops matching is told from one that never did. A key that is unknown may be held.
 */
export class HeldKeys {
  readonly #filter: LiveFilter;
  readonly #limits: HeldKeyLimits;
  #keys: VisibleKeys;
  /** The links of held keys, where they are not empty. */
  readonly #links = new Map<string, string>();
  /** False if a seed would learn no more than the last one did. */
  #canSeed: boolean;
  #spareDepartures = 0;

  /** Every key starts unknown. */
  constructor(filter: LiveFilter, limits: HeldKeyLimits) {
    this.#filter = filter;
    this.#limits = limits;
    this.#keys = new VisibleKeys(limits.maxKeys);
    this.#keys.forget();
    this.#canSeed = !filter.revealsOverTime;
  }

  /** True if enough departures were reported for unknown keys. */
  get needsSeed(): boolean {
    return this.#canSeed && this.#spareDepartures >= this.#limits.maxSpareDepartures;
  }

  /** Learns the current matches. It is valid only if the subscriber then discards its list and reads it again. */
  async seed(): Promise<void> {
    if (this.#filter.revealsOverTime) return;
    this.#keys = new VisibleKeys(this.#limits.maxKeys);
    this.#links.clear();
    this.#spareDepartures = 0;
    this.#canSeed = false;
    let lastKey = '';
    let count = 0;
    try {
      for await (const { entries, isLast } of this.#filter.readMatches()) {
        for (const entry of entries) this.add(entry);
        if (isLast) return;
        lastKey = entries.at(-1)?.key ?? lastKey;
        count += entries.length;
        if (count >= this.#limits.maxSeedKeys) break;
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // A subscription at ONE keeps working without a quorum.
      this.#canSeed = error.code !== 'LIMIT_EXCEEDED' && error.code !== 'LEVEL_NOT_ALLOWED';
    }
    this.#keys.truncateAfter(lastKey);
  }

  /** Returns undefined if the key is unknown. */
  has(key: string): boolean | undefined {
    return this.#keys.wasVisible(key);
  }

  /** Returns true if the entry's key is certainly held, with the same link. */
  hasSame(entry: Entry): boolean {
    const link = this.#links.get(entry.key) ?? '';
    return this.has(entry.key) === true && link === this.#filter.linkOf(entry);
  }

  add(entry: Entry): void {
    this.#keys.record(entry.key, true);
    const link = this.#filter.linkOf(entry);
    if (this.#links.size >= this.#limits.maxKeys) this.#links.clear();
    if (link !== '') this.#links.set(entry.key, link);
  }

  /** Returns true if the key may have been held. `isGone` means that it is deleted, hidden or outside the source. */
  remove(key: string, { isGone }: { isGone: boolean }): boolean {
    const wasHeld = this.has(key);
    if (wasHeld === undefined) this.#spareDepartures++;
    this.#keys.record(key, isGone && this.#filter.revealsOverTime);
    this.#links.delete(key);
    return wasHeld !== false;
  }
}
