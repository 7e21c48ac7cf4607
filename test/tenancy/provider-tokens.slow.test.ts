import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { decodeJwt } from 'jose';
import { StoreError } from '../../src/base/errors.ts';
import { createTokenVerifier } from '../../src/security/tenancy/json-web-tokens.ts';
import { capturedLog } from '../support/captured-log.ts';
import { eventually } from '../support/store.ts';
import { keyPair, signToken, startProvider } from './mock-provider.ts';
import { openGateway, openWorld } from './world.ts';

const minute = 60_000;
const [current, next] = [keyPair('current'), keyPair('next')];
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
const rejected = { code: 'UNAUTHENTICATED' };

let mock, world, gateway, issuer, provider, log;
beforeEach(async () => {
  mock = await startProvider();
  world = openWorld();
  log = capturedLog();
  gateway = openGateway(world, { log: log.log });
  issuer = mock.publish('/shop', [current.jwk]);
  provider = { issuer, audience: 'shop' };
  await gateway.tenants.create('shop', {}, [provider]);
});
afterEach(() => mock.close());

const tokenOf = (claims = {}, key = current, header = {}) =>
  signToken(
    key,
    { iss: issuer, aud: 'shop', sub: 'ada', ...claims },
    { nowMs: world.clock.nowMs(), header },
  );
const signIn = async (claims?, key?, header?) => gateway.signIn(await tokenOf(claims, key, header));

describe("a provider's token", () => {
  test("is a USER of the provider's tenant, whatever it claims", async () => {
    await gateway.tenants.create('bank', {});
    const user = await signIn({ role: 'OPERATOR', tenant: 'bank', quorate: { tenant: 'bank' } });
    expect(user).toMatchObject({ role: 'USER', tenant: 'shop', credential: 'token:ada' });
  });

  test.each([
    [{ sub: undefined }, '"sub"'],
    [{ sub: '' }, '"sub"'],
    [{ sub: 42 }, '"sub"'],
    [{ iss: undefined }, '"iss"'],
    [{ iss: 'https://\0.example' }, 'No identity provider'],
    [{ aud: undefined }, 'no "aud"'],
    [{ aud: [] }, '"aud" []'],
    [{ aud: 'other', azp: 'shop', client_id: 'shop' }, '"aud" "other", "client_id" "shop"'],
    [{ exp: undefined }, '"exp"'],
    [{ exp: 1 }, 'expired'],
    [{ nbf: 4_000_000_000 }, '"nbf"'],
    [{ bio: 'x'.repeat(11_000) }, '(limit 14336)'],
  ])('is rejected with bad claims %#', async (claims, message) => {
    await expect(signIn(claims)).rejects.toMatchObject({
      ...rejected,
      message: expect.stringContaining(message),
    });
  });

  test('is rejected if its audiences belong to two tenants', async () => {
    expect((await signIn({ aud: ['shop', 'blog'] })).tenant).toBe('shop');
    await gateway.tenants.create('blog', {}, [{ issuer, audience: 'blog' }]);
    await expect(signIn({ aud: ['blog', 'shop'] })).rejects.toThrow('several tenants');
  });

  test("is rejected if another tenant's provider signed it", async () => {
    await gateway.tenants.create('blog', {}, [{ issuer, audience: 'blog', keys: [next.jwk] }]);
    expect((await signIn({ aud: 'blog' }, next)).tenant).toBe('blog');
    await expect(signIn({}, next)).rejects.toMatchObject(rejected);
  });

  test('cannot choose its own algorithm or key', async () => {
    const pem = current.publicKey.export({ type: 'spki', format: 'pem' });
    const hmac = (text) => ({ alg: 'HS256', kid: 'current', privateKey: Buffer.from(text) });
    const secret = 's'.repeat(32);
    const unsigned = `${encode({ alg: 'none' })}.${encode(decodeJwt(await tokenOf()))}.`;
    for (const settings of [{}, { secret, jwksUrl: `${mock.origin}/keys` }]) {
      await gateway.tenants.update('shop', undefined, [{ ...provider, ...settings }]);
      await signIn();
      await expect(gateway.signIn(unsigned)).rejects.toMatchObject(rejected);
      for (const text of [pem, JSON.stringify(current.jwk)])
        await expect(signIn({}, hmac(text))).rejects.toMatchObject(rejected);
      const header = { jwk: next.jwk, jku: `${mock.origin}/own-keys` };
      await expect(signIn({}, next, header)).rejects.toMatchObject(rejected);
    }
    await signIn({}, hmac(secret));
    expect(mock.requests).not.toContain('/own-keys');
  });
});

