import type {
  FieldNode,
  GraphQLField,
  GraphQLFieldResolver,
  GraphQLLeafType,
  GraphQLObjectType,
} from 'graphql';
import type { ArgumentsPlan } from './compiled-arguments.ts';
import type { BatchResolver } from './resolver-inputs.ts';

/** The selection on an object. Fields with the same response key are already merged. */
export interface ObjectPlan {
  readonly type: GraphQLObjectType;
  readonly fields: readonly FieldPlan[];
}

export interface FieldPlan {
  readonly key: string;
  /** The JSON-encoded response key, followed by a colon. */
  readonly label: string;
  readonly nodes: readonly FieldNode[];
  readonly field: GraphQLField<unknown, unknown>;
  readonly parent: GraphQLObjectType;
  /** Undefined for the default resolver, which reads a property of the source and calls it if it is a function. */
  readonly resolve: GraphQLFieldResolver<unknown, unknown> | undefined;
  /** Set for a `sourceOnly` resolver, so that `args` and `info` need not be built. */
  readonly read?: ((source: unknown) => unknown) | undefined;
  /** Set for a `batched` resolver. */
  readonly resolveAll?: BatchResolver<unknown, unknown> | undefined;
  /** Whether there are batched fields to load before the value is completed. */
  readonly hasBatches: boolean;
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
 * Resolves and serializes a value in one step, without building paths or intermediate objects. If it throws, the
 * executor resolves the value again to report each error at its path.
 */
export type Printer = (value: unknown, scope: PrintScope) => string;

export interface PrintScope {
  readonly context: unknown;
  /** Counts characters of the response, and throws if it is too large. */
  readonly count: (length: number) => void;
  readonly batches: { get(field: FieldPlan, parent: unknown): unknown } | undefined;
}
