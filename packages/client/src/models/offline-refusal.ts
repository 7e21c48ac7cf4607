/** Refuses an invalid mutation while its user can still correct it, if no gateway can. */
import { ServerError } from '@apollo/client/errors';
import type { GraphQLFormattedError } from 'graphql';
import { joinQuery } from '../links/join-operation.ts';
import type { Transport } from '../sync/transport.ts';
import type { Response } from './data/response-reader.ts';
import type { Request } from './documents/selections.ts';
import type { ModelCatalog } from './schema/catalog.ts';
import { checkInput } from './schema/checks.ts';
import type { UserModels } from './user-models.ts';
import { inputOf, transactionOf, writtenFields } from './writes/pending-mutation.ts';

/** Later mutations wait for the probe, so a slow network counts as a working one. */
const probeTimeoutMs = 1_000;

/**
 * Returns undefined if a mutation passes the known checks. Otherwise, it resolves to a refusal only if no gateway is
 * reachable, because a push may have changed them.
 */
export function offlineRefusalOf(
  { catalog, transport }: UserModels,
  request: Request,
): Promise<Response | undefined> | undefined {
  const error = predictError(catalog, request);
  if (!error) return undefined;
  const refusal = { data: null, errors: [error] };
  return probe(transport).then((isOffline) => (isOffline ? refusal : undefined));
}

function predictError(catalog: ModelCatalog, request: Request): GraphQLFormattedError | undefined {
  // Without `@transaction`, a gateway applies the fields before an invalid one, so those must be queued.
  const fields = writtenFields(request).slice(0, transactionOf(request.query) ? undefined : 1);
  for (const { key, name, node } of fields) {
    const root = catalog.root('mutation', name);
    if (!root || root.isBatch) continue;
    const kind = root.kind === 'create' ? 'create' : 'update';
    const error = checkInput(root.model, kind, inputOf(node, request.variables));
    if (error) return { ...error, path: [key] };
  }
  return undefined;
}

/** Resolves to whether a request that does nothing fails on its way to a gateway. */
function probe(transport: Transport): Promise<boolean> {
  return new Promise((resolve) => {
    const subscription = transport.observe(joinQuery, {}, { quorateSkipsRetries: true }).subscribe({
      error: (error: unknown) => resolve(!ServerError.is(error) || error.statusCode > 500),
    });
    const timer = setTimeout(() => subscription.unsubscribe(), probeTimeoutMs);
    subscription.add(() => {
      clearTimeout(timer);
      resolve(false);
    });
  });
}
