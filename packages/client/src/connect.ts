import { ApolloClient, ApolloLink, HttpLink, InMemoryCache, Observable } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { createClient, type Client } from 'graphql-ws';
import { possibleTypes, typePolicies } from './cache/type-policies.ts';
import { apiOf, urlOf, usesKeys, type Api, type ApiContext } from './endpoints.ts';
import { Identity, type Credential, type User } from './identity/identity.ts';
import { identityLinkOf, type UserContext } from './links/identity-link.ts';
import { createLinkChain, type QuorateLinkOptions } from './links/link-chain.ts';
import { operationTypeOf } from './links/operation.ts';
import { shareResponseText } from './links/response-text.ts';
import type { SchemaVersionContext } from './models/exchange.ts';
import { ModelLink, type ModelOptions } from './models/model-link.ts';
import { acceptStreamedResults } from './streaming.ts';

export { signIn, signOut, type SignOutOptions } from './links/identity-link.ts';
export { indexedDbOutbox, type IndexedDbOutboxOptions } from './outbox/indexed-db-outbox.ts';
export { watchLiveStatus, type LiveStatus } from './sync/live-status.ts';
export type { ModelOptions } from './models/model-link.ts';
export type { MutationContext } from './models/writes/model-writes.ts';

export interface ConnectOptions<C extends ApolloClient = ApolloClient> extends QuorateLinkOptions {
  /**
   * An API key, a JWT, or a function that returns the current one (undefined when signed out). The client calls the
   * function often to detect a change of user, so it should return a cached token.
   *
   * @default No credential is sent.
   */
  readonly credential?: Credential;
  /**
   * The interval between WebSocket pings, in milliseconds. The client reconnects if no pong arrives within half of this
   * time.
   *
   * @default 10_000
   */
  readonly keepAliveMs?: number;
  /**
   * Options for the fields of a pushed schema, or false to treat them like any other field.
   *
   * @default Typed queries are live, and typed mutations are optimistic and queued.
   */
  readonly models?: ModelOptions | false;
  /**
   * The classes of `@apollo/client-react-streaming` or a framework's integration, for streaming server rendering.
   *
   * @default Those of `@apollo/client`.
   */
  readonly classes?: {
    readonly ApolloClient: new (options: never) => C;
    readonly InMemoryCache: typeof InMemoryCache;
  };
  /** @deprecated Use `keepAliveMs`. */
  readonly askEveryMs?: number;
}

/** Longer than the gateway's 30-second limit for any request. */
const requestTimeoutMs = 40_000;

/**
 * Creates an Apollo Client for a Quorate gateway. Queries and mutations use HTTP, and subscriptions share one
 * WebSocket. In a browser, `address` may be relative. It ends in `/app/graphql` or `/graphql`; operations on keys and
 * values always go to the latter.
 *
 * @example
 * const client = connect('https://data.example.com/app/graphql', { credential: () => user.token });
 */
export function connect<C extends ApolloClient = ApolloClient>(
  address: string,
  options: ConnectOptions<C> = {},
): C {
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- supports the old name
  const keepAliveMs = options.keepAliveMs ?? options.askEveryMs ?? 10_000;
  const url = new URL(address, typeof location === 'undefined' ? undefined : location.href).href;
  const identity = new Identity(options);
  const transportTo = (api: Api) =>
    ApolloLink.split(
      (operation) => operationTypeOf(operation) === 'subscription',
      socketLink(urlOf(api, url).replace(/^http/, 'ws'), identity, keepAliveMs),
      httpLink(urlOf(api, url), identity),
    );
  const ownApi = apiOf(url);
  const goesToApp = (operation: ApolloLink.Operation): boolean => {
    const { quorateApi = ownApi } = operation.getContext() as ApiContext;
    return quorateApi === 'app' && !usesKeys(operation);
  };
  const transport = ApolloLink.split(goesToApp, transportTo('app'), transportTo('main'));
  const { models = {}, outbox } = options;
  const modelLink = models ? new ModelLink({ url, identity, outbox, options: models }) : undefined;
  const hookStorage = modelLink?.hookStorage;
  const chain = createLinkChain(transport, identity, {
    ...options,
    ...(hookStorage && { outbox: hookStorage }),
  });
  const { classes = { ApolloClient, InMemoryCache } } = options;
  const cache = new classes.InMemoryCache({ typePolicies, possibleTypes });
  const link = modelLink ? modelLink.concat(chain) : chain;
  // A subclass accepts only the cache of its package, and checks that itself.
  const client = new classes.ApolloClient({ link, cache } as never) as C;
  if (options.classes) acceptStreamedResults(client, { link, identity, modelLink });
  modelLink?.attach(client, cache);
  if (identity.isTracked) checkUserBeforeCacheReads(client);
  return client;
}

