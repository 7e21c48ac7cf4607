import type { Deps } from '../../../replication/coordinator/deps.ts';
import { agreeOnStoredDocuments } from '../../../replication/coordinator/find/agreement.ts';
import { satisfiesGroups } from '../../../replication/coordinator/region-quorum.ts';
import { requiredResponses } from '../../../replication/coordinator/range/range-quorum.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { IndexState, StoredKeyspace } from '../../../replication/replica/index-store.ts';
import { deadlineIn, withTimeout } from '../../../base/runtime/deadline.ts';
import type { FailureLog } from '../../../base/runtime/failure-log.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { obstacleOf, reasonOf } from '../jobs/job.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { ClaimBuilder } from '../unique/claim-builder.ts';
import { runBackfill, type BackfillDeps } from './backfill.ts';
import {
  withBuildResult,
  withConverted,
  withReady,
  withVersionAbove,
} from '../../metadata/indexes/catalog-changes.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import { catalogOf } from './index-lookup.ts';
import { checkBuiltLists } from './list-build-check.ts';
import type { RecentRow } from './recent-rows.ts';

export interface KeyspaceBuildDeps extends BackfillDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly failures: FailureLog;
  readonly claimBuilder: Pick<ClaimBuilder, 'run'>;
  /** Called with the new record after the build of an index has failed. */
  readonly onBuildFailed: (keyspace: Keyspace) => Promise<unknown>;
}

/** The state of the build on one replica, as seen by this gateway. */
interface ReplicaBuild {
  /** Set while this gateway is working on the replica. */
  work: Promise<void> | undefined;
  /** The IDs of the indexes that the replica can scan. */
  ready: readonly string[];
  isDone: boolean;
  /** True if the replica was last seen without the catalog or with an unfinished backfill. */
  isBehind: boolean;
  /** Consecutive failed attempts. */
  failures: number;
  /** Set after yielding to another gateway: the backfill's position, and when it was first seen there. */
  watched: { readonly after: string | undefined; readonly sinceMs: number } | undefined;
}

const callTimeoutMs = 5_000;
/** Installing waits for running writes, whose own timeouts are shorter than this. */
const installTimeoutMs = 35_000;
/** How long the first page waits for the catalog to reach the other replicas, if it needs them. */
const fenceWaitMs = 500;
/** Keys on which the replicas differ are repaired concurrently. */
const agreementKeys = 100;
/** How long a page waits for the other replicas' backfills to read its keys, and how often it checks. */
const peerWait = { maxMs: 100, stepMs: 10 };
/** Longer than the longest pause between another gateway's pages. */
const takeOverAfterMs = 5_000;
/** After this many failed attempts, a replica no longer delays READY. Its build is still retried. */
const maxFailures = 3;
/** Longer than the longest pause between attempts, so that a failure that repeats is always reported. */
const obstacleMs = 12_000;

/**
 * Brings every member up to one version of a keyspace's catalog, and marks its indexes ready.
 *
 * Progress is stored on each replica and advances by compare-and-swap, so any number of gateways can try. One that
 * loses the swap watches the position, and takes over if it stops moving.
 */
export class KeyspaceBuild {
  readonly #deps: KeyspaceBuildDeps;
  readonly #stored: StoredKeyspace;
  readonly #replicas = new WeakMap<GuardedReplica, ReplicaBuild>();
  /** The IDs of the replicas that have finished every write from before this catalog. */
  readonly #fenced = new Set<string>();
  /** The indexes that this build has marked ready. */
  readonly #markedIds = new Set<string>();
  readonly #abort = new AbortController();
  readonly catalog: IndexCatalog;
  #keyspace: Keyspace;
  #installs: Promise<unknown> = Promise.resolve();
  #marking: Promise<void> = Promise.resolve();
  /** Set while this gateway is claiming the keys of unique indexes, or checking lists. */
  #checking: Promise<void> | undefined;
  #lastFailure: { readonly obstacle: string; readonly atMs: number } | undefined;

  constructor(deps: KeyspaceBuildDeps, keyspace: Keyspace) {
    this.#deps = deps;
    this.#keyspace = keyspace;
    this.#stored = { tenant: keyspace.tenant, storageName: keyspace.storageName };
    this.catalog = catalogOf(keyspace);
  }

