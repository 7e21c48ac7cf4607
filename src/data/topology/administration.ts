import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import type { Records } from '../metadata/system/system-records.ts';
import { StoreError } from '../../base/errors.ts';
import { createTopology, seatOf } from '../../replication/placement/membership.ts';
import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import { totalCopies, type RegionCopies } from '../../replication/placement/regions.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { plural } from '../../base/runtime/plural.ts';
import { changeView, queuedView, type ChangeView } from './change-view.ts';
import { changeCopies, targetCopiesOf, type CopiesRequest } from './copy-changes.ts';
import type { GatewayRegistry } from './gateway-registry.ts';
import { estimateKeyspaceSizes, countLeftoverKeys } from './keyspace-sizes.ts';
import { LeaderAdministration } from './leaders/leader-administration.ts';
import {
  joiningReplicas,
  lostReplicas,
  planIdOf,
  plannedMembers,
  validateRequest,
} from './plan.ts';
import { targetPartitioner } from './partitioner-queue.ts';
import { abandonedRegions, plannedCopies } from './plan-regions.ts';
import type { Candidate, ClusterState, TopologyRequest } from './plan-request.ts';
import { estimatePlan, type PlanEstimate } from './plan-estimate.ts';
import {
  startChange,
  cancelChange,
  setPaused,
  withoutAutomaticChange,
  type TopologyRecord,
} from './record.ts';
import type { TopologyManager } from './topology-manager.ts';
import {
  isUnavailable,
  type RangeAdministration,
  type RangeAdmin,
} from './range-administration.ts';
import { progressKey, type PlanRecord, type ProgressRecord } from './change-records.ts';

export interface AdministrationDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly manager: TopologyManager;
  readonly plans: Records<PlanRecord>;
  readonly progress: Records<ProgressRecord>;
  readonly registry: Pick<GatewayRegistry, 'list'>;
  /** Fraction of time that a gateway may spend copying data. */
  readonly share: number;
  readonly ranges: RangeAdministration;
}

/** The estimated effect of a change, and the id with which to commit it. */
export interface TopologyPlan extends PlanEstimate {
  readonly id: string;
  readonly epoch: number;
  readonly expiresAtMs: number;
  /** Replicas whose data will be abandoned. */
  readonly lost: readonly string[];
}

const planTtlMs = 3_600_000;
const pingTimeoutMs = 2_000;
const maxRejections = 5;
/** Replication factor assumed when partition counts are displayed. */
const defaultReplicationFactor = 3;

export class TopologyAdministration {
  readonly #deps: AdministrationDeps;
  readonly ranges: RangeAdmin;
  readonly leaders: LeaderAdministration;

  constructor(deps: AdministrationDeps) {
    this.#deps = deps;
    this.ranges = deps.ranges;
    this.leaders = new LeaderAdministration(deps);
  }

  /**
   * Validates and estimates a change without starting it. The plan is stored for an hour, so any gateway can commit it.
   * Throws BAD_USER_INPUT, QUORUM_UNAVAILABLE or CONTENDED.
   */
  async plan(request: TopologyRequest): Promise<TopologyPlan> {
    const { clock, cluster, directory, plans, progress, share } = this.#deps;
    const state = await this.#validate(request);
    const { record } = state;
    const keyspaces = await directory.all();
    const sizes = await estimateKeyspaceSizes({ clock, cluster }, keyspaces);
    const { keysPerMinute } = (await progress.find(progressKey).catch(() => undefined)) ?? {};
    const before = createTopology(record);
    const planned = plannedMembers(request, state);
    const { members, lost } = planned;
    const copies = plannedCopies({ record, keyspaces }, planned).after;
    const estimate = estimatePlan(before, members, {
      ...{ sizes, share, keysPerMinute, copies },
      factor: defaultReplicationFactor,
    });
    const id = planIdOf(record.epoch, request, lost);
    const createdAtMs = clock.nowMs();
    await this.#deleteExpiredPlans();
    await plans.change(id, () => ({
      epoch: record.epoch,
      members: seatsOf(record),
      lost: [...lost],
      keysMoving: estimate.keysMoving,
      request: {
        add: [...request.add],
        remove: [...request.remove],
        replace: request.replace.map((pair) => ({ old: pair.old, new: pair.new })),
        acceptLoss: request.acceptLoss,
      },
      createdAtMs,
    }));
    return {
      ...estimate,
      notes: [
        ...estimate.notes,
        ...uncountedNotes(keyspaces.length - sizes.length),
        ...lost.map(lossNote),
        ...abandonedRegions(state, planned).map(abandonedNote),
      ],
      ...{ id, epoch: record.epoch, expiresAtMs: createdAtMs + planTtlMs, lost },
    };
  }

