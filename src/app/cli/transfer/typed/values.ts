import type { Phrase } from '../../../../base/errors.ts';
import { parseDecimal, parseInteger } from '../../../../base/json/decimal.ts';
import {
  elementTexts,
  memberTexts,
  nestingDepth,
  rootSource,
} from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { exactScalars } from '../../../../data/models/exact-scalars.ts';
import type { FieldType, RecordShape, ScalarName } from '../../../../data/models/model.ts';
import {
  storedValuesOf,
  toCurrentLeaf,
  toStoredLeaf,
} from '../../../../data/models/stored-forms.ts';
import { intRange } from '../../../../data/models/validation/misfit.ts';
import { truncate } from '../../output/printable.ts';
import { isRounded } from '../columns.ts';
import { isJson } from '../csv/cells.ts';
import { CellError } from '../csv/dates.ts';
import { oneLine } from '../json/one-line.ts';
import { excerpt, maxDepth, withOptionAdvice } from '../row.ts';
import { matchFields, matchName } from './field-names.ts';
import { ListReader, type ListFormat, type ListItem } from './lists.ts';
import { NumberReader, type NumberFormat } from './numbers.ts';
import { readDate, readDateTime, type TimeFormat } from './times.ts';
import { memberName } from '../../../../data/models/aliases.ts';

export type ValueFormat = NumberFormat & TimeFormat & ListFormat;

const expectations: Readonly<Record<ScalarName, string>> = {
  ID: 'a string or a number',
  String: 'a string or a number',
  Int: `an integer from ${intRange.min} to ${intRange.max}`,
  Float: 'a finite number',
  Boolean: 'true or false',
  DateTime: 'a time such as "2026-01-31 12:00:00Z"',
  JSON: 'valid JSON',
  Date: exactScalars.Date.expected,
  Decimal: exactScalars.Decimal.expected,
  BigInt: exactScalars.BigInt.expected,
};

const nullWord = /^(?:|null|\\N)$/i;
const trueWord = /^(?:t|true|1|y|yes|on|checked|✓|✔|☑|wahr|vrai|verdadero)$/i;
const falseWord = /^(?:f|false|0|n|no|off|unchecked|☐|falsch|faux|falso)$/i;

/** Returns true if any text is a valid value of the type, so that no word can stand for null without doubt. */
export function isText(type: FieldType): boolean {
  return type.kind === 'scalar' && (type.name === 'String' || type.name === 'ID');
}

/**
 * Converts the values of one column to the JSON that a record stores. Digits never pass through a double. Each method
 * throws `CellError` for a value that does not fit or is ambiguous.
 */
export class ValueReader {
  readonly #shape: RecordShape;
  readonly #format: ValueFormat;
  readonly #numbers: NumberReader;
  readonly #lists: ListReader;
  readonly #warn: (message: string) => void;

  constructor(shape: RecordShape, format: ValueFormat, warn: (message: string) => void) {
    this.#shape = shape;
    this.#format = format;
    this.#numbers = new NumberReader(format);
    this.#lists = new ListReader(format);
    this.#warn = warn;
  }

  /** Reads a cell. `isNested` is true inside JSON or an array, where a point is the decimal sign in every locale. */
  fromText(type: FieldType, cell: string, isNested = false): string {
    if (isText(type)) {
      if (isRounded(cell))
        this.#warn(`${excerpt(cell)} looks like a long number that a spreadsheet has rounded`);
      else if (/^\s|\s$|^\d+\.0$/.test(cell)) this.#warnAboutId(type, cell);
      return JSON.stringify(cell);
    }
    const text = cell.trim();
    const json = type.kind === 'enum' ? this.#readEnum(type, text) : undefined;
    if (json !== undefined) return json;
    if (nullWord.test(text)) return 'null';
    return this.#read(type, cell, isNested) ?? this.#fail(type, excerpt(text));
  }

