import { hash } from 'node:crypto';

export const macBytes = 16;

const blockBytes = 64;
const hashBytes = 32;

/** The inner and outer key pads of HMAC (RFC 2104, section 2). `outer` has extra space for the inner hash. */
export interface HmacPads {
  readonly inner: Buffer;
  readonly outer: Buffer;
}

export function createPads(key: string): HmacPads {
  const bytes = Buffer.from(key);
  const keyBlock = bytes.length > blockBytes ? hash('sha256', bytes, 'buffer') : bytes;
  const pad = (mask: number, extraBytes: number): Buffer =>
    Buffer.from(
      Array.from({ length: blockBytes + extraBytes }, (_, index) => (keyBlock[index] ?? 0) ^ mask),
    );
  return { inner: pad(0x36, 0), outer: pad(0x5c, hashBytes) };
}

const scratch = Buffer.alloc(32_768);

/**
 * Computes HMAC-SHA-256, truncated to 128 bits (RFC 2104, section 5), as base64url. Uses two one-shot hashes that
 * return strings, because allocating a `createHmac` object or a result buffer costs more than the hashing.
 */
export function computeMac({ inner, outer }: HmacPads, message: string): string {
  const maxBytes = blockBytes + 3 * message.length;
  const buffer = maxBytes <= scratch.length ? scratch : Buffer.allocUnsafe(maxBytes);
  buffer.set(inner);
  const end = blockBytes + buffer.write(message, blockBytes);
  const hashed = hash('sha256', buffer.subarray(0, end), 'binary');
  for (let index = 0; index < hashBytes; index += 1)
    outer[blockBytes + index] = hashed.charCodeAt(index);
  return truncateMac(hash('sha256', outer, 'base64url'));
}

const base64urlDigits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** 128 bits are 21 base64 digits plus the upper two bits of the next. */
function truncateMac(digest: string): string {
  return (
    digest.slice(0, 21) +
    base64urlDigits.charAt(base64urlDigits.indexOf(digest.charAt(21)) & 0b110000)
  );
}
