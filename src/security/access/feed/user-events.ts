import { pastOf } from '../../../replication/causality/cell.ts';
import type { ChangeEvent } from '../../../data/feed/change-event.ts';
import { signSession, signSessionForEntry } from '../../../data/service/sessions/session-token.ts';
import type { Signer } from '../../../data/service/signing/signer.ts';
import type { Entry } from '../../../data/service/store.ts';
import { userTransactionId } from '../transaction-id.ts';

export type EntryChanged = Extract<ChangeEvent, { __typename: 'EntryChanged' }>;
export type EntryLeft = Extract<ChangeEvent, { __typename: 'EntryLeft' }>;

/** A user's cursor is the feed's, encrypted, followed by the ID of the view that it was issued in. */
export function encodeCursor(signer: Signer, cursor: string, viewId: string): string {
  return `${signer.encrypt(cursor)}.${viewId}`;
}

/** Returns a stand-in for the feed's cursor, for a view that always resumes with a gap. */
export function placeholderCursor(signer: Signer): string {
  return signer.sign('bookmark', [], 'gap');
}

/** The view ID needs no signature: a forged one can only cost its sender a gap. */
export function decodeCursor(text: string): { cursor: string; viewId: string | undefined } {
  const [, cursor = text, viewId] = /^(e\.[\w-]+\.[\w-]+)\.([\w-]+)$/.exec(text) ?? [];
  return { cursor, viewId };
}

/** Returns the event with a user's cursor and session token, for `entry` instead of its own. */
export function userChange(
  signer: Signer,
  { confirmedBy, transaction }: EntryChanged,
  { entry, cursor }: { entry: Entry; cursor: string },
): EntryChanged {
  const { tenant } = entry.keyspace;
  const isEmpty = entry.cell.siblings.length === 0;
  return {
    __typename: 'EntryChanged',
    cursor,
    entry,
    confirmedBy,
    ...userTransaction(signer, tenant, isEmpty ? undefined : transaction),
    get session() {
      return signer.encrypt(
        isEmpty ? signSession(signer, tenant) : signSessionForEntry(signer, tenant, entry),
      );
    },
  };
}

/** Returns the `transaction` field of a user's event. Pass no ID for a write that the rules may hide. */
export function userTransaction(
  signer: Signer,
  tenant: string,
  id: string | undefined,
): Pick<EntryChanged, 'transaction'> {
  const transaction = userTransactionId(signer, tenant, id);
  return transaction === undefined ? {} : { transaction };
}

/** Returns an absent entry with the real revision, which makes a client's cache replace the version that it holds. */
export function departedEntry({ keyspace, key, cell }: Entry): Entry {
  return { keyspace, key, cell: { siblings: [], context: pastOf(cell) }, live: [] };
}
