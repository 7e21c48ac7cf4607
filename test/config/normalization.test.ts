import { describe, expect, test } from '@jest/globals';
import { parseConfig, withoutPassword } from '../../src/base/config/config.ts';
import { passwordCandidates } from '../../src/base/config/url-credentials.ts';
import { configWarnings } from '../../src/base/config/warnings.ts';

const signingKeys = `signingKeys: [${'k'.repeat(32)}]`;
const withUrls = (urls, env = {}) => {
  const replicas = JSON.stringify(urls.map((url, n) => ({ id: `r${n}`, url })));
  return parseConfig(`replicas: ${replicas}\n${signingKeys}`, 'q.yaml', env);
};
const parse = (text, env = {}) =>
  parseConfig(
    `replicas: [{ id: r, url: "postgres://h/d" }]\n${signingKeys}\n${text}`,
    'q.yaml',
    env,
  );

describe('a CORS origin', () => {
  const origins = (origin) => parse(`cors: { origins: ["${origin}"] }`).cors.origins;

  test.each([
    ['https://app.example.net/', 'https://app.example.net'],
    [' HTTPS://App.Example.net:443', 'https://app.example.net'],
    ['http://localhost:3000/', 'http://localhost:3000'],
    ['https://bücher.example', 'https://xn--bcher-kva.example'],
    ['capacitor://localhost/', 'capacitor://localhost'],
    ['*', '*'],
    ['null', 'null'],
  ])('%s is normalized to the form that browsers send', (input, normalized) =>
    expect(origins(input)).toEqual([normalized]),
  );

  test.each([
    ['app.example.net', 'with a scheme'],
    ['localhost:3000', 'with a scheme'],
    ['https://app.example.net/shop', 'without a path'],
    ['https://*.example.net', 'wildcard'],
    ['https://a.example,https://b.example', 'a single origin'],
  ])('%s is rejected because it can never match', (input, reason) => {
    expect(() => origins(input)).toThrow(new RegExp(`cors.origins\\[0\\]: .*${reason}`));
  });
});

describe.each(['postgres://u:${PW}@h/d', 'postgres://u@h/d?password=${PW}&sslmode=require'])(
  'a password in %s',
  (template) => {
    const urlWith = (PW) => withUrls([template], { PW }).replicas[0].url;

    test.each([
      ['p%41ss', ['p%41ss', 'pAss']],
      ['p%40ss', ['p@ss', 'p%40ss']],
      ['p%ffss', ['p%ffss']],
      ['a+b&c#d/e=', ['a+b&c#d/e=']],
      ['a/b\n', ['a/b']],
    ])('%j is tried as %j', (input, expected) => {
      const tried = passwordCandidates(urlWith(input)).map(
        (url) => url.searchParams.get('password') ?? decodeURIComponent(url.password),
      );
      expect(tried).toEqual(expected);
    });

    test('is hidden in both readings', () => {
      expect(withoutPassword(urlWith('secret%41'))).not.toContain('secret');
    });
  },
);

describe('a boolean variable', () => {
  test.each([
    ...['false', 'FALSE', 'off', 'No', '0'].map((text) => [text, false]),
    ...['true', 'True', 'on', 'yes', '1'].map((text) => [text, true]),
  ])('%s is %s', (text, value) => {
    expect(parse(`fastLane: ${!value}`, { QUORATE_FAST_LANE: text }).fastLane).toBe(value);
    expect(parse('listen: { httpsOnly: "${X}" }', { X: text }).listen.httpsOnly).toBe(value);
  });

  test('with any other value is rejected by name', () => {
    expect(() => parse('', { QUORATE_FAST_LANE: 'flase' })).toThrow(/QUORATE_FAST_LANE must be/);
    expect(() => parse('fastLane: "${X}"', { X: '2' })).toThrow(/fastLane: must be true or false/);
  });
});

test('httpShortcut is on by default, and QUORATE_HTTP_SHORTCUT overrides it', () => {
  expect(parse('').httpShortcut).toBe(true);
  expect(parse('httpShortcut: false').httpShortcut).toBe(false);
  expect(parse('httpShortcut: false', { QUORATE_HTTP_SHORTCUT: 'on' }).httpShortcut).toBe(true);
  expect(() => parse('', { QUORATE_HTTP_SHORTCUT: '2' })).toThrow(/QUORATE_HTTP_SHORTCUT must be/);
});

test('an empty variable counts as unset', () => {
  const env = { QUORATE_FAST_LANE: '', QUORATE_SIGNING_KEYS: '', PORT: '', HOST: '' };
  expect(parse('fastLane: false', env)).toEqual(parse('fastLane: false'));
});

