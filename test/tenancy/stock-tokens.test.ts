import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { keyPair, signToken, startProvider } from './mock-provider.ts';
import { openGateway, openWorld } from './world.ts';

const rsa = keyPair('rsa-1', 'RS256');
const ec = keyPair('ec-1');
const rsaJwk = { ...rsa.jwk, use: 'sig', alg: 'RS256' };
const secret = 'super-secret-jwt-token-with-at-least-32-characters';
const hmac = { alg: 'HS256', kid: 'legacy', privateKey: Buffer.from(secret) };
const guid = '6e74172b-be56-4843-9ff4-e66a39bb12e3';
const scp = 'Files.Read access_as_user';
const api = 'https://api.shop.example';

let mock, world, gateway;
beforeEach(async () => {
  mock = await startProvider();
  world = openWorld();
  gateway = openGateway(world);
});
afterEach(() => mock.close());

const signIn = async (key, claims, header?) =>
  gateway.signIn(await signToken(key, claims, { nowMs: world.clock.nowMs(), header }));

const supabase = { aud: 'authenticated', role: 'authenticated', aal: 'aal1', is_anonymous: false };
// Entra's keys have no "alg".
const entraJwk = { ...rsa.jwk, use: 'sig', x5t: rsa.kid };
const keycloak = () => {
  const keys = [{ ...rsa.jwk, kid: 'enc', use: 'enc', alg: 'RSA-OAEP' }, rsaJwk];
  return mock.publish('/realms/shop', keys, '/realms/shop/protocol/openid-connect/certs');
};

