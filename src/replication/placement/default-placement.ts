import type { Member, Topology } from './membership.ts';
import { createPlacement, type Placement } from './preference-list.ts';
import { regionSizes, type CopyCounts } from './regions.ts';

const placements = new WeakMap<Topology, Map<number, Placement>>();

/**
 * Returns the placement of a hashed keyspace with default settings, which is what operators' partition counts describe:
 * up to `factor` copies, in every region if there are any.
 */
export function defaultPlacement(topology: Topology, factor: number): Placement {
  const cache = placements.get(topology) ?? new Map<number, Placement>();
  placements.set(topology, cache);
  const withCopies = <T extends { readonly members: readonly Member[] }>(layout: T): T => ({
    ...layout,
    copies: { default: defaultCopies(layout.members, factor) },
  });
  const move = topology.move && withCopies(topology.move);
  const rules = { id: 'default', partitioner: 'CONSISTENT_HASH', replicationFactor: 1 } as const;
  const placement = cache.get(factor) ?? createPlacement({ ...withCopies(topology), move }, rules);
  cache.set(factor, placement);
  return placement;
}

function defaultCopies(members: readonly Member[], factor: number): CopyCounts {
  const sizes = [...regionSizes(members)];
  if (sizes.length === 0) return Math.min(factor, members.length);
  return sizes.map(([region, size]) => ({ region, copies: Math.min(factor, size) }));
}
