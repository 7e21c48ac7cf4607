/** Evaluates `where` and `orderBy` as a gateway does. Both sides must match `test/fixtures/filters.json`. */
import { foldAccents, foldCase } from '../../sync/fold-case.ts';
import type { IndexValue, Position } from '../../sync/index-order.ts';
import { compareKeys } from '../../sync/key-order.ts';
import {
  membersOf,
  nameBeside,
  namedTypeOf,
  type Field,
  type Model,
  type Values,
} from './catalog.ts';
import { decimalKey, isDecimalType } from './decimal.ts';
import { compileSearch } from './search.ts';
import { toStoredLeaf } from './stored-forms.ts';
import { coerce } from './values.ts';

/** Returns undefined if the result depends on related records, which only a gateway can decide. */
type Test = (value: unknown) => boolean | undefined;

export interface Filter {
  readonly matches: Test;
  /** The models of the relations that the filter names. */
  readonly related: readonly string[];
}

const idField: Field = { name: 'id', type: { kind: 'scalar', name: 'ID' }, isRequired: true };

/** Returns a stored field of a model, or its `id`. */
export function fieldOf({ shape }: Model, name: string): Field | undefined {
  return [idField, ...shape.fields].find((field) => field.name === name);
}

/** It accepts any input, because a query is watched before a gateway has validated it. */
export function compileFilter(model: Model, where: unknown): Filter {
  const related = new Set<string>();
  const testOf = (fields: readonly Field[], input: unknown, isRecord: boolean): Test => {
    const inner = (part: unknown): Test => testOf(fields, part, isRecord);
    const tests = givenMembers(input).map(([name, operand]): Test => {
      const field = fields.find((one) => one.name === name);
      const relation = isRecord && model.relations.find((one) => one.name === name);
      if (relation) related.add(relation.model);
      if (relation) return () => undefined;
      if (field) {
        const members = field.type.kind === 'object' && model.shape.objects[field.type.name];
        const test = members ? testOf(members, operand, false) : fieldTest(model, field, operand);
        return (value) => test(membersOf(value)[name] ?? null);
      }
      const taken = [...fields, ...(isRecord ? model.relations : [])].map((one) => one.name);
      if (name === nameBeside(taken, 'not')) return not(inner(operand));
      if (name === nameBeside(taken, 'isNull')) return (value) => (value === null) === operand;
      return join(name === nameBeside(taken, 'or'), [operand].flat().map(inner));
    });
    return join(false, tests);
  };
  const matches = testOf([idField, ...model.shape.fields], where, true);
  return { matches, related: [...related] };
}

function givenMembers(input: unknown): [string, unknown][] {
  return Object.entries(membersOf(input)).filter(([, value]) => (value ?? null) !== null);
}

/** Joins tests with "or" if `decisive` is true, and otherwise with "and". */
function join(decisive: boolean, tests: readonly Test[]): Test {
  return (value) => {
    const results = tests.map((test) => test(value));
    if (results.includes(decisive)) return decisive;
    return results.includes(undefined) ? undefined : !decisive;
  };
}

function not(test: Test): Test {
  return (value) => {
    const result = test(value);
    return result === undefined ? undefined : !result;
  };
}

function fieldTest(model: Model, field: Field, input: unknown): Test {
  const { ignoreCase, ...operators } = membersOf(input);
  const fold = ignoreCase === true && !field.isCaseInsensitive ? folded : comparableOf(field);
  const valueOf = (operand: unknown) => fold(coerce(model, namedTypeOf(field.type), operand));
  const tests = Object.entries(operators).flatMap(([name, operand]): Test[] => {
    if (operand === undefined || (operand === null && name !== 'eq' && name !== 'ne')) return [];
    if (name === 'isNull') return [(value) => (value === null) === operand];
    if (name === 'matches') return [searchTest(operand)];
    const operands = [operand].flat().map(valueOf);
    const isAmong = (value: unknown): boolean => operands.includes(fold(value));
    if (name === 'eq' || name === 'in') return [isAmong];
    if (name === 'ne' || name === 'notIn') return [not(isAmong)];
    if (name === 'has') return [(value) => Array.isArray(value) && value.some(isAmong)];
    const holds = comparisons.get(name);
    return [(value) => value !== null && holds?.(fold(value), operands[0] ?? null) === true];
  });
  return join(false, tests);
}

