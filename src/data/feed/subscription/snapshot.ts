import type { Caller, Store, RangeResult } from '../../service/store.ts';
import type { ChangesArguments } from '../change-event.ts';
import { cellOfGeneration } from '../keyspaces/generations.ts';
import { type Selector, parseRanges } from '../selector.ts';
import type { SnapshotEntry } from './contract.ts';
import type { FeedReadLevel } from './feed-level.ts';

interface SnapshotOptions {
  readonly store: Pick<Store, 'get' | 'getMany' | 'range' | 'find'>;
  readonly caller: Caller;
  readonly args: ChangesArguments;
  readonly level: FeedReadLevel;
  readonly selector: Selector;
}

const pageSize = 100;
/** Unlike a page of a range, `getMany` cannot end early if the values are large. */
const keysPerRead = 16;

/**
 * Yields the current entries for `snapshot: true`, reading pages on demand.
 *
 * Reads from a quorum; otherwise an acknowledged write could be missing from both the snapshot and the feed. A
 * listed key is yielded even if it is absent, so that the subscriber always gets an initial state.
 */
export async function* readSnapshot(
  options: SnapshotOptions,
): AsyncGenerator<readonly SnapshotEntry[]> {
  const { store, caller, args, level, selector } = options;
  const { storageName, keys } = selector;
  const { keyspace, key, prefix, from, to } = args;
  if (typeof key === 'string') {
    const read = { keyspace, key, finishesIntents: true };
    const { entry, receipt } = await store.get(caller, read, { level });
    yield [{ key, cell: cellOfGeneration(storageName, entry), confirmedBy: receipt.answered }];
    return;
  }
  if (selector.selections) {
    for await (const page of readMatches(options, pageSize)) yield entriesOf(page, storageName);
    return;
  }
  if (keys) {
    yield* readKeys(options, keys);
    return;
  }
  const bounds = {
    keyspace,
    prefix: prefix ?? undefined,
    from: from ?? undefined,
    to: to ?? undefined,
    first: pageSize,
  };
  const read = (after?: string) =>
    store.range(caller, { ...bounds, after, finishesIntents: true }, { level });
  for await (const page of pagesOf(read)) yield entriesOf(page, storageName);
}

/** Yields the matches of a live query, one range after the other. See `Conditions.isExpiring`. */
export async function* readMatches(
  { store, caller, args, level }: SnapshotOptions,
  first: number,
  isExpiring = false,
): AsyncGenerator<RangeResult> {
  const query = { keyspace: args.keyspace, index: args.index ?? '', first, finishesIntents: true };
  for (const range of parseRanges(args))
    yield* pagesOf((after) =>
      store.find(caller, { ...query, ...range, isExpiring, after }, { level }),
    );
}

async function* pagesOf(read: (after?: string) => Promise<RangeResult>) {
  for (let after: string | undefined, more = true; more;) {
    const page = await read(after);
    yield page;
    after = page.endCursor ?? page.edges.at(-1)?.cursor;
    more = page.hasNextPage && after !== undefined;
  }
}

function entriesOf({ edges, receipt }: RangeResult, storageName: string): SnapshotEntry[] {
  return edges.map(({ entry }) => ({
    key: entry.key,
    cell: cellOfGeneration(storageName, entry),
    confirmedBy: receipt.answered,
  }));
}

async function* readKeys(
  { store, caller, args: { keyspace }, level, selector }: SnapshotOptions,
  listed: readonly string[],
): AsyncGenerator<readonly SnapshotEntry[]> {
  for (let start = 0; start < listed.length; start += keysPerRead) {
    const keys = listed.slice(start, start + keysPerRead);
    const { entries, receipt } = await store.getMany(
      caller,
      { keyspace, keys, finishesIntents: true },
      { level },
    );
    yield entries.map((entry) => ({
      key: entry.key,
      cell: cellOfGeneration(selector.storageName, entry),
      confirmedBy: receipt.required,
    }));
  }
}