/** Each shape has the recipe's settings, a token's claims, and changes that make it another application's token. */
const shapes = {
  'Auth0 access token': () => {
    const iss = mock.publish('/', [rsaJwk], '/.well-known/jwks.json');
    const aud = ['https://api.shop.example', `${iss}userinfo`];
    return {
      // The trailing slash is omitted on purpose.
      provider: { issuer: mock.origin, audience: aud[0] },
      claims: { iss, aud, sub: 'auth0|6553da60', azp: 'K1AUPhZq', scope: 'openid profile' },
      foreign: { aud: ['https://api.other.example', aud[1]] },
    };
  },
  'Clerk session token': () => ({
    provider: { issuer: mock.publish('', [rsaJwk], '/.well-known/jwks.json') },
    claims: { iss: mock.origin, sub: 'user_2a', azp: 'http://localhost:3000', sid: 'sess_1', v: 2 },
    foreign: { aud: 'another-service' },
  }),
  'Clerk session token, limited to one origin': () => ({
    provider: { issuer: mock.publish('', [rsaJwk]), audience: 'https://shop.example' },
    claims: { iss: mock.origin, sub: 'user_2a', azp: 'https://shop.example', sid: 'sess_1' },
    foreign: { azp: 'https://blog.shop.example' },
  }),
  'Supabase access token, without a discovery document': () => {
    mock.routes['/auth/v1/.well-known/jwks.json'] = {
      keys: [{ ...ec.jwk, alg: 'ES256', use: 'sig', key_ops: ['verify'], ext: true }],
    };
    const iss = `${mock.origin}/auth/v1`;
    const provider = { issuer: iss, audience: 'authenticated' };
    return { provider, key: ec, claims: { ...supabase, iss, sub: guid }, foreign: { aud: 'anon' } };
  },
  'Supabase access token with the legacy secret': () => {
    const iss = `${mock.origin}/auth/v1`;
    const provider = { issuer: iss, audience: 'authenticated', secret };
    return {
      provider,
      key: hmac,
      claims: { ...supabase, iss, sub: guid },
      foreign: { aud: 'anon' },
    };
  },
  'Firebase ID token': () => {
    const iss = mock.publish('/shop-1234', [rsaJwk], '/service_accounts/v1/jwk/securetoken');
    const firebase = { identities: {}, sign_in_provider: 'password' };
    return {
      provider: { issuer: iss, audience: 'shop-1234' },
      claims: { iss, aud: 'shop-1234', sub: 'Xy12', user_id: 'Xy12', firebase },
      // All Firebase projects share their signing keys.
      foreign: { iss: `${mock.origin}/other-99`, aud: 'other-99' },
    };
  },
  'Cognito access token': () => {
    const iss = mock.publish('/eu-west-1_Ab1', [rsaJwk], '/eu-west-1_Ab1/.well-known/jwks.json');
    return {
      provider: { issuer: iss, audience: '1example23456789' },
      claims: { iss, sub: guid, client_id: '1example23456789', token_use: 'access' },
      header: { typ: undefined },
      foreign: { client_id: 'other' },
    };
  },
  'Cognito ID token': () => {
    const iss = mock.publish('/eu-west-1_Ab1', [rsaJwk]);
    return {
      provider: { issuer: iss, audience: '1example23456789' },
      claims: { iss, sub: guid, aud: '1example23456789', token_use: 'id', 'cognito:groups': ['a'] },
      foreign: { aud: 'other' },
    };
  },
  'Keycloak access token': () => ({
    provider: { issuer: keycloak(), audience: 'shop-web' },
    claims: { iss: keycloak(), sub: guid, aud: 'account', azp: 'shop-web', typ: 'Bearer' },
    foreign: { azp: 'blog', aud: ['shop-web', 'account'] },
  }),
  'Keycloak access token with an audience mapper': () => ({
    provider: { issuer: keycloak(), audience: api },
    claims: { iss: keycloak(), sub: guid, aud: [api, 'account'], azp: 'web', typ: 'Bearer' },
    foreign: { aud: 'account' },
  }),
  'Keycloak access token of a client whose ID is a URI': () => ({
    provider: { issuer: keycloak(), audience: api },
    claims: { iss: keycloak(), sub: guid, aud: 'account', azp: api, typ: 'Bearer' },
    foreign: { azp: 'blog', aud: api, resource_access: { [api]: { roles: ['buyer'] } } },
  }),
  'Entra v2.0 access token with 200 groups': () => {
    const iss = mock.publish(`/${guid}/v2.0`, [entraJwk], `/${guid}/discovery/v2.0/keys`);
    return {
      provider: { issuer: iss, audience: guid },
      claims: {
        iss,
        aud: guid,
        azp: guid,
        scp,
        sub: 'HKZp',
        ver: '2.0',
        groups: Array(200).fill(guid),
      },
      // The same client, calling another API.
      foreign: { aud: 'another-api' },
    };
  },
  'Entra v1.0 access token': () => {
    const iss = mock.publish(`/${guid}/`, [entraJwk], '/common/discovery/keys');
    return {
      provider: { issuer: iss, audience: `api://${guid}` },
      claims: { iss, aud: `api://${guid}`, appid: guid, scp, sub: 'HKZp', ver: '1.0' },
      header: { x5t: rsa.kid },
      foreign: { iss: `${mock.origin}/another-directory/` },
    };
  },
  'Entra v1.0 access token for the bare client ID': () => {
    const iss = mock.publish(`/${guid}/`, [entraJwk], '/common/discovery/keys');
    return {
      provider: { issuer: iss, audience: guid },
      claims: { iss, aud: guid, appid: guid, scp, sub: 'HKZp', ver: '1.0' },
      foreign: { aud: 'another-api' },
    };
  },
};

describe('an unchanged token', () => {
  test.each(Object.keys(shapes))('%s', async (name) => {
    const { provider, key = rsa, claims, header, foreign } = shapes[name]();
    await gateway.tenants.create('shop', {}, [provider]);
    const user = await signIn(key, claims, header);
    expect(user).toMatchObject({ tenant: 'shop', role: 'USER', claims });
    await expect(signIn(key, { ...claims, ...foreign }, header)).rejects.toThrow(
      'No identity provider',
    );
  });
});

