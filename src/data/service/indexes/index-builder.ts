import { AsyncLocalStorage } from 'node:async_hooks';
import { LRUCache } from 'lru-cache';
import { featureLevels, minLevelOf } from '../../../replication/replica/gateway-level.ts';
import { deadlineIn, withTimeout } from '../../../base/runtime/deadline.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Loop } from '../../../base/runtime/loop.ts';
import type { Job, JobOutcome, JobStatus } from '../jobs/job.ts';
import type { JobRunner } from '../jobs/job-runner.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { ClaimBuilder } from '../unique/claim-builder.ts';
import type { ClaimCleaner } from '../unique/claim-cleaner.ts';
import { CatalogChecks, historyOf, maxConcurrentChecks } from './catalog-checks.ts';
import { readBuildStatus } from './index-status.ts';
import { KeyspaceBuild, type KeyspaceBuildDeps } from './keyspace-build.ts';
import { isFenced } from '../../metadata/keyspaces/older-gateways.ts';

export interface IndexBuildSettings {
  /** Keys per page of a backfill or a verification. */
  readonly pageRows: number;
  /** The largest fraction of a replica's time that backfills use under load, in (0, 1]. */
  readonly share: number;
  /** Interval between checks of every indexed keyspace. With 0, the gateway builds only on request. */
  readonly sweepEveryMs: number;
  /** How long `createIndex` waits for the build. */
  readonly createWaitMs: number;
}

export const defaultIndexBuildSettings: IndexBuildSettings = {
  pageRows: 500,
  share: 0.3,
  sweepEveryMs: 60_000,
  createWaitMs: 1_000,
};

export interface IndexBuilderDeps extends Omit<KeyspaceBuildDeps, 'failures' | 'onBuildFailed'> {
  readonly claimBuilder: ClaimBuilder;
  readonly claimCleaner: ClaimCleaner;
  readonly settings: IndexBuildSettings;
}

interface IndexJob extends Job {
  /** Undefined for the sweep. */
  readonly keyspace?: Keyspace;
}

const sweepJob: IndexJob = { id: 'sweep', tenant: '$system' };
/** Requests can wake the build of a keyspace at most this often. */
const wakeEveryMs = 1_000;
/** A joining replica is normally empty, so its backfill is one page. */
const joinWaitMs = 5_000;
const reportTimeoutMs = 2_000;

/**
 * Keeps the replicas' indexes in line with the directory. Every gateway runs a builder.
 *
 * A build starts when this gateway changes a catalog, or when a request finds a replica without an index. A sweep
 * catches the rest: the gateway on duty runs it periodically, when older gateways are locked out, and whenever a replica
 * comes back, joins or is replaced.
 */
export class IndexBuilder {
  readonly #deps: IndexBuilderDeps & KeyspaceBuildDeps;
  /** The unfinished builds, by tenant and storage name. */
  readonly #builds = new Map<string, KeyspaceBuild>();
  readonly #wokenAtMs = new LRUCache<string, number>({ maxSize: 10_000, sizeCalculation: () => 1 });
  /** Without this, a build of any length would join the trace of the request that started it. */
  readonly #runOutsideRequest = AsyncLocalStorage.snapshot();
  readonly #checks: CatalogChecks;
  #loop: Loop | undefined;
  /** The incarnation of each member that was reachable at the last tick, by ID. */
  #reachable = new Map<string, string | undefined>();
  /** The catalogs that these joining replicas have built. A move that is retried then continues with the others. */
  #prepared = { replicas: '', catalogs: new Set<string>() };
  #lastSweepMs = -Infinity;
  #canDecode = false;
  #isStopped = false;

  constructor(deps: IndexBuilderDeps) {
    const onBuildFailed = (keyspace: Keyspace): Promise<unknown> => {
      deps.claimCleaner.wake();
      return this.#resume(keyspace);
    };
    this.#deps = { ...deps, failures: new FailureLog(deps.coordinator), onBuildFailed };
    this.#checks = new CatalogChecks({ ...deps, clock: deps.coordinator.clock });
  }

  /** False in a cluster that has never had an index. The builder then makes no calls. */
  get mayHaveIndexes(): boolean {
    const { cluster, directory } = this.#deps;
    return (
      directory.hasSeenCatalog ||
      cluster.members.some(
        ({ identityStore }) => minLevelOf(identityStore) >= featureLevels.indexes,
      )
    );
  }

