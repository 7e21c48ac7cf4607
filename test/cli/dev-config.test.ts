import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { formatBanner } from '../../src/app/cli/server/banner.ts';
import { loadDevConfig } from '../../src/app/cli/server/dev-config.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-dev-config-'));
const file = join(directory, 'quorate.yaml');
afterAll(() => rmSync(directory, { recursive: true }));

const options = {
  selection: { members: ['a', 'b'] },
  replicationFactor: 2,
  listen: { port: 4000, host: '127.0.0.1' },
  logLevel: 'warn',
};
const cluster = {
  replicas: ['a', 'b'].map((id) => ({ id, url: `postgres://127.0.0.1/${id}` })),
  signingKeys: ['k'.repeat(32)],
};

function load(text, env = {}) {
  writeFileSync(file, text);
  return loadDevConfig(file, options, env);
}

test('an empty file is the same as no file', () => {
  const config = loadDevConfig(undefined, options, {})(cluster);
  expect(config).toMatchObject({
    ...cluster,
    auth: { anonymousTenant: 'demo' },
    keyspaces: [{ name: 'demo' }, { name: 'profiles' }],
  });
  expect(load('# Nothing yet\n')(cluster)).toEqual(config);
});

test('adds keyspaces, API keys and identity providers, which default to the anonymous tenant', () => {
  const config = load(
    `auth:
  anonymousTenant: shop
  identityProviders: [{ issuer: "https://id.example", audience: web }]
  apiKeys: [{ role: USER, secretHash: "\${HASH}" }]
keyspaces:
  - name: profiles
    rules: [{ keys: "**", allow: [READ] }]
  - { tenant: other, name: demo }
`,
    { HASH: 'a'.repeat(64) },
  )(cluster);
  expect(config.auth.identityProviders).toMatchObject([{ tenant: 'shop' }]);
  expect(config.overwriteRules).toBe(true);
  expect(config.auth.apiKeys).toEqual([
    { tenant: 'shop', role: 'USER', secretHash: 'a'.repeat(64) },
  ]);
  const banner = formatBanner({ url: '', replicas: [], dataDirectory: '', config, color: false });
  expect(banner).toContain(`Tenant:    shop
Keyspaces: demo (SIBLINGS), profiles (SIBLINGS, 1 rule)
Tenant:    other (requires an API key)
Keyspaces: demo (SIBLINGS)
`);
  expect(banner).toContain('quorate token --sub ada');
});

test('commenting out every rule removes them, and omitting "rules" leaves them alone', () => {
  const { keyspaces } = load('keyspaces:\n- name: a\n  rules:\n  # - keys: x\n- name: b')(cluster);
  expect(keyspaces.slice(2).map(({ rules }) => rules)).toEqual([[], undefined]);
});

test('an invalid rule is reported with its file, line and column', () => {
  const rules = (when) => `  rules:\n  - keys: a\n    allow: [DELETE]\n    when: ${when}`;
  expect(() => load(`keyspaces:\n- name: a\n${rules('true && nobody')}`)).toThrow(
    `${file}:6:19: keyspaces[0].rules[0].when: `,
  );
  load(`keyspaces:\n- name: a\n${rules('value.done')}`);
  expect(() =>
    load(`keyspaces:\n- name: a\n  conflicts: LAST_WRITE_WINS\n${rules('value.done')}`),
  ).toThrow(`${file}:7:11: keyspaces[0].rules[0].when: A LAST_WRITE_WINS keyspace cannot`);
});

test.each([
  ['replicas: []', 'replicas: is not supported by "quorate dev"; it starts its own databases'],
  ['signingKeys: []', 'signingKeys: is not supported'],
  ['listen: { host: 0.0.0.0 }', 'listen: is not supported by "quorate dev"; use --port and --host'],
  ['- keys: a', 'must be a map of settings'],
  ['auth: 3', 'auth: must be a map; got a number'],
  ['keyspace: []', 'keyspace: unknown setting; did you mean keyspaces?'],
  [
    'keyspaces: [{ name: a, replicationFactor: 3 }]',
    'keyspaces[0].replicationFactor: must be at most 2',
  ],
])('refuses %j before any database is needed', (text, message) => {
  expect(() => load(text)).toThrow(`${file}: ${message}`);
});
