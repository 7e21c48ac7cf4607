import { backoffMs, withJitter } from '../backoff.ts';
import { scheduleRetry } from '../network.ts';
import type { EntryNode } from './documents.ts';
import type { KeyState } from './key-state.ts';
import type { KeyStore } from './key-store.ts';

export interface DeparturesDeps {
  readonly keys: KeyStore;
  readonly keyspace: string;
  /** Returns whether a key's confirmed state belongs in the list. */
  readonly matches: (state: KeyState) => boolean;
  /** Called when `hides` may have changed for a key. */
  readonly onChange: (state: KeyState) => void;
}

interface Departure {
  readonly key: string;
  readonly atMs: number;
  /** The confirmed revision when the event arrived. */
  readonly revision: string | undefined;
  isHidden: boolean;
  isRereading: boolean;
}

/** How far a feed is assumed to lag behind responses. A slower one can hide a row until the reread returns. */
const maxLagMs = 10_000;
/** A feed can report a write before a majority has it, so an earlier read cannot prove that a key still matches. */
const settleMs = 2_000;
const rereadBackoff = { firstMs: 2 * settleMs, maxMs: 15_000 };
/** The number of departures that are remembered, in case a stale response brings their keys back. */
const maxDepartures = 10_000;

/**
 * Applies a feed's EntryLeft events to a list.
 *
 * The event has no revision, so it cannot be ordered against the key's confirmed state. The key is therefore reread,
 * and the result decides. Until then the row is hidden, unless a response has just changed it: the event may be older
 * than that response, and the row would flicker.
 */
export class Departures {
  readonly #deps: DeparturesDeps;
  /** The keys whose last event was EntryLeft, oldest first. */
  readonly #departures = new Map<string, Departure>();
  /** When each key's confirmed revision arrived. The time is -Infinity once the feed has delivered it. */
  readonly #arrivals = new WeakMap<KeyState, { revision: string | undefined; atMs: number }>();
  readonly #queued = new Set<Departure>();
  readonly #undecided = new Set<Departure>();
  #isDraining = false;
  #failures = 0;
  #cancelRetry: (() => void) | undefined;

  constructor(deps: DeparturesDeps) {
    this.#deps = deps;
  }

  hides({ key, pending }: KeyState): boolean {
    return pending.length === 0 && this.#departures.get(key)?.isHidden === true;
  }

  /** Returns whether the feed may still deliver events that are older than a key's state. */
  isAheadOfFeed(state: KeyState): boolean {
    const atMs = this.#arrivals.get(state)?.atMs ?? -Infinity;
    return state.pending.length > 0 || Date.now() - atMs < maxLagMs;
  }

  /** Handles EntryLeft. */
  left(key: string): void {
    const { keys, keyspace, onChange } = this.#deps;
    const state = keys.peek({ keyspace, key });
    const wasHidden = this.#departures.get(key)?.isHidden === true;
    const isHidden = wasHidden || !state || !this.isAheadOfFeed(state);
    const revision = state && revisionOf(state);
    this.#departures.delete(key);
    this.#departures.set(key, { key, atMs: Date.now(), revision, isHidden, isRereading: false });
    const [oldest = key] = this.#departures.keys();
    if (this.#departures.size > maxDepartures) this.#departures.delete(oldest);
    if (!state) return;
    this.#review(state);
    onChange(state);
  }

  /** Handles EntryChanged, after the store has accepted the entry. */
  delivered(state: KeyState, { current }: EntryNode): void {
    const revision = revisionOf(state);
    if (revision === current.revision) this.#arrivals.set(state, { revision, atMs: -Infinity });
    if (this.#departures.delete(state.key)) this.#deps.onChange(state);
  }

  /** Handles any change to a key in the store. */
  changed(state: KeyState): void {
    const revision = revisionOf(state);
    if (revision !== this.#arrivals.get(state)?.revision)
      this.#arrivals.set(state, { revision, atMs: Date.now() });
    this.#review(state);
  }

  clear(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    for (const collection of [this.#departures, this.#queued, this.#undecided]) collection.clear();
  }

  /** Rereads a key that has left if the store contradicts the feed. */
  #review(state: KeyState): void {
    const departure = this.#departures.get(state.key);
    if (!departure) return;
    // This client's write may put the key back, and its response can arrive before its event.
    if (state.pending.length > 0) departure.isHidden = false;
    else if (!this.#deps.matches(state)) departure.isHidden = true;
    else if (!departure.isRereading) this.#enqueue(departure);
  }

  #enqueue(departure: Departure): void {
    departure.isRereading = true;
    this.#queued.add(departure);
    if (this.#isDraining) return;
    this.#isDraining = true;
    queueMicrotask(() => void this.#drain());
  }

  /** Keeps one reread in flight, so that the keys which leave meanwhile share the next. */
  async #drain(): Promise<void> {
    while (this.#queued.size > 0) {
      const batch = [...this.#queued];
      this.#queued.clear();
      await this.#reread(batch);
    }
    this.#isDraining = false;
    if (this.#undecided.size === 0) return;
    this.#cancelRetry ??= scheduleRetry(
      withJitter(backoffMs(this.#failures, rereadBackoff)),
      () => {
        this.#cancelRetry = undefined;
        for (const departure of this.#undecided) this.#enqueue(departure);
        this.#undecided.clear();
      },
    );
  }

  async #reread(batch: readonly Departure[]): Promise<void> {
    const { keys, keyspace, onChange } = this.#deps;
    const startedAtMs = Date.now();
    const states = batch.flatMap((departure) => this.#contradiction(departure) ?? []);
    const hasFailed = await keys.verify(keyspace, states, keys.tick()).then(
      () => false,
      () => true,
    );
    this.#failures = hasFailed ? this.#failures + 1 : 0;
    for (const departure of batch) {
      const state = this.#contradiction(departure);
      departure.isRereading = state !== undefined;
      if (!state) continue;
      const isBack = !hasFailed && startedAtMs - departure.atMs >= settleMs;
      if (isBack) this.#departures.delete(departure.key);
      else this.#undecided.add(departure);
      // Without a majority to read from, the feed is the best evidence.
      departure.isHidden ||= hasFailed && revisionOf(state) === departure.revision;
      onChange(state);
    }
  }

  /** Returns the key's state if it still matches although it has left. */
  #contradiction(departure: Departure): KeyState | undefined {
    const { keys, keyspace, matches } = this.#deps;
    const { key } = departure;
    const state = this.#departures.get(key) === departure && keys.peek({ keyspace, key });
    return state && state.pending.length === 0 && matches(state) ? state : undefined;
  }
}

function revisionOf({ confirmed }: KeyState): string | undefined {
  return confirmed?.current.revision;
}
