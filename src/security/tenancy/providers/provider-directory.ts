import type { AuthConfig } from '../../../base/config/auth.ts';
import {
  isSameProvider,
  normalizeIssuer,
  providersOverlap,
  type IdentityProvider,
  type ProviderId,
} from '../../../base/config/identity-providers.ts';
import type { Claims } from '../../../data/rules/rule.ts';
import type { Tenant, TenantDirectory } from '../tenant-directory.ts';
import { awaitDirectory, unauthenticated } from '../tenant-lookup.ts';
import { quoteClaim } from '../token-format.ts';
import { audiencesOf, isKeycloakToken } from './provider.ts';
import { findProvider, providerTakenError, type ProviderRegistry } from './registry.ts';

/** A provider and the tenant that it signs users in to. */
export interface TenantProvider {
  readonly tenant: string;
  readonly provider: IdentityProvider;
  /** True if it comes from the configuration file instead of the tenant's record. */
  readonly isConfigured: boolean;
}

interface Deps {
  readonly registry: ProviderRegistry;
  readonly tenants: TenantDirectory;
  readonly auth?: Pick<AuthConfig, 'identityProviders' | 'jwt'> | undefined;
}

/** Combines the identity providers of the configuration file with the stored ones. Configured ones take precedence. */
export class ProviderDirectory {
  readonly #deps: Deps;
  readonly #configured: readonly TenantProvider[];
  readonly #configuredByIssuer: ReadonlyMap<string, readonly TenantProvider[]>;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#configured = (deps.auth?.identityProviders ?? []).map(({ tenant, ...provider }) => ({
      tenant,
      provider,
      isConfigured: true,
    }));
    this.#configuredByIssuer = Map.groupBy(this.#configured, ({ provider }) =>
      normalizeIssuer(provider.issuer),
    );
  }

  list({ name, record }: Tenant): readonly TenantProvider[] {
    const stored = record.identityProviders ?? [];
    return [
      ...this.#configured.filter(({ tenant }) => tenant === name),
      ...stored.map((provider) => ({ tenant: name, provider, isConfigured: false })),
    ];
  }

  /** Throws BAD_USER_INPUT if the configuration or another tenant has one of these providers, or one that overlaps. */
  async checkAvailable(name: string, providers: readonly ProviderId[]): Promise<void> {
    const { registry, auth } = this.#deps;
    for (const provider of providers) {
      if (auth?.jwt && isSameProvider(auth.jwt, provider))
        throw providerTakenError(provider, 'auth.jwt in the configuration');
      const configured = this.#configured.find((other) =>
        (other.tenant === name ? isSameProvider : providersOverlap)(other.provider, provider),
      );
      if (configured) {
        const owner = `tenant "${configured.tenant}" in the configuration`;
        throw providerTakenError(provider, owner, configured.provider);
      }
      const rival = await registry.rivalOf(name, provider);
      if (rival) throw providerTakenError(provider, `tenant "${rival.tenant}"`, rival);
    }
  }

  /**
   * Selects the provider for a token's unverified claims. Throws UNAUTHENTICATED if there is none or the choice is
   * ambiguous, and OVERLOADED or QUORUM_UNAVAILABLE if the directory cannot be read.
   */
  async select(issuer: string, claims: Claims): Promise<TenantProvider> {
    const configured = this.#configuredByIssuer.get(normalizeIssuer(issuer)) ?? [];
    for (const group of audiencesOf(claims)) {
      if (group.length === 0) continue;
      const audiences = new Set(group);
      const isWanted = (audience: string | undefined): boolean => audiences.has(audience);
      const matches = configured.filter(({ provider }) => isWanted(provider.audience));
      const [first, ...others] =
        matches.length > 0 ? matches : await this.#findStored(issuer, isWanted);
      if (others.some(({ tenant }) => tenant !== first?.tenant))
        throw unauthenticated(
          "The token's audiences belong to several tenants. Request a token for one of them.",
        );
      if (!first) continue;
      if (first.provider.audience === undefined) await this.#checkUnshared(first, claims);
      return first;
    }
    const advice = isKeycloakToken(claims)
      ? 'For Keycloak, "audience" must be the client in "azp", or a URI in "aud" that is not a client ID.'
      : "Check the tenant's identityProviders, or auth.jwt.";
    throw unauthenticated(
      `No identity provider accepts tokens with ${describeToken(claims)}. ${advice}`,
    );
  }

  /**
   * Rejects a client's token for a provider without an audience while another tenant has the same issuer. Updates refuse
   * that combination, but a new configuration file can still create it.
   */
  async #checkUnshared(
    { tenant, provider, isConfigured }: TenantProvider,
    claims: Claims,
  ): Promise<void> {
    if ((claims['client_id'] ?? claims['azp']) === undefined) return;
    const others = isConfigured
      ? await this.#findStored(provider.issuer, (audience) => audience !== undefined)
      : (this.#configuredByIssuer.get(normalizeIssuer(provider.issuer)) ?? []);
    if (others.some((other) => other.tenant !== tenant))
      throw unauthenticated(
        "Several tenants share the token's issuer, so each of their identity providers must set an audience.",
      );
  }

  async #findStored(
    issuer: string,
    isWanted: (audience: string | undefined) => boolean,
  ): Promise<readonly TenantProvider[]> {
    const { registry, tenants } = this.#deps;
    const found: TenantProvider[] = [];
    const reservations = (await awaitDirectory(registry.reservationsOf(issuer))) ?? [];
    for (const { tenant, audience } of reservations) {
      if (!isWanted(audience)) continue;
      const record = (await awaitDirectory(tenants.find(tenant)))?.record;
      const provider = record && findProvider(record, { issuer, audience });
      if (provider) found.push({ tenant, provider, isConfigured: false });
    }
    return found;
  }
}

function describeToken(claims: Claims): string {
  const present = ['iss', 'aud', 'client_id', 'azp'].filter((name) => claims[name] !== undefined);
  const parts = present.map((name) => `"${name}" ${quoteClaim(claims[name])}`);
  return (present.includes('aud') ? parts : [...parts, 'no "aud"']).join(', ');
}
