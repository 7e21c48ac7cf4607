import { hash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { startRegionCluster } from '../support/region-cluster.ts';
import { eventually } from '../support/store.ts';
import { mustSend } from '../support/user-requests.ts';

const adminKey = 'the-admin-key-of-the-regions-browser-test';
const local = 'defaultReadLevel: LOCAL_QUORUM, defaultWriteLevel: LOCAL_QUORUM';
const sdl = `
  type Team @model(${local}) { id: ID!  memberIds: [ID!]! }
  type Post @model(${local}) @index(name: "byTeam", fields: ["teamId", "title"])
    @allow(to: [READ, UPDATE], when: "auth.sub in get('Team', value.teamId).memberIds")
    @allow(to: [CREATE], when: "auth.sub in get('Team', newValue.teamId).memberIds") {
    id: ID! @generated
    teamId: ID! @immutable
    authorId: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String!
    text: String
    likes: Int! @counter
    seats: Int! @counter(max: 5)
  }`;
const everyPost =
  '{ postsByTeam(teamId: "team") { nodes { id title text likes seats authorId createdAt updatedAt } } }';
const until = (check) => eventually(check, 45_000);

(hasBrowser() ? describe : describe.skip)('two users in two regions, in Chromium', () => {
  const gateways = {};
  const problems = [];
  let cluster, browser, script;
  const ask = (region, query, variables = {}) =>
    mustSend(gateways[region].url, query, variables, adminKey);
  const storedIn = async (region) => (await ask(region, everyPost)).postsByTeam.nodes;

  beforeAll(async () => {
    const apiKeys = [{ secretHash: hash('sha256', adminKey), tenant: 'shop', role: 'ADMIN' }];
    cluster = await startRegionCluster({ roundTripMs: 10, config: { auth: { apiKeys } } });
    for (const region of ['eu', 'us']) gateways[region] = await cluster.serve(region);
    const entryPoints = [fileURLToPath(new URL('posts-page.tsx', import.meta.url))];
    const [built] = await Promise.all([
      build({ entryPoints, bundle: true, write: false, jsx: 'automatic' }),
      launchBrowser().then((launched) => (browser = launched)),
      ask('eu', 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl }),
    ]);
    script = built.outputFiles[0].text;
    const team = '{ id: "team", memberIds: ["ada", "ben"] }';
    await ask('eu', `mutation { createTeam(input: ${team}, consistency: ALL) { id } }`);
    for (const region of ['eu', 'us']) await until(() => storedIn(region));
  }, 120_000);
  afterAll(async () => {
    await browser?.close();
    await cluster?.stop();
  }, 60_000);

  async function open(sub, region) {
    const issue = 'mutation ($claims: JSON!) { createUserToken(claims: $claims) { token } }';
    const { token } = (await ask(region, issue, { claims: { sub } })).createUserToken;
    const context = await browser.newContext({ permissions: ['local-network-access'] });
    const body = '<main></main><script src="/page.js"></script>';
    await context.route(/\/page\?/, (route) => route.fulfill({ contentType: 'text/html', body }));
    await context.route('**/page.js', (route) =>
      route.fulfill({ contentType: 'text/javascript; charset=utf-8', body: script }),
    );
    const page = await context.newPage();
    page.on('pageerror', (error) => problems.push(error.message));
    await page.goto(`${gateways[region].origin}/page?token=${token}`);
    const state = async () => JSON.parse(await page.innerText('output'));
    return {
      state,
      press: (name) => page.getByRole('button', { name }).click(),
      async enter(label, text) {
        await page.getByLabel(label).fill(text);
        await page.getByLabel(label).press('Enter');
      },
      shows: (posts, waiting = 0) =>
        until(async () => {
          const { error, ...shown } = await state();
          expect({ ...shown, error }).toMatchObject({ posts, waiting, error: undefined });
        }),
    };
  }

  test('create and edit shared records during a cut, and converge afterwards', async () => {
    const [ada, ben] = await Promise.all([open('ada', 'eu'), open('ben', 'us')]);
    await Promise.all([ada.shows([]), ben.shows([])]);
    await ada.enter('New post', 'party');
    await ben.enter('New post', 'plan');
    const shared = [
      { title: 'party', authorId: 'ada' },
      { title: 'plan', authorId: 'ben' },
    ];
    await Promise.all([ada.shows(shared), ben.shows(shared)]);
    for (const region of ['eu', 'us'])
      await until(async () => expect(await storedIn(region)).toMatchObject(shared));

    cluster.cut();
    // A seat needs both regions. It stays queued, and Ben's other changes pass it.
    await ben.press('Join party');
    for (const [name, user] of Object.entries({ ada, ben })) {
      await user.enter('New post', `by ${name}`);
      await user.enter(`Text of by ${name}`, 'edited');
      await user.press('Like plan');
    }
    await ada.enter('Text of plan', 'from Europe');
    const [byAda, byBen] = ['ada', 'ben'].map((authorId) => ({
      title: `by ${authorId}`,
      text: 'edited',
      authorId,
    }));
    const inEurope = [byAda, { seats: 0 }, { likes: 1, text: 'from Europe' }];
    await Promise.all([
      ada.shows(inEurope),
      ben.shows([byBen, { seats: 1 }, { likes: 1, text: null }], 1),
    ]);
    expect([await storedIn('eu'), await storedIn('us')]).toMatchObject([
      inEurope,
      [byBen, { seats: 0 }, { likes: 1, text: null }],
    ]);

    cluster.heal();
    const merged = [byAda, byBen, { seats: 1 }, { likes: 2, text: 'from Europe' }];
    await Promise.all([ada.shows(merged), ben.shows(merged)]);
    await until(async () => {
      const stored = await storedIn('eu');
      expect(await storedIn('us')).toEqual(stored);
      for (const user of [ada, ben]) expect((await user.state()).posts).toMatchObject(stored);
    });
    expect(problems).toEqual([]);
  }, 120_000);
});
