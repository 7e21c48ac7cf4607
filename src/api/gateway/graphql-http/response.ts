import { GraphQLError, type ExecutionResult } from 'graphql';
import { errorTable, type ErrorCode } from '../../../base/errors.ts';
import type { Engine } from '../../graphql/engine.ts';
import { extensionsOf } from '../../graphql/mask-errors.ts';
import { schemaVersionHeader, sessionHeader } from '../../graphql/preferences.ts';
import { HttpError, toStoreError } from '../body.ts';
import type { Reply } from '../reply.ts';
import { retryAfterSeconds } from '../retry-after.ts';
import type { MediaType } from './accept.ts';
import { formatEvent, streamHeaders } from './event-stream.ts';
import { formatResult } from './result-text.ts';

/** Yoga's convention for a result or an error to choose its status and headers, in `extensions.http`. */
interface HttpOptions {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Set by Yoga on parse and validation errors, whose status `statusOfError` decides. */
  readonly spec?: boolean;
}

/** Like `engine.publicError`, but keeps the status of an `HttpError`. */
export function publicHttpError(error: unknown, engine: Pick<Engine, 'publicError'>): GraphQLError {
  if (!(error instanceof HttpError)) return engine.publicError(error);
  const { status, message } = error;
  const http: HttpOptions = { status, ...(status === 405 && { headers: { allow: 'POST' } }) };
  const extensions = { ...extensionsOf(toStoreError(error)), http };
  return engine.publicError(new GraphQLError(message, { extensions }));
}

/** HTTP status of document errors with `application/graphql-response+json`. Other codes are in `errorTable`. */
const documentErrorStatus: Readonly<Record<string, number>> = {
  GRAPHQL_PARSE_FAILED: 400,
  GRAPHQL_VALIDATION_FAILED: 422,
  PERSISTED_QUERY_NOT_FOUND: 400,
  PERSISTED_QUERY_NOT_SUPPORTED: 400,
};

/**
 * Returns the HTTP status of a response. Any response with data is 200. With `application/json`, GraphQL request errors
 * are 200 too, because legacy clients attribute other statuses to a proxy.
 *
 * Source: GraphQL over HTTP, September 2026, "Status codes". Its status 294 for partial data is not used, because
 * clients and proxies do not recognize it.
 */
function statusOf({ data, errors = [] }: ExecutionResult, type: MediaType): number {
  if (errors.length === 0 || (data !== null && data !== undefined)) return 200;
  const wasExecuted = data === null;
  return Math.max(...errors.map((error) => statusOfError(error, { wasExecuted, type })));
}

function statusOfError(
  { extensions: { code, outcome, retryable } }: GraphQLError,
  { wasExecuted, type }: { readonly wasExecuted: boolean; readonly type: MediaType },
): number {
  const name = String(code);
  const isRequestError = Object.hasOwn(documentErrorStatus, name) || name === 'BAD_USER_INPUT';
  if (isRequestError && type !== 'application/graphql-response+json') return 200;
  // 422 if execution never started: unknown operation name or invalid variables.
  if (name === 'BAD_USER_INPUT') return wasExecuted ? 400 : 422;
  if (isRequestError) return documentErrorStatus[name] ?? 400;
  // Other codes come from custom resolvers and plugins.
  const status = Object.hasOwn(errorTable, name) ? errorTable[name as ErrorCode].http : 200;
  return outcome === 'UNKNOWN' && retryable === false ? withoutRetry(status) : status;
}

/** Proxies and generic clients resend after these statuses, which would repeat a custom mutation that has partly run. */
function withoutRetry(status: number): number {
  return status === 429 || status === 503 ? 200 : status;
}

export interface ReplyOptions {
  readonly mediaType: MediaType;
  readonly isGet?: boolean;
  /** The token for the session header. */
  readonly session?: string | undefined;
  /** The version of the tenant's schema, if the request used it. */
  readonly schemaVersion?: number | undefined;
}

/** Returns the complete, non-streaming response to one operation. Its errors must be public. */
export function resultReply(result: ExecutionResult, options: ReplyOptions): Reply {
  const headers = contentHeaders(options);
  if (options.session !== undefined) headers.push(sessionHeader, options.session);
  const text = frame(formatResult(result), options);
  if (!result.errors && !result.extensions) return { status: 200, headers, text };
  const retryAfter = result.errors
    ?.map(({ extensions }) => retryAfterSeconds(extensions))
    .find((seconds) => seconds !== undefined);
  if (retryAfter !== undefined) headers.push('retry-after', String(retryAfter));
  const chosen = httpOptionsOf(result);
  for (const http of chosen) headers.push(...Object.entries(http.headers ?? {}).flat());
  const status = Math.max(0, ...chosen.map((http) => http.status ?? 0));
  return { status: status || statusOf(result, options.mediaType), headers, text };
}

/** A batch shares its status and headers, so no operation affects them. */
export function batchReply(results: readonly ExecutionResult[], options: ReplyOptions): Reply {
  const text = `[${results.map((result) => formatResult(result)).join(',')}]`;
  return { status: 200, headers: contentHeaders(options), text: frame(text, options) };
}

function contentHeaders({ mediaType, isGet, schemaVersion }: ReplyOptions): string[] {
  if (mediaType === 'text/event-stream') return Object.entries(streamHeaders).flat();
  const headers = ['content-type', `${mediaType}; charset=utf-8`];
  if (isGet) headers.push('cache-control', 'no-store'); // a cached read could be stale
  if (schemaVersion !== undefined) headers.push(schemaVersionHeader, String(schemaVersion));
  return headers;
}

function frame(text: string, { mediaType }: ReplyOptions): string {
  if (mediaType !== 'text/event-stream') return text;
  return formatEvent('next', text) + formatEvent('complete', '');
}

function httpOptionsOf(result: ExecutionResult): readonly HttpOptions[] {
  return [result, ...(result.errors ?? [])]
    .flatMap(({ extensions }) => (extensions?.['http'] as HttpOptions | undefined) ?? [])
    .filter(({ spec }) => spec !== true);
}
