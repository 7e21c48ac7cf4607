import { indexLimits } from '../../replication/indexing/definition.ts';
import type { Conditions } from '../../replication/indexing/selection.ts';
import { namedTypeOf } from '../models/field-types.ts';
import type { Field, Model, ModelIndex } from '../models/model.ts';
import { partitionPrefix } from '../models/partition.ts';
import { prefixBounds, type KeyBounds } from '../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { comparable } from './collation.ts';
import {
  choiceOf,
  conjunctsOf,
  idColumn,
  intersect,
  isCut,
  isKey,
  isOn,
  keyRangeOf,
  rangeOf,
  type Column,
} from './conditions.ts';
import type { Filter, Order, Query, Scalar } from './query.ts';
import { searchTermsOf } from './search-terms.ts';
import { sortFieldsOf, type SortKey } from './sort-order.ts';
import { fixedFieldsOf } from '../models/protected-fields.ts';
import { derivedId } from '../models/derived-id.ts';

/** The store derives `keyPrefix` by itself if `equal` fixes the partition field. */
type IndexRange = Conditions & { readonly keyPrefix?: string };

export type Source =
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | { readonly kind: 'range'; readonly bounds: KeyBounds }
  | { readonly kind: 'index'; readonly index: string; readonly conditions: IndexRange };

/** One read of the store, in pages. */
export interface Scan {
  readonly source: Source;
  /** True if every record of the source matches the filter. */
  readonly isExact: boolean;
  /** True if no record can change its place in the source. */
  readonly isStable: boolean;
  /** One for each leading sort field that the source is sorted by: the value of all its records, or `varies`. */
  readonly sortedBy: readonly (Scalar | null | typeof varies)[];
  /** True if the source must be read backward to follow the query's order. */
  readonly isDescending: boolean;
}

export const varies = Symbol('varies');

/** The union of the scans includes every match. The filter is still applied to each record. */
export interface Plan {
  readonly scans: readonly Scan[];
  /** 0 for the whole model. Each fixed field adds 1, and a range 0.5. See `narrowings` for higher values. */
  readonly narrowing: number;
  /** Whether the scans are sorted by all sort fields, by the first ones, or not at all. */
  readonly ordering: (typeof orderings)[keyof typeof orderings];
  /** True if an edit can move a record from one scan to another. */
  readonly hasCrossings?: boolean;
}

export const orderings = { none: 0, partial: 1, complete: 2 } as const;
/** `foreign` ranks an index range that also lists other partitions below the one partition that the query needs. */
const narrowings = { foreign: 0.75, word: 50, unique: 100, keys: 200, nothing: 300 } as const;
/** The ranges that `in` and `or` can expand to. */
export const maxScans = 1_000;

export interface PlanOptions {
  /** Default: all of the model's indexes. */
  readonly indexes?: readonly ModelIndex[];
  /** `ignored` suits a count. With `required`, a plan that needs no sort wins over a narrower one. */
  readonly order?: 'ignored' | 'preferred' | 'required';
  /** Beyond this many ranges, the plan fixes fewer fields of an index. Default: `maxScans`. */
  readonly maxRanges?: number;
  /** Scans the word at this position of a search's `searchTermsOf`, or its last. Default: no word index is used. */
  readonly wordRank?: number | undefined;
}

interface Planning {
  readonly model: Model;
  readonly indexes: readonly ModelIndex[];
  readonly sortFields: readonly Order[];
  readonly isOrderRequired: boolean;
  readonly maxRanges: number;
  readonly wordRank?: number | undefined;
}

/** Chooses the narrowest plan. Among equals it prefers the better order, then fewer scans, then exact or stable ones. */
export function planQuery(
  model: Model,
  { filter, order }: Pick<Query, 'filter' | 'order'>,
  options: PlanOptions = {},
): Plan {
  const planning = {
    model,
    indexes: options.indexes ?? model.indexes,
    sortFields: options.order === 'ignored' ? [] : sortFieldsOf(order),
    isOrderRequired: options.order === 'required',
    maxRanges: options.maxRanges ?? maxScans,
    wordRank: options.wordRank,
  };
  return bestPlan(planning, conjunctsOf(filter));
}

