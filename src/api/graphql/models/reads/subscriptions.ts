import { StoreError } from '../../../../base/errors.ts';
import { pastOf } from '../../../../replication/causality/cell.ts';
import type { ChangeEvent, ChangesArguments } from '../../../../data/feed/change-event.ts';
import type { LiveFilter } from '../../../../data/feed/filter-contract.ts';
import { indexArguments } from '../../../../data/models/index-arguments.ts';
import type { Model } from '../../../../data/models/model.ts';
import {
  besideRecord,
  generatedName,
  indexFields,
  nameBeside,
  rootFields,
  typesOf,
} from '../../../../data/models/names.ts';
import { prefixOfEqual } from '../../../../data/models/partition.ts';
import { matches } from '../../../../data/queries/matches.ts';
import { everything, type Filter, type Query } from '../../../../data/queries/query.ts';
import { checkLevel } from '../../../../security/quotas/allowed-levels.ts';
import { revisionOf } from '../../../../data/service/entry.ts';
import { keyspaceNotFound } from '../../../../data/metadata/keyspaces/keyspace-errors.ts';
import type { PushedSchema } from '../../../../data/schemas/pushes/schema-records.ts';
import type { Call, Entry } from '../../../../data/service/store.ts';
import { mapMetered } from '../../execution/metered-events.ts';
import { sourceOnly } from '../../execution/resolver-inputs.ts';
import type { EntryChangedEvent } from '../../resolvers/views.ts';
import { allOf, toFilter, toOrder, type FilterScope } from '../queries/arguments.ts';
import { reportLivePlan } from '../queries/plan-report.ts';
import { indexQuery } from '../queries/index-query.ts';
import { toRow } from '../../../query-runner/rows.ts';
import { toRecord } from '../../../query-runner/record.ts';
import type { RootField } from '../root-field.ts';
import {
  checkIndexVariables,
  toConditions,
  type Arguments,
  type IndexArgument,
} from './index-conditions.ts';
import { subscribeToFilter, toLiveFilter, type LiveScope } from './live-filter.ts';
import { indexPart } from './live-sources.ts';
import type { FieldResolvers } from './record-fields.ts';
import { indexApiName } from '../../../../data/models/aliases.ts';

interface SubscriptionField {
  readonly name: string;
  readonly indexed?: readonly IndexArgument[];
  /** The part of the feed that the field's own arguments select. */
  readonly select: (args: Arguments) => Omit<ChangesArguments, 'keyspace'>;
  /** Set if the field takes a filter: the name of that argument, and the other arguments as a query. */
  readonly where?: {
    readonly argument: string;
    readonly own: (model: Model, args: Arguments) => Pick<Query, 'filter' | 'order'>;
  };
}

export function subscriptionFields(model: Model): RootField[] {
  const { changed, listChanged } = rootFields(model);
  const byIndex = model.indexes.map((index): SubscriptionField => {
    const fields = indexArguments(model, index);
    return {
      name: indexFields(model, indexApiName(index)).changed,
      indexed: fields,
      select(args) {
        const conditions = toConditions(fields, args);
        const at = index.fields.indexOf(model.shape.partitionBy ?? '');
        return indexPart(index.name, conditions, prefixOfEqual(at, conditions.equal));
      },
      where: {
        argument: nameBeside(fields, 'where'),
        own: (current, args) => indexQuery(current, index, toConditions(fields, args)),
      },
    };
  });
  const fields: readonly SubscriptionField[] = [
    { name: changed, select: (args) => ({ key: args['id'] as string }) },
    {
      name: listChanged,
      select: (args) => ({ prefix: args['prefix'] as string | null }),
      where: {
        argument: 'where',
        own: (_model, args) => ({ filter: prefixFilter(args), order: [] }),
      },
    },
    ...byIndex,
  ];
  return fields.map((field) => toRootField(model, field));
}

function prefixFilter({ prefix }: Arguments): Filter {
  const isSet = typeof prefix === 'string' && prefix !== '';
  return isSet ? { kind: 'startsWith', path: ['id'], value: prefix } : everything;
}

function toRootField(model: Model, field: SubscriptionField): RootField {
  const { name, indexed = [], select, where } = field;
  return {
    name,
    kind: 'changes',
    model: model.name,
    async run({ options: { level } }, args, context, info) {
      const { principal, account, onMayMissAccess } = context;
      const { allowedLevels } = account.quota;
      if (allowedLevels && level !== undefined) checkLevel(allowedLevels, level);
      checkIndexVariables(indexed, info);
      const after = (context.preferences.quorate?.resume?.after ?? args['after'] ?? undefined) as
        | string
        | undefined;
      const snapshot = args['snapshot'] === true;
      const schemaVersion = context.schemas.cachedVersion(principal.tenant) ?? 0;
      let events: AsyncIterableIterator<ChangeEvent>;
      let isShown: (entry: Entry) => boolean = () => true;
      if (where && needsFilter(model, { where, args, context })) {
        const request = { model: model.name, where, args, level, context };
        const filter = await followSchema(request, info);
        events = await subscribeToFilter(
          { keyspace: model.name, filter, after, snapshot, schemaVersion },
          request,
        );
      } else {
        const options = {
          after,
          snapshot,
          schemaVersion,
          consistency: level,
          allowedLevels,
          onMayMissAccess,
        };
        const request = { keyspace: model.name, ...select(args), ...options };
        events = await context.changes.subscribe(principal, request);
        if (where)
          isShown = (entry) => matchesAsShown(model, entry, () => where.own(model, args).filter);
      }
      // The meter counts the values that the event's relations read.
      return mapMetered(events, context, (event, responseSize) =>
        toModelEvent(event, { caller: principal, options: { level }, responseSize }, isShown),
      );
    },
  };
}

