import { StoreError } from '../../../base/errors.ts';
import { skipReasons, type SkipReason } from '../../../replication/indexing/encoding.ts';
import { selectSkipped } from '../../../replication/indexing/selection.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { IndexState } from '../../../replication/replica/index-store.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { isMoving } from '../../metadata/cluster/placements.ts';
import type { JobStatus } from '../jobs/job.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { SkippedCount } from './index-api.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';

export interface IndexRequest {
  readonly keyspace: Keyspace;
  readonly index: Index;
  readonly deadlineMs: number;
}

interface BuildStatusDeps {
  readonly cluster: Cluster;
  readonly claimBuilder: {
    reportProgress(keyspace: Keyspace, index: Index): Promise<{ scanned: number; total: number }>;
  };
}

type BuildStatus = Pick<JobStatus, 'processed' | 'obstacle'> & { readonly progress: number };

/** The number of keys is an estimate, so only a finished backfill reports more than this. */
const maxUnfinishedProgress = 0.99;
/** Each replica stops counting the keys of one reason here. */
const maxSkippedCount = 100_000;

/** Calls the replicas concurrently, and returns the results of those that responded. */
export async function callReachable<T>(
  replicas: readonly GuardedReplica[],
  call: (replica: GuardedReplica) => Promise<T>,
): Promise<readonly T[]> {
  const results = await Promise.all(
    replicas.map((replica) =>
      call(replica).then(
        (result) => [result],
        (error: unknown) => {
          if (error instanceof ReplicaError) return [];
          throw error;
        },
      ),
    ),
  );
  return results.flatMap((result) => result);
}

export function readState(
  replica: GuardedReplica,
  { keyspace: { tenant, storageName }, deadlineMs }: IndexRequest,
): Promise<IndexState> {
  return replica.readIndexes({ tenant, storageName }, { deadlineMs });
}

/**
 * Returns the mean progress of the members that respond, and the keys that the slowest has done. The second half of a
 * unique index's build claims the keys, and counts them again.
 */
export async function readBuildStatus(
  { cluster, claimBuilder }: BuildStatusDeps,
  request: IndexRequest,
): Promise<BuildStatus> {
  const { keyspace, index } = request;
  const states = await callReachable(cluster.members, async (replica) => ({
    ...(await readState(replica, request)),
    replica,
  }));
  const sum = states.reduce((total, state) => total + progressOf(state, index), 0);
  const progress = states.length === 0 ? Number(index.isReady) : sum / states.length;
  if (index.isReady) return { progress };
  const counts = states.flatMap(({ ready, backfill }) =>
    ready.includes(index.id) ? [] : [backfill?.scanned ?? 0],
  );
  const processed = counts.length > 0 ? Math.min(...counts) : undefined;
  if (!index.unique) return { progress, processed };
  const claims = await claimBuilder.reportProgress(keyspace, index);
  const silent = cluster.members.find((one) => states.every(({ replica }) => replica !== one));
  return {
    progress: (progress + fractionOf(claims)) / 2,
    processed: processed ?? claims.scanned,
    obstacle: findUniqueObstacle(cluster, keyspace, silent),
  };
}

function findUniqueObstacle(cluster: Cluster, keyspace: Keyspace, silent?: GuardedReplica) {
  if (silent) return `A unique index needs every replica, and "${silent.id}" does not respond.`;
  if (isMoving(cluster.topology, keyspace)) return 'A topology change is in progress.';
  return keyspace.isBeingRestored ? 'The keyspace is being restored.' : undefined;
}

function progressOf({ catalog, ready, backfill }: IndexState, index: Index): number {
  if (ready.includes(index.id)) return 1;
  return backfill && catalog.indexes.some(({ id }) => id === index.id) ? fractionOf(backfill) : 0;
}

function fractionOf({ scanned, total }: { scanned: number; total: number }): number {
  return Math.min(maxUnfinishedProgress, scanned / Math.max(1, total));
}

/**
 * Estimates the number of skipped keys from the replicas' entries. Each key is on N replicas, and those that are not
 * counted are assumed to hold as many as the others. Throws QUORUM_UNAVAILABLE if none responds.
 */
export async function countSkipped(
  { cluster }: { readonly cluster: Cluster },
  request: IndexRequest,
): Promise<readonly SkippedCount[]> {
  const { targets, replicationFactor } = cluster.placeScan(request.keyspace);
  const owners = targets.map(({ replica }) => replica);
  const responses = await callReachable(owners, (replica) => countOn(replica, request));
  if (responses.length === 0) {
    const message = `Cannot count the keys that index "${request.index.name}" leaves out: none of ${owners.length} replicas responded.`;
    throw new StoreError('QUORUM_UNAVAILABLE', message, { required: 1, alive: 0 });
  }
  const complete = responses.filter(({ isComplete }) => isComplete);
  const counted = complete.length > 0 ? complete : responses;
  return skipReasons.flatMap((reason, at) => {
    const entries = counted.reduce((sum, { counts }) => sum + (counts[at] ?? 0), 0);
    const keys = Math.ceil((entries * owners.length) / (counted.length * replicationFactor));
    return keys > 0 ? [{ reason, keys }] : [];
  });
}

/** `counts` is in the order of `skipReasons`, or empty if all are zero. */
async function countOn(
  replica: GuardedReplica,
  request: IndexRequest,
): Promise<{ readonly isComplete: boolean; readonly counts: readonly number[] }> {
  const { keyspace, index, deadlineMs } = request;
  const { tenant, storageName } = keyspace;
  const count = (limit: number, reason?: SkipReason): Promise<number> => {
    const { from, to } = selectSkipped(index, reason);
    return replica.countEntries({ tenant, storageName, from, to, limit }, { deadlineMs });
  };
  const [{ ready }, found] = await Promise.all([readState(replica, request), count(1)]);
  const counts: number[] = [];
  for (const reason of found > 0 ? skipReasons : [])
    counts.push(await count(maxSkippedCount, reason));
  return { isComplete: replica.votes && ready.includes(index.id), counts };
}
