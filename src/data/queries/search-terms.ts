import { memoize } from '../../base/runtime/memoize.ts';
import { wordIndexName } from '../../replication/indexing/definition.ts';
import { indexedPartOf, parseSearch } from '../../replication/indexing/words.ts';
import type { Model } from '../models/model.ts';
import type { FieldFilter, Filter } from './query.ts';

/** A word, or the start of one, under which a word index lists every match of a search. */
export interface SearchTerm {
  readonly index: string;
  readonly text: string;
  readonly isPrefix: boolean;
  /** True if it lists nothing else. */
  readonly isExact: boolean;
}

/** Returns the terms of the searches in `@searchable` fields. The longest is first, because it tends to be the rarest. */
export function searchTermsOf({ shape }: Model, filters: readonly Filter[]): readonly SearchTerm[] {
  const isIndexed = ({ path }: FieldFilter): boolean =>
    shape.fields.some(({ name, isSearchable }) => isSearchable && name === path[0]);
  return filters
    .flatMap((one) => (one.kind === 'matches' && isIndexed(one) ? termsOf(one) : []))
    .sort((a, b) => b.text.length - a.text.length);
}

/** Like `searchTermsOf`, for the searches at any depth that are neither negated nor in a relation. */
export function allSearchTermsOf(model: Model, filter: Filter): readonly SearchTerm[] {
  const partsOf = (one: Filter): readonly Filter[] =>
    one.kind === 'and' || one.kind === 'or' ? one.filters.flatMap(partsOf) : [one];
  return searchTermsOf(model, partsOf(filter));
}

const termsOf = memoize(({ path, value }: FieldFilter & { kind: 'matches' }): SearchTerm[] => {
  const { words, prefix } = parseSearch(value);
  const all = prefix === undefined ? words : [...words, prefix];
  return all.map((word, at) => ({
    index: wordIndexName(path.join()),
    text: indexedPartOf(word),
    isPrefix: at === words.length,
    // A whole word is alone only if it is a pair of characters, which no longer word is cut to.
    isExact: all.length === 1 && indexedPartOf(word) === word,
  }));
});
