import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import {
  ConfigError,
  checkConfig,
  parseConfig,
  withoutPassword,
} from '../../src/base/config/config.ts';

const key = 'k'.repeat(32);
const replicas = ['a', 'b', 'c'].map((id) => ({ id, url: `postgres://u:p@${id}.example/db` }));
const minimal = { replicas, signingKeys: [key] };

function problemsOf(text: string, env: Record<string, string> = {}): readonly string[] {
  try {
    parseConfig(text, 'quorate.yaml', env);
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split('\n');
    throw error;
  }
  return [];
}

const problemsWith = (changes: object): readonly string[] =>
  problemsOf(JSON.stringify({ ...minimal, ...changes }));

describe('a configuration', () => {
  test('requires only replicas and a signing key', () => {
    expect(parseConfig(JSON.stringify(minimal), 'quorate.json', {})).toMatchObject({
      replicationFactor: 3,
      partitions: 256,
      listen: { port: 4000, host: '0.0.0.0' },
      timeouts: { requestMs: 2_000, connectMs: 1_000, mintMs: 500 },
      changeLogHours: 24,
      auth: { apiKeys: [] },
      limits: { documentBytes: 65_536, tokens: 1_000, depth: 15 },
      keyspaces: [],
    });
  });

  test('caps the default replication factor at the number of replicas', () => {
    const two = { ...minimal, replicas: replicas.slice(0, 2) };
    expect(checkConfig(two, 'x').replicationFactor).toBe(2);
  });

  test('accepts YAML and substitutes environment variables', () => {
    const text = `
      replicas:
        - { id: a, url: "postgres://u:\${PG_PASSWORD}@h/db", zone: z1 } # a comment
      signingKeys: ["\${KEY}"]
      cors: { origins: ["https://$\${literal}"] }
    `;
    const config = parseConfig(text, 'quorate.yaml', { PG_PASSWORD: 'secret', KEY: key });
    expect(config.replicas[0]).toEqual({ id: 'a', url: 'postgres://u:secret@h/db', zone: 'z1' });
    expect(config.signingKeys).toEqual([key]);
    expect(config.cors.origins).toEqual(['https://${literal}']);
  });

  test.each([
    ['OPERATOR', `${key}\n`, key],
    ['ADMIN', '0123456789'.repeat(4), '0123456789'.repeat(4)],
    ['USER', 'visitor', 'visitor'],
  ])('keeps only the hash of the secret of a key with the role %s', (role, KEY, secret) => {
    const auth = { apiKeys: [{ tenant: 't', role, secret: '${KEY}' }] };
    const config = parseConfig(JSON.stringify({ ...minimal, auth }), 'quorate.json', { KEY });
    expect(config.auth.apiKeys).toEqual([
      { tenant: 't', role, secretHash: hash('sha256', secret) },
    ]);
  });

  test('is overridden by PORT, HOST and QUORATE_SIGNING_KEYS', () => {
    const env = { PORT: '5000', HOST: '::1', QUORATE_SIGNING_KEYS: `${'n'.repeat(32)}, ${key}` };
    const config = parseConfig(JSON.stringify(minimal), 'quorate.yaml', env);
    expect(config.listen).toMatchObject({ port: 5000, host: '::1' });
    expect(config.signingKeys).toEqual(['n'.repeat(32), key]);
  });

  test('in deploy/quorate.yaml is valid', () => {
    const path = new URL('../../deploy/quorate.yaml', import.meta.url);
    const env = { QUORATE_PG_PASSWORD: 'p', QUORATE_SIGNING_KEY: key };
    expect(parseConfig(readFileSync(path, 'utf8'), 'quorate.yaml', env).replicas).toHaveLength(3);
  });
});