function searchTest(search: unknown): Test {
  const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
  const test = compileSearch(textOf(search));
  return (value) => test(textOf(value));
}

const comparisons = new Map<string, (value: IndexValue, operand: IndexValue) => boolean>([
  ['lt', (value, operand) => compareValues(value, operand) < 0],
  ['lte', (value, operand) => compareValues(value, operand) <= 0],
  ['gt', (value, operand) => compareValues(value, operand) > 0],
  ['gte', (value, operand) => compareValues(value, operand) >= 0],
  ['startsWith', (value, operand) => String(value).startsWith(String(operand))],
  ['contains', (value, operand) => String(value).includes(String(operand))],
]);

export interface Order {
  readonly locate: (record: Values) => Position;
  readonly compare: (a: Position, b: Position) => number;
}

/** Returns undefined if `orderBy` names no field. Ties sort by ID, in the direction of the last field. */
export function compileOrder(model: Model, orderBy: unknown): Order | undefined {
  const keysOf = (fields: readonly Field[], input: unknown): SortKey[] =>
    givenMembers(input).flatMap(([name, operand]) => {
      const field = fields.find((one) => one.name === name);
      const members = field?.type.kind === 'object' && model.shape.objects[field.type.name];
      const read = comparableOf(field);
      const keys = members
        ? keysOf(members, operand)
        : [{ read, sign: operand === 'DESC' ? -1 : 1 }];
      return keys.map((key) => ({ ...key, read: (value) => key.read(membersOf(value)[name]) }));
    });
  const keys = [orderBy].flat().flatMap((one) => keysOf(model.shape.fields, one));
  const last = keys.at(-1);
  if (!last) return undefined;
  return {
    locate(record) {
      const values = keys.map(({ read }) => read(record));
      return { term: JSON.stringify(values), key: record['id'] as string, values };
    },
    compare(a, b) {
      for (const [at, { sign }] of keys.entries()) {
        const order = compareValues(a.values?.[at] ?? null, b.values?.[at] ?? null);
        if (order !== 0) return sign * order;
      }
      return last.sign * compareKeys(a.key, b.key);
    },
  };
}

interface SortKey {
  readonly read: (value: unknown) => IndexValue;
  readonly sign: number;
}

/** Orders two values of one field: null first, false before true, and strings by their bytes. */
function compareValues(a: IndexValue, b: IndexValue): number {
  if (a === null || b === null) return Number(b === null) - Number(a === null);
  if (typeof a !== 'string' || typeof b !== 'string') return Number(a) - Number(b);
  return compareKeys(sortable(a), sortable(b));
}

/** The gateway sorts a lone surrogate right after U+FFFD. */
function sortable(text: string): string {
  return text.replace(/\p{Surrogate}/gu, (char) => `\ufffd\u0003${char.charCodeAt(0)}`);
}

function asValue(value: unknown): IndexValue {
  return (value ?? null) as IndexValue;
}

/** Returns the function that gives a field's values, or its elements, the form in which they compare. */
export function comparableOf(field: Field | undefined): (value: unknown) => IndexValue {
  if (field?.ignoresAccents)
    return (value) => (typeof value === 'string' ? foldAccents(value) : asValue(value));
  if (field?.isCaseInsensitive) return folded;
  const type = field && namedTypeOf(field.type);
  if (type?.storedValues) return (value) => asValue(toStoredLeaf(type, value));
  return type && isDecimalType(type) ? decimalKey : asValue;
}

/** Folds the case of a string. Other values stay as they are. */
export function folded(value: unknown): IndexValue {
  return typeof value === 'string' ? foldCase(value) : asValue(value);
}
