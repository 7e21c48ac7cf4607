import type { BucketDigest, TokenRange } from '../../replica/buckets.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import {
  bucketBytes,
  findDifferences,
  maxRowCount,
  type Comparison,
  type ReplicaDigests,
} from './compare.ts';
import { AbandonedPromises } from '../abandoned-promises.ts';
import type { StaleCopy } from '../identity/stale-copy.ts';
import type { TrimmableTokens } from './record-trimmer.ts';
import { repairKey } from './repair-key.ts';
import {
  allEqual,
  bucketRequest,
  stepCount,
  partitionSlice,
  type PartitionSlice,
  type RepairKeyspace,
} from './repair-keyspace.ts';
import { maxConcurrentKeys, maxConcurrentPartitions, RepairLimits } from './repair-limits.ts';
import { MisplacedRows } from './misplaced-rows.ts';
import { ringSegments } from './ring-segment.ts';
import { RepairTally, type RepairSummary } from './repair-summary.ts';
import { markVersions } from './unmarked-versions.ts';

export interface AntiEntropyDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Lists the keyspaces of all tenants, including system keyspaces. */
  readonly keyspaces: () => Promise<readonly RepairKeyspace[]>;
}

/** Filters for a repair run. An omitted field matches everything. */
export interface RepairScope {
  readonly tenant?: string | undefined;
  readonly keyspace?: string | undefined;
  /** Limits the run to partitions for which this replica is a primary. */
  readonly replica?: string | undefined;
}

export interface RepairOptions {
  /** Fraction of time spent working, in (0, 1]. If set, partitions are repaired one at a time. Default: 1. */
  readonly share?: number | undefined;
  readonly staleCopy?: StaleCopy | undefined;
  /** Compares only partitions that are being moved. */
  readonly onlyMoving?: true | undefined;
  /** Skips the replicas that a partition is moving to, because the mover fills them in bulk at its own rate. */
  readonly skipJoiningReplicas?: true | undefined;
  /** Includes non-voting replicas, to bring them up to date. */
  readonly forRepair?: true | undefined;
  readonly callTimeoutMs?: number | undefined;
  /** Called after each ring segment. */
  readonly onProgress?: ((progress: RepairProgress) => void) | undefined;
}

export interface RepairProgress {
  readonly keyspace: RepairKeyspace;
  /** Steps completed across all keyspaces. */
  readonly done: number;
  readonly total: number;
  readonly summary: RepairSummary;
}

export interface PassOptions extends RepairOptions {
  readonly replica?: string | undefined;
  /** Approximate number of rows per replica that one statement should cover. */
  readonly segmentRows?: number;
  readonly from?: number;
  /** The members that are searched for misplaced rows, besides the primaries. Default: none. */
  readonly bystanders?: readonly Replica[] | undefined;
  /** Shared with concurrent passes. Default: limits for this pass alone. */
  readonly limits?: RepairLimits;
  /** Finds the cells with idempotency records up to `upToUs`. `trim` is called for each segment that had no error. */
  readonly trimming?: {
    readonly upToUs: number;
    readonly trim: (tokens: TrimmableTokens, segment: TokenRange) => Promise<void>;
  };
  /** Called after each segment with the first unfinished step. Return false to stop the pass. */
  readonly onSegment?: (reached: number, result: RepairSummary) => Promise<boolean>;
}

interface DifferingSlice {
  readonly slice: PartitionSlice;
  readonly replicaDigests: ReplicaDigests;
}

const defaultCallTimeoutMs = 20_000;
/** Caps the delay between segments, because a pass cannot be stopped during it. */
const maxDelayMs = 2_000;
const defaultSegmentRows = 20_000;
const tokenBackfillRows = 500;

/**
 * Compares the primaries of each partition and merges their differences.
 *
 * One statement per replica returns digests for a ring segment of many partitions. Only differing buckets are
 * subdivided, and only differing keys are read. All N primaries are compared together rather than pairwise.
 */
export class AntiEntropy {
  readonly #deps: AntiEntropyDeps;
  /** Row density measured in the last segment, by keyspace. */
  readonly #rowsPerStep = new Map<string, number>();
  readonly #abandonedPromises: AbandonedPromises;
  readonly #misplacedRows: MisplacedRows;

  constructor(deps: AntiEntropyDeps) {
    this.#deps = deps;
    this.#abandonedPromises = new AbandonedPromises(deps);
    this.#misplacedRows = new MisplacedRows(deps);
  }

