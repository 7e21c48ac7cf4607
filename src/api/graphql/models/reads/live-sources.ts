import type { Conditions } from '../../../../replication/indexing/selection.ts';
import type {
  FeedPart,
  FilterSource,
  FilterWindow,
} from '../../../../data/feed/filter-contract.ts';
import { maxListedKeys } from '../../../../data/feed/selector.ts';
import type { Model } from '../../../../data/models/model.ts';
import { conjunctsOf } from '../../../../data/queries/conditions.ts';
import {
  derivedIdsOf,
  indexConditionsOf,
  orderings,
  partitionsOf,
  planQuery,
} from '../../../../data/queries/plan.ts';
import type { Filter, Query } from '../../../../data/queries/query.ts';

/** The rules may need a lookup for each range of a source. */
const maxRanges = 100;

/** Returns the parts of the feed that cover every match, narrowest first. The last one is the whole model. */
export function sourcesOf(model: Model, filter: Filter): readonly FilterSource[] {
  const conjuncts = conjunctsOf(filter);
  const partitions = partitionsOf(model, conjuncts);
  const keyPrefix = partitions?.length === 1 ? partitions[0] : undefined;
  const sources = indexSources(model, filter, keyPrefix);
  const isExact = conjuncts.length === 1;
  let prefix = keyPrefix ?? '';
  for (const one of conjuncts) {
    if (one.kind !== 'in' && one.kind !== 'startsWith') continue;
    if (one.ignoreCase || one.path.join('.') !== 'id') continue;
    if (one.kind === 'in') {
      if (one.values.length <= maxListedKeys)
        sources.unshift({ part: { keys: one.values.map(String) }, isExact });
    } else if (one.value.length > prefix.length) prefix = one.value;
  }
  if (prefix !== '') sources.push({ part: { prefix }, isExact: isExact && !partitions });
  return [...sources, { part: {}, isExact: conjuncts.length === 0 }];
}

/** Prefers the ranges that a count would read, if they are in one index, or its derived IDs. */
function indexSources(model: Model, filter: Filter, keyPrefix: string | undefined): FilterSource[] {
  const { scans } = planQuery(model, { filter, order: [] }, { order: 'ignored', maxRanges });
  const first = scans[0]?.source;
  const keys = first?.kind === 'keys' ? derivedIdsOf(model, conjunctsOf(filter)) : undefined;
  if (keys && keys.length <= maxListedKeys) return [{ part: { keys } }];
  const index = first?.kind === 'index' ? first.index : '';
  const ranges = scans.flatMap(({ source }) =>
    source.kind === 'index' && source.index === index ? source.conditions : [],
  );
  if (ranges[0] && ranges.length === scans.length) {
    const part =
      ranges.length > 1 ? { index, ranges, keyPrefix } : indexPart(index, ranges[0], keyPrefix);
    return [{ part, isExact: scans.every(({ isExact }) => isExact) }];
  }
  const single = indexConditionsOf(model, filter);
  return single ? [{ part: indexPart(single.index, single.conditions, keyPrefix) }] : [];
}

/** Returns the query's scan, if it has only one and needs no sort. */
export function orderedScanOf(
  model: Model,
  query: Pick<Query, 'filter' | 'order'>,
  isBackward: boolean,
): FilterWindow['scan'] {
  const { scans, ordering } = planQuery(model, query);
  if (!scans[0] || scans.length > 1 || ordering !== orderings.complete) return undefined;
  const { source, isDescending } = scans[0];
  if (source.kind === 'keys') return undefined;
  const part =
    source.kind === 'range'
      ? source.bounds
      : indexPart(source.index, source.conditions, source.conditions.keyPrefix);
  return { part, reverse: isDescending !== isBackward };
}

export function indexPart(
  index: string,
  { equal, prefix, from, to }: Conditions,
  keyPrefix: string | undefined,
): FeedPart {
  return { index, equal, prefix, fromValue: from, toValue: to, keyPrefix };
}
