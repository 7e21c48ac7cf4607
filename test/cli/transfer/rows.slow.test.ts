import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { jsonToCell } from '../../../src/app/cli/transfer/csv/cells.ts';
import { csvFormat, jsonFormat } from '../../../src/app/cli/transfer/export/formats.ts';
import { createRowReader } from '../../../src/app/cli/transfer/row-reader.ts';
import { RawJson } from '../../../src/base/json/raw.ts';

const inPieces = async function* (bytes, size) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
};
const read = async (content, flags = {}, size = 7) => {
  const bytes = Buffer.from(content);
  const rows = await Array.fromAsync(createRowReader(flags)(inPieces(bytes, size)));
  return rows.map(({ key, versions, expiresAt }) =>
    [key, ...versions, expiresAt].filter((item) => item !== undefined),
  );
};
const clean = 'key,value\r\nlamp,"{""price"":19.90}"\r\nzoë,"two\r\nlines"\r\nmug,7.5\r\n';
const rows = [
  ['lamp', '{"price":19.90}'],
  ['zoë', '"two\\r\\nlines"'],
  ['mug', '7.5'],
];
const utf16 = (text) => Buffer.from(text, 'utf16le');

describe('a CSV file gives the same rows however it was saved', () => {
  test.each([
    ['clean', clean],
    ['with a byte-order mark', `\ufeff${clean}`],
    ['in UTF-16', utf16(`\ufeff${clean}`)],
    ['in UTF-16 without a mark', utf16(clean)],
    ['in UTF-16 of the other order', utf16(`\ufeff${clean}`).swap16()],
    ['with titles above', `Our things,,\r\nof 2026,,\r\n,,\r\n${clean}`],
    ['with a hint for Excel', `sep=,\r\n${clean}`],
    ['with other line ends in some rows', clean.replace('}"\r\n', '}"\n')],
    ['with a space behind each comma', clean.replaceAll(/^([^",\s]+),/gm, '$1, ')],
    ['with empty rows', clean.replace('mug', ',\r\n\r\nmug')],
    ['with columns that are empty', clean.replaceAll('\r\nmug,7.5', ',,\r\nmug,7.5,,')],
    [
      'by semicolons, with a decimal comma',
      clean
        .replace('key,', 'key;')
        .replace('lamp,', 'lamp;')
        .replace('zoë,', 'zoë;')
        .replace('mug,7.5', 'mug;7,5'),
    ],
    [
      'by tabs',
      clean
        .replace('key,', 'Key\t')
        .replace('lamp,', 'lamp\t')
        .replace('zoë,', 'zoë\t')
        .replace('mug,', 'mug\t'),
    ],
  ])('%s', async (_name, content) => {
    expect(await read(content)).toEqual(rows);
  });

  test('in Windows-1252, with --encoding', async () => {
    const bytes = Buffer.from(clean, 'latin1');
    expect(await read(bytes, { encoding: 'windows-1252' })).toEqual(rows);
    await expect(read(bytes)).rejects.toThrow(
      'Line 3: the file is not valid UTF-8. Pass its encoding',
    );
  });
});

describe('a row of columns becomes an object', () => {
  const table = 'sku;price;since;zip\nA1;1.234,50;31.12.2026;01234\nB2;7;1.2.26 4:05 PM;\n';

  test('with numbers and dates parsed according to the options', async () => {
    const flags = { key: 'sku', decimal: 'comma', dates: 'dmy', 'first-year': '1970', text: 'zip' };
    expect(await read(table, flags)).toEqual([
      ['A1', '{"sku":"A1","price":1234.50,"since":"2026-12-31","zip":"01234"}'],
      ['B2', '{"sku":"B2","price":7,"since":"2026-02-01T16:05:00"}'],
    ]);
  });

  test.each([
    [{}, 'Line 1: no column is named "key"; found "sku", "price", "since", "zip"'],
    [{ key: 'SKU' }, 'Line 2: column "price": "1.234,50" is an ambiguous number. Pass --decimal'],
    [{ key: 'sku', decimal: 'comma' }, 'Line 2: column "since": "31.12.2026" may be a date'],
    [
      { key: 'sku', decimal: 'comma', dates: 'mdy' },
      '"31.12.2026" is not a valid date for --dates mdy',
    ],
    [{ key: 'sku', text: 'city' }, 'the --text column "city" does not exist'],
  ])('with %j, ambiguous input is rejected', async (flags, message) => {
    await expect(read(table, flags)).rejects.toThrow(message);
  });

  test.each(['1,234', '1 234', '1/2/2026', '2026/1/2'])(
    '"%s" is rejected as ambiguous',
    async (cell) => {
      await expect(read(`key,value\na,b\nc,"${cell}"\n`)).rejects.toThrow(
        /^Line 3: column "value"/,
      );
    },
  );
  test('spaces and apostrophes can separate thousands', async () => {
    const content = "key;value\na;1 234,50\nb;1'234\n";
    expect(await read(content, { decimal: 'comma' })).toEqual([
      ['a', '1234.50'],
      ['b', '1234'],
    ]);
  });

  test('1.234 is ambiguous only in a file with semicolons', async () => {
    expect(await read('key,value\na,1.234\n')).toEqual([['a', '1.234']]);
    await expect(read('key;value\na;1.234\n')).rejects.toThrow('is an ambiguous number');
  });
});

describe('a JSON file gives the same rows however it was saved', () => {
  const objects = [
    '{"key":"a","value":9007199254740993}',
    '{"key":"b","value":{"x":"]}\\\\","1":0,"0":1e400}}',
  ];
  const found = [
    ['a', '9007199254740993'],
    ['b', '{"x":"]}\\\\","1":0,"0":1e400}'],
  ];
  test.each([
    ['a line each', objects.join('\n')],
    ['a list', `[${objects.join(',')}]`],
    ['a list over lines', `\ufeff[\r\n  ${objects.join(',\r\n  ')}\r\n]\r\n`],
    [
      'objects over lines',
      objects.map((item) => item.replace('{', '{\n  ').replace(',', ',\n  ')).join('\n'),
    ],
    ['in UTF-16', utf16(`\ufeff${objects.join('\r\n')}`)],
  ])('%s', async (_name, content) => {
    for (const size of [1, 2, 5, 1_000]) expect(await read(content, {}, size)).toEqual(found);
  });

  test('with --key, the entire object is the value', async () => {
    expect(await read('[{"id": 7, "name":"Ada"}]', { key: 'id' })).toEqual([
      ['7', '{"id": 7, "name":"Ada"}'],
    ]);
  });
});

describe('a file error includes its line number', () => {
  test.each([
    ['', 'Line 1: the file is empty'],
    ['key,value\na,1\n,2\n', 'Line 3: the key column "key" is empty'],
    ['key,value\na,1\nb,"2"3\n', 'Line 3: a quotation mark'],
    ['key,value\na,1\nb,"2\n', 'a quotation mark'],
    ['key,value,note\na,1,x\n', 'Line 2: column "note" has "x"'],
    ['key,value,expiresAt\na,1,tomorrow\n', 'Line 2: the expiry must be a time'],
    ['{"key":"a","value":1}\n{"key":"b","valu":1}\n', 'Line 2: the object has a member "valu"'],
    ['{"key":"a","value":1}\n{"key":"b","value":1,}\n', 'Line 2: invalid JSON'],
    ['{"key":"a","value":1}\n\n{"key":"b', 'Line 3: the object that starts here is not closed'],
    ['\n[{"key":"a","value":1},', 'Line 2: the array that starts here is not closed'],
    ['{"key":"a","value":1}\nx', 'Line 2: expected an object'],
    ['{"name":"a"}', 'Line 1: the object has no string or number "key"'],
  ])('%j', async (content, message) => {
    await expect(read(content)).rejects.toThrow(message);
  });
});

/** Strings that a spreadsheet or the importer could misinterpret. */
const text = fc.oneof(
  fc.string({ unit: 'binary' }).filter((item) => item.isWellFormed() && !item.includes('\0')),
  fc.constantFrom(
    '=1+1',
    "'=1",
    '-5',
    '+49 30',
    '@a',
    '1,5',
    '1.234',
    '1.2.2026',
    'TRUE',
    'null',
    'Total',
    'key',
    'value',
    '',
    ' a ',
    '"',
    'a\r\nb',
    "''-",
    'a;=1+1;b',
    "'a,'=1;-x",
    'a|"=1+1&"|\t@b,+1',
    "=1;''=2",
  ),
);
const value = fc
  .oneof(
    text.map((item) => JSON.stringify(item)),
    fc.constantFrom('"cut \\ud83d"', '"\\ude00"', '"1.2.3"', '"Total"'),
    fc.json(),
    fc.constantFrom(
      '-5',
      '1.50',
      '1.234',
      '1e400',
      '-0.5e-7',
      '"caf\\u00e9"',
      '{"b":1,"1":2}',
      '[ 1 ]',
    ),
  )
  .filter((json) => json !== 'null');

test('a string that looks like a formula gets an apostrophe', () => {
  expect(jsonToCell('"=1+1"', {})).toBe("'=1+1");
  expect(jsonToCell('"-5"', {})).toBe("'-5");
  expect(jsonToCell('-5', {})).toBe('-5');
});

test('a formula after another delimiter is escaped, but negative numbers are not', () => {
  const rowOf = (json) => {
    const current = { value: new RawJson(json), siblings: [], expiresAt: null };
    return csvFormat(',').row({ key: 'k', current });
  };
  expect(rowOf('"a;=1+1;b"')).toBe(`k,"'a;'=1+1;b",\r\n`);
  expect(rowOf('[1,-5,-0.5e-7]')).toBe('k,"[1,-5,-0.5e-7]",\r\n');
});

test.each([
  ['JSON', jsonFormat],
  ['CSV', csvFormat(',')],
  ['CSV with semicolons', csvFormat(';')],
  ['CSV with tabs', csvFormat('\t')],
])('an export as %s round-trips exactly and contains no formula', async (_name, format) => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(
        fc.tuple(
          text.filter((key) => key !== ''),
          value,
        ),
        { minLength: 1 },
      ),
      async (entries) => {
        const printed = entries.map(([key, json]) => {
          const current = {
            value: new RawJson(json),
            inConflict: false,
            siblings: [{ value: new RawJson(json) }],
            expiresAt: null,
          };
          return format.row({ keyspace: 'demo', key, current });
        });
        expect(await read(format.header + printed.join(''), {}, 1_000)).toEqual(entries);
        if (format !== jsonFormat)
          for (const row of printed) {
            expect(row).not.toMatch(/^"?[=+\-@]/);
            // No cell starts a formula even if the row is split on another delimiter.
            const own = format.header.charAt(4);
            for (const delimiter of ',;|\t'.replace(own, ''))
              for (const cell of row.split(delimiter).slice(1))
                expect(cell).not.toMatch(/^"*[=+@]/);
          }
      },
    ),
    { numRuns: 150 },
  );
});
