import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { capturedLog } from '../support/captured-log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { generousTimeouts } from '../support/timeouts.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';
import { keyPair, signToken, startProvider } from '../tenancy/mock-provider.ts';

const key = keyPair('k');
const operator = 'the-key-of-the-operator';
const { log, lines } = capturedLog();
const gateways = [];
let cluster, mock, issuer, one, two;

async function start(auth = {}) {
  const secretHash = createHash('sha256').update(operator).digest('hex');
  const settings = {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    timeouts: generousTimeouts,
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ tenant: 'house', role: 'OPERATOR', secretHash }], ...auth },
  };
  const gateway = await startGateway({ config: checkConfig(settings, 'test'), log, mode: 'serve' });
  gateways.push(gateway);
  return addresses(gateway.port);
}

beforeAll(async () => {
  [cluster, mock] = await Promise.all([startTestCluster({ shared: true }), startProvider()]);
  issuer = mock.publish('/', [key.jwk]);
  [one, two] = [await start(), await start()];
});
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.drain()));
  mock.close();
  await cluster.stop();
});

const bearer = (secret) => ({ authorization: `Bearer ${secret}` });
const ask = (edge, secret, query, variables?) =>
  send(edge, query, { headers: bearer(secret), variables });
async function dataOf(...args) {
  const { data, errors } = await ask(...args);
  expect(errors).toBeUndefined();
  return data;
}
const callerAt = (edge, secret) =>
  eventually(async () => (await dataOf(edge, secret, '{ caller { tenant role sub } }')).caller);
const expectRejected = (edge, secret) =>
  eventually(async () => expect((await ask(edge, secret, '{ caller { sub } }')).status).toBe(401));
const createTenant = (name, identityProviders?) =>
  dataOf(
    one,
    operator,
    'mutation ($input: CreateTenantInput!) { createTenant(input: $input) { id } }',
    {
      input: { name, identityProviders },
    },
  );
const update = `mutation ($name: String!, $providers: [IdentityProviderInput!]) {
  updateTenant(name: $name, input: { identityProviders: $providers }) {
    identityProviders { issuer audience jwksUrl keyCount hasSecret isConfigured }
  }
}`;
const setProviders = (edge, name, providers) => ask(edge, operator, update, { name, providers });
const createKey = async (tenant, role) => {
  const query = `mutation { createApiKey(tenant: "${tenant}", role: ${role}) { secret apiKey { prefix } } }`;
  return (await dataOf(one, operator, query)).createApiKey;
};

test("removing a provider closes its users' sockets at another gateway, and no others", async () => {
  const [kept, removed] = [
    { issuer, audience: 'web' },
    { issuer, audience: 'mobile', keys: [key.jwk] },
  ];
  await createTenant('shop', [kept, removed]);
  // The same expiry, so that only the provider tells the sockets apart.
  const options = { nowMs: Date.now() };
  const [web, mobile] = await Promise.all(
    ['web', 'mobile'].map((aud) => signToken(key, { iss: issuer, aud, sub: 'ada' }, options)),
  );
  for (const token of [web, mobile])
    expect(await callerAt(two, token)).toEqual({ tenant: 'shop', role: 'USER', sub: 'ada' });
  const webSocket = await connectSocket(two, bearer(web));
  const mobileSocket = await connectSocket(two, bearer(mobile));

  await setProviders(one, 'shop', [kept]);
  expect(await mobileSocket.closed).toBe(4403);
  await expectRejected(two, mobile);
  webSocket.send({ id: '1', type: 'subscribe', payload: { query: '{ caller { sub } }' } });
  expect((await webSocket.next()).text).toContain('"ada"');

  await dataOf(one, operator, 'mutation { dropTenant(name: "shop") }');
  expect(await webSocket.closed).toBe(4403);
  await createTenant('successor', [kept]);
  expect((await callerAt(two, web)).tenant).toBe('successor');
});

