import { LRUCache } from 'lru-cache';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { SystemRecords } from '../../metadata/system/system-records.ts';
import { readOrUseMirror, type RecordMirror } from '../../metadata/system/record-mirror.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import { PreloadedSchemas } from './preloaded-schemas.ts';
import { PushLease } from './push-lease.ts';
import { SchemaHistory } from './schema-history.ts';
import {
  bodyKey,
  bodyRecords,
  emptyHead,
  headRecords,
  packSchema,
  unpackSchema,
  type PushedSchema,
  type SchemaBody,
  type SchemaHead,
} from './schema-records.ts';
import { UnfinishedPushes } from './unfinished-pushes.ts';

/** Looks up pushed schemas by a tenant's stored name. Null means that the tenant has none. */
export interface SchemaLookup {
  /** Synchronous fast path of `find`. Returns undefined on a cache miss. */
  getFresh(tenant: string): PushedSchema | null | undefined;
  /** Returns the version of the cached schema, however old that is. */
  cachedVersion(tenant: string): number | undefined;
  /**
   * Returns a schema that is at most about two seconds old, or the cached one while the replicas are unreachable. A
   * version keeps its object identity while it is cached. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT.
   */
  find(tenant: string, deadlineMs?: number): Promise<PushedSchema | null>;
  /** Returns the schema from a read that starts after this call. A region that is cut off may return its last one. */
  reload(tenant: string): Promise<PushedSchema | null>;
}

interface SchemaOptions {
  readonly directory: Pick<Directory, 'refresh'>;
  /** Counted in characters of JSON. */
  readonly cacheSize?: number;
}

const defaultCacheSize = Math.min(64 * 1_048_576, Math.floor(heapShareBytes() / 2));

/** The tenants' pushed schemas, stored on the replicas as `SystemRecords`. */
export class SchemaDirectory implements SchemaLookup {
  readonly #deps: Deps;
  readonly #directory: SchemaOptions['directory'];
  readonly #heads: SystemRecords<SchemaHead>;
  readonly #bodies: SystemRecords<SchemaBody>;
  readonly #cache: LRUCache<string, PushedSchema>;
  readonly unfinished: UnfinishedPushes;
  readonly history: SchemaHistory;
  readonly preloaded = new PreloadedSchemas({
    heads: () => this.#heads.mirror,
    find: (tenant) => this.find(tenant),
  });

  constructor(
    deps: Deps,
    cluster: Cluster,
    { directory, cacheSize = defaultCacheSize }: SchemaOptions,
  ) {
    this.#directory = directory;
    this.#deps = deps;
    this.#heads = new SystemRecords(deps, cluster, headRecords);
    this.#bodies = new SystemRecords(deps, cluster, bodyRecords);
    this.unfinished = new UnfinishedPushes(this.#bodies);
    this.history = new SchemaHistory(this.#bodies);
    this.#cache = new LRUCache<string, PushedSchema>({
      maxSize: cacheSize,
      sizeCalculation: (schema) => JSON.stringify(schema).length,
    });
  }

  openMirror(maxCutOffMs: number): RecordMirror<SchemaHead> {
    return this.#heads.openMirror(maxCutOffMs);
  }

  getFresh(tenant: string): PushedSchema | null | undefined {
    const head = this.#heads.getFresh(tenant);
    return head && this.#cached(tenant, head);
  }

  cachedVersion(tenant: string): number | undefined {
    return this.#cache.peek(tenant)?.version;
  }

  async find(tenant: string, deadlineMs?: number): Promise<PushedSchema | null> {
    const head = await this.#heads.find(tenant, deadlineMs);
    try {
      return await this.#resolve(tenant, head);
    } catch (error) {
      const previous = this.#cache.get(tenant);
      if (previous && error instanceof StoreError) return previous;
      throw error;
    }
  }

