import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { StoreError } from '../../../base/errors.ts';
import { ringPositions } from '../../../replication/placement/range-points.ts';
import { jobLease, type Lease } from '../../../replication/replica/lease.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import { copiesOf } from '../copy-changes.ts';
import { keyspaceId, rangesIn } from '../range-edits.ts';
import { isUnavailable, type RangeAdministration } from '../range-administration.ts';
import { rangeViews } from '../range-view.ts';
import { LoadHistory } from './load-history.ts';
import {
  groupByRange,
  planRangeActions,
  loadOf,
  type RangeStats,
  type RangeAction,
} from './balancing-policy.ts';
import type { LoadMeter } from './load-meter.ts';
import type { LoadReports, LoadSample } from './load-reports.ts';
import { PeakLoads } from './peak-loads.ts';
import type { RangeSizes } from './range-sizes.ts';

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
  readonly ranges: RangeAdministration;
  readonly sizes: RangeSizes;
  readonly loadReports: LoadReports;
  readonly meter: LoadMeter;
  readonly owner: string;
  readonly settings: RangeSettings;
}

const everyMs = 10_000;
const leaseMs = 30_000;
/** Sizes change slowly and are costly to measure, especially with many keyspaces. */
const maxSizeAgeMs = { busy: 300_000, quiet: 3_600_000 };
/** Minimum delay between moves, which gives operators a chance to start their own change. */
const moveCooldownMs = 60_000;
/** A range that has not been measured for this long is assumed to no longer exist. */
const peakTtlMs = 600_000;
/** A gateway reports a keyspace only if its load reaches this fraction of the split threshold. */
const minReportedShare = 0.02;

/**
 * Splits, merges and moves ranges by size and load. Every gateway reports its load, and the lease holder acts on it.
 * Two concurrent holders are safe, because each change is applied to the latest topology record by consensus.
 */
export class RangeBalancer {
  readonly #deps: RangeBalancerDeps;
  readonly #lease: Lease;
  readonly #peaks = new PeakLoads();
  readonly #history = new LoadHistory();
  #cooldownUntilMs = -Infinity;

  constructor(deps: RangeBalancerDeps) {
    const { clock, cluster, owner } = deps;
    this.#deps = deps;
    const replicas = () => cluster.members;
    this.#lease = jobLease('topology/ranges', { clock, owner, leaseMs, replicas });
  }

  start(): Loop {
    const { clock, log } = this.#deps;
    return repeat({ clock, log, name: 'ranges', everyMs }, () => this.pass());
  }

