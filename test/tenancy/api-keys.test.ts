import { describe, expect, test } from '@jest/globals';
import { openGateway, openWorld } from './world.ts';

async function setUp(deps = {}) {
  const world = openWorld();
  const gateway = openGateway(world, deps);
  await gateway.tenants.create('shop', {});
  return {
    ...world,
    ...gateway,
    create: (options) => gateway.tenants.createKey({ tenant: 'shop', role: 'READER', ...options }),
    listed: () => world.tenantRecords.held.get('shop').apiKeys,
  };
}

describe('the name of an API key', () => {
  test('is stored, and stays when the key is revoked', async () => {
    const { create, tenants } = await setUp();
    const { apiKey } = await create({ name: '🛒'.repeat(100) });
    await tenants.revokeKey(apiKey.prefix);
    expect(await tenants.apiKeys.find(apiKey.prefix)).toMatchObject({
      name: '🛒'.repeat(100),
      revokedAtMs: expect.any(Number),
    });
  });

  test.each([
    ['', 'is blank'],
    ['  ', 'is blank'],
    ['a\nb', 'control characters'],
    ['x'.repeat(101), '101 characters (limit 100)'],
  ])('cannot be %j', async (name, message) => {
    const { create, listed } = await setUp();
    await expect(create({ name })).rejects.toThrow(message);
    expect(listed()).toEqual([]);
  });

  test('needs older gateways gone, unlike an expiry', async () => {
    const { create, listed, clock } = await setUp({
      fenceOlderGateways: (action, feature) => Promise.reject(new Error(`${feature}: ${action}`)),
    });
    for (const role of ['READER', 'USER'])
      await expect(create({ name: 'a', role })).rejects.toThrow('apiKeyNames: create an API key');
    await expect(create({ name: 'a', tenant: 'nobody' })).rejects.toThrow('does not exist');
    expect(listed()).toEqual([]);
    await create();
    await create({ expiresAtMs: clock.nowMs() + 1 });
    expect(listed()).toHaveLength(2);
  });
});

describe('a tenant with 1,000 API keys', () => {
  async function setUpFull() {
    const world = await setUp();
    const expiresAtMs = world.clock.nowMs() + 1_000;
    const keys = [];
    for (let n = 0; n < 1_000; n += 1)
      keys.push(await world.create(n === 5 || n === 9 ? { expiresAtMs } : {}));
    return { ...world, keys, prefixes: keys.map(({ apiKey }) => apiKey.prefix) };
  }

  test('gets a new key only in place of an expired one, oldest first', async () => {
    const { create, listed, clock, prefixes, apiKeyRecords } = await setUpFull();
    await expect(create()).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });
    await clock.advance(1_000);
    const { apiKey } = await create();
    expect(listed()).toEqual([...prefixes.toSpliced(5, 1), apiKey.prefix]);
    expect([...apiKeyRecords.held.keys()]).toEqual(listed());
    const results = await Promise.allSettled([create(), create()]);
    expect(results.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected']);
    expect(listed()).toHaveLength(1_000);
  });

  test('gets a new key in place of a revoked one, which stays revoked', async () => {
    const { create, listed, tenants, keys, prefixes, signIn } = await setUpFull();
    await tenants.revokeKey(prefixes[2]);
    const { apiKey } = await create();
    expect(listed()).toEqual([...prefixes.toSpliced(2, 1), apiKey.prefix]);
    await expect(signIn(keys[2].secret)).rejects.toThrow('has been revoked');
  });
});
