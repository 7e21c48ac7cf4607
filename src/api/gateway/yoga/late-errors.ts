import { GraphQLError, type ExecutionResult } from 'graphql';
import type { Engine } from '../../graphql/engine.ts';
import { hasMutated } from './hosted-operation.ts';

type Masking = Pick<Engine, 'publicError'>;

/** Corrects the outcome if a plugin's error has replaced the result of a mutation. A client would repeat it otherwise. */
export function withLateErrors(
  result: ExecutionResult,
  context: object | undefined,
  engine: Masking,
): ExecutionResult {
  if (!result.errors || result.data !== undefined || !context || !hasMutated(context))
    return result;
  return { ...result, errors: result.errors.map((error) => lateError(error, engine)) };
}

/** Returns the public form of an error that may have followed a write. */
export function lateError(error: unknown, engine: Masking): GraphQLError {
  const { message, extensions } = engine.publicError(error);
  // A write ID would belong to the plugin's own write.
  const kept = Object.entries(extensions).filter(
    ([name]) => name !== 'retryAfterMs' && name !== 'writeId',
  );
  const corrected: Record<string, unknown> = {
    outcome: 'UNKNOWN',
    retryable: false,
    http: extensions['http'],
  };
  return engine.publicError(
    new GraphQLError(message, { extensions: { ...Object.fromEntries(kept), ...corrected } }),
  );
}
