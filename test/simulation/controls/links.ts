import {
  ballotOf,
  unreplacedVersions,
  type Cell,
  type Dependency,
} from '../../../src/replication/causality/cell.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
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
import {
  ReplicaError,
  type BriefCell,
  type CallOptions,
  type CellRef,
  type KeepResult,
  type PageDigest,
  type PrepareResult,
  type Replica,
  type ScanPage,
  type ScanRequest,
  type StoredCell,
  type SwapRequest,
  type SwapResult,
} from '../../../src/replication/replica/replica.ts';
import type {
  HistoryRequest,
  LoggedWrites,
} from '../../../src/replication/replica/write-history.ts';
import type {
  Hint,
  HintClaim,
  HintCount,
  HintRemoval,
  NewHint,
} from '../../../src/replication/replica/hint-store.ts';
import type { IdentityStore, ReplicaIdentity } from '../../../src/replication/replica/identity.ts';
import type { Clock } from '../../../src/base/runtime/clock.ts';
import { isRepair } from './replicas.ts';

/** A link that forwards every call. Base class for defective links. */
export class PassingLink implements Replica {
  protected readonly inner: Replica;

  constructor(inner: Replica) {
    this.inner = inner;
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
  ping(options: CallOptions): Promise<ReplicaIdentity> {
    return this.inner.ping(options);
  }
  read(ref: CellRef, options: CallOptions): Promise<StoredCell> {
    return this.inner.read(ref, options);
  }
  /** Reads key by key, so a defect in `read` also applies here. */
  readMany(refs: readonly CellRef[], options: CallOptions): Promise<readonly StoredCell[]> {
    return Promise.all(refs.map((ref) => this.read(ref, options)));
  }
  async readDigests(refs: readonly CellRef[], options: CallOptions): Promise<readonly BriefCell[]> {
    const whole = await this.readMany(refs, options);
    return whole.map(({ cell, ...state }) => (state.digest === 0n ? { cell, ...state } : state));
  }
  swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    return this.inner.swap(ref, request, options);
  }
  keepNewest(
    ref: CellRef,
    next: { cell: Cell; stamp: string },
    options: CallOptions,
  ): Promise<KeepResult> {
    return this.inner.keepNewest(ref, next, options);
  }
  prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult> {
    return this.inner.prepare(ref, ballot, options);
  }
  claimNumber(number: number, owner: string, options: CallOptions): Promise<string> {
    return this.inner.claimNumber(number, owner, options);
  }
  scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    return this.inner.scan(request, options);
  }
  pageDigest(request: ScanRequest, options: CallOptions): Promise<PageDigest> {
    return this.inner.pageDigest(request, options);
  }
  /** Reads page by page, so a defect in `scan` or `pageDigest` also applies here. */
  scanMany: Replica['scanMany'] = (requests, options) =>
    Promise.all(requests.map((one) => this.scan(one, options)));
  pageDigests: Replica['pageDigests'] = (requests, options) =>
    Promise.all(requests.map((one) => this.pageDigest(one, options)));
  putHint(hint: NewHint, options: CallOptions): Promise<void> {
    return this.inner.putHint(hint, options);
  }
  claimHints(claim: HintClaim, options: CallOptions): Promise<readonly Hint[]> {
    return this.inner.claimHints(claim, options);
  }
  removeHints(removal: HintRemoval, options: CallOptions): Promise<void> {
    return this.inner.removeHints(removal, options);
  }
  countHints(options: CallOptions): Promise<readonly HintCount[]> {
    return this.inner.countHints(options);
  }
  history(ref: CellRef, args: HistoryRequest, options: CallOptions): Promise<LoggedWrites> {
    return this.inner.history(ref, args, options);
  }
  hasHintFor(ref: CellRef, options: CallOptions): Promise<boolean> {
    return this.inner.hasHintFor(ref, options);
  }
  expireHints(limit: number, options: CallOptions): Promise<number> {
    return this.inner.expireHints(limit, options);
  }
  bucketDigests(
    request: BucketRequest,
    options: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>> {
    return this.inner.bucketDigests(request, options);
  }
  keyDigests(request: KeyRequest, options: CallOptions): Promise<KeyDigestPage> {
    return this.inner.keyDigests(request, options);
  }
  sampleSizes: Replica['sampleSizes'] = (requests, options) =>
    this.inner.sampleSizes(requests, options);
  fillTokens(limit: number, options: CallOptions): Promise<number> {
    return this.inner.fillTokens(limit, options);
  }
  summarizeKeyspaces: Replica['summarizeKeyspaces'] = (request, options) =>
    this.inner.summarizeKeyspaces(request, options);
  listTombstones(request: TombstoneRequest, options: CallOptions): Promise<readonly Tombstone[]> {
    return this.inner.listTombstones(request, options);
  }
  collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    return this.inner.collect(ref, expected, options);
  }
  listEmptyRows: Replica['listEmptyRows'] = (...args) => this.inner.listEmptyRows(...args);
  raisePromiseFloor: Replica['raisePromiseFloor'] = (...args) =>
    this.inner.raisePromiseFloor(...args);
  reapEmptyRow: Replica['reapEmptyRow'] = (...args) => this.inner.reapEmptyRow(...args);
  trimRecords: Replica['trimRecords'] = (...args) => this.inner.trimRecords(...args);
  claimRepair(claim: RepairClaim, options: CallOptions): Promise<number | undefined> {
    return this.inner.claimRepair(claim, options);
  }
  reportRepair(note: RepairProgress, options: CallOptions): Promise<boolean> {
    return this.inner.reportRepair(note, options);
  }
  deleteKeyspace(
    args: { tenant: string; storageName: string },
    options: CallOptions,
  ): Promise<void> {
    return this.inner.deleteKeyspace(args, options);
  }
  copyOut: Replica['copyOut'] = (request, options) => this.inner.copyOut(request, options);
  copyIn: Replica['copyIn'] = (rows, options) => this.inner.copyIn(rows, options);
  readIndexes: Replica['readIndexes'] = (...args) => this.inner.readIndexes(...args);
  installIndexes: Replica['installIndexes'] = (...args) => this.inner.installIndexes(...args);
  readTerms: Replica['readTerms'] = (...args) => this.inner.readTerms(...args);
  writeTerms: Replica['writeTerms'] = (...args) => this.inner.writeTerms(...args);
  countRows: Replica['countRows'] = (...args) => this.inner.countRows(...args);
  countEntries: Replica['countEntries'] = (...args) => this.inner.countEntries(...args);
  raiseFence(epoch: number, options: CallOptions): Promise<void> {
    return this.inner.raiseFence(epoch, options);
  }
  openBarrier: Replica['openBarrier'] = (options) => this.inner.openBarrier(options);
  close(): Promise<void> {
    return this.inner.close();
  }
}

