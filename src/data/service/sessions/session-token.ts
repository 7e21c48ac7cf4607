import { latestUs } from '../../../replication/causality/cell.ts';
import { encodeVector } from '../../../replication/causality/version-vector.ts';
import { badInput } from '../../../base/errors.ts';
import { policies } from '../../metadata/policies.ts';
import type { Signer } from '../signing/signer.ts';
import {
  afterObserving,
  floorName,
  emptySession,
  joinSessions,
  withStamp,
  type Floor,
  type Session,
} from './session.ts';
import type { Entry } from '../store.ts';

/**
 * `keys` and `bytes` limit one token. `perRequest` limits the tokens sent together; a client has one for each
 * concurrent operation.
 */
export const tokenLimits = { keys: 256, bytes: 8_192, perRequest: 32 } as const;

type EncodedFloor = readonly [
  storageName: string,
  key: string,
  written: Record<string, number>,
  read: Record<string, number>,
  /** In a partial token, marks that the session has seen nothing of this key beyond the listed dots. */
  isComplete?: 1,
];

interface Payload {
  readonly p: 0 | 1;
  /** `Session.heldIn`. */
  readonly r?: string;
  readonly t?: number;
  readonly f: readonly EncodedFloor[];
}

/** Encodes a session as a signed token that is bound to the tenant. */
export function signSession(
  signer: Signer,
  tenant: string,
  session: Session = emptySession,
): string {
  return signer.sign('session', [tenant], encodeSession(session));
}

/** Returns a session that has seen only this entry. It lists the dependencies of all siblings, and so may not fit. */
export function sessionOfEntry({ keyspace, key, cell }: Entry): Session {
  const at = { storageName: keyspace.storageName, key };
  const observed = { at, versions: cell.siblings, isOnAllReplicas: () => false };
  const stampUs = policies[keyspace.conflicts].isLww ? latestUs(cell.context) : 0;
  return afterObserving(withStamp(emptySession, stampUs), [observed]);
}

/** Returns the token of a feed event. Unless the entry `hasShortToken`, use `SessionManager.fitEntryToken`. */
export function signSessionForEntry(signer: Signer, tenant: string, entry: Entry): string {
  return signSession(signer, tenant, sessionOfEntry(entry));
}

/**
 * Decodes a token; undefined is the empty session. Throws BAD_USER_INPUT if it was not issued to this tenant.
 *
 * Several comma-separated tokens are joined. Concurrent operations each return a token, and keeping only one would lose
 * what the others saw.
 */
export function verifySession(signer: Signer, tenant: string, text: string | undefined): Session {
  if (text === undefined) return emptySession;
  const tokens = text.split(',');
  if (tokens.length > tokenLimits.perRequest) {
    throw badInput(
      `Argument "session" has too many tokens: ${tokens.length} (limit ${tokenLimits.perRequest}).`,
      'session',
      { limit: tokenLimits.perRequest, value: tokens.length },
    );
  }
  return tokens.map((token) => verifyToken(signer, tenant, token.trim())).reduce(joinSessions);
}

function verifyToken(signer: Signer, tenant: string, token: string): Session {
  const payload = signer.verify('session', [tenant], token, 'session');
  const { p: isPartial, r: heldIn, t: stampUs = 0, f: floors } = JSON.parse(payload) as Payload;
  const decoded = floors.map((floor) => decodeFloor(floor, isPartial === 1));
  return { isPartial: isPartial === 1, heldIn, floors: new Map(decoded), stampUs };
}

/** Returns the unsigned payload. Clients hold tokens across releases, so the format must stay compatible. */
export function encodeSession({ floors, isPartial, heldIn, stampUs }: Session): string {
  // Concatenation is cheaper than building objects for `JSON.stringify`.
  let wire = '';
  for (const floor of floors.values())
    wire += `${wire === '' ? '' : ','}${encodeFloor(floor, isPartial)}`;
  const stamp = stampUs > 0 ? `"t":${stampUs},` : '';
  const region = heldIn === undefined ? '' : `"r":${JSON.stringify(heldIn)},`;
  return `{"p":${isPartial ? 1 : 0},${region}${stamp}"f":[${wire}]}`;
}

/**
 * Marks complete floors rather than partial ones. An older gateway drops the marker, and its token is then safely read
 * as partial.
 */
export function encodeFloor(
  { storageName, key, written, read, isPartial }: Floor,
  isSessionPartial: boolean,
): string {
  const names = `${JSON.stringify(storageName)},${JSON.stringify(key)}`;
  const marker = isSessionPartial && !isPartial ? ',1' : '';
  return `[${names},${encodeVector(written)},${encodeVector(read)}${marker}]`;
}

function decodeFloor(
  [storageName, key, written, read, isComplete]: EncodedFloor,
  isSessionPartial: boolean,
): [string, Floor] {
  const floor = {
    storageName,
    key,
    written: new Map(Object.entries(written)),
    read: new Map(Object.entries(read)),
    isPartial: isSessionPartial && isComplete !== 1,
  };
  return [floorName(floor), floor];
}
