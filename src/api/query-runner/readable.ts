import { StoreError } from '../../base/errors.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Model, RecordShape } from '../../data/models/model.ts';
import { planQuery } from '../../data/queries/plan.ts';
import { everything } from '../../data/queries/query.ts';
import { planWithRules } from '../../data/queries/rule-plan.ts';
import { SortOrder } from '../../data/queries/sort-order.ts';
import type { PageArguments } from '../../data/service/indexes/index-api.ts';
import type { Call, Entry, RangeResult, ReadableRecords, Store } from '../../data/service/store.ts';
import { LazyEdge } from '../../data/service/read/lazy-edge.ts';
import { QueryCursors } from './cursors.ts';

/** Returns undefined for other roles than USER, and while a push has given the keyspace other fields than the model. */
export async function readableOf(
  store: Store,
  call: Call,
  { name, shape }: Model,
): Promise<ReadableRecords | undefined> {
  const readable = await store.readableRecords?.(call, name);
  return readable && typesOf(readable.shape) === typesOf(shape) ? readable : undefined;
}

const typesOf = memoize(({ fields }: RecordShape): string =>
  fields
    .map(({ name, type }) => `${name} ${type.kind}`)
    .sort()
    .join(),
);

interface PlainList {
  readonly store: Store;
  readonly call: Call;
  /** Runs the query for all records of the model. */
  readonly readPage: (page: PageArguments) => Promise<RangeResult | undefined>;
}

const allRecords = { filter: everything, order: [] };
const plainPlanOf = memoize((model: Model) => planQuery(model, allRecords));

/**
 * Reads a page of a whole model through the index that the rules choose. It takes and returns the cursors of `range`,
 * so the next page can be read either way. Returns undefined if `range` must read this one.
 */
export async function readOwnRecords(
  model: Model,
  page: PageArguments,
  { store, call, readPage }: PlainList,
): Promise<RangeResult | undefined> {
  const readable = await readableOf(store, call, model);
  const own = { query: allRecords, plan: plainPlanOf(model) };
  if (!readable || !planWithRules(model, own, readable, {})) return undefined;
  const convert = (field: 'after' | 'before'): string | undefined => {
    const token = page[field];
    if (token === undefined) return undefined;
    const cursors = new QueryCursors(store, call.caller, model.shape, new SortOrder([], false));
    return cursors.sign({ mark: [readable.keyAt(token, field)] });
  };
  const converted = { ...page, after: convert('after'), before: convert('before') };
  const found = await readPage(converted).catch(unlessRefused);
  // A short page continues from its last record. Only a range's cursor can continue without one.
  if (!found || isEmptyShortPage(found)) return undefined;
  const { startCursor: _start, endCursor: _end, edges, ...rest } = found;
  return { ...rest, edges: edges.map(({ entry }) => new LazyEdge(entry, readable, cursorOf)) };
}

export function isEmptyShortPage({ edges, startCursor, endCursor }: RangeResult): boolean {
  return edges.length === 0 && (startCursor ?? endCursor) !== undefined;
}

/** A range has no scan limit, and words its own denials. */
function unlessRefused(error: unknown): undefined {
  const code = error instanceof StoreError && error.code;
  if (code !== 'LIMIT_EXCEEDED' && code !== 'FORBIDDEN') throw error;
}

const cursorOf = (readable: ReadableRecords, { key }: Entry): string => readable.cursorAt(key);
