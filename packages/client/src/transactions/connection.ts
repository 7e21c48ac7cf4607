import type { ApolloClient, TypedDocumentNode } from '@apollo/client';
import type { User } from '../identity/identity.ts';
import { identityLinkOf } from '../links/identity-link.ts';
import type { ResponseTextContext } from '../links/response-text.ts';
import { Transport } from '../sync/transport.ts';
import { parseExact, supportsExactNumbers } from '../exact-json.ts';

export interface RequestOptions {
  /** Stops the call. If a commit is in flight, the call fails with `UnknownOutcomeError`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The time after which no further attempt starts, in milliseconds. A commit whose outcome is unknown is resent for
   * this long again, up to 9 minutes.
   *
   * @default 60_000
   */
  readonly timeoutMs?: number | undefined;
}

export interface Response<Data> {
  /** The data as Apollo parsed it, for the cache. */
  readonly data: Data;
  /** The data with exact numbers. Undefined if the transport or the runtime cannot provide them. */
  readonly exact: Data | undefined;
}

/** Sends the requests of one call, as the user who started it, until its signal is aborted. */
export class Connection {
  readonly client: ApolloClient;
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number;
  readonly #deadline: number;
  readonly #user: User;
  readonly #transport: Transport;

  static async open(client: ApolloClient, options: RequestOptions): Promise<Connection> {
    await unlessAborted(identityLinkOf(client).identity.tryCheck(), options.signal);
    return new Connection(client, options);
  }

  private constructor(client: ApolloClient, { signal, timeoutMs = 60_000 }: RequestOptions) {
    if (!(timeoutMs >= 0)) throw new RangeError(`timeoutMs must be 0 or more; got ${timeoutMs}.`);
    this.client = client;
    this.signal = signal;
    this.timeoutMs = timeoutMs;
    this.#deadline = Date.now() + timeoutMs;
    this.#user = identityLinkOf(client).identity.user;
    this.#transport = new Transport(client, this.#user);
  }

  get isSignedIn(): boolean {
    return identityLinkOf(this.client).identity.user === this.#user;
  }

  get timeLeftMs(): number {
    return this.#deadline - Date.now();
  }

  /** Returns whether an attempt may start after `delayMs`. */
  hasTimeFor(delayMs: number): boolean {
    return delayMs < this.timeLeftMs;
  }

  async request<Data, Variables>(
    document: TypedDocumentNode<Data, Variables>,
    variables: NoInfer<Variables>,
    context: object = {},
  ): Promise<Response<Data>> {
    this.signal?.throwIfAborted();
    const texts: string[] = [];
    const listener: ResponseTextContext = { quorateOnResponseText: (text) => texts.push(text) };
    const fullContext = { ...context, ...listener };
    const data = await this.#transport.request(document, variables, fullContext, this.signal);
    const text = supportsExactNumbers() ? texts.at(-1) : undefined;
    const exact = text === undefined ? undefined : (parseExact(text) as { data: Data }).data;
    return { data, exact };
  }

  /** Sends a request whose outcome does not matter, even if the signal is aborted. */
  notify<Data, Variables>(
    document: TypedDocumentNode<Data, Variables>,
    variables: NoInfer<Variables>,
    context: object,
  ): void {
    this.#transport.request(document, variables, context).catch(() => undefined);
  }

  async sleep(delayMs: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const elapsed = new Promise((resolve) => (timer = setTimeout(resolve, delayMs)));
    await unlessAborted(elapsed, this.signal).finally(() => clearTimeout(timer));
  }
}

/** Waits for `work`, but rejects with the signal's reason as soon as it is aborted. */
export function unlessAborted<T>(work: T, signal: AbortSignal | undefined): Promise<Awaited<T>> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal?.reason as Error);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    void Promise.resolve(work)
      .then(resolve, reject)
      .then(() => signal?.removeEventListener('abort', abort));
  });
}
