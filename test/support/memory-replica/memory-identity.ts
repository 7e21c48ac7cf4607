import type { Clock } from '../../../src/base/runtime/clock.ts';
import {
  newerObservation,
  type BootstrapPromise,
  type ServerLocation,
  type ProposerNumber,
  type IdentityStore,
  type RepairCause,
  type ReplicaIdentity,
  type MemberStatus,
  type StatusChange,
  type Observation,
} from '../../../src/replication/replica/identity.ts';

/** The identity state that a real database stores on disk. */
export interface IdentityState {
  incarnation: string;
  status: MemberStatus;
  sinceMs: number;
  cause: RepairCause | '';
  cluster: string | undefined;
  name: string | undefined;
  heartbeat: number;
  nextXid: bigint;
  promiseFloor: number;
  /** The fence: the oldest topology epoch that the replica accepts. */
  epoch: number;
  recordedLocation: ServerLocation;
  paused: string | undefined;
  /** The highest transaction ID in the change log. */
  lastLogged: bigint;
  promised: string;
  accepted: string;
  readonly observations: Map<string, Observation>;
  readonly numbers: Map<number, ProposerNumber>;
}

export class MemoryIdentity implements IdentityStore {
  verify: IdentityStore['verify'];
  watermark = 0n;
  /** Belongs to the server, so `save` and `load` do not include it. */
  location: ServerLocation;
  boot = 1;
  /** Overrides `epoch`, to simulate a statement that started before the fence was raised. */
  epochAtStatementStart: number | undefined;
  readonly #clock: Clock;
  #state: IdentityState;
  #lease = { owner: '', untilMs: -Infinity };

  /** Starts as an admitted member unless `isNew` is set. */
  constructor(options: { id: string; incarnation: string; clock: Clock; isNew?: boolean }) {
    const { id, incarnation, clock, isNew = false } = options;
    this.#clock = clock;
    this.location = { server: `server of ${id}`, timeline: 1 };
    const empty = emptyState(incarnation, clock.monotonicMs());
    this.#state = isNew
      ? empty
      : {
          ...empty,
          status: 'admitted',
          cluster: 'in memory',
          name: id,
          recordedLocation: this.location,
        };
  }

  get incarnation(): string {
    return this.#state.incarnation;
  }
  get promiseFloor(): number {
    return this.#state.promiseFloor;
  }
  get epoch(): number {
    return this.epochAtStatementStart ?? this.#state.epoch;
  }
  get latest(): ReplicaIdentity {
    const { incarnation, status, sinceMs, cause, cluster, name } = this.#state;
    const { heartbeat, nextXid, recordedLocation, paused, lastLogged, epoch } = this.#state;
    return {
      ...{
        incarnation,
        status,
        cause,
        cluster,
        name,
        heartbeat,
        nextXid,
        recordedLocation,
        paused,
      },
      isRenumbered: lastLogged >= nextXid,
      epoch,
      clockOffsetMs: 0,
      statusAgeMs: this.#clock.monotonicMs() - sinceMs,
      boot: String(this.boot),
      location: this.location,
    };
  }

  recordCommit(): void {
    const { nextXid, lastLogged } = this.#state;
    this.watermark = nextXid;
    // After a restore from a dump, the log may already hold higher IDs.
    if (nextXid > lastLogged) this.#state.lastLogged = nextXid;
    this.#state.nextXid += 1n;
  }

  raiseFence(epoch: number): void {
    this.#state.epoch = Math.max(this.#state.epoch, epoch);
  }

  raisePromiseFloor(ballot: number): void {
    this.#state.promiseFloor = Math.max(this.#state.promiseFloor, ballot);
  }

