import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { prepareSeed } from '../../../src/app/cli/transfer/seed/seed.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';
import { runAt } from '../../support/command.ts';
import { send } from '../../support/edge.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { temporaryFiles } from '../rules/files.ts';

const sdl = `
  type Comment @model @index(name: "byArticle", fields: ["articleId"]) {
    id: ID! @generated
    articleId: ID! @immutable
    article: Article! @belongsTo(field: "articleId", onDelete: CASCADE)
  }
  type Article @model {
    id: ID! @generated
    slug: String! @unique @caseInsensitive
    authorId: ID! @createdBy
    createdAt: DateTime! @createdAt
    stars: Int! @counter
    tags: [String!]
    author: Profile @belongsTo(field: "authorId")
  }
  type Visit @model(partitionBy: "page") { id: ID! page: String! @immutable }
  type Profile @model { id: ID! name: String! @check(maxLength: 5, message: "Too long.") }`;

const { directory, save } = temporaryFiles();
let edge;
/** The models that tests have pushed. */
let added = '';

beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  expect(await runAt(edge, ['push', save('schema.graphql', sdl)])).toMatchObject({ code: 0 });
});
afterAll(() => edge.close());

const newDataDirectory = () => mkdtempSync(join(directory, 'data-'));

/** Seeds as one start of `quorate dev` does, and returns the output or the error. */
async function start(contents, data = newDataDirectory(), isStopped = () => false) {
  let output = '';
  const print = (text) => void (output += text);
  const env = { QUORATE_API_KEY: 'the key of another cluster' };
  const ctx = { env, clock: systemClock, random: systemRandom, print, printErr: print };
  const text = typeof contents === 'string' ? contents : JSON.stringify(contents, undefined, 1);
  try {
    await prepareSeed(save('seed.json', text), data, ctx)(new URL(edge.url).origin, isStopped);
  } catch (error) {
    print(error.message);
  }
  return output.replaceAll(`${directory}/`, '');
}

async function run(query) {
  const { data, errors } = await send(edge, query);
  expect(errors).toBeUndefined();
  return data;
}

const article = (id, more = {}) => ({ id, slug: id, authorId: 'ada', ...more });
const ada = { id: 'ada', name: 'Ada' };

test.each([
  ['{"Profile": [],}', 'seed.json:1:16: Remove the comma before "}".'],
  ['{}\n{}', 'seed.json:2:1: Expected the end of the file; got {. A seed file holds one object.'],
  ['[]', 'The top level must be an object with Comment, Article, Visit, Profile'],
  [{ Profiles: [] }, 'the unknown member "Profiles". Expected: Comment, Article, Visit, Profile.'],
  ['{"Profile": [], "Profile": []}', 'has the member "Profile" twice'],
  [{ Profile: ada }, 'Profile must be a list'],
  [{ Profile: [ada, { name: 'Ben' }] }, 'seed.json:7:3: Profile[1] must be an object with an "id"'],
  [{ Profile: [ada, ada] }, 'seed.json:7:3: Profile "ada": an earlier record has the same "id".'],
  [{ Profile: [ada, { id: '', name: 'Ben' }] }, 'Profile "": field "id": the key is empty.'],
  [
    { Profile: [{ ...ada, age: 3 }] },
    /Profile "ada": field "age" is not a field of .*\(name\)\.\n/,
  ],
  [{ Profile: [{ id: 'ada', name: 'Adelaide' }] }, /Profile "ada": .*"name".*Too long/],
  [{ Profile: [ada], Article: [{ id: 'a', slug: 'a' }] }, /Article "a": .*"authorId"/],
  [
    { Profile: [ada], Article: [article('a', { createdAt: '2026-01-01T10:00' })] },
    /Article "a": field "createdAt": .* has no time zone\.\n/,
  ],
  [{ Profile: [ada], Article: [article('a', { tags: '{env:prod}' })] }, /may be a map\.\n/],
  [
    { Profile: [ada], Article: [article('a'), article('b', { slug: 'A' })] },
    'Article "b": "slug" must be unique, but record "a" has the same value.',
  ],
  [
    { Profile: [ada], Comment: [{ articleId: 'typo' }] },
    /Comment: field "articleId" refers to Article "typo", which does not exist.*\nNothing/,
  ],
  [
    { Comment: [{ id: 'c' }], Profile: [{ id: 'ada' }] },
    /Profile "ada": .*"name".*\n.*Comment "c": .*"articleId".*\nNothing was imported/,
  ],
])('reports a mistake and writes nothing: %j', async (contents, message) => {
  expect(await start(contents)).toMatch(message);
  expect(await run('{ profiles { totalCount } }')).toEqual({ profiles: { totalCount: 0 } });
});

