import { setMaxListeners } from 'node:events';
import { isRecord } from '../../base/config/yaml.ts';
import { StoreError } from '../../base/errors.ts';
import type { ChangesOptions } from '../../api/graphql/extensions/store/options.ts';
import type { QuorateStore } from '../../api/graphql/extensions/store/store-api.ts';
import { createTenantStore } from '../../api/graphql/extensions/store/tenant-store.ts';
import type { Services } from '../../api/graphql/request-context.ts';

/** Ties the stores that application code holds to the lifetime of their Quorate instance. */
export class StoreGate {
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();
  #isClosed = false;

  constructor() {
    setMaxListeners(0, this.#closing.signal);
  }

  storeFor(services: Services, tenant: string): QuorateStore {
    const store = createTenantStore(services, tenant, (scope) => ({
      ...scope,
      run: (call, send) => this.#track(() => scope.run(call, send)),
    }));
    return {
      ...store,
      changes: (options) => {
        this.#checkOpen();
        return store.changes(this.#withSignal(options));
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

  async #track<Result>(send: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const call = send();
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
