import type { Clock } from '../../../base/runtime/clock.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { outcomeOf } from '../../../replication/coordinator/attempt.ts';
import { scatter } from '../../../replication/coordinator/scatter.ts';
import { copiesOf } from '../../../replication/coordinator/read/read.ts';
import { converge } from '../../../replication/repair/read-repair.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { requestTimes, type TimeoutRules } from '../request/request-plan.ts';
import type { Call, KeyCopy, KeyRef } from '../store.ts';

const cellsTimeoutMs = 2_000;

export interface CopiesDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly timeouts: TimeoutRules;
}

/**
 * Reads a key from each of its replicas, including those under repair, without merging or repairing anything. The read
 * has no consistency level, so the keyspace's minimum does not apply.
 *
 * A copy is STALE if it lacks something that another copy has.
 */
export async function readCopies(
  { coordinator, cluster, directory, timeouts }: CopiesDeps,
  call: Call,
  args: KeyRef,
): Promise<readonly KeyCopy[]> {
  const { clock } = coordinator;
  const { deadlineMs } = requestTimes(call, clock, timeouts);
  const keyspace = await directory.require(call.caller.tenant, args.keyspace, deadlineMs);
  const { targets, convergence, ref } = cluster.placeKey(keyspace, checkKey(args.key));
  // Omit the epoch, so that a replica responds even if it no longer owns the key.
  const { tenant, storageName, key } = ref;
  const callOptions = { deadlineMs, forRepair: true } as const;
  const round = await scatter(targets, {
    clock,
    plan: { need: targets.length, deadlineMs },
    initialCalls: targets.length,
    call: ({ replica }) => replica.read({ tenant, storageName, key }, callOptions),
  });
  const attempts = await round.settled;
  const behind = new Set(converge(copiesOf(attempts), convergence).behind.map(replicaIdOf));
  return attempts.map((attempt) => {
    const { replica } = attempt.target;
    const cell = attempt.reply?.cell;
    if (cell) call.responseSize?.add(valueBytes(cell));
    return {
      ...outcomeOf(attempt, behind.has(replica.id) ? 'STALE' : attempt.status),
      incarnation: replica.incarnation ?? '',
      cell,
    };
  });
}

/** Returns the key's cell on each replica that can serve reads and responds in time. It repairs nothing. */
export async function readCells(
  clock: Clock,
  { targets, ref }: PlacedKey,
): Promise<ReadonlyMap<string, Cell>> {
  const deadlineMs = clock.monotonicMs() + cellsTimeoutMs;
  const replies = await Promise.allSettled(
    targets
      .filter(({ replica }) => replica.votes)
      .map(
        async ({ replica }) =>
          [replica.id, (await replica.read(ref, { deadlineMs })).cell] as const,
      ),
  );
  return new Map(replies.flatMap((reply) => (reply.status === 'fulfilled' ? [reply.value] : [])));
}

function replicaIdOf({ store }: { readonly store: { readonly id: string } }): string {
  return store.id;
}
