/** The contract between the job runner and each kind of job. See docs/internals/jobs.md. */
import { ReplicaError } from '../../../replication/replica/replica.ts';

export type JobKindName = 'INDEX_BUILD' | 'SCHEMA_PUSH' | 'CASCADE' | 'TRIGGER';

export interface Job {
  /** Unique within the tenant and the kind, and the same in every listing. */
  readonly id: string;
  /** The tenant's stored name. */
  readonly tenant: string;
}

/**
 * The result of one attempt, which decides when this gateway makes the next.
 *
 * - MORE: work remains. It continues as soon as the other due jobs have had a turn.
 * - IDLE: the job has ended, has caught up, or belongs to another gateway. It runs again if the next listing has it.
 * - RETRY: it waits for something that normally ends by itself. The pause doubles from 1 to 8 seconds.
 * - BLOCKED: it probably needs a person. The pause is 30 seconds.
 */
export type JobOutcome = 'MORE' | 'IDLE' | 'RETRY' | 'BLOCKED';

/** A job as the API reports it. */
export interface JobStatus {
  readonly id: string;
  /** The keyspaces that the job changes or names. A credential sees the job only if it may access them all. */
  readonly keyspaces: readonly string[];
  /** An imperative phrase without a period, such as "Build index Task.byOwner". */
  readonly description: string;
  /** An estimate of the completed fraction, from 0 to 1, if the total is known. */
  readonly progress?: number | undefined;
  /** The number of keys done, if the job counts them. */
  readonly processed?: number | undefined;
  /** The number of keys that wait, if it is known. */
  readonly backlog?: number | undefined;
  /** False if `backlog` is an upper bound. */
  readonly isBacklogExact?: boolean | undefined;
  /** Why the job cannot advance. It must not contain keys or values. */
  readonly obstacle?: string | undefined;
  /** Replaces `obstacle` for an operator. It may contain both. */
  readonly operatorObstacle?: string | undefined;
}

/**
 * Background work that any gateway can resume. The runner never makes two attempts at one job concurrently, but other
 * gateways do, so `advance` must exclude them or tolerate them. `runSlice` does the former.
 */
export interface JobKind<J extends Job = Job> {
  readonly name: JobKindName;
  /** The interval between listings. */
  readonly everyMs: number;
  /** The maximum number of attempts in flight on one gateway. */
  readonly maxRunning: number;
  /**
   * False if the feature was never used, or another gateway lists its jobs. The runner then lists nothing. Must make no
   * replica call.
   */
  isInUse(): boolean;
  /** Returns the jobs of all tenants that this gateway should try. A `StoreError` counts as an empty list. */
  list(): Promise<readonly J[]>;
  /**
   * Does a few seconds of work at most. `job` may be from an earlier listing. `signal` is aborted at shutdown. A
   * rejection counts as RETRY, and is logged unless it is INDEX_BUILDING.
   */
  advance(job: J, signal: AbortSignal): Promise<JobOutcome>;
  /** Describes a tenant's unfinished jobs from stored state, so that all gateways agree. Omits those that have caught up. */
  report(tenant: string): Promise<readonly JobStatus[]>;
}

export interface JobReport extends JobStatus {
  readonly kind: JobKindName;
}

export interface JobReporter {
  /** Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  report(tenant: string): Promise<readonly JobReport[]>;
}

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Describes a failure for the tenant. A database's own message may name its host, so it stays in the log. */
export function obstacleOf(error: unknown): string {
  if (!(error instanceof ReplicaError)) return reasonOf(error);
  return `A call to replica "${error.replica ?? 'unknown'}" failed (${error.fault}).`;
}
