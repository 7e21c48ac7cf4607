import { marked, phrase, type Phrase } from '../../../../base/errors.ts';
import { objectText } from '../../../../base/json/tree.ts';
import type { Field, FieldType, RecordShape } from '../../../../data/models/model.ts';
import { creationDefault, toStoredForm } from '../../../../data/models/stored-forms.ts';
import { mustBeStored } from '../../../../data/models/validation/misfit.ts';
import { truncate } from '../../output/printable.ts';
import {
  exportedExpiry,
  indexOfColumn,
  isNamed,
  joinKey,
  keyColumns,
  looseName,
  targetNames,
  warnAboutKey,
  type ColumnOptions,
} from '../columns.ts';
import { CellError, type DateOrder } from '../csv/dates.ts';
import { FileError } from '../decode.ts';
import { readExpiry } from '../expiry.ts';
import type { Notify } from '../notices.ts';
import { excerpt, shellQuote, withOptionAdvice, type FieldPath, type Row } from '../row.ts';
import { matchPaths, printPath } from './field-names.ts';
import type { ColumnFormats } from './column-formats.ts';
import { generatesIds, type NextId } from './row-ids.ts';
import { ValueReader, idOfNumber, isText, type ValueFormat } from './values.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import { currentName } from '../../../../data/models/current-names.ts';

export interface ModelOptions extends ColumnOptions, ValueFormat {
  readonly shape: RecordShape;
  /** From `--null`: the cells that stand for null. If there are none, the common spellings are detected. */
  readonly nullTexts: readonly string[];
  /** Columns in which only an empty cell is null. */
  readonly textColumns: readonly string[];
  readonly dateColumns: ReadonlyMap<string, DateOrder>;
  readonly notify: Notify;
  readonly nextId: NextId;
  readonly formats: ColumnFormats;
}

/** One value of a row. A literal cell was quoted, so it is never null in a text field. Undefined is null. */
export type Input =
  | { readonly json: string }
  | { readonly text: string; readonly isLiteral: boolean }
  | undefined;

interface Column {
  readonly name: string;
  readonly index: number;
  readonly path: FieldPath;
  readonly field: Field;
  readonly reader: ValueReader;
}

/** A column that cannot be imported. `isId` marks one that may still repeat the key. */
export interface Stray {
  readonly name: string;
  readonly index: number;
  readonly problem: Phrase;
  readonly isId?: true;
}

type Members = Map<Field, string | Members>;

const idType: FieldType = { kind: 'scalar', name: 'ID' };
const timeType: FieldType = { kind: 'scalar', name: 'DateTime' };

/**
 * Returns the indexes of the columns that hold a model's key, with -1 for each that is missing, or none if it is
 * generated.
 */
export function findKeyColumns(names: readonly string[], options: ModelOptions): readonly number[] {
  const { keyColumn, shape } = options;
  if (keyColumn !== undefined)
    return keyColumns(keyColumn, (name) => indexOfColumn(names, name) >= 0).map((name) =>
      findColumn(names, name),
    );
  const targets = targetNames(names, options).map((name) => name ?? '');
  const ownId = `${shape.name}Id`;
  const candidates = matchPaths(shape, ownId).length > 0 ? ['id'] : ['id', ownId];
  const found = candidates.map((name) => findColumn(targets, name)).find((index) => index >= 0);
  if (found !== undefined) return [found];
  return !generatesIds(shape) || hasExportedKey(targets, shape) ? [-1] : [];
}

/** Returns whether `--ignore id` discards the file's IDs, in whichever column or member they are. */
export function replacesIds({ shape, ignored }: ModelOptions): boolean {
  return !!shape.derivedFrom && ignored.some((name) => isNamed(name, 'id'));
}

/** Returns whether a column named `key` holds the ID, as in an export, and not a field. */
function hasExportedKey(names: readonly string[], shape: RecordShape): boolean {
  const has = (name: string): boolean => indexOfColumn(names, name) >= 0;
  if (!has('key')) return false;
  if (matchPaths(shape, 'key').length === 0) return true;
  // An export has the fields inside its value.
  const fills = (name: string): boolean =>
    idFieldsOf(shape).length > 0
      ? fillsIdField(name, shape)
      : name !== 'expiresAt' && matchPaths(shape, name).length > 0;
  const others = names.filter((name) => !isNamed(name, 'key') && !isNamed(name, 'value'));
  return (has('value') || has('siblings')) && !others.some(fills);
}

