import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { runAt } from '../../support/command.ts';
import { defaultLimits, send, startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-safe-writes-'));
const path = (name) => join(folder, name);
let assembled, edge, direct;
/** Each hook runs in place of one call to the store through `edge`, and receives that call as a function. */
let hooks = { write: [], range: [] };
const hookKinds = { putMany: 'write', compareAndSet: 'write', range: 'range' };

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  const store = new Proxy(assembled.store, {
    get(target, name) {
      if (typeof target[name] !== 'function') return target[name];
      return (...args) => {
        const call = () => target[name](...args);
        const hook = hooks[hookKinds[name]]?.shift();
        return hook ? hook(call, args[1]) : call();
      };
    },
  });
  edge = await startMemoryEdge({ store: throughShorthands(store) });
  direct = await startMemoryEdge({ store: assembled.store });
});
afterEach(() => void (hooks = { write: [], range: [] }));
afterAll(async () => {
  await Promise.all([edge.close(), direct.close()]);
  await assembled.close();
  rmSync(folder, { recursive: true });
});

let keyspaces = 0;
async function createKeyspace(settings = '') {
  const name = `space${++keyspaces}`;
  await send(direct, `mutation { createKeyspace(input: { name: "${name}" ${settings} }) { id } }`);
  return name;
}
const run = (...words) => runAt(edge, words);
const load = (keyspace, input, ...options) =>
  runAt(edge, ['import', keyspace, ...options], { input });
const otherClient = (...words) => runAt(direct, words);
async function current(keyspace, key) {
  const query = `{ get(keyspace: "${keyspace}", key: "${key}") { entry { current { value expiresAt siblings { value expiresAt } } } } }`;
  const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const response = await fetch(direct.url, { ...request, body: JSON.stringify({ query }) });
  return (await response.json()).data.get.entry.current;
}
const valuesOf = async (...args) =>
  (await current(...args)).siblings.map(({ value }) => value).toSorted();
const overloaded = () => Promise.reject(new StoreError('OVERLOADED', 'busy', { retryAfterMs: 1 }));
const uncertain = () =>
  Promise.reject(new StoreError('WRITE_UNCERTAIN', 'lost', { retryAfterMs: 1 }));
const row = '{"key":"k","value":"file"}';

const linearizable = [
  ['LEADER', 'replication: LEADER', []],
  ['LEADER with strictContext', 'replication: LEADER, strictContext: true', []],
  ['LINEARIZABLE', '', ['--level', 'linearizable']],
  ['LINEARIZABLE with strictContext', 'strictContext: true', ['--level', 'linearizable']],
  ['LEADER and MERGE', 'replication: LEADER, conflicts: MERGE', []],
  ['strict MERGE', 'replication: LEADER, conflicts: MERGE, strictContext: true', []],
];

describe.each([
  ['a new key', false],
  ['an existing key', true],
])('another client writes %s after the import has read it', (_name, exists) => {
  async function race(settings, options, next) {
    const keyspace = await createKeyspace(settings);
    if (exists) await otherClient('put', keyspace, 'k', '"old"');
    hooks.write.push(async (call) => {
      await otherClient('put', keyspace, 'k', '"other"');
      return (next ?? call)();
    });
    return { keyspace, ...(await load(keyspace, row, ...options)) };
  }

  test.each(linearizable)(
    '%s: the row is reported and not written',
    async (_kind, settings, options) => {
      const { keyspace, code, out, err } = await race(settings, options);
      expect([code, JSON.parse(out)]).toMatchObject([4, { written: 0, conflicts: 1 }]);
      expect(err).toContain('Line 1: not written, because another client changed key "k"');
      expect(await valuesOf(keyspace, 'k')).toEqual(['other']);
      expect((await load(keyspace, row, ...options)).code).toBe(0);
      expect(await valuesOf(keyspace, 'k')).toEqual(['file']);
    },
  );

  test.each([
    ['SIBLINGS', '', undefined],
    ['SIBLINGS, with a retry', '', uncertain],
    ['MERGE', 'conflicts: MERGE', undefined],
  ])('%s: both versions are preserved and reported', async (_kind, settings, next) => {
    const { keyspace, err } = await race(settings, [], next);
    expect(await valuesOf(keyspace, 'k')).toEqual(['file', 'other']);
    expect(err).toContain('another client wrote key "k"');
  });

  test('LAST_WRITE_WINS: a retry does not replace the other write', async () => {
    const { keyspace, code } = await race('conflicts: LAST_WRITE_WINS', [], overloaded);
    expect([code, await valuesOf(keyspace, 'k')]).toEqual([4, ['other']]);
  });
});