/** Overwrites the stored cell instead of joining with it. */
export class OverwritingLink extends PassingLink {
  override async swap(
    ref: CellRef,
    request: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    const { digest } = await this.inner.read(ref, options);
    return this.inner.swap(ref, { ...request, expected: digest }, options);
  }
}

/** Overwrites with consensus cells and joins all others. */
export class OverwritingAccepts extends OverwritingLink {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const isConsensus = ballotOf(request.next) > 0 && request.mintedBy === undefined;
    return isConsensus ? super.swap(ref, request, options) : this.inner.swap(ref, request, options);
  }
}

/** Drops the record of which consensus versions a writer had seen, so only their dots at that time count. */
export class ForgettingLink extends PassingLink {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const siblings = request.next.siblings.map(({ replaces: _, ...version }) => version);
    return this.inner.swap(ref, { ...request, next: { ...request.next, siblings } }, options);
  }
}

/** Removes the versions that a proposal replaces before the proposal is known to be chosen. */
export class HastyAccepts extends PassingLink {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const next = { ...request.next, siblings: unreplacedVersions(request.next) };
    return this.inner.swap(ref, { ...request, next }, options);
  }
}

/** Mints dots under the gateway's name instead of the replica's incarnation. */
export class GatewayNamedLink extends PassingLink {
  readonly #name: string;

  constructor(inner: Replica, name: string) {
    super(inner);
    this.#name = name;
  }
  override get incarnation(): string {
    return this.#name;
  }
  override swap(
    ref: CellRef,
    { mintedBy: _, acceptedBy: __, ...request }: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    return this.inner.swap(ref, request, options);
  }
}

/** Ignores the tenant, so all tenants share their keys. */
export class OneTenantLink extends PassingLink {
  override read(ref: CellRef, options: CallOptions): Promise<StoredCell> {
    return this.inner.read(shared(ref), options);
  }
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    return this.inner.swap(shared(ref), request, options);
  }
}

function shared(ref: CellRef): CellRef {
  return ref.tenant.startsWith('$') ? ref : { ...ref, tenant: 't' };
}

/** Reports an unanswered mint as certainly not applied. */
export class ConfidentLink extends PassingLink {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    return this.inner.swap(ref, request, options).catch((error: unknown) => {
      if (!(error instanceof ReplicaError) || request.mintedBy === undefined) throw error;
      throw new ReplicaError(error.fault, error.message, false);
    });
  }
}

/** Counts a hint for an unresponsive replica as an acknowledgment. */
export class HintingLink extends PassingLink {
  readonly #clock: Clock;

