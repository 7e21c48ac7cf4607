import { minLevelOf } from '../../replica/gateway-level.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';
import {
  isSameInstance,
  newerObservation,
  type RepairCause,
  type ReplicaIdentity,
  type Observation,
} from '../../replica/identity.ts';
import { ReplicaError } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { admitInitialMember, bootstrapCluster, mapFulfilled } from './bootstrap.ts';
import { classifyMember, rejectWrongDatabase, findDataLoss } from './check-identity.ts';

export interface IncarnationsDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly replicas: readonly GuardedReplica[];
  readonly epoch: () => number;
}

interface Examination {
  readonly identity: ReplicaIdentity;
  readonly lastObservation: Observation | undefined;
  readonly deadlineMs: number;
}

/** How long to wait for the other replicas' observations before a replica is checked. */
const observationsTimeoutMs = 500;
const heartbeatTimeoutMs = 1_000;
/** Connecting and examining can outlast a heartbeat, which therefore does not wait for them. */
const reconnectTimeoutMs = 5_000;
const maxAttempts = 5;
/** With three, a zone of three or more replicas stores each observation twice outside its own replica. */
const healthyHoldersPerZone = 3;

/**
 * Tracks the identity of each replica. It examines each database before use, assigns a new incarnation to one that may
 * have lost data, and stores each replica's last observed state in the other replicas.
 *
 * Every identity change is a CAS in the affected database, so all gateways agree.
 */
export class Incarnations {
  readonly #deps: IncarnationsDeps;
  /** The identity that last passed examination, by replica id. */
  readonly #examined = new Map<string, ReplicaIdentity>();
  readonly #running = new Map<string, Promise<ReplicaIdentity>>();
  /** The latest observation of each replica by any gateway. */
  readonly #observations = new Map<string, Observation>();
  /** Observations still to be stored, by destination replica. The one that has waited longest is first. */
  readonly #unsent = new Map<string, Map<string, Observation>>();
  #cluster: string | undefined;
  #bootstrapping: Promise<string> | undefined;

  constructor(deps: IncarnationsDeps) {
    this.#deps = deps;
    for (const replica of deps.replicas) this.watch(replica);
  }

  watch(replica: GuardedReplica): void {
    replica.identityStore.verify = (identity, deadlineMs) =>
      this.#examine(replica, identity, deadlineMs);
  }

