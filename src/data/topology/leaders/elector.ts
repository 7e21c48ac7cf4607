import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { TopologyManager } from '../topology-manager.ts';
import { markUnavailable, markReturned } from './election.ts';

/** Election timing. It does not affect safety: a false suspicion costs only one prepare per key. */
export interface ElectionTiming {
  /** Interval between checks. A replica that was silent for this long is probed. */
  readonly everyMs: number;
  /**
   * Checks without a response before a replica counts as unavailable. Counting checks instead of time tolerates pauses
   * of this process.
   */
  readonly maxMissedChecks: number;
  /** A replica regains leadership after no gateway has reported it for this long. */
  readonly returnMs: number;
}

export const defaultElectionTiming: ElectionTiming = {
  everyMs: 100,
  maxMissedChecks: 5,
  returnMs: 5_000,
};

interface ElectorDeps extends Pick<Deps, 'clock' | 'log' | 'metrics'> {
  readonly cluster: Cluster;
  readonly manager: TopologyManager;
  readonly timing: ElectionTiming;
}

/** This gateway's observations of one replica. Times are monotonic. */
interface ReplicaWatch {
  pendingProbe?: { readonly sentMs: number; checks: number } | undefined;
  lastUnusableMs: number;
  /** The record version in which the replica was last reported, and when this gateway learned of it. */
  missed?: { readonly version: number; readonly sinceMs: number } | undefined;
}

/** A key that never exists. Reading it tests the data path. */
const probe = { tenant: '$system', storageName: 'topology', key: 'probe' } as const;
const probeTimeoutMs = 2_000;

/**
 * Moves leadership away from replicas that this gateway cannot write to, and restores it when they recover. Every
 * gateway runs one.
 */
export class Elector {
  readonly #deps: ElectorDeps;
  readonly #watches = new WeakMap<GuardedReplica, ReplicaWatch>();

  constructor(deps: ElectorDeps) {
    this.#deps = deps;
  }

  start(): Loop {
    const { clock, log, cluster, timing } = this.#deps;
    return repeat({ clock, log, name: 'election', everyMs: timing.everyMs }, async () => {
      if (!cluster.leaderTable.isInUse) return;
      const checked = cluster.members.map((replica) => ({
        replica,
        problem: this.#findProblem(replica),
      }));
      // If half of the replicas or more seem unusable, this gateway is probably the one that is partitioned.
      if (2 * checked.filter(({ problem }) => problem).length >= checked.length) return;
      for (const { replica, problem } of checked) await this.#updateLeadership(replica, problem);
    });
  }

  /** Returns why the replica cannot lead, or undefined if it can. */
  #findProblem(replica: GuardedReplica): string | undefined {
    const { clock, timing } = this.#deps;
    if (!replica.votes) return replica.reason;
    if (!replica.acceptsWrites) return 'replica is not accepting writes';
    const watch = this.#watchOf(replica);
    if (watch.pendingProbe && replica.hasRespondedSince(watch.pendingProbe.sentMs))
      watch.pendingProbe = undefined;
    if (watch.pendingProbe) watch.pendingProbe.checks += 1;
    else if (!replica.hasRespondedWithin(timing.everyMs)) {
      watch.pendingProbe = { sentMs: clock.monotonicMs(), checks: 0 };
      replica
        .read(probe, { deadlineMs: watch.pendingProbe.sentMs + probeTimeoutMs })
        .catch(() => undefined);
    }
    return (watch.pendingProbe?.checks ?? 0) >= timing.maxMissedChecks
      ? 'replica is not responding'
      : undefined;
  }

  async #updateLeadership(replica: GuardedReplica, problem: string | undefined): Promise<void> {
    const { clock, manager, timing, log, metrics } = this.#deps;
    const { id } = replica;
    const nowMs = clock.monotonicMs();
    const watch = this.#watchOf(replica);
    const version = manager.leaders.away.includes(id) ? manager.leaders.missed[id] : undefined;
    if (version !== watch.missed?.version)
      watch.missed = version === undefined ? undefined : { version, sinceMs: nowMs };
    if (problem !== undefined) {
      watch.lastUnusableMs = nowMs;
      if (watch.missed && nowMs - watch.missed.sinceMs < timing.returnMs / 2) return;
      await manager.changeLeaders((record) => markUnavailable(record, id));
      if (watch.missed) return;
      metrics.elections.inc({ replica: id, result: 'away' });
      log.warn({ replica: id, reason: problem }, 'moved leadership away from replica');
    } else if (
      watch.missed &&
      nowMs - Math.max(watch.missed.sinceMs, watch.lastUnusableMs) >= timing.returnMs
    ) {
      const last = watch.missed.version;
      await manager.changeLeaders((record) => markReturned(record, id, last));
      if (manager.leaders.away.includes(id)) return;
      metrics.elections.inc({ replica: id, result: 'back' });
      log.info({ replica: id }, 'replica is eligible for leadership again');
    }
  }

  #watchOf(replica: GuardedReplica): ReplicaWatch {
    const watch = this.#watches.get(replica) ?? { lastUnusableMs: -Infinity };
    this.#watches.set(replica, watch);
    return watch;
  }
}
