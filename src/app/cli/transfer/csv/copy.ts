/**
 * Reads the text format of Postgres's `COPY`, which `pg_dump` and MySQL's `INTO OUTFILE` also write. It has backslash
 * escapes instead of quotation marks, and `\N` is null.
 *
 * Source: the PostgreSQL manual, "COPY", section "Text Format".
 */
import { isUtf8 } from 'node:buffer';
import { FileError, countLineBreaks } from '../decode.ts';
import { excerpt } from '../row.ts';
import type { TableChoice } from '../tables.ts';
import { maxRowChars, type CsvRecord } from './records.ts';

interface Line {
  readonly line: number;
  readonly text: string;
}

const endOfData = '\\.';
const copyStatement = /^COPY (.+?) \((.*)\) FROM stdin;$/;
const maxEscapeChars = 4;
const byteEscape = /\\(?:[0-7]{1,3}|x[\da-fA-F]{1,2})/g;
const anyEscape = new RegExp(String.raw`(?:${byteEscape.source})+|\\(.)`, 'gs');
const escapes: Readonly<Record<string, string>> = {
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

export function isDump(start: string): boolean {
  return /^(?:--\r?\n-- PostgreSQL database dump|COPY .+ FROM stdin;)\r?\n/.test(start);
}

/** Returns true if tab-separated text has a null as `COPY` writes it, and no cell that is quoted as CSV would be. */
export function looksLikeCopy(start: string): boolean {
  return /(?:^|\t)\\N(?:\t|$)/m.test(start) && !/(?:^|\t)"[^\t\n]*""/m.test(start);
}

/**
 * Passes on the CSV records of a tab-separated file that may be in the text format instead. Reports the first cell that
 * the two read differently, and adds that possibility to a syntax error.
 */
export async function* checkedForCopy(
  records: AsyncIterable<CsvRecord>,
  report: (line: number, problem: string) => void,
): AsyncGenerator<CsvRecord, void, void> {
  let isReported = false;
  try {
    for await (const record of records) {
      const { line, cells, quoted } = record;
      const at = cells.findIndex(
        (cell, index) => quoted[index] || /\\(?:[\\bfnrtv0-7]|x[\da-fA-F])/.test(cell),
      );
      if (at >= 0 && !isReported) {
        isReported = true;
        const sign = quoted[at] ? 'quotation marks' : 'a backslash';
        report(
          line,
          `cell ${at + 1}, ${excerpt(cells[at] ?? '')}, has ${sign}, which CSV and the text format of Postgres read differently. Pass --format csv or --format copy.`,
        );
      }
      yield record;
    }
  } catch (error) {
    if (isReported || !(error instanceof FileError)) throw error;
    const hint = 'If the file is in the text format of Postgres, pass --format copy';
    throw new FileError(error.line, `${error.problem} ${hint}`);
  }
}

/** Splits text into records. Every cell that is not null counts as quoted, and a null is an unquoted empty cell. */
export async function* copyRecords(
  chunks: AsyncIterable<string>,
  delimiter: string,
  firstLine: number,
): AsyncGenerator<CsvRecord, void, void> {
  for await (const line of linesOf(chunks, firstLine)) {
    checkZeroEscapes(line);
    if (line.text !== endOfData) yield toRecord(line, delimiter);
  }
}

/** MySQL writes NUL as `\0`, whatever follows it. Postgres reads the digits after it as a part of the escape. */
function checkZeroEscapes({ line, text }: Line): void {
  if (!text.includes('\\0')) return;
  for (const { 1: digits, index } of text.matchAll(/\\(?:0([0-7]{1,2})|.)/gs)) {
    if (digits === undefined) continue;
    const byte = parseInt(digits, 8).toString(16).padStart(2, '0');
    throw new FileError(
      line + countLineBreaks(text.slice(0, index)),
      `\\0${digits} may be a NUL character before digits, as in MySQL, or one byte, as in Postgres. Write \\x00${digits} for the former, or \\x${byte} for the latter`,
    );
  }
}

/** Yields the column names and then the records of one table in the output of `pg_dump`. */
export async function* dumpRecords(
  chunks: AsyncIterable<string>,
  choice: TableChoice,
): AsyncGenerator<CsvRecord, void, void> {
  let table: { readonly line: number; readonly isChosen: boolean } | undefined;
  for await (const { line, text } of linesOf(chunks, 1)) {
    if (text === endOfData) table = undefined;
    else if (table?.isChosen) yield toRecord({ line, text }, '\t');
    else if (!table) {
      const [, name, columns = ''] = copyStatement.exec(text.replaceAll('"', '')) ?? [];
      if (name === undefined) continue;
      table = { line, isChosen: choice.isChosen(name, line) };
      const cells = columns.split(', ');
      if (table.isChosen) yield { line, cells, quoted: cells.map(() => false) };
    }
  }
  if (table)
    throw new FileError(table.line, 'the table that starts here has no end. The file is truncated');
  choice.end();
}

/** Removes the escapes from a file of one column, such as the result of `json_agg`. */
export async function* unescapeChunks(
  chunks: AsyncIterable<string>,
): AsyncGenerator<string, void, void> {
  let [line, rest] = [1, ''];
  for await (const chunk of chunks) {
    const text = rest + chunk;
    const complete = text.slice(0, startOfLastEscapes(text));
    rest = text.slice(complete.length);
    if (rest.length > maxRowChars)
      throw new FileError(line, `more than ${maxRowChars} characters in a row are escapes`);
    yield unescapeText(complete, line);
    line += countLineBreaks(complete);
  }
  yield unescapeText(rest, line);
}

/** Returns where the escapes start that the next chunk may continue. One character can take several. */
function startOfLastEscapes(text: string): number {
  let start = text.length;
  for (let at = start - 1; at >= 0 && start - at <= maxEscapeChars; at--)
    if (text[at] === '\\') start = at;
  return start;
}

async function* linesOf(
  chunks: AsyncIterable<string>,
  firstLine: number,
): AsyncGenerator<Line, void, void> {
  let [line, rest] = [firstLine, ''];
  for await (const chunk of chunks) {
    const parts = chunk.split('\n');
    for (const part of parts.slice(0, -1)) {
      rest += `${part}\n`;
      if (endsInEscape(rest.slice(0, -1))) continue; // MySQL escapes a line break this way.
      yield { line, text: rest.replace(/\r?\n$/, '') };
      line += countLineBreaks(rest);
      rest = '';
    }
    rest += parts.at(-1) ?? '';
    if (rest.length > maxRowChars)
      throw new FileError(line, `no row ends within ${maxRowChars} characters from here`);
  }
  if (rest !== '') yield { line, text: rest };
}

function toRecord({ line, text }: Line, delimiter: string): CsvRecord {
  const parts: string[] = [];
  let open = '';
  for (const part of text.split(delimiter)) {
    if (endsInEscape(part)) open += part + delimiter;
    else {
      parts.push(open + part);
      open = '';
    }
  }
  if (open !== '') throw new FileError(line, 'the row ends in a backslash. The file is truncated');
  return {
    line,
    cells: parts.map((part) => (part === '\\N' ? '' : unescapeText(part, line))),
    quoted: parts.map((part) => part !== '\\N'),
  };
}

function endsInEscape(text: string): boolean {
  let start = text.length;
  while (text[start - 1] === '\\') start--;
  return (text.length - start) % 2 === 1;
}

/** Octal and hexadecimal escapes stand for the bytes of UTF-8. */
function unescapeText(text: string, line: number): string {
  if (!text.includes('\\')) return text;
  return text.replace(anyEscape, (escape, char: string | undefined, offset: number) => {
    if (char !== undefined) return escapes[char] ?? char;
    const bytes = Buffer.from(
      Array.from(escape.matchAll(byteEscape), ([one]) =>
        one[1] === 'x' ? parseInt(one.slice(2), 16) : parseInt(one.slice(1), 8),
      ),
    );
    if (isUtf8(bytes)) return bytes.toString();
    throw new FileError(
      line + countLineBreaks(text.slice(0, offset)),
      `the escapes ${excerpt(escape)} are not valid UTF-8. Double each backslash that is text`,
    );
  });
}
