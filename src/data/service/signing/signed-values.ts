import { seenNothing, seenOf, type Seen } from '../../../replication/causality/cell.ts';
import { decodeVector, encodeVector } from '../../../replication/causality/version-vector.ts';
import { StoreError } from '../../../base/errors.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import {
  noFingerprints,
  type DocumentFingerprints,
} from '../../../replication/merging/fingerprints.ts';
import { documentFingerprints } from '../../../replication/merging/merged-cell.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Signer } from './signer.ts';
import type { Entry } from '../store.ts';

/** Returns the causal context that a reader passes to its next write. It is bound to the tenant, keyspace and key. */
export function signContext(signer: Signer, entry: Entry): string {
  const { keyspace, key, cell, live, filteredBy } = entry;
  // Encryption does not conceal how many fingerprints a context has.
  const isShown = filteredBy && ((at: string) => !!declaredTypeAt(filteredBy, namesIn(at)));
  const seen = seenOf(cell);
  const { merges } = policies[keyspace.conflicts];
  const writeIds = seen.writeIds.length === 0 && !merges ? '' : `,${JSON.stringify(seen.writeIds)}`;
  // The fingerprints let a later put of the whole document determine what its writer changed.
  const fingerprints = merges
    ? `,${JSON.stringify(live.length > 0 ? documentFingerprints(cell, isShown) : noFingerprints)}`
    : '';
  const payload = `[${encodeVector(seen.context)}${writeIds}${fingerprints}]`;
  return signer.sign('context', keyBinding(keyspace, key), payload);
}

/** Decodes a context; undefined is the empty context. Throws BAD_USER_INPUT if it was not issued for this key. */
export function verifyContext(
  signer: Signer,
  target: { keyspace: Keyspace; key: string; field?: string },
  token: string | undefined,
): Seen & { readonly fingerprints?: DocumentFingerprints } {
  if (token === undefined) return seenNothing;
  const payload = signer.verify(
    'context',
    keyBinding(target.keyspace, target.key),
    token,
    target.field ?? 'context',
  );
  type Payload = [Record<string, number>, string[]?, DocumentFingerprints?];
  const [vector, writeIds = [], fingerprints] = JSON.parse(payload) as Payload;
  const seen = { context: decodeVector(JSON.stringify(vector)), writeIds };
  return fingerprints ? { ...seen, fingerprints } : seen;
}

/** A range cursor contains the key itself, so it stays valid when keys are added or deleted. */
export function signCursor(signer: Signer, keyspace: Keyspace, key: string): string {
  return signer.sign('cursor', [keyspace.tenant, keyspace.storageName], key);
}

export function verifyCursor(
  signer: Signer,
  keyspace: Keyspace,
  target: { token: string; field: string },
): string {
  return signer.verify(
    'cursor',
    [keyspace.tenant, keyspace.storageName],
    target.token,
    target.field,
  );
}

interface QueryScope {
  readonly tenant: string;
  readonly scope: string;
}

export function signQueryCursor(signer: Signer, query: QueryScope, payload: string): string {
  return signer.sign('cursor', [query.tenant, query.scope, 'query'], payload);
}

export function openQueryCursor(
  signer: Signer,
  query: QueryScope,
  token: string,
): string | undefined {
  try {
    return signer.verify('cursor', [query.tenant, query.scope, 'query'], token, 'after');
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

/** Signs a write ID so that it can be resolved only for this key. */
export function signWriteId(signer: Signer, target: KeyInKeyspace, writeId: string): string {
  return signer.sign('writeId', keyBinding(target.keyspace, target.key), writeId);
}

export function verifyWriteId(signer: Signer, target: KeyInKeyspace, token: string): string {
  return signer.verify('writeId', keyBinding(target.keyspace, target.key), token, 'writeId');
}

interface KeyInKeyspace {
  readonly keyspace: Keyspace;
  readonly key: string;
}

function keyBinding(keyspace: Keyspace, key: string): readonly string[] {
  return [keyspace.tenant, keyspace.storageName, key];
}
