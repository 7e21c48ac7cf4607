import { hostname } from 'node:os';
import { assembleStore, type AssembledStore, type StoreOptions } from './store.ts';
import { openQuotas, type TenantWeights } from './quotas.ts';
import { openTracing } from './tracing.ts';
import { openTenancy } from './tenancy.ts';
import { assembleAccess } from './access.ts';
import { assembleSchemas } from './schemas.ts';
import { bootstrap, configuredKeyspaces, type Bootstrap } from './bootstrap.ts';
import { startCascades } from './cascades.ts';
import { Connections } from './connections.ts';
import { startTriggers } from './triggers.ts';
import { createHandlers } from '../../api/graphql/extensions/triggers.ts';
import { startMarks } from './marks.ts';
import { Mirrors } from './mirrors.ts';
import { readinessDetails, whyNotReady } from './readiness.ts';
import { ReplicaFollower, type ReadReplicas } from './follow-replicas.ts';
import { inFlightLimitsFor } from '../../replication/replica/guard/traffic.ts';
import { byteLimitsFor } from '../../security/quotas/gateway-budget.ts';
import { heapLimitBytes, heapShareBytes } from '../../base/runtime/heap.ts';
import type { Config } from '../../base/config/config.ts';
import { openFeed } from './feed.ts';
import { importExtensions, warnOfUnusedExtensions } from './extensions.ts';
import type { GatewayDeps } from '../../api/gateway/gateway-deps.ts';
import type { LoadedExtensions } from '../../api/graphql/extensions/extensions.ts';
import { loadDocumentPolicy } from './trusted-documents.ts';
import { isUnavailable, logOutages } from '../../replication/replica/guard/outages.ts';
import { WrongDatabaseError } from '../../replication/replica/wrong-database.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { collectProcessMetrics, createMetrics, type Metrics } from '../../base/runtime/metrics.ts';
import type { Tracing } from '../../base/runtime/tracing.ts';
import { systemRandom } from '../../base/runtime/random.ts';
import { IdleScheduler, type IdleOptions } from '../../base/runtime/idle-scheduler.ts';
import type { TopologyAdministration } from '../../data/topology/administration.ts';

export interface CoreOptions {
  readonly config: Config;
  readonly log: Log;
  readonly mode: 'dev' | 'serve';
  /** See `TopologyOptions`. */
  readonly initialMembers?: readonly string[] | undefined;
  /** Reloads the configured replicas. If omitted, the replicas in `config` are fixed. */
  readonly readReplicas?: ReadReplicas | undefined;
  readonly idle?: IdleOptions;
  /** Default: the module that `config.extensions` names, if any. */
  readonly extensions?: LoadedExtensions | undefined;
  /** Set if the caller compares the extensions with a schema file, which it pushes after the start. */
  readonly hasSchemaFile?: boolean | undefined;
}

/** A gateway without its HTTP layer. The command line and `quorate/server` each add their own. */
export interface GatewayCore {
  readonly deps: Omit<GatewayDeps, 'ready'> & { readonly ready: () => boolean };
  /**
   * Connects to the replicas and creates the configured tenants and keyspaces. It tolerates unavailable replicas: they
   * are migrated and used once they come up. Rejects with a message for the operator.
   */
  start(): Promise<void>;
  unavailableReplicas(): readonly UnavailableReplica[];
  /** Called when shutdown begins, so that another gateway is on duty by the time this one stops scanning. */
  handOverDuty(): void;
  /** Stops background work and closes the replicas. */
  close(): Promise<void>;
}

export interface UnavailableReplica {
  readonly replica: string;
  readonly reason: string;
}

const random = systemRandom;
/** Maximum time that startup waits for an unresponsive replica. */
const connectTimeoutMs = 5_000;

/**
 * Assembles a gateway over the configured Postgres databases. This is the composition root.
 *
 * Only a gateway that owns its process collects process metrics and takes over OpenTelemetry's global logger. Neither
 * can be undone.
 */
