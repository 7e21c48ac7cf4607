import { ApolloLink, Observable, type ApolloClient } from '@apollo/client';
import { refreshQueries } from '../cache/refresh.ts';
import { asError, markUnsent } from '../errors.ts';
import { andThen, Identity, type Login, type User } from '../identity/identity.ts';
import type { OutboxStorage } from '../outbox/outbox-storage.ts';
import { operationTypeOf } from './operation.ts';
import { markTransportError } from './retry-policy.ts';

/** The part of an operation's context that binds it to a user. */
export interface UserContext {
  /** The user who must be signed in for the operation to run. The link sets it if the caller does not. */
  readonly quorateUser?: User | undefined;
  /** The credential for the first attempt, which avoids a second call to the application's function. */
  readonly quorateLogin?: Login | undefined;
  /** A task that runs instead of the request, for a query that selects only `__typename`. */
  readonly quorateRunLocally?: () => Promise<unknown>;
}

/** A global symbol, so that it also matches links from `quorate/apollo`, which ships a copy of this file. */
const brand = Symbol.for('quorate.identityLink');

type Result = ApolloLink.Result;

/**
 * Binds each operation to the user who started it. When the user changes, it resets the cache, cancels queries and
 * mutations in flight, and restarts subscriptions for the new user.
 */
export class IdentityLink extends ApolloLink {
  readonly [brand] = true;
  readonly identity: Identity;
  readonly storage: OutboxStorage | undefined;
  readonly #clients = new WeakSet<ApolloClient>();
  /** Pending while the cache is reset for a new user. Apollo Client cancels queries that start before it resolves. */
  resetting: Promise<void> | undefined;

  constructor(identity: Identity, storage?: OutboxStorage) {
    super();
    this.identity = identity;
    this.storage = storage;
  }

  /** Resets the cache of this client whenever the user changes, and refreshes it when their claims do. */
  attach(client: ApolloClient): void {
    if (this.#clients.has(client)) return;
    this.#clients.add(client);
    let hasReset = false;
    this.identity.subscribe((event) => {
      const { type } = event;
      // The change may have been detected during a render, when React forbids updates.
      if (type === 'claimsChanged') queueMicrotask(() => refreshQueries(client, { evicts: true }));
      if (type !== 'switched') return;
      // Reset the cache first: `resetStore` is asynchronous, and the previous user's data must not stay readable.
      void client.cache.reset({ discardWatches: false });
      // Nothing was sent since `signOut` reset the store. Another reset would cancel the next user's first queries.
      if (hasReset && event.previous.name === undefined) return void this.#refetch(client);
      hasReset = true;
      const resetting = new Promise<void>((resolve) => {
        const unsubscribe = client.onResetStore(async () => {
          unsubscribe();
          resolve();
        });
        // A failed query reports to its own observers.
        client.resetStore().catch(() => resolve());
      }).then(() => {
        if (this.resetting === resetting) this.resetting = undefined;
      });
      this.resetting = resetting;
    });
  }

  async #refetch(client: ApolloClient): Promise<void> {
    await this.resetting;
    // A failed query reports to its own observers.
    await client.refetchObservableQueries().catch(() => undefined);
  }

