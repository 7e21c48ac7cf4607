/**
 * Lets a resolver opt in to the executor's fast paths by declaring which arguments it needs. An unmarked resolver
 * always receives all four, and so does a wrapper around a marked one.
 *
 * The helpers return `{ resolve }` because graphql-tools binds a bare function, which would create a new, unmarked one.
 */

import type { GraphQLResolveInfo } from 'graphql';

type ResolverInputs = 'source' | 'noInfo' | 'all';

const declaredInputs = new WeakMap<object, ResolverInputs>();

export function sourceOnly<Source, Result>(
  resolve: (source: Source) => Result,
): { resolve: (source: Source) => Result } {
  declaredInputs.set(resolve, 'source');
  return { resolve };
}

export function withoutInfo<Source, Args, Context, Result>(
  resolve: (source: Source, args: Args, context: Context) => Result,
): { resolve: (source: Source, args: Args, context: Context) => Result } {
  declaredInputs.set(resolve, 'noInfo');
  return { resolve };
}

/**
 * Resolves a field for many parents, to a value or an `Error` for each. A failure is the error of them all. `info.path`
 * belongs to no particular parent.
 */
export type BatchResolver<Source = never, Context = never> = (
  parents: readonly Source[],
  args: Readonly<Record<string, unknown>>,
  context: Context,
  info: GraphQLResolveInfo,
) => Promise<readonly unknown[]>;

const batchResolvers = new WeakMap<object, BatchResolver>();

/** The compiled executor calls `resolveAll` once for all parents. graphql-js calls it with one parent at a time. */
export function batched<Source, Context>(resolveAll: BatchResolver<Source, Context>) {
  const resolve = (
    parent: Source,
    args: Readonly<Record<string, unknown>>,
    context: Context,
    info: GraphQLResolveInfo,
  ): Promise<unknown> => resolveAll([parent], args, context, info).then(onlyValue);
  batchResolvers.set(resolve, resolveAll);
  return { resolve };
}

function onlyValue([value]: readonly unknown[]): unknown {
  if (value instanceof Error) throw value;
  return value;
}

export function batchResolverOf(resolve: object): BatchResolver<unknown, unknown> | undefined {
  return batchResolvers.get(resolve) as BatchResolver<unknown, unknown> | undefined;
}

/** Marks a wrapper like the resolver that it calls. It must work with the same arguments. */
export function withSameInputs<Resolve extends object>(
  resolve: Resolve,
  wrapper: Resolve,
): Resolve {
  const resolveAll = batchResolvers.get(resolve);
  if (resolveAll) batchResolvers.set(wrapper, resolveAll);
  declaredInputs.set(wrapper, inputsOf(resolve));
  return wrapper;
}

export function inputsOf(resolve: object): ResolverInputs {
  return declaredInputs.get(resolve) ?? 'all';
}