export function idFieldsOf({ derivedFrom, partitionBy }: RecordShape): readonly string[] {
  return derivedFrom ?? (partitionBy === undefined ? [] : [partitionBy]);
}

function fillsIdField(target: string, shape: RecordShape): boolean {
  return matchPaths(shape, target).some(
    ([field]) => field && idFieldsOf(shape).includes(field.name),
  );
}

/** Returns whether a column can be in the header of a table that has no IDs. */
export function fillsField(name: string, options: ModelOptions): boolean {
  const { shape, keyColumn } = options;
  const [target = ''] = targetNames([name], options);
  return keyColumn === undefined && generatesIds(shape) && matchPaths(shape, target).length > 0;
}

/**
 * Returns whether a column shows that its row is the header: it holds the ID, or the field from which IDs are
 * generated.
 */
export function identifiesRows(name: string, options: ModelOptions): boolean {
  const { shape } = options;
  const [index] = findKeyColumns([name], options);
  if (index !== undefined) return index >= 0;
  const [target = ''] = targetNames([name], options);
  return fillsIdField(target, shape);
}

function findColumn(names: readonly string[], name: string): number {
  const index = indexOfColumn(names, name);
  const loose = looseName(name);
  return index >= 0 || loose === ''
    ? index
    : names.findIndex((other) => looseName(other) === loose);
}

/** Converts rows with the given column names to the records of a model. */
export class ModelTable {
  readonly strays: Stray[] = [];
  readonly #names: readonly string[];
  readonly #options: ModelOptions;
  readonly #keyIndexes: readonly number[];
  readonly #expiryIndex: number;
  readonly #expiryReader: ValueReader;
  readonly #columns: Column[] = [];
  readonly #namedFields: readonly FieldPath[];
  /** The line of the row that is being read, for warnings. */
  #line = 0;

  constructor(names: readonly string[], keyIndexes: readonly number[], options: ModelOptions) {
    this.#names = names;
    this.#options = options;
    this.#keyIndexes = keyIndexes;
    this.#expiryIndex = indexOfColumn(names, options.expiryColumn ?? exportedExpiry);
    this.#expiryReader = this.#createReader(names[this.#expiryIndex] ?? '');
    for (const [index, target] of targetNames(names, options).entries())
      if (target !== undefined && target !== exportedExpiry) this.#addColumn(index, target);
    this.#namedFields = this.#columns.map(({ path }) => path);
  }

