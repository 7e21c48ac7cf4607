import { compareKeys } from './key-order.ts';

/** The number of copies of each key that one region holds. */
export interface RegionCopies {
  readonly region: string;
  readonly copies: number;
}

/** How a keyspace is replicated: a replication factor over all members, or copies per region, sorted by region. */
export type CopyCounts = number | readonly RegionCopies[];

export function totalCopies(counts: CopyCounts): number {
  return typeof counts === 'number' ? counts : counts.reduce((sum, { copies }) => sum + copies, 0);
}

/** Counts the members of each region, in the order of the regions' names. */
export function regionSizes(
  members: readonly { readonly region?: string | undefined }[],
): ReadonlyMap<string, number> {
  const sizes = new Map<string, number>();
  for (const region of members.flatMap((member) => member.region ?? []).sort(compareKeys))
    sizes.set(region, (sizes.get(region) ?? 0) + 1);
  return sizes;
}

/** Reports whether there are enough members for the copies, in each region if they name any. */
export function fitsOn(
  members: readonly { readonly region?: string | undefined }[],
  counts: CopyCounts,
): boolean {
  if (typeof counts === 'number') return counts <= members.length;
  const sizes = regionSizes(members);
  return counts.every(({ region, copies }) => copies <= (sizes.get(region) ?? 0));
}

/** The primaries of one partition in one region. */
export interface RegionGroup {
  /** Undefined if the keyspace has no regions. The group then has all primaries, and is local to every gateway. */
  readonly region: string | undefined;
  readonly replicas: readonly string[];
}

/** A partition's groups under one layout. During a move there are two layouts, and a quorum must hold in both. */
export type RegionLayout = readonly RegionGroup[];

/** Returns the groups that are local to `region`, or undefined if some layout has no copy there. */
export function localGroups(
  layouts: readonly RegionLayout[],
  region: string | undefined,
): readonly RegionGroup[] | undefined {
  const groups = layouts.flatMap(
    (layout) => layout.find((group) => group.region === undefined || group.region === region) ?? [],
  );
  return groups.length === layouts.length ? groups : undefined;
}