  override request(
    operation: ApolloLink.Operation,
    forward: ApolloLink.ForwardFunction,
  ): Observable<Result> {
    // Links can also be executed without a client.
    if ((operation.client as Partial<ApolloClient> | undefined)?.cache)
      this.attach(operation.client);
    const { quorateUser: pinned, quorateRunLocally } = operation.getContext() as UserContext;
    if (quorateRunLocally) return runLocally(quorateRunLocally);
    const followsUser = !pinned && operationTypeOf(operation) === 'subscription';
    const { identity } = this;
    return new Observable<Result>((observer) => {
      let stop = (): void => undefined;
      const run = (login: Login | undefined): void => {
        if (observer.closed) return;
        const user = pinned ?? identity.user;
        const rejection = identity.refusalFor(user);
        if (rejection && !followsUser) return observer.error(markUnsent(rejection));
        const unsubscribeIdentity = identity.subscribe(({ type }) => {
          if (type !== 'switched') return;
          stop();
          if (followsUser) queueMicrotask(() => run(undefined));
          else observer.error(identity.refusalFor(user));
        });
        stop = unsubscribeIdentity;
        if (rejection) return;
        operation.setContext({ quorateUser: user, quorateLogin: login });
        const inner = this.#verified(forward(operation)).subscribe({
          next: (result) => observer.next(result),
          error: (error: unknown) => observer.error(error),
          complete: () => observer.complete(),
        });
        observer.add(inner);
        stop = () => {
          unsubscribeIdentity();
          inner.unsubscribe();
        };
        observer.add(unsubscribeIdentity);
      };
      const fail = (thrown: unknown): void => {
        // `resumeLink` retries a subscription whose socket cannot get a credential.
        if (followsUser) return run(undefined);
        const error = markUnsent(asError(thrown));
        markTransportError(error);
        observer.error(error);
      };
      checkThen(identity, run, fail);
      return () => stop();
    });
  }

  /** Rechecks the user before delivering each result, so that an undetected user switch cannot leak data. */
  #verified(source: Observable<Result>): Observable<Result> {
    if (!this.identity.isTracked) return source;
    return new Observable<Result>((observer) => {
      const queue: (() => void)[] = [];
      const drain = (): void => {
        const count = queue.length;
        void andThen(this.identity.tryCheck(), () => {
          for (const deliver of queue.slice(0, count)) deliver();
          queue.splice(0, count);
          if (queue.length > 0 && !observer.closed) drain();
        });
      };
      const enqueue = (deliver: () => void): void => {
        if (queue.push(deliver) === 1) drain();
      };
      const afterResults = (end: () => void): void => (queue.length > 0 ? enqueue(end) : end());
      return source.subscribe({
        next: (result) => enqueue(() => observer.next(result)),
        error: (error: unknown) => afterResults(() => observer.error(error)),
        complete: () => afterResults(() => observer.complete()),
      });
    });
  }
}

function runLocally(task: () => Promise<unknown>): Observable<Result> {
  return new Observable<Result>((observer) => {
    void task().then(() => {
      observer.next({ data: { __typename: 'Query' } });
      observer.complete();
    });
  });
}

function checkThen(
  identity: Identity,
  run: (login: Login) => void,
  fail: (error: unknown) => void,
): void {
  let login;
  try {
    login = identity.check();
  } catch (error) {
    return fail(error);
  }
  if (login instanceof Promise) login.then(run).catch(fail);
  else run(login);
}

const links = new WeakMap<ApolloClient, IdentityLink>();

/** Returns a client's identity link. A client without `quorateLink` gets a default link with a single user. */
export function identityLinkOf(client: ApolloClient): IdentityLink {
  const link = links.get(client) ?? findIn(client.link) ?? new IdentityLink(new Identity());
  links.set(client, link);
  link.attach(client);
  return link;
}

function findIn(link: ApolloLink | undefined): IdentityLink | undefined {
  if (!link || brand in link) return link as IdentityLink | undefined;
  const { left, right } = link as { left?: ApolloLink; right?: ApolloLink };
  return findIn(left) ?? findIn(right);
}

export interface SignOutOptions {
  /**
   * Whether to delete the user's pending writes. Otherwise they are sent when the same user signs in again.
   *
   * @default false
   */
  readonly discardWrites?: boolean;
}

/**
 * Closes the socket and drops the session and all cached data. The client then rejects requests until `credential`
 * stops returning this user's token or `signIn` is called.
 */
export async function signOut(
  client: ApolloClient,
  { discardWrites = false }: SignOutOptions = {},
): Promise<void> {
  const link = identityLinkOf(client);
  const { name } = link.identity.user;
  if (name === undefined) await link.identity.tryCheck();
  const discarded = link.identity.signOut(discardWrites);
  if (discarded?.name !== undefined) await link.storage?.clear(discarded.name);
  await link.resetting;
}

/** Reads the credential immediately instead of at the next periodic check, and undoes `signOut`. */
export async function signIn(client: ApolloClient): Promise<void> {
  const link = identityLinkOf(client);
  await link.identity.signIn();
  await link.resetting;
}
