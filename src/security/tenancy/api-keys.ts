import { createHash, timingSafeEqual } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Records } from '../../data/metadata/system/system-records.ts';
import { badInput, StoreError } from '../../base/errors.ts';
import type { Feature } from '../../replication/replica/gateway-level.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Random } from '../../base/runtime/random.ts';
import { checkPatterns } from './keyspace-patterns.ts';
import { LookupBudget } from './lookup-budget.ts';
import type { Role } from './principal.ts';
import type { Tenant, TenantDirectory } from './tenant-directory.ts';
import type { ApiKeyRecord } from './tenant-record.ts';

/** An API key without its secret. */
export interface ApiKey {
  readonly prefix: string;
  readonly record: ApiKeyRecord;
}

export interface NewApiKey {
  readonly tenant: string;
  readonly name?: string | undefined;
  readonly role: Role;
  readonly keyspaces?: readonly string[] | undefined;
  readonly expiresAtMs?: number | undefined;
}

interface Deps {
  readonly records: Records<ApiKeyRecord>;
  readonly tenants: TenantDirectory;
  readonly fenceOlderGateways: (action: string, feature?: Feature) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
}

/** A key is its public prefix (`qk_` and 12 hex digits) followed by a 256-bit secret. */
const keyPattern = /^(qk_[0-9a-f]{12})_[0-9a-f]{64}$/;
const prefixPattern = /^qk_[0-9a-f]{12}$/;

const maxNameLength = 100;

/** Size of the cache that saves hashing a key on every request. */
const maxVerifiedKeys = 4_096;

export function looksLikeApiKey(text: string): boolean {
  return keyPattern.test(text);
}

/**
 * Manages the API keys in the tenant directory. Each key is stored as a hash under its public prefix, and gateways
 * cache the records for a bounded time.
 */
