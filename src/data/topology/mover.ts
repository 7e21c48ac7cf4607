import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import type { MoveStage } from '../../replication/placement/membership.ts';
import type { AntiEntropy } from '../../replication/repair/anti-entropy/anti-entropy.ts';
import {
  stepCount,
  type RepairKeyspace,
} from '../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { RepairSummary } from '../../replication/repair/anti-entropy/repair-summary.ts';
import { copyRows } from '../../replication/repair/hand-over/copy-rows.ts';
import { handOver } from '../../replication/repair/hand-over/hand-over.ts';
import type { WalkOptions } from '../../replication/repair/hand-over/walk.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import { jobLease, type Lease } from '../../replication/replica/lease.ts';
import { ReplicaError } from '../../replication/replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import { withoutLost } from './change-scope.ts';
import { changedCopies, recordCopies } from './copy-changes.ts';
import type { MoveThrottle } from './move-throttle.ts';
import { includeLateKeyspaces } from './plan-regions.ts';
import { keyspaceId } from './range-edits.ts';
import { advanceChange, isAutomatic, type TopologyRecord } from './record.ts';
import { adoptedWithinMs, type TopologyManager } from './topology-manager.ts';

export interface MoverDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly cluster: Cluster;
  readonly manager: TopologyManager;
  readonly antiEntropy: Pick<AntiEntropy, 'pass'>;
  readonly keyspaces: () => Promise<readonly RepairKeyspace[]>;
  readonly directory: Pick<Directory, 'all' | 'setCopies' | 'setReplicationFactor'>;
  readonly startQueued: () => Promise<void>;
  readonly owner: string;
  readonly throttle: Pick<MoveThrottle, 'reset' | 'wait'>;
  readonly timing: MoverTiming;
}

export interface MoverTiming {
  readonly everyMs: number;
  /** Time that gateways get to adopt a new epoch before the replicas fence the previous one. */
  readonly adoptMs: number;
  readonly leaseMs: number;
}

export const defaultMoverTiming: MoverTiming = {
  everyMs: 1_000,
  adoptMs: adoptedWithinMs,
  leaseMs: 30_000,
};

/** Fencing waits for running writes, whose own timeouts are shorter than this. */
const fenceTimeoutMs = 35_000;
const callTimeoutMs = 5_000;
/** Renewing often lets a mover that was frozen notice quickly that it has lost the lease. */
const renewEveryMs = 2_000;
/** Rows per comparison segment. It is small because all replicas are queried concurrently. */
const compareSegmentRows = 500;

/** Aborts work on a stage that was paused, canceled, finished or taken over by another gateway. */
class Superseded extends Error {}

/**
 * Carries out topology changes. Every gateway runs a mover. A lease avoids duplicate work, but safety does not depend
 * on it, because every step is idempotent.
 *
 * FILL: copy rows in bulk. Requests do not use the new replicas yet, so reads need not repair them.
 *
 * JOINT: writes go to both the old and the new replicas, and older epochs are fenced. The join of all old members
 * therefore contains every write that was or may still be acknowledged. Once the new replicas hold that join, the old
 * ones are no longer needed.
 *
 * NEW: hand over what remains on the old replicas once more, and delete it there.
 */
