import type { Listing, RecordMirror } from '../../metadata/system/record-mirror.ts';
import type { Saveable } from '../../metadata/system/record-snapshots.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import {
  packSchema,
  type PushedSchema,
  type SchemaBody,
  type SchemaHead,
} from './schema-records.ts';

interface Deps {
  readonly heads: () => RecordMirror<SchemaHead> | undefined;
  readonly find: (tenant: string) => Promise<PushedSchema | null>;
}

/** Counted in characters of compressed text. Schemas beyond it are loaded when they are used. */
const maxSize = Math.min(16 * 1_048_576, heapShareBytes() / 4);
const maxConcurrentLoads = 8;

/** Holds every tenant's current schema in compressed form, so that a region can serve it while it is cut off. */
export class PreloadedSchemas implements Saveable<SchemaBody> {
  readonly name = 'schemas';
  readonly #deps: Deps;
  #bodies = new Map<string, SchemaBody>();
  #listing: Listing<SchemaBody> | undefined;
  /** The heads for which all schemas were loaded. */
  #loadedHeads: unknown;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get listing(): Listing<SchemaBody> | undefined {
    return this.#listing;
  }

  get(tenant: string, version: number): SchemaBody | undefined {
    const body = this.#bodies.get(tenant);
    return body?.version === version ? body : undefined;
  }

  restore(listing: Listing<SchemaBody>): void {
    if (!this.#listing) this.#adopt(listing);
  }

  /** Loads the schemas whose version has changed. Rejects if one cannot be read. */
  async update(): Promise<void> {
    const mirror = this.#deps.heads();
    const heads = mirror?.listing;
    if (!heads || mirror.isCutOff || heads.rows === this.#loadedHeads) return;
    const bodies = new Map<string, SchemaBody>();
    let size = 0;
    await forEachLimited(heads.rows, maxConcurrentLoads, async ([tenant, { version, fence }]) => {
      if (version === 0 || size > maxSize) return;
      const body = this.get(tenant, version) ?? (await this.#load(tenant, fence));
      size += body?.data.length ?? 0;
      if (body) bodies.set(tenant, body);
    });
    const rows = heads.rows.flatMap(([tenant]) => {
      const body = bodies.get(tenant);
      return body ? [[tenant, body] as const] : [];
    });
    this.#adopt({ ...heads, rows });
    this.#loadedHeads = heads.rows;
  }

  async #load(tenant: string, fence: number): Promise<SchemaBody | null> {
    const schema = await this.#deps.find(tenant);
    return schema && packSchema(schema, fence);
  }

  #adopt(listing: Listing<SchemaBody>): void {
    this.#listing = listing;
    this.#bodies = new Map(listing.rows);
  }
}
