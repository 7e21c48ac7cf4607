import { generateKeyPairSync } from 'node:crypto';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { keyPair, signToken } from './mock-provider.ts';
import { openGateway, openWorld } from './world.ts';

const key = keyPair('k');
const provider = { issuer: 'https://login.example/', audience: 'app', keys: [key.jwk] };
const anyClient = { ...provider, audience: undefined };

let world, tenants, fences;
beforeEach(async () => {
  world = openWorld();
  fences = [];
  ({ tenants } = openGateway(world, { fenceOlderGateways: async (action) => fences.push(action) }));
  await tenants.create('shop', {});
  await tenants.create('blog', {});
});

const owners = ({ tenantRecords } = world) =>
  [...tenantRecords.held].filter(([, record]) => record.identityProviders).map(([name]) => name);

/** Wraps records so that `before` runs ahead of every consensus round. */
const intercepted = (records, before) =>
  Object.assign(Object.create(records), {
    change: async (...args) => (await before(), records.change(...args)),
  });

describe('an issuer and audience', () => {
  test('belong to one tenant, with or without a trailing slash', async () => {
    await tenants.update('shop', undefined, [provider]);
    const same = [{ ...provider, issuer: 'https://login.example' }];
    await expect(tenants.update('blog', { keys: 1 }, same)).rejects.toThrow('tenant "shop"');
    await expect(tenants.create('wiki', {}, same)).rejects.toThrow('tenant "shop"');
    expect((await tenants.list()).map(({ record }) => record.quota)).toEqual([{}, {}]);
    await tenants.update('shop', undefined, same);
    await tenants.update('blog', undefined, [{ ...provider, audience: 'blog' }]);
  });

  test.each([
    ['removing the provider', () => tenants.update('shop', undefined, [])],
    ['dropping the tenant', () => tenants.drop('shop')],
  ])('are freed by %s, which also deletes the secret', async (_name, free) => {
    await tenants.update('shop', undefined, [{ ...provider, secret: 's'.repeat(32) }]);
    await free();
    expect(world.issuerRecords.held.size).toBe(0);
    expect(JSON.stringify([...world.tenantRecords.held])).not.toContain('sss');
    await tenants.update('blog', undefined, [provider]);
    expect(owners()).toEqual(['blog']);
  });

  test('stay when only the quota changes', async () => {
    await tenants.update('shop', undefined, [provider]);
    await tenants.update('shop', { keys: 1 });
    expect(owners()).toEqual(['shop']);
  });

  test('are not blocked by an update that failed after reserving them', async () => {
    const tenantRecords = intercepted(world.tenantRecords, () => {
      if (world.issuerRecords.held.size > 0) throw new StoreError('QUORUM_UNAVAILABLE', 'down');
    });
    const failing = openGateway(world, { tenantRecords });
    await expect(failing.tenants.update('shop', undefined, [provider])).rejects.toThrow('down');
    const token = await signToken(key, { iss: provider.issuer, aud: 'app', sub: 'a' });
    await expect(openGateway(world).signIn(token)).rejects.toThrow('No identity provider');
    await tenants.update('blog', undefined, [provider]);
    expect((await openGateway(world).signIn(token)).tenant).toBe('blog');
  });

  /** Races three gateways under a seeded schedule, and returns the most owners that the pair ever had. */
  async function race(seed, sabotage?, providerOf = (_name) => provider) {
    const random = seededRandom(seed);
    const shared = openWorld();
    let maxOwners = 0;
    const pause = async () => {
      maxOwners = Math.max(maxOwners, owners(shared).length);
      for (let turns = random.next() ** 3 * 200; turns > 0; turns -= 1) await undefined;
    };
    const open = () =>
      openGateway(shared, {
        random,
        clock: { nowMs: () => 0, monotonicMs: () => 0, sleep: pause },
        tenantRecords: intercepted(shared.tenantRecords, pause),
        issuerRecords: intercepted(shared.issuerRecords, pause),
      }).tenants;
    const attempt = (work) => work.catch((error) => expect(error).toBeInstanceOf(StoreError));
    await Promise.all(
      ['a', 'b', 'c'].map(async (name) => {
        const gateway = open();
        sabotage?.(gateway);
        await attempt(gateway.create(name, {}, [providerOf(name)]));
        await attempt(name === 'a' ? gateway.drop(name) : gateway.update(name, undefined, []));
        await attempt(gateway.update(name, undefined, [providerOf(name)]));
      }),
    );
    const indexed = await open().registry.ownerOf(provider);
    return {
      maxOwners: Math.max(maxOwners, owners(shared).length),
      indexed,
      owner: owners(shared)[0],
    };
  }

  test('never have two owners under concurrent updates', async () => {
    const winners = new Set();
    for (let seed = 1; seed <= 150; seed += 1) {
      const { maxOwners, indexed, owner } = await race(seed);
      expect({ seed, maxOwners, indexed }).toEqual({ seed, maxOwners: 1, indexed: owner });
      winners.add(owner);
    }
    expect([...winners]).toEqual(expect.arrayContaining(['b', 'c']));
  });

  test('never overlap a provider without an audience under concurrent updates', async () => {
    const providerOf = (name) => (name === 'b' ? anyClient : provider);
    for (let seed = 1; seed <= 150; seed += 1) {
      const { maxOwners } = await race(seed, undefined, providerOf);
      expect({ seed, maxOwners }).toEqual({ seed, maxOwners: 1 });
    }
  });

  test.each([
    [anyClient, provider],
    [provider, anyClient],
  ])('share the issuer with no audience only within a tenant %#', async (first, second) => {
    await tenants.update('shop', undefined, [first]);
    const refusal = 'shares its issuer with tenant "shop"';
    await expect(tenants.create('wiki', {}, [second])).rejects.toThrow(refusal);
    expect(await tenants.tenants.find('wiki')).toBeUndefined();
    await expect(tenants.registry.replace('blog', [second])).rejects.toThrow(refusal);
    await tenants.update('shop', undefined, [first, second]);
    await tenants.drop('shop');
    await tenants.update('blog', undefined, [second]);
  });

  test('control: the race finds two owners if a takeover does not fence the holder', async () => {
    const sabotage = ({ tenants: directory }) => {
      directory.fenceUnless = async (name, isExempt) => !isExempt(await directory.readLatest(name));
    };
    let seed = 1;
    while (seed <= 150 && (await race(seed, sabotage)).maxOwners < 2) seed += 1;
    expect(seed).toBeLessThanOrEqual(150);
  });
});

