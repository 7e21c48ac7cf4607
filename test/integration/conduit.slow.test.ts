import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { axeViolations, hasBrowser, overflowPixels } from '../support/browser.ts';
import {
  click,
  conduit,
  fill,
  inProject,
  openConduit,
  shows,
  texts,
  until,
} from '../support/conduit.ts';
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
  const models = ['Profile', 'Account', 'Follow', 'Article', 'Favorite', 'Comment'];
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
      ['ben', 'createFavorite(input: { articleId: "article-13" })', 'UNIQUE_VIOLATION'],
      ['ben', 'createFavorite(input: { articleId: "article-1", userId: "ada" })'],
      ['ben', 'createFavorite(input: { articleId: "none" })'],
      ['ben', 'deleteFavorite(id: "ada-likes-13")'],
      ['ben', 'createFollow(input: { followeeId: "ada" })', 'UNIQUE_VIOLATION'],
      ['ben', 'createFollow(input: { followeeId: "ben" })'],
      ['ben', 'createFollow(input: { followeeId: "ben", followerId: "ada" })'],
      ['ben', 'deleteFollow(id: "ada-follows-cleo")'],
      ['ben', 'updateProfile(id: "ada", input: { bio: "Mine" })'],
      ['ben', 'updateProfile(id: "ben", input: { username: "ADA" })', 'UNIQUE_VIOLATION'],
      ['ben', 'updateProfile(id: "ben", input: { image: "javascript:1" })', invalid],
      ['ben', 'updateAccount(id: "ada", input: { email: "ben@example.com" })'],
      ['ben', 'createProfile(input: { id: "second", username: "second" })'],
      ...['stranger', 'visitor'].flatMap((user) => [
        [user, article()],
        [user, comment()],
        [user, 'createFavorite(input: { articleId: "article-1" })'],
        [user, 'createFollow(input: { followeeId: "ada" })'],
      ]),
    ].map(([user, field, code]) => [user, `${field} { id }`, code]);
    const edit = (path, value) =>
      `update(keyspace: "Article", key: "article-2", changes: [{ path: "${path}", set: ${value} }])`;
    const generic = [
      ['ben', edit('/authorId', '"ada"'), invalid],
      ['ben', edit('/createdAt', time), invalid],
      ['ben', edit('/updatedAt', time), invalid],
      [
        'ben',
        'put(keyspace: "Favorite", key: "x", value: { articleId: "article-1", userId: "ada" })',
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
    const hers = 'accounts(where: { email: { startsWith: "ada@" } })';
    const probes = [
      ['account(id: "ada") { email }', 'ada@'],
      ['accounts { nodes { email } }', 'ada@'],
      [`${hers} { totalCount }`, '"totalCount":1'],
      ['accounts { aggregate { min { email } } }', 'ada@'],
      ['accounts { groups(by: [email]) { key { email } } }', 'ada@'],
      [
        '_entities(representations: [{ __typename: "Account", id: "ada" }]) { ... on Account { email } }',
        'ada@',
      ],
      ['get(keyspace: "Account", key: "ada") { entry { current { value } } }', 'ada@'],
      ['range(keyspace: "Account") { edges { node { current { value } } } }', 'ada@'],
    ];
    for (const [field, sign] of probes) {
      const learns = async (user) =>
        JSON.stringify((await as(user, `{ ${field} }`)).data ?? null).includes(sign);
      const seen = [await learns('ada'), await learns('ben'), await learns('visitor')];
      expect([field, ...seen]).toEqual([field, true, false, false]);
    }
  });
});

