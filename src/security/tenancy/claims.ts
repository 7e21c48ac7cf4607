import type { ClaimRestrictions, ClaimValues } from '../../base/config/claim-restrictions.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { invalidClaim, quoteClaim } from './token-format.ts';

/** OAuth scopes are one string, separated by spaces. Source: RFC 8693, section 4.2; Entra ID calls the claim `scp`. */
const scopeClaims = ['scope', 'scp'];

/** Throws UNAUTHENTICATED if a verified token lacks a required claim value or has a refused one. */
export function checkClaims(
  claims: Claims,
  { requiredClaims = {}, refusedClaims = {} }: ClaimRestrictions,
): void {
  for (const [name, values] of Object.entries(requiredClaims))
    if (!hasValue(claims, name, values))
      throw invalidClaim(name, listValues(values), getClaim(claims, name));
  for (const [name, values] of Object.entries(refusedClaims))
    if (hasValue(claims, name, values))
      throw invalidClaim(name, `anything but ${listValues(values)}`, getClaim(claims, name));
}

/**
 * Returns the claim with this exact name, or else follows the name as a dotted path. A step of the path may contain dots
 * itself, because custom claims are often named by a URL.
 */
export function getClaim(parent: unknown, name: string): unknown {
  if (typeof parent !== 'object' || parent === null) return undefined;
  const members = parent as Claims;
  if (Object.hasOwn(members, name)) return members[name];
  for (const { index } of name.matchAll(/\./g)) {
    const step = name.slice(0, index);
    if (!Object.hasOwn(members, step)) continue;
    const value = getClaim(members[step], name.slice(index + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}

/** Compares values as text, because some providers send `"true"` for `true`. A list has the values of its items. */
function hasValue(claims: Claims, name: string, values: ClaimValues[string]): boolean {
  const claim = getClaim(claims, name);
  const isScopes = typeof claim === 'string' && scopeClaims.includes(name);
  const items: readonly unknown[] = isScopes ? [claim, ...claim.split(' ')] : [claim].flat();
  const wanted = [values].flat().map(String);
  return items.some(
    (item) =>
      (typeof item === 'string' || typeof item === 'number' || typeof item === 'boolean') &&
      wanted.includes(String(item)),
  );
}

function listValues(values: ClaimValues[string]): string {
  return [values].flat().map(quoteClaim).join(' or ');
}
