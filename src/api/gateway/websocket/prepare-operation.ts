import {
  getOperationAST,
  GraphQLError,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
} from 'graphql';
import type { SubscribePayload } from 'graphql-ws';
import { badInput, StoreError } from '../../../base/errors.ts';
import { derive } from '../../graphql/derived/derive.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine, Selection } from '../../graphql/engine.ts';
import { memberAt, rootSource } from '../../../base/json/source.ts';
import { withSession } from '../../graphql/execution/plain-result.ts';
import { createResultStream } from '../../graphql/execution/result-stream.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { parsePreferences } from '../../graphql/preferences.ts';
import {
  createRequestContext,
  type RequestContext,
  type RequestOptions,
  type Services,
} from '../../graphql/request-context.ts';
import { responseSession } from '../../graphql/resolvers/sessions.ts';
import { estimateParseOverhead } from '../../../security/quotas/parse-overhead.ts';
import { apiAt, pathOf } from '../api-paths.ts';
import { hostedOperationOf, hostOperation } from '../yoga/hosted-operation.ts';
import { withLateErrors } from '../yoga/late-errors.ts';
import { withRequestVariable } from '../yoga/request-variable.ts';
import { deriveParams, type TenantSchemas } from '../yoga/tenant-schemas.ts';
import type { QuorateYoga } from '../yoga/yoga.ts';
import { getConnectionParam, getString, type Connection } from './operation.ts';
import { prepareFollow } from './prepare-follow.ts';
import type { Message, Prepared, PreparedOperation } from './prepared.ts';

export interface OperationDeps {
  readonly engine: Engine;
  readonly services: Services;
  readonly yoga: QuorateYoga;
  readonly tenantSchemas: TenantSchemas;
  /** If set, operations run through Yoga's Envelop hooks. */
  readonly extensions?: unknown;
}

/** The memory of a waiting operation, apart from its text. */
const waitingBytes = 1_024;

/**
 * Parses and validates the operation of a `subscribe` message. Returns validation errors; throws admission and parse
 * errors. Returns a promise only if it must wait for the tenant's schema or for its turn.
 */
export function prepareOperation(
  { connectionParams, extra }: { connectionParams?: Record<string, unknown>; extra: Connection },
  { payload, isClosed }: { payload: SubscribePayload; isClosed: () => boolean },
  deps: OperationDeps,
): Prepared | Promise<Prepared> {
  // Read `message` synchronously, because the next message overwrites it.
  const { message, principal, request } = extra;
  if (principal === undefined)
    throw new StoreError(
      'UNAUTHENTICATED',
      'Connection is not initialized. Send "connection_init" first.',
    );
  const source = deps.engine.admit(payload, principal);
  if (source === undefined) throw badInput('Request must include a "query".', 'query');
  const header = (name: string): string | undefined =>
    getConnectionParam(connectionParams, name) ?? getString(request.headers, name);
  const { clock } = deps.services;
  const options: RequestOptions = {
    principal,
    transport: 'websocket',
    arrival: { arrivedMs: clock.monotonicMs() - (clock.inputDelayMs?.() ?? 0), isClosed },
    unreservedBytes: message.length + estimateParseOverhead(message),
    preferences: parsePreferences(header, payload.extensions),
    variablesSource: () => memberAt(rootSource(message), ['payload', 'variables']),
  };
  const api = apiAt(pathOf(request.url), deps.yoga.graphqlEndpoint);
  const prepareOne = (one: Message) =>
    deps.extensions
      ? prepareInYoga(one, { connectionParams, req: request }, deps)
      : prepareInEngine(one, deps);
  const follow = options.preferences.quorate?.follow;
  const prepare = () =>
    follow
      ? prepareFollow({ source, payload, options, api }, follow, { ...deps, prepareOne })
      : prepareOne({ source, payload, options, api });
  const turn = waitToParse(deps.engine, source, options);
  const prepared = turn ? turn.then(prepare) : prepare();
  return prepared instanceof Promise
    ? prepared.then((loaded) => checkOperationName(loaded, payload))
    : checkOperationName(prepared, payload);
}

