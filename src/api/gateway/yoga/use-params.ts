import type { GraphQLParams, Plugin } from 'graphql-yoga';
import type { Principal } from '../../../security/tenancy/principal.ts';
import { resolvesIds, type DocumentRequest } from '../../graphql/documents/document-admission.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { parsePreferences } from '../../graphql/preferences.ts';
import { apiAt, pathOf } from '../api-paths.ts';
import {
  missingQueryError,
  parseBatch,
  parseQueryString,
  parseRequestBody,
  type OperationRequest,
} from '../graphql-http/operation-request.ts';
import type { YogaDeps } from './deps.ts';
import { exchangeOf, handoverKey, socketKey, type Exchange, type HttpContext } from './exchange.ts';
import { hostOperation } from './hosted-operation.ts';
import { withRequestVariable } from './request-variable.ts';

/** The part of a parsed operation that Yoga's parameters cannot hold. */
type Details = Pick<OperationRequest, 'variablesSource'> | { readonly error: unknown };

/** By position, because a plugin may replace the parameters. */
const details = new WeakMap<Exchange, readonly Details[]>();
const admittedSources = new WeakMap<object, string>();

/**
 * Parses the parameters, and resolves document ids before other plugins see them. It replaces Yoga's parsers, which
 * discard the text of JSON variables.
 */
export function useParams(deps: YogaDeps, mainPath: () => string): Plugin {
  const { limits, documents: policy } = deps;
  return {
    onRequestParse({ request, serverContext, setRequestParser }) {
      const socket = (serverContext as HttpContext)[socketKey];
      if (socket) {
        setRequestParser(() => socket.params);
        return;
      }
      const exchange = exchangeOf(serverContext);
      const { body } = exchange.admitted;
      const parsers = (): readonly (() => OperationRequest)[] => {
        if (body === undefined) return [() => parseQueryString(request.url)];
        if (!exchange.isBatch) return [() => parseRequestBody(body)];
        return parseBatch(body, limits.operationsPerRequest ?? 1);
      };
      setRequestParser(() => {
        const operations = parsers().map(tryParse);
        details.set(exchange, operations);
        const params = operations.map((operation) => operation.params);
        return exchange.isBatch ? params : (params[0] ?? {});
      });
    },
    onParams({ params, setParams, setParamsHandler, request, context }) {
      const socket = (context as HttpContext)[socketKey];
      if (socket) {
        setParamsHandler(socket.handle);
        if (socket.source !== undefined) admittedSources.set(context, socket.source);
        setParams(withRequestVariable(params, context));
        return;
      }
      const exchange = exchangeOf(context);
      const { incoming, admitted, isBatch } = exchange;
      exchange.contexts.push(context);
      const parsed = details.get(exchange)?.[exchange.contexts.length - 1] ?? {
        variablesSource: () => undefined,
      };
      if ('error' in parsed) throw parsed.error;
      const query =
        (context as HttpContext)[handoverKey]?.source ??
        (params.query || resolvesIds(policy) ? admit(params, admitted.principal, deps) : undefined);
      const api = apiAt(pathOf(request.url), mainPath());
      if (query !== undefined) admittedSources.set(context, query);
      const preferences = parsePreferences((name) => incoming.header(name), params.extensions);
      const options = {
        api,
        principal: admitted.principal,
        reservation: admitted.reservation,
        arrival: admitted.arrival,
        transport: 'http',
        // A batch shares its response headers, so each result carries its own session token.
        preferences: isBatch ? { ...preferences, sessionIn: 'extensions' as const } : preferences,
        variablesSource: parsed.variablesSource,
      } as const;
      incoming.onClose(hostOperation(context, options, deps).end);
      const resolved = query === undefined ? params : { ...params, query };
      setParams(deps.extensions ? withRequestVariable(resolved, context) : resolved);
    },
  };
}

/** Admits a document that a plugin supplied or changed, and removes the parameters that Yoga would reject. */
export function useFinalParams(deps: YogaDeps): Plugin {
  return {
    onParams({ params, setParams, context }) {
      const { query, variables, operationName, extensions } = params;
      const { principal } = requestContextOf(context as HostContext);
      if (query === undefined || query !== admittedSources.get(context))
        admit(query ? { query } : params, principal, deps);
      setParams({ query, variables, operationName, extensions } as GraphQLParams);
    },
  };
}

function admit(request: DocumentRequest, principal: Principal, { engine }: YogaDeps): string {
  const source = engine.admit(request, principal);
  if (source === undefined) throw missingQueryError();
  return source;
}

/** Defers a parse error, so that it fails only its own operation. */
function tryParse(parse: () => OperationRequest): Details & { readonly params: GraphQLParams } {
  try {
    const { variablesSource, ...params } = parse();
    return { params: params as GraphQLParams, variablesSource };
  } catch (error) {
    return { params: {}, error };
  }
}
