/**
 * Reads the lists that other programs write into one cell, except JSON arrays.
 *
 * Sources: the PostgreSQL manual, "Array Input and Output Syntax", and the CQL reference, "Data Types".
 */
import { CellError } from '../csv/dates.ts';
import { excerpt, withOptionAdvice } from '../row.ts';

/** An item is its text, null, or an inner list. */
export type ListItem = string | null | readonly ListItem[];

export interface ListFormat {
  /** From `--list-separator`, for lists that have no brackets. */
  readonly listSeparator: string | undefined;
  /** From `--list-quotes`: whether apostrophes inside braces quote an item, or belong to it as in Postgres. */
  readonly listQuotes: 'single' | 'double' | undefined;
}

/** Each pattern matches at one position. */
interface Syntax {
  readonly brackets: readonly string[];
  readonly quoted: RegExp;
  readonly unquote: (quoted: string) => string | undefined;
  readonly bare: RegExp;
  readonly nullWord: RegExp;
}

/** Only ASCII spaces are padding. Postgres does not quote an item for any other, such as U+00A0. */
const spaces = ' \t\n\r\v\f';
const doubleQuoted = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
/** Postgres allows this many dimensions. */
const maxDepth = 6;

const postgres: Syntax = {
  brackets: ['{}'],
  quoted: new RegExp(doubleQuoted, 'sy'),
  unquote: (quoted) => quoted.slice(1, -1).replace(/\\(.)/gs, '$1'),
  bare: /[^{},"\\]+/y,
  nullWord: /^null$/i,
};

const escapes = new Map([
  ...['\\', "'", '"'].map((char) => [char, char] as const),
  ...Object.entries({ n: '\n', r: '\r', t: '\t' }),
]);

/** The sets and lists of Cassandra, DuckDB and Python. They quote text, so a bare item is a number, a time or a UUID. */
const singleQuoted: Syntax = {
  brackets: ['{}', '[]'],
  quoted: new RegExp(String.raw`'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|${doubleQuoted}`, 'sy'),
  unquote(quoted) {
    const escape = quoted.startsWith("'") ? /\\(.)|''/gs : /\\(.)/gs;
    const text = quoted.slice(1, -1);
    if (text.matchAll(escape).some(([, char = "'"]) => !escapes.has(char))) return undefined;
    return text.replace(escape, (_, char: string | undefined) => escapes.get(char ?? "'") ?? '');
  },
  bare: /true|false|null|none|[\da-f-]{36}|[+-]?\d(?:[\d.etz+-]|[: ](?=\d))*/iy,
  nullWord: /^(?:null|none)$/i,
};

/** The separators of a key and its value in other programs' maps. Both sides may contain any other text. */
const pairMark = /[:=]|->/;

/** The items in which such a mark is known to have another meaning: URLs, times, IPv6 addresses and Base64. */
const markedItems = [
  /^[a-z][a-z\d+.-]*:\/\/[^=?]*(?:\?.*)?$/i,
  /^(?:\d{4}-\d\d-\d\dT\d\d:\d\d|\d\d:\d\d:\d\d)[\d:.+Z-]*$/,
  /^(?=.*::|(?:\w+:){7})[\da-f:]+(?:\/\d+)?$/i,
  /^[\w+/]+==$/,
];

/** Returns whether a Postgres array, without its double-quoted text, could also be a map. A map starts with a pair. */
function resemblesMap(text: string): boolean {
  const items = text.replace(/'[^']*'/g, 'text').match(/[^{},]+/g) ?? [];
  const isPair = (item: string): boolean =>
    pairMark.test(item) && !markedItems.some((form) => form.test(item.trim()));
  return pairMark.test(items[0] ?? '') && items.some(isPair);
}

/** Reads the lists of one column. */
export class ListReader {
  readonly #separator: string | undefined;
  #quotes: ListFormat['listQuotes'];
  /** True once the column is known to hold lists, and not maps. */
  #hasLists: boolean;

  constructor({ listSeparator, listQuotes }: ListFormat) {
    this.#separator = listSeparator;
    this.#quotes = listQuotes;
    this.#hasLists = listQuotes === 'double';
  }

  /** Returns undefined for text that is no list. Throws `CellError` if it has two readings. */
  read(cell: string): readonly ListItem[] | undefined {
    const text = cell.trim().replace(/^(?:\[-?\d+:-?\d+\])+=/, '');
    if (text.startsWith('[')) return parse(text, singleQuoted);
    if (text.startsWith('{')) return this.#readBraces(text);
    return this.#separator === undefined ? undefined : split(cell, this.#separator);
  }

  #readBraces(text: string): readonly ListItem[] | undefined {
    const array = parse(text, postgres);
    const unquoted = text.replace(new RegExp(String.raw`${doubleQuoted}|"[^]*`, 'gs'), '""');
    // Postgres writes no space outside quotes, so a cell that has one is from another program.
    const isSpaced = new RegExp(`[${spaces}]`).test(unquoted);
    const isMap = isSpaced && /: |=| -> /.test(unquoted);
    if (array?.length && !isMap) this.#checkNotMap(text, unquoted);
    if (this.#quotes === 'double' || !/[{,]\s*'/.test(unquoted)) return isMap ? undefined : array;
    const set = parse(text, singleQuoted);
    if (set && (isSpaced || !array)) this.#quotes = 'single';
    if (isSpaced || this.#quotes === 'single') return set;
    if (!set) return array;
    throw new CellError(
      withOptionAdvice(
        `the apostrophes in ${excerpt(text)} may be quotes, as in Cassandra, or text, as in Postgres`,
        'Pass --list-quotes single if they are quotes, or --list-quotes double',
      ),
    );
  }

  #checkNotMap(text: string, unquoted: string): void {
    this.#hasLists ||= !resemblesMap(unquoted);
    if (this.#hasLists) return;
    throw new CellError(
      withOptionAdvice(
        `${excerpt(text)} may be a map`,
        'If it is a Postgres array, pass --list-quotes double',
      ),
    );
  }
}

function parse(text: string, syntax: Syntax): readonly ListItem[] | undefined {
  let at = 0;
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at = skipSpaces(text, at);
    const [match] = pattern.exec(text) ?? [];
    at += match?.length ?? 0;
    return match;
  };
  const accept = (mark: string): boolean => text[(at = skipSpaces(text, at))] === mark && ++at > 0;

  function readItem(depth: number): ListItem | undefined {
    const pair = syntax.brackets.find((brackets) => accept(brackets.charAt(0)));
    if (pair) return depth < maxDepth ? readItems(pair.charAt(1), depth + 1) : undefined;
    const quoted = take(syntax.quoted);
    if (quoted !== undefined) return syntax.unquote(quoted);
    const bare = withoutPadding(take(syntax.bare) ?? '');
    return syntax.nullWord.test(bare) ? null : bare || undefined;
  }

  function readItems(end: string, depth: number): readonly ListItem[] | undefined {
    const items: ListItem[] = [];
    if (accept(end)) return items;
    do {
      const item = readItem(depth);
      if (item === undefined) return undefined;
      items.push(item);
    } while (accept(','));
    return accept(end) ? items : undefined;
  }

  const list = readItem(0);
  return at === text.length && Array.isArray(list) ? list : undefined;
}

/** Splits text at a separator. As in CSV, an item can be quoted, and then doubles the quotes inside it. */
function split(text: string, separator: string): readonly string[] {
  const quoted = /"[^"]*(?:""[^"]*)*"|'[^']*(?:''[^']*)*'/y;
  const items: string[] = [];
  for (let start = 0, end: number; start <= text.length; start = end + separator.length) {
    const endFrom = (from: number): number => {
      const index = text.indexOf(separator, from);
      return index < 0 ? text.length : index;
    };
    end = endFrom(start);
    const bare = withoutPadding(text.slice(start, end));
    const mark = bare.charAt(0);
    quoted.lastIndex = skipSpaces(text, start);
    const [match] = (bare !== '' && quoted.exec(text)) || [];
    if (match !== undefined && skipSpaces(text, quoted.lastIndex) >= endFrom(quoted.lastIndex)) {
      end = endFrom(quoted.lastIndex);
      items.push(match.slice(1, -1).replaceAll(mark + mark, mark));
    } else if (mark !== '"') items.push(bare); // An apostrophe can begin a word.
    else
      throw new CellError(
        `item ${items.length + 1} of ${excerpt(text)} begins with a quotation mark, but does not end with one. Quote the entire item, and double the quotation marks inside it`,
      );
  }
  return items;
}

function skipSpaces(text: string, from: number): number {
  let at = from;
  while (at < text.length && spaces.includes(text.charAt(at))) at++;
  return at;
}

function withoutPadding(text: string): string {
  let end = text.length;
  while (end > 0 && spaces.includes(text.charAt(end - 1))) end--;
  return text.slice(skipSpaces(text, 0), end);
}
