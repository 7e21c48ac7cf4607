import { ObservableQuery, type Cache, type InMemoryCache } from '@apollo/client';
import { inheritedLevel } from '../../links/named-level.ts';
import { selectedFields, type Request, type Selected } from '../documents/selections.ts';
import { membersOf, type ModelCatalog } from '../schema/catalog.ts';

/** A query or a fragment that the application watches. */
export class Watch {
  readonly options: Cache.WatchOptions;
  /** Whether the cache has had all of its data. From then on, a relation that is still loading must not blank it. */
  isEstablished = false;
  /** Whether it has ever had its typed data, even under other models or for another user. */
  hasLoaded = false;
  /** When a gateway last refused to read or follow through its document, in the engine's logical time. */
  refusedAt = 0;
  #fields: readonly Selected[] | undefined;
  #hadFailedField = false;

  constructor(options: Cache.WatchOptions) {
    this.options = options;
  }

  get request(): Request {
    return { query: this.options.query, variables: membersOf(this.options.variables) };
  }

  get fields(): readonly Selected[] {
    return (this.#fields ??= selectedFields(this.request));
  }

  /** The read level of the fields that name none, if the query sets one. */
  get level(): unknown {
    return inheritedLevel(this.request, this.query?.options.context, 'read');
  }

  get query(): ObservableQuery | undefined {
    const { watcher } = this.options;
    return watcher instanceof ObservableQuery ? watcher : undefined;
  }

  /** Whether the query has yet to get its first result from a gateway, or never asks for one. */
  get awaitsResponse(): boolean {
    const { query } = this;
    if (query?.options.fetchPolicy === 'cache-only') return true;
    return !this.isEstablished && query?.getCurrentResult().loading !== false;
  }

  noteProgress(isComplete: boolean, catalog: ModelCatalog): void {
    this.isEstablished ||= isComplete;
    this.hasLoaded ||= isComplete && this.fields.some(({ name }) => catalog.root('query', name));
  }

  /** Once no computed field of its records fails, Apollo would keep the error if the data is the same as before it. */
  noteFailedField(hasOne: boolean): void {
    if (hasOne || !this.#hadFailedField) {
      this.#hadFailedField = hasOne;
      return;
    }
    const { loading, error } = this.query?.getCurrentResult() ?? {};
    this.#hadFailedField = loading === true;
    if (error && !loading) this.query?.refetch().catch(() => undefined);
  }

  isLive(byDefault: boolean): boolean {
    const options = this.query?.options;
    if (!options || options.fetchPolicy === 'cache-only') return false;
    const { live = byDefault } = membersOf(options.context);
    return live !== false;
  }
}

/** Puts first the watches whose documents a gateway is most likely to accept. Those that it has refused take turns. */
export function byReliability(a: Watch, b: Watch): number {
  const rank = ({ isEstablished, query }: Watch) => (isEstablished ? 0 : 1) + (query ? 0 : 2);
  return rank(a) - rank(b) || a.refusedAt - b.refusedAt;
}

export interface WatchListeners {
  readonly onChange: () => void;
  readonly onReset: () => void;
}

/**
 * Tracks what the application watches. A query watches the cache exactly while it has subscribers and is not skipped,
 * and starts a new watch when its variables change.
 */
export class Watches {
  readonly all = new Set<Watch>();
  readonly #cache: InMemoryCache;

  constructor(cache: InMemoryCache, { onChange, onReset }: WatchListeners) {
    this.#cache = cache;
    const [watch, reset] = [cache.watch.bind(cache), cache.reset.bind(cache)];
    cache.watch = (options) => {
      const stop = watch(options);
      const tracked = new Watch(options as Cache.WatchOptions);
      this.all.add(tracked);
      onChange();
      return () => {
        stop();
        if (this.all.delete(tracked)) onChange();
      };
    };
    cache.reset = (options) => {
      if (options?.discardWatches) this.all.clear();
      for (const tracked of this.all) tracked.isEstablished = false;
      onReset();
      return reset(options);
    };
  }

  /** Returns the queries that are live. */
  liveQueries(byDefault: boolean): Watch[] {
    return [...this.all].filter((watch) => watch.isLive(byDefault));
  }

  /** Repeats the notifications that Apollo drops while a query is fetching, and does not make up for if it fails. */
  catchUp(): void {
    for (const { options, query, isEstablished } of [...this.all])
      if (isEstablished && query?.getCurrentResult().data !== undefined)
        options.callback(this.#cache.diff({ ...options, returnPartialData: true }));
  }
}
