import { badInput } from '../../../../base/errors.ts';
import { tenantNameOf, type Principal } from '../../../../security/tenancy/principal.ts';
import { applyDefaults } from '../../consistency-options.ts';
import { readKey } from '../../read-loader.ts';
import type { Services } from '../../request-context.ts';
import { string } from './checks.ts';
import { createStore } from './quorate-store.ts';
import { costOf, plainView, recordCost, subscribe, tokenOf, withMeter } from './scope.ts';
import type { StoreScope } from './scope.ts';
import type { QuorateStore } from './store-api.ts';

/**
 * Returns a tenant's store for code that runs outside a request. Each call counts as one request of the tenant. Calls
 * share no session, because they may serve unrelated clients.
 */
export function createTenantStore(
  services: Services,
  tenantName: string,
  wrap = (scope: StoreScope): StoreScope => scope,
): QuorateStore {
  const { store, admission } = services;
  const name = string(tenantName, 'tenant');
  const enter = (caller: Principal, cost: number): (() => void) => {
    const leave = admission.enter(caller, admission.of(caller.tenant), { cost });
    recordCost(services, caller, cost);
    return leave;
  };
  const scope: StoreScope = {
    async run(call, send) {
      const caller = tenantPrincipal(await resolveTenant(services, name));

      const given = applyDefaults(call.args, {});
      // As in a header, an empty token starts a session.
      const startsSession = given.session === '';
      const options = startsSession ? { ...given, session: undefined } : given;
      const leave = enter(caller, costOf(call));
      const result = await withMeter(services, caller, (responseSize) =>
        send({
          store,
          services,
          get: (read) => readKey(store, read),
          call: { caller, options, responseSize, allowsDefaultBound: true },
          payer: caller,
          startsSession,
        }),
      ).finally(leave);
      return { result, session: tokenOf(result) ?? '', view: plainView(services, caller) };
    },
    async openFeed(args) {
      const caller = tenantPrincipal(await resolveTenant(services, name));
      const leave = enter(caller, costOf({}));
      try {
        const release = await admission.open(caller, 'subscriptions');
        const events = await subscribe(services, caller, args, release);
        return { events, release, view: plainView(services, caller), sessionOf: (token) => token };
      } finally {
        leave();
      }
    },
  };
  return createStore(wrap(scope));
}

/** Returns a principal that can read and write all of a tenant's data. */
export function tenantPrincipal(storedName: string): Principal {
  return { tenant: storedName, role: 'WRITER' };
}

/** Returns the stored name, which changes when a tenant is dropped and created again. */
async function resolveTenant({ tenants, store }: Services, name: string): Promise<string> {
  let tenant = await tenants.tenants.find(name);
  // A tenant that only a configured credential names can have keyspaces before it has a record.
  const mayLackRecord = !tenant && name !== '' && tenantNameOf(name) === name;
  if (mayLackRecord && (await store.keyspaces({ tenant: name })).length > 0)
    tenant = await tenants.tenants.ensure(name);
  if (tenant?.record.isDropped === false) return tenant.storedName;
  const value = name.slice(0, 64);
  const problem = tenant ? 'was dropped' : 'does not exist';
  const message = `Tenant "${value}" ${problem}. Check the name, or create it with createTenant.`;
  throw badInput(message, 'tenant', { value });
}
