import { emptyCell, intentOf } from '../../../replication/causality/cell.ts';
import { digestOf } from '../../../replication/causality/cell-codec.ts';
import { majorityOf } from '../../../replication/coordinator/plan.ts';
import { noOperation } from '../../../replication/paxos/proposer.ts';
import { mayHaveIntents } from '../../../replication/replica/intent-source.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { majorityPlanFor } from '../../../data/service/transactions/chosen-cell.ts';
import type { Deployment } from './backup.ts';
import type { KeyedCell } from './cell-scan.ts';

const timeoutMs = 20_000;

/**
 * Waits, as a writer does, for a transaction that holds a key which the restore would change. The join could otherwise
 * replace the intent, and the transaction would commit without this key. An intent that is prepared after this check
 * has a higher ballot than the backup.
 */
export async function waitUntilUnlocked(
  keyspace: Keyspace,
  { key, cell }: KeyedCell,
  { assembled: { cluster, deps, intents } }: Deployment,
): Promise<void> {
  if (keyspace.isBeingRestored || !mayHaveIntents(cluster.members)) return;
  const placed = cluster.placeKey(keyspace, key);
  const startMs = deps.clock.monotonicMs();
  const plan = majorityPlanFor(placed, { startMs, deadlineMs: startMs + timeoutMs });
  const options = { deadlineMs: plan.deadlineMs, forRepair: true } as const;
  const reads = await Promise.allSettled(
    placed.targets.map(({ replica }) => replica.read(placed.ref, options)),
  );
  const copies = reads.flatMap((read) => (read.status === 'fulfilled' ? read.value.cell : []));
  if (copies.length < majorityOf(placed))
    throw new Error(
      `Failed to restore key "${key}": ${copies.length} of ${majorityOf(placed)} required replicas responded. Run the restore again to resume.`,
    );
  const { join } = placed.convergence;
  const current = copies.reduce((joined, copy) => join(joined, copy), emptyCell);
  if (!intentOf(current) || digestOf(join(current, cell)) === digestOf(current)) return;
  await intents.consensus.run(placed, { plan, operation: noOperation });
}
