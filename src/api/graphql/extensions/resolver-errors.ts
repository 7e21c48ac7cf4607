import { inspect } from 'node:util';
import { GraphQLError, OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import { findStoreError, isGraphqlError } from '../mask-errors.ts';

/** A custom mutation may have written data or called another service before it failed. */
const mayHaveRun = { outcome: 'UNKNOWN', retryable: false } as const;

/**
 * Converts whatever a custom resolver threw to an error that the engine classifies correctly. Under a mutation, it
 * does not invite a retry unless the resolver's own GraphQLError does.
 */
export function toResolverError(error: unknown, { operation }: GraphQLResolveInfo): Error {
  const isMutation = operation.operation === OperationTypeNode.MUTATION;
  if (isGraphqlError(error)) {
    // Drop `originalError`, because the engine would report a StoreError in it instead of this error.
    const extensions = { ...(isMutation && mayHaveRun), ...error.extensions };
    return new GraphQLError(error.message, { extensions });
  }
  const storeError = findStoreError(error);
  if (storeError) return isMutation ? withUnknownOutcome(storeError) : storeError;
  if (!(error instanceof Error)) return new Error(`a custom resolver threw ${inspect(error)}`);
  if (!('extensions' in error) && !('path' in error)) return error;
  // graphql copies these two properties, so another service's error could pass for a public one.
  return new Error('a custom resolver failed', { cause: error });
}

function withUnknownOutcome({ code, phrase, details }: StoreError): StoreError {
  // Resolving one write as NEVER would not show that the whole field had no effect.
  const rest = Object.entries(details).filter(
    ([name]) => !['retryAfterMs', 'writeId'].includes(name),
  );
  return new StoreError(code, phrase, { ...Object.fromEntries(rest), ...mayHaveRun });
}

/** Returns the code of a custom field's error, for metrics and the audit log. */
export function codeOf(error: unknown): string {
  if (error instanceof StoreError) return error.code;
  if (!(error instanceof GraphQLError)) return 'INTERNAL_SERVER_ERROR';
  const { code } = error.extensions;
  return typeof code === 'string' && /^[A-Z][A-Z_]{0,63}$/.test(code) ? code : 'EXTENSION_ERROR';
}
