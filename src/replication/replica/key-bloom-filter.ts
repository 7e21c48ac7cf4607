import { tokenOf, type Token } from '../placement/token.ts';

/** Gives a false positive rate of at most 1 in 8. */
const bitsPerKey = 8;
const minBytes = 64;
/** The filter is sent with every log read. Above 16,384 keys, the false positive rate rises. */
const maxBytes = 16_384;

/**
 * A single-probe Bloom filter over the tokens of subscribed keys. Postgres tests it with `get_bit` before sending a log
 * row.
 *
 * Removing a key clears no bit, because other keys may share it. The filter is rebuilt once removed keys outnumber live
 * ones.
 */
export class KeyBloomFilter {
  /** Returns the live keys, for rebuilding. */
  readonly #keys: () => Iterable<string>;
  #bytes = new Uint8Array(minBytes);
  #liveCount = 0;
  #removedCount = 0;

  constructor(keys: () => Iterable<string>) {
    this.#keys = keys;
  }

  /** The current bits. Keys added later may be missing from the returned array. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Call it after `key` is visible through the `keys` callback. */
  add(key: string): void {
    this.#liveCount += 1;
    if (this.#bytes.length < sizeFor(this.#liveCount)) this.#rebuild();
    else setBit(this.#bytes, tokenOf(key));
  }

  /** Call it after a key is no longer visible through the `keys` callback. */
  remove(): void {
    this.#liveCount -= 1;
    this.#removedCount += 1;
    if (this.#removedCount > this.#liveCount) this.#rebuild();
  }

  /** Allocates a new array, because a read in flight may still be using the old one. */
  #rebuild(): void {
    this.#removedCount = 0;
    this.#bytes = new Uint8Array(sizeFor(this.#liveCount));
    for (const key of this.#keys()) setBit(this.#bytes, tokenOf(key));
  }
}

/** Tests a token against the filter, numbering bits as Postgres's `get_bit` does. */
export function mayContain(filter: Uint8Array, token: Token): boolean {
  const bit = token % (filter.length * 8);
  return (((filter[bit >>> 3] ?? 0) >> (bit & 7)) & 1) === 1;
}

export function setBit(filter: Uint8Array, token: Token): void {
  const bit = token % (filter.length * 8);
  filter[bit >>> 3] = (filter[bit >>> 3] ?? 0) | (1 << (bit & 7));
}

/** Returns a power of two, so that SQL can compute the bit index with a mask. */
function sizeFor(keys: number): number {
  let bytes = minBytes;
  while (bytes * 8 < keys * bitsPerKey && bytes < maxBytes) bytes *= 2;
  return bytes;
}
