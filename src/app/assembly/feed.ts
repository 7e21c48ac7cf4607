import type { Config } from '../../base/config/config.ts';
import { signSessionForEntry } from '../../data/service/sessions/session-token.ts';
import { createFeed, type Feed } from '../../data/feed/feed.ts';
import type { FeedDeps } from '../../data/feed/feed-options.ts';
import { isKeyMoving } from '../../data/feed/keyspaces/moves.ts';
import { readCells } from '../../data/service/read/copies.ts';
import { hasCommitted } from '../../data/service/transactions/resolve-transaction.ts';
import { startTrimming } from '../../data/feed/trim.ts';
import { decodeRecord } from '../../data/topology/record-codec.ts';
import { topologyOf } from '../../data/topology/record.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { Connections } from './connections.ts';
import { openSchemas } from './schemas.ts';
import type { AssembledStore } from './store.ts';

export interface AssembledFeed {
  readonly feed: Feed;
  sourcesChanged(): void;
  close(): Promise<void>;
}

/** Returns what the feed needs to know about placement, and other metadata. */
export function feedTopology(assembled: AssembledStore) {
  const { cluster, topology, directory, deps, intents } = assembled;
  return {
    epoch: () => cluster.topology.epoch,
    topology: () => cluster.topology,
    topologyIn(cell) {
      const record = decodeRecord(cell);
      if (!record) return undefined;
      const { epoch, leaders, queued } = record;
      return { ...topologyOf(record), isInitial: epoch === 1 && !leaders && !queued };
    },
    cellsOf: (keyspace, key) => readCells(deps.clock, cluster.placeKey(keyspace, key)),
    hasCommitted: (attempt) => hasCommitted(intents, attempt),
    onAdopted: (listener) => cluster.onAdopted(listener),
    refreshTopology: () => cluster.refresh(),
    moveLog() {
      const record = topology?.manager.current;
      return record?.epoch === cluster.topology.epoch ? record.moved : undefined;
    },
    async stillExists({ tenant, name, storageName }, timeoutMs) {
      const found = await directory.reload(tenant, name, deps.clock.monotonicMs() + timeoutMs);
      return found?.storageName === storageName;
    },
    pollSchemaVersion: (tenant, last) => openSchemas(assembled).pollVersion(tenant, last),
    isClearing: () => cluster.topology.move?.stage === 'NEW',
    isMoving: (keyspace, key) => isKeyMoving(cluster.topology, keyspace, key),
    placementOf: (keyspace) => cluster.servingPlacement(keyspace),
    replicasOf: (keyspace, key) =>
      cluster.placeKey(keyspace, key).targets.map(({ replica }) => replica.id),
    regionsOf: (keyspace, key) => cluster.placeKey(keyspace, key).regions,
    region: cluster.region,
    isRemote: (id) => cluster.isRemote(cluster.replica(id) ?? {}),
    canServe: (id) => cluster.replica(id)?.votes === true,
  } satisfies Partial<FeedDeps>;
}

export function openFeed(deps: {
  clock: Clock;
  random: Random;
  config: Config;
  log: Log;
  metrics: Metrics;
  assembled: AssembledStore;
  store: FeedDeps['store'];
  connections: Connections;
}): AssembledFeed {
  const { clock, random, config, log, metrics, assembled, store, connections } = deps;
  const { signer } = assembled;
  const sources = () => connections.sources;
  const feed = createFeed({
    // Use cluster time, because the feed evaluates expiry.
    clock: assembled.deps.clock,
    random,
    log,
    metrics,
    signer,
    sources,
    store,
    ...feedTopology(assembled),
    sessionAfter: (caller, entry) => signSessionForEntry(signer, caller.tenant, entry),
    settings: {
      queueEvents: config.limits.subscriptionQueue,
      purgeAfterMs: config.repair.tombstones.graceMinutes * 60_000,
      retentionMs: config.changeLogHours * 3_600_000,
    },
  });
  const { changeLogHours } = config;
  const trimming = startTrimming({ clock, random, log, sources, changeLogHours });
  return {
    feed,
    sourcesChanged: () => feed.sourcesChanged(),
    async close() {
      trimming.stop();
      await feed.close();
    },
  };
}
