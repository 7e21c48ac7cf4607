import { FootprintLimitError, type Footprint } from '../../data/service/footprint.ts';
import type { Caller, ResponseSizeMeter } from '../../data/service/store.ts';
import { transactionLimits } from '../../data/service/transactions/transaction-api.ts';
import { StoreError, withoutStack } from '../../base/errors.ts';
import { discardReads } from '../../replication/replica/read-meter.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import { baselineHeapBytes } from '../../base/runtime/heap.ts';
import { addCounter, addGauge, type Metrics } from '../../base/runtime/metrics.ts';
import { WorkQueue } from './work-queue.ts';

/** Limits for one gateway, across all tenants. */
export interface BudgetLimits {
  /** Maximum operations in flight. */
  readonly operations: number;
  /** Maximum bytes held: requests from their first byte until they complete, and responses until they are sent. */
  readonly bytes: number;
  /** Maximum bytes of values in one operation's response. */
  readonly answerBytes: number;
}

export const defaultBudgetLimits: BudgetLimits = {
  operations: 10_000,
  bytes: 134_217_728,
  answerBytes: 16_777_216,
};

/** The memory that one byte of the budget stands for. */
export const memoryPerByte = 8;

/**
 * Derives the default byte budget from the heap limit.
 *
 * Each request byte occupies about 8 bytes of memory: as buffer, text, parsed value, cell and three outgoing copies.
 * Dividing by 16 thus gives requests half of the free heap. The budget always fits four maximum-size bodies, so that
 * large requests can be admitted at all.
 */
function defaultByteBudget(heapBytes: number, bodyBytes: number): number {
  return Math.max(Math.floor((heapBytes - baselineHeapBytes) / (2 * memoryPerByte)), 4 * bodyBytes);
}

/** The largest default body fits the largest transaction, with 1 MiB for its keys, contexts and syntax. */
const defaultBodyBytes = { min: 1_048_576, max: transactionLimits.bytes + 1_048_576 } as const;

/** Fills in the settings whose defaults depend on the heap. A small budget lowers the default body size. */
export function byteLimitsFor(
  heapBytes: number,
  settings: { readonly bodyBytes?: number | undefined; readonly heldBytes?: number | undefined },
): { readonly bodyBytes: number; readonly heldBytes: number } {
  const { min, max } = defaultBodyBytes;
  const heldBytes = settings.heldBytes ?? defaultByteBudget(heapBytes, settings.bodyBytes ?? min);
  return { bodyBytes: settings.bodyBytes ?? Math.min(max, Math.floor(heldBytes / 4)), heldBytes };
}

/** Approximate fixed memory cost of a request, so that small requests are not free. */
const requestOverheadBytes = 2_048;
/**
 * Headroom above the budget for operators, so that they can still administer an overloaded gateway. It does not cover
 * their data requests.
 */
const operatorReserve = { share: 1 / 8, minBytes: 65_536 } as const;
/** A tenant may hold at most this multiple of the budget that is still free, so at most 7/8 of the total. */
const maxShareRatio = 7;
/** The part of the budget that one `Workspace` may use. It is less than a user's half, to leave room for the request. */
const workspaceShare = 3 / 8;
/** An operation that is refused with this much of its share is too large, because any small request is in its way. */
const nearlyWholeShare = 15 / 16;
/** A request that holds less is served even while the heap is nearly full. */
const smallRequestBytes = 8_192;
/** The heap is measured whenever large requests have grown by this part of the budget. */
const heapCheckShare = 1 / 256;
const retryAfterMs = 1_000;

/** The tenant, user or pool of anonymous callers that bytes are charged to. */
export interface ByteHolder {
  heldBytes: number;
  /** Held in addition to `heldBytes`. See `GatewayBudget.holdSpare`. */
  spareBytes: number;
  /** Set for a user: the tenant, which is charged too. */
  readonly parent?: ByteHolder;
}

/**
 * Bounds the operations and bytes in flight at one gateway, across all tenants and transports. Excess load is shed
 * immediately, before it uses memory. Of the operations in flight, `queue` decides which run and which wait.
 *
 * Invariant: at most `operations` are in flight, and held bytes exceed `bytes` by less than one chunk (plus the
 * operator reserve, what `Reservation.force` has added, and spare bytes that fitted when they arrived).
 * Invariant: a tenant holds at most `maxShareRatio` times the free budget, so some is always left (Choudhury and Hahne,
 * "Dynamic queue length thresholds", 1998). A user holds at most as much as is free, so at most half of the total.
 */