  /**
   * Returns a row, which has `problems` if values do not fit. Without `givenKey`, the key columns supply the key, if
   * there are any.
   */
  toRow(inputs: readonly Input[], line: number, givenKey?: string): Row {
    this.#line = line;
    const problems: FileError[] = [];
    const attempt = <T>(name: string, read: () => T): T | undefined => {
      try {
        return read();
      } catch (error) {
        if (!(error instanceof CellError)) throw error;
        problems.push(new FileError(line, phrase`${columnName(name)}: ${error.phrase}`, name));
        return undefined;
      }
    };
    const hasNoKey = this.#needsGeneratedKey(inputs, givenKey);
    const parts = (hasNoKey ? [] : this.#keyIndexes).map((index) => {
      const name = this.#names[index] ?? '';
      return attempt(name, () => this.#readKeyPart(name, inputs[index])) ?? '';
    });
    const key = givenKey ?? joinKey(parts, this.#options.keySeparator, line);
    const record: Members = new Map();
    for (const column of this.#columns) {
      if (this.#keyIndexes.includes(column.index) && problems.length > 0) continue;
      const json = attempt(column.name, () => this.#readColumn(column, inputs[column.index]));
      if (json !== undefined) setMember(record, column.path, json);
    }
    for (const { name, index, problem, isId } of this.strays) {
      const text = plainText(inputs[index]);
      if (text !== '' && !(isId && text === key)) problems.push(new FileError(line, problem, name));
    }
    const expiry = attempt(this.#names[this.#expiryIndex] ?? '', () => this.#readExpiry(inputs));
    const row = { line, key, expiresAt: undefined, namedFields: this.#namedFields };
    if (problems.length > 0) return { ...row, versions: [], problems };
    const json = this.#toJson(record, this.#options.shape.fields) ?? '{}';
    if (hasNoKey) {
      const cells = inputs.map((input, index) => [this.#names[index], plainText(input)]);
      row.key = this.#options.nextId({ cells, json });
    }
    return { ...row, versions: [json], ...expiry };
  }

  /** In a model that generates IDs, their column may be missing or empty, unless `--key` names it. */
  #needsGeneratedKey(inputs: readonly Input[], givenKey: string | undefined): boolean {
    const { shape, keyColumn } = this.#options;
    if (replacesIds(this.#options)) return true;
    if (!generatesIds(shape) || (givenKey ?? keyColumn) !== undefined) return false;
    return this.#keyIndexes.every((index) => plainText(inputs[index]) === '');
  }

  #addColumn(index: number, target: string): void {
    const { shape } = this.#options;
    const name = this.#names[index] ?? '';
    const paths =
      target === 'id' && this.#keyIndexes.includes(index) ? [] : matchPaths(shape, target);
    const [path = []] = paths;
    const field = path.at(-1);
    const ignore = `--ignore ${shellQuote(name)}`;
    const remedy = `Pass --map ${shellQuote(name)}=FIELD, or ${ignore}${this.#keyAdvice(name)}`;
    const stray = (finding: string, more?: Pick<Stray, 'isId'>): void => {
      const problem = withOptionAdvice(phrase`${columnName(name)} ${finding}`, remedy);
      this.strays.push({ name, index, problem, ...more });
    };
    const rival = this.#columns.find((other) => overlap(other.path, path));
    if (paths.length > 1) stray(`may be field ${paths.map(printPath).join(' or ')}`);
    else if (field && rival)
      stray(`and column "${rival.name}" both fill field "${printPath(path)}"`);
    else if (field)
      this.#columns.push({ name, index, path, field, reader: this.#createReader(name) });
    else if (this.#keyIndexes.includes(index) || index === this.#expiryIndex) return;
    else if (looseName(target) === 'id')
      stray('differs from the key, and a record stores no other ID', { isId: true });
    else {
      const fields = truncate(shape.fields.map(currentName).join(', '), 200);
      const subject = target === name ? 'is' : `is mapped to "${target}", which is`;
      stray(`${subject} not a field of ${shape.name} (${fields})`);
    }
  }

  #keyAdvice(name: string): string {
    const { isGenerated, derivedFrom } = this.#options.shape;
    const mayBeKey = this.#keyIndexes.length === 0 && isGenerated && !derivedFrom;
    return mayBeKey ? `. If it holds the ID, pass --key ${shellQuote(name)}` : '';
  }

  #createReader(name: string): ValueReader {
    const { shape, dateColumns, dates, formats, notify } = this.#options;
    const [, order = dates] = [...dateColumns].find(([column]) => isNamed(name, column)) ?? [];
    let hasWarned = false;
    return new ValueReader(
      shape,
      { ...this.#options, ...formats.of(name), dates: order },
      (message) => {
        if (!hasWarned)
          notify('unusual values', this.#line, phrase`in ${columnName(name)}, ${message}.`);
        hasWarned = true;
      },
    );
  }

  #readKeyPart(name: string, input: Input): string {
    if (input && 'json' in input && /^[[{]/.test(input.json))
      throw new CellError(
        withOptionAdvice(
          `a key must be a string or a number; got ${truncate(input.json, 40)}`,
          'Pass --unwrap for a MongoDB or DynamoDB export',
        ),
      );
    const key = this.#isNull(name, idType, input) ? '' : plainText(input);
    if (key === '') throw new CellError('the key is empty');
    if (key !== key.trim() || (input && 'text' in input && !input.isLiteral))
      warnAboutKey(key, this.#line, this.#options.notify);
    return key;
  }

  #readColumn({ name, path, field, reader }: Column, input: Input): string {
    let json = 'null';
    if (input && !this.#isNull(name, field.type, input))
      json =
        'json' in input
          ? reader.fromJson(field.type, input.json)
          : reader.fromText(field.type, input.text);
    if (field.isRequired && this.#isUnchecked(name, field.type, input)) return 'false';
    if (json === 'null' && path.length === 1 && mustBeStored(field) && !field.setTo)
      throw new CellError(`there is no value, but field "${currentName(field)}" is required`);
    return toStoredForm(this.#options.shape, json, field.type);
  }

  /** Returns true for an empty cell in a column whose other cells are all check marks, as Airtable writes them. */
  #isUnchecked(name: string, type: FieldType, input: Input): boolean {
    if (type.kind !== 'scalar' || type.name !== 'Boolean') return false;
    const { checkbox } = this.#options.formats.of(name);
    const text = plainText(input).trim();
    if (text === '') return checkbox.decide() === 'marks';
    checkbox.observe([/^(?:checked|✓|✔|☑)$/i.test(text) ? 'marks' : 'words']);
    return false;
  }

  /** Returns true for a cell that stands for null. `ValueReader` detects those in columns that are not text. */
  #isNull(name: string, type: FieldType, input: Input): boolean {
    const { nullTexts, textColumns } = this.#options;
    if (!input) return true;
    if ('json' in input) return nullTexts.length > 0 && nullTexts.includes(plainText(input));
    const { text, isLiteral } = input;
    if (isLiteral && isText(type)) return false;
    if (nullTexts.length > 0) return nullTexts.includes(text);
    if (text === '') return true;
    if (text !== '\\N' && text !== 'NULL' && text !== 'null') return false;
    if (!isText(type) || textColumns.some((column) => isNamed(name, column))) return false;
    if (text === '\\N') return true;
    throw new CellError(
      withOptionAdvice(
        `${excerpt(text)} may be text or a missing value`,
        `Pass --null ${text}, or --null '' if only empty cells are missing`,
      ),
    );
  }

  #readExpiry(inputs: readonly Input[]): Pick<Row, 'expiresAt' | 'isPermanent'> | undefined {
    if (this.#expiryIndex < 0) return undefined;
    const text = plainText(inputs[this.#expiryIndex]);
    const json = text === 'infinity' ? 'null' : this.#expiryReader.fromText(timeType, text);
    return readExpiry(json.replaceAll('"', ''), this.#line);
  }

  /**
   * Returns an object, or undefined if all its columns are null. As in SQL, a field without a column gets its default,
   * and a null stays null. A required field cannot be null, so it gets its default in both cases.
   */
  #toJson(members: Members, fields: readonly Field[]): string | undefined {
    const { shape } = this.#options;
    let isEmpty = fields !== shape.fields;
    const texts: [string, string][] = [];
    for (const field of fields) {
      const { type, isRequired } = field;
      const defaultValue = creationDefault(field);
      const member = members.get(field);
      const inner = type.kind === 'object' ? shape.objects[type.name] : undefined;
      const given =
        typeof member === 'object' ? (this.#toJson(member, inner ?? []) ?? 'null') : member;
      const isSet = given !== undefined && given !== 'null';
      const keepsNull = given === 'null' && !isRequired && defaultValue !== undefined;
      const json = isSet || keepsNull ? given : defaultValue;
      if (json !== undefined) texts.push([memberName(field), json]);
      if (isSet) isEmpty = false;
    }
    return isEmpty ? undefined : objectText(texts);
  }
}

/** A seed calls it a field. */
function columnName(name: string): Phrase {
  return phrase`${marked('name', 'column')} "${name}"`;
}

/** Returns true if one path starts with the other. */
function overlap(a: FieldPath, b: FieldPath): boolean {
  return a.every((field, index) => field === (b[index] ?? field));
}

function setMember(members: Members, [field, ...rest]: FieldPath, json: string): void {
  if (!field) return;
  if (rest.length === 0) return void members.set(field, json);
  const existing = members.get(field);
  const inner: Members = typeof existing === 'object' ? existing : new Map<Field, string>();
  members.set(field, inner);
  setMember(inner, rest, json);
}

/** Returns a cell, or the content of a JSON string or number. Null is empty. */
function plainText(input: Input): string {
  if (!input || 'text' in input) return input?.text ?? '';
  const { json } = input;
  if (json === 'null') return '';
  return json.startsWith('"') ? (JSON.parse(json) as string) : idOfNumber(json);
}