export async function openCore(
  options: CoreOptions,
  { ownsProcess }: { readonly ownsProcess: boolean },
): Promise<GatewayCore> {
  const { config, log, mode } = options;
  const file = config.extensions;
  const extensions =
    options.extensions ?? (file === undefined ? file : await importExtensions(file));
  const documents = await loadDocumentPolicy(config.documents);
  const spans = await openTracing(config.tracing, log, { ownsProcess });
  const { tracing } = spans;
  const metrics = ownsProcess ? collectProcessMetrics(createMetrics()) : createMetrics();
  const scheduler = new IdleScheduler(systemClock, options.idle);
  const { clock } = scheduler;
  const components = openComponents({ ...options, metrics, tracing }, scheduler);
  const { assembled, services, follower, mirrors } = components;
  let bootstrapping: Bootstrap | undefined;
  // Callers that wait for readiness expect the configured keyspaces to exist.
  const isBootstrapped = (): boolean => bootstrapping?.isComplete() === true;
  const readiness = { cluster: assembled.cluster, mirrors, isBootstrapped };
  const ready = (): boolean => whyNotReady(readiness) === undefined;
  const { cors, fastLane, httpShortcut } = config;
  const limits = { ...config.limits, ...byteLimitsFor(heapLimitBytes(), config.limits) };
  const deps = {
    ...services,
    ...{ log, metrics, tracing, clock, random, mode, ready, documents, extensions },
    ...{ limits, corsOrigins: cors.origins, fastLane, httpShortcut },
    configuredKeyspaces: configuredKeyspaces(config),
    readinessDetails: () => readinessDetails(readiness),
  };
  const handlers = createHandlers(deps, extensions?.triggers);
  const triggers = startTriggers(assembled, handlers, components.following);
  return {
    deps,
    async start() {
      await follower.start();
      await connectReplicas(assembled);
      // If the topology cannot be read yet, it is retried in the background and requests fail until then.
      await assembled.topology?.manager.initialize().catch(() => undefined);
      await mirrors.start();
      bootstrapping = await bootstrap(assembled, services.tenants, config);
      if (!ready()) return;
      await triggers?.register();
      if (extensions && !options.hasSchemaFile)
        await warnOfUnusedExtensions(deps, extensions).catch(() => undefined);
    },
    unavailableReplicas: () => unavailableReplicas(assembled),
    handOverDuty: () => assembled.topology?.handOverDuty(),
    async close() {
      bootstrapping?.stop();
      await triggers?.stop();
      await components.close();
      await spans.close();
    },
  };
}

/** Returns how long requests may take during shutdown. The last third of the timeout is for their background work. */
export function drainTimeoutMs({ shutdown }: Config): number {
  return (shutdown.withinMs * 2) / 3;
}

/** Creates everything behind the HTTP layer. */
function openComponents(
  options: CoreOptions & { metrics: Metrics; tracing: Tracing },
  scheduler: IdleScheduler,
) {
  const { clock } = scheduler;
  const { config, log, mode, metrics, readReplicas: read } = options;
  const weights: TenantWeights = { of: () => 1 };
  const connections = new Connections({ config, clock, log, metrics, weights });
  const assembled = openStore({ ...options, scheduler, connections });
  scheduler.stayActiveWhile(() => hasBackgroundWork(assembled));
  const tenancy = openTenancy({ config, mode, assembled });
  const { tenants, authenticator, audit } = tenancy;
  const gossipTables = () => connections.gossipTables;
  const quotas = openQuotas({ config, assembled, tenants, weights, gossipTables, idle: scheduler });
  const { admission } = quotas.services;
  const store = quotas.meteredStore;
  const changes = openFeed({ clock, random, config, log, metrics, assembled, store, connections });
  const access = assembleAccess({
    assembled,
    store: quotas.services.store,
    unlimitedStore: quotas.unlimitedStore,
    openWorkspace: (caller, footprint) => admission.openWorkspace(caller, footprint),
    explainsDenials: mode === 'dev',
  });
  const outages = logOutages(() => assembled.cluster.members, { clock, log });
  const onChanged = (): void => changes.sourcesChanged();
  const followerDeps = { clock, log, read, connections, assembled, onChanged };
  const follower = new ReplicaFollower(followerDeps, config.replicas);
  const topology = requireAdministration(assembled);
  const maxCutOffMs = config.maxCutOffMinutes * 60_000;
  const mirrors = new Mirrors(assembled, { credentials: tenancy.records, maxCutOffMs });
  const schemas = assembleSchemas(assembled, quotas.checkPush, audit);
  const finishing = schemas.startFinishing();
  const following = { sources: () => connections.sources, onWork: scheduler.onRequest };
  const cascades = startCascades(assembled, following);
  const marks = startMarks(assembled, tenancy.entries, config);
  return {
    ...{ assembled, follower, mirrors, following },
    services: {
      tenants,
      topology,
      authenticator,
      audit,
      schemas,
      jobs: assembled.jobs,
      marker: marks?.marker,
      clusterClock: assembled.deps.clock,
      tombstoneGraceMs: config.repair.tombstones.graceMinutes * 60_000,
      ...quotas.services,
      ...{ store: access.store, changes: access.protectFeed(changes.feed), rules: access.rules },
    },
    async close() {
      finishing.stop();
      cascades.stop();
      marks?.loop.stop();
      outages.stop();
      follower.stop();
      mirrors.stop();
      quotas.close();
      await tenancy.close();
      await changes.close();
      await assembled.close();
      await connections.closeAll();
    },
  };
}

