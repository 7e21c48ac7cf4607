import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { axeViolations, hasBrowser, overflowPixels } from '../support/browser.ts';
import { click, conduit, fill, openConduit, shows, texts, until } from '../support/conduit.ts';
import { startRegionCluster } from '../support/region-cluster.ts';
import { mustSend, send, userToken } from '../support/user-requests.ts';

// The gateways require trusted documents, and one replica is killed. Each test continues from the previous one. Ada has
// sample data, and Dan is new.
(hasBrowser() ? describe : describe.skip)('two users of Conduit in two regions', () => {
  let directory, cluster, origin, site, ada, dan;
  const title = 'Café <b>notes</b>';
  const titles = (page) => texts(page, '.preview h2');
  const note = (page, label) => page.getByLabel(label).locator('+ small');
  const favorite = (page) => page.locator('.favorite').first();
  const goTo = (page, path) => page.goto(page.url().replace(/#.*|$/, `#${path}`));

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-conduit-'));
    const path = join(directory, 'documents.json');
    writeFileSync(path, execFileSync(process.execPath, ['trusted-documents.ts'], { cwd: conduit }));
    const config = { auth: { anonymousTenant: 'demo' } };
    cluster = await startRegionCluster({ roundTripMs: 10, config });
    // This gateway has no list. It issues tokens and runs the tests' own operations.
    const backend = await cluster.serve('eu');
    ({ origin } = backend);
    const read = (name) => readFileSync(join(conduit, name), 'utf8');
    const push = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
    await mustSend(backend.url, push, { sdl: read('schema.graphql') });
    for (const [model, records] of Object.entries(JSON.parse(read('sample.json')))) {
      const create = `mutation ($input: Create${model}Input!) { create${model}(input: $input) { id } }`;
      for (const input of records) await mustSend(backend.url, create, { input });
    }
    const strict = { documents: { trusted: 'required', path } };
    const [eu, us] = await Promise.all(['eu', 'us'].map((name) => cluster.serve(name, strict)));
    site = await openConduit(directory, [eu.origin, us.origin], origin);
    [ada, dan] = site.pages;
  }, 180_000);
  afterAll(async () => {
    await site?.close();
    await cluster?.stop();
    rmSync(directory, { recursive: true, force: true });
  }, 60_000);

  test('cannot send an operation that the site does not have', async () => {
    const token = await userToken(`${origin}/graphql`, { sub: 'ada' });
    for (const page of [ada, dan]) {
      const url = new URL('/app/graphql', page.url()).href;
      const { errors } = await send(url, '{ profiles { totalCount } }', {}, token);
      expect(errors[0].message).toContain('trusted');
    }
  });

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
    await cluster.kill('replica-1');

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
    for (const page of [ada, dan]) await shows(page, '.sync[data-live=live]', ['']);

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
        `mutation { createArticle(input: { ${input}, authorId: "ada" }) { id } }`,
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

  test('keep pages, comments, favorites and follows working during a cut', async () => {
    const users = Object.entries({ ada, dan });
    await click(ada, 'Sign in');
    await fill(ada, { User: 'ada' }, 'Sign in');
    await ada.getByRole('link', { name: 'Your feed' }).waitFor();
    await goTo(dan, '/');
    await click(ada, 'Write');
    await fill(ada, { Title: 'Hello', Summary: 's', Text: 't', Tags: 'news' }, 'Publish');
    await fill(ada, { 'Your comment': 'Before' }, 'Post comment');
    await click(dan, 'Hello');
    await shows(dan, '.comment .text', ['Before']);

    const toggleBoth = async (button, count, next) => {
      const isSaved = async () => {
        await dan.getByRole('button', { name: `${next} lovelace`, exact: true }).waitFor();
        await shows(dan, '.favorite, [role=alert], .sync[data-waiting="0"]', ['', count]);
      };
      await favorite(dan).click();
      await click(dan, `${button} lovelace`);
      await isSaved();
      await dan.reload();
      await isSaved();
    };
    await toggleBoth('Follow', '1', 'Unfollow');
    await shows(ada, '.favorite', ['1']);

    cluster.cut();
    // A reload with an empty outbox shows what the region has stored.
    for (const [button, count, next] of [
      ['Unfollow', '0', 'Follow'],
      ['Follow', '1', 'Unfollow'],
      ['Unfollow', '0', 'Follow'],
      ['Follow', '1', 'Unfollow'],
    ]) {
      await toggleBoth(button, count, next);
    }
    for (const [name, page] of users)
      await fill(page, { 'Your comment': `By ${name}` }, 'Post comment');
    for (const [, page] of users) await shows(page, '.sync[data-waiting="0"]', ['']);
    // After a reload, everything on the page comes from the region's own replicas.
    for (const [name, page] of users) {
      await page.reload();
      await shows(page, '.comments h2, .comment .text', ['2 comments', `By ${name}`, 'Before']);
    }
    await favorite(ada).click();
    await shows(ada, '.favorite, .sync[data-waiting="0"]', ['', '2']);
    await shows(dan, '.favorite', ['1']);
    await click(ada, 'Delete comment');
    await shows(ada, '.comment .text, .sync[data-waiting="0"]', ['', 'Before']);
    await click(ada, 'Conduit');
    await shows(ada, '.pages p', ['14 articles']);
    await ada.getByRole('link', { name: 'news 1' }).waitFor();
    await click(ada, 'Hello');

    cluster.heal();
    for (const [, page] of users) {
      await shows(page, '.favorite, .comments h2, .comment .text', [
        '2',
        '2 comments',
        'By dan',
        'Before',
      ]);
      await shows(page, '[role=alert], .sync[data-waiting="0"]', ['']);
    }
    await goTo(ada, '/profile/lovelace');
    await ada.getByText('3 followers').waitFor();
  });

  test('were never sent the other’s address, and ran without the replica', async () => {
    const [toAda, toDan] = site.received.map((messages) => messages.join());
    expect(toAda.match(/\w+@example\.com/g)).toContain('lovelace@example.com');
    expect(toDan).toContain('"email":null');
    expect([/dan@/.test(toAda), /(ada|lovelace)@/.test(toDan)]).toEqual([false, false]);
    for (const page of [ada, dan]) expect(await texts(page, '[role=alert]')).toEqual([]);
    expect(toAda + toDan).not.toContain('trusted');
    expect(site.problems).toEqual([]);
    const { errors } = await send(
      `${origin}/graphql`,
      '{ profile(id: "ada", consistency: ALL) { id } }',
    );
    expect(errors[0].extensions.code).toBe('QUORUM_UNAVAILABLE');
  });
});
