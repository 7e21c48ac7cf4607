import { ApolloLink, Observable } from '@apollo/client';
import { deniesUser, isIssuedToUser } from '../access.ts';
import type { Identity } from '../identity/identity.ts';
import { needsExtension } from './extension.ts';
import { createJoinOperation } from './join-operation.ts';
import { createLimiter, type Limiter } from './limiter.ts';
import { isCustomSubscription, operationTypeOf } from './operation.ts';
import { SessionTokens, type SessionTokensOptions } from './session-tokens.ts';

export interface SessionLinkOptions extends SessionTokensOptions {
  /**
   * The part of an HTTP request that carries the token. `header` uses `quorate-session`, and falls back to the body
   * above 4,000 characters. `body` always uses `extensions`, for proxies that drop or truncate headers. WebSocket
   * messages always use `extensions`.
   *
   * @default 'header'
   */
  readonly sendIn?: 'header' | 'body';
  /** @deprecated Use `sendIn`. */
  readonly carry?: 'header' | 'body';
  /**
   * The maximum number of queries and mutations in flight, from 1 to 28. Further operations wait.
   *
   * @default 24
   */
  readonly maxOperations?: number;
  /** @deprecated Use `maxOperations`. */
  readonly operationsMax?: number;
}

const sessionHeader = 'quorate-session';
/** Many proxies reject header lines over 8 KB, and some reject lines over 4 KB. */
const maxHeaderChars = 4_000;
const maxOperationsLimit = 28;
/** Above this many tokens, a busy subscription merges them without waiting for the next operation. */
const eagerJoinThreshold = 16;
/** The limit on merges after which there are no fewer tokens, because events keep adding more. */
const maxFutileJoins = 10;

type Operation = ApolloLink.Operation;
type Result = ApolloLink.Result;

/**
 * Passes the session token from each response to the next request, over HTTP and WebSocket. This makes SESSION, CAUSAL
 * and READ_YOUR_WRITES hold across all of a client's operations, on any gateway.
 *
 * Place it after any retry link and before the terminating link, so that retries carry the latest token. If the gateway
 * rejects a token (it belongs to another tenant, or its signing key was removed), the operation fails and the next one
 * starts a new session.
 */
export class SessionLink extends ApolloLink {
  readonly #tokens: SessionTokens;
  readonly #limiter: Limiter;
  readonly #sendIn: 'header' | 'body';
  #joining: Promise<void> | undefined;
  #identity: Identity | undefined;
  /** Incremented for each new session, so that a late response cannot add its token to the next session. */
  #generation = 0;

  constructor(options: SessionLinkOptions = {}) {
    super();
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- supports the old name
    const maxOperations = options.maxOperations ?? options.operationsMax ?? 24;
    if (!Number.isInteger(maxOperations) || maxOperations < 1 || maxOperations > maxOperationsLimit)
      throw new RangeError(
        `maxOperations must be an integer from 1 to ${maxOperationsLimit}; got ${maxOperations}.`,
      );
    this.#tokens = new SessionTokens(options);
    this.#limiter = createLimiter(maxOperations);
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- supports the old name
    this.#sendIn = options.sendIn ?? options.carry ?? 'header';
  }

  /**
   * The current session token. Pass it as the `session` argument of a request, or as the `token` option of another
   * link.
   */
  get token(): string {
    return this.#tokens.text;
  }

  /**
   * Starts a new session. If the client has neither `credential` nor `identity`, this counts as a change of user: it
   * also clears the cache and fails pending writes.
   */
  reset(): void {
    this.#restart();
    this.#identity?.sessionForgotten();
  }

  /** @deprecated Use `reset`. */
  forget(): void {
    this.reset();
  }

  /** Binds the session to the signed-in user. `quorateLink` calls this. */
  follow(identity: Identity): void {
    this.#identity = identity;
    identity.subscribe(({ type }) => {
      if (type === 'switched') this.#restart();
      const { name } = identity.user;
      if (identity.isTracked && name !== undefined) this.#tokens.assignTo(name);
    });
  }

