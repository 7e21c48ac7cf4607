import { afterAll, expect, test } from '@jest/globals';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { runAt } from '../support/command.ts';
import { send, startMemoryEdge } from '../support/edge.ts';
import { memoryTenants } from '../support/memory-records.ts';
import { connectSocket } from '../support/socket.ts';

const dayMs = 86_400_000;
let skippedMs = 0;
const clock = { ...systemClock, nowMs: () => Date.now() + skippedMs };
const tenants = memoryTenants({ keyspaces: async () => [] }, clock);
const authenticator = createAuthenticator({
  ...{ clock, apiKeys: [] },
  anonymousTenant: 'demo',
  directory: tenants,
});
const edge = await startMemoryEdge({ tenants, authenticator });
afterAll(() => edge.close());

const subscription = 'subscription { changes(keyspace: "demo") { __typename } }';

test('an expired API key fails over HTTP, ends its open streams, and is listed as expired', async () => {
  await tenants.create('demo', {});
  const { data } = await send(
    edge,
    'mutation($at: DateTime) { createApiKey(tenant: "demo", role: READER, name: "till", expiresAt: $at) { secret apiKey { expired } } }',
    { variables: { at: new Date(Date.now() + dayMs).toISOString() } },
  );
  expect(data.createApiKey.apiKey.expired).toBe(false);
  const headers = { authorization: `Bearer ${data.createApiKey.secret}` };
  const query = async () => (await send(edge, '{ caller { role } }', { headers })).code;
  // The second request uses the cache of verified keys.
  expect([await query(), await query()]).toEqual([undefined, undefined]);
  const socket = await connectSocket(edge, headers);
  const stream = await fetch(edge.url, {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/json', accept: 'text/event-stream' },
    body: JSON.stringify({ query: subscription }),
  });
  expect(stream.status).toBe(200);

  skippedMs = dayMs;
  expect(await query()).toBe('UNAUTHENTICATED');
  expect(await socket.closed).toBe(4403);
  expect(await stream.text()).toContain('The credential has expired.');
  await expect(connectSocket(edge, headers)).rejects.toThrow('the socket closed');
  const { out } = await runAt(edge, ['tenant', 'key', 'list', 'demo']);
  expect(out).toMatch(/ expired \S+ +till\n/);
});
