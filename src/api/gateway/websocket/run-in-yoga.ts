import type { IncomingMessage } from 'node:http';
import {
  getOperationAST,
  OperationTypeNode,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  type GraphQLError,
} from 'graphql';
import type { GraphQLParams } from 'graphql-yoga';
import { StoreError } from '../../../base/errors.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine } from '../../graphql/engine.ts';
import { withSession } from '../../graphql/execution/plain-result.ts';
import { createResultStream } from '../../graphql/execution/result-stream.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import type { Services } from '../../graphql/request-context.ts';
import { responseSession } from '../../graphql/resolvers/sessions.ts';
import { socketKey, type SocketOperation } from '../yoga/exchange.ts';
import { hostOperation } from '../yoga/hosted-operation.ts';
import { withLateErrors } from '../yoga/late-errors.ts';
import type { QuorateYoga } from '../yoga/yoga.ts';
import { connectionAuthorization, unknownOperationError } from './operation.ts';
import type { Message, Prepared } from './prepared.ts';

interface Deps {
  readonly engine: Engine;
  readonly services: Services;
  readonly yoga: QuorateYoga;
  readonly extensions?: unknown;
}

/** These members of the context are those of Yoga's own recipe for graphql-ws, which plugins expect. */
interface Socket {
  readonly connectionParams: Record<string, unknown> | undefined;
  readonly req: IncomingMessage;
}

type Result = ExecutionResult | AsyncIterable<ExecutionResult>;

/**
 * Runs an operation through the same hooks as a POST, from `onRequestParse` to `onExecutionResult`. Those enclose the
 * execution, so the operation has run when this resolves. Without a `source`, a plugin must supply the document.
 */
export async function runInYoga(
  message: Omit<Message, 'source'> & { readonly source: AdmittedSource | undefined },
  socket: Socket,
  deps: Deps,
): Promise<Prepared> {
  const { source, payload, options, api } = message;
  const { engine, yoga, services } = deps;
  const request = requestOf(socket, yoga);
  let started: DocumentNode | undefined;
  const own: SocketOperation = {
    source,
    params: { ...payload, query: source } as GraphQLParams,
    handle({ params }) {
      const enveloped = yoga.getEnveloped(Object.assign(context, { params })) as Enveloped;
      // Yoga would reject a document without an operation to run as it is parsed, with an error of its own.
      const { parsed, models } = hosted;
      if (parsed && !getOperationAST(parsed.document, params.operationName)) {
        const errors = engine.validate(parsed.document, options.principal, { models });
        return { errors: errors.length > 0 ? errors : [unknownOperationError()] };
      }
      const document = enveloped.parse(params.query ?? '');
      const errors = enveloped.validate(enveloped.schema, document);
      if (errors.length > 0) return { errors };
      const kind = getOperationAST(document, params.operationName)?.operation;
      started = document;
      return start(enveloped, { document, kind, params });
    },
  };
  const waitUntil = (work: unknown): void =>
    void Promise.resolve(work).catch((err: unknown) =>
      services.log.error({ err }, 'a plugin failed'),
    );
  const context = { ...socket, request, waitUntil, params: own.params, [socketKey]: own };
  const hosted = hostOperation(context, { ...options, api }, deps);
  const toErrorResult = (error: unknown) => ({ errors: [engine.publicError(error)] });
  const result = await runHooks(yoga, context).catch(toErrorResult);
  let final: Result;
  if (Symbol.asyncIterator in result) {
    const hooks = { mapResult: (next: ExecutionResult) => next, toErrorResult, onEnd: hosted.end };
    final = createResultStream(result[Symbol.asyncIterator](), hooks);
  } else {
    hosted.end();
    final = publicResult(result, context, engine);
    if (!started && final.data === undefined && final.errors) return { errors: final.errors };
  }
  const respond = () => Promise.resolve(final as ExecutionResult);
  const document = started ?? hosted.parsed?.document ?? engine.parse(source as AdmittedSource);
  return { document, execute: respond, subscribe: respond };
}

/**
 * Returns the upgrade request as a POST without a body, with the socket's credential. No other connection parameter
 * becomes a header, because a plugin may trust those that a proxy sets.
 */
function requestOf({ connectionParams, req }: Socket, { fetchAPI }: QuorateYoga): Request {
  const authorization = connectionAuthorization(connectionParams, req);
  const headers = {
    ...(req.headers as Record<string, string>),
    ...(authorization && { authorization }),
    'content-type': 'application/json',
  };
  const url = `http://${req.headers.host ?? 'localhost'}${req.url ?? ''}`;
  return new fetchAPI.Request(url, { method: 'POST', headers });
}

async function runHooks(
  yoga: QuorateYoga,
  context: { readonly request: Request; readonly waitUntil: (work: unknown) => void },
): Promise<Result> {
  const { request } = context;
  const { response, requestParserResult } = await yoga.parseRequest(request, context);
  if (response)
    throw new StoreError(
      'FORBIDDEN',
      `A server plugin refused the operation with HTTP status ${response.status}. Send it over HTTP to see the plugin's response.`,
    );
  const params = requestParserResult as GraphQLParams;
  return (await yoga.getResultForParams({ params, request }, context)) ?? {};
}

/** Envelop types these functions as `any`. */
interface Enveloped {
  readonly schema: Engine['schema'];
  readonly parse: (source: string) => DocumentNode;
  readonly validate: (schema: Engine['schema'], document: DocumentNode) => readonly GraphQLError[];
  readonly contextFactory: () => unknown;
  readonly execute: (args: ExecutionArgs) => Promise<Result>;
  readonly subscribe: (args: ExecutionArgs) => Promise<Result>;
}

async function start(
  { schema, contextFactory, execute, subscribe }: Enveloped,
  operation: { document: DocumentNode; kind: OperationTypeNode | undefined; params: GraphQLParams },
): Promise<Result> {
  const { document, kind, params } = operation;
  const { operationName, variables: variableValues } = params;
  const contextValue = await contextFactory();
  const run = kind === OperationTypeNode.SUBSCRIPTION ? subscribe : execute;
  return run({ schema, document, operationName, variableValues, contextValue });
}

/** Masks the errors that plugins have added, and leaves out `extensions.http`, which is for the server. */
function publicResult(result: ExecutionResult, context: object, engine: Engine): ExecutionResult {
  const { errors, extensions: all = {}, ...others } = result;
  const extensions = Object.entries(all).filter(([name]) => name !== 'http');
  const masked = {
    ...(errors && { errors: errors.map((error) => engine.publicError(error)) }),
    ...others,
    ...(extensions.length > 0 && { extensions: Object.fromEntries(extensions) }),
  };
  const { extension } = responseSession(requestContextOf(context as HostContext));
  return withSession(withLateErrors(masked, context, engine), extension);
}
