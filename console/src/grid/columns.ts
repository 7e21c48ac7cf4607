import { toCurrentForm } from '../../../src/data/models/stored-forms.ts';
import { isDecimal } from '../../../src/base/json/decimal.ts';
import { memberSpans, rootSource } from '../../../src/base/json/source.ts';
import { isDecimalType } from '../../../src/data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../src/data/models/field-types.ts';
import type { Field, RecordShape } from '../../../src/data/models/model.ts';
import { fieldValue } from '../data/field-values.ts';
import { childPath, namesIn } from '../../../src/base/json/pointer.ts';
import { isObject } from '../data/versions.ts';
import { valueAt } from './rows.ts';
import type { Source } from './source.ts';
import { currentName } from '../../../src/data/models/current-names.ts';

export interface Column {
  /** A JSON Pointer. It is empty for the column of values that are not objects. */
  readonly path: string;
  readonly label: string;
  /** The index field that sorts and filters the column, such as `/tags/*`. Undefined if there can be none. */
  readonly indexPath: string | undefined;
  /** Set for a nested field that an index reads. It is edited through its parent's column. */
  readonly isNested?: true;
  readonly field?: Field;
  /** The shape that `field` belongs to. */
  readonly shape?: RecordShape;
}

/** The top-level paths that were found in values, in order of appearance, and whether each held a list. */
export type Observed = ReadonlyMap<string, boolean>;

/** A value that is used as a map can have thousands of members. */
export const maxColumns = 60;

/** Adds the fields of some values. It never removes or reorders one, so columns stay put while rows change. */
export function observe(previous: Observed, texts: readonly string[]): Observed {
  const found = new Map(previous);
  const add = (path: string, firstChar: string | undefined): void => {
    if (found.has(path) || found.size <= maxColumns)
      found.set(path, found.get(path) === true || firstChar === '[');
  };
  for (const { text, span } of texts.map(rootSource)) {
    if (text[span.start] !== '{') add('', text[span.start]);
    for (const [name, { start }] of memberSpans(text, span)) add(childPath('', name), text[start]);
  }
  return found;
}

/** `added` names the fields that the user has added, which may have no value yet. */
export function columnsOf(
  { model, indexes }: Pick<Source, 'model' | 'indexes'>,
  observed: Observed,
  added: readonly string[] = [],
): readonly Column[] {
  const indexed = new Set(indexes.flatMap(({ fields }) => fields));
  const own = model ? typedColumns(model.shape) : untypedColumns(observed, indexed, added);
  const nested = [...indexed].filter((path) => !own.some(({ indexPath }) => indexPath === path));
  return [
    ...own,
    ...nested
      .filter((path) => !own.some((column) => column.path === path))
      .map((path): Column => ({ path, label: labelOf(path), indexPath: path, isNested: true })),
  ];
}

export function typedColumns(shape: RecordShape): readonly (Column & { readonly field: Field })[] {
  return shape.fields.map((field) => ({ ...typedColumn(field), field, shape }));
}

function typedColumn(field: Field): Column {
  const path = `/${field.name}`;
  const { kind, name } = namedTypeOf(field.type);
  const isIndexable = kind !== 'object' && name !== 'JSON';
  const indexPath = field.type.kind === 'list' ? `${path}/*` : path;
  return { path, label: currentName(field), indexPath: isIndexable ? indexPath : undefined };
}

function untypedColumns(
  observed: Observed,
  indexed: ReadonlySet<string>,
  added: readonly string[],
): readonly Column[] {
  const paths = new Set([
    ...[...observed.keys()].slice(0, maxColumns),
    ...[...indexed]
      .map((path) => path.replace(/\/\*$/, ''))
      .filter((path) => namesIn(path).length <= 1),
    ...added.map((name) => childPath('', name)),
  ]);
  return [...paths].map((path) => {
    const isList = !indexed.has(path) && (indexed.has(`${path}/*`) || observed.get(path) === true);
    const indexPath = isList ? `${path}/*` : path;
    const isIndexable = path !== '/' && path !== '/*';
    return { path, label: labelOf(path), indexPath: isIndexable ? indexPath : undefined };
  });
}

function labelOf(path: string): string {
  if (path === '') return 'Value';
  return namesIn(path).join('.') || '""';
}

/** Returns the name under which the grid shows an index field. */
export function indexLabel(columns: readonly Column[], indexPath: string): string {
  return columns.find((column) => column.indexPath === indexPath)?.label ?? labelOf(indexPath);
}

/** Returns whether a value can have this column: an object has fields, and any other value has only itself. */
export function appliesTo({ path }: Column, json: string): boolean {
  return isObject(json) === (path !== '');
}

const setterReasons = {
  createdBy: 'This field records who created the row, and cannot change.',
  createdAt: 'This field records when the row was created, and cannot change.',
  updatedAt: 'The gateway sets this field whenever the row changes.',
} as const;

/** Returns why a model forbids editing this column of an existing row, or undefined if it does not. */
export function readOnlyReason({ field }: Column): string | undefined {
  if (field?.setTo) return setterReasons[field.setTo];
  return field?.isImmutable && 'This field is set when the row is created, and cannot change.';
}

export function isTime({ field }: Column): boolean {
  return field?.type.kind === 'scalar' && field.type.name === 'DateTime';
}

/** Shortens the stored form of a DateTime, such as `2027-03-09 14:30 UTC`. Returns undefined for any other value. */
export function shortTime(column: Column, json: string | undefined): string | undefined {
  if (!isTime(column)) return undefined;
  const [, date, time] = /^"(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d\.\d{3})Z"$/.exec(json ?? '') ?? [];
  return time && `${date} ${time.replace(/(?::00)?\.000$/, '')} UTC`;
}

/** Returns a Decimal or a BigInt as the number that its string holds. Returns any other value as it is. */
export function unquoteDecimal({ field }: Column, json: string | undefined): string | undefined {
  const digits = json?.slice(1, -1);
  const isNumber = field && isDecimalType(field.type) && json?.startsWith('"') && isDecimal(digits);
  return isNumber ? digits : json;
}

/** Returns the JSON text of a cell, or undefined if the field is missing. */
export function cellOf(column: Column, json: string): string | undefined {
  return column.isNested
    ? fieldValue(json, column.path)
    : inCurrentForm(column, valueAt(json, column.path));
}

/** Returns a stored value as the typed API shows it after a change of type, or the renaming of an enum value. */
export function inCurrentForm(
  { field, shape }: Column,
  json: string | undefined,
): string | undefined {
  return json && field && shape ? toCurrentForm(shape, json, field.type) : json;
}
