import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { BucketDigest } from '../buckets.ts';
import type {
  BucketRequest,
  CollectOptions,
  Tombstone,
  TombstoneRequest,
  KeyDigestPage,
  KeyRequest,
  RepairClaim,
  RepairProgress,
} from '../digest-source.ts';
import {
  NeverSentError,
  ReplicaError,
  StaleTopologyError,
  type CallOptions,
  type CellRef,
  type PageDigest,
  type PrepareResult,
  type ReadOptions,
  type Replica,
  type ScanPage,
  type ScanRequest,
  type StoredCell,
  type SwapRequest,
  type SwapResult,
} from '../replica.ts';
import type { ReplicaIdentity } from '../identity.ts';
import { acceptKind, isPlainAccept } from './calls/accept-calls.ts';
import { ignoreStrayEntry, insertKind, isPlainInsert } from './calls/insert-calls.ts';
import { Batcher } from './batching/batcher.ts';
import { alone, type CallKind } from './batching/call-kind.ts';
import { SharedConnections } from './batching/shared-connections.ts';
import {
  callKinds,
  isPostponed,
  pingKind,
  type Postponed,
  type WriteCall,
} from './calls/cell-calls.ts';
import { createPreparer } from './calls/prepare-calls.ts';
import { onlyReply, readDigests, readInFull } from './calls/read-calls.ts';
import type { Hint, HintClaim, HintRemoval, NewHint } from '../hint-store.ts';
import { deleteKeyspace } from './delete-keyspace.ts';
import { emptyRowsKind, reapEmptyRowKind } from './calls/empty-row-calls.ts';
import { raiseFence, raiseFloor, waitForEarlierWriters } from './fence.ts';
import { copyInKind, copyOutKind } from './calls/row-copy-calls.ts';
import { connect, type Connection } from './connection/connection.ts';
import { hintKinds } from './calls/hint-calls.ts';
import { countKind } from './calls/count-calls.ts';
import * as indexCalls from './calls/index-calls.ts';
import { sampleKind } from './calls/sample-calls.ts';
import * as digestCalls from './calls/digest-calls.ts';
import { intentsKind } from './calls/intent-calls.ts';
import { historyKind } from './calls/history-calls.ts';
import { listedPollKind, pollKind } from './calls/poll-calls.ts';
import { deadCellsKind, retireKind } from './calls/retirement-calls.ts';
import { lostRecords } from '../../causality/lost-records.ts';
import { MigrationGate } from './migration-gate.ts';
import { PostgresBarrier } from './postgres-barrier.ts';
import { PostgresIdentity } from './postgres-identity.ts';
import { scanKind, pageDigestKind } from './calls/scan-calls.ts';
import { claimNumber } from './statements/statements.ts';
import { ChangeNotifier } from './changes/change-notifier.ts';

export interface PostgresReplicaOptions {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone: string | undefined;
  readonly url: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly connectMs: number;
  /** True if the replica is in another region than this gateway. */
  readonly isRemote?: boolean;
  readonly readConnections: number;
  readonly writeConnections: number;
  /** Returns a tenant's weight in the fair queue. Default: 1. */
  readonly weightOf?: (tenant: string) => number;
  /** Called before the first connection. */
  readonly migrate: () => Promise<void>;
}

export class PostgresReplica implements Replica {
  readonly id: string;
  readonly region: string | undefined;
  readonly zone: string | undefined;
  readonly #options: PostgresReplicaOptions;
  readonly #kinds: ReturnType<typeof callKinds>;
  readonly #acceptKinds: Record<'plain' | 'indexed', ReturnType<typeof acceptKind>>;
  readonly #insertKinds: Record<'plain' | 'indexed', ReturnType<typeof insertKind>>;
  readonly #hintKinds: ReturnType<typeof hintKinds>;
  readonly #clock: Clock;
  readonly #collectKind: ReturnType<typeof digestCalls.collectKind>;
  readonly #reapKind: ReturnType<typeof reapEmptyRowKind>;
  readonly #trimKind: ReturnType<typeof digestCalls.trimKind>;
  readonly #retireKind: ReturnType<typeof retireKind>;
  readonly identityStore: PostgresIdentity;
  readonly shared: SharedConnections;
  readonly #reads: Batcher;
  readonly #writes: Batcher;
  readonly #prepare: ReturnType<typeof createPreparer>;
  readonly #migration: MigrationGate;
  /** The incarnation seen by the most recent data path connection. */
  #incarnation: string | undefined;
  readonly #notifier: ChangeNotifier;

