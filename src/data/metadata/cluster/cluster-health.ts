import type { ReplicaState } from '../../../replication/placement/failure-detector.ts';
import type { LevelName } from '../levels.ts';

/** `NOT_ALLOWED`: no keyspace accepts the level at this gateway, whatever the state of the replicas. */
export type KeyAvailability = 'ALL_KEYS' | 'SOME_KEYS' | 'NO_KEYS' | 'NOT_ALLOWED';

export interface LevelAvailability {
  readonly level: LevelName;
  readonly reads: KeyAvailability;
  readonly writes: KeyAvailability;
}

/** The effect of losing any one of `replicas`. */
export interface NextFailure {
  readonly replicas: readonly string[];
  /** The levels that would fail for more keys than they do now, with their availability afterward. */
  readonly levels: readonly LevelAvailability[];
  readonly description: string;
}

export interface HealthAdvice {
  readonly text: string;
  readonly command?: string;
}

export interface ClusterHealth {
  /** `UNAVAILABLE`: requests at a keyspace's default level fail for at least some keys. */
  readonly status: 'HEALTHY' | 'DEGRADED' | 'UNAVAILABLE';
  readonly headline: string;
  readonly summary: string;
  readonly levels: readonly LevelAvailability[];
  readonly nextFailures: readonly NextFailure[];
  readonly advice: readonly HealthAdvice[];
  /** Null if periodic marks are off, or if no mark is known. */
  readonly lastMarkAgeMs: number | null;
}

/** The state of the periodic marks. */
export interface MarkCondition {
  /** The age of the last mark. Undefined if none is known. */
  readonly ageMs: number | undefined;
  readonly isOverdue: boolean;
}

/** A schema push that has not ended. */
export interface PushCondition {
  /** The tenant's stored name. */
  readonly tenant: string;
  readonly version: number;
  readonly isInterrupted: boolean;
  /** Set if only background work remains. */
  readonly isPublished?: true;
  /** Why the push can be neither finished nor undone, or why its background work has stopped. */
  readonly obstacle?: string | undefined;
}

/** The records of one tenant that wait for a trigger. */
export interface TriggerBacklog {
  /** The tenant's stored name. */
  readonly tenant: string;
  readonly trigger: string;
  readonly waiting: number;
  /** False if `waiting` is an upper bound. */
  readonly isExact: boolean;
  /** Set if the handler fails for some of them. */
  readonly obstacle: string | undefined;
}

/** A background job whose last attempt failed. */
export interface StuckJob {
  /** The tenant's stored name. */
  readonly tenant: string;
  readonly description: string;
  readonly obstacle: string;
}

/** A replica as this gateway sees it. */
export interface ReplicaCondition {
  readonly id: string;
  readonly region?: string | undefined;
  /** DOWN includes a replica that has been silent for a while. UNCONFIGURED: a member that the gateway has no URL for. */
  readonly state: ReplicaState | 'UNCONFIGURED';
  /** `paused` is the effect of `quorate pause`; `readOnly` has any other cause. */
  readonly writeBlock?: 'paused' | 'readOnly' | undefined;
  /** Set for a restored copy under repair, which stores writes but cannot be the first to take one. */
  readonly cannotMint?: boolean | undefined;
}

/** A model whose last range has been hot for several minutes. */
export interface HotModel {
  /** The tenant's stored name. */
  readonly tenant: string;
  readonly name: string;
  readonly perSecond: number;
}
