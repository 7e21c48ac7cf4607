import { combineReceipts } from '../../../replication/coordinator/receipt.ts';
import { withTimeLeft } from '../../../data/service/call.ts';
import type { ValueFlags } from '../../../data/service/request-flags.ts';
import { shouldOmitValues, withoutValues } from '../../../data/service/entry.ts';
import { countEntries } from '../../../data/service/records/shown-size.ts';
import { requestTimes } from '../../../data/service/request/request-plan.ts';
import type { Call, ClientReceipt, Entry, StoreResult } from '../../../data/service/store.ts';
import { withoutRepairCounts } from '../redact.ts';
import type { UserRequest } from '../user-request.ts';

/** The client chooses the timeout. If a scan could stop after one read, its cursor would show that hidden rows exist. */
const minReadsBeforeLate = 3;

/** Tracks the store reads of one request whose results are filtered afterward. They share its timeout and receipt. */
export class UnfilteredReads {
  readonly #request: UserRequest;
  readonly #call: Call;
  readonly #startMs: number;
  readonly #deadlineMs: number;
  readonly #receipts: ClientReceipt[] = [];

  constructor(request: UserRequest, call: Call) {
    const { coordinator, timeouts } = request.deps;
    const { startMs, deadlineMs } = requestTimes(
      request.remaining(call),
      coordinator.clock,
      timeouts,
    );
    this.#request = request;
    this.#call = call;
    this.#startMs = startMs;
    this.#deadlineMs = deadlineMs;
  }

  /** Whether half of the timeout has passed, and enough has been read to stop. */
  get isLate(): boolean {
    const halfwayMs = (this.#startMs + this.#deadlineMs) / 2;
    return this.#receipts.length >= minReadsBeforeLate && this.#nowMs() >= halfwayMs;
  }

  get receipt(): ClientReceipt {
    const level = this.#receipts[0]?.level;
    const overlapping = this.#receipts.every((receipt) => receipt.overlapping);
    return withoutRepairCounts({ ...combineReceipts(this.#receipts), level, overlapping });
  }

  /** Returns the call for the next read. */
  call(refusesStale = true): Call {
    const leftMs = Math.floor(this.#deadlineMs - this.#nowMs());
    return withTimeLeft(unfilteredCall(this.#call, refusesStale), leftMs);
  }

  record<Result extends Pick<StoreResult, 'receipt'>>(result: Result): Result {
    this.#receipts.push(result.receipt);
    return result;
  }

  release(entry: Entry, flags: ValueFlags): Entry {
    return releaseEntry(this.#request, entry, this.#call, flags);
  }

  #nowMs(): number {
    return this.#request.deps.coordinator.clock.monotonicMs();
  }
}

/**
 * Returns the call for a read whose entries are filtered. Hidden values have no size, and a result's age would show who
 * else had read or written a hidden key.
 */
export function unfilteredCall(call: Call, refusesStale = true): Call {
  return { ...call, responseSize: undefined, refusesStale };
}

/** Omits or counts the values of a visible entry, which its unfiltered read has left undone. */
export function releaseEntry(
  request: UserRequest,
  entry: Entry,
  { responseSize }: Call,
  flags: ValueFlags,
): Entry {
  if (shouldOmitValues(entry.keyspace, flags)) return withoutValues(entry);
  countEntries(responseSize, entry);
  return request.visiblePart(entry);
}
