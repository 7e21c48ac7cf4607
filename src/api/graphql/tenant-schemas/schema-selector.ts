import { GraphQLError, type DocumentNode, type GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import { noModels } from '../../../data/models/empty-schema.ts';
import { finishInSlices, type Steps } from '../../../base/runtime/time-slices.ts';
import type { Role } from '../../../security/tenancy/principal.ts';
import { TokenBucket } from '../../../base/runtime/token-bucket.ts';
import type { Turns } from '../../../base/runtime/turns.ts';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import { isBuiltInName } from '../../compiler/built-in-names.ts';
import type { Documents } from '../documents/documents.ts';
import { mayBeTyped } from '../documents/typed-documents.ts';
import { servedApi } from '../models/endpoints/served-api.ts';
import type { Services } from '../request-context.ts';
import { isIntrospective } from '../visible-schema.ts';
import type { SchemaCache } from './schema-cache.ts';
import type { TenantSchema } from './tenant-schema.ts';

/** Undefined selects the base schema, which `/app/graphql` never serves. */
export type Selection = TenantSchema | undefined;

export type Target = Pick<TenantSchema, 'tenant' | 'api' | 'base'>;

interface Deps extends Pick<Services, 'schemas' | 'clock'> {
  readonly documents: Documents;
  readonly cache: SchemaCache;
  /** All documents that waited for one read of the schema would otherwise be validated in the same tick. */
  readonly turns: Turns<string>;
}

interface Reloads {
  readonly bucket: TokenBucket;
  inFlight?: Promise<PushedSchema | null | undefined> | undefined;
}

/** Bounds the reads of the schema record that one tenant's invalid documents and introspection can cause. */
const reloadRate = { perSecond: 2, burst: 10 };
const maxReloadingTenants = 10_000;

/** A schema with a longer API takes more than some 30 ms to build. */
const maxSmallChars = 200_000;

function isLarge(pushed: PushedSchema | null | undefined): boolean {
  return (pushed?.compiled.typeDefs.length ?? 0) > maxSmallChars;
}

/** Stands for the record of a tenant that has pushed nothing. */
const neverPushed: PushedSchema = { version: 0, sdl: '', compiled: noModels };

/** Decides which schema a document runs against. */
export class SchemaSelector {
  readonly #deps: Deps;
  readonly #reloads = new LRUCache<string, Reloads>({ max: maxReloadingTenants });
  /** The last build in the queue. They run one at a time, because each takes tens of megabytes. */
  #building: Promise<unknown> = Promise.resolve();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Returns a promise only if the schema record must be read, or a large schema built. At `/graphql`, a document that is valid without the
   * tenant's types never looks at that record, so it neither waits for it nor fails with it.
   */
  select(document: DocumentNode, target: Target, role: Role): Selection | Promise<Selection> {
    const { documents, schemas } = this.#deps;
    const { tenant, api, base } = target;
    if (isIntrospective(document)) return this.#loadForRole(document, target, role);
    if (api === 'main' && documents.isValid(document, base)) return undefined;
    const pushed = schemas.getFresh(tenant);
    const isCold = pushed && isLarge(pushed) && this.#deps.cache.prepare({ ...target, pushed });
    const fresh =
      pushed === undefined || isCold ? undefined : this.#buildFor(document, target, pushed);
    return fresh?.validate(document).length === 0
      ? fresh
      : this.#loadForRole(document, target, role);
  }

  /** Reloads the schema if the caller knows a later version, whose fields whole records must have. */
  atLeast(
    version: number,
    document: DocumentNode,
    selected: Selection | Promise<Selection>,
  ): Selection | Promise<Selection> {
    if (selected instanceof Promise)
      return selected.then((one) => this.atLeast(version, document, one));
    if (!selected || selected.pushed.version >= version) return selected;
    return this.newerThan(selected).then((newer) => newer?.variantFor(document) ?? selected);
  }

  /** Returns the tenant's current schema. Rejects if it is not cached and cannot be read. */
  async current(target: Target): Promise<Selection> {
    const pushed = await this.#find(target.tenant);
    if (isLarge(pushed)) await this.#prepare(target, pushed);
    return this.#build(target, pushed);
  }

  /** Returns a schema that another gateway has pushed since `known`, if the rate limit allows a reload. */
  async newerThan(known: TenantSchema): Promise<Selection> {
    const pushed = await this.#reload(known.tenant);
    if (!pushed || pushed.version === known.pushed.version) return undefined;
    if (isLarge(pushed)) await this.#prepare(known, pushed);
    return this.#build(known, pushed);
  }

  /** Builds the same schema on another base. */
  rebase(selected: TenantSchema, base: GraphQLSchema): TenantSchema {
    if (selected.base === base) return selected;
    const rebased = this.#deps.cache.get(selected.tenant, selected.pushed, base, selected.api);
    return (selected.isFallback ? rebased.fallback : undefined) ?? rebased;
  }

  /** Introspection and the errors of an invalid document need the role's schema too. */
  async #loadForRole(document: DocumentNode, target: Target, role: Role): Promise<Selection> {
    const selected = await this.#load(document, target);
    if (!selected || !isLarge(selected.pushed)) return selected;
    if (isIntrospective(document) || selected.validate(document).length > 0)
      await this.#queueBuild(() => selected.prepareRole(role));
    return selected;
  }

  #prepare({ tenant, api, base }: Target, pushed: PushedSchema | null): Promise<void> {
    const { cache } = this.#deps;
    return this.#queueBuild(() =>
      pushed ? cache.prepare({ tenant, api, base, pushed }) : undefined,
    );
  }

  /** `start` returns undefined if there is nothing to build, as after an earlier request for the same schema. */
  async #queueBuild(start: () => Steps<void> | undefined): Promise<void> {
    if (!start()) return;
    const built = this.#building.then(() => {
      const steps = start();
      return steps && finishInSlices(this.#deps.clock, steps);
    });
    this.#building = built.catch(() => undefined);
    await built;
  }

  async #load(document: DocumentNode, target: Target): Promise<Selection> {
    const { tenant, api, base } = target;
    const { turns } = this.#deps;
    const introspects = isIntrospective(document);
    const isTyped = () => mayBeTyped(document, servedApi(api, base, noModels).base);
    let pushed: PushedSchema | null;
    try {
      pushed = await this.#find(tenant);
    } catch (error) {
      // Without its types, introspection would mislead a code generator, and a typed document would seem invalid.
      if (introspects || isTyped()) throw error;
      return this.#withoutModels(target);
    }
    if (!introspects) {
      if (isLarge(pushed)) await this.#prepare(target, pushed);
      await turns.take(tenant);
      const known = this.#buildFor(document, target, pushed);
      if (known?.validate(document).length === 0) return known;
    }
    const reloaded = await this.#reload(tenant);
    const latest = reloaded === undefined ? pushed : reloaded;
    if (isLarge(latest)) await this.#prepare(target, latest);
    await turns.take(tenant);
    const selected = this.#buildFor(document, target, latest);
    if (isEmptyApp(selected) && (isTyped() || (introspects && !hasCustomFields(base))))
      throw noSchemaError();
    return selected;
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
      // Unlike an old schema, an old lack of one would make a client give up a valid write.
      if (last && last.version > 0) return last;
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

  #buildFor(document: DocumentNode, target: Target, pushed: PushedSchema | null): Selection {
    return this.#build(target, pushed)?.variantFor(document);
  }

  #build(target: Target, pushed: PushedSchema | null): Selection {
    const { cache } = this.#deps;
    const { tenant, api, base } = target;
    if (pushed) return cache.get(tenant, pushed, base, api);
    if (cache.lastPushed(tenant)?.version) cache.delete(tenant);
    return this.#withoutModels(target);
  }

  #withoutModels({ tenant, api, base }: Target): Selection {
    return api === 'app' ? this.#deps.cache.get(tenant, neverPushed, base, api) : undefined;
  }
}

function isEmptyApp(selected: Selection): boolean {
  return selected?.api === 'app' && selected.pushed.compiled.models.length === 0;
}

function hasCustomFields(base: GraphQLSchema): boolean {
  return [base.getQueryType(), base.getMutationType(), base.getSubscriptionType()].some(
    (root) =>
      root && Object.keys(root.getFields()).some((name) => !isBuiltInName(`${root.name}.${name}`)),
  );
}

function noSchemaError(): GraphQLError {
  return new GraphQLError(
    'This tenant has no models yet, and /app/graphql serves only models. Declare one in schema.graphql, such as "type Task @model { id: ID! title: String! }", and run "quorate push schema.graphql". Keys, values and administration are at /graphql.',
    { extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } },
  );
}
