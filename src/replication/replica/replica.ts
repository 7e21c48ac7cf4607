import { emptyCell, type Cell } from '../causality/cell.ts';
import { withoutStack } from '../../base/errors.ts';
import type { BarrierSource } from './barrier.ts';
import type { CallOptions, CellRef } from './cell-ref.ts';
import type { ChangePoller } from './change-poller.ts';
import type { HintStore } from './hint-store.ts';
import type { DigestSource, RepairLeaseStore, TombstoneStore } from './digest-source.ts';
import type { EmptyRowStore } from './empty-row-store.ts';
import type { IdentityStore, ReplicaIdentity } from './identity.ts';
import type { CellTerms, IndexStore } from './index-store.ts';
import type { IntentSource } from './intent-source.ts';
import type { Retirement } from './retirement.ts';
import type { RowCopy } from './row-copy.ts';
import type { RowCounter } from './row-counter.ts';
import type { SizeSampler } from './size-sampler.ts';
import type { TopologyFence } from './topology-fence.ts';
import type { WriteHistory } from './write-history.ts';

export type { CallOptions, CellRef };

/**
 * The storage interface: one Postgres database that stores cells and makes no decisions.
 *
 * It is composed of small interfaces, so that each caller can depend only on what it uses. `PostgresReplica` and
 * `MemoryReplica` implement it, and both pass the tests in test/contract.
 *
 * Every call takes a deadline. Failed calls reject with a `ReplicaError`, whose `maybeApplied` says whether a write may
 * have taken effect.
 */
export interface Replica
  extends
    CellStore,
    Acceptor,
    BarrierSource,
    ChangePoller,
    HintStore,
    IndexStore,
    IntentSource,
    DigestSource,
    TombstoneStore,
    EmptyRowStore,
    Retirement,
    RepairLeaseStore,
    RowCopy,
    RowCounter,
    SizeSampler,
    TopologyFence,
    WriteHistory {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone: string | undefined;
  /** The actor of the dots minted on this replica. Undefined until the first connection. */
  readonly incarnation: string | undefined;
  readonly identityStore: IdentityStore;
  ping(options: CallOptions): Promise<ReplicaIdentity>;
  close(): Promise<void>;
}

export interface StoredCell {
  readonly cell: Cell;
  /** Signed 64-bit hash of the cell, or 0n if the key is absent. See `digestOf`. */
  readonly digest: bigint;
  /** The highest ballot promised for the key, or 0 if none. */
  readonly promised: number;
  /** Number of times the row was cleared by a handover. Omitted if 0. See `actorOf`. */
  readonly emptied?: number;
}

export const absentCell: StoredCell = { cell: emptyCell, digest: 0n, promised: 0 };

/** A stored cell without its contents. See `readDigests`. */
export type CellDigest = Omit<StoredCell, 'cell'>;
export type BriefCell = StoredCell | CellDigest;

/** Size of the encoded versions at which `readDigests` omits a cell's contents. */
export const largeCellBytes = 4_096;

export function hasCell(response: BriefCell): response is StoredCell {
  return 'cell' in response;
}

export interface Trimming {
  /** If true, each cell comes as `forReading` returns it. Its digest is still that of the stored cell. */
  readonly trims?: boolean | undefined;
}

export interface ReadOptions extends CallOptions, Trimming {
  /** Pass the same instance to every replica that is asked for the same keys. */
  readonly shared?: SharedCells;
  /** If true, `readDigests` omits the contents of small cells too. */
  readonly omitsAll?: boolean | undefined;
}

/**
 * A per-request cache of the last text and decoded cell for each key, by position. Replicas usually return identical
 * text, which then needs decoding only once.
 */
export class SharedCells {
  readonly texts: (string | null)[] = [];
  readonly cells: BriefCell[] = [];
}

