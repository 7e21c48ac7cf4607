import {
  observe,
  probeSent,
  shouldProbe,
  initialHealth,
  type ReplicaHealth,
  type ReplicaHealthState,
  type ReplicaState,
} from '../../placement/failure-detector.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { Tracing } from '../../../base/runtime/tracing.ts';
import type { CallStats, CallType } from './call-stats.ts';
import { CellIndexer } from './cell-indexer.ts';
import type { NewHint } from '../hint-store.ts';
import type { IdentityStore, ReplicaIdentity, MemberStatus } from '../identity.ts';
import {
  NeverSentError,
  IndexNotReadyError,
  InFlightLimitError,
  ConnectTimeoutError,
  ReadOnlyError,
  ReplicaError,
  StalledReplicaError,
  StaleTopologyError,
  ListFenceError,
  UniqueIndexFenceError,
  type CallOptions,
  type CellRef,
  type PrepareResult,
  type Replica,
  type ReplicaFault,
  type ScanPage,
  type ScanRequest,
  type SwapRequest,
  type SwapResult,
  type SimilarScans,
} from '../replica.ts';
import { MaintenanceCalls } from './maintenance-calls.ts';
import { isCutShort, SizeEstimator } from './size-estimator.ts';
import { tracedCall } from './traced-call.ts';
import { Traffic, readLoad, writeLoad, type Load, type InFlightLimits } from './traffic.ts';
import { RecentPositions } from './recent-positions.ts';

const repairingReason = 'the replica is being repaired and does not count toward quorums yet';
const maxCharsTogether = 1_048_576;
const healthyRejections = [
  StaleTopologyError,
  IndexNotReadyError,
  UniqueIndexFenceError,
  ListFenceError,
];

export interface GuardOptions {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly tracing?: Tracing;
  readonly limits?: InFlightLimits;
}

/**
 * Wraps a replica in a circuit breaker, and feeds every call's outcome to the failure detector.
 *
 * While the replica is DOWN, calls fail immediately and only `probe` reaches it. In-flight calls are limited, so a
 * replica that freezes under load cannot exhaust the gateway's memory.
 */
export class GuardedReplica extends MaintenanceCalls implements Replica {
  /** The last incarnation under repair that this gateway has given the catalogs of all unique indexes. */
  catalogsInstalledIn: string | undefined;
  readonly positions = new RecentPositions();
  readonly #indexer: CellIndexer;
  readonly #options: GuardOptions;
  #health: ReplicaHealth = initialHealth;
  #status: MemberStatus = 'admitted';
  #isCopy = false;
  #acceptsWrites = true;
  #lastReason = '';
  #lastFault: ReplicaFault | undefined;
  #lastResponseMs = -Infinity;
  readonly #traffic: Traffic;
  readonly #sizes = new SizeEstimator();

  constructor(inner: Replica, options: GuardOptions) {
    super(inner);
    this.#indexer = new CellIndexer(inner, options.clock);
    this.#options = options;
    this.#traffic = new Traffic(options.limits);
  }

