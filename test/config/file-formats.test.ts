import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { ConfigError, parseConfig } from '../../src/base/config/config.ts';
import { decodeText } from '../../src/base/config/text-file.ts';

const key = 'k'.repeat(32);
const env = { QUORATE_PG_PASSWORD: 'p', QUORATE_SIGNING_KEY: key };
const sample = readFileSync(new URL('../../deploy/quorate.yaml', import.meta.url), 'utf8');
const read = (bytes: Buffer) => parseConfig(decodeText(bytes), 'quorate.yaml', env);
const expected = read(Buffer.from(sample));

function problemsOf(text: string, extra: Record<string, string> = {}): readonly string[] {
  try {
    parseConfig(text, 'quorate.yaml', { ...env, ...extra });
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split('\n');
    throw error;
  }
  return [];
}
const withReplica = (extra: string): string =>
  `replicas: [{ id: a, url: "postgres://u:p@h/db" }]\n${extra}\n`;

const swapped = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

describe('the same configuration', () => {
  test.each<[string, Buffer]>([
    ['with a byte-order mark', Buffer.from(`\ufeff${sample}`)],
    ['with CRLF line endings', Buffer.from(sample.replaceAll('\n', '\r\n'))],
    ['with CR line endings', Buffer.from(sample.replaceAll('\n', '\r'))],
    ['with quoted numbers', Buffer.from(sample.replace(/: (\d+)(?=\s)/g, ': "$1"'))],
    ['in UTF-16', Buffer.from(`\ufeff${sample}`, 'utf16le')],
    ['in UTF-16 without a byte-order mark', Buffer.from(sample, 'utf16le')],
    ['in big-endian UTF-16', swapped(`\ufeff${sample}`)],
    ['with non-breaking spaces after colons', Buffer.from(sample.replaceAll(': ', ':\u00a0'))],
    [
      'with non-breaking spaces before settings',
      Buffer.from(sample.replaceAll('\n  ', '\n\u00a0\u00a0')),
    ],
    [
      'with a comment in Latin-1',
      Buffer.concat([Buffer.from('# caf\u00e9\n', 'latin1'), Buffer.from(sample)]),
    ],
  ])('is read %s', (_, bytes) => {
    expect(read(bytes)).toEqual(expected);
  });
});

test('a quoted string keeps its non-breaking spaces', () => {
  const text = withReplica(`signingKeys: ["${key}"]\ntracing: { serviceName: "a\u00a0b" }`);
  expect(parseConfig(text, 'x', env).tracing.serviceName).toBe('a\u00a0b');
});

test('invalid UTF-8 is reported with its position', () => {
  const text = decodeText(
    Buffer.from(withReplica('tracing: { serviceName: caf\u00e9 }'), 'latin1'),
  );
  expect(problemsOf(text)).toEqual(['quorate.yaml:2:28: invalid UTF-8; save the file as UTF-8']);
});

test('tab indentation is reported with its line', () => {
  expect(problemsOf(withReplica('listen:\n\tport: 1'))[0]).toBe(
    'quorate.yaml:3:1: line is indented with a tab; YAML requires spaces',
  );
});

describe('values are converted to the type of their setting', () => {
  test.each([
    ['01234567890123456789012345678901234567890123456789'],
    ['12345678901234567890123456789012'],
    ['1234567890123456789012345678901e99'],
  ])('a numeric-looking signing key keeps its exact text: %s', (digits) => {
    expect(parseConfig(withReplica(`signingKeys: [${digits}]`), 'x', {}).signingKeys).toEqual([
      digits,
    ]);
  });

  test('a variable can supply a number or a boolean', () => {
    const listening = 'listen:\n  port: ${MY_PORT}\n  httpsOnly: "${TLS}"';
    const text = withReplica(`signingKeys: [${key}]\n${listening}`);
    const { listen } = parseConfig(text, 'x', { MY_PORT: '4100', TLS: 'true' });
    expect(listen).toMatchObject({ port: 4100, httpsOnly: true });
    expect(problemsOf(text, { MY_PORT: 'soon', TLS: 'true' })).toEqual([
      'quorate.yaml: listen.port: must be a number; got a string',
    ]);
  });
});

describe('a password from the environment', () => {
  const passwordOf = (password: string): string => {
    const text = `replicas: [{ id: a, url: "postgres://u:\${PW}@h:5433/db" }]\nsigningKeys: [${key}]`;
    const url = new URL(parseConfig(text, 'x', { PW: password }).replicas[0]?.url ?? '');
    expect(url.host + url.pathname).toBe('h:5433/db');
    return decodeURIComponent(url.password);
  };

  test.each(['a/b', 'a#b', 'a?b', '100%', 'a\\b', 'a@b', 'a:b', '%zz/', 'p\u00e4ss w\u00f6rd'])(
    'can contain any character: %s',
    (password) => expect(passwordOf(password)).toBe(password),
  );
  test('can already be percent-encoded', () => expect(passwordOf('a%2Fb')).toBe('a/b'));
  test('is unchanged if the variable holds the entire URL', () => {
    const text = withReplica(`signingKeys: [${key}]`).replace(/"post.*db"/, '"${URL}"');
    const url = 'postgres://u:p@h/db?sslmode=require';
    expect(parseConfig(text, 'x', { URL: url }).replicas[0]?.url).toBe(url);
  });
});

test.each([
  ['signingKey: [x]', 'signingKey: unknown setting; did you mean signingKeys?'],
  ['listen: { prot: 1 }', 'listen.prot: unknown setting; did you mean listen.port?'],
  ['log_level: info', 'log_level: unknown setting; did you mean logLevel?'],
  ['port: 80', 'port: unknown setting; did you mean listen.port?'],
  [
    'keyspaces: [{ tenant: t, name: k, conflict: SIBLINGS }]',
    'keyspaces[0].conflict: unknown setting; did you mean keyspaces[0].conflicts?',
  ],
  ['color: blue', 'color: unknown setting'],
])('a misspelled setting is reported with a suggestion: %s', (text, problem) => {
  expect(problemsOf(withReplica(text))).toContain(`quorate.yaml: ${problem}`);
});
