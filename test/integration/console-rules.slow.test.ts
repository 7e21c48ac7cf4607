import { generateKeyPairSync } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import {
  axeViolations,
  browserTest,
  hasBrowser,
  launchBrowser,
  openPage,
  overflowPixels,
} from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

let edge;
let browser;
let adminKey;
let opened = [];
let keyspaces = 0;
beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge({}, { shared: true });
  adminKey = await createKey('ADMIN');
  if (hasBrowser()) browser = await launchBrowser();
});
afterEach(async () => {
  const pages = opened;
  opened = [];
  for (const { page } of pages) await page.close();
  expect(pages.flatMap(({ blocked, problems }) => [...blocked, ...problems])).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

async function run(query, variables = {}) {
  const { data, errors } = await send(edge, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

const createKey = async (role) =>
  (await run(`mutation { createApiKey(tenant: "demo", role: ${role}) { secret } }`)).createApiKey
    .secret;

const all = ['READ', 'CREATE', 'UPDATE', 'DELETE'];
const privateRule = { keys: 'users/{user}/**', allow: all, when: 'auth.sub == user' };
const postRule = { keys: 'posts/{id}', allow: ['READ'], when: 'value.public == true' };
const markup = '<img src=x onerror="document.title=1">';

/** Creates a keyspace, and returns API helpers for it. */
async function newKeyspace(rules, settings = {}) {
  const name = `app-${++keyspaces}`;
  await run('mutation($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { id } }', {
    input: { name, rules, ...settings },
  });
  const at = (key) => `keyspace: "${name}", key: ${JSON.stringify(key)}`;
  const put = (key, value, level = 'LINEARIZABLE') =>
    run(`mutation($v: JSON!) { put(${at(key)}, value: $v, consistency: ${level}) { writeId } }`, {
      v: value,
    });
  return {
    name,
    put,
    remove: (key) => run(`mutation { delete(${at(key)}, consistency: LINEARIZABLE) { writeId } }`),
    get: async (key) =>
      (await run(`{ get(${at(key)}) { entry { current { value } } } }`)).get.entry.current.value,
    rules: async () =>
      (await run(`{ keyspace(name: "${name}") { rules { keys allow when } } }`)).keyspace.rules,
    setRules: (next) =>
      run(
        `mutation($r: [AccessRuleInput!]) { updateKeyspace(name: "${name}", input: { rules: $r }) { id } }`,
        { r: next },
      ),
  };
}

/** Opens a console page as an ADMIN, or as the development gateway's OPERATOR if `secret` is null. */
async function open(path, secret = adminKey) {
  const one = await openPage(browser, edge);
  opened.push(one);
  if (secret !== null)
    await one.page.addInitScript(
      (key) => sessionStorage.setItem('quorate.credential', key),
      secret,
    );
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const go = (page, path) => page.goto(`${edge.origin}/console#/${path}`);
const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const click = (scope, name) => button(scope, name).click();
const see = (scope, text) => scope.getByText(text).first().waitFor();
const rule = (page, index) => page.getByRole('group', { name: `rules[${index}]`, exact: true });
const row = (page, key) =>
  page.getByRole('region', { name: 'Keys' }).getByText(key, { exact: true });
const hasFocus = (locator) => locator.evaluate((element) => element === document.activeElement);
const menu = (page) => page.getByRole('navigation').getByRole('link').allInnerTexts();

async function save(page) {
  await click(page, 'Save rules');
  await see(page, /^Saved\./);
}

async function viewAs(page, sub, claims = '') {
  await click(page, 'View as user');
  await page.getByRole('dialog').getByLabel('User ID').fill(sub);
  await page.getByRole('dialog').getByLabel('Other claims').fill(claims);
  await click(page, 'Start viewing');
  await see(page, 'Viewing as user');
}

async function write(page, key, value) {
  await page.getByLabel('Key', { exact: true }).fill(key);
  await page.getByLabel(/^Value/).fill(value);
  await click(page, 'Write');
}

/** Routes the requests whose query contains `text` to `handle`. */
const intercept = (page, text, handle) =>
  page.route('**/graphql', (route) =>
    route.request().postDataJSON().query.includes(text) ? handle(route) : route.fallback(),
  );

/** Checks the page with axe, and for overflow, on a wide light screen and a narrow dark one. */
async function expectAccessible(page) {
  for (const [width, colorScheme] of [
    [390, 'dark'],
    [1400, 'light'],
  ]) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    expect([width, await axeViolations(page), await overflowPixels(page)]).toEqual([width, [], 0]);
  }
}

describe('the rules editor', () => {
  browserTest('adds, reorders and removes rules with the keyboard', async () => {
    const app = await newKeyspace([postRule]);
    const page = await open(`rules/${app.name}`);
    await button(page, 'Private data').press('Enter');
    await button(page, 'Add rule').press('Enter');
    await rule(page, 2).waitFor();
    await page.keyboard.type('news/**');
    for (const key of ['Tab', 'Space']) await page.keyboard.press(key);
    await see(rule(page, 2), 'applies to everyone');
    await button(rule(page, 2), 'Move up').press('Enter');
    await page.keyboard.press('Enter');
    expect(await hasFocus(button(rule(page, 0), 'Move up'))).toBe(true);
    await button(rule(page, 1), 'Remove').press('Enter');
    expect(await hasFocus(rule(page, 1).getByLabel('Key pattern'))).toBe(true);
    expect(await app.rules()).toEqual([postRule]);
    await save(page);
    expect(await app.rules()).toEqual([
      { keys: 'news/**', allow: ['READ'], when: null },
      privateRule,
    ]);
  });

  browserTest('shows a refusal at its rule, field and position, and keeps the draft', async () => {
    const app = await newKeyspace([postRule, privateRule]);
    const page = await open(`rules/${app.name}`);
    const condition = rule(page, 1).getByLabel('Condition');
    const text = "user != '<img>' &&\n  auht.sub == user";
    await condition.fill(text);
    await click(page, 'Save rules');
    await see(rule(page, 1), /^Line 2, column 3: [^[]*auht/);
    expect(await hasFocus(condition)).toBe(true);
    expect(await condition.evaluate((input) => input.value.slice(input.selectionStart))).toBe(
      'auht.sub == user',
    );
    expect(await condition.inputValue()).toBe(text);
    expect(await app.rules()).toEqual([postRule, privateRule]);
    await expectAccessible(page);
    await click(rule(page, 1), 'Move up');
    await see(rule(page, 0), /^Line 2, column 3: /);
    await rule(page, 0).getByLabel('Condition').fill('true');
    await page.getByRole('alert').waitFor({ state: 'detached' });
    await rule(page, 1).getByLabel('Key pattern').fill('posts/**/x');
    await click(page, 'Save rules');
    await rule(page, 1).getByRole('alert').waitFor();
    expect(await rule(page, 1).getByLabel('Key pattern').getAttribute('aria-invalid')).toBe('true');
  });

  browserTest('keeps a draft across pages and reloads until it is discarded', async () => {
    const app = await newKeyspace([privateRule]);
    const page = await open(`rules/${app.name}`);
    const dialogs = [];
    page.on('dialog', (dialog) => {
      dialogs.push(dialog.type());
      return dialog.accept();
    });
    const pattern = page.getByLabel('Key pattern');
    await pattern.click();
    await pattern.fill('draft/**');
    await go(page, 'rules/demo');
    await see(page, 'No rules, so users have no access');
    await page.reload();
    await go(page, `rules/${app.name}`);
    expect(await pattern.inputValue()).toBe('draft/**');
    await click(page, 'Discard draft');
    await click(page, 'Confirm discard');
    await page.reload();
    expect(await pattern.inputValue()).toBe(privateRule.keys);
    expect(dialogs).toEqual(['beforeunload']);
  });

  browserTest('asks before replacing rules that someone else has changed', async () => {
    const app = await newKeyspace([]);
    const page = await open(`rules/${app.name}`);
    await click(page, 'Private data');
    const theirs = { keys: 'theirs/**', allow: ['READ'], when: `auth.sub == '${markup}'` };
    await app.setRules([theirs]);
    await click(page, 'Save rules');
    await see(page, 'Someone else changed these rules');
    await see(page, markup);
    expect(await app.rules()).toEqual([theirs]);
    await app.setRules([postRule]);
    await click(page, 'Replace them with my draft');
    await see(page, postRule.when);
    expect(await app.rules()).toEqual([postRule]);
    await expectAccessible(page);
    await click(page, 'Replace them with my draft');
    await see(page, /^Saved\./);
    expect(await app.rules()).toEqual([privateRule]);
  });

  browserTest('tests the draft, with each rule’s result, error and lookups', async () => {
    const app = await newKeyspace([]);
    await app.put('teams/red/members/ada', true);
    const page = await open(`rules/${app.name}`);
    for (const template of ['Team membership', 'Public posts']) await click(page, template);
    const tester = page.getByRole('region', { name: 'Test the draft' });
    const check = async (key, sub) => {
      await tester.getByLabel('Key', { exact: true }).fill(key);
      await tester.getByLabel('User ID').fill(sub);
      await click(tester, 'Check access');
    };
    await check('teams/red/data/plan', 'ada');
    await see(tester, 'rules[1] allows it');
    await see(tester, `Looked up teams/red/members/ada in ${app.name}: found`);
    await check('teams/red/data/plan', markup);
    await see(tester, `Looked up teams/red/members/${markup} in ${app.name}: not found`);
    await see(tester, /^Denied$/);
    await expectAccessible(page);
    await check('teams/red/data/plan', '');
    await see(tester, /^Error: .*sub/);
    await check('other', 'ada');
    await see(tester, 'No rule matches');
    await tester.getByLabel('Operation').selectOption('CREATE');
    await see(tester, 'has changed since this result');
    await tester.getByLabel('New value').fill('{"owner": "ada"}');
    await check('posts/1', 'ada');
    await see(tester, 'rules[3] allows it');
    await rule(page, 0).getByLabel('Condition').fill('1 +');
    await click(tester, 'Check access');
    await rule(page, 0).getByRole('alert').waitFor();
    expect(await app.rules()).toEqual([]);
  });
});

describe('view as user', () => {
  browserTest('shows only the user’s data, and nothing from the other mode', async () => {
    const proRule = { keys: 'pro/**', allow: ['READ'], when: "auth.plan == 'pro'" };
    const app = await newKeyspace([privateRule, proRule]);
    await app.put('users/ada/note', 'mine');
    await app.put('users/bob/note', 'secret');
    await app.put('pro/tip', 'paid');
    const page = await open(`keys/${app.name}/users%2Fbob%2Fnote`);
    await page.getByRole('region', { name: 'Replica copies' }).waitFor();
    await see(page.getByRole('region', { name: 'Keys' }), '"secret"');
    const { promise: released, resolve: release } = Promise.withResolvers();
    await intercept(page, 'range(', (route) => released.then(() => route.fallback()));
    await viewAs(page, 'ada', '{"plan": "pro"}');
    expect(await page.locator('main').innerText()).not.toContain('secret');
    release();
    await see(page, 'FORBIDDEN');
    await row(page, 'pro/tip').waitFor();
    expect(await page.locator('.list .key').allInnerTexts()).toEqual(['pro/tip', 'users/ada/note']);
    expect(await menu(page)).toEqual(['Data', 'Keys', 'Conflicts', 'Write']);
    await row(page, 'users/ada/note').click();
    await page.reload();
    await see(page, 'A user’s receipt does not name replicas');
    expect(await page.locator('main').innerText()).not.toMatch(/replica-\d|bob/);
    await expectAccessible(page);
    await click(page, 'Exit user view');
    await row(page, 'users/bob/note').waitFor();
    await page.getByRole('region', { name: 'Replica copies' }).waitFor();
    expect(await page.getByText('Viewing as user').count()).toBe(0);
  });

  browserTest('follows keys that enter and leave the view', async () => {
    const app = await newKeyspace([postRule]);
    await app.put('posts/1', { public: true, text: 'first' });
    await app.put('teams/red/members/ada', true);
    await app.put('teams/red/data/plan', 'team secret');
    const page = await open(`rules/${app.name}`);
    await click(page, 'Team membership');
    await save(page);
    await viewAs(page, 'ada');
    await page.getByRole('navigation').getByRole('link', { name: 'Keys' }).click();
    await row(page, 'posts/1').click();
    await see(page, /^One value/);
    await app.put('posts/1', { public: false, text: 'first' });
    await see(page, 'Not visible to this user');
    await see(page, '1 key left this user’s view');
    await row(page, 'teams/red/data/plan').click();
    await see(page.getByRole('region', { name: 'Key', exact: true }), 'team secret');
    await app.remove('teams/red/members/ada');
    await see(page, 'FeedGap');
    await see(page, 'No keys that this user can read');
    await see(page, 'FORBIDDEN');
    expect(await page.locator('main').innerText()).not.toMatch(/team secret|first/);
    await expectAccessible(page);
    await app.put('teams/red/members/ada', true);
    await see(page.getByRole('region', { name: 'Key', exact: true }), 'team secret');
  });

  browserTest('does not call a list empty if the scan ended early', async () => {
    const page = await open('keys/demo');
    const range = { nodes: [], pageInfo: { hasNextPage: true, endCursor: 'c' } };
    await intercept(page, 'range(', (route) => route.fulfill({ json: { data: { range } } }));
    await viewAs(page, 'ada');
    await see(page, 'reached its scan limit');
    expect(await page.getByText('No keys').count()).toBe(0);
  });

  browserTest('lists only the conflicts that the user can still read', async () => {
    const app = await newKeyspace([privateRule, { keys: 'shared', allow: ['READ'] }]);
    for (const key of ['users/ada/cart', 'users/bob/cart', 'shared'])
      for (const value of [1, 2]) await app.put(key, value, 'QUORUM');
    const page = await open(`conflicts/${app.name}`);
    await see(page, /^3 conflicts$/);
    await viewAs(page, 'ada');
    await see(page, /^2 conflicts$/);
    await app.setRules([privateRule]);
    await see(page, /^1 conflict$/);
    expect(await page.locator('.conflict-list h2').allInnerTexts()).toEqual(['users/ada/cart']);
  });

  browserTest('writes as the user, even to a key that the user cannot read', async () => {
    const inbox = { keys: 'inbox/**', allow: ['CREATE', 'UPDATE'] };
    const app = await newKeyspace([privateRule, inbox], { conflicts: 'LAST_WRITE_WINS' });
    const page = await open(`write/${app.name}`);
    await viewAs(page, 'ada');
    await write(page, 'users/bob/note', '1');
    await see(page, 'FORBIDDEN');
    await write(page, 'users/ada/note', '2');
    await see(page, 'Saved users/ada/note');
    await write(page, 'inbox/1', '3');
    await see(page, 'do not let this user read the saved value');
    expect(await Promise.all(['users/bob/note', 'users/ada/note', 'inbox/1'].map(app.get))).toEqual(
      [null, 2, 3],
    );
  });

  browserTest('does not retry a user’s write as the administrator', async () => {
    const app = await newKeyspace([privateRule]);
    const page = await open(`write/${app.name}`);
    await viewAs(page, 'ada');
    const { promise: firstAttempt, resolve: hold } = Promise.withResolvers();
    let attempts = 0;
    await intercept(page, 'put(', (route) => (attempts++ === 0 ? hold(route) : route.fallback()));
    await write(page, 'users/bob/note', '1');
    const route = await firstAttempt;
    await click(page, 'Exit user view');
    const retry = page.waitForResponse(
      (one) => one.request().postData()?.includes('put(') === true,
    );
    await route.abort();
    expect(await (await retry).text()).toContain('FORBIDDEN');
    expect(await app.get('users/bob/note')).toBeNull();
  });

  browserTest('offers a new token when the old one expires or is rejected', async () => {
    const app = await newKeyspace([privateRule]);
    await app.put('users/ada/note', 'mine');
    const page = await open(`keys/${app.name}`);
    await page.clock.install();
    await viewAs(page, 'ada');
    await row(page, 'users/ada/note').waitFor();
    await page.clock.fastForward('01:01:00');
    await see(page, 'The user’s token has expired');
    expect(await row(page, 'users/ada/note').count()).toBe(0);
    await click(page, 'Get a new token');
    await row(page, 'users/ada/note').waitFor();
    await page.evaluate(() => {
      const session = JSON.parse(sessionStorage.getItem('quorate.user'));
      sessionStorage.setItem('quorate.user', JSON.stringify({ ...session, token: 'invalid' }));
    });
    await page.reload();
    await see(page, 'The user’s token has expired');
    await click(page, 'Exit user view');
    await row(page, 'users/ada/note').waitFor();
    expect(await menu(page)).toContain('Rules');
  });

  browserTest('validates claims, and shows the user ID as text', async () => {
    const page = await open('keys/demo');
    await button(page, 'View as user').press('Enter');
    await page.getByLabel('Other claims').fill('[]');
    await see(page, 'Claims must be a JSON object');
    expect(await button(page, 'Start viewing').isDisabled()).toBe(true);
    await expectAccessible(page);
    await page.keyboard.press('Escape');
    await page.locator('dialog').waitFor({ state: 'detached' });
    expect(await hasFocus(button(page, 'View as user'))).toBe(true);
    await viewAs(page, markup);
    await see(page, `Viewing as user ${markup}`);
    await see(page, 'FORBIDDEN');
    expect(await page.locator('img').count()).toBe(0);
  });
});

browserTest('a tenant shows its identity providers, per-user limits and USER keys', async () => {
  const provider = { issuer: 'https://login.example.test/', audience: 'shop-app' };
  const keys = [
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' }),
  ];
  await run('mutation($input: CreateTenantInput!) { createTenant(input: $input) { name } }', {
    input: {
      name: 'shop',
      quota: { userSubscriptions: 7 },
      identityProviders: [{ ...provider, keys, refusedClaims: { sts: 'pending' } }],
    },
  });
  const page = await open('tenants/shop', null);
  const name = `${provider.issuer} shop-app 1 stored key refuses {"sts":"pending"}`;
  await page.getByRole('row', { name }).waitFor();
  await click(page, 'Edit limits');
  await page.getByLabel('Requests per user per second').fill('25');
  await click(page, 'Save limits');
  await see(page, '25 requests per second and 7 subscriptions');
  await page.getByLabel('Role').selectOption('USER');
  await click(page, 'Create API key');
  await page.getByRole('cell', { name: 'user', exact: true }).waitFor();
  await expectAccessible(page);
  await page.setViewportSize({ width: 768, height: 900 });
  expect(await overflowPixels(page)).toBe(0);
});

browserTest('signing in with a USER credential explains what to use instead', async () => {
  const page = await open('keys/demo', await createKey('USER'));
  await see(page.getByRole('alert'), 'This credential has the USER role');
  await page.getByLabel('API key or token').fill(await createKey('WRITER'));
  await click(page, 'Sign in');
  await page.getByRole('navigation').waitFor();
  expect(await menu(page)).toEqual([
    'Data',
    'Models',
    'Indexes',
    'Connect',
    'Keyspaces',
    'Keys',
    'Conflicts',
    'Write',
    'Levels',
    'Tenants',
  ]);
  expect(await button(page, 'View as user').count()).toBe(0);
});
