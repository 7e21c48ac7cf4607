import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { followProductionGuide } from '../docs/production.ts';
import { axeViolations, browserTest, launchBrowser } from '../support/browser.ts';
import { processesIn } from '../support/process.ts';
import { eventually } from '../support/store.ts';
import { mustSend } from '../support/user-requests.ts';
import { hasRegistry, installTimeoutMs, run, startInProject } from '../support/user-project.ts';

const main = fileURLToPath(new URL('../../src/main.ts', import.meta.url));
const waitMs = 120_000;
const folder = fs.mkdtempSync(join(tmpdir(), 'quorate-init-test-'));
// When the tests run as root, Postgres runs as another user.
fs.chmodSync(folder, 0o755);
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));
const withRegistry = (await hasRegistry(folder)) ? describe : describe.skip;

withRegistry('a project that "quorate init" creates from a checkout', () => {
  const project = join(folder, 'My App');
  const read = (name) => fs.readFileSync(join(project, name), 'utf8');
  const change = (name, from, to) =>
    fs.writeFileSync(join(project, name), read(name).replace(from, to));
  let shippedTypes;
  let shippedServerTypes;
  let program;
  let url;

  beforeAll(async () => {
    expect(await run(folder, 'node', main, 'init', 'My App')).toContain("cd 'My App'");
    shippedTypes = read('src/api.generated.ts');
    shippedServerTypes = read('server.generated.ts');
    await run(project, 'npm', 'install');
    program = startInProject(project, ['npm', 'start'], { PORT: '0', APP_PORT: '0' });
    [, url] = await program.waitForOutput(/App: +(\S+)/, 2 * waitMs);
  }, 2 * installTimeoutMs);
  afterAll(() => program?.stop());

  test('has current types', () => {
    expect(program.output()).toContain('Generated src/api.generated.ts.');
    expect(read('src/api.generated.ts')).toBe(shippedTypes);
    expect(read('server.generated.ts')).toBe(shippedServerTypes);
  });

  test(
    'passes its own tests',
    async () => {
      const output = await run(project, 'npm', 'test');
      expect(output).toContain('schema.graphql and server.ts are valid');
      expect(output).toContain('7 cases passed.');
    },
    installTimeoutMs,
  );

  test(
    'passes the type check, which covers server.ts',
    async () => {
      const files = await run(project, 'npx', '--no', '--', 'tsc', '--listFiles');
      expect(files).toContain('My App/server.ts');
    },
    installTimeoutMs,
  );

  test.each(['{', '[]', 'null', '"admin"'])(
    'refuses to sign in with the claims %s',
    async (claims) => {
      const query = new URLSearchParams({ user: 'ada', claims });
      const response = await fetch(new URL(`dev-sign-in?${query}`, url), { method: 'POST' });
      expect([response.status, await response.json()]).toEqual([
        400,
        { message: expect.stringContaining('JSON object') },
      ]);
    },
  );

  browserTest(
    'shows a live list to its owner only',
    async () => {
      const browser = await launchBrowser();
      const open = async (user) => {
        const page = await browser.newPage();
        page.setDefaultTimeout(waitMs);
        await page.goto(url);
        await page.getByLabel('User').fill(user);
        await page.getByRole('button', { name: 'Sign in' }).click();
        await page.getByText('Nothing to do yet.').waitFor();
        return page;
      };
      try {
        const [one, two] = [await open('ada'), await open('ada')];
        await one.getByLabel('New item').fill('Water the plants');
        await one.keyboard.press('Enter');
        await two.getByRole('checkbox', { name: 'Water the plants' }).click();
        await one.getByRole('checkbox', { name: 'Water the plants', checked: true }).waitFor();
        await one
          .getByText(/^Last write: QUORUM, confirmed by [23] of 3 replicas \(2 needed\)/)
          .waitFor();
        const doneAt = one.getByRole('listitem').locator('time');
        await doneAt.waitFor();
        const firstTime = await doneAt.getAttribute('datetime');
        await two.getByRole('checkbox', { name: 'Water the plants' }).click();
        await eventually(async () => {
          const { todos } = await mustSend(
            new URL('graphql', url),
            '{ todos { nodes { doneAt } } }',
          );
          expect(todos.nodes).toEqual([{ doneAt: null }]);
        }, waitMs);
        await two.getByRole('checkbox', { name: 'Water the plants' }).click();
        await one.locator(`li time:not([datetime="${firstTime}"])`).waitFor();
        const consoleUrl = await one.getByRole('link', { name: 'console' }).getAttribute('href');
        expect(program.output()).toContain(`Console:   ${consoleUrl}\n`);
        await open('ben');
        await two.getByRole('button', { name: 'Open 0' }).click();
        await two.getByText('Nothing left to do.').waitFor();
        await two.getByRole('button', { name: 'Done 1' }).click();
        await one.getByRole('button', { name: 'Edit Water the plants' }).click();
        await one.getByLabel('Title').fill('x'.repeat(201));
        await one.keyboard.press('Enter');
        await one.getByRole('listitem').getByText('Enter 1 to 200 characters.').waitFor();
        expect(await axeViolations(one)).toEqual([]);
        await one.context().setOffline(true);
        await one.getByLabel('Title').fill('Water the fern');
        await one.keyboard.press('Enter');
        await one.getByText('Offline. 1 change is saved on this device.').waitFor();
        await one.context().setOffline(false);
        await two.getByRole('checkbox', { name: 'Water the fern' }).waitFor();
        await two.getByRole('button', { name: 'Delete Water the fern' }).click();
        await two.getByRole('button', { name: 'All 0' }).click();
        await two.getByText('Nothing to do yet.').waitFor();
      } finally {
        await browser.close();
      }
    },
    installTimeoutMs,
  );

  browserTest(
    'goes to production by following the guide',
    () => followProductionGuide(project),
    installTimeoutMs,
  );

  test('does not serve the data directory', async () => {
    const statusOf = async (name) => (await fetch(new URL(name, url))).status;
    expect(fs.existsSync(join(project, '.quorate/signing-key'))).toBe(true);
    expect([await statusOf('.quorate/signing-key'), await statusOf('README.md')]).toEqual([
      403, 200,
    ]);
  });

  test.each(['night.backup', 'night.backup.incomplete'])('does not serve %s', async (name) => {
    fs.writeFileSync(join(project, name), 'data');
    expect((await fetch(new URL(name, url))).status).toBe(403);
  });

  test(
    'passes the type check with the list that the React quick start adds',
    async () => {
      const guide = fs.readFileSync(
        new URL('../../docs/guides/react-quick-start.md', import.meta.url),
        'utf8',
      );
      for (const [, name, code] of guide.matchAll(/file (up-next\S+) -->\s+```\w+\n(.*?)```/gs))
        fs.writeFileSync(join(project, 'src', name), code);
      const [element] = guide.match(/<UpNext .*?\/>/);
      change('src/app.tsx', /^/, "import { UpNext } from './up-next.tsx';\n");
      change('src/app.tsx', /<Todos .*\/>/, `$&${element}`);
      await eventually(
        async () => expect(read('src/api.generated.ts')).toContain('UpNextDocument'),
        waitMs,
      );
      expect(read('src/app.tsx')).toContain(element);
      await run(project, 'npx', '--no', '--', 'tsc');
    },
    installTimeoutMs,
  );

  test('regenerates the types when the schema is saved', async () => {
    expect(shippedTypes).not.toContain('priority');
    change('schema.graphql', 'isDone:', 'priority: Int\n  isDone:');
    await eventually(
      async () => expect(read('src/api.generated.ts')).toContain('priority'),
      waitMs,
    );
  });

  test(
    'serves a computed field that is added to server.ts, and regenerates the types',
    async () => {
      // No operation changes after the reload, so only the reload can generate the field's type.
      change('src/todos.graphql', '  doneAt\n', '  doneAt\n  loudTitle\n');
      await program.waitForOutput(/Cannot generate the types/, waitMs);
      fs.appendFileSync(
        join(project, 'server.ts'),
        `export const typeDefs = 'extend type Todo { loudTitle: String! }';
      export const resolvers = { Todo: { loudTitle: ({ title }) => title.toUpperCase() } };`,
      );
      await eventually(
        async () => expect(read('src/api.generated.ts')).toContain('loudTitle'),
        waitMs,
      );
      const signIn = await fetch(new URL('dev-sign-in?user=dora', url), { method: 'POST' });
      const create = 'mutation { createTodo(input: { title: "Sing" }) { todo { loudTitle } } }';
      expect(
        await mustSend(new URL('app/graphql', url), create, {}, (await signIn.json()).token),
      ).toEqual({
        createTodo: { todo: { loudTitle: 'SING' } },
      });
    },
    installTimeoutMs,
  );

  browserTest(
    'gives the claims of the sign-in to the rules',
    async () => {
      const pushes = () => program.output().split('Pushed ').length;
      const before = pushes();
      change('schema.graphql', 'has(auth.sub)', "has(auth.role) && auth.role == 'admin'");
      await eventually(async () => expect(pushes()).toBeGreaterThan(before), waitMs);
      const browser = await launchBrowser();
      try {
        const page = await browser.newPage();
        page.setDefaultTimeout(waitMs);
        await page.goto(url);
        const claims = page.getByLabel('Claims');
        await claims.fill('role: admin');
        expect(await claims.evaluate((input) => input.validationMessage)).toContain('JSON object');
        expect(await axeViolations(page)).toEqual([]);
        for (const [text, outcome] of [
          ['{"role": "admin"}', 'Last write:'],
          ['', 'Could not add'],
        ]) {
          await claims.fill(text);
          await page.getByRole('button', { name: 'Sign in' }).click();
          await page.getByLabel('New item').fill('Lock the door');
          await page.keyboard.press('Enter');
          await page.getByText(outcome).waitFor();
          await page.getByRole('button', { name: 'Sign out' }).click();
        }
      } finally {
        await browser.close();
      }
    },
    installTimeoutMs,
  );

  test('stops its databases on Ctrl-C', async () => {
    expect(processesIn(join(project, '.quorate'))).not.toEqual([]);
    await program.stop('SIGINT');
    await eventually(async () => expect(processesIn(project)).toEqual([]), waitMs);
  });

  test('is also what the installed package creates', async () => {
    const second = join(folder, 'second');
    await run(project, 'npx', '--no', 'quorate', 'init', second);
    const files = [
      '.gitignore',
      'dev/start.ts',
      'quorate.yaml',
      'rules.test.yaml',
      'src/todos.tsx',
      'vendor/quorate-client-0.1.0.tgz',
    ];
    for (const name of files) expect(fs.readFileSync(join(second, name), 'utf8')).toBe(read(name));
    const listing = (root) => run(root, 'tar', '--list', '--file', 'vendor/quorate-0.1.0.tgz');
    expect(await listing(second)).toBe(await listing(project));
    expect(fs.readFileSync(join(second, 'package.json'), 'utf8')).toBe(
      read('package.json').replace('my-app', 'second'),
    );
  });
});
