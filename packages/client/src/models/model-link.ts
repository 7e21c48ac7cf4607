import {
  ApolloLink,
  Observable,
  type ApolloClient,
  type InMemoryCache,
  type ObservableQuery,
} from '@apollo/client';
import { andThen, type Identity, type IdentityEvent, type User } from '../identity/identity.ts';
import { operationTypeOf, usesCache } from '../links/operation.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import type { OutboxStorage } from '../outbox/outbox-storage.ts';
import { splitStorage } from '../outbox/split-storage.ts';
import { claimIntervalMs, storeOf } from '../keys/client-store.ts';
import { addModelPolicies } from './cache/model-policies.ts';
import { Watches } from './cache/watches.ts';
import { selectedFields } from './documents/selections.ts';
import { deferred } from './exchange.ts';
import { membersOf, type Catalog } from './schema/catalog.ts';
import { isTyped, just, sendOperation, withoutAdditions, type Call } from './typed-operations.ts';
import { UserModels, type UserModelsDeps } from './user-models.ts';
import { MutationQueue } from './writes/mutation-queue.ts';
import {
  isQueueable,
  looksGenerated,
  mutationIdPrefix,
  planMutation,
} from './writes/pending-mutation.ts';

export interface ModelOptions {
  /**
   * Whether watched queries are live unless their context sets `live`.
   *
   * @default true
   */
  readonly live?: boolean;
  /**
   * The number of subscriptions above which a model's gets and lists share one subscription to the whole model.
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
  readonly #queues = new WeakMap<User, MutationQueue>();
  #shared!: UserModelsDeps;
  /** Pending while a mutation waits to learn its user or the models. Later mutations wait behind it. */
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
        onChange: () => this.#current().schedule(),
        onReset: () => this.#models.get(identity.user)?.clear(),
      }),
      onCatalog: (catalog, user) => this.#onCatalog(catalog, user),
      onGatewayReached: () => storeOf(client).current().outbox.wake(),
    };
    identity.subscribe((event) => this.#onIdentity(event));
    const [watchQuery, stop] = [client.watchQuery.bind(client), client.stop.bind(client)];
    client.watchQuery = (watchOptions) => {
      const query = watchQuery(watchOptions);
      this.#markFetchMore(query as ObservableQuery);
      return query;
    };
    client.stop = () => {
      clearInterval(this.#claimTimer);
      this.#models.get(identity.user)?.stop();
      stop();
    };
  }

  override request(operation: ApolloLink.Operation, forward: ApolloLink.ForwardFunction) {
    if (!usesCache(operation)) return forward(operation);
    const call = { operation, forward, models: () => this.#current() };
    if (operationTypeOf(operation) === 'mutation') return deferred(() => this.#mutate(call));
    return deferred(() => {
      const models = this.#current();
      if (!isTyped(models, operation)) return sendOperation(call);
      const [root] = selectedFields(operation);
      const feed = models.catalog.root('subscription', root?.name ?? '');
      if (feed) operation.setContext({ quorateModel: feed.model.name });
      const results = sendOperation(call);
      return feed ? results : this.#withCatchUp(results);
    });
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
    if (isQueued === false || !looksGenerated(operation)) return sendOperation(call);
    const login = this.#deps.identity.tryCheck();
    // A mutation belongs to the user who is signed in now, however long it waits below.
    const author = andThen(login, () => this.#current());
    if (!this.#admitting && !(author instanceof Promise) && author.source.current)
      return this.#admit(call, author);
    const admitted = Promise.all([author, this.#admitting]).then(async ([models]) => {
      if (!models.source.current) await models.source.refresh();
      return this.#admit(call, models);
    });
    const admitting = Promise.allSettled([admitted]).then(() => {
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
    if (!isQueueable(models.catalog, operation)) return sendOperation(call);
    const context = operation.getContext();
    const mutation = planMutation(models.catalog, operation, membersOf(context)['headers']);
    const delivery = this.#queueOf(models).add(mutation, context);
    return deferred(async () => {
      const response = await delivery;
      // The result must not reach the next user's page.
      const changed = identity.refusalFor(models.user);
      if (changed) throw changed;
      return just(withoutAdditions(response, operation));
    });
  }

  /** Must be called while `models.user` is signed in. */
  #queueOf(models: UserModels): MutationQueue {
    const existing = this.#queues.get(models.user);
    if (existing) return existing;
    const { outbox } = storeOf(this.#shared.client).current();
    const { identity } = this.#deps;
    const queue = new MutationQueue({ models, identity, outbox, storage: this.#storage });
    this.#queues.set(models.user, queue);
    queue.restore();
    if (this.#storage) this.#claimTimer ??= ModelLink.#pollStorage(new WeakRef(this));
    return queue;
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
    const queue = this.#queues.get(models.user);
    if (queue) queue.restore();
    else this.#queueOf(models);
  }

  #onCatalog(catalog: Catalog, user: User): void {
    const { identity } = this.#deps;
    if (catalog.models.length === 0) return;
    const current = () => this.#models.get(identity.user)?.catalog;
    addModelPolicies(this.#shared.cache, catalog, current);
    queueMicrotask(() => user === identity.user && this.#restore());
  }

  #onIdentity(event: IdentityEvent): void {
    if (event.type === 'discarded') return this.#queues.get(event.user)?.discard();
    if (event.type === 'switched') this.#models.get(event.previous)?.clear();
    // The change may have been detected during a render, when React forbids updates.
    queueMicrotask(() => {
      const models = this.#current();
      this.#queues.get(models.user)?.resume();
      // An application may issue a new token on every call, so a renewal must not cause requests.
      if (event.type === 'renewed') return;
      models.retryNow();
      if (models.catalog.models.length > 0) this.#restore();
    });
  }

  #withCatchUp(results: Observable<Result>): Observable<Result> {
    return new Observable((observer) => {
      observer.add(() => void setTimeout(() => this.#shared.watches.catchUp()));
      return results.subscribe(observer);
    });
  }

  /** A link cannot otherwise distinguish `fetchMore` from a query that shows only a later page. */
  #markFetchMore(query: ObservableQuery): void {
    const fetchMore = query.fetchMore.bind(query);
    query.fetchMore = (options) => {
      if (this.#current().catalog.models.length === 0) return fetchMore(options);
      const context = { ...(options.context ?? query.options.context), quorateExtends: query };
      return fetchMore({ ...options, context: { ...context, queryDeduplication: false } });
    };
  }
}

function browserStorage(): TokenStorage | undefined {
  try {
    return typeof window === 'undefined' ? undefined : window.localStorage;
  } catch {
    // Browsers throw if the user has blocked site data.
    return undefined;
  }
}