describe('a write is applied but reported as uncertain', () => {
  const kinds = [
    ['SIBLINGS', ''],
    ['MERGE', 'conflicts: MERGE'],
    ['LEADER', 'replication: LEADER'],
    ['LEADER with strictContext', 'replication: LEADER, strictContext: true'],
    ['LAST_WRITE_WINS', 'conflicts: LAST_WRITE_WINS'],
  ];

  test.each(kinds)(
    '%s: the retry repeats it exactly, and it counts once',
    async (_kind, settings) => {
      const keyspace = await createKeyspace(settings);
      const sent = [];
      hooks.write.push(
        (call, args) => (sent.push(args), call().then(uncertain)),
        (call, args) => (sent.push(args), call()),
      );
      const { code, out } = await load(
        keyspace,
        '{"key":"k","value":1,"expiresAt":' + (Date.now() + 3_600_000) + '}',
      );
      expect([code, JSON.parse(out).written, await valuesOf(keyspace, 'k')]).toEqual([0, 1, [1]]);
      expect(sent[1]).toEqual(sent[0]);
      expect(JSON.stringify(sent[0])).toContain('"idempotencyKey":"import-');
    },
  );

  test.each(kinds)('%s: the retry does not undo a later deletion', async (_kind, settings) => {
    const keyspace = await createKeyspace(settings);
    hooks.write.push(async (call) => {
      await call();
      await otherClient('delete', keyspace, 'k');
      return uncertain();
    });
    await load(keyspace, row);
    expect(await valuesOf(keyspace, 'k')).toEqual([]);
  });
});

test('a weaker level in a LEADER keyspace is rejected, not run as an unconditional put', async () => {
  const keyspace = await createKeyspace('replication: LEADER');
  await expect(load(keyspace, row, '--level', 'quorum')).rejects.toThrow('LEVEL_NOT_ALLOWED');
});

test('--level one writes without an idempotency key when there is no majority', async () => {
  const keyspace = await createKeyspace();
  const minority = (call, { items }) =>
    items[0].idempotencyKey === undefined
      ? call()
      : Promise.reject(new StoreError('QUORUM_UNAVAILABLE', 'one replica', { retryAfterMs: 1 }));
  hooks.write.push(minority, minority, minority);
  await load(keyspace, row, '--level', 'one');
  expect([hooks.write.length, await valuesOf(keyspace, 'k')]).toEqual([1, ['file']]);
});

