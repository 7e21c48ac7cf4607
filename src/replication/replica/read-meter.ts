import { AsyncLocalStorage } from 'node:async_hooks';
import { StoreError } from '../../base/errors.ts';

/** A part of the gateway's byte budget. Its sizes are bytes of heap. */
export interface ReadMemory {
  readonly maxBytes: number;
  /** Throws LIMIT_EXCEEDED if a request that must keep this much could not run even on an idle gateway. */
  checkLimit(bytes: number): void;
  /** Sets what the request needs, and what it holds besides. More of either can throw LIMIT_EXCEEDED or OVERLOADED. */
  hold(neededBytes: number, spareBytes: number): void;
  /** Returns OVERLOADED if the gateway cannot keep up with the work that it has admitted. */
  congestion(): StoreError | undefined;
}

/** A request for a few small values costs no bookkeeping, and is never refused. */
const freeBytes = 32_768;

/** To change a stored value, a request also holds the new value, the encoded cell and the statement for each replica. */
const rewriteFactor = 6;

/** The ways in which a request fails once a replica's response has been dropped. */
const starvedCodes = new Set(['OVERLOADED', 'READ_TIMEOUT', 'CONTENDED']);

/** Every protocol reads through the same replica calls, so the meter follows the request instead of being passed on. */
const current = new AsyncLocalStorage<ReadMeter | undefined>();

/** Returns the meter of the running request, unless the call is for the system's records or for another tenant. */
export function readMeterOf(tenant: string): ReadMeter | undefined {
  const meter = current.getStore();
  return meter?.tenant === tenant ? meter : undefined;
}

/** Runs work that a queue does for a request, so that the request that started the queue does not pay for it. */
export function chargingTo<Result>(meter: ReadMeter | undefined, work: () => Result): Result {
  return current.run(meter, work);
}

/** Call it between the batches of a request that does not keep the cells that it has read. */
export function discardReads(): void {
  current.getStore()?.discard();
}

/**
 * Charges the cells that replicas send for one request, as they arrive.
 *
 * Copies from other replicas and late responses are spare: they use the gateway's budget, but count toward no request's
 * limit. Their number depends on timing, and LIMIT_EXCEEDED means that no retry can help.
 */
export class ReadMeter {
  readonly tenant: string;
  readonly #open: () => ReadMemory;
  #memory: ReadMemory | undefined;
  /** The size of the largest response under each name. */
  #kept: Map<string, number> | undefined;
  /** The names whose next response `prepay` has charged. */
  #prepaid: Set<string> | undefined;
  #bytes = 0;
  /** The part of `#bytes` that the current batch needs. */
  #neededBytes = 0;
  #batch = 0;
  #refusal: StoreError | undefined;
  #hasEnded = false;
  #retainers = 0;

  constructor(tenant: string, open: () => ReadMemory) {
    this.tenant = tenant;
    this.#open = open;
  }

  /** Set from the first refusal until the request ends. */
  get refusal(): StoreError | undefined {
    return this.#hasEnded ? undefined : this.#refusal;
  }

  /** Counts the calls of `discard`. */
  get batch(): number {
    return this.#batch;
  }

