import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { TenantAdministration } from '../../src/security/tenancy/administration.ts';
import {
  createAuthenticator,
  type Authenticator,
} from '../../src/security/tenancy/authenticate.ts';
import { canAccessKeyspace } from '../../src/security/tenancy/keyspace-patterns.ts';
import { storedNameOf, tenantNameOf } from '../../src/security/tenancy/principal.ts';
import type { ApiKeyRecord, TenantRecord } from '../../src/security/tenancy/tenant-record.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { MemoryRecords } from '../support/memory-records.ts';

/** Creates tenant administration and an authenticator over in-memory records and a manual clock. */
function setUp() {
  const clock = new ManualClock();
  const tenantRecords = new MemoryRecords<TenantRecord>();
  const apiKeyRecords = new MemoryRecords<ApiKeyRecord>();
  const dropped: string[] = [];
  const keyspaces = new Map([['acme', ['carts', 'profiles']]]);
  const store = {
    keyspaces: ({ tenant }: { tenant: string }) =>
      Promise.resolve((keyspaces.get(tenant) ?? []).map((name) => ({ name }) as never)),
    dropKeyspace: ({ tenant }: { tenant: string }, name: string) => {
      dropped.push(`${tenant}/${name}`);
      keyspaces.set(
        tenant,
        (keyspaces.get(tenant) ?? []).filter((one) => one !== name),
      );
      return Promise.resolve(true);
    },
  };
  const deps = {
    tenantRecords,
    apiKeyRecords,
    store,
    issuerRecords: new MemoryRecords(),
    fenceOlderGateways: () => Promise.resolve(),
    signingKeys: ['k'.repeat(32)],
    clock,
    random: systemRandom,
    log: silentLog,
  };
  const tenants = new TenantAdministration(deps);
  const authenticator = withFastPathChecks(
    createAuthenticator({ clock, apiKeys: [], directory: tenants }),
  );
  return { clock, tenants, authenticator, tenantRecords, apiKeyRecords, dropped };
}

/** Wraps an authenticator to assert that its synchronous fast paths agree with the asynchronous ones. */
function withFastPathChecks(inner: Authenticator): Authenticator {
  return {
    ...inner,
    async authenticate(authorization) {
      const cached = inner.authenticateCached(authorization);
      const principal = await inner.authenticate(authorization).catch((error: unknown) => {
        expect(cached).toBeUndefined();
        throw error;
      });
      if (cached) expect(cached).toEqual(principal);
      return principal;
    },
    async recheck(principal) {
      const isValid = inner.isValidCached(principal);
      await inner.recheck(principal).catch((error: unknown) => {
        expect(isValid).toBe(false);
        throw error;
      });
      expect(isValid).toBe(true); // everything is cached in these tests
    },
  };
}

const authenticate = (authenticator: Authenticator, secret: string) =>
  authenticator.authenticate(`Bearer ${secret}`);

async function errorCodeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work;
    return 'none';
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    expect(error.outcome).toBe('NONE');
    return error.code;
  }
}

