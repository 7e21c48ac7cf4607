import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { withCascadeStarts } from '../../../src/data/metadata/keyspaces/link.ts';
import { targetFor } from '../../../src/data/schemas/pushes/model-state.ts';
import { fakeSchemas, pushedSchema } from '../../gateway/models/models-edge.ts';
import { servicesOf } from '../../graphql/models/support.ts';
import { runAt } from '../../support/command.ts';
import { principalOf } from '../../support/edge-users.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

const sdl = `
  type Song @model {
    id: ID!  name: String! @check(maxLength: 5)  year: Int  plays: Int! @counter  tags: [String!]! @set
  }
  type Shop @model @renamed(from: "Store") { id: ID!  name: String @renamed(from: "title")  sites: [Site!] }
  type Site { town: String @renamed(from: "city") }
  type Venue @model(conflicts: SIBLINGS) {
    id: ID!  name: String!  seats: Int  listed: Boolean! @default(value: true)  address: Address
  }
  type Address { city: String  zip: String }
  type Gig @model @index(name: "byVenue", fields: ["venueId"]) @index(name: "byMain", fields: ["mainId"]) {
    id: ID!  venueId: ID @renamed(from: "hallId")  mainId: ID
    venue: Venue @belongsTo(field: "venueId", onDelete: CASCADE)
    main: Gig @belongsTo(field: "mainId", onDelete: SET_NULL)
  }
  type Seat @model { id: ID!  code: Int @unique  note: String }
  type Note @model { id: ID!  authorId: ID! @createdBy  topic: String @immutable }`;
const assembled = openOverMemory({ requestMs: 20_000 });
let edge;
/** Returns the error of a key's write, or undefined to apply it. */
let errorOf;
/** The keys of each `putMany` as it starts, and null as it ends. */
const sent = [];

beforeAll(async () => {
  const admin = principalOf('ADMIN');
  for (const model of pushedSchema(sdl).compiled.models) {
    const { settings, addedIndexes } = targetFor(model, undefined, { defaultFactor: 3 });
    const started = withCascadeStarts(settings, undefined, 0);
    await assembled.store.createKeyspace(admin, model.name, started);
    for (const index of addedIndexes) await assembled.store.createIndex(admin, model.name, index);
  }
  await assembled.store.createKeyspace(admin, 'plain', {});
  const schemas = fakeSchemas();
  schemas.push('demo', sdl);
  const { store } = servicesOf({ assembled }).services;
  async function putMany(caller, input, options, scope) {
    const errors = input.items.map(({ key }) => errorOf?.(key));
    const items = input.items.filter((_, index) => !errors[index]);
    if (items.length === 0 && errors[0].outcome === 'UNKNOWN')
      throw new StoreError('WRITE_UNCERTAIN', 'lost', { retryAfterMs: 1 });
    sent.push(items.map(({ key }) => key).join());
    const { results, ...more } = await store.putMany(caller, { ...input, items }, options, scope);
    sent.push(null);
    const applied = results.values();
    const resultOf = ({ key }, index) =>
      errors[index] ? { key, error: errors[index] } : applied.next().value;
    return { results: input.items.map(resultOf), ...more };
  }
  const checkAccess = async (_caller, { keyspace, newValue }) => ({
    allowed: keyspace === 'Store' && newValue === '{"title":"A"}',
    rules: [],
  });
  edge = await startMemoryEdge({
    store: throughShorthands({ ...store, putMany }),
    schemas,
    rules: { checkAccess },
  });
});
afterEach(() => void (errorOf = undefined));
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

/** Imports through a pipe. Returns the printed counts, and the error's message if there is one. */
async function load(keyspace, input, options = [], clock = systemClock) {
  let counts;
  const at = { input, clock, onPrint: (text) => (counts = JSON.parse(text)) };
  const { message } = await runAt(edge, ['import', keyspace, ...options], at).catch(
    (error) => error,
  );
  return { counts, message };
}
const exported = async (...args) => (await runAt(edge, ['export', ...args])).out;
const countOf = async (keyspace, prefix) =>
  (await exported(keyspace, '--prefix', prefix)).split('\n').length - 1;
const linesOf = (count, lineAt) =>
  Array.from({ length: count }, (_, index) => `${lineAt(index)}\n`).join('');

