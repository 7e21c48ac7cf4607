import type { Cell } from '../../../replication/causality/cell.ts';
import type { Intent } from '../../../replication/causality/intent.ts';
import type { Consensus } from '../../../replication/coordinator/agreement.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { KeyQueues } from '../../../replication/transactions/key-queues.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { fenceOlderGateways } from '../../metadata/keyspaces/older-gateways.ts';
import { finishIfDecided, type FinishOptions } from './clear-intent.ts';
import { resolveIntent } from './resolve-intent.ts';
import type { TransactionDeps, TransactionSettings } from './transaction-deps.ts';
import { TransactionRecords } from './transaction-records.ts';
import { waitingForIntents } from './waiting-consensus.ts';

/** Lets the rest of the store read and write keys that transactions hold (docs/internals/transactions.md). */
export interface Intents extends TransactionDeps {
  /** Waits for intents. A round that can write to a user's key must go through it, or call `findLock` itself. */
  readonly consensus: Consensus;
  /** Returns the committed state of a key whose `cell` was read with `plan`. See `needsResolving`. */
  resolve(key: PlacedKey, cell: Cell, plan: Plan): Promise<Cell>;
  /** Applies or drops an intent, as its record says. Returns false if its attempt is undecided. */
  finish(key: PlacedKey, intent: Intent, options: FinishOptions): Promise<boolean>;
  /** Locks out gateways that would ignore intents. Concurrent requests share one check. */
  enable(): Promise<void>;
  /** Resolves when this gateway's current attempts have finished their intents. */
  idle(): Promise<void>;
}

export function createIntents(
  coordinator: Deps,
  cluster: Cluster,
  settings: TransactionSettings,
): Intents {
  const records = new TransactionRecords(coordinator, cluster);
  const deps: TransactionDeps = {
    ...settings,
    coordinator,
    records,
    queues: new KeyQueues(),
    localAttempts: new Map(),
  };
  let enabling: Promise<void> | undefined;
  const fence = () => fenceOlderGateways(coordinator, cluster, 'run a transaction', 'transactions');
  return {
    ...deps,
    enable: () => (enabling ??= fence().finally(() => (enabling = undefined))),
    consensus: waitingForIntents(deps),
    resolve: (key, cell, plan) => resolveIntent(deps, key, { cell, plan }),
    finish: (key, intent, options) => finishIfDecided(deps, key, { ...options, intent }),
    async idle() {
      await Promise.all([...deps.localAttempts.values()].map(({ released }) => released));
    },
  };
}