export class GatewayBudget {
  readonly #limits: BudgetLimits;
  #operations = 0;
  #bytes = 0;
  #spareBytes = 0;
  /** The part of `limits.bytes` that requests can use. See `lend`. */
  #capacity: number;
  /** Number of requests rejected, by exhausted limit. */
  readonly shed = { operations: 0, bytes: 0 };
  readonly #anonymous: ByteHolder = { heldBytes: 0, spareBytes: 0 };
  readonly queue: WorkQueue;
  readonly #isHeapFull: () => boolean;
  #bytesSinceHeapCheck = 0;

  constructor(
    limits = defaultBudgetLimits,
    queue = new WorkQueue({ clock: systemClock }),
    isHeapFull = (): boolean => false,
  ) {
    this.#isHeapFull = isHeapFull;
    this.#limits = limits;
    this.#capacity = limits.bytes;
    this.queue = queue;
  }

  get operations(): number {
    return this.#operations;
  }
  get bytes(): number {
    return this.#bytes + this.#spareBytes;
  }

  /** Refusals that wait are not charged, because they would displace work. Only this many may wait. */
  get maxDelayedRefusals(): number {
    return this.#limits.bytes / requestOverheadBytes;
  }

  /** Throws OVERLOADED if the tenant or the user may not start another operation. */
  checkOperations(tenantInFlight: number, userInFlight = 0): void {
    const remaining = this.#limits.operations - this.#operations;
    if (userInFlight < remaining && tenantInFlight < maxShareRatio * remaining) return;
    this.shed.operations += 1;
    throw overloadedError();
  }

