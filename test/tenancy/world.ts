import { expect } from '@jest/globals';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { TenantAdministration } from '../../src/security/tenancy/administration.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { MemoryRecords } from '../support/memory-records.ts';

/** The state that the gateways of one cluster share. */
export function openWorld() {
  return {
    clock: new ManualClock(),
    tenantRecords: new MemoryRecords(),
    apiKeyRecords: new MemoryRecords(),
    issuerRecords: new MemoryRecords(),
  };
}

/** Opens a gateway's tenancy. `signIn` and `recheck` assert that the fast paths agree with the slow ones. */
export function openGateway(world, { apiKeys = [], tokens, ...deps } = {}) {
  const tenants = new TenantAdministration({
    ...world,
    store: { keyspaces: () => Promise.resolve([]) },
    fenceOlderGateways: () => Promise.resolve(),
    signingKeys: ['k'.repeat(32)],
    random: systemRandom,
    log: silentLog,
    ...deps,
  });
  const { clock } = world;
  const authenticator = createAuthenticator({ clock, apiKeys, tokens, directory: tenants });
  return {
    tenants,
    cached: (secret) => authenticator.authenticateCached(`Bearer ${secret}`),
    lastTenantOf: (secret) => authenticator.lastTenantOf(`Bearer ${secret}`),
    signIn(secret) {
      const cached = authenticator.authenticateCached(`Bearer ${secret}`);
      return authenticator.authenticate(`Bearer ${secret}`).catch((error) => {
        expect(cached).toBeUndefined();
        throw error;
      });
    },
    recheck(principal) {
      const isValid = authenticator.isValidCached(principal);
      return authenticator.recheck(principal).catch((error) => {
        expect(isValid).toBe(false);
        throw error;
      });
    },
  };
}