describe('an invalid configuration', () => {
  test('reports every problem with its path', () => {
    const text = `
      replicas:
        - { id: a, url: "http://u:hunter2@h/db" }
        - { id: a }
      signingKeys: [short]
      listen: { prot: 80, port: 70000 }
      limits: { depth: 1.5 }
      logLevel: loud
      color: blue
    `;
    expect(problemsOf(text).toSorted()).toEqual([
      'quorate.yaml: color: unknown setting',
      'quorate.yaml: limits.depth: must be a whole number',
      'quorate.yaml: listen.port: must be at most 65535; got 70000',
      'quorate.yaml: listen.prot: unknown setting; did you mean listen.port?',
      'quorate.yaml: logLevel: must be one of trace, debug, info, warn, error, fatal, silent',
      'quorate.yaml: replicas[0].url: must be a postgres:// URL',
      'quorate.yaml: replicas[1].url: is required',
      'quorate.yaml: signingKeys[0]: must be at least 32 characters',
    ]);
  });

  test.each<[string, object, string]>([
    ['no replicas', { replicas: [] }, 'replicas: must have at least 1 item'],
    [
      'a duplicate replica id',
      { replicas: [replicas[0], { ...replicas[1], id: 'a' }] },
      'replicas[1].id: is already used by replicas[0]',
    ],
    [
      'one database under two names',
      {
        replicas: [
          replicas[0],
          { id: 'b', url: 'postgres://u:q@A.example:5432/db?sslmode=require' },
        ],
      },
      'replicas[1].url: is the same database as replicas[0]',
    ],
    [
      'more copies than replicas',
      { replicationFactor: 4 },
      'replicationFactor: must be at most 3, the number of replicas',
    ],
    [
      'split keys without RANGE',
      { keyspaces: [{ tenant: 't', name: 'k', splitKeys: ['m'] }] },
      'keyspaces[0].splitKeys: requires partitioner RANGE',
    ],
    [
      'a duplicate keyspace',
      {
        keyspaces: [
          { tenant: 't', name: 'k' },
          { tenant: 't', name: 'k' },
        ],
      },
      'keyspaces[1].name: is listed twice',
    ],
    [
      'an API key in plain text',
      { auth: { apiKeys: [{ tenant: 't', secretHash: 'letmein', role: 'ADMIN' }] } },
      'auth.apiKeys[0].secretHash: must be a SHA-256 hash (64 lowercase hexadecimal digits)',
    ],
    ...[{}, { secret: key, secretHash: 'a'.repeat(64) }].map((fields) => [
      `an API key with ${Object.keys(fields).length} secrets`,
      { auth: { apiKeys: [{ tenant: 't', role: 'ADMIN', ...fields }] } },
      'auth.apiKeys[0].secret: set exactly one of secret and secretHash',
    ]),
    [
      'a secret that two tenants share',
      {
        auth: {
          apiKeys: ['a', 'b'].map((tenant) => ({ tenant, secret: 'visitor', role: 'USER' })),
        },
      },
      'auth.apiKeys[1].secret: must differ from that of every other key',
    ],
    [
      'a short secret',
      { auth: { apiKeys: [{ tenant: 't', secret: 'letmein', role: 'READER' }] } },
      'auth.apiKeys[0].secret: must be at least 32 characters; generate one with "openssl rand -hex 32"',
    ],
    [
      'an empty secret',
      { auth: { apiKeys: [{ tenant: 't', secret: '', role: 'USER' }] } },
      'auth.apiKeys[0].secret: must be 1 to 512 ASCII characters without spaces',
    ],
    ['a list instead of a map', { listen: [] }, 'listen: must be a map; got a list'],
    [
      'no signing key',
      { signingKeys: [] },
      'signingKeys: must contain at least one key (or set QUORATE_SIGNING_KEYS)',
    ],
  ])('with %s reports the path', (_, changes, problem) => {
    expect(problemsWith(changes)).toContain(`quorate.yaml: ${problem}`);
  });

  test('with a syntax error reports the position without quoting the text', () => {
    const [problem = ''] = problemsOf('replicas:\n  - url: "postgres://u:hunter2@h/db\n');
    expect(problem).toMatch(/^quorate\.yaml:\d+:\d+: /);
    expect(problem).not.toContain('hunter2');
  });

  test('with an unset variable reports its name and path', () => {
    expect(problemsOf('replicas: [{ id: a, url: "postgres://u:${NOPE}@h/db" }]')).toEqual([
      'quorate.yaml: replicas[0].url: the environment variable NOPE is not set',
    ]);
  });

  test.each(['a: &a [*a]', 'a: &a [1]\nb: [*a, *a]'])('with aliases is rejected: %s', (text) => {
    expect(problemsOf(text)).toEqual(['quorate.yaml:1:1: YAML aliases (*name) are not supported']);
  });

  test.each(['', '[]', '3', '"text"'])('that is not a map is rejected: %s', (text) => {
    expect(problemsOf(text)[0]).toMatch(/^quorate\.yaml: must be a map; got /);
  });
});

test.each([
  ['postgres://u:p%40ss@h:1/db', 'postgres://u:***@h:1/db'],
  ['postgres://u@h/db?password=x', 'postgres://u@h/db?password=***'],
  ['nonsense with a password', '(not a URL)'],
])('withoutPassword masks the password: %s', (url, masked) => {
  expect(withoutPassword(url)).toBe(masked);
});
