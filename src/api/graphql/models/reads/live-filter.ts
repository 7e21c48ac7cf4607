import { hash } from 'node:crypto';
import { badInput, StoreError } from '../../../../base/errors.ts';
import type {
  Events,
  FilteredArguments,
  FilterWindow,
  LiveFilter,
  Rows,
} from '../../../../data/feed/filter-contract.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { Column } from '../../../../data/queries/conditions.ts';
import { idsIn, joinOf, relationsIn, withIds } from '../../../../data/queries/joins.ts';
import { matches, matchingSteps, type Row } from '../../../../data/queries/matches.ts';
import type { Filter, Order, RelatedFilter } from '../../../../data/queries/query.ts';
import { SortOrder } from '../../../../data/queries/sort-order.ts';
import { finishInSlices, inSlice } from '../../../../base/runtime/time-slices.ts';
import type { PageArguments } from '../../../../data/service/indexes/index-api.ts';
import type { LevelName } from '../../../../data/metadata/levels.ts';
import type { ConsistencyOptions, Entry, RangeResult } from '../../../../data/service/store.ts';
import type { RequestContext } from '../../request-context.ts';
import { allOf } from '../queries/arguments.ts';
import { toRow } from '../../../query-runner/rows.ts';
import { queryRunnerFor } from '../queries/operation-runner.ts';
import { orderedScanOf, sourcesOf } from './live-sources.ts';
import { canUseIndex, checkPublicQuery } from '../../../query-runner/private-fields.ts';

export interface LiveScope {
  readonly context: RequestContext;
  readonly models: ReadonlyMap<string, Model>;
  /** The level that the subscriber named. */
  readonly level: LevelName | undefined;
}

/** Each condition on a relation needs a separate subscription, and a read for each event. */
const maxRelations = 8;
const seedPageSize = 1_000;

/** Returns what the feed needs to follow a filter as the subscriber. Throws BAD_USER_INPUT. */
export function toLiveFilter(selection: Selection, scope: LiveScope): LiveFilter {
  const { model, filter, window } = selection;
  checkPublicQuery(
    { caller: scope.context.principal, models: scope.models },
    { model: model.name, filter, order: window?.order ?? [] },
  );
  const value = countRelations(filter);
  if (value <= maxRelations) return createLiveFilter(selection, scope);
  throw badInput(
    `Argument "where" has too many conditions on relations for a subscription: ${value} (limit ${maxRelations}). Combine those on one relation with "or".`,
    'where',
    { limit: maxRelations, value },
  );
}

/** A gap for a related record makes the subscriber read from a quorum, which must then have every earlier event. */
export async function subscribeToFilter(
  args: FilteredArguments,
  scope: Omit<LiveScope, 'models'>,
): Promise<Events> {
  const { changes, principal, account, onMayMissAccess } = scope.context;
  const { allowedLevels } = account.quota;
  const request = { ...args, allowedLevels, onMayMissAccess };
  const subscribe = (consistency: LevelName | undefined) =>
    changes.subscribe(principal, { ...request, consistency });
  const filter = await args.filter?.();
  return filter?.linkOf || filter?.related.length
    ? atQuorum(scope, subscribe)
    : subscribe(scope.level);
}

interface Window {
  readonly order: readonly Order[];
  readonly size: number;
  readonly isBackward?: boolean | undefined;
}

interface Selection {
  readonly model: Model;
  readonly filter: Filter;
  /** Set for the records of a relation: the field that their parents find them by. */
  readonly link?: Column;
  readonly window?: Window | undefined;
}

