/** The counters of one name share a block of this many bytes, which is one line of the CPU's cache. */
const blockBytes = 64;
const rows = 4;
const rowBytes = blockBytes / rows;
/** A name that is no longer read is forgotten after six halvings. */
const maxCount = 63;

/**
 * Estimates how often each name has been read recently. It is the count-min sketch of TinyLFU, with conservative
 * updates. Names that collide can only seem more popular than they are.
 */
export class FrequencySketch {
  readonly #counters: Uint8Array;
  readonly #blocks: number;
  #reads = 0;

  constructor(bytes: number) {
    this.#blocks = Math.ceil(bytes / blockBytes);
    this.#counters = new Uint8Array(this.#blocks * blockBytes);
  }

  /** `hash` is a 32-bit integer. */
  count(hash: number): number {
    let count = maxCount;
    for (let row = 0; row < rows; row++)
      count = Math.min(count, this.#counters[this.#indexOf(hash, row)] ?? 0);
    return count;
  }

  /** Counts a read. All counts halve after `period` reads, but not so often that halving costs more than counting. */
  add(hash: number, period: number): void {
    const count = this.count(hash);
    for (let row = 0; row < rows && count < maxCount; row++) {
      const index = this.#indexOf(hash, row);
      if (this.#counters[index] === count) this.#counters[index] = count + 1;
    }
    if (++this.#reads < Math.max(period, this.#blocks / 2)) return;
    this.#reads = 0;
    const words = new Uint32Array(this.#counters.buffer);
    for (let at = 0; at < words.length; at++) words[at] = ((words[at] ?? 0) >>> 1) & 0x7f7f7f7f;
  }

  #indexOf(hash: number, row: number): number {
    const column = (hash >>> (28 - 4 * row)) % rowBytes;
    return ((hash >>> 0) % this.#blocks) * blockBytes + row * rowBytes + column;
  }
}
