import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { encodeRecord, toAuditRecord } from '../../src/security/audit/audit-record.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { send, startMemoryEdge } from '../support/edge.ts';
import { memoryAudit, MemoryLog, memoryTenants } from '../support/memory-records.ts';
import { createMemoryStore } from '../support/memory-store.ts';

const apiKeys = [
  { name: 'operator', role: 'OPERATOR' },
  { name: 'limited', role: 'ADMIN', keyspaces: ['carts', 'shop-*'] },
  { name: 'writer', role: 'WRITER', keyspaces: ['carts'] },
].map((key) => ({
  ...key,
  tenant: 'acme',
  secretHash: createHash('sha256').update(key.name).digest('hex'),
}));

let edge;
const entries = new MemoryLog();
const audit = memoryAudit(entries);
const as = (credential, query, variables?) =>
  send(edge, query, { headers: { authorization: `Bearer ${credential}` }, variables });
const createKey = (keyspaces) =>
  as(
    'operator',
    `mutation { createApiKey(tenant: "acme", role: READER, keyspaces: ${keyspaces}) { secret } }`,
  );

beforeAll(async () => {
  const tenants = memoryTenants(createMemoryStore().store);
  await tenants.tenants.ensure('acme');
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys, directory: tenants });
  edge = await startMemoryEdge({ authenticator, audit, tenants, mode: 'serve' });
  for (const name of ['carts', 'secret-a', 'shop-eu', 'secret-b'])
    await as('operator', `mutation { createKeyspace(input: { name: "${name}" }) { name } }`);
  await as('operator', 'mutation { dropKeyspace(name: "secret-b") }');
  await as('writer', '{ keyspace(name: "secret-c") { name } }');
  await createKey('["carts", "secret-d"]');
  await createKey('["shop-us-*"]');
  await audit.flush();
});
afterAll(() => edge.close());

/** Resolves to the targets on each page, as text. */
async function pagesOf(credential, first) {
  const query = `query ($first: Int, $after: Cursor) { auditLog(first: $first, after: $after) {
    nodes { target { value } } pageInfo { hasNextPage endCursor } } }`;
  const pages = [];
  for (let after = null, more = true; more;) {
    const { nodes, pageInfo } = (await as(credential, query, { first, after })).data.auditLog;
    pages.push(nodes.map(({ target }) => target.map(({ value }) => value).join(' ')));
    ({ hasNextPage: more, endCursor: after } = pageInfo);
  }
  return pages;
}

test('the audit log shows a limited ADMIN only its own keyspaces, in full pages', async () => {
  const all = (await pagesOf('operator', 3)).flat();
  expect(all.filter((text) => text.includes('secret'))).toHaveLength(5);
  const visible = all.filter((text) => !text.includes('secret'));
  expect(visible).toHaveLength(3);
  expect(await pagesOf('limited', 2)).toEqual([visible.slice(0, 2), visible.slice(2)]);
});

test('the list of API keys does not name other keyspaces either', async () => {
  const query = '{ tenant { apiKeys { keyspaces } } }';
  expect((await as('operator', query)).data.tenant.apiKeys).toHaveLength(2);
  expect((await as('limited', query)).data.tenant.apiKeys).toEqual([{ keyspaces: ['shop-us-*'] }]);
});

test('a long run of hidden records gives an empty page whose cursor continues', async () => {
  const event = { action: 'Mutation.dropKeyspace', target: { name: 'secret' }, outcome: 'OK' };
  const record = encodeRecord(toAuditRecord({ tenant: 'acme', actor: 'x' }, event, 0));
  for (let n = 0; n < 5_001; n += 1) await entries.append('acme', record);
  expect((await pagesOf('limited', 50)).map((page) => page.length)).toEqual([0, 3]);
});

test('an API key that can match no keyspace is rejected', async () => {
  expect((await createKey('["_carts"]')).code).toBe('BAD_USER_INPUT');
});
