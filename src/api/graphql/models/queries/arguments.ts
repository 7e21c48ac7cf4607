import { badInput, type StoreError } from '../../../../base/errors.ts';
import { exactScalarOf } from '../../../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Field, Model, Relation } from '../../../../data/models/model.ts';
import { nameBeside } from '../../../../data/models/names.ts';
import { collationOf } from '../../../../data/queries/collation.ts';
import { everything, type Filter, type Order, type Path } from '../../../../data/queries/query.ts';
import type { GroupList, Scalar } from '../../../../data/queries/query.ts';
import { parseSearch } from '../../../../replication/indexing/words.ts';
import type { Principal } from '../../../../security/tenancy/principal.ts';
import { parseExactValue } from '../../../compiler/exact-scalars.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import { checkSupplied, type FieldCall } from '../../supplied-variables.ts';
import { decodeLeaf, Misfit } from '../../../query-runner/decode-values.ts';
import { fieldsOf, isComparable, isToMany, operatorsOf, type Operator } from './fields.ts';
import { checkFilterSize, checkFoldedSize, isObject, queryLimits } from './filter-size.ts';
import { apiShapeOf, memberName } from '../../../../data/models/aliases.ts';
import { conversionOf, toStoredLeaf } from '../../../../data/models/stored-forms.ts';
import { convert, toDateBound } from '../../../../base/json/conversions.ts';

export interface FilterScope {
  readonly models: ReadonlyMap<string, Model>;
  /** The credential must have access to every model that the filter reads. */
  readonly principal: Principal;
  /** The field that has the argument, if the filter comes from a GraphQL document. */
  readonly info?: FieldCall | undefined;
  /** The name of the argument, if an index has a field named `where`. See `nameBeside`. */
  readonly argument?: string | undefined;
}

/** A record, or an embedded value at `path` in it. */
interface Subject {
  readonly model: Model;
  readonly path: Path;
  readonly fields: readonly Field[];
}

/**
 * Converts a `where` argument. Null and undefined match everything. It checks types as well, because extensions pass
 * values that GraphQL has not coerced. Throws BAD_USER_INPUT or FORBIDDEN.
 */
export function toFilter(model: Model, where: unknown, scope: FilterScope): Filter {
  if (where === undefined || where === null) return everything;
  const { info, argument = 'where' } = scope;
  checkFilterSize(where, argument);
  if (info)
    checkSupplied(
      info,
      [argument],
      'pass the whole filter as a variable and leave this condition out',
    );
  const filter = readFilter(recordOf(model), where, argument, scope);
  checkFoldedSize(filter, argument);
  return filter;
}

/** Converts an `orderBy` argument. Throws BAD_USER_INPUT. */
export function toOrder(model: Model, orderBy: unknown, argument = 'orderBy'): readonly Order[] {
  if (orderBy === undefined || orderBy === null) return [];
  const elements = listOf(orderBy);
  checkFieldCount(elements.length, argument);
  return elements.map((one, index) => readOrder(recordOf(model), one, `${argument}[${index}]`));
}

/** Converts the `orderBy` argument of `groups`. Throws BAD_USER_INPUT. */
export function toGroupOrder(orderBy: unknown): Omit<GroupList, 'first'> {
  const elements = listOf(orderBy ?? []);
  checkFieldCount(elements.length, 'orderBy');
  const order = elements.map((element, index) => {
    const at = `orderBy[${index}]`;
    const [name, value] = onlyMember(element, at, '[{ count: DESC }, { key: ASC }]');
    if (name !== 'count' && name !== 'key') throw unknownMember(`${at}.${name}`, ['count', 'key']);
    return { name, direction: toDirection(value, `${at}.${name}`) };
  });
  // Keys are unique, so a count after the key decides nothing.
  return {
    byCount: order[0]?.name === 'count' ? order[0].direction : undefined,
    byKey: order.find(({ name }) => name === 'key')?.direction ?? 'ASC',
  };
}

export function checkFieldCount(value: number, argument: string): void {
  const limit = queryLimits.fields;
  if (value <= limit) return;
  const message = `Argument "${argument}" has too many fields: ${value} (limit ${limit}).`;
  throw badInput(message, argument, { limit, value });
}

/** Returns how filters and orders refer to a field of a record, or of the embedded value at `parent`. */
export function onField(field: Field, parent: Path = []): Omit<Order, 'direction'> {
  return { path: [...parent, memberName(field)], ...collationOf(field) };
}

