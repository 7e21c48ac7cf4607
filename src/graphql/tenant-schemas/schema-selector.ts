import type { DocumentNode, GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import { TokenBucket } from '../../runtime/token-bucket.ts';
import type { PushedSchema } from '../../service/schemas/schema-records.ts';
import type { Documents } from '../documents/documents.ts';
import { mayBeTyped } from '../documents/typed-documents.ts';
import type { Services } from '../request-context.ts';
import { isIntrospective } from '../visible-schema.ts';
import type { SchemaCache } from './schema-cache.ts';
import type { TenantSchema } from './tenant-schema.ts';

/** Undefined selects the base schema. */
export type Selection = TenantSchema | undefined;

interface Deps extends Pick<Services, 'schemas' | 'clock'> {
  readonly documents: Documents;
  readonly cache: SchemaCache;
}

interface Reloads {
  readonly bucket: TokenBucket;
  inFlight?: Promise<PushedSchema | null | undefined> | undefined;
}

/** Bounds the reads of the schema record that one tenant's invalid documents and introspection can cause. */
const reloadRate = { perSecond: 2, burst: 10 };
const maxReloadingTenants = 10_000;

/** Decides which schema a document runs against. */
export class SchemaSelector {
  readonly #deps: Deps;
  readonly #reloads = new LRUCache<string, Reloads>({ max: maxReloadingTenants });

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Returns a promise only if the schema record must be read. A document that is valid without the tenant's types never
   * looks at that record, so it neither waits for it nor fails with it.
   */
  select(
    document: DocumentNode,
    tenant: string,
    base: GraphQLSchema,
  ): Selection | Promise<Selection> {
    const { documents, schemas, cache } = this.#deps;
    const introspects = isIntrospective(document);
    if (!introspects && documents.isValid(document, base)) return undefined;
    const pushed = schemas.getFresh(tenant);
    const fresh = pushed && !introspects ? cache.get(tenant, pushed, base) : undefined;
    if (fresh?.validate(document).length === 0) return fresh;
    return this.#load(document, tenant, base);
  }

  /** Returns the tenant's current schema. Rejects if it is not cached and cannot be read. */
  async current(tenant: string, base: GraphQLSchema): Promise<Selection> {
    return this.#build(tenant, await this.#find(tenant), base);
  }

  /** Returns a schema that another gateway has pushed since `known`, if the rate limit allows a reload. */
  async newerThan(known: TenantSchema): Promise<Selection> {
    const pushed = await this.#reload(known.tenant);
    if (!pushed || pushed.version === known.pushed.version) return undefined;
    return this.#build(known.tenant, pushed, known.base);
  }

  /** Builds the same schema on another base. */
  rebase(selected: TenantSchema, base: GraphQLSchema): TenantSchema {
    if (selected.base === base) return selected;
    return this.#deps.cache.get(selected.tenant, selected.pushed, base);
  }

  async #load(document: DocumentNode, tenant: string, base: GraphQLSchema): Promise<Selection> {
    const introspects = isIntrospective(document);
    let pushed: PushedSchema | null;
    try {
      pushed = await this.#find(tenant);
    } catch (error) {
      // Without its types, introspection would mislead a code generator, and a typed document would seem invalid.
      if (introspects || mayBeTyped(document, base)) throw error;
      return undefined;
    }
    if (pushed && !introspects) {
      const known = this.#deps.cache.get(tenant, pushed, base);
      if (known.validate(document).length === 0) return known;
    }
    const latest = await this.#reload(tenant);
    return this.#build(tenant, latest === undefined ? pushed : latest, base);
  }

  /** Falls back to the cached schema. A stale one is safe, because the store checks records and access rules. */
  async #find(tenant: string): Promise<PushedSchema | null> {
    const { schemas, cache } = this.#deps;
    const fresh = schemas.getFresh(tenant);
    if (fresh !== undefined) return fresh;
    try {
      return await schemas.find(tenant);
    } catch (error) {
      const last = cache.lastPushed(tenant);
      if (last) return last;
      throw error;
    }
  }

  /** Resolves to undefined if the read fails or the tenant is over the rate limit. */
  async #reload(tenant: string): Promise<PushedSchema | null | undefined> {
    const nowMs = this.#deps.clock.monotonicMs();
    const reloads = this.#reloads.get(tenant) ?? { bucket: new TokenBucket(reloadRate, nowMs) };
    this.#reloads.set(tenant, reloads);
    if (reloads.inFlight) return reloads.inFlight;
    if (reloads.bucket.waitMs(1, nowMs) > 0) return undefined;
    reloads.bucket.take(1);
    reloads.inFlight = this.#deps.schemas
      .reload(tenant)
      .catch(() => undefined)
      .finally(() => (reloads.inFlight = undefined));
    return reloads.inFlight;
  }

  #build(tenant: string, pushed: PushedSchema | null, base: GraphQLSchema): Selection {
    if (pushed) return this.#deps.cache.get(tenant, pushed, base);
    this.#deps.cache.delete(tenant);
    return undefined;
  }
}
