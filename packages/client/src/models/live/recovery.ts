import { backoffMs, withJitter } from '../../backoff.ts';
import { asError, hasCode, isUnauthenticated } from '../../errors.ts';
import { isTransientWriteError } from '../../links/retry-policy.ts';
import { scheduleRetry } from '../../network.ts';
import { live, livenessOf, statusOf } from '../../sync/live-status.ts';
import type { Watch } from '../cache/watches.ts';
import type { Selected } from '../documents/selections.ts';
import type { ModelCatalog } from '../schema/catalog.ts';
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

/** Such a query may have no subscription left that would report the next push. */
function isInvalidAfterPush({ query, hasLoaded }: Watch): boolean {
  return hasLoaded && hasCode(query?.getCurrentResult().error, 'GRAPHQL_VALIDATION_FAILED');
}

/**
 * Refetches the live queries that the engine cannot follow, as soon as a gateway responds or a push may have made them
 * valid again. Apollo never does. It also keeps asking for models that are outdated.
 */
export class Recovery {
  readonly #deps: UserModelsDeps;
  readonly #models: () => UserModels;
  /** The models under which each query was last refetched. */
  readonly #triedWith = new WeakMap<Watch, ModelCatalog>();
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

  /** Whether a push has removed all typed fields of a live query. */
  get hasRemovedFields(): boolean {
    return this.#liveQueries().some(
      ({ hasLoaded, fields }) => hasLoaded && !mayBeTyped(this.#models(), fields),
    );
  }

  /** Whether the cache may serve results that the engine has not read. */
  get hasForeignData(): boolean {
    return this.#hasForeignData;
  }

  /** Schedules a retry if an outage or a push has failed a live query. */
  check(): void {
    if (this.#isStopped) return;
    const [stalled] = this.#stalled();
    const isBehind = Boolean(stalled) || this.#needsModels();
    const error = isBehind ? (stalled?.query?.getCurrentResult().error ?? this.#error) : undefined;
    livenessOf(this.#deps.client).report(this, statusOf(error && asError(error), isBehind));
    if (this.#cancel) return;
    if (!isBehind && !this.#hasForeignData) {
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
    // If a gateway refuses to send the models, these queries will not look typed afterward.
    const unread = this.#unread();
    try {
      // A refetch would show `loading` on every attempt, so a request of our own probes the gateway.
      if (this.#hasForeignData || this.#needsModels() || this.#stalled().length > 0)
        await this.#models().source.refresh();
      const { catalog, source } = this.#models();
      const due = this.#stalled(source.hasExtension ? [] : unread).filter(
        (watch) => !isInvalidAfterPush(watch) || this.#triedWith.get(watch) !== catalog,
      );
      for (const watch of due) this.#triedWith.set(watch, catalog);
      await Promise.allSettled(due.map(async ({ query }) => query?.refetch()));
      this.#hasForeignData = this.#unread().some((watch) => !due.includes(watch));
    } catch (error) {
      this.#error = asError(error);
      this.#hasForeignData &&= isTransientWriteError(error) || this.#needsModels();
    }
    this.#cancel = undefined;
    this.check();
  }

  #liveQueries(): Watch[] {
    return this.#deps.watches.liveQueries(this.#deps.isLiveByDefault);
  }

  /** Returns the live queries that may be showing foreign data. */
  #unread(): Watch[] {
    if (!this.#hasForeignData) return [];
    return this.#liveQueries().filter(
      ({ isEstablished, fields, query }) =>
        !isEstablished && mayBeTyped(this.#models(), fields) && !query?.getCurrentResult().error,
    );
  }

  #needsModels(): boolean {
    const models = this.#models();
    if (this.#hasForeignData) return this.#liveQueries().length > 0;
    return (
      models.source.isOutdated &&
      this.#liveQueries().some(({ fields }) => mayBeTyped(models, fields))
    );
  }

  #stalled(unread: readonly Watch[] = []): Watch[] {
    return this.#liveQueries().filter((watch) => {
      const { query, fields, isEstablished, hasLoaded } = watch;
      if (isInvalidAfterPush(watch)) return true;
      if (!query) return false;
      if (!hasLoaded && !mayBeTyped(this.#models(), fields)) return unread.includes(watch);
      const { error, loading } = query.getCurrentResult();
      if (loading) return false;
      if (!error) return this.#hasForeignData && !isEstablished;
      // A credential is refused while its tenant is being restored.
      const mayBeAccepted = hasLoaded && this.#deps.identity.hasUser && isUnauthenticated(error);
      return mayBeAccepted || isTransientWriteError(error);
    });
  }
}