export class Mover {
  readonly #deps: MoverDeps;
  readonly lease: Lease;
  /** Totals across all changes since this gateway started. */
  readonly copied = { keys: 0, bytes: 0 };
  /** Ring steps completed in the stage with this epoch, across all keyspaces. */
  readonly steps = { epoch: 0, done: 0, of: 0 };
  #plan = '';
  #blocker = { epoch: 0, reason: '' };
  #lastLoggedReason = '';
  readonly #onCopied = (keys: number, bytes: number): void => {
    this.copied.keys += keys;
    this.copied.bytes += bytes;
  };
  #hasWork = false;
  /**
   * Members already fenced for this epoch. Retries skip them, because on a busy machine a different member may time out
   * each time.
   */
  #fenced: { readonly epoch: number; readonly ids: Set<string> } = { epoch: 0, ids: new Set() };

  constructor(deps: MoverDeps) {
    const { clock, cluster, owner, timing } = deps;
    this.#deps = deps;
    const replicas = () => cluster.members;
    this.lease = jobLease('topology/mover', { clock, owner, leaseMs: timing.leaseMs, replicas });
  }

  /** True while this gateway is the one that moves the data. */
  get isActive(): boolean {
    return this.#hasWork && this.lease.isHeld;
  }

  /** The reason that the current stage is blocked, for operators; '' if it is not blocked. */
  get waitsFor(): string {
    const { epoch, reason } = this.#blocker;
    return epoch === this.#deps.manager.current?.epoch ? reason : '';
  }

  start(): Loop {
    const { clock, log, timing } = this.#deps;
    return repeat({ clock, log, name: 'mover', everyMs: timing.everyMs }, () => this.pass());
  }

  /** Works on the current stage, if there is one and this gateway gets the lease. */
  async pass(): Promise<void> {
    const { cluster, manager } = this.#deps;
    const record = manager.current;
    if (record?.queued && !record.change) await this.#startQueued(record);
    if (record?.change && record.change.plan !== this.#plan) this.#startPlan(record.change.plan);
    const mayWork = record?.change?.isPaused === false && this.#reachesAll(record);
    this.#hasWork = mayWork && (await this.lease.tryAcquire()) !== undefined;
    if (!record?.change || !this.#hasWork || cluster.topology.epoch !== record.epoch) return;
    const { stage } = record.change;
    await this.lease.renewWhile(() => this.#runStage(record, stage), renewEveryMs);
  }

  async #startQueued(record: TopologyRecord): Promise<void> {
    if (this.#reachesAll(record) && (await this.lease.tryAcquire()))
      await this.lease.renewWhile(this.#deps.startQueued, renewEveryMs);
  }

  /** Does a stage's work and advances to the next stage if it is complete. */
  async #runStage(record: TopologyRecord, stage: MoveStage): Promise<void> {
    const { manager } = this.#deps;
    try {
      this.#setBlocker(record, await this.#doStageWork(record, stage));
    } catch (error) {
      this.#setBlocker(record, error instanceof Superseded ? '' : describeError(error));
      return;
    }
    if (this.#blocker.reason !== '') return;
    if (stage === 'NEW') await this.#saveReplicationFactors(record);
    await manager.change((latest) =>
      isRunningIn(record.epoch, latest) ? advanceChange(latest) : undefined,
    );
  }

  #startPlan(plan: string): void {
    this.#plan = plan;
    this.#deps.throttle.reset();
  }

  /** A gateway cannot fence or clear a member missing from its configuration, so it leaves the work to another. */
  #reachesAll({ change }: TopologyRecord): boolean {
    return this.#deps.cluster.unconfigured.every((id) => change?.lost.includes(id));
  }

  async #saveReplicationFactors(record: TopologyRecord): Promise<void> {
    for (const { id, after } of changedCopies(record))
      if (typeof after === 'number') await this.#deps.directory.setCopies(id, after);
  }

  /** Returns why the stage is incomplete, or '' if it is complete. */
  async #doStageWork(record: TopologyRecord, stage: MoveStage): Promise<string> {
    const lost = record.change?.lost ?? [];
    const members = this.#deps.cluster.members.filter(({ id }) => !lost.includes(id));
    const { epoch } = record;
    const work = {
      FILL: () => this.#fill(epoch, lost),
      JOINT: () => this.#compare(record, lost),
      NEW: () => this.#clear(epoch, members),
    };
    const unfenced = await this.#fenceMembers(epoch, members);
    if (unfenced !== '') return unfenced;
    if (stage === 'FILL' && lost.length > 0) await this.#includeLateKeyspaces(record);
    if (stage !== 'JOINT') await recordCopies(this.#deps.directory, record);
    return work[stage]();
  }

  /** Restarts FILL in a new epoch if the commit missed a keyspace in an abandoned region. */
  async #includeLateKeyspaces(record: TopologyRecord): Promise<void> {
    const { directory, manager } = this.#deps;
    const amended = includeLateKeyspaces({ record, keyspaces: await directory.all() });
    if (!amended) return;
    await manager.change((latest) =>
      isRunningIn(record.epoch, latest)
        ? { ...amended, leaders: latest.leaders, queued: latest.queued }
        : undefined,
    );
    throw new Superseded();
  }

  /** Fences all members against older epochs. Returns the reason for any failure, or ''. */
  async #fenceMembers(epoch: number, members: readonly GuardedReplica[]): Promise<string> {
    const { clock, timing } = this.#deps;
    // Let gateways adopt the new epoch first, so that their requests are not rejected.
    await clock.sleep(timing.adoptMs);
    const options = deadlineIn(clock, fenceTimeoutMs);
    if (this.#fenced.epoch !== epoch) this.#fenced = { epoch, ids: new Set() };
    const { ids } = this.#fenced;
    const results = await Promise.allSettled(
      members.map(async (member) => {
        if (member.state === 'DOWN') throw new Error(member.reason);
        if (ids.has(member.id)) return;
        await member.raiseFence(epoch, options);
        ids.add(member.id);
      }),
    );
    const advice = adviceWhenBlocked(this.#deps.manager.current?.change);
    const unfenced = members.flatMap(({ id }, index) => {
      const outcome = results[index];
      if (outcome?.status !== 'rejected') return [];
      return [`${id} is not ready (${reasonOf(outcome.reason)}): ${advice}`];
    });
    return unfenced.join('; ');
  }

  /** Yields the keyspaces to process, each with callbacks for throttling and progress. */
  async *#keyspaces(epoch: number): AsyncGenerator<[RepairKeyspace, Required<WalkOptions>]> {
    const { clock, keyspaces, manager, throttle } = this.#deps;
    const throttleOrAbort = async (workedMs: number, rows: number): Promise<void> => {
      this.#blocker = { epoch, reason: '' };
      await throttle.wait(workedMs, rows);
      if (!this.isActive || !isRunningIn(epoch, manager.current)) throw new Superseded();
    };
    const affected = await keyspaces();
    // System keyspaces are numerous and tiny, and would dominate the progress figure.
    const userKeyspaces = new Set(affected.filter(({ tenant }) => tenant !== '$system'));
    const of = [...userKeyspaces].reduce((sum, keyspace) => sum + stepCount(keyspace), 0);
    Object.assign(this.steps, { epoch, done: 0, of });
    for (const keyspace of affected) {
      const before = this.steps.done;
      const onProgress = (step: number): void => {
        if (userKeyspaces.has(keyspace)) this.steps.done = before + step;
      };
      yield [keyspace, { clock, throttle: throttleOrAbort, onProgress }];
      onProgress(stepCount(keyspace));
    }
  }

  /** Copies each moving partition from one of its old replicas. */
  async #fill(epoch: number, lost: readonly string[]): Promise<string> {
    for await (const [keyspace, options] of this.#keyspaces(epoch))
      await copyRows(withoutLost(keyspace, lost), { ...options, onCopied: this.#onCopied });
    return '';
  }

  /**
   * Runs anti-entropy on the moving partitions, across all old and new replicas. If a keyspace's copies change, that is
   * every partition: even on the same replicas, a regional majority and a global one need not intersect.
   */
  async #compare(record: TopologyRecord, lost: readonly string[]): Promise<string> {
    const { epoch } = record;
    const recounted = new Set(changedCopies(record).map(({ id }) => id));
    const blockers = new Set<string>();
    for await (const [keyspace, { clock, throttle, onProgress }] of this.#keyspaces(epoch)) {
      let startMs = clock.monotonicMs();
      const onSegment = async (step: number, { compared }: RepairSummary): Promise<boolean> => {
        onProgress(step);
        await throttle(clock.monotonicMs() - startMs, compared);
        startMs = clock.monotonicMs();
        return true;
      };
      const onlyMoving = recounted.has(keyspaceId(keyspace)) ? undefined : true;
      const options = { onlyMoving, segmentRows: compareSegmentRows, onSegment } as const;
      const result = await this.#deps.antiEntropy.pass(withoutLost(keyspace, lost), options);
      for (const [replica, reason] of result.errors) blockers.add(`${replica}: ${reason}`);
      if (result.failed + result.refused > 0)
        blockers.add(`some keys of "${keyspace.name}" could not be synchronized yet`);
    }
    return [...blockers].join('; ');
  }

  /** Hands over and deletes the rows that members no longer own. */
  async #clear(epoch: number, members: readonly GuardedReplica[]): Promise<string> {
    const { clock, cluster } = this.#deps;
    const blockers = new Set<string>();
    for await (const [keyspace, options] of this.#keyspaces(epoch)) {
      // Departing members retain the topology record, to redirect outdated gateways.
      if (keyspace.isKeptByOldReplicas) continue;
      for (const id of await handOver(keyspace, members, options))
        blockers.add(`${id} still holds keys that have moved`);
    }
    const { move } = cluster.topology;
    const leaving = members.filter(({ id }) => move?.members.every((member) => member.id !== id));
    for (const holder of leaving) {
      const hints = await holder.countHints(deadlineIn(clock, callTimeoutMs));
      if (hints.length > 0) blockers.add(`${holder.id} still holds hints for other replicas`);
    }
    return [...blockers].join('; ');
  }

  #setBlocker({ epoch }: TopologyRecord, reason: string): void {
    if (reason !== '' && reason !== this.#lastLoggedReason)
      this.#deps.log.warn({ reason }, 'topology change is blocked; requests are still served');
    this.#lastLoggedReason = reason;
    this.#blocker = { epoch, reason };
  }
}

/** Canceling an automatic change would not help, because the rollback needs the replica too. */
function adviceWhenBlocked(change: TopologyRecord['change']): string {
  if (change && isAutomatic(change))
    return 'fix the cause or, if it is permanently lost, replace it with --accept-loss';
  return change?.stage === 'NEW' ? 'fix the cause' : 'fix the cause or cancel the change';
}

function isRunningIn(epoch: number, record: TopologyRecord | undefined): boolean {
  return record?.epoch === epoch && record.change?.isPaused === false;
}

function describeError(error: unknown): string {
  const replica = error instanceof ReplicaError ? error.replica : undefined;
  return replica === undefined ? reasonOf(error) : `${replica}: ${reasonOf(error)}`;
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