  /** Publishes this gateway's load, then balances all ranges if it holds the lease. */
  async pass(): Promise<void> {
    const { meter, loadReports, settings, cluster } = this.#deps;
    if (cluster.topology.epoch === 0) return;
    await loadReports.publish(meter, minReportedShare * settings.splitRequestsPerSecond);
    if (!settings.automatic || !(await this.#lease.tryAcquire()) || cluster.topology.move) return;
    await this.#deps.ranges.pruneDroppedKeyspaces();
    const loads = await loadReports.collect();
    const earlier = this.#history.record(loads, this.#deps.clock.monotonicMs());
    const keyspaces = (await this.#deps.directory.all()).filter(
      (keyspace) => cluster.partitionerOf(keyspace) === 'RANGE',
    );
    const stats = new Map<Keyspace, readonly RangeStats[]>();
    for (const keyspace of keyspaces) {
      const id = keyspaceId(keyspace);
      stats.set(
        keyspace,
        await this.#collectStats(keyspace, loads.get(id) ?? [], earlier?.get(id)),
      );
    }
    this.#peaks.evictBefore(this.#deps.clock.monotonicMs() - peakTtlMs);
    const replicaLoads = this.#replicaLoads([...stats.values()].flat());
    const splitBytes = settings.splitMegabytes * 1_048_576;
    const splitPerSecond = settings.splitRequestsPerSecond;
    const limitsOf = (keyspace: Keyspace) => {
      const { topology } = cluster;
      const replicaSetsOf = () =>
        ringPositions(topology.members, copiesOf(topology, keyspace)).map(
          ({ primaries }) => primaries,
        );
      return { splitBytes, splitPerSecond, replicaLoads, replicaSetsOf };
    };
    for (const [keyspace, ranges] of stats)
      for (const action of planRangeActions(ranges, limitsOf(keyspace))) {
        if (!(await this.#apply(keyspace, action))) return;
      }
  }

  /** Returns false if a move is now in progress, which blocks all further actions. */
  async #apply(keyspace: Keyspace, action: RangeAction): Promise<boolean> {
    const { clock, cluster, ranges, sizes, log } = this.#deps;
    const { tenant, name } = keyspace;
    const mayMove =
      clock.monotonicMs() >= this.#cooldownUntilMs && !cluster.members.some(isUnavailable);
    if (action.act !== 'split' && !mayMove) return true;
    const { epoch } = cluster.topology;
    const target = { tenant, keyspace: name };
    try {
      if (action.act === 'split') await ranges.split(target, action.at, true);
      if (action.act === 'merge') await ranges.merge(target, action.at);
      if (action.act === 'move') await ranges.move(target, action.from, action.to);
      sizes.invalidate(keyspace);
      if (cluster.topology.epoch === epoch) return true;
      log.info({ ...target, ...action }, 'range split, merged or moved automatically');
      if (!cluster.topology.move) return true;
      this.#cooldownUntilMs = clock.monotonicMs() + moveCooldownMs;
      return false;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      log.warn({ ...target, ...action, error }, 'automatic range change failed');
      return error.code !== 'CONTENDED';
    }
  }

  async #collectStats(
    keyspace: Keyspace,
    samples: readonly LoadSample[],
    earlier: readonly LoadSample[] | undefined,
  ): Promise<readonly RangeStats[]> {
    const { cluster, clock, sizes, settings } = this.#deps;
    const isQuiet = samples.length === 0;
    const ageMs = isQuiet ? maxSizeAgeMs.quiet : maxSizeAgeMs.busy;
    const measured = await sizes.of(keyspace, ageMs).catch(() => undefined);
    const ranges = rangesIn(cluster.topology, keyspace);
    // Replica sets matter only for ranges with load.
    const views = isQuiet ? [] : rangeViews(cluster.topology, keyspace);
    const loads = groupByRange(samples, ranges);
    const before = earlier && groupByRange(earlier, ranges);
    return Promise.all(
      ranges.map(async ({ from, isAutomatic = false }, index): Promise<RangeStats> => {
        const rangeSamples = loads[index] ?? [];
        const size = measured?.get(from);
        const isLarge = size && size.bytes > settings.splitMegabytes * 1_048_576;
        const to = ranges[index + 1]?.from;
        const middle = isLarge
          ? await sizes
              .findMiddleKey(keyspace, { from, to, keys: size.keys })
              .catch(() => undefined)
          : undefined;
        const name = `${keyspaceId(keyspace)}\0${from}\0${to ?? ''}`;
        const peak = this.#peaks.record(
          name,
          loadOf({ samples: rangeSamples }),
          clock.monotonicMs(),
        );
        const replicas = views[index]?.replicas ?? [];
        const load = { samples: rangeSamples, earlier: before?.[index], peak };
        return { from, isAutomatic, replicas, bytes: size?.bytes, middle, ...load };
      }),
    );
  }

  /** Sums the load per member. A range's load counts in full on each of its replicas. */
  #replicaLoads(ranges: readonly RangeStats[]): ReadonlyMap<string, number> {
    const loads = new Map(this.#deps.cluster.topology.members.map(({ id }) => [id, 0]));
    for (const range of ranges)
      for (const id of range.replicas) loads.set(id, (loads.get(id) ?? 0) + loadOf(range));
    return loads;
  }
}
