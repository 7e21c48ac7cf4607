import {
  ApolloLink,
  Observable,
  type ApolloClient,
  type InMemoryCache,
  type ObservableQuery,
} from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { asError } from '../errors.ts';
import { andThen, type Identity, type IdentityEvent, type User } from '../identity/identity.ts';
import { operationTypeOf, usesCache } from '../links/operation.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import type { OutboxStorage } from '../outbox/outbox-storage.ts';
import { splitStorage } from '../outbox/split-storage.ts';
import { claimIntervalMs, storeOf } from '../keys/client-store.ts';
import { addModelPolicies } from './cache/model-policies.ts';
import { enforceRequiredRelations } from './cache/required-relations.ts';
import { carrySnapshots } from './cache/snapshot.ts';
import { Watches } from './cache/watches.ts';
import { WrittenResults } from './cache/written-results.ts';
import { selectedFields } from './documents/selections.ts';
import type { Response } from './data/response-reader.ts';
import { deferred, just } from './exchange.ts';
import { mayBeTyped, Recovery } from './live/recovery.ts';
import { offlineRefusalOf } from './offline-refusal.ts';
import { membersOf, type ModelCatalog } from './schema/catalog.ts';
import {
  isTyped,
  sendOperation,
  withoutAdditions,
  type Call,
  type FetchMoreContext,
} from './typed-operations.ts';
import { UserModels, type UserModelsDeps } from './user-models.ts';
import { ModelWrites } from './writes/model-writes.ts';
import { typedFieldsOf, mutationIdPrefix } from './writes/pending-mutation.ts';

export interface ModelOptions {
  /**
   * Whether watched queries are live unless their context sets `live`.
   *
   * @default true
   */
  readonly live?: boolean;
  /**
   * The number of live records and lists above which similar lists always share a feed, to save quota.
   *
   * @default 50
   */
  readonly maxSubscriptions?: number;
  /**
   * Storage for the description of the models, which a page that starts offline needs. It holds no records.
   *
   * @default `localStorage` in a browser.
   */
  readonly storage?: TokenStorage;
}

export interface ModelLinkDeps {
  readonly url: string;
  readonly identity: Identity;
  readonly outbox: OutboxStorage | undefined;
  readonly options: ModelOptions;
}

type Result = ApolloLink.Result;

/** Makes the fields of a pushed schema live, monotonic and optimistic. It must be the client's first link. */
export class ModelLink extends ApolloLink {
  /** The part of the persistent outbox that is left for the hooks. */
  readonly hookStorage: OutboxStorage | undefined;
  readonly #deps: ModelLinkDeps;
  readonly #storage: OutboxStorage | undefined;
  readonly #models = new WeakMap<User, UserModels>();
  readonly #writes = new WeakMap<User, ModelWrites>();
  #shared!: UserModelsDeps;
  #recovery!: Recovery;
  #written!: WrittenResults;
  /** Pending while a mutation waits to learn its user, or whether it is offline. Later mutations wait behind it. */
  #admitting: Promise<unknown> | undefined;
  #claimTimer: ReturnType<typeof setInterval> | undefined;

