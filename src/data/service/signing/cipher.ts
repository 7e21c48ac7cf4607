import { createCipheriv, hkdfSync, type Cipheriv } from 'node:crypto';

/** Payloads are padded with NUL to a multiple of this size, so that their length says little about a key. */
const paddingBytes = 64;
const blockBytes = 16;

/**
 * Encrypts signed payloads with AES-256-CTR, using their MAC as the IV. This is SIV, a deterministic AEAD (Rogaway and
 * Shrimpton, "Deterministic Authenticated-Encryption", 2006). Unlike GCM it needs no nonce, of which a busy cluster
 * would use up the safe number in days.
 */
export class PayloadCipher {
  /** The bare block cipher, which encrypts only counters. Creating a CTR cipher per token would cost more than using it. */
  readonly #aes: Cipheriv;

  constructor(signingKey: string) {
    const key = Buffer.from(hkdfSync('sha256', signingKey, '', 'quorate tokens', 32));
    this.#aes = createCipheriv('aes-256-ecb', key, null).setAutoPadding(false);
  }

  encrypt(mac: Buffer, payload: Buffer): Buffer {
    return xorInto(this.#keyStream(mac, paddedLength(payload.length)), payload);
  }

  /** Returns undefined if the padding is wrong. The caller must verify the MAC. No payload contains NUL. */
  decrypt(mac: Buffer, data: Buffer): Buffer | undefined {
    if (data.length !== paddedLength(data.length)) return undefined;
    const padded = xorInto(this.#keyStream(mac, data.length), data);
    const length = padded.findLastIndex((byte) => byte !== 0) + 1;
    return paddedLength(length) === padded.length ? padded.subarray(0, length) : undefined;
  }

  /** Encrypts the counter blocks `iv`, `iv + 1`, and so on (NIST SP 800-38A, section 6.5). */
  #keyStream(iv: Buffer, bytes: number): Buffer {
    const counters = Buffer.allocUnsafe(bytes);
    for (let start = 0; start < bytes; start += blockBytes) {
      let carry = start / blockBytes;
      for (let index = blockBytes - 1; index >= 0; index -= 1) {
        carry += iv[index] ?? 0;
        counters[start + index] = carry & 0xff;
        carry >>>= 8;
      }
    }
    return this.#aes.update(counters);
  }
}

function xorInto(target: Buffer, source: Buffer): Buffer {
  for (let index = 0; index < source.length; index += 1)
    target[index] = (target[index] ?? 0) ^ (source[index] ?? 0);
  return target;
}

function paddedLength(bytes: number): number {
  return Math.ceil(bytes / paddingBytes) * paddingBytes;
}