// Each test continues from the previous one. Ada has sample data, and Dan is new.
(hasBrowser() ? describe : describe.skip)('two users in Chromium, with a replica killed', () => {
  let site, ada, dan;
  const title = 'Café <b>notes</b>';
  const titles = (page) => texts(page, '.preview h2');
  const note = (page, label) => page.getByLabel(label).locator('+ small');
  const favorite = (page) => page.locator('.favorite').first();
  const goTo = (page, path) => page.goto(page.url().replace(/#.*|$/, `#${path}`));

  beforeAll(async () => {
    site = await openConduit(dev.directory, [origin, origin]);
    [ada, dan] = site.pages;
  }, 120_000);
  afterAll(() => site?.close());

  test('browse as a visitor, by page and by tag', async () => {
    await shows(dan, '.pages p', ['13 articles']);
    expect(await titles(dan)).toHaveLength(10);
    await until(async () =>
      expect((await texts(dan, '.popular li')).slice(0, 4)).toEqual([
        'bread 4',
        'garden 4',
        'repair 4',
        'tools 4',
      ]),
    );
    await click(dan, '2');
    await shows(dan, '.preview h2', [
      'Photograph it before you open it',
      'Weigh the water',
      'Start with the wind',
    ]);
    await click(dan, 'roof 2');
    await shows(dan, '.preview h2', ['Watering while away', 'Start with the wind']);
    await favorite(dan).click();
    await dan.getByRole('heading', { name: 'Sign in' }).waitFor();
  });

  test('sign in and sign up, with errors by field', async () => {
    await click(ada, 'Sign in');
    await fill(ada, { User: 'ada' }, 'Sign in');
    await ada.getByRole('link', { name: 'Your feed' }).waitFor();
    await dev.kill('replica-1');

    await fill(dan, { User: 'dan' }, 'Sign in');
    await fill(dan, { 'User name': 'dan', Email: 'nowhere' }, 'Create profile');
    await note(dan, 'Email').getByText('Enter an email address.').waitFor();
    await fill(dan, { 'User name': 'ADA', Email: 'dan@example.com' }, 'Create profile');
    await note(dan, 'User name').getByText('already taken').waitFor();
    expect(await axeViolations(dan)).toEqual([]);
    await fill(dan, { 'User name': 'dan' }, 'Create profile');
    await click(dan, 'Your feed');
    await dan.getByText('Follow some authors').waitFor();
  });

  test('follow an author, and get her new article in the feed', async () => {
    await click(ada, 'ada');
    await ada.getByText('2 followers').waitFor();
    await goTo(dan, '/profile/ADA');
    await click(dan, 'Follow ada');
    for (const page of [ada, dan]) await page.getByText('3 followers').waitFor();
    await goTo(dan, '/feed');
    await shows(dan, '.pages p', ['4 articles']);

    await click(ada, 'Write');
    await fill(ada, { Tags: 'fine not_fine' }, 'Publish');
    await until(async () => expect(await ada.locator('[aria-invalid=true]').count()).toBe(5));
    const content = {
      Summary: 'Short',
      Text: '<img src=x onerror=alert(1)>',
      Tags: 'Clocks, news',
    };
    await fill(ada, { Title: 'Weigh the water', ...content }, 'Publish');
    await note(ada, 'Address').getByText('already taken').waitFor();
    await fill(ada, { Title: title }, 'Publish');
    await shows(ada, '.article :is(h1, .text)', [title, content.Text]);
    expect(ada.url()).toMatch(/#\/article\/cafe-b-notes-b$/);

    await shows(dan, '.pages p', ['5 articles']);
    await until(async () => expect((await titles(dan))[0]).toBe(title));
    await dan.getByRole('link', { name: 'clocks 4' }).waitFor();
  });

  test('favorite it, and see the count and the list of favorites change', async () => {
    await favorite(dan).click();
    await shows(ada, '.favorite[aria-pressed=false]', ['1']);
    await favorite(ada).click();
    await shows(dan, '.favorite[aria-pressed=true]', ['2']);
    await goTo(ada, '/profile/dan/favorites');
    await shows(ada, '.preview h2', [title]);
    await favorite(dan).click();
    await ada.getByText('No favorites yet.').waitFor();
    await until(async () => expect(await favorite(dan).innerText()).toBe('1'));
    await favorite(dan).click();
    await shows(ada, '.favorite', ['2']);
  });

  test('comment, also offline', async () => {
    for (const page of [ada, dan]) await click(page, title);
    await fill(ada, { 'Your comment': 'First' }, 'Post comment');
    await shows(dan, '.comment .text', ['First']);

    await dan.context().setOffline(true);
    for (const text of ['A typo', 'From the train'])
      await fill(dan, { 'Your comment': text }, 'Post comment');
    await shows(dan, '.comment .text', ['From the train', 'A typo', 'First']);
    await dan.getByRole('button', { name: 'Delete comment' }).last().click();
    await shows(dan, '.comments h2, .comment .byline a', ['2 comments', 'dan', 'ada']);
    await shows(dan, '.sync', ['3 changes wait on this device']);
    await fill(ada, { 'Your comment': 'Meanwhile' }, 'Post comment');
    await shows(ada, '.sync[data-waiting="0"]', ['']);
    await dan.context().setOffline(false);

    for (const page of [ada, dan]) {
      await shows(page, '.comment .text', ['From the train', 'Meanwhile', 'First']);
      await shows(page, '.comments h2, .sync[data-waiting="0"]', ['', '3 comments']);
    }
  });

  test('edit the article and the profile', async () => {
    await click(ada, 'Edit');
    await fill(ada, { Tags: 'a b c d e f g h i j k' }, 'Save changes');
    await note(ada, 'Tags').getByText('Enter up to 10 tags').waitFor();
    // Each form stays open while another window changes a field that the user leaves alone.
    const elsewhere = (query) => mustSend(`${origin}/graphql`, query);
    const { articleBySlug } = await elsewhere('{ articleBySlug(slug: "cafe-b-notes-b") { id } }');
    await elsewhere(
      `mutation { updateArticle(id: "${articleBySlug.id}", input: { body: "Kept" }) { id } }`,
    );
    await shows(dan, '.article > .text', ['Kept']);
    await fill(ada, { Title: 'Second thoughts', Tags: 'roof' }, 'Save changes');
    await shows(dan, '.article :is(h1, .tags li)', ['Second thoughts', 'roof']);
    await shows(dan, '.article > .text', ['Kept']);
    await click(ada, 'Settings');
    await ada.getByLabel('Email').waitFor();
    await elsewhere(
      'mutation { updateProfile(id: "ada", input: { bio: "Counts gears." }) { id } }',
    );
    await fill(ada, { 'User name': 'Dan', Email: 'lovelace@example.com' }, 'Save settings');
    await note(ada, 'User name').getByText('already taken').waitFor();
    await fill(ada, { 'User name': 'lovelace' }, 'Save settings');
    await shows(ada, '.profile :is(h1, .summary)', ['lovelace', 'Counts gears.']);
    await shows(dan, '.byline a', ['lovelace', 'dan', 'lovelace', 'lovelace']);
    await click(ada, 'Settings');
    expect(await ada.getByLabel('Email').inputValue()).toBe('lovelace@example.com');
  });

  test('search, and see articles enter and leave the results', async () => {
    await goTo(dan, '/');
    await fill(dan, { 'Search articles': 'CREME / brul?' }, 'Search');
    await dan.getByText('No title or summary has all of these words.').waitFor();
    const { articleBySlug } = await mustSend(
      `${origin}/graphql`,
      '{ articleBySlug(slug: "cafe-b-notes-b") { id } }',
    );
    for (const [input, shown] of [
      ['title: "Crème brûlée"', ['Crème brûlée', '1 article']],
      ['title: "Crème"', []],
      [
        'title: "Second thoughts", description: "Brûler la crème"',
        ['Second thoughts', '1 article'],
      ],
    ]) {
      await mustSend(
        `${origin}/graphql`,
        `mutation { updateArticle(id: "${articleBySlug.id}", input: { ${input} }) { id } }`,
      );
      await shows(dan, '.preview h2, .pages p', shown);
    }
    expect(await dan.getByLabel('Search articles').inputValue()).toBe('CREME / brul?');
    await click(dan, 'Second thoughts');
  });

  test('see twelve popular tags, with and without untagged articles', async () => {
    await goTo(ada, '/');
    const ids = [];
    for (const [slug, tags] of Object.entries({ many: Array.from('abcdefghij'), none: [] })) {
      const input = `slug: "${slug}", title: "${slug}", description: "D", body: "B", tags: ${JSON.stringify(tags)}`;
      const { data } = await send(
        `${origin}/app/graphql`,
        `mutation { createArticle(input: { ${input} }) { id } }`,
        {},
        await userToken(`${origin}/graphql`, { sub: 'ada' }),
      );
      ids.push(data.createArticle.id);
      await ada.reload();
      await shows(ada, '.pages p', [`${14 + ids.length} articles`]);
      await until(async () => expect(await texts(ada, '.popular li')).toHaveLength(12));
    }
    for (const id of ids)
      await mustSend(`${origin}/graphql`, `mutation { deleteArticle(id: "${id}") { id } }`);
  });

  test('find no accessibility violations, on a desktop or a phone', async () => {
    await goTo(ada, '/');
    await shows(ada, '.pages p', ['14 articles']);
    for (const page of [ada, dan]) {
      expect(await axeViolations(page)).toEqual([]);
      await page.setViewportSize({ width: 390, height: 844 });
      await page.emulateMedia({ colorScheme: 'dark' });
      expect([await overflowPixels(page), await axeViolations(page)]).toEqual([0, []]);
    }
  });

  test('page through many comments', async () => {
    const { articleBySlug } = await mustSend(
      `${origin}/graphql`,
      '{ articleBySlug(slug: "cafe-b-notes-b") { id } }',
    );
    const input = `{ articleId: "${articleBySlug.id}", authorId: "ben", body: "More" }`;
    const fields = Array.from(
      { length: 20 },
      (_, nth) => `c${nth}: createComment(input: ${input}) { id }`,
    );
    await mustSend(`${origin}/graphql`, `mutation { ${fields.join(' ')} }`);
    await shows(dan, '.comments h2', ['23 comments']);
    await shows(dan, '.comment .text', Array(20).fill('More'));
    await click(dan, 'Show older comments');
    await shows(dan, '.comment .text', [
      ...Array(20).fill('More'),
      'From the train',
      'Meanwhile',
      'First',
    ]);
  });

  test('unfollow, and delete the article with its comments and favorites', async () => {
    await click(dan, 'Unfollow lovelace');
    await goTo(dan, '/feed');
    await dan.getByText('Follow some authors').waitFor();
    await goTo(dan, '/?page=2');
    await until(async () => expect(await titles(dan)).toHaveLength(4));

    await click(ada, 'Second thoughts');
    ada.once('dialog', (dialog) => dialog.accept());
    await click(ada, 'Delete article');
    for (const page of [ada, dan]) await shows(page, '.pages p', ['13 articles']);
    await until(async () => expect(await titles(dan)).toHaveLength(3));
    const totals = '{ comments { totalCount } favorites { totalCount } }';
    const sample = { comments: { totalCount: 4 }, favorites: { totalCount: 9 } };
    await until(async () => expect(await mustSend(`${origin}/graphql`, totals)).toEqual(sample));
  });

  test('sign out, and keep reading', async () => {
    await click(ada, 'Sign out');
    await ada.getByRole('link', { name: 'Sign in' }).waitFor();
    await shows(ada, '.pages p, .favorite[aria-pressed=true]', ['13 articles']);
  });

  test('were never sent the other’s address, and ran without the replica', async () => {
    const [toAda, toDan] = site.received.map((messages) => messages.join());
    expect(toAda.match(/\w+@example\.com/g)).toContain('lovelace@example.com');
    expect([/dan@/.test(toAda), /(ada|lovelace)@/.test(toDan)]).toEqual([false, false]);
    for (const page of [ada, dan]) expect(await texts(page, '[role=alert]')).toEqual([]);
    expect(site.problems).toEqual([]);
    const { errors } = await send(
      `${origin}/graphql`,
      '{ profile(id: "ada", consistency: ALL) { id } }',
    );
    expect(errors[0].extensions.code).toBe('QUORUM_UNAVAILABLE');
  });
});
