import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Gossip } from '../../replication/gossip/gossip.ts';
import {
  readmissionLease,
  readmissionLeaseMs,
} from '../../replication/repair/identity/readmission.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Mover } from './mover.ts';

export interface AbandonedLeasesDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly cluster: Cluster;
  readonly gossip: Gossip;
  readonly mover: Pick<Mover, 'isActive' | 'lease'>;
  readonly owner: string;
}

const checkEveryMs = 500;

/**
 * Revokes the leases of dead gateways, so that a topology change or a readmission continues without waiting for its
 * lease to expire.
 */
export function releaseAbandonedLeases(deps: AbandonedLeasesDeps): Loop {
  const { clock, log, cluster, gossip, mover } = deps;
  return repeat({ clock, log, name: 'abandoned-leases', everyMs: checkEveryMs }, async () => {
    const repairing = cluster.replicas.filter(({ state }) => state === 'REPAIRING');
    const leases = [
      ...(cluster.topology.move && !mover.isActive ? [mover.lease] : []),
      ...repairing.map((replica) => readmissionLease(replica, deps)),
    ];
    if (leases.length === 0) return;
    // The readmission lease is the longer of the two.
    const dead = await gossip.deadGateways(readmissionLeaseMs);
    await Promise.all(dead.flatMap((owner) => leases.map((lease) => lease.revoke(owner))));
  });
}