test('writes parents first, resumes without undoing a change, and then never imports again', async () => {
  const createdAt = '2026-01-02T03:04:05.000Z';
  const contents = {
    Comment: [{ id: 'first', articleId: 'hello' }],
    Article: [article('hello', { createdAt, stars: 2 })],
    Profile: [ada, { id: 'ben', name: 'Ben' }],
  };
  const data = newDataDirectory();
  const count = () => run('{ profiles { totalCount } articles { totalCount } }');
  let batches = 0;
  expect(await start(contents, data, () => ++batches > 1)).toContain('The next start finishes it');
  expect(await count()).toEqual({ profiles: { totalCount: 2 }, articles: { totalCount: 0 } });

  await run(`mutation {
    updateProfile(id: "ada", input: { name: "Ida" }) { __typename }
    deleteProfile(id: "ben") { __typename }
  }`);
  expect(await start(contents, data)).toMatch(
    /^Imported 2 records from seed.json, and skipped 2 written earlier\..* delete data-/,
  );
  expect(
    await run(`{
      profiles { nodes { name } }
      comments { nodes { id article { id slug createdAt stars author { id } } } }
    }`),
  ).toEqual({
    profiles: { nodes: [{ name: 'Ida' }] },
    comments: {
      nodes: [
        {
          id: 'first',
          article: { id: 'hello', slug: 'hello', createdAt, stars: 2, author: { id: 'ada' } },
        },
      ],
    },
  });

  expect(await start({ Article: [article('more')] }, data)).toMatch(/^Skipped seed.json.*delete/);
  expect(await count()).toEqual({ profiles: { totalCount: 1 }, articles: { totalCount: 1 } });
});

test('names a record whose unique value a stored record has, and continues once it is fixed', async () => {
  const data = newDataDirectory();
  expect(await start({ Article: [article('late', { slug: 'HELLO' })] }, data)).toMatch(
    /^seed.json:3:3: Article "late": .*"bySlug".*\nNothing was imported/,
  );
  expect(await start({ Article: [article('late')] }, data)).toMatch(/^Imported 1 record from/);
});

test('the records of a partitioned model need no IDs, and a second start adds none', async () => {
  expect(await start({ Visit: [{ id: 'x', page: 'a' }, {}] })).toMatch(
    /Visit "x": the ID must start with "3c2569b2-".*leave the ID out.\n.*Visit: .*"page" is required/,
  );
  const seed = { Visit: [{ page: 'a' }, { page: 'a' }, { id: '3c2569b2-x', page: 'a' }] };
  expect(await start(seed)).toMatch(/^Imported 3 records/);
  expect(await start(seed)).toMatch(/^Imported 0 records/);
});

test('a missing parent of an optional relation is a warning', async () => {
  expect(await start({ Article: [{ slug: 'alone', authorId: 'eve' }] })).toMatch(
    /^seed.json:3:3: Article: .*Profile "eve", which does not exist.*\nImported 1 record/,
  );
});

test.each(['', '(minimumWriteLevel: LINEARIZABLE)'])(
  'writes a cycle of mustExist: @model%s',
  async (settings) => {
    const modelOf = (name, other) => `type ${name} @model${settings} {
    id: ID!  otherId: ID!  other: ${other} @belongsTo(field: "otherId", mustExist: true) }`;
    const [hen, egg] = ['Hen', 'Egg'].map((name) => name + settings.length);
    added += modelOf(hen, egg) + modelOf(egg, hen);
    await runAt(edge, ['push', save('schema.graphql', sdl + added)]);
    const hens = { [hen]: [{ id: 'h', otherId: 'e' }] };
    expect(await start(hens)).toMatch(/does not exist.*\nNothing/);
    expect(await start({ ...hens, [egg]: [{ id: 'e', otherId: 'h' }] })).toMatch(/^Imported 2 rec/);
  },
);
