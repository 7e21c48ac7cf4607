/**
 * A response cache identifies an operation by its text and variables. Plugins therefore see one more variable, which
 * stands for everything else that decides the response.
 */
import { hash } from 'node:crypto';
import { badInput } from '../../../base/errors.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { Principal } from '../../../security/tenancy/principal.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import type { Preferences } from '../../graphql/request-context.ts';
import type { Variables } from './edited-variables.ts';
import { hostedOperationOf, type Params } from './hosted-operation.ts';

/** It is not a GraphQL name, so no operation can declare it. */
const requestVariable = 'quorate:api';

/** The names with which a document asks for a guarantee, or for a report of one. It has not been parsed yet. */
const guaranteeNames =
  /\b_*(consistency(?!\s*:\s*ONE\b)|replicas|maxStalenessMs|session|receipt|snapshot)_*\b/;

/** Returns true if a stored response would break a guarantee that the request names, or would claim one. */
export function needsOwnResponse(query: string, preferences: Preferences): boolean {
  const { isNoCache = false, showsPlan = false, read = 'ONE' } = preferences;
  return isNoCache || showsPlan || read !== 'ONE' || guaranteeNames.test(query);
}

/** It is a hash, because plugins may log variables. */
const callerIdOf = memoize((principal: Principal) => {
  const { tenant, role, claims, keyspaces, credential, expiresAtMs } = principal;
  const parts = [tenant, role, claims, keyspaces, credential, expiresAtMs];
  return hash('sha256', JSON.stringify(parts), 'base64url');
});

/** Replaces a caller's own value, so that it cannot fill the cache for other requests. Call it after `hostOperation`. */
export function withRequestVariable<P extends Params>(params: P, context: object): P {
  const { principal, preferences, random } = requestContextOf(context as HostContext);
  const value = [
    hostedOperationOf(context).api,
    callerIdOf(principal),
    needsOwnResponse(params.query ?? '', preferences) ? random.uuid() : preferences.read,
    textOf(params.extensions?.['quorate']),
  ].join(' ');
  return { ...params, variables: { ...params.variables, [requestVariable]: value } };
}

function textOf(extension: unknown): string {
  try {
    return JSON.stringify(extension);
  } catch {
    throw badInput('Extension "quorate" is nested too deeply.', 'extensions.quorate');
  }
}

export function withoutRequestVariable(variables: Variables): Variables {
  if (!(requestVariable in variables)) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([name]) => name !== requestVariable));
}