export interface SwapRequest {
  /** The digest that the stored cell must have. 0n requires the key to be absent. */
  readonly expected: bigint;
  /** The cell with digest `expected`, if available. For a large cell, it lets the swap send only the new versions. */
  readonly previous?: Cell;
  readonly next: Cell;
  /** Set when the swap mints a dot. The swap is rejected unless the replica is still this incarnation. */
  readonly mintedBy?: string;
  /** With `mintedBy`, the `emptied` count that the row must have. Otherwise the result is `mismatch`. */
  readonly emptied?: number;
  /** Set for a Paxos accept. The swap is rejected unless the replica is still the incarnation that promised. */
  readonly acceptedBy?: string | undefined;
  /** True if `next` is dead and this replica completes a majority that holds it. See `Retirement`. */
  readonly retires?: boolean;
  /** A ballot to promise atomically with the swap: the proposer's next ballot, or a reservation. */
  readonly promises?: number | undefined;
  /** The sortable LWW stamp of the version (see `stampOf`). Omitted for other conflict modes. */
  readonly stamp?: string;
  /** Set by `CellIndexer` if the keyspace has a catalog. See `IndexStore`. */
  readonly terms?: CellTerms;
  /** Set for the accept of a new write: the catalog version that it was decided for. `CellIndexer` checks it. */
  readonly decidedFor?: number | undefined;
}

/**
 * - `swapped`: `next` is stored durably.
 * - `mismatch`: nothing was written, and `current` is the stored cell. After a concurrent write to the row, `current`
 *   can equal the expected cell; the swap can then be retried.
 * - `promised`: nothing was written, because `next` has a new consensus value with a ballot below the row's promise
 *   (rule A).
 */
export type SwapResult =
  | { readonly status: 'swapped' }
  | { readonly status: 'mismatch'; readonly current: StoredCell }
  | { readonly status: 'promised'; readonly promised: number; readonly current: StoredCell };

export interface CellStore {
  /** Reads one cell. Calls in the same event loop tick are batched into one statement. */
  read(ref: CellRef, options: ReadOptions): Promise<StoredCell>;
  /** Reads several cells of one keyspace, in the order of `refs`. The call succeeds or fails as a whole. */
  readMany(refs: readonly CellRef[], options: ReadOptions): Promise<readonly StoredCell[]>;
  /** Like `readMany`, but omits the contents of cells of `largeCellBytes` or more. */
  readDigests(refs: readonly CellRef[], options: ReadOptions): Promise<readonly BriefCell[]>;
  /** Compares and swaps one cell, and appends to the change log atomically. Batched like `read`. */
  swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult>;
  /** Stores `next` if its LWW stamp is greater than the stored one. */
  keepNewest(
    ref: CellRef,
    next: { cell: Cell; stamp: string; terms?: CellTerms },
    options: CallOptions,
  ): Promise<KeepResult>;
  /** Returns one page of a key range in byte order. Retired cells are skipped (see `Retirement`). */
  scan(request: ScanRequest, options: CallOptions): Promise<ScanPage>;
  /** Returns the digest of the page that `scan` would return. */
  pageDigest(request: ScanRequest, options: CallOptions): Promise<PageDigest>;
  /** Like `scan` for each request, in one call that succeeds or fails as a whole. */
  scanMany(requests: SimilarScans, options: CallOptions): Promise<readonly ScanPage[]>;
  /** Like `scanMany`, for `pageDigest`. */
  pageDigests(requests: SimilarScans, options: CallOptions): Promise<readonly PageDigest[]>;
  /** Deletes the rows, hints and indexes of a dropped keyspace, in batches. Nothing is written to the change log. */
  deleteKeyspace(
    keyspace: { tenant: string; storageName: string },
    options: CallOptions,
  ): Promise<void>;
}

export interface KeepResult {
  /** False if the replica already had an equal or greater stamp. The write still counts as acknowledged. */
  readonly stored: boolean;
  /** The cell that superseded the write, if known without another read. */
  readonly by?: Cell;
}