  /** Throws OVERLOADED if the byte budget is exceeded. Keeps operators from using their reserve for data requests. */
  checkWithinBudget(): void {
    if (this.#bytes > this.#capacity) throw this.#shedBytes();
  }

  enter(): void {
    this.#operations += 1;
  }
  leave(): void {
    this.#operations -= 1;
  }

  /**
   * Creates a reservation for one request, or for a part of the operation that has `footprint`. With `isOperator`, it
   * may use the operator reserve.
   */
  reserve(holder = this.#anonymous, isOperator = false, footprint?: Footprint): Reservation {
    return new Reservation(this, holder, isOperator, footprint ?? { bytes: 0 });
  }

  createResponseMeter(reservation: Reservation, role?: Caller['role']): ResponseMeter {
    return new ResponseMeter(reservation, this.#limits.answerBytes, role);
  }

  /** The most that one step of a request may take. */
  get maxWorkBytes(): number {
    return Math.floor(this.#capacity * workspaceShare);
  }

  /** The heap that a borrower should stay within. The rest still fits a user's largest body. */
  get lendableBytes(): number {
    return this.#limits.bytes * workspaceShare * memoryPerByte;
  }

  /** Sets the heap that the cache of schemas has borrowed. All limits then apply to the rest of the budget. */
  lend(heapBytes: number): void {
    const { bytes } = this.#limits;
    this.#capacity = Math.max(bytes / 4, bytes - Math.ceil(heapBytes / memoryPerByte));
  }

  openWorkspace(
    holder?: ByteHolder,
    footprint?: Footprint,
    maxBytes = this.maxWorkBytes * memoryPerByte,
  ): Workspace {
    return new Workspace(this.reserve(holder, false, footprint), maxBytes);
  }

  /**
   * Takes or returns spare bytes: those of a replica's response that no request keeps, such as a hedge's copy. They
   * last for one statement and depend on timing. So they need room beside all other bytes, but others need no room
   * beside them, up to `maxWorkBytes`. Throws OVERLOADED.
   */
  holdSpare(holder: ByteHolder, bytes: number): void {
    const { parent } = holder;
    if (bytes > 0) {
      const withSpare = ({ heldBytes, spareBytes }: ByteHolder): number => heldBytes + spareBytes;
      const remaining = this.#capacity - this.bytes - bytes;
      if (!fits(holder, { remaining, adding: bytes, bytesOf: withSpare })) throw this.#shedBytes();
      this.checkHeap(bytes);
    }
    this.#spareBytes += bytes;
    holder.spareBytes += bytes;
    if (parent) parent.spareBytes += bytes;
  }

  /** Throws OVERLOADED if the holder may not take more bytes. Pass `adding` for a piece that can be large. */
  checkBytes(holder: ByteHolder, isOperator = false, adding = 0): void {
    const excess = Math.max(0, this.#spareBytes - this.maxWorkBytes);
    const remaining = this.#capacity - this.#bytes - excess - adding;
    if (fits(holder, { remaining, adding, bytesOf: heldBytesOf })) return;
    if (isOperator && remaining + this.#reserveBytes > 0) return;
    throw this.#shedBytes();
  }

  #shedBytes(): StoreError {
    this.shed.bytes += 1;
    return overloadedError();
  }

  /**
   * Throws OVERLOADED if the heap has no room for a large request. Charges are estimates, and end with their request,
   * whereas a call to a slow replica holds its values for longer.
   */
  checkHeap(adding: number): void {
    this.#bytesSinceHeapCheck += adding;
    if (this.#bytesSinceHeapCheck < this.#limits.bytes * heapCheckShare) return;
    if (this.#isHeapFull()) throw this.#shedBytes();
    this.#bytesSinceHeapCheck = 0;
  }

  /** Returns the size from which `checkBytes` refuses the holder even on an idle gateway. */
  shareOf({ parent }: ByteHolder, isOperator: boolean): number {
    const bytes = this.#capacity;
    if (isOperator) return bytes + this.#reserveBytes;
    return parent ? bytes / 2 : (bytes * maxShareRatio) / (maxShareRatio + 1);
  }

  get #reserveBytes(): number {
    return Math.max(operatorReserve.minBytes, this.#limits.bytes * operatorReserve.share);
  }

  addBytes(holder: ByteHolder, bytes: number): void {
    this.#bytes += bytes;
    holder.heldBytes += bytes;
    if (holder.parent) holder.parent.heldBytes += bytes;
  }
}

const heldBytesOf = ({ heldBytes }: ByteHolder): number => heldBytes;

/** Reports whether the holder stays within its share. `remaining` is what would be free after `adding`. */
function fits(
  holder: ByteHolder,
  {
    remaining,
    adding,
    bytesOf,
  }: { remaining: number; adding: number; bytesOf: typeof heldBytesOf },
): boolean {
  const { parent } = holder;
  if (parent && bytesOf(holder) + adding >= remaining) return false;
  return bytesOf(parent ?? holder) + adding < maxShareRatio * remaining;
}

/** The bytes held by one request, from arrival until it completes, or by one part of its work. */
export class Reservation {
  readonly footprint: Footprint;
  readonly #budget: GatewayBudget;
  readonly #holder: ByteHolder;
  readonly #isOperator: boolean;
  #bytes = 0;
  #isReleased = false;
  #retainers = 0;

  constructor(
    budget: GatewayBudget,
    holder: ByteHolder,
    isOperator: boolean,
    footprint: Footprint,
  ) {
    this.footprint = footprint;
    this.#budget = budget;
    this.#holder = holder;
    this.#isOperator = isOperator;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The size at which no retry could help. */
  get maxBytes(): number {
    return this.#budget.shareOf(this.#holder, this.#isOperator);
  }

  /** Reserves the fixed per-request overhead. Throws OVERLOADED. */
  start(): this {
    this.grow(requestOverheadBytes);
    return this;
  }

  /**
   * Reserves more bytes, or throws and reserves nothing: LIMIT_EXCEEDED if the operation is in its own way, and
   * otherwise OVERLOADED. Also throws after `release`, because nothing would free those bytes. `mustFit` is the
   * part that needs room as a whole.
   */
  grow(bytes: number, mustFit = 0): void {
    if (this.#isReleased && this.#retainers === 0) throw overloadedError();
    try {
      this.#budget.checkBytes(this.#holder, this.#isOperator, mustFit);
    } catch (error) {
      const limit = Math.floor(nearlyWholeShare * this.maxBytes);
      throw this.footprint.bytes + mustFit >= limit ? operationTooLargeError(limit) : error;
    }
    if (this.#bytes + bytes > smallRequestBytes) this.#budget.checkHeap(bytes);
    this.force(bytes);
  }

  /** Like `grow`, but the bytes must fit as a whole, so that they cannot take the share of others. */
  growWithin(bytes: number): void {
    this.grow(bytes, bytes);
  }

  /** Like `grow`, for memory that is too late to refuse. It holds back later requests instead. */
  force(bytes: number): void {
    if (this.#isReleased && this.#retainers === 0) return;
    this.#budget.addBytes(this.#holder, bytes);
    this.#bytes += bytes;
    this.footprint.bytes += bytes;
  }

  shrink(bytes: number): void {
    const freed = Math.min(bytes, this.#bytes);
    this.#budget.addBytes(this.#holder, -freed);
    this.#bytes -= freed;
    this.footprint.bytes -= freed;
  }

  /** Idempotent. */
  release(): void {
    this.#isReleased = true;
    if (this.#retainers === 0) this.shrink(this.#bytes);
  }

  /** Postpones `release` until `endRetention`, for an operation that can outlive its connection. */
  retain(): void {
    this.#retainers += 1;
  }

  endRetention(): void {
    this.#retainers -= 1;
    if (this.#isReleased) this.release();
  }
}

/** The memory that a computation, such as a sort, needs until it has its result. Its sizes are bytes of heap. */
export class Workspace {
  /** A computation that needs more must fail with LIMIT_EXCEEDED, because a retry would not help. */
  readonly maxBytes: number;
  readonly #reservation: Reservation;
  #bytes = 0;
  #charged = 0;

  constructor(reservation: Reservation, maxBytes: number) {
    this.#reservation = reservation;
    this.maxBytes = maxBytes;
  }

  /** Takes more memory, or returns some if `bytes` is negative. Returns false beyond `maxBytes`. Throws like `grow`. */
  resize(bytes: number): boolean {
    if (bytes > 0 && this.#bytes + bytes > this.maxBytes) return false;
    const change = Math.ceil((this.#bytes + bytes) / memoryPerByte) - this.#charged;
    if (change > 0) this.#reservation.growWithin(change);
    else this.#reservation.shrink(-change);
    this.#bytes += bytes;
    this.#charged += change;
    return true;
  }

  release(): void {
    this.#reservation.release();
  }
}

/** Output is charged in steps, so that an ordinary response costs no bookkeeping. The spare is for keys and syntax. */
const [outputStepBytes, spareOutputBytes] = [4_096, 1_048_576];

/**
 * Measures an operation's response as values arrive from the replicas. A cheap query can return a lot (1,000 entries of
 * 256 KiB each), so an oversized response must be rejected while it is being collected. Charging `maxValueBytes` in
 * advance would overprice small values.
 */
export class ResponseMeter implements ResponseSizeMeter {
  readonly isForUser: true | undefined;
  readonly #reservation: Reservation;
  readonly #maxBytes: number;
  #bytes = 0;
  #outputBytes = 0;
  /** The output that is paid for. The charge for a value includes its text and some syntax. */
  #chargedBytes = 0;
  #guaranteedBytes = 0;
  #requestBytes = 0;

  constructor(reservation: Reservation, maxBytes: number, role?: Caller['role']) {
    this.isForUser = role === 'USER' || undefined;
    this.#reservation = reservation;
    this.#maxBytes = maxBytes;
  }

  /** The limit on the result as a whole. Aliases and lists can make it far larger than the values that were read. */
  get maxOutput(): number {
    return 2 * Math.max(this.#maxBytes, this.#bytes, this.#guaranteedBytes) + spareOutputBytes;
  }

  /** Sets the bytes that the operation holds outside its reservation, for its document and variables. */
  countRequest(bytes: number): void {
    this.#reservation.footprint.bytes += bytes - this.#requestBytes;
    this.#requestBytes = bytes;
  }

  /** Exempts an echo of this many bytes from OVERLOADED, with room for one more value. */
  guarantee(bytes: number): void {
    this.#guaranteedBytes = bytes + spareOutputBytes;
  }

  /** Counts a part of the result that is being built. Throws LIMIT_EXCEEDED or OVERLOADED. */
  addOutput(bytes: number): void {
    const total = this.#outputBytes + bytes;
    if (total > this.#chargedBytes + outputStepBytes) this.#cover(total, total);
    this.#outputBytes = total;
  }

  /** Counts the text of a result whose objects `addOutput` has counted. It takes two bytes of memory per character. */
  addText(length: number): void {
    this.#cover(Math.ceil((2 * length) / memoryPerByte), length);
  }

  #cover(bytes: number, length: number): void {
    if (length > this.maxOutput) throw outputTooLargeError(this.maxOutput);
    const missing = Math.ceil(bytes - this.#chargedBytes);
    if (missing <= outputStepBytes) return;
    if (length <= this.#guaranteedBytes) this.#reservation.force(missing);
    else {
      this.#checkShare(missing);
      this.#reservation.growWithin(missing);
    }
    this.#chargedBytes += missing;
  }

  /** Throws LIMIT_EXCEEDED if this much heap would not fit beside the response even on an idle gateway. */
  checkRoomFor(heapBytes: number): void {
    this.#checkShare(heapBytes / memoryPerByte);
  }

  #checkShare(adding: number): void {
    const { bytes, maxBytes } = this.#reservation;
    if (bytes + this.#requestBytes + adding >= maxBytes)
      throw outputTooLargeError(Math.floor(maxBytes), ` ${wholeRecords}`);
  }

  /**
   * Throws LIMIT_EXCEEDED or OVERLOADED. The first value is exempt from the size limit; otherwise a large entry could
   * never be read.
   */
  add(bytes: number, hiddenBytes = 0): void {
    // The response takes over the charge for the values that the request has read.
    discardReads();
    const isFirst = this.#bytes === 0;
    if (!isFirst && bytes > 0 && this.#bytes + bytes > this.#maxBytes)
      throw responseTooLargeError(this.#maxBytes, this.#bytes + bytes);
    const charge = bytes + Math.ceil((2 * hiddenBytes) / memoryPerByte);
    this.#checkShare(0);
    this.#reservation.grow(charge);
    this.#bytes += bytes;
    this.#chargedBytes += 1.25 * bytes;
  }
}

const wholeRecords = 'A record counts in full, whichever fields are selected.';

function outputTooLargeError(limit: number, note = ''): StoreError {
  const message = `Response is too large (limit ${limit} bytes). Request fewer entries, or select each list and value once.${note}`;
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false }));
}

function operationTooLargeError(limit: number): StoreError {
  const message = `The operation needs too much memory (limit ${limit} bytes). Request fewer entries, or send large fields in separate requests. ${wholeRecords}`;
  const details = { limit, retryable: false };
  return withoutStack(() => new FootprintLimitError('LIMIT_EXCEEDED', message, details));
}

function responseTooLargeError(limit: number, used: number): StoreError {
  const message = `Response is too large: at least ${used} bytes of values (limit ${limit}). Request fewer entries at a time. ${wholeRecords}`;
  const details = { limit, used, retryable: false };
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, details));
}

/** The error deliberately reveals nothing about other tenants' load. */
export function overloadedError(): StoreError {
  const message = 'The gateway is overloaded. Try again later.';
  return withoutStack(() => new StoreError('OVERLOADED', message, { retryAfterMs }));
}

export function registerBudgetMetrics(budget: GatewayBudget, metrics: Metrics): void {
  const gauge = (name: string, help: string, read: () => number): void =>
    addGauge(metrics, { name, help, read });
  const counter = (name: string, help: string, read: () => number): void =>
    addCounter(metrics, { name, help, read });
  const shed = 'rejected with OVERLOADED because the gateway reached its limit on';
  gauge('quorate_operations_at_once', 'Operations in flight', () => budget.operations);
  gauge(
    'quorate_held_bytes',
    'Bytes held for in-flight requests and their responses',
    () => budget.bytes,
  );
  counter(
    'quorate_shed_operations_total',
    `Operations ${shed} concurrent operations`,
    () => budget.shed.operations,
  );
  counter('quorate_shed_bytes_total', `Requests ${shed} held bytes`, () => budget.shed.bytes);
  const { queue } = budget;
  gauge('quorate_queued_operations', 'Operations that wait for their turn', () => queue.waiting);
  gauge('quorate_operation_window', 'Operations that may run together', () => queue.windowSize);
  counter('quorate_shed_queued_total', `Requests ${shed} waiting time`, () => queue.refused);
}