describe('invalid providers', () => {
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey;
  const many = Array.from({ length: 17 }, (_, index) => ({ ...provider, audience: `a${index}` }));
  const one = (changes) => [{ ...provider, ...changes }];
  test.each([
    [one({ issuer: '' }), '[0].issuer" must be 1 to 255'],
    [one({ issuer: 'https://login.example/\n' }), 'without white space'],
    [one({ issuer: 'quorate' }), 'reserved'],
    [one({ issuer: 'https://a.example/.well-known/openid-configuration' }), 'the "iss" claim'],
    [[{ issuer: 'login.example' }], 'must be an https:// URL'],
    [[{ issuer: 'http://login.example' }], 'must be an https:// URL'],
    [one({ keys: null, jwksUrl: 'https://u:hunter2@a.example' }), 'without a user or password'],
    [one({ jwksUrl: 'https://a.example/keys' }), 'cannot be set with jwksUrl'],
    [one({ keys: [] }), 'keys" cannot be empty'],
    [one({ keys: ['hunter2'] }), 'keys[0]" must be a JSON object'],
    [one({ keys: [{ kty: 'oct', k: 'hunter2' }] }), 'must be RSA, EC or OKP'],
    [one({ keys: [{ ...key.jwk, d: 'hunter2' }] }), 'got a private key'],
    [one({ keys: [{ kty: 'EC' }] }), 'complete JWK'],
    [one({ keys: [weak.export({ format: 'jwk' })] }), '2048 bits'],
    [one({ keys: [{ ...key.jwk, x5c: ['A'.repeat(33_000)] }] }), '32768 bytes'],
    [one({ secret: 'hunter2' }), '32 to 512 characters'],
    [one({ secret: key.publicKey.export({ type: 'spki', format: 'pem' }) }), 'not a PEM key'],
    [[provider, provider], 'same issuer and audience'],
    [many, 'at most 16'],
  ])('are refused without quoting secrets or changing anything %#', async (providers, message) => {
    const error = await tenants.update('shop', { keys: 1 }, providers).catch((caught) => caught);
    expect(error).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining(message),
    });
    expect(error.message).not.toContain('hunter2');
    expect([fences, world.tenantRecords.held.get('shop').version]).toEqual([[], 1]);
  });
});

describe('older gateways', () => {
  const features = [
    (admin, name) => admin.createKey({ tenant: name, role: 'USER' }),
    (admin, name) => admin.update(name, undefined, [provider]),
    (admin, name) => admin.update(name, { userSubscriptions: 0 }),
    (admin, name) => admin.update(name, { indexes: 0 }),
    (admin, name) => admin.create(name === 'shop' ? 'wiki' : 'shop', { userRequestsPerSecond: 1 }),
    (admin, name) => admin.create(name === 'shop' ? 'wiki' : 'shop', {}, [provider]),
  ];

  test.each(features)('block a new feature before anything is stored %#', async (use) => {
    const snapshot = () => JSON.stringify(Object.values(world).map(({ held = [] }) => [...held]));
    const before = snapshot();
    const fenceOlderGateways = () => Promise.reject(new Error('older gateway'));
    const blocked = openGateway(world, { fenceOlderGateways }).tenants;
    await expect(use(blocked, 'shop')).rejects.toThrow('older gateway');
    expect(snapshot()).toBe(before);
  });

  test('are not locked out by refused requests or by older features', async () => {
    for (const use of features)
      await expect(use(tenants, 'missing')).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
    await tenants.createKey({ tenant: 'shop', role: 'READER' });
    await tenants.update('shop', { keys: 1, userSubscriptions: null }, []);
    await tenants.drop('blog');
    expect([fences, world.issuerRecords.held.size]).toEqual([[], 0]);
  });
});
