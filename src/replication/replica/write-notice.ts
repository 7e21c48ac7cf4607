import { tokenOf, type Token } from '../placement/token.ts';
import type { CellRef } from './cell-ref.ts';

/**
 * Tells a log's readers that a key was written, so that those who do not follow it need not read. It has only hashes,
 * because any role that can connect to a database can listen to its notifications.
 */
export interface WriteNotice {
  readonly keyspace: Token;
  /** The hash of the key's first `noticePrefixLength` characters. */
  readonly prefix: Token;
  readonly key: Token;
}

/** Enough to tell the partitions of a model apart. */
export const noticePrefixLength = 8;
/** The payload of a NOTIFY must be shorter than 8,000 bytes, and a notice takes 16. */
export const maxNotices = 256;
const noticeBytes = 12;

export function noticeOf({ tenant, storageName, key }: CellRef): WriteNotice {
  return {
    keyspace: tokenOf(`${tenant}\0${storageName}`),
    prefix: tokenOf(key.slice(0, noticePrefixLength)),
    key: tokenOf(key),
  };
}

/** Gateways of different releases share this format, so another one needs a payload that `decodeNotices` rejects. */
export function encodeNotices(notices: readonly WriteNotice[]): string {
  const bytes = Buffer.allocUnsafe(notices.length * noticeBytes);
  let offset = 0;
  for (const { keyspace, prefix, key } of notices)
    for (const hash of [keyspace, prefix, key]) offset = bytes.writeUInt32BE(hash, offset);
  return bytes.toString('base64url');
}

/** Returns undefined if the payload lists no keys, as those of older gateways do. Any key may then have changed. */
export function decodeNotices(payload = ''): readonly WriteNotice[] | undefined {
  if (!/^(?:[\w-]{16})+$/.test(payload)) return undefined;
  const bytes = Buffer.from(payload, 'base64url');
  return Array.from({ length: bytes.length / noticeBytes }, (_, index) => {
    const hashAt = (offset: number): Token => bytes.readUInt32BE(index * noticeBytes + offset);
    return { keyspace: hashAt(0), prefix: hashAt(4), key: hashAt(8) };
  });
}
