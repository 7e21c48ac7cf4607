import type { Sibling } from '../../../replication/causality/cell.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import {
  keyAfter,
  prefixBounds,
  type KeyBounds,
} from '../../../replication/placement/key-bounds.ts';
import { readMany } from '../../../replication/coordinator/read/read-many.ts';
import { isLive, rowsThatFit } from '../../../replication/coordinator/range/page-fill.ts';
import { range, type RangePage } from '../../../replication/coordinator/range/range.ts';
import type { ResolveIntent } from '../../../replication/coordinator/range/resolve-intents.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { badInput } from '../../../base/errors.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { checkPage } from '../request/validation.ts';
import { checkBound } from '../../metadata/keyspaces/key-checks.ts';
import { readCachedPage, withBoundForSession } from '../cache/cached-pages.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { toEntry, withoutValues } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { verifyCursor, signCursor } from '../signing/signed-values.ts';
import { LazyEdge } from './lazy-edge.ts';
import { readLeadingRanges } from './leading-ranges.ts';
import { type Reader, type ReadOptions, mayTrim } from './reader.ts';
import { withPageErrors } from './session-errors.ts';
import type { Signer } from '../signing/signer.ts';
import { inheritDependencies, markPartial, type Floor, type Session } from '../sessions/session.ts';
import type { Entry, RangeResult, RangeArguments } from '../store.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

interface RangeDeps {
  readonly deps: Deps;
  readonly cluster: Cluster;
  readonly signer: Signer;
  readonly reader: Reader;
  readonly cache: ReadCache;
}

const cursorOf = (signer: Signer, { keyspace, key }: Entry): string =>
  signCursor(signer, keyspace, key);

type Page = Omit<RangeResult, 'receipt' | 'session'> & { receipt: Receipt; session: Session };

interface RangeRequest {
  readonly args: RangeArguments;
  readonly readOptions: ReadOptions;
  readonly omitValues?: boolean | undefined;
}

/** A page whose values are not returned may be this many times larger, because they are discarded after the read. */
const omittedValuesPageFactor = 5;

function withLargerPages(rangeDeps: RangeDeps): RangeDeps {
  const { deps } = rangeDeps;
  // On a small heap, the pages of several replicas must still fit in the memory of one request.
  const larger = Math.min(
    omittedValuesPageFactor * deps.pageBytes,
    Math.floor(heapShareBytes() / 4),
  );
  return { ...rangeDeps, deps: { ...deps, pageBytes: Math.max(deps.pageBytes, larger) } };
}

/** Reads one page of a range. No entry is older than what the session has seen. */
export async function readRange(
  baseDeps: RangeDeps,
  keyspace: Keyspace,
  { args, readOptions, omitValues = false }: RangeRequest,
): Promise<Page> {
  const rangeDeps = omitValues ? withLargerPages(baseDeps) : baseDeps;
  const { deps, cluster, signer, reader, cache } = rangeDeps;
  const { limit, reverse } = checkPage(args.first, args.last);
  const bounds = applyCursors(rangeBounds(args), signer, keyspace, args);
  const size = { limit, reverse };
  const reading = readCachedPage<RangePage>(
    { coordinator: deps, cluster, cache },
    {
      ...size,
      keyspace,
      readOptions,
      bounds,
      variant: omitValues ? 'keys' : 'values',
      keepsPlace: (_row, cell) => isLive(cell, deps.clock.nowMs()),
      read: (options) => {
        const resolve: ResolveIntent = (key, cell) => reader.resolved(keyspace, key, cell, options);
        return readLeadingRanges(cluster.placeRange(keyspace, bounds), {
          ...size,
          place: (part) => cluster.placeScan(keyspace, part),
          read: (placed) =>
            range(deps, placed, {
              ...size,
              plan: options.plan,
              resolve,
              trims: mayTrim(readOptions),
            }),
        });
      },
    },
  );
  const page = await withPageErrors(readOptions, reading);
  const covered = await coverRows(rangeDeps, keyspace, {
    ...size,
    page,
    bounds,
    readOptions: withBoundForSession(readOptions),
  });
  const rows = reverse ? covered.rows.toReversed() : covered.rows;
  // Keys added for the session may have filled the page before it reached `upTo`.
  const upTo = covered.isFull ? undefined : scannedUpTo(keyspace, page, covered.rows);
  return {
    ...(upTo === undefined
      ? {}
      : { [reverse ? 'startCursor' : 'endCursor']: signCursor(signer, keyspace, upTo) }),
    edges: rows.map(
      (entry) => new LazyEdge(omitValues ? withoutValues(entry) : entry, signer, cursorOf),
    ),
    // A cursor implies that a key existed on its other side. Whether it still exists is not checked.
    hasNextPage: reverse ? args.before !== undefined : covered.more,
    hasPreviousPage: reverse ? covered.more : args.after !== undefined,
    receipt: page.receipt,
    session: covered.session,
  };
}

