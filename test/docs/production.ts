/** Follows docs/guides/production.md. init.slow.test.ts calls this, because it has already installed a project. */
import { once } from 'node:events';
import * as fs from 'node:fs';
import { basename, extname, join } from 'node:path';
import { parseEnv } from 'node:util';
import { expect } from '@jest/globals';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { axeViolations, launchBrowser } from '../support/browser.ts';
import { startTestCluster } from '../support/cluster.ts';
import { createHttpServer } from '../support/http-server.ts';
import { startOidcProvider } from '../support/oidc-provider.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';
import { parseExamples } from './examples/parse.ts';
import { Runner } from './examples/runner.ts';

const guide = fs.readFileSync(new URL('../../docs/guides/production.md', import.meta.url), 'utf8');
const waitMs = 120_000;
const mediaTypes = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

export async function followProductionGuide(project: string): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const [serverCheckout, ciCheckout] = ['server', 'ci'].map((name) => checkOut(project, name));
  const timeouts = `timeouts: ${JSON.stringify(generousTimeouts)}\n`;
  fs.appendFileSync(join(serverCheckout, 'quorate.yaml'), timeouts);
  const cluster = cleanup.adopt(await startTestCluster({ migrated: false }), (one) => one.stop());
  const host = cleanup.adopt(await serveFiles(join(ciCheckout, 'dist')), (one) => one.close());
  const provider = await startOidcProvider({ clientId: 'todo-page', home: `${host.origin}/` });
  cleanup.defer(provider.close);
  const port = String((await findFreePorts([undefined]))[0]);
  const gateway = `http://127.0.0.1:${port}`;
  const captures = new Map();
  const [server, ci] = [
    { directory: serverCheckout, env: { PORT: port, QUORATE_URL: gateway } },
    { directory: ciCheckout, env: {} },
  ].map((machine) =>
    cleanup.adopt(new Runner(gateway, { ...machine, captures }), (one) => one.close()),
  );

  const page = guide
    .replaceAll(
      /postgres:\/\/\S+@db(\d)\.example\.com[^']*/g,
      (_, n) => cluster.replicas[n - 1].url,
    )
    .replaceAll('https://data.example.com', gateway)
    .replaceAll('https://login.example.com/', provider.issuer)
    .replaceAll('https://todo.example.com', host.origin);
  const steps = page.split(/^(?=## )/m).filter((step) => parseExamples(step).length > 0);
  /** Runs the next section that has commands. */
  async function follow(title: string, machine: Runner): Promise<void> {
    const step = steps.shift();
    expect(step.split('\n')[0]).toContain(title);
    for (const example of parseExamples(step)) await machine.run(example);
  }

  await follow('Start the gateway', server);
  await follow('Deploy from CI', ci);

  const browser = cleanup.adopt(await launchBrowser(), (one) => one.close());
  const problems = [];
  async function open() {
    const tab = await browser.newPage();
    tab.setDefaultTimeout(waitMs);
    tab.on('pageerror', (error) => problems.push(error.message));
    tab.on('response', (response) => {
      if (!response.url().startsWith(gateway) || response.ok()) return;
      const body = response.text().catch(String);
      problems.push(body.then((text) => `${response.status()} from ${response.url()}: ${text}`));
    });
    await tab.goto(host.origin);
    return tab;
  }
  const [visitor, ada] = [await open(), await open()];
  await follow('visitors', ci);
  await visitor.getByText('We are live.').waitFor();
  expect(await axeViolations(visitor)).toEqual([]);

  await signIn(ada, '');
  await ada.getByText('Could not sign in. access_denied').waitFor();
  await signIn(ada, 'Ada');
  await ada.getByLabel('New item').fill('Water the plants');
  await ada.keyboard.press('Enter');
  await ada.getByRole('checkbox', { name: 'Water the plants' }).click();
  // Only the trigger can write this time, and only a subscription can deliver it.
  await ada.getByRole('listitem').locator('time').waitFor();
  await eventually(async () => expect(provider.renewed).toEqual(['Ada']), waitMs);
  await ada.reload();
  await ada.getByRole('checkbox', { name: 'Water the plants', checked: true }).waitFor();

  await checkVisitorLimits(gateway);
  await signIn(visitor, 'Ben');
  await visitor.getByText('Nothing to do yet.').waitFor();
  await ada.getByRole('button', { name: 'Sign out' }).click();
  await ada.getByText('We are live.').waitFor();
  expect(await Promise.all(problems)).toEqual([]);

  // Ben's token expires, and the provider refuses to renew it.
  provider.endSessions();
  await visitor.clock.setSystemTime(Date.now() + 2 * 3_600_000);
  await visitor.getByText('We are live.').waitFor();

  await follow('Back up', server);
  await follow('alerts', server);

  await undoDeletion({ gateway, ci, step: steps.shift() });
  expect(steps).toEqual([]);

  await cluster.kill(cluster.replicas[2].id);
  await checkAlert(gateway, serverCheckout);
  expect(await send(gateway, '{ notice(id: "welcome") { text } }')).toEqual({
    notice: { text: 'We are live.' },
  });
}

/** Checks that the metrics of the page's alert rules exist, and that the first keeps rising for the third database. */
async function checkAlert(gateway: string, checkout: string): Promise<void> {
  const [metric, ...others] = guide.match(/(?<=expr: .*)quorate_\w+/g);
  const { QUORATE_METRICS_TOKEN: token } = parseEnv(
    fs.readFileSync(join(checkout, '.env.gateway'), 'utf8'),
  );
  const samples = new Set();
  await eventually(async () => {
    const response = await fetch(`${gateway}/metrics`, {
      headers: { authorization: `Bearer ${token}` },
    });
    const lines = (await response.text()).split('\n');
    for (const name of others) expect(lines).toContain(`# TYPE ${name} gauge`);
    samples.add(lines.filter((line) => line.startsWith(`${metric}{replica="r3"`)).join());
    expect(samples.size).toBeGreaterThan(3);
  }, waitMs);
}

/** Adds boards to the running application, and then runs the step's commands. */
async function undoDeletion({ gateway, ci, step }): Promise<void> {
  const [setUp] = parseExamples(`
\`\`\`sh
cat >> schema.graphql <<EOF
type Board @model @allow(to: [READ], when: "true") { id: ID! name: String! }
type Task @model @index(name: "byBoard", fields: ["boardId"]) @allow(to: [READ], when: "true") {
  id: ID!
  boardId: ID!
  board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
}
EOF
npx quorate push schema.graphql
npx quorate put Board launch '{"name": "Launch"}'
for task in book print; do npx quorate put Task $task '{"boardId": "launch"}'; done
\`\`\``);
  await ci.run(setUp);
  const expectTasks = (nodes) =>
    eventually(async () => {
      const query = '{ tasks(orderBy: [{ id: ASC }]) { nodes { id board { name } } } }';
      expect(await send(gateway, query)).toEqual({ tasks: { nodes } });
    }, waitMs);
  const tasks = ['book', 'print'].map((id) => ({ id, board: { name: 'Launch' } }));
  await expectTasks(tasks);
  const [deletion, listBoards, listTasks, revert] = parseExamples(step);
  await ci.run(deletion);
  await expectTasks([]);
  await ci.run({ ...listBoards, expected: '… "launch" …' });
  await ci.run({ ...listTasks, expected: '… "book" … "print" …' });
  await expectTasks([]);
  await ci.run(revert);
  await expectTasks(tasks);
}

async function signIn(tab, name: string): Promise<void> {
  await tab.getByRole('button', { name: 'Sign in' }).click();
  await tab.getByLabel('Account').fill(name);
  await tab.keyboard.press('Enter');
}

/** Returns the data, or the code of the first error. By default, it sends the request as a visitor. */
async function send(gateway, query: string, headers = { authorization: 'Bearer app-visitor' }) {
  const response = await fetch(`${gateway}/app/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ query }),
  });
  const { data, errors } = await response.json();
  return errors?.[0].extensions.code ?? data;
}

async function checkVisitorLimits(gateway: string): Promise<void> {
  const list = '{ todos { nodes { title } } }';
  expect([
    await send(gateway, list, {}),
    await send(gateway, list),
    await send(gateway, 'mutation { createNotice(input: { id: "spam", text: "Buy" }) { id } }'),
    (await fetch(`${gateway}/metrics`)).status,
  ]).toEqual(['UNAUTHENTICATED', { todos: { nodes: [] } }, 'FORBIDDEN', 401]);
}

/** Stands in for a checkout and `npm ci` on another machine. */
function checkOut(project: string, name: string): string {
  const copy = join(project, '..', name);
  const filter = (path: string) => !['node_modules', '.quorate'].includes(basename(path));
  fs.cpSync(project, copy, { recursive: true, filter });
  fs.symlinkSync(join(project, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

/** A static host. Unlike Vite's preview, it has no proxy and no development sign-in. */
async function serveFiles(folder: string) {
  const server = createHttpServer(({ url }, response) => {
    const file = join(folder, new URL(url, 'http://host').pathname.replace(/\/$/, '/index.html'));
    if (!fs.existsSync(file)) return void response.writeHead(404).end();
    response.writeHead(200, { 'content-type': mediaTypes[extname(file)] });
    response.end(fs.readFileSync(file));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    origin: `http://127.0.0.1:${server.address().port}`,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}
