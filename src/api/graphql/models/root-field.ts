import type { GraphQLResolveInfo } from 'graphql';
import type { Call } from '../../../data/service/store.ts';
import type { RequestContext } from '../request-context.ts';
import type { Arguments } from './reads/index-conditions.ts';

/** One execution of a root field. */
export interface FieldRequest {
  readonly call: Call;
  readonly context: RequestContext;
  readonly info: GraphQLResolveInfo;
}

/** A root field of a tenant's schema, before it is guarded. */
export interface RootField {
  readonly name: string;
  /** Names the field in metrics, as `model.KIND`. */
  readonly kind: string;
  /** Set if the argument `maxStalenessMs` is a field of an index. */
  readonly hasStalenessField?: boolean;
  /** The keyspace that the credential must have access to. */
  readonly model?: string;
  readonly run: (
    call: Call,
    args: Arguments,
    context: RequestContext,
    info: GraphQLResolveInfo,
  ) => unknown;
  /** Converts the result of `run` to the field's value, after its receipt and session have been recorded. */
  readonly present?: (result: never) => unknown;
}
