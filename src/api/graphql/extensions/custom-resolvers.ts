import { defaultFieldResolver, type GraphQLFieldResolver, type GraphQLResolveInfo } from 'graphql';
import type { Field } from '../field-rules.ts';
import { rootTypeNames } from '../../compiler/built-in-names.ts';
import type { Resolver } from '../traced-field.ts';
import { enterField } from './create-context.ts';
import type { RequestContext } from '../request-context.ts';
import { toFieldResult, toPlainArguments, type LoadObject } from './custom-values.ts';
import { hostContextOf } from './host-context.ts';
import { toResolverError } from './resolver-errors.ts';

type CustomResolver = GraphQLFieldResolver<unknown, unknown>;

/** Converts the records of a field in a tenant's schema. */
interface RecordConversions {
  readonly loaderFor?: (request: RequestContext, info: GraphQLResolveInfo) => LoadObject;
  /** Set for a field of a model. */
  readonly toParent?: ((parent: unknown, request: RequestContext) => unknown) | undefined;
}

/** Throws unless a root field, or a field of a model, has the function that it needs. */
export function checkResolver(type: string, { name, resolve, subscribe }: Field): void {
  const label = `${type}.${name}`;
  if (type === 'Subscription' && !subscribe)
    throw new Error(`Field ${label} has no subscribe function. Add resolvers.${label}.subscribe.`);
  if (type !== 'Subscription' && !resolve)
    throw new Error(`Field ${label} has no resolver. Add resolvers.${label}.`);
}

/**
 * Adapts the resolvers of a custom field, which work with plain values and the host's context, to the engine's
 * conventions. Throws if a root field has no resolver.
 */
export function adaptField(type: string, field: Field, records: RecordConversions = {}): void {
  const { resolve, subscribe } = field;
  if (rootTypeNames.includes(type)) checkResolver(type, field);
  if (subscribe) field.subscribe = asRoot(adaptSubscribe(field, subscribe)) as CustomResolver;
  // The default resolver is adapted too, because it calls methods of the source with the arguments and context.
  const adapted = adaptResolve(field, resolve ?? defaultFieldResolver, records);
  const isRoot = rootTypeNames.includes(type) && !subscribe;
  field.resolve = (isRoot ? asRoot(adapted) : adapted) as CustomResolver;
}

/** The guard passes the field's `Call` as the root value, and needs failures to be thrown. */
function asRoot(resolve: Resolver): Resolver {
  return async (_call, args, request, info) => {
    enterField(request, info);
    const result: unknown = await resolve(undefined, args, request, info);
    if (result instanceof Error) throw result;
    return result;
  };
}

function adaptResolve(
  field: Field,
  resolve: CustomResolver,
  { loaderFor, toParent }: RecordConversions,
): Resolver {
  return (source, args, request, info) => {
    const produce = () => {
      // No custom root field need have run before a model's.
      if (toParent) enterField(request, info);
      const parent = toParent ? toParent(source, request) : source;
      return resolve(parent, toPlainArguments(field.args, args), hostContextOf(request), info);
    };
    const toError = (error: unknown) => toResolverError(error, info);
    return toFieldResult(field.type, produce, toError, loaderFor?.(request, info));
  };
}

function adaptSubscribe(field: Field, subscribe: CustomResolver): Resolver {
  return async (source, args, request, info) => {
    try {
      const plainArgs = toPlainArguments(field.args, args);
      const events = await subscribe(source, plainArgs, hostContextOf(request), info);
      if (events instanceof Error) throw events;
      if (!(Symbol.asyncIterator in Object(events)))
        throw new TypeError(`Subscription.${field.name}.subscribe must return an async iterable`);
      return adaptEvents(events as AsyncIterable<unknown>, {
        toError: (error) => toResolverError(error, info),
        onCloseError(error) {
          // A source that waits on `signal` reports the end of its operation this way.
          if ((error as Partial<Error> | undefined)?.name === 'AbortError') return;
          request.log.warn(
            { err: error, field: field.name },
            'a custom subscription failed to close',
          );
        },
      });
    } catch (error) {
      throw toResolverError(error, info);
    }
  };
}

/**
 * Ends immediately on `return()`. An async generator waits for its next event first, so an idle one would hold its
 * connection open and block shutdown.
 */
function adaptEvents(
  events: AsyncIterable<unknown>,
  hooks: { toError: (error: unknown) => Error; onCloseError: (error: unknown) => void },
): AsyncIterableIterator<unknown> {
  const source = events[Symbol.asyncIterator]();
  const done = { done: true, value: undefined } as const;
  const waiting = new Set<(step: typeof done) => void>();
  let isClosed = false;
  const pull = async () => source.next();
  const close = async () => source.return?.();
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () =>
      new Promise((resolve, reject) => {
        if (isClosed) return resolve(done);
        waiting.add(resolve);
        void pull()
          .then(resolve, (error: unknown) =>
            isClosed ? hooks.onCloseError(error) : reject(hooks.toError(error)),
          )
          .finally(() => waiting.delete(resolve));
      }),
    return() {
      if (!isClosed) close().catch(hooks.onCloseError);
      isClosed = true;
      for (const resolve of waiting) resolve(done);
      return Promise.resolve(done);
    },
  };
}
