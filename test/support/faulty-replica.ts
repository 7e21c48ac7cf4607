import { routeBarrier } from './memory-replica/memory-barriers.ts';
import { MemoryReplica } from './memory-replica/memory-replica.ts';
import type { BucketDigest } from '../../src/replication/replica/buckets.ts';
import type {
  BucketRequest,
  CollectOptions,
  Tombstone,
  TombstoneRequest,
  KeyDigestPage,
  KeyRequest,
  RepairClaim,
  RepairProgress,
} from '../../src/replication/replica/digest-source.ts';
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
} from '../../src/replication/replica/replica.ts';
import type { DeadCell, DeadCellRequest } from '../../src/replication/replica/retirement.ts';
import type { HistoryRequest, LoggedWrites } from '../../src/replication/replica/write-history.ts';
import type {
  Hint,
  HintClaim,
  HintCount,
  HintRemoval,
  NewHint,
} from '../../src/replication/replica/hint-store.ts';
import type { IdentityStore, ReplicaIdentity } from '../../src/replication/replica/identity.ts';
import type { ManualClock } from './manual-clock.ts';

export type CallName =
  | 'ping'
  | 'read'
  | 'swap'
  | 'keepNewest'
  | 'prepare'
  | 'scan'
  | 'sum'
  | 'poll'
  | 'delete'
  | 'claim'
  | 'hint'
  | 'hints'
  | 'digests'
  | 'gone'
  | 'intents'
  | 'collect'
  | 'trim'
  | 'ledger'
  | 'retire'
  | 'fence'
  | 'barrier'
  | 'copy'
  | 'history'
  | 'readIndexes'
  | 'installIndexes'
  | 'readTerms'
  | 'writeTerms'
  | 'countRows'
  | 'countEntries';

/**
 * The fault to inject into a call.
 *
 * - `down`: the connection is refused and nothing is sent.
 * - `refuse`: the replica rejects the call.
 * - `frozen`: no response; the statement runs on `thaw`.
 * - `lost-reply`: the call runs, but there is no response.
 * - `cut`: the call runs, and the connection breaks before the response.
 * - `{ afterMs }`: the call runs and responds after a delay.
 */
export type CallFault =
  | 'down'
  | 'refuse'
  | 'frozen'
  | 'lost-reply'
  | 'cut'
  | { readonly afterMs: number }
  | undefined;

const readCalls: readonly CallName[] = [
  ...(['read', 'scan', 'sum', 'poll', 'ping', 'digests', 'gone', 'intents'] as const),
  ...(['readIndexes', 'readTerms', 'countEntries', 'countRows'] as const),
];

/** A recorded call. */
export interface SeenCall {
  readonly call: CallName;
  readonly key: string | undefined;
  readonly atMs: number;
}

/** A memory replica with fault injection. Every call still settles by its deadline. */
export class FaultyReplica implements Replica {
  readonly inner: MemoryReplica;
  readonly seen: SeenCall[] = [];
  /** Chooses the fault for each call. */
  fate: (call: CallName, key: string | undefined) => CallFault = () => undefined;
  readonly #clock: ManualClock;
  #frozen: (() => void)[] = [];

