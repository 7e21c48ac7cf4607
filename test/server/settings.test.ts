import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { parseConfig } from '../../src/base/config/config.ts';
import { placeholderCluster } from '../../src/base/config/dev-defaults.ts';
import { splitInput, toEmbeddedConfig } from '../../src/app/server/settings.ts';
import { prepareStartup } from '../../src/app/server/startup.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-server-settings-'));
afterAll(() => rmSync(directory, { recursive: true }));

const production = placeholderCluster(['a', 'b']);
/** Startup calls `defer` before it starts a temporary cluster. */
const prepare = (input, env = {}) =>
  prepareStartup(input, env, () => {
    throw new Error('a database was about to start');
  });
const problemsOf = (input, env = {}) =>
  prepare(input, env).then(
    () => 'accepted',
    ({ message }) => message,
  );

function write(name, content) {
  const file = join(directory, name);
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  return file;
}

describe('without embedded', () => {
  test('the settings and defaults are those of serve', async () => {
    const settings = { ...production, keyspaces: [{ tenant: 'shop', name: 'carts' }] };
    const { options, tenants } = await prepare(settings);
    expect(options.config).toEqual(parseConfig(JSON.stringify(settings), 'quorate.yaml', {}));
    expect(options.config.auth.anonymousTenant).toBeUndefined();
    expect(options.mode).toBe('serve');
    expect(options.extensions).toBeUndefined();
    expect(tenants).toEqual(['shop']);
  });

  test('a mistake has the same message as in a file', async () => {
    const settings = { ...production, replicationFactor: 'two', limits: { dept: 3 } };
    const problems = await problemsOf(settings);
    expect(problems).toContain('limits.dept: unknown setting; did you mean');
    expect(() => parseConfig(JSON.stringify(settings), 'createQuorate', {})).toThrow(
      new Error(problems),
    );
  });

  test("ignores the application's PORT, but reads Quorate's variables", async () => {
    const key = 'k'.repeat(32);
    const env = { PORT: '/run/app.sock', QUORATE_SIGNING_KEYS: key, QUORATE_FAST_LANE: 'off' };
    const { options } = await prepare({ replicas: production.replicas }, env);
    expect(options.config).toMatchObject({ signingKeys: [key], fastLane: false });
    expect(() => parseConfig(JSON.stringify(production), 'f', env)).toThrow('listen.port');
  });

  test('configFile is read, with paths relative to it, and its replicas are followed', async () => {
    write('plugins.mjs', 'export const plugins = [{}];');
    const settings = { ...production, signingKeys: ['${KEY}'], extensions: './plugins.mjs' };
    const configFile = write('quorate.json', { ...settings, metrics: null });
    const { options } = await prepare({ configFile }, { KEY: 'k'.repeat(32) });
    expect(options.config.signingKeys).toEqual(['k'.repeat(32)]);
    expect(options.extensions.source).toBe(join(directory, 'plugins.mjs'));
    write('quorate.json', { ...settings, replicas: placeholderCluster(['a', 'b', 'c']).replicas });
    expect(options.readReplicas().map(({ id }) => id)).toEqual(['a', 'b', 'c']);
  });
});

describe('with embedded', () => {
  const configure = (settings) =>
    toEmbeddedConfig(splitInput(settings, {}).source, { ...production, defaultFactor: 2 }, {});

  test('the defaults are those of dev, and undefined means absent', () => {
    const { config } = configure({ replicas: undefined, overwriteRules: undefined });
    expect(config).toMatchObject({
      ...{ logLevel: 'warn', overwriteRules: true, replicationFactor: 2 },
      auth: { anonymousTenant: 'demo' },
      keyspaces: [{ name: 'demo' }, { name: 'profiles' }],
    });
  });

  const carts = { tenant: 'shop', name: 'carts' };
  test.each([
    [{}, ['demo']],
    [{ keyspaces: [carts] }, ['shop']],
    [{ keyspaces: [carts, { name: 'notes' }] }, ['shop', 'demo']],
    [{ keyspaces: [carts], auth: { anonymousTenant: 'guests' } }, ['guests', 'shop']],
  ])('the tenants of %j are %j', (settings, tenants) => {
    expect([...configure(settings).tenants]).toEqual(tenants);
  });

  test('advice about the directory names the option, not the flag of dev', async () => {
    const kept = write('a-file', '');
    expect(await problemsOf({ embedded: { directory: kept } })).toBe(
      `Cannot create the data directory ${kept}: part of the path is a file. Choose another with embedded.directory.`,
    );
  });

  test('another number of replicas for an existing directory is refused', async () => {
    write('cluster.json', { replicas: [{ id: 'replica-1', port: 1 }] });
    expect(await problemsOf({ embedded: { directory, replicas: 3 } })).toMatch(
      /embedded.replicas: is 3, but the cluster in .* has 1 replica\. Omit it, or move the data/,
    );
  });
});

const embedded = true;
const rules = [{ keys: '**', allow: ['READ'], when: 'auth.sub ==' }];
test.each([
  [undefined, 'createQuorate: expected an object'],
  [{}, 'createQuorate: replicas: is required'],
  [{ embedded: false }, 'createQuorate: replicas: is required'],
  [{ ...production, listen: { port: 1 } }, 'listen: is not supported by createQuorate; your own'],
  [{ embedded, metrics: { port: 1 } }, 'metrics: is not supported by createQuorate; it opens no'],
  [{ embedded, ...production }, 'replicas: is not supported by "embedded"; it starts its own'],
  [{ embedded, httpShortcut: true }, 'httpShortcut: is not supported by createQuorate; every'],
  [{ embedded, partitions: 8 }, 'partitions: is not supported by "embedded"'],
  [{ embedded: 'yes' }, 'embedded: must be true, false or { replicas, directory }'],
  [{ embedded: { replicas: 17 } }, 'embedded.replicas: must be at most 16; got 17'],
  [{ embedded: { dir: 'x' } }, 'embedded.dir: unknown setting'],
  [{ embedded: { replicas: 1 }, replicationFactor: 2 }, 'replicationFactor: must be at most 1'],
  [{ embedded, tenant: 'a b' }, 'createQuorate: tenant: must be 1 to 63 letters'],
  [{ embedded, keyspaces: [{ name: 'k', rules }] }, 'createQuorate: keyspaces[0].rules[0].when: '],
  [{ embedded, documents: { path: 'absent.json' } }, 'Cannot read the trusted documents at'],
  [{ configFile: 'absent.yaml' }, 'absent.yaml: cannot be read: file not found'],
  [{ configFile: 'q.yaml', zone: 'a' }, 'zone: cannot be combined with configFile; set it in q.'],
  [{ embedded, extensions: 'x.ts', plugins: [] }, 'cannot be combined with the option "plugins"'],
  [{ embedded, extensions: 'absent.ts' }, /extensions in .*absent\.ts: file not found/],
  [{ embedded, typeDefs: 7 }, 'createQuorate: typeDefs: must be a string'],
  [{ embedded, resolvers: 'x' }, 'createQuorate: resolvers: must be an object'],
  [{ embedded, plugins: {} }, 'createQuorate: plugins: must be a list'],
  [{ embedded, plugins: [{}, () => ({})] }, 'createQuorate: plugins[1]: is a function; call it'],
  [{ embedded, plugins: [Promise.resolve({})] }, 'plugins[0]: is a promise; await it'],
  [{ embedded, typeDefs: 'type Entry { a: Int }' }, /createQuorate.*Entry/s],
])('%j is refused before any database starts', async (input, message) => {
  expect(await problemsOf(input)).toMatch(message);
});
