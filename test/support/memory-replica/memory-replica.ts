import { ballotOf, emptyCell } from '../../../src/replication/causality/cell.ts';
import type { Clock } from '../../../src/base/runtime/clock.ts';
import {
  withPromiseFloor,
  mayAdvance,
  mayPromise,
} from '../../../src/replication/paxos/acceptor.ts';
import type {
  Hint,
  HintClaim,
  HintCount,
  HintRemoval,
  NewHint,
} from '../../../src/replication/replica/hint-store.ts';
import type { Barrier } from '../../../src/replication/replica/barrier.ts';
import { MemoryBarriers } from './memory-barriers.ts';
import { MemoryHints } from './memory-hints.ts';
import type { BucketDigest } from '../../../src/replication/replica/buckets.ts';
import type {
  BucketRequest,
  CollectOptions,
  Tombstone,
  TombstoneRequest,
  KeyDigestPage,
  KeyRequest,
  RepairClaim,
  RepairProgress,
} from '../../../src/replication/replica/digest-source.ts';
import type { PollRequest, PollResult } from '../../../src/replication/replica/change-poller.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import type { RowSample, SampleRequest } from '../../../src/replication/replica/size-sampler.ts';
import {
  computeBucketDigests,
  findTombstones,
  listKeyDigests,
  MemoryRepairLeases,
  purgeRow,
  summarizeRows,
  sampleRows,
} from './memory-digests.ts';
import { findEmptyRows, reapEmptyRow } from './memory-empty-rows.ts';
import { MemoryIdentity } from './memory-identity.ts';
import { isLockChange } from '../../../src/replication/transactions/lock-changes.ts';
import { findIntents } from './memory-intents.ts';
import { countRows } from './memory-counts.ts';
import { MemoryIndexes } from './memory-indexes.ts';
import type { IndexCatalog } from '../../../src/replication/indexing/definition.ts';
import type {
  BackfillBatch,
  EntryCountRequest,
  IndexState,
  StoredKeyspace,
  TermPage,
  TermPageRequest,
} from '../../../src/replication/replica/index-store.ts';
import { findDeadCells, retireRow } from './memory-retirement.ts';
import {
  toBriefCell,
  changesOf,
  rowsInRange,
  toLogged,
  toLoggedWrite,
  withStoredOutcomes,
  toPage,
  stored,
  toPageDigest,
  toPollResult,
  type MemoryChange,
  type MemorySnapshot,
  type MemoryRow,
  removedBy,
} from './memory-rows.ts';
import type { ReplicaIdentity } from '../../../src/replication/replica/identity.ts';
import type {
  CopiedRows,
  CopyInOptions,
  CopyRequest,
} from '../../../src/replication/replica/row-copy.ts';
import { importRows, exportRows } from './memory-row-copy.ts';
import type { DeadCell, DeadCellRequest } from '../../../src/replication/replica/retirement.ts';
import { isEpochFenced } from '../../../src/replication/replica/topology-fence.ts';
import {
  ReplicaError,
  IndexNotReadyError,
  StaleIndexesError,
  StaleTopologyError,
  DeadlinePassedError,
  type BriefCell,
  type CallOptions,
  type CellRef,
  type PageDigest,
  type PrepareResult,
  type Replica,
  type ScanPage,
  type ScanRequest,
  type StoredCell,
  type SwapRequest,
  type SwapResult,
  type Trimming,
  type ReadOptions,
} from '../../../src/replication/replica/replica.ts';
import {
  loggedVersions,
  type HistoryRequest,
  type LoggedWrites,
} from '../../../src/replication/replica/write-history.ts';

export interface MemoryReplicaOptions {
  readonly id: string;
  readonly region?: string;
  readonly zone?: string;
  readonly incarnation: string;
  readonly clock: Clock;
  /** Size at which `readDigests` omits a cell's contents. Default: `largeCellBytes`. */
  readonly largeBytes?: number;
  /** If true, starts as an empty database outside any cluster. Default: an admitted member. */
  readonly isNew?: boolean;
}