  constructor(deps: ModelLinkDeps) {
    super();
    this.#deps = deps;
    const parts = deps.outbox && splitStorage(deps.outbox, mutationIdPrefix, () => this.#restore());
    this.hookStorage = parts?.others;
    this.#storage = parts?.prefixed;
  }

  attach(client: ApolloClient, cache: InMemoryCache): void {
    const { url, identity, options } = this.#deps;
    this.#shared = {
      client,
      cache,
      identity,
      url,
      storage: options.storage ?? browserStorage(),
      isLiveByDefault: options.live ?? true,
      maxSubscriptions: options.maxSubscriptions ?? 50,
      watches: new Watches(cache, {
        onChange: () => {
          this.#current().schedule();
          this.#written.makeLive();
        },
        onReset: () => {
          this.#models.get(identity.user)?.clear();
          this.#written.clear();
        },
      }),
      onCatalog: (catalog, user) => this.#onCatalog(catalog, user),
      checkRecovery: () => this.#recovery.check(),
      onGatewayReached: () => storeOf(client).current().outbox.wake(),
    };
    this.#recovery = new Recovery(this.#shared, () => this.#current());
    this.#written = new WrittenResults(this.#shared, () => this.#current(), this.#recovery);
    enforceRequiredRelations(cache, () => this.#current().catalog);
    carrySnapshots(cache, {
      models: () => this.#current(),
      onForeignRestore: () => this.#recovery.adoptCachedQueries(),
    });
    identity.subscribe((event) => this.#onIdentity(event));
    const [watchQuery, stop] = [client.watchQuery.bind(client), client.stop.bind(client)];
    client.watchQuery = (watchOptions) => {
      const query = watchQuery(watchOptions);
      this.#markFetchMore(query as ObservableQuery);
      this.#followRefetch(query as ObservableQuery);
      return query;
    };
    client.stop = () => {
      clearInterval(this.#claimTimer);
      this.#recovery.stop();
      this.#models.get(identity.user)?.stop();
      stop();
    };
  }

  override request(operation: ApolloLink.Operation, forward: ApolloLink.ForwardFunction) {
    if (!usesCache(operation)) return forward(operation);
    const call = { operation, forward, models: () => this.#current() };
    if (operationTypeOf(operation) === 'mutation') return deferred(() => this.#mutate(call));
    const exchange = deferred(() => {
      // The stored copy of the models is found by the user's name.
      if (this.#deps.identity.user.name === undefined && this.#shared.storage)
        void this.#deps.identity.tryCheck();
      const models = this.#current();
      const fields = selectedFields(operation);
      const isQuery = operationTypeOf(operation) === 'query';
      if (!isTyped(models, operation))
        return isQuery && (mayBeTyped(models, fields) || this.#recovery.hasRemovedFields)
          ? this.#withCatchUp(operation, sendOperation(call))
          : sendOperation(call);
      const data = isQuery && models.readDrafts(operation);
      if (data) return just({ data });
      const [root] = fields;
      const feed = models.catalog.root('subscription', root?.name ?? '');
      if (feed)
        operation.setContext({
          quorateModel: feed.model,
          quorateHasExtension: models.source.hasExtension,
        });
      const results = sendOperation(call);
      return feed ? results : this.#withCatchUp(operation, results);
    });
    const { quorateExtends, quorateReadsFirstPage } = operation.getContext() as FetchMoreContext;
    if (!quorateExtends || !quorateReadsFirstPage) return exchange;
    const { query, variables, context = {}, errorPolicy = 'none' } = quorateExtends.options;
    const firstPage = { query, variables, context, errorPolicy, fetchPolicy: 'no-cache' } as const;
    return deferred(() => operation.client.query(firstPage).then(() => exchange));
  }

  /** Returns false if the query is already loaded, so that the cache would hide this result. */
  showStreamed({ query, variables }: ApolloLink.Operation, data: unknown): boolean {
    return this.#written.add({ query, variables, data }) === undefined;
  }

  #current(): UserModels {
    const { user } = this.#deps.identity;
    const models = this.#models.get(user) ?? new UserModels(this.#shared, user);
    this.#models.set(user, models);
    models.source.restore();
    return models;
  }

  #mutate(call: Call): Observable<Result> | Promise<Observable<Result>> {
    const { operation } = call;
    const { outbox: isQueued = true } = membersOf(operation.getContext());
    if (isQueued === false || !typedFieldsOf(this.#current(), operation).includes(true))
      return sendOperation(call);
    const login = this.#deps.identity.tryCheck();
    // A mutation belongs to the user who is signed in now, however long it waits below.
    const author = andThen(login, () => this.#current());
    const check = andThen(author, (models) => offlineRefusalOf(models, operation));
    if (!this.#admitting && !check && !(author instanceof Promise))
      return this.#admit(call, author);
    const admitted = Promise.all([author, check, this.#admitting]).then(([models, refusal]) =>
      refusal && models.isActive ? just(refusal as Result) : this.#admit(call, models),
    );
    const admitting = Promise.allSettled([admitted, this.#admitting]).then(() => {
      if (this.#admitting === admitting) this.#admitting = undefined;
    });
    this.#admitting = admitting;
    return admitted;
  }

  #admit(call: Call, models: UserModels): Observable<Result> {
    const { operation } = call;
    const { identity } = this.#deps;
    const refusal = identity.refusalFor(models.user);
    if (refusal) throw refusal;
    // The stored models are known only once the user is.
    if (!typedFieldsOf(models, operation).includes(true)) return sendOperation(call);
    const delivery = this.#writesOf(models).add({
      request: { query: operation.query, variables: operation.variables },
      context: operation.getContext(),
      sendDirectly: () => firstResultOf(sendOperation(call)),
    });
    return deferred(async () => {
      const response = await delivery.catch(responseOf);
      // The result must not reach the next user's page.
      const changed = identity.refusalFor(models.user);
      if (changed) throw changed;
      return just(withoutAdditions(response, operation));
    });
  }

  /** Must be called while `models.user` is signed in. */
  #writesOf(models: UserModels): ModelWrites {
    const existing = this.#writes.get(models.user);
    if (existing) return existing;
    const { outbox } = storeOf(this.#shared.client).current();
    const { identity } = this.#deps;
    const { user } = models;
    const writes = new ModelWrites({ identity, user, outbox, storage: this.#storage }, models);
    this.#writes.set(user, writes);
    writes.queue.restore();
    if (this.#storage) this.#claimTimer ??= ModelLink.#pollStorage(new WeakRef(this));
    return writes;
  }

  /** Checks for mutations that closed tabs leave behind. The timer keeps neither the client nor the process alive. */
  static #pollStorage(reference: WeakRef<ModelLink>): ReturnType<typeof setInterval> {
    const timer = setInterval(() => {
      const link = reference.deref();
      if (!link) clearInterval(timer);
      else if (link.#current().catalog.models.length > 0) link.#restore();
    }, claimIntervalMs);
    (timer as unknown as { unref?: () => void }).unref?.();
    return timer;
  }

  #restore(): void {
    const models = this.#current();
    if (!models.isActive || this.#deps.identity.isSignedOut) return;
    const writes = this.#writes.get(models.user);
    if (writes) writes.queue.restore();
    else this.#writesOf(models);
  }

  #onCatalog(catalog: ModelCatalog, user: User): void {
    const { identity } = this.#deps;
    if (catalog.models.length === 0) return;
    const current = () => this.#models.get(identity.user);
    addModelPolicies(this.#shared.cache, catalog, current);
    queueMicrotask(() => user === identity.user && this.#restore());
  }

  #onIdentity(event: IdentityEvent): void {
    if (event.type === 'discarded') return this.#writes.get(event.user)?.queue.discard();
    if (event.type === 'switched') {
      this.#models.get(event.previous)?.clear();
      this.#writes.get(event.previous)?.failFiltered();
    }
    // The change may have been detected during a render, when React forbids updates.
    queueMicrotask(() => {
      const models = this.#current();
      this.#writes.get(models.user)?.queue.resume();
      // An application may issue a new token on every call, so a renewal must not cause requests.
      if (event.type === 'renewed') return;
      models.retryNow();
      if (models.catalog.models.length > 0) this.#restore();
    });
  }

  #withCatchUp(operation: ApolloLink.Operation, results: Observable<Result>): Observable<Result> {
    return new Observable((observer) => {
      const afterwards = (): void => {
        this.#shared.watches.catchUp();
        this.#recovery.check();
        // The response may not have had the computed fields of every row that is shown.
        if (this.#current().catalog.models.some((one) => one.computedFields))
          this.#current().schedule();
      };
      observer.add(() => void setTimeout(afterwards));
      return results.subscribe({
        next: (result) => {
          this.#written.forget(operation);
          observer.next(result);
        },
        error: (error: unknown) => observer.error(error),
        complete: () => observer.complete(),
      });
    });
  }

  #followRefetch(query: ObservableQuery): void {
    const refetch = query.refetch.bind(query);
    query.refetch = (variables) => {
      const models = this.#current();
      const startedAt = models.data.tick();
      const result = refetch(variables);
      result.then(
        () => models.finishRefetch(query, startedAt),
        () => undefined,
      );
      return result;
    };
  }

  /** A link cannot otherwise distinguish `fetchMore` from a query that shows only a later page. */
  #markFetchMore(query: ObservableQuery): void {
    const fetchMore = query.fetchMore.bind(query);
    query.fetchMore = (options) => {
      const isUnread = [...this.#shared.watches.all].some(
        (watch) => watch.query === query && this.#written.isUnread(watch),
      );
      if (!isUnread && this.#current().catalog.models.length === 0) return fetchMore(options);
      const marks: FetchMoreContext = { quorateExtends: query, quorateReadsFirstPage: isUnread };
      const context = { ...(options.context ?? query.options.context), ...marks };
      return fetchMore({ ...options, context: { ...context, queryDeduplication: false } });
    };
  }
}

/** Turns a gateway's rejection back into a response, so that the mutation's `errorPolicy` applies. */
function responseOf(error: unknown): Response {
  if (!CombinedGraphQLErrors.is(error)) throw error;
  return { ...(error.data !== undefined && { data: error.data }), errors: error.errors };
}

function firstResultOf(results: Observable<Result>): Promise<Response> {
  return new Promise((resolve, reject) => {
    results.subscribe({
      next: (result) => resolve(result as Response),
      error: (error: unknown) => reject(asError(error)),
    });
  });
}

function browserStorage(): TokenStorage | undefined {
  try {
    return typeof window === 'undefined' ? undefined : window.localStorage;
  } catch {
    // Browsers throw if the user has blocked site data.
    return undefined;
  }
}