test('a renamed model is imported by either name, and exported with the new ones', async () => {
  await load('Shop', '{"id":"a","name":"A","sites":[{"town":"Oslo"}]}\n');
  await load('Store', '{"id":"b","title":"A","sites":[{"city":"Oslo"}]}\n');
  const stored = await exported('Shop');
  expect(stored.match(/"title":"A"/g)).toHaveLength(2);
  const columns = await exported('Shop', '--columns');
  expect(columns.match(/"name":"A","sites":\[{"town":"Oslo"}]/g)).toHaveLength(2);
  for (const file of [stored, columns, await exported('Shop', '--columns', '--format', 'csv')])
    expect((await load('Shop', file)).counts).toMatchObject({ kept: 2, replaced: 0, written: 0 });
});

test('an export leaves out a removed member whose name another field has now', async () => {
  const admin = principalOf('ADMIN');
  const { model } = await assembled.store.keyspace(admin, 'Store');
  const extra = (name) => ({ name, type: { kind: 'scalar', name: 'String' }, isRequired: false });
  const shape = {
    ...model,
    fields: [...model.fields, extra('name'), extra('gone')],
    objects: { Site: [...model.objects.Site, extra('town')] },
  };
  const value = '{"name":"old","gone":"kept","sites":[{"town":"old"}]}';
  const record = { action: 'create', shape };
  await assembled.store.put(admin, { keyspace: 'Store', key: 'z', value, record }, {});
  expect(await exported('Shop', '--prefix', 'z')).toBe(
    '{"key":"z","value":{"gone":"kept","sites":[{}]}}\n',
  );
  expect(await exported('Shop', '--prefix', 'z', '--columns')).not.toContain('old');
});

test('rules check sends the stored names of a model and its fields', async () => {
  const args = ['rules', 'check', 'Shop', 'create', 'c', '--new-value', '{"name":"A"}'];
  expect((await runAt(edge, args)).out).toMatch(/^Allowed/);
});

describe('the check before the first write', () => {
  test('lists each kind of problem in a pipe, and only the first few of one column', async () => {
    const good = linesOf(600, (index) => `a${index},ok,1979`);
    const bad = `${linesOf(9, (index) => `b${index},ok,Today`)}c,too long,\nd,,\na7,ok,\n`;
    const input = `id,name,year\n${good}${bad}`;
    const { message } = await load('Song', input, ['--duplicates', 'reject']);
    expect(message.split('\n')).toEqual(
      [
        ...[602, 603, 604].map((line) => `^Line ${line}: column "year": expected an integer`),
        '^Line 611: .*"name": Must have at most 5',
        '^Line 612: column "name": .*required',
        '^Line 613: key "a7" is also on line 9.*--key A,B',
        '^And 6 more problems',
        '^Nothing was written',
      ].map((pattern) => expect.stringMatching(pattern)),
    );
    expect(await countOf('Song', 'a')).toBe(0);
  });

  test('finds a missing author and a changed immutable field', async () => {
    await load('Note', 'id,authorId,topic\nold,ada,a\n');
    const { message } = await load('Note', 'id,authorId,topic\nn1,ada,a\nn2,,a\nold,,b\n');
    expect(message).toMatch(/^Line 3: .*"authorId" is required.*\nLine 4: .*"topic"/);
    expect(await countOf('Note', 'n')).toBe(0);
  });

  test('is all that --dry-run does', async () => {
    const input = 'id,name\ndry,one\ndry,two\n';
    const { counts } = await load('Song', input, ['--dry-run']);
    expect(counts).toEqual({ checked: 2, replaced: 1, skipped: 0 });
    expect(await countOf('Song', 'dry')).toBe(0);
  });
});

const recordOf = async (keyspace, key) =>
  JSON.parse(await exported(keyspace, '--prefix', key)).value;

