import type { PlacedRange } from '../../../replication/coordinator/range/placed-range.ts';
import type { RangePage } from '../../../replication/coordinator/range/range.ts';
import { combineReceipts } from '../../../replication/coordinator/receipt.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';

interface LeadingRead {
  readonly limit: number;
  readonly reverse: boolean;
  readonly place: (bounds: KeyBounds) => PlacedRange;
  readonly read: (placed: PlacedRange) => Promise<RangePage>;
}

/** The second read covers this many pages, if the ranges are as full as the first. */
const pagesCovered = 1.25;

/**
 * Reads a page of `placed` from its first ranges alone, if they fill it. It tries one range, then as many as that one
 * suggests, and then all. Each read starts again, so the last one alone decides the page.
 */
export function readLeadingRanges(placed: PlacedRange, args: LeadingRead): Promise<RangePage> {
  return placed.splitKeys && placed.groups.length > 1 ? widen(placed, args) : args.read(placed);
}

async function widen(placed: PlacedRange, args: LeadingRead): Promise<RangePage> {
  const { from, to, splitKeys = [] } = placed;
  const { limit, reverse, place, read } = args;
  const inside = splitKeys.filter(
    (key) => compareKeys(key, from ?? '') > 0 && (to === undefined || compareKeys(key, to) < 0),
  );
  const readFirst = async (count: number): Promise<RangePage | undefined> => {
    const end = inside.at(reverse ? -count : count - 1);
    const part = end && place(reverse ? { from: end, to } : { from, to: end });
    return part && part.targets.length < placed.targets.length ? read(part) : undefined;
  };
  const first = await readFirst(1);
  if (first?.more) return first;
  const found = first?.rows.length ?? 0;
  const wider =
    found > 0 ? await readFirst(1 + Math.ceil((pagesCovered * limit) / found)) : undefined;
  if (wider?.more) return withEarlierReads(wider, [first]);
  return withEarlierReads(await read(placed), [first, wider]);
}

/** Adds to the receipt what the earlier reads asked and repaired. A cached page would repeat their repair counts. */
function withEarlierReads(page: RangePage, earlier: readonly (RangePage | undefined)[]): RangePage {
  const receipts = earlier.flatMap((one) => one?.receipt ?? []);
  const { replicas, stale, repaired } = combineReceipts([page.receipt, ...receipts]);
  const receipt = { ...page.receipt, replicas, stale, repaired };
  return { ...page, receipt, basis: stale + repaired > 0 ? undefined : page.basis };
}
