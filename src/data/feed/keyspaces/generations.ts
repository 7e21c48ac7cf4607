import type { Cell } from '../../../replication/causality/cell.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Signer } from '../../service/signing/signer.ts';
import type { Entry } from '../../service/store.ts';
import { decodeFeedCursor, type FeedCursor } from '../resume/feed-cursor.ts';
import { cursorBinding, type Selector } from '../selector.ts';
import type { Replacement } from '../subscription/contract.ts';

/** A cursor that is more generations behind its keyspace than this is rejected as invalid. */
const maxEarlierGenerations = 100;
/** Another gateway may already know a generation that this one does not. */
const maxLaterGenerations = 2;

/** Parses the generation from the storage name, which is `name`, then `name@2`, and so on. */
export function generationOf({ storageName }: Pick<Keyspace, 'storageName'>): number {
  return Number(storageName.split('@')[1] ?? 1);
}

/** Returns the cell of an entry read by keyspace name. Throws if another generation now has that name. */
export function cellOfGeneration(storageName: string, { keyspace, cell }: Entry): Cell {
  if (keyspace.storageName === storageName) return cell;
  throw new Error(`Keyspace "${keyspace.name}" was replaced during the read`);
}

interface CursorScope {
  readonly keyspace: Keyspace;
  readonly selector: Selector;
  /** Returns the selector of a live query at each stage of its index's conversion. */
  readonly stages: () => readonly Selector[];
}

/**
 * Decodes the cursor of a resumed subscription. Returns a `Replacement` if it was issued for the same keys in another
 * generation of the keyspace or another stage of the index, and throws BAD_USER_INPUT if it was issued for anything else.
 */
export function verifyFeedCursor(
  signer: Signer,
  token: string,
  { keyspace, selector, stages }: CursorScope,
): FeedCursor | Replacement {
  const verify = (issuedFor: Selector): string =>
    signer.verify('bookmark', cursorBinding(issuedFor), token, 'after');
  try {
    return decodeFeedCursor(verify(selector));
  } catch (error) {
    const selectors = selector.selections ? stages() : [selector];
    for (const storageName of [keyspace.storageName, ...otherStorageNames(keyspace)])
      for (const other of selectors) {
        try {
          verify({ ...other, storageName });
          return storageName === keyspace.storageName ? 'converted' : 'replaced';
        } catch {
          // The cursor does not belong to this one either.
        }
      }
    throw error;
  }
}

function* otherStorageNames(keyspace: Keyspace): Iterable<string> {
  const current = generationOf(keyspace);
  for (
    let other = current + maxLaterGenerations;
    other >= Math.max(1, current - maxEarlierGenerations);
    other--
  )
    if (other !== current) yield other === 1 ? keyspace.name : `${keyspace.name}@${other}`;
}
