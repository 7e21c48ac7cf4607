import { bounds, gateway, help, jsonLines, level, type CommandSpec } from './options.ts';

export const transferCommands = {
  import: {
    summary: "Import keys or a model's records from a JSON or CSV file",
    description: [
      'Each row has a "key", a "value" and an optional "expiresAt", unless you pass --key. FILE may be compressed with gzip. Without FILE, or with "-", import reads standard input.',
      'For a model, the file is a table: the "id" column holds the key, columns match fields in any letter case or in snake_case, and the types of the fields decide how each value is read.',
      'The entire file is checked before the first write. Import writes only the keys that differ from the file, so it is safe to repeat. Ctrl-C finishes the writes in flight and prints how to resume. Warnings, such as skipped rows, go to standard error.',
    ],
    operands: 'KEYSPACE [FILE]',
    options: {
      format: {
        value: 'FORMAT',
        help: 'File format: json, csv, or copy for the text format of Postgres',
        default: 'detected from the content',
        choices: ['json', 'csv', 'copy'],
      },
      key: {
        value: 'COLUMN',
        help: 'Column, member or JSON Pointer that holds the key, or several as A,B. The entire row becomes the value',
      },
      'key-separator': { value: 'TEXT', help: 'Text between the parts of a key', default: '/' },
      map: { value: 'COLUMN=FIELD', help: 'Store a column under another name', isRepeatable: true },
      ignore: { value: 'A,B', help: 'Columns to leave out', isRepeatable: true },
      table: {
        value: 'NAME',
        help: 'The table to import from a JSON object of tables, or from the output of pg_dump',
        default: 'the one named like the model',
      },
      duplicates: {
        value: 'ACTION',
        help: 'Whether to reject rows with the same key, or keep the last',
        default: 'last',
        choices: ['reject', 'last'],
      },
      'dry-run': { help: 'Check the file, and write nothing' },
      replace: {
        help: 'Models: Reset the fields that a row lacks, instead of keeping their stored values',
      },
      'import-id': {
        value: 'TEXT',
        help: 'Models: Continue an earlier import of rows without IDs, with a corrected or longer file',
        default: 'a hash of the rows',
      },
      'allow-orphans': {
        help: 'Models: Import records whose parent is missing, although the relation has mustExist, or onDelete may delete or detach them',
      },
      'time-zone': {
        value: 'ZONE',
        help: 'Models: Zone of times without an offset, and of dates written as its midnight, such as UTC or Europe/Berlin',
        default: 'reject them',
      },
      dst: {
        value: 'CHOICE',
        help: 'Models: Read a time that the clocks skip or repeat as the earlier or later instant',
        default: 'reject it',
        choices: ['earlier', 'later'],
      },
      null: {
        value: 'TEXT',
        help: 'Models: A cell that stands for a missing value, such as NULL',
        default: 'an empty cell or \\N',
        isRepeatable: true,
      },
      'list-separator': {
        value: 'TEXT',
        help: 'Models: Text between the items of a list that has no brackets',
      },
      'list-quotes': {
        value: 'KIND',
        help: "Models: Whether {'a'} has single quotes, as in Cassandra, or only double quotes count, as in Postgres",
        default: 'reject it, unless a row above shows single quotes',
      },
      expires: {
        value: 'COLUMN',
        help: 'Column, member or JSON Pointer that holds the expiry, in ISO 8601 or Unix time',
      },
      'clear-expiry': { help: "Remove a key's expiry if its row has none, instead of keeping it" },
      unwrap: {
        value: 'SOURCE',
        help: 'JSON: Convert the type wrappers of a dynamodb, mongodb or firestore export to plain JSON',
        choices: ['dynamodb', 'mongodb', 'firestore'],
      },
      text: { value: 'A,B', help: 'CSV: Columns to import as strings, without type detection' },
      decimal: {
        value: 'SIGN',
        help: 'CSV and models: Decimal separator, comma or point',
        default: "reject ambiguous numbers such as 1,234, unless a model's column shows the sign",
        choices: ['comma', 'point'],
      },
      dates: {
        value: 'ORDER',
        help: 'CSV and models: Date order: dmy, mdy, ymd, or text to leave dates unchanged. Per column: since=dmy,until=mdy',
        default:
          "reject ambiguous dates such as 01/02/2026, unless a model's column shows the order",
        choices: ['dmy', 'mdy', 'ymd', 'text'],
      },
      'first-year': {
        value: 'YEAR',
        help: 'CSV and models: Read two-digit years as YEAR to YEAR+99',
        default: 'reject them',
      },
      header: { value: 'A,B', help: 'CSV: Column names for a file without a header' },
      'header-line': { value: 'N', help: 'CSV: Line number of the header', default: 'detected' },
      'short-rows': { help: 'CSV: Accept rows that omit their last cells' },
      totals: {
        value: 'ACTION',
        help: 'CSV: Whether to keep or skip rows labeled "Total"',
        default: 'skip those that look like sums',
        choices: ['keep', 'skip'],
      },
      encoding: {
        value: 'NAME',
        help: 'Text encoding, such as windows-1252',
        default: 'UTF-8 or UTF-16, detected',
      },
      skip: { value: 'N', help: 'Skip the first N rows, to resume an import', default: '0' },
      level,
      ...gateway,
      json: jsonLines,
      help,
    },
    examples: [
      'quorate import demo products.csv --key sku',
      'quorate import Invoice invoices.csv --time-zone UTC --ignore notes',
      'quorate import demo mongo.jsonl --unwrap mongodb --key _id',
    ],
    exitCodes: {
      4: 'Some rows were not written because another client changed their keys',
      130: 'Interrupted by Ctrl-C',
    },
  },
  export: {
    summary: 'Export keys to a JSON Lines or CSV file',
    description: [
      'Writes to FILE.part and renames it to FILE when the export is complete. A name that ends in .gz is compressed with gzip. Without FILE, or with "-", export writes to standard output.',
    ],
    operands: 'KEYSPACE [FILE]',
    options: {
      format: {
        value: 'FORMAT',
        help: 'File format: json (JSON Lines) or csv',
        default: 'csv for .csv, .tsv, .tab and .psv, otherwise json',
        choices: ['json', 'csv'],
      },
      columns: {
        help: 'Models: Write a column or member for each field, instead of "key" and "value"',
      },
      exact: {
        help: 'CSV with --columns: Write text unchanged, for a database. A spreadsheet may run it as a formula',
      },
      ...bounds,
      delimiter: {
        value: 'CHAR',
        help: 'CSV: Delimiter: ",", ";", "|" or tab. Use ";" for spreadsheets with a decimal comma',
        default: 'tab for .tsv and .tab, "|" for .psv, otherwise ","',
      },
      resume: { help: 'Resume an interrupted export to FILE' },
      level,
      ...gateway,
      help,
    },
    examples: [
      'quorate export demo demo.jsonl.gz',
      'quorate export demo users.csv --prefix user/',
      'quorate export Invoice invoices.csv --columns',
    ],
    exitCodes: { 4: 'Some keys have conflicting versions, and the file has only the newest' },
  },
} satisfies Record<string, CommandSpec>;