  constructor(options: { id: string; region?: string; zone?: string; clock: ManualClock }) {
    this.#clock = options.clock;
    this.inner = new MemoryReplica({ ...options, incarnation: `incarnation-of-${options.id}` });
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
  get incarnation(): string {
    return this.inner.incarnation;
  }
  get identityStore(): IdentityStore {
    return this.inner.identityStore;
  }

  /** Injects a fault into all calls. `undefined` clears it. */
  all(fate: CallFault): void {
    this.fate = () => fate;
  }

  /** Injects a fault into one kind of call only. */
  only(call: CallName, fate: CallFault): void {
    this.fate = (name) => (name === call ? fate : undefined);
  }

  /** Clears the fault and runs all statements received while frozen. */
  thaw(): void {
    this.all(undefined);
    for (const run of this.#frozen.splice(0)) run();
  }

  calls(call: CallName): readonly SeenCall[] {
    return this.seen.filter((seen) => seen.call === call);
  }

  ping(options: CallOptions): Promise<ReplicaIdentity> {
    return this.#act('ping', undefined, options, () => this.inner.ping());
  }
  read(ref: CellRef, options: CallOptions): Promise<StoredCell> {
    return this.#act('read', ref.key, options, () => this.inner.read(ref, options));
  }
  /** Faults and records each key separately. */
  readMany(refs: readonly CellRef[], options: CallOptions): Promise<readonly StoredCell[]> {
    return Promise.all(refs.map((ref) => this.read(ref, options)));
  }
  /** Counts as a `read` of each key. */
  readDigests(refs: readonly CellRef[], options: CallOptions): Promise<readonly BriefCell[]> {
    const act = (ref: CellRef) => () =>
      this.inner.readDigests([ref], options).then(([one]) => one!);
    return Promise.all(refs.map((ref) => this.#act('read', ref.key, options, act(ref))));
  }
  swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    return this.#act('swap', ref.key, options, () => this.inner.swap(ref, request, options));
  }
  keepNewest(
    ref: CellRef,
    next: Parameters<Replica['keepNewest']>[1],
    options: CallOptions,
  ): Promise<KeepResult> {
    return this.#act('keepNewest', ref.key, options, () =>
      this.inner.keepNewest(ref, next, options),
    );
  }
  prepare(ref: CellRef, ballot: number, options: CallOptions): Promise<PrepareResult> {
    return this.#act('prepare', ref.key, options, () => this.inner.prepare(ref, ballot, options));
  }
  claimNumber(number: number, owner: string, options: CallOptions): Promise<string> {
    return this.#act('claim', undefined, options, () =>
      this.inner.claimNumber(number, owner, options),
    );
  }
  scan(request: ScanRequest, options: CallOptions): Promise<ScanPage> {
    return this.#act('scan', undefined, options, () => this.inner.scan(request));
  }
  pageDigest(request: ScanRequest, options: CallOptions): Promise<PageDigest> {
    return this.#act('sum', undefined, options, () => this.inner.pageDigest(request));
  }
  scanMany: Replica['scanMany'] = (requests, options) =>
    this.#act('scan', undefined, options, () => this.inner.scanMany(requests));
  pageDigests: Replica['pageDigests'] = (requests, options) =>
    this.#act('sum', undefined, options, () => this.inner.pageDigests(requests));
  pollChanges: Replica['pollChanges'] = (request, options) =>
    this.#act('poll', undefined, options, () => this.inner.pollChanges(request));
  deleteKeyspace(
    args: { tenant: string; storageName: string },
    options: CallOptions,
  ): Promise<void> {
    return this.#act('delete', undefined, options, () => this.inner.deleteKeyspace(args));
  }
  putHint(hint: NewHint, options: CallOptions): Promise<void> {
    return this.#act('hint', hint.ref.key, options, () => this.inner.putHint(hint, options));
  }
  claimHints(claim: HintClaim, options: CallOptions): Promise<readonly Hint[]> {
    return this.#act('hints', undefined, options, () => this.inner.claimHints(claim, options));
  }
  removeHints(removal: HintRemoval, options: CallOptions): Promise<void> {
    return this.#act('hints', undefined, options, () => this.inner.removeHints(removal, options));
  }
  countHints(options: CallOptions): Promise<readonly HintCount[]> {
    return this.#act('hints', undefined, options, () => this.inner.countHints());
  }
  history(ref: CellRef, args: HistoryRequest, options: CallOptions): Promise<LoggedWrites> {
    return this.#act('history', ref.key, options, () => this.inner.history(ref, args));
  }
  hasHintFor(ref: CellRef, options: CallOptions): Promise<boolean> {
    return this.#act('hints', ref.key, options, () => this.inner.hasHintFor(ref));
  }
  expireHints(limit: number, options: CallOptions): Promise<number> {
    return this.#act('hints', undefined, options, () => this.inner.expireHints(limit));
  }
  bucketDigests(
    request: BucketRequest,
    options: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>> {
    return this.#act('digests', undefined, options, () => this.inner.bucketDigests(request));
  }
  keyDigests(request: KeyRequest, options: CallOptions): Promise<KeyDigestPage> {
    return this.#act('digests', undefined, options, () => this.inner.keyDigests(request));
  }
  sampleSizes: Replica['sampleSizes'] = (requests, options) =>
    this.#act('digests', undefined, options, () => this.inner.sampleSizes(requests));
  summarizeKeyspaces: Replica['summarizeKeyspaces'] = (request, options) =>
    this.#act('digests', undefined, options, () => this.inner.summarizeKeyspaces(request));
  fillTokens(_limit: number, options: CallOptions): Promise<number> {
    return this.#act('digests', undefined, options, () => this.inner.fillTokens());
  }
  listTombstones(request: TombstoneRequest, options: CallOptions): Promise<readonly Tombstone[]> {
    return this.#act('gone', undefined, options, () => this.inner.listTombstones(request));
  }
  collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    return this.#act('collect', ref.key, options, () => this.inner.collect(ref, expected, options));
  }
  listEmptyRows: Replica['listEmptyRows'] = (request, options) =>
    this.#act('gone', undefined, options, () => this.inner.listEmptyRows(request, options));
  raisePromiseFloor: Replica['raisePromiseFloor'] = (ballot, options) =>
    this.#act('fence', undefined, options, () => this.inner.raisePromiseFloor(ballot));
  reapEmptyRow: Replica['reapEmptyRow'] = (ref, verdict, options) =>
    this.#act('collect', ref.key, options, () => this.inner.reapEmptyRow(ref, verdict, options));
  trimRecords: Replica['trimRecords'] = (ref, request, options) =>
    this.#act('trim', ref.key, options, () => this.inner.trimRecords(ref, request, options));
  listDeadCells(request: DeadCellRequest, options: CallOptions): Promise<readonly DeadCell[]> {
    return this.#act('gone', undefined, options, () => this.inner.listDeadCells(request));
  }
  retire(ended: DeadCell, options: CallOptions): Promise<boolean> {
    return this.#act('retire', ended.ref.key, options, () => this.inner.retire(ended, options));
  }
  claimRepair(claim: RepairClaim, options: CallOptions): Promise<number | undefined> {
    return this.#act('ledger', undefined, options, () => this.inner.claimRepair(claim, options));
  }
  reportRepair(note: RepairProgress, options: CallOptions): Promise<boolean> {
    return this.#act('ledger', undefined, options, () => this.inner.reportRepair(note, options));
  }
  listIntents: Replica['listIntents'] = (request, options) =>
    this.#act('intents', undefined, options, () => this.inner.listIntents(request, options));
  copyOut: Replica['copyOut'] = (request, options) =>
    this.#act('copy', undefined, options, () => this.inner.copyOut(request));
  copyIn: Replica['copyIn'] = (rows, options) =>
    this.#act('copy', undefined, options, () => this.inner.copyIn(rows, options));
  readIndexes: Replica['readIndexes'] = (keyspace, options) =>
    this.#act('readIndexes', undefined, options, () => this.inner.readIndexes(keyspace));
  installIndexes: Replica['installIndexes'] = (keyspace, catalog, options) =>
    this.#act('installIndexes', undefined, options, () =>
      this.inner.installIndexes(keyspace, catalog),
    );
  readTerms: Replica['readTerms'] = (request, options) =>
    this.#act('readTerms', undefined, options, () => this.inner.readTerms(request));
  writeTerms: Replica['writeTerms'] = (batch, options) =>
    this.#act('writeTerms', undefined, options, () => this.inner.writeTerms(batch));
  countRows: Replica['countRows'] = (request, options) =>
    this.#act('countRows', undefined, options, () => this.inner.countRows(request));
  countEntries: Replica['countEntries'] = (request, options) =>
    this.#act('countEntries', undefined, options, () => this.inner.countEntries(request));
  raiseFence(epoch: number, options: CallOptions): Promise<void> {
    return this.#act('fence', undefined, options, () => this.inner.raiseFence(epoch));
  }
  openBarrier: Replica['openBarrier'] = async (options) => {
    const names = {
      hold: 'barrier',
      release: 'barrier',
      keyDigests: 'digests',
      readMany: 'read',
    } as const;
    const barrier = await this.#act('barrier', undefined, options, () => this.inner.openBarrier());
    return routeBarrier(barrier, (call, times, run, key) =>
      this.#act(names[call], key, times, run),
    );
  };
  close(): Promise<void> {
    return this.inner.close();
  }

  #act<T>(
    call: CallName,
    key: string | undefined,
    options: CallOptions,
    run: () => Promise<T>,
  ): Promise<T> {
    this.seen.push({ call, key, atMs: this.#clock.monotonicMs() });
    const fate = this.fate(call, key);
    const writes = !readCalls.includes(call);
    if (fate === undefined) return run();
    if (fate === 'down')
      return Promise.reject(new ReplicaError('DOWN', 'connection refused', false));
    if (fate === 'refuse') return Promise.reject(new ReplicaError('REFUSED', 'disk full', false));
    if (fate === 'cut') {
      return run().then(() => Promise.reject(new ReplicaError('DOWN', 'connection reset', writes)));
    }
    return new Promise((resolve, reject) => {
      const leftMs = options.deadlineMs - this.#clock.monotonicMs();
      this.#clock.after(leftMs, () =>
        reject(new ReplicaError('TIMEOUT', 'no answer in time', writes)),
      );
      if (fate === 'frozen') this.#frozen.push(() => void run().catch(() => undefined));
      else if (fate === 'lost-reply') void run().catch(() => undefined);
      else this.#clock.after(fate.afterMs, () => void run().then(resolve, reject));
    });
  }
}