describe('expiry', () => {
  const secondsBetween = (a, b) => Math.abs(Date.parse(a) - Date.parse(b)) / 1_000;

  test('each version of a key in conflict keeps its own through export and import', async () => {
    const [from, to] = [await createKeyspace(), await createKeyspace()];
    await otherClient('put', from, 'k', '1', '--ttl', '5000');
    await otherClient('put', from, 'k', '2', '--beside');
    await otherClient('put', from, 'k', '3', '--beside', '--ttl', '9000');
    await load(to, (await run('export', from)).out);
    const expiries = async (keyspace) =>
      Object.fromEntries(
        (await current(keyspace, 'k')).siblings.map((one) => [one.value, one.expiresAt]),
      );
    const [before, after] = [await expiries(from), await expiries(to)];
    expect(after[2]).toBeNull();
    for (const value of [1, 3])
      expect(secondsBetween(before[value], after[value])).toBeLessThan(60);
    expect((await run('export', from, '--format', 'csv')).out).toContain(`k,3,${before[3]}`);
    expect(JSON.parse((await load(from, (await run('export', from)).out)).out).written).toBe(0);
  });

  test('a sibling that has expired is left out', async () => {
    const keyspace = await createKeyspace();
    await load(
      keyspace,
      '{"key":"k","siblings":[{"value":1,"expiresAt":"2001-01-01T00:00:00Z"},{"value":2}]}',
    );
    expect(await valuesOf(keyspace, 'k')).toEqual([2]);
  });

  test.each(['', 'conflicts: MERGE', 'replication: LEADER', 'conflicts: LAST_WRITE_WINS'])(
    'a row without an expiry keeps it, and removing it is reported: %s',
    async (settings) => {
      const keyspace = await createKeyspace(settings);
      const removals = [[row, '--clear-expiry'], ['key,value,expiresAt\nk,file,\n']];
      for (const removal of removals) {
        await otherClient('put', keyspace, 'k', '"old"', '--ttl', '5000');
        const { expiresAt } = await current(keyspace, 'k');
        expect((await load(keyspace, row)).err).toContain('keeping the expiry of key "k"');
        const kept = await current(keyspace, 'k');
        expect(kept.value).toBe('file');
        expect(secondsBetween(kept.expiresAt, expiresAt)).toBeLessThan(60);
        expect((await load(keyspace, ...removal)).err).toContain('removing the expiry of key "k"');
        expect((await current(keyspace, 'k')).expiresAt).toBeNull();
      }
    },
  );
});

describe('MERGE', () => {
  test.each([
    ['CSV', 'id,z,a\np,7.50,x\n', ['--key', 'id']],
    [
      'JSON with spaces and escapes',
      '{"key":"p","value":{"z": [{"b":1, "a":"\\u00e9"}], "a": {}}}',
      [],
    ],
    ['siblings', '{"key":"p","siblings":[{"value":{"z":1}},{"value":{"a":2}}]}', []],
  ])('a repeated import of %s writes nothing', async (_name, input, options) => {
    const keyspace = await createKeyspace('conflicts: MERGE');
    await load(keyspace, input, ...options);
    expect(Object.keys((await current(keyspace, 'p')).value)).toEqual(
      expect.arrayContaining(['a', 'z']),
    );
    expect(JSON.parse((await load(keyspace, input, ...options)).out)).toMatchObject({
      written: 0,
      kept: 1,
    });
  });

  test('siblings that disagree about a member are rejected', async () => {
    const input = '{"key":"p","siblings":[{"value":{"a":1}},{"value":{"a":2}}]}';
    await expect(load(await createKeyspace('conflicts: MERGE'), input)).rejects.toThrow(
      'Line 1: the key has 2 siblings',
    );
  });
});

