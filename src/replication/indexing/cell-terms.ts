import { ordinaryPart, pastOf, registerOf, type Cell, type Sibling } from '../causality/cell.ts';
import { PI } from '../causality/dot.ts';
import { storedTypesIn, withCountersInRange } from '../merging/counter-limits.ts';
import { creationDot } from '../merging/document.ts';
import { mergedVersions } from '../merging/merged-cell.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { committedView } from '../transactions/committed-view.ts';
import type { IndexCatalog } from './definition.ts';
import { parseValue } from './encoding.ts';
import { expiringTerm, mergedTermsOf, termsOf, valuePrefix, type TermsOf } from './terms.ts';

/**
 * Returns the distinct terms under which a replica lists a cell, sorted. They depend only on the catalog and the cell,
 * not on the time, so an expired version stays listed until the cell is retired.
 *
 * Versions that this replica hides are listed too, because the join with another replica can reveal them: the proposal
 * that hides them may have lost, or the write may have been fenced. So is a transaction's prepared value, because
 * readers see it from the commit on, which does not change the cell.
 */
export function termsOfCell(
  catalog: IndexCatalog,
  cell: Cell,
  compute?: TermsOf,
): readonly string[] {
  if (catalog.indexes.length === 0) return [];
  const cached = cacheOf(cell);
  const fingerprint = fingerprintOf(catalog);
  if (cached.fingerprint === fingerprint && cached.compute === compute) return cached.terms;
  const terms = new Set<string>();
  const termsFor = compute ?? storedTermsOf(catalog, cell);
  for (const { value } of listedVersions(catalog, cell)) {
    if (value === null) continue;
    const parsed = parseValue(value);
    for (const index of catalog.indexes)
      for (const term of termsFor(index, parsed)) terms.add(term);
  }
  if (cell.siblings.length > 1) addExpiringTerms(terms, catalog, cell);
  return Object.assign(cached, { fingerprint, compute, terms: [...terms].sort() }).terms;
}

/** A replica logs only the last expiry of a cell, so a live query must be able to find the cells that have earlier ones. */
function addExpiringTerms(terms: Set<string>, { indexes }: IndexCatalog, { siblings }: Cell): void {
  const expiries = siblings.filter(({ value }) => value !== null).map((one) => one.expiresAtMs);
  if (expiries.every((atMs) => atMs === expiries[0])) return;
  for (const index of indexes.filter(({ listsExpiring }) => listsExpiring))
    for (const term of terms)
      if (term.startsWith(valuePrefix(index))) terms.add(expiringTerm(index, term));
}

/**
 * Concurrent additions can each keep a list within the limits, and pass them together. Every element that an actor has
 * added was in that actor's latest version, so one allowance per actor covers the merged list.
 */
function storedTermsOf({ merges }: IndexCatalog, cell: Cell): TermsOf {
  if (!merges) return termsOf;
  const actors = [...pastOf(cell).keys()].filter((one) => one !== PI && one !== creationDot.actor);
  return actors.length > 1 ? mergedTermsOf(actors.length) : termsOf;
}

/** The same cell is written to N replicas, and each has its own copy of the catalog. */
const cacheOf = memoize<
  Cell,
  { fingerprint: string; compute?: TermsOf | undefined; terms: readonly string[] }
>(() => ({ fingerprint: '', terms: [] }));

const fingerprintOf = memoize((catalog: IndexCatalog) => JSON.stringify(catalog));

export function listedVersions(
  { merges }: Pick<IndexCatalog, 'merges'>,
  cell: Cell,
): readonly Sibling[] {
  const committed = committedView(cell);
  if (committed === cell) return merges ? documentsOf(cell) : cell.siblings;
  return merges
    ? [...documentsOf(cell), ...documentsOf(committed)]
    : [...cell.siblings, ...committed.siblings];
}

function documentsOf(cell: Cell): readonly Sibling[] {
  const mayHideVersions = cell.siblings.length > 1 && registerOf(cell) !== undefined;
  const states = mayHideVersions ? [cell, ordinaryPart(cell)] : [cell];
  const exact = states.flatMap((state) => mergedVersions(state, 0, { maxLosers: 0 }));
  // An overflowed counter reads as its limit, unless a push has widened its type since.
  const inRange = withCountersInRange(exact, cell.siblings, storedTypesIn(cell.siblings));
  return [...new Set([...exact, ...inRange])];
}