  #restart(): void {
    this.#generation++;
    this.#tokens.remove();
  }

  override request(operation: Operation, forward: ApolloLink.ForwardFunction): Observable<Result> {
    if (operationTypeOf(operation) === 'subscription')
      return this.#forwardWithSession(operation, forward, (result) => {
        // An event's token covers only that event, so it replaces no other token.
        for (const token of eventTokensOf(operation, result)) this.#tokens.add(token);
        // If this fails, the next event or operation tries again, and an operation reports the error.
        if (this.#tokens.count > eagerJoinThreshold)
          this.#join(operation, forward).catch(() => undefined);
      });
    return new Observable<Result>((observer) => {
      let unsubscribe = (): void => {};
      let isCanceled = false;
      const exchange = (): void => {
        if (isCanceled) return;
        const subscription = this.#exchange(operation, forward).subscribe(observer);
        unsubscribe = () => subscription.unsubscribe();
      };
      const release = this.#limiter.acquire(() => {
        if (this.#tokens.fitsInRequest) exchange();
        else
          this.#join(operation, forward).then(exchange, (error: unknown) => observer.error(error));
      });
      return () => {
        isCanceled = true;
        unsubscribe();
        release();
      };
    });
  }

  /** Has the gateway merge tokens until they fit in one request. Concurrent calls share one merge. */
  #join(template: Operation, forward: ApolloLink.ForwardFunction): Promise<void> {
    return (this.#joining ??= this.#joinAll(template, forward).finally(() => {
      this.#joining = undefined;
    }));
  }

  async #joinAll(template: Operation, forward: ApolloLink.ForwardFunction): Promise<void> {
    for (let futile = 0; futile < maxFutileJoins;) {
      const { count } = this.#tokens;
      const joining = this.#exchange(createJoinOperation(template), forward);
      await new Promise<void>((complete, error) => joining.subscribe({ complete, error }));
      if (this.#tokens.fitsInRequest) return;
      if (this.#tokens.count >= count) futile++;
    }
    throw new Error(
      `The session still has ${this.#tokens.count} tokens after ${maxFutileJoins} attempts to merge them, which is too many for one request. Try again, or start a new session.`,
    );
  }

  /** Sends one query or mutation and records the token in its response. */
  #exchange(operation: Operation, forward: ApolloLink.ForwardFunction): Observable<Result> {
    return this.#forwardWithSession(operation, forward, (result, sent) => {
      const received = responseTokenOf(operation, result);
      const isRestricted = revealsUserRole(result, received);
      if (isRestricted !== undefined && this.#identity)
        this.#identity.user.isRestricted = isRestricted;
      if (received !== undefined) this.#tokens.replace(sent, received);
      else if (isSessionRejected(result)) this.#tokens.remove(sent);
    });
  }

  #forwardWithSession(
    operation: Operation,
    forward: ApolloLink.ForwardFunction,
    onResult: (result: Result, sent: string) => void,
  ): Observable<Result> {
    const sent = this.#attach(operation);
    // A subscription outlives `reset`; `quorateLink` ends it if the user changes.
    const generation = operationTypeOf(operation) === 'subscription' ? undefined : this.#generation;
    return new Observable<Result>((observer) =>
      forward(operation).subscribe({
        next: (result) => {
          if ((generation ?? this.#generation) === this.#generation) onResult(result, sent());
          observer.next(result);
        },
        error: (error: unknown) => observer.error(error),
        complete: () => observer.complete(),
      }),
    );
  }

  /** Attaches the tokens to an operation. Returns a function that reports which tokens were actually sent. */
  #attach(operation: Operation): () => string {
    const text = this.#tokens.sendable;
    let sent = text;
    // Read the tokens at serialization time, so that a reconnected socket sends the latest ones.
    const toJSON = () => {
      sent = this.#tokens.sendable;
      return needsExtension(operation) ? [sent] : sent;
    };
    operation.extensions = { ...operation.extensions, session: { toJSON } };
    const isInBody = this.#sendIn === 'body' || text.length > maxHeaderChars;
    operation.setContext(({ headers, http }: HttpContext) => ({
      headers: {
        ...omitHeader(headers, sessionHeader),
        ...(!isInBody && text && { [sessionHeader]: text }),
      },
      ...(isInBody && { http: { ...http, includeExtensions: true } }),
      // Clear the previous attempt's response.
      response: undefined,
    }));
    return () => sent;
  }
}

/** Creates a `SessionLink`. */
export function sessionLink(options: SessionLinkOptions = {}): SessionLink {
  return new SessionLink(options);
}

interface HttpContext {
  readonly headers?: Readonly<Record<string, string>>;
  readonly http?: object;
  readonly response?: { readonly headers?: { get(name: string): string | null } };
}

function omitHeader(
  headers: Readonly<Record<string, string>> | undefined,
  name: string,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers ?? {}).filter(([header]) => header.toLowerCase() !== name),
  );
}

/**
 * Returns the operation's token from `extensions` or the response header. A field's `session` is not used, because the
 * field may have been given a different session.
 */
function responseTokenOf(operation: Operation, result: Result): string | undefined {
  const inBody: unknown = result.extensions?.['session'];
  if (typeof inBody === 'string') return inBody;
  const { response } = operation.getContext() as HttpContext;
  return response?.headers?.get(sessionHeader) ?? undefined;
}

/** Returns whether a response was made for the USER role, or undefined if it does not say. */
function revealsUserRole(result: Result, tokens: string | undefined): boolean | undefined {
  if ('errors' in result && deniesUser(result.errors, undefined)) return true;
  // The gateway lists the tokens that it was sent before the one that it issued.
  return tokens ? isIssuedToUser(tokens.split(',').at(-1)) : undefined;
}

/** Returns the tokens of change events. The `session` field of a custom type can hold anything, so it is ignored. */
function eventTokensOf(operation: Operation, result: Result): string[] {
  const data: unknown = 'data' in result ? result.data : undefined;
  return Object.values(Object(data) as Record<string, unknown>).flatMap((field) => {
    const { session, __typename } = Object(field) as { session?: unknown; __typename?: unknown };
    if (typeof session !== 'string') return [];
    return __typename === 'EntryChanged' || !isCustomSubscription(operation) ? [session] : [];
  });
}

function isSessionRejected(result: Result): boolean {
  const errors = 'errors' in result ? (result.errors ?? []) : [];
  return errors.some(
    ({ extensions }) =>
      extensions?.['code'] === 'BAD_USER_INPUT' && extensions['field'] === 'session',
  );
}
