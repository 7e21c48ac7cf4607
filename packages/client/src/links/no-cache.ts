import type { ApolloLink } from '@apollo/client';
import { withExtensions } from './extension.ts';

/**
 * Keeps a gateway from serving an operation from memory, and leaves its level unchanged.
 *
 * It uses an extension, which older gateways ignore. They reject `maxStalenessMs: 0`, and their CORS responses forbid a
 * `Cache-Control` header.
 */
export function bypassGatewayCache(operation: ApolloLink.Operation): void {
  operation.extensions = { ...operation.extensions, noCache: true };
  operation.setContext(({ http }: { http?: object }) => ({ http: withExtensions(http) }));
}

/** Returns the same for a request that has not entered the links yet. */
export function bypassingGatewayCache(request: ApolloLink.Request): ApolloLink.Request {
  const { http } = (request.context ?? {}) as { http?: object };
  const context = { ...request.context, http: withExtensions(http) };
  return { ...request, context, extensions: { ...request.extensions, noCache: true } };
}
