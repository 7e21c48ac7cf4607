import { usesNewerConditions } from '../../rules/compile.ts';
import { fenceOlderGateways } from '../../service/keyspaces/older-gateways.ts';
import { tenantNameOf } from '../../tenancy/principal.ts';
import { isSelected, type Deployment, type Selection } from './backup.ts';
import { usesIndexes, usesUniqueIndexes } from './backup-indexes.ts';
import { usesRegions } from './backup-regions.ts';
import { usesModels } from './backup-schemas.ts';
import { hasClaimRestrictions, isNamedApiKey, type BackupRecord } from './records.ts';
import { TenantRestorer, type TenantRestoreOptions } from './restored-tenants.ts';
import { usesUserFeatures } from './user-features.ts';

/** Returns the tenant, API key and keyspace records that a restore of `selection` uses. */
export function selectRecords(
  records: readonly BackupRecord[],
  selection: Selection,
): readonly BackupRecord[] {
  const keyspaces = records.flatMap((record) =>
    'keyspace' in record && isSelected(selection, record.keyspace) ? record.keyspace : [],
  );
  const owners = new Set(keyspaces.map(({ tenant }) => tenantNameOf(tenant)));
  const isIncluded = (name: string): boolean =>
    selection.keyspace === undefined ? (selection.tenant ?? name) === name : owners.has(name);
  return records.filter((record) => {
    if ('tenant' in record) return isIncluded(record.tenant.name);
    if ('apiKey' in record) return isIncluded(record.apiKey.record.tenant);
    return 'keyspace' in record && isSelected(selection, record.keyspace);
  });
}

/**
 * Throws if the cluster cannot accept the selected records, and locks out gateways that are too old for them. It runs
 * before the first write, so that `--replace` never drops a keyspace that it cannot create again.
 */
export async function prepareCluster(
  selected: readonly BackupRecord[],
  deployment: Deployment,
  options: TenantRestoreOptions,
): Promise<void> {
  const tenants = new TenantRestorer(deployment, options);
  const names = new Set<string>();
  for (const record of selected) {
    if ('keyspace' in record) names.add(tenantNameOf(record.keyspace.tenant));
    if (!('tenant' in record)) continue;
    tenants.add(record.tenant);
    names.add(record.tenant.name);
  }
  await tenants.check([...names]);
  const { deps, cluster } = deployment.assembled;
  // The highest level goes first, so that a refusal leaves no gateway locked out.
  if (selected.some(hasClaimRestrictions))
    await fenceOlderGateways(
      deps,
      cluster,
      'restore required or refused claims',
      'claimRestrictions',
    );
  if (
    selected.some(
      (record) => 'keyspace' in record && usesNewerConditions(record.keyspace.settings.rules),
    )
  )
    await fenceOlderGateways(
      deps,
      cluster,
      'restore a condition that earlier releases refuse',
      'conditions',
    );
  if (selected.some(isNamedApiKey))
    await fenceOlderGateways(deps, cluster, 'restore API keys with names', 'apiKeyNames');
  if (selected.some(usesRegions))
    await fenceOlderGateways(
      deps,
      cluster,
      'restore regions, their levels or staleness bounds',
      'regions',
    );
  if (selected.some(usesModels))
    await fenceOlderGateways(deps, cluster, 'restore typed models', 'models');
  if (selected.some(usesUniqueIndexes))
    await fenceOlderGateways(deps, cluster, 'restore unique indexes', 'transactions');
  if (selected.some(usesIndexes))
    await fenceOlderGateways(deps, cluster, 'restore indexes or their quota', 'indexes');
  const action = 'restore access rules, USER API keys, identity providers or per-user quotas';
  if (selected.some(usesUserFeatures)) await fenceOlderGateways(deps, cluster, action, 'users');
  if (selected.some((record) => 'keyspace' in record && record.keyspace.settings.strictContext))
    await fenceOlderGateways(deps, cluster, 'restore strictContext', 'strictContext');
  // This level also covers MERGE, LEADER and `resolve`.
  await fenceOlderGateways(deps, cluster, 'restore a backup', 'restores');
}
