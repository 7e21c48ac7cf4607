/** Describes the reads of hooks as lists of the engine. A hook on one key is a list that can select only that key. */
import { createMatcher } from '../sync/index-order.ts';
import { selects, withoutMixedBounds } from '../sync/key-order.ts';
import type { ListState } from '../sync/list-state.ts';
import type { ListSpec, Locate, Page, Selection as EngineSelection } from '../sync/list-spec.ts';
import type { EntryKey, EntryNode, Level, RangePage, Selection } from './documents.ts';
import type { FindResponse, IndexOptions, IndexSelection } from './find-documents.ts';
import type { FindArgs } from './find-options.ts';
import { nextCursor, type Paging } from './paging.ts';
import type { StalenessOptions } from './receipt.ts';

export interface ReadOptions extends StalenessOptions {
  readonly consistency?: Level | undefined;
}

export interface RangeArgs extends Selection, Paging {}

export interface KeySelection extends EngineSelection<EntryNode> {
  /** The variables that its reads and its subscription share. */
  readonly variables: Selection | IndexSelection;
}

export interface KeyListSpec extends ListSpec<EntryNode> {
  readonly selection: KeySelection;
  readonly paging: Paging;
}

export type KeyList = ListState<EntryNode>;

export function entrySpec(entryKey: EntryKey, options: ReadOptions, isLive: boolean): KeyListSpec {
  const { keyspace, key } = entryKey;
  const paging = { ...options, pageSize: 1, reverse: false } as Paging;
  const spec = specOf({ ...keySelection({ keyspace, key }), id: key }, paging);
  return { ...spec, key: `${spec.key}${String(isLive)}` };
}

export function rangeSpec({ keyspace, prefix, from, to, ...paging }: RangeArgs): KeyListSpec {
  const bounds = Object.entries({ prefix, from, to }).filter(([, value]) => value !== undefined);
  const variables = withoutMixedBounds({ keyspace, ...Object.fromEntries(bounds) });
  return specOf(keySelection(variables), paging);
}

export function findSpec({ selection: variables, ...paging }: FindArgs): KeyListSpec {
  const [key, collection] = [JSON.stringify(variables), variables.keyspace];
  // No key matches until the index's definition arrives with the first page.
  const createLocator = () => () => undefined;
  return specOf({ key, collection, variables, isIndex: true, createLocator }, paging);
}

function keySelection(variables: Selection): KeySelection {
  const locate: Locate<EntryNode> = ({ key }) =>
    selects(variables, key) ? { term: '', key } : undefined;
  const [key, collection] = [JSON.stringify(variables), variables.keyspace];
  return { key, collection, variables, isIndex: false, createLocator: () => locate };
}

function specOf(selection: KeySelection, paging: Paging): KeyListSpec {
  return {
    key: selection.key + JSON.stringify(paging),
    selection,
    paging,
    pageSize: paging.pageSize,
    // A hook's `first` is a page size, and `loadMore` is always at hand.
    isWindow: false,
    isBackward: paging.reverse,
    origin: undefined,
    limit: undefined,
  };
}

/** Orders a list by the index that a response describes. Returns false if the response does not describe it. */
export function learnIndex(
  list: KeyList,
  { keyspace }: FindResponse,
  options?: IndexOptions,
): boolean {
  const conditions = (list.spec as KeyListSpec).selection.variables as IndexSelection;
  const fields = keyspace?.indexes.find(({ name }) => name === conditions.index)?.fields;
  if (!fields) return false;
  const merges = keyspace.conflicts === 'MERGE';
  // An index can be recreated with other fields.
  const own = options?.keyspace?.indexes.find(({ name }) => name === conditions.index);
  const fingerprint = JSON.stringify([fields, merges, own]);
  if (fingerprint === list.extras['index']) return true;
  const match = createMatcher(fields, conditions, own);
  list.extras = { ...list.extras, index: fingerprint };
  list.relocate(({ key, current: { siblings } }) => {
    if (!key.startsWith(conditions.keyPrefix ?? '')) return undefined;
    // In a MERGE keyspace, the first version is the merged document. A version without a value is a deletion.
    const values = (merges ? siblings.slice(0, 1) : siblings).map(({ value }) => value);
    return match(
      key,
      values.filter((value) => value !== null),
    );
  });
  return true;
}

/** Places rows by the response's own values, because the store may already know that an entry has moved. */
export function pageOf(
  list: KeyList,
  response: RangePage,
  origin: Pick<Page, 'kind' | 'startedAt'>,
): Page {
  const rows = response.nodes
    .flatMap((node) => {
      const position = node.current.siblings.length > 0 && list.positionOf(node);
      return position ? [{ id: node.key, position }] : [];
    })
    .sort((a, b) => list.compare(a.position, b.position));
  const lastCursor = nextCursor((list.spec as KeyListSpec).paging, response);
  const hasMore = lastCursor !== undefined;
  return { ...origin, rows, hasMore, hasEarlier: false, firstCursor: undefined, lastCursor };
}
