import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { browserTest, launchBrowser, openPage } from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { runTab, waitForResult } from '../support/graphiql.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';

let edge: RealEdge;
beforeAll(async () => void (edge = await startRealEdge({}, { shared: true })));
afterAll(() => edge.close());

browserTest('GraphiQL writes, shows a conflict and subscribes without network access', async () => {
  const browser = await launchBrowser();
  try {
    const { page, blocked, problems } = await openPage(browser, edge);
    const sockets: string[] = [];
    page.on('websocket', (socket) => sockets.push(socket.url()));
    await page.goto(edge.url);

    await runTab(page, 'PutThenGet');
    await waitForResult(page, '"value": {', '"hello": "world"', '"level": "QUORUM"');
    await runTab(page, 'Conflict');
    await waitForResult(page, '"inConflict": true', '"apples"', '"pears"');
    await runTab(page, 'Changes');
    await waitForResult(page, '"__typename": "FeedBookmark"');
    await send(edge, 'mutation { put(keyspace: "demo", key: "seen-live", value: 42) { writeId } }');
    await waitForResult(page, '"key": "seen-live"', '"value": 42');

    expect(sockets).toEqual([edge.socketUrl]);
    expect({ blocked, problems }).toEqual({ blocked: [], problems: [] });
  } finally {
    await browser.close();
  }
});

test('the page is small, and its assets are cached indefinitely', async () => {
  const page = await fetch(edge.url, { headers: { accept: 'text/html' } });
  const html = await page.text();
  expect(html.length).toBeLessThan(2_000);
  expect(html).not.toMatch(/https?:\/\//);
  const paths = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path ?? '');
  expect(paths.length).toBeGreaterThan(2);
  for (const path of paths) {
    const file = await fetch(`${edge.origin}${path}`);
    expect([path, file.status, file.headers.get('cache-control')]).toEqual([
      path,
      200,
      'public, max-age=31536000, immutable',
    ]);
    await file.body?.cancel();
  }
});