describe('an API key', () => {
  test('is cached after its first use, until it becomes invalid', async () => {
    const { tenants, authenticator } = setUp();
    await tenants.create('acme', {});
    const { secret, apiKey } = await tenants.createKey({ tenant: 'acme', role: 'READER' });
    const cached = () => authenticator.authenticateCached(`Bearer ${secret}`);
    expect(cached()).toBeUndefined(); // not cached before its first use
    const principal = await authenticate(authenticator, secret);
    expect(cached()).toEqual(principal);
    expect(authenticator.authenticateCached(`Bearer ${secret.slice(0, -1)}`)).toBeUndefined();
    await tenants.apiKeys.revoke(apiKey.prefix);
    expect(cached()).toBeUndefined();
    expect(authenticator.isValidCached(principal)).toBe(false);
  });

  test('is not stored, and identifies its holder', async () => {
    const { tenants, authenticator, apiKeyRecords, tenantRecords } = setUp();
    await tenants.create('acme', {});
    const { secret, apiKey } = await tenants.createKey({
      tenant: 'acme',
      role: 'ADMIN',
      keyspaces: ['shop-*'],
    });
    expect(secret).toMatch(new RegExp(`^${apiKey.prefix}_[0-9a-f]{64}$`));
    const kept = JSON.stringify([[...apiKeyRecords.held], [...tenantRecords.held]]);
    expect(kept).not.toContain(secret.slice(apiKey.prefix.length + 1));
    expect(await authenticate(authenticator, secret)).toMatchObject({
      tenant: 'acme',
      role: 'ADMIN',
      keyspaces: ['shop-*'],
      apiKey: apiKey.prefix,
    });
    const listed = await tenants.listKeys(await tenants.tenants.require('acme'));
    expect(listed.map(({ prefix }) => prefix)).toEqual([apiKey.prefix]);
  });

  test('is rejected if any character differs', async () => {
    const { tenants, authenticator } = setUp();
    await tenants.create('acme', {});
    const { secret } = await tenants.createKey({ tenant: 'acme', role: 'READER' });
    for (let at = 0; at < secret.length; at += 7) {
      const other = secret[at] === '0' ? '1' : '0';
      const changed = secret.slice(0, at) + other + secret.slice(at + 1);
      expect(await errorCodeOf(authenticate(authenticator, changed))).toBe('UNAUTHENTICATED');
    }
    for (const text of [secret.slice(0, -1), `${secret}0`, secret.toUpperCase(), `${secret} x`])
      expect(await errorCodeOf(authenticate(authenticator, text))).toBe('UNAUTHENTICATED');
  });

  test('stops working when it is revoked, expires or loses its tenant', async () => {
    const { clock, tenants, authenticator } = setUp();
    await tenants.create('acme', {});
    const make = (expiresAtMs?: number) =>
      tenants.createKey({ tenant: 'acme', role: 'READER', expiresAtMs });
    const [revoked, expiring, left] = [
      await make(),
      await make(clock.nowMs() + 5_000),
      await make(),
    ];
    const principals = await Promise.all(
      [revoked, expiring, left].map(({ secret }) => authenticate(authenticator, secret)),
    );
    const ended = () =>
      Promise.all(principals.map((principal) => errorCodeOf(authenticator.recheck(principal))));
    expect(await ended()).toEqual(['none', 'none', 'none']);
    expect(await tenants.revokeKey(revoked.apiKey.prefix)).toBe(true);
    expect(await ended()).toEqual(['UNAUTHENTICATED', 'none', 'none']);
    await clock.advance(5_000);
    expect(await ended()).toEqual(['UNAUTHENTICATED', 'UNAUTHENTICATED', 'none']);
    await tenants.drop('acme');
    expect(await ended()).toEqual(['UNAUTHENTICATED', 'UNAUTHENTICATED', 'UNAUTHENTICATED']);
    for (const { secret } of [revoked, expiring, left])
      expect(await errorCodeOf(authenticate(authenticator, secret))).toBe('UNAUTHENTICATED');
    expect(await tenants.revokeKey('qk_000000000000')).toBe(false);
  });

  test('that is unknown is rate-limited, while known keys keep working', async () => {
    const { clock, tenants, authenticator, apiKeyRecords } = setUp();
    await tenants.create('acme', {});
    const { secret } = await tenants.createKey({ tenant: 'acme', role: 'READER' });
    const invented = () => `qk_${systemRandom.hex(6)}_${systemRandom.hex(32)}`;
    const codes = await Promise.all(
      Array.from({ length: 2_000 }, () => errorCodeOf(authenticate(authenticator, invented()))),
    );
    expect(apiKeyRecords.strangers).toBe(400);
    expect(codes.filter((code) => code === 'OVERLOADED')).toHaveLength(1_600);
    expect((await authenticate(authenticator, secret)).tenant).toBe('acme');
    await clock.advance(1_000);
    expect(await errorCodeOf(authenticate(authenticator, invented()))).toBe('UNAUTHENTICATED');
  });

  // Without the refund, the 401st lookup is rejected.
  test('that exists does not use up the lookup budget, even with a cold cache', async () => {
    const { tenants, authenticator, apiKeyRecords } = setUp();
    await tenants.create('acme', {});
    const { secret } = await tenants.createKey({ tenant: 'acme', role: 'READER' });
    apiKeyRecords.isKnown = () => false;
    for (let nth = 0; nth < 1_000; nth++)
      expect(await errorCodeOf(authenticate(authenticator, secret))).toBe('none');
  });

  test('is not reported as invalid while the directory is unavailable', async () => {
    const { tenants, authenticator, apiKeyRecords } = setUp();
    await tenants.create('acme', {});
    const { secret } = await tenants.createKey({ tenant: 'acme', role: 'READER' });
    apiKeyRecords.failure = new StoreError('READ_TIMEOUT', 'replica-1 at 10.0.0.1 is silent');
    const failure = await authenticate(authenticator, secret).catch(
      (error: unknown) => error as StoreError,
    );
    expect(failure).toMatchObject({ code: 'QUORUM_UNAVAILABLE', outcome: 'NONE' });
    expect((failure as StoreError).message).not.toContain('10.0.0.1');
  });

  test('is not created with invalid options', async () => {
    const { clock, tenants } = setUp();
    await tenants.create('acme', {});
    const invalidOptions = [
      { tenant: 'nobody', role: 'READER' as const },
      { tenant: '$system', role: 'READER' as const },
      { tenant: 'acme', role: 'READER' as const, keyspaces: [] },
      { tenant: 'acme', role: 'READER' as const, keyspaces: ['a/b'] },
      { tenant: 'acme', role: 'OPERATOR' as const, keyspaces: ['*'] },
      { tenant: 'acme', role: 'READER' as const, expiresAtMs: clock.nowMs() },
    ];
    for (const options of invalidOptions)
      expect(await errorCodeOf(tenants.createKey(options))).toBe('BAD_USER_INPUT');
    expect((await tenants.tenants.require('acme')).record.apiKeys).toEqual([]);
  });
});