  /** Reads valid JSON. Exports often hold numbers, lists and objects as strings, and IDs as numbers. */
  fromJson(type: FieldType, json: string, isNested = false): string {
    if (json === 'null' || (type.kind === 'scalar' && type.name === 'JSON')) return json;
    if (json.startsWith('"')) {
      const text = JSON.parse(json) as string;
      if (!isText(type)) return this.fromText(type, text, isNested);
      if (text !== text.trim()) this.#warnAboutId(type, text);
      return json;
    }
    if (json.startsWith('[') && type.kind === 'list')
      return listText(elementTexts(json).map((item) => this.fromJson(type.item, item, true)));
    if (json.startsWith('{') && type.kind === 'object') return this.#readObject(type.name, json);
    return this.#fromLiteral(type, json);
  }

  #warnAboutId(type: FieldType, text: string): void {
    if (type.kind === 'scalar' && type.name === 'ID')
      this.#warn(`the ID ${excerpt(text)} is stored exactly as it is written`);
  }

  /** Reads a JSON number or boolean. */
  #fromLiteral(type: FieldType, json: string): string {
    if (/^[[{]/.test(json) || type.kind === 'list' || type.kind === 'object')
      return this.#fail(type, truncate(json, 40));
    if (!isText(type)) return this.fromText(type, json, true);
    return JSON.stringify(type.name === 'ID' ? idOfNumber(json) : json);
  }

  #read(type: FieldType, cell: string, isNested: boolean): string | undefined {
    const text = cell.trim();
    if (type.kind === 'scalar') return this.#readScalar(type.name, cell, isNested);
    if (type.kind === 'enum') return undefined;
    if (text.startsWith(type.kind === 'list' ? '[' : '{') && isJson(text))
      return nestingDepth(text, rootSource(text).span) > maxDepth
        ? undefined
        : this.fromJson(type, oneLine(text), true);
    const items = type.kind === 'list' ? this.#lists.read(cell) : undefined;
    // Items in brackets are written by a program, and separated ones often by hand.
    return items && this.#readItem(type, items, /^[[{]/.test(text));
  }

  #readScalar(name: ScalarName, cell: string, isNested: boolean): string | undefined {
    const text = cell.trim();
    if (name === 'Boolean')
      return trueWord.test(text) ? 'true' : falseWord.test(text) ? 'false' : undefined;
    if (name === 'Date') return quote(readDate(text, this.#format));
    if (name === 'DateTime') {
      if (/:\d\d[.,]\d{3}0*[1-9]/.test(text))
        this.#warn(`times are stored in milliseconds, so ${excerpt(text)} loses its last digits`);
      return quote(readDateTime(text, this.#format));
    }
    if (name === 'JSON') {
      if (isJson(text)) return oneLine(text);
      return /^[[{]/.test(text) ? undefined : JSON.stringify(cell);
    }
    return this.#readNumber(name, text, isNested);
  }

  #readNumber(name: ScalarName, text: string, isNested: boolean): string | undefined {
    const isInteger = name === 'Int' || name === 'BigInt';
    if (isInteger && !isNested && isRounded(text))
      throw new CellError(
        `${excerpt(text)} is a number that a spreadsheet has rounded. Format the column as text, and save the file again`,
      );
    const isPlain = isNested && /^-?\d+\.\d+(?:e[+-]?\d+)?$/i.test(text);
    const number = isPlain ? text : this.#numbers.read(text, isInteger);
    return number && storedNumber(name, number);
  }

  /** Also accepts the former names of a renamed value. */
  #readEnum(type: FieldType & { kind: 'enum' }, text: string): string | undefined {
    const names = [
      ...Object.keys(storedValuesOf(type) ?? {}),
      ...(this.#shape.enums[type.name] ?? []),
    ];
    const [value, other] = new Set(
      matchName(names, text, (item) => item).map((name) => String(toStoredLeaf(type, name))),
    );
    // Punctuation matters in values such as `A+` and `A-`.
    if (value === undefined || !/^[\w][\w -]*(?<!-)$/.test(text)) return undefined;
    if (other === undefined) return quote(value);
    throw new CellError(`${excerpt(text)} may be ${value} or ${other}`);
  }

  #readItem(type: FieldType, item: ListItem, isNested: boolean): string {
    if (item === null) return 'null';
    if (typeof item === 'string') return this.fromText(type, item, isNested);
    if (type.kind !== 'list') return this.#fail(type, 'a list');
    return listText(item.map((inner) => this.#readItem(type.item, inner, isNested)));
  }

  #readObject(typeName: string, json: string): string {
    const members = new Map<string, string>();
    for (const [name, value] of memberTexts(json)) {
      const [field, other] = matchFields(this.#shape.objects[typeName] ?? [], name);
      if (!field || other || members.has(memberName(field)))
        throw new CellError(`the member ${excerpt(name)} does not match one field of ${typeName}`);
      members.set(memberName(field), this.fromJson(field.type, value, true));
    }
    return objectText(members);
  }

  #fail(type: FieldType, found: string): never {
    throw new CellError(withAdvice(`expected ${this.#describe(type)}; got ${found}`, type, found));
  }

  #describe(type: FieldType): string {
    if (type.kind === 'scalar') return expectations[type.name];
    if (type.kind === 'list') return 'a list such as ["a","b"] or {a,b}';
    if (type.kind === 'object') return `a JSON object with the fields of ${type.name}`;
    const names = (this.#shape.enums[type.name] ?? []).map((name) => toCurrentLeaf(type, name));
    return `one of ${truncate(names.join(', '), 200)}`;
  }
}

function withAdvice(problem: string, type: FieldType, found: string): Phrase {
  if (/^"(?:-|#?N\/?A|NaN|NaT|None|nil|-?infinity|0000-00-00[^"]*)"$/i.test(found))
    return withOptionAdvice(
      problem,
      `Pass --null '${found.slice(1, -1)}' if it stands for a missing value`,
    );
  if (type.kind === 'list' && /^"[^[{]/.test(found))
    return withOptionAdvice(
      problem,
      "Pass --list-separator ',' if the items are separated by commas",
    );
  if (type.kind === 'list' && /^"\[[^\]]*\]\s*[^\s",\]]/.test(found))
    return `${problem}. If the brackets are part of the first item, put that item in double quotes`;
  if (type.kind === 'scalar' && type.name.startsWith('Date') && /^"\d{5}(?:[.,]\d+)?"$/.test(found))
    return `${problem}. Format the column as dates in the spreadsheet, and save the file again`;
  if (/^\{\s*"(?:_?seconds|__datatype__|__time__)"/.test(found))
    return withOptionAdvice(problem, 'Pass --unwrap firestore');
  return found.startsWith('{"$') ? withOptionAdvice(problem, 'Pass --unwrap mongodb') : problem;
}

/** Returns the stored form of a number that is written with a decimal point, or undefined if it does not fit. */
function storedNumber(name: ScalarName, number: string): string | undefined {
  if (name === 'Decimal') return quote(parseDecimal(number));
  if (name === 'Float')
    return Number.isFinite(Number(number)) ? number.replace(/^(-?)0+(?=\d)/, '$1') : undefined;
  const integer = parseInteger(number);
  if (name === 'BigInt') return quote(integer);
  return Number(integer) >= intRange.min && Number(integer) <= intRange.max ? integer : undefined;
}

/** Returns the ID that a JSON number stands for. pandas writes `7.0` in a column of integers that has gaps. */
export function idOfNumber(json: string): string {
  return json.replace(/\.0+$/, '');
}

function quote(text: string | undefined): string | undefined {
  return text === undefined ? undefined : `"${text}"`;
}

function listText(items: readonly string[]): string {
  return `[${items.join(',')}]`;
}
