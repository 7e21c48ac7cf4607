import type { Footprint } from '../../../data/service/footprint.ts';
import { StoreError } from '../../../base/errors.ts';
import type { JsonInput } from '../../../data/rules/json-input.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { Call, Caller, ResponseSizeMeter } from '../../../data/service/store.ts';

/** A part of the gateway's byte budget. */
interface Workspace {
  readonly maxBytes: number;
  /** Returns false beyond `maxBytes`. Throws OVERLOADED or LIMIT_EXCEEDED. */
  resize(bytes: number): boolean;
  release(): void;
}

export type OpenWorkspace = (caller: Caller, footprint: Footprint | undefined) => Workspace;

/** The caller, and the operation if the lookups belong to one. */
export type Payer = Pick<Call, 'caller' | 'footprint'>;

/** Lookups up to this size cost no bookkeeping, and are never refused. */
const freeBytes = 16_384;

/** The lookups that a request holds at one time exceed its limit. */
export class LookupLimitError extends StoreError {}

/** Charges the values that the rules of one request look up to the gateway's budget. Sizes are bytes of heap. */
export class LookupMemory {
  readonly #open: OpenWorkspace | undefined;
  readonly #payer: Payer;
  #workspace: Workspace | undefined;
  #kept: Map<string, number> | undefined;
  #bytes = 0;
  #largestRead = 0;
  #hiddenBytes = 0;
  #isReleased = false;

  constructor(open: OpenWorkspace | undefined, payer: Payer) {
    this.#open = open;
    this.#payer = payer;
  }

  /** The most that the lookups may take. */
  get maxBytes(): number {
    return this.#openWorkspace()?.maxBytes ?? Infinity;
  }

  /** Returns the meter of one read. Only the largest read counts, because concurrent ones mostly share their keys. */
  meterRead(): ResponseSizeMeter {
    let total = 0;
    return {
      add: (bytes) => {
        total += bytes;
        if (total <= this.#largestRead) return;
        this.#add(total - this.#largestRead);
        this.#largestRead = total;
      },
    };
  }

  /** Charges a key once, however many writes of a batch look it up. */
  keep(id: string, result: LookupResult): void {
    const [bytes, paid = 0] = [heapBytesOf(result), this.#kept?.get(id)];
    if (bytes <= paid) return;
    this.#add(bytes - paid);
    (this.#kept ??= new Map()).set(id, bytes);
  }

  /** Charges the hidden members of a page's row. Returns false if they would take over half of the memory. */
  holdHidden(bytes: number): boolean {
    const workspace = bytes > 0 ? this.#openWorkspace() : undefined;
    if (!workspace) return true;
    const fits = this.#hiddenBytes + bytes <= workspace.maxBytes / 2 && workspace.resize(bytes);
    if (fits) this.#hiddenBytes += bytes;
    return fits;
  }

  /** Returns the memory of the keys, and of the reads so far. */
  free(ids: Iterable<string>): void {
    let bytes = this.#largestRead;
    for (const id of ids) {
      bytes += this.#kept?.get(id) ?? 0;
      this.#kept?.delete(id);
    }
    this.#workspace?.resize(-Math.min(bytes, Math.max(0, this.#bytes - freeBytes)));
    this.#bytes -= bytes;
    this.#largestRead = 0;
  }

  /** Throws LIMIT_EXCEEDED or OVERLOADED. Neither states a size, because the user may not be allowed to read the keys. */
  #add(bytes: number): void {
    const unpaid = Math.min(bytes, this.#bytes + bytes - freeBytes);
    const workspace = unpaid > 0 ? this.#openWorkspace() : undefined;
    if (workspace && !workspace.resize(unpaid)) {
      const limit = workspace.maxBytes;
      const message = `The values that the access rules look up need too much memory (limit ${limit} bytes). Request fewer keys at a time, or let the rules look up smaller values.`;
      throw new LookupLimitError('LIMIT_EXCEEDED', message, { limit, retryable: false });
    }
    this.#bytes += bytes;
  }

  release(): void {
    this.#isReleased = true;
    this.#workspace?.release();
  }

  #openWorkspace(): Workspace | undefined {
    this.#workspace ??= this.#open?.(this.#payer.caller, this.#payer.footprint);
    // A read can outlive a request that has timed out.
    if (this.#isReleased) this.#workspace?.release();
    return this.#workspace;
  }
}

/** Estimates the memory of a result, once a rule has parsed it. */
export function heapBytesOf(result: LookupResult | undefined): number {
  return result && 'value' in result && result.value ? heapBytesOfInput(result.value) : 0;
}

/** Each object becomes a `Map`. Punctuation within strings counts too, which only overestimates. */
const heapBytesOfInput = memoize(({ text }: JsonInput): number => {
  let bytes = 2 * text.length;
  for (const [mark, size] of markBytes)
    for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1)) bytes += size;
  return bytes;
});

const markBytes = Object.entries({ '{': 200, '[': 48, ',': 24 });
