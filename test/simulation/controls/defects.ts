import type { AssembledStore, StoreOptions } from '../../../src/app/assembly/store.ts';
import type { Store } from '../../../src/data/service/store.ts';
import type { Handlers } from '../../../src/data/schemas/triggers/trigger-api.ts';
import type { Feed } from '../../../src/data/feed/feed.ts';
import type { FeedDeps } from '../../../src/data/feed/feed-options.ts';
import type { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import type { ChangeSource } from '../../../src/replication/replica/change-source.ts';
import type { Replica } from '../../../src/replication/replica/replica.ts';
import type { TopologyRecord } from '../../../src/data/topology/record.ts';
import type { Clock } from '../../../src/base/runtime/clock.ts';
import type { Process } from '../world/process.ts';
import type { World } from '../world/world.ts';

export interface ReplicaOptions {
  readonly id: string;
  readonly incarnation: string;
  readonly clock: Clock;
}

/**
 * Defects that a negative control injects. Each uses an existing extension point, so the product contains no code for
 * them.
 */
export interface Defects {
  /** Replaces the replica implementation. */
  readonly replica?: (options: ReplicaOptions) => MemoryReplica;
  /** Wraps each link to a replica. */
  readonly link?: (link: Replica, from: { process: Process; world: World }) => Replica;
  /** Wraps the store. */
  readonly store?: (assembled: AssembledStore, world: World) => Store;
  /** Builds the store that users call. `guard` wraps a store in the policy layer. */
  readonly access?: (guard: (store: Store) => Store, store: Store) => Store;
  /** Replaces some of the values that a `@generated` ID is computed from. */
  readonly idInputs?: { readonly user?: string; readonly input?: object };
  /** Wraps each change log. */
  readonly log?: (source: ChangeSource) => ChangeSource;
  /** Wraps each change log that the triggers follow. */
  readonly triggerLog?: (source: ChangeSource) => ChangeSource;
  /** Wraps the handlers of the triggers. */
  readonly handlers?: (real: Handlers) => Handlers;
  /** Wraps the feed. */
  readonly feed?: (feed: Feed, world: World) => Feed;
  /** Wraps the feed above the access rules, which the GraphQL engine uses. */
  readonly userFeed?: (feed: Feed) => Feed;
  /** Replaces the clock by which the access rules of subscriptions read the time. */
  readonly userFeedClock?: (clock: Clock) => Clock;
  /** Rewrites the body of each HTTP response to the real client. */
  readonly response?: (body: string) => string;
  /** Overrides what a gateway's feed knows about placement. */
  readonly feedTopology?: (real: Required<Pick<FeedDeps, 'placementOf'>>) => Partial<FeedDeps>;
  /** Overrides store options, for example to disable a consensus rule. */
  readonly parts?: Partial<StoreOptions>;
  /** Disables the simulator's anti-entropy. */
  readonly noAntiEntropy?: boolean;
  /** A wiped replica keeps its old incarnation. */
  readonly keepsIncarnation?: boolean;
  /** No gateway notices that a replica was wiped or restored. */
  readonly unnoticed?: boolean;
  /** The change log of a database that was restored from a dump is read as if its server had written it. */
  readonly trustsDumps?: boolean;
  /** Gateways treat a standby as its primary. */
  readonly trustsStandbys?: boolean;
  /** Rewrites each topology change that an operator starts. */
  readonly operator?: (begun: TopologyRecord) => TopologyRecord;
  /** Fencing a replica does not wait for in-flight writes. */
  readonly closesAtOnce?: boolean;
  /** Wipes replicas even if the scenario does not. */
  readonly wipes?: boolean;
}
