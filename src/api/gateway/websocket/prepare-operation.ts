import { getOperationAST, type ExecutionResult } from 'graphql';
import type { SubscribePayload } from 'graphql-ws';
import { badInput, StoreError } from '../../../base/errors.ts';
import { derive } from '../../graphql/derived/derive.ts';
import { resolvesIds, type DocumentPolicy } from '../../graphql/documents/document-admission.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine, Selection } from '../../graphql/engine.ts';
import { memberAt, rootSource } from '../../../base/json/source.ts';
import { withSession } from '../../graphql/execution/plain-result.ts';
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
import type { TenantSchemas } from '../yoga/tenant-schemas.ts';
import type { QuorateYoga } from '../yoga/yoga.ts';
import {
  getConnectionParam,
  getString,
  unknownOperationError,
  type Connection,
} from './operation.ts';
import { prepareFollow } from './prepare-follow.ts';
import type { Message, Prepared } from './prepared.ts';
import { runInYoga } from './run-in-yoga.ts';

export interface OperationDeps {
  readonly engine: Engine;
  readonly services: Services;
  readonly yoga: QuorateYoga;
  readonly tenantSchemas: TenantSchemas;
  readonly documents?: DocumentPolicy | undefined;
  /** If set, operations run through Yoga's hooks. */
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
  const isLeftToPlugins =
    Boolean(deps.extensions) && !payload.query && !resolvesIds(deps.documents);
  const source = isLeftToPlugins ? undefined : deps.engine.admit(payload, principal);
  const header = (name: string): string | undefined =>
    getConnectionParam(connectionParams, name) ?? getString(request.headers, name);
  const options: RequestOptions = {
    principal,
    transport: 'websocket',
    arrival: { arrivedMs: deps.services.clock.monotonicMs(), isClosed },
    unreservedBytes: message.length + estimateParseOverhead(message),
    preferences: parsePreferences(header, payload.extensions),
    variablesSource: () => memberAt(rootSource(message), ['payload', 'variables']),
  };
  const api = apiAt(pathOf(request.url), deps.yoga.graphqlEndpoint);
  const socket = { connectionParams, req: request };
  const follow = options.preferences.quorate?.follow;
  if (isLeftToPlugins && !follow) return runInYoga({ source, payload, options, api }, socket, deps);
  if (source === undefined) throw badInput('Request must include a "query".', 'query');
  const prepareOne = (one: Message) =>
    deps.extensions ? runInYoga(one, socket, deps) : prepareInEngine(one, deps);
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
  throw unknownOperationError();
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

/** WebSocket results have no headers, so the session token goes in `extensions`. */
function addSession(result: ExecutionResult, context: RequestContext): ExecutionResult {
  return withSession(result, responseSession(context).extension);
}
