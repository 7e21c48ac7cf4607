import type { ErrorCode } from '../../base/errors.ts';
import type { ErrorSource } from '../../base/runtime/request-history.ts';

/** The errors that the cluster causes. All others are caused by the request, its credential or its quota. */
const serverErrorCodes: ReadonlySet<string> = new Set<ErrorCode>([
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'WRITE_UNCERTAIN',
  'SESSION_UNSATISFIED',
  'CONTENDED',
  'OVERLOADED',
  'INTERNAL_SERVER_ERROR',
]);

export function errorSourceOf(code: string): ErrorSource {
  return serverErrorCodes.has(code) ? 'server' : 'client';
}
