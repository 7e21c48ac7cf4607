import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { parse } from 'csv-parse/sync';
import fc from 'fast-check';
import { textOf } from '../../../src/base/errors.ts';
import {
  csvColumnsFormat,
  exactColumnsFormat,
  jsonColumnsFormat,
} from '../../../src/app/cli/transfer/export/columns.ts';
import { csvFormat, jsonFormat } from '../../../src/app/cli/transfer/export/formats.ts';
import { DuplicateFinder } from '../../../src/app/cli/transfer/import/duplicates.ts';
import { Spool } from '../../../src/app/cli/transfer/import/spool.ts';
import { createRowReader } from '../../../src/app/cli/transfer/row-reader.ts';
import { RawJson } from '../../../src/base/json/raw.ts';
import { pushedSchema } from '../../gateway/models/models-edge.ts';
import { runSeed } from '../../support/seed.ts';

const [{ shape: thing }, { shape: order }] = pushedSchema(`
  type Thing @model {
    id: ID!  text: String  ref: ID  int: Int  float: Float  bool: Boolean  day: Date  time: DateTime
    price: Decimal  big: BigInt  json: JSON  size: Size  tags: [String]  amounts: [Decimal!]  place: Place
  }
  type Order @model {
    id: ID!  buyerName: String!  zip: String  total: Decimal  placedOn: Date  isPaid: Boolean
    plan: String! @default(value: "free")  rank: Int @default(value: 5)
  }
  enum Size { SMALL EXTRA_LARGE A }
  type Place { city: String!  zipCode: String }
`).compiled.models.toSorted((a, b) => b.name.localeCompare(a.name));

async function* chunksOf(content) {
  const bytes = Buffer.from(content);
  for (let at = 0; at < bytes.length; at += 11) yield bytes.subarray(at, at + 11);
}

/** Returns the records by key, or the first message. */
async function read(shape, content, flags = {}) {
  try {
    const rows = await Array.fromAsync(createRowReader(flags)(chunksOf(content), undefined, shape));
    const [problem] = rows.flatMap(({ problems = [] }) => problems);
    if (problem) return problem.message;
    return Object.fromEntries(rows.map(({ key, versions }) => [key, JSON.parse(versions[0])]));
  } catch (error) {
    return error.message;
  }
}

const orMessage = (expected, wrap) =>
  expected instanceof RegExp ? expect.stringMatching(expected) : wrap(expected);
const noon = '2026-01-31T12:00:00.000Z';
const berlin = { 'time-zone': 'Europe/Berlin' };

