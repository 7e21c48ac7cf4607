import { canMatchKeyspace } from '../../base/config/auth.ts';
import { badInput, StoreError } from '../../base/errors.ts';
import type { Principal } from './principal.ts';

const maxPatterns = 32;
const patternSyntax = /^[A-Za-z0-9_.*-]{1,63}$/;

/** Returns true if the principal can access the keyspace. In a pattern, `*` matches zero or more characters. */
export function canAccessKeyspace(
  { keyspaces }: Pick<Principal, 'keyspaces'>,
  name: string,
): boolean {
  return keyspaces === undefined || keyspaces.some((pattern) => matches(pattern, name));
}

/** Throws FORBIDDEN unless the credential can access the keyspace, whether or not it exists. */
export function authorizeKeyspace(principal: Principal, keyspace: string): void {
  if (canAccessKeyspace(principal, keyspace)) return;
  const truncated = keyspace.slice(0, 64);
  throw new StoreError(
    'FORBIDDEN',
    `This credential does not have access to keyspace "${truncated}".`,
    { keyspace: truncated },
  );
}

/** Returns true if the principal can access every keyspace that the given names or patterns match. */
export function coversAll(principal: Principal, patterns: readonly string[]): boolean {
  // Only a `*` in the principal's pattern matches a literal `*`, so a wider pattern is not covered.
  return patterns.every((pattern) => canAccessKeyspace(principal, pattern));
}

export function checkPatterns(patterns: readonly string[]): readonly string[] {
  const hasValidLength = patterns.length >= 1 && patterns.length <= maxPatterns;
  const isWellFormed = hasValidLength && patterns.every((pattern) => patternSyntax.test(pattern));
  if (isWellFormed && patterns.some(canMatchKeyspace)) return patterns;
  throw badInput(
    `Argument "keyspaces" must list 1 to ${maxPatterns} keyspace names or patterns, such as ["carts", "shop-*"].`,
    'keyspaces',
    { limit: maxPatterns },
  );
}

/** Matches a glob without backtracking, so no pattern can take exponential time. */
function matches(pattern: string, name: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  if (rest.length === 0) return pattern === name;
  const last = rest.pop() ?? '';
  if (!name.startsWith(first) || !name.endsWith(last)) return false;
  let offset = first.length;
  // Taking the leftmost match of each part is always safe.
  for (const part of rest) {
    const index = name.indexOf(part, offset);
    if (index < 0) return false;
    offset = index + part.length;
  }
  return offset + last.length <= name.length;
}
