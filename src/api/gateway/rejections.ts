import { errorTable, StoreError } from '../../base/errors.ts';
import { stringifyResult } from '../../base/json/raw.ts';
import { extensionsOf } from '../graphql/mask-errors.ts';
import { toStoreError, HttpError } from './body.ts';
import type { Reply } from './reply.ts';
import { retryAfterSeconds } from './retry-after.ts';

/** Returns the response to a request that was rejected with an `HttpError` or `StoreError`. Rethrows other errors. */
export function rejectionReply(error: unknown): Reply {
  if (error instanceof HttpError) {
    const headers = error.status === 405 ? ['allow', 'GET, POST, OPTIONS'] : [];
    return errorReply(errorBody(toStoreError(error)), error.status, headers);
  }
  if (!(error instanceof StoreError)) throw error;
  const body = errorBody(error);
  const headers = error.code === 'UNAUTHENTICATED' ? ['www-authenticate', 'Bearer'] : [];
  const retryAfter = retryAfterSeconds(body.extensions);
  if (retryAfter !== undefined) headers.push('retry-after', String(retryAfter));
  // No operation ran, so codes that normally use 200 become 503.
  const { http } = errorTable[error.code];
  return errorReply(body, http === 200 ? 503 : http, headers);
}

/** Returns a GraphQL-formatted response to a request that never reached the engine. */
export function errorReply(error: unknown, status: number, headers: readonly string[] = []): Reply {
  const type = 'application/graphql-response+json; charset=utf-8';
  return {
    status,
    headers: [...headers, 'content-type', type, 'cache-control', 'no-store'],
    text: stringifyResult({ errors: [error] }),
  };
}

function errorBody(error: StoreError) {
  return { message: error.message, extensions: extensionsOf(error) };
}