  /**
   * Starts a planned change, which replaces an automatic one. Idempotent while that change is in progress. Throws the
   * same errors as `plan`.
   */
  async commit(id: string): Promise<ChangeView> {
    const { manager, plans, clock } = this.#deps;
    const stored = await this.#record();
    if (stored.change?.plan === id) return this.#view(stored);
    const current = withoutAutomaticChange(stored);
    const plan = await plans.find(id);
    if (!plan || clock.nowMs() - plan.createdAtMs > planTtlMs)
      throw stalePlanError(
        `Plan "${id.slice(0, 64)}" does not exist or has expired (plans last 1 hour)`,
      );
    const matchesPlan = (latest: TopologyRecord): boolean =>
      !latest.change && isMadeFor(latest, plan);
    if (!current.change && !matchesPlan(current))
      throw stalePlanError(`The replicas have changed since plan "${id}" was created`);
    const { request } = plan;
    const state = await this.#validate(request);
    checkLossListed(id, plan, lostReplicas(request, state.candidates));
    const record = await manager.change((found) => {
      const latest = withoutAutomaticChange(found);
      if (!matchesPlan(latest)) return undefined;
      const latestState = { ...state, record: latest };
      const planned = plannedMembers(request, latestState);
      const { before, after } = plannedCopies(latestState, planned);
      const change = { plan: id, to: planned.members, lost: planned.lost, copies: after };
      return startChange({ ...latest, copies: before }, change);
    });
    if (record.change?.plan === id) return this.#view(record);
    throw stalePlanError(`The replicas have changed since plan "${id}" was created`);
  }

  /**
   * Changes a keyspace's replication factor or copies per region online. Throws BAD_USER_INPUT, KEYSPACE_NOT_FOUND, or
   * CONTENDED if another change is in progress.
   */
  async setCopies(tenant: string, name: string, request: CopiesRequest): Promise<void> {
    const keyspace = await this.#deps.directory.require(tenant, name);
    await changeCopies(this.#deps, await this.#record(), keyspace, request);
  }

  setReplicationFactor(tenant: string, name: string, replicationFactor: number): Promise<void> {
    return this.setCopies(tenant, name, { replicationFactor });
  }

  /** Returns the replication factor that the keyspace is moving to, or undefined if its copies are not changing. */
  targetReplicationFactor(keyspace: Keyspace): number | undefined {
    const target = targetCopiesOf(this.#deps.manager.current, keyspace);
    return target === undefined ? undefined : totalCopies(target);
  }

  /** Like `targetReplicationFactor`. Empty if the target is a plain replication factor. */
  targetRegions(keyspace: Keyspace): readonly RegionCopies[] | undefined {
    const target = targetCopiesOf(this.#deps.manager.current, keyspace);
    return typeof target === 'number' ? [] : target;
  }

  partitionerOf(keyspace: Keyspace): PartitionerName {
    return this.#deps.cluster.partitionerOf(keyspace);
  }

  /** Returns the partitioner that the keyspace is moving to, or will move to. Undefined if it is not changing. */
  targetPartitioner(keyspace: Keyspace): PartitionerName | undefined {
    const target = targetPartitioner(this.#deps.manager.current, keyspace);
    return target === this.partitionerOf(keyspace) ? undefined : target;
  }

  /** Counts the keys that a non-member holds. Returns undefined for a member or if the count fails. */
  async countLeftoverKeys(id: string): Promise<number | undefined> {
    const { clock, cluster, directory } = this.#deps;
    const replica = cluster.replica(id);
    if (replica?.state !== 'UP' || cluster.members.includes(replica)) return undefined;
    return directory
      .all()
      .then((keyspaces) => countLeftoverKeys({ clock, cluster }, replica, keyspaces))
      .catch(() => undefined);
  }

  /** Returns the change in progress, or else the queued one. Undefined only if the topology is at rest. */
  async change(): Promise<ChangeView | undefined> {
    const record = await this.#record();
    return record.change ? this.#view(record) : this.#queuedView(record);
  }

  /** Pauses or resumes the change in progress. Returns undefined if there is none. Throws CONTENDED for a queued one. */
  async pause(isPaused: boolean): Promise<ChangeView | undefined> {
    const record = await this.#deps.manager.change((latest) => setPaused(latest, isPaused));
    if (record.change) return this.#view(record);
    if (!isPaused || !record.queued) return this.#queuedView(record);
    throw new StoreError(
      'CONTENDED',
      'The topology change is queued, and cannot be paused before it starts. Try again once it has started, or cancel it.',
    );
  }

  /** Cancels the change in progress, or else the queued one. Throws BAD_USER_INPUT once all data has moved. */
  async cancel(): Promise<ChangeView | undefined> {
    let dropped: ChangeView | undefined;
    const record = await this.#deps.manager.change((latest) => {
      if (latest.change || !latest.queued) return cancelChange(latest);
      dropped = queuedView(latest, []);
      return { ...latest, queued: undefined };
    });
    const { change } = record;
    if (!change) return dropped && { ...dropped, isCancelled: true, notes: [] };
    if (change.isCancelled) return this.#view(record);
    throw new StoreError(
      'BAD_USER_INPUT',
      'It is too late to cancel: all data has moved and the old copies are being deleted. To undo the change, wait for it to finish and plan the reverse change.',
    );
  }

  async #validate(request: TopologyRequest): Promise<ClusterState> {
    const { clock, cluster, directory, registry } = this.#deps;
    const record = withoutAutomaticChange(await this.#record());
    const joining = joiningReplicas(request);
    const keyspaces = await directory.all();
    const inspect = async (replica: GuardedReplica): Promise<Candidate> => {
      const { id, region, zone } = replica;
      await replica.ping(deadlineIn(clock, pingTimeoutMs)).catch(() => undefined);
      const isNew = joining.includes(id) && !record.members.some((member) => member.id === id);
      const shouldCount = isNew && replica.state === 'UP';
      const count = () =>
        countLeftoverKeys({ clock, cluster }, replica, keyspaces).catch(() => undefined);
      const leftover = shouldCount ? await count() : 0;
      // Treat a replica whose count failed as unavailable, even if it responds to other calls.
      const state = leftover === undefined && replica.state === 'UP' ? 'SUSPECT' : replica.state;
      const reason = replica.reason === '' ? undefined : replica.reason;
      return { id, region, zone, state, reason, leftoverKeys: leftover ?? 0 };
    };
    const [gateways, candidates] = await Promise.all([
      registry.list(),
      Promise.all(cluster.replicas.map(inspect)),
    ]);
    const clusterState = { record, candidates, keyspaces, gateways };
    const rejections = validateRequest(request, clusterState);
    const [first] = rejections;
    if (!first) return clusterState;
    const messages = rejections.slice(0, maxRejections).map(({ message }) => message);
    throw new StoreError(first.code, `${messages.join('. ')}.`);
  }

  async #record(): Promise<TopologyRecord> {
    const record = await this.#deps.manager.refresh();
    if (record) return record;
    throw new StoreError(
      'QUORUM_UNAVAILABLE',
      'The topology has not been initialized yet. Make sure that all replicas are reachable, then try again.',
    );
  }

  #queuedView(record: TopologyRecord): ChangeView | undefined {
    const unavailable = this.#deps.cluster.members.filter(isUnavailable).map(({ id }) => id);
    return queuedView(record, unavailable);
  }

