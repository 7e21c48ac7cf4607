import type { GraphQLResolveInfo } from 'graphql';
import { memoize } from '../../../base/runtime/memoize.ts';
import { tenantNameOf, type Principal } from '../../../security/tenancy/principal.ts';
import type { RequestContext } from '../request-context.ts';
import type { QuorateCaller, QuorateContext } from './context.ts';
import { stateOf } from './store/operation-state.ts';
import { createStore } from './store/quorate-store.ts';
import { RequestScope } from './store/request-scope.ts';
import { tenantPrincipal } from './store/tenant-store.ts';
import type { QuorateStore } from './store/store-api.ts';

export function createQuorateContext(request: RequestContext, signal: AbortSignal): QuorateContext {
  const { principal } = request;
  const storeFor = (actor: Principal) => createStore(new RequestScope(request, actor, signal));
  let tenantStore: QuorateStore | undefined;
  const store = storeFor(principal);
  return {
    store,
    models: store.models,
    asTenant: () => (tenantStore ??= storeFor(tenantPrincipal(principal.tenant))),
    caller: callerOf(principal),
    signal,
  };
}

/**
 * Applies the operation's `@consistency` to its stores. Call it before a custom root field runs. The field's own
 * arguments are ignored, because a custom argument named `session` or `replicas` may mean something else.
 */
export function enterField(request: RequestContext, info: GraphQLResolveInfo): void {
  stateOf(request).enterField(info);
}

/** Copies the claims, because access rules evaluate the originals, also in later requests with the same token. */
const callerOf = memoize(({ tenant, role, claims = {} }: Principal): QuorateCaller => {
  const userId = typeof claims['sub'] === 'string' ? claims['sub'] : undefined;
  return deepFreeze({
    tenant: tenantNameOf(tenant),
    role,
    ...(userId !== undefined && { userId }),
    claims: structuredClone(claims),
  });
});

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  for (const member of Object.values(value)) deepFreeze(member);
  return Object.freeze(value);
}
