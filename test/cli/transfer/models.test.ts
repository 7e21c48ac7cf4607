import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { partitionPrefix } from '../../../src/data/models/partition.ts';
import { targetFor } from '../../../src/data/schemas/pushes/model-state.ts';
import { fakeSchemas, pushedSchema } from '../../gateway/models/models-edge.ts';
import { servicesOf } from '../../graphql/models/support.ts';
import { runAt } from '../../support/command.ts';
import { authenticatorByName, bearer, principalOf } from '../../support/edge-users.ts';
import { send, startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

const kinds = [
  ['MERGE', '', '@generated'],
  ['SIBLINGS', '(conflicts: SIBLINGS)', '@generated'],
  ['LINEARIZABLE', '(minimumWriteLevel: LINEARIZABLE)', '@generated'],
  ['chosen IDs', '', ''],
].map(([kind, settings, generated], index) => ({
  kind,
  settings,
  generated,
  name: `Post${index}`,
}));

const modelOf = (name, { settings, generated }) => `
  type ${name} @model${settings} @allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)") {
    id: ID! ${generated}
    topic: String @immutable
    authorId: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String! @check(maxLength: 10, message: "Too long.")
    stars: Int @check(min: 1)
  }`;
const partitioned = ['Line', 'LineCopy'].map(
  (name) => `type ${name} @model(partitionBy: "roomId") {
    id: ID! @generated  roomId: ID! @immutable  text: String  key: String  value: String }`,
);
const sdl = kinds
  .map((kind) => modelOf(kind.name, kind) + modelOf(`${kind.name}Copy`, kind))
  .concat(partitioned)
  .join('');

const folder = mkdtempSync(join(tmpdir(), 'quorate-models-'));
const assembled = openOverMemory({ requestMs: 20_000 });
let edge;
/** Runs once, before the import's next write. */
let beforeWrite;

beforeAll(async () => {
  for (const model of pushedSchema(sdl).compiled.models) {
    const { settings } = targetFor(model, undefined, { defaultFactor: 3 });
    await assembled.store.createKeyspace(principalOf('ADMIN'), model.name, settings);
  }
  const schemas = fakeSchemas();
  schemas.push('demo', sdl);
  const { store } = servicesOf({ assembled }).services;
  const hooked = ['putMany', 'compareAndSet'].map((method) => [
    method,
    async (...args) => {
      const hook = beforeWrite;
      beforeWrite = undefined;
      await hook?.();
      return store[method](...args);
    },
  ]);
  const overrides = Object.fromEntries(hooked);
  edge = await startMemoryEdge({
    store: throughShorthands({ ...store, ...overrides }),
    schemas,
    authenticator: authenticatorByName,
  });
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
  rmSync(folder, { recursive: true });
});

const run = (as, ...words) => runAt(edge, words, { env: { QUORATE_API_KEY: as } });
const toLines = (rows) => rows.map((row) => `${JSON.stringify(row)}\n`).join('');

/** Returns the import's counts, or the message of its error. */
async function load(as, keyspace, content, ...options) {
  const file = join(folder, 'rows');
  writeFileSync(file, typeof content === 'string' ? content : toLines(content));
  const { out, err } = await run(as, 'import', keyspace, file, ...options).catch((error) => ({
    err: error.message,
  }));
  return out ? JSON.parse(out) : err;
}

async function exported(keyspace, prefix = '') {
  const { out } = await run('WRITER', 'export', keyspace, ...(prefix ? ['--prefix', prefix] : []));
  return out.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
}

async function mutate(as, field) {
  const reply = await send(edge, `mutation { result: ${field} { id } }`, { headers: bearer(as) });
  expect(reply.errors).toBeUndefined();
  return reply.data.result.id;
}

const then = '2020-01-01T00:00:00.000Z';
const post = { topic: 'a', authorId: 'bob', createdAt: then, updatedAt: then, title: 'old' };

describe.each(kinds)('a model with $kind', ({ name, generated }) => {
  test('an export imports unchanged, into an empty keyspace and over itself', async () => {
    const id = await mutate('ada', `create${name}(input: { title: "a", topic: "b" })`);
    await mutate('ada', `update${name}(id: "${id}", input: { title: "c" })`);
    await mutate('bob', `create${name}(input: { title: "d" })`);
    const rows = await exported(name);
    const csv = (await run('WRITER', 'export', name, '--format', 'csv')).out;
    expect(await load('WRITER', `${name}Copy`, rows)).toMatchObject({ written: 2 });
    expect(await exported(`${name}Copy`)).toEqual(rows);
    for (const keyspace of [name, `${name}Copy`])
      for (const content of [rows, csv])
        expect(await load('WRITER', keyspace, content)).toMatchObject({ written: 0, kept: 2 });

    await mutate('ada', `update${name}(id: "${id}", input: { title: "edited" })`);
    expect(await load('WRITER', name, rows)).toMatchObject({ written: 1, kept: 1 });
    expect(await load('WRITER', name, rows)).toMatchObject({ written: 0, kept: 2 });
    await mutate('WRITER', `delete${name}(id: "${id}")`);
    expect(await load('WRITER', name, rows)).toMatchObject({ written: 1, kept: 1 });
    expect(await exported(name)).toEqual(rows);
  });

  test('a table gets the times that it lacks, and a second import changes nothing', async () => {
    const table = 'id,title,authorId\ntable-1,First,ada\n';
    expect(await load('WRITER', name, table, '--key', 'id')).toMatchObject({ written: 1 });
    const [{ value }] = await exported(name, 'table');
    const time = expect.stringMatching(/^\d{4}-.*Z$/);
    expect(value).toEqual({ title: 'First', authorId: 'ada', createdAt: time, updatedAt: time });
    for (const content of [table, 'id,title\ntable-1,First\n'])
      expect(await load('WRITER', name, content, '--key', 'id')).toMatchObject({ kept: 1 });
    const anonymous = await load('WRITER', name, 'id,title\ntable-2,Second\n', '--key', 'id');
    expect(anonymous).toMatch(/^Line 2: .*"authorId" is required. Only a signed-in user/);
  });

  test('a table keeps the immutable and required fields that it lacks', async () => {
    await load('WRITER', name, [{ key: 'partial', value: post }]);
    expect(await load('ada', name, 'id,stars\npartial,3\n')).toMatchObject({ written: 1 });
    const [{ value }] = await exported(name, 'partial');
    expect(value).toEqual({ ...post, stars: 3, updatedAt: expect.any(String) });
  });

  test('a row that fails its checks stops the import before any write', async () => {
    const rows = [post, { ...post, title: 'far too long', stars: 0 }].map((value, index) => ({
      key: `bad${index}`,
      value,
    }));
    expect(await load('WRITER', name, rows)).toMatch(
      /^Line 2: .*"title": Too long.*"stars": Must be at least 1/,
    );
    expect(await exported(name, 'bad')).toEqual([]);
  });

  test.each([
    ['WRITER', 'topic', 'b'],
    ['WRITER', 'authorId', 'ada'],
    ['ada', 'authorId', 'ada'],
    ['ada', 'createdAt', '2099-01-01T00:00:00.000Z'],
  ])('%s cannot change %s', async (as, field, other) => {
    const rows = ['fixed1', 'fixed2'].map((key) => ({ key, value: post }));
    await load('WRITER', name, rows);
    const changed = rows.with(1, { key: 'fixed2', value: { ...post, [field]: other } });
    expect(await load(as, name, changed)).toMatch(new RegExp(`^Line 2: .*"${field}"`));
    expect(await exported(name, 'fixed')).toEqual(rows);
  });

  test('a user imports only what they could create', async () => {
    expect(await load('ada', name, [{ key: 'own', value: post }])).toMatch(
      generated ? /^Line 1: .*@generated.*\nNothing was written/ : /^Line 1: .*FORBIDDEN/,
    );
    expect(await load('ada', name, [{ key: 'own', value: { title: 'a' } }])).toEqual(
      generated
        ? expect.stringMatching(/^Line 1: .*@generated/)
        : expect.objectContaining({ written: 1 }),
    );
    const authors = (await exported(name, 'own')).map(({ value }) => value.authorId);
    expect(authors).toEqual(generated ? [] : ['ada']);
  });

  test("a user's edit during the import survives in a field that the table lacks", async () => {
    await load('WRITER', name, [{ key: 'beside', value: post }]);
    beforeWrite = () => mutate('bob', `update${name}(id: "beside", input: { title: "by Bob" })`);
    await load('WRITER', name, 'id,stars\nbeside,3\n');
    expect((await exported(name, 'beside'))[0].value.title).toBe('by Bob');
  });

  test("a user's edit during the import is kept and reported", async () => {
    await load('WRITER', name, [{ key: 'raced', value: post }]);
    beforeWrite = () => mutate('bob', `update${name}(id: "raced", input: { title: "by Bob" })`);
    const input = toLines([{ key: 'raced', value: { ...post, title: 'file' } }]);
    const { err } = await runAt(edge, ['import', name], {
      env: { QUORATE_API_KEY: 'WRITER' },
      input,
    });
    expect(err).toMatch(/Line 1: .*another client/);
    expect((await run('WRITER', 'get', name, 'raced', '--json')).out).toContain('by Bob');
  });
});

test('a key in conflict is refused, because only one of its versions could be stored', async () => {
  const siblings = [{ value: post }, { value: { ...post, title: 'other' } }];
  expect(await load('WRITER', 'Post1', [{ key: 'two', siblings }])).toMatch(
    /^Line 1: .*2 siblings/,
  );
});

test('a record from before a stricter schema may stay as it is', async () => {
  const [admin, value] = [principalOf('ADMIN'), { ...post, stars: 0 }];
  const [{ shape }] = pushedSchema(sdl.replaceAll('@check(min: 1)', '')).compiled.models;
  const write = { keyspace: 'Post0', key: 'lax', value: JSON.stringify(value) };
  await assembled.store.put(admin, { ...write, record: { action: 'create', shape } }, {});
  expect(await load('WRITER', 'Post0', [{ key: 'lax', value }])).toMatchObject({ kept: 1 });
});

describe('a partitioned model', () => {
  test.each([
    ['CSV', 'room_id,text\nROOM,z\nROOM,a\nROOM,a\n', []],
    [
      'CSV with other names',
      'Lines\n\nplace;text\nROOM;z\nROOM;a\nROOM;a\n',
      ['--map', 'place=roomId'],
    ],
    ['CSV with old IDs', 'id,roomId,text\n3,ROOM,z\n2,ROOM,a\n1,ROOM,a\n', ['--ignore', 'id']],
    ['CSV with empty IDs', 'id,roomId,text\n,ROOM,z\n,ROOM,a\n,ROOM,a\n', []],
    [
      'JSON with null IDs',
      toLines([...'zaa'].map((text) => ({ id: null, roomId: 'ROOM', text }))),
      [],
    ],
    ['JSON on one line', JSON.stringify([...'zaa'].map((text) => ({ roomId: 'ROOM', text }))), []],
    [
      'a field named key',
      toLines([...'zaa'].map((text) => ({ key: 'k', roomId: 'ROOM', text }))),
      [],
    ],
    [
      'fields named key and value',
      toLines([...'zaa'].map((text) => ({ key: 'k', value: 'v', roomId: 'ROOM', text }))),
      [],
    ],
    ['CSV with those fields', 'key,value,roomId,text\nk,v,ROOM,z\nk,v,ROOM,a\nk,v,ROOM,a\n', []],
  ])('%s gets IDs in order, and the same ones when it is resumed', async (room, text, options) => {
    const again = (...more) =>
      load('WRITER', 'Line', text.replaceAll('ROOM', room), ...options, ...more);
    expect(await again('--skip', '2')).toMatchObject({ written: 1, kept: 0, replaced: 0 });
    expect(await again()).toMatchObject({ written: 2, kept: 1, replaced: 0 });
    expect(await again()).toMatchObject({ written: 0, kept: 3 });
    const rows = await exported('Line', partitionPrefix(room));
    expect(rows.map(({ value }) => value.text)).toEqual([...'zaa']);
  });

  const linesOf = (room, texts) =>
    `roomId,text\n${[...texts].map((text) => `${room},${text}\n`).join('')}`;
  const textsIn = async (room) =>
    (await exported('Line', partitionPrefix(room))).map(({ value }) => value.text).sort();

  test('different files share no record, even where their rows are equal', async () => {
    const files = ['yyn', 'ynn', 'nyn', 'yy', 'yyny'];
    for (const texts of files)
      expect(await load('WRITER', 'Line', linesOf('poll', texts))).toMatchObject({
        written: texts.length,
        kept: 0,
      });
    expect(await textsIn('poll')).toEqual([...files.join('')].sort());
  });

  test('the import ID depends only on the rows, and continues with a longer file', async () => {
    const file = join(folder, 'saved.csv.gz');
    writeFileSync(file, gzipSync('\ufefftext,roomId\r\na,log\r\nb,log\r\n'));
    const { err } = await run('WRITER', 'import', 'Line', file);
    const [, id] = /--import-id (\w+)/.exec(err);
    for (const [texts, options, counts] of [
      ['ab', [], { written: 0, kept: 2 }],
      ['abc', ['--import-id', id], { written: 1, kept: 2 }],
      ['ab', ['--import-id', 'tuesday'], { written: 2, kept: 0 }],
    ])
      expect(await load('WRITER', 'Line', linesOf('log', texts), ...options)).toMatchObject(counts);
    expect(await textsIn('log')).toEqual([...'aabbc']);
  });

  test('an import that stops says how to continue with a corrected file', async () => {
    beforeWrite = () => Promise.reject(new StoreError('FORBIDDEN', 'Refused.'));
    const message = await load('WRITER', 'Line', linesOf('stop', 'ab'));
    const [, id] = /Refused.*--import-id (\w+)/s.exec(message);
    expect(await load('WRITER', 'Line', linesOf('stop', 'ac'), '--import-id', id)).toMatchObject({
      importId: id,
    });
    expect(await load('WRITER', 'Line', linesOf('stop', 'ab'))).toMatchObject({ importId: id });
    expect(await textsIn('stop')).toEqual([...'abc']);
  });

  test('every form of export keeps its IDs', async () => {
    await mutate('WRITER', 'createLine(input: { roomId: "r", key: "k" })');
    const rows = await exported('Line');
    expect(await load('WRITER', 'LineCopy', rows)).toMatchObject({ written: rows.length });
    for (const options of [['--format', 'csv'], ['--columns'], ['--columns', '--format', 'csv']]) {
      const { out } = await run('WRITER', 'export', 'Line', ...options);
      expect(await load('WRITER', 'LineCopy', out)).toMatchObject({ kept: rows.length });
    }
    expect(await exported('LineCopy')).toEqual(rows);
  });

  test('a wrong ID or a missing value stops the import before it writes', async () => {
    const prefix = partitionPrefix('new');
    const rows = [{ roomId: 'new' }, { id: '7', roomId: 'new' }, { text: 'a' }];
    expect(await load('WRITER', 'Line', rows)).toMatch(
      new RegExp(
        `2: the ID must start with "${prefix}".*--ignore id.*export --columns.*3: .*"roomId" is required`,
        's',
      ),
    );
    expect(await exported('Line', prefix)).toEqual([]);
  });
});
