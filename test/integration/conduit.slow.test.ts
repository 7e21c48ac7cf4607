import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { derivedId } from '../../src/data/models/derived-id.ts';
import { conduit, inProject } from '../support/conduit.ts';
import { startDevCluster } from '../support/dev-cluster.ts';
import { mustSend, send, userToken } from '../support/user-requests.ts';

let dev, origin;

// The options are those of the example's start script.
beforeAll(async () => {
  const { start } = JSON.parse(readFileSync(join(conduit, 'package.json'), 'utf8')).scripts;
  const options = start.split(' dev ')[1].split(' ');
  const args = options.map((word) => (word.startsWith('--') ? word : join(conduit, word)));
  dev = await startDevCluster(args);
  ({ origin } = dev);
}, 120_000);
afterAll(() => dev?.stop(), 60_000);

test('the components do not sort, filter, count or merge (control: the shop does)', () => {
  const glue =
    /\b(cache|optimisticResponse|subscri\w+|refetch\w*|pollInterval|updateQuery|fetch)\b|\.(sort|toSorted|filter|reduce|slice|concat)\(|nodes\.length/;
  const withGlue = (folder) =>
    readdirSync(folder)
      .filter((name) => /(?<!generated)\.tsx?$/.test(name))
      .filter((name) => glue.test(readFileSync(join(folder, name), 'utf8')));
  expect(withGlue(join(conduit, 'src'))).toEqual([]);
  expect(withGlue(inProject('examples/shop/src'))).not.toEqual([]);
});

test('the schema has no warnings, and the generated types are up to date', async () => {
  expect(dev.output()).not.toMatch(/warning/i);
  const alias = { 'quorate-client/codegen': inProject('packages/client/src/codegen.ts') };
  const env = { PATH: process.env.PATH, QUORATE_URL: origin, JITI_ALIAS: JSON.stringify(alias) };
  const args = [inProject('node_modules/.bin/graphql-codegen'), '--check'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: conduit, env });
  expect(stdout).toContain('Generate to src/api.generated.ts');
});