  /** Returns a version that is at most a second old. Loads its schema only if it is not `last`, so a poll evicts none. */
  async pollVersion(tenant: string, last?: number): Promise<number> {
    const head = this.#heads.getFresh(tenant) ?? (await this.readHead(tenant));
    return head.version === last ? last : ((await this.#resolve(tenant, head))?.version ?? 0);
  }

  reloadUnlessCutOff(tenant: string): Promise<PushedSchema | null> {
    return readOrUseMirror(this.#heads.mirror, {
      read: () => this.reload(tenant),
      useMirror: () => this.find(tenant),
    });
  }

  /** Returns the schema from a read that starts after this call. */
  async reload(tenant: string): Promise<PushedSchema | null> {
    return this.#resolve(tenant, await this.#heads.reload(tenant));
  }

  /** Waits for the tenant's other pushes. Throws CONTENDED if one is still running after a lease's length. */
  lease(tenant: string): Promise<PushLease> {
    return PushLease.acquire({ ...this.#deps, heads: this.#heads, tenant });
  }

  /** Like `lease`, but does not wait, and does not bring back the record of a dropped tenant. */
  leaseIfFree(tenant: string): ReturnType<typeof PushLease.tryAcquire> {
    return PushLease.tryAcquire({ ...this.#deps, heads: this.#heads, tenant });
  }

  /** Returns the tenant's version and lease from a read that starts after this call. */
  async readHead(tenant: string): Promise<SchemaHead> {
    return (await this.#heads.reload(tenant)) ?? emptyHead;
  }

  /** Makes `schema` the tenant's current one. Throws CONTENDED if the lease has passed to another push. */
  async publish(lease: PushLease, schema: PushedSchema, author?: string): Promise<void> {
    const { version, sdl, compiled } = schema;
    const { tenant, fence } = lease;
    await this.history.archive(tenant, lease.previousVersion);
    const body = { ...packSchema(schema, fence), pushedAtMs: this.#deps.clock.nowMs(), author };
    await this.#bodies.change(bodyKey(tenant, version), (before) =>
      before && before.fence > fence ? undefined : body,
    );
    await lease.confirm({ version });
    this.#remember(tenant, { version, sdl, compiled });
  }

  /** Deletes a dropped tenant's schema. Returns true if it had one. */
  async remove(tenant: string): Promise<boolean> {
    let existed = false;
    await this.#heads.change(tenant, (before) => {
      existed ||= Boolean(before?.fence);
      return before?.fence ? 'REMOVED' : undefined;
    });
    await this.unfinished.remove({ tenant, fence: Infinity });
    for (const version of [0, 1])
      await this.#bodies.change(bodyKey(tenant, version), (before) => before && 'REMOVED');
    await this.history.remove(tenant);
    this.#cache.delete(tenant);
    return existed;
  }

  #cached(tenant: string, { version }: SchemaHead): PushedSchema | null | undefined {
    if (version === 0) return null;
    const schema = this.#cache.get(tenant);
    return schema?.version === version ? schema : undefined;
  }

  async #resolve(tenant: string, head: SchemaHead | undefined): Promise<PushedSchema | null> {
    // After two more pushes, the key of a cached version holds another body, so the head is read again.
    const schema = await this.#load(tenant, head);
    if (schema !== undefined) return schema;
    const latest = await this.#load(tenant, await this.#heads.reload(tenant));
    if (latest !== undefined) return latest;
    throw new StoreError('READ_TIMEOUT', "Could not read the tenant's schema. Retry the request.");
  }

  async #load(tenant: string, head?: SchemaHead): Promise<PushedSchema | null | undefined> {
    if (!head) return null;
    const cached = this.#cached(tenant, head);
    if (cached !== undefined) return cached;
    const preloaded = this.preloaded.get(tenant, head.version);
    if (preloaded) return this.#remember(tenant, unpackSchema(preloaded));
    const body = await this.#bodies.reload(bodyKey(tenant, head.version));
    if (body?.version !== head.version) return undefined;
    const schema = unpackSchema(body);
    // A cached keyspace could still have the previous shape, and would refuse writes of the new fields.
    await Promise.allSettled(
      schema.compiled.models.map(({ name }) => this.#directory.refresh(tenant, name)),
    );
    return this.#cached(tenant, head) ?? this.#remember(tenant, schema);
  }

  #remember(tenant: string, schema: PushedSchema): PushedSchema {
    this.#cache.set(tenant, schema);
    return schema;
  }
}