describe('a tenant', () => {
  test('that is re-created inherits nothing from the dropped one', async () => {
    const { clock, tenants, authenticator, apiKeyRecords, dropped } = setUp();
    expect((await tenants.create('acme', { keys: 5 })).storedName).toBe('acme');
    const { secret } = await tenants.createKey({ tenant: 'acme', role: 'ADMIN' });
    expect(await tenants.drop('acme')).toBe(true);
    expect(dropped).toEqual(['acme/carts', 'acme/profiles']);
    expect(apiKeyRecords.held.size).toBe(0);
    expect([await tenants.drop('acme'), await tenants.drop('nobody')]).toEqual([false, false]);
    expect(await tenants.list()).toEqual([]);
    const again = await tenants.create('acme', {});
    expect([again.storedName, again.record.quota, again.record.apiKeys]).toEqual([
      'acme@2',
      {},
      [],
    ]);
    expect(await errorCodeOf(authenticate(authenticator, secret))).toBe('UNAUTHENTICATED');
    // After the grace period, the sweep checks once more and removes the entry.
    await clock.advance(61_000);
    await tenants.sweep();
    expect((await tenants.tenants.require('acme')).record.left).toEqual([]);
  });

  test('from the configuration is created once and stays dropped', async () => {
    const { clock, tenants } = setUp();
    const apiKeys = [{ tenant: 'acme', role: 'ADMIN' as const, secretHash: '00'.repeat(32) }];
    const authenticator = createAuthenticator({
      clock,
      apiKeys,
      anonymousTenant: 'acme',
      directory: tenants,
    });
    const before = await authenticator.authenticate(undefined);
    expect(before.tenant).toBe('acme');
    expect((await tenants.tenants.ensure('acme'))?.record.generation).toBe(1);
    await tenants.drop('acme');
    expect((await tenants.tenants.ensure('acme'))?.record.isDropped).toBe(true);
    expect(await errorCodeOf(authenticator.authenticate(undefined))).toBe('UNAUTHENTICATED');
    await tenants.create('acme', {});
    expect((await authenticator.authenticate(undefined)).tenant).toBe('acme@2');
    // A principal of the old generation is no longer valid.
    expect(await errorCodeOf(authenticator.recheck(before))).toBe('UNAUTHENTICATED');
  });

  test('stores a valid quota and rejects invalid quotas and names', async () => {
    const { tenants } = setUp();
    await tenants.create('acme', { keys: 5, requestsPerSecond: null });
    expect((await tenants.update('acme', undefined)).record.quota).toEqual({ keys: 5 });
    expect((await tenants.update('acme', { sockets: 0 })).record.quota).toEqual({ sockets: 0 });
    for (const quota of [{ requestsPerSecond: 0 }, { keys: -1 }, { storedBytes: NaN }])
      expect(await errorCodeOf(tenants.update('acme', quota))).toBe('BAD_USER_INPUT');
    for (const name of ['', 'a@2', 'a/b', '$system', 'ä', 'x'.repeat(64)])
      expect(await errorCodeOf(tenants.create(name, {}))).toBe('BAD_USER_INPUT');
    expect(await errorCodeOf(tenants.create('acme', {}))).toBe('BAD_USER_INPUT');
  });

  test('has a stored name that includes its generation', () => {
    expect([storedNameOf('acme', 1), storedNameOf('acme', 7)]).toEqual(['acme', 'acme@7']);
    expect([tenantNameOf('acme'), tenantNameOf('acme@7')]).toEqual(['acme', 'acme']);
  });
});

test.each([
  ['carts', ['carts'], true],
  ['carts2', ['carts'], false],
  ['shop-eu', ['shop-*'], true],
  ['shop', ['shop-*'], false],
  ['a-x-b-y-c', ['a*b*c'], true],
  ['ac', ['a*b*c'], false],
  ['ab', ['ab*ab'], false],
  ['anything', ['*'], true],
  ['a.b', ['a?b'], false],
  ['b', ['a', 'b'], true],
])('keyspace %s with patterns %j: %s', (name, keyspaces, allowed) => {
  expect(canAccessKeyspace({ tenant: 't', role: 'READER', keyspaces }, name)).toBe(allowed);
});
