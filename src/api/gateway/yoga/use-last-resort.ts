import type { Plugin } from 'graphql-yoga';
import type { Engine } from '../../graphql/engine.ts';
import { errorReply } from '../rejections.ts';
import { lateError } from './late-errors.ts';
import { toResponse } from './use-responses.ts';

/** Masks the errors of plugins' HTTP hooks, for which Yoga would send the stack trace to the client. */
export function useLastResort(engine: Pick<Engine, 'publicError'>): Plugin {
  const replyTo = (error: unknown) => errorReply(lateError(error, engine), 500);
  return {
    onRequest(payload) {
      const { requestHandler, fetchAPI } = payload;
      payload.setRequestHandler(async (request, context) => {
        try {
          return await requestHandler(request, context);
        } catch (error) {
          return toResponse(replyTo(error), fetchAPI);
        }
      });
    },
    instrumentation: {
      // Only this hook encloses `onRequest` and `onResponse`. It cannot set a response, but `stack` becomes the body.
      async request(_payload, handle) {
        try {
          await handle();
        } catch (error) {
          const { text } = replyTo(error);
          throw Object.assign(new Error(text), { stack: text });
        }
      },
    },
  };
}
