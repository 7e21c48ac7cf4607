import { majority } from '../../placement/quorum.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';
import type { BootstrapPromise, ReplicaIdentity } from '../../replica/identity.ts';
import { ReplicaError } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Random } from '../../../base/runtime/random.ts';

export interface BootstrapDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly replicas: readonly GuardedReplica[];
}

const maxAttempts = 8;
/**
 * From this attempt on, a majority is enough. Earlier ones need every replica, which gives a second chance to one that
 * promised another gateway.
 */
const firstMajorityAttempt = 4;
const maxRetryDelayMs = 60;

/**
 * Turns empty databases into a cluster and returns its id.
 *
 * Several gateways may start concurrently, so the id is chosen by single-decree Paxos among the replicas. A replica
 * that accepted the id becomes a full member, whichever gateway admits it: it cannot have missed a write, because none
 * is possible before a majority accepts. A replica that joins later is treated as wiped.
 *
 * Every replica must respond first. An unreachable one may be an existing cluster that the others are about to join, or
 * the only one that was not wiped.
 *
 * Rejects with a `ReplicaError` (REFUSED) if bootstrap does not finish in time.
 */
export async function bootstrapCluster(deps: BootstrapDeps, deadlineMs: number): Promise<string> {
  const { clock, random, replicas } = deps;
  const needed = majority(replicas.length);
  let unreachable: readonly string[] = [];
  for (let attempt = 1; attempt <= maxAttempts; attempt += 1) {
    if (clock.monotonicMs() >= deadlineMs) break;
    const ballot = `${String(Math.floor(clock.nowMs())).padStart(15, '0')} ${random.uuid()}`;
    const promises = await mapFulfilled(replicas, async (replica) => ({
      replica,
      ...(await replica.identityStore.prepareBootstrap(ballot, { deadlineMs })),
    }));
    const promised = promises.filter((promise) => promise.promised);
    unreachable = replicas
      .filter((candidate) => !promises.some(({ replica }) => replica === candidate))
      .map(idOf);
    if (unreachable.length === 0 && promised.length >= needed) {
      const proposal = { ballot, cluster: latestAcceptedCluster(promised) ?? random.uuid() };
      const accepted = (
        await mapFulfilled(promised, async ({ replica }) =>
          (await replica.identityStore.acceptBootstrap(proposal, { deadlineMs })) ? [replica] : [],
        )
      ).flat();
      const isFinal =
        accepted.length === replicas.length ||
        (attempt >= firstMajorityAttempt && !mayBelongElsewhere(promises, proposal.cluster));
      if (accepted.length >= needed && isFinal) {
        await mapFulfilled(accepted, (replica) =>
          admitInitialMember(replica, proposal.cluster, deadlineMs),
        );
        return proposal.cluster;
      }
    }
    await clock.sleep(random.next() * maxRetryDelayMs);
    const existingCluster = await findExistingCluster(replicas, deadlineMs);
    if (existingCluster !== undefined) return existingCluster;
  }
  throw new ReplicaError(
    'REFUSED',
    unreachable.length === 0
      ? 'the cluster is not bootstrapped yet; another gateway is bootstrapping it'
      : `the cluster is not bootstrapped yet; bootstrap needs every replica, because an unreachable one may hold data (unreachable: ${unreachable.join(', ')})`,
    false,
  );
}

/**
 * Returns true if a replica refused to promise and names another cluster. It may be a member that has just become
 * reachable, in which case the others must join its cluster.
 */
function mayBelongElsewhere(promises: readonly BootstrapPromise[], proposed: string): boolean {
  return promises.some(({ promised, cluster = proposed }) => !promised && cluster !== proposed);
}

const idOf = ({ id }: GuardedReplica): string => id;

async function findExistingCluster(
  replicas: readonly GuardedReplica[],
  deadlineMs: number,
): Promise<string | undefined> {
  const identities = await mapFulfilled(replicas, ({ identityStore }) =>
    identityStore.readIdentity({ deadlineMs }),
  );
  return identities.find(({ status }) => status !== 'new')?.cluster;
}

/** Returns the value accepted with the highest ballot, which Paxos requires the proposer to adopt. */
function latestAcceptedCluster(promises: readonly BootstrapPromise[]): string | undefined {
  const [first] = promises
    .filter(({ accepted }) => accepted !== '')
    .toSorted((a, b) => (a.accepted < b.accepted ? 1 : -1));
  return first?.cluster;
}

/** Makes a replica that accepted the cluster id a full member. */
export async function admitInitialMember(
  replica: GuardedReplica,
  cluster: string,
  deadlineMs: number,
): Promise<void> {
  const { identityStore, id: name } = replica;
  const identity: ReplicaIdentity = await identityStore.readIdentity({ deadlineMs });
  if (identity.status !== 'new') return;
  const { incarnation, location } = identity;
  const from = { incarnation, status: 'new' } as const;
  const member = { cluster, name, location, cause: '', heartbeat: 0, promiseFloor: 0 } as const;
  await identityStore.changeStatus({ from, to: 'admitted', ...member }, { deadlineMs });
}

/** Runs `call` on all items concurrently and returns the successful results. */
export async function mapFulfilled<A, B>(
  items: readonly A[],
  call: (item: A) => Promise<B>,
): Promise<readonly B[]> {
  const settled = await Promise.allSettled(items.map(call));
  return settled.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}
