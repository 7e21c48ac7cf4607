import type { Cluster } from '../../data/metadata/cluster/cluster.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import { ReplicaError, type Replica } from '../../replication/replica/replica.ts';
import { createSkewReporter } from '../../base/runtime/clock-report.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import {
  ClusterClock,
  type ClockSkews,
  type TimeSource,
} from '../../base/runtime/cluster-clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';

/** The clock used by every layer above the replicas. */
export interface ClusterTime {
  readonly clock: Clock;
  readonly skews: () => ClockSkews;
  /**
   * Blocks the replica's data path until the clock is synchronized. Every request first reads its keyspace from the
   * replicas, so none can timestamp a write or evaluate expiry before that. Call it after the replica's `verify` hook
   * is set.
   */
  readonly guard: (replica: GuardedReplica) => void;
  readonly start: () => readonly Loop[];
}

interface ClusterTimeOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly replicas: readonly Replica[];
}

/** Clocks drift by less than a millisecond in this time, and a step of the local one is noticed at once. */
const measureIntervalMs = 3_000;

/** Derives cluster time from the replicas' clocks. In-memory replicas have none, so they use the local clock. */
export function assembleClusterTime(
  { clock, log, metrics, replicas }: ClusterTimeOptions,
  cluster: () => Cluster,
): ClusterTime {
  if (!replicas.some(({ identityStore }) => identityStore.readClock !== undefined)) {
    const skews = { gatewayMs: undefined, replicas: new Map<string, number>() };
    return { clock, skews: () => skews, guard: () => undefined, start: () => [] };
  }
  const time = new ClusterClock(clock, () => timeSources(cluster()));
  const report = createSkewReporter(log, metrics);
  const measure = async (): Promise<void> => {
    await time.measure();
    report(time.skews);
  };
  return {
    clock: time.clock,
    skews: () => time.skews,
    guard({ identityStore }) {
      const { verify } = identityStore;
      identityStore.verify = async (observed, deadlineMs) => {
        const identity = (await verify?.(observed, deadlineMs)) ?? observed;
        if (time.isSynchronized) return identity;
        await time.synchronize().catch((error: unknown) => {
          throw new ReplicaError('DOWN', (error as Error).message, false);
        });
        report(time.skews);
        return identity;
      };
    },
    start: () => [repeat({ clock, log, name: 'clocks', everyMs: measureIntervalMs }, measure)],
  };
}

function timeSources({ replicas, members }: Cluster): readonly TimeSource[] {
  return replicas.map((replica) => ({
    id: replica.id,
    votes: members.includes(replica),
    async read(deadlineMs) {
      const timeMs = await replica.identityStore.readClock?.({ deadlineMs });
      if (timeMs === undefined) throw new Error(`replica ${replica.id} has no clock`);
      return timeMs;
    },
  }));
}
