import { isDeepStrictEqual } from 'node:util';
import { StoreError } from '../../../base/errors.ts';
import { createSurvivingPlacement } from '../../../replication/placement/lost-members.ts';
import type { Move, Topology } from '../../../replication/placement/membership.ts';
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
    checkRegionsKnown(topology, keyspace, idOf(keyspace));
    const placement = reusedOrCreated(topology, keyspace, create);
    placements.set(keyspace, placement);
    return placement;
  };
}

/**
 * The latest placement of each keyspace with ranges. Hashed keyspaces share theirs, so each epoch computes only a few.
 */
const latestPlacements = new WeakMap<Keyspace, { part: unknown; placement: Placement }>();

/** Placing hundreds of ranges takes milliseconds, which a split must not cost every other keyspace. */
function reusedOrCreated(
  topology: Topology,
  keyspace: Keyspace,
  create: typeof createPlacement,
): Placement {
  const part = [create, partOfTopology(topology, keyspace)];
  const latest = latestPlacements.get(keyspace);
  if (latest && isDeepStrictEqual(latest.part, part))
    return { ...latest.placement, epoch: topology.epoch };
  const placement = create(topology, { ...keyspace, id: idOf(keyspace) });
  if (placement.splitKeys) latestPlacements.set(keyspace, { part, placement });
  return placement;
}

/** Returns what a topology says about one keyspace. Topologies with equal parts place it alike. */
export function partOfTopology(
  { epoch: _epoch, partitions, move, ...layout }: Topology,
  keyspace: StoredName,
): unknown {
  const id = idOf(keyspace);
  const ownPart = ({ copies, ranges, ...rest }: Omit<Move, 'stage'>) => {
    return { ...rest, copies: copies?.[id], ranges: ranges?.[id] };
  };
  const { stage, ...target } = move ?? { ...layout, stage: undefined };
  const [before, after] = [ownPart(layout), ownPart(target)];
  return isDeepStrictEqual(before, after)
    ? [partitions, before]
    : [partitions, before, after, stage];
}

/** Reports whether a move is in progress that changes the members, or the keyspace's own layout. */
export function isMoving(topology: Topology, keyspace: StoredName): boolean {
  if (!topology.move) return false;
  const unmoved = partOfTopology({ ...topology, move: undefined }, keyspace);
  return !isDeepStrictEqual(partOfTopology(topology, keyspace), unmoved);
}

type StoredName = Pick<Keyspace, 'tenant' | 'storageName'>;

function idOf({ tenant, storageName }: StoredName): string {
  return `${tenant}/${storageName}`;
}

/** Placement throws RangeError for a keyspace with more copies than this gateway's topology has members. */
export function unlessRejected<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof StoreError || error instanceof RangeError) return undefined;
    throw error;
  }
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
