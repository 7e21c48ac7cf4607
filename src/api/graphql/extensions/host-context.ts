import { isIntrospectionType, isObjectType, type GraphQLSchema } from 'graphql';
import { batchResolverOf, inputsOf } from '../execution/resolver-inputs.ts';
import type { RequestContext } from '../request-context.ts';
import type { Resolver } from '../traced-field.ts';
import type { QuorateContext } from './context.ts';

/**
 * The context that Yoga builds and plugins extend. It is separate from `RequestContext`, so that a plugin that sets
 * `log` or `metrics` does not replace the gateway's own, and custom resolvers cannot bypass `store` by accident.
 */
export type HostContext = QuorateContext & { [requestKey]?: RequestContext };

// A property survives plugins that copy the context.
const requestKey = Symbol('quorate.request');
const hosts = new WeakMap<RequestContext, HostContext>();

export function linkContexts(host: HostContext, request: RequestContext): void {
  host[requestKey] = request;
  hosts.set(request, host);
}

export function hostContextOf(request: RequestContext): HostContext {
  const host = hosts.get(request);
  if (!host) throw new Error('a custom resolver ran outside Yoga');
  return host;
}

/** Accepts either context, because only operations that involve extensions run with the host's. */
export function requestContextOf(context: HostContext | RequestContext): RequestContext {
  return (context as HostContext)[requestKey] ?? (context as RequestContext);
}

/**
 * Makes every resolver, which expects a `RequestContext`, accept a `HostContext` too. Apply it last. The fields of
 * `adapted` are skipped, because a plugin may have wrapped them in a function that needs the `HostContext`.
 */
export function acceptHostContext(schema: GraphQLSchema, adapted?: GraphQLSchema): GraphQLSchema {
  const adapt =
    (resolve: Resolver): Resolver =>
    (source, args, context, info) =>
      resolve(source, args, requestContextOf(context), info);
  const types = Object.values(schema.getTypeMap()).filter(isObjectType);
  for (const type of types.filter((candidate) => !isIntrospectionType(candidate))) {
    const original = adapted?.getType(type.name);
    for (const field of Object.values(type.getFields())) {
      if (isObjectType(original) && field.name in original.getFields()) continue;
      if (field.subscribe) field.subscribe = adapt(field.subscribe as Resolver);
      const { resolve } = field;
      // A batched resolver accepts either context, and a wrapper would hide it from the compiled executor.
      if (resolve && inputsOf(resolve) !== 'source' && !batchResolverOf(resolve))
        field.resolve = adapt(resolve as Resolver);
    }
  }
  return schema;
}