describe('a verified token', () => {
  let token, user;
  beforeEach(async () => {
    token = await tokenOf();
    expect(gateway.cached(token)).toBeUndefined();
    user = await gateway.signIn(token);
    expect(gateway.cached(token)).toBe(user);
  });

  async function expectEnded() {
    expect(gateway.cached(token)).toBeUndefined();
    await expect(gateway.recheck(user)).rejects.toMatchObject(rejected);
  }

  test('stays cached when the rest of the tenant changes', async () => {
    const providers = [{ issuer, audience: 'other' }, provider];
    await gateway.tenants.update('shop', { keys: 5 }, providers);
    expect(gateway.cached(token)).toBe(user);
  });

  test('ends when it expires', async () => {
    world.clock.pass(86_406_000);
    await expectEnded();
    await expect(gateway.signIn(token)).rejects.toThrow('expired');
  });

  test('ends when its provider is removed', async () => {
    await gateway.tenants.update('shop', undefined, []);
    await expectEnded();
    await expect(gateway.signIn(token)).rejects.toMatchObject(rejected);
  });

  test('ends when its tenant is dropped, even if the name and provider return', async () => {
    await gateway.tenants.drop('shop');
    await expectEnded();
    await gateway.tenants.create('shop', {}, [provider]);
    await expectEnded();
    expect((await gateway.signIn(token)).tenant).toBe('shop@2');
  });

  test('follows its provider to another tenant, but its sockets close', async () => {
    await gateway.tenants.update('shop', undefined, []);
    await gateway.tenants.create('blog', {}, [provider]);
    await expectEnded();
    expect((await gateway.signIn(token)).tenant).toBe('blog');
  });

  test('survives new keys in the settings until its own key is removed', async () => {
    const setKeys = (...keys) => gateway.tenants.update('shop', undefined, [{ ...provider, keys }]);
    await setKeys(next.jwk, current.jwk);
    await gateway.recheck(user);
    expect(gateway.cached(token)).toBe(user);
    await setKeys(next.jwk);
    await expectEnded();
  });

  test('ends within 10 minutes when the provider withdraws its key', async () => {
    mock.routes['/keys'] = { keys: [next.jwk] };
    world.clock.pass(10 * minute);
    await expectEnded();
    await signIn({}, next);
  });

  test('refreshes the keys in the background while it is served from the cache', async () => {
    mock.routes['/keys'] = { keys: [next.jwk] };
    world.clock.pass(9 * minute);
    expect(gateway.cached(token)).toBe(user);
    await eventually(async () => expect(gateway.cached(token)).toBeUndefined());
  });

  test('stays cached for 6 hours while the provider is down', async () => {
    mock.routes['/keys'] = 503;
    world.clock.pass(11 * minute);
    await gateway.recheck(user);
    expect(gateway.cached(token)).toBe(user);
    expect(log.lines).toMatchObject([{ msg: expect.stringContaining(issuer) }]);
    world.clock.pass(360 * minute);
    await expect(gateway.signIn(token)).rejects.toMatchObject({ code: 'OVERLOADED' });
  });

  test('is not served from the cache if the tenant cannot be confirmed', async () => {
    world.tenantRecords.failure = new StoreError('READ_TIMEOUT', 'replica r1 is slow');
    await expect(gateway.signIn(token)).rejects.toMatchObject({ code: 'QUORUM_UNAVAILABLE' });
  });

  test('leaves the cache when it is full', async () => {
    const admin = { tenant: 'shop', role: 'ADMIN' };
    for (let index = 0; index < 3_100; index += 1) {
      const claimsJson = JSON.stringify({ sub: `u${index}`, bio: 'x'.repeat(4_000) });
      await gateway.signIn(gateway.tenants.userTokens.issue(admin, { claimsJson }).token);
    }
    expect(gateway.cached(token)).toBeUndefined();
  });
});