describe('faults', () => {
  const manyRows = Array.from({ length: 1_600 }, (_, index) => `k${index},${index}\n`).join('');

  test('an error at the end of a file, or a bad gzip checksum, stops the import before any write', async () => {
    const keyspace = await createKeyspace();
    writeFileSync(path('cut.csv'), `key,value\n${manyRows}last`);
    await expect(run('import', keyspace, path('cut.csv'))).rejects.toThrow('Line 1602');
    const damaged = gzipSync(`key,value\n${manyRows.repeat(40)}`, { level: 0 });
    damaged[damaged.indexOf('k7,7') + 3] = '8'.charCodeAt(0);
    writeFileSync(path('damaged.gz'), damaged);
    await expect(run('import', keyspace, path('damaged.gz'))).rejects.toThrow('damaged');
    expect((await run('range', keyspace)).out).toBe('');
  });

  test('a row that makes the gateway reject the whole request is named', async () => {
    const input = `${row}\n{"key":"far","value":1,"expiresAt":"9999-12-31T00:00:00Z"}\n{"key":"z","value":1}`;
    await expect(load(await createKeyspace(), input)).rejects.toThrow(/^Line 2: /);
  });

  test('a batch that exceeds the body limit is split', async () => {
    const keyspace = await createKeyspace();
    const small = await startMemoryEdge({
      store: assembled.store,
      limits: { ...defaultLimits, bodyBytes: 8_000 },
    });
    const input = `key,value\n${[...'abcdefgh'].map((key) => `${key},${'語'.repeat(900)}\n`).join('')}`;
    const { out } = await runAt(small, ['import', keyspace], { input }).finally(() =>
      small.close(),
    );
    expect(JSON.parse(out).written).toBe(8);
  });

  test('skipped rows are counted, and only the first ten are listed', async () => {
    const { out, err } = await load(await createKeyspace(), 'key,value\n'.repeat(13));
    expect(JSON.parse(out).skipped).toBe(12);
    expect(err.match(/repeated header/g)).toHaveLength(10);
    expect(err).toContain('12 skipped rows');
  });
});

describe('export', () => {
  test.each([
    ['a.CSV', '\ufeffkey,value,expiresAt\r\nk,file,\r\n'],
    ['a.tsv', '\ufeffkey\tvalue\texpiresAt\r\nk\tfile\t\r\n'],
    ['a.csv.GZ', '\ufeffkey,value,expiresAt\r\nk,file,\r\n'],
    ['a.gz', `${row}\n`],
  ])('%s is written in the format of its extension and can be imported', async (name, content) => {
    const keyspace = await createKeyspace();
    await load(keyspace, row);
    await run('export', keyspace, path(name));
    const bytes = readFileSync(path(name));
    expect(String(/gz$/i.test(name) ? gunzipSync(bytes) : bytes)).toBe(content);
    expect(JSON.parse((await run('import', keyspace, path(name))).out).kept).toBe(1);
  });

  test.each(['a.xlsx', 'a.jsonl.zst', 'a.tar.gz'])('%s is rejected', async (name) => {
    await expect(run('export', await createKeyspace(), path(name))).rejects.toThrow(
      'Cannot write a .',
    );
    expect(existsSync(path(`${name}.part`))).toBe(false);
  });

  test('an indented value takes one line, and importing it again changes nothing', async () => {
    const keyspace = await createKeyspace();
    const body =
      '{"query":"mutation ($v: JSON!) { put(keyspace: \\"' +
      keyspace +
      '\\", key: \\"k\\", value: $v) { writeId } }","variables":{"v":{\r\n  "a b": [\n 1.0 ]\n}}}';
    await fetch(direct.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    const { out } = await run('export', keyspace);
    expect(out).toBe('{"key":"k","value":{"a b":[1.0]}}\n');
    expect((await run('export', keyspace, '--format', 'csv')).out.split('\n')).toHaveLength(3);
    expect(JSON.parse((await load(keyspace, out)).out).kept).toBe(1);
  });

  test('a compressed export resumes', async () => {
    const keyspace = await createKeyspace();
    await load(
      keyspace,
      `key,value\n${Array.from({ length: 520 }, (_, index) => `k${index},1\n`).join('')}`,
    );
    hooks.range.push(
      (call) => call(),
      () => Promise.reject(new StoreError('FORBIDDEN', 'interrupted')),
    );
    await expect(run('export', keyspace, path('r.jsonl.gz'))).rejects.toThrow('interrupted');
    await run('export', keyspace, path('r.jsonl.gz'), '--resume');
    expect(String(gunzipSync(readFileSync(path('r.jsonl.gz'))))).toBe(
      (await run('export', keyspace)).out,
    );
  });
});
