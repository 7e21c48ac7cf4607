import {
  getOperationAST,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  type GraphQLSchema,
} from 'graphql';
import { linkContexts, type HostContext } from '../extensions/host-context.ts';
import type { RequestContext } from '../request-context.ts';
import type { VisibleSchemas } from '../visible-schema.ts';
import { CompiledDocuments } from './compiled-document.ts';
import { withRawJson } from './json-variables.ts';
import { runCompiled } from './run-compiled.ts';
import { executeMetered, outputOf } from './run-metered.ts';

/** A parsed and validated operation. */
export interface Operation {
  readonly document: DocumentNode;
  readonly operationName: string | undefined;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly context: RequestContext;
  /** Set if plugins or custom resolvers take part. They need Yoga's schema, context and executor. */
  readonly host?: { readonly args: ExecutionArgs; readonly executor: Executor } | undefined;
}

/** `execute` or `subscribe` of graphql-js, as wrapped by plugins. */
export type Executor = (args: ExecutionArgs) => unknown;

export type Runner = ReturnType<typeof createRunner>;

/** Chooses the executor of each operation: the host's, the compiled one, or graphql-js. */
export function createRunner(
  visible: VisibleSchemas,
  fullSchema: GraphQLSchema,
  compiled: boolean,
) {
  const plans = compiled ? new CompiledDocuments(fullSchema) : undefined;

  function argumentsOf(operation: Operation): ExecutionArgs {
    const { document, operationName, variables, context, host } = operation;
    // Merging session tokens replaces the request's context.
    if (host) linkContexts(host.args.contextValue as HostContext, context);
    const liveSchema = host?.args.schema ?? fullSchema;
    const schema = visible.schemaFor(liveSchema, document, context.principal.role);
    const definition = getOperationAST(document, operationName);
    const rawVariables = { parsed: variables, source: context.variablesSource };
    return {
      document,
      operationName: operationName ?? null,
      contextValue: context,
      ...host?.args,
      schema,
      variableValues: definition ? withRawJson(schema, definition, rawVariables) : variables,
    };
  }

  function run(operation: Operation): ExecutionResult | Promise<ExecutionResult> {
    const { document, operationName, variables, context, host } = operation;
    if (host)
      return Promise.resolve(host.executor(argumentsOf(operation))) as Promise<ExecutionResult>;
    const definition = plans && getOperationAST(document, operationName);
    const schema = visible.schemaFor(fullSchema, document, context.principal.role);
    const plan = definition && plans.get(document, definition, schema);
    if (!plan) return executeMetered(argumentsOf(operation));
    const { isAbandoned } = context.progress;
    const output = outputOf(context, definition.operation);
    if (!plan.usesJson) return runCompiled(plan, { context, variables, isAbandoned, output });
    const rawVariables = { parsed: variables, source: context.variablesSource };
    const withJson = withRawJson(schema, definition, rawVariables);
    return runCompiled(plan, { context, variables: withJson, isAbandoned, output });
  }

  return { argumentsOf, run };
}