/** An in-memory `Replica`, used by the simulator and as the reference for the contract tests. */
export class MemoryReplica implements Replica {
  readonly id: string;
  readonly region: string | undefined;
  readonly zone: string | undefined;
  readonly identityStore: MemoryIdentity;
  readonly barriers: MemoryBarriers;
  readonly changes: MemoryChange[] = [];
  readonly #options: MemoryReplicaOptions;
  readonly #rows = new Map<string, MemoryRow>();
  readonly #hints: MemoryHints;
  readonly #indexes = new MemoryIndexes(this.#rows);
  #repairLeases = new MemoryRepairLeases();

  constructor(options: MemoryReplicaOptions) {
    this.id = options.id;
    this.region = options.region;
    this.zone = options.zone;
    this.#options = options;
    this.barriers = new MemoryBarriers(options.clock);
    this.#hints = new MemoryHints(options.clock);
    this.identityStore = new MemoryIdentity(options);
    this.identityStore.getMaxBallot = async () =>
      Math.max(
        0,
        ...[...this.#rows.values()].map((row) => Math.max(row.promised, ballotOf(row.cell))),
      );
  }

  get incarnation(): string {
    return this.identityStore.incarnation;
  }

  async ping(): Promise<ReplicaIdentity> {
    return this.identityStore.readIdentity();
  }
  async read(ref: CellRef, options?: Trimming): Promise<StoredCell> {
    this.#assertNotFenced(ref);
    return stored(this.#rows.get(refName(ref)), options);
  }
  /** Delegates to `read`, so that a subclass only needs to override that. */
  readMany(refs: readonly CellRef[], options?: Trimming): Promise<readonly StoredCell[]> {
    return Promise.all(refs.map((ref) => this.read(ref, options)));
  }
  async readDigests(
    refs: readonly CellRef[],
    options?: ReadOptions,
  ): Promise<readonly BriefCell[]> {
    return (await this.readMany(refs, options)).map((cell) =>
      toBriefCell(cell, options?.omitsAll ? 0 : this.#options.largeBytes),
    );
  }

  async swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    const requiredIncarnation = request.mintedBy ?? request.acceptedBy;
    if (requiredIncarnation !== undefined && requiredIncarnation !== this.incarnation) {
      throw new ReplicaError('REFUSED', 'replica incarnation changed', false);
    }
    this.#assertCurrentTerms(ref, request.terms);
    const row = this.#rows.get(refName(ref));
    const current = stored(row);
    const { mintedBy, emptied = 0 } = request;
    const isStaleMint = mintedBy !== undefined && emptied !== (current.emptied ?? 0);
    if (current.digest !== request.expected || isStaleMint) return { status: 'mismatch', current };
    // The promise floor applies to Paxos accepts, not to repairs.
    const floor = request.acceptedBy === undefined ? 0 : this.identityStore.promiseFloor;
    const promised = withPromiseFloor(current.promised, floor);
    if (!this.mayAccept({ ...current, promised }, request))
      return { status: 'promised', promised, current };
    this.#store({
      ref,
      cell: request.next,
      stamp: request.stamp ?? '',
      promised: Math.max(row?.promised ?? 0, ballotOf(request.next), request.promises ?? 0),
      isRetired: request.retires === true,
      terms: request.retires ? undefined : request.terms?.terms,
    });
    return { status: 'swapped' };
  }

  async keepNewest(...[ref, next, options]: Parameters<Replica['keepNewest']>) {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    this.#assertCurrentTerms(ref, next.terms);
    const row = this.#rows.get(refName(ref));
    if (row && row.stamp >= next.stamp) return { stored: false };
    const cell = withStoredOutcomes(row, next.cell);
    const terms = next.terms?.terms;
    this.#store({ ref, cell, stamp: next.stamp, promised: row?.promised ?? 0, terms });
    return { stored: true };
  }