describe("the manual's recipe", () => {
  const manual = readFileSync('docs/guides/identity-providers.md', 'utf8');
  const rows = manual.matchAll(/^\| (\w[^|]*?) +\| `https.*`(\w+Claims: .*)` +\|$/gm);
  const recipes = Object.fromEntries([...rows].map(([, name, text]) => [name, parse(text)]));
  const cases = [
    ['Auth0', 'Auth0 access token', { gty: 'client-credentials', sub: 'K1AUPhZq@clients' }],
    ['Clerk', 'Clerk session token', { sts: 'pending' }],
    ['Supabase', 'Supabase access token with the legacy secret', { is_anonymous: true }],
    ['Firebase', 'Firebase ID token', { firebase: { sign_in_provider: 'anonymous' } }],
    ['Amazon Cognito', 'Cognito access token', { token_use: 'id', aud: '1example23456789' }],
    ['Keycloak', 'Keycloak access token', { typ: 'ID', aud: 'shop-web' }],
    ['Microsoft Entra ID, v1.0', 'Entra v1.0 access token', { scp: 'Files.Read' }],
    [
      'Microsoft Entra ID, v1.0',
      'Entra v1.0 access token for the bare client ID',
      { scp: undefined },
    ],
    ['Microsoft Entra ID, v2.0', 'Entra v2.0 access token with 200 groups', { scp: undefined }],
  ];

  test.each(cases)('for %s accepts a %s, but not with %j', async (recipe, shape, change) => {
    const { provider, key = rsa, claims, header } = shapes[shape]();
    const signInUnwanted = () => signIn(key, { ...claims, ...change }, header);
    await gateway.tenants.create('shop', {}, [provider]);
    // Control: nothing else rejects this token.
    await signInUnwanted();
    await gateway.tenants.update('shop', undefined, [{ ...provider, ...recipes[recipe] }]);
    expect((await signIn(key, claims, header)).role).toBe('USER');
    await expect(signInUnwanted()).rejects.toThrow(`JWT claim "${Object.keys(change)[0]}`);
  });

  test('is tested for every provider', () => {
    expect(new Set(cases.map(([name]) => name))).toEqual(new Set(Object.keys(recipes)));
  });
});

test("Supabase's anon and service keys are not users, although the same secret signs them", async () => {
  await gateway.tenants.create('shop', {}, [{ issuer: 'supabase', secret }]);
  for (const role of ['anon', 'service_role'])
    await expect(signIn(hmac, { iss: 'supabase', ref: 'abc', role })).rejects.toThrow(
      /"sub".*missing.*API key with the USER role/,
    );
});

test('a legacy Supabase token names the missing secret', async () => {
  const iss = mock.publish('/auth/v1', []);
  await gateway.tenants.create('shop', {}, [{ issuer: iss, audience: 'authenticated' }]);
  await expect(signIn(hmac, { ...supabase, iss, sub: guid })).rejects.toThrow('"secret"');
});

test('Supabase can move from the legacy secret to signing keys without signing anyone out', async () => {
  const iss = mock.publish('/auth/v1', [ec.jwk]);
  const provider = {
    issuer: iss,
    audience: 'authenticated',
    secret,
    jwksUrl: `${mock.origin}/keys`,
  };
  await gateway.tenants.create('shop', {}, [provider]);
  for (const key of [hmac, ec])
    expect((await signIn(key, { ...supabase, iss, sub: guid })).tenant).toBe('shop');
});

test("a Keycloak token belongs to its client's tenant, even if the user has roles in another", async () => {
  const iss = keycloak();
  await gateway.tenants.create('shop', {}, [{ issuer: iss, audience: 'shop' }]);
  await gateway.tenants.create('blog', {}, [{ issuer: iss, audience: 'blog' }]);
  const claims = { iss, sub: guid, aud: ['blog', 'account'], azp: 'shop', typ: 'Bearer' };
  expect((await signIn(rsa, claims)).tenant).toBe('shop');
  await gateway.tenants.drop('shop');
  await expect(signIn(rsa, claims)).rejects.toThrow('For Keycloak');
});
