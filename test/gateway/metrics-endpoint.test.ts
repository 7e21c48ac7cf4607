import { afterEach, expect, test } from '@jest/globals';
import { startMemoryEdge } from '../support/edge.ts';

let edge;
afterEach(() => edge.close());

test('with a token, /metrics needs it and the health checks do not', async () => {
  const metricsToken = 'a-token-for-the-scraper';
  edge = await startMemoryEdge({ metricsToken });
  const get = (path, headers = {}) => fetch(edge.origin + path, { headers });
  const anonymous = await get('/metrics');
  expect([anonymous.status, anonymous.headers.get('www-authenticate')]).toEqual([401, 'Bearer']);
  expect((await get('/metrics', { authorization: 'Bearer wrong' })).status).toBe(401);
  const allowed = await get('/metrics', { authorization: `Bearer ${metricsToken}` });
  expect(await allowed.text()).toContain('quorate_requests_total');
  expect((await get('/readyz')).status).toBe(200);
});

test('a worker that cannot get the sum responds with 503, not with its own counters', async () => {
  edge = await startMemoryEdge({ metricsText: async () => undefined });
  expect((await fetch(`${edge.origin}/metrics`)).status).toBe(503);
});
