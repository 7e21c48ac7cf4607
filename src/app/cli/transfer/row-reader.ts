import type { RecordShape } from '../../../data/models/model.ts';
import {
  UsageError,
  integerFlag,
  listFlag,
  repeatedFlag,
  stringFlag,
  type Flags,
} from '../args.ts';
import type { ColumnOptions } from './columns.ts';
import { unescapeChunks } from './csv/copy.ts';
import { dateOrders, type DateOrder } from './csv/dates.ts';
import { csvRows, type CsvOptions } from './csv/rows.ts';
import { FileError, decodeChunks, prepend, resolveEncoding, type PeekedText } from './decode.ts';
import { decompressInput } from './decompress.ts';
import { firestoreDocuments } from './json/firestore.ts';
import { jsonObjects } from './json/object-splitter.ts';
import { jsonRows, readObjects, requireExpiry, type JsonOptions } from './json/rows.ts';
import { selectTable } from './json/select-table.ts';
import type { Notify } from './notices.ts';
import { checkRow, type Row } from './row.ts';
import { TableChoice } from './tables.ts';
import { ColumnFormats } from './typed/column-formats.ts';
import { modelJsonRows, startsWithTable } from './typed/json-rows.ts';
import type { ModelOptions } from './typed/model-table.ts';
import { RowIds } from './typed/row-ids.ts';
import { TimeZone } from './typed/time-zone.ts';

/**
 * Reads the bytes of a file as rows. Without `notify`, notices are discarded. With a `shape`, the types of that model
 * decide how each value is read.
 */
export type RowReader = (
  chunks: AsyncIterable<Uint8Array>,
  notify?: Notify,
  shape?: RecordShape,
) => AsyncIterable<Row>;

