import { bounds, data } from './data-options.ts';
import { help, type CommandSpec } from './options.ts';

/** The `export` and `import` entries of the command table. */
export const transferCommands = {
  export: {
    summary: 'write the keys of a keyspace to a file, as JSON Lines or for a spreadsheet',
    takes: 'KEYSPACE [FILE]',
    options: {
      format: {
        value: 'FORMAT',
        help: 'json (a line for each key) or csv; default: by the extension of FILE (.csv, .tsv), or json',
        choices: ['json', 'csv'],
      },
      ...bounds,
      delimiter: {
        value: 'CHAR',
        help: 'of csv: "," (default), ";" for spreadsheets with a decimal comma, "|" or tab',
      },
      resume: { help: 'go on with an export to FILE that was cut off' },
      url: data.url,
      'api-key': data['api-key'],
      level: data.level,
      'timeout-ms': data['timeout-ms'],
      help,
    },
    notes: [
      'FILE appears when it is whole; until then it is FILE.part. Without FILE or with "-", it is standard output.',
      'A FILE that ends with .gz is compressed with gzip.',
      'Exit code 4: csv, and some keys had several versions, of which it has the newest.',
    ],
  },
  import: {
    summary: 'bring keys to what a file says: JSON or CSV, as programs and spreadsheets save it',
    takes: 'KEYSPACE [FILE]',
    options: {
      format: {
        value: 'FORMAT',
        help: 'json or csv; default: what the file begins like',
        choices: ['json', 'csv'],
      },
      key: {
        value: 'COLUMN',
        help: 'the column, member or JSON Pointer that holds the key; the whole row becomes the value',
      },
      expires: {
        value: 'COLUMN',
        help: 'the column, member or JSON Pointer that holds the expiry: ISO 8601 or Unix time',
      },
      'clear-expiry': { help: 'remove the expiry of a key whose row has none; default: keep it' },
      unwrap: {
        value: 'SOURCE',
        help: 'of json: dynamodb or mongodb; converts their type wrappers to plain JSON',
        choices: ['dynamodb', 'mongodb'],
      },
      text: {
        value: 'A,B',
        help: 'of csv: columns whose cells are texts, whatever they look like',
      },
      decimal: {
        value: 'SIGN',
        help: 'of csv: comma or point, where numbers such as 1,234 may mean two things',
        choices: ['comma', 'point'],
      },
      dates: {
        value: 'ORDER',
        help: 'of csv: dmy, mdy, ymd or text (unchanged); for single columns: since=dmy,until=mdy',
        choices: ['dmy', 'mdy', 'ymd', 'text'],
      },
      'first-year': {
        value: 'YEAR',
        help: 'of csv: read two-digit years as YEAR to YEAR+99; default: reject them',
      },
      'header-line': {
        value: 'N',
        help: 'of csv: the line with the column names; default: detected',
      },
      'short-rows': { help: 'of csv: accept rows that omit their last cells' },
      totals: {
        value: 'ACTION',
        help: 'of csv: keep or skip rows labelled "Total"; default: skip those that look like sums',
        choices: ['keep', 'skip'],
      },
      encoding: { value: 'NAME', help: 'such as windows-1252; default: UTF-8 or UTF-16' },
      skip: { value: 'N', help: 'begin behind the first N rows, which are stored already' },
      url: data.url,
      'api-key': data['api-key'],
      level: data.level,
      'timeout-ms': data['timeout-ms'],
      json: data.json,
      help,
    },
    notes: [
      'A row has "key" and "value", and "expiresAt" if it has. Repeated, an import writes only what is',
      'not as the file says. Ctrl-C finishes what is under way, and says how to go on.',
      'FILE may be compressed with gzip. Skipped rows and other warnings go to standard error.',
      'Exit code 4: some rows were not written, because another client changed their keys.',
    ],
  },
} as const satisfies Record<string, CommandSpec>;
