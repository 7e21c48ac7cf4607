import { badInput } from '../../../base/errors.ts';
import { select, type Selection } from '../../../replication/indexing/selection.ts';
import { positionOf, skippedTerm, valuePrefix } from '../../../replication/indexing/terms.ts';
import { keyAfter, prefixBounds } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Signer } from '../signing/signer.ts';
import type { Entry } from '../store.ts';
import type { IndexPlace, IndexQuery } from './index-api.ts';

/** Signs its cursor lazily, like `LazyEdge`. */
export class IndexEdge {
  readonly entry: Entry;
  readonly #position: string;
  readonly #signer: Signer;

  constructor(entry: Entry, position: string, signer: Signer) {
    this.entry = entry;
    this.#position = position;
    this.#signer = signer;
  }

  get cursor(): string {
    return signPosition(this.#signer, this.entry.keyspace, this.#position);
  }
}

/** A cursor contains the position itself, so it stays valid when its entry changes or is deleted. */
export function signPosition(signer: Signer, keyspace: Keyspace, position: string): string {
  return signer.sign('cursor', bindingOf(keyspace), position);
}

export function verifyPosition(
  signer: Signer,
  keyspace: Keyspace,
  { token, field }: { token: string; field: string },
): string {
  return signer.verify('cursor', bindingOf(keyspace), token, field);
}

/**
 * Narrows a selection to the positions between the `after` and `before` cursors, and between `lower` and `upper`.
 * Throws BAD_USER_INPUT if a cursor is not from this index.
 */
export function boundsBetween(
  signer: Signer,
  { keyspace, selection }: { keyspace: Keyspace; selection: Selection },
  cursors: Pick<IndexQuery, 'after' | 'before' | 'lower' | 'upper'>,
): Pick<Selection, 'from' | 'to'> {
  const { index } = selection;
  const [after, before] = (['after', 'before'] as const).map((field) => {
    const token = cursors[field];
    if (token === undefined) return undefined;
    const position = verifyPosition(signer, keyspace, { token, field });
    if (position.startsWith(valuePrefix(index)) || position.startsWith(skippedTerm(index)))
      return position;
    const message = `The cursor in "${field}" is not from index "${index.name}", or the index has been recreated since. Start again without a cursor.`;
    throw badInput(message, field);
  });
  let { from, to } = selection;
  if (after !== undefined && compareKeys(after, from) >= 0) from = keyAfter(after);
  if (before !== undefined && compareKeys(before, to) < 0) to = before;
  const lower = cursors.lower && boundsAround(selection, cursors.lower).from;
  const upper = cursors.upper && boundsAround(selection, cursors.upper).to;
  if (lower !== undefined && compareKeys(lower, from) > 0) from = lower;
  if (upper !== undefined && compareKeys(upper, to) < 0) to = upper;
  return { from, to };
}

/** If a query fixes every field, its entries are in key order, and those of a key prefix lie together. */
export function boundsOfKeyPrefix(
  selection: Selection,
  { equal = [], keyPrefix }: Pick<IndexQuery, 'equal' | 'keyPrefix'>,
): Selection {
  if (!keyPrefix || selection.exact || equal.length < selection.index.fields.length)
    return selection;
  const { from = selection.from, to = selection.to } = prefixBounds(
    positionOf(selection.from, keyPrefix),
  );
  return { ...selection, from, to };
}

/** Returns the bounds of a page that starts at the place, and of one that ends there. */
function boundsAround(
  { index }: Selection,
  { values, key }: IndexPlace,
): Pick<Selection, 'from' | 'to'> {
  const all = select(index, { equal: values, allowsWords: true });
  if (key === undefined || all.exact) return all;
  const position = positionOf(all.from, key);
  return { from: keyAfter(position), to: position };
}

function bindingOf({ tenant, storageName }: Keyspace): readonly string[] {
  return [tenant, storageName, 'index'];
}
