import type { Clock } from '../../base/runtime/clock.ts';
import { TokenBucket } from '../../base/runtime/token-bucket.ts';
import { dedupeKeyOf, type AuditRecord } from './audit-record.ts';

/** Rate limit for the records of one stream. */
export interface AuditThrottle {
  readonly burst: number;
  /** Interval between records after the burst is spent. */
  readonly everyMs: number;
  /** Maximum number of distinct pending records. Further ones merge into a single overflow record. */
  readonly maxPending: number;
  /**
   * Maximum number of distinct pending records of one credential or user. Further ones merge into a record that names
   * only the caller, so that one caller cannot crowd out the others. Default: no limit.
   */
  readonly maxPendingPerCaller?: number;
}

interface Stream {
  readonly budget: TokenBucket;
  readonly pending: Map<string, AuditRecord>;
}

/** Replaces the actor, action and outcome in the overflow record. */
const overflowLabel = 'various';

/**
 * Buffers audit records and throttles each stream. Identical records merge into one with a count, so a million
 * rejections produce only a few records.
 *
 * Invariant: no event is dropped. Under overload, events are recorded later and with less detail.
 */
export class AuditQueue {
  readonly #clock: Clock;
  readonly #throttle: AuditThrottle;
  readonly #streams = new Map<string, Stream>();

  constructor(clock: Clock, throttle: AuditThrottle) {
    this.#clock = clock;
    this.#throttle = throttle;
  }

  /** Queues a record. Returns false if it was merged into a pending one. */
  add(stream: string, record: AuditRecord): boolean {
    const { pending } = this.#getStream(stream);
    const [name, entry] = this.#condense(record, pending);
    const existing = pending.get(name);
    pending.set(name, existing ? mergeRecords(existing, entry) : entry);
    return existing === undefined;
  }

  /** Removes and returns the records that the throttle allows, oldest first. */
  take(): readonly { readonly stream: string; readonly record: AuditRecord }[] {
    const batch: { stream: string; record: AuditRecord }[] = [];
    const nowMs = this.#clock.monotonicMs();
    for (const [name, stream] of this.#streams) {
      for (const [key, record] of stream.pending) {
        if (stream.budget.waitMs(1, nowMs) > 0) break;
        stream.budget.take(1);
        stream.pending.delete(key);
        batch.push({ stream: name, record });
      }
      // An idle stream with a full budget needs no state.
      if (stream.pending.size === 0 && stream.budget.isFull(nowMs)) this.#streams.delete(name);
    }
    return batch;
  }

  /** Takes the token for a record that bypasses the queue. Returns false if the stream is being throttled. */
  tryBypass(stream: string): boolean {
    const { budget, pending } = this.#getStream(stream);
    if (pending.size > 0 || budget.waitMs(1, this.#clock.monotonicMs()) > 0) return false;
    budget.take(1);
    return true;
  }

  /** Requeues a record whose write failed, and refunds its token. */
  requeue(stream: string, record: AuditRecord): void {
    this.#getStream(stream).budget.take(-1);
    this.add(stream, record);
  }

  /** Returns the record with as much detail as there is capacity for, and the key under which it merges. */
  #condense(record: AuditRecord, pending: Stream['pending']): readonly [string, AuditRecord] {
    const { maxPending, maxPendingPerCaller = Infinity } = this.#throttle;
    const key = dedupeKeyOf(record);
    if (pending.has(key)) return [key, record];
    const target = callerTargetOf(record);
    const callerKey = JSON.stringify([record.actor, target]);
    const callerRecord = { ...record, action: overflowLabel, target };
    if (pending.has(callerKey)) return [callerKey, callerRecord];
    if (pending.size >= maxPending)
      return [overflowLabel, { ...callerRecord, actor: overflowLabel, target: {} }];
    const own = [...pending.values()].filter((other) => isSameCaller(other, record));
    return own.length < maxPendingPerCaller ? [key, record] : [callerKey, callerRecord];
  }

  #getStream(name: string): Stream {
    const existing = this.#streams.get(name);
    if (existing) return existing;
    const { burst, everyMs } = this.#throttle;
    const budget = new TokenBucket(
      { burst, perSecond: 1_000 / everyMs },
      this.#clock.monotonicMs(),
    );
    const created: Stream = { budget, pending: new Map() };
    this.#streams.set(name, created);
    return created;
  }
}

/** Keeps the entries that `userTargetOf` added. */
function callerTargetOf({ target: { sub, issuer } }: AuditRecord): AuditRecord['target'] {
  return { ...(sub !== undefined && { sub }), ...(issuer !== undefined && { issuer }) };
}

function isSameCaller(a: AuditRecord, b: AuditRecord): boolean {
  const isSame = (name: string): boolean => a.target[name] === b.target[name];
  return a.actor === b.actor && isSame('sub') && isSame('issuer');
}

function mergeRecords(existing: AuditRecord, incoming: AuditRecord): AuditRecord {
  const isSameOutcome = existing.outcome === incoming.outcome;
  return {
    ...existing,
    outcome: isSameOutcome ? existing.outcome : overflowLabel,
    atMs: Math.min(existing.atMs, incoming.atMs),
    lastMs: Math.max(existing.lastMs, incoming.lastMs),
    count: existing.count + incoming.count,
  };
}