function authorization(credential: string | undefined): Record<string, string> {
  return credential === undefined ? {} : { authorization: `Bearer ${credential}` };
}

/** Sends each attempt with the current credential of the user who started the operation. */
function httpLink(uri: string, identity: Identity): ApolloLink {
  return new ApolloLink((operation, forward) => {
    const { quorateUser: user = identity.user, quorateLogin } =
      operation.getContext() as UserContext;
    operation.setContext({ quorateLogin: undefined });
    const link = new HttpLink({
      uri,
      async fetch(input, init = {}) {
        const { credential } = quorateLogin ?? { credential: await identity.credentialOf(user) };
        const timeout = AbortSignal.timeout(requestTimeoutMs);
        const signal = init.signal ? AbortSignal.any([init.signal, timeout]) : timeout;
        const headers = { ...(init.headers as object), ...authorization(credential) };
        const response = await fetch(input, { ...init, headers, signal });
        const version = response.headers.get('quorate-schema-version');
        const { quorateOnSchemaVersion } = operation.getContext() as SchemaVersionContext;
        if (version) quorateOnSchemaVersion?.(Number(version));
        return shareResponseText(operation, response);
      },
    });
    return link.request(operation, forward);
  });
}

/**
 * Opens a separate socket for each user. A socket closes when its last subscription ends, which also happens when the
 * user changes. It keeps the claims that it connected with, so it reconnects when they change.
 */
function socketLink(url: string, identity: Identity, keepAliveMs: number): ApolloLink {
  const sockets = new WeakMap<User, Client>();
  identity.subscribe(({ type }) => {
    if (type === 'claimsChanged') sockets.get(identity.user)?.terminate();
  });
  return new ApolloLink((operation) => {
    const { quorateUser: user = identity.user } = operation.getContext() as UserContext;
    const connectionParams = async () => authorization(await identity.credentialOf(user));
    const socket = sockets.get(user) ?? openSocket(url, connectionParams, keepAliveMs);
    sockets.set(user, socket);
    return withLateRelease(new GraphQLWsLink(socket).request(operation));
  });
}

/**
 * Delays unsubscribing after a result with errors, which the gateway follows with `complete`. In Node.js, both messages
 * can arrive in one task. graphql-ws would then release the subscription twice, and close a socket that is in use.
 */
function withLateRelease(source: Observable<ApolloLink.Result>): Observable<ApolloLink.Result> {
  return new Observable((observer) => {
    let hasErrors = false;
    const subscription = source.subscribe({
      next(result) {
        hasErrors = 'errors' in result;
        observer.next(result);
      },
      error: (error: unknown) => observer.error(error),
      complete: () => observer.complete(),
    });
    const release = (): void => subscription.unsubscribe();
    return () => (hasErrors ? void setTimeout(release) : release());
  });
}

/** Adds a user check to queries. A cache hit bypasses the links and could return the previous user's data. */
function checkUserBeforeCacheReads(client: ApolloClient): void {
  const link = identityLinkOf(client);
  const { identity } = link;
  const query = client.query.bind(client) as (options: unknown) => Promise<never>;
  const watchQuery = client.watchQuery.bind(client);
  const stop = client.stop.bind(client);
  client.query = async (options: unknown) => {
    await identity.tryCheck();
    await link.resetting;
    return query(options);
  };
  client.watchQuery = (options) => {
    void identity.tryCheck();
    return watchQuery(options);
  };
  client.stop = () => {
    identity.stop();
    stop();
  };
}

/** Creates a socket client that detects half-open connections with periodic pings. */
function openSocket(
  url: string,
  connectionParams: () => Promise<Record<string, string>>,
  keepAliveMs: number,
) {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const armTimeout = (timeoutMs: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => socket.terminate(), timeoutMs);
  };
  const disarmTimeout = (): void => clearTimeout(timer);
  const socket = createClient({
    url,
    connectionParams,
    // `resumeLink` reconnects instead, resuming from the last event.
    retryAttempts: 0,
    keepAlive: keepAliveMs,
    on: {
      connecting: () => armTimeout(keepAliveMs),
      connected: disarmTimeout,
      ping(isReceived) {
        if (!isReceived) armTimeout(keepAliveMs / 2);
      },
      pong(isReceived) {
        if (isReceived) disarmTimeout();
      },
      closed: disarmTimeout,
    },
  });
  return socket;
}
