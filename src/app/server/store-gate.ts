import { setMaxListeners } from 'node:events';
import { isRecord } from '../../base/config/yaml.ts';
import { StoreError } from '../../base/errors.ts';
import type { ChangesOptions } from '../../api/graphql/extensions/store/options.ts';
import type { QuorateStore } from '../../api/graphql/extensions/store/store-api.ts';

type Method = (options: never) => Promise<unknown>;

/** Ties the stores that application code holds to the lifetime of their Quorate instance. */
export class StoreGate {
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();
  #isClosed = false;

  constructor() {
    setMaxListeners(0, this.#closing.signal);
  }

  guard({ changes, ...methods }: QuorateStore): QuorateStore {
    const tracked = Object.entries<Method>(methods).map(([name, method]) => [
      name,
      (options: never) => this.#track(method, options),
    ]);
    return {
      ...(Object.fromEntries(tracked) as typeof methods),
      changes: (options) => {
        this.#checkOpen();
        return changes(this.#withSignal(options));
      },
    };
  }

  endFeeds(): void {
    this.#closing.abort();
  }

  /** Rejects further calls, and resolves when those in flight have finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#inFlight);
  }

  async #track(method: Method, options: never): Promise<unknown> {
    this.#checkOpen();
    const call = method(options);
    this.#inFlight.add(call);
    try {
      return await call;
    } finally {
      this.#inFlight.delete(call);
    }
  }

  #checkOpen(): void {
    if (!this.#isClosed) return;
    const message = 'This Quorate instance is closed. Finish your store calls before close().';
    throw new StoreError('QUORUM_UNAVAILABLE', message, { retryable: false });
  }

  /** Invalid options pass through unchanged, so that the store reports them. */
  #withSignal(options: ChangesOptions): ChangesOptions {
    if (!isRecord(options)) return options;
    const { signal: closing } = this.#closing;
    const own: unknown = options.signal ?? closing;
    if (!(own instanceof AbortSignal)) return options;
    return { ...options, signal: own === closing ? closing : AbortSignal.any([own, closing]) };
  }
}
