import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Index } from '../../checkers/indexes/filter.ts';
import { fullPageSize } from '../../checkers/indexes/indexes.ts';
import type { Space, View } from './client.ts';
import { byKeys, byRange, byTag, byTeam, pick } from './data.ts';

/** The checker expects a majority above ONE, and a `getMany` at a weaker session level reads one replica. */
const keyLevels = ['ONE', 'CAUSAL', 'QUORUM', 'QUORUM', 'QUORUM', 'ALL'] as const;
const pageLevels = [...keyLevels, 'READ_YOUR_WRITES', 'SESSION', 'QUORUM'] as const;

/** Returns a `getMany`, a `range` and two `find`s, for clients to repeat so that gateways cache them. */
export function randomViews(random: Random): View[] {
  return [
    { ...pagesOf(random, byKeys, keyLevels), pageSize: fullPageSize, reverse: false },
    pagesOf(random, byRange),
    { ...pagesOf(random, byTeam), query: { index: byTeam, equal: ['a'] } },
    { ...pagesOf(random, byTag), query: { index: byTag, equal: [], prefix: 'x' } },
  ];
}

/** Returns a view of all keys in the order of an index. */
export function pagesOf(
  random: Random,
  index: Index,
  levels: readonly LevelName[] = pageLevels,
): View {
  return {
    query: { index, equal: [] },
    level: pick(random, levels),
    pageSize: pick(random, [2, 4, fullPageSize]),
    reverse: random.next() < 0.3,
  };
}

/** Counts the recorded pages that came from a cache. */
export function countHits(spaces: readonly Space[]): number {
  const pages = spaces.flatMap(({ scans }) => scans.flatMap((scan) => scan.pages));
  return pages.filter(({ isValidated }) => isValidated).length;
}
