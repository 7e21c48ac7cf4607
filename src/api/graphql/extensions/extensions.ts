import type { DocumentNode, GraphQLResolveInfo } from 'graphql';
import type { Plugin } from 'graphql-yoga';
import type { QuorateContext } from './context.ts';

/** Only the schema knows the types of sources and arguments, so a resolver may use them freely or declare its own. */
type Untyped = ReturnType<typeof JSON.parse>;

/** Resolves a custom field. `Context` can add the properties that plugins provide. */
export type QuorateResolver<Context = QuorateContext> = (
  source: Untyped,
  args: Untyped,
  context: Context,
  info: GraphQLResolveInfo,
) => unknown;

type FieldResolver<Context> =
  | QuorateResolver<Context>
  | { readonly resolve: QuorateResolver<Context> };

interface SubscriptionResolver<Context> {
  readonly subscribe: (
    ...args: Parameters<QuorateResolver<Context>>
  ) => AsyncIterable<unknown> | PromiseLike<AsyncIterable<unknown>>;
  /** Maps an event to the field's value. By default, the value is the event's property with the field's name. */
  readonly resolve?: QuorateResolver<Context>;
}

/** Describes a `GraphQLScalarType` by its shape, so that one from another copy of graphql fits. */
interface ScalarResolver {
  readonly name: string;
  readonly serialize: (value: Untyped) => unknown;
}

type EnumValue = string | number | boolean;

/** Resolvers by type and field, in the format of graphql-tools. */
export interface QuorateResolvers<Context = QuorateContext> {
  readonly Query?: Readonly<Record<string, FieldResolver<Context>>>;
  readonly Mutation?: Readonly<Record<string, FieldResolver<Context>>>;
  readonly Subscription?: Readonly<Record<string, SubscriptionResolver<Context>>>;
  readonly [type: string]:
    | Readonly<Record<string, FieldResolver<Context> | SubscriptionResolver<Context> | EnumValue>>
    | ScalarResolver
    | undefined;
}

/** An operator's additions to the GraphQL API. */
export interface Extensions {
  /** New types, and new fields of `Query`, `Mutation` and `Subscription`. Each root field needs `@access`. */
  readonly typeDefs?: string | DocumentNode | readonly (string | DocumentNode)[] | undefined;
  /** Resolvers for `typeDefs`. The maps of a list are merged. */
  readonly resolvers?: QuorateResolvers | readonly QuorateResolvers[] | undefined;
  /** Yoga and Envelop plugins. Envelop hooks also run for operations over WebSocket. */
  readonly plugins?: readonly (Plugin<QuorateContext> | object)[] | undefined;
}

export interface LoadedExtensions extends Extensions {
  /** The file that the extensions came from, for error messages. */
  readonly source?: string | undefined;
}
