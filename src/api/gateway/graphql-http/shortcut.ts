import type { IncomingMessage, ServerResponse } from 'node:http';
import { getOperationAST, OperationTypeNode } from 'graphql';
import { derive } from '../../graphql/derived/derive.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Api, Engine } from '../../graphql/engine.ts';
import { withSession } from '../../graphql/execution/plain-result.ts';
import { parsePreferences } from '../../graphql/preferences.ts';
import { createRequestContext, type Services } from '../../graphql/request-context.ts';
import { responseSession } from '../../graphql/resolvers/sessions.ts';
import { corsHeaders } from '../cors.ts';
import type { OriginRule } from '../origins.ts';
import { rejectionReply } from '../rejections.ts';
import { sendReply, type Reply } from '../reply.ts';
import { admitRequest, type AdmissionDeps, type AdmittedRequest } from './admission.ts';
import { NodeRequest } from './incoming-request.ts';
import { isBatch, missingQueryError, parseRequestBody } from './operation-request.ts';
import { publicHttpError, resultReply } from './response.ts';

/** The work that the shortcut had done when it found that a request needs Yoga. */
export interface Handover {
  readonly admitted: AdmittedRequest;
  /** Set if the document has been admitted, and the caller charged for it. */
  readonly source?: AdmittedSource;
}

interface Deps extends AdmissionDeps {
  readonly engine: Engine;
  readonly services: Services;
  readonly isAllowed: OriginRule;
  readonly handOver: (incoming: NodeRequest, handover: Handover) => void;
}

/**
 * Serves a POST of one query or mutation without Yoga, whose Fetch objects and hooks cost more than most
 * operations. Batches, subscriptions and custom fields are handed over. Use it only if there are no plugins.
 */
export function createShortcut(deps: Deps) {
  return async (request: IncomingMessage, response: ServerResponse, api: Api): Promise<void> => {
    const incoming = new NodeRequest(request, response);
    const { origin } = request.headers;
    if (origin !== undefined)
      response.setHeaders(new Map(Object.entries(corsHeaders(origin, deps.isAllowed))));
    let admitted: AdmittedRequest | undefined;
    try {
      admitted = await admitRequest(incoming, deps);
    } catch (error) {
      // If the client disconnected mid-request, there is nothing to send or log.
      if (error !== request.errored) sendReply(response, rejectionReply(error));
    }
    if (!admitted) return;
    const outcome = await run(incoming, admitted, api, deps);
    if ('admitted' in outcome) deps.handOver(incoming, outcome);
    else sendReply(response, outcome);
  };
}

async function run(
  incoming: NodeRequest,
  admitted: AdmittedRequest,
  api: Api,
  { engine, services }: Deps,
): Promise<Reply | Handover> {
  const { principal, body = '', reservation, mediaType, arrival } = admitted;
  if (isBatch(body)) return { admitted };
  try {
    const operationRequest = parseRequestBody(body);
    const { operationName, variables = {}, extensions, variablesSource } = operationRequest;
    const source = engine.admit(operationRequest, principal);
    if (source === undefined) throw missingQueryError();
    const turn = engine.turnToParse(source, principal);
    if (turn) await turn;
    const document = engine.parse(source);
    const preferences = parsePreferences((name) => incoming.header(name), extensions);
    const selection = engine.selectSchema(document, principal, { api, preferences });
    const models = selection instanceof Promise ? await selection : selection;
    const context = createRequestContext(services, {
      principal,
      reservation,
      arrival,
      transport: 'http',
      preferences,
      variablesSource,
    });
    const operation = derive({ document, operationName, variables, context, models });
    const errors = engine.validate(operation.document, principal, { models });
    const schemaVersion = models?.pushed.version;
    if (errors.length > 0) return resultReply({ errors }, { mediaType, schemaVersion });
    const kind = getOperationAST(operation.document, operationName)?.operation;
    if (kind === OperationTypeNode.SUBSCRIPTION || engine.usesCustomFields(operation.document))
      return { admitted, source };
    const result = await engine.execute(operation);
    const { header, extension } = responseSession(context);
    return resultReply(withSession(result, extension), {
      mediaType,
      session: header,
      schemaVersion,
    });
  } catch (error) {
    return resultReply({ errors: [publicHttpError(error, engine)] }, admitted);
  }
}
