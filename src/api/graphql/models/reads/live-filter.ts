import { hash } from 'node:crypto';
import { badInput, StoreError } from '../../../../base/errors.ts';
import type { ChangesArguments } from '../../../../data/feed/change-event.ts';
import type { LiveFilter, MatchPage, Source } from '../../../../data/feed/filtered/contract.ts';
import { maxListedKeys } from '../../../../data/feed/selector.ts';
import type { Conditions } from '../../../../replication/indexing/selection.ts';
import type { Model } from '../../../../data/models/model.ts';
import { conjunctsOf, type Column } from '../../../../data/queries/conditions.ts';
import { idsIn, joinOf, relationsIn, withIds } from '../../../../data/queries/joins.ts';
import { matches, matchingSteps, type Row } from '../../../../data/queries/matches.ts';
import { indexConditionsOf, partitionsOf } from '../../../../data/queries/plan.ts';
import type { Filter, RelatedFilter } from '../../../../data/queries/query.ts';
import { compileRules } from '../../../../data/rules/compile.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { finishInSlices, inSlice } from '../../../../base/runtime/time-slices.ts';
import type { LevelName } from '../../../../data/metadata/levels.ts';
import type { RangeResult } from '../../../../data/service/store.ts';
import type { RequestContext } from '../../request-context.ts';
import { allOf } from '../queries/arguments.ts';
import { toRow } from '../../../query-runner/rows.ts';
import { queryRunnerFor } from '../queries/operation-runner.ts';

export interface LiveScope {
  readonly context: RequestContext;
  readonly models: ReadonlyMap<string, Model>;
  /** The level that the subscriber named. */
  readonly level: LevelName | undefined;
}

/** Each condition on a relation needs a subscription of its own, and a read for each event. */
const maxRelations = 8;
const seedPageSize = 1_000;

/** Returns what the feed needs to follow a filter as the subscriber. Throws BAD_USER_INPUT. */
export function toLiveFilter(model: Model, filter: Filter, scope: LiveScope): LiveFilter {
  const value = countRelations(filter);
  if (value <= maxRelations) return createLiveFilter({ model, filter }, scope);
  throw badInput(
    `Argument "where" has too many conditions on relations for a subscription: ${value} (limit ${maxRelations}). Combine those on one relation with "or".`,
    'where',
    { limit: maxRelations, value },
  );
}

interface Selection {
  readonly model: Model;
  readonly filter: Filter;
  /** Set for the records of a relation: the field that their parents find them by. */
  readonly link?: Column;
}

function createLiveFilter(selection: Selection, scope: LiveScope): LiveFilter {
  const { model, filter, link } = selection;
  const joins = relationsIn(filter).map((one) => ({ ...joinOf(scope.models, model, one), ...one }));
  const related = joins.map((join) =>
    createLiveFilter({ model: join.target, filter: join.filter, link: join.theirs }, scope),
  );
  const meaning = [
    model.shape,
    filter,
    link,
    joins.map(({ own }) => own),
    related.map(({ id }) => id),
  ];
  return {
    id: digest(meaning),
    // A gap for a related record makes the subscriber read from a quorum, which must then have every earlier event.
    sources: sourcesOf(selection, scope, link !== undefined || related.length > 0),
    related,
    revealsOverTime: scope.context.principal.role === 'USER' && readsTime(model),
    // One write reaches every subscriber in the same turn of the event loop.
    async matches(entry) {
      const { clock } = scope.context;
      const row = await inSlice(clock, () => toRow(model.shape, entry));
      const isMatch = await finishInSlices(clock, matchingSteps(filter, row));
      return isMatch ?? matchesWithRelations(selection, row, scope);
    },
    linkOf: (entry) =>
      link && link.name !== 'id' ? digest(idsIn(toRow(model.shape, entry), link)) : '',
    readMatches: () => readMatches(selection, scope),
  };
}

const digest = (value: unknown): string => hash('sha256', JSON.stringify(value), 'base64url');

const readsTime = memoize(({ rules }: Model): boolean =>
  compileRules(
    rules.filter(({ allow }) => allow.includes('READ')),
    { isLww: false },
  ).some(({ condition }) => condition?.variables.has('now')),
);

function countRelations(filter: Filter): number {
  return relationsIn(filter).reduce((sum, one) => sum + 1 + countRelations(one.filter), 0);
}

