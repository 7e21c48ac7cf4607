import { describe, expect, test } from '@jest/globals';
import { configuredTenants } from '../../src/app/assembly/bootstrap.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import {
  createTokenVerifier,
  warnOfOperatorTokens,
} from '../../src/security/tenancy/json-web-tokens.ts';
import { capturedLog } from '../support/captured-log.ts';
import { keyPair, signToken } from './mock-provider.ts';
import { openGateway, openWorld } from './world.ts';

const key = keyPair('k');
const jwt = { issuer: 'https://login.example', audience: 'api', keys: [key.jwk] };
const provider = { ...jwt, audience: 'app' };
const base = {
  replicas: [{ id: 'r1', url: 'postgres://localhost/q' }],
  signingKeys: ['k'.repeat(32)],
};
const configOf = (auth) => checkConfig({ ...base, auth }, 'test');

async function start(settings) {
  const { auth } = configOf(settings);
  const world = openWorld();
  const tokens = auth.jwt && createTokenVerifier(auth.jwt, world.clock);
  const gateway = openGateway(world, { auth, tokens });
  await gateway.tenants.create('shop', {});
  const tokenOf = (claims) =>
    signToken(key, { iss: jwt.issuer, aud: 'api', sub: 'ada', ...claims });
  const signIn = async (claims) => gateway.signIn(await tokenOf(claims));
  return { world, gateway, tokenOf, signIn };
}

describe('auth.jwt', () => {
  const roleMap = { editors: 'WRITER', staff: 'ADMIN' };
  test.each([
    [{}, 'OPERATOR', 'OPERATOR'],
    [{}, ['USER', 'READER'], 'READER'],
    [{}, 'USER', 'USER'],
    [{}, 'authenticated', 'UNAUTHENTICATED'],
    [{ defaultRole: 'USER' }, undefined, 'USER'],
    [{ defaultRole: 'WRITER' }, 'READER', 'READER'],
    [{ maxRole: 'WRITER' }, 'OPERATOR', 'WRITER'],
    [{ maxRole: 'WRITER' }, 'READER', 'READER'],
    [{ maxRole: 'USER', defaultRole: 'ADMIN' }, undefined, 'USER'],
    [{ roleMap }, ['editors', 'staff', 'OPERATOR'], 'ADMIN'],
    [{ roleMap }, ['OPERATOR', 'constructor', '__proto__'], 'UNAUTHENTICATED'],
    [{ roleMap, defaultRole: 'USER' }, 'OPERATOR', 'USER'],
    [{ roleMap, maxRole: 'WRITER' }, 'staff', 'WRITER'],
  ])('with %j turns role %j into %s', async (settings, role, expected) => {
    const { signIn } = await start({ jwt: { ...jwt, ...settings } });
    const result = await signIn({ tenant: 'shop', role }).catch((error) => error);
    expect(result.role ?? result.code).toBe(expected);
    expect(result.claims?.sub).toBe(expected === 'USER' ? 'ada' : undefined);
  });

  test('with a fixed tenant creates it and ignores the tenant claim', async () => {
    const settings = { jwt: { ...jwt, tenant: 'shop', defaultRole: 'USER' } };
    const { gateway, signIn } = await start(settings);
    await gateway.tenants.create('bank', {});
    expect((await signIn({ tenant: 'bank' })).tenant).toBe('shop');
    expect([...configuredTenants(configOf(settings))]).toEqual(['shop']);
    await expect(signIn({ sub: undefined })).rejects.toThrow('"sub"');
  });

  test('caches a token until its tenant is dropped', async () => {
    const { gateway, tokenOf } = await start({ jwt });
    const token = await tokenOf({ tenant: 'shop', role: 'WRITER' });
    const writer = await gateway.signIn(token);
    expect(gateway.cached(token)).toBe(writer);
    await gateway.tenants.drop('shop');
    await expect(gateway.signIn(token)).rejects.toThrow('tenant does not exist');
  });

  test("shares its issuer, but not its audience, with a tenant's provider", async () => {
    const { gateway, signIn } = await start({ jwt });
    await expect(gateway.tenants.update('shop', undefined, [jwt])).rejects.toThrow('auth.jwt');
    await gateway.tenants.update('shop', undefined, [provider]);
    expect((await signIn({ tenant: 'shop', role: 'ADMIN' })).role).toBe('ADMIN');
    expect((await signIn({ tenant: 'shop', role: 'ADMIN', aud: 'app' })).role).toBe('USER');
  });

  test.each([
    [{}, 1],
    [{ defaultRole: 'USER' }, 1],
    [{ maxRole: 'OPERATOR' }, 0],
    [{ roleMap }, 0],
  ])('with %j logs %i warnings about OPERATOR', (settings, count) => {
    const { log, lines } = capturedLog();
    warnOfOperatorTokens(configOf({ jwt: { ...jwt, ...settings } }).auth.jwt, log);
    expect(lines).toHaveLength(count);
  });
});

describe('auth.identityProviders', () => {
  const identityProviders = [{ tenant: 'shop', ...provider }];

  test('signs users in without storing anything, until the tenant is dropped', async () => {
    const { world, gateway, signIn } = await start({ identityProviders });
    const user = await signIn({ aud: 'app' });
    expect(user).toMatchObject({ tenant: 'shop', role: 'USER' });
    expect(world.issuerRecords.held.size).toBe(0);
    await gateway.tenants.drop('shop');
    await expect(gateway.recheck(user)).rejects.toThrow('tenant does not exist');
  });

  test('is listed with its tenant, and cannot be taken through the API', async () => {
    const { gateway } = await start({ identityProviders });
    const shop = await gateway.tenants.update('shop', undefined, []);
    expect(gateway.tenants.providers.list(shop)).toMatchObject([{ provider, isConfigured: true }]);
    await expect(gateway.tenants.create('blog', {}, [provider])).rejects.toThrow('configuration');
  });

  const anyClient = { issuer: provider.issuer, keys: provider.keys };
  test.each([
    [anyClient, provider],
    [provider, anyClient],
  ])('shares no issuer with a tenant if either has no audience %#', async (configured, stored) => {
    const { auth } = configOf({ identityProviders: [{ tenant: 'shop', ...configured }] });
    const { world, gateway: before, tokenOf } = await start({});
    const gateway = openGateway(world, { auth });
    await expect(gateway.tenants.create('blog', {}, [stored])).rejects.toThrow('shares its issuer');
    // A provider that was stored before the configuration changed.
    await before.tenants.create('blog', {}, [stored]);
    const signIn = async (azp) => gateway.signIn(await tokenOf({ aud: undefined, azp }));
    expect((await signIn('app')).tenant).toBe(configured === provider ? 'shop' : 'blog');
    await expect(signIn('other')).rejects.toThrow('must set an audience');
  });

  test.each([
    [
      { identityProviders: [...identityProviders, { tenant: 'blog', ...anyClient }] },
      '[1].audience: ',
    ],
    [
      { identityProviders: [...identityProviders, { tenant: 'blog', ...provider }] },
      '[1]: has the same',
    ],
    [{ jwt: provider, identityProviders }, 'as auth.jwt'],
    [{ identityProviders: [{ tenant: 'shop', isuer: 'a' }] }, 'did you mean'],
    [{ jwt: { ...jwt, defaultRole: 'OPERATOR' } }, 'auth.jwt.defaultRole: must be one of'],
  ])('refuses a bad configuration %#', (auth, message) => {
    expect(() => configOf(auth)).toThrow(message);
  });
});
