import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { hasBrowser } from '../support/browser.ts';
import { click, conduit, fill, openConduit, shows, until } from '../support/conduit.ts';
import { startRegionCluster } from '../support/region-cluster.ts';
import { mustSend } from '../support/user-requests.ts';

(hasBrowser() ? describe : describe.skip)('Conduit in two regions', () => {
  let directory, cluster, site;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-conduit-'));
    const config = { auth: { anonymousTenant: 'demo' } };
    cluster = await startRegionCluster({ roundTripMs: 10, config });
    const [eu, us] = [await cluster.serve('eu'), await cluster.serve('us')];
    const sdl = readFileSync(join(conduit, 'schema.graphql'), 'utf8');
    await mustSend(eu.url, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', {
      sdl,
    });
    await until(() => mustSend(us.url, '{ comments { totalCount } }'));
    site = await openConduit(directory, [eu.origin, us.origin]);
  }, 180_000);
  afterAll(async () => {
    await site?.close();
    await cluster?.stop();
    rmSync(directory, { recursive: true, force: true });
  }, 60_000);

  test('keeps pages and comments working during a cut, while a favorite waits', async () => {
    const [ada, ben] = site.pages;
    const users = Object.entries({ ada, ben });
    for (const [name, page] of users) {
      await click(page, 'Sign in');
      await fill(page, { User: name }, 'Sign in');
      await fill(page, { Email: `${name}@example.com` }, 'Create profile');
      await page.getByRole('link', { name: 'Write' }).waitFor();
    }
    await click(ada, 'Write');
    await fill(ada, { Title: 'Hello', Summary: 's', Text: 't', Tags: 'news' }, 'Publish');
    await fill(ada, { 'Your comment': 'Before' }, 'Post comment');
    await click(ben, 'Hello');
    await shows(ben, '.comment .text', ['Before']);

    cluster.cut();
    await ben.locator('.favorite').click();
    for (const [name, page] of users)
      await fill(page, { 'Your comment': `By ${name}` }, 'Post comment');
    await shows(ada, '.sync[data-waiting="0"]', ['']);
    await shows(ben, '.sync', ['1 change waits on this device']);
    // After a reload, everything on the page comes from the region's own replicas, or from the outbox.
    for (const [name, page] of users) {
      await page.reload();
      await shows(page, '.comments h2, .comment .text', ['2 comments', `By ${name}`, 'Before']);
    }
    await shows(ada, '.favorite', ['0']);
    await click(ada, 'Delete comment');
    await shows(ada, '.comment .text, .sync[data-waiting="0"]', ['', 'Before']);
    await click(ada, 'Conduit');
    await shows(ada, '.preview h2, .popular li', ['Hello', 'news 1']);
    await click(ada, 'Hello');

    cluster.heal();
    for (const [, page] of users) {
      await shows(page, '.favorite, .comments h2, .comment .text', [
        '1',
        '2 comments',
        'By ben',
        'Before',
      ]);
      await shows(page, '[role=alert], .sync[data-waiting="0"]', ['']);
    }
    expect(site.problems).toEqual([]);
  }, 180_000);
});
