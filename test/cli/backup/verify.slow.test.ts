import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { UsageError } from '../../../src/app/cli/args.ts';
import { runAt } from '../../support/command.ts';
import { openSite, recorder, restore } from './cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-verify-'));
const [good, scratch] = [join(folder, 'good.backup'), join(folder, 'scratch.backup')];
const older = fileURLToPath(
  new URL('../../fixtures/backup-of-b7a170a/shop.backup', import.meta.url),
);
const sites = [];
const newSite = () => sites[sites.push(openSite()) - 1];

const linesOf = (file) => gunzipSync(readFileSync(file)).toString().trimEnd().split('\n');
const pack = (lines) => gzipSync(`${lines.join('\n')}\n`);
const verify = (input) => runAt({ origin: '' }, ['backup', 'verify', '-'], { input });

beforeAll(async () => {
  const source = newSite();
  for (const name of ['accounts', 'orders']) {
    await source.create(name);
    for (const key of ['a', 'b', 'c']) await source.put(name, key, '440517');
  }
  const record = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [] };
  await source.tenants.change('shop', () => ({ ...record, quota: {}, apiKeys: ['qk_1'] }));
  const key = { hash: 'h', tenant: 'shop', generation: 1, role: 'READER', createdAtMs: 6 };
  await source.apiKeys.change('qk_1', () => key);
  await writeBackup(good, { deployment: source, selection: {} }, recorder().ctx);
});
afterAll(async () => {
  for (const { assembled } of sites) await assembled.close();
  rmSync(folder, { recursive: true });
});

describe('backup verify', () => {
  test('lists the count and checksum of each keyspace', async () => {
    const { code, out } = await runAt({ origin: '' }, ['backup', 'verify', good]);
    expect(code).toBe(0);
    expect(out).toMatch(/\nshop\/accounts +3 +[0-9a-f]{64}\nshop\/orders +3 .*\n.* intact: 6 keys/);
  });

  test('rejects a file with any line removed, repeated or moved', async () => {
    const lines = linesOf(good);
    for (const [index, line] of lines.entries()) {
      const without = lines.toSpliced(index, 1);
      const moved = without.toSpliced((index + 1) % lines.length, 0, line);
      for (const damaged of [without, lines.toSpliced(index, 0, line), moved])
        await expect(verify(pack(damaged))).rejects.toThrow(/^Standard input /);
    }
  });

  test('rejects a file with a changed character anywhere, although gzip accepts it', async () => {
    const text = gunzipSync(readFileSync(good));
    for (let at = 0; at < text.length; at += 13) {
      const damaged = Buffer.from(text);
      damaged[at] ^= 1;
      await expect(verify(gzipSync(damaged))).rejects.toThrow(/^Standard input /);
    }
  });

  test.each([
    ['without one keyspace', () => pack(linesOf(good).toSpliced(3, 5)), 'has 3 keys, expected 6'],
    ['appended to itself', () => pack([...linesOf(good), ...linesOf(good)]), 'more data follows'],
    ['without its gzip trailer', () => readFileSync(good).subarray(0, -4), 'is truncated'],
    ['that was decompressed', () => gunzipSync(readFileSync(good)), 'compress it again'],
    ['that is an export', () => pack(['{"key":"a","value":1}']), 'no backup header'],
    ['that is one long line', () => gzipSync(Buffer.alloc(1e6, 'a')), 'longer than 4096'],
    ['that is empty', () => '', 'empty'],
  ])('names the cause for a file %s', async (_name, bytes, cause) => {
    await expect(verify(bytes())).rejects.toThrow(cause);
  });

  test.each([[['verify']], [['a', 'b']], [[folder]]])(
    'backup %j is a usage error',
    async (words) => {
      await expect(runAt({ origin: '' }, ['backup', ...words])).rejects.toThrow(UsageError);
    },
  );

  test('accepts a backup that was written to standard output', async () => {
    const { seen, ctx } = recorder();
    const chunks = [];
    ctx.streams.output.on('data', (chunk) => chunks.push(chunk));
    await writeBackup('-', { deployment: sites[0], selection: {} }, ctx);
    expect(seen.out).toBe('');
    expect((await verify(Buffer.concat(chunks))).out).toContain('intact: 6 keys');
  });
});

