import { LRUCache } from 'lru-cache';
import { usesDiscovery, type IdentityProvider } from '../../../base/config/identity-providers.ts';
import type { Claims } from '../../../data/rules/rule.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { checkClaims } from '../claims.ts';
import { SignatureVerifier, type VerifiedSignature } from '../signature-verifier.ts';
import type { TenantRecord } from '../tenant-record.ts';

const publicKeyAlgorithms = ['RS', 'PS', 'ES']
  .flatMap((family) => [`${family}256`, `${family}384`, `${family}512`])
  .concat('EdDSA');
const clockToleranceSeconds = 5;
/** How long cached keys stay in use while their provider is down. The same as the default of `auth.jwt`. */
const staleMs = 360 * 60_000;
const maxVerifiers = 10_000;

/** Verifies the tokens of tenants' identity providers. Providers with the same key source share its cache. */
export class ProviderTokens {
  readonly #deps: { readonly clock: Clock; readonly log: Log };
  readonly #verifiers = new LRUCache<string, SignatureVerifier>({
    maxSize: maxVerifiers,
    sizeCalculation: () => 1,
  });

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#deps = { clock, log };
  }

  /** `claims` are the unverified claims that selected the provider. Throws UNAUTHENTICATED or OVERLOADED. */
  async verify(
    token: string,
    claims: Claims,
    provider: IdentityProvider,
  ): Promise<VerifiedSignature> {
    const { jwksUrl, keys, secret } = provider;
    const hasPublicKeys = usesDiscovery(provider) || jwksUrl !== undefined || keys !== undefined;
    const verified = await this.#verifierOf(provider).verify(token, {
      issuer: String(claims['iss']),
      algorithms: [...(hasPublicKeys ? publicKeyAlgorithms : []), ...(secret ? ['HS256'] : [])],
      clockToleranceSeconds,
    });
    checkClaims(verified.claims, provider);
    return verified;
  }

  /** Starts to load a provider's keys, which could otherwise take longer than the first user's request may. */
  prefetch(provider: IdentityProvider): void {
    this.#verifierOf(provider, { prefetches: true });
  }

  #verifierOf(provider: IdentityProvider, { prefetches = false } = {}): SignatureVerifier {
    const { issuer, jwksUrl, keys, secret } = provider;
    const source = {
      jwksUrl,
      keys,
      secret,
      discoverFrom: usesDiscovery(provider) ? issuer : undefined,
    };
    const id = JSON.stringify(source);
    let verifier = this.#verifiers.get(id);
    if (!verifier) {
      const name = `identity provider ${issuer}`;
      verifier = new SignatureVerifier({ ...this.#deps, ...source, staleMs, name, prefetches });
      this.#verifiers.set(id, verifier);
    }
    return verifier;
  }
}

/** Returns a test for whether a tenant's record still has this provider, unchanged. */
export function stillLists(provider: IdentityProvider): (record: TenantRecord) => boolean {
  // An unchanged record keeps its identity in the cache, so the comparison by value runs once per change.
  let current = provider;
  return ({ identityProviders = [] }) => {
    const providers: readonly IdentityProvider[] = identityProviders;
    if (providers.includes(current)) return true;
    const text = JSON.stringify(current);
    const same = providers.find((other) => JSON.stringify(other) === text);
    current = same ?? current;
    return same !== undefined;
  };
}
