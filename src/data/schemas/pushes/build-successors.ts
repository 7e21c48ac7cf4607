import { StoreError } from '../../../base/errors.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { IndexBuilder } from '../../service/indexes/index-builder.ts';
import { callReachable, readState } from '../../service/indexes/index-status.ts';
import { targetFor, type KeyspaceTarget } from './model-state.ts';
import { keyspaceReplaced } from './push-errors.ts';
import type { PushLease } from './push-lease.ts';
import { successionsOf } from './successor-indexes.ts';

export interface BuildDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly indexBuilder: Pick<IndexBuilder, 'build' | 'wake'>;
}

/** After this, the push's request ends, and a `PushFinisher` continues once the successors are built. */
const maxWaitMs = 60_000;
const pollMs = 200;
const callTimeoutMs = 2_000;

/** Returns the target with its keyspace as it is once its successors can serve queries. Throws if they cannot in time. */
export async function waitForSuccessors(
  deps: BuildDeps,
  lease: PushLease,
  { target, startMs }: { readonly target: KeyspaceTarget; readonly startMs: number },
): Promise<KeyspaceTarget> {
  const { directory, coordinator } = deps;
  const { name, model } = target;
  if (!model || successionsOf(target).length === 0) return target;
  for (;;) {
    await lease.renew();
    const existing = await directory.reload(lease.tenant, name);
    if (existing?.storageName !== target.existing?.storageName) throw keyspaceReplaced(name);
    const latest = targetFor(model, existing, directory);
    const failed = successionsOf(latest).find(({ successor }) => !successor);
    if (failed) {
      const message = `Index ${name}.${failed.wanted.name} cannot be built, because a record that violates it was written during the push.`;
      throw new StoreError('CONFLICT', message, { keyspace: name });
    }
    const index = await findUnbuiltSuccessor(deps, latest);
    if (index === undefined) return latest;
    if (coordinator.clock.monotonicMs() - startMs >= maxWaitMs) {
      const message = `The previous schema stays in use until index ${name}.${index} is built again. "quorate jobs" shows the progress.`;
      throw new StoreError('INDEX_BUILDING', message, { keyspace: name });
    }
    await coordinator.clock.sleep(pollMs);
  }
}

/**
 * Returns the name of an index whose successor some responding replica has yet to build, and keeps that build going. A
 * unique successor need not have its claims, because the current index stays enforced until then.
 */
export async function findUnbuiltSuccessor(
  { cluster, coordinator, indexBuilder }: BuildDeps,
  target: KeyspaceTarget,
): Promise<string | undefined> {
  const keyspace = target.existing;
  for (const { wanted, successor: index } of successionsOf(target)) {
    if (!keyspace || !index || index.isReady) continue;
    indexBuilder.wake(keyspace);
    const request = { keyspace, index, ...deadlineIn(coordinator.clock, callTimeoutMs) };
    const states = await callReachable(cluster.members, (replica) => readState(replica, request));
    const isBuilt = states.length > 0 && states.every(({ ready }) => ready.includes(index.id));
    if (!isBuilt) return wanted.name;
  }
  return undefined;
}
