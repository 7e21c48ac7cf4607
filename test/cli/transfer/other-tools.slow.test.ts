import { describe, expect, test } from '@jest/globals';
import { useImports } from './import-support.ts';

const sdl = `
  type Member @model { id: ID!  name: String  at: DateTime  teamId: ID  extra: JSON }
  type Bill @model { id: ID! @generated  title: String  due: Date  sum: Decimal  isPaid: Boolean! @default(value: true) }
  type Setting @model { id: ID! @generated  key: String  rank: Int }
  type OldLike @model { id: ID!  userId: ID!  postId: ID! }
  type Like @model { id: ID! @generated(from: ["userId", "postId"])  userId: ID! @immutable  postId: ID! @immutable }`;
const { load, stored, run, push } = useImports(sdl);
const dumpOf = (table) =>
  `--\n-- PostgreSQL database dump\n--\n\nCOPY public.${table} (user_id, post_id) FROM stdin;\n1\t7\n2\t7\n\\.\n`;

describe('rows without IDs', () => {
  test.each([
    ['title', 'same\nsame\nkey', ['key', 'same', 'same']],
    ['due', '03/12/2025\n31/01/2026\n2026-02-01', ['2025-12-03', '2026-01-31', '2026-02-01']],
    ['due', '03/12/2025\n01/31/2026', ['2025-03-12', '2026-01-31']],
    [
      'sum',
      '"$1,234"\n($987.65)\n$ (5.00)\n7.50-\n $ -  ',
      ['-5.00', '-7.50', '-987.65', '0', '1234'],
    ],
    ['isPaid,title', ',a\nchecked,b', [false, true]],
    ['isPaid,title', 'checked,a\n,b\nunchecked,c', [false, true, true]],
  ])(
    'are read by the format of the whole column, and added once: %s %j',
    async (header, cells, values) => {
      const before = await stored('Bill');
      const file = `${header}\n${cells}\n`;
      const first = await load('Bill', file);
      expect(first).toMatchObject({ written: values.length });
      for (const options of [[], ['--import-id', first.importId]])
        expect(await load('Bill', file, ...options)).toMatchObject({
          written: 0,
          kept: values.length,
        });
      const added = Object.entries(await stored('Bill')).filter(([id]) => !before[id]);
      expect(added.map(([, bill]) => bill[header.split(',')[0]]).sort()).toEqual(values);
    },
  );

  test.each([
    ['due\n03/12/2025\n31 Jan 2026', /^Line 2: .*--dates/],
    ['due\n31/01/2026\n03/12/2025\n01/31/2026', /^Line 3: .*--dates/],
    ['sum\n(-5)', /^Line 2: .*expected/],
    ['uuid,title\nu1,a', /^Line 1: .*--key uuid/],
    ['{"page":1,"items":[{"title":"a"}]}', /--table items/],
  ])('are not guessed at: %j', async (file, message) => {
    expect(await load('Bill', `${file}\n`)).toMatch(message);
  });

  test.each([dumpOf('old_like'), 'user_id,post_id\n1,7\n2,7\n', [{ user_id: 1, post_id: 7 }]])(
    'of a join table get one message with the option: %#',
    async (file) => {
      expect(await load('OldLike', file)).toMatch(/^Line \d: .*--key user_id,post_id.*\nNothing/);
    },
  );

  test('can have a field named "key"', async () => {
    const csv = 'key,rank\na,1\na,2\n';
    expect(await load('Setting', csv, '--dry-run')).toMatchObject({
      replaced: 1,
      err: expect.stringMatching('--ignore id'),
    });
    expect(await load('Setting', csv, '--ignore', 'id')).toMatchObject({ written: 2 });
    expect(await load('Setting', [{ key: 'b', rank: 1 }])).toMatchObject({ written: 1 });
    expect(await load('Setting', (await run(['export', 'Setting'])).out)).toMatchObject({
      kept: 3,
    });
  });

  test('get their derived IDs, and so do the exports of another model on request', async () => {
    expect(await load('Like', dumpOf('likes'))).toMatchObject({ written: 2, err: '' });
    expect(await load('Like', [{ postId: 7, userId: 2 }])).toMatchObject({ kept: 1 });
    expect(await load('Like', [{ postId: 7 }])).toMatch(
      /^Line 2: .*"userId" is required.*\nNothing/,
    );
    await load('OldLike', dumpOf('old_like'), '--key', 'user_id,post_id');
    for (const format of ['json', 'csv', 'json --columns', 'csv --columns']) {
      const exported = async (model) =>
        (await run(['export', model, '--format', ...format.split(' ')])).out;
      const old = await exported('OldLike');
      expect(await load('Like', old)).toMatch(
        /^Line \d: the ID is derived .*--ignore id.*\nNothing/,
      );
      expect(await load('Like', old, '--ignore', 'id')).toMatchObject({ kept: 2 });
      expect(await load('Like', await exported('Like'))).toMatchObject({ kept: 2 });
    }
  });
});