  async prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    const row = this.#rows.get(refName(ref)) ?? { ref, cell: emptyCell, stamp: '', promised: 0 };
    const { promiseFloor } = this.identityStore;
    const acceptorState = { promised: row.promised, current: ballotOf(row.cell) };
    if (ballot <= promiseFloor || !mayPromise(acceptorState, ballot))
      return {
        promised: false,
        stored: stored({ ...row, promised: withPromiseFloor(row.promised, promiseFloor) }),
      };
    const raised = { emptySinceMs: this.#options.clock.nowMs(), ...row, promised: ballot };
    this.#rows.set(refName(ref), raised);
    this.identityStore.recordCommit();
    return { promised: true, stored: stored(raised) };
  }
  async claimNumber(number: number, owner: string, options: CallOptions): Promise<string> {
    this.#assertBeforeDeadline(options);
    return this.identityStore.claim(number, owner);
  }
  async scan(request: ScanRequest): Promise<ScanPage> {
    return this.#page(request);
  }
  async pageDigest(request: ScanRequest): Promise<PageDigest> {
    return toPageDigest(this.#page(request));
  }
  countRows: Replica['countRows'] = async (request) => {
    this.#assertNotFenced(request);
    const { tenant, storageName, terms } = request;
    const state = this.#indexes.stateOf(request);
    if (terms?.indexes.some((id) => !this.isIndexReady(state, id))) throw new IndexNotReadyError();
    return countRows(
      rowsInRange(this.#rows.values(), { tenant, storageName, reverse: false }),
      request,
    );
  };
  scanMany: Replica['scanMany'] = (requests) => Promise.all(requests.map((one) => this.scan(one)));
  pageDigests: Replica['pageDigests'] = (requests) =>
    Promise.all(requests.map((one) => this.pageDigest(one)));

  /** A position is the number of changes that have been seen. */
  async pollChanges(request: PollRequest): Promise<PollResult> {
    this.#assertNotFenced(request);
    const { incarnation, changes } = this;
    const { after } = request;
    const continues = after?.incarnation === incarnation && Number(after.seen) <= changes.length;
    const unseen = continues ? changes.slice(Number(after.seen)) : undefined;
    return toPollResult(
      unseen,
      { incarnation, seen: String(changes.length) },
      request,
      this.termsOf,
    );
  }

  readonly termsOf = (ref: CellRef): readonly string[] => this.#rows.get(refName(ref))?.terms ?? [];

  async readIndexes(keyspace: StoredKeyspace): Promise<IndexState> {
    return this.#indexes.stateOf(keyspace);
  }
  async installIndexes(keyspace: StoredKeyspace, catalog: IndexCatalog): Promise<IndexState> {
    return this.#indexes.install(keyspace, catalog);
  }
  async readTerms(request: TermPageRequest): Promise<TermPage> {
    return { ...this.#indexes.readTerms(request), incarnation: this.incarnation };
  }
  async writeTerms(batch: BackfillBatch): Promise<boolean> {
    const { incarnation = this.incarnation } = batch;
    return incarnation === this.incarnation && this.#indexes.writeTerms(batch);
  }
  async countEntries(request: EntryCountRequest): Promise<number> {
    return Math.min(request.limit, this.#indexes.entries({ ...request, reverse: false }).length);
  }

  async deleteKeyspace(keyspace: { tenant: string; storageName: string }): Promise<void> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    for (const [name, { ref }] of this.#rows)
      if (ref.tenant === keyspace.tenant && ref.storageName === keyspace.storageName)
        this.#rows.delete(name);
    this.#hints.removeKeyspace(keyspace);
    this.#indexes.removeKeyspace(keyspace);
  }
  async putHint(hint: NewHint, options: CallOptions): Promise<void> {
    if (hint.counts) this.#assertNotFenced(hint);
    this.#assertBeforeDeadline(options);
    this.#hints.put(hint);
  }
  async claimHints(claim: HintClaim, options: CallOptions): Promise<readonly Hint[]> {
    this.#assertBeforeDeadline(options);
    return this.#hints.claim(claim);
  }
  async removeHints(removal: HintRemoval, options: CallOptions): Promise<void> {
    this.#assertBeforeDeadline(options);
    this.#hints.remove(removal);
  }
  async countHints(): Promise<readonly HintCount[]> {
    return this.#hints.counts();
  }
  async hasHintFor(ref: CellRef): Promise<boolean> {
    return this.#hints.has(ref);
  }
  async expireHints(limit: number): Promise<number> {
    return this.#hints.expire(limit);
  }

  async bucketDigests(request: BucketRequest): Promise<ReadonlyMap<number, BucketDigest>> {
    return computeBucketDigests(this.#rows.values(), request);
  }
  async keyDigests(request: KeyRequest): Promise<KeyDigestPage> {
    return listKeyDigests(this.#rows.values(), request);
  }
  async sampleSizes(requests: readonly SampleRequest[]): Promise<readonly RowSample[]> {
    return sampleRows(this.#rows.values(), requests);
  }
  async fillTokens(): Promise<number> {
    return 0;
  }
  async summarizeKeyspaces(...[request]: Parameters<Replica['summarizeKeyspaces']>) {
    return summarizeRows(this.#rows.values(), request, this.#options.clock.nowMs());
  }

  async listTombstones(request: TombstoneRequest): Promise<readonly Tombstone[]> {
    return findTombstones(this.#rows.values(), request);
  }

  async collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    return purgeRow(this.#rows, ref, expected, { ...options, nowMs: this.#options.clock.nowMs() });
  }

  async listEmptyRows(...[request]: Parameters<Replica['listEmptyRows']>) {
    return findEmptyRows(this.#rows.values(), request, this.#options.clock.nowMs());
  }
  async raisePromiseFloor(ballot: number): Promise<void> {
    this.identityStore.raisePromiseFloor(ballot);
  }
  async reapEmptyRow(...[ref, verdict, options]: Parameters<Replica['reapEmptyRow']>) {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    const nowMs = this.#options.clock.nowMs();
    return reapEmptyRow(this.#rows, ref, verdict, {
      nowMs,
      isBelowFloor: this.isBelowFloor(verdict.promised),
    });
  }

  async trimRecords(...[ref, { expected, next }, options]: Parameters<Replica['trimRecords']>) {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(ref);
    this.#assertBeforeDeadline(options);
    const row = this.#rows.get(refName(ref));
    if (!row || stored(row).digest !== expected || this.#indexes.stateOf(ref).backfill)
      return false;
    this.#rows.set(refName(ref), { ...row, cell: next });
    return true;
  }

  async listDeadCells(request: DeadCellRequest): Promise<readonly DeadCell[]> {
    return findDeadCells(this.#rows.values(), request);
  }
  async retire(dead: DeadCell, options: CallOptions): Promise<boolean> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(dead.ref);
    this.#assertBeforeDeadline(options);
    const isRetired = retireRow(dead, { rows: this.#rows, changes: this.changes });
    if (isRetired) this.identityStore.recordCommit();
    return isRetired;
  }

  async listIntents(...[request]: Parameters<Replica['listIntents']>) {
    return findIntents(this.#rows.values(), request);
  }

  async claimRepair(claim: RepairClaim, options: CallOptions): Promise<number | undefined> {
    this.#assertBeforeDeadline(options);
    return this.#repairLeases.claim(claim, this.#options.clock.monotonicMs());
  }
  async reportRepair(progress: RepairProgress, options: CallOptions): Promise<boolean> {
    this.#assertBeforeDeadline(options);
    return this.#repairLeases.report(progress, this.#options.clock.monotonicMs());
  }
  async copyOut(request: CopyRequest): Promise<CopiedRows> {
    return exportRows(this.#rows, request);
  }
  async copyIn(rows: CopiedRows, options: CopyInOptions): Promise<number> {
    if (this.barriers.isHeld) await this.barriers.lifted();
    this.#assertNotFenced(options);
    this.#assertBeforeDeadline(options);
    this.#assertCurrentTerms(rows, options.terms);
    this.identityStore.recordCommit();
    return importRows(this.#rows, rows, options.terms?.byRow);
  }
  async raiseFence(epoch: number): Promise<void> {
    this.identityStore.raiseFence(epoch);
  }
  async openBarrier(): Promise<Barrier> {
    return this.barriers.open(this);
  }
  async history(ref: CellRef, request: HistoryRequest): Promise<LoggedWrites> {
    const versions = loggedVersions(changesOf(this.changes, ref), request);
    return { incarnation: this.incarnation, complete: true, versions };
  }
  async close(): Promise<void> {
    // Nothing to close.
  }

  /** Returns every stored cell by `refName`, for the simulator's checkers. */
  snapshot(): ReadonlyMap<string, StoredCell> {
    return new Map([...this.#rows].map(([name, row]) => [name, stored(row)]));
  }

  /** The hint totals, for the simulator's checkers. */
  get storedHints(): readonly HintCount[] {
    return this.#hints.counts();
  }

  /** Simulates a replaced disk: drops all data and takes a new incarnation. */
  wipe(incarnation: string): void {
    this.#load({ rows: new Map(), changes: [] }, incarnation);
  }

  /** Returns a copy of the on-disk state. */
  save(): MemorySnapshot {
    const changes = [...this.changes];
    const indexes = this.#indexes.save();
    const [hints, identity] = [this.#hints.save(), this.identityStore.save()];
    return { rows: new Map(this.#rows), changes, indexes, hints, identity };
  }

  /** Simulates restoring a backup. */
  restore(copy: MemorySnapshot): void {
    this.#load(copy, copy.identity.incarnation);
  }

  #load(
    copy: Pick<MemorySnapshot, 'rows' | 'changes'> & Partial<MemorySnapshot>,
    incarnation: string,
  ): void {
    this.#rows.clear();
    for (const [name, row] of copy.rows) this.#rows.set(name, row);
    this.changes.splice(0, Infinity, ...copy.changes);
    this.identityStore.load(copy.identity, incarnation);
    this.#indexes.load(copy.indexes);
    this.#hints.load(copy.hints);
    this.#repairLeases = new MemoryRepairLeases();
    this.barriers.closeAll();
  }

  /** Applies rule A. The simulator overrides this to check that its absence is detected. */
  protected mayAccept({ promised, cell }: StoredCell, { next }: SwapRequest): boolean {
    return mayAdvance({ promised, current: ballotOf(cell) }, ballotOf(next));
  }

  /** Applies the catalog's version fence. A simulator control can override this, like `mayAccept`. */
  protected acceptsTerms({ catalog }: IndexState, version: number): boolean {
    return catalog.version === version;
  }

  /** A simulator control can override this, like `mayAccept`. */
  protected isIndexReady({ ready }: IndexState, index: string): boolean {
    return ready.includes(index);
  }

  /** A simulator control can override this, like `mayAccept`. */
  protected isBelowFloor(promised: number): boolean {
    return promised < this.identityStore.promiseFloor;
  }

  #page(request: ScanRequest): ScanPage {
    this.#assertNotFenced(request);
    const { index } = request;
    if (index === undefined) return toPage(rowsInRange(this.#rows.values(), request), request);
    if (!this.isIndexReady(this.#indexes.stateOf(request), index)) throw new IndexNotReadyError();
    return this.#indexes.page({ ...request, index });
  }

  #assertCurrentTerms(keyspace: StoredKeyspace, terms: { version: number } | undefined): void {
    if (!this.acceptsTerms(this.#indexes.stateOf(keyspace), terms?.version ?? 0))
      throw new StaleIndexesError();
  }

  #store(row: MemoryRow): void {
    const before = this.#rows.get(refName(row.ref));
    const isLock = before !== undefined && isLockChange(before.cell, row.cell);
    const isRelisted = isLock && (before.isRetired === true || before.isRelisted === true);
    this.#rows.set(refName(row.ref), { ...row, emptied: before?.emptied ?? 0, isRelisted });
    const replaced = toLogged(before?.cell ?? emptyCell);
    const marks = { ...removedBy(row, before), ...(isLock ? { isLock } : { replaced }) };
    this.changes.push({ ref: row.ref, cell: toLoggedWrite(row, before), ...marks });
    this.identityStore.recordCommit();
  }

  #assertNotFenced({ epoch }: { readonly epoch?: number }): void {
    if (isEpochFenced(epoch, this.identityStore.epoch))
      throw new StaleTopologyError(this.identityStore.epoch);
  }

  #assertBeforeDeadline({ deadlineMs, applyByMs = deadlineMs }: CallOptions): void {
    if (this.#options.clock.monotonicMs() >= Math.min(deadlineMs, applyByMs))
      throw new DeadlinePassedError();
  }
}
