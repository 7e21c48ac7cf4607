import type { GraphQLParams, Plugin } from 'graphql-yoga';
import type { DocumentRequest } from '../../graphql/documents/document-admission.ts';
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
import { exchangeOf, handoverKey, type Exchange, type HttpContext } from './exchange.ts';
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
  // Otherwise a plugin may resolve them.
  const resolvesIds = policy && (policy.trusted !== 'off' || policy.automatic || policy.tenants);
  return {
    onRequestParse({ request, serverContext, setRequestParser }) {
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
    onParams({ params, setParams, request, context }) {
      const exchange = exchangeOf(context);
      exchange.contexts.push(context);
      const parsed = details.get(exchange)?.[exchange.contexts.length - 1] ?? {
        variablesSource: () => undefined,
      };
      if ('error' in parsed) throw parsed.error;
      const query =
        (context as HttpContext)[handoverKey]?.source ??
        (params.query || resolvesIds ? admit(params, exchange, deps) : undefined);
      const api = apiAt(pathOf(request.url), mainPath());
      if (query !== undefined) admittedSources.set(context, query);
      const { incoming, admitted, isBatch } = exchange;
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
      if (query === undefined || query !== admittedSources.get(context))
        admit(query ? { query } : params, exchangeOf(context), deps);
      setParams({ query, variables, operationName, extensions } as GraphQLParams);
    },
  };
}

function admit(request: DocumentRequest, { admitted }: Exchange, { engine }: YogaDeps): string {
  const source = engine.admit(request, admitted.principal);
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
