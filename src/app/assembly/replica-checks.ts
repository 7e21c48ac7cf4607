import { evaluateLatencies } from '../../replication/replica/guard/traffic.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Cluster } from '../../data/metadata/cluster/cluster.ts';

interface CheckDeps {
  readonly clock: Clock;
  readonly log: Log;
}

const probeIntervalMs = 100;
/** Probes to an unreachable replica each open a connection. This timeout keeps them from filling a lane. */
const probeTimeoutMs = 3_000;
const latencyCheckIntervalMs = 100;

/** Probes replicas that are down, so that no user request is spent on checking them. */
export function startProbing(cluster: Cluster, { clock, log }: CheckDeps): Loop {
  return repeat({ clock, log, name: 'probe', everyMs: probeIntervalMs }, async () => {
    // Do not await: an unresponsive replica must not delay the other probes.
    for (const replica of cluster.replicas) void replica.probe(probeTimeoutMs);
  });
}

/** Periodically marks replicas that are slower than the rest, so that they are queried last. */
export function startLatencyChecks(cluster: Cluster, { clock, log }: CheckDeps): Loop {
  return repeat({ clock, log, name: 'pace', everyMs: latencyCheckIntervalMs }, async () =>
    evaluateLatencies(cluster.replicas, clock.monotonicMs(), cluster.region),
  );
}
