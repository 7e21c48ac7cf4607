import type { StateFragment } from '../api/operations.generated.ts';

type Versions = Pick<StateFragment, 'siblings'>;

/** The expiry of a write. `at` is an existing version's expiry time; undefined uses the keyspace's default. */
export type Expiry = 'keep' | { readonly seconds: number } | { readonly at: string } | undefined;

/** Returns the time at which the key's last version expires, or null if the key never expires. */
export function expiryOfKey(state: Versions | undefined): string | null {
  const times = state?.siblings.map(({ expiresAt }) => expiresAt) ?? [];
  return times.includes(null) ? null : (times.sort().at(-1) ?? null);
}

/** Returns the expiry to use when resolving a conflict in favor of the version that expires at `expiresAt`. */
export function expiryOfVersion(state: Versions, expiresAt: string | null): Expiry {
  return expiresAt === null || expiresAt === expiryOfKey(state) ? 'keep' : { at: expiresAt };
}

/** Converts an `Expiry` to arguments for `put` or `compareAndSet`. */
export function expiryArguments(
  expiry: Expiry,
  baseState: Versions | undefined,
  nowMs: number,
): { readonly keepExpiry?: true; readonly ttlSeconds?: number } {
  const secondsUntil = (at: string): number =>
    Math.max(1, Math.round((Date.parse(at) - nowMs) / 1000));
  if (expiry === undefined) return {};
  if (expiry !== 'keep')
    return { ttlSeconds: 'at' in expiry ? secondsUntil(expiry.at) : expiry.seconds };
  const at = expiryOfKey(baseState);
  // `ttlSeconds` applies only if the key has already expired. Without it, the write would recreate the key with no
  // expiry.
  return { keepExpiry: true, ...(at !== null && { ttlSeconds: secondsUntil(at) }) };
}