  get keyspace(): Keyspace {
    return this.#keyspace;
  }

  /** The reason of this gateway's last failed attempt, if that was recent. */
  get obstacle(): string | undefined {
    const { obstacle, atMs = -Infinity } = this.#lastFailure ?? {};
    return this.#deps.coordinator.clock.monotonicMs() - atMs < obstacleMs ? obstacle : undefined;
  }

  /** True if nothing is left to do until a replica comes back or joins. */
  get isFinished(): boolean {
    const isSettled = (replica: GuardedReplica): boolean => {
      const { work, isDone } = this.#buildOn(replica);
      return !work && (isDone || replica.state === 'DOWN');
    };
    return this.#unreadyIds.length === 0 && this.#deps.cluster.members.every(isSettled);
  }

  /**
   * Starts or resumes the work on each reachable member, with the latest record of the same catalog version. Resolves
   * when the replicas have the catalog or have failed. Never rejects.
   */
  async resume(keyspace: Keyspace): Promise<void> {
    this.#keyspace = keyspace;
    const installs = this.#deps.cluster.members.flatMap((replica) => {
      const build = this.#buildOn(replica);
      if (build.work || replica.state === 'DOWN') return [];
      const installing = this.#install(replica);
      build.work = this.#work(replica, installing).finally(() => (build.work = undefined));
      return [installing];
    });
    const installed = Promise.allSettled(installs);
    // A replica that hangs must delay only the first pages.
    const { clock } = this.#deps.coordinator;
    if (installs.length > 0) this.#installs = withTimeout(clock, installed, fenceWaitMs);
    await Promise.all([installed, this.#markReady()]);
  }

  /** Resolves when the work in flight on these replicas has finished, failed or yielded. Never rejects. */
  async idle(replicas = this.#deps.cluster.members): Promise<void> {
    await Promise.all(replicas.flatMap((replica) => this.#buildOn(replica).work ?? []));
  }

  /** Like `idle`, and also waits for the claims of unique indexes and the checks of lists. */
  async settled(): Promise<void> {
    await this.idle();
    await this.#checking;
  }

  /** Returns whether the replica can serve every index that the directory lists as ready. */
  canServe(replica: GuardedReplica): boolean {
    const { ready } = this.#buildOn(replica);
    const unready = this.#unreadyIds;
    return this.catalog.indexes.every(({ id }) => unready.includes(id) || ready.includes(id));
  }

  stop(): void {
    this.#abort.abort();
  }

  get #unreadyIds(): readonly string[] {
    return this.#unready.map(({ id }) => id);
  }

  get #unready(): readonly Index[] {
    const { indexes = [] } = this.#keyspace;
    return indexes.filter(
      ({ id, isReady, failure }) => !isReady && !failure && !this.#markedIds.has(id),
    );
  }

  #buildOn(replica: GuardedReplica): ReplicaBuild {
    const build = this.#replicas.get(replica) ?? {
      work: undefined,
      ready: [],
      isDone: false,
      isBehind: false,
      failures: 0,
      watched: undefined,
    };
    this.#replicas.set(replica, build);
    return build;
  }

  async #install(replica: GuardedReplica): Promise<Installed> {
    const { clock } = this.#deps.coordinator;
    const { version } = this.catalog;
    let state = await replica.readIndexes(this.#stored, deadlineIn(clock, callTimeoutMs));
    const { incarnation } = replica;
    // A replica shows a catalog before the earlier writes have finished. Only a stored page proves that they have.
    if (state.catalog.version < version || state.backfill?.after === '') {
      this.#fenced.delete(replica.id);
      Object.assign(this.#buildOn(replica), { ready: state.ready, isDone: false, isBehind: true });
      const options = deadlineIn(clock, installTimeoutMs);
      state = await replica.installIndexes(this.#stored, this.catalog, options);
    }
    const isCurrent = state.catalog.version === version;
    if (isCurrent) this.#fenced.add(replica.id);
    const isDone = isCurrent && !state.backfill;
    Object.assign(this.#buildOn(replica), { ready: state.ready, isDone, isBehind: !isDone });
    return { ...state, incarnation };
  }

  async #work(replica: GuardedReplica, installing: Promise<Installed>): Promise<void> {
    const build = this.#buildOn(replica);
    try {
      await this.#advance(replica, await installing);
      build.failures = 0;
    } catch (error) {
      build.failures += 1;
      build.isDone = false;
      this.#logFailure(error, replica);
    }
    await this.#markReady();
  }

  async #advance(replica: GuardedReplica, installed: Installed): Promise<void> {
    const { catalog, backfill, incarnation } = installed;
    const { coordinator, directory } = this.#deps;
    const { clock, log } = coordinator;
    if (catalog.version > this.catalog.version) {
      await directory.changeCatalog(this.#keyspace, (latest) =>
        withVersionAbove(latest, catalog.version, clock.nowMs()),
      );
      return;
    }
    const build = this.#buildOn(replica);
    if (!backfill || this.#isBuiltElsewhere(build, backfill.after)) return;
    const fields = { ...this.#logFields, replica: replica.id };
    const { after, scanned, total } = backfill;
    log.info({ ...fields, scanned, total }, 'index backfill started');
    const outcome = await runBackfill(this.#deps, {
      replica,
      incarnation,
      after,
      keyspace: this.#stored,
      catalog: this.catalog,
      signal: this.#abort.signal,
      beforeWrite: (rows) => this.#agreeOn(rows),
    });
    if (outcome === 'interrupted') {
      build.watched = { after: undefined, sinceMs: clock.monotonicMs() };
      return;
    }
    const ready = this.catalog.indexes.map(({ id }) => id);
    Object.assign(build, { isDone: true, isBehind: false, ready });
    log.info(fields, 'index backfill finished');
  }

  /** Records the backfill's position, and returns whether another gateway has moved it recently. */
  #isBuiltElsewhere(build: ReplicaBuild, after: string): boolean {
    if (!build.watched || after === '') return false;
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    if (build.watched.after !== after) build.watched = { after, sinceMs: nowMs };
    return nowMs - build.watched.sinceMs < takeOverAfterMs;
  }

  /**
   * Writes to a MERGE document from before the index existed may each be on a different majority, so that no replica
   * lists the merged document. Once an index is ready, a majority has been through this for every key.
   *
   * A key needs no call if the backfills of all its primaries have read the same state.
   */
  async #agreeOn(rows: readonly RecentRow[]): Promise<number> {
    if (!this.catalog.merges || this.#unreadyIds.length === 0) return 0;
    const { coordinator, cluster } = this.#deps;
    const { clock, metrics } = coordinator;
    const all = rows.map((row) => ({ row, key: cluster.placeKey(this.#keyspace, row.key) }));
    const isOpen = ({ row, key }: (typeof all)[number]): boolean =>
      !row.isAgreed &&
      // A consensus-only keyspace may have accepted ordinary writes before its settings changed.
      (!key.isConsensusOnly || row.hasOrdinaryVersion) &&
      !key.targets.every(({ replica }) => row.holders.includes(replica.id));
    let sleptMs = 0;
    for (; sleptMs < peerWait.maxMs && all.some(isOpen); sleptMs += peerWait.stepMs)
      await clock.sleep(peerWait.stepMs);
    const open = all.filter(isOpen);
    for (let start = 0; start < open.length; start += agreementKeys) {
      await this.#installs;
      const plan = { startMs: clock.monotonicMs(), ...deadlineIn(clock, callTimeoutMs) };
      const batch = open.slice(start, start + agreementKeys);
      const keys = batch.map(({ key }) => key);
      await agreeOnStoredDocuments(coordinator, keys, { plan, fenced: this.#fenced });
      for (const { row } of batch) row.isAgreed = true;
    }
    metrics.indexBuildAgreements.inc({ source: 'pages' }, all.length - open.length);
    metrics.indexBuildAgreements.inc({ source: 'read' }, open.length);
    return sleptMs;
  }

  /** Calls run one after another, so that replicas that finish together cause one change of the directory. */
  #markReady(): Promise<void> {
    this.#marking = this.#marking
      .then(() => this.#recordReady())
      .then(() => this.#recordConverted())
      .catch((error: unknown) => this.#logFailure(error));
    return this.#marking;
  }

  async #recordReady(): Promise<void> {
    const { coordinator, directory } = this.#deps;
    if (this.#abort.signal.aborted) return;
    const built = this.#unready.filter(({ id }) => this.#isReadyOnEnough(id));
    // Claims can take hours, or wait for a replica, so they come last.
    const checked = [
      ...built.filter((index) => index.checksLists),
      ...built.filter((index) => index.unique),
    ];
    if (checked.length > 0)
      this.#checking ??= this.#checkKeys(checked)
        .catch((error: unknown) => this.#logFailure(error))
        .finally(() => (this.#checking = undefined));
    const ids = built.flatMap((index) => (checked.includes(index) ? [] : [index.id]));
    if (ids.length === 0) return;
    const changed = await directory.changeCatalog(this.#keyspace, (latest) =>
      withReady(latest, ids),
    );
    for (const { id, name } of this.catalog.indexes.filter(({ id }) => ids.includes(id))) {
      this.#markedIds.add(id);
      if (changed) coordinator.log.info({ ...this.#logFields, index: name }, 'index is ready');
    }
  }

  async #recordConverted(): Promise<void> {
    const { cluster, directory } = this.#deps;
    if (!this.#keyspace.indexes?.some(({ isConverting }) => isConverting)) return;
    if (!cluster.members.every((replica) => this.#buildOn(replica).isDone)) return;
    await directory.changeCatalog(this.#keyspace, (latest) =>
      withConverted(latest, this.catalog.version),
    );
  }

  async #checkKeys(indexes: readonly Index[]): Promise<void> {
    const { coordinator, directory, claimBuilder, onBuildFailed } = this.#deps;
    const { clock, log } = coordinator;
    for (const index of indexes) {
      const result = index.unique
        ? await claimBuilder.run(this.#keyspace, index, this.#abort.signal)
        : await checkBuiltLists(this.#deps, this.#keyspace, index, this.#abort.signal);
      if (!result) continue;
      const changed = await directory.changeCatalog(this.#keyspace, (latest) =>
        withBuildResult(latest, index, { ...result, nowMs: clock.nowMs() }),
      );
      if (!changed) continue;
      const fields = { ...this.#logFields, index: index.name };
      if (result.failure) {
        const kind = index.unique ? 'unique index' : 'index';
        log.warn(fields, `${kind} was not built, because existing keys violate it`);
        await onBuildFailed(changed);
        return;
      }
      this.#markedIds.add(index.id);
      log.info(fields, 'index is ready');
    }
  }

  /** Requires every working member, and a majority of every group of primaries; with MERGE, in each region. */
  #isReadyOnEnough(index: string): boolean {
    const { cluster } = this.#deps;
    const isReadyOn = (replica: GuardedReplica | undefined): boolean =>
      replica !== undefined && this.#buildOn(replica).ready.includes(index);
    const isExcused = (replica: GuardedReplica): boolean =>
      replica.state === 'DOWN' || this.#buildOn(replica).failures >= maxFailures;
    if (!cluster.members.every((replica) => isReadyOn(replica) || isExcused(replica))) return false;
    const placed = cluster.placeScan(this.#keyspace);
    // A document that was written at LOCAL_QUORUM may be known only to the backfills of its region.
    const regional = this.catalog.merges ? placed.regions?.flatMap(({ each }) => each) : undefined;
    if (!satisfiesGroups(regional, (id) => isReadyOn(cluster.replica(id)))) return false;
    const need = majority(placed.replicationFactor);
    return placed.groups.every(
      (group) =>
        group.filter((id) => isReadyOn(cluster.replica(id))).length >=
        requiredResponses(placed, group, need),
    );
  }

  get #logFields(): Record<string, unknown> {
    return { tenant: this.#keyspace.tenant, keyspace: this.#keyspace.name };
  }

  #logFailure(error: unknown, replica?: GuardedReplica): void {
    if (this.#abort.signal.aborted) return;
    const { coordinator, failures } = this.#deps;
    const fields = { ...this.#logFields, replica: replica?.id, reason: reasonOf(error) };
    if (replica && !this.#buildOn(replica).isBehind && this.#unready.length === 0) {
      failures.failed(fields, "could not check a replica's indexes; retrying");
      return;
    }
    this.#lastFailure = { obstacle: obstacleOf(error), atMs: coordinator.clock.monotonicMs() };
    coordinator.metrics.indexBuildFailures.inc({ step: replica ? 'backfill' : 'mark_ready' });
    failures.failed(fields, 'index build failed; retrying');
  }
}

interface Installed extends IndexState {
  readonly incarnation: string | undefined;
}
