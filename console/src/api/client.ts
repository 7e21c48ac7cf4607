import { parseResponse, serializeRequest } from './exact-json.ts';
import type { TypedDocumentString } from './operations.generated.ts';
import { userSession } from './user-session.ts';

/** An error returned by the gateway, or a failure to reach it (code `UNREACHABLE`). */
export class RequestError extends Error {
  readonly code: string;
  /** The other `extensions`, such as `retryAfterMs`, `writeId` and `outcome`. */
  readonly details: Readonly<Record<string, unknown>>;
  /** The whole response, which can have partial data and more errors. */
  readonly response: GraphqlResponse<unknown> | undefined;

  constructor(
    code: string,
    message: string,
    details: Readonly<Record<string, unknown>> = {},
    response?: GraphqlResponse<unknown>,
  ) {
    super(message);
    this.code = code;
    this.details = details;
    this.response = response;
  }
}

/** Returns the message without the location or index that the details give. An older gateway sends only the message. */
export function problemOf({ message, details: { problem } }: RequestError): string {
  return typeof problem === 'string' ? problem : message;
}

/** Returns whether the request may have changed something although it failed. */
export function isUncertain({ code, details: { outcome } }: RequestError): boolean {
  if (outcome !== undefined) return outcome !== 'NONE';
  return ['UNREACHABLE', 'WRITE_UNCERTAIN', 'INTERNAL_SERVER_ERROR'].includes(code);
}

export interface GraphqlResponse<Data> {
  readonly data?: Data | null;
  readonly errors?: readonly {
    readonly message: string;
    readonly path?: readonly (string | number)[];
    readonly extensions?: { readonly code?: string; readonly key?: string };
  }[];
}

const storageKey = 'quorate.credential';
let rejectionListener: () => void = () => undefined;
let userRejectionListener: (token: string) => void = () => undefined;

/** The API key or token, stored only for the lifetime of this tab. */
export const credential = {
  get: (): string | null => sessionStorage.getItem(storageKey),
  set: (secret: string): void => sessionStorage.setItem(storageKey, secret),
  clear: (): void => sessionStorage.removeItem(storageKey),
  /** Sets the callback that runs when the gateway responds with UNAUTHENTICATED. */
  onRejected: (listener: () => void): void => void (rejectionListener = listener),
  /** Like `onRejected`, for the token of the user whose view the console shows. */
  onUserTokenRejected: (listener: (token: string) => void): void =>
    void (userRejectionListener = listener),
};

/** Returns the viewed user's token if there is one, and otherwise the caller's own credential. */
export function activeSecret(): string | null {
  return userSession.get()?.token ?? credential.get();
}

let clockOffsetMs = 0;

/** Returns the gateway's time to within about two seconds, even if the browser's clock is wrong. */
export function gatewayNowMs(): number {
  return Date.now() + clockOffsetMs;
}

function updateClockOffset({ headers }: Response): void {
  // The Date header has one-second resolution, so small offsets are ignored.
  const offsetMs = Date.parse(headers.get('date') ?? '') + 500 - Date.now();
  if (!Number.isNaN(offsetMs)) clockOffsetMs = Math.abs(offsetMs) > 2000 ? offsetMs : 0;
}

const timeoutMs = 35_000;

/** Sends one operation. Throws RequestError on failure. */
export type Send = <Data, Variables extends Readonly<Record<string, unknown>>>(
  document: TypedDocumentString<Data, Variables>,
  variables: Variables,
) => Promise<Data>;

/** Sends as the viewed user if there is one, and otherwise as the caller. */
export const request: Send = (document, variables) => pinRequest()(document, variables);

/** Sends with the caller's own credential, even while viewing as a user. */
export const requestAsSelf: Send = (document, variables) =>
  post(document, variables, credential.get(), () => rejectionListener());

/**
 * Returns a `request` that keeps the current identity. Without it, the retry of a user's write could run with the
 * administrator's credential after the user view has ended.
 */
export function pinRequest(): Send {
  const token = userSession.get()?.token;
  if (token === undefined) return requestAsSelf;
  return (document, variables) =>
    post(document, variables, token, () => userRejectionListener(token));
}

async function post<Data, Variables extends Readonly<Record<string, unknown>>>(
  document: TypedDocumentString<Data, Variables>,
  variables: Variables,
  secret: string | null,
  onRejected: () => void,
): Promise<Data> {
  try {
    return await exchange(document, variables, secret);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const { code, message, details, response } = error;
    if (code === 'UNAUTHENTICATED') onRejected();
    const isMutation = /^\s*mutation\b/.test(document.toString());
    // An error inside a mutation's result occurred after the mutation ran.
    const hasRun = (response?.errors?.[0]?.path?.length ?? 0) > 1;
    const outcome = isMutation && (hasRun || isUncertain(error)) ? 'UNKNOWN' : 'NONE';
    throw new RequestError(code, message, { ...details, outcome }, response);
  }
}

async function exchange<Data, Variables extends Readonly<Record<string, unknown>>>(
  document: TypedDocumentString<Data, Variables>,
  variables: Variables,
  secret: string | null,
): Promise<Data> {
  const response = await fetch('/graphql', {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      accept: 'application/graphql-response+json',
      // Live lists and the reads before a write must not use a keyspace's default staleness bound.
      'cache-control': 'no-cache',
      ...(secret !== null && { authorization: `Bearer ${secret}` }),
    },
    body: serializeRequest(document.toString(), variables),
    signal: AbortSignal.timeout(timeoutMs),
  }).catch((error: unknown) => {
    throw toUnreachableError(error);
  });
  updateClockOffset(response);
  const body = await readResponse<Data>(response);
  const { data, errors } = body;
  const [firstError] = errors ?? [];
  if (firstError) {
    const { code = 'INTERNAL_SERVER_ERROR', ...details } = firstError.extensions ?? {};
    throw new RequestError(code, firstError.message, details, body);
  }
  if (!data) throw new RequestError('UNREACHABLE', 'The gateway returned a response with no data.');
  return data;
}

async function readResponse<Data>(response: Response): Promise<GraphqlResponse<Data>> {
  const text = await response.text().catch((error: unknown) => {
    throw toUnreachableError(error);
  });
  try {
    if (text.startsWith('{')) return parseResponse(text) as GraphqlResponse<Data>;
  } catch {
    // A proxy can cut a response short.
  }
  throw new RequestError(
    'UNREACHABLE',
    `The gateway returned a non-JSON response (HTTP ${response.status}).`,
  );
}

function toUnreachableError(error: unknown): RequestError {
  const isTimeout = error instanceof DOMException && error.name === 'TimeoutError';
  const message = isTimeout
    ? `The gateway did not respond within ${timeoutMs / 1000} seconds.`
    : 'Cannot reach the gateway.';
  return new RequestError('UNREACHABLE', message);
}
