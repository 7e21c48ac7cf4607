import { hash } from 'node:crypto';
import { inspect } from 'node:util';
import type { HandlerFailure, Handlers } from '../../../data/schemas/triggers/trigger-api.ts';
import type { TriggerCall } from '../../../data/schemas/triggers/trigger-api.ts';
import { toStore } from '../../../data/service/store-layer.ts';
import type { Store } from '../../../data/service/store.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { findStoreError, isGraphqlError } from '../mask-errors.ts';
import { createRequestContext, type Services } from '../request-context.ts';
import { codeOf } from './resolver-errors.ts';
import type { AnyModels, ModelTypes, QuorateModels } from './store/models-api.ts';
import { toPlainRecord } from './store/plain-records.ts';
import { createStore } from './store/quorate-store.ts';
import { RequestScope } from './store/request-scope.ts';
import { plainView } from './store/scope.ts';
import type { QuorateStore } from './store/store-api.ts';
import { tenantPrincipal } from './store/tenant-store.ts';

/** The latest state of a record that has changed. */
export interface RecordChange<R> {
  readonly id: string;
  /** Null if the record has been deleted or has expired. */
  readonly record: R | null;
}

/** A trigger has no caller, so its stores can read and write all data of the record's tenant. */
export interface TriggerContext<Schema = AnyModels> {
  readonly models: QuorateModels<Schema, never>;
  readonly store: QuorateStore<Schema, never>;
  /** Returns `store`, so that code can be shared with resolvers. */
  readonly asTenant: () => QuorateStore<Schema, never>;
  readonly tenant: string;
  /** The same in every call for this state of this record, and different for any other. */
  readonly idempotencyKey: string;
  /** 1, plus the number of calls in a row that have failed for this record. */
  readonly attempt: number;
  /** Aborted when the call has ended or timed out, or another gateway may repeat it. */
  readonly signal: AbortSignal;
}

/** Handlers by the name of their model. */
export type QuorateTriggers<Schema = AnyModels> = {
  readonly [Name in keyof Schema]?: (
    change: RecordChange<(Schema[Name] & ModelTypes)['record']>,
    context: TriggerContext<Schema>,
  ) => unknown;
};

/** Adapts the operator's handlers to the gateway that follows the logs. */
export function createHandlers(services: Services, triggers: QuorateTriggers = {}): Handlers {
  return {
    names: Object.keys(triggers),
    async run(call) {
      const { trigger, model, entry, receipt } = call;
      try {
        const view = plainView(services, tenantPrincipal(entry.keyspace.tenant));
        const record = toPlainRecord(model, entry, { view, receipt });
        const change = { id: entry.key, record };
        await triggers[trigger as keyof AnyModels]?.(change, contextOf(services, call));
        return undefined;
      } catch (error) {
        return toFailure(error);
      }
    },
  };
}

/** Its members are built on first use, because most handlers need few of them. */
function contextOf(services: Services, call: TriggerCall): TriggerContext {
  const { entry, version, attempt } = call;
  const { tenant, storageName } = entry.keyspace;
  let store: QuorateStore | undefined;
  const asTenant = () => (store ??= storeOf(services, call));
  return {
    asTenant,
    attempt,
    tenant: tenantNameOf(tenant),
    get store() {
      return asTenant();
    },
    get models() {
      return asTenant().models;
    },
    get idempotencyKey() {
      return hash('sha256', JSON.stringify([tenant, storageName, entry.key, version])).slice(0, 32);
    },
    get signal() {
      return call.signal();
    },
  };
}

/** The calls of one handler share a session, which starts with the record, and count toward the tenant's quotas. */
function storeOf(services: Services, call: TriggerCall): QuorateStore {
  const principal = tenantPrincipal(call.entry.keyspace.tenant);
  const write: Store['write'] = (own, request) =>
    call.write((onWriteId) => services.store.write({ ...own, onWriteId }, request));
  let session: string | undefined;
  const request = createRequestContext(
    { ...services, store: toStore({ ...services.store, write }) },
    {
      ...{ principal, transport: 'http', variablesSource: () => undefined },
      preferences: {
        isNoCache: true,
        // A failure belongs to the store call that needs the token.
        get session() {
          return (session ??= call.session());
        },
      },
    },
  );
  return createStore(new RequestScope(request, principal, call.signal()));
}

/** As for a resolver, only the message of a `GraphQLError` is meant for the tenant. */
function toFailure(error: unknown): HandlerFailure {
  const message = error instanceof Error ? error.message : `The handler threw ${inspect(error)}`;
  if (isGraphqlError(error)) return { code: codeOf(error), summary: message, message, error };
  const { code } = findStoreError(error) ?? {};
  const summary = code
    ? `A store call failed with ${code}.`
    : "The handler threw an error. The gateway's log has the details.";
  return { code: code ?? 'INTERNAL_SERVER_ERROR', summary, message, error };
}
