import type { Clock } from '../../../base/runtime/clock.ts';

export interface GatewayAddress {
  readonly url: string;
  readonly apiKey: string | undefined;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

interface ResponseError {
  readonly message: string;
  readonly extensions?: {
    readonly code?: string;
    readonly retryable?: boolean;
    readonly retryAfterMs?: number;
    readonly outcome?: string;
    readonly key?: string;
    readonly existingKey?: string;
  };
}

interface GraphQLResponse {
  readonly data?: unknown;
  readonly errors?: readonly ResponseError[];
}

/** Runs one GraphQL operation. Throws `RejectedError` or `ConnectionError`. */
export function queryGateway<T>(
  address: GatewayAddress,
  query: string,
  variables: Readonly<Record<string, unknown>>,
): Promise<T> {
  return withNewFields(query, (text) =>
    sendRequest(address, JSON.stringify({ query: text, variables }), (body) => JSON.parse(body)),
  );
}

/**
 * Marks a field or an argument that older gateways lack. Pass an argument with its value, as in `flag: true`. See
 * `withNewFields`.
 */
export function newField(name: string, selection?: string): string {
  return selection === undefined ? `${name} #new\n` : `${name} { ${selection} } #new\n`;
}

/** Sends a document, and resends it without the `newField`s that the gateway does not support. */
export async function withNewFields<T>(
  query: string,
  send: (query: string) => Promise<T>,
): Promise<T> {
  try {
    return await send(query);
  } catch (error) {
    const fallback = withoutNewFields(query, error);
    if (fallback === undefined) throw error;
    return withNewFields(fallback, send);
  }
}

/**
 * Returns the document without the `newField`s that may have caused `error`, or undefined if there are none. If the
 * error names one, the others stay, because a gateway of the previous release supports most of them.
 */
export function withoutNewFields(query: string, error: unknown): string | undefined {
  if (!(error instanceof RejectedError) || error.code !== 'GRAPHQL_VALIDATION_FAILED')
    return undefined;
  const [, name = '\\w+'] = /^Cannot query field "(\w+)"/.exec(error.reason) ?? [];
  const fallback = query.replaceAll(
    new RegExp(`\\b${name}(?:: \\w+| \\{[^{}]*\\})? #new\n`, 'g'),
    '',
  );
  return fallback === query ? undefined : fallback;
}

/** Sends a serialized request with a timeout, parses the response with `parse` and returns its data. */
export async function sendRequest<T>(
  address: GatewayAddress,
  body: string,
  parse: (text: string) => unknown,
): Promise<T> {
  const { url, timeoutMs, clock } = address;
  const controller = new AbortController();
  const cancel = clock.after(timeoutMs, () => controller.abort());
  let status: number | undefined;
  try {
    const response = await post(address, body, {
      accept: 'application/graphql-response+json',
      signal: controller.signal,
    });
    ({ status } = response);
    return extractData(parse(await response.text())) as T;
  } catch (error) {
    if (error instanceof RejectedError) throw error;
    if (controller.signal.aborted)
      throw new ConnectionError(`Request to ${url} timed out after ${timeoutMs} ms`, {
        cause: error,
      });
    throw toConnectionError(url, error, status);
  } finally {
    cancel();
  }
}

/** Throws `RejectedError` if the gateway wants a credential, because its own message is about HTTP headers. */
export async function post(
  { url, apiKey }: GatewayAddress,
  body: string,
  { accept, signal }: { readonly accept: string; readonly signal: AbortSignal },
): Promise<Response> {
  const response = await fetch(graphqlEndpoint(url), {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      accept,
      // Exports and the reads before a write must not use a keyspace's default staleness bound.
      'cache-control': 'no-cache',
      ...(apiKey !== undefined && { authorization: `Bearer ${apiKey}` }),
    },
    body,
    signal,
    // Never follow a redirect, which could send the API key to another server.
    redirect: 'error',
  });
  if (response.status !== 401 || apiKey !== undefined) return response;
  await response.body?.cancel();
  throw new RejectedError({
    message: 'Authentication is required. Set QUORATE_API_KEY to an API key, or pass --api-key.',
    extensions: { code: 'UNAUTHENTICATED', retryable: false, outcome: 'NONE' },
  });
}

export function extractData(response: unknown): unknown {
  const { data, errors } = response as GraphQLResponse;
  const [error] = errors ?? [];
  if (error) throw new RejectedError(error);
  if (typeof data !== 'object' || data === null) throw new Error('the response has no data');
  return data;
}

/** No valid response arrived, so the request may or may not have been applied. */
export class ConnectionError extends Error {
  /** False only if the request certainly never reached a gateway. */
  readonly mayHaveApplied: boolean;

  constructor(message: string, options: ErrorOptions & { mayHaveApplied?: boolean } = {}) {
    super(message, options);
    this.mayHaveApplied = options.mayHaveApplied ?? true;
  }
}

/** Errors that occur before a request is sent: DNS, connect and TLS failures, and checks in `fetch`. */
const notSentCodes =
  /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ERR_SSL_WRONG_VERSION_NUMBER|bad port|unexpected redirect)$|CERT|^UNABLE_TO_VERIFY/;

export function toConnectionError(url: string, error: unknown, status?: number): ConnectionError {
  const { cause, message } = error as Error;
  const reason = cause instanceof Error ? cause.message : message;
  const { code = reason, syscall } = (cause ?? {}) as NodeJS.ErrnoException;
  const isRejected = status !== undefined && status >= 400 && status < 500;
  const mayHaveApplied = !isRejected && syscall !== 'connect' && !notSentCodes.test(code);
  const detail = status !== undefined && status >= 400 ? `HTTP ${status}, ${reason}` : reason;
  return new ConnectionError(`Cannot reach a Quorate gateway at ${url}: ${detail}`, {
    cause: error,
    mayHaveApplied,
  });
}

/** A GraphQL error returned by the gateway. */
export class RejectedError extends Error {
  readonly isRetryable: boolean;
  readonly retryAfterMs: number | undefined;
  readonly code: string | undefined;
  readonly mayHaveApplied: boolean;
  /** The gateway's message, without the code. */
  readonly reason: string;
  readonly extensions: unknown;

  constructor({ message, extensions }: ResponseError) {
    super(`${message}${describeDuplicate(extensions)} (${extensions?.code ?? 'no code'})`);
    this.isRetryable = extensions?.retryable === true;
    this.retryAfterMs = extensions?.retryAfterMs;
    this.code = extensions?.code;
    this.reason = message;
    this.extensions = extensions;
    this.mayHaveApplied = extensions?.outcome === 'UNKNOWN';
  }
}

/** The message of UNIQUE_VIOLATION names no keys. Its extensions have the other key if the caller may read it. */
function describeDuplicate(extensions: ResponseError['extensions']): string {
  const { code, key, existingKey } = extensions ?? {};
  if (code !== 'UNIQUE_VIOLATION' || key === undefined) return '';
  const other = existingKey === undefined ? 'another key' : JSON.stringify(existingKey);
  return ` Key ${JSON.stringify(key)} would duplicate ${other}.`;
}

function graphqlEndpoint(url: string): URL {
  const endpoint = new URL(url);
  if (endpoint.pathname === '/') endpoint.pathname = '/graphql';
  return endpoint;
}
