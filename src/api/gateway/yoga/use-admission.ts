import type { FetchAPI, Plugin } from 'graphql-yoga';
import { StoreError } from '../../../base/errors.ts';
import { discardBody, HttpError } from '../body.ts';
import { admitRequest } from '../graphql-http/admission.ts';
import { isBatch } from '../graphql-http/operation-request.ts';
import { errorReply, rejectionReply } from '../rejections.ts';
import { needsLingeringClose, type Reply } from '../reply.ts';
import type { YogaDeps } from './deps.ts';
import { exchangeKey, handoverKey, incomingKey, type HttpContext } from './exchange.ts';
import { FetchRequest } from './fetch-request.ts';
import { toResponse } from './use-responses.ts';

/** Authenticates a request and reads its body, before other plugins see its parameters. */
export function useAdmission(deps: YogaDeps): Plugin {
  const { requests, engine } = deps;
  const replyTo = (error: unknown): Reply =>
    error instanceof HttpError || error instanceof StoreError
      ? rejectionReply(error)
      : errorReply(engine.publicError(error), 500);
  return {
    async onRequestParse({ request, serverContext, endResponse, fetchAPI }) {
      const context = serverContext as HttpContext;
      const incoming = new FetchRequest(request, context);
      context[incomingKey] = incoming;
      const disconnected = (): Response => new fetchAPI.Response(null, { status: 400 });
      try {
        if (!requests.isAccepting)
          throw new StoreError('OVERLOADED', 'The gateway is shutting down. Retry the request.', {
            retryAfterMs: 1_000,
          });
        requests.add(incoming);
        const admitted = context[handoverKey]?.admitted ?? (await admitRequest(incoming, deps));
        if (!admitted) endResponse(disconnected());
        else
          context[exchangeKey] = {
            incoming,
            admitted,
            isBatch: isBatch(admitted.body ?? ''),
            contexts: [],
          };
      } catch (error) {
        if (incoming.node ? error === incoming.node.request.errored : incoming.isClosed())
          endResponse(disconnected());
        else endResponse(rejection(replyTo(error), incoming, fetchAPI));
      }
    },
    onResponse({ serverContext }) {
      // A Fetch handler never learns when its response has been sent.
      const incoming = (serverContext as HttpContext)[incomingKey];
      if (incoming && !incoming.node && !requests.isStream(incoming)) incoming.close();
    },
  };
}

function rejection(reply: Reply, { node }: FetchRequest, fetchAPI: FetchAPI): Response {
  if (!node || !needsLingeringClose(node.response)) return toResponse(reply, fetchAPI);
  const body = new fetchAPI.ReadableStream({
    start: (controller) => controller.enqueue(Buffer.from(reply.text)),
    pull: (controller) => discardBody(node.request).then(() => controller.close()),
  });
  return toResponse(reply, fetchAPI, body);
}
