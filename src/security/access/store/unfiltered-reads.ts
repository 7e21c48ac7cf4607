import { combineReceipts } from '../../../replication/coordinator/receipt.ts';
import { shouldOmitValues, withoutValues } from '../../../data/service/entry.ts';
import { countEntries } from '../../../data/service/records/shown-size.ts';
import { requestTimes, withTimeLeft } from '../../../data/service/request/request-plan.ts';
import type {
  Call,
  ClientReceipt,
  ConsistencyOptions,
  Entry,
  StoreResult,
} from '../../../data/service/store.ts';
import { withoutRepairCounts } from '../redact.ts';
import type { UserRequest } from '../user-request.ts';

/** The client chooses the timeout. If a scan could stop after one read, its cursor would show that hidden rows exist. */
const minReadsBeforeLate = 3;

/** Tracks the store reads of one request whose results are filtered afterward. They share its timeout and receipt. */
export class UnfilteredReads {
  readonly #request: UserRequest;
  readonly #options: ConsistencyOptions;
  readonly #startMs: number;
  readonly #deadlineMs: number;
  readonly #receipts: ClientReceipt[] = [];

  constructor(request: UserRequest, options: ConsistencyOptions) {
    const { coordinator, timeouts } = request.deps;
    const { startMs, deadlineMs } = requestTimes(
      request.remaining(options),
      coordinator.clock,
      timeouts,
    );
    this.#request = request;
    this.#options = options;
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
    const options = withTimeLeft(unfilteredOptions(this.#options, refusesStale), leftMs);
    return { caller: this.#request.caller, options };
  }

  record<Result extends StoreResult>(result: Result): Result {
    this.#receipts.push(result.receipt);
    return result;
  }

  release(entry: Entry): Entry {
    return releaseEntry(this.#request, entry, this.#options);
  }

  #nowMs(): number {
    return this.#request.deps.coordinator.clock.monotonicMs();
  }
}

/**
 * Returns the options for a call whose entries are filtered. Rules need the values, and hidden ones have no size. A
 * result's age would show who else had read or written a hidden key.
 */
export function unfilteredOptions(
  options: ConsistencyOptions,
  refusesStale = true,
): ConsistencyOptions {
  return {
    ...options,
    omitValues: false,
    allowsBareKeys: false,
    responseSize: undefined,
    isUnlisted: true,
    refusesStale,
  };
}

/** Applies the options that `unfilteredOptions` withheld to a visible entry. */
export function releaseEntry(
  request: UserRequest,
  entry: Entry,
  options: ConsistencyOptions,
): Entry {
  if (shouldOmitValues(entry.keyspace, options)) return withoutValues(entry);
  countEntries(options.responseSize, entry);
  return request.visiblePart(entry);
}
