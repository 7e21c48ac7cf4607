import type { ClaimQuorum } from '../../coordinator/consensus/ballots.ts';
import { extraResponses } from '../../placement/joint-placement.ts';
import { spareSurvivors } from '../../placement/lost-members.ts';
import { allMembers, type Topology } from '../../placement/membership.ts';
import { majority } from '../../placement/quorum.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';

/** During a move, `needed` covers a majority of both the old and the new members. */
export function claimQuorumOf(
  topology: Topology,
  replicas: readonly GuardedReplica[],
): ClaimQuorum {
  const { epoch, members, move } = topology;
  const lost = move?.lost ?? [];
  const sides = [members, move?.members ?? members].map((side) => ({
    size: side.length,
    lost: side.filter(({ id }) => lost.includes(id)).length,
  }));
  const all = allMembers(topology).length;
  const spare = spareSurvivors(sides);
  if (spare !== undefined) {
    const survivors = replicas.filter(({ id }) => !lost.includes(id));
    return { epoch, replicas: survivors, needed: all - lost.length - spare };
  }
  const smallestSize = Math.min(...sides.map(({ size }) => size));
  return { epoch, replicas, needed: majority(smallestSize) + extraResponses(all, smallestSize) };
}
