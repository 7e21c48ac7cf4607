import type { Faults } from './world/nemesis.ts';
import type { World, WorldOptions } from './world/world.ts';

/** Violation messages. Empty if all checks pass. */
export type Violations = readonly string[];

/** Cluster options that a scenario may override. */
export type Setting = Omit<WorldOptions, 'seed' | 'operationsMax' | 'trace' | 'defects'>;

/** A workload: its setup, the clients that run while faults are injected, and its checks. */
export interface Scenario {
  readonly name: string;
  /** The guarantee under test, as shown by `--table`. */
  readonly guarantee: string;
  readonly checker: string;
  readonly setting?: Partial<Setting>;
  /** Returns the options that depend on the seed. They override `setting`. */
  readonly vary?: (seed: number, setting: Partial<Setting>) => Partial<Setting>;
  readonly faults?: Faults | undefined;
  /** Mean interval between topology changes. Default: no changes. */
  readonly movesEveryMs?: number;
  /** Time in which the product's own repair must converge. The simulator then repairs nothing. */
  readonly healsWithinMs?: number;
  /** Interval at which the simulator compares one key between two replicas. */
  readonly repairEveryMs?: number | undefined;
  /** Number of concurrent comparisons. Default: 2. */
  readonly repairLoops?: number;
  /** Disables replica comparison, even after the faults end. */
  readonly withoutAntiEntropy?: boolean;
  /** Allows members to keep rows they minted as fallbacks. The scenario's own checker covers those. */
  readonly leavesStrays?: boolean;
  readonly setup: (world: World) => Promise<void>;
  /** Resolves when all clients have finished. */
  readonly clients: (world: World, thinkMs?: number) => Promise<unknown>;
  /** Runs after the faults have ended. */
  readonly afterwards?: (world: World) => Promise<unknown>;
  /** Checks the guarantee. If too little happened to prove it, the message must start with "too few". */
  readonly check: (world: World) => Violations;
}

/** Default options. They are harsh on purpose, because mild faults find no bugs. */
export const defaultSetting: Setting = {
  replicas: 3,
  adoptMs: 100,
  gateways: 3,
  weather: { loss: 0.05, tail: 0.3, nearMs: 20, farMs: 250, duplicate: 0.05 },
  skewMaxMs: 200,
  slowness: 1,
  requestMs: 800,
  mintMs: 200,
  pageBytes: 1_000_000,
  antiEntropyEveryMs: 0,
  tombstoneGraceMs: 86_400_000,
  retireEveryMs: 0,
  identity: {},
  open: { share: 0, maxMs: 0 },
  feed: () => ({ settings: {} }),
};
