import { gzipSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { createRowReader } from '../../../src/app/cli/transfer/row-reader.ts';

async function* chunksOf(content) {
  const bytes = Buffer.from(content);
  const size = bytes.length > 10_000 ? 262_144 : 5;
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

/** Returns the rows, the values by key, and the notices as "line: message". */
async function read(content, options = {}) {
  const notices = [];
  const notify = (_kind, line, message) => notices.push(`${line}: ${message}`);
  const chunks = content[Symbol.asyncIterator] ? content : chunksOf(content);
  const rows = await Array.fromAsync(createRowReader(options)(chunks, notify));
  const values = Object.fromEntries(rows.map(({ key, versions }) => [key, versions.join(' ')]));
  return { rows, values, notices };
}
const keysOf = async (...args) => (await read(...args)).rows.map(({ key }) => key);

describe('the header', () => {
  test.each([
    ['a numeric cell', 'tool,stock\nsaw,2\nkey,9\nfile,4\n'],
    ['only text', 'tool,room\nsaw,shed\nKey,hall\nfile,shed\n'],
    ['an empty line above it', 'tool,stock\nsaw,2\n\nkey,9\n'],
    ['one column', 'tool\nsaw\nkey\nfile\n'],
    ['no other data above it', 'tool;room\nkey;hall\nfile;shed\n'],
  ])('is not a data row that contains "key" and has %s', async (_name, content) => {
    await expect(read(content)).rejects.toThrow(/^Line 1: no column is named "key".*--header-line/);
  });

  test('can be named by its line, and the rows above it are reported', async () => {
    const content = 'Author,Ada\nMonth,May\nid,n\na,1\n';
    await expect(read(content, { key: 'id' })).rejects.toThrow('--header-line 3');
    expect(await read(content, { key: 'id', 'header-line': '3' })).toMatchObject({
      values: { a: '{"id":"a","n":1}' },
      notices: [expect.stringMatching(/^1: skipped "Author,Ada"/), expect.stringMatching(/^2: /)],
    });
  });

  test('is found below a title, which is reported', async () => {
    const { rows, notices } = await read('"Stock,\r\nMay"\r\n\r\nid,n\r\na,1\r\n', { key: 'id' });
    expect(rows).toMatchObject([{ line: 5, key: 'a' }]);
    expect(notices).toEqual([expect.stringMatching(/^1: skipped "Stock/)]);
  });
});

describe('rows that are not data', () => {
  const table = 'id,name,n\na,Saw,1.5\nb,File,2\n';

  test.each([
    ['a repeated header', 'id,name,n\n', 'a repeated header'],
    ['the header of a concatenated file', '\ufeff"id","name","n"\n', 'a repeated header'],
    ['a sum', 'Total,,3.5\n', 'the totals row "Total"'],
    ['a sum without a key', ',Grand total,3.50\n', 'the totals row "Grand total"'],
    ['the footer of psql', '(2 rows)\n', 'the footer'],
  ])('%s is skipped and reported', async (_name, row, reason) => {
    const { values, notices } = await read(table + row, { key: 'id' });
    expect(Object.keys(values)).toEqual(['a', 'b']);
    expect(notices).toEqual([expect.stringContaining(`4: skipped ${reason}`)]);
  });

  test('a row that is only called "total" is imported with a warning', async () => {
    const content = 'key,value\nsmall,1\nlarge,2\ntotal,40\n';
    expect(await read(content)).toMatchObject({
      values: { total: '40' },
      notices: [expect.stringContaining('--totals skip')],
    });
    expect(await keysOf(content, { totals: 'skip' })).toEqual(['small', 'large']);
  });

  test('a sum is data with --totals keep, and in an export', async () => {
    expect(await keysOf(`${table}Total,,3.5\n`, { key: 'id', totals: 'keep' })).toContain('Total');
    expect(await keysOf('key,value,expiresAt\na,1,\nb,2,\ntotal,3,\n')).toContain('total');
  });
});

describe('a malformed row is rejected at the line where the error starts', () => {
  test.each([
    ['id,name,n\na,Saw,1\nb,Fi', 'Line 3: the row has 2 of the header'],
    ['id,name,n\na,Hand\nsaw,1\nb,File,2\n', 'Line 2: the row has 2 of the header'],
    ['id,name\n\n\na,"Saw\nb,File\n', 'Line 4: a quotation mark opens a cell here and is never'],
    [
      'id,name,n\na,"x\r\ny","1\nb,File,2\n',
      'Line 3: a quotation mark opens a cell here and is never',
    ],
    ['id,name\na,"Saw\nb,File\nc,"Awl"\n', 'Line 2: a quotation mark opens a cell here, and text'],
    ['id,name\r\na,"x\r\ny"\r\n\r\nb,"x\r\ny"\r\n,z\r\n', 'Line 7: the key column "id" is empty'],
    ['id,name\ra,"x\ry"\r\r,z\r', 'Line 5: the key column "id" is empty'],
    [
      `id,name\na,b\n${'k'.repeat(1_025)},c\n`,
      'Line 3: the key is too long: 1025 bytes of UTF-8 (limit 1024)',
    ],
    [`id,name\na,${'['.repeat(600)}${']'.repeat(600)}\n`, 'Line 2: the value is nested 601 levels'],
    ['{"id":"a"}\r{"id":"\\ud83d"}\r', 'Line 2: the key is not well-formed'],
  ])('%#', async (content, message) => {
    await expect(read(content, { key: 'id' })).rejects.toThrow(message);
  });

  test.each(['key,value\nx,0\ny,null\n', '{"key":"x","value":0}\n\n{"key":"y","value":null}'])(
    'a null value in %j',
    async (content) => {
      await expect(read(content)).rejects.toThrow('Line 3: a value cannot be null');
    },
  );

  test('--short-rows accepts rows without their last cells', async () => {
    const { values } = await read('id,name,n\na,Saw\n', { key: 'id', 'short-rows': true });
    expect(values).toEqual({ a: '{"id":"a","name":"Saw"}' });
  });

  test('a quotation mark inside an unquoted cell is text', async () => {
    const { values } = await read('key,value\np,3" pipe\nq,5\'6" by 2"\n');
    expect(values).toEqual({ p: '"3\\" pipe"', q: '"5\'6\\" by 2\\""' });
  });
});

describe('endless input is rejected after a bounded amount', () => {
  test.each([
    ['delimiters', 'key,value\n', ',', 'Line 2: the row has more than 16384 cells', 1],
    ['delimiters in the header', 'key', ',', 'Line 1: the row has more than 16384 cells', 1],
    ['delimiters without a header', '', ',', 'Line 1: no column is named "key"', 1],
    ['an open cell', 'key,value\na,"', 'x', 'Line 2: no row ends within', 18],
    ['spaces', '', ' ', 'blank characters', 5],
    ['JSON arrays', '{"key":"a","value":[', '[],', 'more than 1000000 objects and arrays', 4],
  ])('%s', async (_name, start, filler, message, maxChunks) => {
    let count = 0;
    const endless = async function* () {
      yield Buffer.from(start);
      while (++count <= maxChunks) yield Buffer.from(filler.repeat(262_144));
      throw new Error('read too far');
    };
    await expect(read(endless())).rejects.toThrow(message);
  });
});

test('a key with stray spaces, or one that a spreadsheet has rounded, gets a warning', async () => {
  expect((await read('key,value\na ,1\n" b",2\n4.00638E+12,3\n')).notices).toEqual([
    expect.stringMatching(/^2: .*spaces/),
    expect.stringMatching(/^4: .*rounded/),
  ]);
});

test('JSON below a comment is not mistaken for CSV', async () => {
  await expect(read('// dump\n[{"key":"a","value":1}]')).rejects.toThrow('begins with a comment');
});

test('the expiry column may be spelled as in SQL', async () => {
  const { rows } = await read('key,value,expires_at\nk,1,2033-01-01T00:00:00Z\n');
  expect(rows[0].expiresAt).toBe('2033-01-01T00:00:00Z');
});

describe('dates', () => {
  const cell = async (text, options) => (await read(`key,value\nk,${text}\n`, options)).values.k;

  test('each column can have its own order, and the others stay text', async () => {
    const content = 'id,from,to,release\na,03/04/2026,03/04/2026,2.10.11\n';
    expect((await read(content, { key: 'id', dates: 'from=dmy,to=mdy' })).values.a).toBe(
      '{"id":"a","from":"2026-04-03","to":"2026-03-04","release":"2.10.11"}',
    );
    await expect(read(content, { key: 'id', dates: 'form=dmy' })).rejects.toThrow(
      'the --dates column "form" does not exist',
    );
  });

  test.each([undefined, 'dmy', 'mdy', 'ymd'])(
    'a version stays text with --dates %s',
    async (dates) => {
      expect(await cell('4.5.6', { dates })).toBe('"4.5.6"');
      expect(await cell('4.5.600', { dates })).toBe('"4.5.600"');
    },
  );

  test('the century is never guessed', async () => {
    await expect(cell('5.6.45', { dates: 'dmy' })).rejects.toThrow('--first-year');
    expect(await cell('5.6.45', { dates: 'dmy', 'first-year': '1930' })).toBe('"1945-06-05"');
    expect(await cell('5.6.29', { dates: 'dmy', 'first-year': '1930' })).toBe('"2029-06-05"');
  });

  test.each(['24:00', '12:60', '12:00:60', '13:00 PM', '0:30 AM'])(
    '%s is not a time',
    async (time) => {
      await expect(cell(`5.6.2026 ${time}`, { dates: 'dmy' })).rejects.toThrow(
        /^Line 2: .*invalid time/,
      );
    },
  );

  test.each(['29.2.2026', '0.1.2026', '2026.1.2'])('%s is not a date in dmy', async (text) => {
    await expect(cell(text, { dates: 'dmy' })).rejects.toThrow('is not a valid date');
  });
});

describe('types', () => {
  test.each([
    ['01067', '80331'],
    ['7E2', '7E3'],
    ['True', 'Smith'],
    ['12', 'n/a'],
  ])('a column of %s and %s gets one warning that names --text', async (first, second) => {
    const content = `id,code\na,${first}\nb,${second}\nc,${first}\n`;
    expect((await read(content, { key: 'id' })).notices).toEqual([
      expect.stringMatching(/column "code".*--text code/),
    ]);
    expect(await read(content, { key: 'id', text: 'code' })).toMatchObject({
      values: { b: `{"id":"b","code":"${second}"}` },
      notices: [],
    });
  });

  test('the value column may mix types', async () => {
    expect((await read('key,value\nport,80\nhost,db\ntls,true\n')).notices).toEqual([]);
  });

  test('quoted "" and "null" are text, unless every cell is quoted', async () => {
    expect((await read('id,s\na,\nb,""\nc,"null"\nd,null\n', { key: 'id' })).values).toEqual({
      a: '{"id":"a"}',
      b: '{"id":"b","s":""}',
      c: '{"id":"c","s":"null"}',
      d: '{"id":"d","s":null}',
    });
    expect((await read('"id","s"\n"a",""\n', { key: 'id' })).values).toEqual({ a: '{"id":"a"}' });
  });
});

describe('expiry', () => {
  test.each([
    '2033-05-18T03:33:20Z',
    '2033-05-18 03:33:20+00',
    '2033-05-18 09:03:20.000000+05:30',
    '2033-05-17T19:33:20-0800',
    '2033-05-18 03:33:20 UTC',
    2_000_000_000,
    2_000_000_000_000,
  ])('%s is read from CSV and JSON', async (expiresAt) => {
    const files = [
      `key,value,expiresAt\nk,1,${expiresAt}`,
      JSON.stringify({ key: 'k', value: 1, expiresAt }),
    ];
    for (const content of files)
      expect(Date.parse((await read(content)).rows[0].expiresAt)).toBe(2e12);
  });

  test.each([3_600, 0, true, { $date: 1 }, '2033-05-18 03:33:20', '2033-02-30T00:00:00Z'])(
    '%j is rejected',
    async (expiresAt) => {
      const content = `\n${JSON.stringify({ key: 'k', value: 1, expiresAt })}`;
      await expect(read(content)).rejects.toThrow('Line 2: the expiry must be');
    },
  );

  test.each(['id,expiresAt\nk,2000000000\n', '{"id":"k","expiresAt":2000000000}'])(
    'inside a whole row it needs --expires: %j',
    async (content) => {
      expect((await read(content, { key: 'id' })).notices).toEqual([
        expect.stringContaining('--expires expiresAt'),
      ]);
      const { rows } = await read(content, { key: 'id', expires: 'expiresAt' });
      expect(Date.parse(rows[0].expiresAt)).toBe(2e12);
      await expect(read(content, { key: 'id', expires: 'ttl' })).rejects.toThrow(
        /the --expires (column|member) "ttl"/,
      );
    },
  );
});

describe('compressed and binary files', () => {
  const text = 'key,value\nx,1\ny,2\n';

  test('gzip is read, also in several members', async () => {
    const members = Buffer.concat([gzipSync(text.slice(0, 12)), gzipSync(text.slice(12))]);
    for (const content of [gzipSync(text), members])
      expect(await keysOf(content)).toEqual(['x', 'y']);
  });

  test('truncated gzip is rejected', async () => {
    await expect(read(gzipSync(text).subarray(0, -6))).rejects.toThrow('damaged or truncated');
  });

  test.each([
    ['PK\x03\x04\x14\x00[Content_Types].xml', 'an Excel workbook (.xlsx). Save the sheet as CSV'],
    ['\xd0\xcf\x11\xe0\xa1\xb1', '(.xls)'],
    ['\x28\xb5\x2f\xfd\x04', 'Zstandard'],
    ['PAR1\x15\x04', 'Parquet'],
    ['SQLite format 3\x00', 'SQLite'],
  ])('%j is named', async (start, name) => {
    const bytes = Buffer.from(start, 'latin1');
    for (const content of [bytes, gzipSync(bytes)])
      await expect(read(content)).rejects.toThrow(name);
  });
});

describe('JSON from other systems', () => {
  test('--key takes a JSON Pointer', async () => {
    expect(await keysOf('{"a/b":{"ids":[7,"x"]}}', { key: '/a~1b/ids/1' })).toEqual(['x']);
    expect(await keysOf('{"/a":"name","a":"pointer"}', { key: '/a' })).toEqual(['name']);
  });

  test('MongoDB wrappers are removed on request', async () => {
    const content =
      '{"_id":{"$oid":"0af"},"at":{"$date":{"$numberLong":"86400000"}},"n":[{"$numberLong":"18014398509481985"},{"$numberDouble":"NaN"}]}';
    await expect(read(content, { key: '_id' })).rejects.toThrow('--unwrap mongodb');
    for (const key of ['_id', '/_id/$oid'])
      expect((await read(content, { key, unwrap: 'mongodb' })).values).toEqual({
        '0af':
          '{"_id":"0af","at":"1970-01-02T00:00:00.000Z","n":[18014398509481985,{"$numberDouble":"NaN"}]}',
      });
  });

  test('DynamoDB wrappers are removed on request, in an export and in a scan', async () => {
    const item =
      '{"id":{"S":"p"},"m":{"M":{"S":{"L":[{"N":"1.50"},{"NULL":true},{"BOOL":false}]}}},"ns":{"NS":["1","2"]}}';
    const options = { key: 'id', unwrap: 'dynamodb' };
    for (const content of [item, `{"Item":${item}}`, `{"Items":[${item}],"Count":1}`]) {
      await expect(read(content, { key: 'id' })).rejects.toThrow('--unwrap dynamodb');
      expect((await read(content, options)).values).toEqual({
        p: '{"id":"p","m":{"S":[1.50,null,false]},"ns":[1,2]}',
      });
    }
    await expect(read('{"id":"p"}', options)).rejects.toThrow('Line 1: --unwrap dynamodb expects');
  });

  test('indentation is not part of a value', async () => {
    const { values } = await read('[\r\n {\r\n  "id": "a \\" b",\r\n  "n": 1.0\r\n }\r\n]', {
      key: 'id',
    });
    expect(Object.values(values)).toEqual(['{"id":"a \\" b","n":1.0}']);
  });

  test('a key in conflict keeps its siblings although a value is shown', async () => {
    const content = '{"key":"k","value":2,"inConflict":true,"siblings":[{"value":2},{"value":1}]}';
    expect((await read(content)).values).toEqual({ k: '2 1' });
  });
});
