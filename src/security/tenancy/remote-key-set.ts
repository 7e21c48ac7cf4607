import type * as Jose from 'jose';
import { StoreError } from '../../base/errors.ts';
import { backoffMs } from '../../base/runtime/backoff.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { FailureLog } from '../../base/runtime/failure-log.ts';
import type { Log } from '../../base/runtime/log.ts';

/** While the provider is healthy, keys are never older than this. */
const freshMs = 600_000;
/** A busy gateway refreshes early, in the background, so that no request waits for the provider. */
const refreshAheadMs = 540_000;
/** Minimum time between fetches that are caused by unknown key ids. */
const cooldownMs = 30_000;
const timeoutMs = 3_000;
const backoff = { initialMs: 1_000, maxMs: 30_000 };

interface Options {
  readonly jose: typeof Jose;
  readonly download: (signal: AbortSignal) => Promise<readonly Jose.JWK[]>;
  /** Names the source of the keys in the log. */
  readonly name: string;
  /** How long expired keys stay in use while they cannot be refreshed; 0 disables this. */
  readonly staleMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

/** Finds the key for one token. */
export interface KeyLookup {
  /** Throws OVERLOADED if the provider is needed and unavailable. */
  readonly getKey: Jose.JWTVerifyGetKey;
  /** Returns whether the key set that `getKey` used, if any, is still the valid one. */
  readonly isCurrent: () => boolean;
  /** Returns whether the provider is down and that key set is the last one that it served. */
  readonly isLastKnown: () => boolean;
}

interface CachedKeys {
  /** Keeps its identity while refreshes return the same keys. */
  readonly find: Jose.JWTVerifyGetKey;
  readonly json: string;
  readonly ageMs: () => number;
}

/**
 * Caches an identity provider's public keys. If a refresh fails, the last good keys stay in use for `staleMs`, and the
 * fetch is retried with exponential backoff. At most one fetch is in flight.
 */
export class RemoteKeySet {
  readonly #options: Options;
  readonly #failureLog: FailureLog;
  #cached: CachedKeys | undefined;
  #inFlight: Promise<void> | undefined;
  /** Consecutive failed fetches. */
  #failures = 0;
  #waitMs = 0;
  #sinceFetchMs = (): number => Infinity;

  constructor(options: Options) {
    this.#options = options;
    this.#failureLog = new FailureLog(options);
  }

  /** Fetches the keys at startup, so that a wrong URL is logged before the first token arrives. */
  prefetch(): void {
    void this.#refresh().then(() => {
      // The provider may be starting too, so a failure here does not delay the first token's fetch.
      if (this.#failures > 0) this.#waitMs = this.#failures = 0;
    });
  }

  startLookup(): KeyLookup {
    let used: Jose.JWTVerifyGetKey | undefined;
    return {
      getKey: (header, token) => this.#findKey((keys) => (used = keys)(header, token)),
      isCurrent: () => !used || (this.#refreshIfDue() === undefined && used === this.#cached?.find),
      isLastKnown: () => this.#failures > 0 && used === this.#cached?.find,
    };
  }

  async #findKey<K>(findIn: (keys: Jose.JWTVerifyGetKey) => K | Promise<K>): Promise<K> {
    await this.#refreshIfDue();
    try {
      return await findIn(this.#usableKeys());
    } catch (error) {
      if (!(error instanceof this.#options.jose.errors.JWKSNoMatchingKey)) throw error;
      await this.#refresh();
      // The provider may have rotated its keys, so the token cannot be called invalid.
      if (this.#failures > 0) throw this.#unavailable();
      return findIn(this.#usableKeys());
    }
  }

  /** Starts a refresh if the keys are old. Returns it only if they are too old to use in the meantime. */
  #refreshIfDue(): Promise<void> | undefined {
    const ageMs = this.#cached?.ageMs() ?? Infinity;
    if (ageMs < refreshAheadMs) return undefined;
    const refreshed = this.#refresh();
    // Once the provider is known to be down, requests with usable keys do not wait for retries.
    const maxAgeMs = freshMs + (this.#failures > 0 ? this.#options.staleMs : 0);
    return ageMs >= maxAgeMs ? refreshed : undefined;
  }

  #usableKeys(): Jose.JWTVerifyGetKey {
    if (this.#usableForMs() <= 0 || !this.#cached) throw this.#unavailable();
    return this.#cached.find;
  }

  #usableForMs(): number {
    return Math.max(0, freshMs + this.#options.staleMs - (this.#cached?.ageMs() ?? Infinity));
  }

  /** Joins or starts a fetch; does nothing during a cooldown or backoff. Never rejects. */
  #refresh(): Promise<void> {
    if (this.#sinceFetchMs() >= this.#waitMs)
      this.#inFlight ??= this.#fetch().finally(() => (this.#inFlight = undefined));
    return this.#inFlight ?? Promise.resolve();
  }

  async #fetch(): Promise<void> {
    const { jose, download, name, clock, log } = this.#options;
    const abort = new AbortController();
    const cancel = clock.after(timeoutMs, () => abort.abort());
    try {
      const keys = [...(await download(abort.signal))];
      const json = JSON.stringify(keys);
      const find =
        this.#cached?.json === json ? this.#cached.find : jose.createLocalJWKSet({ keys });
      this.#cached = { find, json, ageMs: stopwatch(clock) };
      this.#failures = 0;
      this.#waitMs = cooldownMs;
      this.#failureLog.recovered(`fetching the JWT public keys from ${name} succeeded again`);
      if (keys.length === 0) log.warn(`${name} lists no keys; every token is rejected`);
    } catch (error) {
      this.#waitMs = backoffMs(backoff, this.#failures);
      this.#failures += 1;
      const cachedKeysUsableSeconds = Math.floor(this.#usableForMs() / 1_000);
      this.#failureLog.failed(
        { reason: (error as Error).message, cachedKeysUsableSeconds },
        `cannot fetch the JWT public keys from ${name}`,
      );
    } finally {
      cancel();
      this.#sinceFetchMs = stopwatch(clock);
    }
  }

  #unavailable(): StoreError {
    const message = "Cannot verify the token: the identity provider's public keys are unavailable.";
    const retryAfterMs = Math.ceil(Math.max(1_000, this.#waitMs - this.#sinceFetchMs()));
    return new StoreError('OVERLOADED', message, { retryAfterMs });
  }
}

/**
 * Measures elapsed time by whichever clock has advanced more: the monotonic clock stops while a machine is suspended,
 * and the wall clock can be set back. Neither may extend the life of a key.
 */
function stopwatch(clock: Clock): () => number {
  const [wallMs, monotonicMs] = [clock.nowMs(), clock.monotonicMs()];
  return () => Math.max(clock.nowMs() - wallMs, clock.monotonicMs() - monotonicMs);
}
