import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';

/** Copies of each key in each region, or in a cluster without regions. */
export const baseCopies = 3;
export const regionNames = ['eu', 'us'] as const;
/** One-way latency between regions. */
export const crossingMs = 15;

/** The replicas of a run. At the start and end of a round, each member holds every key. */
export interface Layout {
  /** Empty in a cluster without regions. */
  readonly regions: readonly string[];
  readonly members: number;
  /** The members, followed by the spares for topology changes. */
  readonly replicas: number;
}

export function layoutOf(options: { hasRegions: boolean; hasSpares: boolean }): Layout {
  const regions = options.hasRegions ? regionNames : [];
  const members = baseCopies * Math.max(1, regions.length);
  return { regions, members, replicas: members + (options.hasSpares ? 2 : 0) };
}

/** Returns the region of the replica or gateway with this index. They alternate between regions. */
export function regionAt({ regions }: Layout, index: number): string | undefined {
  return regions.length === 0 ? undefined : regions[index % regions.length];
}

export function withRegions(
  layout: Layout,
  replicas: readonly LocalReplica[],
): readonly LocalReplica[] {
  return replicas.map((replica, index) => ({ ...replica, region: regionAt(layout, index) }));
}
