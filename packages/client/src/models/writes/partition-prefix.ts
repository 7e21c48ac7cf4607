/**
 * Computes the start of an ID in a model with `partitionBy`. Both sides are tested against
 * test/fixtures/generated-ids.json.
 */
import { utf8ToBytes } from '@noble/hashes/utils.js';

const { imul } = Math;

const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

/** Returns the MurmurHash3_x86_32 of the value, with seed 0, as eight hexadecimal digits and a hyphen. */
export function partitionPrefix(value: string): string {
  const bytes = utf8ToBytes(value);
  let hash = 0;
  for (let offset = 0; offset < bytes.length; offset += 4) {
    const block = bytes.subarray(offset, offset + 4);
    const word = block.reduceRight((sum, byte) => (sum << 8) | byte, 0);
    hash ^= imul(rotate(imul(word, 0xcc9e2d51), 15), 0x1b873593);
    if (block.length === 4) hash = imul(rotate(hash, 13), 5) + 0xe6546b64;
  }
  hash ^= bytes.length;
  hash = imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return `${((hash ^ (hash >>> 16)) >>> 0).toString(16).padStart(8, '0')}-`;
}
