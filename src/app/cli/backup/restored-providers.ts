import { providersOverlap, type ProviderId } from '../../../base/config/identity-providers.ts';
import { describeProvider } from '../../../security/tenancy/providers/provider.ts';
import { ProviderRegistry } from '../../../security/tenancy/providers/registry.ts';
import { TenantDirectory } from '../../../security/tenancy/tenant-directory.ts';
import type { TenantRecord } from '../../../security/tenancy/tenant-record.ts';
import { printable } from '../output/printable.ts';
import type { Deployment } from './backup.ts';

/** Throws if a provider of these tenants belongs to another tenant, in the cluster or in the backup itself. */
export async function checkProvidersAvailable(
  deployment: Deployment,
  tenants: ReadonlyMap<string, TenantRecord>,
): Promise<void> {
  const { registry } = openRegistry(deployment);
  const seen: { readonly name: string; readonly provider: ProviderId }[] = [];
  for (const [name, { identityProviders = [] }] of tenants)
    for (const provider of identityProviders) {
      const earlier = seen.find(
        (other) => other.name !== name && providersOverlap(other.provider, provider),
      );
      const owner = earlier?.name ?? (await registry.rivalOf(name, provider))?.tenant ?? name;
      if (owner !== name)
        throw new Error(
          printable(
            `Nothing was restored: the identity provider of tenant "${name}" with ${describeProvider(provider)} belongs to tenant "${owner}". Remove it there, or select another tenant with --tenant.`,
          ),
        );
      seen.push({ name, provider });
    }
}

/**
 * Adds the providers in a tenant's record to the issuer index, which a backup does not contain. It runs for existing
 * tenants too, to finish an interrupted restore. Returns true if the index changed.
 */
export async function indexProviders(deployment: Deployment, name: string): Promise<boolean> {
  const { registry, tenants } = openRegistry(deployment);
  const { identityProviders = [] } = await tenants.requireLatest(name);
  const owners = await Promise.all(identityProviders.map((provider) => registry.ownerOf(provider)));
  if (owners.every((owner) => owner === name)) return false;
  await registry.replace(name, identityProviders);
  return true;
}

function openRegistry({ assembled, tenants: records, issuers }: Deployment) {
  const { clock, random } = assembled.deps;
  const tenants = new TenantDirectory({ records, clock });
  return { tenants, registry: new ProviderRegistry({ records: issuers, tenants, clock, random }) };
}
