import { AsyncLocalStorage } from 'node:async_hooks';
import { StoreError, withoutStack } from '../errors.ts';

/** A part of the gateway's byte budget. Its sizes are bytes of heap. */
export interface ReadMemory {
  readonly maxBytes: number;
  /** Returns false beyond `maxBytes`. Throws OVERLOADED. */
  resize(bytes: number): boolean;
}

/** A request for a few small values costs no bookkeeping, and is never refused. */
const freeBytes = 32_768;

/** Every protocol reads through the same replica calls, so the meter follows the request instead of being passed on. */
const current = new AsyncLocalStorage<ReadMeter>();

/** Returns the meter of the running request, unless the call is for the system's records or for another tenant. */
export function readMeterOf(tenant: string): ReadMeter | undefined {
  const meter = current.getStore();
  return meter?.tenant === tenant ? meter : undefined;
}

/** Call it between the batches of a request that does not keep the cells that it has read. */
export function discardReads(): void {
  current.getStore()?.discard();
}

/** Charges the cells that replicas send for one request, as they arrive. */
export class ReadMeter {
  readonly tenant: string;
  readonly #open: () => ReadMemory;
  #memory: ReadMemory | undefined;
  /** The size of the largest response under each name. */
  #kept: Map<string, number> | undefined;
  #bytes = 0;
  #refusal: StoreError | undefined;
  #hasEnded = false;

  constructor(tenant: string, open: () => ReadMemory) {
    this.tenant = tenant;
    this.#open = open;
  }

  /** Set from the first refusal until the request ends. */
  get refusal(): StoreError | undefined {
    return this.#hasEnded ? undefined : this.#refusal;
  }

  /** Runs the request. If it fails for lack of memory, the error says whether a retry can help. */
  async run<Result>(request: () => Promise<Result>): Promise<Result> {
    try {
      return await current.run(this, request);
    } catch (error) {
      const isRefused =
        error instanceof StoreError && error.code === 'OVERLOADED' && error.outcome !== 'UNKNOWN';
      throw (isRefused && this.#refusal) || error;
    } finally {
      this.#hasEnded = true;
      this.discard();
    }
  }

  /**
   * Charges a response until the request ends. One with an earlier response's name is a copy or a replacement of it.
   * Returns the bytes that the caller must `free` once it has decoded the response, or undefined if it must drop it.
   */
  take(name: string, bytes: number): number | undefined {
    if (!this.#grow(bytes)) return undefined;
    // Late responses, and the work that follows a request, keep nothing.
    if (this.#hasEnded) return bytes;
    const kept = this.#kept?.get(name) ?? 0;
    if (bytes > kept) (this.#kept ??= new Map()).set(name, bytes);
    return Math.min(bytes, kept);
  }

  free(bytes: number): void {
    const charged = Math.min(bytes, this.#bytes - freeBytes);
    if (charged > 0) this.#memory?.resize(-charged);
    this.#bytes -= bytes;
  }

  discard(): void {
    for (const bytes of this.#kept?.values() ?? []) this.free(bytes);
    this.#kept = undefined;
  }

  #grow(bytes: number): boolean {
    const unpaid = Math.min(bytes, this.#bytes + bytes - freeBytes);
    try {
      if (unpaid > 0 && !(this.#memory ??= this.#open()).resize(unpaid))
        throw tooLargeError(this.#memory.maxBytes);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#refusal ??= error;
      return false;
    }
    this.#bytes += bytes;
    return true;
  }
}

/** It states no size, because a user may not be allowed to read the keys. */
function tooLargeError(limit: number): StoreError {
  const message = `The stored values that the request reads need too much memory (limit ${limit} bytes). Read or change fewer keys at a time.`;
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false }));
}

/** V8 stores two bytes per character if any is beyond Latin-1. Otherwise it rules out a match without searching. */
export function heapBytesOfText(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}
