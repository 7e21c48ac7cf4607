import type { Cancel } from '../../../../base/runtime/clock.ts';
import { readMeterOf } from '../../read-meter.ts';
import { ReadOnlyError, ReplicaError, responseDropped, StaleTopologyError } from '../../replica.ts';
import { connect, type Connection, NotMigratedError } from '../connection/connection.ts';
import { sqlStateOf, toReplicaError } from '../connection/errors.ts';
import { FairQueue } from './fair-queue.ts';
import { flushInTurn } from './flush-queue.ts';
import type { BatcherOptions } from './batcher-options.ts';
import {
  committedXid,
  rejectCall,
  rejectOnly,
  tenantOfKey,
  canRequeue,
  observeClock,
  assertSameIncarnation,
  coalesce,
  resolveCall,
  createFenceCheck,
  withCoalesced,
  type CallKind,
  type PendingCall,
} from './call-kind.ts';
import { queueTimeout, responseTimeout } from './call-timeout.ts';
import { isRefused, MeteredRows } from './metered-rows.ts';
import { minDistantConnections, Pacing } from './pacing.ts';
import { reportBacklog } from './report-backlog.ts';
import { runBatch } from './run-batch.ts';
import { SharedConnections, type Sharer } from './shared-connections.ts';
import {
  createSlot,
  isRowLocked,
  needsLastConnection,
  occupy,
  inFlightBatches,
  vacate,
  type Slot,
} from './slot.ts';
import { shouldSendBatch } from './in-flight.ts';

const watchdogIntervalMs = 20;
const reconnectDelayMs = 100;

/**
 * Combines the calls made in one event loop tick into one statement (group commit).
 *
 * Each connection has at most one batch in flight, while the next one accumulates. There is no batching timer, so an
 * idle system adds no delay and a busy one makes larger batches. More connections are used as the queue grows (see
 * `shouldSendBatch`). Under light load, it borrows them from the replica's other batchers (see `SharedConnections`).
 *
 * Sending before the end of the tick would shrink batches and cost up to 20% of write throughput. A single batch in
 * flight per replica would gain at most 10%, but every call would wait a round trip behind the others.
 *
 * Invariant: every call settles within one watchdog interval of its deadline, whatever the server does.
 */
export class Batcher {
  readonly #options: BatcherOptions;
  readonly #slots: Slot[];
  readonly #queue: FairQueue<PendingCall>;
  #isFlushScheduled = false;
  #cancelWatchdog: Cancel | undefined;
  readonly #shared: SharedConnections;
  readonly #sharer: Sharer;
  #closed = false;
  /** A new gateway knows nothing of its load or distance, so a batcher borrows only after it has tried to connect. */
  #isNew = true;
  #reconnectAtMs = 0;
  /** The time of the current flush, shared by all checks in it. */
  #nowMs = 0;
  #lastError: ReplicaError | undefined;
  readonly #pacing: Pacing | undefined;

