import { getOperationAST, type ExecutionResult } from 'graphql';
import type { Attributes } from '../../base/runtime/tracing.ts';
import type { Engine, Operation } from './engine.ts';

/**
 * Wraps each operation in a span, continuing the caller's trace if there is one. The operation name is an attribute,
 * which keeps span names low-cardinality.
 *
 * Source: OpenTelemetry, "Semantic conventions for GraphQL server spans".
 */
export function tracedEngine(engine: Engine): Engine {
  return {
    ...engine,
    execute: (operation) => inSpan(operation, () => engine.execute(operation)),
    subscribe: (operation) => inSpan(operation, () => engine.subscribe(operation)),
  };
}

/** A subscription's span covers only its setup, not its lifetime. */
function inSpan<T extends object>(operation: Operation, work: () => Promise<T>): Promise<T> {
  const { tracing, preferences } = operation.context;
  if (!tracing.isOn) return work();
  const attributes = attributesOf(operation);
  const name = attributes['graphql.operation.type'] ?? 'GraphQL Operation';
  return tracing.request({ name, from: preferences.trace }, async (span) => {
    span.set(attributes);
    const result = await work();
    const [error] = (result as ExecutionResult).errors ?? [];
    if (error) span.fail(String(error.extensions['code']));
    else span.set({ 'quorate.outcome': 'OK' });
    return result;
  });
}

function attributesOf({ document, operationName, context }: Operation) {
  const definition = getOperationAST(document, operationName);
  return {
    'graphql.operation.type': definition?.operation,
    'graphql.operation.name': definition?.name?.value,
    'quorate.tenant': context.principal.tenant,
    'quorate.transport': context.transport,
  } satisfies Attributes;
}
