import { once } from 'node:events';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { browserTest, launchBrowser, openPage } from '../support/browser.ts';
import { addresses, send } from '../support/edge.ts';
import { runTab, runText, waitForResult } from '../support/graphiql.ts';
import { deadLinks } from '../support/markdown-links.ts';
import { processesIn } from '../support/process.ts';
import { hasRegistry, installTimeoutMs, run, startInProject } from '../support/user-project.ts';

const top = fileURLToPath(new URL('../../', import.meta.url));
const startTimeoutMs = 120_000;
const folder = mkdtempSync(join(tmpdir(), 'quorate-package-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const withRegistry = (await hasRegistry(folder)) ? describe : describe.skip;

const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
const copyInto = (project: string, file: string) =>
  copyFileSync(join(top, file), join(project, basename(file)));

function createProject(name: string): string {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }');
  return project;
}

/** Both sources of the server install here, so the second one reuses the dependencies. */
const server = createProject('server');
const client = createProject('client');
const installed = join(server, 'node_modules/quorate');

async function pack(...args: string[]): Promise<string> {
  const output = await run(top, 'npm', 'pack', '--pack-destination', folder, '--silent', ...args);
  return join(folder, output.trim().split('\n').at(-1)!);
}

/** Omits the dependencies of tests, linters and examples, because npm takes minutes to install them for a git URL. */
async function cloneRepository(): Promise<string> {
  const clone = join(folder, 'clone');
  await run(folder, 'git', 'clone', '--quiet', '--depth=1', `file://${top}`, clone);
  const manifest = JSON.parse(read(clone, 'package.json'));
  const builds = /^(@typescript\/native|@types\/node|esbuild|preact|@fontsource-variable\/.+)$/;
  const kept = Object.entries(manifest.devDependencies).filter(([name]) => builds.test(name));
  const devDependencies = Object.fromEntries(kept);
  const reduced = { ...manifest, devDependencies, workspaces: ['packages/*'] };
  writeFileSync(join(clone, 'package.json'), JSON.stringify(reduced));
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  await run(clone, 'git', ...author, 'commit', '--no-verify', '--all', '--message', 'Fewer tools');
  return `git+file://${clone}`;
}

function deadLinksIn(root: string): string[] {
  const pages = globSync('**/*.md', { cwd: root, exclude: ['node_modules'] });
  expect(pages).toContain('README.md');
  return pages.flatMap((page) => deadLinks(root, page).map((target) => `${page}: ${target}`));
}

/** Compiles a user's file, and returns the errors in it and in Quorate's declarations. */
async function typeErrors(): Promise<string[]> {
  copyInto(server, 'test/fixtures/user-project/typed-server.ts');
  // The checkout's own `@types` folder would also supply the types of pg and ws.
  const types = mkdtempSync(join(folder, 'types-'));
  symlinkSync(join(top, 'node_modules/@types/node'), join(types, 'node'));
  const options = '--noEmit --strict --target es2022 --module nodenext --types node'.split(' ');
  const compiler = [join(top, 'node_modules/typescript/bin/tsc'), ...options, '--typeRoots', types];
  const output = await run(server, 'node', ...compiler, 'typed-server.ts').catch((error) => {
    if (!error.stdout?.includes('error TS')) throw error;
    return error.stdout;
  });
  return output.split('\n').filter((line) => /^(?!\s|$|node_modules\/(?!quorate\/))/.test(line));
}

withRegistry('the quorate-client tarball', () => {
  const own = join(client, 'node_modules/quorate-client');

  beforeAll(async () => {
    const { dependencies, devDependencies } = JSON.parse(read(top, 'package.json'));
    const versions = { ...dependencies, ...devDependencies };
    const peers = ['@apollo/client', 'graphql', 'graphql-ws'].map(
      (name) => `${name}@${versions[name]}`,
    );
    await run(client, 'npm', 'install', await pack('--workspace', 'quorate-client'), ...peers);
  }, installTimeoutMs);

  test("installs without the server's dependencies", () => {
    const { dependencies } = JSON.parse(read(top, 'package.json'));
    const present = ['quorate', ...Object.keys(dependencies)].filter((name) =>
      existsSync(join(client, 'node_modules', name)),
    );
    expect(present).toEqual(['graphql', 'graphql-ws']);
  });

  test('has the schema, the license and a README without dead links', async () => {
    const resolve = 'require.resolve("quorate-client/schema.graphql")';
    const schema = await run(client, 'node', '--input-type=commonjs', '--print', resolve);
    expect(read(schema.trim())).toBe(read(top, 'schema.graphql'));
    expect(read(own, 'LICENSE')).toBe(read(top, 'LICENSE'));
    expect(deadLinksIn(own)).toEqual([]);
  });
});

withRegistry.each([
  ['a packed tarball', () => pack()],
  ['a git URL', cloneRepository],
])('the server from %s', (_, createSource) => {
  beforeAll(async () => {
    const source = await createSource();
    await run(server, 'npm', 'install', source);
    // The package must have replaced any previous version.
    const { packages } = JSON.parse(read(server, 'package-lock.json'));
    expect(packages['node_modules/quorate'].resolved).toContain(basename(source));
  }, installTimeoutMs);

  test('has the console, the links and the manual, whose links resolve', () => {
    const missing = [
      'dist/main.js',
      'dist/console/index.html',
      'dist/apollo/quorate-link.d.ts',
      'dist/apollo/quorate-link.js',
      'deploy/quorate.yaml',
      'docs/quick-start.md',
    ].filter((file) => !existsSync(join(installed, file)));
    expect(missing).toEqual([]);
    expect(deadLinksIn(installed)).toEqual([]);
    expect(globSync('examples/*/{node_modules,dist}', { cwd: installed })).toEqual([]);
  });

  test(
    'gives a working "npx quorate dev"',
    async () => {
      const database = ['--replicas', '1', '--data-dir', join(folder, 'data')];
      // `--no` stops npx from falling back to the registry.
      const command = ['npx', '--no', 'quorate', 'dev', '--port', '0', ...database];
      const program = startInProject(server, command);
      try {
        await program.waitForOutput(/Quorate is ready at/, startTimeoutMs);
      } finally {
        await program.stop();
      }
    },
    installTimeoutMs,
  );

  test(
    'has declarations that need only the types of Node.js',
    async () => {
      expect(existsSync(join(server, 'node_modules/@types/pg'))).toBe(false);
      expect(await typeErrors()).toEqual([]);
    },
    installTimeoutMs,
  );

  describe('runs examples/server', () => {
    let program;
    let edge;
    let temporary: string;

    beforeAll(async () => {
      // Keeping the installed package spares a second build of the git URL.
      const { quorate } = JSON.parse(read(server, 'package.json')).dependencies;
      const example = JSON.parse(read(top, 'examples/server/package.json'));
      const dependencies = { ...example.dependencies, quorate };
      writeFileSync(join(server, 'package.json'), JSON.stringify({ ...example, dependencies }));
      copyInto(server, 'examples/server/server.ts');
      await run(server, 'npm', 'install');
      temporary = mkdtempSync(join(folder, 'tmp-'));
      // When the tests run as root, Postgres runs as another user.
      for (const path of [folder, temporary]) chmodSync(path, 0o755);
      program = startInProject(server, ['node', 'server.ts'], { PORT: '0', TMPDIR: temporary });
      const [, port] = await program.waitForOutput(/Listening at .*:(\d+)\//, startTimeoutMs);
      edge = addresses(Number(port));
    }, installTimeoutMs);
    afterAll(() => program?.stop());

    test('with Apollo Client over HTTP and WebSocket', async () => {
      copyInto(client, 'test/fixtures/user-project/shopper.ts');
      expect(JSON.parse(await run(client, 'node', 'shopper.ts', edge.url))).toEqual({
        othersCart: 'FORBIDDEN',
        directOrder: 'FORBIDDEN',
        ownCart: { checkout: { __typename: 'Order', cart: 'ada/1', items: ['tea'] } },
        beforeDisconnect: 'ada/1',
        afterDisconnect: 'ada/2',
        sockets: 2,
      });
    });

    test('with a plugin that limits aliases', async () => {
      const withAliases = (names: string) =>
        send(edge, `{ ${[...names].map((name) => `${name}: caller { role }`).join(' ')} }`);
      expect((await withAliases('abcde')).errors).toBeUndefined();
      expect((await withAliases('abcdef')).text).toContain('Aliases limit of 5 exceeded');
    });

    test('with a plugin that limits the checkouts of each user', async () => {
      const checkout = async (sub: string) => {
        const signIn = `mutation { createUserToken(claims: { sub: "${sub}" }) { token } }`;
        const { token } = (await send(edge, signIn)).data.createUserToken;
        const headers = { authorization: `Bearer ${token}` };
        return (await send(edge, `mutation { checkout(cart: "${sub}/1") { cart } }`, { headers }))
          .errors[0].message;
      };
      for (let times = 0; times < 5; times++) expect(await checkout('cy')).toContain('is empty');
      expect(await checkout('cy')).toContain("You are trying to access 'checkout' too often");
      expect(await checkout('di')).toContain('is empty');
    });

    browserTest(
      'with GraphiQL',
      async () => {
        const browser = await launchBrowser();
        try {
          const { page, blocked, problems } = await openPage(browser, edge);
          await page.goto(edge.url);
          await runTab(page, 'PutThenGet');
          await waitForResult(page, '"hello": "world"');
          await runText(page, 'subscription Orders { orders(user: "eve") { items } }');
          const put = 'put(keyspace: "carts", key: "eve/1", value: ["figs"]) { writeId }';
          await send(edge, `mutation { ${put} checkout(cart: "eve/1") { cart } }`);
          await waitForResult(page, '"orders": {', '"figs"');
          expect({ blocked, problems }).toEqual({ blocked: [], problems: [] });
        } finally {
          await browser.close();
        }
      },
      startTimeoutMs,
    );

    test('until Ctrl-C, and leaves nothing behind', async () => {
      const socket = new WebSocket(edge.socketUrl, 'graphql-transport-ws');
      await once(socket, 'open');
      const closed = once(socket, 'close');
      expect(processesIn(temporary)).not.toEqual([]);
      expect(await program.stop('SIGINT')).toBe(0);
      await closed;
      expect(processesIn(temporary)).toEqual([]);
      expect(readdirSync(temporary)).toEqual([]);
    });
  });
});
