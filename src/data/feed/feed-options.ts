import type { RegionQuorums } from '../../replication/coordinator/region-quorum.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import type { Caller, Entry, Store } from '../service/store.ts';
import type { Topology } from '../../replication/placement/membership.ts';
import type { MoveLog } from '../../replication/placement/move-log.ts';
import { heapShareBytes } from '../../base/runtime/heap.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { UndoDeps } from './history/undo-deps.ts';
import type { FollowerLimits } from './keyspaces/keyspace-follower.ts';
import type { LiveQueryLimits } from './query/live-query.ts';
import type { SubscriptionLimits } from './subscription/contract.ts';

export interface FeedDeps extends UndoDeps {
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly store: Pick<Store, 'keyspace' | 'get' | 'getMany' | 'range' | 'find'>;
  /** Returns the IDs of the key's primaries. */
  readonly replicasOf: (keyspace: Keyspace, key: string) => readonly string[];
  /** Returns the key's regional quorums, or undefined if its keyspace has no regions. Default: always undefined. */
  readonly regionsOf?: (keyspace: Keyspace, key: string) => RegionQuorums | undefined;
  /** This gateway's region. */
  readonly region?: string | undefined;
  /** Default: always 0. */
  readonly epoch?: () => number;
  /** Registers a listener for every change of the topology. */
  readonly onAdopted?: (listener: (before: Topology, after: Topology) => void) => void;
  /** Reloads the topology, if it can be read. */
  readonly refreshTopology?: () => Promise<void>;
  /** Returns the move log of the current topology, if it has one. */
  readonly moveLog?: () => MoveLog | undefined;
  /** Reports whether a move in progress changes the key's replicas. Default: false. */
  readonly isMoving?: (keyspace: Keyspace, key: string) => boolean;
  /** Returns whether keys that have moved are still being cleared from their old replicas. Default: false. */
  readonly isClearing?: () => boolean;
  /** Asks the directory, bypassing its cache, whether this generation of the keyspace exists. Default: true. */
  readonly stillExists?: ((keyspace: Keyspace, timeoutMs: number) => Promise<boolean>) | undefined;
  /** See `SchemaDirectory.pollVersion`. */
  readonly pollSchemaVersion?: (tenant: string, last?: number) => Promise<number>;
  /** Returns the token of a session that has seen `entry`. */
  readonly sessionAfter: (caller: Caller, entry: Entry) => string;
  readonly settings?: Partial<FeedSettings> | undefined;
}

export interface FeedSettings extends SubscriptionLimits, FollowerLimits, LiveQueryLimits {
  readonly pollMs: number;
  /** How often a quiet subscription sends a bookmark. */
  readonly bookmarkMs: number;
  /** How often the directory is polled for changes to a followed keyspace, and to its tenant's schema. */
  readonly keyspacePollMs: number;
  readonly lingerMs: number;
  /** The number of keys, and of value characters, that one subscription caches for deduplication. */
  readonly maxKeys: number;
  readonly maxChars: number;
  /** The memory for the queues, snapshots and caches of all subscriptions. */
  readonly memoryBytes: number;
  /** Catch-up reads that may wait per gateway. Beyond that, a subscription ends with OVERLOADED. */
  readonly maxQueuedCatchUps: number;
}

export const feedDefaults: FeedSettings = {
  pollMs: 500,
  readyMs: 3000,
  keyspacePollMs: 1000,
  replaceMs: 4000,
  restoreMs: 60_000,
  lingerMs: 5000,
  queueEvents: 1000,
  queueChars: 16_000_000,
  bookmarkMs: 30_000,
  warmUpWindowMs: 15_000,
  warmUpTimeoutMs: 2_000,
  retentionMs: 24 * 3_600_000,
  purgeAfterMs: 24 * 3_600_000,
  skewMs: 60_000,
  maxKeys: 10_000,
  maxChars: 16_000_000,
  memoryBytes: heapShareBytes(),
  maxScannedKeys: 5_000,
  maxStaleMs: 300_000,
  confirmMs: 1_000,
  maxCatchUpRows: 20_000,
  // Enough for 10,000 subscriptions to switch to a restored keyspace on three replicas together.
  maxQueuedCatchUps: 30_000,
};