describe('restore', () => {
  const damagedAtEnd = () => {
    const lines = linesOf(good);
    return pack(lines.with(-3, lines.at(-3).replace('440517', '440597')));
  };

  test.each([
    ['a file', scratch],
    ['standard input', '-'],
  ])('from %s changes nothing if the last keyspace is damaged', async (_name, file) => {
    const site = newSite();
    await site.create('orders');
    await site.put('orders', 'live', '1');
    const input = damagedAtEnd();
    writeFileSync(scratch, input);
    for (const flags of [{}, { replace: true }, { keyspace: 'accounts' }])
      await expect(restore(file, site, flags, { input })).rejects.toThrow(
        /checksum of keyspace shop\/orders does not match\. Nothing was changed/,
      );
    expect(await site.assembled.directory.find('shop', 'accounts')).toBeUndefined();
    expect(await site.tenants.find('shop')).toBeUndefined();
    expect(await site.values('orders', 'live')).toEqual(['1']);
  });

  test('reads standard input, and leaves no copy behind', async () => {
    const site = newSite();
    const env = { TMPDIR: mkdtempSync(join(folder, 'tmp-')) };
    const { out } = await restore('-', site, { replace: true }, { input: readFileSync(good), env });
    expect([out, readdirSync(env.TMPDIR)]).toEqual(['Restored 6 keys.\n', []]);
  });

  test('writes what it verified, even if the file changes afterwards', async () => {
    const site = newSite();
    writeFileSync(scratch, readFileSync(good));
    const onVerified = () => writeFileSync(scratch, damagedAtEnd());
    await restore(scratch, site, { replace: true }, { onVerified });
    for (const key of ['a', 'b', 'c']) expect(await site.values('orders', key)).toEqual(['440517']);
  });

  test('without a temporary directory reads the file in place, and stops if it changes', async () => {
    const site = newSite();
    const env = { TMPDIR: join(folder, 'missing') };
    writeFileSync(scratch, readFileSync(good));
    const onVerified = () => writeFileSync(scratch, damagedAtEnd());
    await expect(restore(scratch, site, {}, { env, onVerified })).rejects.toThrow('changed after');
    expect(await site.assembled.directory.list('shop')).toEqual([]);
    await expect(restore('-', site, {}, { env, input: 'x' })).rejects.toThrow('Set TMPDIR');
    expect((await restore(good, site, {}, { env })).out).toBe('Restored 6 keys.\n');
  });
});

describe('a backup written by b7a170a', () => {
  test('is verified as far as it can be, and restored', async () => {
    const { code, out } = await verify(readFileSync(older));
    expect([code, out]).toEqual([0, expect.stringContaining('has no SHA-256 checksums')]);
    const site = newSite();
    expect((await restore(older, site)).out).toBe(
      'Restored 14 keys.\nDeleted or expired in the backup: 1 key.\n',
    );
    expect(await site.values('carts', 'k3')).toEqual(['3.50']);
    expect(await site.values('carts', 'conflict')).toEqual(['"two"', '"one"']);
    expect(await site.values('carts', 'lock')).toEqual(['"me"']);
    expect(await site.values('posts', 'first')).toEqual(['{"tags":["a","b"],"title":"Hello"}']);
    expect(await site.values('seen', 'ada')).toEqual(['2']);
    expect(await site.apiKeys.find('qk_1')).toMatchObject({ role: 'READER' });
  });

  test('is rejected with a flipped bit in its compressed data', async () => {
    const bytes = readFileSync(older);
    for (let at = 10; at < bytes.length; at += 29) {
      const damaged = Buffer.from(bytes);
      damaged[at] ^= 1;
      await expect(verify(damaged)).rejects.toThrow(/^Standard input /);
    }
  });

  test.each([
    ['a key is missing', (lines) => lines.toSpliced(6, 1), 'has 14 keys, expected 15'],
    ['a key took the place of another', (lines) => lines.with(6, lines[5]), 'repeated'],
    ['a keyspace line is missing', (lines) => lines.toSpliced(3, 1), 'outside any keyspace'],
    ['a value is cut', (lines) => lines.with(4, lines[4].replace('me', '')), 'cannot be decoded'],
  ])('is rejected if %s', async (_name, damage, cause) => {
    await expect(verify(pack(damage(linesOf(older))))).rejects.toThrow(cause);
  });
});