function openStore(deps: {
  scheduler: IdleScheduler;
  config: Config;
  log: Log;
  metrics: Metrics;
  tracing: Tracing;
  connections: Connections;
  initialMembers?: readonly string[] | undefined;
}): AssembledStore {
  const { scheduler, config, log, metrics, tracing, connections, initialMembers } = deps;
  return assembleStore({
    clock: scheduler.clock,
    random,
    log,
    metrics,
    tracing,
    replicas: config.replicas.map((replica) => connections.open(replica)),
    partitions: config.partitions,
    region: config.region,
    zone: config.zone,
    signingKeys: config.signingKeys,
    replicationFactor: config.replicationFactor,
    timeouts: config.timeouts,
    pageBytes: config.limits.pageBytes,
    readCache: {
      maxBytes: Math.min(config.limits.readCacheBytes, heapShareBytes()),
      maxTenantBytes: config.limits.readCacheTenantBytes,
    },
    inFlightLimits: inFlightLimitsFor(heapLimitBytes()),
    topology: {
      ...config.topology,
      gateway: `${hostname()}, process ${process.pid}`,
      gossipTables: () => connections.gossipTables,
      staysActive: scheduler.staysActive,
      ...(initialMembers ? { initialMembers } : {}),
    },
    ...toRepairOptions(config.repair),
  });
}

/** Narrows the type. `openStore` always enables topology administration. */
function requireAdministration({ topology }: AssembledStore): TopologyAdministration {
  if (!topology?.administration) throw new Error('a gateway requires topology administration');
  return topology.administration;
}

function toRepairOptions({
  hints,
  antiEntropy,
  tombstones,
}: Config['repair']): Pick<StoreOptions, 'repair' | 'hints'> {
  return {
    repair: {
      antiEntropyEveryMs: antiEntropy.everySeconds * 1_000,
      tombstoneGraceMs: tombstones.graceMinutes * 60_000,
    },
    hints: {
      enabled: hints.enabled,
      expireMs: hints.expireMinutes * 60_000,
      replayPerSecond: hints.replayPerSecond,
      maxHints: hints.maxPerReplica,
      maxBytes: hints.maxMegabytesPerReplica * 1_048_576,
    },
  };
}

/**
 * Pings every replica and throws if a URL points to the wrong database: a duplicate, a member of another cluster, or
 * two swapped replicas. Acknowledgements from such a database would be meaningless.
 */
async function connectReplicas({ cluster }: AssembledStore): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + connectTimeoutMs;
  const pings = await Promise.allSettled(
    cluster.replicas.map((replica) => replica.ping({ deadlineMs })),
  );
  for (const ping of pings) {
    const error: unknown = ping.status === 'rejected' ? ping.reason : undefined;
    if (error instanceof WrongDatabaseError) throw new Error(error.message);
  }
}

function unavailableReplicas({ cluster }: AssembledStore): UnavailableReplica[] {
  return cluster.replicas.filter(isUnavailable).map(({ id, reason }) => ({ replica: id, reason }));
}

function hasBackgroundWork({ cluster, handoff }: AssembledStore): boolean {
  const { members, topology } = cluster;
  const isHealthy = members.every(({ state, acceptsWrites }) => state === 'UP' && acceptsWrites);
  return !isHealthy || topology.epoch === 0 || topology.move !== undefined || handoff.hasWork;
}