describe('a field that the file lacks', () => {
  const address = { city: 'Ulm', zip: '1' };
  const venue = { name: 'A', seats: 5, listed: false, address };
  const reset = { name: 'B', listed: true };

  test.each([
    ['stays with CSV', 'id,seats\nv,6\n', { ...venue, seats: 6 }],
    ['stays beside an empty cell', 'id,seats\nv,\n', { ...venue, seats: undefined }],
    ['stays if ignored', 'id,name,seats\nv,B,6\n', { ...venue, name: 'B' }, ['--ignore', 'seats']],
    ['stays in an embedded object', 'id,address_zip\nv,\n', { ...venue, address: { city: 'Ulm' } }],
    ['stays with JSON', '{"id":"v","address":{"zip":"2"}}', { ...venue, address: { zip: '2' } }],
    [
      'stays if a later row names it',
      '{"id":"v","name":"B"}\n{"id":"w","name":"B","listed":true,"seats":1,"address_zip":"2"}',
      { ...venue, name: 'B' },
    ],
    [
      'stays if an earlier row names it',
      '[{"id":"w","name":"B","listed":true,"seats":1,"address":null},{"id":"v","name":"B"}]',
      { ...venue, name: 'B' },
    ],
    [
      'stays in a Firestore document',
      '{"w":{"name":"B","seats":1},"v":{"name":"B"}}',
      { ...venue, name: 'B' },
      ['--unwrap', 'firestore'],
    ],
    [
      'stays beside a null, which erases',
      '{"id":"v","seats":null}\n{"id":"w","name":"B"}',
      { ...venue, seats: undefined },
    ],
    ['is reset with --replace', 'id,name\nv,B\n', reset, ['--replace']],
    ['is reset by an export', '{"key":"v","value":{"name":"B","listed":true}}', reset],
  ])('%s', async (_name, file, expected, options = []) => {
    await load('Venue', JSON.stringify({ key: 'v', value: venue }));
    expect((await load('Venue', file, options)).message).toBeUndefined();
    expect(await recordOf('Venue', 'v')).toEqual(expected);
    expect((await load('Venue', file, options)).counts).toMatchObject({ written: 0 });
  });

  test.each([
    ['in a new record', 'id,seats\nnew,1\n'],
    ['if another row names it', '{"id":"new","seats":1}\n{"id":"old","name":"B"}'],
  ])('is still required %s', async (_name, file) => {
    await load('Venue', 'id,name\nold,A\n');
    const { counts, message } = await load('Venue', file);
    expect([counts, message]).toEqual([undefined, expect.stringMatching(/"name" is required/)]);
  });

  test('keeps its unique value, in the check and in a row that waits for another', async () => {
    await load('Seat', 'id,code,note\na,1,x\nb,2,y\nc,3,z\n');
    for (const options of [['--dry-run'], []]) {
      const taken = await load('Seat', '{"id":"a","note":"n"}\n{"id":"b","code":1}', options);
      expect(taken.message).toMatch(/^Line 2: .*\nNothing was written/);
    }
    const file = '{"id":"a","code":2}\n{"id":"b","code":4}\n{"id":"c","note":"n"}';
    expect((await load('Seat', file)).counts).toMatchObject({ written: 3 });
    expect(await Promise.all([...'abc'].map((id) => recordOf('Seat', id)))).toEqual([
      { code: 2, note: 'x' },
      { code: 4, note: 'y' },
      { code: 3, note: 'n' },
    ]);
  });

  test('is not guessed from versions that disagree', async () => {
    const siblings = [5, 6].map((seats) => ({ value: { ...venue, seats } }));
    await load('Venue', JSON.stringify({ key: 'split', siblings }));
    expect((await load('Venue', 'id,name\nsplit,B\n')).message).toMatch(/in conflict.*\nNothing/);
    await load('Venue', 'id,seats\nsplit,7\n');
    expect(await recordOf('Venue', 'split')).toEqual({ ...venue, seats: 7 });
  });
});

test('an export with the values of removed fields imports again, with one notice each', async () => {
  const older = sdl.replace('seats: Int', '$& fax: ID').replace('zip: String', '$& floor: Int');
  const { shape } = pushedSchema(older).compiled.models.find(({ name }) => name === 'Venue');
  const value = JSON.stringify({ name: 'A', fax: '1', address: { zip: '1', floor: 2 } });
  for (const key of ['r1', 'r2']) {
    const write = { keyspace: 'Venue', key, value, record: { action: 'create', shape } };
    await assembled.store.put(principalOf('ADMIN'), write, {});
  }
  const input = await exported('Venue', '--prefix', 'r');
  await runAt(edge, ['delete', 'Venue', 'r1']);
  const { out, err } = await runAt(edge, ['import', 'Venue'], { input });
  expect(JSON.parse(out)).toMatchObject({ written: 1, kept: 1 });
  expect(err.match(/member "[\w.]+"/g).sort()).toEqual(['member "address.floor"', 'member "fax"']);
  expect(await recordOf('Venue', 'r1')).toEqual({ name: 'A', address: { zip: '1' } });
  expect((await load('Venue', 'id,seats\nr2,1\n')).counts).toMatchObject({ written: 1 });
});