/** The message is charged while it waits. Throws OVERLOADED. */
function waitToParse(
  engine: Engine,
  source: AdmittedSource,
  { principal, unreservedBytes = 0 }: RequestOptions,
): Promise<void> | undefined {
  const reservation = engine.reserveIncoming(principal);
  reservation.grow(waitingBytes + unreservedBytes);
  const turn = engine.turnToParse(source, principal);
  if (!turn) reservation.release();
  return turn?.finally(() => reservation.release());
}

function checkOperationName(prepared: Prepared, payload: SubscribePayload): Prepared {
  if ('errors' in prepared || getOperationAST(prepared.document, payload.operationName))
    return prepared;
  throw new GraphQLError(
    'Cannot determine which operation to run. Set "operationName" to an operation in the document.',
  );
}

function prepareInEngine(
  { source, payload, options, api }: Message,
  { engine, services }: OperationDeps,
): Prepared | Promise<Prepared> {
  const document = engine.parse(source);
  const prepare = (models: Selection): Prepared => {
    const context = createRequestContext(services, options);
    const operationName = payload.operationName ?? undefined;
    const variables = payload.variables ?? {};
    const operation = { ...derive({ document, operationName, variables, context, models }) };
    const errors = engine.validate(operation.document, options.principal, { models });
    if (errors.length > 0) return { errors };
    return {
      document: operation.document,
      execute: async () => addSession(await engine.execute(operation), context),
      // The socket keeps this object while the subscription is open, which must not keep an evicted schema alive.
      subscribe: () => engine.subscribe(operation).finally(() => (operation.models = undefined)),
    };
  };
  const selection = engine.selectSchema(document, options.principal, {
    api,
    preferences: options.preferences,
  });
  return selection instanceof Promise ? selection.then(prepare) : prepare(selection);
}

/** The context has the same members as in Yoga's own recipe for graphql-ws, which plugins expect. */
function prepareInYoga(
  { source, payload, options, api }: Message,
  connection: object,
  deps: OperationDeps,
): Prepared | Promise<Prepared> {
  const context = { ...connection, params: { ...payload, query: source } };
  hostOperation(context, { ...options, api }, deps);
  const prepare = () => {
    context.params = deriveParams(context, context.params);
    return prepareWithHooks(context, withRequestVariable(context.params, context), deps);
  };
  return deps.tenantSchemas.select(context, source)?.then(prepare) ?? prepare();
}

function prepareWithHooks(
  context: object,
  { query, operationName, variables: variableValues }: SubscribePayload,
  deps: OperationDeps,
): Prepared {
  const { end } = hostedOperationOf(context);
  const { schema, ...hooks } = deps.yoga.getEnveloped(context) as Enveloped;
  const document = hooks.parse(query);
  const errors = hooks.validate(schema, document);
  if (errors.length > 0) return { errors };
  const toErrorResult = (error: unknown) => ({ errors: [deps.engine.publicError(error)] });
  const run = async (step: 'execute' | 'subscribe') => {
    const contextValue = await hooks.contextFactory();
    return hooks[step]({ schema, document, operationName, variableValues, contextValue });
  };
  const start = async (step: 'execute' | 'subscribe') => {
    const result = await run(step).catch(toErrorResult);
    if (Symbol.asyncIterator in result) {
      const streamHooks = { mapResult: (next: ExecutionResult) => next, toErrorResult, onEnd: end };
      return createResultStream(result[Symbol.asyncIterator](), streamHooks);
    }
    end();
    const final = withLateErrors(result, context, deps.engine);
    return addSession(final, requestContextOf(context as HostContext));
  };
  return {
    document,
    execute: () => start('execute') as Promise<ExecutionResult>,
    subscribe: () => start('subscribe'),
  };
}

/** Envelop types these functions as `any`. */
interface Enveloped {
  readonly schema: Engine['schema'];
  readonly parse: (source: string) => DocumentNode;
  readonly validate: (schema: Engine['schema'], document: DocumentNode) => readonly GraphQLError[];
  readonly contextFactory: () => unknown;
  readonly execute: (args: ExecutionArgs) => ReturnType<PreparedOperation['subscribe']>;
  readonly subscribe: (args: ExecutionArgs) => ReturnType<PreparedOperation['subscribe']>;
}

/** WebSocket results have no headers, so the session token goes in `extensions`. */
function addSession(result: ExecutionResult, context: RequestContext): ExecutionResult {
  return withSession(result, responseSession(context).extension);
}