/** The scan counts a deleted record that a concurrent edit outlived, so a page may have no edge to continue from. */
function scannedUpTo(
  { model }: Keyspace,
  page: RangePage,
  rows: readonly Entry[],
): string | undefined {
  const last = page.rows.at(-1)?.key;
  const hasLostLast = model !== undefined && page.more && rows.at(-1)?.key !== last;
  return page.upTo ?? (hasLostLast ? last : undefined);
}

interface PageToCover {
  readonly page: RangePage;
  readonly bounds: KeyBounds;
  readonly limit: number;
  readonly reverse: boolean;
  readonly readOptions: ReadOptions;
}

/**
 * Returns the page's live entries in order, replacing or adding those that are behind the session, and trims the result
 * to the page limits.
 */
async function coverRows(
  rangeDeps: RangeDeps,
  keyspace: Keyspace,
  args: PageToCover,
): Promise<{ rows: readonly Entry[]; more: boolean; isFull?: boolean; session: Session }> {
  const { page, bounds, limit, reverse, readOptions } = args;
  const { deps } = rangeDeps;
  const ignoresSession = readOptions.level.floor === 'none';
  const merging = ignoresSession
    ? entriesOf(rangeDeps, keyspace, page)
    : coveredEntries(rangeDeps, keyspace, args);
  const entries = merging instanceof Promise ? await merging : merging;
  const live = entries.filter((entry) => entry.live.length > 0);
  const scanned = { keyspace, bounds };
  if (ignoresSession)
    return {
      rows: live,
      more: page.more,
      session: sessionAfterPage(readOptions, { ...scanned, rows: live }),
    };
  const ordered = live.toSorted((a, b) =>
    reverse ? compareKeys(b.key, a.key) : compareKeys(a.key, b.key),
  );
  const rows = rowsThatFit(ordered, { limit, bytes: deps.pageBytes });
  const session = sessionAfterPage(readOptions, { ...scanned, rows });
  const isFull = rows.length < ordered.length;
  return { rows, more: page.more || isFull, isFull, session };
}

function entriesOf({ deps: { clock } }: RangeDeps, keyspace: Keyspace, { rows }: RangePage) {
  const nowMs = clock.nowMs();
  return mapWithPauses(clock, rows, ({ key, cell }) => toEntry(keyspace, key, { cell, nowMs }));
}