function bestPlan(planning: Planning, conjuncts: readonly Filter[]): Plan {
  let best = keyPlan(planning, conjuncts);
  const consider = (plan: Plan | undefined): void => {
    if (plan && isBetter(plan, best, planning)) best = plan;
  };
  for (const index of planning.indexes)
    if (isRelevant(planning, index, conjuncts)) consider(indexPlan(planning, index, conjuncts));
  consider(wordPlan(planning, conjuncts));
  for (const filter of conjuncts)
    if (filter.kind === 'or') consider(unionPlan(planning, filter.filters, conjuncts));
  return best;
}

function isBetter(a: Plan, b: Plan, { isOrderRequired }: Planning): boolean {
  const isComplete = ({ ordering }: Plan): number => Number(ordering === orderings.complete);
  const isStable = ({ scans }: Plan): number => Number(scans.every((scan) => scan.isStable));
  const isExact = ({ scans }: Plan): number => Number(scans.every((scan) => scan.isExact));
  const lead =
    (isOrderRequired ? isComplete(a) - isComplete(b) : 0) ||
    a.narrowing - b.narrowing ||
    a.ordering - b.ordering ||
    b.scans.length - a.scans.length ||
    isExact(a) - isExact(b) ||
    isStable(a) - isStable(b);
  return lead > 0;
}

function toPlan({ sortFields }: Planning, scans: readonly Scan[], narrowing: number): Plan {
  if (scans.length === 0)
    return { scans, narrowing: narrowings.nothing, ordering: orderings.complete };
  if (scans.every(({ sortedBy }) => sortedBy.length === sortFields.length))
    return { scans, narrowing, ordering: orderings.complete };
  const isPartial = scans.every(({ sortedBy }) => sortedBy.includes(varies));
  return { scans, narrowing, ordering: isPartial ? orderings.partial : orderings.none };
}

function keyPlan(planning: Planning, conjuncts: readonly Filter[]): Plan {
  const shared = { isStable: true, ...sortingOf(planning, [idColumn], []) };
  const ids = choiceOf(idColumn, conjuncts)?.values ?? derivedIdsOf(planning.model, conjuncts);
  if (ids) {
    const keys = ids.filter(isKey).sort(compareKeys);
    const source = { kind: 'keys', keys } as const;
    const scans = keys.length > 0 ? [{ ...shared, source, isExact: conjuncts.length === 1 }] : [];
    return toPlan(planning, scans, narrowings.keys);
  }
  const { bounds, used } = keyRangeOf(conjuncts);
  const partitions = partitionsOf(planning.model, conjuncts);
  // Two values can have the same prefix, so the range of a partition is never exact.
  const isExact = used.length === conjuncts.length;
  const ranges = partitions?.map((prefix) => bounds && intersect(bounds, prefixBounds(prefix)));
  const scans = (ranges ?? [bounds]).flatMap((one): Scan[] =>
    one ? [{ ...shared, source: { kind: 'range', bounds: one }, isExact }] : [],
  );
  return toPlan(planning, scans, (partitions ? 1 : 0) + (used.length > 0 ? 0.5 : 0));
}

/** Returns the IDs of all matches, if the conditions fix every field that the model's IDs are derived from. */
export function derivedIdsOf(
  model: Model,
  conjuncts: readonly Filter[],
): readonly string[] | undefined {
  const { shape } = model;
  if (!shape.derivedFrom) return undefined;
  let records: readonly object[] = [{}];
  for (const name of shape.derivedFrom) {
    const field = fieldsByName(model).get(name);
    const filter = field && choiceOf(field, conjuncts)?.used;
    if (filter?.kind !== 'in' || records.length * filter.values.length > maxScans) return undefined;
    const values = [...new Set(filter.values)];
    records = records.flatMap((record) => values.map((value) => ({ ...record, [name]: value })));
  }
  return records.flatMap((record) => derivedId(shape, JSON.stringify(record)) ?? []);
}