/** Uses the event's own values, which may be newer or older than a read of the record would return. */
async function matchesWithRelations(
  { model, filter }: Selection,
  row: Row,
  scope: LiveScope,
): Promise<boolean | undefined> {
  const decided = new Map<RelatedFilter, boolean | undefined>();
  for (const one of relationsIn(filter)) {
    const { target, own, theirs } = joinOf(scope.models, model, one);
    const related = allOf([withIds(theirs, idsIn(row, own)), one.filter]);
    decided.set(one, await hasMatch({ model: target, filter: related }, scope));
    const result = matches(filter, row, (part) => decided.get(part));
    if (result !== undefined) return result;
  }
  return undefined;
}

/** Returns undefined if the read fails or reaches the scan limit. */
async function hasMatch(selection: Selection, scope: LiveScope): Promise<boolean | undefined> {
  try {
    const { edges, hasNextPage } = await createReader(selection, scope)({ first: 1 });
    return edges.length > 0 || (hasNextPage ? undefined : false);
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

async function* readMatches(selection: Selection, scope: LiveScope): AsyncGenerator<MatchPage> {
  const read = createReader(selection, scope);
  for (let after: string | undefined, isFull = true; isFull;) {
    const { edges, hasNextPage, endCursor } = await read({ first: seedPageSize, after });
    yield { entries: edges.map(({ entry }) => entry), isLast: !hasNextPage };
    after = endCursor ?? edges.at(-1)?.cursor;
    // Large values also shorten a page, but only the scan limit leaves it empty.
    isFull = hasNextPage && edges.length > 0;
  }
}

type ReadPage = (page: { first: number; after?: string | undefined }) => Promise<RangeResult>;

/** The pages of one reader share one scan limit. */
function createReader({ model, filter }: Selection, scope: LiveScope): ReadPage {
  const runner = queryRunnerFor(scope.context, scope.models);
  const query = { model: model.name, filter, order: [] };
  const caller = scope.context.principal;
  return async (page) => {
    const [result] = await atQuorum(scope, (level) =>
      runner.pages([query], page, { caller, options: { level }, refusesStale: true }),
    );
    if (!result) throw new Error('the query has no page');
    return result;
  };
}

/** Runs at the named level if that is a quorum, and otherwise at the weakest quorum that is allowed. */
async function atQuorum<T>(
  { level, context }: LiveScope,
  run: (level: LevelName) => Promise<T>,
): Promise<T> {
  if (level !== undefined && level !== 'ONE') return run(level);
  const { allowedLevels } = context.account.quota;
  for (const weaker of ['LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM'] as const) {
    if (allowedLevels?.includes(weaker) === false) continue;
    try {
      return await run(weaker);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'LEVEL_NOT_ALLOWED') throw error;
    }
  }
  return run('ALL');
}

type Selector = Omit<ChangesArguments, 'keyspace'>;

function sourcesOf({ model, filter }: Selection, scope: LiveScope, needsQuorum: boolean): Source[] {
  const { changes, principal, account } = scope.context;
  return selectorsOf(model, filter).map((selector) => ({
    id: JSON.stringify(selector),
    open(options) {
      const { allowedLevels } = account.quota;
      const args = { keyspace: model.name, ...selector, ...options, allowedLevels };
      const subscribe = (consistency: LevelName | undefined) =>
        changes.subscribe(principal, { ...args, consistency });
      return needsQuorum ? atQuorum(scope, subscribe) : subscribe(scope.level);
    },
  }));
}

/** Returns the parts of the feed that cover every match, narrowest first. */
function selectorsOf(model: Model, filter: Filter): readonly Selector[] {
  const range = indexConditionsOf(model, filter);
  const partitions = partitionsOf(model, conjunctsOf(filter));
  const keyPrefix = partitions?.length === 1 ? partitions[0] : undefined;
  const selectors: Selector[] = range
    ? [indexSelector(range.index, range.conditions, keyPrefix)]
    : [];
  let prefix = keyPrefix ?? '';
  for (const part of conjunctsOf(filter)) {
    if (part.kind !== 'in' && part.kind !== 'startsWith') continue;
    if (part.ignoreCase || part.path.join('.') !== 'id') continue;
    if (part.kind === 'in') {
      if (part.values.length <= maxListedKeys) selectors.unshift({ keys: part.values.map(String) });
    } else if (part.value.length > prefix.length) prefix = part.value;
  }
  return [...selectors, ...(prefix === '' ? [] : [{ prefix }]), {}];
}

export function indexSelector(
  index: string,
  { equal, prefix, from, to }: Conditions,
  keyPrefix: string | undefined,
): Selector {
  return { index, equal, prefix, fromValue: from, toValue: to, keyPrefix };
}
