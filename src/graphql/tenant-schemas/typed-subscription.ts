import {
  createSourceEventStream,
  execute,
  GraphQLError,
  type ExecutionArgs,
  type ExecutionResult,
} from 'graphql';
import { withExtension } from '../execution/plain-result.ts';
import type { SchemaSelector } from './schema-selector.ts';
import type { TenantSchema } from './tenant-schema.ts';

type Subscribed = ExecutionResult | AsyncIterableIterator<ExecutionResult>;

/**
 * Like `subscribe` of graphql-js, but resolves each event with the tenant's current schema. A subscription thus
 * survives a compatible push, can deliver an enum value that the push added, and does not hold an evicted schema.
 */
export async function subscribeToModels(
  { schema, ...args }: ExecutionArgs,
  selected: TenantSchema,
  selector: SchemaSelector,
): Promise<Subscribed> {
  const source = await createSourceEventStream({ ...args, schema });
  if (!(Symbol.asyncIterator in source)) return source;
  const resolveEvent = createEventResolver(args, selected, selector);
  return mapEvents(source[Symbol.asyncIterator](), resolveEvent);
}

function createEventResolver(
  args: Omit<ExecutionArgs, 'schema'>,
  { tenant, api, base }: TenantSchema,
  selector: SchemaSelector,
): (event: unknown) => Promise<ExecutionResult> {
  return async (rootValue) => {
    const current = (await selector.current({ tenant, api, base }))?.variantFor(args.document);
    if (!current) throw schemaChangedError('The tenant has no schema.');
    const [problem] = current.validate(args.document);
    // The problem itself is left out, because its suggestions are not filtered by role.
    if (problem) throw schemaChangedError('It selects something that was changed or removed.');
    const result = await execute({ ...args, schema: current.schema, rootValue });
    if (result.data === undefined) throw schemaChangedError('Its variables no longer fit.');
    if (result.data !== null) return result;
    // An error has removed the whole event, and the subscriber must still be able to resume after it.
    const cursor = (rootValue as { event?: { cursor: string } }).event?.cursor;
    return cursor === undefined ? result : withExtension(result, 'cursor', cursor);
  };
}

/** Not an async generator, whose `return()` would wait for the next event. */
function mapEvents(
  events: AsyncIterator<unknown>,
  resolveEvent: (event: unknown) => Promise<ExecutionResult>,
): AsyncIterableIterator<ExecutionResult> {
  const stop = async (): Promise<IteratorReturnResult<undefined>> => {
    await events.return?.();
    return { done: true, value: undefined };
  };
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next() {
      const step = await events.next();
      if (step.done === true) return { done: true, value: undefined };
      try {
        return { done: false, value: await resolveEvent(step.value) };
      } catch (error) {
        await stop().catch(() => undefined);
        throw error;
      }
    },
    return: stop,
  };
}

function schemaChangedError(reason: string): GraphQLError {
  return new GraphQLError(
    `Subscription is no longer valid after a schema push. ${reason} Update the operation and subscribe again.`,
    { extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } },
  );
}
