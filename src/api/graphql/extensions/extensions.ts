import type { DocumentNode, GraphQLResolveInfo } from 'graphql';
import type { Plugin } from 'graphql-yoga';
import type { QuorateContext } from './context.ts';
import type { AnyModels, ModelTypes, Untyped } from './store/models-api.ts';
import type { QuorateTriggers } from './triggers.ts';

/** Resolves a custom field. `Context` can add the properties that plugins provide. */
export type QuorateResolver<Context = QuorateContext, Source = Untyped> = (
  source: Source,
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

/** `QuorateResolvers` for a schema with generated types. The parent of a model's field is its record. */
export type ModelResolvers<Schema> = {
  readonly [Name in keyof Schema]?: Readonly<
    Record<string, QuorateResolver<QuorateContext<Schema>, (Schema[Name] & ModelTypes)['record']>>
  >;
} & QuorateResolvers<QuorateContext<Schema>>;

/** An operator's additions to the GraphQL API. `Schema` has the generated types of the models. */
export interface Extensions<Schema = AnyModels> {
  /** New types, and new fields of models, `Query`, `Mutation` and `Subscription`. Each root field needs `@access`. */
  readonly typeDefs?: string | DocumentNode | readonly (string | DocumentNode)[] | undefined;
  /** Resolvers for `typeDefs`. The maps of a list are merged. */
  readonly resolvers?:
    | QuorateResolvers<QuorateContext<Schema>>
    | readonly QuorateResolvers<QuorateContext<Schema>>[]
    | undefined;
  /** Handlers by the name of a model, which run after its records have changed. */
  readonly triggers?: QuorateTriggers<Schema> | undefined;
  /** Yoga and Envelop plugins. Envelop hooks also run for operations over WebSocket. */
  readonly plugins?: readonly (Plugin<QuorateContext> | object)[] | undefined;
}

export interface LoadedExtensions extends Extensions {
  /** The file that the extensions came from, for error messages. */
  readonly source?: string | undefined;
}
