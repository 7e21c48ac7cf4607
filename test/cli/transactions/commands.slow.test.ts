import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openSite } from '../backup/cluster.ts';
import { faults, startLossyGateway } from '../lossy-gateway.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-transact-'));
let assembled, edge, proxy;
const fastClock = { ...systemClock, sleep: async () => undefined };
const run = (words, options?) => runAt(proxy, words, { clock: fastClock, ...options });
const transact = (input, ...flags) => run(['transact', '-', ...flags], { input });
const stored = async (keyspace, key) => (await run(['get', keyspace, key, '--value'])).out.trim();

beforeAll(async () => {
  ({ assembled } = openSite());
  edge = await startMemoryEdge({ store: assembled.store });
  proxy = await startLossyGateway(edge);
  await run(['keyspace', 'create', 'bank', '--replication', 'LEADER']);
  await run(['keyspace', 'create', 'counts', '--replication', 'LEADER', '--conflicts', 'MERGE']);
});
afterAll(async () => {
  proxy.close();
  await edge.close();
  await assembled.close();
  rmSync(directory, { recursive: true });
});

/** Creates two keys under `name`, unless the first exists. */
const creation = (name) => `{
  "checks": [{ "keyspace": "bank", "key": "${name}/a", "expect": { "absent": true } }],
  "writes": [
    { "put": { "keyspace": "bank", "key": "${name}/a", "ttlSeconds": null, "value": {
      "id": 9007199254740993, "name": "Zoë  B", "n": [1.0, 1e400]
    } } },
    { "put": { "keyspace": "bank", "key": "${name}/b", "value": 2 } }
  ]
}`;
const created = '{"id":9007199254740993,"name":"Zoë  B","n":[1.0,1e400]}';

test('transact exits with 0 if it was applied, and with 3 if a check failed', async () => {
  const first = await transact(creation('codes'));
  expect(first.code).toBe(0);
  expect(JSON.parse(first.out)).toMatchObject({ applied: true, entries: [{}, { value: 2 }] });
  const second = await transact(creation('codes'));
  expect(second.code).toBe(3);
  expect(JSON.parse(second.out).failed).toEqual([{ keyspace: 'bank', key: 'codes/a' }]);
});

test('snapshot prints exact values, and contexts that transact accepts', async () => {
  await transact(creation('read'));
  const words = ['snapshot', 'bank/read/a', 'counts/none'];
  expect((await run(words, { columns: 80 })).out).toBe(
    `bank/read/a  ${created}\ncounts/none  (does not exist)\n`,
  );
  const [{ keyspace, key, context }] = JSON.parse((await run(words)).out).entries;
  const checks = [{ keyspace, key, expect: { context } }];
  const input = JSON.stringify({ checks, writes: [{ delete: { keyspace, key } }] });
  expect([(await transact(input)).code, (await transact(input)).code]).toEqual([0, 3]);
  await expect(run(['snapshot', 'bank', 'ada'])).rejects.toThrow(/Expected KEYSPACE\/KEY/);
});

test('the command that a refused keyspace suggests works', async () => {
  await run(['keyspace', 'create', 'plain']);
  const input = creation('fix').replaceAll('bank', 'plain');
  const { message } = await transact(input).catch((error) => error);
  const [, command] = /quorate (keyspace update [\w -]+ LINEARIZABLE)/.exec(message);
  expect((await run(command.split(' '))).code).toBe(0);
  expect((await transact(input)).code).toBe(0);
});