/** Returns the ID prefixes of all matches, if the conditions fix the model's partition field. */
export function partitionsOf(
  model: Model,
  conjuncts: readonly Filter[],
): readonly string[] | undefined {
  const { partitionBy } = model.shape;
  const field = partitionBy === undefined ? undefined : fieldsByName(model).get(partitionBy);
  const choice = field && choiceOf(field, conjuncts);
  return choice && partitionsIn(choice.used);
}

const partitionsIn = memoize((filter: Filter): readonly string[] | undefined => {
  const values = filter.kind === 'in' && [...new Set(filter.values)];
  if (!values || values.length > maxScans) return undefined;
  if (!values.every((value) => typeof value === 'string')) return undefined;
  return [...new Set(values.map(partitionPrefix))];
});

const fieldsByName = memoize(
  ({ shape }: Model): ReadonlyMap<string, Field> =>
    new Map(shape.fields.map((field) => [field.name, field])),
);

/** An index helps only if a condition or the order starts with its first field. */
function isRelevant(
  { sortFields }: Planning,
  index: ModelIndex,
  conjuncts: readonly Filter[],
): boolean {
  const [name] = index.fields;
  return (
    sortFields[0]?.path[0] === name ||
    conjuncts.some((one) => 'path' in one && one.path[0] === name)
  );
}

function indexPlan(planning: Planning, index: ModelIndex, conjuncts: readonly Filter[]): Plan {
  const byName = fieldsByName(planning.model);
  const fields = index.fields.map((name) => byName.get(name)).filter((one) => one !== undefined);
  const { prefixes, fixed } = prefixesOf(planning, fields, conjuncts);
  const rest = fields.slice(fixed);
  const range = rest[0] && rangeOf(rest[0], conjuncts);
  if (range && !range.bounds) return toPlan(planning, [], 0);
  const bounded = range?.used.filter((one) => conjuncts.includes(one)).length ?? 0;
  const isExact = fixed + bounded === conjuncts.length;
  const canChange = ({ name }: Field): boolean =>
    !fixedFieldsOf(planning.model.shape).includes(name);
  const isStable = !rest.some(canChange);
  const hasCrossings = fields.some(
    (field, at) => canChange(field) && prefixes.some((one) => one[at] !== prefixes[0]?.[at]),
  );
  const columns = [...fields, idColumn];
  const scans = prefixes.map((prefix): Scan => {
    const last = prefix.at(-1);
    const equal = prefix.map((value) => JSON.stringify(value));
    const conditions = isCut(last)
      ? { equal: equal.slice(0, -1), prefix: last }
      : { equal, ...range?.bounds };
    const source = { kind: 'index', index: index.name, conditions } as const;
    if (isCut(last))
      return { source, isExact: false, isStable: false, ...sortingOf(planning, [], []) };
    return { source, isExact, isStable, ...sortingOf(planning, columns, prefix) };
  });
  const isUnique =
    index.isUnique && rest.length === 0 && !prefixes.some((one) => one.includes(null));
  const plan = toPlan(planning, scans, isUnique ? narrowings.unique : fixed + (range ? 0.5 : 0));
  const { model } = planning;
  const fixesPartition = fields
    .slice(0, fixed)
    .some(({ name }) => name === model.shape.partitionBy);
  const partitions = fixesPartition ? undefined : partitionsOf(model, conjuncts);
  const confined = partitions
    ? withinPartitions(planning, plan, { partitions, isInKeyOrder: rest.length === 0 })
    : plan;
  return hasCrossings ? { ...confined, hasCrossings } : confined;
}

