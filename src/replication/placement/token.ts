/** A position on the ring: an unsigned 32-bit integer. */
export type Token = number;

const { imul } = Math;

export const RING_SIZE = 2 ** 32;

/** Large enough for a 1,024-byte key. Grows for longer input. */
let scratch = Buffer.allocUnsafe(3 * 1024);

/**
 * Returns the ring position of a string: MurmurHash3_x86_32 (Austin Appleby, public domain) with seed 0 over UTF-8.
 * Stored rows are located by it, so it must never change.
 *
 * 32 bits suffice to order a few thousand tokens. A cryptographic hash would slow every request, and a client that
 * crafts collisions only skews its own tenant's keys.
 */
export function tokenOf(text: string): Token {
  if (text.length * 3 > scratch.length) scratch = Buffer.allocUnsafe(text.length * 3);
  return murmur3(scratch, writeUtf8(scratch, text));
}

const maxInlineChars = 40;

/** Returns the number of bytes written. Most keys are short ASCII, which a loop copies faster than `Buffer.write`. */
function writeUtf8(bytes: Buffer, text: string): number {
  if (text.length > maxInlineChars) return bytes.write(text);
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit > 0x7f) return bytes.write(text);
    bytes[index] = unit;
  }
  return text.length;
}

export function murmur3(bytes: Uint8Array, size: number, seed = 0): Token {
  const blocksEnd = size - (size % 4);
  let hash = seed | 0;
  for (let offset = 0; offset < blocksEnd; offset += 4) {
    hash ^= scramble(littleEndian(bytes, offset, 4));
    hash = (imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0;
  }
  if (size > blocksEnd) hash ^= scramble(littleEndian(bytes, blocksEnd, size - blocksEnd));
  return avalanche(hash ^ size);
}

function littleEndian(bytes: Uint8Array, offset: number, size: number): number {
  let word = 0;
  for (let index = size - 1; index >= 0; index--) word = (word << 8) | (bytes[offset + index] ?? 0);
  return word;
}

function scramble(word: number): number {
  const mixed = imul(word, 0xcc9e2d51);
  return imul((mixed << 15) | (mixed >>> 17), 0x1b873593);
}

/** Mixes every input bit into every output bit, so that similar keys land in different partitions. */
function avalanche(hash: number): Token {
  let mixed = imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