function createLiveFilter(selection: Selection, scope: LiveScope): LiveFilter {
  const { model, filter, link, window } = selection;
  const indexes = model.indexes.filter((one) => canUseIndex(scope.context.principal, model, one));
  const planned = indexes.length < model.indexes.length ? { ...model, indexes } : model;
  const joins = relationsIn(filter).map((one) => ({ ...joinOf(scope.models, model, one), ...one }));
  const related = joins.map(({ target, filter: own, theirs }) => ({
    keyspace: target.name,
    ...createLiveFilter({ model: target, filter: own, link: theirs }, scope),
  }));
  const meaning = [
    // A cursor ends with a hash of this, with which a user could test a guess at a rule.
    { ...model.shape, fieldRules: undefined },
    filter,
    link,
    joins.map(({ own }) => own),
    related.map(({ id }) => id),
  ];
  return {
    id: digest(meaning),
    sources: sourcesOf(planned, filter),
    window: window && toFilterWindow({ model: planned, filter }, window),
    related: related.map(
      (one) => () => subscribeInSlot({ keyspace: one.keyspace, filter: () => one }, scope),
    ),
    // One write reaches every subscriber in the same turn of the event loop.
    async matches(entry) {
      const { clock } = scope.context;
      const row = await inSlice(clock, () => toRow(model.shape, entry));
      const isMatch = await finishInSlices(clock, matchingSteps(filter, row));
      return isMatch ?? matchesWithRelations(selection, row, scope);
    },
    linkOf:
      link &&
      ((entry) => (link.name === 'id' ? '' : digest(idsIn(toRow(model.shape, entry), link)))),
    readMatches: (limit, options) =>
      readMatches(createReader(selection, scope, options), limit, window?.isBackward),
  };
}

/** Throws LIMIT_EXCEEDED if the quota allows no further subscription. */
async function subscribeInSlot(args: FilteredArguments, scope: LiveScope) {
  const release = await scope.context.admission.open(scope.context.principal, 'subscriptions');
  try {
    return { events: await subscribeToFilter(args, scope), release };
  } catch (error) {
    release();
    throw error;
  }
}

function toFilterWindow({ model, filter }: Selection, window: Window): FilterWindow {
  const order = new SortOrder(window.order, window.isBackward);
  const keyOf = (entry: Entry) => order.keyOf(toRow(model.shape, entry));
  return {
    size: window.size,
    scan: orderedScanOf(model, { filter, order: window.order }, order.isBackward),
    upTo(last) {
      const end = keyOf(last);
      return (entry) => order.compare(keyOf(entry), end) <= 0;
    },
  };
}

const digest = (value: unknown): string => hash('sha256', JSON.stringify(value), 'base64url');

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

async function* readMatches(read: ReadPage, limit: number, isBackward = false): Rows {
  for (let cursor: string | undefined, count = 0; count < limit;) {
    const size = Math.min(seedPageSize, limit - count);
    const page = await read(
      isBackward ? { last: size, before: cursor } : { first: size, after: cursor },
    );
    const edges = isBackward ? page.edges.toReversed() : page.edges;
    const isLast = !(isBackward ? page.hasPreviousPage : page.hasNextPage);
    yield { entries: edges.map(({ entry }) => entry), isLast };
    // Large values also shorten a page, but only the scan limit leaves it empty.
    if (isLast || edges.length === 0) return;
    cursor = (isBackward ? page.startCursor : page.endCursor) ?? edges.at(-1)?.cursor;
    count += edges.length;
  }
}

type ReadPage = (page: PageArguments) => Promise<RangeResult>;

/** The pages of one reader share one scan limit. */
function createReader(
  { model, filter, window }: Selection,
  scope: LiveScope,
  named?: ConsistencyOptions,
): ReadPage {
  const runner = queryRunnerFor(scope.context, scope.models);
  const query = { model: model.name, filter, order: window?.order ?? [] };
  const caller = scope.context.principal;
  return async (page) => {
    const read = (options: ConsistencyOptions) =>
      runner.pages([query], page, { caller, options, refusesStale: true });
    const [result] = await (named ? read(named) : atQuorum(scope, (level) => read({ level })));
    if (!result) throw new Error('the query has no page');
    return result;
  };
}

/** Runs at the named level if that is a quorum, and otherwise at the weakest quorum that is allowed. */
async function atQuorum<T>(
  { level, context }: Omit<LiveScope, 'models'>,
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
