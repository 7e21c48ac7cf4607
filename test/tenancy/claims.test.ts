import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { checkConfig } from '../../src/base/config/config.ts';
import { checkClaims } from '../../src/security/tenancy/claims.ts';
import { createTokenVerifier } from '../../src/security/tenancy/json-web-tokens.ts';
import { keyPair, signToken, startProvider } from './mock-provider.ts';
import { openGateway, openWorld } from './world.ts';

const key = keyPair('ec-1');
const provider = { issuer: 'https://login.example', audience: 'shop', keys: [key.jwk] };
const user = { iss: provider.issuer, aud: 'shop', sub: 'ada', tenant: 'shop', role: 'WRITER' };
const refusesPending = { ...provider, refusedClaims: { sts: 'pending' } };

const authOf = (auth) =>
  checkConfig(
    { replicas: [{ id: 'r', url: 'postgres://localhost/q' }], signingKeys: ['k'.repeat(40)], auth },
    'test',
  ).auth;

/** Each place that configures a provider. Returns a function that signs in with the given claims. */
const places = {
  async 'a stored provider'(settings) {
    const world = openWorld();
    await openGateway(world).tenants.create('shop', {}, [settings]);
    return signer(world, openGateway(world));
  },
  async 'a configured provider'(settings) {
    const world = openWorld();
    const auth = authOf({ identityProviders: [{ tenant: 'shop', ...settings }] });
    return signer(world, openGateway(world, { auth }));
  },
  async 'auth.jwt'(settings) {
    const world = openWorld();
    const tokens = createTokenVerifier(authOf({ jwt: settings }).jwt, world.clock);
    const gateway = openGateway(world, { tokens });
    await gateway.tenants.create('shop', {});
    return signer(world, gateway);
  },
};

function signer({ clock }, gateway) {
  return async (claims, by = key) =>
    gateway.signIn(await signToken(by, { ...user, ...claims }, { nowMs: clock.nowMs() }));
}

test.each([
  [{ a: 'x' }, { a: 'x' }, true],
  [{ a: 'x' }, { a: 'X' }, false],
  [{ a: 'x' }, { a: 'x y' }, false],
  [{ a: 'undefined' }, {}, false],
  [{ a: 'null' }, { a: null }, false],
  [{ a: ['x', 'y'] }, { a: 'y' }, true],
  [{ a: 'y' }, { a: ['x', 'y'] }, true],
  [{ a: 'x' }, { a: [['x']] }, false],
  [{ a: 'x' }, { a: { toString: 'x' } }, false],
  [{ a: true }, { a: 'true' }, true],
  [{ a: true }, { a: 1 }, false],
  [{ a: false }, { a: false }, true],
  [{ a: 0 }, { a: 0 }, true],
  [{ scope: 'write' }, { scope: 'read write' }, true],
  [{ scp: 'write' }, { scp: 'read rewrite' }, false],
  [{ 'a.b': 'x' }, { a: { b: 'x' } }, true],
  [{ 'a.b': 'x' }, { 'a.b': 'y', a: { b: 'x' } }, false],
  [
    { 'https://shop.example/user.banned': true },
    { 'https://shop.example/user': { banned: true } },
    true,
  ],
  [{ 'constructor.name': 'Object' }, {}, false],
])('whether %j matches the claims %j is %s', (values, claims, matches) => {
  const passes = (restrictions) => {
    try {
      checkClaims(claims, restrictions);
      return true;
    } catch (error) {
      expect(error.code).toBe('UNAUTHENTICATED');
      return false;
    }
  };
  expect(passes({ requiredClaims: values })).toBe(matches);
  expect(passes({ refusedClaims: values })).toBe(!matches);
});

