import type { RegionCopies } from '../../../replication/placement/regions.ts';

/** Formats copies per region as `--regions` takes them: `eu=3,us=3`. */
export function formatRegions(regions: readonly RegionCopies[]): string {
  return regions.map(({ region, copies }) => `${region}=${copies}`).join(',');
}
