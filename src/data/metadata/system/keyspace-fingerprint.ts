import { StoreError } from '../../../base/errors.ts';
import { extraResponses } from '../../../replication/placement/joint-placement.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import { fullRing } from '../../../replication/replica/buckets.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';

const timeoutMs = 1_500;

/**
 * Combines one digest of the whole keyspace from each reachable replica. An acknowledged write is on a majority, so it
 * changes the digest of at least one of them.
 *
 * Calls `onQuorum` once a majority of every partition's replicas has responded. Throws QUORUM_UNAVAILABLE otherwise.
 */
export async function fingerprintKeyspace(
  { clock, cluster }: { readonly clock: Clock; readonly cluster: Cluster },
  keyspace: Keyspace,
  onQuorum: () => void,
): Promise<string> {
  const { tenant, storageName, targets, groups, replicationFactor } = cluster.placeScan(keyspace);
  const epoch = cluster.history.membersEpoch;
  const request = { tenant, storageName, tokens: fullRing, bucketing: { arcs: 1 } };
  const options = deadlineIn(clock, timeoutMs);
  const digests = new Map<string, string>();
  const hasQuorum = (): boolean =>
    groups.every(
      (group) =>
        group.filter((id) => digests.has(id)).length >=
        majority(replicationFactor) + extraResponses(group.length, replicationFactor),
    );
  await Promise.allSettled(
    targets.map(async ({ replica }) => {
      const [bucket] = (await replica.bucketDigests(request, options)).values();
      digests.set(replica.id, `${replica.id} ${bucket?.digest ?? 0n} ${bucket?.count ?? 0}`);
      if (hasQuorum()) onQuorum();
    }),
  );
  if (hasQuorum()) return [epoch, ...[...digests.values()].toSorted()].join();
  throw new StoreError('QUORUM_UNAVAILABLE', 'Too few replicas of the system records responded.');
}
