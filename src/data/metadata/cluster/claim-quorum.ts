import type { ClaimQuorum } from '../../../replication/coordinator/consensus/ballots.ts';
import { extraResponses } from '../../../replication/placement/joint-placement.ts';
import { spareSurvivors } from '../../../replication/placement/lost-members.ts';
import { allMembers, type Topology } from '../../../replication/placement/membership.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';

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
