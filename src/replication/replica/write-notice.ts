import { tokenOf, type Token } from '../placement/token.ts';
import type { CellRef } from './cell-ref.ts';

/**
 * Identifies a written key in a notification, so that a log reader that does not follow the key can skip a read. It
 * contains only hashes, because any role that can connect to a database can listen to its notifications. A collision
 * causes only a needless read.
 */
export interface WriteNotice {
  readonly keyspace: Token;
  /** The hash of the key's first `noticePrefixLength` characters. */
  readonly prefix: Token;
  readonly key: Token;
}

/** This many characters of a key identify its partition in a model with `partitionBy`. */
export const noticePrefixLength = 8;
/** The payload of a NOTIFY must be shorter than 8,000 bytes, and an encoded notice takes 16 bytes. */
export const maxNotices = 256;
const noticeBytes = 12;

export function noticeOf({ tenant, storageName, key }: CellRef): WriteNotice {
  return {
    keyspace: tokenOf(`${tenant}\0${storageName}`),
    prefix: tokenOf(key.slice(0, noticePrefixLength)),
    key: tokenOf(key),
  };
}

/** Gateways of different releases read this payload. A new format must therefore be one that `decodeNotices` rejects. */
export function encodeNotices(notices: readonly WriteNotice[]): string {
  const bytes = Buffer.allocUnsafe(notices.length * noticeBytes);
  let offset = 0;
  for (const { keyspace, prefix, key } of notices)
    for (const hash of [keyspace, prefix, key]) offset = bytes.writeUInt32BE(hash, offset);
  return bytes.toString('base64url');
}

/**
 * Returns undefined if the payload is empty, like an older gateway's, or has another format. Any key may then have
 * changed.
 */
export function decodeNotices(payload = ''): readonly WriteNotice[] | undefined {
  if (!/^(?:[\w-]{16})+$/.test(payload)) return undefined;
  const bytes = Buffer.from(payload, 'base64url');
  return Array.from({ length: bytes.length / noticeBytes }, (_, index) => {
    const hashAt = (offset: number): Token => bytes.readUInt32BE(index * noticeBytes + offset);
    return { keyspace: hashAt(0), prefix: hashAt(4), key: hashAt(8) };
  });
}
