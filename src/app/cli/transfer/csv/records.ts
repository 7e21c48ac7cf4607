import { parse, type CsvError, type Options } from 'csv-parse';
import { parse as parseSync } from 'csv-parse/sync';
import { FileError, countLineBreaks } from '../decode.ts';

export interface CsvRecord {
  /** The line on which the row begins. */
  readonly line: number;
  readonly cells: readonly string[];
  readonly quoted: readonly boolean[];
}

export interface Dialect {
  readonly delimiter: string;
  /** True if a space follows each delimiter. That space is not part of the cell. */
  readonly isSpaced: boolean;
}

/** The column limit of Excel. */
const maxColumns = 16_384;
/** Four times the largest value that a keyspace can accept. */
export const maxRowChars = 4_194_304;

interface Parsed {
  readonly record: readonly string[];
  /** The row's text, after one character for each empty line above it. */
  readonly raw: string;
}

interface ParserState {
  /** The complete cells of the unfinished row. */
  readonly record: readonly string[];
  /** The characters that `ltrim` removes. */
  timchars: readonly Buffer[];
}

/** Splits text into records. `firstLine` is the line number at which the text begins. */
export async function* csvRecords(
  chunks: AsyncIterable<string>,
  dialect: Dialect,
  firstLine: number,
): AsyncGenerator<CsvRecord, void, void> {
  const locator = new RecordLocator(dialect, firstLine);
  const parsed: Parsed[] = [];
  const parser = parse(parserOptions(dialect, (record) => parsed.push(record)));
  parser.on('error', () => undefined); // The callbacks below receive the same error.
  // The parser limits neither the number of cells nor a run of empty lines, so its unfinished row is checked here.
  const { state } = parser as unknown as { readonly state: ParserState };
  // The parser would also trim spaces such as U+00A0, which are text.
  state.timchars = state.timchars.filter((bytes) => bytes.length === 1);
  let pendingChars = 0;
  for await (const chunk of chunks) {
    const error = await new Promise((resolve) => parser.write(chunk, resolve));
    pendingChars = parsed.length > 0 ? 0 : pendingChars + chunk.length;
    for (const record of parsed.splice(0)) yield locator.locate(record);
    if (error) throw locator.toFileError(error, state.record);
    checkWidth(state.record, locator.nextLine);
    if (pendingChars > maxRowChars)
      throw new FileError(
        locator.nextLine,
        `no row ends within ${maxRowChars} characters from here. Check for a missing closing quotation mark`,
      );
  }
  const error = await new Promise((resolve) => parser.end(resolve as () => void));
  for (const record of parsed) yield locator.locate(record);
  if (error) throw locator.toFileError(error, state.record);
}

/** Returns up to `count` records from the start of a file, stopping at the first malformed one. */
export function firstRecords(start: string, dialect: Dialect, count: number): readonly CsvRecord[] {
  const locator = new RecordLocator(dialect, 1);
  const records: CsvRecord[] = [];
  const options = parserOptions(dialect, (record) => records.push(locator.locate(record, true)));
  try {
    parseSync(start, { ...options, to: count });
  } catch {
    // The sample may end inside a cell. Real errors are reported when the entire file is read.
  }
  return records;
}

function parserOptions(
  { delimiter, isSpaced }: Dialect,
  onRecord: (record: Parsed) => void,
): Options {
  return {
    delimiter,
    ltrim: isSpaced,
    raw: true,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    // Accepts an unquoted `24" screen`, but also text after a closing quote, which `RecordLocator` rejects.
    relax_quotes: true,
    skip_empty_lines: true,
    on_record(record) {
      onRecord(record as unknown as Parsed);
      return null; // The parser does not need to keep it.
    },
  };
}

function checkWidth(cells: readonly string[], line: number): void {
  if (cells.length > maxColumns)
    throw new FileError(
      line,
      `the row has more than ${maxColumns} cells. Check for missing line breaks`,
    );
}

/** Finds each record's line and quoted cells in its raw text. The parser counts a quoted CRLF as two lines. */
class RecordLocator {
  readonly #dialect: Dialect;
  nextLine: number;

  constructor(dialect: Dialect, firstLine: number) {
    this.#dialect = dialect;
    this.nextLine = firstLine;
  }

  locate({ record: cells, raw }: Parsed, isLenient = false): CsvRecord {
    const { line, text } = this.#withoutEmptyLines(raw);
    if (!isLenient) checkWidth(cells, line);
    let offset = 0;
    const quoted = cells.map((cell) => {
      if (this.#dialect.isSpaced) offset = this.#skipSpaces(text, offset);
      const isQuoted = text[offset] === '"';
      const source = isQuoted ? `"${cell.replaceAll('"', '""')}"` : cell;
      if (isQuoted && !isLenient && !text.startsWith(source, offset))
        throw new FileError(
          line + countLineBreaks(text.slice(0, offset)),
          'a quotation mark opens a cell here, and text follows the one that closes it. Add the missing quotation mark, or double those inside the cell ("")',
        );
      offset += source.length + 1;
      return isQuoted;
    });
    this.nextLine = line + cells.reduce((lines, cell) => lines + countLineBreaks(cell), 1);
    return { line, cells, quoted };
  }

  /** Converts a parser error. `cells` are the complete cells of the row in which it occurred. */
  toFileError(error: unknown, cells: readonly string[]): FileError {
    const { code, message, raw } = error as CsvError & { readonly raw?: string };
    const { line } = this.#withoutEmptyLines(raw ?? '');
    return new FileError(
      cells.reduce((lines, cell) => lines + countLineBreaks(cell), line),
      code === 'CSV_QUOTE_NOT_CLOSED'
        ? 'a quotation mark opens a cell here and is never closed. Add the closing one, or check whether the file is truncated'
        : `the row is not valid CSV: ${message}`,
    );
  }

  #withoutEmptyLines(raw: string): { readonly line: number; readonly text: string } {
    const emptyLines = raw.search(/[^\r\n]|$/);
    return { line: this.nextLine + emptyLines, text: raw.slice(emptyLines) };
  }

  #skipSpaces(text: string, from: number): number {
    let offset = from;
    while (text[offset] !== this.#dialect.delimiter && /[ \t\v\f]/.test(text.charAt(offset)))
      offset++;
    return offset;
  }
}
