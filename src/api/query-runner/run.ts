import type { Footprint } from '../../data/service/footprint.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { Index } from '../../data/metadata/indexes/index-record.ts';
import type { Entry } from '../../data/service/store.ts';
import type { Principal } from '../../security/tenancy/principal.ts';
import type { ScanBudget } from './budget.ts';
import type { Execution } from './execution.ts';
import type { PlanReports } from './plan-reports.ts';
import type { QueryReads, ReadDeps } from './reads.ts';

export interface QueryRunnerDeps extends ReadDeps {
  readonly caller: Principal;
  readonly models: ReadonlyMap<string, Model>;
  readonly maxScannedRecords: number;
  readonly pageBytes: number;
  readonly random: Random;
  readonly metrics?: Pick<Metrics, 'searches'>;
  /** Set if results have a digest. */
  readonly digestOf?: ((entry: Entry) => number) | undefined;
  /** Returns the memory for one field, which is charged to the caller. */
  readonly openWorkspace: (footprint: Footprint | undefined) => Workspace;
  /** Charges the caller's quotas for records that were examined. */
  readonly charge?: (cost: number) => void;
}

/** One attempt at the queries of a field. */
export interface Run {
  readonly deps: QueryRunnerDeps;
  readonly budget: ScanBudget;
  readonly memory: Workspace;
  readonly model: Model;
  readonly reads: QueryReads;
  readonly execution: Execution;
  readonly reports: PlanReports;
  /** The model's indexes, as its keyspace has them. */
  readonly stored: readonly Index[];
  readonly indexes: readonly ModelIndex[];
}
