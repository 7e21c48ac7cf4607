import { Kind, OperationTypeNode } from 'graphql';
import { badInput } from '../../../base/errors.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine } from '../../graphql/engine.ts';
import { followParts, planParts } from '../../graphql/parts/follow.ts';
import type { DerivedRequest, FollowDeps } from '../../graphql/parts/follow.ts';
import type { Follow } from '../../graphql/parts/part.ts';
import { createRequestContext, type Services } from '../../graphql/request-context.ts';
import type { TenantSchemas } from '../yoga/tenant-schemas.ts';
import type { Message, Prepared } from './prepared.ts';

interface Deps {
  readonly engine: Engine;
  readonly services: Services;
  readonly tenantSchemas: TenantSchemas;
  /** If set, a plugin may have replaced the gateway's schema. */
  readonly extensions?: unknown;
  /** Prepares an ordinary operation of the same socket. */
  readonly prepareOne: (message: Message) => Prepared | Promise<Prepared>;
}

/** Prepares a query with the extension `follow` as a subscription. Plugins and quotas see the operations that serve it. */
export async function prepareFollow(
  message: Message,
  follow: Follow,
  deps: Deps,
): Promise<Prepared> {
  const { source, payload, options, api } = message;
  const { engine, services } = deps;
  const document = engine.parse(source);
  const { principal, preferences } = options;
  const base = deps.extensions ? deps.tenantSchemas.base() : engine.schema;
  const models = await engine.selectSchema(document, principal, { api, base, preferences });
  const errors = engine.validate(document, principal, { models });
  if (errors.length > 0) return { errors };
  if (!models) throw badInput('Only a query of models can be followed.', 'extensions.quorate');
  const context = createRequestContext(services, options);
  const operationName = payload.operationName ?? undefined;
  const variables = payload.variables ?? {};
  const plan = planParts({ document, operationName, variables, context, models }, follow);
  const definitions = document.definitions.map((node) =>
    node.kind === Kind.OPERATION_DEFINITION
      ? { ...node, operation: OperationTypeNode.SUBSCRIPTION }
      : node,
  );
  return {
    // graphql-ws chooses between the two methods by this document.
    document: { ...document, definitions },
    execute: () => Promise.resolve({}),
    subscribe: () => Promise.resolve(followParts(plan, runnerOf(message, deps))),
  };
}

function runnerOf(
  { payload: given, options, api }: Message,
  { engine, services, prepareOne }: Deps,
): FollowDeps {
  const { principal, preferences, arrival } = options;
  const { records, meta } = preferences.quorate ?? {};
  // Plugins may read the operation's name and the application's own extensions.
  const { operationName } = given;
  const extensions = {
    ...given.extensions,
    quorate: undefined,
    persistedQuery: undefined,
    noCache: true,
  };
  const prepare = async ({ query, variables, hasRecords, ...ofFeed }: DerivedRequest) => {
    services.admission.chargeUser(principal);
    // The text is derived from an admitted document.
    const source = query as AdmittedSource;
    await engine.turnToParse(source, principal);
    const quorate = hasRecords && records ? { records, ...(meta && { meta }) } : undefined;
    const own = {
      ...options,
      ...(arrival && { arrival: { ...arrival, arrivedMs: services.clock.monotonicMs() } }),
      preferences: { ...preferences, quorate, isNoCache: true, refusesStale: true },
      unreservedBytes: query.length + stringifyResult(variables).length,
      variablesSource: () => undefined,
      ...ofFeed,
    };
    const payload = { query, operationName, variables, extensions };
    const prepared = await prepareOne({ source, payload, options: own, api });
    if ('errors' in prepared) throw prepared.errors[0] as Error;
    return prepared;
  };
  return {
    execute: async (request) => (await prepare(request)).execute(),
    subscribe: async (request) => (await prepare(request)).subscribe(),
    publicError: (error) => engine.publicError(error),
  };
}
