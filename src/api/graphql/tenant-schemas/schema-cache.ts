import type { GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { GatewayBudget } from '../../../security/quotas/gateway-budget.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import type { Api } from '../models/endpoints/served-api.ts';
import {
  schemaTooLargeError,
  TenantSchema,
  type Source,
  type TenantSchemaOptions,
} from './tenant-schema.ts';

export const defaultSchemaCacheBytes = 256 * 1_048_576;
const maxEvictedTenants = 20_000;

type Lender = Pick<GatewayBudget, 'lendableBytes' | 'lend'>;

/**
 * Keeps the built schemas of the most recently active tenants, for each endpoint.
 *
 * A schema that is larger than the cache displaces all others, instead of being rebuilt for every request. It borrows
 * the excess from the memory of requests, and is refused if that is not enough.
 */
export class SchemaCache {
  readonly #entries: LRUCache<string, { readonly built: TenantSchema; pushed: PushedSchema }>;
  /** An operation or a plugin can still hold an evicted schema. Reusing it avoids a second copy. */
  readonly #evicted = new LRUCache<string, WeakRef<TenantSchema>>({ max: maxEvictedTenants });
  /** The size of each schema that was refused, so that it is built only once. */
  readonly #refused = new WeakMap<PushedSchema, number>();
  readonly #options: TenantSchemaOptions;
  readonly #lender: Lender | undefined;

  constructor(
    maxBytes: number,
    options: Omit<TenantSchemaOptions, 'onResize' | 'maxBytes'>,
    lender?: Lender,
  ) {
    this.#lender = lender;
    this.#entries = new LRUCache({
      maxSize: maxBytes,
      sizeCalculation: ({ built }) => Math.min(maxBytes, Math.ceil(built.bytes)),
      dispose: ({ built }, key, reason) => {
        if (reason === 'evict') this.#evicted.set(key, new WeakRef(built));
      },
    });
    this.#options = {
      ...options,
      maxBytes: maxBytes + (lender?.lendableBytes ?? Infinity),
      onResize: (resized) => this.#resize(resized),
    };
  }

  /** The estimated memory use of all cached schemas. */
  get bytes(): number {
    return this.#entries.calculatedSize;
  }

  /** Returns the executable form of `pushed`, and builds it if necessary. Throws LIMIT_EXCEEDED. */
  get(tenant: string, pushed: PushedSchema, base: GraphQLSchema, api: Api = 'main'): TenantSchema {
    const source = { tenant, api, base, pushed };
    return this.#find(source) ?? this.#admit(source, new TenantSchema(source, this.#options));
  }

  /** Builds the schema ahead of `get`, which cannot pause. Returns undefined if it is cached. */
  prepare(source: Source): Steps<void> | undefined {
    return this.#find(source) ? undefined : this.#build(source);
  }

  *#build(source: Source): Steps<void> {
    this.#admit(source, yield* TenantSchema.build(source, this.#options));
  }

  #admit(source: Source, built: TenantSchema): TenantSchema {
    if (built.bytes - built.exemptBytes > this.#options.maxBytes)
      this.#refused.set(source.pushed, built.bytes);
    this.#checkNotRefused(source.pushed);
    return this.#keep(source, built);
  }

  #checkNotRefused(pushed: PushedSchema): void {
    const bytes = this.#refused.get(pushed);
    if (bytes) throw schemaTooLargeError('serve it', bytes, this.#options.maxBytes);
  }

  #find(source: Source): TenantSchema | undefined {
    const { base, pushed } = source;
    const entry = this.#entries.get(keyOf(source));
    if (entry?.built.base === base && isSameSchema(entry.pushed, pushed)) {
      entry.pushed = pushed; // makes the next comparison one of identity
      return entry.built;
    }
    this.#checkNotRefused(pushed);
    const held = this.#evicted.get(keyOf(source))?.deref();
    const isUsable = held?.base === base && isSameSchema(held.pushed, pushed);
    return isUsable ? this.#keep(source, held) : undefined;
  }

  #keep(source: Source, built: TenantSchema): TenantSchema {
    this.#entries.set(keyOf(source), { built, pushed: source.pushed });
    this.#borrow(built);
    return built;
  }

  /** Only the schema that was stored last can be larger than the cache. */
  #borrow(last: TenantSchema | undefined): void {
    this.#lender?.lend(Math.max(0, (last?.bytes ?? 0) - this.#entries.maxSize));
  }

  /** Returns the record of a cached schema of the tenant, however old. */
  lastPushed(tenant: string): PushedSchema | undefined {
    const cached = apis.flatMap((api) => this.#entries.peek(keyOf({ tenant, api }))?.pushed ?? []);
    return cached.sort((a, b) => b.version - a.version)[0];
  }

  delete(tenant: string): void {
    for (const api of apis) this.#entries.delete(keyOf({ tenant, api }));
    if (this.#entries.size === 0) this.#borrow(undefined);
  }

  #resize(resized: TenantSchema): void {
    const entry = this.#entries.peek(keyOf(resized));
    // The cache recomputes the size only for a new value.
    if (entry?.built !== resized) return;
    this.#entries.set(keyOf(resized), { ...entry });
    this.#borrow(resized);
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
