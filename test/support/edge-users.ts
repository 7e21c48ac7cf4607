import type { Authenticator } from '../../src/security/tenancy/authenticate.ts';
import { roles, type Principal } from '../../src/security/tenancy/principal.ts';

export const bearer = (credential: string) => ({ authorization: `Bearer ${credential}` });

/** Returns the principal of tenant `demo` for a role's name, for `visitor`, or for any other name as a user's `sub`. */
export function principalOf(name: string): Principal {
  const role = roles.find((one) => one === name);
  if (role) return { tenant: 'demo', role, credential: name };
  if (name === 'visitor') return { tenant: 'demo', role: 'USER', credential: 'publishable' };
  const claims = { iss: 'https://id.example', sub: name };
  return { tenant: 'demo', role: 'USER', credential: 'token', claims };
}

/** Accepts the names of `principalOf` as bearer tokens. */
export const authenticatorByName: Authenticator = {
  authenticate: async (authorization = '') => principalOf(authorization.replace('Bearer ', '')),
  authenticateCached: () => undefined,
  lastTenantOf: () => undefined,
  recheck: async () => undefined,
  isValidCached: () => true,
};
