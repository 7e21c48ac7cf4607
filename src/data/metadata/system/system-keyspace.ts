import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { keyspaceDefaults, type Keyspace } from '../keyspaces/keyspace.ts';
import { majority } from '../../../replication/placement/quorum.ts';

const systemTimeoutMs = 5_000;

/** Creates a keyspace of the reserved tenant `$system`, and registers it for repair and moves. */
export function registerSystemKeyspace(
  cluster: Cluster,
  name: string,
  conflicts: Keyspace['conflicts'] = 'SIBLINGS',
): Keyspace {
  const keyspace: Keyspace = {
    ...keyspaceDefaults,
    tenant: '$system',
    name,
    storageName: name,
    conflicts,
    // Fixed, so that gateways with different configurations use the same replicas.
    replicationFactor: 3,
    allowsFewerReplicas: true,
  };
  cluster.addSystemKeyspace(keyspace);
  return keyspace;
}

/** Returns the majority plan for reading and writing system records. */
export function systemPlan(
  clock: Clock,
  { replicationFactor }: { readonly replicationFactor: number },
): Plan {
  const startMs = clock.monotonicMs();
  const need = majority(replicationFactor);
  return {
    need,
    writeBack: true,
    queriesAll: true,
    startMs,
    deadlineMs: startMs + systemTimeoutMs,
  };
}