  /** Runs a repair now, without taking a lease. Rejects if the keyspaces cannot be listed. */
  async run(scope: RepairScope, options: RepairOptions = {}): Promise<RepairSummary> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    const keyspaces = await this.#deps.keyspaces();
    const selected = keyspaces.filter(
      ({ tenant, name }) =>
        (scope.tenant === undefined || tenant === scope.tenant) &&
        (scope.keyspace === undefined || name === scope.keyspace),
    );
    const total = selected.reduce((sum, keyspace) => sum + stepCount(keyspace), 0);
    const tally = new RepairTally();
    let stepsDone = 0;
    for (const keyspace of selected) {
      const onSegment = async (reached: number, result: RepairSummary): Promise<boolean> => {
        tally.add(result);
        tally.elapsedMs = clock.monotonicMs() - startMs;
        options.onProgress?.({ keyspace, done: stepsDone + reached, total, summary: tally });
        return true;
      };
      const bystanders = scope.replica === undefined ? keyspace.voters?.() : [];
      await this.pass(keyspace, { ...options, replica: scope.replica, bystanders, onSegment });
      stepsDone += stepCount(keyspace);
    }
    tally.elapsedMs = clock.monotonicMs() - startMs;
    return tally;
  }

  async pass(keyspace: RepairKeyspace, options: PassOptions): Promise<RepairSummary> {
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const name = `${keyspace.tenant}/${keyspace.storageName}`;
    const steps = stepCount(keyspace);
    const total = new RepairTally();
    const nextLength = () => this.#segmentLength(name, steps, options.segmentRows);
    for (const { tokens, end, length } of ringSegments(steps, options.from ?? 0, nextLength)) {
      const segmentStartMs = clock.monotonicMs();
      const result = new RepairTally();
      const rows = await this.#compareSegment(keyspace, tokens, { ...options, tally: result });
      if (rows !== undefined) this.#rowsPerStep.set(name, rows / length);
      for (const kind of ['compared', 'different', 'repaired', 'refused', 'failed'] as const)
        metrics.antiEntropyKeys.inc({ kind }, result[kind]);
      total.add(result);
      if ((await options.onSegment?.(Math.floor(end), result)) === false) break;
      const { share = 1 } = options;
      const workedMs = clock.monotonicMs() - segmentStartMs;
      if (share < 1) await clock.sleep(Math.min(maxDelayMs, workedMs * (1 / share - 1)));
    }
    total.elapsedMs = clock.monotonicMs() - startMs;
    return total;
  }

  #segmentLength(name: string, steps: number, segmentRows = defaultSegmentRows): number {
    const rowsPerStep = this.#rowsPerStep.get(name);
    if (rowsPerStep === undefined)
      return (Math.ceil(steps / 16) * segmentRows) / defaultSegmentRows;
    return segmentRows / Math.max(rowsPerStep, segmentRows / steps);
  }

  /**
   * Compares all partitions within `tokens` and returns the largest row count of any replica. Returns undefined if none
   * responded, because a count of 0 would make the next segment span the rest of the ring.
   */
  async #compareSegment(
    keyspace: RepairKeyspace,
    tokens: TokenRange,
    options: PassOptions & { tally: RepairTally },
  ): Promise<number | undefined> {
    const { tally, replica, staleCopy } = options;
    const replicasToCompare = (partition: number): readonly Replica[] => {
      const excluded = options.skipJoiningReplicas ? keyspace.joiningReplicasOf(partition) : [];
      return keyspace.primariesOf(partition).filter((primary) => !excluded.includes(primary));
    };
    const primaries = new Map(
      Array.from({ length: keyspace.partitions }, (_, partition) => partition)
        .map((partition) => [partition, replicasToCompare(partition)] as const)
        .filter(
          ([, replicas]) => replica === undefined || replicas.some(({ id }) => id === replica),
        )
        .filter(
          ([partition]) => !options.onlyMoving || keyspace.joiningReplicasOf(partition).length > 0,
        )
        .filter(([partition]) => {
          const { tokens: sliceTokens } = partitionSlice(keyspace, partition, tokens);
          return sliceTokens.from < sliceTokens.to;
        }),
    );
    const digests = await this.#fetchDigests(keyspace, tokens, { ...options, primaries });
    const callOptions = (): CallOptions => this.#callOptions(options);
    const segment = { keyspace, tokens, tally, options: callOptions };
    // A non-voting replica's misplaced rows may have been deleted and purged since, so they must not be delivered.
    if (!options.forRepair)
      await this.#misplacedRows.addHints(digests, {
        ...segment,
        mustFindAll: (options.bystanders?.length ?? 0) > 0,
      });
    else if (staleCopy) await this.#misplacedRows.dropPurged(digests, { ...segment, staleCopy });
    const differing: DifferingSlice[] = [];
    for (const [partition, replicas] of primaries) {
      const responses = replicas.flatMap((primary) => {
        const buckets = digests.get(primary);
        return buckets
          ? [[primary, buckets.get(partition) ?? { digest: 0n, count: 0 }] as const]
          : [];
      });
      const replicaDigests = new Map(responses);
      if (responses.length < replicas.length) tally.failed += 1;
      else tally.compared += maxRowCount(replicaDigests.values());
      if (responses.length < 2 || allEqual([...replicaDigests.values()])) continue;
      if (staleCopy && responses.length < replicas.length) continue;
      differing.push({ slice: partitionSlice(keyspace, partition, tokens), replicaDigests });
    }
    await this.#repairAll(keyspace, differing, options);
    if (!options.forRepair)
      await markVersions(this.#deps, keyspace, { holders: digests.keys(), tokens, callOptions });
    if (tally.failed === 0) await options.trimming?.trim(trimmableIn(keyspace, digests), tokens);
    if (digests.size === 0) return undefined;
    return Math.max(
      ...[...digests.values()].map((buckets) =>
        [...buckets.values()].reduce((sum, { count }) => sum + count, 0),
      ),
    );
  }

  /** Fetches the per-partition digests within `tokens` from every replica that responds. */
  async #fetchDigests(
    keyspace: RepairKeyspace,
    tokens: TokenRange,
    options: PassOptions & {
      tally: RepairTally;
      primaries: ReadonlyMap<number, readonly Replica[]>;
    },
  ): Promise<ReadonlyMap<Replica, ReadonlyMap<number, BucketDigest>>> {
    const request = { ...bucketRequest(keyspace, tokens), recordsUpToUs: options.trimming?.upToUs };
    const replicas = new Set([...options.primaries.values(), options.bystanders ?? []].flat());
    const digests = await Promise.all(
      [...replicas].map(async (replica) => {
        try {
          while ((await replica.fillTokens(tokenBackfillRows, this.#callOptions(options))) > 0);
          const buckets = await replica.bucketDigests(request, this.#callOptions(options));
          options.tally.bytes += buckets.size * bucketBytes;
          return [[replica, buckets] as const];
        } catch (error) {
          options.tally.fail(replica.id, error);
          return [];
        }
      }),
    );
    return new Map(digests.flat());
  }

  async #repairAll(
    keyspace: RepairKeyspace,
    slices: readonly DifferingSlice[],
    options: PassOptions & { tally: RepairTally },
  ): Promise<void> {
    const { limits = new RepairLimits() } = options;
    const maxRunning = options.share === undefined ? maxConcurrentPartitions : 1;
    await forEachLimited(slices, maxRunning, (slice) =>
      limits.partitions.run(() => this.#repair({ ...slice, keyspace, limits }, options)),
    );
  }

  async #repair(
    target: DifferingSlice & { keyspace: RepairKeyspace; limits: RepairLimits },
    passOptions: PassOptions & { tally: RepairTally },
  ): Promise<void> {
    const { tally, staleCopy } = passOptions;
    const { keyspace, slice, replicaDigests, limits } = target;
    const options = (): CallOptions => this.#callOptions(passOptions);
    const comparison: Comparison = { keyspace, tally, options };
    const context = { keyspace, tally, staleCopy, abandonedPromises: this.#abandonedPromises };
    try {
      for await (const differences of findDifferences(slice, replicaDigests, comparison)) {
        tally.different += differences.length;
        await forEachLimited(differences, maxConcurrentKeys, (difference) =>
          limits.keys.run(() => repairKey(difference, { ...context, options: options() })),
        );
      }
    } catch (error) {
      tally.fail([...replicaDigests.keys()].map(({ id }) => id).join(', '), error, 1);
    }
  }

  #callOptions({ forRepair, callTimeoutMs = defaultCallTimeoutMs }: RepairOptions): CallOptions {
    return { ...deadlineIn(this.#deps.clock, callTimeoutMs), ...(forRepair ? { forRepair } : {}) };
  }
}

/** Takes each token from one primary. Any of them may be the only one with the records of an LWW key. */
function trimmableIn(
  keyspace: RepairKeyspace,
  digests: ReadonlyMap<Replica, ReadonlyMap<number, BucketDigest>>,
): TrimmableTokens {
  const taken = new Set<string>();
  const take = (name: string): boolean => taken.size < taken.add(name).size;
  return new Map(
    [...digests].map(([replica, buckets]) => [
      replica,
      [...buckets].flatMap(([partition, { trimmable = [] }]) =>
        keyspace.primariesOf(partition).includes(replica)
          ? trimmable.filter((token) => take(`${partition} ${token}`))
          : [],
      ),
    ]),
  );
}
