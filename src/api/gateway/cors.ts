import { consistencyHeader, schemaVersionHeader, sessionHeader } from '../graphql/preferences.ts';
import type { OriginRule } from './origins.ts';

const allowedRequestHeaders = [
  'content-type',
  'authorization',
  'cache-control',
  consistencyHeader,
  sessionHeader,
  'traceparent',
  'tracestate',
  'baggage',
  'apollographql-client-name',
  'apollographql-client-version',
];

const preflightHeaders = {
  'access-control-allow-methods': 'GET, POST',
  'access-control-allow-headers': allowedRequestHeaders.join(', '),
  'access-control-max-age': '600',
};

/**
 * Returns the CORS headers for a request from `origin`. Error responses need them too: otherwise the page sees a
 * network failure and retries immediately.
 */
export function corsHeaders(origin: string, isAllowed: OriginRule): Record<string, string> {
  if (!isAllowed(origin)) return { vary: 'Origin' };
  return {
    vary: 'Origin',
    'access-control-allow-origin': origin,
    'access-control-expose-headers': `${sessionHeader}, retry-after, ${schemaVersionHeader}`,
  };
}

export function optionsHeaders(isAllowedOrigin: boolean): Record<string, string> {
  return { allow: 'GET, POST, OPTIONS', ...(isAllowedOrigin && preflightHeaders) };
}
