import { extname } from 'node:path';
import type { RecordShape } from '../../../../data/models/model.ts';
import { UsageError, stringFlag, type Flags } from '../../args.ts';
import { choiceFlag } from '../row-reader.ts';
import { csvColumnsFormat, exactColumnsFormat, jsonColumnsFormat } from './columns.ts';
import { csvFormat, jsonFormat, type Format } from './formats.ts';

export interface ExportFormat {
  readonly name: 'json' | 'csv';
  /** Returns the format, which has a column for each field if it is given a model. */
  readonly formatFor: (shape: RecordShape | undefined) => Format;
  readonly isGzip: boolean;
}

const delimiterByExtension = new Map([
  ['.csv', ','],
  ['.tsv', '\t'],
  ['.tab', '\t'],
  ['.psv', '|'],
]);

const unsupported =
  /^\.(xls[xmb]?|ods|numbers|zip|tar|tgz|7z|rar|zstd?|bz2|xz|lz4|br|parquet|avro|orc|bson|sql|sqlite3?|db|xml|html?|ya?ml|toml|pdf)$/;

/** Chooses the format by `--format`, or else by the file's extension. A final `.gz` compresses either format. */
export function chooseFormat(flags: Flags, file = ''): ExportFormat {
  const isGzip = /\.gz(ip)?$/i.test(file);
  const extension = extname(file.replace(/\.gz(ip)?$/i, '')).toLowerCase();
  const chosen = choiceFlag(flags, 'format', ['json', 'csv']);
  if (chosen === undefined && unsupported.test(extension))
    throw new UsageError(
      `Cannot write a ${extension} file. Use .jsonl, .csv or .tsv, with .gz at the end to compress it; spreadsheets open .csv.`,
    );
  const delimiter = delimiterByExtension.get(extension);
  const name = chosen ?? (delimiter === undefined ? 'json' : 'csv');
  const isExact = flags['exact'] === true;
  if (isExact && (name === 'json' || flags['columns'] !== true))
    throw new UsageError('--exact applies only to CSV with --columns. JSON is always exact.');
  if (name === 'json')
    return { name, isGzip, formatFor: (shape) => (shape ? jsonColumnsFormat(shape) : jsonFormat) };
  const separator = parseDelimiter(flags, delimiter ?? ',');
  const columnsFormat = isExact ? exactColumnsFormat : csvColumnsFormat;
  const formatFor = (shape: RecordShape | undefined): Format =>
    shape ? columnsFormat(shape, separator) : csvFormat(separator);
  return { name, isGzip, formatFor };
}

function parseDelimiter(flags: Flags, fallback: string): string {
  const text = stringFlag(flags, 'delimiter') ?? fallback;
  if (/^[,;|\t]$/.test(text)) return text;
  if (text === 'tab' || text === '\\t') return '\t';
  throw new UsageError(`--delimiter must be ",", ";", "|" or tab; got "${text}".`);
}