describe('an empty block', () => {
  test.each([
    ...['auth', 'cors', 'limits', 'listen', 'metrics', 'tracing', 'repair', 'keyspaces'],
    ...['auth:\n  jwt', 'auth:\n  apiKeys', 'cors:\n  origins', 'tracing:\n  headers'],
    ...['repair:\n  hints', 'documents:\n  tenants'],
  ])('%j means the defaults', (block) => expect(parse(`${block}:\n`)).toEqual(parse('')));

  test('does not remove the keyspace limit of an API key', () => {
    const key = (keyspaces) =>
      `auth: { apiKeys: [{ tenant: t, role: ADMIN, secretHash: ${'a'.repeat(64)}, keyspaces: ${keyspaces} }] }`;
    expect(() => parse(key(''))).toThrow(/apiKeys\[0\].keyspaces: must be a list/);
    expect(() => parse(key('[_carts]'))).toThrow(/apiKeys\[0\].keyspaces: matches no keyspace/);
  });
});

describe('the URL of a replica', () => {
  test.each([
    ['postgres://postgres.one@pooler/postgres', 'postgres://postgres.two@pooler/postgres'],
    ['postgres://u@proxy/d?options=endpoint%3Da', 'postgres://u@proxy/d?options=endpoint%3Db'],
    ['postgres:///d?host=/run/pg&port=5432', 'postgres:///d?host=/run/pg&port=5433'],
    ['postgres://a@/d?host=/run/pg', 'postgres://b@/d?host=/run/pg'],
    ['postgres://u@:5432/d?host=/run/pg', 'postgres://u@:5433/d?host=/run/pg'],
  ])('%s and %s may be different databases', (...urls) => {
    expect(withUrls(urls).replicas).toHaveLength(2);
  });

  test.each([
    'channel_binding=required',
    'channel_binding=require&sslmode=disable',
    'gssencmode=require',
    'require_auth=md5,!none',
    'target_session_attrs=standby',
    'dbname=other',
    'service=prod',
    'sslcrldir=/crls',
    'requiressl=1',
    'sslMode=require',
    'sslmode=required',
    'host=a,b',
  ])('is rejected with %s', (query) => {
    const expected = `replicas[0].url: parameter "${query.split('=')[0]}"`;
    expect(() => withUrls([`postgres://u@h/d?${query}`])).toThrow(expected);
  });

  test.each([
    ['postgres://u@/d?host=/pg', { user: 'u' }],
    ['postgresql://u:p%40s+@:5433/d?host=/pg', { user: 'u', password: 'p@s+', port: '5433' }],
    ['postgres://:5433/d?host=/pg', { port: '5433' }],
    ['postgres://u@/d?host=/pg&user=a@b', { user: 'a@b' }],
    ['postgres://u:100%@/d?host=/pg', { user: 'u', password: '100%' }],
  ])('may have no host, as in %s', (text, parameters) => {
    const config = withUrls([text]);
    const [{ pathname, searchParams }] = passwordCandidates(config.replicas[0].url);
    expect(pathname).toBe('/d');
    expect(Object.fromEntries(searchParams)).toEqual({ host: '/pg', ...parameters });
    expect(configWarnings(config, {})).toEqual([]);
  });

  test('without a host is compared, checked and masked like any other', () => {
    const url = 'postgres://u:${PASSWORD}@/d?host=/pg';
    const env = { PASSWORD: 'secret%40' };
    const [replica] = withUrls([url], env).replicas;
    const passwords = passwordCandidates(replica.url).map((one) =>
      one.searchParams.get('password'),
    );
    expect(passwords).toEqual(['secret@', 'secret%40']);
    expect(withoutPassword(replica.url)).toBe('postgres:///d?host=%2Fpg&user=u&password=***');
    expect(() => withUrls([url, 'postgres:///d?host=/pg&user=u'], env)).toThrow('same database');
    expect(() => withUrls([`${url}&service=a`], env)).toThrow('parameter "service"');
    expect(configWarnings(withUrls([`${url}&other=1`], env), {})).toHaveLength(1);
    expect(() => withUrls(['postgres://u:p@/secret@h/d'])).toThrow('percent-encode');
  });

  test('gets a warning for each parameter that has no effect', () => {
    const query = 'sslmode=require&channel_binding=require&connect_timeout=5&sslaccept=strict';
    expect(configWarnings(withUrls([`postgres://u@h/d?${query}`]), {})).toEqual([
      'parameter "connect_timeout" in the URL of replica "r0" is ignored',
      'parameter "sslaccept" in the URL of replica "r0" is ignored',
    ]);
  });
});

test.each([
  ['{ token: short }', 'metrics.token: must be at least 16'],
  ['{ host: localhost }', 'metrics.host: requires metrics.port'],
  ['{ port: 4000 }', 'metrics.port: must differ from listen.port'],
])('metrics: %s is rejected', (block, message) => {
  expect(() => parse(`metrics: ${block}`)).toThrow(message);
});
