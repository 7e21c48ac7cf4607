import type { Feature } from '../../../replication/replica/gateway-level.ts';
import { usesNewerConditions } from '../../../data/rules/compile.ts';
import { fenceOlderGateways } from '../../../data/metadata/keyspaces/older-gateways.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { isSelected, type Deployment, type Selection } from './backup.ts';
import {
  hasCaseFolding,
  hasModelEvolution,
  hasModelSafeguards,
  usesIndexes,
  usesUniqueIndexes,
} from './backup-indexes.ts';
import { usesRegions } from './backup-regions.ts';
import { hasWriteDirectives, usesModels } from './backup-schemas.ts';
import { hasClaimRestrictions, isNamedApiKey, type BackupRecord } from './records.ts';
import { TenantRestorer, type TenantRestoreOptions } from './restored-tenants.ts';
import { usesUserFeatures } from './user-features.ts';

interface NewerContent {
  readonly feature: Feature;
  /** Completes the sentence "Cannot restore …". */
  readonly content: string;
  readonly isIn: (record: BackupRecord) => boolean;
}

/** Sorted by level, highest first, so that a refusal leaves no gateway locked out. */
const newerContents: readonly NewerContent[] = [
  {
    feature: 'modelSafeguards',
    content: 'restrictions that earlier releases ignore',
    isIn: hasModelSafeguards,
  },
  {
    feature: 'modelEvolution',
    content: 'scalars, directives or defaults that earlier releases misread',
    isIn: hasModelEvolution,
  },
  { feature: 'caseFolding', content: 'case-insensitive fields', isIn: hasCaseFolding },
  {
    feature: 'writeDirectives',
    content: 'models whose directives restrict writes',
    isIn: hasWriteDirectives,
  },
  {
    feature: 'claimRestrictions',
    content: 'required or refused claims',
    isIn: hasClaimRestrictions,
  },
  {
    feature: 'conditions',
    content: 'a condition that earlier releases refuse',
    isIn: (record) => 'keyspace' in record && usesNewerConditions(record.keyspace.settings.rules),
  },
  { feature: 'apiKeyNames', content: 'API keys with names', isIn: isNamedApiKey },
  { feature: 'regions', content: 'regions, their levels or staleness bounds', isIn: usesRegions },
  { feature: 'models', content: 'typed models', isIn: usesModels },
  { feature: 'transactions', content: 'unique indexes', isIn: usesUniqueIndexes },
  { feature: 'indexes', content: 'indexes or their quota', isIn: usesIndexes },
  {
    feature: 'users',
    content: 'access rules, USER API keys, identity providers or per-user quotas',
    isIn: usesUserFeatures,
  },
  {
    feature: 'strictContext',
    content: 'strictContext',
    isIn: (record) => 'keyspace' in record && record.keyspace.settings.strictContext,
  },
];

/** Returns the tenant, API key, schema and keyspace records that a restore of `selection` uses. */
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
    if ('schema' in record) return owners.has(tenantNameOf(record.schema.tenant));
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
  for (const { feature, content, isIn } of newerContents)
    if (selected.some(isIn)) await fenceOlderGateways(deps, cluster, `restore ${content}`, feature);
  // This level also covers MERGE, LEADER and `resolve`.
  await fenceOlderGateways(deps, cluster, 'restore a backup', 'restores');
}
