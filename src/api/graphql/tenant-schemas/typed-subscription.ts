import { GraphQLError, type ExecutionArgs } from 'graphql';
import { withExtension } from '../execution/plain-result.ts';
import { subscribeMetered, type ResolveEvent, type Subscribed } from '../execution/run-metered.ts';
import type { SchemaSelector } from './schema-selector.ts';
import type { TenantSchema } from './tenant-schema.ts';

/**
 * Like `subscribe` of graphql-js, but resolves each event with the tenant's current schema. A subscription thus
 * survives a compatible push, can deliver an enum value that the push added, and does not hold an evicted schema.
 */
export function subscribeToModels(
  { schema, ...args }: ExecutionArgs,
  selected: TenantSchema,
  selector: SchemaSelector,
): Promise<Subscribed> {
  return subscribeMetered({ ...args, schema }, createEventResolver(args, selected, selector));
}

function createEventResolver(
  args: Omit<ExecutionArgs, 'schema'>,
  { tenant, api, base }: TenantSchema,
  selector: SchemaSelector,
): ResolveEvent {
  return async (rootValue, execute) => {
    const current = (await selector.current({ tenant, api, base }))?.variantFor(args.document);
    if (!current) throw schemaChangedError('The tenant has no schema.');
    const [problem] = current.validate(args.document);
    // The problem itself is left out, because its suggestions are not filtered by role.
    if (problem) throw schemaChangedError('It selects something that was changed or removed.');
    const { document, variables } = current.adapt({
      ...args,
      variables: args.variableValues ?? {},
    });
    const result = await execute({
      ...args,
      document,
      variableValues: variables,
      schema: current.schema,
      rootValue,
    });
    if (result.data === undefined) throw schemaChangedError('Its variables no longer fit.');
    if (result.data !== null) return result;
    // An error has removed the whole event, and the subscriber must still be able to resume after it.
    const cursor = (rootValue as { event?: { cursor: string } }).event?.cursor;
    return cursor === undefined ? result : withExtension(result, 'cursor', cursor);
  };
}

function schemaChangedError(reason: string): GraphQLError {
  return new GraphQLError(
    `Subscription is no longer valid after a schema push. ${reason} Update the operation and subscribe again.`,
    { extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } },
  );
}