test('two gateways that race for a provider give it to exactly one tenant', async () => {
  await createTenant('left');
  await createTenant('right');
  for (let round = 0; round < 5; round += 1) {
    const providers = [{ issuer, audience: `race-${round}` }];
    const replies = await Promise.all([
      setProviders(one, 'left', providers),
      setProviders(two, 'right', providers),
    ]);
    expect(replies.map(({ code }) => code ?? 'OK').sort()).toEqual(['BAD_USER_INPUT', 'OK']);
    const token = await signToken(key, { iss: issuer, aud: `race-${round}`, sub: 'ada' });
    expect((await callerAt(two, token)).tenant).toBe(replies[0].code ? 'right' : 'left');
  }
});

test('secrets appear in no response, audit record or log line', async () => {
  await createTenant('secretive');
  const jwksUrl = `${mock.origin}/missing`;
  const provider = {
    issuer,
    audience: 'secretive',
    jwksUrl: `${jwksUrl}?key=hunter2`,
    secret: 'hunter2'.repeat(5),
  };
  const accepted = await setProviders(one, 'secretive', [provider]);
  expect(accepted.data.updateTenant.identityProviders).toEqual([
    { issuer, audience: 'secretive', jwksUrl, keyCount: 0, hasSecret: true, isConfigured: false },
  ]);
  const refused = await setProviders(one, 'secretive', [provider, provider]);
  const token = await signToken(key, { iss: issuer, aud: 'secretive', sub: 'ada' });
  const unavailable = await ask(one, token, '{ caller { sub } }');
  expect([refused.code, unavailable.code]).toEqual(['BAD_USER_INPUT', 'OVERLOADED']);
  const audit = await dataOf(
    one,
    operator,
    '{ auditLog(tenant: "secretive") { nodes { action target { value } } } }',
  );
  const seen = JSON.stringify([accepted, refused, unavailable, audit, lines]);
  expect(seen).toContain('Mutation.updateTenant');
  expect(seen).toContain('HTTP 404');
  expect(seen).not.toContain('hunter2');
});

test('createUserToken works at every gateway until the issuing key is revoked', async () => {
  await createTenant('issuing');
  const [admin, visitor] = [
    await createKey('issuing', 'ADMIN'),
    await createKey('issuing', 'USER'),
  ];
  const issue = 'mutation { createUserToken(claims: { sub: "ada" }) { token } }';
  const { token } = (await dataOf(one, admin.secret, issue)).createUserToken;
  expect(await callerAt(two, token)).toEqual({ tenant: 'issuing', role: 'USER', sub: 'ada' });
  expect(await callerAt(two, visitor.secret)).toEqual({
    tenant: 'issuing',
    role: 'USER',
    sub: null,
  });
  for (const secret of [token, visitor.secret])
    expect((await ask(two, secret, issue)).code).toBe('FORBIDDEN');
  const socket = await connectSocket(two, bearer(token));
  await dataOf(one, operator, `mutation { revokeApiKey(prefix: "${admin.apiKey.prefix}") }`);
  expect(await socket.closed).toBe(4403);
  await expectRejected(two, token);
});

test('a configured provider creates its tenant, and startup reports conflicts and risks', async () => {
  await createTenant('stored', [{ issuer, audience: 'shared' }]);
  const edge = await start({
    identityProviders: [{ tenant: 'configured', issuer, audience: 'shared' }],
    jwt: { issuer: 'staff', audience: 'quorate', keys: [key.jwk] },
  });
  const token = await signToken(key, { iss: issuer, aud: 'shared', sub: 'ada' });
  expect((await callerAt(edge, token)).tenant).toBe('configured');
  expect(lines.filter(({ owner }) => owner)).toMatchObject([
    { tenant: 'configured', owner: 'stored' },
  ]);
  expect(lines.filter(({ msg }) => msg.includes('auth.jwt.maxRole'))).toHaveLength(1);
});

test('a gateway fetches the keys of a configured provider before the first token', async () => {
  const early = mock.publish('/early', [key.jwk], '/early/keys');
  const edge = await start({
    identityProviders: [{ tenant: 'early', issuer: early, audience: 'app' }],
  });
  await eventually(async () => expect(mock.requests).toContain('/early/keys'));
  const token = await signToken(key, { iss: early, aud: 'app', sub: 'ada' });
  expect((await callerAt(edge, token)).tenant).toBe('early');
  expect(mock.requests.filter((path) => path === '/early/keys')).toHaveLength(1);
});
