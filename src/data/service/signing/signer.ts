import { timingSafeEqual } from 'node:crypto';
import { badInput } from '../../../base/errors.ts';
import { macBytes, computeMac, createPads } from './mac.ts';
import { SignatureCache } from './signature-cache.ts';
import { PayloadCipher } from './cipher.ts';

/**
 * The kinds of opaque string that clients receive and send back. The kind is part of the signature, so renaming one
 * invalidates all issued strings of that kind.
 */
export type TokenKind =
  | 'context'
  | 'cursor'
  | 'bookmark'
  | 'session'
  | 'writeId'
  | 'userWriteId'
  | 'ticket';

const descriptions: Record<TokenKind, string> = {
  context: 'context for this key',
  cursor: 'cursor for this keyspace',
  bookmark: 'cursor for this subscription',
  session: 'session token for this tenant',
  writeId: 'write ID for this key',
  userWriteId: 'write ID for this user',
  ticket: 'ticket for this caller',
};

/**
 * Longer strings are rejected before any decoding. An older gateway's feed event can have a session token of more than
 * the usual 8 KB. A MERGE context includes a fingerprint for each part of the
 * document.
 */
const maxLengths: Partial<Record<TokenKind, number>> = { session: 65_536, context: 1_048_576 };
const maxLength = (kind: TokenKind): number => maxLengths[kind] ?? 16_384;

/**
 * Signs the strings that clients hold and send back, so that they cannot be forged. For example, a forged context with
 * huge counters would dominate a key forever.
 *
 * The format is `base64url(payload).signature`. `boundTo` (the tenant, then keyspace and key where they apply) is
 * covered by the signature but not included in the string, so the string is invalid anywhere else.
 */
export interface Signer {
  sign(kind: TokenKind, boundTo: readonly string[], payload: string): string;
  /** Returns the payload. Throws BAD_USER_INPUT, naming `field`, if the signature, kind or binding does not match. */
  verify(kind: TokenKind, boundTo: readonly string[], token: string, field: string): string;
  /**
   * Hides the payload of a signed string, as `e.base64url(ciphertext).signature`. `verify` accepts both forms. Equal
   * strings give equal results, and an encrypted string is returned as it is.
   */
  encrypt(token: string): string;
}

const encryptedPrefix = 'e.';

/** The first key signs and all keys verify. To rotate, put a new key first. */
export function createSigner(keys: readonly string[]): Signer {
  const pads = keys.map(createPads);
  const ciphers = keys.map((key) => new PayloadCipher(key));
  const [[signingPads], [cipher]] = [pads, ciphers];
  if (!signingPads || !cipher) throw new Error('at least one signing key is required');
  const cache = new SignatureCache();
  return {
    sign(kind, boundTo, payload) {
      const message = encodeMessage(kind, boundTo, payload);
      const cached = cache.get(message);
      if (cached !== undefined) return cached;
      const mac = computeMac(signingPads, message);
      const token = `${Buffer.from(payload).toString('base64url')}.${mac}`;
      cache.offer(message, mac, token);
      return token;
    },
    verify(kind, boundTo, token, field) {
      checkLength(kind, token, field);
      const decoded = decodeToken(token, ciphers);
      const isSigned = (payload: string, signature: Buffer): boolean => {
        const message = encodeMessage(kind, boundTo, payload);
        return pads.some((key) =>
          timingSafeEqual(Buffer.from(computeMac(key, message), 'base64url'), signature),
        );
      };
      const payload = decoded?.payloads.find((text) => isSigned(text, decoded.signature));
      if (payload !== undefined) return payload;
      throw badInput(
        `Argument "${field}" is not a valid ${descriptions[kind]}. Pass it back exactly as you received it.`,
        field,
      );
    },
    encrypt(token) {
      if (token === '' || token.startsWith(encryptedPrefix)) return token;
      const dot = token.indexOf('.');
      const payload = Buffer.from(token.slice(0, dot), 'base64url');
      const signature = token.slice(dot + 1);
      const data = cipher.encrypt(Buffer.from(signature, 'base64url'), payload);
      return `${encryptedPrefix}${data.toString('base64url')}.${signature}`;
    },
  };
}

function checkLength(kind: TokenKind, { length }: string, field: string): void {
  const limit = maxLength(kind);
  if (length <= limit) return;
  const message = `Argument "${field}" is too long: ${length} characters (limit ${limit}).`;
  throw badInput(message, field, { limit, value: length });
}

/** Returns the signature and the possible payloads: one for each key that may have encrypted the token. */
function decodeToken(token: string, ciphers: readonly PayloadCipher[]) {
  const isEncrypted = token.startsWith(encryptedPrefix);
  const parts = token.slice(isEncrypted ? encryptedPrefix.length : 0).split('.', 3);
  const [data, signature] = parts.map(decodeCanonical);
  if (parts.length !== 2 || !data || signature?.length !== macBytes) return undefined;
  const payloads = isEncrypted
    ? ciphers.flatMap((cipher) => cipher.decrypt(signature, data)?.toString() ?? [])
    : [data.toString()];
  return { signature, payloads };
}

/** Rejects other encodings of the same bytes. */
function decodeCanonical(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64url');
  return bytes.toString('base64url') === text ? bytes : undefined;
}

/** Prefixes each part with its length, so that different lists of parts never produce the same message. */
function encodeMessage(kind: TokenKind, boundTo: readonly string[], payload: string): string {
  let message = `${kind.length}:${kind}`;
  for (const part of boundTo) message += `${part.length}:${part}`;
  return `${message}${payload.length}:${payload}`;
}
