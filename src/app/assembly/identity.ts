import type { AssembledRepair } from './repair.ts';
import type { Cluster } from '../../data/metadata/cluster/cluster.ts';
import type { PassOptions } from '../../replication/repair/anti-entropy/anti-entropy.ts';
import { dropOldHints } from '../../replication/repair/identity/old-hints.ts';
import { Readmission } from '../../replication/repair/identity/readmission.ts';
import { isComplete, rebuildKeyspaces } from '../../replication/repair/identity/rebuild.ts';
import { Incarnations } from '../../replication/repair/identity/incarnations.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { ReplicaIdentity } from '../../replication/replica/identity.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Random } from '../../base/runtime/random.ts';

/** Options for readmitting replicas that may have lost data. */
export interface IdentityOptions {
  /** False for CLI commands, which may not know every keyspace and exit before a repair finishes. */
  readonly admits?: boolean;
  readonly settleMs?: number;
  /** Timeout of each call in the repair that precedes readmission. */
  readonly callMs?: number;
}

export interface IdentityDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly cluster: Cluster;
  readonly repair: AssembledRepair;
  readonly owner: string;
  /** Minimum tombstone retention. */
  readonly graceMs: number;
  readonly identity: IdentityOptions & { readonly settleMs: number };
}

const heartbeatIntervalMs = 1_000;

export interface AssembledIdentity {
  readonly admission: Readmission;
  /** Starts verifying the identity of a replica that was added later. */
  readonly watch: (replica: GuardedReplica) => void;
  readonly loops: readonly Loop[];
}

/** Starts verifying replica identities, and repairing and readmitting replicas that may have lost data. */
export function assembleIdentity(deps: IdentityDeps): AssembledIdentity {
  const { clock, random, log, cluster, repair, owner, identity } = deps;
  const incarnations = new Incarnations({
    ...{ clock, random, log },
    epoch: () => cluster.topology.epoch,
    get replicas() {
      return cluster.replicas;
    },
  });
  const rebuildFromReachable = async (
    replica: GuardedReplica,
  ): Promise<ReadonlyMap<string, string>> => {
    const missing = new Map<string, string>();
    // If every replica has lost its data, the first one admitted becomes the baseline for the others.
    const hasAdmittedReplica = cluster.replicas.some(
      ({ identityStore }) => identityStore.latest?.status === 'admitted',
    );
    if (!hasAdmittedReplica) return missing;
    const options = passOptions(replica.id, identity);
    const fromOne = { need: 1, writeBack: false };
    await repair.installCatalogs(replica, fromOne);
    // Do not purge old versions here: the replicas that could prove a deletion have lost their data too.
    for (const keyspace of await repair.keyspaces(fromOne)) {
      const { errors } = await repair.antiEntropy.pass(keyspace, options);
      for (const [id, reason] of errors) missing.set(id, reason);
    }
    return missing;
  };
  const admission = new Readmission({
    ...{ clock, log, owner, rebuildFromReachable },
    installCatalogs: (replica) => repair.installCatalogs(replica),
    rebuild: (replica, current) => rebuild(deps, replica, current),
    get replicas() {
      return cluster.replicas;
    },
    isMember: (replica) => cluster.members.includes(replica),
    settings: identity,
    onAdmitted: (replica, current) => incarnations.admit(replica, current),
  });
  const watch = (replica: GuardedReplica): void => incarnations.watch(replica);
  const loopOptions = { clock, log, everyMs: heartbeatIntervalMs };
  const heartbeatLoop = repeat({ ...loopOptions, name: 'beat' }, () => incarnations.heartbeat());
  if (identity.admits === false) return { admission, watch, loops: [heartbeatLoop] };
  const admissionLoop = repeat({ ...loopOptions, name: 'admission' }, () => admission.pass());
  return { admission, watch, loops: [heartbeatLoop, admissionLoop] };
}

/** Repairs a replica from all the others. Returns true if all of its data was compared. */
async function rebuild(
  { clock, log, repair, owner, graceMs, identity }: IdentityDeps,
  replica: GuardedReplica,
  { statusAgeMs, cause }: ReplicaIdentity,
): Promise<boolean> {
  const { id } = replica;
  const detectedAtMs = clock.nowMs() - statusAgeMs;
  const staleCopy = { replica: id, beforeMs: detectedAtMs - graceMs };
  if (cause === 'copy' && !(await dropOldHints(replica, { clock, owner, ...staleCopy })))
    return false;
  // The copy can also hold keys that have moved to other replicas since.
  const ofCopy = cause === 'copy' && { staleCopy, bystanders: [replica] };
  const options = { ...passOptions(id, identity), ...ofCopy };
  const summary = await rebuildKeyspaces(repair.antiEntropy, await repair.keyspaces(), options);
  const { errors, removed } = summary;
  if (removed > 0)
    log.warn(
      { replica: id, keys: removed, before: new Date(staleCopy.beforeMs).toISOString() },
      'restored replica held old versions that no other replica has; removed them as deleted',
    );
  if (!isComplete(summary))
    log.warn(
      { replica: id, errors: Object.fromEntries(errors) },
      'failed to compare some data of the replica; will retry',
    );
  return isComplete(summary);
}

function passOptions(replica: string, { callMs }: IdentityOptions): PassOptions {
  return { replica, forRepair: true, callTimeoutMs: callMs };
}
