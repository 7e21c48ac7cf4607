/** Divides a query into parts that share no key, and each part into segments. */
import type {
  Segment,
  SegmentQuery,
} from '../../../replication/coordinator/count/count-segment.ts';
import { indexLimits, type IndexDefinition } from '../../../replication/indexing/definition.ts';
import { select, type Selection } from '../../../replication/indexing/selection.ts';
import { overflowPrefixes, skippedTerm } from '../../../replication/indexing/terms.ts';
import {
  isWithin,
  keyAfter,
  prefixBounds,
  type KeyBounds,
} from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import {
  countLimits,
  type TermFilter,
  type TermRange,
} from '../../../replication/replica/row-counter.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { currentVersion } from '../entry.ts';
import { checkUsable, entryPosition, keyPrefixOf, requireIndex } from '../indexes/index-lookup.ts';
import { rangeBounds } from '../read/range-page.ts';
import type { Entry } from '../store.ts';
import type { CountQuery, IndexRange } from './count-api.ts';
import type { Dependencies } from '../cache/cache-entry.ts';

/** A segment takes a replica up to about 100 ms. Tests lower these. */
export const segmentLimits = {
  firstKeys: 1_000,
  keys: 5_000,
  /** Of all segments of a round together, because each key can add kilobytes of groups to a response. */
  groupedKeys: 2_000,
  bytes: 8_388_608,
  /** Each segment passes all entries of a range that is not in key order. Beyond this many, it tests the cells instead. */
  entries: 100_000,
};

export interface Part {
  readonly bounds: KeyBounds;
  readonly terms?: TermFilter;
  /** Undefined if every live key matches. */
  readonly selections?: readonly Selection[] | undefined;
}

/** Throws BAD_USER_INPUT for an index that the keyspace lacks. */
export function partsOf(keyspace: Keyspace, query: CountQuery): readonly Part[] {
  if ('keyRanges' in query)
    return unionOf(query.keyRanges.map(rangeBounds)).map((bounds) => ({ bounds }));
  const ranges = query.indexRanges.map((range) => ({
    ...range,
    definition: checkUsable(requireIndex(keyspace, range.index)),
  }));
  const byPrefix = Map.groupBy(ranges, (range) => keyPrefixOf(keyspace, range.definition, range));
  if (byPrefix.has('')) return [indexPart('', ranges, query.groupBy)];
  return Array.from(byPrefix, ([prefix, some]) => indexPart(prefix, some, query.groupBy));
}

function indexPart(
  keyPrefix: string,
  given: readonly (IndexRange & { definition: IndexDefinition })[],
  groupBy: number | undefined,
): Part {
  const indexes = [...new Set(given.map(({ definition }) => definition))];
  const ranges: TermRange[] = [];
  const doubtful = indexes.flatMap((index) => doubtfulIn(index, groupBy !== undefined));
  const selections = given.map(({ definition, equal = [], ...bounds }) => {
    const selection = select(definition, { ...bounds, equal });
    const { from, to, exact } = selection;
    const isOneTerm =
      equal.length === definition.fields.length && Buffer.byteLength(from) < indexLimits.termBytes;
    const groupAfter =
      groupBy === undefined
        ? undefined
        : select(definition, { equal: equal.slice(0, groupBy) }).from;
    (exact ? doubtful : ranges).push({ from, to, isOneTerm, groupAfter });
    return selection;
  });
  const isWhole = given.some(
    ({ equal = [], from, to, prefix }) => (equal[0] ?? from ?? to ?? prefix) === undefined,
  );
  return {
    bounds: prefixBounds(keyPrefix),
    terms: {
      indexes: indexes.map(({ id }) => id),
      hasWords: indexes.some(({ wordFields }) => wordFields),
      ranges: unionOf(ranges),
      doubtful: unionOf(doubtful),
    },
    selections: isWhole && groupBy !== undefined ? undefined : selections,
  };
}

/** A record is in some group even if the index leaves out its value. */
function doubtfulIn(index: IndexDefinition, isGrouped: boolean): TermRange[] {
  const starts = isGrouped ? [''] : overflowPrefixes;
  return starts
    .map((start) => skippedTerm(index) + start)
    .map((from) => ({ from, to: `${from}~` }));
}

/** Sorts ranges, and joins those that overlap. */
function unionOf<Range extends KeyBounds>(ranges: readonly Range[]): Range[] {
  const union: Range[] = [];
  for (const range of ranges.toSorted((a, b) => compareKeys(a.from ?? '', b.from ?? ''))) {
    const last = union.at(-1);
    if (!last || !isWithin(range.from ?? '', last)) union.push(range);
    else if (last.to !== undefined && isWithin(last.to, range))
      union[union.length - 1] = { ...last, to: range.to, isOneTerm: false };
  }
  return union;
}

export function isMatch({ selections }: Part, entry: Entry): boolean {
  const shown = currentVersion(entry) ?? entry.live[0];
  if (!shown) return false;
  return (
    selections?.some((one) => entryPosition(one, { ...entry, live: [shown] }) !== undefined) ?? true
  );
}

export function isGrouped({ terms }: Part): boolean {
  return terms?.ranges[0]?.groupAfter !== undefined;
}

/** A short count of one index range changes only with one of its keys, or with a key that enters the range. */
export function dependenciesOf(
  part: Part,
  { listedKeys, isPartial, stoppedAt }: Segment,
): Dependencies | undefined {
  const [only, second] = part.selections ?? [];
  if (!only || second || !listedKeys || isPartial || stoppedAt !== undefined) return undefined;
  return { keys: listedKeys, index: only.index, range: { from: only.from, to: only.to } };
}

/** The next segment of a part. */
export interface Step extends Pick<SegmentQuery, 'limit' | 'maxEntries'> {
  readonly from: string | undefined;
}

/** Starts small if the segment can then share its statement, or if few matches are `wanted`. */
export function firstStep({ bounds, terms }: Part, isAlone: boolean, wanted: number): Step {
  const usual = isAlone ? segmentLimits.firstKeys : countLimits.shared.limit;
  const limit = Math.min(usual, segmentLimits.firstKeys, withSlack(wanted));
  return { from: bounds.from, limit, maxEntries: terms && 4 * limit };
}

/** Returns undefined at the end of the part. */
export function stepAfter(step: Step, segment: Segment, wanted: number): Step | undefined {
  const { isPartial, stoppedAt, bytes } = segment;
  const fitting = Math.ceil((step.limit * segmentLimits.bytes) / Math.max(1, bytes));
  const useful = Math.max(withSlack(wanted), 2 * step.limit);
  const limit = Math.min(segmentLimits.keys, 8 * step.limit, fitting, useful);
  const { entries } = segmentLimits;
  if (isPartial)
    return { ...step, limit, maxEntries: step.maxEntries === entries ? undefined : entries };
  if (stoppedAt === undefined) return undefined;
  return { from: keyAfter(stoppedAt), limit, maxEntries: step.maxEntries && entries };
}

/** Allows for rows that are not plain. */
function withSlack(matches: number): number {
  return Math.ceil(1.1 * matches) + 10;
}