  /**
   * Runs the request. If it fails for lack of memory, the error says whether a retry can help.
   * The size of its values was unknown when it was admitted, so a congested gateway may refuse it only now.
   */
  async run<Result>(request: () => Promise<Result>): Promise<Result> {
    try {
      return await current.run(this, request);
    } catch (error) {
      if (!(error instanceof StoreError) || error.outcome === 'UNKNOWN') throw error;
      if (this.#refusal && starvedCodes.has(error.code)) throw this.#refusal;
      throw (error.code === 'READ_TIMEOUT' ? this.#memory?.congestion() : undefined) ?? error;
    } finally {
      this.#hasEnded = true;
      if (this.#retainers === 0) this.discard();
    }
  }

  /** Keeps the charges until `endRetention`, for a consensus round that can outlive the request. */
  retain(): void {
    this.#retainers += 1;
  }

  endRetention(): void {
    this.#retainers -= 1;
    if (this.#hasEnded && this.#retainers === 0) this.discard();
  }

  /**
   * Charges a response until the request ends. One with an earlier response's name is a copy or a replacement of it.
   * `batch` is that of the call. Returns the bytes that the caller must `free` once it has decoded the response, or
   * undefined if it must drop it.
   */
  take(name: string, bytes: number, batch = this.#batch): number | undefined {
    const added = this.#growthOf(name, bytes);
    const unpaid = this.#prepaid?.delete(name) ? added : bytes;
    if (!this.#grow(unpaid, batch === this.#batch ? added : 0)) return undefined;
    if (added > 0) (this.#kept ??= new Map()).set(name, bytes);
    return unpaid - added;
  }

  /** Charges a response whose size is known before it is sent. Returns false if the request must not ask for it. */
  prepay(name: string, bytes: number, batch = this.#batch): boolean {
    if (this.#growthOf(name, bytes) === 0) return true;
    if (!this.#keep(name, bytes, batch)) return false;
    (this.#prepaid ??= new Set()).add(name);
    return true;
  }

  /**
   * Charges the work of changing a cell of this size, once per key. Returns false if the request must drop the cell.
   * One key takes at most half of the limit, so that a key with many large versions can still be resolved or deleted.
   */
  takeForRewrite(key: string, cellBytes: number, batch = this.#batch): boolean {
    let bytes = rewriteFactor * cellBytes;
    if (bytes > freeBytes)
      bytes = Math.min(bytes, Math.floor((this.#memory ??= this.#open()).maxBytes / 2));
    return this.#keep(`${key}\0\0`, bytes, batch);
  }

  #keep(name: string, bytes: number, batch: number): boolean {
    const added = this.#growthOf(name, bytes);
    if (added === 0) return true;
    if (!this.#grow(added, batch === this.#batch ? added : 0)) return false;
    (this.#kept ??= new Map()).set(name, bytes);
    return true;
  }

  /**
   * After the request's end, only a retained round keeps anything. Finishing an intent needs about as much memory as
   * placing it did, so a key that is already paid for is never refused.
   */
  #growthOf(name: string, bytes: number): number {
    const kept = this.#kept?.get(name);
    if (this.#hasEnded && (this.#retainers === 0 || kept !== undefined)) return 0;
    return Math.max(0, bytes - (kept ?? 0));
  }

  free(bytes: number): void {
    this.#bytes -= bytes;
    this.#hold(this.#bytes, this.#neededBytes);
  }

  discard(): void {
    if (this.#kept) {
      this.#neededBytes = 0;
      this.free(this.#kept.values().reduce((sum, bytes) => sum + bytes, 0));
    }
    this.#kept = undefined;
    this.#prepaid = undefined;
    this.#batch += 1;
  }

  #grow(bytes: number, needed: number): boolean {
    try {
      if (bytes > 0 && this.#bytes + bytes > freeBytes) {
        this.#memory ??= this.#open();
        if (needed > 0 && !this.#hasEnded)
          this.#memory.checkLimit(Math.max(0, this.#neededBytes + needed - freeBytes));
        this.#hold(this.#bytes + bytes, this.#neededBytes + needed);
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#refusal ??= error;
      this.#hold(this.#bytes, this.#neededBytes);
      return false;
    }
    this.#bytes += bytes;
    this.#neededBytes += needed;
    return true;
  }

  #hold(bytes: number, neededBytes: number): void {
    const needed = Math.max(0, neededBytes - freeBytes);
    this.#memory?.hold(needed, Math.max(0, bytes - freeBytes) - needed);
  }
}

/** V8 stores two bytes per character if any is beyond Latin-1. Otherwise it rules out a match without searching. */
export function heapBytesOfText(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}
