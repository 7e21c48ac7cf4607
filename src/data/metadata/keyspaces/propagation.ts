import type { Deps } from '../../../replication/coordinator/deps.ts';
import { StoreError } from '../../../base/errors.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { keyspaceCacheMs, type Directory } from './directory.ts';
import type { Keyspace } from './keyspace.ts';

export interface PropagationDeps {
  readonly coordinator: Pick<Deps, 'clock'>;
  readonly cluster: Cluster;
  readonly directory: Directory;
}

const pollMs = 500;
const pingTimeoutMs = 2_000;

/** Returns the ID of a member that does not respond, or undefined if all do. */
export async function findUnreachable({
  coordinator,
  cluster,
}: PropagationDeps): Promise<string | undefined> {
  const failures = await Promise.all(
    cluster.members.map((member) =>
      member.ping(deadlineIn(coordinator.clock, pingTimeoutMs)).then(
        () => [],
        (error: unknown) => {
          if (error instanceof ReplicaError) return [member.id];
          throw error;
        },
      ),
    ),
  );
  return [...cluster.unconfigured, ...failures.flat()][0];
}

/**
 * Waits until the gateways have replaced their cached records of these keyspaces. A gateway in a region that is cut off
 * keeps its records, so every member must respond throughout. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT if one does not.
 */
export async function waitUntilLoaded(
  deps: PropagationDeps,
  keyspaces: readonly Pick<Keyspace, 'tenant' | 'name'>[],
  onPoll?: () => Promise<void>,
): Promise<void> {
  const { clock } = deps.coordinator;
  const checkReachable = async (): Promise<void> => {
    const replica = await findUnreachable(deps);
    if (replica !== undefined)
      throw new StoreError('QUORUM_UNAVAILABLE', `Replica "${replica}" does not respond.`);
    await onPoll?.();
  };
  await checkReachable();
  // A gateway without a cached record may load it from a single replica.
  await Promise.all(keyspaces.map(({ tenant, name }) => deps.directory.replicate(tenant, name)));
  for (const untilMs = clock.monotonicMs() + keyspaceCacheMs; clock.monotonicMs() < untilMs;) {
    await clock.sleep(pollMs);
    await checkReachable();
  }
}
