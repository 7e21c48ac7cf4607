import type { ServerResponse } from 'node:http';
import type { ExecutionResult, GraphQLError } from 'graphql';
import { failures, type FailureCode } from '../../errors.ts';
import type { Results } from '../../graphql/execution/results.ts';
import { sessionHeader } from '../../graphql/preferences.ts';
import type { RequestContext } from '../../graphql/request-context.ts';
import { leavingSession } from '../../graphql/resolvers/sessions.ts';
import { retryAfterSeconds } from '../retry-after.ts';
import type { MediaType } from './accept.ts';
import { eventText, streamHeaders } from './event-stream.ts';
import { resultText } from './result-text.ts';

/** What came of one operation. */
export interface Outcome {
  readonly result: ExecutionResult;
  /** Of an operation that was run: what it leaves for its client. */
  readonly context?: RequestContext;
  /** Of a request that is refused for its form, whatever GraphQL would say. */
  readonly status?: number;
  /** Of a subscription that has begun: what comes, instead of one result. */
  readonly results?: Results;
}

/**
 * THE TABLE of what a request may be refused for before it is run, besides `failures`: codes of GraphQL's
 * own, with their status in `application/graphql-response+json`.
 */
const refusedDocuments: Readonly<Record<string, number>> = {
  GRAPHQL_PARSE_FAILED: 400,
  GRAPHQL_VALIDATION_FAILED: 422,
  PERSISTED_QUERY_NOT_FOUND: 400,
  PERSISTED_QUERY_NOT_SUPPORTED: 400,
};

/**
 * The status of an answer. Where there is data it is a success, whatever is missing of it. A client that
 * only knows `application/json` gets 200 for all that GraphQL itself refuses: it takes any other
 * answer for one of a proxy.
 * Source: GraphQL over HTTP, September 2026, "Status codes". The 294 that it names for partial data is
 * not sent, as clients and proxies do not know it.
 */
export function statusOf({ result, status }: Outcome, type: MediaType): number {
  if (status !== undefined) return status;
  const { data, errors = [] } = result;
  if (errors.length === 0 || (data !== null && data !== undefined)) return 200;
  const wasRun = data === null;
  return Math.max(...errors.map((error) => statusOfError(error, { wasRun, type })));
}

function statusOfError(
  { extensions: { code } }: GraphQLError,
  { wasRun, type }: { readonly wasRun: boolean; readonly type: MediaType },
): number {
  const name = String(code);
  const isOfGraphql = Object.hasOwn(refusedDocuments, name) || name === 'BAD_USER_INPUT';
  if (isOfGraphql && type !== 'application/graphql-response+json') return 200;
  // What could not be begun: no operation of that name, or variables that do not fit.
  if (name === 'BAD_USER_INPUT') return wasRun ? 400 : 422;
  return refusedDocuments[name] ?? failures[name as FailureCode].http;
}

/** Sends the answer of an operation, or of a list of them, that is there as a whole. */
export function send(
  response: ServerResponse,
  outcome: Outcome | readonly Outcome[],
  { type, isGet }: { readonly type: MediaType; readonly isGet: boolean },
): void {
  const isList = isMany(outcome);
  const text = isList ? `[${outcome.map(textOf).join(',')}]` : textOf(outcome);
  const status = isList ? 200 : statusOf(outcome, type);
  if (type === 'text/event-stream') {
    for (const [name, value] of isList ? [] : headersOf(outcome)) response.setHeader(name, value);
    const events = eventText('next', text) + eventText('complete', '');
    response.writeHead(status, streamHeaders).end(events);
    return;
  }
  const length = Buffer.byteLength(text);
  const headers = ['content-type', `${type}; charset=utf-8`, 'content-length', String(length)];
  if (isGet) headers.push('cache-control', 'no-store'); // what was read may have changed since
  if (!isList) for (const [name, value] of headersOf(outcome)) headers.push(name, value);
  // As a text it leaves in one piece with the headers.
  response.writeHead(status, headers);
  // All of ASCII is the same in both, and is written out without being coded.
  response.end(text, length === text.length ? 'latin1' : 'utf8');
}

function isMany(outcome: Outcome | readonly Outcome[]): outcome is readonly Outcome[] {
  return Array.isArray(outcome);
}

/** The headers that come of an operation: its session, when to try again, and how else. */
function headersOf({ result, context, status }: Outcome): readonly (readonly [string, string])[] {
  const headers: (readonly [string, string])[] = [];
  const session = context && leavingSession(context).header;
  if (session !== undefined) headers.push([sessionHeader, session]);
  const retryAfter = result.errors
    ?.map(({ extensions }) => retryAfterSeconds(extensions))
    .find((seconds) => seconds !== undefined);
  if (retryAfter !== undefined) headers.push(['retry-after', String(retryAfter)]);
  if (status === 405) headers.push(['allow', 'POST']);
  return headers;
}

function textOf({ result, context }: Outcome): string {
  return resultText(result, context && leavingSession(context).extension);
}
