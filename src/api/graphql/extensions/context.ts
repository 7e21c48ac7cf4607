import type { Role } from '../../../security/tenancy/principal.ts';
import type { AnyModels, QuorateModels } from './store/models-api.ts';
import type { QuorateStore } from './store/store-api.ts';

/** The members that Quorate adds to the GraphQL context of custom resolvers and plugins. */
export interface QuorateContext<Schema = AnyModels> {
  /** Acts as the caller: with its role, keyspaces, access rules, level, session and quotas. */
  readonly store: QuorateStore<Schema>;
  /** The same as `store.models`. */
  readonly models: QuorateModels<Schema>;
  /** Returns a store for all data of the caller's tenant. It shares the session and quotas of `store`. */
  readonly asTenant: () => QuorateStore<Schema, never>;
  readonly caller: QuorateCaller;
  /** Aborted when the operation ends. */
  readonly signal: AbortSignal;
}

/** The authenticated caller of an operation. */
export interface QuorateCaller {
  readonly tenant: string;
  readonly role: Role;
  /** The `sub` claim of a USER's token. Undefined for a visitor and for other roles. */
  readonly userId?: string;
  /** The verified claims of a USER's token. Empty for a visitor and for other roles. */
  readonly claims: Readonly<Record<string, unknown>>;
}