export class ApiKeys {
  readonly #deps: Deps;
  /** Prefix, hash and tenant of each recently verified key, by secret. */
  readonly #verified = new LRUCache<string, { prefix: string; hash: string; tenant: string }>({
    max: maxVerifiedKeys,
  });
  readonly #lookups: LookupBudget;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#lookups = new LookupBudget(deps.clock, 'API keys');
  }

  /**
   * Creates a key. The secret is returned once and never stored. Throws BAD_USER_INPUT, or LIMIT_EXCEEDED if the tenant
   * has too many active keys.
   */
  async create(options: NewApiKey): Promise<{ apiKey: ApiKey; secret: string }> {
    const { records, clock, random } = this.#deps;
    checkNewKey(options, clock.nowMs());
    const { tenant, name, role, keyspaces, expiresAtMs } = options;
    await this.#fenceOlderGateways(options);
    const prefix = `qk_${random.hex(6)}`;
    const secret = `${prefix}_${random.hex(32)}`;
    // List the key in the tenant record first; otherwise it could outlive a dropped tenant.
    const { generation } = (await this.#addToTenant(tenant, prefix)).record;
    const createdAtMs = clock.nowMs();
    const hash = hashOf(secret).toString('hex');
    const newRecord: ApiKeyRecord = {
      hash,
      tenant,
      generation,
      role,
      createdAtMs,
      ...(name !== undefined && { name }),
      ...(keyspaces && { keyspaces: [...keyspaces] }),
      ...(expiresAtMs !== undefined && { expiresAtMs }),
    };
    const record = await records.change(prefix, (current) => (current ? undefined : newRecord));
    if (record) return { apiKey: { prefix, record }, secret };
    throw new Error('API key prefix collision; retry the request');
  }

  /** Revokes a key permanently, on all gateways within seconds. Returns false if it does not exist. */
  async revoke(prefix: string): Promise<boolean> {
    if (!prefixPattern.test(prefix)) return false;
    const { records, clock } = this.#deps;
    let exists = false;
    await records.change(prefix, (current) => {
      exists = current !== undefined;
      if (current === undefined || current.revokedAtMs !== undefined) return undefined;
      return { ...current, revokedAtMs: clock.nowMs() };
    });
    return exists;
  }

  /** Deletes the record of an expired key, or of a dropped tenant's key. Returns false if it does not exist. */
  async remove(prefix: string): Promise<boolean> {
    let exists = false;
    await this.#deps.records.change(prefix, (current) => {
      exists = current !== undefined;
      return current && 'REMOVED';
    });
    return exists;
  }

  /** Returns the keys with these prefixes in order, skipping missing ones. */
  async findAll(prefixes: readonly string[]): Promise<readonly ApiKey[]> {
    const keys = await Promise.all(
      prefixes.map(async (prefix) => ({ prefix, record: await this.#deps.records.find(prefix) })),
    );
    return keys.flatMap(({ prefix, record }) => (record ? [{ prefix, record }] : []));
  }

  /**
   * Returns the key that matches `text`, even if it is revoked or expired, or undefined if there is none. Throws
   * OVERLOADED if too many unknown keys are being tried.
   */
  async verify(text: string): Promise<ApiKey | undefined> {
    const prefix = keyPattern.exec(text)?.[1];
    if (prefix === undefined) return undefined;
    const record = await this.#lookups.find(this.#deps.records, prefix);
    if (!record || !timingSafeEqual(Buffer.from(record.hash, 'hex'), hashOf(text)))
      return undefined;
    // The cache is a hash map, so lookup time does not reveal a partly correct secret.
    this.#verified.set(text, { prefix, hash: record.hash, tenant: record.tenant });
    return { prefix, record };
  }

  /** Synchronous fast path of `verify`. Returns undefined on a cache miss. */
  verifyCached(text: string): ApiKey | undefined {
    const verified = this.#verified.get(text);
    if (!verified) return undefined;
    const record = this.#deps.records.getFresh(verified.prefix);
    return record?.hash === verified.hash ? { prefix: verified.prefix, record } : undefined;
  }

  /** Returns the tenant of a recently verified key, which may no longer be valid. */
  lastTenantOf(text: string): string | undefined {
    return this.#verified.peek(text)?.tenant;
  }

  /** Returns the current record of a key, without verifying a secret. */
  find(prefix: string): Promise<ApiKeyRecord | undefined> {
    return this.#deps.records.find(prefix);
  }

  /** Synchronous fast path of `find`. Returns undefined on a cache miss. */
  findCached(prefix: string): ApiKeyRecord | undefined {
    return this.#deps.records.getFresh(prefix);
  }

  isExpired({ expiresAtMs = Infinity }: ApiKeyRecord): boolean {
    return expiresAtMs <= this.#deps.clock.nowMs();
  }

  /** An expiry needs no lockout, because every release enforces it. */
  async #fenceOlderGateways({ tenant, name, role }: NewApiKey): Promise<void> {
    if (name === undefined && role !== 'USER') return;
    const { tenants, fenceOlderGateways } = this.#deps;
    await tenants.requireLatest(tenant);
    if (name === undefined) await fenceOlderGateways('create a USER API key');
    else await fenceOlderGateways('create an API key with a name', 'apiKeyNames');
  }

  /** Lists a new key in its tenant's record. At the limit, it replaces the oldest expired or revoked key. */
  async #addToTenant(name: string, prefix: string): Promise<Tenant> {
    const { tenants } = this.#deps;
    try {
      return await tenants.addKey(name, prefix);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'LIMIT_EXCEEDED') throw error;
    }
    const keys = await this.findAll((await tenants.requireLatest(name)).apiKeys);
    const inactive = keys.filter(
      ({ record }) => record.revokedAtMs !== undefined || this.isExpired(record),
    );
    const tenant = await tenants.addKey(name, prefix, new Set(inactive.map((key) => key.prefix)));
    const listed = new Set(tenant.record.apiKeys);
    // A key that is only revoked keeps its record. Otherwise, restoring an earlier backup would make it valid again.
    const removable = inactive.filter(
      (key) => !listed.has(key.prefix) && this.isExpired(key.record),
    );
    // A leftover record is harmless, so a failure must not stop the creation of the new key.
    await Promise.allSettled(removable.map((key) => this.remove(key.prefix)));
    return tenant;
  }
}

function checkNewKey({ name, role, keyspaces, expiresAtMs }: NewApiKey, nowMs: number): void {
  if (name !== undefined) checkName(name);
  if (keyspaces !== undefined) {
    checkPatterns(keyspaces);
    if (role === 'OPERATOR')
      throw badInput(
        'An OPERATOR key cannot be limited to keyspaces. Omit "keyspaces", or choose another role.',
        'keyspaces',
      );
  }
  if (expiresAtMs !== undefined && expiresAtMs <= nowMs)
    throw badInput('Argument "expiresAt" must be in the future.', 'expiresAt');
}

function checkName(name: string): void {
  const { length } = Array.from(name);
  if (length > maxNameLength)
    throw badInput(
      `The API key's name is too long: ${length} characters (limit ${maxNameLength}).`,
      'name',
      { limit: maxNameLength, value: length },
    );
  if (name.trim() === '')
    throw badInput('The API key\'s name is blank. Omit "name" for a key without one.', 'name');
  if (/\p{Cc}/u.test(name))
    throw badInput("The API key's name cannot contain line breaks or control characters.", 'name');
}

function hashOf(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
