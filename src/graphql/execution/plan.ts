import type {
  FieldNode,
  GraphQLField,
  GraphQLFieldResolver,
  GraphQLLeafType,
  GraphQLObjectType,
} from 'graphql';
import type { ArgumentsPlan } from './compiled-arguments.ts';

/** What is asked of an object: fields of one name are one already. */
export interface ObjectPlan {
  readonly type: GraphQLObjectType;
  readonly fields: readonly FieldPlan[];
}

export interface FieldPlan {
  readonly key: string;
  /** The key as an answer prints it, with its colon. */
  readonly label: string;
  readonly nodes: readonly FieldNode[];
  readonly field: GraphQLField<unknown, unknown>;
  readonly parent: GraphQLObjectType;
  /** Undefined: a property of the source, or what it returns when it is a function. */
  readonly resolve: GraphQLFieldResolver<unknown, unknown> | undefined;
  /** The same, where it looks at nothing but its source: nothing else need be put together for it. */
  readonly read?: ((source: unknown) => unknown) | undefined;
  readonly args: ArgumentsPlan | undefined;
  readonly value: ValuePlan;
}

export type ValuePlan =
  | { readonly kind: 'nonNull'; readonly of: ValuePlan }
  | { readonly kind: 'list'; readonly of: ValuePlan }
  | { readonly kind: 'leaf'; readonly type: GraphQLLeafType }
  | { readonly kind: 'typeName'; readonly name: string }
  | { readonly kind: 'object'; readonly plan: ObjectPlan; readonly print: Printer | undefined };

/**
 * Resolves a value and prints it in one step, with no paths and no objects between. It throws where anything is
 * amiss: the executor then resolves the value again, and puts each error in its place.
 */
export type Printer = (value: unknown, context: unknown) => string;
