import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { decodeJwt, decodeProtectedHeader } from 'jose';
import { openGateway, openWorld } from './world.ts';

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const issue = (gateway, issuer, claims, ttlSeconds?) =>
  gateway.tenants.userTokens.issue(issuer, { claimsJson: JSON.stringify(claims), ttlSeconds });

async function setUp(key = {}) {
  const world = openWorld();
  const gateway = openGateway(world);
  await gateway.tenants.create('shop', {});
  const { secret, apiKey } = await gateway.tenants.createKey({
    tenant: 'shop',
    role: 'ADMIN',
    ...key,
  });
  return { world, gateway, admin: await gateway.signIn(secret), prefix: apiKey.prefix };
}

describe('an API key with the USER role', () => {
  test('is a visitor without claims', async () => {
    const { gateway } = await setUp();
    const { secret } = await gateway.tenants.createKey({ tenant: 'shop', role: 'USER' });
    const visitor = await gateway.signIn(secret);
    expect(visitor).toMatchObject({ tenant: 'shop', role: 'USER' });
    expect(visitor.claims).toBeUndefined();
  });
});

describe('a token from createUserToken', () => {
  test("is a standard JWT for a USER with the issuer's keyspaces, whatever it claims", async () => {
    const { world, gateway, admin } = await setUp({ keyspaces: ['app-*'] });
    const claims = { sub: 'ada', role: 'OPERATOR', tenant: 'bank', keyspaces: ['*'] };
    const { token, expiresAtMs } = issue(gateway, admin, claims);
    expect(decodeProtectedHeader(token)).toMatchObject({ alg: 'HS256', typ: 'JWT' });
    expect(decodeJwt(token)).toMatchObject({ sub: 'ada', iss: 'quorate', exp: expiresAtMs / 1000 });
    const user = await openGateway(world).signIn(token);
    expect(user).toMatchObject({ tenant: 'shop', role: 'USER', keyspaces: ['app-*'], claims });
    expect(user.credential).toBe('token:ada');
    expect(user.claims).not.toHaveProperty('quorate');
  });

  test('without claims, is a visitor like a USER API key, and is limited like any token', async () => {
    const { world, gateway, admin, prefix } = await setUp({ keyspaces: ['app-*'] });
    const { token, expiresAtMs } = issue(gateway, admin, undefined);
    const visitor = await openGateway(world).signIn(token);
    expect(visitor).toMatchObject({ role: 'USER', keyspaces: ['app-*'], expiresAtMs });
    expect(visitor.claims).toBeUndefined();
    // An earlier release knows only the header of a user's token. It would show this token's claims to the rules.
    const user = issue(gateway, admin, { sub: 'ada' }).token;
    expect(decodeProtectedHeader(token)).not.toEqual(decodeProtectedHeader(user));
    await gateway.tenants.revokeKey(prefix);
    await expect(gateway.signIn(token)).rejects.toThrow('revoked');
  });

  test('expires after its time to live, or with the issuing key', async () => {
    const { world, gateway, admin } = await setUp();
    const { token } = issue(gateway, admin, { sub: 'ada' }, 60);
    await world.clock.advance(59_000);
    await gateway.signIn(token);
    await world.clock.advance(2_000);
    await expect(gateway.signIn(token)).rejects.toThrow('expired');
    const expiresAtMs = Math.floor(world.clock.nowMs() / 1000) * 1000 + 10_000;
    expect(issue(gateway, { ...admin, expiresAtMs }, { sub: 'ada' }).expiresAtMs).toBe(expiresAtMs);
  });

  test('ends when the issuing key is revoked, also on an open socket', async () => {
    const { gateway, admin, prefix } = await setUp();
    const { token } = issue(gateway, admin, { sub: 'ada' });
    const user = await gateway.signIn(token);
    await gateway.recheck(user);
    await gateway.tenants.revokeKey(prefix);
    await expect(gateway.signIn(token)).rejects.toThrow('revoked');
    await expect(gateway.recheck(user)).rejects.toThrow('revoked');
  });

  test('ends when the issuing key leaves the configuration', async () => {
    const { world } = await setUp();
    const secretHash = createHash('sha256').update('admin').digest('hex');
    const apiKeys = [{ tenant: 'shop', role: 'ADMIN', secretHash }];
    const gateway = openGateway(world, { apiKeys });
    const { token } = issue(gateway, await gateway.signIn('admin'), { sub: 'ada' });
    await openGateway(world, { apiKeys }).signIn(token);
    await expect(openGateway(world).signIn(token)).rejects.toThrow('no longer exists');
  });

  test('does not open a re-created tenant', async () => {
    const { gateway } = await setUp();
    const { token } = issue(gateway, { tenant: 'shop', role: 'ADMIN' }, { sub: 'ada' });
    await gateway.signIn(token);
    await gateway.tenants.drop('shop');
    await gateway.tenants.create('shop', {});
    await expect(gateway.signIn(token)).rejects.toThrow('tenant does not exist');
  });

  test('survives a key rotation until its signing key is removed', async () => {
    const { world, admin } = await setUp();
    const [older, newer] = ['o'.repeat(32), 'n'.repeat(32)];
    const withKeys = (...signingKeys) => openGateway(world, { signingKeys });
    const { token } = issue(withKeys(older), admin, { sub: 'ada' });
    await withKeys(newer, older).signIn(token);
    await expect(withKeys(newer).signIn(token)).rejects.toThrow('signing keys');
    await withKeys(newer).signIn(issue(withKeys(newer, older), admin, { sub: 'ada' }).token);
  });

  test('cannot be altered or left unsigned', async () => {
    const { gateway, admin } = await setUp();
    const { token } = issue(gateway, admin, { sub: 'ada' });
    const [header, payload, signature] = token.split('.');
    for (const altered of [
      `${header}.${encode({ ...decodeJwt(token), sub: 'bob' })}.${signature}`,
      `${header}.${payload}.`,
      `${encode({ ...decodeProtectedHeader(token), alg: 'none' })}.${payload}.`,
    ])
      await expect(gateway.signIn(altered)).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  });

  test.each([
    [['ada'], 1, 'must be an object'],
    [null, 1, 'must be an object'],
    [{}, 1, 'it is missing'],
    [{ sub: '' }, 1, 'got ""'],
    [{ sub: 7 }, 1, 'got 7'],
    [{ sub: 'a'.repeat(256) }, 1, '1 to 255 characters'],
    [{ sub: 'ada', exp: 1 }, 1, 'cannot set "exp"'],
    [{ sub: 'ada', quorate: { tenant: 'bank' } }, 1, 'cannot set "quorate"'],
    [{ sub: 'ada', bio: 'é'.repeat(2_048) }, 1, '(limit 4096)'],
    [{ sub: 'ada' }, 0, 'ttlSeconds'],
    [{ sub: 'ada' }, 86_401, 'ttlSeconds'],
  ])('refuses bad input %#', async (claims, ttlSeconds, message) => {
    const { gateway, admin } = await setUp();
    expect(() => issue(gateway, admin, claims, ttlSeconds)).toThrow(message);
  });
});

test.each(['a stored key', 'a configured key', 'a token'])(
  'the last tenant of %s is known once it is verified, also while the directory is stale',
  async (kind) => {
    const { world, gateway: issuer, admin } = await setUp();
    const secrets = {
      'a stored key': (await issuer.tenants.createKey({ tenant: 'shop', role: 'READER' })).secret,
      'a configured key': 'configured',
      'a token': issue(issuer, admin, { sub: 'ada' }).token,
    };
    const secretHash = createHash('sha256').update('configured').digest('hex');
    const apiKeys = [{ secretHash, tenant: 'shop', role: 'READER' }];
    const [gateway, secret] = [openGateway(world, { apiKeys }), secrets[kind]];
    expect(gateway.lastTenantOf(secret)).toBeUndefined();
    await gateway.signIn(secret);
    world.tenantRecords.getFresh = () => undefined;
    world.apiKeyRecords.getFresh = () => undefined;
    expect([gateway.cached(secret), gateway.lastTenantOf(secret)]).toEqual([undefined, 'shop']);
    expect(gateway.lastTenantOf(secret.slice(0, -1))).toBeUndefined();
  },
);
