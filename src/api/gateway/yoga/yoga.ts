import { createYoga, type Plugin, type YogaServerInstance } from 'graphql-yoga';
import type { QuorateContext } from '../../graphql/extensions/context.ts';
import { appPathOf } from '../api-paths.ts';
import { publicHttpError } from '../graphql-http/response.ts';
import type { YogaDeps } from './deps.ts';
import { exceptForSocketQueries } from './socket-queries.ts';
import type { TenantSchemas } from './tenant-schemas.ts';
import { useAdmission } from './use-admission.ts';
import { useBrowserSupport } from './use-browser-support.ts';
import { useCacheTags } from './use-cache-tags.ts';
import { useDocuments, useExecution } from './use-engine.ts';
import { useLastResort } from './use-last-resort.ts';
import { useFinalParams, useParams } from './use-params.ts';
import { useResponses } from './use-responses.ts';

export type QuorateYoga = YogaServerInstance<object, QuorateContext>;

/**
 * Creates the Yoga instance. Quorate's plugins enclose the operator's: those before them authenticate the request, and
 * those after them enforce quotas on, and mask the errors of, whatever the operator's plugins have set up.
 */
export function createQuorateYoga(
  deps: YogaDeps & { readonly tenantSchemas: TenantSchemas },
): QuorateYoga {
  const { engine, limits, extensions, tenantSchemas } = deps;
  const operatorPlugins = extensions?.plugins ?? [];
  const mainPath = (): string => yoga.graphqlEndpoint;
  const yoga: QuorateYoga = createYoga<object, QuorateContext>({
    schema: engine.schema,
    plugins: [
      ...(operatorPlugins.length > 0 ? [useLastResort(engine)] : []),
      useAdmission(deps),
      useParams(deps, mainPath),
      useDocuments(engine),
      ...operatorPlugins.map(exceptForSocketQueries),
      { onYogaInit: (init) => acceptAppPath(init.yoga) } satisfies Plugin,
      useBrowserSupport(deps, mainPath),
      useFinalParams(deps),
      tenantSchemas.plugin,
      useExecution(deps),
      ...(operatorPlugins.length > 0 ? [useCacheTags()] : []),
      useResponses(deps),
    ],
    maskedErrors: { maskError: (error) => publicHttpError(error, engine) },
    batching: { limit: limits.operationsPerRequest ?? 1 },
    // The plugins above replace these features.
    cors: false,
    graphiql: false,
    landingPage: false,
    logging: false,
    multipart: false,
    maxRequestBodySize: false,
    parserAndValidationCache: false,
    // Yoga's health check cannot be disabled, and would match any URL that ends in it. No URL contains a space.
    healthCheckEndpoint: ' ',
  });
  return yoga;
}

/** Yoga has no option for a second path. It responds with 404 unless `test` of this private method's result passes. */
interface Routing {
  getUrlPatternForGraphQLEndpoint(): { test(url: URL): boolean };
}

function acceptAppPath(yoga: Pick<QuorateYoga, 'graphqlEndpoint'>): void {
  const routing = yoga as unknown as Routing;
  const mainPattern = routing.getUrlPatternForGraphQLEndpoint.bind(yoga);
  const test = (url: URL): boolean =>
    url.pathname === appPathOf(yoga.graphqlEndpoint) || mainPattern().test(url);
  routing.getUrlPatternForGraphQLEndpoint = () => ({ test });
}
