import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { axeViolations, browserTest, launchBrowser } from '../support/browser.ts';
import { processesIn } from '../support/process.ts';
import { eventually } from '../support/store.ts';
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
  let program;
  let url;

  beforeAll(async () => {
    expect(await run(folder, 'node', main, 'init', 'My App')).toContain("cd 'My App'");
    shippedTypes = read('src/api.generated.ts');
    await run(project, 'npm', 'install');
    program = startInProject(project, ['npm', 'start'], { PORT: '0', APP_PORT: '0' });
    [, url] = await program.waitForOutput(/App: +(\S+)/, 2 * waitMs);
  }, 2 * installTimeoutMs);
  afterAll(() => program?.stop());

  test('has current types', () => {
    expect(program.output()).toContain('Generated src/api.generated.ts.');
    expect(read('src/api.generated.ts')).toBe(shippedTypes);
  });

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

  test('regenerates the types when the schema is saved', async () => {
    expect(shippedTypes).not.toContain('priority');
    change('schema.graphql', 'isDone:', 'priority: Int\n  isDone:');
    await eventually(
      async () => expect(read('src/api.generated.ts')).toContain('priority'),
      waitMs,
    );
  });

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
