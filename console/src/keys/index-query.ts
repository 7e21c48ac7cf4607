import type { ConsistencyLevel } from '../api/operations.generated.ts';
import { fieldLabel } from '../indexes/field-paths.ts';
import { levelNames } from '../write/levels.ts';
import { parseScalar } from '../data/conditions.ts';

/** An index query as it is typed and kept in the URL. An empty string is an input that was left blank. */
export interface IndexQuery {
  readonly index: string;
  /** One text for each leading field. It has no blanks at its end. */
  readonly equal: readonly string[];
  readonly from: string;
  readonly to: string;
  readonly prefix: string;
  readonly isDescending: boolean;
  readonly level: ConsistencyLevel | undefined;
}

const maxFields = 8;

export function equalInput(position: number): string {
  return `eq${position + 1}`;
}

/** Returns undefined if the URL names no index. */
export function fromSearch(search: Readonly<Record<string, string>>): IndexQuery | undefined {
  const { index, from = '', to = '', prefix = '', order, level } = search;
  if (!index) return undefined;
  const equal = Array.from({ length: maxFields }, (_, at) => search[equalInput(at)] ?? '');
  return {
    index,
    equal: withoutTrailingBlanks(equal),
    from,
    to,
    prefix,
    isDescending: order === 'desc',
    level: levelNames.find((name) => name === level),
  };
}

export function toSearch(query: IndexQuery): Readonly<Record<string, string | undefined>> {
  const { index, equal, from, to, prefix, isDescending, level } = query;
  const values = Object.fromEntries(equal.map((text, position) => [equalInput(position), text]));
  return { index, ...values, from, to, prefix, order: isDescending ? 'desc' : undefined, level };
}

export function withEqual(query: IndexQuery, position: number, text: string): IndexQuery {
  const equal = Array.from({ length: maxFields }, (_, at) => query.equal[at] ?? '');
  return { ...query, equal: withoutTrailingBlanks(equal.with(position, text)) };
}

function withoutTrailingBlanks(texts: readonly string[]): readonly string[] {
  return texts.slice(0, texts.findLastIndex((text) => text !== '') + 1);
}

/** Removes the conditions that the form has no input for. */
export function fitToFields(query: IndexQuery, fields: readonly string[]): IndexQuery {
  const equal = withoutTrailingBlanks(query.equal.slice(0, fields.length));
  return {
    ...query,
    equal,
    ...(equal.length === fields.length && { from: '', to: '', prefix: '' }),
  };
}

/** Returns a message for each invalid input, by the input's name in the URL. */
export function findProblems(query: IndexQuery, fields: readonly string[]): Map<string, string> {
  const { equal, from, to, prefix } = query;
  const problems = new Map<string, string>();
  const values = equal.map((text, position) => [equalInput(position), text] as const);
  for (const [input, text] of [...values, ['from', from], ['to', to]]) {
    const scalar = parseScalar(text);
    if ('problem' in scalar) problems.set(input, scalar.problem);
  }
  if (equal.includes('')) {
    const later = fieldLabel(fields[equal.length - 1] ?? 'a later field');
    const message = `Enter a value here to match ${later}, because an index matches its fields in order.`;
    problems.set(equalInput(equal.indexOf('')), message);
  }
  // The API would read a null bound as "no bound", and return everything.
  if (to === 'null') problems.set('to', 'No value sorts before null. Clear this bound.');
  if (prefix !== '' && (from !== '' || to !== ''))
    problems.set('prefix', 'Use either a prefix or bounds, not both.');
  return problems;
}

/** The variables that `find` and `changes` share. Those that end in `Json` hold JSON text. */
export interface Conditions {
  readonly index: string;
  readonly equalJson: readonly string[];
  readonly fromJson?: string;
  readonly toJson?: string;
  readonly prefix?: string;
}

/** Converts a query that has no problems. */
export function toConditions({ index, equal, from, to, prefix }: IndexQuery): Conditions {
  return {
    index,
    equalJson: equal.map(jsonOf),
    ...(from !== '' && { fromJson: jsonOf(from) }),
    ...(to !== '' && { toJson: jsonOf(to) }),
    ...(prefix !== '' && { prefix }),
  };
}

function jsonOf(text: string): string {
  const scalar = parseScalar(text);
  if ('problem' in scalar) throw new Error(scalar.problem);
  return scalar.json;
}