test('every list starts from an index', async () => {
  const query = readFileSync(join(conduit, 'src/operations.graphql'), 'utf8');
  const lists = [
    [{}, 'byTime'],
    [{ tags: { has: 'bread' } }, 'byTag'],
    [{ authorId: { eq: 'ada' } }, 'byAuthor'],
    [
      { or: [{ title: { matches: 'wat' } }, { description: { matches: 'wat' } }] },
      expect.stringMatching(/title.*description/),
    ],
    [{ author: { followers: { some: { followerId: { eq: 'ben' } } } } }, 'byFollower'],
    [{ favorites: { some: { userId: { eq: 'ben' } } } }, 'byUser'],
  ];
  for (const [where, index] of lists) {
    const variables = { where, first: 10, offset: 0, me: 'ben' };
    const response = await fetch(`${origin}/app/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({
        query,
        operationName: 'Articles',
        variables,
        extensions: { plan: true },
      }),
    });
    const { errors, extensions } = await response.json();
    expect(errors).toBeUndefined();
    expect(extensions.plan.map((step) => step.index)).toContainEqual(index);
    const scans = extensions.plan.filter(({ isFullScan }) => isFullScan);
    if (index !== 'byTime') expect(scans).toEqual([]);
  }
});

describe('through the API', () => {
  const tokens = {};
  const as = (user, query) => send(`${origin}/graphql`, query, {}, tokens[user]);
  const time = '"2020-01-01T00:00:00.000Z"';
  const article = (more = '', tags = []) =>
    `createArticle(input: { slug: "new", title: "t", description: "d", body: "b", tags: ${JSON.stringify(tags)} ${more} })`;
  const comment = (more = '') =>
    `createComment(input: { articleId: "article-13", body: "b" ${more} })`;
  const models = ['Profile', 'Follow', 'Article', 'Favorite', 'Comment'];
  const stored = (model) =>
    `${model}: range(keyspace: "${model}") { edges { node { key current { value } } } }`;
  const everything = () => mustSend(`${origin}/graphql`, `{ ${models.map(stored).join(' ')} }`);

  beforeAll(async () => {
    for (const sub of ['ada', 'ben', 'stranger'])
      tokens[sub] = await userToken(`${origin}/graphql`, { sub });
    const visitor = await mustSend(`${origin}/graphql`, 'mutation { createUserToken { token } }');
    tokens.visitor = visitor.createUserToken.token;
  });

  // Ben wrote article-2 and comment-3, follows Ada, and has favorited article-13. Ada wrote article-3 and comment-1.
  test('nobody can forge an author, a time or a count', async () => {
    const before = await everything();
    const adas = (model, field) =>
      before[model].edges.find(({ node }) => node.current.value[field] === 'ada').node.key;
    const invalid = 'BAD_USER_INPUT';
    const typed = [
      ['ben', article('authorId: "ada"')],
      ['ben', article(`createdAt: ${time}`)],
      ['ben', article(`updatedAt: ${time}`)],
      ['ben', article('id: "article-99"')],
      ['ben', article('', [...'abcdefghijk']), invalid],
      ['ben', comment('authorId: "ada"')],
      ['ben', comment(`createdAt: ${time}`)],
      ['ben', 'updateArticle(id: "article-2", input: { authorId: "ada" })', invalid],
      ['ben', `updateArticle(id: "article-2", input: { createdAt: ${time} })`, invalid],
      ['ben', 'updateArticle(id: "article-3", input: { title: "Mine" })'],
      ['ben', 'deleteArticle(id: "article-3")'],
      ['ben', 'updateComment(id: "comment-1", input: { body: "Mine" })'],
      ['ben', 'deleteComment(id: "comment-1")'],
      ['ben', 'createFavorite(input: { articleId: "article-13" })', 'CONFLICT'],
      ['ben', 'upsertFavorite(input: { articleId: "article-1", userId: "ada" })'],
      ['ben', 'upsertFavorite(input: { articleId: "none" })', invalid],
      ['ben', 'upsertFollow(input: { followeeId: "none" })', invalid],
      ['ben', `deleteFavorite(id: "${adas('Favorite', 'userId')}")`],
      ['ben', 'createFollow(input: { followeeId: "ada" })', 'CONFLICT'],
      ['ben', 'upsertFollow(input: { followeeId: "ben" })'],
      ['ben', 'upsertFollow(input: { followeeId: "ben", followerId: "ada" })'],
      ['ben', `deleteFollow(id: "${adas('Follow', 'followerId')}")`],
      ['ben', 'updateProfile(id: "ada", input: { bio: "Mine" })'],
      ['ben', 'updateProfile(id: "ben", input: { username: "ADA" })', 'UNIQUE_VIOLATION'],
      ['ben', 'updateProfile(id: "ben", input: { image: "javascript:1" })', invalid],
      ['ben', 'updateProfile(id: "ada", input: { email: "ben@example.com" })'],
      ['ben', 'createProfile(input: { id: "second", username: "second" })'],
      ...[['stranger', invalid], ['visitor']].flatMap(([user, code]) => [
        [user, article(), code],
        [user, comment(), code],
        [user, 'upsertFavorite(input: { articleId: "article-1" })', code],
        [user, 'upsertFollow(input: { followeeId: "ada" })', code],
      ]),
    ].map(([user, field, code]) => [user, `${field} { id }`, code]);
    const edit = (path, value) =>
      `update(keyspace: "Article", key: "article-2", changes: [{ set: { path: "${path}", value: ${value} } }])`;
    const generic = [
      ['ben', edit('/authorId', '"ada"'), invalid],
      ['ben', edit('/createdAt', time), invalid],
      ['ben', edit('/updatedAt', time), invalid],
      [
        'ben',
        `put(keyspace: "Favorite", key: "${derivedId({ derivedFrom: ['userId', 'articleId'], fields: [] }, '{"userId":"ada","articleId":"article-1"}')}", value: { articleId: "article-1", userId: "ada" })`,
      ],
    ].map(([user, field, code]) => [user, `${field} { writeId }`, code]);
    const outcomes = [];
    for (const [user, field] of [...typed, ...generic])
      outcomes.push([
        user,
        field,
        (await as(user, `mutation { ${field} }`)).errors?.[0].extensions.code,
      ]);
    expect(outcomes).toEqual(
      [...typed, ...generic].map(([user, field, code = 'FORBIDDEN']) => [user, field, code]),
    );
    expect(await everything()).toEqual(before);
  });

  test('a repeated tag counts once (control: the same writes without forgery succeed)', async () => {
    const { data } = await as('ben', `mutation { ${article('', ['x', 'x', 'x'])} { id } }`);
    const count = '{ articles(where: { slug: { eq: "new" } }) { groups(by: [tags]) { count } } }';
    expect((await as('visitor', count)).data.articles.groups).toEqual([{ count: 1 }]);
    const { id } = (await as('ben', `mutation { ${comment()} { id } }`)).data.createComment;
    const cleanUp = `mutation { deleteArticle(id: "${data.createArticle.id}") { id } deleteComment(id: "${id}") { id } }`;
    await mustSend(`${origin}/graphql`, cleanUp, {}, tokens.ben);
  });

  test('only Ada learns anything about her email address', async () => {
    const probes = [
      ['profile(id: "ada") { email }', 'ada@'],
      ['profiles { nodes { email } }', 'ada@'],
      ['profileByUsername(username: "ada") { email }', 'ada@'],
      ['article(id: "article-3") { author { email } }', 'ada@'],
      [
        '_entities(representations: [{ __typename: "Profile", id: "ada" }]) { ... on Profile { email } }',
        'ada@',
      ],
      ['get(keyspace: "Profile", key: "ada") { entry { current { value } } }', 'ada@'],
      ['range(keyspace: "Profile") { edges { node { current { value } } } }', 'ada@'],
    ];
    for (const [field, sign] of probes) {
      const learns = async (user) =>
        JSON.stringify((await as(user, `{ ${field} }`)).data ?? null).includes(sign);
      const seen = [await learns('ada'), await learns('ben'), await learns('visitor')];
      expect([field, ...seen]).toEqual([field, true, false, false]);
    }
    for (const field of [
      'profiles(where: { email: { startsWith: "ada@" } }) { totalCount }',
      'profiles { aggregate { min { email } } }',
      'profiles { groups(by: [email]) { key { email } } }',
    ]) {
      await mustSend(`${origin}/graphql`, `{ ${field} }`);
      expect((await as('ben', `{ ${field} }`)).errors[0].extensions.code).toBe('BAD_USER_INPUT');
    }
  });
});