/** The entries of one word are in the order of their IDs. Those of a prefix are not, and an edit can move them. */
function wordPlan(planning: Planning, conjuncts: readonly Filter[]): Plan | undefined {
  const { model, wordRank } = planning;
  if (wordRank === undefined) return undefined;
  const terms = searchTermsOf(model, conjuncts);
  const term = terms[wordRank] ?? terms.at(-1);
  if (!term) return undefined;
  const { index, text, isPrefix } = term;
  const range = isPrefix ? { prefix: text } : { equal: [JSON.stringify(text)] };
  const scan: Scan = {
    source: { kind: 'index', index, conditions: { ...range, allowsWords: true } },
    isExact: term.isExact && conjuncts.length === 1,
    isStable: !isPrefix,
    ...sortingOf(planning, isPrefix ? [] : [idColumn], []),
  };
  const plan = toPlan(planning, [scan], narrowings.word);
  const partitions = partitionsOf(model, conjuncts);
  if (!partitions) return plan;
  const { scans } = withinPartitions(planning, plan, { partitions, isInKeyOrder: !isPrefix });
  return toPlan(planning, scans, narrowings.word);
}

export function scansWords({ scans }: Plan): boolean {
  return scans.some(({ source }) => source.kind === 'index' && source.conditions.allowsWords);
}

/**
 * Limits the scans of an index to some partitions. If they fix all its fields, the entries of each partition lie
 * together. Otherwise a scan passes those of others, which pays only for a single partition.
 */
function withinPartitions(
  planning: Planning,
  plan: Plan,
  { partitions, isInKeyOrder }: { partitions: readonly string[]; isInKeyOrder: boolean },
): Plan {
  const isUnique = plan.narrowing === narrowings.unique;
  const mayExpand =
    isInKeyOrder && !isUnique && plan.scans.length * partitions.length <= planning.maxRanges;
  if (partitions.length > 1 && !mayExpand) return plan;
  const scans = plan.scans.flatMap(({ source, ...scan }) =>
    partitions.map((keyPrefix): Scan => {
      if (source.kind !== 'index') return { ...scan, source };
      return { ...scan, source: { ...source, conditions: { ...source.conditions, keyPrefix } } };
    }),
  );
  const narrowing = isInKeyOrder
    ? plan.narrowing + 1
    : Math.min(plan.narrowing, narrowings.foreign);
  return toPlan(planning, scans, narrowing);
}

/** Returns the combinations of values that the conditions allow in the leading fields, and how many fields they fix. */
function prefixesOf(
  { maxRanges }: Planning,
  fields: readonly Field[],
  conjuncts: readonly Filter[],
) {
  let prefixes: readonly SortKey[] = [[]];
  let fixed = 0;
  for (const field of fields) {
    const values = choiceOf(field, conjuncts)?.values;
    if (!values || prefixes.length * values.length > maxRanges) break;
    const longer: SortKey[] = [];
    for (const prefix of prefixes)
      if (isCut(prefix.at(-1))) longer.push(prefix);
      else for (const value of values) longer.push([...prefix, value]);
    prefixes = longer;
    fixed += 1;
  }
  return { prefixes, fixed };
}

/** Matches the sort fields against a source that is sorted by `columns`, of which the first have the `fixed` values. */
function sortingOf(
  { sortFields }: Planning,
  columns: readonly Column[],
  fixed: SortKey,
): Pick<Scan, 'sortedBy' | 'isDescending'> {
  const sortedBy: Scan['sortedBy'][number][] = [];
  let next = fixed.length;
  let direction: Order['direction'] | undefined;
  for (const field of sortFields) {
    const at = columns.findIndex((column) => column.type.kind !== 'list' && isOn(column, field));
    if (at >= 0 && at < fixed.length) {
      sortedBy.push(comparable(fixed[at] ?? null, field));
      continue;
    }
    if (at !== next || field.direction !== (direction ??= field.direction)) break;
    sortedBy.push(varies);
    next += 1;
  }
  return { sortedBy, isDescending: direction === 'DESC' };
}