  /**
   * Stores new observations in a few other replicas, which take turns. Also detects replicas that another gateway has
   * readmitted or that accept writes again.
   */
  async heartbeat(): Promise<void> {
    const { clock, replicas } = this.#deps;
    const deadlineMs = clock.monotonicMs() + heartbeatTimeoutMs;
    const examined = replicas.filter(({ id }) => this.#examined.has(id));
    const live = examined.filter(({ healthState }) => healthState !== 'DOWN');
    await mapFulfilled(live, (replica) => this.#recheck(replica, deadlineMs));
    await mapFulfilled(live, (replica) =>
      replica.probeWrites(this.#examined.get(replica.id), { deadlineMs }),
    );
    const newObservations = (
      await mapFulfilled(examined, (replica) => this.#observe(replica, deadlineMs))
    ).flat();
    this.#learn(newObservations);
    for (const observation of newObservations)
      for (const { id } of replicas)
        if (id !== observation.replica) this.#queueObservation(id, observation);
    await mapFulfilled(this.#nextHolders(live), async ({ id, identityStore }) => {
      const unsent = this.#unsent.get(id);
      if (!unsent) return;
      this.#unsent.delete(id);
      await identityStore
        .saveObservations([...unsent.values()], { deadlineMs })
        .catch((error: unknown) => {
          for (const observation of unsent.values()) this.#queueObservation(id, observation);
          throw error;
        });
    });
    // A replica that was down, wiped or added after older gateways were locked out must lock them out too.
    const level = Math.max(...examined.map(({ identityStore }) => minLevelOf(identityStore)));
    const unmarked = live.filter(({ identityStore }) => minLevelOf(identityStore) < level);
    if (unmarked.length > 0)
      await mapFulfilled(unmarked, async ({ identityStore }) => {
        await identityStore.excludeLegacyGateways?.(level, deadlineIn(clock, heartbeatTimeoutMs));
      });
  }

  /**
   * Selects the replicas that get their unsent observations now. Each zone has some, so that neither its loss nor its
   * isolation hides the latest ones. A replica that may fail to store them takes no other's turn.
   */
  #nextHolders(live: readonly GuardedReplica[]): readonly GuardedReplica[] {
    const waiting = [...this.#unsent.keys()].flatMap(
      (id) => live.find((one) => one.id === id) ?? [],
    );
    const healthy = waiting.filter(({ state, acceptsWrites }) => state === 'UP' && acceptsWrites);
    const zones = Map.groupBy(healthy, ({ region, zone }) => JSON.stringify([region, zone]));
    const later = [...zones.values()].flatMap((zone) => zone.slice(healthyHoldersPerZone));
    return waiting.filter((replica) => !later.includes(replica));
  }

  /** Records an identity change that this gateway made. */
  admit(replica: GuardedReplica, identity: ReplicaIdentity): void {
    this.#accept(replica, identity);
  }

  #examine(
    replica: GuardedReplica,
    identity: ReplicaIdentity,
    deadlineMs: number,
  ): Promise<ReplicaIdentity> {
    if (isSameInstance(identity, this.#examined.get(replica.id))) return Promise.resolve(identity);
    const key = `${replica.id} ${identity.incarnation} ${identity.boot}`;
    const running = this.#running.get(key);
    if (running) return running;
    const examination = this.#verify(replica, deadlineMs).finally(() => this.#running.delete(key));
    this.#running.set(key, examination);
    return examination;
  }

  async #verify(replica: GuardedReplica, deadlineMs: number): Promise<ReplicaIdentity> {
    const others = this.#deps.replicas.filter((other) => other !== replica);
    await this.#fetchObservations(others, deadlineMs);
    for (let attempt = 1; attempt <= maxAttempts; attempt += 1) {
      // Take the observation first. If the replica advanced after its identity was read, a later observation would look
      // like data loss.
      const lastObservation = this.#lastObservationOf(replica);
      const identity = await replica.identityStore.readIdentity({ deadlineMs });
      const otherIdentities = others.map(({ id, identityStore }) => ({
        id,
        identity: identityStore.latest,
      }));
      rejectWrongDatabase({ id: replica.id, identity }, otherIdentities, this.#cluster);
      this.#cluster ??= otherIdentities.find(
        (other) => other.identity?.status !== 'new' && other.identity?.name === other.id,
      )?.identity?.cluster;
      if (identity.status === 'new')
        await this.#enroll(replica, { identity, lastObservation, deadlineMs });
      else if (await this.#checkMember(replica, { identity, lastObservation, deadlineMs }))
        return this.#accept(replica, identity);
    }
    throw new ReplicaError(
      'REFUSED',
      'another gateway is changing the identity of this replica',
      false,
    );
  }

  /** Adds an empty database to the cluster. */
  async #enroll(
    replica: GuardedReplica,
    { identity, lastObservation, deadlineMs }: Examination,
  ): Promise<void> {
    const why = 'the database is empty but the cluster already exists';
    if (this.#cluster === undefined) await this.#bootstrap(deadlineMs);
    // This replica took part in the bootstrap, and the leading gateway has not admitted it yet.
    else if (identity.cluster === this.#cluster && !lastObservation)
      await admitInitialMember(replica, identity.cluster, deadlineMs);
    else await this.#startRepair(replica, { identity, why, deadlineMs });
  }

  /** Returns true if a member can be used as is. Otherwise takes the corrective step and returns false. */
  async #checkMember(
    replica: GuardedReplica,
    { identity, lastObservation, deadlineMs }: Examination,
  ): Promise<boolean> {
    const lacksWrites = await replica.identityStore.lacksWrites?.(identity, { deadlineMs });
    const { kind, why = '' } = classifyMember({ ...identity, lacksWrites }, lastObservation);
    if (kind === 'behind') await this.#startRepair(replica, { identity, why, deadlineMs });
    else if (kind === 'moved') await this.#adoptMovedDatabase(replica, identity, deadlineMs);
    else if (kind === 'resumed') await replica.identityStore.resume({ deadlineMs });
    else await replica.identityStore.coverEarlierPromises?.(identity, { deadlineMs });
    return kind === 'usable';
  }

  /** Loads observations from the reachable replicas. An unreachable one is queried when it is examined itself. */
  async #fetchObservations(others: readonly GuardedReplica[], deadlineMs: number): Promise<void> {
    const untilMs = Math.min(deadlineMs, this.#deps.clock.monotonicMs() + observationsTimeoutMs);
    const live = others.filter(({ healthState }) => healthState !== 'DOWN');
    await mapFulfilled(live, async ({ identityStore }) => {
      const options = { deadlineMs: untilMs };
      const [, observations] = await Promise.all([
        identityStore.readIdentity(options),
        identityStore.getObservations(options),
      ]);
      this.#learn(observations);
    });
  }

  /** Shares one bootstrap among all replicas that are examined concurrently. */
  async #bootstrap(deadlineMs: number): Promise<void> {
    this.#bootstrapping ??= bootstrapCluster(this.#deps, deadlineMs).finally(() => {
      this.#bootstrapping = undefined;
    });
    const cluster = await this.#bootstrapping;
    this.#cluster ??= cluster;
  }

