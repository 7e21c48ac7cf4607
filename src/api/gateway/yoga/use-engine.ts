import {
  execute,
  getOperationAST,
  OperationTypeNode,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  type ValidationRule,
} from 'graphql';
import type { Plugin, YogaInitialContext } from 'graphql-yoga';
import { badInput } from '../../../base/errors.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine, Executor, Operation } from '../../graphql/engine.ts';
import { executeMetered } from '../../graphql/execution/run-metered.ts';
import { checkRootFields } from '../../graphql/extensions/custom-fields.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { HttpError } from '../body.ts';
import { selectMediaType } from '../graphql-http/accept.ts';
import { notAcceptableError } from '../graphql-http/admission.ts';
import type { YogaDeps } from './deps.ts';
import { exchangeKey, type Exchange, type HttpContext } from './exchange.ts';
import { findHostedOperation, hostedOperationOf } from './hosted-operation.ts';
import { withoutRequestVariable } from './request-variable.ts';

const requestOf = (context: unknown) => requestContextOf(context as HostContext);

/** Installs the functions that other plugins wrap: limited parsing, validation by role, and graphql-js. */
export function useDocuments(engine: Engine): Plugin {
  return {
    onParse({ setParseFn, context }) {
      const parsed = findHostedOperation(context)?.parsed;
      // `useFinalParams` and the WebSocket transport have admitted the text.
      setParseFn((source: string) =>
        source === parsed?.source ? parsed.document : engine.parse(source as AdmittedSource),
      );
    },
    onValidate({ setValidationFn, context }) {
      setValidationFn(
        (schema: Engine['schema'], document: DocumentNode, rules: readonly ValidationRule[] = []) =>
          engine.validate(document, requestOf(context).principal, {
            models: hostedOperationOf(context).models,
            host: { schema, rules },
          }),
      );
    },
    onExecute: ({ setExecuteFn }) => setExecuteFn(executeMetered),
    onSubscribe: ({ setSubscribeFn, context }) =>
      setSubscribeFn(engine.subscriberFor(hostedOperationOf(context).models)),
  };
}

/** Runs operations in the engine. It comes after other plugins, so that none can replace quotas or masking. */
export function useExecution({ engine, watch, extensions }: YogaDeps): Plugin {
  const hasPlugins = (extensions?.plugins?.length ?? 0) > 0;
  const operationOf = (args: ExecutionArgs, executor: Executor): Operation => {
    const { document, operationName, variableValues, contextValue } = args;
    const variables = withoutRequestVariable(variableValues ?? {});
    const hosted = hostedOperationOf(contextValue);
    hosted.variables = variables;
    return {
      document,
      operationName: operationName ?? undefined,
      variables,
      context: requestOf(contextValue),
      models: hosted.models,
      host: hasPlugins || engine.usesCustomFields(document) ? { args, executor } : undefined,
    };
  };
  return {
    onParse() {
      return ({ result, context }) => {
        const exchange = (context as HttpContext)[exchangeKey];
        if (exchange && result && !(result instanceof Error))
          checkRunnable(result as DocumentNode, { exchange, context, engine });
      };
    },
    onExecute({ executeFn, setExecuteFn }) {
      setExecuteFn(async (args: ExecutionArgs) => {
        const result = await engine.execute(operationOf(args, executeFn));
        const kind = getOperationAST(args.document, args.operationName)?.operation;
        if (kind === OperationTypeNode.MUTATION && result.data !== undefined)
          hostedOperationOf(args.contextValue).hasMutated = true;
        return result;
      });
    },
    onSubscribe({ subscribeFn, setSubscribeFn, context }) {
      const exchange = (context as HttpContext)[exchangeKey];
      if (exchange) checkStreamable(exchange);
      setSubscribeFn(async (args: ExecutionArgs) => {
        const started = await engine.subscribe(operationOf(args, abortingOnReturn(subscribeFn)));
        if (!(Symbol.asyncIterator in started)) return started;
        const operation = hostedOperationOf(args.contextValue);
        operation.stream = started;
        if (!exchange) return started;
        exchange.incoming.onClose(
          watch.add(exchange.admitted.principal, (error) => started.fail(error)),
        );
        if (exchange.incoming.isClosed()) operation.end();
        return started;
      });
    },
    onSchemaChange: ({ schema }) => checkRootFields(schema as Engine['schema']),
  };
}

/** Aborts the context's `signal` before a stream is closed, because a resolver's generator may be waiting for that. */
function abortingOnReturn(subscribeFn: Executor): Executor {
  return async (args) => {
    const result = (await subscribeFn(args)) as ExecutionResult | AsyncIterable<ExecutionResult>;
    if (!(Symbol.asyncIterator in result)) return result;
    const source = result[Symbol.asyncIterator]();
    return {
      next: () => source.next(),
      return() {
        hostedOperationOf(args.contextValue).end();
        return source.return?.();
      },
    };
  };
}

/** Rejects what Yoga would reject next, with Quorate's errors. Validation errors take precedence. */
function checkRunnable(
  document: DocumentNode,
  scope: { exchange: Exchange; context: Readonly<YogaInitialContext>; engine: Engine },
): void {
  const { exchange, context, engine } = scope;
  const { operationName } = context.params;
  const kind = getOperationAST(document, operationName)?.operation;
  const isUnsafe = kind === OperationTypeNode.MUTATION && exchange.incoming.method === 'GET';
  if (kind && !isUnsafe) return;
  const { models } = hostedOperationOf(context);
  const errors = engine.validate(document, exchange.admitted.principal, { models });
  if (errors.length > 0) throw new AggregateError(errors);
  if (isUnsafe) throw new HttpError(405, 'Mutations are not allowed over GET. Use POST.');
  // Without an operation to run, graphql-js returns its explanation synchronously.
  const result = execute({ schema: engine.schema, document, operationName }) as ExecutionResult;
  throw new AggregateError(result.errors ?? []);
}

function checkStreamable({ incoming, isBatch }: Exchange): void {
  if (isBatch)
    throw badInput(
      'Subscriptions cannot be batched. Send the subscription in its own request.',
      'query',
    );
  const streams = ['text/event-stream'] as const;
  if (selectMediaType(incoming.header('accept') ?? '*/*', streams) === undefined)
    throw notAcceptableError('For a subscription, use WebSocket or accept', streams);
}
