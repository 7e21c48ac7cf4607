import type { ReadMeter } from '../../read-meter.ts';
import { ReplicaError, StaleTopologyError } from '../../replica.ts';
import { isEpochFenced } from '../../topology-fence.ts';
import type { Connection, Row } from '../connection/connection.ts';
import type { Statement } from '../statements/statements.ts';

/**
 * Lets one of several calls with the same key be sent on behalf of all. The greatest call is sent, and `replyToOther`
 * derives the replies of the rest.
 */
interface Coalescing<Call, Reply> {
  canMerge(a: Call, b: Call): boolean;
  isGreater(call: Call, than: Call): boolean;
  replyToOther(sent: Call, reply: Reply): Reply;
}

/** Describes a kind of call that can be batched into one statement. */
export interface CallKind<Call, Reply> {
  readonly name: string;
  readonly statement: Statement;
  /** A variant of the statement for a batch of one call, with scalar parameters instead of arrays. */
  readonly single?: Statement;
  /** True if a call that gets no response may have changed data. */
  readonly writes: boolean;
  /**
   * Returns the call's key, which sets the order within a batch. The part before the first NUL is the tenant. Calls
   * with equal keys go in separate batches unless `mayRepeatKeys` or `coalescing` is set.
   */
  readonly keyOf: (call: Call) => string;
  /** True if one statement may contain the same key several times. Only for reads. */
  readonly mayRepeatKeys?: true;
  /**
   * True if the call locks its key's row. It stays queued while another such call is in flight, since it would block
   * its whole batch on the server.
   */
  readonly locksRow?: true;
  /** True if each call has its own statement, so waiting for more calls gains nothing. */
  readonly alone?: true;
  /** Lowers the batcher's own limit. */
  readonly maxBatchSize?: number;
  /** Coalesces calls with the same key and epoch. */
  readonly coalescing?: Coalescing<Call, Reply>;
  /** Returns the topology epoch of the call. A call without one is never fenced. */
  readonly epochOf?: (call: Call) => number | undefined;
  /** Returns the call's cost in the fair queue. Default: 1. */
  readonly sizeOf?: (call: Call) => number;
  /** Returns the number of rows that the call adds to a batch, or `Infinity` if it must be sent alone. Default: 1. */
  readonly rowsOf?: (call: Call) => number;
  /** Returns true if the call sends or receives large cells. See `needsLastConnection`. */
  readonly isLarge?: (call: Call) => boolean;
  /** Returns the latest useful time to send the call. Default: its deadline. */
  readonly sendByMs?: (call: Call) => number;
  /** Returns the statement's parameters, usually one array per column. */
  readonly values: (calls: readonly Call[], connection: Connection) => readonly unknown[];
  /** Index of the result column with the server's time, in Unix ms. */
  readonly clockColumn?: number;
  /** Index of the result column with the responding incarnation and fence. Set for calls that count toward a quorum. */
  readonly incarnationColumn?: number;
  /** Index of the result column with the transaction ID, or the negated fence if it blocked the write. */
  readonly xidColumn?: number;
  /** True if a transaction whose ID is returned has written a log row. */
  readonly isLogged?: true;
  /** Set if the rows hold cells, which are then charged to the request. Their first column must be their position. */
  readonly cells?: {
    /** Returns the number of positions that the call takes. Default: 1. */
    readonly count?: (call: Call) => number;
    /** Returns a name under which the request keeps only one row. See `ReadMeter.take`. */
    readonly nameOf: (call: Call, replica: string, index: number) => string;
  };
  /** Returns one reply per call, in order. See `byPosition`. */
  readonly replies: (
    rows: readonly Row[],
    calls: readonly Call[],
  ) => readonly (Reply | ReplicaError)[];
}

/** Builds `replies` for a statement whose first column is the call's 1-based position. A call may have no row. */
export function byPosition<Call, Reply>(
  reply: (row: Row | undefined, call: Call) => Reply | ReplicaError,
) {
  return (rows: readonly Row[], calls: readonly Call[]): readonly (Reply | ReplicaError)[] => {
    const rowOf = indexByPosition(rows);
    return calls.map((call, index) => reply(rowOf[index + 1], call));
  };
}

/** Indexes rows by the 1-based position in their first column. */
export function indexByPosition(rows: readonly Row[]): readonly (Row | undefined)[] {
  const rowOf: (Row | undefined)[] = [];
  for (const row of rows) rowOf[row[0] as number] = row;
  return rowOf;
}

export function alone<Reply>(call: {
  name: string;
  statement: Statement;
  values: readonly unknown[];
  writes?: boolean;
  reply: (rows: readonly Row[]) => Reply;
}): CallKind<undefined, Reply> {
  const { name, statement, values, writes = false, reply } = call;
  const replies = (rows: readonly Row[]): Reply[] => [reply(rows)];
  const keyOf = (): string => name;
  return { name, statement, writes, alone: true, keyOf, values: () => values, replies };
}

/** A call that is queued or in flight. */
export interface PendingCall {
  readonly kind: CallKind<unknown, unknown>;
  readonly call: unknown;
  readonly key: string;
  /** The tenant, or '' for the gateway's own calls. */
  readonly flow: string;
  readonly meter?: ReadMeter | undefined;
  /** The meter's `batch` when the call was made. */
  readonly meterBatch?: number | undefined;
  readonly size: number;
  readonly rows: number;
  readonly isLarge: boolean;
  readonly queuedMs: number;
  readonly deadlineMs: number;
  readonly sendByMs: number;
  readonly resolve: (reply: unknown) => void;
  readonly reject: (error: ReplicaError) => void;
  /** Calls with the same key that were coalesced into this one. */
  others: PendingCall[];
  settled: boolean;
}