  /**
   * Handles a database that was moved without data loss. It keeps its vote but gets a new incarnation, because the
   * original may still exist and its change log positions are invalid here.
   */
  async #adoptMovedDatabase(
    { id, identityStore }: GuardedReplica,
    identity: ReplicaIdentity,
    deadlineMs: number,
  ): Promise<void> {
    const { incarnation: before, status, cluster = '', location } = identity;
    if (status === 'admitted') {
      const heartbeat = this.#observations.get(id)?.heartbeat ?? 0;
      const incarnation = this.#deps.random.uuid();
      const member = {
        cluster,
        name: id,
        location,
        cause: '',
        heartbeat,
        promiseFloor: 0,
      } as const;
      const from = { incarnation: before, status };
      const change = { from, to: status, incarnation, ...member };
      if (!(await identityStore.changeStatus(change, { deadlineMs }))) return;
      const fields = { replica: id, before, incarnation };
      this.#deps.log.info(fields, 'replica was moved without data loss');
    }
    if (identity.isRenumbered) await identityStore.restartLog({ deadlineMs });
    if (identity.paused !== undefined) await identityStore.resume({ deadlineMs });
  }

  /** Marks the replica as repairing under a new incarnation. An empty database already has a fresh one. */
  async #startRepair(
    replica: GuardedReplica,
    args: { identity: ReplicaIdentity; why: string; deadlineMs: number },
  ): Promise<void> {
    const { id, identityStore } = replica;
    const { identity, why, deadlineMs } = args;
    // The database may have lost its fence, so fence all past epochs. Always fence epoch 0: it places keys by a
    // gateway's configuration, which may list a replica without data.
    await replica.raiseFence(Math.max(1, this.#deps.epoch()), { deadlineMs });
    const isNew = identity.status === 'new';
    const cause: RepairCause = isNew ? 'empty' : 'copy';
    const { incarnation: before, status, location } = identity;
    const cluster = this.#cluster ?? identity.cluster ?? '';
    const heartbeat = this.#observations.get(id)?.heartbeat ?? 0;
    const hasChanged = await identityStore.changeStatus(
      {
        from: { incarnation: before, status },
        to: 'repairing',
        ...(isNew ? {} : { incarnation: this.#deps.random.uuid() }),
        ...{ cluster, name: id, location, cause, heartbeat, promiseFloor: 0 },
      },
      { deadlineMs },
    );
    if (hasChanged)
      this.#deps.log.warn(
        { replica: id, before, why },
        isNew
          ? 'replica is empty; excluded from quorums until repaired'
          : 'replica may have lost acknowledged writes; excluded from quorums until repaired',
      );
  }

  #accept(replica: GuardedReplica, identity: ReplicaIdentity): ReplicaIdentity {
    this.#cluster ??= identity.cluster;
    this.#examined.set(replica.id, identity);
    replica.setStatus(identity);
    return identity;
  }

  /** Re-reads the identity if the replica may have been readmitted or restarted, or if an observation is ahead of it. */
  async #recheck(replica: GuardedReplica, deadlineMs: number): Promise<void> {
    const { id, identityStore } = replica;
    const { latest } = identityStore;
    const lastObservation = this.#lastObservationOf(replica);
    if (!latest) return;
    const isAhead =
      lastObservation &&
      (lastObservation.heartbeat > latest.heartbeat ||
        lastObservation.incarnation !== latest.incarnation);
    // `latest` alone is not enough, because any identity read refreshes it without accepting the result.
    const isAccepted = replica.state !== 'REPAIRING' && latest.status === 'admitted';
    if (isAccepted && !isAhead && isSameInstance(latest, this.#examined.get(id))) return;
    const identity = await identityStore.readIdentity({ deadlineMs });
    // A new instance is examined when the data path connects, and no read makes it connect to a REPAIRING replica.
    if (!isSameInstance(identity, this.#examined.get(id)))
      void replica.ping(deadlineIn(this.#deps.clock, reconnectTimeoutMs)).catch(() => undefined);
    else if (findDataLoss(identity, lastObservation) === undefined) this.#accept(replica, identity);
    else await this.#verify(replica, deadlineMs);
  }

  /**
   * Returns a new observation if the replica has advanced. This includes a replica that has just gone down, so that its
   * last acknowledgements are recorded.
   */
  async #observe(replica: GuardedReplica, deadlineMs: number): Promise<Observation[]> {
    const { id, identityStore, healthState } = replica;
    const examined = this.#examined.get(id);
    const progress = this.#progressOf(replica);
    if (!examined || !progress) return [];
    if (healthState === 'DOWN') return [progress];
    // Only the examined instance may advance. A restored copy would otherwise catch up with its last observation.
    const heartbeat = await identityStore
      .bumpHeartbeat(examined, { deadlineMs })
      .catch(() => undefined);
    return [{ ...progress, heartbeat: heartbeat ?? progress.heartbeat }];
  }

  /** Returns what this gateway has seen of the examined database, unless the last observation has all of it. */
  #progressOf({ id, identityStore }: GuardedReplica): Observation | undefined {
    const { latest, watermark: xid } = identityStore;
    const examined = this.#examined.get(id);
    if (!examined || examined.incarnation !== latest?.incarnation) return undefined;
    const { incarnation, heartbeat, location } = examined;
    const last = this.#observations.get(id);
    if (last?.incarnation === incarnation) return xid > last.xid ? { ...last, xid } : undefined;
    return { replica: id, incarnation, heartbeat, xid, ...location };
  }

  /** Includes the writes that the replica has acknowledged to this gateway since the last heartbeat. */
  #lastObservationOf(replica: GuardedReplica): Observation | undefined {
    const last = this.#observations.get(replica.id);
    const progress = this.#progressOf(replica);
    return progress ? newerObservation(last, progress) : last;
  }

  #queueObservation(to: string, observation: Observation): void {
    const unsent = this.#unsent.get(to) ?? new Map<string, Observation>();
    this.#unsent.set(to, unsent);
    unsent.set(observation.replica, newerObservation(unsent.get(observation.replica), observation));
  }

  #learn(observations: readonly Observation[]): void {
    for (const observation of observations)
      this.#observations.set(
        observation.replica,
        newerObservation(this.#observations.get(observation.replica), observation),
      );
  }
}