describe("the field's type decides how a value is read", () => {
  test.each([
    ['text', '81234', '81234'],
    ['text', ' true ', ' true '],
    ['text', "'=1", "'=1"],
    ['text', '', undefined],
    ['text', '""', ''],
    ['text', '\\N', undefined],
    ['text', '"NULL"', 'NULL'],
    ['text', 'NULL', /^Line 2: column "text".*--null NULL/],
    ['text', 'NULL', undefined, { null: ['NULL'] }],
    ['text', 'NULL', 'NULL', { null: [''] }],
    ['ref', '007', '007'],
    ['int', 'NULL', undefined],
    ['int', '7.0', 7],
    ['int', '1 234', 1234],
    ['int', '1.000', /--decimal/],
    ['int', '"1,234"', /may be 1\.234 or 1234.*--decimal/],
    ['int', '"1,234"', 1234, { decimal: 'point' }],
    ['int', '1.5', /an integer/],
    ['int', '2147483648', /an integer/],
    ['float', '-.5e1', -5],
    ['float', '00.5', 0.5],
    ['float', 'NaN', /--null 'NaN'/],
    ['price', '12345678901234567890.10', '12345678901234567890.10'],
    ['price', '1.234', '1.234'],
    ['price', '"1.234,50 €"', '1234.50'],
    ['price', '"-$1,234.50"', '-1234.50'],
    ['price', '1.50', /--decimal comma/, { decimal: 'comma' }],
    ['big', '9007199254740993', '9007199254740993'],
    ['big', '4.00638E+12', /rounded/],
    ...['t', 'TRUE', '1', 'Yes'].map((cell) => ['bool', cell, true]),
    ...['f', 'False', '0'].map((cell) => ['bool', cell, false]),
    ['bool', '2', /true or false/],
    ['size', 'Extra large', 'EXTRA_LARGE'],
    ['size', 'A-', /one of SMALL/],
    ...[
      '2026/1/31',
      '20260131',
      '31.01.2026',
      '1/31/2026',
      '31 Jan 2026',
      '"January 31, 2026"',
      '2026-01-31 00:00:00',
    ].map((cell) => ['day', cell, '2026-01-31']),
    ['day', '01/02/2026', /2026-02-01 or 2026-01-02.*--dates/],
    ['day', '01/02/2026', '2026-02-01', { dates: 'day=dmy' }],
    ['day', '1/31/2026', /--dates dmy/, { dates: 'dmy' }],
    ['day', '31-JAN-26', /--first-year/],
    ['day', '31-JAN-26', '2026-01-31', { dates: 'dmy', 'first-year': '1970' }],
    ['day', '2026-02-30', /a date/],
    ['day', '2026-01-31 12:00', /time of day/],
    ['day', '2026-01-30T23:00:00.000Z', /time of day.*--time-zone/],
    ['day', '2026-01-30T23:00:00.000Z', '2026-01-31', berlin],
    ['day', '2026-01-31T05:00:00.000Z', '2026-01-31', { 'time-zone': 'America/New_York' }],
    ['day', '2018-11-04T03:00:00.000Z', '2018-11-04', { 'time-zone': 'America/Sao_Paulo' }],
    ['day', '2026-07-30T23:00:00.000Z', /not midnight in Europe.Berlin/, berlin],
    ['day', '46053', /Format the column/],
    ...[
      '2026-01-31T12:00:00Z',
      '2026-01-31 17:30:00.0004+05:30',
      '2026-01-31 07:00:00-05',
      '1769860800',
      '"Sat, 31 Jan 2026 12:00:00 GMT"',
      '2026-01-31 12:53:28+00:53:28',
    ].map((cell) => ['time', cell, noon]),
    ['time', '2026-01-31 13:00', /--time-zone/],
    ['time', '2026-01-31', /--time-zone/],
    ['time', '2026-01-31 12:00 CST', /expected a time/, berlin],
    ['time', '1/31/2026 1:00 PM', noon, berlin],
    ['time', '2026-01-31 07:00', noon, { 'time-zone': '-05:00' }],
    ['time', '2026-03-29 03:00', '2026-03-29T01:00:00.000Z', berlin],
    ['time', '2026-03-29 02:30', /does not exist.*--dst/, berlin],
    ['time', '2026-03-29 02:30', '2026-03-29T01:30:00.000Z', { ...berlin, dst: 'later' }],
    ['time', '2026-10-25 02:30', /occurs twice.*--dst/, berlin],
    ['time', '2026-10-25 02:30', '2026-10-25T00:30:00.000Z', { ...berlin, dst: 'earlier' }],
    ['tags', '{}', []],
    ['tags', '"{a,""b, \\""c"",NULL,""NULL"",7}"', ['a', 'b, "c', null, 'NULL', '7']],
    ['tags', '"[""a"",7]"', ['a', '7']],
    ['tags', '"{a,,b}"', /a list/],
    ['tags', '"{{a},{b}}"', /got a list/],
    ['tags', 'a/b', /--list-separator/],
    ['tags', '[urgent] fix', /put that item in double quotes/],
    ['tags', 'a/ b', ['a', 'b'], { 'list-separator': '/' }],
    ['amounts', '"{1.230,2}"', ['1.230', '2'], { decimal: 'comma' }],
    ['json', '"{""a"": [1]}"', { a: [1] }],
    ['json', '{a', /valid JSON/],
    ['json', ' a\u00a0', ' a\u00a0'],
    ['place', '"{""City"":""Ulm"",""zip_code"":89073}"', { city: 'Ulm', zipCode: '89073' }],
    ['place', '"{""town"":""Ulm""}"', /"town" does not match/],
  ])('CSV: %s from %s', async (field, cell, expected, flags = {}) => {
    expect(await read(thing, `id,${field}\na,${cell}\n`, flags)).toEqual(
      orMessage(expected, (value) => ({ a: { [field]: value } })),
    );
  });

  test.each([
    ['ref', '9007199254740993', '9007199254740993'],
    ['ref', '7.0', '7'],
    ['text', '1.50', '1.50'],
    ['text', '"NULL"', 'NULL'],
    ['text', '{}', /a string/],
    ['price', '0.10000000000000000001', '0.10000000000000000001'],
    ['big', '9007199254740993', '9007199254740993'],
    ['int', '"7"', 7],
    ['bool', '1', true],
    ['day', '1769817600000', '2026-01-31'],
    ['time', '"2026-01-31T13:00:00+01:00"', noon],
    ['tags', '"[\\"a\\"]"', ['a']],
    ['json', '"7"', '7'],
  ])('JSON: %s from %s', async (field, json, expected) => {
    const row = `{"id":1,"${field}":${json}}`;
    for (const content of [row, `{"key":"1","value":${row}}`])
      expect(await read(thing, content)).toEqual(
        orMessage(expected, (value) => ({ 1: { [field]: value } })),
      );
  });

  test.each([
    ['1.234\nb,"2,5"', /^Line 3: .*another decimal sign/],
    ['$1\nb,€1', /^Line 3: .*not in \$/],
  ])('a column cannot mix conventions: %j', async (cells, message) => {
    expect(await read(thing, `id,price\na,${cells}\n`)).toMatch(message);
  });

  test('columns fill an embedded object, which is missing if they are all empty', async () => {
    const content = 'id,place_city,plz\na,Ulm,089\nb,,\n';
    expect(await read(thing, content, { map: ['plz=place.zipCode'] })).toEqual({
      a: { place: { city: 'Ulm', zipCode: '089' } },
      b: {},
    });
  });

  test('a missing column gives the default, and an empty cell only if the field is required', async () => {
    expect(await read(order, 'id,buyerName,plan,rank\na,Ada,,\n')).toEqual({
      a: { buyerName: 'Ada', plan: 'free', rank: null },
    });
  });
});

