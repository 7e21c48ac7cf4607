import { invalidSetting } from './invalid-setting.ts';
import type { StoreError } from '../../../base/errors.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import {
  regionSizes,
  totalCopies,
  type CopyCounts,
  type RegionCopies,
} from '../../../replication/placement/regions.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { levels, type Level, type LevelName } from '../levels.ts';
import type { Keyspace, KeyspaceSettings } from './keyspace.ts';

type Settings = Partial<KeyspaceSettings>;

/** Returns the number of replicas that each region has both before and after the move in progress, if any. */
export function usableRegions({ members, move }: Topology): ReadonlyMap<string, number> {
  const after = regionSizes(move?.members ?? members);
  const before = move?.stage === 'NEW' ? after : regionSizes(members);
  const sizes = [...before].map(
    ([region, size]) => [region, Math.min(size, after.get(region) ?? 0)] as const,
  );
  return new Map(sizes.filter(([, size]) => size > 0));
}

/** Returns the regions of a new keyspace that does not say how many copies it wants. Empty without regions. */
export function defaultRegions(topology: Topology, factor: number): readonly RegionCopies[] {
  return [...usableRegions(topology)].map(([region, size]) => ({
    region,
    copies: Math.min(factor, size),
  }));
}

/** Returns the regions that the keyspace will have once the move in progress, if any, has finished. */
export function regionsAfterMove(keyspace: Keyspace, topology: Topology): readonly RegionCopies[] {
  const id = `${keyspace.tenant}/${keyspace.storageName}`;
  const copies = (topology.move ?? topology).copies?.[id] ?? keyspace.regions ?? [];
  return typeof copies === 'number' ? [] : copies;
}

export function sortedRegions(regions: readonly RegionCopies[]): readonly RegionCopies[] {
  return regions
    .map(({ region, copies }) => ({ region, copies }))
    .sort((a, b) => compareKeys(a.region, b.region));
}

/** Sorts the regions. Empty settings are not stored, so that the record stays as older gateways write it. */
export function normalizeRegions({
  regions,
  leaderRegion,
  ...settings
}: KeyspaceSettings): KeyspaceSettings {
  return {
    ...settings,
    ...(regions?.length ? { regions: sortedRegions(regions) } : {}),
    ...(leaderRegion ? { leaderRegion } : {}),
  };
}

/** Returns the settings with these copies. A `leaderRegion` that no longer holds any is dropped. */
export function withCopies(settings: KeyspaceSettings, copies: CopyCounts): KeyspaceSettings {
  const regions = typeof copies === 'number' ? undefined : copies;
  const canLead = regions?.some(({ region }) => region === settings.leaderRegion) ?? true;
  const leaderRegion = canLead ? settings.leaderRegion : undefined;
  const replicationFactor = totalCopies(copies);
  return normalizeRegions({ ...settings, replicationFactor, regions, leaderRegion });
}

/** Throws BAD_USER_INPUT unless the cluster can hold these copies and they add up to `replicationFactor`. */
export function checkRegions(
  name: string,
  {
    regions = [],
    replicationFactor,
  }: Pick<Settings, 'regions'> & { readonly replicationFactor?: number | undefined },
  topology: Topology,
): void {
  if (regions.length === 0) return;
  const sizes = usableRegions(topology);
  const listed = new Set<string>();
  for (const { region, copies } of regions) {
    const size = sizes.get(region);
    if (size === undefined) throw invalidSetting(name, 'regions', unknownRegion(region, sizes));
    if (listed.has(region))
      throw invalidSetting(name, 'regions', `region "${region}" is listed twice.`);
    listed.add(region);
    const problem = copiesProblem({ region, copies }, size);
    if (problem) throw invalidSetting(name, 'regions', problem, { value: copies, limit: size });
  }
  const total = totalCopies(regions);
  if (replicationFactor === undefined || replicationFactor === total) return;
  const problem = `replicationFactor is ${replicationFactor}, but the copies in regions add up to ${total}. Omit replicationFactor.`;
  throw invalidSetting(name, 'replicationFactor', problem, {
    value: replicationFactor,
    limit: total,
  });
}

function copiesProblem({ region, copies }: RegionCopies, size: number): string | undefined {
  if (!Number.isInteger(copies) || copies < 1)
    return `region "${region}" must have at least 1 copy; got ${copies}. To store nothing there, omit the region.`;
  if (copies <= size) return undefined;
  return `region "${region}" has ${plural(size, 'replica')}, too few for ${copies} copies. Lower its copies, or add replicas to the region first.`;
}

/** Throws BAD_USER_INPUT if no replica of the keyspace could lead from its `leaderRegion`. */
export function checkLeaderRegion(
  name: string,
  { leaderRegion, replication, regions = [] }: Settings,
  topology: Topology,
): void {
  if (!leaderRegion) return;
  const refuse = (problem: string): StoreError => invalidSetting(name, 'leaderRegion', problem);
  if (replication !== 'LEADER') throw refuse('leaderRegion requires replication: LEADER.');
  const sizes = usableRegions(topology);
  if (!sizes.has(leaderRegion)) throw refuse(unknownRegion(leaderRegion, sizes));
  if (regions.length === 0 || regions.some(({ region }) => region === leaderRegion)) return;
  const names = quoted(regions.map(({ region }) => region));
  throw refuse(
    `leaderRegion "${leaderRegion}" holds no copies. The keyspace's regions are ${names}.`,
  );
}

/** Reports whether a gateway that predates regions would misread or drop one of these settings. */
export function usesRegionFeatures(settings: Settings): boolean {
  const { defaultReadLevel, defaultWriteLevel, minimumReadLevel, minimumWriteLevel } = settings;
  return (
    Boolean(settings.regions?.length) ||
    Boolean(settings.leaderRegion) ||
    Boolean(settings.defaultMaxStalenessMs) ||
    [defaultReadLevel, defaultWriteLevel, minimumReadLevel, minimumWriteLevel].some(isRegionalLevel)
  );
}

export function isRegionalLevel(name: LevelName | undefined): boolean {
  const level: Level | undefined = name && levels[name];
  return level?.scope !== undefined;
}

function unknownRegion(region: string, sizes: ReadonlyMap<string, number>): string {
  const known =
    sizes.size === 0
      ? 'This cluster has no regions. Set "region" on every replica in the configuration first.'
      : `The cluster's regions are ${quoted([...sizes.keys()])}.`;
  return `unknown region ${JSON.stringify(region.slice(0, 64))}. ${known}`;
}

function quoted(names: readonly string[]): string {
  return names.map((name) => `"${name}"`).join(', ');
}