  constructor(options: BatcherOptions) {
    this.#options = options;
    if (options.isDistant) this.#pacing = new Pacing(options.connect, () => this.#scheduleFlush());
    this.#queue = new FairQueue({
      weightOf: options.weightOf ?? (() => 1),
      max: options.maxQueueSize,
      mayRepeatKeys: ({ kind }) => kind.mayRepeatKeys === true,
      mustWait: (pending) =>
        isRowLocked(this.#slots, pending, this.#nowMs) || needsLastConnection(this.#slots, pending),
      coalesce,
    });
    this.#slots = Array.from({ length: options.connections }, createSlot);
    this.#shared = options.shared ?? new SharedConnections(options);
    this.#sharer = {
      lane: options.connect.lane,
      slots: this.#slots,
      wake: () => this.#scheduleFlush(),
      replace: (slot) => {
        if (!this.#isOpening) void this.#open(slot);
      },
    };
    this.#shared.join(this.#sharer);
  }

  /** A call that continues an earlier one passes the `meterBatch` in which that was made. */
  call<Call, Reply>(
    kind: CallKind<Call, Reply>,
    call: Call,
    deadlineMs: number,
    meterBatch?: number,
  ): Promise<Reply> {
    if (this.#closed)
      return Promise.reject(new ReplicaError('DOWN', 'this gateway is shutting down', false));
    const key = kind.keyOf(call);
    const flow = tenantOfKey(key);
    if (this.#queue.isFull(flow)) {
      const reason = 'too many calls are queued for this replica';
      return Promise.reject(new ReplicaError('REFUSED', reason, false));
    }
    const meter = kind.cells && readMeterOf(flow);
    return new Promise<Reply>((resolve, reject) => {
      const pending: PendingCall = {
        kind: kind as unknown as CallKind<unknown, unknown>,
        call,
        key,
        flow,
        meter,
        meterBatch: meterBatch ?? meter?.batch,
        size: kind.sizeOf?.(call) ?? 1,
        rows: kind.rowsOf?.(call) ?? 1,
        isLarge: kind.isLarge?.(call) ?? false,
        queuedMs: this.#options.clock.monotonicMs(),
        deadlineMs,
        sendByMs: Math.min(deadlineMs, kind.sendByMs?.(call) ?? deadlineMs),
        resolve: resolve as (reply: unknown) => void,
        reject,
        others: [],
        settled: false,
      };
      this.#queue.push(pending);
      this.#shared.countCall(pending);
      this.#startWatchdog();
      if (this.#isFlushScheduled) return;
      // A call that waits for a row lock needs no flush now. The batch that holds the lock flushes when it ends.
      if (!isRowLocked(this.#slots, pending, pending.queuedMs)) this.#scheduleFlush();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelWatchdog?.();
    this.#shared.leave(this.#sharer);
    for (const pending of this.#queue.drain())
      rejectCall(pending, new ReplicaError('DOWN', 'this gateway is shutting down', false));
    const open = this.#slots.flatMap(({ connection }) => (connection ? [connection] : []));
    await Promise.allSettled(open.map((connection) => connection.close()));
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    flushInTurn(this.#options.clock, () => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
    this.#startWatchdog();
  }

  #flush(): void {
    this.#nowMs = this.#options.clock.monotonicMs();
    this.#sendQueued();
    const spare = this.#pacing?.spareToOpen(this.#slots);
    if (spare && (this.#shared.isBusy(this.#nowMs) || this.#shared.size < minDistantConnections))
      void this.#open(spare);
  }

  #sendQueued(): void {
    for (let left = this.#slots.length; left > 0; left -= 1) {
      const slot =
        this.#slots.find(({ connection, batch }) => connection && !batch) ??
        this.#slots.find(({ opening, batch }) => !opening && !batch);
      const kind = slot && this.#queue.nextKind(this.#dropIfExpired);
      if (!slot || !kind || !this.#shouldSend(kind)) return;
      if (!slot.connection && !this.#isNew) this.#shared.borrow(this.#sharer, slot, this.#nowMs);
      if (!slot.connection) {
        // Open connections one at a time. A busy server may complete none of several concurrent handshakes.
        if (this.#isOpening) return;
        if (this.#isNew || this.#shared.needsAnother(this.#queue, this.#nowMs))
          void this.#open(slot);
        return;
      }
      void this.#send(slot, slot.connection, this.#takeBatch(kind));
    }
  }

  get #isOpening(): boolean {
    return this.#slots.some(({ opening }) => opening);
  }

  /** If this returns false, the next response, call or watchdog check triggers another flush. */
  #shouldSend(kind: PendingCall['kind']): boolean {
    const inFlight = inFlightBatches(this.#slots);
    if (inFlight.length === 0) return true;
    const maxBatchSize = this.#maxBatchSize(kind);
    const waiting = {
      calls: this.#queue.countReady(maxBatchSize),
      maxBatchSize,
      isBatchable: kind.alone !== true,
    };
    if (!this.#pacing) return shouldSendBatch(inFlight, waiting, this.#nowMs);
    const usable = [...this.#slots, ...this.#shared.offersTo(this.#sharer, this.#nowMs)];
    return this.#pacing.shouldSend(usable, waiting, this.#nowMs);
  }

  /** Takes the next batch of `kind` from the queue, sorted by key so that rows are locked in a consistent order. */
  #takeBatch(kind: PendingCall['kind']): readonly PendingCall[] {
    const batch = this.#queue.takeBatch(this.#maxBatchSize(kind), this.#dropIfExpired, kind);
    return batch.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Returns true if the call should leave the queue unsent, and rejects it if it has just expired or been refused. */
  readonly #dropIfExpired = (pending: PendingCall): boolean => {
    if (isRefused(pending)) rejectCall(pending, responseDropped());
    if (pending.settled) return true;
    if (pending.sendByMs > this.#nowMs) return false;
    rejectCall(pending, this.#queueTimeout(pending, this.#nowMs));
    return true;
  };

  #queueTimeout(pending: PendingCall, nowMs: number): ReplicaError {
    return queueTimeout(pending, this.#slots, nowMs, this.#pacing?.expectedMs(nowMs));
  }

  #maxBatchSize({ maxBatchSize = Infinity }: PendingCall['kind']): number {
    return Math.min(this.#options.maxBatchSize, maxBatchSize);
  }

  async #send(slot: Slot, connection: Connection, batch: readonly PendingCall[]): Promise<void> {
    const [first] = batch;
    if (!first) return;
    const { kind } = first;
    const { clock, metrics, replica } = this.#options;
    occupy(slot, batch, clock.monotonicMs());
    const metered = new MeteredRows(batch, replica);
    try {
      const size = batch.reduce((sum, { rows }) => sum + (rows === Infinity ? 1 : rows), 0);
      metrics.batchSize.observe({ replica, call: kind.name }, size);
      const { lane } = this.#sharer;
      if (connection.lane !== lane && !kind.statement.suitsAnyLane) await connection.setLane(lane);
      const sentMs = clock.nowMs();
      const calls = batch.map(({ call }) => call);
      const rows = await runBatch(connection, kind, calls, metered.onRow);
      const elapsedMs = clock.monotonicMs() - slot.sentMs;
      this.#shared.observe(connection, elapsedMs);
      this.#shared.onResponse(connection);
      // A distant replica's calls wait because of pacing, which is no sign of overload.
      if (this.#pacing) this.#pacing.observe(elapsedMs);
      else reportBacklog(batch, slot.sentMs, this.#options);
      observeClock(kind, rows, { connection, sentMs, receivedMs: clock.nowMs() });
      assertSameIncarnation(kind, rows, connection);
      const xid = committedXid(kind, rows);
      if (xid !== undefined) this.#options.onCommitted?.(xid, connection, kind);
      const fenceErrorFor = createFenceCheck(kind, rows);
      const replies = kind.replies(rows, calls);
      const refused = metered.refusedAmong(rows);
      batch.forEach((pending, index) => {
        const reply =
          fenceErrorFor(pending) ?? (refused?.has(pending) ? responseDropped() : replies[index]);
        if (reply instanceof ReplicaError) rejectCall(pending, reply);
        else resolveCall(pending, reply);
      });
      if (kind.locksRow) this.#options.onWritten(batch);
    } catch (error) {
      this.#fail(slot, batch, toReplicaError(error, kind.writes));
      if (sqlStateOf(error) !== undefined) this.#shared.onResponse(connection);
    } finally {
      metered.release();
      vacate(slot);
      this.#shared.closeIfOutdated(slot);
      this.#shared.wakeWaiting();
      // Wait for the end of the tick, so that calls triggered by these responses join the next batch.
      this.#scheduleFlush();
    }
  }

  #fail(slot: Slot, batch: readonly PendingCall[], failure: ReplicaError): void {
    // If every caller gave up, the watchdog closed the connection, which says nothing about the server.
    const isAbandoned = batch.flatMap(withCoalesced).every(({ settled }) => settled);
    if (failure.fault === 'DOWN' && !isAbandoned) this.#lastError = failure;
    if (failure.fault !== 'TIMEOUT' && !(failure instanceof StaleTopologyError))
      this.#shared.stopSharing();
    if (failure instanceof ReadOnlyError) this.#discardConnection(slot, failure);
    for (const pending of batch)
      if (canRequeue(pending, failure) && !this.#closed) this.#queue.push(pending);
      else rejectCall(pending, failure);
  }

  /** A session opened while the database was read-only stays read-only, so it has to be replaced. */
  #discardConnection(slot: Slot, error: ReadOnlyError): void {
    slot.connection?.destroy();
    slot.connection = undefined;
    this.#lastError = error;
    this.#reconnectAtMs = this.#options.clock.monotonicMs() + reconnectDelayMs;
  }

  async #open(slot: Slot): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#closed) return;
    // After a failed attempt, fail calls with the same error for a while instead of reconnecting for each.
    if (nowMs < this.#reconnectAtMs) {
      if (this.#lastError) this.#rejectQueued(this.#lastError);
      return;
    }
    slot.opening = true;
    this.#pacing?.onConnecting(nowMs);
    try {
      await this.#options.prepare(this.#lastError instanceof NotMigratedError);
      const lost: { reason: string; connection?: Connection } = { reason: '' };
      const connection = await connect({
        ...this.#options.connect,
        onLost: (reason) => {
          lost.reason = reason;
          if (lost.connection) this.#shared.onLost(lost.connection);
        },
      });
      lost.connection = connection;
      await this.#options.onConnected(connection).catch((error: unknown) => {
        connection.destroy();
        throw error;
      });
      if (lost.reason !== '') throw new ReplicaError('DOWN', lost.reason, false);
      if (this.#hasClosed()) {
        connection.destroy();
        return;
      }
      slot.connection = connection;
      slot.sentMs = this.#options.clock.monotonicMs();
      this.#lastError = undefined;
      this.#shared.onOpened(connection, this.#sharer.lane);
    } catch (error) {
      this.#lastError = toReplicaError(error);
      this.#reconnectAtMs = this.#options.clock.monotonicMs() + reconnectDelayMs;
      this.#rejectQueued(this.#lastError);
    } finally {
      slot.opening = false;
      this.#isNew = false;
      this.#flush();
    }
  }

  /** A method, so that TypeScript does not assume that `#closed` is unchanged after an `await`. */
  #hasClosed(): boolean {
    return this.#closed;
  }

  get #hasConnection(): boolean {
    return this.#slots.some(({ connection }) => connection) || this.#shared.size > 0;
  }

  /** Rejects the queued calls if no connection is open, so that they do not wait for their deadlines. */
  #rejectQueued(error: ReplicaError): void {
    if (!(error instanceof ReadOnlyError)) this.#shared.onOpenFailed();
    if (this.#hasConnection) return;
    for (const pending of this.#queue.drain()) rejectCall(pending, error);
  }

  #startWatchdog(): void {
    if (this.#cancelWatchdog || this.#closed) return;
    const { clock } = this.#options;
    const check = (): void => {
      this.#cancelWatchdog = undefined;
      this.#expire();
      const busy = this.#queue.size > 0 || this.#slots.some(({ batch }) => batch);
      if (busy) this.#startWatchdog();
    };
    // Read pending I/O first, so that a busy event loop is not mistaken for a silent replica.
    this.#cancelWatchdog = clock.after(watchdogIntervalMs, () => clock.endOfTick(check));
  }

  /** Rejects calls that are past their deadline, and closes silent connections that no caller is waiting on. */
  #expire(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const isLate = (pending: PendingCall): boolean =>
      !pending.settled && pending.deadlineMs <= nowMs;
    // If any connection is open, the replica is up and the calls timed out because it was busy.
    const isOpen = this.#hasConnection;
    for (const pending of this.#queue) {
      if (pending.settled || pending.sendByMs > nowMs) continue;
      const connectError = isOpen ? undefined : this.#lastError;
      rejectCall(pending, connectError ?? this.#queueTimeout(pending, nowMs));
    }
    this.#queue.sweep();
    for (const slot of this.#slots) {
      if (!slot.batch) continue;
      for (const pending of slot.batch.flatMap(withCoalesced).filter(isLate))
        rejectOnly(pending, responseTimeout(pending, nowMs, this.#pacing?.expectedMs(nowMs)));
      // A busy or distant server may still respond, and reconnecting would only add to its load.
      const isSilent = nowMs - slot.sentMs >= this.#options.connect.connectMs;
      if (isSilent && slot.batch.flatMap(withCoalesced).every(({ settled }) => settled)) {
        const { connection } = slot;
        if (connection) this.#shared.onLost(connection);
        connection?.destroy();
      }
    }
    if (this.#queue.size > 0) this.#scheduleFlush();
  }
}
