import {
  ApolloLink,
  type ApolloClient,
  type Observable,
  type OperationVariables,
  type TypedDocumentNode,
} from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isMutationOperation } from '@apollo/client/utilities';
import { deniesUser } from '../access.ts';
import { refreshQueries } from '../cache/refresh.ts';
import { asError, isRefusal } from '../errors.ts';
import type { User } from '../identity/identity.ts';
import { withExtensions, type ExtensionContext } from '../links/extension.ts';
import { bypassingGatewayCache } from '../links/no-cache.ts';
import { unansweredClients } from '../links/retry-link.ts';
import { hasNetwork } from '../network.ts';
import { livenessOf } from './live-status.ts';

type RegionalLevel = 'LOCAL_QUORUM' | 'EACH_QUORUM';

/**
 * Sends one user's operations through the client's links. It bypasses `client.query`, which would merge a new read into
 * an older one in flight, and would write late responses to the next user's cache.
 *
 * Its reads decide what is current, so a gateway may serve them from memory only if they name a bound above 0.
 */
export class Transport {
  readonly #client: ApolloClient;
  readonly #user: User;
  readonly #regionalLevels = new Map<string, RegionalLevel>();

  constructor(client: ApolloClient, user: User) {
    this.#client = client;
    this.#user = user;
  }

  /** Whether the browser is offline, or the latest request or live queries cannot reach a gateway. */
  get seemsOffline(): boolean {
    const { error } = livenessOf(this.#client).current();
    return (
      !hasNetwork() ||
      unansweredClients.has(this.#client) ||
      (error !== undefined && !isRefusal(error))
    );
  }

  /**
   * Sends a query or a mutation. Rejects with CombinedGraphQLErrors if the response has errors, and with the reason of
   * `signal` if that is aborted first.
   */
  async request<Data, Variables>(
    query: TypedDocumentNode<Data, Variables>,
    variables: NoInfer<Variables>,
    context: object = {},
    signal?: AbortSignal,
  ): Promise<Data> {
    const result = await firstOf(this.observe(query, variables, context), signal);
    const error = errorOf(result);
    if (error) throw error;
    return (result as { data: Data }).data;
  }

  /** Shows the result of a write that an older gateway has answered without whole records. */
  refetchQueries(): void {
    refreshQueries(this.#client, { evicts: false });
  }

  /** Returns the regional level that a request to this keyspace last named, if any. */
  regionalLevelOf(keyspace: string): RegionalLevel | undefined {
    return this.#regionalLevels.get(keyspace);
  }

  /** Returns whether an error denies access and this user has the USER role. */
  deniesUser(error: unknown): boolean {
    return deniesUser(error, this.#user);
  }

  observe<Data, Variables>(
    document: TypedDocumentNode<Data, Variables>,
    variables: NoInfer<Variables>,
    context: object = {},
  ): Observable<ApolloLink.Result> {
    const { keyspace, consistency, maxStalenessMs } = (variables ?? {}) as Record<string, unknown>;
    if (
      typeof keyspace === 'string' &&
      (consistency === 'LOCAL_QUORUM' || consistency === 'EACH_QUORUM')
    )
      this.#regionalLevels.set(keyspace, consistency);
    const client = this.#client;
    const { mutate, watchQuery } = client.defaultOptions;
    const defaults = isMutationOperation(document) ? mutate : watchQuery;
    const { quorateExtension: quorate } = context as ExtensionContext;
    const merged = { ...client.defaultContext, ...defaults?.context, ...context };
    const request = {
      query: client.documentTransform.transformDocument(document),
      variables: variables as OperationVariables,
      ...(quorate && { extensions: { quorate } }),
      context: {
        ...merged,
        ...(quorate && { http: withExtensions(merged.http as object | undefined) }),
        quorateUser: this.#user,
        quorateBypassesCache: true,
      },
    };
    const sent = maxStalenessMs ? request : bypassingGatewayCache(request);
    return ApolloLink.execute(client.link, sent, { client });
  }
}

/** Resolves to the first response, even if that has errors. */
export function firstOf(
  results: Observable<ApolloLink.Result>,
  signal?: AbortSignal,
): Promise<ApolloLink.Result> {
  return new Promise((resolve, reject) => {
    const subscription = results.subscribe({
      next: resolve,
      error: (error: unknown) => reject(asError(error)),
      complete: () => reject(new Error('The link completed without a response.')),
    });
    const abort = (): void => {
      subscription.unsubscribe();
      reject(signal?.reason as Error);
    };
    signal?.addEventListener('abort', abort);
    subscription.add(() => signal?.removeEventListener('abort', abort));
  });
}

/** Returns the GraphQL errors of a result, if it has any. */
export function errorOf(result: ApolloLink.Result): Error | undefined {
  const errors = 'errors' in result ? result.errors : undefined;
  return errors?.length ? new CombinedGraphQLErrors({ errors }) : undefined;
}