  async #view(record: TopologyRecord): Promise<ChangeView> {
    const { plans, progress, registry } = this.#deps;
    const [progressRecord, plan, gateways] = await Promise.all([
      progress.find(progressKey).catch(() => undefined),
      plans.find(record.change?.plan ?? '').catch(() => undefined),
      registry.list(),
    ]);
    const expectedKeys = plan?.keysMoving;
    return changeView(record, {
      progress: progressRecord,
      expectedKeys,
      factor: defaultReplicationFactor,
      gateways,
    });
  }

  /** Runs whenever a plan is created. Plans are too rare to need a background loop. */
  async #deleteExpiredPlans(): Promise<void> {
    const { clock, plans } = this.#deps;
    const isExpired = (plan: PlanRecord): boolean => clock.nowMs() - plan.createdAtMs > planTtlMs;
    for (const { key, record } of await plans.list(''))
      if (isExpired(record)) await plans.change(key, () => 'REMOVED');
  }
}

/** The public methods, so that tests can substitute a fake. */
export type TopologyAdmin = Pick<TopologyAdministration, keyof TopologyAdministration>;

function uncountedNotes(keyspaces: number): readonly string[] {
  return keyspaces === 0
    ? []
    : [
        `The estimates are too low: ${plural(keyspaces, 'keyspace')} could not be counted because a replica did not respond. Create the plan again`,
      ];
}

function lossNote(id: string): string {
  return `Data stored only on "${id}" will be lost permanently`;
}

function abandonedNote(region: string): string {
  return `Region "${region}" will be removed from every keyspace. LOCAL_QUORUM writes that never left it will be lost permanently`;
}

/** Compares members rather than epochs, so that automatic range changes do not invalidate a plan. */
function isMadeFor(record: TopologyRecord, { epoch, members }: PlanRecord): boolean {
  return members ? seatsOf(record).join('\n') === members.join('\n') : record.epoch === epoch;
}

/** A replica may have failed since the plan was made, and the operator has not accepted that loss. */
function checkLossListed(id: string, plan: PlanRecord, lost: readonly string[]): void {
  const unlisted = lost.find((replica) => !plan.lost?.includes(replica));
  if (unlisted !== undefined)
    throw stalePlanError(`Plan "${id}" does not list "${unlisted}" as lost, but it is not UP`);
}

function seatsOf({ members }: TopologyRecord): string[] {
  return members.map((member) => `${member.id} ${seatOf(member)}`);
}

function stalePlanError(reason: string): StoreError {
  return new StoreError('BAD_USER_INPUT', `${reason}. Create a new plan.`, { field: 'plan' });
}
