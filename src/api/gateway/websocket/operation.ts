import type { IncomingMessage } from 'node:http';
import { badInput, StoreError } from '../../../base/errors.ts';
import type { Principal } from '../../../security/tenancy/principal.ts';
import type { CloseReason } from './close-codes.ts';
import type { PayloadSplicer } from './payload-splicer.ts';
import type { Subprotocol } from './subprotocols.ts';

export interface Connection {
  readonly request: IncomingMessage;
  readonly splicer: PayloadSplicer;
  /** Undefined if the client offered no supported subprotocol; the socket is then closed with an error. */
  readonly subprotocol: Subprotocol | undefined;
  /** Set from a successful `connection_init` until the credential becomes invalid. */
  principal: Principal | undefined;
  /** Sends `error` if the subprotocol supports it, then closes the socket, forcibly if the client does not respond. */
  readonly close: (reason: CloseReason, error?: StoreError) => void;
  readonly cancelInitTimeout: () => void;
  readonly onClosed: (task: () => void) => void;
  readonly isClosed: () => boolean;
  /** The text of the message being handled. */
  message: string;
  /** Queries and mutations in flight. Does not include subscriptions. */
  readonly inFlight: Set<Promise<unknown>>;
  /** Ids of operations that have neither returned a result nor started streaming, including canceled ones. */
  readonly pendingIds: Set<string>;
}

type ConnectionParams = Readonly<Record<string, unknown>> | undefined;

/**
 * Returns the credential from `connection_init`, since browsers cannot set WebSocket headers. Falls back to the upgrade
 * request's header.
 */
export function connectionAuthorization(
  params: ConnectionParams,
  request: IncomingMessage,
): string | undefined {
  // Some clients nest it. Ignoring it would run their operations as the anonymous caller, if there is one.
  const { headers } = params ?? {};
  const nested = typeof headers === 'object' && headers ? (headers as ConnectionParams) : undefined;
  return (
    getConnectionParam(params, 'authorization') ??
    request.headers.authorization ??
    getConnectionParam(nested, 'authorization')
  );
}

/**
 * Adds an empty `query` to a `subscribe` message that has only a document id or hash, because graphql-ws requires the
 * field. Returns other messages unchanged.
 */
export function ensureQueryField(text: string): string {
  if (!/"(documentId|persistedQuery)"/.test(text)) return text;
  const message = tryParseJson(text);
  const payload = message?.payload;
  if (message?.type !== 'subscribe' || typeof payload !== 'object' || payload === null) return text;
  if ('query' in payload) return text;
  return JSON.stringify({ ...message, payload: { ...payload, query: '' } });
}

function tryParseJson(text: string): { type?: unknown; payload?: unknown } | undefined {
  try {
    return (JSON.parse(text) ?? undefined) as { type?: unknown; payload?: unknown } | undefined;
  } catch {
    return undefined; // graphql-ws reports the syntax error
  }
}

/**
 * Creates the error for reusing the id of an operation that was canceled but is still pending. graphql-ws tracks
 * operations by id, so it would deliver the first one's result for the second.
 */
export function idInUseError(): StoreError {
  const message =
    'This operation id is still in use by an unfinished operation. Use a different id.';
  return badInput(message, 'id');
}

export function tooManyOperationsError(limit: number): StoreError {
  const message = `Too many open operations on this connection (limit ${limit}). Complete one, or open another connection.`;
  return new StoreError('LIMIT_EXCEEDED', message, { limit, used: limit, retryAfterMs: 1_000 });
}

/**
 * Looks up a `connection_init` parameter case-insensitively, because GraphQL IDEs fill these parameters from HTTP
 * headers.
 */
export function getConnectionParam(params: ConnectionParams, name: string): string | undefined {
  const exact = getString(params, name);
  if (exact !== undefined || params === undefined) return exact;
  const matchingKey = Object.keys(params).find((key) => key.toLowerCase() === name);
  return matchingKey === undefined ? undefined : getString(params, matchingKey);
}

export function getString(
  record: Readonly<Record<string, unknown>> | undefined,
  name: string,
): string | undefined {
  if (record === undefined || !Object.hasOwn(record, name)) return undefined;
  const value = record[name];
  return typeof value === 'string' ? value : undefined;
}
