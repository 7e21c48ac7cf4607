import type { TestCluster } from '../support/cluster.ts';
import type { Verdict } from './checks.ts';
import type { Fault } from './faults.ts';

/** Counts of what a run did, by description. */
export type Activity = ReadonlyMap<string, number>;

/** The state of a round after its faults have ended. */
export interface FinishedRound {
  readonly cluster: TestCluster;
  readonly faults: readonly Fault[];
  /** The current members. Each holds every key. */
  readonly members: readonly string[];
}

/** A workload with its own keyspaces and checkers, which runs beside the main clients for one round. */
export interface Part {
  /** Called before the faults start. */
  prepare(): Promise<void>;
  /** Resolves when the round is over. */
  run(faults: readonly Fault[]): Promise<void>;
  /** Called once the cluster is at rest. */
  check(round: FinishedRound): Promise<readonly Verdict[]>;
  activity(faults: readonly Fault[]): Activity;
}

export function count<T>(items: readonly T[], matches: (item: T) => boolean): number {
  return items.filter(matches).length;
}
