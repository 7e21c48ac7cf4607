import { isDeepStrictEqual } from 'node:util';
import type { HotModel } from '../../metadata/cluster/cluster-health.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { KeyRange } from '../../../replication/placement/key-range.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { ringPositions } from '../../../replication/placement/range-points.ts';
import { jobLease, type Lease } from '../../../replication/replica/lease.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import { movedKeyRange } from '../change-scope.ts';
import {
  groupByRange,
  holdingsOf,
  type HeldKeyspace,
  type Holdings,
  type Measurement,
} from '../holdings.ts';
import { isUnavailable, pruneDroppedKeyspaces } from '../range-administration.ts';
import { keyspaceId, rangesIn } from '../range-edits.ts';
import type { TopologyRecord } from '../record.ts';
import type { TopologyManager } from '../topology-manager.ts';
import {
  afterActions,
  afterSizeMoves,
  spareRecordBytes,
  withAutomaticEdits,
  type Edits,
} from './automatic-edits.ts';
import { hasHotKeys, loadOf, planRangeActions, type RangeStats } from './balancing-policy.ts';
import { Fullness, fullnessLevels } from './fullness.ts';
import type { HotModels } from './hot-models.ts';
import { LoadHistory, type KeyspaceLoads } from './load-history.ts';
import type { LoadMeter } from './load-meter.ts';
import type { LoadReports } from './load-reports.ts';
import { PeakLoads } from './peak-loads.ts';
import type { RangeSizes } from './range-sizes.ts';
import { hasSpareMembers, isPartitioned, rangeStats, sizedKeyspaces } from './range-stats.ts';
import { planSizeMoves } from './size-policy.ts';

export interface RangeSettings {
  /** If false, only operators change ranges. */
  readonly automatic: boolean;
  readonly splitMegabytes: number;
  readonly splitRequestsPerSecond: number;
}

export interface RangeBalancerDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly manager: TopologyManager;
  readonly sizes: RangeSizes;
  readonly loadReports: LoadReports;
  readonly hotModels: HotModels;
  readonly meter: LoadMeter;
  readonly owner: string;
  readonly settings: RangeSettings;
}

const everyMs = 10_000;
const leaseMs = 30_000;
/** Sizes change slowly. A survey is repeated sooner if it lacks a size, or a keyspace that has load. */
const maxSurveyAgeMs = { complete: 300_000, incomplete: 60_000 };
/** The pause after a topology change, in which operators can start their own, and after they cancel an automatic one. */
const cooldownMs = { finished: 60_000, canceled: 3_600_000 };
/** The balancer can start a move if no other change runs for this long. */
export const balancerTurnMs = cooldownMs.finished + 3 * everyMs;
/** A range that has not been measured for this long is assumed to no longer exist. */
const peakTtlMs = 600_000;
/** A gateway reports a keyspace only if its load reaches this fraction of the split threshold. */
const minReportedShare = 0.02;

/** All keyspaces and their sizes. It is empty if there is nothing to balance. */
interface Survey {
  readonly atMs: number;
  readonly members: string;
  readonly measured: ReadonlyMap<Keyspace, Measurement | undefined>;
}

/** A change of ranges, and the actions in it as they are logged. */
interface Plan {
  readonly edits: Edits;
  readonly actions: readonly object[];
}

/** A survey applied to one topology. */
interface View {
  readonly survey: Survey;
  readonly topology: Topology;
  readonly holdings: Holdings;
  /** The keyspaces that may need a split or a merge even without load. */
  readonly watched: readonly string[];
  /** Set once the size policy has found nothing to move. */
  isAtRest: boolean;
}

/**
 * Splits, merges and moves ranges by size and load. Every gateway reports its load, and the lease holder acts on it.
 * Two concurrent holders are safe, because a change is applied by consensus, and only in the epoch it was planned for.
 */
export class RangeBalancer {
  readonly #deps: RangeBalancerDeps;
  readonly #lease: Lease;
  readonly #splitBytes: number;
  readonly #peaks = new PeakLoads();
  readonly #history = new LoadHistory();
  #view: View | undefined;
  #cooldownUntilMs = -Infinity;
  /** The move that this gateway started, until it has ended. */
  #started: { readonly members: string; readonly edits: Edits } | undefined;

  constructor(deps: RangeBalancerDeps) {
    const { clock, cluster, owner, settings } = deps;
    this.#deps = deps;
    this.#splitBytes = settings.splitMegabytes * 1_048_576;
    const replicas = () => cluster.members;
    this.#lease = jobLease('topology/ranges', { clock, owner, leaseMs, replicas });
  }

  start(): Loop {
    const { clock, log } = this.#deps;
    return repeat({ clock, log, name: 'ranges', everyMs }, () => this.pass());
  }

