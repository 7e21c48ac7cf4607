import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { startCascades } from '../../../src/app/assembly/cascades.ts';
import { assembleSchemas } from '../../../src/app/assembly/schemas.ts';
import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { startTriggers } from '../../../src/app/assembly/triggers.ts';
import {
  createHandlers,
  type QuorateTriggers,
} from '../../../src/api/graphql/extensions/triggers.ts';
import { AuditLog } from '../../../src/security/audit/audit-log.ts';
import { formatResult } from '../../../src/api/gateway/graphql-http/result-text.ts';
import { parseExtension } from '../../../src/api/graphql/derived/extension.ts';
import type { DocumentPolicy } from '../../../src/api/graphql/documents/document-admission.ts';
import { createEngine, type Engine } from '../../../src/api/graphql/engine.ts';
import { createRequestContext, type Services } from '../../../src/api/graphql/request-context.ts';
import { rootSource } from '../../../src/base/json/source.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { noTracing } from '../../../src/base/runtime/tracing.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import type { Store } from '../../../src/data/service/store.ts';
import type { Principal } from '../../../src/security/tenancy/principal.ts';
import { defaultLimits } from '../../support/edge.ts';
import { MemoryLog } from '../../support/memory-records.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';
import { Transports } from './browser/transports.ts';
import { changeSource } from './change-log.ts';
import type { Gateway } from './gateway.ts';
import { Link } from './link.ts';
import type { World } from './world.ts';

export interface GraphQLRequest {
  readonly principal: Principal;
  readonly document: string;
  readonly variables: object;
  readonly extension?: object | undefined;
}

const noQuota = {};

export interface ApiOptions {
  readonly quotaOf?: () => object;
  readonly policy?: DocumentPolicy | undefined;
  readonly queryLimits?: Admission['queryLimits'];
  /** Returns a gateway's handlers. They stop when it is killed, like all its work. */
  readonly triggers?: (gateway: Gateway) => QuorateTriggers;
}

/** A gateway's GraphQL engine, with the background work of typed models. Responses are what a client would parse. */
export class Api {
  readonly transports: Transports;
  readonly #services: Services;
  readonly #engine: Engine;

  constructor(
    world: World,
    gateway: Gateway,
    { quotaOf = () => noQuota, policy, queryLimits, triggers }: ApiOptions = {},
  ) {
    const { process, store } = gateway;
    // Lookups and cascades use the assembled store, so a control must replace that too.
    const assembled = { ...gateway.assembled, store } as AssembledStore;
    const { deps, signer, jobs, timeouts } = assembled;
    const accessTo = (inner: Store) =>
      assembleAccess({ assembled, store: withSignedWriteIds(throughShorthands(inner), signer) });
    const access = accessTo(store);
    const guarded = world.options.defects.access?.((inner) => accessTo(inner).store, store);
    const clock = world.options.defects.userFeedClock?.(deps.clock);
    const feedAccess = clock
      ? assembleAccess({ assembled: { ...assembled, deps: { ...deps, clock } }, store })
      : access;
    const feed = feedAccess.protectFeed(gateway.feed);
    const schemas = assembleSchemas(assembled);
    schemas.startFinishing();
    const sources = world.servers.map((server) =>
      changeSource(process, server, new Link(world, process, server)),
    );
    startCascades(assembled, { sources: () => sources });
    this.#services = {
      ...{ ...deps, schemas, jobs, tracing: noTracing, clusterClock: deps.clock },
      ...{
        store: guarded ? throughShorthands(guarded) : access.store,
        changes: world.options.defects.userFeed?.(feed) ?? feed,
        rules: access.rules,
      },
      admission: new Admission({ clock: deps.clock, timeouts, quotaOf, queryLimits }),
      audit: new AuditLog({ ...deps, signer, entries: new MemoryLog() }),
      tenants: { getOwnTenant: ({ tenant }) => ({ storedName: tenant }) },
    };
    if (triggers) {
      const { triggerLog = (source) => source, handlers = (real) => real } = world.options.defects;
      const logs = sources.map(triggerLog);
      const real = createHandlers(this.#services, triggers(gateway));
      startTriggers(assembled, handlers(real), { sources: () => logs });
    }
    this.#engine = createEngine(this.#services, defaultLimits, {
      introspection: 'everything',
      policy: policy ?? { trusted: 'off' },
      compiled: true,
    });
    this.transports = new Transports(this.#engine, this.#services);
  }

  async execute(request: GraphQLRequest): Promise<object> {
    const operation = await this.#prepare(request);
    return parsed('errors' in operation ? operation : await this.#engine.execute(operation));
  }

  /** Returns a function that ends the subscription. */
  subscribe(request: GraphQLRequest, onEvent: (event: object) => void): () => void {
    const opening = this.#prepare(request).then((operation) =>
      'errors' in operation ? operation : this.#engine.subscribe(operation),
    );
    void opening.then(async (events) => {
      if (!(Symbol.asyncIterator in events)) return onEvent(parsed(events));
      for await (const event of events) onEvent(parsed(event));
    });
    return () => void opening.then((events) => 'return' in events && events.return());
  }

  async #prepare({ principal, document: query, variables, extension }: GraphQLRequest) {
    const engine = this.#engine;
    try {
      const document = engine.parse(engine.admit({ query }, principal)!);
      const models = await engine.selectSchema(document, principal);
      const errors = engine.validate(document, principal, { models });
      if (errors.length > 0) return { errors };
      const text = JSON.stringify(variables);
      const context = createRequestContext(this.#services, {
        ...{
          principal,
          transport: 'http',
          preferences: extension ? { quorate: parseExtension(extension) } : {},
        },
        variablesSource: () => rootSource(text),
      });
      return { document, operationName: undefined, variables: JSON.parse(text), context, models };
    } catch (error) {
      return { errors: [engine.publicError(error)] };
    }
  }
}

function parsed(result: Parameters<typeof formatResult>[0]): object {
  return JSON.parse(formatResult(result));
}
