import { expect, test } from '@jest/globals';
import { splitIntoBatches } from '../../../src/app/cli/transfer/import/batches.ts';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { overflows, termsOf } from '../../../src/replication/indexing/terms.ts';
import { admin, failure, withGateways } from './push/support.ts';
import { compile, user, withModels } from './support.ts';

const issue = (body = 'body: String @searchable') =>
  `type Issue @model @allow(to: [READ, CREATE, UPDATE]) { id: ID! title: String ${body} }`;
const textOf = (count, start = '') =>
  Array.from({ length: count }, (_, n) => start + n.toString(36)).join(' ');

async function listedUnder({ store }, word) {
  const args = { keyspace: 'Issue', index: 'body:words', equal: [`"${word}"`], allowsWords: true };
  return (await store.find(admin, args, {})).edges.map(({ entry }) => entry.key);
}

test.each([
  ['Fix the BÜILD, the build', 3],
  ['', 0],
  [null, 0],
  [{ a: 1 }, 0],
  [`${'é'.repeat(5_000)} \ud800`, 1],
  [textOf(30_000), 30_000],
])('text %# has a term for each word, and no overflow entry', (body, count) => {
  const index = { ...keyspaceFor(compile(issue()).models[0]).indexes[0], id: '1' };
  expect(termsOf(index, { body })).toHaveLength(count);
  expect(overflows(index, { body })).toBe(false);
});

test('a push indexes stored texts and defaults, keeps them after a rename, and drops the index with the field', () =>
  withGateways(async ({ here }) => {
    const body = 'String @default(value: "No text")';
    await here.push(issue(`body: ${body}`));
    await here.put('Issue', 'a', { body: textOf(10_001) });
    await here.put('Issue', 'b', {});
    const sdl = issue(`body: ${body} @searchable`);
    expect((await failure(here.push(sdl))).details.problems).toMatchObject([
      { ids: ['a'], message: expect.stringContaining('at most 10000 different words') },
    ]);
    await here.put('Issue', 'a', { body: 'Some TEXT' });
    await here.push(sdl);
    expect(await listedUnder(here, 'text')).toEqual(['a', 'b']);
    const { indexes } = await here.keyspace('Issue');
    await here.push(issue(`text: ${body} @searchable @renamed(from: "body")`));
    expect((await here.keyspace('Issue')).indexes).toEqual(indexes);
    await here.push(issue(''), { force: true });
    expect((await here.keyspace('Issue')).indexes).toEqual([]);
  }));

test.each([
  ['in all', textOf(10_000), 'at most 10000 different words to be searchable; got 10001'],
  [
    'with one start',
    textOf(1_000, 'zebra'),
    'at most 1000 different words with the same start to be searchable; more start with "zeb"',
  ],
])('every write is refused for too many words %s', (_, body, message) =>
  withModels(issue(), async (world) => {
    const { put, run } = world;
    await put('Issue', 'a', { body });
    expect(await listedUnder(world, body.split(' ').at(-1))).toEqual(['a']);
    const longer = `${body} zebra`;
    expect((await failure(put('Issue', 'a', { body: longer }))).details.fields).toEqual([
      { path: 'body', message: expect.stringContaining(message) },
    ]);
    for (const write of ['createIssue(', 'updateIssue(id: "a",']) {
      const mutation = `mutation { ${write} input: { body: "${longer}" }) { __typename } }`;
      expect((await run(mutation, { as: user('ada') })).errors[0].message).toContain(message);
    }
  }),
);

test.each([
  ['title', 1],
  ['body', 10],
])('an import sends ten long values of %s in %i batches', async (field, count) => {
  const rows = Array(10).fill({ key: 'a', versions: [JSON.stringify({ [field]: textOf(3_000) })] });
  const batches = splitIntoBatches(rows, undefined, undefined, compile(issue()).models[0].shape);
  expect(await Array.fromAsync(batches)).toHaveLength(count);
});

test('no request can scan the words, or take the name of their index', () =>
  withModels(issue(), async ({ run, store, services }) => {
    const as = user('ada');
    const find = '{ find(keyspace: "Issue", index: "body:words") { nodes { key } } }';
    expect((await run(find, { as })).errors[0].message).toContain('Use "matches"');
    const feed = services.changes.subscribe(as, { keyspace: 'Issue', index: 'body:words' });
    expect((await failure(feed)).message).toContain('Use "matches"');
    const creation = store.createIndex(admin, 'Issue', { name: 'title:words', fields: ['/title'] });
    expect((await failure(creation)).message).toContain('Invalid index name');
  }));

test.each(['@searchable', '@caseInsensitive(ignoreAccents: true)'])(
  'a push with %s is refused while an older gateway is connected',
  (directive) =>
    withGateways(async ({ here }) => {
      for (const { identityStore } of here.assembled.cluster.members)
        Object.assign(identityStore, {
          connectedLevels: async () => [11],
          excludeLegacyGateways: async () => undefined,
        });
      await here.push(issue('body: String @caseInsensitive'));
      const { message } = await failure(here.push(issue(`body: String ${directive}`)));
      expect(message).toContain('earlier version');
    }),
);