describe('a row with a parent', () => {
  beforeAll(async () => {
    await load('Venue', 'id,name\nhere,A\ngone,A\n');
    await load('Gig', 'id\ngone\n');
    for (const model of ['Venue', 'Gig']) await runAt(edge, ['delete', model, 'gone']);
  });

  test.each([
    ['that is deleted', 'g,gone,', /^Line 2: .*"venueId".*Venue "gone".*delete this.*parent first/],
    ['that a later row restores', 'g,,gone\ngone,,', /^$/],
    ['that no row restores', 'g,,gone', /^Line 2: .*Gig "gone".*clear the field/],
    ['whose ID another model restores', 'gone,,\ng,gone,', /^Line 3: .*Venue "gone"/],
    ['that exists', 'g,here,', /^$/],
    ['that never existed', 'g,never,""', /^$/],
    ['that an earlier row restores', 'gone,,\ng,,gone', /^$/],
    ['that is deleted, with --allow-orphans', 'g,gone,', /^$/, ['--allow-orphans']],
  ])('%s', async (_name, rows, expected, options = []) => {
    const file = `id,venueId,mainId\n${rows}\n`;
    expect((await load('Gig', file, ['--dry-run', ...options])).message ?? '').toMatch(expected);
  });

  test('is written after the earlier row that restores it', async () => {
    const file = 'id,mainId\ntop,\nmiddle,top\nside,top\nbottom,middle\n';
    await load('Gig', file);
    for (const id of ['bottom', 'side', 'middle', 'top']) await runAt(edge, ['delete', 'Gig', id]);
    expect((await load('Gig', file)).counts).toMatchObject({ written: 4 });
    expect(sent.slice(-6)).toEqual(['top', null, 'middle,side', null, 'bottom', null]);
    expect((await load('Gig', file)).counts).toMatchObject({ written: 0, kept: 4 });
  });
});

test.each([
  ['Songs', /Did you mean the model "Song"/],
  ['venue', /Did you mean the model "Venue"/],
  ['other', /no such model either, only .*Song.*\. To add one, .* run "quorate push"/],
])('the unknown name %s gets advice', async (name, advice) => {
  expect((await load(name, 'id\n')).message).toMatch(advice);
});

test('a table with counters and sets, and its exports, import again without a write', async () => {
  const table = 'id,name,plays,tags\ns1,1979,3,"{b,a}"\ns2,=1,,{}\n';
  expect((await load('Song', table)).counts).toMatchObject({ written: 2 });
  const files = ['csv', 'json'].flatMap((format) =>
    [[], ['--columns']].map((more) =>
      exported('Song', '--prefix', 's', '--format', format, ...more),
    ),
  );
  for (const file of [table, ...(await Promise.all(files))])
    expect(await load('Song', file)).toMatchObject({ counts: { written: 0, kept: 2 } });
});

describe.each([
  ['Song', []],
  ['plain', ['--key', 'id']],
])('the counts of a failed import into %s', (keyspace, options) => {
  const fileOf = (prefix, rows) => `id,name\n${linesOf(rows, (index) => `${prefix}${index},x`)}`;
  const violation = { code: 'UNIQUE_VIOLATION', message: 'taken', outcome: 'NONE' };

  test('include the rows beside a refused one', async () => {
    errorOf = (key) => (key === 'u550' || key === 'u560' ? violation : undefined);
    const { counts, message } = await load(keyspace, fileOf('u', 600), options);
    expect(message).toMatch(/^Line 552: .*UNIQUE_VIOLATION.*\nLine 562: /);
    expect(counts).toMatchObject({ written: 598, unwritten: 2 });
    expect(await countOf(keyspace, 'u')).toBe(598);
  });

  test('separate unknown outcomes from writes that certainly failed', async () => {
    const errors = {
      o1: { code: 'WRITE_UNCERTAIN', message: 'lost', outcome: 'UNKNOWN' },
      o2: { code: 'QUORUM_UNAVAILABLE', message: 'down', outcome: 'NONE' },
      o3: violation,
    };
    errorOf = (key) => errors[key];
    let nowMs = 0;
    const clock = { ...systemClock, monotonicMs: () => (nowMs += 30_000) };
    const { counts } = await load(keyspace, fileOf('o', 9), options, clock);
    expect(counts).toMatchObject({ written: 6, unknown: 1, unwritten: 2 });
    expect(await countOf(keyspace, 'o')).toBe(6);
  });
});
