import { getArgumentValues, getNamedType, assertObjectType } from 'graphql';
import type { FieldNode, GraphQLResolveInfo } from 'graphql';
import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { Aggregate, Group, GroupList, Path } from '../../../../data/queries/query.ts';
import type {
  GroupedSummary,
  Inclusion,
  Summary,
  SummaryRequest,
} from '../../../../data/queries/query.ts';
import { maxGroups } from '../../../../data/queries/summarizer.ts';
import { checkInteger } from '../../../../data/service/request/validation.ts';
import { selectedFields } from '../../documents/selected-fields.ts';
import { checkFieldCount, toGroupOrder, unknownMember } from './arguments.ts';
import { fieldsOf, groupFieldsOf, pageFields, summaryFields } from './fields.ts';
import { memberName } from '../../../../data/models/aliases.ts';

export const aggregateOperators = ['sum', 'avg', 'min', 'max'] as const;

/** The page and summaries that a document selects on a connection. */
export interface Selection {
  readonly needsPage: boolean;
  /** One pass for each grouping, or one in all if there is none. Empty if no summary is selected. */
  readonly requests: readonly SummaryRequest[];
}

const onlyPage: Selection = { needsPage: true, requests: [] };

/** Only executions with the same `@skip` and `@include` results share `fieldNodes`. */
const withoutSummaries = new WeakSet<readonly FieldNode[]>();

/** Looks ahead from a connection field, so that one pass computes everything that is selected below it. */
export function selectionOf(model: Model, info: GraphQLResolveInfo): Selection {
  const { fieldNodes, fragments, variableValues: variables } = info;
  if (withoutSummaries.has(fieldNodes)) return onlyPage;
  const below = (nodes: readonly FieldNode[]): FieldNode[] =>
    nodes.flatMap(({ selectionSet }) =>
      selectionSet ? [...selectedFields(selectionSet, { fragments, variables })] : [],
    );
  const selected = below(fieldNodes);
  if (named(selected, summaryFields).length === 0) {
    withoutSummaries.add(fieldNodes);
    return onlyPage;
  }
  const groups = named(selected, ['groups']);
  const statistics = below(named([...selected, ...below(groups)], ['aggregate']));
  const aggregates = aggregateOperators.flatMap((operator) => {
    const names = new Set(below(named(statistics, [operator])).map(({ name }) => name.value));
    const members = fieldsOf(model).flatMap((field) =>
      names.has(field.name) ? memberName(field) : [],
    );
    return [...new Set(members)].map((member) => ({ operator, path: [member] }));
  });
  const argumentsOf = (node: FieldNode) => {
    const definition = assertObjectType(getNamedType(info.returnType)).getFields()[node.name.value];
    return definition ? getArgumentValues(definition, node, variables) : {};
  };
  const upTo = Math.max(
    1,
    ...named(selected, ['totalCount']).map((node) => toUpTo(argumentsOf(node))),
  );
  const mayStop = aggregates.length === 0 && upTo < Infinity;
  const passes = new Map<string, { groupBy: readonly Path[]; lists: Map<string, GroupList> }>();
  for (const node of groups) {
    const args = argumentsOf(node);
    const [groupBy, list] = [toGroupBy(model, args['by'], 'by'), toGroupList(args)];
    const lists = passes.get(groupBy.join())?.lists ?? new Map<string, GroupList>();
    passes.set(groupBy.join(), { groupBy, lists: lists.set(groupListName(groupBy, list), list) });
  }
  const requests = [...passes.values()].map(({ groupBy, lists }) => ({
    aggregates,
    groupBy,
    groupLists: [...lists.values()],
  }));
  return {
    needsPage: named(selected, pageFields).length > 0,
    requests: requests.length > 0 ? requests : [{ aggregates, ...(mayStop && { upTo }) }],
  };
}

function named(nodes: readonly FieldNode[], names: readonly string[]): FieldNode[] {
  return nodes.filter(({ name }) => names.includes(name.value));
}

/** Converts the argument of `totalCount`, or returns Infinity without it. Throws BAD_USER_INPUT. */
export function toUpTo(args: { upTo?: unknown }): number {
  const upTo = (args.upTo ?? undefined) as number | undefined;
  return checkInteger('upTo', upTo, { min: 1, max: 2 ** 31 - 1 }) ?? Infinity;
}

/** Converts a list of values of the model's `Field` enum. Throws BAD_USER_INPUT. */
export function toGroupBy(model: Model, by: unknown, argument: string): readonly Path[] {
  const values = [...new Set(by as readonly string[])];
  if (values.length === 0)
    throw badInput(
      `Argument "${argument}" needs a field. For one summary of all matches, use "totalCount" and "aggregate".`,
      argument,
    );
  checkFieldCount(values.length, argument);
  const fields = groupFieldsOf(model);
  return values.map((value) => {
    const field = fields.get(value);
    if (!field) throw unknownMember(`${argument}.${value}`, [...fields.keys()]);
    return [memberName(field)];
  });
}

/** Converts the `orderBy` and `first` arguments of `groups`. Throws BAD_USER_INPUT. */
export function toGroupList(args: { orderBy?: unknown; first?: unknown }): GroupList {
  const first = (args.first ?? undefined) as number | undefined;
  return {
    ...toGroupOrder(args.orderBy),
    first: checkInteger('first', first, { min: 0, max: maxGroups }),
  };
}

/** Returns a name that two `groups` fields share if they have the same result. */
export function groupListName(groupBy: readonly Path[] = [], list?: GroupList): string {
  return list ? `${groupBy.join()} ${list.byCount} ${list.byKey} ${list.first}` : '';
}

type ByField = Readonly<Record<string, Summary['values'][number]>>;

export type AggregateView = Readonly<Record<Aggregate['operator'], ByField>>;

/** A summary in the shape of the API. */
export interface SummaryView {
  readonly inclusion: Inclusion | undefined;
  readonly totalCount: number;
  readonly aggregate: AggregateView;
  readonly groups: readonly {
    readonly key: ByField;
    readonly count: number;
    readonly aggregate: AggregateView;
  }[];
}

/** Fails only the field that reads it. */
const overflowedSum: PropertyDescriptor = {
  enumerable: true,
  get() {
    const message = `The sum is outside the range of a Float (limit ${Number.MAX_VALUE}). Narrow "where", or select "avg" and "totalCount".`;
    throw badInput(message, 'sum', { limit: Number.MAX_VALUE });
  },
};

export function toSummaryView(
  { aggregates, groupBy = [] }: SummaryRequest,
  summary: GroupedSummary,
  groups: readonly Group[] = [],
): SummaryView {
  const aggregateOf = ({ values }: Summary): AggregateView => {
    const view: Record<Aggregate['operator'], Record<string, ByField[string]>> = {
      sum: {},
      avg: {},
      min: {},
      max: {},
    };
    aggregates.forEach(({ operator, path }, at) => {
      const value = values[at] ?? null;
      if (value !== Infinity && value !== -Infinity) view[operator][path.join()] = value;
      else Object.defineProperty(view[operator], path.join(), overflowedSum);
    });
    return view;
  };
  return {
    inclusion: summary.inclusion,
    totalCount: summary.count,
    aggregate: aggregateOf(summary),
    groups: groups.map((group) => ({
      key: Object.fromEntries(groupBy.map((path, at) => [path.join(), group.key[at] ?? null])),
      count: group.count,
      aggregate: aggregateOf(group),
    })),
  };
}
