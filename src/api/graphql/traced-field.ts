import type { GraphQLFieldResolver } from 'graphql';
import type { ClientReceipt } from '../../data/service/store.ts';
import type { Span } from '../../base/runtime/tracing.ts';
import { namedKeyspaces, type KeyspaceArgument } from './named-keyspaces.ts';
import type { RequestContext } from './request-context.ts';

export type Resolver = GraphQLFieldResolver<unknown, RequestContext, Record<string, unknown>>;

/** Wraps a root field in a span that records the level and quorum from its receipt. */
export function tracedField(
  type: string,
  resolve: Resolver,
  where: KeyspaceArgument | undefined,
): Resolver {
  return (source, args, context, info) => {
    const { tracing } = context;
    if (!tracing.isOn) return resolve(source, args, context, info);
    const isIndirect =
      typeof where === 'object' || where === 'keys' || where === 'checks and writes';
    const keyspace = isIndirect ? namedKeyspaces(where, args).join(',') : args['keyspace'];
    const attributes = typeof keyspace === 'string' ? { 'quorate.keyspace': keyspace } : {};
    return tracing.span(`${type}.${info.fieldName}`, attributes, async (span) => {
      const result: unknown = await resolve(source, args, context, info);
      annotateSpan(span, result);
      return result;
    });
  };
}

function annotateSpan(span: Span, result: unknown): void {
  span.set({ 'quorate.outcome': 'OK' });
  const receipt = (result as { receipt?: ClientReceipt | null } | null | undefined)?.receipt;
  // The `receipt` of a custom result can be anything.
  if (typeof receipt?.required !== 'number') return;
  span.set({
    'quorate.level': receipt.level ?? 'number',
    'quorate.quorum.required': receipt.required,
    'quorate.quorum.answered': receipt.answered,
  });
}
