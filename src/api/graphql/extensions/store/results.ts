import type { StoreError } from '../../../../base/errors.ts';
import { formatDot } from '../../../../replication/causality/dot.ts';
import { charsOf } from '../../../../replication/replica/guard/traffic.ts';
import { withPauses } from '../../../../base/runtime/pauses.ts';
import type { SliceClock } from '../../../../base/runtime/time-slices.ts';
import { currentVersion, isInConflict, revisionOf } from '../../../../data/service/entry.ts';
import type * as service from '../../../../data/service/store.ts';
import { formatOptionalTime, formatTime, updatedAtOf } from '../../resolvers/timestamps.ts';
import { parseExact } from '../../../../base/json/exact-values.ts';
import type { Entry, FailedItem, Page, Receipt, Sibling, WrittenItem } from './store-api.ts';

/** The parts of a result that depend on who receives it. */
export interface View {
  readonly clock: SliceClock;
  /** The principal whose permissions applied. */
  readonly caller: service.Caller;
  /** Called with each entry of a response. */
  readonly onEntry?: (entry: service.Entry) => void;
  readonly contextOf: (entry: service.Entry) => string;
  readonly receiptOf: (receipt: service.ClientReceipt) => Receipt;
  readonly errorOf: (error: StoreError) => StoreError;
}

export interface Completed<Result> {
  readonly result: Result;
  /** Use this instead of the result's own token. Empty for a method that returns none. */
  readonly session: string;
  readonly view: View;
}

/** Converts each kind of result. A value has the type `never`, which fits the type that the caller names. */
export const toResponse = {
  entry: ({ result, session, view }: Completed<service.EntryResult>) => ({
    entry: toEntry<never>(result.entry, view),
    receipt: view.receiptOf(result.receipt),
    session,
  }),
  entries: ({ result, session, view }: Completed<service.GetManyResult>) => ({
    entries: result.entries.map((entry) => toEntry<never>(entry, view)),
    receipt: view.receiptOf(result.receipt),
    session,
  }),
  snapshot: (completed: Completed<service.SnapshotResult>) => ({
    ...toResponse.entries(completed),
    ticket: completed.result.ticket ?? null,
  }),
  page: ({ result, session, view }: Completed<service.RangeResult>) => ({
    ...toPage<never>(result, view),
    session,
  }),
  write: ({ result, session, view }: Completed<service.StoreWriteResult>) => ({
    ...toWrite<never>(result, view),
    session,
  }),
  comparison: (completed: Completed<service.CompareAndSetResult>) => {
    const { applied, writeId = null } = completed.result;
    return { applied, writeId, ...toResponse.entry(completed) };
  },
  batch: ({ result, session, view }: Completed<service.PutManyResult>) => ({
    results: result.results.map((item) => toItem<never>(item, view)),
    session,
  }),
  deletion: ({ result, session, view }: Completed<service.DeleteManyResult>) => ({
    deleted: result.deleted,
    failed: result.failed.map((item) => toItem(item, view)).filter((item) => item.error !== null),
    session,
  }),
  rangeDeletion: (completed: Completed<service.DeleteRangeResult>) => {
    const { hasNextPage, endCursor = null } = completed.result;
    return { ...toResponse.deletion(completed), hasNextPage, endCursor };
  },
  transaction: (completed: Completed<service.TransactResult>) => {
    const { applied, transactionId = null, writeId = null } = completed.result;
    const failed = completed.result.failed.map(({ keyspace, key }) => ({ keyspace, key }));
    return { applied, failed, transactionId, writeId, ...toResponse.entries(completed) };
  },
};

/** The context of a MERGE document of this size can take 100 ms. */
const maxLazyChars = 100_000;

/** Builds a response, and computes the contexts of its large entries in slices, because a getter cannot pause. */
export async function withLongContexts<Response>(
  view: View,
  build: (view: View) => Response,
): Promise<Response> {
  const contexts = new Map<service.Entry, string | undefined>();
  const response = build({
    ...view,
    onEntry: (entry) => charsOf(entry.cell) > maxLazyChars && contexts.set(entry, undefined),
    contextOf: (entry) => contexts.get(entry) ?? view.contextOf(entry),
  });
  for (const entry of contexts.keys())
    contexts.set(entry, await withPauses(view.clock, () => view.contextOf(entry)));
  return response;
}

/** Computes `context` and `siblings` on first use, because signing and parsing are expensive and often not needed. */
export function toEntry<T>(entry: service.Entry, view: View): Entry<T> {
  view.onEntry?.(entry);
  const current = currentVersion(entry);
  let siblings: readonly Sibling<T>[] | undefined;
  let context: string | undefined;
  return {
    keyspace: entry.keyspace.name,
    key: entry.key,
    exists: entry.live.length > 0,
    value: parseExact(current?.value ?? 'null') as T | null,
    inConflict: isInConflict(entry),
    get siblings() {
      return (siblings ??= entry.live.map(({ value, dot, writtenAtUs, expiresAtMs }) => ({
        value: parseExact(value ?? 'null') as T,
        dot: formatDot(dot),
        writtenAt: formatTime(writtenAtUs / 1000),
        expiresAt: formatOptionalTime(expiresAtMs),
      })));
    },
    get context() {
      return (context ??= view.contextOf(entry));
    },
    revision: revisionOf(entry.cell),
    updatedAt: updatedAtOf(entry.cell),
    expiresAt: formatOptionalTime(current?.expiresAtMs),
  };
}

function toPage<T>(page: service.RangeResult, view: View): Omit<Page<T>, 'session'> {
  const edges = page.edges.map((edge) => ({
    node: toEntry<T>(edge.entry, view),
    get cursor() {
      return edge.cursor;
    },
  }));
  return {
    nodes: edges.map(({ node }) => node),
    edges,
    pageInfo: {
      hasNextPage: page.hasNextPage,
      hasPreviousPage: page.hasPreviousPage,
      startCursor: page.startCursor ?? edges[0]?.cursor ?? null,
      endCursor: page.endCursor ?? edges.at(-1)?.cursor ?? null,
    },
    receipt: view.receiptOf(page.receipt),
  };
}

function toWrite<T>(
  { entry, writeId, overwritten, receipt }: service.StoreWriteResult,
  view: View,
): Omit<WrittenItem<T>, 'key' | 'error'> {
  return { entry: toEntry(entry, view), writeId, overwritten, receipt: view.receiptOf(receipt) };
}

function toItem<T>(item: service.BatchItemResult, view: View): WrittenItem<T> | FailedItem {
  const { key } = item;
  if ('result' in item) return { key, error: null, ...toWrite<T>(item.result, view) };
  const { error, writeId = null } = item;
  return { key, error, writeId, entry: null, overwritten: null, receipt: null };
}