/** Returns an entry for every key on the page, and for every key in the page's range that the session lists. */
async function coveredEntries(
  rangeDeps: RangeDeps,
  keyspace: Keyspace,
  { page, bounds, reverse, readOptions }: PageToCover,
): Promise<readonly Entry[]> {
  const cells = new Map(page.rows.map(({ key, cell }) => [key, cell]));
  const { deps, cluster, reader } = rangeDeps;
  const merging = entriesOf(rangeDeps, keyspace, page);
  const onPage = merging instanceof Promise ? await merging : merging;
  const entries = new Map(onPage.map((entry) => [entry.key, entry]));
  const last = page.more ? (page.upTo ?? page.rows.at(-1)?.key) : undefined;
  const isOnPage = ({ key }: Floor): boolean =>
    last === undefined || (reverse ? compareKeys(key, last) >= 0 : compareKeys(key, last) <= 0);
  const listed = floorsWithin(readOptions.session, { keyspace, bounds }).filter(isOnPage);
  // Most listed keys that are not on the page were deleted, so one batched read of them is cheap.
  const missing = listed.map(({ key }) => key).filter((key) => !cells.has(key));
  const placedKeys = missing.map((key) => cluster.placeKey(keyspace, key));
  const read = await readMany(deps, placedKeys, {
    plan: readOptions.plan,
    trims: mayTrim(readOptions),
  });
  const receipts = new Map<string, Receipt>();
  const resolving = missing.map(async (key, index) => {
    const found = read[index];
    if (!found) return;
    const cell = await reader.resolved(keyspace, key, found.cell, readOptions);
    cells.set(key, cell);
    receipts.set(key, found.receipt);
    const entry = reader.entry({ keyspace, key }, cell);
    entries.set(key, entry instanceof Promise ? await entry : entry);
  });
  await Promise.all(resolving);
  await Promise.all(
    [...new Set([...cells.keys(), ...missing])].map(async (key) => {
      const found = { cell: cells.get(key), receipt: receipts.get(key) ?? page.receipt };
      const reread = await reader.cover({ keyspace, key }, readOptions, found);
      if (reread) entries.set(key, reread);
    }),
  );
  return [...entries.values()];
}

/** Validates `from`, `to` and `prefix`, and returns the bounds that they select. */
export function rangeBounds({
  from,
  to,
  prefix,
}: Pick<RangeArguments, 'from' | 'to' | 'prefix'>): KeyBounds {
  if (prefix !== undefined) {
    if (from !== undefined || to !== undefined)
      throw badInput('Pass either "prefix" or "from"/"to", not both.', 'prefix');
    return prefixBounds(checkBound(prefix, 'prefix'));
  }
  if (from !== undefined) checkBound(from, 'from');
  if (to !== undefined) checkBound(to, 'to');
  if (from !== undefined && to !== undefined && compareKeys(from, to) > 0) {
    throw badInput(
      'Argument "from" sorts after "to" in byte order. Swap them; to read backward, use "last".',
      'from',
    );
  }
  return { from, to };
}

/** Narrows the bounds to the keys between the `after` and `before` cursors. */
export function applyCursors(
  bounds: KeyBounds,
  signer: Signer,
  keyspace: Keyspace,
  { after, before }: RangeArguments,
): KeyBounds {
  let { from, to } = bounds;
  if (after !== undefined) {
    const next = keyAfter(verifyCursor(signer, keyspace, { token: after, field: 'after' }));
    if (from === undefined || compareKeys(next, from) > 0) from = next;
  }
  if (before !== undefined) {
    const key = verifyCursor(signer, keyspace, { token: before, field: 'before' });
    if (to === undefined || compareKeys(key, to) < 0) to = key;
  }
  return { from, to };
}

export function floorsWithin(
  { floors }: Session,
  { keyspace, bounds: { from, to } }: KeyspaceRange,
): readonly Floor[] {
  return [...floors.values()].filter(
    (floor) =>
      floor.storageName === keyspace.storageName &&
      (from === undefined || compareKeys(floor.key, from) >= 0) &&
      (to === undefined || compareKeys(floor.key, to) < 0),
  );
}

interface KeyspaceRange {
  readonly keyspace: Keyspace;
  readonly bounds: KeyBounds;
}

/**
 * Marks the session as partial, because a page has too many keys to list. Listed keys in the range that are not on the
 * page become partial too, because the session has seen that they are absent.
 */
export function sessionAfterPage(
  { session, plan, unlistedQuorum }: ReadOptions,
  scanned: KeyspaceRange & { readonly rows: readonly Entry[] },
): Session {
  // A page read at ONE makes no promise to later reads.
  if (!plan.writeBack) return session;
  // `flatMap` would cost several times as much per row.
  const versions: Sibling[] = [];
  for (const { cell } of scanned.rows) versions.push(...cell.siblings);
  return inheritDependencies(
    markPartial(session, floorsWithin(session, scanned), unlistedQuorum),
    versions,
  );
}
