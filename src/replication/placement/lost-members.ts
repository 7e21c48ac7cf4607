import type { Topology } from './membership.ts';
import type { Placement, PreferenceEntry } from './placement.ts';
import { createPlacement, type PlacementRules } from './preference-list.ts';
import { majority } from './quorum.ts';

/** One side of a move: the number of replicas, and how many of them are permanently lost. */
export interface MoveSide {
  readonly size: number;
  readonly lost: number;
}

/**
 * Returns how many of the surviving replicas a majority of both sides can do without. Returns undefined if the
 * ordinary joint quorum (see `extraResponses`) is within their reach, or if no majority is.
 *
 * The ordinary quorum assumes that any replica may be the missing one. When nine members become six, it needs seven,
 * although five of the six survivors are a majority of both sets.
 */
export function spareSurvivors(sides: readonly MoveSide[]): number | undefined {
  const spareOf = ({ size }: MoveSide): number => size - majority(size);
  const lost = sides.reduce((sum, side) => sum + side.lost, 0);
  if (lost <= Math.min(...sides.map(spareOf))) return undefined;
  const spare = Math.min(...sides.map((side) => spareOf(side) - side.lost));
  return spare < 0 ? undefined : spare;
}

const survivingPlacements = new WeakMap<Placement, Placement>();

/** Like `createPlacement`, but leaves out the lost members in JOINT if no quorum could form otherwise. */
export function createSurvivingPlacement(topology: Topology, rules: PlacementRules): Placement {
  const joint = createPlacement(topology, rules);
  const { move } = topology;
  if (move?.stage !== 'JOINT' || !move.lost) return joint;
  const cached = survivingPlacements.get(joint);
  if (cached) return cached;
  const old = createPlacement({ ...topology, move: undefined }, rules);
  const next = createPlacement({ ...topology, move: { ...move, stage: 'NEW' } }, rules);
  const isLost = ({ replica }: PreferenceEntry): boolean => move.lost?.includes(replica) ?? false;
  const lists = Array.from({ length: joint.partitions }, (_, index) => joint.preferenceList(index));
  const lost = lists.reduce(
    (max, list) => Math.max(max, list.slice(0, old.replicationFactor).filter(isLost).length),
    0,
  );
  const spare = spareSurvivors([
    { size: old.replicationFactor, lost },
    { size: next.replicationFactor, lost: 0 },
  ]);
  const survivors = lists.map((list) => list.filter((entry) => !isLost(entry)));
  const placement =
    spare === undefined
      ? joint
      : {
          ...joint,
          // A majority of this factor leaves out exactly `spare` replicas.
          replicationFactor: 2 * spare + 1,
          preferenceList: (index: number) => survivors[index] ?? joint.preferenceList(index),
        };
  survivingPlacements.set(joint, placement);
  return placement;
}