export interface ScanRequest extends Trimming {
  readonly tenant: string;
  readonly storageName: string;
  /**
   * Scans the entries of the index with this ID instead of the keys. The bounds and each `key` in the page are then
   * positions (see `positionOf`). Rejects with `IndexNotReadyError` unless the index is ready.
   */
  readonly index?: string | undefined;
  /** Leaves out the entries that would only repeat a cell. Requires `index`. */
  readonly distinct?: DistinctScan | undefined;
  /** Inclusive lower bound. Default: the first key. */
  readonly from?: string | undefined;
  /** Exclusive upper bound. Default: none. */
  readonly to?: string | undefined;
  readonly reverse: boolean;
  /** Maximum number of cells, including tombstones. */
  readonly limit: number;
  /** Maximum total size of the cells (see `storedBytes`). The first cell is returned even if it is larger. */
  readonly bytes: number;
  /** If true, the page includes its digest, for comparison with other replicas. */
  readonly summed?: boolean;
  /** Estimated size of the page in characters. See `SizeEstimator`. */
  readonly expected?: number | undefined;
  /** See `CellRef.epoch`. */
  readonly epoch?: number;
  /** Pass the same instance to every replica that is asked for the same page. */
  readonly shared?: SharedPages | undefined;
}

/**
 * Lists a cell with one version and no intent only under its lowest term with the prefix, even if that is outside the
 * bounds. Any other cell is listed at its first entry in the window. The last entry of a full window is always listed,
 * so that the scan advances.
 */
export interface DistinctScan {
  /** The start of every term within the bounds. */
  readonly prefix: string;
  /** The most entries to pass. A replica may end the window sooner if their cells are large. */
  readonly window: number;
}

/** One scan, or several of one index with the same direction and epoch. Either all are `distinct` or none is. */
export type SimilarScans = readonly [ScanRequest, ...ScanRequest[]];

/**
 * A per-request cache of the last page received. Replicas usually return identical pages, which then need decoding only
 * once. Caching pages across requests costs more in garbage collection than it saves.
 */
export class SharedPages {
  static #count = 0;
  readonly id = (SharedPages.#count += 1);
  text = '';
  /** The raw text of each row. `cells` holds the decoded rows in the same order. */
  rows: readonly string[] = [];
  cells: ScanPage['cells'] = [];
  /** If true, the pages of different replicas are copies of each other, and the request pays for only one. */
  readonly areCopies: boolean;

  constructor({ areCopies = false } = {}) {
    this.areCopies = areCopies;
  }
}

export interface ScanPage {
  readonly cells: readonly { readonly key: string; readonly stored: StoredCell }[];
  /** True if the range has no more cells. A short page does not imply this, since it may have hit the byte limit. */
  readonly exhausted: boolean;
  /** Set if the page reaches the end of a full window. See `DistinctScan`. */
  readonly endsWindow?: true;
  readonly sum?: PageDigest;
  /** Set if the scanned index has an overflow entry, whatever the bounds. See `overflowPrefixes`. */
  readonly hasOverflow?: true;
}

/**
 * A digest of a page, for checking whether two replicas would return the same one.
 *
 * For the same request, equal digests imply the same keys and cell digests, barring a 128-bit collision. Equal pages
 * may have different digests, which only costs fetching the page: a digest depends on the CPU architecture, and may
 * cover the rows that the byte limit left out.
 */
export interface PageDigest {
  readonly sum: string;
  readonly exhausted: boolean;
  /** See `ScanPage.hasOverflow`. */
  readonly hasOverflow?: true;
}

/**
 * The Paxos acceptor. There is no accept method: an accept is a `swap` that advances the consensus value, and rule A is
 * the acceptor's check.
 */
export interface Acceptor {
  /** Promises `ballot` if `mayPromise` allows it. Returns the stored cell and its current promise either way. */
  prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult>;
  /** Assigns the proposer number to `owner` if it is free on this replica. Returns its current owner. */
  claimNumber(number: number, owner: string, options: CallOptions): Promise<string>;
}

export interface PrepareResult {
  readonly promised: boolean;
  readonly stored: StoredCell;
}

/**
 * - `DOWN`: the replica is unreachable, or the connection was lost.
 * - `TIMEOUT`: the replica did not respond before the deadline.
 * - `REFUSED`: the call was rejected (wrong incarnation, deadline passed, disk full, not migrated).
 */
export type ReplicaFault = 'DOWN' | 'TIMEOUT' | 'REFUSED';

export class ReplicaError extends Error {
  readonly fault: ReplicaFault;
  /** True if the statement may have taken effect, or still may. */
  readonly maybeApplied: boolean;
  /** The replica ID, set by `GuardedReplica`. */
  replica: string | undefined;
  /** True for a timeout that a short deadline or a stall of the gateway explains. The failure detector ignores it. */
  isInconclusive = false;

