import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';

const shop = new URL('shop.ts', import.meta.url).href;
const quorate = new Quorate();
const adminKey = 'a'.repeat(32);
let cluster;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
  writeFileSync(join(quorate.directory, 'package.json'), '{ "type": "module" }');
});
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

let projects = 0;
/** Writes `server.ts` and a configuration for each command in a new directory, which is not the working directory. */
function createProject(source) {
  const name = `project-${(projects += 1)}`;
  const directory = join(quorate.directory, name);
  mkdirSync(directory);
  const file = join(directory, 'server.ts');
  if (source !== undefined) writeFileSync(file, source);
  const extensions = './server.ts';
  const serveFile = quorate.configure(`${name}/serve.json`, {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['k'.repeat(32)],
    auth: {
      anonymousTenant: 'demo',
      apiKeys: [{ tenant: 'demo', role: 'ADMIN', secret: adminKey }],
    },
    keyspaces: [{ tenant: 'demo', name: 'demo' }],
    extensions,
  });
  const devFile = quorate.configure(`${name}/dev.json`, { extensions });
  const data = join(directory, 'data');
  const address = ['--port', '0', '--host', '127.0.0.1'];
  return {
    file,
    data,
    serve: ['serve', '--config', serveFile, ...address],
    dev: ['dev', '--config', devFile, '--data-dir', data, '--replicas', '1', ...address],
  };
}

describe('a valid module', () => {
  const named = `export { typeDefs, resolvers, plugins } from '${shop}';`;
  const asDefault = `import * as shop from '${shop}';\nexport default { ...shop } as object;`;

  test.each([
    ['dev', [], named],
    ['serve', [], asDefault],
    ['serve', ['--workers', '2'], named],
  ])(
    'is served by %s %j',
    async (command, flags, source) => {
      const program = quorate.run([...createProject(source)[command], ...flags]);
      try {
        const [, origin] = await program.waitForOutput(/ready at (http:\S+)/);
        const response = await fetch(`${origin}/graphql`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ query: 'mutation { checkout(cart: "c") }' }),
        });
        expect((await response.json()).data).toEqual({ checkout: 'order/c' });
        expect(response.headers.get('x-plugin')).toBe('present');
      } finally {
        program.child.kill('SIGTERM');
      }
      expect(await program.ended).toBe(0);
    },
    180_000,
  );

  test('is served with a warning if no pushed schema has the model of a trigger', async () => {
    const { serve } = createProject('export const triggers = { Isue() {} };');
    const schema = join(quorate.directory, 'issues.graphql');
    writeFileSync(schema, 'type Issue @model { id: ID! title: String }');
    for (const line of [
      /"level":30.*waits for the first push/,
      /"level":40.*trigger Isue needs the model Isue.* No tenant gets it/,
    ]) {
      const program = quorate.run(serve);
      try {
        const [, origin] = await program.waitForOutput(/ready at (http:\S+)/);
        await program.waitForOutput(line);
        const push = quorate.run(['push', schema, '--url', origin, '--api-key', adminKey]);
        expect(await push.ended).toBe(0);
      } finally {
        program.child.kill('SIGTERM');
      }
      expect(await program.ended).toBe(0);
    }
  }, 180_000);
});

describe('an invalid module', () => {
  const undeclared = `export const typeDefs = 'extend type Query { open: Int }';
    export const resolvers = { Query: { open: () => 1 } };`;

  test.each([
    ['is missing', undefined, /file not found/],
    ['has a syntax error', '\nexport const typeDefs = ;', /SyntaxError: .*server\.ts:2/s],
    ['imports a missing package', "import 'no-such-package';", /find package 'no-such-package'/],
    ['throws', "\nthrow new Error('no PAYMENT_KEY');", /no PAYMENT_KEY \(at .*server\.ts:2:7\)/],
    [
      'exports nothing known',
      'export const schema = 1;',
      /none of typeDefs, resolvers, triggers and plugins/,
    ],
    ['misspells an export', 'export const plugin = [];', /"plugin"; did you mean "plugins"/],
    [
      'exports a name twice',
      'export const plugins = []; export default { plugins: [] };',
      /"plugins" is both a named export and in the default export/,
    ],
    ['omits @access', undeclared, /Query\.open.*@access/s],
  ])('that %s stops dev before it creates a database', async (_, source, cause) => {
    const { dev, file, data } = createProject(source);
    const program = quorate.run(dev);
    expect(await program.ended).toBe(1);
    expect(program.output()).toContain(file);
    expect(program.output()).toMatch(cause);
    expect(existsSync(join(data, 'replica-1'))).toBe(false);
  });

  test.each([[[]], [['--workers', '2']]])('stops serve %j after one attempt', async (flags) => {
    const { serve, file } = createProject(`console.log('importing');\n${undeclared}`);
    const program = quorate.run([...serve, ...flags]);
    expect(await program.ended).toBe(1);
    expect(program.output()).toContain(file);
    expect(program.output().match(/importing|Query\.open/g)).toEqual(['importing', 'Query.open']);
  });
});