/** Size of the sample that shows the format, the delimiter and the header. */
const sampleChars = 65_536;
const maxLeadingSpace = 1_048_576;
const jsonAfterComment = /^\s*(?:(?:\/\/|\/\*|#|```).*[\r\n]\s*)+(?:\[\s*)?\{\s*"/;
/** The result of `json_agg` as `COPY` writes it, with an escaped line break between the objects. */
const escapedJsonArray = /^\[\{.*\}, \\n \{"/;
const modelFlags = ['time-zone', 'dst', 'null', 'list-separator', 'list-quotes'];

/** Returns a reader that detects JSON or CSV from the first character, unless `--format` is set. */
export function createRowReader(
  flags: Flags,
  ids = new RowIds(),
  formats = new ColumnFormats(),
): RowReader {
  const encodingName = stringFlag(flags, 'encoding');
  const encoding = encodingName === undefined ? undefined : resolveEncoding(encodingName);
  const wrapping = choiceFlag(flags, 'unwrap', ['dynamodb', 'mongodb', 'firestore']);
  const csv = parseCsvOptions(flags);
  const typed = parseModelOptions(flags);
  const { format } = csv;
  return async function* (chunks, notify = () => undefined, shape) {
    const modelFlag = modelFlags.find((name) => flags[name] !== undefined);
    if (!shape && modelFlag !== undefined)
      throw new UsageError(`--${modelFlag} applies only to a model, and this keyspace has none.`);
    const text = decodeChunks(decompressInput(chunks), encoding);
    try {
      const peeked = await peekText(text);
      const { start } = peeked;
      const isJson =
        format === 'json' || (format !== 'csv' && /^\s*[{[]/.test(start) && !csv.header);
      if (format === undefined && jsonAfterComment.test(start.slice(0, 4_096)))
        throw new FileError(
          1,
          'the file is JSON, but begins with a comment or a code fence. Remove those lines',
        );
      if (wrapping && !isJson)
        throw new UsageError('--unwrap applies to JSON, but the file is CSV.');
      const options = { ...csv, wrapping, notify };
      const read = isJson ? readJson : csvRows;
      const rows = shape
        ? ids.pass(shape, (nextId) =>
            read(peeked, options, { ...options, ...typed, shape, nextId, formats }),
          )
        : read(peeked, options, undefined);
      for await (const row of rows) {
        if (row.versions.length > 0) checkRow(row);
        yield row;
      }
    } finally {
      await text.return();
    }
  };
}

function readJson(
  { start, rest }: PeekedText,
  options: JsonOptions & Pick<CsvOptions, 'format' | 'table'>,
  model: (ModelOptions & JsonOptions) | undefined,
): AsyncIterable<Row> {
  const { format, table, wrapping, expiryColumn } = options;
  const isEscaped = format === 'copy' || (format === undefined && escapedJsonArray.test(start));
  const chunks = prepend(start, rest);
  const text = isEscaped ? unescapeChunks(chunks) : chunks;
  const hasTables =
    table !== undefined || (model && wrapping !== 'dynamodb' && startsWithTable(start, model));
  const objects = readObjects(
    wrapping === 'firestore'
      ? firestoreDocuments(start, text, model ?? options)
      : jsonObjects(
          hasTables ? selectTable(text, new TableChoice(table, model?.shape.name)) : text,
        ),
    model ?? options,
  );
  const rows = model ? modelJsonRows(objects, model) : jsonRows(objects, options);
  return expiryColumn === undefined ? rows : requireExpiry(rows, expiryColumn);
}

export function choiceFlag<T extends string>(
  flags: Flags,
  name: string,
  choices: readonly T[],
): T | undefined {
  const text = stringFlag(flags, name);
  const choice = choices.find((candidate) => candidate === text);
  if (text === undefined || choice !== undefined) return choice;
  throw new UsageError(`--${name} must be ${choices.join(' or ')}; got "${text}".`);
}

/** Reads a sample that is not blank, unless the entire file is. */
async function peekText(text: AsyncGenerator<string, void, void>): Promise<PeekedText> {
  let [start, isBlank] = ['', true];
  while (isBlank || start.length < sampleChars) {
    if (start.length > maxLeadingSpace)
      throw new FileError(1, `the file begins with more than ${maxLeadingSpace} blank characters`);
    const next = await text.next();
    if (next.done) break;
    start += next.value;
    isBlank &&= !/\S/.test(next.value);
  }
  return { start, rest: text };
}

function parseColumnOptions(flags: Flags): ColumnOptions {
  const pairs = repeatedFlag(flags, 'map').flatMap((option) => option.split(','));
  const renames = pairs.map((pair) => {
    const [, from, to] = /^(.+)=(.+)$/s.exec(pair) ?? [];
    if (from !== undefined && to !== undefined) return [from, to] as const;
    throw new UsageError(`--map must be COLUMN=FIELD, such as surname=lastName; got "${pair}".`);
  });
  return {
    keyColumn: stringFlag(flags, 'key'),
    keySeparator: stringFlag(flags, 'key-separator') ?? '/',
    expiryColumn: stringFlag(flags, 'expires'),
    renames: new Map(renames),
    ignored: repeatedFlag(flags, 'ignore').flatMap((option) => option.split(',')),
  };
}

function parseModelOptions(
  flags: Flags,
): Pick<ModelOptions, 'timeZone' | 'dst' | 'nullTexts' | 'listSeparator' | 'listQuotes'> {
  const zone = stringFlag(flags, 'time-zone');
  return {
    timeZone: zone === undefined ? undefined : new TimeZone(zone),
    dst: choiceFlag(flags, 'dst', ['earlier', 'later']),
    nullTexts: repeatedFlag(flags, 'null'),
    listSeparator: stringFlag(flags, 'list-separator'),
    listQuotes: choiceFlag(flags, 'list-quotes', ['single', 'double']),
  };
}

function parseCsvOptions(flags: Flags): Omit<CsvOptions, 'notify'> {
  return {
    ...parseColumnOptions(flags),
    format: choiceFlag(flags, 'format', ['json', 'csv', 'copy']),
    table: stringFlag(flags, 'table'),
    header: flags['header'] === undefined ? undefined : listFlag(flags, 'header'),
    headerLine: integerFlag(flags, 'header-line', { min: 1, max: 1_000 }),
    textColumns: stringFlag(flags, 'text')?.split(',') ?? [],
    decimal: choiceFlag(flags, 'decimal', ['comma', 'point']),
    ...parseDatesOption(stringFlag(flags, 'dates')),
    firstYear: integerFlag(flags, 'first-year', { min: 1_000, max: 9_900 }),
    allowsShortRows: flags['short-rows'] === true,
    totals: choiceFlag(flags, 'totals', ['keep', 'skip']),
  };
}

/** Parses `dmy` or `since=dmy,until=mdy`. If only named columns have an order, the others are left as text. */
function parseDatesOption(option: string | undefined): Pick<CsvOptions, 'dates' | 'dateColumns'> {
  const dateColumns = new Map<string, DateOrder>();
  let dates: DateOrder | undefined = option === undefined ? undefined : 'text';
  for (const part of option?.split(',') ?? []) {
    const separator = part.lastIndexOf('=');
    const order = dateOrders.find((candidate) => candidate === part.slice(separator + 1));
    if (order === undefined)
      throw new UsageError(
        `--dates must be ${dateOrders.join(', ')}, or COLUMN=ORDER such as since=dmy; got "${part}".`,
      );
    if (separator < 0) dates = order;
    else dateColumns.set(part.slice(0, separator), order);
  }
  return { dates, dateColumns };
}