export function allOf(filters: readonly Filter[]): Filter {
  const parts: Filter[] = [];
  for (const filter of filters) parts.push(...(filter.kind === 'and' ? filter.filters : [filter]));
  const [only] = parts;
  return only && parts.length === 1 ? only : { kind: 'and', filters: parts };
}

const not = (filter: Filter): Filter => ({ kind: 'not', filter });

const recordOf = (model: Model): Subject => ({ model, path: [], fields: fieldsOf(model) });

function embeddedIn({ model, path }: Subject, field: Field): Subject {
  const fields = apiShapeOf(model).objects[namedTypeOf(field.type).name] ?? [];
  return { model, path: [...path, memberName(field)], fields };
}

function readFilter(subject: Subject, input: unknown, at: string, scope: FilterScope): Filter {
  const { model, path, fields } = subject;
  const isEmbedded = path.length > 0;
  const relations = isEmbedded ? [] : model.relations;
  const read = ([name, value]: readonly [string, unknown]): Filter => {
    const here = `${at}.${name}`;
    const field = fields.find((candidate) => candidate.name === name);
    if (field?.type.kind === 'object')
      return readFilter(embeddedIn(subject, field), value, here, scope);
    if (field) return readOperators(subject, field, value, here);
    const relation = relations.find((candidate) => candidate.name === name);
    if (relation) return readRelation({ model, relation }, value, here, scope);
    const members = [...fields, ...relations];
    const operators = isEmbedded ? ['and', 'or', 'not', 'isNull'] : ['and', 'or', 'not'];
    const names = operators.map((operator) => nameBeside(members, operator));
    const operator = operators[names.indexOf(name)];
    if (!operator) throw unknownMember(here, [...members.map((one) => one.name), ...names]);
    if (operator === 'isNull') return readIsNull(path, value, here);
    if (operator === 'not') return not(readFilter(subject, value, here, scope));
    const filters = listOf(given(value, here)).map((one, index) =>
      readFilter(subject, one, `${here}[${index}]`, scope),
    );
    return operator === 'and' ? allOf(filters) : { kind: 'or', filters };
  };
  const members = membersOf(input, at);
  if (isEmbedded && members.length === 0) throw noCondition(at, 'isNull');
  return allOf(members.map(read));
}

function readRelation(
  { model, relation }: { readonly model: Model; readonly relation: Relation },
  input: unknown,
  at: string,
  scope: FilterScope,
): Filter {
  const target = scope.models.get(relation.model);
  if (!target) throw new Error(`the relation ${relation.name} has no model`);
  authorizeKeyspace(scope.principal, target.name);
  const related = (value: unknown, here: string): Filter => ({
    kind: 'related',
    relation: relation.name,
    filter: readFilter(recordOf(target), value, here, scope),
  });
  if (!isToMany(model, relation)) {
    if (input !== null) return related(input, at);
    throw invalid(at, `is null. To match records without one, write not: { ${relation.name}: {} }`);
  }
  const filters = membersOf(input, at).map(([name, value]) => {
    const here = `${at}.${name}`;
    if (name !== 'some' && name !== 'none') throw unknownMember(here, ['some', 'none']);
    return name === 'some' ? related(value, here) : not(related(value, here));
  });
  if (filters.length === 0) throw noCondition(at, 'some');
  return allOf(filters);
}

function readOperators(subject: Subject, field: Field, input: unknown, at: string): Filter {
  const allowed = operatorsOf(field.type);
  const members = membersOf(input, at);
  const option = members.find(([name]) => name === 'ignoreCase')?.[1] ?? false;
  const own = onField(field, subject.path);
  const on = toBoolean(option, `${at}.ignoreCase`) ? { ...own, ignoreCase: true } : own;
  const filters = members.flatMap(([name, value]): Filter | [] => {
    const here = `${at}.${name}`;
    const operator = name as Operator;
    if (!allowed.includes(operator)) throw unknownMember(here, allowed);
    // A subscription's arguments can be from before the field became a Date.
    const isFormerTime = conversionOf(field.type) === 'date';
    const operand = (one: unknown): Scalar =>
      toOperand(subject.model, field, isFormerTime ? toDateBound(name, one) : one, here);
    switch (operator) {
      case 'ignoreCase':
        return [];
      case 'isNull':
        return readIsNull(on.path, value, here);
      case 'matches':
        return readSearch(on.path, String(operand(value)));
      case 'eq':
      case 'ne': {
        const equal: Filter =
          value === null
            ? { kind: 'isNull', path: on.path }
            : { kind: 'in', ...on, values: [operand(value)] };
        return operator === 'eq' ? equal : not(equal);
      }
      case 'in':
      case 'notIn': {
        const listed: Filter = { kind: 'in', ...on, values: listOf(value).map(operand) };
        return operator === 'in' ? listed : not(listed);
      }
      default:
        // `allowed` has only the operators that fit the operand's type.
        return { kind: operator, ...on, value: operand(value) } as Filter;
    }
  });
  // JSON drops an undefined member, so this is what `{ eq: undefined }` becomes in a variable.
  if (filters.length === 0) throw noCondition(at, allowed[0] ?? 'isNull');
  return allOf(filters);
}

