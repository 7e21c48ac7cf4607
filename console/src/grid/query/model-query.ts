import { elementTexts } from '../../../../src/base/json/source.ts';
import { namedTypeOf } from '../../../../src/data/models/field-types.ts';
import { nameBeside, rootFields } from '../../../../src/data/models/names.ts';
import type { ModelOperations, Operation } from '../../data/model-page.ts';
import type { Source } from '../source.ts';
import { isJsonList, takesList, takesText, type Filter, type GridQuery } from './grid-query.ts';
import { apiOperators, modelFields, parseOperand, unquote } from './model-fields.ts';
import type { ModelField, Operand } from './model-fields.ts';

type Model = NonNullable<Source['model']>;

interface Problem {
  readonly problem: string;
}

/** One element of `where`. */
interface Condition {
  readonly source: string;
  readonly variable?: { readonly name: string; readonly type: string; readonly json: string };
}

/**
 * Translates a query to operations of the model's typed API. Their text holds only names from the schema, and each
 * value is a variable of its own. So they never name a generated type, whose name gives way to the tenant's.
 */
export function toOperations(model: Model, query: GridQuery): ModelOperations | Problem {
  const fields = modelFields(model.shape);
  const conditions: Condition[] = [];
  // A field or relation can have the name of an operator, which then gets another one.
  const members = [...model.shape.fields, ...model.relations];
  for (const filter of query.filters) {
    const field = fields.find(({ path }) => path === filter.path);
    if (!field) return { problem: `${model.name} has no field ${filter.path}.` };
    // The suffix sends the variable as raw JSON text; see `serializeRequest`.
    const name = `value${conditions.length}Json`;
    const condition = toCondition(field, filter, { name, not: nameBeside(members, 'not') });
    if ('problem' in condition)
      return { problem: `Field ${field.names.join('.')}: ${condition.problem}` };
    conditions.push(condition);
  }
  const sorted = fields.find(({ path }) => path === (query.sort ?? '/id'));
  if (!sorted?.isSortable) return { problem: `${model.name} cannot be sorted by ${query.sort}.` };

  const variables = conditions.flatMap(({ variable }) => variable ?? []);
  const declared = [
    ...variables.map(({ name, type }) => `$${name}: ${type}`),
    '$prefix: String',
    '$consistency: ConsistencyLevel',
  ].join(', ');
  const all = `${nameBeside(members, 'and')}: [${conditions.map(({ source }) => source).join(', ')}]`;
  const args = `${conditions.length > 0 ? `where: { ${all} }, ` : ''}prefix: $prefix, consistency: $consistency`;
  const order = nest(sorted.names, query.isDescending ? 'DESC' : 'ASC');
  const operation = (text: string): Operation => ({
    text,
    variables: {
      ...Object.fromEntries(variables.map(({ name, json }) => [name, json])),
      ...(query.prefix !== '' && { prefix: query.prefix }),
    },
  });
  const { list, listChanged } = rootFields(model);
  return {
    page: operation(
      `query RecordIds(${declared}, $first: Int, $after: Cursor) { list: ${list}(${args}, orderBy: [${order}], first: $first, after: $after) { nodes { id } pageInfo { hasNextPage endCursor } } }`,
    ),
    total: operation(`query RecordTotal(${declared}) { list: ${list}(${args}) { totalCount } }`),
    changes: operation(
      `subscription RecordChanges(${declared}) { changes: ${listChanged}(${args}) { __typename ... on FeedGap { reason } } }`,
    ),
  };
}

function toCondition(
  field: ModelField,
  filter: Filter,
  { name, not }: Readonly<Record<'name' | 'not', string>>,
): Condition | Problem {
  const { operator, text, ignoresCase } = filter;
  if (text === 'null' && (operator === 'eq' || operator === 'ne'))
    return { source: nest([...field.names, field.isNullName], String(operator === 'eq')) };
  if (!field.operators.includes(operator) || (ignoresCase && !field.canIgnoreCase))
    return { problem: 'This condition does not fit the field’s type.' };
  const operand = takesList(operator)
    ? readList(field, text)
    : parseOperand(field, takesText(operator) ? text : unquote(text));
  if ('problem' in operand) return operand;
  const item = `${namedTypeOf(field.field.type).name}!`;
  const variable = { name, type: takesList(operator) ? `[${item}]!` : item, json: operand.json };
  const test = `${field.isList ? 'has' : apiOperators[operator]}: $${name}`;
  const source = nest(field.names, `{ ${test}${ignoresCase ? ', ignoreCase: true' : ''} }`);
  return { source: field.isList && operator === 'ne' ? nest([not], source) : source, variable };
}

function readList(field: ModelField, text: string): Operand {
  if (!isJsonList(text)) return { problem: 'Write the values as a JSON list.' };
  const items: string[] = [];
  for (const element of elementTexts(text.trim())) {
    const operand = parseOperand(field, unquote(element));
    if ('problem' in operand) return operand;
    items.push(operand.json);
  }
  return { json: `[${items.join(',')}]` };
}

/** Wraps a GraphQL value in one object for each name: `{ address: { city: ASC } }`. */
function nest(names: readonly string[], value: string): string {
  return names.reduceRight((inner, name) => `{ ${name}: ${inner} }`, value);
}
