import { ObservableQuery, type Cache, type InMemoryCache } from '@apollo/client';
import { inheritedLevel } from '../../links/named-level.ts';
import { selectedFields, type Selected } from '../documents/selections.ts';
import { membersOf } from '../schema/catalog.ts';

/** A query or a fragment that the application watches. */
export class Watch {
  readonly options: Cache.WatchOptions;
  /** Whether the cache has had all of its data. From then on, a relation that is still loading must not blank it. */
  isEstablished = false;
  #fields: readonly Selected[] | undefined;

  constructor(options: Cache.WatchOptions) {
    this.options = options;
  }

  get fields(): readonly Selected[] {
    const { query, variables } = this.options;
    return (this.#fields ??= selectedFields({ query, variables: membersOf(variables) }));
  }

  /** The read level of the fields that name none, if the query sets one. */
  get level(): unknown {
    const { query, variables } = this.options;
    const request = { query, variables: membersOf(variables) };
    return inheritedLevel(request, this.query?.options.context, 'read');
  }

  get query(): ObservableQuery | undefined {
    const { watcher } = this.options;
    return watcher instanceof ObservableQuery ? watcher : undefined;
  }

  isLive(byDefault: boolean): boolean {
    const options = this.query?.options;
    if (!options || options.fetchPolicy === 'cache-only') return false;
    const { live = byDefault } = membersOf(options.context);
    return live !== false;
  }
}

export interface WatchListeners {
  readonly onChange: () => void;
  readonly onReset: () => void;
}

/**
 * Tracks what the application watches. A query watches the cache exactly while it has subscribers and is not skipped,
 * and watches anew when its variables change.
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