describe('an idempotency key', () => {
  const count = (key) => {
    const changes = [{ increment: { path: '/n', by: 1 } }];
    const update = (suffix) => ({ update: { keyspace: 'counts', key: key + suffix, changes } });
    return JSON.stringify({ writes: [update(''), update('-too')] });
  };

  test.each(['lostResponse', 'lostRequest', 'uncertain'])(
    'applies once after %s',
    async (fault) => {
      proxy.intercept(faults[fault]);
      expect((await transact(count(fault))).code).toBe(0);
      expect([proxy.pending, await stored('counts', fault)]).toEqual([[], '{"n":1}']);
    },
  );

  test('is printed after an unknown outcome, and makes a second run safe', async () => {
    for (let attempt = 0; attempt < 3; attempt++) proxy.intercept(faults.lostResponse);
    // Each delay uses up the time that the command has to learn the outcome.
    let nowMs = 0;
    const clock = {
      ...fastClock,
      monotonicMs: () => nowMs,
      sleep: async () => void (nowMs += 60_000),
    };
    const failure = run(['transact', '-'], { input: count('again'), clock });
    const { message } = await failure.catch((error) => error);
    const option = /--idempotency-key \S+/.exec(message)[0].split(' ');
    expect((await transact(count('again'), ...option)).code).toBe(0);
    expect(await stored('counts', 'again')).toBe('{"n":1}');
    await transact(count('again'));
    expect(await stored('counts', 'again')).toBe('{"n":2}');
  });
});

describe('a file', () => {
  test.each(
    [
      ['clean', (text) => text],
      ['bom', (text) => `\ufeff${text}\n\n`],
      ['crlf', (text) => `${text}\n`.replaceAll('\n', '\r\n')],
      ['cr', (text) => text.replaceAll('\n  ', '\r\t')],
      ['utf-16le', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
      ['utf-16be', (text) => Buffer.from(text, 'utf16le').swap16()],
      ['windows-1252', (text) => Buffer.from(text, 'latin1'), ['--encoding', 'windows-1252']],
    ].map(([name, save, flags = []]) => [name, save, flags]),
  )('saved as %s stores the same value', async (name, save, flags) => {
    const path = join(directory, `${name}.json`);
    writeFileSync(path, save(creation(name)));
    expect((await run(['transact', path, ...flags])).code).toBe(0);
    expect(await stored('bank', `${name}/a`)).toBe(created);
  });

  const edited = (from, to) => creation('bad').replace(from, to);
  const increment = (by) =>
    `{"writes":[{"update":{"keyspace":"counts","key":"k","changes":[{"increment":{"path":"/n","by":${by}}}]}}]}`;

  test.each([
    ['stdin is empty', '\n'],
    ['stdin: Line 5: the file is not valid UTF-8', Buffer.from(creation('bad'), 'latin1')],
    [
      'stdin:2:3: The top level has the unknown member "check". Expected: checks,',
      edited('checks', 'check'),
    ],
    [
      'stdin:3:3: The top level has the member "checks" twice',
      edited('"writes"', '"checks": [], "writes"'),
    ],
    ['stdin:4:52: writes[0].put has the unknown member "ttl"', edited('ttlSeconds', 'ttl')],
    ['writes[0].put.ttlSeconds must be a whole number of seconds; got "5"', edited('null', '"5"')],
    ['writes[1].put.key must be a string in double quotes; got 7', edited('"bad/b"', '7')],
    ['writes[1].put.value must be JSON other than null', edited('"value": 2', '"value": null')],
    ['writes[1].put needs the member "value"', edited(', "value": 2', '')],
    ['checks[0].expect needs exactly one of', edited('true', 'true, "value": 1')],
    ['increment.by must be a number that a 64-bit float holds', increment('9007199254740993')],
    ['stdin:1:1: The top level must be an object', '[]'],
    ['stdin:8:3: Remove the comma before "]"', edited('2 } }', '2 } },')],
    ['stdin:7:5: Expected "," or "]"; got {', edited('} } },', '} } }')],
    ['JSON does not allow comments', edited('\n', ' // pay\n')],
    ['Strings need straight double quotes', edited('"checks"', '“checks”')],
    ['such as a non-breaking space', edited('  "checks"', '\u00a0"checks"')],
    ['A string must end on its line', edited('Zoë', 'C:\\users')],
    ['stdin:8:4: Expected "," or "}", but the file ends', creation('bad').slice(0, -1)],
    ['A file holds one transaction', creation('bad').repeat(2)],
  ])('is refused before any request: %s', async (message, input) => {
    const sent = proxy.requests.length;
    const error = await transact(input).catch((thrown) => thrown);
    expect([error.name, error.message]).toEqual(['UsageError', expect.stringContaining(message)]);
    expect(proxy.requests).toHaveLength(sent);
  });
});
