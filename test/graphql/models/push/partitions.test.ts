import { expect, test } from '@jest/globals';
import { partitionPrefix } from '../../../../src/data/models/partition.ts';
import { admin, failure, withGateways } from './support.ts';

const other = 'type Other @model { id: ID! text: String }\n';
const post = (settings, fields = 'a: ID! @immutable', directives = '') =>
  `${other}type Post @model${settings && `(${settings})`} ${directives} { id: ID!  b: ID! @immutable  ${fields} }`;
const byA = post('partitionBy: "a"');
const comesBack = post('partitionBy: "a"', undefined, '@renamed(from: "Post")');

test('a new model is split at its prefixes, and keeps them through a rename and a new type', () =>
  withGateways(async ({ here }) => {
    await here.push(byA);
    const { partitioner, splitKeys } = await here.keyspace('Post');
    expect([partitioner, splitKeys.length, splitKeys[0], splitKeys.at(-1)]).toEqual([
      'RANGE',
      255,
      '01',
      'ff',
    ]);
    expect(await here.push(byA)).toMatchObject({ applied: false });
    await here.push(post('partitionBy: "c"', 'c: String! @immutable @renamed(from: "a")'), {
      force: true,
    });
    expect(await here.keyspace('Post')).toMatchObject({ splitKeys, model: { partitionBy: 'a' } });
    const error = await failure(here.put('Post', '1', { a: 'x', b: 'y' }));
    expect(error.details).toMatchObject({ field: 'id', prefix: partitionPrefix('x') });
  }));

test.each([
  ['adding it', [post('')], byA, 'Remove "partitionBy", or add a model'],
  ['removing it', [byA], post(''), 'Write @model(partitionBy: "a"), or add a model'],
  ['changing it', [byA], post('partitionBy: "b"'), 'Write @model(partitionBy: "a")'],
  ['removing its field', [byA], post('', ''), 'Keep the field'],
  ['letting its field change', [byA], post('', 'a: ID!'), 'Write @model(partitionBy: "a")'],
  [
    'renaming its field without @renamed',
    [byA],
    post('partitionBy: "c"', 'c: ID! @immutable'),
    'use @renamed',
  ],
  ['a plain keyspace', [], byA, 'Remove "partitionBy"'],
  ['a model that comes back with its data', [byA, other], comesBack, 'Remove "partitionBy"'],
])('a push refuses %s', (_, earlier, sdl, hint) =>
  withGateways(async ({ here }) => {
    if (earlier.length === 0)
      await here.store.createKeyspace(admin, 'Post', { conflicts: 'MERGE' });
    for (const text of earlier) await here.push(text, { force: true });
    const before = await here.state();
    const { details } = await failure(here.push(sdl, { force: true }));
    expect(details.problems).toMatchObject([
      { line: 2, column: 6, hint: expect.stringContaining(hint) },
    ]);
    expect(await here.state()).toEqual(before);
  }),
);

test('a removed model comes back with partitionBy once its keyspace is dropped', () =>
  withGateways(async ({ here }) => {
    for (const sdl of [byA, other]) await here.push(sdl, { force: true });
    await here.run('mutation { dropKeyspace(name: "Post") }');
    await here.push(comesBack);
    expect((await here.keyspace('Post')).splitKeys).toHaveLength(255);
  }));

test('a removed model comes back empty with partitionBy, or with its data and without it', () =>
  withGateways(async ({ here }) => {
    const [id, record] = [`${partitionPrefix('x')}1`, { a: 'x', b: 'y' }];
    await here.push(byA);
    await here.put('Post', id, record);
    for (const sdl of [other, post('', undefined, '@renamed(from: "Post")')])
      await here.push(sdl, { force: true });
    expect(await here.value('Post', id)).toEqual(record);
    for (const sdl of [other, byA]) await here.push(sdl, { force: true });
    expect((await here.keyspace('Post_2')).model.partitionBy).toBe('a');
  }));

test('the plans for a removal and a return recommend only what a push allows', () =>
  withGateways(async ({ here }) => {
    const planOf = async (sdl) => JSON.stringify((await here.push(sdl, { force: true })).changes);
    await here.push(byA);
    expect(await planOf(other)).toContain(
      'cannot make it a model with partitionBy or derived IDs again',
    );
    const plan = await planOf(byA);
    expect(plan).toMatch(/Post starts empty.*quorate export Post/);
    expect(plan).not.toMatch(/@renamed|--version/);
  }));
