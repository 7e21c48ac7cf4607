import { InMemoryCache, type ApolloClient, type Cache } from '@apollo/client';
import { sameJson } from '../../sync/json.ts';
import { selectedFields, type Selected } from '../documents/selections.ts';
import { isGenericQuery, mayBeTyped, type Recovery } from '../live/recovery.ts';
import { membersOf } from '../schema/catalog.ts';
import type { UserModels, UserModelsDeps } from '../user-models.ts';
import type { Watch } from './watches.ts';

const warnings = {
  writeQuery:
    'writeQuery and updateQuery have no effect on typed fields that are already loaded. Send a mutation instead: every query shows it immediately.',
  optimisticResponse:
    'optimisticResponse has no effect on typed mutations. Remove it: they are optimistic unless their context has "outbox: false".',
};

type Read = Pick<Cache.ReadOptions, 'query' | 'variables' | 'id' | 'rootId'>;

/**
 * Shows the typed results that the application writes or a server streams, until the engine has read
 * them. They have neither whole records nor revisions, so they stay in a plain cache behind the client's own.
 */
export class WrittenResults {
  readonly #written = new InMemoryCache();
  readonly #deps: UserModelsDeps;
  readonly #recovery: Recovery;
  readonly #models: () => UserModels;
  readonly #readLoaded: (options: Cache.ReadOptions) => unknown;
  readonly #warned = new Set<string>();
  readonly #checkedFields = new Set<string>();
  #isUsed = false;

  constructor(deps: UserModelsDeps, models: () => UserModels, recovery: Recovery) {
    const { client, cache, identity } = (this.#deps = deps);
    this.#recovery = recovery;
    this.#models = models;
    identity.subscribe(({ type }) => type === 'claimsChanged' && this.clear());
    const [read, diff] = [cache.read.bind(cache), cache.diff.bind(cache)];
    this.#readLoaded = read;
    const writeQuery = cache.writeQuery.bind(cache);
    const mutate = client.mutate.bind(client) as (options: unknown) => Promise<never>;
    cache.read = (options: Cache.ReadOptions) =>
      (read(options) ?? this.#find(options)?.result ?? null) as never;
    cache.diff = ((options: Cache.DiffOptions) => {
      const found = diff(options);
      if (!found.complete) return this.#find(options) ?? found;
      if (models().source.current && isRoot(options)) this.forget(options);
      return found;
    }) as typeof diff;
    cache.writeQuery = (options) => {
      // Apollo stores responses with this method too, and then passes their extensions.
      const loaded = 'extensions' in options ? undefined : this.add(options);
      if (loaded && !sameJson(loaded, options.data)) this.#warn(warnings.writeQuery);
      return writeQuery(options);
    };
    client.mutate = (options: ApolloClient.MutateOptions) => {
      const { mutation: query, variables = {}, optimisticResponse } = options;
      const fields = optimisticResponse ? fieldsOf({ query, variables }) : [];
      if (fields.some(({ name }) => models().catalog.root('mutation', name)))
        this.#warn(warnings.optimisticResponse);
      return mutate(options);
    };
  }

  /** Keeps the result of a typed query. If the engine has loaded that query, returns the engine's result instead. */
  add(options: Read & { readonly data: unknown }): unknown {
    const models = this.#models();
    if (!isRoot(options)) return undefined;
    const isTyped = mayBeTyped(models, fieldsOf(options));
    if (!isTyped && !this.#checkUnknown(fieldsOf(options))) return undefined;
    const loaded =
      isTyped && models.source.current && this.#readLoaded({ ...options, optimistic: false });
    if (loaded) return loaded;
    this.#isUsed = true;
    this.#written.writeQuery(options);
    this.makeLive();
    return undefined;
  }

  /** Has the live queries read that show a written result, because they send no request themselves. */
  makeLive(): void {
    const { watches, isLiveByDefault } = this.#deps;
    if (!this.#isUsed && !this.#recovery.hasForeignData) return;
    queueMicrotask(() => {
      if (watches.liveQueries(isLiveByDefault).some((watch) => this.isUnread(watch)))
        this.#recovery.adoptCachedQueries();
    });
  }

  /** Returns whether a query may be showing a result that the engine has not read. */
  isUnread({ isEstablished, fields, options }: Watch): boolean {
    if (isEstablished || !mayBeTyped(this.#models(), fields)) return false;
    return this.#recovery.hasForeignData || this.#find(options) !== undefined;
  }

  /** Drops the written result of a query, so that it cannot return once its records are hidden or evicted. */
  forget(request: Read): void {
    if (!this.#isUsed) return;
    const written = this.#written;
    const variables = membersOf(request.variables);
    const names = fieldsOf(request).map(({ name: fieldName, node: field }) =>
      written.policies.getStoreFieldName({ typename: 'Query', fieldName, field, variables }),
    );
    const hasChanged = written.modify({
      fields: (value: unknown, { storeFieldName, DELETE }) =>
        names.includes(storeFieldName) ? DELETE : value,
    });
    if (hasChanged) written.gc();
  }

  clear(): void {
    if (this.#isUsed) void this.#written.reset();
    this.#isUsed = false;
    this.#checkedFields.clear();
  }

  /** Asks for the models once for each unknown field, which a push may have added. Returns whether it did. */
  #checkUnknown(fields: readonly Selected[]): boolean {
    const { size } = this.#checkedFields;
    for (const { name } of fields) if (!isGenericQuery(name)) this.#checkedFields.add(name);
    if (this.#checkedFields.size === size) return false;
    this.#recovery.adoptCachedQueries();
    return true;
  }

  #find(options: Read) {
    const models = this.#models();
    const id = options.id ?? options.rootId ?? 'ROOT_QUERY';
    const [model = ''] = id.split(':');
    const isUnread = isRoot(options)
      ? mayBeTyped(models, fieldsOf(options))
      : models.catalog.model(model) &&
        models.edits.peek(model, id.slice(model.length + 1)) === undefined;
    const found = isUnread && this.#written.diff({ ...options, id, optimistic: false });
    return found && found.complete ? found : undefined;
  }

  #warn(message: string): void {
    // eslint-disable-next-line no-console -- The mistake has no other way to reach the developer.
    if (!this.#warned.has(message)) console.warn(`quorate-client: ${message}`);
    this.#warned.add(message);
  }
}

function isRoot({ id, rootId }: Pick<Read, 'id' | 'rootId'>): boolean {
  return (id ?? rootId ?? 'ROOT_QUERY') === 'ROOT_QUERY';
}

function fieldsOf({ query, variables }: Read): Selected[] {
  return selectedFields({ query, variables: membersOf(variables) });
}
