import type { Topology } from '../../../replication/placement/membership.ts';
import { totalCopies, type RegionCopies } from '../../../replication/placement/regions.ts';
import {
  isRegionalLevel,
  usableRegions,
  usesRegionFeatures,
  withCopies,
} from '../../../data/metadata/keyspaces/keyspace-regions.ts';
import type { KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { BackupRecord } from './records.ts';

/** Returns true if a release without regions would drop or misread part of the record. */
export function usesRegions(record: BackupRecord): boolean {
  if ('keyspace' in record) return usesRegionFeatures(record.keyspace.settings);
  return (
    'tenant' in record && (record.tenant.record.quota.allowedLevels ?? []).some(isRegionalLevel)
  );
}

/**
 * Adapts a backup's settings to the cluster that it is restored into. A keyspace keeps its regions if the cluster has
 * them all. Otherwise every region of the cluster gets as many copies as the keyspace's largest had, or, without
 * regions, the keyspace keeps its total. No number exceeds the replicas that are there.
 */
export function fitToCluster(settings: KeyspaceSettings, topology: Topology): KeyspaceSettings {
  const sizes = usableRegions(topology);
  const { regions = [], leaderRegion = '' } = settings;
  const known = { ...settings, leaderRegion: sizes.has(leaderRegion) ? leaderRegion : undefined };
  if (regions.length === 0 || sizes.size === 0) {
    const total = totalCopies(regions) || settings.replicationFactor;
    return withCopies(known, Math.min(total, topology.members.length));
  }
  const largest = Math.max(...regions.map(({ copies }) => copies));
  const wanted = regions.every(({ region }) => sizes.has(region))
    ? regions
    : [...sizes.keys()].map((region) => ({ region, copies: largest }));
  const fitted = wanted.map(({ region, copies }) => ({
    region,
    copies: Math.min(copies, sizes.get(region) ?? 0),
  }));
  return withCopies(known, fitted);
}

/** Formats regions as `eu=3 us=2`. */
export function regionsText(regions: readonly RegionCopies[] = []): string {
  return regions.map(({ region, copies }) => `${region}=${copies}`).join(' ') || 'none';
}