describe('an open connection during an outage of the provider', () => {
  async function outlastKeys(token) {
    const user = await gateway.signIn(token);
    mock.routes['/keys'] = 503;
    world.clock.pass(400 * minute);
    await gateway.recheck(user);
    await expect(gateway.signIn(token)).rejects.toMatchObject({ code: 'OVERLOADED' });
    await gateway.recheck(user);
    return user;
  }

  test.each(['auth.jwt', "a tenant's provider"])(
    'lasts until its key is withdrawn: %s',
    async (source) => {
      const jwt = {
        ...provider,
        jwksUrl: `${mock.origin}/keys`,
        jwksStaleMinutes: 0,
        algorithms: ['ES256'],
        clockToleranceSeconds: 5,
        tenant: 'shop',
        roleClaim: 'role',
      };
      if (source === 'auth.jwt')
        gateway = openGateway(world, { tokens: createTokenVerifier(jwt, world.clock) });
      const user = await outlastKeys(await tokenOf({ role: 'WRITER' }));
      mock.routes['/keys'] = { keys: [next.jwk] };
      world.clock.pass(minute);
      await eventually(() => expect(gateway.recheck(user)).rejects.toMatchObject(rejected));
    },
  );

  test('ends when its token expires', async () => {
    const user = await outlastKeys(await tokenOf());
    world.clock.pass(1_440 * minute);
    await expect(gateway.recheck(user)).rejects.toThrow('expired');
  });

  test('ends when its provider moves to another tenant', async () => {
    const user = await outlastKeys(await tokenOf());
    await gateway.tenants.update('shop', undefined, []);
    await gateway.tenants.create('blog', {}, [provider]);
    await expect(gateway.recheck(user)).rejects.toMatchObject({ code: 'OVERLOADED' });
  });
});

describe('fetching keys', () => {
  test('finds a new key after a rotation, but unknown key IDs cause one fetch per 30 seconds', async () => {
    await signIn();
    world.clock.pass(30_000);
    mock.requests.length = 0;
    mock.routes['/keys'] = { keys: [current.jwk, next.jwk] };
    await signIn({}, next);
    for (let index = 0; index < 20; index += 1)
      await expect(signIn({}, { ...next, kid: `k${index}` })).rejects.toMatchObject(rejected);
    expect(mock.requests).toEqual(['/shop/.well-known/openid-configuration', '/keys']);
  });

  test('gives up on a slow provider after 3 seconds, without delaying other tenants', async () => {
    const asked = Promise.withResolvers();
    mock.routes['/keys'] = () => asked.resolve();
    const other = mock.publish('/blog', [next.jwk], '/blog-keys');
    await gateway.tenants.create('blog', {}, [{ issuer: other, audience: 'shop' }]);
    const waiting = signIn().catch((error) => error.code);
    await asked.promise;
    expect((await signIn({ iss: other }, next)).tenant).toBe('blog');
    world.clock.pass(3_000);
    expect(await waiting).toBe('OVERLOADED');
    expect(log.lines[0].reason).toContain('timed out');
  });

  test('refuses a discovery document of another issuer', async () => {
    mock.routes['/shop/.well-known/openid-configuration'].issuer = 'https://other.example';
    await expect(signIn()).rejects.toMatchObject({ code: 'OVERLOADED' });
    expect(log.lines[0].reason).toContain('names issuer "https://other.example"');
  });

  test('never contacts an unknown issuer, and a flood of them spares known ones', async () => {
    const codes = new Set();
    for (let index = 0; index < 450; index += 1) {
      const claims = { iss: `${mock.origin}/unknown-${index}`, aud: 'shop', sub: 'ada' };
      const token = `${encode({ alg: 'ES256' })}.${encode(claims)}.AAAA`;
      codes.add(await gateway.signIn(token).catch((error) => error.code));
    }
    expect([...codes]).toEqual(['UNAUTHENTICATED', 'OVERLOADED']);
    expect(world.issuerRecords.strangers).toBe(400);
    expect(mock.requests).toEqual([]);
    await signIn();
  });
});
