/** 128 KB, for about 2% false positives at 100,000 keys. */
const filterBits = 2 ** 20;
const probes = 4;

/**
 * A Bloom filter of keys: `has` may return false positives, but never false negatives. It is allocated on first use and
 * has a fixed size, so the false positive rate grows with the number of keys.
 *
 * Source: Bloom, "Space/Time Trade-offs in Hash Coding with Allowable Errors", 1970. The probes follow Kirsch and
 * Mitzenmacher, "Less Hashing, Same Performance", 2006.
 */
export class EvictedKeys {
  #words: Uint32Array | undefined;

  add(key: string): void {
    this.#words ??= new Uint32Array(filterBits / 32);
    for (const bitIndex of bitIndexesOf(key))
      this.#words[bitIndex >>> 5] = (this.#words[bitIndex >>> 5] ?? 0) | bitMask(bitIndex);
  }

  has(key: string): boolean {
    const words = this.#words;
    return (
      words !== undefined &&
      bitIndexesOf(key).every(
        (bitIndex) => ((words[bitIndex >>> 5] ?? 0) & bitMask(bitIndex)) !== 0,
      )
    );
  }
}

function bitMask(bitIndex: number): number {
  return 1 << (bitIndex & 31);
}

function bitIndexesOf(key: string): readonly number[] {
  let hash1 = 0x811c9dc5;
  let hash2 = 0x9747b28c;
  for (let index = 0; index < key.length; index += 1) {
    const unit = key.charCodeAt(index);
    hash1 = Math.imul(hash1 ^ unit, 0x01000193);
    hash2 = Math.imul(hash2 ^ unit, 0x5bd1e995);
    hash2 ^= hash2 >>> 15;
  }
  const step = (hash2 ^ (hash2 >>> 13)) | 1;
  return Array.from(
    { length: probes },
    (_, probe) => ((hash1 + Math.imul(probe, step)) >>> 0) % filterBits,
  );
}
