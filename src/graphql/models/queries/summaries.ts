import { getArgumentValues, getNamedType, assertObjectType } from 'graphql';
import type { FieldNode, GraphQLResolveInfo } from 'graphql';
import { badInput } from '../../../errors.ts';
import type { Model } from '../../../models/model.ts';
import type { Aggregate, Group, Path, Summary, SummaryRequest } from '../../../queries/query.ts';
import { selectedFields } from '../../documents/selected-fields.ts';
import { checkFieldCount, unknownMember } from './arguments.ts';
import { fieldsOf, groupFieldsOf, pageFields, summaryFields } from './fields.ts';
import { memberName } from '../../../models/aliases.ts';

export const aggregateOperators = ['sum', 'avg', 'min', 'max'] as const;

/** What a document selects on a connection. */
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
  const definition = assertObjectType(getNamedType(info.returnType)).getFields()['groups'];
  const groupings = groups.map((node) =>
    toGroupBy(model, definition && getArgumentValues(definition, node, variables)['by'], 'by'),
  );
  const distinct = [...new Map(groupings.map((paths) => [paths.join(), paths])).values()];
  return {
    needsPage: named(selected, pageFields).length > 0,
    requests:
      distinct.length > 0 ? distinct.map((groupBy) => ({ aggregates, groupBy })) : [{ aggregates }],
  };
}

function named(nodes: readonly FieldNode[], names: readonly string[]): FieldNode[] {
  return nodes.filter(({ name }) => names.includes(name.value));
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

type ByField = Readonly<Record<string, Summary['values'][number]>>;

export type AggregateView = Readonly<Record<Aggregate['operator'], ByField>>;

/** A summary in the shape of the API. */
export interface SummaryView {
  readonly totalCount: number;
  readonly aggregate: AggregateView;
  readonly groups: readonly {
    readonly key: ByField;
    readonly count: number;
    readonly aggregate: AggregateView;
  }[];
}

export function toSummaryView(
  { aggregates, groupBy = [] }: SummaryRequest,
  summary: Summary & { readonly groups?: readonly Group[] | undefined },
): SummaryView {
  const aggregateOf = ({ values }: Summary): AggregateView => {
    const view: Record<Aggregate['operator'], Record<string, ByField[string]>> = {
      sum: {},
      avg: {},
      min: {},
      max: {},
    };
    aggregates.forEach(
      ({ operator, path }, at) => (view[operator][path.join()] = values[at] ?? null),
    );
    return view;
  };
  return {
    totalCount: summary.count,
    aggregate: aggregateOf(summary),
    groups: (summary.groups ?? []).map((group) => ({
      key: Object.fromEntries(groupBy.map((path, at) => [path.join(), group.key[at] ?? null])),
      count: group.count,
      aggregate: aggregateOf(group),
    })),
  };
}
