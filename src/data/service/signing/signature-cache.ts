import { LRUCache } from 'lru-cache';

const maxEntries = 16_384;
const maxMessageLength = 512;
const doorkeeperSize = 65_536;

/**
 * Caches the tokens of messages that are signed repeatedly. Reads of a key keep returning the same token, and signing
 * is most of its cost. Signing is pure, so entries never go stale.
 *
 * A message is admitted only the second time it is signed, which keeps out the one-off tokens of writes. A table of
 * 32-bit tags detects the repeat, like the doorkeeper of TinyLFU (Einziger, Friedman and Manes, 2017).
 */
export class SignatureCache {
  // Unlike `max`, `maxSize` does not allocate every slot up front.
  readonly #tokens = new LRUCache<string, string>({
    maxSize: maxEntries,
    sizeCalculation: () => 1,
  });
  readonly #doorkeeper = new Uint32Array(doorkeeperSize);

  get(message: string): string | undefined {
    return message.length > maxMessageLength ? undefined : this.#tokens.get(message);
  }

  /** Call this after a cache miss. The token is cached only if it was offered before. */
  offer(message: string, mac: string, token: string): void {
    if (message.length > maxMessageLength) return;
    const slot = hashAt(mac, 0) % doorkeeperSize;
    const tag = hashAt(mac, 8);
    if (this.#doorkeeper[slot] === tag) this.#tokens.set(message, token);
    else this.#doorkeeper[slot] = tag;
  }
}

/** Hashes eight characters of a signature to 32 bits. */
function hashAt(mac: string, from: number): number {
  let number = 0;
  for (let index = from; index < from + 8; index += 1)
    number = Math.imul(number, 131) + mac.charCodeAt(index);
  return number >>> 0;
}
