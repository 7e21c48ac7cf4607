import { StoreError } from '../../../base/errors.ts';
import { createSurvivingPlacement } from '../../../replication/placement/lost-members.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { createPlacement, type Placement } from '../../../replication/placement/preference-list.ts';
import { fitsOn } from '../../../replication/placement/regions.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';

export interface Placements {
  /** The replicas that serve client requests. */
  readonly serving: (keyspace: Keyspace) => Placement;
  /** The serving replicas plus those being filled, which only repair and the mover use. */
  readonly holding: (keyspace: Keyspace) => Placement;
}

export function placementsOf(topology: Topology): Placements {
  const holding = memoizePlacement(topology);
  const { move } = topology;
  if (move?.stage === 'FILL')
    return { holding, serving: memoizePlacement({ ...topology, move: undefined }) };
  const serving = move?.lost ? memoizePlacement(topology, createSurvivingPlacement) : holding;
  return { holding, serving };
}

/** `Keyspace` objects are immutable, so a placement can be memoized by object identity. */
function memoizePlacement(
  topology: Topology,
  create = createPlacement,
): (keyspace: Keyspace) => Placement {
  const placements = new WeakMap<Keyspace, Placement>();
  return (keyspace) => {
    const cached = placements.get(keyspace);
    if (cached) return cached;
    const id = `${keyspace.tenant}/${keyspace.storageName}`;
    checkRegionsKnown(topology, keyspace, id);
    const placement = create(topology, { ...keyspace, id });
    placements.set(keyspace, placement);
    return placement;
  };
}

/** A keyspace record can reach a gateway before the topology that added its regions does. */
function checkRegionsKnown(topology: Topology, { name, regions }: Keyspace, id: string): void {
  if (!regions) return;
  const { move } = topology;
  const layouts = move?.stage === 'NEW' ? [move] : [topology, move ?? topology];
  if (layouts.every(({ members, copies }) => fitsOn(members, copies?.[id] ?? regions))) return;
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    `The topology that this gateway knows (epoch ${topology.epoch}) has too few replicas for the regions of keyspace "${name}". Retry in a moment.`,
    { keyspace: name },
  );
}