describe.each(Object.keys(places))('%s', (place) => {
  test('needs every required claim and no refused one', async () => {
    const signIn = await places[place]({
      ...provider,
      requiredClaims: { verified: true, plan: ['pro', 'team'] },
      refusedClaims: { sts: 'pending', banned: true },
    });
    const good = { verified: true, plan: 'team', sts: 'active' };
    expect((await signIn(good)).tenant).toBe('shop');
    for (const [change, message] of [
      [{ verified: undefined }, '"verified" must be true; it is missing.'],
      [{ plan: 'free' }, '"plan" must be "pro" or "team"; got "free".'],
      [{ sts: 'pending' }, '"sts" must be anything but "pending"; got "pending".'],
      [{ banned: true }, '"banned" must be anything but true; got true.'],
    ])
      await expect(signIn({ ...good, ...change })).rejects.toThrow(message);
    // An unsigned token must not reveal the restrictions.
    await expect(signIn({}, keyPair('ec-1'))).rejects.toThrow('not signed by a trusted key');
  });

  test.each([
    [{ a: [] }, 'must list at least one value'],
    [{ a: null }, 'must be a string, a number, a boolean or a list'],
    [{ a: { b: 1 } }, 'must be a string, a number, a boolean or a list'],
    [{ '': 1 }, 'cannot have an empty claim name'],
    [{ a: Array(2_048).fill(1) }, 'must be at most 4096 bytes'],
    [['sts'], 'refusedClaims'],
  ])('refuses invalid claim values (%#)', async (refusedClaims, message) => {
    await expect(places[place]({ ...provider, refusedClaims })).rejects.toThrow(message);
  });

  test.each([undefined, 'EdDSA', 'Ed25519'])(
    'accepts both names of Ed25519 with a key whose alg is %s',
    async (keyAlg) => {
      const { publicKey, privateKey } = generateKeyPairSync('ed25519');
      const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: 'ed', alg: keyAlg }];
      const mock = await startProvider();
      mock.publish('', keys);
      try {
        for (const source of [{ keys }, { keys: undefined, jwksUrl: `${mock.origin}/keys` }]) {
          const signIn = await places[place]({ ...provider, ...source });
          for (const alg of ['EdDSA', 'Ed25519'])
            expect((await signIn({}, { kid: 'ed', alg, privateKey })).tenant).toBe('shop');
        }
      } finally {
        mock.close();
      }
    },
  );
});

test('auth.jwt.algorithms can name Ed25519, or leave it out', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const keys = [publicKey.export({ format: 'jwk' })];
  const signInWith = async (algorithms) =>
    (await places['auth.jwt']({ ...provider, keys, algorithms }))(
      {},
      { alg: 'Ed25519', privateKey },
    );
  expect((await signInWith(['Ed25519'])).role).toBe('WRITER');
  await expect(signInWith(['ES256'])).rejects.toThrow('algorithm is not accepted');
});

test('a new restriction ends the sessions that it rejects, and no others', async () => {
  const world = openWorld();
  const gateway = openGateway(world);
  const signIn = signer(world, gateway);
  await gateway.tenants.create('shop', {}, [provider]);
  const [pending, active] = [await signIn({ sts: 'pending' }), await signIn({ sts: 'active' })];
  await gateway.tenants.update('shop', undefined, [refusesPending]);
  await gateway.recheck(active);
  await expect(gateway.recheck(pending)).rejects.toThrow('"sts"');
  await expect(signIn({ sts: 'pending' })).rejects.toThrow('"sts"');
});

test('a restriction is stored only once the gateways that would ignore it are locked out', async () => {
  const fenceOlderGateways = async (action, feature) => {
    if (feature === 'claimRestrictions') throw new Error(`Cannot ${action}`);
  };
  const { tenants } = openGateway(openWorld(), { fenceOlderGateways });
  const message = 'Cannot require or refuse claims';
  await expect(tenants.create('shop', {}, [refusesPending])).rejects.toThrow(message);
  await tenants.create('shop', {}, [{ ...provider, refusedClaims: {} }]);
  const requiring = { ...provider, requiredClaims: { a: 1 } };
  await expect(tenants.update('shop', { indexes: 1 }, [requiring])).rejects.toThrow(message);
  const { identityProviders } = await tenants.tenants.requireLatest('shop');
  expect(identityProviders).toEqual([{ ...provider, refusedClaims: {} }]);
});
