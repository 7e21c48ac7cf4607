import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { launchBrowser } from '../test/support/chromium.ts';
import { startDevCluster } from '../test/support/dev-cluster.ts';
import { runProgram } from '../test/support/process.ts';

/**
 * Counts what Conduit's production build sends while a signed-in user opens six articles, and returns to the list after
 * each. Each page stays open until it is silent, so that delayed reads count too.
 */
const [silenceMs = 3_000] = process.argv.slice(2).map(Number);
const articles = 6;
/** An article's page mounts `Article` and `Comments`. The list mounts `Articles` and `PopularTags`. */
const queriesPerPage = 2;
const inConduit = (name: string) => join(import.meta.dirname, '../examples/conduit', name);

await using cleanup = new AsyncDisposableStack();
const options = ['--schema', inConduit('schema.graphql'), '--seed', inConduit('sample.json')];
const dev = await startDevCluster(options);
cleanup.defer(() => dev.stop());
const server = runProgram(
  'test/support/serve-example.ts',
  ['conduit', join(dev.directory, 'conduit'), dev.origin],
  { QUORATE_URL: dev.origin, NODE_ENV: 'production' },
);
cleanup.defer(() => void server.child.kill());
const [, origin] = await server.waitForOutput(/serving (.+) \n/, 120_000);
const page = await cleanup.use(await launchBrowser()).newPage();

const sent: { step: string; kind: string; name: string }[] = [];
let step = '';
let lastSentMs = 0;
function note(kind: string, { operationName, extensions }): void {
  sent.push({ step, kind, name: operationName + (extensions?.quorate?.read ? ' (parts)' : '') });
  lastSentMs = Date.now();
}
page.on('request', (request) => {
  if (request.url().endsWith('/graphql')) note('requests', request.postDataJSON());
});
page.on('websocket', (socket) =>
  socket.on('framesent', (frame) => {
    const { type, payload } = JSON.parse(String(frame.payload));
    if (type === 'subscribe') note('subscriptions', payload);
  }),
);

async function visit(name: string, navigate: () => Promise<unknown>, selector: string) {
  step = name;
  await navigate();
  await page.locator(selector).first().waitFor();
  const shownMs = (lastSentMs = Date.now());
  while (Date.now() < lastSentMs + silenceMs) {
    if (lastSentMs > shownMs + 30_000) throw new Error(`${name}: still sending after 30 seconds.`);
    await sleep(100);
  }
}

await page.addInitScript(() => sessionStorage.setItem('user', 'ada'));
await visit('First load', () => page.goto(origin), '.preview');
const atStart = sent.length;
for (let nth = 0; nth < articles; nth++) {
  await visit('Articles', () => page.locator('.preview h2 a').nth(nth).click(), '.comments h2');
  await visit('Returns to the list', () => page.goBack(), '.preview');
}

for (const [title, group] of Map.groupBy(sent, (one) => `${one.step}, ${one.kind}`)) {
  const names = [...Map.groupBy(group, ({ name }) => name)];
  console.log(`${title}: ${names.map(([name, all]) => `${all.length} ${name}`).join(', ')}`);
}
const [mounted, uncached] = [2 * articles * queriesPerPage, articles * queriesPerPage];
console.log(`\nAfter the first load, ${mounted} queries were mounted, ${uncached} of them new.`);
for (const kind of ['requests', 'subscriptions']) {
  const count = sent.slice(atStart).filter((one) => one.kind === kind).length;
  const per = (queries: number) => (count / queries).toFixed(2);
  console.log(
    `${count} ${kind}: ${per(mounted)} per query (aim: at most 1.5), ${per(uncached)} per new query`,
  );
}