  constructor(inner: Replica, clock: Clock) {
    super(inner);
    this.#clock = clock;
  }
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const isForward = request.mintedBy === undefined && ref.tenant !== '$system';
    const answer = this.inner.swap(ref, request, options);
    if (!isForward) return answer;
    const patience = this.#clock.sleep(60).then((): SwapResult => ({ status: 'swapped' }));
    return Promise.race([answer.catch(() => patience), patience]);
  }
}

/** Reports a key as absent when the read fails. */
export class AbsentLink extends PassingLink {
  override read(ref: CellRef, options: CallOptions): Promise<StoredCell> {
    const absent: StoredCell = {
      cell: { siblings: [], context: new Map() },
      digest: 0n,
      promised: 0,
    };
    return this.inner.read(ref, options).catch((error: unknown) => {
      if (ref.tenant === '$system') throw error;
      return absent;
    });
  }
}

/** Truncates the dependency list of stored versions. */
export class TruncatingLink extends PassingLink {
  readonly #keep: number;

  constructor(inner: Replica, keep: number) {
    super(inner);
    this.#keep = keep;
  }
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const cut = (all: readonly Dependency[]): readonly Dependency[] => all.slice(0, this.#keep);
    const siblings = request.next.siblings.map(({ dependencies, ...rest }) =>
      dependencies ? { ...rest, dependencies: cut(dependencies) } : rest,
    );
    return this.inner.swap(ref, { ...request, next: { ...request.next, siblings } }, options);
  }
}

/** Counts deleted keys toward the page size and then removes them. */
export class ShortPageLink extends PassingLink {
  override async scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    const page = await this.inner.scan(request, options);
    const cells = page.cells.filter(({ stored }) =>
      stored.cell.siblings.some(({ value }) => value !== null),
    );
    const isShort = page.cells.length === request.limit && cells.length < request.limit;
    return { cells, exhausted: page.exhausted || isShort };
  }
}

/** Reports the digest of a cell's last full read from any replica. */
export class EchoingLink extends PassingLink {
  readonly #whole: Map<string, bigint>;

  constructor(link: Replica, whole: Map<string, bigint>) {
    super(link);
    this.#whole = whole;
  }
  override async readMany(refs: readonly CellRef[], options: CallOptions) {
    const cells = await super.readMany(refs, options);
    cells.forEach(({ digest }, at) => this.#whole.set(refName(refs[at]!), digest));
    return cells;
  }
  override async readDigests(refs: readonly CellRef[], options: CallOptions) {
    const answers = await this.inner.readMany(refs, options);
    return answers.map(({ cell, digest, ...more }, at) =>
      digest === 0n
        ? { cell, digest, ...more }
        : { digest: this.#whole.get(refName(refs[at]!)) ?? digest, ...more },
    );
  }
}

/** Gives all pages the same digest, so the one page fetched appears to match every replica. */
export class SilentSumsLink extends PassingLink {
  override async scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    const { sum, ...page } = await this.inner.scan(request, options);
    return sum ? { ...page, sum: { ...sum, sum: '' } } : page;
  }
  override async pageDigest(request: ScanRequest, options: CallOptions): Promise<PageDigest> {
    return { ...(await this.inner.pageDigest(request, options)), sum: '' };
  }
}

/** Treats a page that hit its byte limit as the last page. */
export class LastPageLink extends PassingLink {
  override async scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    const { cells } = await this.inner.scan(request, options);
    return { cells, exhausted: cells.length < request.limit };
  }
}

/** Marks swaps with another process's ballot as repairs, for `UnruledReplica`. */
export class RepairMarkingLink extends PassingLink {
  readonly #own: Set<number>;

  constructor(inner: Replica, own: Set<number>) {
    super(inner);
    this.#own = own;
  }
  override prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult> {
    this.#own.add(ballot);
    return this.inner.prepare(ref, ballot, options);
  }
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const isAccept = this.#own.has(ballotOf(request.next));
    const marked = isAccept ? request : { ...request, [isRepair]: true };
    return this.inner.swap(ref, marked, options);
  }
}

/** Collects all tombstones before it reports digests. */
export class CollectingLink extends PassingLink {
  override async bucketDigests(
    request: BucketRequest,
    options: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>> {
    const { tenant, storageName } = request;
    const all = { tenant, storageName, beforeMs: Infinity, limit: 100 };
    for (const { key } of await this.inner.listTombstones(all, options)) {
      const ref = { tenant, storageName, key };
      const { digest } = await this.inner.read(ref, options);
      await this.inner.collect(ref, digest, options);
    }
    return super.bucketDigests(request, options);
  }
}
