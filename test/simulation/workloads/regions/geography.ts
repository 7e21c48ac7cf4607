import type { RegionCopies } from '../../../../src/replication/placement/regions.ts';
import type { Setting } from '../../scenario.ts';
import type { World } from '../../world/world.ts';

export const crossingMs = 40;
const maxCopies = 3;

/** Returns the options for a cluster with this many replicas in each region. The first region has two gateways. */
export function geographyOf(sizes: Readonly<Record<string, number>>): Partial<Setting> {
  const names = Object.keys(sizes);
  const replicas = Object.entries(sizes).flatMap(([name, size]) => Array<string>(size).fill(name));
  const gateways = [...names, names[0]!];
  return {
    replicas: replicas.length,
    gateways: gateways.length,
    regions: { replicas, gateways, crossingMs },
  };
}

/** Returns up to three copies for each region that has members at the start. */
export function initialCopies({ options }: World): {
  regions: readonly RegionCopies[];
  replicationFactor: number;
} {
  const members = options.regions!.replicas.slice(0, options.initialMembers);
  const regions = [...Map.groupBy(members.toSorted(), (name) => name)].map(
    ([region, { length }]) => ({
      region,
      copies: Math.min(maxCopies, length),
    }),
  );
  return { regions, replicationFactor: regions.reduce((sum, { copies }) => sum + copies, 0) };
}
