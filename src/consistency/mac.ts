import { hash } from 'node:crypto';

/** Of a signature. */
export const macBytes = 16;

const blockBytes = 64;
const hashBytes = 32;

/** The two blocks of HMAC that a key is (RFC 2104, section 2); the outer one with room for the inner hash. */
export interface Pads {
  readonly inner: Buffer;
  readonly outer: Buffer;
}

export function padsOf(key: string): Pads {
  const bytes = Buffer.from(key);
  const short = bytes.length > blockBytes ? hash('sha256', bytes, 'buffer') : bytes;
  const pad = (mask: number, room: number): Buffer =>
    Buffer.from(Array.from({ length: blockBytes + room }, (_, at) => (short[at] ?? 0) ^ mask));
  return { inner: pad(0x36, 0), outer: pad(0x5c, hashBytes) };
}

const scratch = Buffer.alloc(32_768);

/**
 * HMAC-SHA-256, cut to 128 bits (RFC 2104, section 5), in base64url. By two plain hashes, each answered as text: the
 * object of `createHmac`, and a buffer for a hash, cost more than the hashing.
 */
export function macOf({ inner, outer }: Pads, message: string): string {
  const bytesMax = blockBytes + 3 * message.length;
  const into = bytesMax <= scratch.length ? scratch : Buffer.allocUnsafe(bytesMax);
  into.set(inner);
  const end = blockBytes + into.write(message, blockBytes);
  const hashed = hash('sha256', into.subarray(0, end), 'binary');
  for (let at = 0; at < hashBytes; at += 1) outer[blockBytes + at] = hashed.charCodeAt(at);
  return shortened(hash('sha256', outer, 'base64url'));
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** 128 bits are 21 digits, and the upper two bits of the next. */
function shortened(whole: string): string {
  return whole.slice(0, 21) + digits.charAt(digits.indexOf(whole.charAt(21)) & 0b110000);
}