  constructor(options: PostgresReplicaOptions) {
    this.id = options.id;
    this.region = options.region;
    this.zone = options.zone;
    this.#options = options;
    this.#migration = new MigrationGate(options.migrate);
    this.#kinds = callKinds(options.clock);
    this.#acceptKinds = {
      plain: acceptKind(options.clock),
      indexed: acceptKind(options.clock, true),
    };
    this.#insertKinds = {
      plain: insertKind(options.clock),
      indexed: insertKind(options.clock, true),
    };
    this.#hintKinds = hintKinds(options.clock);
    this.#clock = options.clock;
    this.#collectKind = digestCalls.collectKind(options.clock);
    this.#reapKind = reapEmptyRowKind(options.clock);
    this.#trimKind = digestCalls.trimKind(options.clock);
    this.#retireKind = retireKind(options.clock);
    this.shared = new SharedConnections({ clock: options.clock, isDistant: options.isRemote });
    this.identityStore = new PostgresIdentity({
      ...options,
      prepare: (force) => this.#migration.ensureMigrated(force),
      shared: this.shared,
    });
    this.#notifier = new ChangeNotifier(options.clock, (wake) =>
      this.#reads.call(wake, undefined, options.clock.monotonicMs() + 1000),
    );
    this.#reads = this.#createBatcher('read', options.readConnections);
    this.#writes = this.#createBatcher('write', options.writeConnections);
    this.#prepare = createPreparer(this.#writes, options.id, options.clock);
  }

  get incarnation(): string | undefined {
    return this.#incarnation;
  }

  /** Pings over the data path, to check the connections that requests use. */
  async ping(options: CallOptions): Promise<ReplicaIdentity> {
    await this.#reads.call(pingKind, undefined, options.deadlineMs);
    return this.identityStore.readIdentity(options);
  }

  read(ref: CellRef, options: ReadOptions): Promise<StoredCell> {
    return this.readMany([ref], options).then(onlyReply);
  }

  readMany: Replica['readMany'] = (refs, options) => readInFull(this.#reads, refs, options);

  readDigests: Replica['readDigests'] = (refs, options) => readDigests(this.#reads, refs, options);

  swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const { deadlineMs, applyByMs } = options;
    const { next, stamp = '' } = request;
    const terms = request.retires
      ? request.terms && { ...request.terms, terms: [] }
      : request.terms;
    const call = { ref, request, next, stamp, terms, deadlineMs, applyByMs };
    const kind = terms ? this.#kinds.indexedSwap : this.#kinds.swap;
    const swap = () => this.#write(call, kind, this.#kinds.shrinkingSwap);
    // The cheaper statements cannot log these.
    const hasLostRecords = lostRecords(request.previous, next).size > 0;
    if (!hasLostRecords && isPlainAccept(request)) {
      const accept = this.#acceptKinds[terms ? 'indexed' : 'plain'];
      return this.#writes.call(accept, call, deadlineMs).then((done) => done ?? swap());
    }
    const swapping =
      !hasLostRecords && isPlainInsert(request)
        ? this.#writes
            .call(this.#insertKinds[terms ? 'indexed' : 'plain'], call, deadlineMs)
            .catch(ignoreStrayEntry)
            .then((done) => done ?? swap())
        : swap();
    if (request.mintedBy === undefined) return swapping;
    return swapping.catch(async (error: unknown) => {
      // The incarnation may have changed on an open connection. Refresh it before the next dot is minted.
      const mayBeNewIncarnation =
        error instanceof ReplicaError &&
        error.fault === 'REFUSED' &&
        !(error instanceof StaleTopologyError);
      // The first ping closes the outdated connection, and the second opens a new one.
      if (mayBeNewIncarnation)
        await this.ping(options)
          .catch(() => this.ping(options))
          .catch(() => undefined);
      throw error;
    });
  }

  keepNewest: Replica['keepNewest'] = (ref, { cell: next, stamp, terms }, { deadlineMs }) => {
    const kind = terms ? this.#kinds.indexedKeepNewest : this.#kinds.keepNewest;
    return this.#write(
      { ref, next, stamp, terms, deadlineMs },
      kind,
      this.#kinds.shrinkingKeepNewest,
    );
  };

  /** Only the replica knows the terms that a write replaces, so the first statement may postpone it. */
  #write<Call extends WriteCall, Reply extends object>(
    call: Call,
    kind: CallKind<Call, Reply | Postponed>,
    ifPostponed: CallKind<Call, Reply>,
  ): Promise<Reply> {
    const { deadlineMs } = call;
    return this.#writes
      .call(kind, call, deadlineMs)
      .then((reply) =>
        isPostponed(reply)
          ? this.#writes.call(ifPostponed, { ...call, ...reply }, deadlineMs)
          : reply,
      );
  }

  prepare(ref: CellRef, ballot: number, { deadlineMs }: CallOptions): Promise<PrepareResult> {
    return this.#prepare({ ref, ballot, deadlineMs });
  }

  claimNumber(number: number, owner: string, { deadlineMs }: CallOptions): Promise<string> {
    const kind = alone({
      name: 'claim_number',
      statement: claimNumber,
      writes: true,
      values: [number, owner],
      reply: ([row]) => String(row?.[0]),
    });
    return this.#writes.call(kind, undefined, deadlineMs);
  }

  scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    return this.scanMany([request], options).then(onlyReply);
  }

  pageDigest(request: ScanRequest, options: CallOptions): Promise<PageDigest> {
    return this.pageDigests([request], options).then(onlyReply);
  }

  scanMany: Replica['scanMany'] = (requests, { deadlineMs }) =>
    this.#reads.call(scanKind(requests), requests, deadlineMs);

  pageDigests: Replica['pageDigests'] = (requests, { deadlineMs }) =>
    this.#reads.call(pageDigestKind(requests), requests, deadlineMs);

  countRows: Replica['countRows'] = (request, { deadlineMs }) =>
    this.#reads.call(countKind(request), request, deadlineMs);

  pollChanges: Replica['pollChanges'] = (request, { deadlineMs }) =>
    this.#reads.call(request.listedIn ? listedPollKind : pollKind, request, deadlineMs);

  bucketDigests(
    request: BucketRequest,
    { deadlineMs }: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>> {
    return this.#reads.call(digestCalls.bucketsKind(request), undefined, deadlineMs);
  }

  keyDigests(request: KeyRequest, { deadlineMs }: CallOptions): Promise<KeyDigestPage> {
    return this.#reads.call(digestCalls.keysKind(request), undefined, deadlineMs);
  }

  sampleSizes: Replica['sampleSizes'] = (requests, { deadlineMs }) =>
    this.#reads.call(sampleKind(requests), undefined, deadlineMs);

  summarizeKeyspaces: Replica['summarizeKeyspaces'] = (request, { deadlineMs }) =>
    this.#reads.call(digestCalls.summariesKind(request), undefined, deadlineMs);

  async fillTokens(limit: number, { deadlineMs }: CallOptions): Promise<number> {
    const kind = digestCalls.withoutTokenKind(limit);
    const columns = await this.#reads.call(kind, undefined, deadlineMs);
    if (columns[0]?.length === 0) return 0;
    return this.#writes.call(digestCalls.fillKind(columns), undefined, deadlineMs);
  }

  listTombstones(
    request: TombstoneRequest,
    { deadlineMs }: CallOptions,
  ): Promise<readonly Tombstone[]> {
    return this.#reads.call(digestCalls.tombstonesKind(request), undefined, deadlineMs);
  }

  collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    const { deadlineMs, isHandedOver } = options;
    const call = { ref, expected, deadlineMs, isHandedOver: isHandedOver === true };
    return this.#untilDone(deadlineMs, () =>
      this.#writes.call(this.#collectKind, call, deadlineMs),
    );
  }

  /** Repeats a postponed call for half of its time. A timeout in flight would count against the replica. */
  async #untilDone(deadlineMs: number, send: () => Promise<boolean | null>): Promise<boolean> {
    const untilMs = (this.#clock.monotonicMs() + deadlineMs) / 2;
    let isDone = await send();
    while (isDone === null && this.#clock.monotonicMs() < untilMs) isDone = await send();
    if (isDone === null) throw Object.assign(new NeverSentError(), { isInconclusive: true });
    return isDone;
  }

  trimRecords: Replica['trimRecords'] = (ref, request, { deadlineMs }) =>
    this.#writes.call(this.#trimKind, { ...request, ref, deadlineMs }, deadlineMs);

  listEmptyRows: Replica['listEmptyRows'] = (request, { deadlineMs }) =>
    this.#reads.call(emptyRowsKind(request), undefined, deadlineMs);

  raisePromiseFloor: Replica['raisePromiseFloor'] = (ballot, options) =>
    raiseFloor(ballot, this.#fenceOptions(options));

  reapEmptyRow: Replica['reapEmptyRow'] = (ref, verdict, { deadlineMs }) =>
    this.#writes.call(this.#reapKind, { ...verdict, ref, deadlineMs }, deadlineMs);

  listDeadCells: Replica['listDeadCells'] = (request, { deadlineMs }) =>
    this.#reads.call(deadCellsKind(request), undefined, deadlineMs);

  retire: Replica['retire'] = (dead, { deadlineMs }) =>
    this.#untilDone(deadlineMs, () =>
      this.#writes.call(this.#retireKind, { ref: dead.ref, dead, deadlineMs }, deadlineMs),
    );

  listIntents: Replica['listIntents'] = (request, { deadlineMs }) =>
    this.#reads.call(intentsKind(request), undefined, deadlineMs);

  claimRepair(claim: RepairClaim, { deadlineMs }: CallOptions): Promise<number | undefined> {
    return this.#writes.call(digestCalls.claimKind(claim), undefined, deadlineMs);
  }

  reportRepair(progress: RepairProgress, { deadlineMs }: CallOptions): Promise<boolean> {
    return this.#writes.call(digestCalls.reportKind(progress), undefined, deadlineMs);
  }

  deleteKeyspace: Replica['deleteKeyspace'] = (keyspace, { deadlineMs }) =>
    deleteKeyspace(keyspace, { ...this.#options, deadlineMs });

  readIndexes: Replica['readIndexes'] = (keyspace, { deadlineMs }) =>
    this.#reads.call(indexCalls.readIndexesKind(keyspace), undefined, deadlineMs);

  installIndexes: Replica['installIndexes'] = async (keyspace, catalog, options) => {
    const { deadlineMs } = options;
    if ((await this.readIndexes(keyspace, options)).catalog.version < catalog.version) {
      const total = await this.#reads.call(
        indexCalls.estimateKeysKind(keyspace),
        undefined,
        deadlineMs,
      );
      await this.#writes.call(
        indexCalls.installKind(keyspace, catalog, total),
        undefined,
        deadlineMs,
      );
    }
    // Read before waiting, so that the wait also covers a newer catalog that another gateway installed.
    const state = await this.readIndexes(keyspace, options);
    await waitForEarlierWriters(this.#fenceOptions(options));
    return state;
  };

  readTerms: Replica['readTerms'] = (request, { deadlineMs }) =>
    this.#reads.call(indexCalls.readTermsKind(request), undefined, deadlineMs);

  writeTerms: Replica['writeTerms'] = (batch, { deadlineMs }) =>
    this.#writes.call(indexCalls.writeTermsKind(batch), undefined, deadlineMs);

  countEntries: Replica['countEntries'] = (request, { deadlineMs }) =>
    this.#reads.call(indexCalls.countEntriesKind(request), undefined, deadlineMs);

  putHint(request: NewHint, { deadlineMs }: CallOptions): Promise<void> {
    return this.#writes.call(this.#hintKinds.put, { request, deadlineMs }, deadlineMs);
  }

  claimHints(request: HintClaim, { deadlineMs }: CallOptions): Promise<readonly Hint[]> {
    return this.#writes.call(this.#hintKinds.claim, { request, deadlineMs }, deadlineMs);
  }

  removeHints(removal: HintRemoval, { deadlineMs }: CallOptions): Promise<void> {
    return this.#writes.call(this.#hintKinds.remove, { request: removal, deadlineMs }, deadlineMs);
  }

  countHints: Replica['countHints'] = ({ deadlineMs }) =>
    this.#reads.call(this.#hintKinds.count, undefined, deadlineMs);

  hasHintFor: Replica['hasHintFor'] = (ref, { deadlineMs }) =>
    this.#reads.call(this.#hintKinds.find, ref, deadlineMs);

  expireHints: Replica['expireHints'] = (limit, { deadlineMs }) =>
    this.#writes.call(this.#hintKinds.expire, limit, deadlineMs);

  copyOut: Replica['copyOut'] = (request, { deadlineMs }) =>
    this.#reads.call(copyOutKind(request), undefined, deadlineMs);

  copyIn: Replica['copyIn'] = (rows, options) => {
    const kind = copyInKind(rows, { ...options, clock: this.#options.clock });
    return this.#writes.call(kind, undefined, options.deadlineMs) as Promise<number>;
  };

  raiseFence: Replica['raiseFence'] = (epoch, options) =>
    raiseFence(epoch, this.#fenceOptions(options));

  openBarrier: Replica['openBarrier'] = (options) =>
    PostgresBarrier.open(this.#connectReader(), {
      ...options,
      id: this.id,
      clock: this.#options.clock,
    });

  history: Replica['history'] = (ref, request, { deadlineMs }) =>
    this.#reads.call(historyKind(), { ref, request }, deadlineMs);

  async close(): Promise<void> {
    this.#notifier.stop();
    await Promise.all([this.#reads.close(), this.#writes.close(), this.identityStore.close()]);
  }

  #createBatcher(lane: 'read' | 'write', connections: number): Batcher {
    const { id, clock, metrics, url, connectMs, weightOf, isRemote } = this.#options;
    return new Batcher({
      replica: id,
      clock,
      metrics,
      connections,
      shared: this.shared,
      weightOf,
      isDistant: isRemote,
      maxBatchSize: 256,
      maxQueueSize: 20_000,
      connect: { url, clock, connectMs, lane },
      prepare: (force) => this.#migration.ensureMigrated(force),
      onConnected: (connection) => this.#onConnected(connection),
      onCommitted: (...commit) => this.identityStore.recordCommit(...commit),
      onWritten: (calls) => this.#notifier.schedule(calls),
    });
  }

  /** Opens a connection outside the pools, and verifies its database as they do. */
  async #connectReader(): Promise<Connection> {
    const { url, clock, connectMs } = this.#options;
    const connection = await connect({
      url,
      clock,
      connectMs,
      lane: 'read',
      onLost: () => undefined,
    });
    try {
      await this.#onConnected(connection);
      return connection;
    } catch (error) {
      connection.destroy();
      throw error;
    }
  }

  #fenceOptions({ deadlineMs }: CallOptions) {
    return { deadlineMs, clock: this.#options.clock, identityStore: this.identityStore };
  }

  async #onConnected(connection: Connection): Promise<void> {
    const { incarnation: now } = await this.identityStore.verifyConnection(connection);
    const before = this.#incarnation;
    this.#incarnation = now;
    if (before === undefined || before === now) return;
    this.#options.log.warn({ replica: this.id, before, now }, 'replica incarnation changed');
  }
}