  /** Publishes this gateway's load, then balances all ranges if it holds the lease. */
  async pass(): Promise<void> {
    const { clock, meter, loadReports, hotModels, settings, cluster, manager } = this.#deps;
    if (cluster.topology.epoch === 0) return;
    await loadReports.publish(meter, minReportedShare * settings.splitRequestsPerSecond);
    if (!settings.automatic || !(await this.#lease.tryAcquire())) return;
    const loads = await loadReports.collect();
    const earlier = this.#history.record(loads, clock.monotonicMs());
    if (!cluster.topology.move) await this.#refreshView(loads);
    await hotModels.observe(this.#findHotModels(loads));
    const [view, record] = [this.#view, manager.current];
    if (record?.change) this.#coolDown(cooldownMs.finished);
    if (!view || record?.epoch !== view.topology.epoch || record.change) return;
    this.#checkStarted(record);
    const mayMove =
      clock.monotonicMs() >= this.#cooldownUntilMs && !cluster.members.some(isUnavailable);
    const plan = this.#planRanges({ view, record, mayMove }, loads, earlier);
    if (plan.edits.size > 0) await this.#apply(record, plan);
    else if (mayMove && !view.isAtRest) await this.#apply(record, this.#planSizes(view));
  }

  async #refreshView(loads: KeyspaceLoads): Promise<void> {
    const { clock, cluster } = this.#deps;
    const old = this.#view;
    const isComplete =
      old?.holdings.isComplete && [...loads.keys()].every((id) => old.holdings.keyspaces.has(id));
    const isFresh =
      old?.survey.members === membersOf(cluster.topology) &&
      clock.monotonicMs() - old.survey.atMs <
        maxSurveyAgeMs[isComplete ? 'complete' : 'incomplete'];
    const survey = isFresh ? old.survey : await this.#survey();
    const { topology } = cluster;
    if (topology.move || (survey === old?.survey && topology === old.topology)) return;
    const holdings = holdingsOf(topology, survey.measured);
    const watched = [...holdings.keyspaces].flatMap(([id, { ranges }]) =>
      ranges.some(({ isAutomatic, bytes = 0 }) => isAutomatic ?? bytes > this.#splitBytes)
        ? id
        : [],
    );
    this.#view = { survey, topology, holdings, watched, isAtRest: !holdings.isComplete };
  }

  async #survey(): Promise<Survey> {
    const { clock, cluster, directory, sizes, log } = this.#deps;
    await pruneDroppedKeyspaces(this.#deps);
    const keyspaces = await directory.all();
    const { topology } = cluster;
    if (spareRecordBytes(topology) < 4_096)
      log.warn('the list of ranges is nearly full; raise topology.ranges.splitMegabytes');
    const hasWork = keyspaces.some(
      (keyspace) =>
        hasSpareMembers(topology, keyspace) && cluster.partitionerOf(keyspace) === 'RANGE',
    );
    const measured = hasWork ? await sizes.of(keyspaces) : new Map();
    return { atMs: clock.monotonicMs(), members: membersOf(topology), measured };
  }

  /** Plans the splits and merges of all keyspaces, and at most one action that moves data. */
  #planRanges(
    { view, record, mayMove }: { view: View; record: TopologyRecord; mayMove: boolean },
    loads: KeyspaceLoads,
    earlier: KeyspaceLoads | undefined,
  ): Plan {
    const { clock, settings } = this.#deps;
    const stats = [...new Set([...loads.keys(), ...view.watched])].flatMap((id) => {
      const held = view.holdings.keyspaces.get(id);
      if (!held || !hasSpareMembers(view.topology, held.keyspace)) return [];
      return { id, held, ranges: this.#statsOf(held, loads, earlier) };
    });
    this.#peaks.evictBefore(clock.monotonicMs() - peakTtlMs);
    const replicaLoads = new Map(record.members.map(({ id }) => [id, 0]));
    // A range's load counts in full on each of its replicas.
    for (const range of stats.flatMap(({ ranges }) => ranges))
      for (const id of range.replicas)
        replicaLoads.set(id, (replicaLoads.get(id) ?? 0) + loadOf(range));
    const fullness = new Fullness(view.holdings, this.#splitBytes);
    const edits = new Map<Keyspace, readonly KeyRange[]>();
    const logged: object[] = [];
    let [canMove, spareBytes] = [mayMove, stats.length > 0 ? spareRecordBytes(record) : 0];
    for (const { id, held, ranges } of stats) {
      const { keyspace, copies } = held;
      const actions = planRangeActions(ranges, {
        ...{ splitBytes: this.#splitBytes, splitPerSecond: settings.splitRequestsPerSecond },
        ...{ replicaLoads, isPartitioned: isPartitioned(keyspace) },
        replicaSetsOf: () => ringPositions(record.members, copies).map((one) => one.primaries),
        mayReceive: (member, bytes) => canMove && fullness.of(member, bytes) <= fullnessLevels.full,
      });
      if (actions.length === 0) continue;
      const next = afterActions(record, keyspace, actions);
      const growth = JSON.stringify(next).length - JSON.stringify(record.ranges?.[id] ?? 0).length;
      if (growth > spareBytes) continue;
      spareBytes -= growth;
      canMove &&= actions.every(({ act }) => act === 'split');
      edits.set(keyspace, next);
      logged.push(...actions.map((action) => ({ ...namesOf(keyspace), ...action })));
    }
    return { edits, actions: logged };
  }

  #statsOf(
    held: HeldKeyspace,
    loads: KeyspaceLoads,
    earlier: KeyspaceLoads | undefined,
  ): readonly RangeStats[] {
    const id = keyspaceId(held.keyspace);
    const load = { now: loads.get(id) ?? [], earlier: earlier?.get(id) };
    const nowMs = this.#deps.clock.monotonicMs();
    return rangeStats(held, load, this.#splitBytes).map((range, index) => {
      const name = `${id}\0${range.from}\0${held.ranges[index]?.to ?? ''}`;
      return { ...range, peak: this.#peaks.record(name, loadOf(range), nowMs) };
    });
  }

  #planSizes(view: View): Plan {
    const { topology, holdings } = view;
    const moves = planSizeMoves(sizedKeyspaces(topology, holdings), {
      ...{ ...holdings, members: topology.members, splitBytes: this.#splitBytes },
      spareRecordBytes: spareRecordBytes(topology),
    });
    view.isAtRest = moves.length === 0;
    const edits = new Map<Keyspace, readonly KeyRange[]>();
    const actions: object[] = [];
    for (const [id, own] of Map.groupBy(moves, ({ keyspace }) => keyspace)) {
      const keyspace = holdings.keyspaces.get(id)?.keyspace;
      if (!keyspace) continue;
      edits.set(keyspace, afterSizeMoves(rangesIn(topology, keyspace), own));
      for (const { from } of own)
        actions.push({ ...namesOf(keyspace), act: 'move', from, why: 'size' });
    }
    return { edits, actions };
  }

  async #apply({ epoch }: TopologyRecord, { edits, actions }: Plan): Promise<void> {
    const { manager, log } = this.#deps;
    if (edits.size === 0) return;
    try {
      const record = await manager.change((latest) =>
        latest.epoch === epoch ? withAutomaticEdits(latest, edits) : undefined,
      );
      if (record.change) this.#coolDown(cooldownMs.finished);
      const isOwn = [...edits].every(([keyspace, next]) =>
        isDeepStrictEqual(rangesIn(record.change ?? record, keyspace), next),
      );
      if (!isOwn) return;
      if (record.change) this.#started = { members: membersOf(record), edits };
      for (const action of actions) log.info(action, 'range split, merged or moved automatically');
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      log.warn({ ...actions[0], error }, 'automatic range change failed');
    }
  }

  /** Pauses if an operator has canceled this gateway's last move, which it would otherwise start again. */
  #checkStarted(record: TopologyRecord): void {
    const { members, edits = [] } = this.#started ?? {};
    this.#started = undefined;
    const isUndone = [...edits].some(([keyspace, next]) =>
      movedKeyRange(rangesIn(record, keyspace), next),
    );
    if (isUndone && members === membersOf(record)) this.#coolDown(cooldownMs.canceled);
  }

  #coolDown(ms: number): void {
    const untilMs = this.#deps.clock.monotonicMs() + ms;
    this.#cooldownUntilMs = Math.max(this.#cooldownUntilMs, untilMs);
  }

  #findHotModels(loads: KeyspaceLoads): readonly HotModel[] {
    return [...loads].flatMap(([id, all]) => {
      const { keyspace, ranges = [] } = this.#view?.holdings.keyspaces.get(id) ?? {};
      if (!keyspace?.model || isPartitioned(keyspace)) return [];
      // Lists report the empty key, and would cost more if the keys were hashed.
      const samples = (groupByRange(all, ranges).at(-1) ?? []).filter(({ key }) => key !== '');
      if (!hasHotKeys({ samples }, this.#deps.settings.splitRequestsPerSecond)) return [];
      return { tenant: keyspace.tenant, name: keyspace.name, perSecond: loadOf({ samples }) };
    });
  }
}

function namesOf({ tenant, name }: Keyspace): { tenant: string; keyspace: string } {
  return { tenant, keyspace: name };
}

function membersOf({ members }: Pick<Topology, 'members'>): string {
  return members.map(({ id }) => id).join('\n');
}
