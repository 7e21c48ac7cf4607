import type { Receipt, ReplicaOutcome } from '../../../replication/coordinator/receipt.ts';
import { isWithin, overlaps, type KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import type { PolledChange } from '../../../replication/replica/change-poller.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { CacheEntry, Dependencies, Witnesses } from './cache-entry.ts';
import { EntryRouter } from './entry-router.ts';
import {
  FollowedPartitions,
  partitionsOf,
  type Partitions,
  type ReadScope,
} from './followed-partitions.ts';
import type { Follower, Span } from './log-tail.ts';
import { costs, type Payoff } from './payoff.ts';
import type { LogDeps, TenantLogs } from './tenant-logs.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

/** Collects the changes that arrive while a read is in flight. It must be opened before the read is sent. */
export interface Watch {
  /** The logs that were being followed when the read was sent. */
  readonly spans: readonly Span[];
  readonly topology: Topology;
  readonly delivered: { readonly span: Span; readonly changes: readonly PolledChange[] }[];
}

interface WatcherOptions {
  readonly keyspace: Keyspace;
  readonly clock: Clock;
  readonly cluster: LogDeps['cluster'];
  readonly logs: TenantLogs;
  readonly entries: () => Iterable<CacheEntry>;
  readonly payoff: Payoff;
  /** Called when an entry stops being watched. */
  readonly onLapsed: (entry: CacheEntry) => void;
  /** Called after the changes of a poll have been applied. It may close the watcher. */
  readonly onDelivered: () => void;
}

/** Bounds the distinct sets of witnesses that are remembered. Forgetting one only stops new entries from sharing it. */
const maxWitnessSets = 256;

/** Applies the changes of one keyspace to its watched entries, from its creation until `close`. */
export class Watcher implements Follower {
  readonly storageName: string;
  readonly needsCells: boolean;
  readonly #options: WatcherOptions;
  readonly #router: EntryRouter;
  readonly #watches = new Set<Watch>();
  readonly #witnesses = new Map<string, Witnesses>();
  readonly #partitions = new FollowedPartitions();
  /** Every watched entry is placed in this topology as it was when it was read. */
  #topology: Topology;
  #isClosed = false;

  constructor(options: WatcherOptions) {
    const { keyspace, cluster } = options;
    this.#options = options;
    this.storageName = keyspace.storageName;
    this.needsCells = (keyspace.indexes?.length ?? 0) > 0;
    this.#router = new EntryRouter(policies[keyspace.conflicts].merges);
    this.#topology = cluster.topology;
  }

  /** The caller must stop watching all entries. */
  close(): void {
    this.#isClosed = true;
    this.#options.logs.unfollow(this);
  }

  /** Stops watching the entries whose keys have moved. Their witnesses may no longer receive the writes. */
  followTopology(): void {
    const { cluster, keyspace, entries, onLapsed } = this.#options;
    if (this.#topology === cluster.topology) return;
    const moved = cluster.history.movedSince(this.#topology, keyspace);
    this.#topology = cluster.topology;
    if (moved.length === 0) return;
    this.#witnesses.clear();
    for (const entry of entries()) {
      const { dependencies } = entry;
      if (!dependencies || !moved.some((bounds) => dependsOn(dependencies, bounds))) continue;
      entry.freeze();
      this.remove(entry);
      onLapsed(entry);
    }
  }

  preparePoll(nowMs: number): Partitions {
    this.followTopology();
    return this.#partitions.at(nowMs);
  }

  openWatch(scope: ReadScope, nowMs: number): Watch {
    this.followTopology();
    const wanted = partitionsOf(scope);
    this.#partitions.add(wanted, nowMs);
    const spans = this.#options.logs.spansFor(this, wanted, nowMs);
    const watch = { spans, topology: this.#topology, delivered: [] };
    this.#watches.add(watch);
    return watch;
  }

  closeWatch(watch: Watch): void {
    this.#watches.delete(watch);
  }

  /**
   * Returns the witnesses of a read that these replicas served, if all their logs were being followed. Otherwise it
   * starts to follow them, so that the next read can be watched.
   */
  witnessesOf(watch: Watch, replicas: readonly string[], receipt: Receipt): Witnesses | undefined {
    if (this.#isClosed) return undefined;
    const { cluster, logs, payoff } = this.#options;
    const spans = watch.spans.filter(
      (span) => replicas.includes(span.tail.replica.id) && span.tail.isOpen(span),
    );
    if (spans.length < replicas.length) {
      logs.follow(this, replicas, payoff);
      return undefined;
    }
    if (watch.topology !== cluster.topology || watch.topology.epoch !== receipt.epoch)
      return undefined;
    if (logs.wasHedgedFarAway(replicas, receipt)) return undefined;
    const { required, answered, isLocal } = receipt;
    const statuses = receipt.replicas.map(
      ({ replica }) => `${replica}${replicas.includes(replica)}`,
    );
    const name = `${required} ${answered} ${isLocal} ${receipt.holders} ${statuses.join()}`;
    const known = this.#witnesses.get(name);
    if (known?.spans.every((span) => spans.includes(span))) return known;
    if (this.#witnesses.size >= maxWitnessSets) this.#witnesses.clear();
    const witnesses = { spans, receipt: validatedReceipt(receipt, replicas) };
    this.#witnesses.set(name, witnesses);
    return witnesses;
  }

  add(entry: CacheEntry, witnesses: Witnesses, dependencies: Dependencies): void {
    entry.witnesses = witnesses;
    entry.dependencies = dependencies;
    this.#router.add(entry, dependencies);
  }

  /** Applies the changes that arrived during a read to the entries that it has just produced. */
  replay({ delivered }: Watch, added: ReadonlySet<CacheEntry>): void {
    if (delivered.length === 0 || added.size === 0) return;
    // Every read in flight replays the same changes, so each searches only its own entries.
    const router = new EntryRouter(policies[this.#options.keyspace.conflicts].merges);
    for (const entry of added) if (entry.dependencies) router.add(entry, entry.dependencies);
    for (const { span, changes } of delivered)
      for (const change of changes)
        for (const entry of router.route(change, this.#options.clock))
          if (entry.witnesses?.spans.includes(span)) this.#apply(entry, change);
  }

  onChanges(span: Span, changes: readonly PolledChange[]): void {
    if (this.#isClosed) return;
    this.#options.payoff.add(-Math.min(costs.maxChanges, costs.change * changes.length));
    for (const { delivered } of this.#watches) delivered.push({ span, changes });
    for (const change of changes)
      for (const entry of this.#router.route(change, this.#options.clock)) {
        if (!entry.witnesses?.spans.includes(span)) continue;
        entry.freeze();
        this.#apply(entry, change);
      }
    this.#options.onDelivered();
  }

  remove(entry: CacheEntry): void {
    if (entry.dependencies) this.#router.delete(entry, entry.dependencies);
    entry.witnesses = entry.dependencies = entry.changedRows = undefined;
  }

  #apply(entry: CacheEntry, { key }: PolledChange): void {
    if (entry.survives(key)) return;
    this.remove(entry);
    this.#options.onLapsed(entry);
  }
}

function dependsOn({ keys, within }: Dependencies, bounds: KeyBounds): boolean {
  return within ? overlaps(within, bounds) : keys.some((key) => isWithin(key, bounds));
}

function validatedReceipt(receipt: Receipt, witnesses: readonly string[]): Receipt {
  const replicas = receipt.replicas.map(
    ({ elapsedMs: _elapsedMs, reason: _reason, ...outcome }): ReplicaOutcome => ({
      ...outcome,
      status: witnesses.includes(outcome.replica) ? 'OK' : 'NOT_ASKED',
    }),
  );
  return { ...receipt, replicas, validated: true };
}
