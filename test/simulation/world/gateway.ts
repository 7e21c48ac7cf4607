import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { feedTopology } from '../../../src/app/assembly/feed.ts';
import { Mirrors } from '../../../src/app/assembly/mirrors.ts';
import {
  assembleStore,
  type AssembledStore,
  type StoreOptions,
} from '../../../src/app/assembly/store.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import { createFeed, type Feed, type FeedSettings } from '../../../src/data/feed/feed.ts';
import { startTrimming } from '../../../src/data/feed/trim.ts';
import type { Defects } from '../controls/defects.ts';
import { changeSource } from './change-log.ts';
import { Link } from './link.ts';
import type { Process } from './process.ts';
import type { World } from './world.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';
import { countPath } from '../paths.ts';

/** The gateway was killed, so the request's outcome is unknown. */
export class GatewayKilled extends Error {}

// Shared by all worlds, because creating them costs more than a run.
const metrics = createMetrics();

/** Returns the metrics, with counters for the cache's hits and the paths taken. */
function countingHits(world: World): typeof metrics {
  const inc = ({ result }: { result: string }, count = 1): void => {
    if (result === 'validated' || result === 'hit') world.cacheHits += count;
    if (result === 'declined') countPath('declined by the cache', count);
  };
  const readCacheLookups = { inc } as unknown as typeof metrics.readCacheLookups;
  const writePaths = { inc: ({ path }) => countPath(`write ${path}`) };
  const indexBuildAgreements = {
    inc: ({ source }, count) => countPath(`backfill ${source}`, count),
  };
  // The shared set would keep every world in memory, because no gateway is closed.
  return {
    ...metrics,
    readCacheLookups,
    writePaths,
    scanChecks: { inc: ({ result }) => countPath(`scan ${result}`) },
    extensionRequests: { inc: ({ member }) => countPath(`extension ${member}`) },
    viewEvents: { inc: ({ kind }) => countPath(`view ${kind}`) },
    parts: { inc: ({ outcome }, count) => countPath(`part ${outcome}`, count) },
    indexBuildAgreements,
    readCacheSizes: new Set(),
  };
}

/**
 * Returns options for scenarios that move data. Only the first gateways are given the initial members. Leases are
 * short, so a killed gateway does not block a move for long.
 */
function movingParts(
  { servers, gateways, options }: World,
  initialMembers: number,
  gateway: string,
): Partial<StoreOptions> {
  const isFirst = gateways.length < options.gateways;
  const ids = servers.slice(0, initialMembers).map(({ id }) => id);
  return {
    topology: {
      share: 1,
      moverTiming: {
        everyMs: 150,
        adoptMs: options.adoptMs,
        leaseMs: options.moverLeaseMs ?? 1_000,
      },
      elections: { everyMs: 100, maxMissedChecks: 3, returnMs: 1_200 },
      // A name enables the operator API, which only the scenarios with regions use.
      ...(options.regions && { gateway }),
      ...(isFirst ? { initialMembers: ids } : {}),
    },
    hints: { claimMs: 1_500, pollIntervalMs: 300 },
  };
}

/** Feed overrides for one gateway. */
export interface FeedOptions {
  readonly settings: Partial<FeedSettings>;
  /** Change log retention. Default: unlimited. */
  readonly trimAfterMs?: number | undefined;
}

/** A gateway process without its HTTP layer. Clients call `store` directly. */
export class Gateway {
  readonly name: string;
  readonly region: string | undefined;
  readonly process: Process;
  readonly store: Store;
  readonly assembled: AssembledStore;
  readonly feed: Feed;
  readonly #gone = Promise.withResolvers<never>();
  readonly #defects: Defects;
  #guardedStore: Store | undefined;

  constructor(world: World, process: Process, random: Random) {
    this.name = process.name;
    this.region = world.network.regionOf(process.name);
    this.process = process;
    this.#defects = world.options.defects;
    const { requestMs, mintMs, pageBytes, defects, identity } = world.options;
    const { antiEntropyEveryMs, tombstoneGraceMs, retireEveryMs, initialMembers } = world.options;
    this.assembled = assembleStore({
      clock: process.clock,
      random,
      log: silentLog,
      metrics: countingHits(world),
      replicas: world.servers.map((server) => world.link(process, server)),
      region: this.region,
      partitions: 8,
      signingKeys: ['simulation'],
      timeouts: { requestMs, mintMs },
      pageBytes,
      repair: { antiEntropyEveryMs, tombstoneGraceMs, retireEveryMs },
      identity,
      // Small pages let writes and faults interleave with a backfill.
      indexes: { pageRows: 3 },
      ...(initialMembers === undefined ? {} : movingParts(world, initialMembers, this.name)),
      ...(world.options.withoutHints ? { hints: { enabled: false } } : {}),
      ...(world.options.readCache && { readCache: world.options.readCache(this.name) }),
      ...defects.parts,
      transactions: {
        ...(world.options.transactions ?? { sweepEveryMs: 0 }),
        ...defects.parts?.transactions,
      },
    });
    this.store = defects.store?.(this.assembled, world) ?? this.assembled.store;
    void new Mirrors(this.assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start();
    const feed = this.#openFeed(world, random);
    this.feed = defects.feed?.(feed, world) ?? feed;
    this.#gone.promise.catch(() => undefined);
  }

  /** The store behind the access rules. It is assembled on first use, because few scenarios have users. */
  get guardedStore(): Store {
    const guard = (store: Store): Store => {
      // Look-ups read from the assembled store, so a control must replace that too.
      const assembled = { ...this.assembled, store } as AssembledStore;
      return assembleAccess({ assembled, store: throughShorthands(store) }).store;
    };
    return (this.#guardedStore ??= this.#defects.access?.(guard, this.store) ?? guard(this.store));
  }

  #openFeed(world: World, random: Random): Feed {
    const { process } = this;
    const { store, signer } = this.assembled;
    const topology = feedTopology(this.assembled);
    const { defects } = world.options;
    const { settings, trimAfterMs } = world.options.feed(world, this.name);
    const all = world.servers.map((server) =>
      changeSource(process, server, new Link(world, process, server)),
    );
    const sources = all.map((source) => defects.log?.(source) ?? source);
    if (trimAfterMs !== undefined) {
      const changeLogHours = trimAfterMs / 3_600_000;
      const { clock } = process;
      startTrimming({
        ...{ clock, random, log: silentLog, sources: () => sources },
        ...{ changeLogHours, everyMs: trimAfterMs / 4 },
      });
    }
    return createFeed({
      clock: process.clock,
      random,
      log: silentLog,
      metrics,
      signer,
      sources: () => sources,
      store,
      ...topology,
      ...defects.feedTopology?.(topology),
      sessionAfter: () => '',
      settings: {
        ...{ pollMs: 120, readyMs: 600, lingerMs: 300, bookmarkMs: 400, skewMs: 500 },
        ...(trimAfterMs === undefined ? {} : { retentionMs: trimAfterMs }),
        ...settings,
      },
    });
  }

  /** Runs a client request. Rejects with `GatewayKilled` if the gateway is killed. */
  ask<T>(request: (store: Store) => Promise<T>): Promise<T> {
    if (!this.process.alive) return Promise.reject(new GatewayKilled());
    return Promise.race([request(this.store), this.#gone.promise]);
  }

  kill(): void {
    this.process.kill();
    this.#gone.reject(new GatewayKilled());
  }
}