  start(jobs: Pick<JobRunner, 'start'>): void {
    this.#loop = jobs.start<IndexJob>({
      name: 'INDEX_BUILD',
      everyMs: 1_000,
      maxRunning: maxConcurrentChecks,
      isInUse: () => this.mayHaveIndexes,
      list: () => Promise.resolve(this.#listJobs()),
      advance: (job) => this.#advance(job),
      report: (tenant) => this.#report(tenant),
    });
    this.#deps.claimCleaner.start();
  }

  /** Abandons all builds. Another gateway resumes them from the last stored page. */
  stop(): void {
    this.#isStopped = true;
    this.#loop?.stop();
    this.#deps.claimCleaner.stop();
    for (const name of this.#builds.keys()) this.#forget(name);
  }

  /**
   * Builds the indexes of a keyspace whose record was just read or written. Resolves when the work on every reachable
   * member has finished, failed or passed to another gateway; whatever remains is retried in the background. Never
   * rejects.
   */
  async build(keyspace: Keyspace): Promise<void> {
    const name = nameOf(keyspace);
    let build = await this.#resume(keyspace);
    while (build) {
      await build.settled();
      // A later catalog may have replaced this one.
      const latest = this.#builds.get(name);
      build = latest === build ? undefined : latest;
    }
    this.#forgetIfFinished(name);
  }

  /** Makes sure that some gateway is building the keyspace's indexes. Cheap enough to call for every request. */
  readonly wake = (keyspace: Keyspace): void => {
    const name = nameOf(keyspace);
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    if (nowMs - (this.#wokenAtMs.get(name) ?? -Infinity) < wakeEveryMs) return;
    this.#wokenAtMs.set(name, nowMs);
    // The next request or sweep tries again.
    this.#refresh(keyspace).catch(() => undefined);
  };

  /** Checks every indexed keyspace on every member, and starts the builds that are needed. */
  sweep(): Promise<void> {
    return this.#checks.forEachUnbuilt((keyspace) => this.#resume(keyspace));
  }

  /** Installs the catalogs on the replicas that a move is adding. Throws unless they can serve every ready index. */
  async prepareJoiningReplicas(): Promise<void> {
    const { cluster, directory, coordinator } = this.#deps;
    const { joining } = cluster;
    const replicas = joining.map(historyOf).join();
    if (replicas !== this.#prepared.replicas) this.#prepared = { replicas, catalogs: new Set() };
    if (joining.length === 0) return;
    const { catalogs } = this.#prepared;
    await forEachLimited(await directory.all(), maxConcurrentChecks, async (keyspace) => {
      const catalog = `${nameOf(keyspace)}/${keyspace.indexVersion}`;
      if (catalogs.has(catalog)) return;
      const build = await this.#resume(keyspace);
      if (!build) return;
      await withTimeout(coordinator.clock, build.idle(joining), joinWaitMs);
      const behind = joining.find((replica) => !build.canServe(replica));
      if (behind)
        throw new Error(`${behind.id} has not built the indexes of "${keyspace.name}" yet`);
      if (keyspace.indexes?.every(({ isReady }) => isReady)) catalogs.add(catalog);
    });
  }

  #listJobs(): readonly IndexJob[] {
    for (const name of this.#builds.keys()) this.#forgetIfFinished(name);
    this.#deps.coordinator.metrics.indexBuilds.set(this.#builds.size);
    if (this.#builds.size === 0) this.#deps.failures.recovered('index builds recovered');
    const builds = [...this.#builds.values()].map(({ keyspace, catalog }) => ({
      id: `${keyspace.storageName}/${catalog.version}`,
      tenant: keyspace.tenant,
      keyspace,
    }));
    return this.#isSweepDue() ? [...builds, sweepJob] : builds;
  }

  #isSweepDue(): boolean {
    const { cluster, settings, coordinator } = this.#deps;
    const before = this.#reachable;
    const reachable = cluster.members.filter(({ state }) => state !== 'DOWN');
    this.#reachable = new Map(reachable.map(({ id, incarnation }) => [id, incarnation]));
    if (reachable.some(({ id, incarnation }) => !before.has(id) || before.get(id) !== incarnation))
      this.#lastSweepMs = -Infinity;
    const canDecode = isFenced(cluster, 'decodings');
    if (canDecode && !this.#canDecode) this.#lastSweepMs = -Infinity;
    this.#canDecode = canDecode;
    const elapsedMs = coordinator.clock.monotonicMs() - this.#lastSweepMs;
    const isDue = settings.sweepEveryMs > 0 && elapsedMs >= settings.sweepEveryMs;
    return isDue && coordinator.duty.isOnDuty;
  }

  /** Only restarts the work that has failed or yielded. The pages run in the `PageScheduler`, at each replica's rate. */
  async #advance({ keyspace }: IndexJob): Promise<JobOutcome> {
    if (keyspace) {
      await this.#refresh(keyspace);
      return 'RETRY';
    }
    // Set first, so that a replica that comes back during the sweep causes another.
    this.#lastSweepMs = this.#deps.coordinator.clock.monotonicMs();
    await this.sweep().catch((error: unknown) => {
      this.#lastSweepMs = -Infinity;
      throw error;
    });
    return 'IDLE';
  }

  /** Also wakes the builds, so that this gateway soon meets any failure that stops another. */
  async #report(tenant: string): Promise<readonly JobStatus[]> {
    const { directory, coordinator } = this.#deps;
    const building = (await directory.list(tenant)).flatMap((keyspace) =>
      (keyspace.indexes ?? [])
        .filter(({ isReady, failure }) => !isReady && !failure)
        .map((index) => ({ keyspace, index })),
    );
    const statuses: JobStatus[] = [];
    await forEachLimited(
      building.entries(),
      maxConcurrentChecks,
      async ([at, { keyspace, index }]) => {
        const { deadlineMs } = deadlineIn(coordinator.clock, reportTimeoutMs);
        this.wake(keyspace);
        const status = await readBuildStatus(this.#deps, { keyspace, index, deadlineMs });
        statuses[at] = {
          ...status,
          id: `index/${keyspace.name}/${index.name}`,
          keyspaces: [keyspace.name],
          description: `Build ${index.unique ? 'unique ' : ''}index ${keyspace.name}.${index.name}`,
          obstacle: status.obstacle ?? this.#builds.get(nameOf(keyspace))?.obstacle,
        };
      },
    );
    return statuses;
  }

  /** Rereads the record first, so that an outdated one cannot bring back the catalog of a dropped keyspace. */
  async #refresh(keyspace: Keyspace): Promise<void> {
    const latest = await this.#deps.directory.reload(keyspace.tenant, keyspace.name);
    if (latest?.storageName === keyspace.storageName) await this.#resume(latest);
    else this.#forget(nameOf(keyspace));
  }

  /** Resolves once the members have the catalog, or with undefined if there is nothing to build. */
  async #resume(keyspace: Keyspace): Promise<KeyspaceBuild | undefined> {
    const { indexVersion } = keyspace;
    if (indexVersion === undefined || this.#isStopped) return undefined;
    const name = nameOf(keyspace);
    const existing = this.#builds.get(name);
    const build =
      existing && existing.catalog.version >= indexVersion ? existing : this.#track(keyspace);
    const latest = build.catalog.version === indexVersion ? keyspace : build.keyspace;
    await this.#runOutsideRequest(() => build.resume(latest));
    return build;
  }

  #track(keyspace: Keyspace): KeyspaceBuild {
    const name = nameOf(keyspace);
    this.#forget(name);
    const build = new KeyspaceBuild(this.#deps, keyspace);
    this.#builds.set(name, build);
    return build;
  }

  #forgetIfFinished(name: string): void {
    if (!this.#builds.get(name)?.isFinished) return;
    this.#forget(name);
    // The build has skipped these replicas, and they may be back before a tick sees them down.
    for (const { id, state } of this.#deps.cluster.members)
      if (state === 'DOWN') this.#reachable.delete(id);
  }

  #forget(name: string): void {
    this.#builds.get(name)?.stop();
    this.#builds.delete(name);
  }
}

function nameOf({ tenant, storageName }: Keyspace): string {
  return `${tenant}/${storageName}`;
}
