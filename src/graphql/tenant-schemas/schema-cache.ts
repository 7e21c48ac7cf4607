import type { GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { Steps } from '../../runtime/time-slices.ts';
import type { PushedSchema } from '../../service/schemas/schema-records.ts';
import type { Api } from '../models/endpoints/served-api.ts';
import { TenantSchema, type Source, type TenantSchemaOptions } from './tenant-schema.ts';

export const defaultSchemaCacheBytes = 256 * 1_048_576;
const maxEvictedTenants = 20_000;

/**
 * Keeps the built schemas of the most recently active tenants, for each endpoint.
 */
export class SchemaCache {
  readonly #entries: LRUCache<string, { readonly built: TenantSchema; pushed: PushedSchema }>;
  /** An operation or a plugin can still hold an evicted schema. Reusing it avoids a second copy. */
  readonly #evicted = new LRUCache<string, WeakRef<TenantSchema>>({ max: maxEvictedTenants });
  readonly #options: TenantSchemaOptions;

  constructor(maxBytes: number, options: Omit<TenantSchemaOptions, 'onResize'>) {
    this.#entries = new LRUCache({
      maxSize: maxBytes,
      // A schema that is larger than the cache displaces all others, instead of being rebuilt for every request.
      sizeCalculation: ({ built }) => Math.min(maxBytes, Math.ceil(built.bytes)),
      dispose: ({ built }, key, reason) => {
        if (reason === 'evict') this.#evicted.set(key, new WeakRef(built));
      },
    });
    this.#options = { ...options, onResize: (resized) => this.#resize(resized) };
  }

  /** The estimated memory use of all cached schemas. */
  get bytes(): number {
    return this.#entries.calculatedSize;
  }

  /** Returns the executable form of `pushed`, and builds it if necessary. */
  get(tenant: string, pushed: PushedSchema, base: GraphQLSchema, api: Api = 'main'): TenantSchema {
    const source = { tenant, api, base, pushed };
    return this.#find(source) ?? this.#keep(source, new TenantSchema(source, this.#options));
  }

  /** Builds the schema ahead of `get`, which cannot pause. Returns undefined if it is cached. */
  prepare(source: Source): Steps<void> | undefined {
    return this.#find(source) ? undefined : this.#build(source);
  }

  *#build(source: Source): Steps<void> {
    this.#keep(source, yield* TenantSchema.build(source, this.#options));
  }

  #find(source: Source): TenantSchema | undefined {
    const { base, pushed } = source;
    const entry = this.#entries.get(keyOf(source));
    if (entry?.built.base === base && isSameSchema(entry.pushed, pushed)) {
      entry.pushed = pushed; // makes the next comparison one of identity
      return entry.built;
    }
    const held = this.#evicted.get(keyOf(source))?.deref();
    const isUsable = held?.base === base && isSameSchema(held.pushed, pushed);
    return isUsable ? this.#keep(source, held) : undefined;
  }

  #keep(source: Source, built: TenantSchema): TenantSchema {
    this.#entries.set(keyOf(source), { built, pushed: source.pushed });
    return built;
  }

  /** Returns the record of a cached schema of the tenant, however old. */
  lastPushed(tenant: string): PushedSchema | undefined {
    const cached = apis.flatMap((api) => this.#entries.peek(keyOf({ tenant, api }))?.pushed ?? []);
    return cached.sort((a, b) => b.version - a.version)[0];
  }

  delete(tenant: string): void {
    for (const api of apis) this.#entries.delete(keyOf({ tenant, api }));
  }

  #resize(resized: TenantSchema): void {
    const entry = this.#entries.peek(keyOf(resized));
    // The cache recomputes the size only for a new value.
    if (entry?.built === resized) this.#entries.set(keyOf(resized), { ...entry });
  }
}

const apis = ['main', 'app'] as const;

/** No stored name of a tenant has a space. */
function keyOf({ tenant, api }: Pick<TenantSchema, 'tenant' | 'api'>): string {
  return api === 'main' ? tenant : `${api} ${tenant}`;
}

/** Compares the text too, because version numbers can repeat after a backup is restored. */
function isSameSchema(a: PushedSchema, b: PushedSchema): boolean {
  return a === b || (a.version === b.version && a.sdl === b.sdl);
}
