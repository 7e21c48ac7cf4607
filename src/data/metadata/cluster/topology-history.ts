import { isDeepStrictEqual } from 'node:util';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { movedKeys } from '../../../replication/placement/moved-keys.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { partOfTopology, placementsOf, unlessRejected } from './placements.ts';

const maxTopologies = 32;
/** Data needs more epochs than this to leave a replica and come back, so a gateway that skips fewer misses no move. */
const maxEpochStep = 3;

/** Tells what has stayed in place through the latest topologies that this gateway adopted. */
export class TopologyHistory {
  /** The epoch since which the members have been the same, and none has been joining or leaving. */
  membersEpoch: number;
  /** Oldest first, with no step between them that could hide a move. */
  #topologies: readonly Topology[];

  constructor(first: Topology) {
    this.#topologies = [first];
    this.membersEpoch = first.epoch;
  }

  add(topology: Topology): void {
    const last = this.#topologies.at(-1);
    const follows = last && last.epoch > 0 && topology.epoch - last.epoch <= maxEpochStep;
    if (!follows || !keepsMembers(last, topology)) this.membersEpoch = topology.epoch;
    this.#topologies = follows ? [...this.#topologies, topology].slice(-maxTopologies) : [topology];
  }

  /** Returns ranges that include every key of the keyspace that has been placed differently at any time since. */
  movedSince(topology: Topology, keyspace: Keyspace): readonly KeyBounds[] {
    const start = this.#topologies.indexOf(topology);
    if (start < 0) return [{}];
    const topologies = this.#topologies.slice(start);
    const parts = topologies.map((one) => partOfTopology(one, keyspace));
    if (parts.every((part) => isDeepStrictEqual(part, parts[0]))) return [];
    const placements = topologies.map((one) =>
      unlessRejected(() => placementsOf(one).serving(keyspace)),
    );
    return placements.slice(1).flatMap((after, index) => {
      const before = placements[index];
      return before && after ? movedKeys(before, after) : [{}];
    });
  }
}

function keepsMembers(before: Topology, after: Topology): boolean {
  const sides = [before, before.move ?? before, after, after.move ?? after];
  return new Set(sides.map(({ members }) => JSON.stringify(members))).size === 1;
}