interface FilterRequest extends Omit<LiveScope, 'models'> {
  readonly model: string;
  readonly where: NonNullable<SubscriptionField['where']>;
  readonly args: Arguments;
}

/** The arguments of an index on a list may have no equivalent filter. Its window is then ignored. */
function needsFilter(
  model: Model,
  { where, args, context }: Omit<FilterRequest, 'model' | 'level'>,
): boolean {
  if ((args[where.argument] ?? null) !== null) return true;
  try {
    return context.liveWindow !== undefined && Boolean(where.own(model, args));
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}

/** Returns a function that gives the filter under the tenant's current schema, or the last one that could be read. */
async function followSchema(
  request: FilterRequest,
  info: FilterScope['info'],
): Promise<() => Promise<LiveFilter>> {
  const { schemas, principal } = request.context;
  const find = async () => schemas.getFresh(principal.tenant) ?? schemas.find(principal.tenant);
  const first = await find();
  let filter = createFilter(request, first, info);
  let version = first?.version;
  return async () => {
    const pushed = await find().catch(() => undefined);
    if (pushed === undefined || pushed?.version === version) return filter;
    version = pushed?.version;
    return (filter = createFilter(request, pushed));
  };
}

function createFilter(
  { model: name, where, args, level, context }: FilterRequest,
  pushed: PushedSchema | null,
  info?: FilterScope['info'],
): LiveFilter {
  const models = new Map(pushed?.compiled.models.map((one) => [one.name, one]));
  const model = models.get(name);
  if (!model) throw keyspaceNotFound(name);
  const { argument, own } = where;
  const scope = { models, principal: context.principal, argument, info };
  const query = own(model, args);
  const filter = allOf([query.filter, toFilter(model, args[argument], scope)]);
  const { liveWindow } = context;
  const order = toOrder(model, liveWindow?.orderBy);
  const window = liveWindow && { ...liveWindow, order: order.length > 0 ? order : query.order };
  const live = toLiveFilter({ model, filter, window }, { context, models, level });
  reportLivePlan(context, model, filter, live.sources);
  return live;
}

/** The feed selects a record in conflict by any of its versions, but the client sees only one. */
function matchesAsShown(model: Model, entry: Entry, filter: () => Filter): boolean {
  if (entry.live.length < 2 || entry.keyspace.conflicts !== 'SIBLINGS') return true;
  return matches(filter(), toRow(model.shape, entry), () => undefined) !== false;
}

function toModelEvent(event: ChangeEvent, call: Call, isShown: (entry: Entry) => boolean): object {
  if (event.__typename !== 'EntryChanged' && event.__typename !== 'EntryLeft') return event;
  if (event.__typename === 'EntryLeft') return { __typename: 'EntryLeft', event, id: event.key };
  const { entry } = event;
  if (!isShown(entry)) return { __typename: 'EntryLeft', event, id: entry.key };
  if (entry.live.length > 0) return { __typename: 'EntryChanged', event, call };
  const revision = pastOf(entry.cell).size > 0 ? revisionOf(entry.cell) : null;
  return { __typename: 'EntryLeft', event, id: entry.key, revision };
}

/** Names an event's type when it is sent, because a push may have changed that name since the subscription started. */
export function eventTypeResolver(
  model: Model,
): (event: Pick<ChangeEvent, '__typename'>) => string {
  const { changed, left } = typesOf(model);
  return ({ __typename: type }) => {
    if (type === 'EntryChanged') return changed;
    return type === 'EntryLeft' ? left : generatedName(model, type);
  };
}

interface ModelEvent {
  readonly event: EntryChangedEvent;
  readonly call: Call;
}

// The feed signs cursors and sessions only when they are read.
export const leftResolvers = {
  cursor: sourceOnly(({ event }: ModelEvent) => event.cursor),
  transactionId: sourceOnly(({ event }: ModelEvent) => event.transaction ?? null),
};

const session = sourceOnly(({ event }: ModelEvent) => event.session);

/** Decodes the record here, because a push may have changed the model since the subscription started. */
export function changedResolvers(model: Model): FieldResolvers {
  const { names, shape } = model;
  const record = sourceOnly(({ event, call }: ModelEvent) =>
    toRecord(shape, event.entry, {
      call,
      get session() {
        return event.session;
      },
    }),
  );
  const others = Object.entries({ ...leftResolvers, session }).map(
    ([field, resolver]) => [besideRecord(model, field), resolver] as const,
  );
  return { ...Object.fromEntries(others), [names.one]: record };
}
