import type { Deps } from '../../../replication/coordinator/deps.ts';
import { StoreError } from '../../../base/errors.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import {
  featureLevels,
  minLevelOf,
  type Feature,
} from '../../../replication/replica/gateway-level.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';

const timeoutMs = 5_000;
/** Well below the cascade follower's lease, which a frozen replica must not use up. */
const probeTimeoutMs = 1_000;

/**
 * Permanently locks out gateways that are too old for `feature`. Call it after validating a request and before storing
 * the feature's data. `action` completes the sentence "Cannot …". Once it has succeeded, it makes no replica call.
 *
 * Marking a majority of the replicas is enough, because a gateway needs a majority to change a system record.
 * `Incarnations` copies the mark to replicas that were down, are wiped or join later.
 *
 * Throws QUORUM_UNAVAILABLE if such a gateway is still connected or no majority responds.
 */
export async function fenceOlderGateways(
  { clock }: Pick<Deps, 'clock'>,
  { members }: Pick<Cluster, 'members'>,
  action: string,
  feature: Feature,
): Promise<void> {
  if (isFenced({ members }, feature)) return;
  const level = featureLevels[feature];
  const required = majority(members.length);
  // Check every replica before marking any, so that a refused request leaves the older gateways working.
  const inUse: string[] = [];
  const reachable = await callMajority(members, { action, required }, async (replica) => {
    const options = deadlineIn(clock, timeoutMs);
    await replica.identityStore.readIdentity(options);
    const levels = await replica.identityStore.connectedLevels?.(options);
    if (levels?.some((connected) => connected < level)) inUse.push(replica.id);
  });
  // A mark on any replica means that an earlier check passed, and the lockout is already spreading.
  const [replica] = inUse.toSorted();
  if (replica !== undefined && !reachable.some((member) => isMarked(member, feature)))
    throw new StoreError(
      'QUORUM_UNAVAILABLE',
      `Cannot ${action}: a gateway of an earlier version is connected to replica "${replica}" and does not support this. Upgrade or stop all older gateways, then try again.`,
      { required, alive: reachable.length - inUse.length },
    );
  await callMajority(reachable, { action, required }, async ({ identityStore }) => {
    await identityStore.excludeLegacyGateways?.(level, deadlineIn(clock, timeoutMs));
  });
}

/** Returns true if a gateway that is too old for `feature` is connected to a member that responds. */
export async function hasOlderGateway(
  { clock }: Pick<Deps, 'clock'>,
  { members }: Pick<Cluster, 'members'>,
  feature: Feature,
): Promise<boolean> {
  if (isFenced({ members }, feature)) return false;
  const options = deadlineIn(clock, probeTimeoutMs);
  const replies = await Promise.allSettled(
    members.map(async ({ identityStore }) => identityStore.connectedLevels?.(options)),
  );
  return replies.some(
    (reply) =>
      reply.status === 'fulfilled' && reply.value?.some((level) => level < featureLevels[feature]),
  );
}

/** Returns true if the gateways that are too old for `feature` are known to be locked out. Makes no replica call. */
export function isFenced({ members }: Pick<Cluster, 'members'>, feature: Feature): boolean {
  return members.filter((member) => isMarked(member, feature)).length >= majority(members.length);
}

function isMarked({ identityStore }: GuardedReplica, feature: Feature): boolean {
  return (
    !identityStore.excludeLegacyGateways || minLevelOf(identityStore) >= featureLevels[feature]
  );
}

/** Calls all replicas concurrently and returns those that succeeded. Throws if they are fewer than `required`. */
async function callMajority(
  replicas: readonly GuardedReplica[],
  { action, required }: { readonly action: string; readonly required: number },
  call: (replica: GuardedReplica) => Promise<void>,
): Promise<readonly GuardedReplica[]> {
  const failures = new Map<string, string>();
  await Promise.all(
    replicas.map((replica) =>
      call(replica).catch((error: unknown) => {
        if (!(error instanceof ReplicaError)) throw error;
        failures.set(replica.id, `replica "${replica.id}" reported "${error.message}"`);
      }),
    ),
  );
  const succeeded = replicas.filter(({ id }) => !failures.has(id));
  if (succeeded.length >= required) return succeeded;
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    `Cannot ${action}: ${succeeded.length} of ${required} required replicas responded; ${[...failures.values()].join(', ')}.`,
    { required, alive: succeeded.length },
  );
}