function readSearch(path: Path, text: string): Filter {
  const { words, prefix } = parseSearch(text);
  return words.length === 0 && prefix === undefined
    ? everything
    : { kind: 'matches', path, value: text };
}

function readIsNull(path: Path, value: unknown, at: string): Filter {
  const filter: Filter = { kind: 'isNull', path };
  return toBoolean(given(value, at), at) ? filter : not(filter);
}

function toBoolean(value: unknown, at: string): boolean {
  if (typeof value === 'boolean') return value;
  throw invalid(at, 'must be true or false');
}

/** Checks and converts a scalar or an enum value, other than JSON. Throws BAD_USER_INPUT. */
export function toOperand(
  { shape }: Model,
  { type }: Pick<Field, 'type'>,
  value: unknown,
  at: string,
): Scalar {
  const plain = value instanceof Date ? value.toJSON() : given(value, at);
  const exact = exactScalarOf(type);
  const stored = (exact && parseExactValue(exact, plain)) ?? plain;
  try {
    return decodeLeaf(
      shape,
      namedTypeOf(type),
      toStoredLeaf(type, convert(conversionOf(type), stored)),
    ) as Scalar;
  } catch (error) {
    // The message quotes the value, which an extension may have taken from a hidden record.
    throw error instanceof Misfit ? invalid(at, error.requirement) : error;
  }
}

function readOrder(subject: Subject, input: unknown, at: string): Order {
  const [name, value] = onlyMember(input, at, '[{ due: DESC }, { title: ASC }]');
  const here = `${at}.${name}`;
  const sortable = subject.fields.filter(
    ({ type }) => isComparable(type) || type.kind === 'object',
  );
  const field = sortable.find((candidate) => candidate.name === name);
  if (!field)
    throw unknownMember(
      here,
      sortable.map((one) => one.name),
    );
  if (field.type.kind === 'object') return readOrder(embeddedIn(subject, field), value, here);
  return { ...onField(field, subject.path), direction: toDirection(value, here) };
}

function onlyMember(input: unknown, at: string, example: string): readonly [string, unknown] {
  const members = isObject(input) ? Object.entries(input) : [];
  if (members[0] && members.length === 1) return members[0];
  throw invalid(
    at,
    `must name exactly one field; got ${members.length}. The members of an object have no order, so write a list such as ${example}`,
  );
}

function toDirection(value: unknown, at: string): Order['direction'] {
  if (value === 'ASC' || value === 'DESC') return value;
  throw invalid(at, 'must be ASC or DESC');
}

/** Like GraphQL, takes a single value as a list of one. */
function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? Array.from(value as unknown[]) : [value];
}

function membersOf(input: unknown, at: string): readonly (readonly [string, unknown])[] {
  const value = given(input, at);
  const prototype: unknown = Object.getPrototypeOf(value);
  // An array, a Map or a promise would seem to have no conditions, and so match everything.
  if (isObject(value) && (prototype === null || Object.getPrototypeOf(prototype) === null))
    return Object.entries(value);
  throw invalid(at, 'must be an object of conditions, such as { eq: "a" } for a field');
}

function given(value: unknown, at: string): unknown {
  if (value === undefined) throw invalid(at, 'is undefined. Give it a value, or leave it out');
  if (value !== null) return value;
  throw invalid(
    at,
    'is null. Leave out the whole field to match every record, or use { isNull: true } to match a missing value',
  );
}

function noCondition(at: string, example: string): StoreError {
  return invalid(at, `has no condition. Add one, such as "${example}", or leave the field out`);
}

export function unknownMember(at: string, expected: readonly string[]): StoreError {
  return invalid(at.slice(0, 256), `is unknown. Expected one of: ${expected.join(', ')}`);
}

function invalid(at: string, problem: string): StoreError {
  return badInput(`Argument "${at}" ${problem}.`, at);
}
