import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { RegionCopies } from '../../../replication/placement/regions.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels, type Level } from '../../metadata/levels.ts';

interface Request {
  readonly side: 'read' | 'write';
  readonly plan: Plan;
}

/**
 * Reports whether the request shares a replica with every request of the other side at the keyspace's default level, in
 * whichever region that one runs. A write that counted hints overlaps with no read.
 */
export function isOverlapping(keyspace: Keyspace, request: Request, receipt: Receipt): boolean {
  const { replicationFactor: n, regions } = keyspace;
  const { side, plan } = request;
  const other: Level =
    levels[side === 'read' ? keyspace.defaultWriteLevel : keyspace.defaultReadLevel];
  const otherNeed = side === 'read' ? other.writeNeed(n) : other.readNeed(n);
  if (side === 'write' && countedHints(keyspace, plan, receipt)) return false;
  if (!regions) return plan.need + otherNeed > n;
  // A majority in every region includes one in the region of a local quorum.
  if (plan.scope && other.scope && (plan.scope === 'each' || other.scope === 'each')) return true;
  const need = plan.scope === 'each' ? sumOfMajorities(regions) : plan.need;
  if (other.scope === 'each') return need + sumOfMajorities(regions) > n;
  if (other.scope === 'local') return need + Math.min(...regions.map(majorityIn)) > n;
  return need + otherNeed > n;
}

function countedHints({ regions = [] }: Keyspace, plan: Plan, receipt: Receipt): boolean {
  if (receipt.answered < plan.need) return true;
  if (plan.scope !== 'each' || receipt.hinted === 0) return false;
  const acknowledged = receipt.replicas.filter(
    ({ status, role }) => status === 'OK' && role === 'PRIMARY',
  );
  return regions.some(
    (copies) =>
      acknowledged.filter(({ region }) => region === copies.region).length < majorityIn(copies),
  );
}

/** Returns undefined if the keyspace has no copies in the region. */
export function localQuorumSize(
  { regions }: Keyspace,
  home: string | undefined,
): number | undefined {
  const copies = regions?.find(({ region }) => region === home);
  return copies && majorityIn(copies);
}

/** Returns the smallest number of replicas that includes a majority in each region, whichever replicas they are. */
export function copiesForEachRegion({ regions, replicationFactor }: Keyspace): number {
  if (!regions) return majority(replicationFactor);
  return replicationFactor - Math.min(...regions.map((each) => each.copies - majorityIn(each)));
}

function sumOfMajorities(regions: readonly RegionCopies[]): number {
  return regions.reduce((sum, copies) => sum + majorityIn(copies), 0);
}

function majorityIn({ copies }: RegionCopies): number {
  return majority(copies);
}