/** Plans each branch with the conditions around it. Other `or`s are left to the filter, so nothing multiplies. */
function unionPlan(
  planning: Planning,
  branches: readonly Filter[],
  conjuncts: readonly Filter[],
): Plan | undefined {
  const around = conjuncts.filter(({ kind }) => kind !== 'or');
  const isOnlyOr = around.length === conjuncts.length - 1;
  const scans: Scan[] = [];
  let narrowing = Infinity;
  for (const branch of branches) {
    const plan = bestPlan(planning, [...around, ...conjunctsOf(branch)]);
    scans.push(...plan.scans.map((scan) => (isOnlyOr ? scan : { ...scan, isExact: false })));
    narrowing = Math.min(narrowing, plan.narrowing);
    if (narrowing === 0 || scans.length > planning.maxRanges) return undefined;
  }
  return { ...toPlan(planning, scans, narrowing), hasCrossings: scans.length > 1 };
}

/** Returns the narrowest single index range that includes all matches, or undefined if none narrows them. */
export function indexConditionsOf(
  model: Model,
  filter: Filter,
): { index: string; conditions: Conditions } | undefined {
  const planning = {
    model,
    indexes: [],
    sortFields: [],
    isOrderRequired: false,
    maxRanges: maxScans,
  };
  const single = conjunctsOf(filter).filter((one) => one.kind !== 'in' || one.values.length === 1);
  const minNarrowing = partitionsOf(model, single) ? narrowings.foreign : 0;
  const [best] = model.indexes
    .map((index) => indexPlan(planning, index, single))
    .filter(({ scans, narrowing }) => scans.length === 1 && narrowing > minNarrowing)
    .sort((a, b) => b.narrowing - a.narrowing);
  const source = best?.scans[0]?.source;
  if (source?.kind !== 'index') return undefined;
  return { index: source.index, conditions: source.conditions };
}

/** Returns the directive that would give the query a better plan, if there is one. */
export function adviseIndex(
  model: Model,
  query: Pick<Query, 'filter' | 'order'>,
  order: PlanOptions['order'] = 'preferred',
): string | undefined {
  const conjuncts = conjunctsOf(query.filter);
  const indexable = model.shape.fields.filter(({ type }) => {
    const { kind, name } = namedTypeOf(type);
    return kind !== 'object' && name !== 'JSON';
  });
  const chosen = indexable.filter((field) => choiceOf(field, conjuncts));
  const list = chosen.find(({ type }) => type.kind === 'list');
  const fixed = chosen.filter((field) => field.type.kind !== 'list' || field === list);
  const sorted = (order === 'ignored' ? [] : query.order).flatMap((by) =>
    indexable.filter((field) => field.type.kind !== 'list' && isOn(field, by)),
  );
  const bounded = indexable.filter((field) => rangeOf(field, conjuncts)).slice(0, 1);
  const current = planQuery(model, query, { order });
  for (const last of [sorted, bounded]) {
    const names = new Set([...fixed, ...last].map(({ name }) => name));
    const fields = [...names].slice(0, indexLimits.fields);
    if (fields.length === 0) continue;
    const name = `by${fields.map((one) => one.charAt(0).toUpperCase() + one.slice(1)).join('')}`;
    const plan = planQuery(model, query, { order, indexes: [{ name, fields, isUnique: false }] });
    const gain = plan.narrowing - current.narrowing;
    if (gain > 0 || (gain > -1 && plan.ordering > current.ordering))
      return `@index(name: "${name}", fields: [${fields.map((one) => `"${one}"`).join(', ')}])`;
  }
  return current.narrowing === 0 ? adviseSearchable(model, conjuncts) : undefined;
}

function adviseSearchable(model: Model, conjuncts: readonly Filter[]): string | undefined {
  const field = conjuncts
    .flatMap((one) => (one.kind === 'or' ? one.filters : one))
    .map((one) => (one.kind === 'matches' ? fieldsByName(model).get(one.path.join()) : undefined))
    .find((one) => one && !one.isSearchable);
  return field && `@searchable on "${field.name}"`;
}