describe("Firestore's exports", () => {
  const id = 'a "{1}';
  const place = { latitude: 1.5, longitude: 2 };
  const record = { at: '2026-01-31T12:00:00.050Z', teamId: 't1', extra: [place, { n: 7 }] };
  const seconds = Date.parse('2026-01-31T12:00:00Z') / 1_000;
  const admin = {
    at: { _seconds: seconds, _nanoseconds: 5e7 },
    teamId: 't1',
    extra: [{ _latitude: 1.5, _longitude: 2 }, { n: 7 }],
  };
  const typed = (__datatype__, value) => ({ __datatype__, value });
  const tagged = {
    ...admin,
    at: typed('timestamp', admin.at),
    teamId: typed('documentReference', 'teams/t1'),
    __collections__: {},
  };
  const marked = { ...record, at: { __time__: record.at }, teamId: { __ref__: 'teams/t1' } };
  const root = 'projects/p/databases/(default)/documents';
  const values = [{ geoPointValue: place }, { mapValue: { fields: { n: { integerValue: '7' } } } }];
  const rest = {
    name: `${root}/members/${id}`,
    fields: {
      at: { timestampValue: record.at },
      teamId: { referenceValue: `${root}/teams/t1` },
      extra: { arrayValue: { values } },
    },
  };
  const unwrap = (file, model = 'Member') => load(model, file, '--unwrap', 'firestore');

  test.each([
    ['documents by ID', { [id]: admin }],
    ['collections by name', { teams: { t1: {} }, members: { [id]: { ...admin, id } } }],
    ['a list', [{ id, ...record, at: { seconds, nanoseconds: 5e7 } }]],
    ['__collections__', { __collections__: { teams: {}, members: { [id]: tagged } } }],
    ['meta and data', { meta: { format: 'JSON' }, data: { [id]: marked } }],
    ['lines with __id__', { __id__: id, __path__: `members/${id}`, ...marked }],
    ['a REST list', { documents: [rest] }],
    ['a REST query', [{ document: rest, readTime: record.at }]],
  ])('%s', async (_name, file) => {
    expect(await load('Member', file)).toMatch('--unwrap firestore');
    expect(await unwrap(file)).toMatchObject({ written: 1, err: '' });
    expect(await stored('Member')).toEqual({ [id]: record });
    await run(['delete', 'Member', id]);
  });

  test('lose nothing without a message', async () => {
    expect(await unwrap({ a: { id: 'b' } })).toMatch('differs from the key');
    expect(await unwrap({ a: {}, b: 1 })).toMatch(/^Line 3: expected documents/);
    expect(await unwrap('{"a":{},"b":{}')).toMatch('not closed');
    expect((await unwrap({ a: { __collections__: { posts: {} } } })).err).toMatch(
      'subcollection "posts"',
    );
    expect((await unwrap({ documents: [rest], nextPageToken: 'x' }, 'demo')).err).toMatch(
      'one page',
    );
    expect(await stored('demo')).toEqual({ [id]: { ...record, teamId: `${root}/teams/t1` } });
  });
});

test('files from before and after a change of types, enum values and defaults mean the same', async () => {
  const modelOf = (type, value, more = '') => `${sdl}  enum Size { ${value} }
    type Item @model { id: ID!  code: ${type} @unique  size: Size  ${more} }`;
  const exports = () =>
    Promise.all(
      [[], ['--columns']].map(async (more) => (await run(['export', 'Item', ...more])).out),
    );
  await push(modelOf('Int', 'BIG'));
  await load('Item', 'id,code,size\na,12,BIG\n');
  const old = await exports();
  await push(modelOf('Int', 'BIG', 'rank: Int! @default(value: 1)'));
  await push(modelOf('BigInt', 'LARGE @renamed(from: "BIG")', 'rank: Int! @default(value: 2)'));
  expect(await load('Item', 'id,code\nb,12\n')).toMatch(/"code" must be unique.*\nNothing/);
  expect(await load('Item', 'id,code,size\na,12,large\nb,13,LARGE\n')).toMatchObject({ err: '' });
  const current = await exports();
  expect(current[1]).toBe(
    '{"id":"a","code":"12","size":"LARGE","rank":1}\n{"id":"b","code":"13","size":"LARGE","rank":2}\n',
  );
  for (const file of current) expect(await load('Item', file)).toMatchObject({ kept: 2 });
  for (const file of old) expect(await load('Item', file)).toMatchObject({ err: '' });
  expect((await exports())[1]).toBe(current[1]);
});
