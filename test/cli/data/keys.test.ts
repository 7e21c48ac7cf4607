import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { UsageError } from '../../../src/app/cli/args.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { runAt } from '../../support/command.ts';

let assembled: AssembledStore;
let edge: MemoryEdge;
const folder = mkdtempSync(join(tmpdir(), 'quorate-keys-'));
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  edge = await startMemoryEdge({ store: assembled.store });
  for (const name of ['demo', 'other'])
    await send(edge, `mutation { createKeyspace(input: { name: "${name}" }) { id } }`);
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
  rmSync(folder, { recursive: true });
});

const run = (words, at) => runAt(edge, words, at);
const conflict = async (key, ...values) => {
  for (const value of values)
    await send(
      edge,
      `mutation { put(keyspace: "demo", key: "${key}", value: ${value}) { writeId } }`,
    );
};

describe('a value round-trips exactly', () => {
  test.each([
    '9007199254740993',
    '1e400',
    '-0',
    '-5',
    '1.50',
    '{"b":1,"1":2,"b":3}',
    '"caf\\u00e9 \\"value\\":7"',
    '{"value":{"value":"a\\\\"}}',
    '[ 1,  2 ]',
  ])('%s', async (value) => {
    expect((await run(['put', 'demo', 'exact', value])).code).toBe(0);
    expect(await run(['get', 'demo', 'exact', '--value'])).toMatchObject({
      code: 0,
      out: `${value}\n`,
    });
    const { out } = await run(['get', 'demo', 'exact']);
    expect(out).toContain(`"value":${value},`);
    expect(JSON.parse(out)).toMatchObject({ key: 'exact', exists: true, inConflict: false });
  });
});

describe('put accepts a value', () => {
  test('as a string', async () => {
    await run(['put', 'demo', 'name', '--text', 'Ada "L"']);
    expect((await run(['get', '--text', 'demo', 'name'])).out).toBe('Ada "L"');
  });

  test('from a pipe, and from a UTF-16 file', async () => {
    await run(['put', 'demo', 'piped'], { input: '{"a":1}\n' });
    expect((await run(['get', 'demo', 'piped', '--value'])).out).toBe('{"a":1}\n');
    const file = join(folder, 'value.json');
    writeFileSync(file, Buffer.from('\ufeff{"ä":1}\r\n', 'utf16le'));
    await run(['put', 'demo', 'filed', '--file', file]);
    expect((await run(['get', 'demo', 'filed', '--value'])).out).toBe('{"ä":1}\n');
  });

  test.each([
    [['Ada'], 'The value is not valid JSON: Ada. For a string, use --text'],
    [['null'], 'Delete the key instead'],
    [[], 'Missing VALUE'],
    [['1', '--file', 'x'], 'VALUE cannot be used with --file'],
    [['1', '2'], 'Unexpected argument "2" after KEYSPACE KEY [VALUE]'],
    [['1', '--ttl', '-5'], '--ttl must be an integer'],
    [['1', '--level', 'most'], '--level must be one of ONE'],
    [['1', '--beside', '--resolve'], 'cannot be used together'],
  ])('but rejects %j', async (words, message) => {
    const running = run(['put', 'demo', 'k', ...words]);
    await expect(running).rejects.toThrow(UsageError);
    await expect(running).rejects.toThrow(message);
  });
});

describe('a key in conflict', () => {
  test('is printed with its versions and exits with code 4', async () => {
    await conflict('basket', '["apples"]', '["pears"]');
    const { code, out } = await run(['get', 'demo', 'basket'], { columns: 80 });
    expect(code).toBe(4);
    expect(out).toMatch(
      /2 conflicting versions.*\n {2}1 {2}\["pears"\] .*\n {2}2 {2}\["apples"\] /,
    );
    expect(await run(['get', 'demo', 'basket', '--value'])).toMatchObject({ code: 4, out: '' });
  });

  test('is overwritten only with --resolve', async () => {
    await conflict('unseen', 1, 2);
    const refused = await run(['put', 'demo', 'unseen', '3']);
    expect(refused).toMatchObject({ code: 4, out: '' });
    expect(refused.err).toContain('--resolve');
    expect((await run(['get', 'demo', 'unseen'])).code).toBe(4);
    await run(['put', 'demo', 'unseen', '3', '--resolve']);
    expect((await run(['get', 'demo', 'unseen', '--value'])).out).toBe('3\n');
  });
});

