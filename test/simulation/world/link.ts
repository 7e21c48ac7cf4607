import type { Cell } from '../../../src/replication/causality/cell.ts';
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
  type ReadOptions,
} from '../../../src/replication/replica/replica.ts';
import type { PollRequest, PollResult } from '../../../src/replication/replica/change-poller.ts';
import { routeBarrier } from '../../support/memory-replica/memory-barriers.ts';
import { pollLog } from './change-log.ts';
import type { ReplicaIdentity } from '../../../src/replication/replica/identity.ts';
import type { DeadCell, DeadCellRequest } from '../../../src/replication/replica/retirement.ts';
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
import type { Process } from './process.ts';
import type { Lane } from './network.ts';
import { IdentityClient } from './identity-client.ts';
import type { Server } from './server.ts';
import { Wire, type Call, type Responder, type LinkDeps } from './wire.ts';
import { countPath } from '../paths.ts';

const connectMs = 400;
const maxCallMs = 1_500;

/** A process's client for one replica. See `Wire` for the network behavior. */
export class Link implements Replica {
  readonly id: string;
  readonly region: string | undefined;
  readonly zone: string | undefined;
  incarnation: string | undefined;
  readonly identityStore: IdentityClient;
  readonly #deps: LinkDeps;
  readonly #process: Process;
  readonly #server: Server;
  readonly #wire: Wire;
  /** The server boot whose identity was last verified. */
  #verifiedBoot: number | undefined;
  #verification: Promise<void> | undefined;
  /** The incarnation that sent the last response. */
  #lastResponder: string | undefined;

