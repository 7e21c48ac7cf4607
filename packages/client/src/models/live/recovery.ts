import { backoffMs, withJitter } from '../../backoff.ts';
import { asError } from '../../errors.ts';
import { isTransientWriteError } from '../../links/retry-policy.ts';
import { scheduleRetry } from '../../network.ts';
import { live, livenessOf, statusOf } from '../../sync/live-status.ts';
import type { Watch } from '../cache/watches.ts';
import type { Selected } from '../documents/selections.ts';
import type { UserModels, UserModelsDeps } from '../user-models.ts';

const backoff = { firstMs: 500, maxMs: 10_000 };
/** The built-in fields that applications query. Failures of these are no reason to ask for the models. */
const genericQueries = /^(__typename|get|getMany|range|find|snapshot|node|caller|keyspaces?)\b/;

export function isGenericQuery(field: string): boolean {
  return genericQueries.test(field);
}

/** Returns whether a query has typed fields, or may turn out to once the models are known. */
export function mayBeTyped({ source }: UserModels, fields: readonly Selected[]): boolean {
  const catalog = source.current;
  return fields.some(({ name }) => (catalog ? catalog.root('query', name) : !isGenericQuery(name)));
}

/** Refetches the live queries that the engine cannot follow yet, as soon as a gateway responds. Apollo never does. */
export class Recovery {
  readonly #deps: UserModelsDeps;
  readonly #models: () => UserModels;
  #cancel: (() => void) | undefined;
  #failures = 0;
  /** Why the last attempt to reach a gateway failed. */
  #error: Error | undefined;
  #hasForeignData = false;
  #isStopped = false;

  constructor(deps: UserModelsDeps, models: () => UserModels) {
    this.#deps = deps;
    this.#models = models;
  }

  /** Schedules a retry if an outage has failed a live query. */
  check(): void {
    if (this.#isStopped) return;
    const [stalled] = this.#stalled();
    const error = stalled && (stalled.query?.getCurrentResult().error ?? this.#error);
    livenessOf(this.#deps.client).report(this, statusOf(error && asError(error), Boolean(stalled)));
    if (this.#cancel) return;
    if (!stalled && !this.#hasForeignData) {
      this.#failures = 0;
      this.#error = undefined;
      return;
    }
    const delayMs = withJitter(backoffMs(this.#failures++, backoff));
    this.#cancel = scheduleRetry(delayMs, () => void this.#retry());
  }

  /** Makes queries live that a cache without Quorate's own entries has served, so that they never reached a link. */
  adoptCachedQueries(): void {
    this.#hasForeignData = true;
    this.check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    livenessOf(this.#deps.client).report(this, live);
  }

  async #retry(): Promise<void> {
    try {
      // A refetch would show `loading` on every attempt, so a request of our own probes the gateway.
      await this.#models().source.refresh();
      const queries = this.#stalled().flatMap(({ query }) => query ?? []);
      this.#hasForeignData = false;
      await Promise.allSettled(queries.map(async (query) => query.refetch()));
    } catch (error) {
      this.#error = asError(error);
      this.#hasForeignData &&= isTransientWriteError(error);
    }
    this.#cancel = undefined;
    this.check();
  }

  #stalled(): Watch[] {
    const { watches, isLiveByDefault } = this.#deps;
    return watches.liveQueries(isLiveByDefault).filter(({ query, fields, isEstablished }) => {
      if (!query || !mayBeTyped(this.#models(), fields)) return false;
      const { error, loading } = query.getCurrentResult();
      return (
        !loading && (error ? isTransientWriteError(error) : this.#hasForeignData && !isEstablished)
      );
    });
  }
}