test('put replaces the current value, nothing with --beside, and the covered versions with --context', async () => {
  await run(['put', 'demo', 'stock', '1']);
  const { context } = JSON.parse((await run(['get', 'demo', 'stock'])).out);
  await run(['put', 'demo', 'stock', '2']);
  expect((await run(['get', 'demo', 'stock', '--value'])).out).toBe('2\n');
  const put = await run(['put', 'demo', 'stock', '3', '--context', context]);
  expect(JSON.parse(put.out).siblings.map(({ value }) => value)).toEqual([3, 2]);
  await run(['put', 'demo', 'stock', '4', '--resolve']);
  const beside = await run(['put', 'demo', 'stock', '5', '--beside'], { columns: 80 });
  expect(beside.out).toMatch(
    /^Wrote demo\/stock\..*\nThe key also has 1 concurrent version:\n {2}1 {2}4 .*\n$/,
  );
  const again = await run(['put', 'demo', 'stock', '4', '--beside'], { columns: 80 });
  expect(again.out).toMatch(
    /^Wrote .*\nThe key also has 2 concurrent versions:\n {2}1 {2}5 .*\n {2}2 {2}4 .*\n$/,
  );
});

test('get exits with code 3 for a missing or deleted key', async () => {
  expect(await run(['get', 'demo', 'nothing'], { columns: 80 })).toMatchObject({
    code: 3,
    out: expect.stringMatching(/^demo\/nothing does not exist/),
  });
  await run(['put', 'demo', 'gone', '1', '--ttl', '1000']);
  expect((await run(['get', 'demo', 'gone'], { columns: 80 })).out).toContain('expires 2');
  expect((await run(['delete', 'demo', 'gone'], { columns: 80 })).out).toMatch(
    /^Deleted demo\/gone/,
  );
  expect((await run(['get', 'demo', 'gone'])).code).toBe(3);
});

test('cas reports whether its condition holds', async () => {
  const cas = async (...words) => (await run(['cas', 'demo', 'lock', ...words])).code;
  expect(await cas('"me"', '--absent')).toBe(0);
  expect(await cas('"you"', '--absent')).toBe(3);
  expect(await cas('--text', 'you', '--expect', 'me')).toBe(0);
  expect(await cas('--delete', '--expect', '"you"')).toBe(0);
  await expect(cas('1')).rejects.toThrow('Pass exactly one of');
  await expect(cas('1', '--absent', '--exists')).rejects.toThrow('Pass exactly one of');
});

test('range prints JSON to a pipe and a table to a terminal', async () => {
  for (const key of ['r1', 'r2', 'r3']) await run(['put', 'demo', key, `"${key}"`]);
  const listed = await run(['range', 'demo', '--prefix', 'r', '--limit', '2']);
  const keys = listed.out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).key);
  expect(keys).toEqual(['r1', 'r2']);
  const back = await run(['range', 'demo', '--from', 'r1', '--to', 'r3', '--reverse'], {
    columns: 80,
  });
  expect(back.out).toMatch(/^r2 {2}"r2" +2\d{3}-.*\nr1 {2}"r1" .*\n2 keys\n$/);
});

test('control characters are escaped on a terminal and preserved in a pipe', async () => {
  const key = 'r\u001b[2J\u009b1m\u202e';
  const value = '"\u007f\u009b31m\u202e"';
  await run(['put', 'other', key, value]);
  for (const words of [
    ['get', 'other', key],
    ['range', 'other'],
  ]) {
    for (const more of [[], ['--json']]) {
      const { out } = await run([...words, ...more], { columns: 80 });
      expect(out).toContain('\\u009b31m\\u202e');
      expect(out.replaceAll('\n', '')).toMatch(/^[\u0020-\u007e·]*$/u);
    }
    expect((await run(words)).out).toContain(value);
  }
});

test('the session file carries a session between commands', async () => {
  const session = join(folder, 'session');
  const options = { env: { QUORATE_SESSION: session } };
  await run(['put', 'demo', 's', '1'], options);
  const written = readFileSync(session, 'utf8');
  expect((await run(['get', 'demo', 's', '--level', 'session'], options)).code).toBe(0);
  writeFileSync(session, `${written.trim()}x\n`);
  await expect(run(['get', 'demo', 's'], options)).rejects.toThrow('"session"');
});

test.each([
  ['led', 'replication: LEADER', [], /LINEARIZABLE write replaces/],
  ['newest', 'conflicts: LAST_WRITE_WINS', [], /keeps only the last write/],
  ['asked', '', ['--level', 'linearizable'], /LINEARIZABLE write replaces/],
])(
  'rejects a sibling that would replace the existing value: %s',
  async (name, settings, level, reason) => {
    await send(edge, `mutation { createKeyspace(input: { name: "${name}" ${settings} }) { id } }`);
    await run(['put', name, 'k', '5']);
    await expect(run(['put', name, 'k', '7', '--beside', ...level])).rejects.toThrow(reason);
    const file = join(folder, `${name}.jsonl`);
    writeFileSync(file, '{"key":"k","siblings":[{"value":2},{"value":1}]}');
    await expect(run(['import', name, file, ...level])).rejects.toThrow(reason);
    expect((await run(['get', name, 'k', '--value'])).out).toBe('5\n');
  },
);