describe('a list', () => {
  const csvOf = (...cells) =>
    `id,tags\n${cells.map((cell, at) => `${at},"${cell.replaceAll('"', '""')}"\n`).join('')}`;
  const commas = { 'list-separator': ',' };

  test.each([
    ["{'new', 'old'}", ['new', 'old']],
    [
      "['a, b', 'it''s', \"it's\", 'C:\\\\x', 7, None]",
      ['a, b', "it's", "it's", 'C:\\x', '7', null],
    ],
    ["{'big cat'}", ['big cat']],
    ["{'new'}", /--list-quotes single/],
    ["{'new'}", ['new'], { 'list-quotes': 'single' }],
    ["{'new'}", ["'new'"], { 'list-quotes': 'double' }],
    ["{'tis,O'Brien,\"'a b'\"}", ["'tis", "O'Brien", "'a b'"]],
    ['{\u00a0a\u00a0, b ,\u3000}', ['\u00a0a\u00a0', 'b', '\u3000']],
    ['{new,a:1}', ['new', 'a:1']],
    ...[
      '{a:1}',
      '{a:1,b:x}',
      '{a:1, b:2}',
      '{a=1}',
      '{1:2}',
      "{'a':1,'b,c':'d:e'}",
      "{1:'a'}",
      '{{a:1},{b:2}}',
      '{url:http://x}',
      '{a:b:c}',
      '{a:1,b=2}',
      '{a:x,y}',
      '{a:}',
      '{q=a=b}',
      '{a->1}',
      '{a=>1}',
      '{größe-cm:1}',
      '{10:30}',
      '{http://a=1}',
      '{http://a,b:1}',
    ].map((map) => [map, /may be a map.*--list-quotes double/]),
    ['{env:prod}', ['env:prod'], { 'list-quotes': 'double' }],
    ...['http://a.example:80/?q=1', '10:30:00', '2026-01-31T12:00Z', 'fe80::1', 'YQ=='].map(
      (one) => [`{${one}}`, [one]],
    ),
    ...["{'a': 1}", '{"a": 1}', '{"a":1}', '{a: 1}', "{1: 'a'}", '{a=1, b=2}', '{a -> 1}'].map(
      (map) => [map, /expected a list/],
    ),
    ...["{'a', b}", "{'a', 'b}", "['a'}", "['\\x41']", '[big, slow]', '{a}b', "{'a' 'b'}"].map(
      (cell) => [cell, /expected a list/],
    ),
    ['new,"big, slow",local', ['new', 'big, slow', 'local'], commas],
    ['\'a,b\' , " ""c""",24" screen,\'tis,', ['a,b', ' "c"', '24" screen', "'tis", ''], commas],
    ['\u00a0a,b\u00a0', ['\u00a0a', 'b\u00a0'], commas],
    ['a "b c"  d', ['a', 'b c', '', 'd'], { 'list-separator': ' ' }],
    ['a,"b,c', /item 2 .* quotation mark/, commas],
    ['"a"b,c', /item 1 .* quotation mark/, commas],
  ])('%s', async (cell, expected, flags = {}) => {
    expect(await read(thing, csvOf(cell), flags)).toEqual(
      orMessage(expected, (tags) => ({ 0: { tags } })),
    );
  });

  test("an earlier row, or the format of Postgres, decides what {'a'} means", async () => {
    expect((await read(thing, csvOf("{'a', 'b'}", "{'a'}")))[1]).toEqual({ tags: ['a'] });
    expect(await read(thing, "id\ttags\n0\t{'a'}\n", { format: 'copy' })).toEqual({
      0: { tags: ["'a'"] },
    });
  });

  test('a list in an earlier row shows that {a:1} is one too', async () => {
    expect((await read(thing, csvOf('{new}', '{a:1}')))[1]).toEqual({ tags: ['a:1'] });
    expect(await read(thing, csvOf('{}', '{a:1}'))).toMatch(/may be a map/);
  });

  const doubled = (mark) => (item) => mark + item.replaceAll(mark, mark + mark) + mark;
  const asPostgres = (item) =>
    /^$|[ ",\\{}]/.test(item) ? `"${item.replace(/["\\]/g, '\\$&')}"` : item;
  const asCassandra = (item) => doubled("'")(item.replaceAll('\\', '\\\\'));

  test.each([
    ['Postgres', (items) => `{${items.map(asPostgres).join()}}`],
    ['Cassandra', (items) => `{${items.map(asCassandra).join(', ')}}`],
    ['a CSV writer', (items) => items.map(doubled('"')).join()],
  ])('from %s keeps its items, or a message names --list-quotes', (_name, write) => {
    const item = fc.string({ unit: fc.constantFrom(..."''\",\\{}[:= a\u00a0"), maxLength: 4 });
    const property = fc.asyncProperty(
      fc.array(item, { minLength: 1, maxLength: 3 }),
      async (tags) => {
        const result = await read(thing, csvOf(write(tags)), commas);
        if (typeof result === 'string') expect(result).toMatch(/--list-quotes/);
        else expect(result).toEqual({ 0: { tags } });
      },
    );
    return fc.assert(property, { seed: runSeed, numRuns: 300 });
  });
});

describe('text is neither trimmed nor unescaped without a reason', () => {
  const copy = { format: 'copy' };
  test.each([
    ['id\ttext\na\t\\x41\\101\\xc3\\251\\0\\xz\\\\x41\n', 'AAé\0xz\\x41', copy],
    [`{"id":"a","text":"${'\\xf0\\x9f\\230\\200.'.repeat(5_000)}"}`, '😀.'.repeat(5_000), copy],
    ['id\ttext\na\t\\xe9\n', /^Line 2: .*not valid UTF-8/, copy],
    ['id\ttext\na\tx\\012\n', /^Line 2: .*MySQL.*\\x0012.*\\x0a/, copy],
    ['id\ttext\na\t\\08\\\\012\n', '\x008\\012', copy],
    ['COPY thing (id, text) FROM stdin;\na\tx\\012y\n\\.\n', 'x\ny', { table: 'thing' }],
    ["id\ttext\na\t'=1\n", "'=1", copy],
    ["id,text\na,'-a;'@b\n", "'-a;'@b"],
    ['id, text\na,  \u00a0b\n', '\u00a0b'],
  ])('%#', async (content, expected, flags = {}) => {
    for (const shape of [thing, undefined])
      expect(await read(shape, content, { key: 'id', ...flags })).toEqual(
        orMessage(expected, (text) => ({ a: expect.objectContaining({ text }) })),
      );
  });
});

describe('variants of one table', () => {
  const defaults = { plan: 'free', rank: 5 };
  const records = {
    1: {
      buyerName: 'Zoë\\n',
      zip: '01234',
      total: '1234.50',
      placedOn: '2026-01-31',
      isPaid: true,
      ...defaults,
    },
    2: { buyerName: 'Bo', total: '7.00', placedOn: '2026-02-01', isPaid: false, ...defaults },
  };
  const header = 'id,buyerName,zip,total,placedOn,isPaid';
  const body = '1,Zoë\\n,01234,1234.50,2026-01-31,t\n2,Bo,,7.00,2026-02-01,f\n';
  const csv = `${header}\n${body}`;
  const copy = body.replace(',,', ',\\N,').replace('\\n', '\\\\n').replaceAll(',', '\t');
  const sheet = `\ufeffOrders 2026;;\r\n\r\n${header.replaceAll(',', ';')}\r\n1;Zoë\\n;01234;1.234,50;31.01.2026;WAHR\r\n2;Bo;;7,00;01.02.2026;FALSCH\r\nTotal;;;1.241,50;;\r\n`;
  const objects = [
    '{"order_id":1,"buyer_name":"Zoë\\\\n","zip":"01234","total":1234.50,"placed_on":"2026-01-31","is_paid":true}',
    '{"order_id":2,"buyer_name":"Bo","zip":null,"total":7.00,"placed_on":"2026-02-01","is_paid":false}',
  ];
  const tables = (name) => `{"users":[{"a":"]}\\""}],\n"none":null, "${name}": [${objects}],"n":2}`;
  const dump = `--\n-- PostgreSQL database dump\n--\nCOPY public.a (id) FROM stdin;\n1\n\\.\nCOPY public."Orders" (${header.replaceAll(',', ', ')}) FROM stdin;\n${copy}\\.\n`;
  const extra = csv.replaceAll('\n', ',note\n');

  test.each([
    ['Postgres CSV', csv],
    ['capital headers', `${header.toUpperCase()}\n${body}`],
    ['headers with spaces', `Order ID,Buyer name,ZIP,Total,Placed on,Is paid?\n${body}`],
    ['vertical bars', csv.replaceAll(',', '|')],
    ['quoted cells', csv.replace(/[^,\n]+|(?<=,)(?=,)/g, '"$&"')],
    ['UTF-16', Buffer.from(`\ufeff${csv}`, 'utf16le')],
    ['no header', body, { header }, /--header/],
    ['COPY text', `${header.replaceAll(',', '\t')}\n${copy}`],
    ['COPY text without a header', copy, { header }, /--header/],
    ['tabs and a backslash', csv.replaceAll(',', '\t'), { format: 'csv' }, /--format csv/],
    ['pg_dump', dump],
    ['a spreadsheet', sheet],
    ['an extra column', extra, { ignore: ['note'] }, /^Line 1: .*--ignore note/],
    [
      'an unnamed column',
      `,${csv.replace(/\n(?=.)/g, '\n0,')}`,
      { ignore: ['#1'] },
      /--ignore '#1'/,
    ],
    ['another name', csv.replace('zip', 'plz'), { map: ['plz=zip'] }, /--map plz=FIELD/],
    ['another key', csv.replace('id', 'no'), { key: 'no' }, /--key/],
    ['JSON Lines', objects.join('\n')],
    ['json_agg', `[${objects.join(', \n ')}]`],
    [
      'json_agg through COPY',
      `[${objects.join(', \n ')}]`.replaceAll('\\', '\\\\').replace('\n', '\\n'),
    ],
    ['an object of tables', tables('orders')],
    [
      'a table of another name',
      tables('sales'),
      { table: 'sales' },
      /"users", "none", "sales".*--table/,
    ],
  ])('%s', async (_name, content, flags = undefined, message = undefined) => {
    expect(await read(order, content, flags)).toEqual(records);
    if (flags) expect(await read(order, content)).toMatch(message);
  });

  test.each([
    ['a truncated object of tables', tables('orders').slice(0, -1), /truncated/],
    ['a truncated dump', dump.slice(0, -3), /truncated/],
    ['two columns for a field', 'id,zip,ZIP\n', /both fill field "zip"/],
    ['a bad value in a table', tables('orders').replace('true', '5'), /^Line 2: column "is_paid"/],
    ['an empty required cell', csv.replace('Bo', ''), /^Line 3: column "buyerName".*required/],
    ['a short --header', copy, /only 2 columns. Name each .* --header/, { header: 'id,buyerName' }],
    ['a long --header', copy, /header too long.* --header/, { header: `${header},rank` }],
  ])('%s is reported', async (_name, content, message, flags = {}) => {
    expect(await read(order, content, flags)).toMatch(message);
  });

  test.each([
    'id\n" a"\n',
    'id,ref\na,b \n',
    'id\tref\na \t\\N\n',
    '{"id":" a"}',
    '{"id":"a","ref":"b "}',
  ])('an ID with surrounding spaces causes a warning: %j', async (content) => {
    const notices = [];
    const notify = (_kind, _line, message) => notices.push(textOf(message));
    await Array.fromAsync(createRowReader({})(chunksOf(content), notify, thing));
    expect(notices).toEqual([expect.stringMatching(/^the key ".*spaces|the ID "b "/)]);
  });

  test.each([
    [order, { buyerName: 'x', ...defaults }],
    [undefined, { a: 1, b: 2, buyerName: 'x' }],
  ])('a key can have several columns, with and without a model: %#', async (shape, record) => {
    const flags = { key: 'a,b', map: ['n=buyerName'], ignore: ['c'] };
    for (const content of ['a,b,c,n\n1,2,3,x\n', '{"a":1,"b":2,"c":3,"n":"x"}'])
      expect(await read(shape, content, flags)).toEqual({ '1/2': record });
    expect(await read(shape, 'a,b,c,n\n1/2,3,3,x\n', flags)).toMatch(/--key-separator/);
  });
});

describe('an export imports again unchanged', () => {
  const pieces = [
    '',
    ' ',
    '"',
    "'",
    '=1+1',
    '-',
    '@',
    ',',
    ';',
    '|',
    '\t',
    '\r',
    '\n',
    '\\',
    '\\N',
    'NULL',
    'id',
    'Total',
    '7',
    '\0',
    '\ud800',
    'é',
    '\ufeff',
    '{',
    '[',
    '＝',
    '\u200b',
  ];
  const text = fc.array(fc.constantFrom(...pieces), { maxLength: 4 }).map((all) => all.join(''));
  const big = fc.bigInt().map(String);
  const decimal = fc
    .tuple(fc.oneof(big, fc.constant('1')), fc.constantFrom('', '.50', '.234'))
    .map((all) => all.join(''));
  const record = fc.record(
    {
      text,
      ref: text,
      int: fc.integer(),
      float: fc.double({ noNaN: true, noDefaultInfinity: true }).map((number) => number + 0),
      bool: fc.boolean(),
      day: fc.constant('0987-01-02'),
      time: fc.date({ noInvalidDate: true }).map((date) => date.toJSON()),
      price: decimal,
      big,
      json: fc.oneof(text, fc.integer(), fc.array(text), fc.record({ a: text })),
      size: fc.constantFrom('SMALL', 'A'),
      tags: fc.array(fc.option(text), { maxLength: 3 }),
      amounts: fc.array(decimal, { maxLength: 2 }),
      place: fc.record({ city: text, zipCode: fc.option(text) }),
    },
    { requiredKeys: [] },
  );
  const key = text.filter((one) => one !== '' && one.isWellFormed() && !one.includes('\0'));
  const recordsByKey = fc.dictionary(key, record, { minKeys: 1, maxKeys: 4 });

  function fileOf(format, records, expiresAt = undefined) {
    const rows = Object.entries(records).map(([key, record]) => {
      const value = new RawJson(JSON.stringify(record));
      return format.row({ key, current: { value, expiresAt, siblings: [] } });
    });
    return format.header + rows.join('');
  }
  async function roundTrip(format, records) {
    expect(await read(thing, fileOf(format, records))).toEqual(records);
  }
  const check = (format) =>
    fc.assert(
      fc.asyncProperty(recordsByKey, (records) => roundTrip(format, records)),
      { seed: runSeed, numRuns: 60, endOnFailure: true },
    );

  test.each([
    ['JSON', jsonFormat],
    ['CSV', csvFormat(',')],
    ['JSON with --columns', jsonColumnsFormat(thing)],
    ...[',', ';', '\t'].map((sign) => [
      `CSV with --columns and ${JSON.stringify(sign)}`,
      csvColumnsFormat(thing, sign),
    ]),
  ])('%s', (_name, format) => check(format));

  test.each([',', ';', '\t'])('with %j, no cell is a formula, however it is split', (delimiter) => {
    const unit = fc.constantFrom(...' \u00a0\u0001\u200b\t\n,;|\'"=-@＝＋－＠a');
    const text = fc.string({ unit, minLength: 1, maxLength: 6 });
    const expiry = fc.constantFrom(undefined, '2035-01-01T00:00:00.000Z');
    const formats = fc.constantFrom(csvFormat(delimiter), csvColumnsFormat(thing, delimiter));
    const others = new RegExp(`[${',;|\t\n'.replace(delimiter, '')}]`);
    const property = fc.asyncProperty(
      text,
      text,
      expiry,
      formats,
      async (id, text, expiresAt, format) => {
        const file = fileOf(format, { [`${id}a`]: { text } }, expiresAt);
        const parts = parse(file, { delimiter, bom: true })
          .flat()
          .flatMap((cell) => [cell, ...cell.split(others)]);
        const isFormula = (part) => /^[\s\p{C}]*[=+@-]/u.test(part.normalize('NFKC'));
        expect(parts.filter(isFormula)).toEqual([]);
        const [row] = await Array.fromAsync(createRowReader({})(chunksOf(file), undefined, thing));
        expect(row).toMatchObject({
          key: `${id}a`,
          versions: [JSON.stringify({ text })],
          expiresAt,
        });
      },
    );
    return fc.assert(property, { seed: runSeed, numRuns: 300 });
  });

  test.each([',', ';', '\t'])(
    'with --exact and %j, another program reads the same text',
    (delimiter) => {
      const format = exactColumnsFormat(thing, delimiter);
      const fits = (one = '') => one.isWellFormed() && !one.includes('\0');
      const property = fc.asyncProperty(key, record, async (id, value) => {
        const write = () => fileOf(format, { [id]: value });
        if (!fits(value.text) || !fits(value.ref))
          return expect(write).toThrow(/field "(text|ref)".*--exact/);
        const [row] = parse(write(), { delimiter, columns: true });
        expect(row).toMatchObject({ id, text: value.text ?? '', price: value.price ?? '' });
        await roundTrip(format, { [id]: value });
      });
      return fc.assert(property, { seed: runSeed, numRuns: 150 });
    },
  );

  test('also if afb2d206 wrote it', async () => {
    const fixture = new URL('../../fixtures/exports-of-afb2d206/exports.json', import.meta.url);
    const { texts, files } = JSON.parse(readFileSync(fixture, 'utf8'));
    const records = Object.fromEntries(texts.map((text) => [text, { text }]));
    expect(await Promise.all(files.map((file) => read(thing, file)))).toEqual(
      Array(6).fill(records),
    );
  });

  test('control: a format that writes an empty string like null is noticed', async () => {
    const format = csvColumnsFormat(thing, ',');
    const lossy = { ...format, row: (entry) => format.row(entry).replaceAll(',"",', ',,') };
    await expect(roundTrip(lossy, { a: { text: '' } })).rejects.toThrow();
  });

  test('text that looks like a formula is escaped, and a negative number is not', () => {
    const value = new RawJson('{"text":"=1+1","int":-5}');
    const row = csvColumnsFormat(thing, ',').row({ key: '@a', current: { value, siblings: [] } });
    expect(row).toMatch(/^'@a,'=1\+1,,-5,/);
  });
});

test('duplicate keys are found through a temporary file', () => {
  const spool = new Spool(0);
  const finder = new DuplicateFinder(spool);
  for (let index = 0; index < 12_000; index++)
    finder.add({ key: `${'é'.repeat(450)}${index % 11_000}`, line: index + 2 });
  const { count, first, isSuperseded } = finder.finish();
  spool.close();
  expect([count, first[0], isSuperseded(999), isSuperseded(1_000)]).toMatchObject([
    1_000,
    { line: 11_002, earlierLine: 2 },
    true,
    false,
  ]);
});

test('unlabeled COPY text keeps its values, or a message names --format copy', () => {
  const text = fc.string({ unit: fc.constantFrom(...'"",;a\\\t\n'), minLength: 1, maxLength: 5 });
  const escapes = { '\\': '\\\\', '\t': '\\t', '\n': '\\n' };
  const escape = (value) => value.replace(/[\\\t\n]/g, (char) => escapes[char]);
  const property = fc.asyncProperty(
    fc.array(text, { minLength: 1, maxLength: 3 }),
    fc.constantFrom(thing, undefined),
    async (values, shape) => {
      const content = `id\ttext\n${values.map((one, at) => `k${at}\t${escape(one)}\n`).join('')}`;
      const messages = [];
      const notify = (_kind, _line, message) => messages.push(textOf(message));
      const reader = createRowReader({ key: 'id' });
      const rows = await Array.fromAsync(reader(chunksOf(content), notify, shape)).catch(
        ({ message }) => void messages.push(textOf(message)),
      );
      const isNamed = messages.some((message) => message.includes('--format copy'));
      // Only a keyspace without a model may continue after a warning.
      if (isNamed && !(shape && rows)) return;
      expect(rows.map(({ versions }) => JSON.parse(versions[0]).text)).toEqual(values);
    },
  );
  return fc.assert(property, { seed: runSeed, numRuns: 300 });
});