  get id(): string {
    return this.inner.id;
  }
  get region(): string | undefined {
    return this.inner.region;
  }
  get zone(): string | undefined {
    return this.inner.zone;
  }
  get incarnation(): string | undefined {
    return this.inner.incarnation;
  }
  get identityStore(): IdentityStore {
    return this.inner.identityStore;
  }
  get state(): ReplicaState {
    const { state } = this.#health;
    return state === 'DOWN' || this.#status === 'admitted' ? state : 'REPAIRING';
  }
  /** The replica's reachability, ignoring whether it is under repair. */
  get healthState(): ReplicaHealthState {
    return this.#health.state;
  }
  /**
   * True if the replica's responses count toward quorums.
   *
   * This class enforces the rule: reads, scans, digests, `prepare` and `claimNumber` are checked both before and after
   * they are sent, unless marked `forRepair`. Callers consult `votes` only to plan ahead.
   */
  get votes(): boolean {
    return this.#status === 'admitted' && this.state !== 'DOWN';
  }
  /** False after the replica rejects a write as read-only, until a write succeeds. */
  get acceptsWrites(): boolean {
    return this.#acceptsWrites;
  }
  /**
   * False for a restored copy that is under repair: it may hold versions that have since been deleted and purged, and
   * minting would spread them. Also false for a wiped replica until it can enforce unique indexes.
   */
  get mayMint(): boolean {
    if (this.#status === 'admitted') return true;
    return !this.#isCopy && this.catalogsInstalledIn === this.incarnation;
  }
  /** Checks whether a read-only replica accepts writes again. */
  async probeWrites(examined: ReplicaIdentity | undefined, options: CallOptions): Promise<void> {
    if (this.#acceptsWrites || !examined) return;
    const heartbeat = await this.identityStore.bumpHeartbeat(examined, options);
    if (heartbeat !== undefined) this.#acceptsWrites = true;
  }
  /** Records the result of verifying the database's identity. */
  setStatus({ status, cause }: Pick<ReplicaIdentity, 'status' | 'cause'>): void {
    this.#status = status;
    this.#isCopy = cause !== 'empty';
  }
  /** Moving average over successful calls. Undefined before the first one. */
  get latencyMs(): number | undefined {
    return this.#health.latencyMs;
  }
  hasRespondedWithin(ms: number): boolean {
    return this.#options.clock.monotonicMs() - this.#lastResponseMs <= ms;
  }
  hasRespondedSince(atMs: number): boolean {
    return this.#lastResponseMs >= atMs;
  }
  /** The reason that the replica is not UP, or '' if it is. */
  get reason(): string {
    if (this.state === 'REPAIRING') return repairingReason;
    return this.state === 'UP' ? '' : this.#lastReason;
  }

  statsFor(type: CallType): CallStats {
    return this.#traffic.statsFor(type);
  }
  /** True if the in-flight limit is reached. Further calls are rejected immediately. */
  get isFull(): boolean {
    return this.#traffic.isFull;
  }
  isFullFor(tenant: string): boolean {
    return this.#traffic.isFullFor(tenant);
  }
  plausibleRowBytes: SizeEstimator['plausibleRowBytes'] = (keyspace) =>
    this.#sizes.plausibleRowBytes(keyspace);

  ping(options: CallOptions): Promise<ReplicaIdentity> {
    return this.guard('ping', () => this.inner.ping(options));
  }
  read: Replica['read'] = (ref, options) => {
    const send = async () => {
      const cell = await this.inner.read(ref, options);
      this.#sizes.recordRead([ref], [cell]);
      return cell;
    };
    return this.#requireVote(options, () => this.#measure('read', this.#readLoad([ref]), send));
  };
  readMany: Replica['readMany'] = (refs, options) => {
    const send = async () => this.#sizes.recordRead(refs, await this.inner.readMany(refs, options));
    return this.#requireVote(options, () => this.#measure('read_many', this.#readLoad(refs), send));
  };
  readDigests: Replica['readDigests'] = (refs, options) => {
    const send = () => this.inner.readDigests(refs, options);
    const call = refs.length === 1 ? 'read' : 'read_many';
    return this.#requireVote(options, () => this.#measure(call, readLoad(refs), send));
  };
  swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    // Only the incarnation that an accept names is known to have its catalogs. Any other gets the write as a hint.
    const isUnchecked = request.decidedFor !== undefined && request.acceptedBy === undefined;
    if ((request.mintedBy !== undefined && !this.mayMint) || (isUnchecked && this.state !== 'DOWN'))
      return Promise.reject(new ReplicaError('REFUSED', repairingReason, false));
    const send = () => this.#indexer.swap(ref, request, options);
    return this.#measure('swap', writeLoad(ref, request.next), send);
  }
  keepNewest: Replica['keepNewest'] = (ref, next, options) => {
    const send = () => this.#indexer.keepNewest(ref, next, options);
    return this.#measure('keep_newest', writeLoad(ref, next.cell), send);
  };
  prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult> {
    const send = () => this.inner.prepare(ref, ballot, options);
    return this.#requireVote(options, () => this.#measure('prepare', writeLoad(ref), send));
  }
  claimNumber: Replica['claimNumber'] = (number, owner, options) =>
    this.guardVote('claim_number', options, () => this.inner.claimNumber(number, owner, options));
  /** A page that far exceeds its estimate is cut short, and must then pass the in-flight limit at its real size. */
  scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    const bytes = this.#sizes.maxPlausibleBytes(request);
    if (bytes >= request.bytes) return this.#scan(request, options);
    return this.#scan({ ...request, bytes }, options).then((page) =>
      isCutShort(request, page) ? this.#scan(request, options) : page,
    );
  }
  #scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    const sizes = this.#sizes;
    const load: Load = { type: 'scan', tenant: request.tenant, chars: sizes.estimateScan(request) };
    const send = async () =>
      sizes.recordScan(request, await this.inner.scan(sizes.withEstimate(request), options));
    return this.#requireVote(options, () => this.#measure('scan', load, send));
  }
  pageDigest: Replica['pageDigest'] = (request, options) => {
    const send = () => this.inner.pageDigest(request, options);
    const load: Load = { type: 'sum', tenant: request.tenant };
    return this.#requireVote(options, () => this.#measure('sum_up', load, send));
  };
  /** Like `scan`. Pages that are large together take a call each, so that each must pass the in-flight limit. */
  scanMany: Replica['scanMany'] = async (requests, options) => {
    const sizes = this.#sizes;
    const chars = requests.reduce((sum, request) => sum + sizes.estimateScan(request), 0);
    if (chars > maxCharsTogether)
      return Promise.all(requests.map((one) => this.scan(one, options)));
    const [first, ...others] = requests;
    const limited = (one: ScanRequest) => sizes.withEstimate(one, sizes.maxPlausibleBytes(one));
    const sent: SimilarScans = [limited(first), ...others.map(limited)];
    const load: Load = { type: 'scan', tenant: first.tenant, calls: sent.length, chars };
    const send = () => this.inner.scanMany(sent, options);
    const pages = await this.#requireVote(options, () => this.#measure('scan', load, send));
    const completing = pages.map(async (page, at) => {
      const [request, asked] = [requests[at], sent[at]] as [ScanRequest, ScanRequest];
      sizes.recordScan(asked, page);
      const isCut = asked.bytes < request.bytes && isCutShort(request, page);
      return isCut ? this.#scan(request, options) : page;
    });
    return Promise.all(completing);
  };
  pageDigests: Replica['pageDigests'] = (requests, options) => {
    const send = () => this.inner.pageDigests(requests, options);
    const load: Load = { type: 'sum', tenant: requests[0].tenant, calls: requests.length };
    return this.#requireVote(options, () => this.#measure('sum_up', load, send));
  };
  countRows: Replica['countRows'] = (request, options) => {
    const send = () => this.inner.countRows(request, options);
    const load: Load = { type: 'count', tenant: request.tenant };
    return this.#requireVote(options, () => this.#measure('count_rows', load, send));
  };
  pollChanges: Replica['pollChanges'] = async (request, options) => {
    const send = () => this.inner.pollChanges(request, options);
    const load: Load = { type: 'read', tenant: request.tenant };
    const result = await this.#requireVote(options, () =>
      this.#measure('poll_changes', load, send),
    );
    this.positions.add(result.position, this.#options.clock.monotonicMs());
    return result;
  };
  putHint(hint: NewHint, options: CallOptions): Promise<void> {
    const send = () => this.inner.putHint(hint, options);
    return this.#measure('put_hint', writeLoad(hint.ref, hint.cell), send);
  }
  copyIn: Replica['copyIn'] = (rows, options) =>
    this.guard('copy_in', () => this.#indexer.copyIn(rows, options));
  catalogOf: CellIndexer['catalogOf'] = (keyspace) => this.#indexer.catalogOf(keyspace);
  /** Bypasses the circuit breaker: a replica that may have lost data must be fenced before it counts as up. */
  raiseFence: Replica['raiseFence'] = (epoch, options) => this.inner.raiseFence(epoch, options);
  /** Bypasses the failure detector, because a lock that is not granted in time is no sign of a fault. */
  openBarrier: Replica['openBarrier'] = (options) => this.inner.openBarrier(options);

  close(): Promise<void> {
    return this.inner.close();
  }

  /** Pings the replica if it is DOWN and a probe is due. */
  async probe(timeoutMs: number): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    if (!shouldProbe(this.#health, nowMs)) return;
    this.#health = probeSent(this.#health, nowMs);
    const ping = () => this.inner.ping({ deadlineMs: nowMs + timeoutMs });
    await this.#traced('probe', ping).catch(() => undefined);
  }

  /** Rechecks the status after the call, since it may have changed. The failure detector ignores these rejections. */
  #requireVote<T>({ forRepair }: CallOptions, send: () => Promise<T>): Promise<T> {
    if (forRepair || this.state === 'DOWN') return send();
    if (!this.votes) return Promise.reject(new ReplicaError('REFUSED', repairingReason, false));
    return send().then((result) => {
      if (this.#status !== 'admitted') throw new ReplicaError('REFUSED', repairingReason, false);
      return result;
    });
  }

  #readLoad(refs: readonly CellRef[]): Load {
    return { ...readLoad(refs), chars: this.#sizes.estimateRead(refs) };
  }

  protected guardVote<T>(call: string, options: CallOptions, send: () => Promise<T>): Promise<T> {
    return this.#requireVote(options, () => this.guard(call, send));
  }

  protected guard<T>(call: string, send: () => Promise<T>): Promise<T> {
    return this.#rejectIfDown() ?? this.#traced(call, send);
  }

  /** Runs a data path call, recording its latency and counting it against the in-flight limits. */
  #measure<T>(call: string, load: Load, send: () => Promise<T>): Promise<T> {
    const rejection = this.#rejectIfDown() ?? this.#rejectIfFull(load.tenant);
    return rejection ?? this.#traced(call, send, load);
  }

  #rejectIfDown(): Promise<never> | undefined {
    if (this.#health.state !== 'DOWN') return undefined;
    const reason = `the replica is down: ${this.#lastReason}`;
    const error =
      this.#lastFault === 'TIMEOUT'
        ? new StalledReplicaError(reason)
        : new ReplicaError('DOWN', reason, false);
    return Promise.reject(Object.assign(error, { replica: this.id }));
  }

  /** The limit is the gateway's own, so the failure detector ignores these rejections. */
  #rejectIfFull(tenant: string): Promise<never> | undefined {
    if (!this.isFullFor(tenant)) return undefined;
    this.#options.metrics.replicaFaults.inc({ replica: this.id, fault: 'LIMIT' });
    return Promise.reject(new InFlightLimitError());
  }

  #traced<T>(call: string, send: () => Promise<T>, load?: Load): Promise<T> {
    const { tracing } = this.#options;
    if (!tracing?.isOn) return this.#runAndRecord(call, send, load);
    return tracedCall(tracing, { replica: this, call }, () => this.#runAndRecord(call, send, load));
  }

  async #runAndRecord<T>(call: string, send: () => Promise<T>, load?: Load): Promise<T> {
    const { clock, metrics } = this.#options;
    const startedMs = clock.monotonicMs();
    if (load) this.#traffic.recordStart(load, startedMs);
    try {
      const result = await send();
      const atMs = clock.monotonicMs();
      if (load) this.#traffic.recordResponse(load, { atMs, latencyMs: atMs - startedMs });
      this.#lastResponseMs = atMs;
      if (this.state === 'DOWN') this.#traffic.reset();
      if (load?.type === 'write') this.#acceptsWrites = true;
      this.#health = observe(this.#health, { ok: true, atMs, latencyMs: atMs - startedMs });
      metrics.replicaSeconds.observe({ replica: this.id, call }, (atMs - startedMs) / 1000);
      return result;
    } catch (error) {
      const fault = error instanceof ReplicaError ? error.fault : 'REFUSED';
      const atMs = clock.monotonicMs();
      if (load) this.#traffic.recordFailure(load, { error, atMs, latencyMs: atMs - startedMs });
      metrics.replicaFaults.inc({ replica: this.id, fault });
      if (error instanceof ReplicaError) error.replica = this.id;
      if (error instanceof ReadOnlyError) this.#acceptsWrites = false;
      this.#recordFailure(error, { fault, atMs, startedMs });
      throw error;
    }
  }

  #recordFailure(
    error: unknown,
    call: { fault: ReplicaFault; atMs: number; startedMs: number },
  ): void {
    const { fault, atMs, startedMs } = call;
    if (error instanceof ReplicaError && error.isInconclusive) return;
    const hasResponded = this.#lastResponseMs >= startedMs;
    // The call timed out in our queue while the replica served others, so the replica is not at fault.
    if (error instanceof NeverSentError && hasResponded) return;
    // The replica is healthy: this gateway's topology or catalog is out of date, or an index is still building.
    if (healthyRejections.some((type) => error instanceof type)) {
      this.#lastResponseMs = atMs;
      this.#health = observe(this.#health, { ok: true, atMs, latencyMs: atMs - startedMs });
      return;
    }
    this.#lastReason = error instanceof Error ? error.message : String(error);
    this.#lastFault = fault;
    const isLate = (fault === 'TIMEOUT' || error instanceof ConnectTimeoutError) && hasResponded;
    this.#health = observe(this.#health, { ok: false, atMs, fault: isLate ? 'LATE' : fault });
  }
}