export function tenantOfKey(key: string): string {
  const end = key.indexOf('\0');
  return end < 0 ? '' : key.slice(0, end);
}

const charsPerCostUnit = 4_096;
const maxCost = 64;

/** Returns the fair queue cost of a write with `chars` characters of values. */
export function costOfChars(chars: number): number {
  return Math.min(maxCost, 1 + Math.floor(chars / charsPerCostUnit));
}

/** Resolves the call and those coalesced into it. Calls that have already settled are unaffected. */
export function resolveCall(pending: PendingCall, reply: unknown): void {
  if (!pending.settled) {
    pending.settled = true;
    pending.resolve(reply);
  }
  const { kind, call, others } = pending;
  for (const other of others) resolveCall(other, kind.coalescing?.replyToOther(call, reply));
}

/** Rejects the call and those coalesced into it. */
export function rejectCall(pending: PendingCall, error: ReplicaError): void {
  rejectOnly(pending, error);
  for (const other of pending.others) rejectCall(other, error);
}

/** Rejects the call but not those coalesced into it. */
export function rejectOnly(pending: PendingCall, error: ReplicaError): void {
  if (pending.settled) return;
  pending.settled = true;
  pending.reject(error);
}

export function withCoalesced(pending: PendingCall): readonly PendingCall[] {
  return pending.others.length === 0 ? [pending] : [pending, ...pending.others];
}

/** Merges two calls with the same key and returns the one to send, or undefined if they cannot be merged. */
export function coalesce(a: PendingCall, b: PendingCall): PendingCall | undefined {
  const { coalescing } = a.kind;
  if (!coalescing || b.kind !== a.kind || epochOf(a) !== epochOf(b)) return undefined;
  if (!coalescing.canMerge(a.call, b.call)) return undefined;
  const [sent, other] = coalescing.isGreater(b.call, a.call) ? [b, a] : [a, b];
  // Append to the longer list, so that merging thousands of calls does not take quadratic time.
  const [longer, shorter] =
    sent.others.length < other.others.length
      ? [other.others, sent.others]
      : [sent.others, other.others];
  longer.push(other, ...shorter);
  sent.others = longer;
  other.others = [];
  return sent;
}

/**
 * Throws, and closes the connection, unless the response came from the incarnation verified at connect time. A proxy
 * may have rerouted the connection, or another gateway may have assigned a new incarnation.
 */
export function assertSameIncarnation(
  kind: PendingCall['kind'],
  rows: readonly Row[],
  connection: Connection,
): void {
  const [incarnation] = parseResponder(kind, rows);
  if (incarnation === undefined || incarnation === connection.identity.incarnation) return;
  connection.destroy();
  throw new ReplicaError('REFUSED', 'replica incarnation changed', kind.writes);
}

/** Checks a read's epoch against the fence in the response. Writes are checked in SQL instead. */
export function createFenceCheck(
  kind: PendingCall['kind'],
  rows: readonly Row[],
): (pending: PendingCall) => StaleTopologyError | undefined {
  const fence = Number(parseResponder(kind, rows)[1] ?? 0);
  if (fence === 0) return () => undefined;
  return (pending) =>
    isEpochFenced(epochOf(pending), fence) ? new StaleTopologyError(fence) : undefined;
}

/**
 * Reports whether the call was fenced only because an older call shared its statement. Nothing was written, so it can
 * be resent.
 */
export function canRequeue(pending: PendingCall, error: ReplicaError): boolean {
  return error instanceof StaleTopologyError && !isEpochFenced(epochOf(pending), error.epoch);
}

function epochOf({ kind, call }: PendingCall): number | undefined {
  return kind.epochOf?.(call);
}

/** Returns the responding incarnation and, if it was ever raised, its fence. See `responder`. */
function parseResponder(
  kind: PendingCall['kind'],
  rows: readonly Row[],
): readonly (string | undefined)[] {
  const responder = firstNonNull(rows, kind.incarnationColumn) as string | undefined;
  return responder?.split('/') ?? [];
}

export function observeClock(
  kind: PendingCall['kind'],
  rows: readonly Row[],
  timing: { connection: Connection; sentMs: number; receivedMs: number },
): void {
  const serverMs = firstNonNull(rows, kind.clockColumn);
  if (serverMs !== undefined)
    timing.connection.observeClock({ ...timing, serverMs: Number(serverMs) });
}

/**
 * Returns the batch's transaction ID if it wrote anything. Throws if the fence rejected the batch, in which case
 * nothing was written.
 */
export function committedXid(kind: PendingCall['kind'], rows: readonly Row[]): bigint | undefined {
  const xid = firstNonNull(rows, kind.xidColumn);
  if (xid === undefined) return undefined;
  const value = BigInt(xid as string);
  if (value < 0n) throw new StaleTopologyError(Number(-value));
  return value;
}

/** Searches all rows, because they may arrive in any order. */
function firstNonNull(rows: readonly Row[], column: number | undefined): unknown {
  if (column === undefined) return undefined;
  return rows.find((row) => row[column] !== null)?.[column];
}
