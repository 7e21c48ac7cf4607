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
        help: 'json (a line for each key) or csv; default: what the name of FILE ends with, or json',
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
      'FILE appears when it is whole; until then it is FILE.part. Without FILE, it is standard output.',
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
        help: 'the column or member that holds the key; the whole row becomes the value',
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
        help: 'of csv: dmy, mdy or ymd, where dates are not as in ISO 8601; text keeps them',
        choices: ['dmy', 'mdy', 'ymd', 'text'],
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
    ],
  },
} as const satisfies Record<string, CommandSpec>;
