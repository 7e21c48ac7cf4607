/** Serves a `find` from given keys instead of the replicas' indexes. See `IndexFlags.among`. */
import { mapWithPauses } from '../../../base/runtime/pauses.ts';
import { inSlice } from '../../../base/runtime/time-slices.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { FindOptions, FoundPage } from '../../../replication/coordinator/find/find.ts';
import { rowsThatFit } from '../../../replication/coordinator/range/page-fill.ts';
import { PageOrder } from '../../../replication/coordinator/range/range-order.ts';
import { combineReceipts, type Receipt } from '../../../replication/coordinator/receipt.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import { contains } from '../../../replication/indexing/selection.ts';
import { isOverflowTerm, positionOf as toPosition } from '../../../replication/indexing/terms.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { catalogOf } from '../indexes/index-lookup.ts';
import type { Reader, ReadOptions } from './reader.ts';

export interface ListedKeys {
  /** `entries` are the positions at which a replica would list the key. Undefined if it may belong anywhere. */
  readonly rows: readonly { key: string; cell: Cell; entries: readonly string[] | undefined }[];
  readonly receipt: Receipt;
}

/** A USER's request can take several calls. If each read the keys, one could move between two of them again. */
const listings = new WeakMap<readonly string[], Promise<ListedKeys>>();

export function listKeys(
  { reader, coordinator }: { reader: Reader; coordinator: Deps },
  keys: readonly string[],
  { keyspace, index, readOptions }: { keyspace: Keyspace; index: Index; readOptions: ReadOptions },
): Promise<ListedKeys> {
  const list = async (): Promise<ListedKeys> => {
    const reads = [...(await reader.readMany({ keyspace, keys }, { readOptions })).values()];
    const catalog = catalogOf({ ...keyspace, indexes: [index] });
    const rows = await mapWithPauses(coordinator.clock, reads, ({ entry: { key, cell } }) => {
      const terms = termsOfCell(catalog, cell);
      const hasOverflow = terms.some((term) => isOverflowTerm(index, term));
      return {
        key,
        cell,
        entries: hasOverflow ? undefined : terms.map((term) => toPosition(term, key)),
      };
    });
    return { rows, receipt: combineReceipts(reads.map(({ receipt }) => receipt)) };
  };
  const listing = listings.get(keys) ?? list();
  listings.set(keys, listing);
  return listing;
}

export async function pageAmong(
  { clock, pageBytes }: Deps,
  { rows: all, receipt }: ListedKeys,
  scan: Pick<FindOptions, 'bounds' | 'limit' | 'reverse' | 'keyPrefix' | 'positionOf'>,
): Promise<Omit<FoundPage, 'listing'>> {
  const { bounds, limit, reverse, keyPrefix, positionOf } = scan;
  const isWithin = (position: string): boolean => contains(bounds, position);
  const candidates = await inSlice(clock, () =>
    all.filter(
      ({ key, entries }) => key.startsWith(keyPrefix) && (entries?.some(isWithin) ?? true),
    ),
  );
  const placed = await mapWithPauses(clock, candidates, ({ key, cell }) => {
    const position = positionOf(key, cell);
    return position !== undefined && isWithin(position) ? [{ key, cell, position }] : [];
  });
  const order = new PageOrder(reverse);
  const sorted = placed.flat().sort((a, b) => order.compare(a.position, b.position));
  const rows = rowsThatFit(sorted, { limit, bytes: pageBytes });
  return { rows, more: rows.length < sorted.length, foreignRows: 0, receipt };
}
