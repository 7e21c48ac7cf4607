/** Has the replicas count the queries that need no record's values. See docs/internals/counts.md. */
import { namedTypeOf } from '../../data/models/field-types.ts';
import type { Field } from '../../data/models/model.ts';
import { collationOf } from '../../data/queries/collation.ts';
import { conjunctsOf } from '../../data/queries/conditions.ts';
import { planQuery, type Plan } from '../../data/queries/plan.ts';
import type { Scalar, SummaryRequest } from '../../data/queries/query.ts';
import { planWithRules } from '../../data/queries/rule-plan.ts';
import type { Summarizer } from '../../data/queries/summarizer.ts';
import type { Counted, CountQuery, IndexRange } from '../../data/service/count/count-api.ts';
import { isInConflict } from '../../data/service/entry.ts';
import type { Entry } from '../../data/service/store.ts';
import { decodeValue } from '../../replication/indexing/encoding.ts';
import { mapInSlices } from '../../base/runtime/time-slices.ts';
import { decodeLeaf, Misfit } from './decode-values.ts';
import type { Planned } from './task.ts';
import { toRow } from './rows.ts';
import type { Run } from './run.ts';
import { isStop, outOfMemory, type Stop } from './stops.ts';

/** Bounds the lookups that a USER's rules make for one request. */
const queriesPerCall = 100;
/** The part of a record's cost that quotas are charged for counting it. */
const countedWeight = 1 / 10;

/** Returns the summaries that the replicas could compute. The other queries must be read row by row. */
export async function countOnReplicas(
  run: Run,
  planned: readonly Planned[],
  request: SummaryRequest,
  createSummarizer: () => Summarizer,
): Promise<ReadonlyMap<Planned, Summarizer> | Stop> {
  const { deps, model, reads, reports, budget } = run;
  const { aggregates, groupBy, upTo } = request;
  const alwaysRead = [...(request.pending ?? [])];
  const done = new Map<Planned, Summarizer>();
  const field = groupBy && groupedField(run, groupBy);
  if (aggregates.length > 0 || (groupBy && !field)) return done;
  const countable = await mapInSlices(deps.clock, planned, (one) => {
    const query = field ? groupQueryOf(run, one, field) : countQueryOf(one.plan);
    return query ? [{ one, query, summarizer: createSummarizer() }] : [];
  });
  const open = countable.flat();
  while (open[0]) {
    const report = reports.of(model, open[0].one);
    const some = open.splice(0, queriesPerCall);
    const add = (at: number, matches: Counted<Entry>) => {
      const { summarizer } = some[at] as (typeof some)[number];
      const before = summarizer.count;
      const fits = addMatches(run, summarizer, matches, field);
      // How a match was counted can depend on hidden records, so the charge does not.
      budget.spend(countedWeight * (summarizer.count - before), 0);
      return fits ? undefined : outOfMemory;
    };
    const queries = some.map(({ query }) => query);
    budget.spend(countedWeight * alwaysRead.length * some.length, 0);
    const counted = await reads.count(
      { queries, upTo, alwaysRead, add },
      { model, isRelated: false, omitValues: true, asked: report.replicas },
    );
    if (isStop(counted)) return counted;
    for (const { one, summarizer } of some.filter((_, at) => counted[at])) {
      done.set(one, summarizer);
      report.examined += summarizer.count;
    }
  }
  return done;
}

/** Returns false if memory was refused. */
function addMatches(
  run: Run,
  summarizer: Summarizer,
  { count, groups, entries }: Counted<Entry>,
  field: Field | undefined,
): boolean {
  summarizer.addCount(count);
  // The query's own values decide the lookups of all records, except those in conflict.
  for (const entry of entries)
    if (isInConflict(entry)) summarizer.digest += run.deps.digestOf?.(entry) ?? 0;
  if (!field)
    return entries.every(({ key }) => summarizer.add({ id: key, values: {} }) !== undefined);
  return (
    groups
      .entries()
      .every(([value, records]) => summarizer.addToGroup([toScalar(run, field, value)], records)) &&
    entries.every((entry) => summarizer.add(toRow(run.model.shape, entry)) !== undefined)
  );
}

/** Like `toRow`, it keeps a value that does not fit its field. */
function toScalar({ model }: Run, { type }: Field, encoded: string): Scalar | null {
  const value = decodeValue(encoded);
  try {
    return decodeLeaf(model.shape, namedTypeOf(type), value) as Scalar;
  } catch (error) {
    if (error instanceof Misfit) return value;
    throw error;
  }
}

/** A group shows one of its records' spellings, which the terms of a folded or decimal field have lost. */
function groupedField(
  { model }: Run,
  groupBy: NonNullable<SummaryRequest['groupBy']>,
): Field | undefined {
  const field = model.shape.fields.find(({ name }) => name === groupBy.join());
  return field && Object.keys(collationOf(field)).length === 0 ? field : undefined;
}

function countQueryOf(plan: Plan): CountQuery | undefined {
  const keyRanges = plan.scans.flatMap(({ source, isExact }) =>
    isExact && source.kind === 'range' ? source.bounds : [],
  );
  if (keyRanges.length > 0)
    return keyRanges.length === plan.scans.length ? { keyRanges } : undefined;
  const indexRanges = indexRangesOf(plan);
  return indexRanges && { indexRanges };
}

function indexRangesOf({ scans }: Plan): readonly IndexRange[] | undefined {
  const ranges = scans.flatMap(({ source, isExact }) =>
    isExact && source.kind === 'index' && !source.conditions.keyPrefix
      ? { ...source.conditions, index: source.index }
      : [],
  );
  return ranges.length > 0 && ranges.length === scans.length ? ranges : undefined;
}

/** Looks for an index that covers the filter, and has no free field before the grouped one. */
function groupQueryOf(
  { model, indexes }: Run,
  { query, implied }: Planned,
  field: Field,
): CountQuery | undefined {
  const candidates = indexes
    .filter(({ fields }) => fields.includes(field.name))
    .flatMap((index) => {
      const options = { indexes: [index], order: 'ignored' } as const;
      const plan = planQuery(model, query, options);
      const ruled = implied && planWithRules(model, { query, plan }, implied, options);
      const isWhole = !ruled && conjunctsOf(query.filter).length === 0;
      const indexRanges: readonly IndexRange[] | undefined = isWhole
        ? [{ index: index.name }]
        : indexRangesOf(ruled?.plan ?? plan);
      const groupBy = index.fields.indexOf(field.name);
      const fits = indexRanges?.every(
        (range) => range.index === index.name && hasAllValues(range, field, groupBy),
      );
      return indexRanges && fits ? [{ indexRanges, groupBy, isRuled: ruled !== undefined }] : [];
    });
  return candidates.find(({ isRuled }) => isRuled) ?? candidates[0];
}

/** A condition on a list selects the terms of some elements, but a record is in the groups of all. */
function hasAllValues(
  { equal = [], from, to, prefix }: IndexRange,
  { type }: Field,
  position: number,
): boolean {
  if (type.kind !== 'list') return equal.length >= position;
  return equal.length === position && (from ?? to ?? prefix) === undefined;
}
