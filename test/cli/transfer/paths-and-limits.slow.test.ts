import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { checkOutputFile } from '../../../src/app/cli/file-paths.ts';
import { runAt } from '../../support/command.ts';
import { send, startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-paths-'));
const path = (name) => join(folder, name);
let assembled, edge;

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  edge = await startMemoryEdge({ store: assembled.store });
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
  rmSync(folder, { recursive: true });
});

let keyspaces = 0;
async function createKeyspace(settings = '') {
  const name = `space${++keyspaces}`;
  await send(edge, `mutation { createKeyspace(input: { name: "${name}" ${settings} }) { id } }`);
  return name;
}
const run = (...words) => runAt(edge, words);
function load(keyspace, content, ...options) {
  writeFileSync(path('input'), content);
  return run('import', keyspace, path('input'), ...options);
}
async function keysOf(keyspace) {
  const { out } = await run('export', keyspace);
  return [...out.matchAll(/^\{"key":"([^"]*)"/gm)].map(([, key]) => key);
}

describe('a row that exceeds a gateway limit', () => {
  const rows = Array.from({ length: 600 }, (_, index) => `k${index},1,\n`).join('');

  test.each([
    [`big,${'é'.repeat(50)},`, /^Line 602: the value must be at most 100 bytes.*got 102/],
    ['late,1,9999-12-31T23:59:59Z', /^Line 602: the expiry must be at most 10 years.*9999-12-31/],
  ])('stops the import before any write: %s', async (row, message) => {
    const keyspace = await createKeyspace('maxValueBytes: 100');
    await expect(load(keyspace, `key,value,expiresAt\n${rows}${row}\n`)).rejects.toThrow(message);
    expect(await keysOf(keyspace)).toEqual([]);
  });

  test('a value of exactly the limit is imported', async () => {
    const keyspace = await createKeyspace('maxValueBytes: 100');
    await load(keyspace, `key,value\nbig,${'é'.repeat(49)}\n`);
    expect(await keysOf(keyspace)).toEqual(['big']);
  });
});

describe('reports', () => {
  test('a title of two cells may precede an empty line and a header with years', async () => {
    const keyspace = await createKeyspace();
    await load(keyspace, 'Sales,Q1\n\nid,2025,2026\na,2,3\n', '--key', 'id');
    expect(await keysOf(keyspace)).toEqual(['a']);
  });

  test.each(['Total (2 items)', 'Total EUR', 'North Total'])(
    'the row "%s" is reported, or skipped on request, only if it holds a sum',
    async (label) => {
      const [report, data] = [await createKeyspace(), await createKeyspace()];
      const content = `id,n,m\na,1,1\nb,2,1\n${label},3,\n`;
      const { err } = await load(await createKeyspace(), content, '--key', 'id');
      expect(err).toContain(`Line 4: the row "${label}" is imported as data. Pass --totals skip`);
      await load(report, content, '--key', 'id', '--totals', 'skip');
      expect(await keysOf(report)).toEqual(['a', 'b']);
      await load(data, `id,n,m\na,1,1\nb,2,1\n${label},7,\n`, '--key', 'id', '--totals', 'skip');
      expect(await keysOf(data)).toEqual([label, 'a', 'b']);
    },
  );

  test.each(['2026-02-31', '2026-01-01 25:61'])(
    'the invalid ISO date %s is rejected in a column of dates',
    async (cell) => {
      const keyspace = await createKeyspace();
      const content = `id,at\na,2026-01-01 10:00\nb,${cell}\n`;
      await expect(load(keyspace, content, '--key', 'id', '--dates', 'at=ymd')).rejects.toThrow(
        /^Line 3: column "at"/,
      );
      await load(keyspace, content, '--key', 'id');
      expect(await keysOf(keyspace)).toEqual(['a', 'b']);
    },
  );
});

describe('file arguments', () => {
  test('export writes "-" to standard output', async () => {
    const keyspace = await createKeyspace();
    await run('put', keyspace, 'a', '1');
    expect((await run('export', keyspace, '-')).out).toBe('{"key":"a","value":1}\n');
  });

  test('export replaces neither a named pipe nor a directory', async () => {
    const keyspace = await createKeyspace();
    execFileSync('mkfifo', [path('pipe')]);
    for (const file of [path('pipe'), folder])
      await expect(run('export', keyspace, file)).rejects.toThrow('is not a regular file');
    expect(statSync(path('pipe')).isFIFO()).toBe(true);
    expect(readdirSync(folder)).not.toContain('pipe.part');
  });

  test('a file descriptor path is rejected as output, even if redirected to a file', () => {
    for (const file of ['/dev/stdout', '/dev/fd/987', '/proc/self/fd/987'])
      expect(() => checkOutputFile(file)).toThrow('Use "-"');
  });

  test.each([
    [['export', 'any', path('no/x.csv')], `the directory ${path('no')} does not exist`],
    [['backup', path('no/x')], `the directory ${path('no')} does not exist`],
    [['import', 'any', path('absent')], 'the file does not exist'],
    [['import', 'any', folder], 'it is a directory'],
    [['put', 'any', 'a', '--file', path('absent')], 'the file does not exist'],
  ])('a wrong path is explained: %#', async (words, message) => {
    const args = words[0] === 'backup' ? [...words, '--data-dir', folder] : words;
    await expect(run(...args)).rejects.toThrow(message);
  });

  test('import suggests restore for a backup file', async () => {
    const backup = gzipSync('{"backup":{"format":1,"begunAt":"2026-01-01T00:00:00.000Z"}}\n');
    await expect(load(await createKeyspace(), backup)).rejects.toThrow('quorate restore');
  });
});