  constructor(fault: ReplicaFault, reason: string, maybeApplied: boolean) {
    super(reason);
    this.name = 'ReplicaError';
    this.fault = fault;
    this.maybeApplied = maybeApplied;
  }
}

/** The call timed out in the gateway's queue and never reached the replica. */
export class NeverSentError extends ReplicaError {
  constructor() {
    super('TIMEOUT', 'timed out waiting for a free connection', false);
    this.name = 'NeverSentError';
  }
}

/** The call was not sent, because timeouts have marked the replica DOWN. A short stall can cause that. */
export class StalledReplicaError extends ReplicaError {
  constructor(reason: string) {
    super('DOWN', reason, false);
    this.name = 'StalledReplicaError';
  }
}

/** The server went silent during the handshake. If it responds on other connections, it is busy, not down. */
export class ConnectTimeoutError extends ReplicaError {
  constructor(connectMs: number) {
    super('DOWN', `connection timed out: no response from the server for ${connectMs} ms`, false);
    this.name = 'ConnectTimeoutError';
  }
}

/** The replica serves reads but rejects writes, for example because its disk is full. */
export class ReadOnlyError extends ReplicaError {
  constructor(reason: string) {
    super('REFUSED', reason, false);
    this.name = 'ReadOnlyError';
  }
}

/** The statement reached the replica, or acquired its row lock, after its deadline. Nothing was written. */
export class DeadlinePassedError extends ReplicaError {
  constructor() {
    super('REFUSED', 'the statement reached the replica after its deadline', false);
    this.name = 'DeadlinePassedError';
  }
}

/** The gateway's limit on in-flight calls to the replica was reached. The replica is not at fault. */
export class InFlightLimitError extends ReplicaError {
  constructor(reason = 'too many calls are in flight to this replica') {
    super('REFUSED', reason, false);
    this.name = 'InFlightLimitError';
  }
}

/** The request had no memory for the cells in the response. See `ReadMeter`. A swap that returns a cell wrote nothing. */
export class ResponseDroppedError extends InFlightLimitError {
  constructor() {
    super('the gateway had no memory for the response');
  }
}

/** It has no stack trace, whose frames would keep the other cells of the response alive. */
export function responseDropped(): ResponseDroppedError {
  return withoutStack(() => new ResponseDroppedError());
}

/** The write's terms were computed for another catalog than the replica's. Nothing was written. */
export class StaleIndexesError extends ReplicaError {
  constructor() {
    super('REFUSED', "the keyspace's indexes have changed", false);
    this.name = 'StaleIndexesError';
  }
}

/** The write was decided without knowing one of the replica's unique indexes. Nothing was written. */
export class UniqueIndexFenceError extends ReplicaError {
  constructor() {
    super('REFUSED', 'the keyspace has a unique index that this write did not account for', false);
    this.name = 'UniqueIndexFenceError';
  }
}

/** The write has a list that is too long for an index of the replica that it did not know. Nothing was written. */
export class ListFenceError extends ReplicaError {
  constructor() {
    super('REFUSED', 'a list is too long for an index that this write did not account for', false);
    this.name = 'ListFenceError';
  }
}

/** The replica has not finished building the index, or no longer has it. The replica is not at fault. */
export class IndexNotReadyError extends ReplicaError {
  constructor() {
    super('REFUSED', 'the replica has not finished building the index', false);
    this.name = 'IndexNotReadyError';
  }
}

/** The call was placed by a topology epoch that the replica has fenced. Nothing was written. */
export class StaleTopologyError extends ReplicaError {
  /** The replica's fence: the oldest epoch that it accepts. */
  readonly epoch: number;

  constructor(epoch: number) {
    super('REFUSED', `the topology has changed: the current epoch is ${epoch}`, false);
    this.name = 'StaleTopologyError';
    this.epoch = epoch;
  }
}
