import { storedBytes } from '../../causality/cell-codec.ts';
import { badInput, type StoreError } from '../../../base/errors.ts';
import { listedVersions } from '../../indexing/cell-terms.ts';
import { indexLimits } from '../../indexing/definition.ts';
import { contains, positionIn, type Selection } from '../../indexing/selection.ts';
import { keyAt, overflowPrefixes, skippedTerm } from '../../indexing/terms.ts';
import { keyAfter } from '../../placement/key-bounds.ts';
import {
  ReplicaError,
  type CallOptions,
  type ScanPage,
  type ScanRequest,
} from '../../replica/replica.ts';
import type { Scanner } from '../range/placed-range.ts';
import { PageOrder } from '../range/range-order.ts';
import type { RangeSource } from '../range/range-source.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

export interface OverflowQuery {
  readonly selection: Selection;
  /** True in a MERGE keyspace. */
  readonly merges: boolean;
}

type Entries = ScanPage['cells'];

const overflowPage = { limit: 500, bytes: 1_048_576 } as const;

/**
 * Makes a replica list the keys that have an overflow entry at the positions of their values. Each replica is completed
 * on its own, because two can list the same cell in different ways, if different releases wrote it. An index without
 * such entries takes no further calls.
 */
export function withOverflow(
  replica: Scanner,
  query: OverflowQuery & { readonly clock: Clock },
): Scanner {
  return {
    // Digests do not cover the added entries, so a digest must never equal that of a completed page.
    async pageDigest(request, options) {
      const digest = await replica.pageDigest(request, options);
      return digest.hasOverflow ? { ...digest, sum: 'incomplete' } : digest;
    },
    async scan(request, options) {
      const first = await replica.scan(request, options);
      if (!first.hasOverflow) return first;
      const added = await readOverflow(replica, { ...query, request }, options);
      // A write may have replaced an overflow entry by ordinary ones before it was read.
      const second = await replica.scan(request, options);
      const page = mergePages([first, { cells: added, exhausted: true }, second], request);
      return first.sum ? { ...page, sum: { sum: 'completed', exhausted: page.exhausted } } : page;
    },
  };
}

/** Returns the entries within the request's bounds. A version needs only its lowest one, where `find` places it. */
async function readOverflow(
  replica: Scanner,
  { selection, merges, request, clock }: OverflowQuery & { request: ScanRequest; clock: Clock },
  options: CallOptions,
): Promise<Entries> {
  const { from = selection.from, to = selection.to } = request;
  const entries: Entries[number][] = [];
  let [keys, bytes] = [0, 0];
  for await (const { key: at, stored } of overflowEntries(
    replica,
    { selection, request },
    options,
  )) {
    keys += 1;
    bytes += storedBytes(stored.cell);
    if (keys > indexLimits.overflowKeys || bytes > indexLimits.overflowBytes)
      throw new OverflowLimitError();
    const listed = withPauses(clock, () => listedVersions({ merges }, stored.cell));
    for (const { value } of listed instanceof Promise ? await listed : listed) {
      const position = value === null ? undefined : positionIn(selection, keyAt(at), [value]);
      if (position && contains({ from, to }, position)) entries.push({ key: position, stored });
    }
  }
  return entries;
}

async function* overflowEntries(
  replica: Scanner,
  { selection: { index }, request }: { selection: Selection; request: ScanRequest },
  options: CallOptions,
): AsyncGenerator<Entries[number]> {
  // Pages that share a cache are charged as one, and the caller may keep all of these.
  const { shared: _shared, ...unshared } = request;
  const scan = { ...unshared, ...overflowPage, reverse: false, summed: false };
  for (const prefix of overflowPrefixes) {
    const start = skippedTerm(index) + prefix;
    for (let from: string | undefined = start; from !== undefined;) {
      const page: ScanPage = await replica.scan({ ...scan, from, to: `${start}~` }, options);
      yield* page.cells;
      const last = page.exhausted ? undefined : page.cells.at(-1);
      from = last && keyAfter(last.key);
    }
  }
}

/** Returns the entries up to the position that all pages have reached. */
function mergePages(pages: readonly ScanPage[], { reverse }: ScanRequest): ScanPage {
  const order = new PageOrder(reverse);
  const [end] = pages
    .flatMap(({ cells, exhausted }) => (exhausted ? [] : (cells.at(-1)?.key ?? [])))
    .sort((a, b) => order.compare(a, b));
  const byPosition = new Map(
    pages.flatMap(({ cells }) => cells.map((one) => [one.key, one] as const)),
  );
  const cells = [...byPosition.values()]
    .filter(({ key }) => end === undefined || order.compare(key, end) <= 0)
    .sort((a, b) => order.compare(a.key, b.key));
  return { cells, exhausted: end === undefined };
}

class OverflowLimitError extends ReplicaError {
  constructor() {
    super('REFUSED', 'the index has too many overflow entries', false);
  }
}

/** Returns the error of a query that failed because a replica has more overflow entries than it may read. */
export function overflowError(
  sources: readonly RangeSource[],
  { keyspace, index }: { readonly keyspace: string; readonly index: string },
): StoreError | undefined {
  if (!sources.some(({ error }) => error instanceof OverflowLimitError)) return undefined;
  const { overflowKeys, overflowBytes, listEntries, listElements } = indexLimits;
  const message = `Index "${index}" of keyspace "${keyspace}" cannot be queried, because too many of its keys have oversized data (limit ${overflowKeys} keys or ${overflowBytes} bytes per replica). "quorate index skipped" lists them. Shorten their lists to at most ${listEntries} elements, or ${listElements} if the index's other values are long. If an earlier release wrote the keys, create or drop any index of the keyspace, which indexes them again.`;
  return badInput(message, 'index', { value: index, limit: overflowKeys });
}