  constructor(deps: LinkDeps, process: Process, server: Server) {
    this.id = server.id;
    this.region = server.replica.region;
    this.zone = server.replica.zone;
    this.#deps = deps;
    this.#process = process;
    this.#server = server;
    if (server.state === 'UP') this.incarnation = server.replica.incarnation;
    this.identityStore = new IdentityClient(deps, process, server);
    this.#wire = new Wire(deps, { process, server }, (heard, wrote) =>
      this.#onResponse(heard, wrote),
    );
  }

  ping({ deadlineMs }: CallOptions): Promise<ReplicaIdentity> {
    const act = (replica: Replica, options: CallOptions) => replica.ping(options);
    return this.#send({ name: 'ping', key: '', deadlineMs, writes: false, act });
  }
  read(ref: CellRef, { deadlineMs, trims }: ReadOptions): Promise<StoredCell> {
    const act = (replica: Replica, options: CallOptions) =>
      replica.read(ref, { ...options, trims });
    return this.#send({ name: 'read', key: ref.key, deadlineMs, writes: false, act });
  }
  readMany(
    refs: readonly CellRef[],
    { deadlineMs, trims }: ReadOptions,
  ): Promise<readonly StoredCell[]> {
    const act = (replica: Replica, options: CallOptions) =>
      replica.readMany(refs, { ...options, trims });
    const key = refs.map((ref) => ref.key).join(' ');
    return this.#send({ name: 'readMany', key, deadlineMs, writes: false, act });
  }
  readDigests(
    refs: readonly CellRef[],
    { deadlineMs, trims, omitsAll }: ReadOptions,
  ): Promise<readonly BriefCell[]> {
    const act = (replica: Replica, options: CallOptions) =>
      replica.readDigests(refs, { ...options, trims, omitsAll });
    const key = refs.map((ref) => ref.key).join(' ');
    if (omitsAll) countPath('digests of small cells', refs.length);
    return this.#send({ name: 'readDigests', key, deadlineMs, writes: false, act });
  }
  swap(
    ref: CellRef,
    request: SwapRequest,
    { deadlineMs, applyByMs = deadlineMs }: CallOptions,
  ): Promise<SwapResult> {
    const { rounds } = this.#deps;
    const act = async (replica: Replica, options: CallOptions): Promise<SwapResult> => {
      const result = await replica.swap(ref, request, options);
      if (result.status !== 'swapped') return result;
      rounds.stored(this.id, request.next);
      this.#deps.onStored?.(ref, request.next);
      return result;
    };
    rounds.sent(request.next);
    const call = { name: 'swap to', cell: request.next, key: ref.key, writes: true, act };
    return this.#send({ ...call, deadlineMs, applyByMs });
  }
  keepNewest(
    ref: CellRef,
    next: { cell: Cell; stamp: string },
    { deadlineMs }: CallOptions,
  ): Promise<KeepResult> {
    this.#deps.offered.push({ key: ref.key, cell: next.cell });
    const act = (replica: Replica, options: CallOptions) => replica.keepNewest(ref, next, options);
    return this.#send({ name: 'keepNewest', key: ref.key, deadlineMs, writes: true, act });
  }
  async prepare(ref: CellRef, ballot: number, { deadlineMs }: CallOptions): Promise<PrepareResult> {
    const act = (replica: Replica, options: CallOptions) => replica.prepare(ref, ballot, options);
    const name = `prepare ${ballot}`;
    const result = await this.#send({ name, key: ref.key, deadlineMs, writes: true, act });
    if (result.promised) this.#deps.rounds.promised(ballot, result.stored.cell);
    return result;
  }
  claimNumber(number: number, owner: string, { deadlineMs }: CallOptions): Promise<string> {
    const act = (replica: Replica, options: CallOptions) =>
      replica.claimNumber(number, owner, options);
    return this.#send({ name: 'claimNumber', key: '', deadlineMs, writes: true, act });
  }
  scan(request: ScanRequest, { deadlineMs }: CallOptions): Promise<ScanPage> {
    const act = (replica: Replica, options: CallOptions) => replica.scan(request, options);
    return this.#send({ name: 'scan', key: request.from ?? '', deadlineMs, writes: false, act });
  }
  pageDigest(request: ScanRequest, { deadlineMs }: CallOptions): Promise<PageDigest> {
    return this.#plain('pageDigest', deadlineMs, (to, options) => to.pageDigest(request, options));
  }
  scanMany: Replica['scanMany'] = (requests, { deadlineMs }) => {
    const act = (replica: Replica, options: CallOptions) => replica.scanMany(requests, options);
    if (requests.length > 1) countPath('shared pages', requests.length);
    const key = requests.map(({ from }) => from).join(' ');
    return this.#send({ name: 'scan', key, deadlineMs, writes: false, act });
  };
  pageDigests: Replica['pageDigests'] = (requests, { deadlineMs }) =>
    this.#plain('pageDigest', deadlineMs, (to, options) => to.pageDigests(requests, options));
  deleteKeyspace(
    args: { tenant: string; storageName: string },
    { deadlineMs }: CallOptions,
  ): Promise<void> {
    const act = (replica: Replica, options: CallOptions) => replica.deleteKeyspace(args, options);
    return this.#send({ name: 'deleteKeyspace', key: '', deadlineMs, writes: true, act });
  }
  putHint(hint: NewHint, { deadlineMs }: CallOptions): Promise<void> {
    const act = (replica: Replica, options: CallOptions) => replica.putHint(hint, options);
    const { target, cell, ref } = hint;
    const call = { name: `putHint for ${target} of`, cell, key: ref.key, writes: true, act };
    return this.#send({ ...call, deadlineMs, lane: 'hints' });
  }
  claimHints(claim: HintClaim, { deadlineMs }: CallOptions): Promise<readonly Hint[]> {
    const act = (replica: Replica, options: CallOptions) => replica.claimHints(claim, options);
    return this.#send({
      name: 'claimHints',
      key: '',
      deadlineMs,
      writes: true,
      lane: 'hints',
      act,
    });
  }
  removeHints(removal: HintRemoval, { deadlineMs }: CallOptions): Promise<void> {
    const act = (replica: Replica, options: CallOptions) => replica.removeHints(removal, options);
    return this.#send({
      name: 'removeHints',
      key: '',
      deadlineMs,
      writes: true,
      lane: 'hints',
      act,
    });
  }
  countHints({ deadlineMs }: CallOptions): Promise<readonly HintCount[]> {
    const act = (replica: Replica, options: CallOptions) => replica.countHints(options);
    return this.#send({
      name: 'countHints',
      key: '',
      deadlineMs,
      writes: false,
      lane: 'hints',
      act,
    });
  }
  history(ref: CellRef, args: HistoryRequest, { deadlineMs }: CallOptions): Promise<LoggedWrites> {
    const act = (replica: Replica, options: CallOptions) => replica.history(ref, args, options);
    return this.#send({ name: 'history', key: ref.key, deadlineMs, writes: false, act });
  }
  pollChanges(request: PollRequest, { deadlineMs }: CallOptions): Promise<PollResult> {
    const act = async (replica: Replica, options: CallOptions) => {
      // This checks the fence. A standby has no log of its own, so it always reports a gap.
      const head = await replica.pollChanges({ ...request, after: undefined }, options);
      return replica === this.#server.replica ? pollLog(this.#server, request) : head;
    };
    return this.#send({ name: 'pollChanges', key: '', deadlineMs, writes: false, act });
  }
  hasHintFor(ref: CellRef, { deadlineMs }: CallOptions): Promise<boolean> {
    const act = (replica: Replica, options: CallOptions) => replica.hasHintFor(ref, options);
    return this.#send({
      name: 'hasHintFor',
      key: ref.key,
      deadlineMs,
      writes: false,
      lane: 'hints',
      act,
    });
  }
  expireHints(limit: number, { deadlineMs }: CallOptions): Promise<number> {
    const act = (replica: Replica, options: CallOptions) => replica.expireHints(limit, options);
    return this.#send({
      name: 'expireHints',
      key: '',
      deadlineMs,
      writes: true,
      lane: 'hints',
      act,
    });
  }
  bucketDigests(
    request: BucketRequest,
    { deadlineMs }: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>> {
    return this.#plain('bucketDigests', deadlineMs, (to, options) =>
      to.bucketDigests(request, options),
    );
  }
  keyDigests(request: KeyRequest, { deadlineMs }: CallOptions): Promise<KeyDigestPage> {
    return this.#plain('keyDigests', deadlineMs, (to, options) => to.keyDigests(request, options));
  }
  sampleSizes: Replica['sampleSizes'] = (requests, { deadlineMs }) =>
    this.#plain('sampleSizes', deadlineMs, (to, options) => to.sampleSizes(requests, options));
  fillTokens(limit: number, { deadlineMs }: CallOptions): Promise<number> {
    return this.#plain('fillTokens', deadlineMs, (to, options) => to.fillTokens(limit, options));
  }
  summarizeKeyspaces: Replica['summarizeKeyspaces'] = (request, { deadlineMs }) =>
    this.#plain('summarizeKeyspaces', deadlineMs, (to, options) =>
      to.summarizeKeyspaces(request, options),
    );
  listTombstones(
    request: TombstoneRequest,
    { deadlineMs }: CallOptions,
  ): Promise<readonly Tombstone[]> {
    return this.#plain('goneKeys', deadlineMs, (to, options) =>
      to.listTombstones(request, options),
    );
  }
  collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean> {
    const { deadlineMs } = options;
    const act = (replica: Replica, inTime: CallOptions) =>
      replica.collect(ref, expected, { ...options, ...inTime });
    return this.#send({
      name: 'collect',
      key: ref.key,
      deadlineMs,
      writes: true,
      lane: 'hints',
      act,
    });
  }
  listEmptyRows: Replica['listEmptyRows'] = (request, { deadlineMs }) =>
    this.#plain('emptyRows', deadlineMs, (to, options) => to.listEmptyRows(request, options));
  raisePromiseFloor: Replica['raisePromiseFloor'] = (ballot, { deadlineMs }) =>
    this.#plain(`raiseFloor ${ballot}`, deadlineMs, async (to, options) => {
      await to.raisePromiseFloor(ballot, options);
      await this.#server.idle();
    });
  reapEmptyRow: Replica['reapEmptyRow'] = (ref, verdict, { deadlineMs }) => {
    const act = async (to: Replica, options: CallOptions) => {
      const isDeleted = await to.reapEmptyRow(ref, verdict, options);
      countPath('deleted empty rows', Number(isDeleted));
      return isDeleted;
    };
    return this.#send({ name: 'reap', key: ref.key, deadlineMs, writes: true, lane: 'hints', act });
  };
  trimRecords: Replica['trimRecords'] = (ref, request, { deadlineMs }) => {
    const act = async (to: Replica, options: CallOptions) => {
      const isTrimmed = await to.trimRecords(ref, request, options);
      countPath('background trims', Number(isTrimmed));
      return isTrimmed;
    };
    return this.#send({ name: 'trim', key: ref.key, deadlineMs, writes: true, lane: 'hints', act });
  };
  listDeadCells(
    request: DeadCellRequest,
    { deadlineMs }: CallOptions,
  ): Promise<readonly DeadCell[]> {
    const act = (replica: Replica, options: CallOptions) => replica.listDeadCells(request, options);
    return this.#send({
      name: 'endedCells',
      key: '',
      deadlineMs,
      writes: false,
      lane: 'hints',
      act,
    });
  }
  retire(ended: DeadCell, { deadlineMs }: CallOptions): Promise<boolean> {
    const act = (replica: Replica, options: CallOptions) => replica.retire(ended, options);
    return this.#send({
      name: 'retire',
      key: ended.ref.key,
      deadlineMs,
      writes: true,
      lane: 'hints',
      act,
    });
  }
  claimRepair(claim: RepairClaim, { deadlineMs }: CallOptions): Promise<number | undefined> {
    return this.#plain('claimRepair', deadlineMs, (to, options) => to.claimRepair(claim, options));
  }
  reportRepair(note: RepairProgress, { deadlineMs }: CallOptions): Promise<boolean> {
    return this.#plain('noteRepair', deadlineMs, (to, options) => to.reportRepair(note, options));
  }
  listIntents: Replica['listIntents'] = (request, { deadlineMs }) => {
    const act = (to: Replica, options: CallOptions) => to.listIntents(request, options);
    const call = { name: 'listIntents', key: '', writes: false, act };
    return this.#send({ ...call, deadlineMs, lane: 'hints' });
  };
  copyOut: Replica['copyOut'] = (request, { deadlineMs }) =>
    this.#plain('copyOut', deadlineMs, (to, options) => to.copyOut(request, options));
  copyIn: Replica['copyIn'] = (rows, copy) =>
    this.#plain('copyIn', copy.deadlineMs, (to, options) =>
      to.copyIn(rows, { ...copy, ...options }),
    );
  readIndexes: Replica['readIndexes'] = (keyspace, { deadlineMs }) =>
    this.#plain('readIndexes', deadlineMs, (to, options) => to.readIndexes(keyspace, options));
  installIndexes: Replica['installIndexes'] = (keyspace, catalog, { deadlineMs }) =>
    this.#plain(`installIndexes ${catalog.version}`, deadlineMs, (to, options) =>
      to.installIndexes(keyspace, catalog, options),
    );
  readTerms: Replica['readTerms'] = (request, { deadlineMs }) =>
    this.#plain('readTerms', deadlineMs, (to, options) => to.readTerms(request, options));
  writeTerms: Replica['writeTerms'] = (batch, { deadlineMs }) =>
    this.#plain('writeTerms', deadlineMs, (to, options) => to.writeTerms(batch, options));
  countRows: Replica['countRows'] = (request, { deadlineMs }) =>
    this.#plain('countRows', deadlineMs, (to, options) => to.countRows(request, options));
  countEntries: Replica['countEntries'] = (request, { deadlineMs }) =>
    this.#plain('countEntries', deadlineMs, (to, options) => to.countEntries(request, options));
  raiseFence(epoch: number, { deadlineMs }: CallOptions): Promise<void> {
    const server = this.#server;
    const act = async (to: Replica, options: CallOptions): Promise<void> => {
      await to.raiseFence(epoch, options);
      if (!this.#deps.options.defects.closesAtOnce) await server.idle();
    };
    // Skip `#send`: fencing must work before the replica's identity is verified.
    const call = { name: 'closeBefore', key: '', writes: false, lane: this.#lane, act };
    return this.#wire.send(this.#capDeadline({ ...call, deadlineMs }));
  }
  openBarrier: Replica['openBarrier'] = async (options) => {
    const send = <T>(name: string, { deadlineMs }: CallOptions, act: Call<T>['act']) =>
      this.#plain(name, deadlineMs, act);
    const barrier = await send('openBarrier', options, (to) => to.openBarrier(options));
    // Closing a socket is a message too. If it is lost, the barrier stands until it expires.
    const close = (): void => {
      const deadlineMs = this.#process.clock.monotonicMs() + maxCallMs;
      send('closeBarrier', { deadlineMs }, async () => barrier.close()).catch(() => undefined);
    };
    return { ...routeBarrier(barrier, (call, times, run) => send(call, times, run)), close };
  };
  async close(): Promise<void> {
    // Nothing to close.
  }

  /** Runs `answer` on the server, over the same network. */
  ask<T>(name: string, deadlineMs: number, answer: () => T): Promise<T> {
    return this.#send({ name, key: '', deadlineMs, writes: false, act: async () => answer() });
  }

  /** Sends a call that touches no cell. */
  #plain<T>(name: string, deadlineMs: number, act: Call<T>['act']): Promise<T> {
    return this.#send({ name, key: '', deadlineMs, writes: false, lane: this.#lane, act });
  }

  /** The lane for calls that move or compare data. */
  get #lane(): Lane {
    return this.#deps.options.initialMembers === undefined ? 'data' : 'moves';
  }

  /** Sends a call, first verifying the replica's identity on a new connection. */
  async #send<T>(options: Call<T>): Promise<T> {
    const call = this.#capDeadline(options);
    if (this.identityStore.verify && this.#verifiedBoot !== this.#wire.boot)
      await this.#connect(call);
    const { incarnation } = this;
    const answer = await this.#wire.send(call);
    if (!call.writes) countPath('trimmed cells', trimmedCellsIn(answer));
    // Only reads and votes must come from the expected incarnation. Any database may take a write.
    const isVote = !call.writes || call.name.startsWith('prepare');
    if (!this.identityStore.verify || !isVote || this.#lastResponder === incarnation) return answer;
    throw new ReplicaError(
      'REFUSED',
      'the replica is another incarnation than it was',
      call.writes,
    );
  }

  /** Caps deadlines in scenarios that move data. Otherwise a run could end before a lost message times out. */
  #capDeadline<T>(call: Call<T>): Call<T> {
    if (this.#deps.options.initialMembers === undefined) return call;
    const soonMs = this.#process.clock.monotonicMs() + maxCallMs;
    return call.deadlineMs <= soonMs ? call : { ...call, deadlineMs: soonMs };
  }

  #onResponse({ incarnation, xid }: Responder, wrote: boolean): void {
    this.#lastResponder = incarnation;
    if (!this.identityStore.verify) this.incarnation = incarnation;
    else if (incarnation !== this.incarnation) this.#verifiedBoot = undefined;
    if (wrote) this.identityStore.acknowledged(incarnation, xid);
  }

  async #connect({ deadlineMs }: Call<unknown>): Promise<void> {
    this.#verification ??= this.#verifyIdentity().finally(() => (this.#verification = undefined));
    const { clock } = this.#process;
    let cancel = (): void => undefined;
    const late = new Promise<never>((_, reject) => {
      cancel = clock.after(deadlineMs - clock.monotonicMs(), () =>
        reject(new ReplicaError('TIMEOUT', 'no connection became free in time', false)),
      );
    });
    await Promise.race([this.#verification, late]).finally(() => cancel());
  }

  async #verifyIdentity(): Promise<void> {
    const nowMs = this.#process.clock.monotonicMs();
    const found = await this.identityStore.readIdentity({ deadlineMs: nowMs + connectMs });
    const now = await this.identityStore.verify?.(found, nowMs + 2 * connectMs);
    this.#wire.boot = Number(found.boot);
    this.#verifiedBoot = this.#wire.boot;
    this.incarnation = now?.incarnation;
  }
}

function trimmedCellsIn(answer): number {
  const parts = Array.isArray(answer) ? answer : answer?.cells;
  if (Array.isArray(parts)) return parts.reduce((sum, part) => sum + trimmedCellsIn(part), 0);
  return (answer?.stored ?? answer)?.cell?.isTrimmed ? 1 : 0;
}
