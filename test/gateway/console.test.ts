import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import { KeyspacesDocument } from '../../console/src/api/operations.generated.ts';
import { readTrustedDocuments } from '../../src/app/assembly/trusted-documents.ts';
import { createConsoleServer } from '../../src/api/gateway/console.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { createHttpServer } from '../support/http-server.ts';

let edge: MemoryEdge;
beforeAll(async () => {
  await updateConsole();
  edge = await startMemoryEdge();
});
afterAll(() => edge.close());

const filesOf = (page: string) =>
  [...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, at]) => at!);

test('the page loads only same-origin assets, and its policy allows nothing else', async () => {
  const response = await fetch(`${edge.origin}/console`);
  const page = await response.text();
  const policy = response.headers.get('content-security-policy')!;
  expect(policy).toContain("default-src 'none'");
  expect(policy).toContain("script-src 'self';");
  expect(policy).not.toMatch(/unsafe|data:|http/);
  expect(page).not.toMatch(/<script(?![^>]* src=)|<style| on\w+=/);
  const files = filesOf(page);
  expect(files).toHaveLength(3);
  for (const file of files) {
    const { status, headers } = await fetch(`${edge.origin}${file}`);
    expect([file, status]).toEqual([file, 200]);
    expect(headers.get('cache-control')).toContain('immutable');
  }
});

test('all scripts, styles and fonts together take at most 300 KB to download', async () => {
  const files = readdirSync('dist/console').filter((file) => /\.(js|css|woff2)$/.test(file));
  let bytes = 0;
  for (const file of files) {
    const response = await fetch(`${edge.origin}/console/${file}`);
    await response.arrayBuffer();
    expect([file, response.status]).toEqual([file, 200]);
    if (file.endsWith('.js')) expect(response.headers.get('content-encoding')).toBe('gzip');
    bytes += Number(response.headers.get('content-length'));
  }
  expect(bytes).toBeGreaterThan(50_000);
  expect(bytes).toBeLessThan(300_000);
});

test('unknown paths, including traversals, return 404', async () => {
  for (const path of ['/console/nothing.js', '/console/%2e%2e/main.js', '/consoles'])
    expect([path, (await fetch(`${edge.origin}${path}`)).status]).toEqual([path, 404]);
});

test('the console’s manifest works with required trusted documents', async () => {
  const secretHash = createHash('sha256').update('reader').digest('hex');
  const strict = await startMemoryEdge({
    authenticator: createAuthenticator({
      clock: systemClock,
      apiKeys: [{ tenant: 'demo', role: 'READER', secretHash }],
    }),
    documents: {
      trusted: 'required',
      documents: await readTrustedDocuments('dist/console/documents.json'),
    },
  });
  const headers = { authorization: 'Bearer reader' };
  const own = await send(strict, KeyspacesDocument.toString(), { headers });
  const other = await send(strict, '{ keyspaces { name } }', { headers });
  await strict.close();
  expect([own.code, other.code]).toEqual([undefined, 'FORBIDDEN']);
});

test('if the console is not built, the page explains how to build it', async () => {
  const nothing = mkdtempSync(join(tmpdir(), 'quorate-console-'));
  const console = createConsoleServer(nothing);
  const server = createHttpServer((request, response) => {
    void console.serve(request.url!, request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : 0;
  const response = await fetch(`http://127.0.0.1:${port}/console`);
  server.close();
  rmSync(nothing, { recursive: true });
  expect([response.status, await response.text()]).toEqual([
    503,
    expect.stringContaining('npm run'),
  ]);
});