  /** Returns a copy of the on-disk state. */
  save(): IdentityState {
    const { observations, numbers } = this.#state;
    return { ...this.#state, observations: new Map(observations), numbers: new Map(numbers) };
  }

  /** Replaces the on-disk state with a saved copy, or with an empty state if `state` is undefined. */
  load(state: IdentityState | undefined, incarnation: string): void {
    this.#state = state
      ? { ...state, observations: new Map(state.observations), numbers: new Map(state.numbers) }
      : emptyState(incarnation, this.#clock.monotonicMs());
    this.watermark = 0n;
  }

  async readIdentity(): Promise<ReplicaIdentity> {
    return this.latest;
  }

  async changeStatus(change: StatusChange): Promise<boolean> {
    const { from, to, incarnation, cluster, name, location, cause, heartbeat, promiseFloor } =
      change;
    const state = this.#state;
    if (state.incarnation !== from.incarnation || state.status !== from.status) return false;
    if (from.boot !== undefined && from.boot !== String(this.boot)) return false;
    if (incarnation !== undefined) this.watermark = 0n;
    this.#state = {
      ...state,
      incarnation: incarnation ?? state.incarnation,
      status: to,
      sinceMs: this.#clock.monotonicMs(),
      cluster,
      name,
      cause,
      recordedLocation: location,
      heartbeat: Math.max(state.heartbeat, heartbeat) + 1,
      promiseFloor: Math.max(state.promiseFloor, promiseFloor),
    };
    return true;
  }

  async bumpHeartbeat({ incarnation, boot }: ReplicaIdentity): Promise<number | undefined> {
    if (incarnation !== this.#state.incarnation || boot !== String(this.boot)) return undefined;
    this.#state.heartbeat += 1;
    return this.#state.heartbeat;
  }

  async resume(): Promise<void> {
    this.#state.paused = undefined;
  }

  async restartLog(): Promise<void> {
    this.#state.lastLogged = 0n;
    this.onLogRestarted();
  }

  async getObservations(): Promise<readonly Observation[]> {
    return [...this.#state.observations.values()];
  }

  async saveObservations(observations: readonly Observation[]): Promise<void> {
    const stored = this.#state.observations;
    for (const observation of observations)
      stored.set(
        observation.replica,
        newerObservation(stored.get(observation.replica), observation),
      );
  }

  async prepareBootstrap(ballot: string): Promise<BootstrapPromise> {
    const state = this.#state;
    const promised = state.status === 'new' && state.promised < ballot;
    if (promised) state.promised = ballot;
    return { promised, accepted: state.accepted, cluster: state.cluster };
  }

  async acceptBootstrap({
    ballot,
    cluster,
  }: {
    ballot: string;
    cluster: string;
  }): Promise<boolean> {
    const state = this.#state;
    if (state.status !== 'new' || state.promised > ballot) return false;
    Object.assign(state, { promised: ballot, accepted: ballot, cluster });
    return true;
  }

  async lease({ owner, forMs }: { owner: string; forMs: number }): Promise<boolean> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#lease.owner !== owner && this.#lease.untilMs > nowMs) return false;
    this.#lease = { owner, untilMs: nowMs + forMs };
    return true;
  }

  /** Hook that lets the owner of the change log clear it. */
  onLogRestarted = (): void => undefined;

  /** Replaced by `MemoryReplica`, which owns the rows. */
  getMaxBallot = async (): Promise<number> => 0;

  claim(number: number, owner: string): string {
    const { numbers } = this.#state;
    const holder = numbers.get(number)?.owner ?? owner;
    numbers.set(number, { number, owner: holder, seenAtMs: this.#clock.nowMs() });
    return holder;
  }

  async getProposerNumbers(): Promise<readonly ProposerNumber[]> {
    return [...this.#state.numbers.values()];
  }

  async saveProposerNumbers(numbers: readonly ProposerNumber[]): Promise<void> {
    for (const incoming of numbers) {
      const existing = this.#state.numbers.get(incoming.number);
      if (!existing || existing.seenAtMs < incoming.seenAtMs)
        this.#state.numbers.set(incoming.number, incoming);
    }
  }
}

function emptyState(incarnation: string, sinceMs: number): IdentityState {
  return {
    incarnation,
    status: 'new',
    sinceMs,
    cause: '',
    cluster: undefined,
    name: undefined,
    heartbeat: 0,
    nextXid: 3n,
    promiseFloor: 0,
    epoch: 0,
    recordedLocation: { server: '', timeline: 0 },
    paused: undefined,
    lastLogged: 0n,
    promised: '',
    accepted: '',
    observations: new Map(),
    numbers: new Map(),
  };
}
