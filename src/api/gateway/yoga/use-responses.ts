import type { ExecutionResult } from 'graphql';
import type { FetchAPI, Plugin } from 'graphql-yoga';
import { withSession } from '../../graphql/execution/plain-result.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { responseSession } from '../../graphql/resolvers/sessions.ts';
import { eventSource, streamHeaders } from '../graphql-http/event-stream.ts';
import { batchReply, publicHttpError, resultReply } from '../graphql-http/response.ts';
import type { Reply } from '../reply.ts';
import type { YogaDeps } from './deps.ts';
import { exchangeKey, exchangeOf, type Exchange, type HttpContext } from './exchange.ts';
import { findHostedOperation } from './hosted-operation.ts';
import { withLateErrors } from './late-errors.ts';

/** Replaces Yoga's result processors, to keep JSON values exact and to send Quorate's statuses and session tokens. */
export function useResponses(deps: YogaDeps): Plugin {
  // A plugin can add errors after the engine has masked its own.
  const mask = (result: ExecutionResult, context: object | undefined): ExecutionResult => {
    if (!result.errors) return result;
    // Yoga drops an `AbortError` or `TimeoutError`, which leaves neither data nor errors.
    const isEmpty = result.errors.length === 0 && result.data === undefined;
    const causes = isEmpty ? [new Error('a plugin was aborted or timed out')] : result.errors;
    const errors = causes.map((error) => publicHttpError(error, deps.engine));
    return withLateErrors({ ...result, errors }, context, deps.engine);
  };
  return {
    onExecutionResult(payload) {
      const { result, context } = payload;
      if (!result || Symbol.asyncIterator in result) return;
      const request = requestContextOf(context as object as HostContext);
      const { session } = request.preferences;
      // A result from a plugin has read nothing. A client that keeps the latest token must not lose its own.
      if (result.data && session && !findHostedOperation(context)?.variables)
        request.outgoing.sessions = [session];
      const { header, extension } = responseSession(request);
      exchangeOf(context).session = header;
      payload.setResult(withSession(result, extension));
    },
    onResultProcess(payload) {
      const { request, serverContext } = payload;
      const exchange = (serverContext as HttpContext)[exchangeKey];
      const mediaType = exchange?.admitted.mediaType ?? 'application/json';
      const options = {
        mediaType,
        isGet: request.method === 'GET',
        session: exchange?.session,
        schemaVersion: schemaVersionOf(exchange),
      };
      payload.setResultProcessor((result, fetchAPI) => {
        if (Symbol.asyncIterator in result)
          return streamResponse(result, exchangeOf(serverContext), { ...deps, fetchAPI });
        const reply = Array.isArray(result)
          ? batchReply(
              result.map((each, index) => mask(each, exchange?.contexts[index])),
              options,
            )
          : resultReply(mask(result, exchange?.contexts[0]), options);
        return toResponse(reply, fetchAPI);
      }, mediaType);
    },
  };
}

/** Returns the newest version that an operation of the request used. */
function schemaVersionOf(exchange: Exchange | undefined): number | undefined {
  const versions = (exchange?.contexts ?? []).flatMap(
    (context) => findHostedOperation(context)?.models?.pushed.version ?? [],
  );
  return versions.length > 0 ? Math.max(...versions) : undefined;
}

function streamResponse(
  results: AsyncIterable<ExecutionResult>,
  { incoming }: Exchange,
  { services, engine, requests, fetchAPI }: YogaDeps & { readonly fetchAPI: FetchAPI },
): Response {
  const source = eventSource(results, {
    clock: services.clock,
    toErrorResult: (error) => ({ errors: [engine.publicError(error)] }),
    onClose: (task) => incoming.onClose(task),
    // Under Node, the request closes once the last event has been sent.
    onEnd: () => (incoming.node ? undefined : incoming.close()),
  });
  requests.addStream(incoming);
  return new fetchAPI.Response(new fetchAPI.ReadableStream(source), {
    headers: { ...streamHeaders },
  });
}

/** `body` must yield the reply's text. */
export function toResponse(
  { status, headers, text }: Reply,
  fetchAPI: FetchAPI,
  body: string | ReadableStream = text,
): Response {
  const fields: Record<string, string> = { 'content-length': String(Buffer.byteLength(text)) };
  for (let index = 0; index < headers.length; index += 2)
    fields[String(headers[index]).toLowerCase()] = String(headers[index + 1]);
  return new fetchAPI.Response(body, { status, headers: fields });
}
