import type { VersionVector } from '../../../replication/causality/version-vector.ts';
import type { Sibling } from '../../../replication/causality/cell.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { macBytes } from '../signing/mac.ts';
import type { Entry } from '../store.ts';
import { inheritDependencies, type Floor, type Session } from './session.ts';
import { encodeFloor, encodeSession, sessionOfEntry, tokenLimits } from './session-token.ts';

/** The largest payload that fits in a token after base64 encoding, the `.` separator and the signature. */
const maxPayloadBytes = Math.floor(
  ((tokenLimits.bytes - 1 - Math.ceil((macBytes * 4) / 3)) * 3) / 4,
);

/** The longest JSON encoding of a character, as in `\u0001`. */
const bytesPerChar = 6;
/** Upper bound for an actor, its counter and their punctuation. */
const dotBytes = 128;
/** Upper bound for a counter and its punctuation. */
const counterBytes = 24;
/** Upper bound for the punctuation of one floor. */
const frameBytes = 16;
/** Upper bound for the session's LWW stamp and its JSON key. */
const stampBytes = 24;

/** Upper bound for a region's name and its JSON key. */
const regionBytes = 72;

/** An amount of token capacity, in keys and payload bytes. */
export interface TokenSpace {
  readonly keys: number;
  readonly bytes: number;
}

export const noReserve: TokenSpace = { keys: 0, bytes: 0 };
/** The space that every write needs, even if its keys are unlisted. */
export const minWriteReserve: TokenSpace = { keys: 0, bytes: stampBytes };

/**
 * Adds space for a region's name and a stamp. A write can then leave its keys unlisted even if nothing can be evicted.
 */
export function withRegionReserve({ keys, bytes }: TokenSpace): TokenSpace {
  return { keys, bytes: bytes + regionBytes + stampBytes };
}

/**
 * A request above these limits does not list its keys. They leave a third of the token for existing floors and other
 * writers' dots.
 */
const listingLimit: TokenSpace = { keys: 32, bytes: 4_000 };

/**
 * Returns the token space needed to list these keys, or undefined if they exceed `listingLimit`. Keys are measured as
 * JSON, where a control character takes six bytes.
 */
export function reserveFor(
  { storageName }: Keyspace,
  keys: readonly string[],
): TokenSpace | undefined {
  if (keys.length > listingLimit.keys) return undefined;
  // Keyspace names are ASCII and need no escaping.
  const bytesPerKey = storageName.length + dotBytes + frameBytes;
  let bytes = stampBytes + keys.length * bytesPerKey;
  for (const key of keys) bytes += bytesPerChar * key.length;
  // The worst-case estimate is good enough for short keys. Only long ones are encoded to be measured.
  if (bytes > listingLimit.bytes / 4) {
    bytes = stampBytes + keys.length * bytesPerKey;
    for (const key of keys) bytes += Buffer.byteLength(JSON.stringify(key));
  }
  return bytes > listingLimit.bytes ? undefined : { keys: keys.length, bytes };
}

/** A cheap, conservative check that avoids encoding the session. False means that it might not fit. */
export function certainlyFits({ floors, heldIn }: Session, reserve: TokenSpace): boolean {
  let bytes = frameBytes + stampBytes + reserve.bytes + (heldIn === undefined ? 0 : regionBytes);
  for (const { storageName, key, written, read } of floors.values()) {
    bytes += storageName.length + bytesPerChar * key.length + frameBytes;
    bytes += maxEncodedBytes(written) + maxEncodedBytes(read);
    if (bytes > maxPayloadBytes) return false;
  }
  return floors.size + reserve.keys <= tokenLimits.keys;
}

function maxEncodedBytes(dots: VersionVector): number {
  let bytes = 0;
  for (const actor of dots.keys()) bytes += 3 * actor.length + counterBytes;
  return bytes;
}

export function fitsInToken(session: Session): boolean {
  return certainlyFits(session, noReserve) || !exceedsLimits(sizeOf(session), noReserve);
}

/**
 * Returns whether `sessionOfEntry` fits in a token. It runs for every event, and so does not measure the dependencies of
 * a single version, which come from a token that had room for the key.
 */
export function hasShortToken(entry: Entry): boolean {
  const { siblings } = entry.cell;
  const isSingle = siblings.length <= 1 || siblings.filter((one) => one.dependencies).length <= 1;
  return isSingle || fitsInToken(sessionOfEntry(entry));
}

/**
 * Adds the dependencies of the other writers' versions in a write's response. If they do not fit in the token, returns
 * the session unchanged: the write is already applied, and must not fail because an eviction cannot reach a quorum.
 */
export function inheritFromSiblings(
  session: Session,
  written: { readonly writeId: string; readonly versions: readonly Sibling[] },
): Session {
  // This runs for every item of a batch, so avoid copying and measuring the session when nothing changes.
  const others = written.versions.filter(
    ({ writeId, dependencies = [], dependsOnQuorum }) =>
      writeId !== written.writeId && (dependencies.length > 0 || dependsOnQuorum),
  );
  if (others.length === 0) return session;
  const after = inheritDependencies(session, others);
  return fitsInToken(after) ? after : session;
}

/**
 * Returns the least recently used floors to evict to make room for `reserve`. If eviction is needed, returns at least a
 * quarter of the floors, so that the next requests also fit.
 */
export function floorsToEvict(session: Session, reserve: TokenSpace): readonly Floor[] {
  // Eviction or a write can make the session partial, which adds a marker to each complete floor. Measure that form.
  const partial = sizeOf({ ...session, isPartial: true });
  if (!exceedsLimits(reserve === noReserve ? sizeOf(session) : partial, reserve)) return [];
  let { keys, bytes } = partial;
  const evicted: Floor[] = [];
  for (const floor of session.floors.values()) {
    if (!exceedsLimits({ keys, bytes }, reserve) && evicted.length >= session.floors.size / 4)
      break;
    evicted.push(floor);
    keys -= 1;
    bytes -= bytesOf(floor);
  }
  return evicted;
}

function exceedsLimits({ keys, bytes }: TokenSpace, reserve: TokenSpace): boolean {
  return keys + reserve.keys > tokenLimits.keys || bytes + reserve.bytes > maxPayloadBytes;
}

function sizeOf(session: Session): TokenSpace {
  return { keys: session.floors.size, bytes: Buffer.byteLength(encodeSession(session)) };
}

/** Includes the separating comma. */
function bytesOf(floor: Floor): number {
  return Buffer.byteLength(encodeFloor(floor, true)) + 1;
}
