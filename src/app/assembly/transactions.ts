import type { Deps } from '../../replication/coordinator/deps.ts';
import type { Cluster } from '../../data/metadata/cluster/cluster.ts';
import { createIntents, type Intents } from '../../data/service/transactions/intents.ts';
import {
  IntentSweeper,
  type SweeperDeps,
} from '../../data/service/transactions/sweeper/intent-sweeper.ts';
import type { TransactionSettings } from '../../data/service/transactions/transaction-deps.ts';
import { transactionRules } from '../../replication/transactions/rules.ts';

export interface TransactionOptions extends Pick<TransactionSettings, 'rules' | 'removesRecords'> {
  /** How often the sweeper looks for abandoned intents. 0 disables it. */
  readonly sweepEveryMs: number;
}

/** A record expires after 15 minutes. The rest allows for clock skew. */
const guaranteedRecordTtlMs = 10 * 60_000;

export function assembleIntents(
  { coordinator, cluster }: { coordinator: Deps; cluster: Cluster },
  options: Partial<TransactionOptions> & { readonly tombstoneGraceMs: number },
): Intents {
  const { rules = transactionRules, removesRecords = false, tombstoneGraceMs } = options;
  const minRecordLifeMs = guaranteedRecordTtlMs + tombstoneGraceMs;
  return createIntents(coordinator, cluster, { rules, removesRecords, minRecordLifeMs });
}

export function startSweeper(
  deps: SweeperDeps,
  { sweepEveryMs = 1_000 }: Partial<TransactionOptions>,
): IntentSweeper {
  const sweeper = new IntentSweeper(deps);
  if (sweepEveryMs > 0) sweeper.start(sweepEveryMs);
  return sweeper;
}
