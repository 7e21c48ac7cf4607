import { createYoga, type YogaServerInstance } from 'graphql-yoga';
import type { QuorateContext } from '../../graphql/extensions/context.ts';
import { publicHttpError } from '../graphql-http/response.ts';
import type { YogaDeps } from './deps.ts';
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
  const yoga: QuorateYoga = createYoga<object, QuorateContext>({
    schema: engine.schema,
    plugins: [
      ...(operatorPlugins.length > 0 ? [useLastResort(engine)] : []),
      useAdmission(deps),
      useParams(deps),
      useDocuments(engine),
      ...operatorPlugins,
      useBrowserSupport(deps, () => yoga.graphqlEndpoint),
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
