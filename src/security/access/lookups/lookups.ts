import type { LookupResult } from '../../../data/rules/scope.ts';
import type { KeyRef, OperationScope } from '../../../data/service/store.ts';
import { heapBytesOf, type LookupMemory } from './lookup-memory.ts';
import { lookupId, type Lookup, type LookupReader, type ReadOptions } from './lookup-reader.ts';
import type { EarlierWrites } from './write-results.ts';

interface LoadOptions extends Pick<OperationScope, 'refusesStale' | 'horizon'> {
  readonly memory?: LookupMemory;
}

export interface LookupOptions {
  /** A key in it is never read or kept. It has the result of its write in the transaction's current attempt. */
  readonly earlier?: EarlierWrites | undefined;
  /** Set if the request writes: its start, in monotonic time. No lookup from before then is used. */
  readonly writeStartMs?: number | undefined;
}

/** A shared read has no meter, so it is limited to about what one decision needs. */
const maxSharedKeys = 10;

/**
 * The lookups of one request or subscription. Each key keeps its first result, so that all decisions agree. Evaluation
 * is synchronous: a key that has not been read is recorded as missing, and the caller evaluates again after `load`.
 */
export class Lookups {
  readonly #reader: LookupReader;
  readonly #tenant: string;
  readonly #earlier: EarlierWrites | undefined;
  readonly #writeStartMs: number | undefined;
  /** The earlier writes whose results were missing. */
  #awaited: Promise<void>[] = [];
  readonly #results = new Map<string, Lookup>();
  readonly #released = new Set<string>();
  #missing: KeyRef[] = [];
  /** A key stays until its reread has ended, so that a concurrent decision does not take it for current. */
  readonly #fromCache = new Map<string, KeyRef>();
  /** The keys that `expire` has found. One counts as cached as soon as a decision uses it. */
  #expired = new Set<string>();
  #used: Set<Lookup> | undefined;
  #version = 0;
  #bytes = 0;

  constructor(reader: LookupReader, tenant: string, options: LookupOptions = {}) {
    this.#earlier = options.earlier;
    this.#writeStartMs = options.writeStartMs;
    this.#reader = reader;
    this.#tenant = tenant;
  }

  /** The number of keys that were used, including those whose results are released. */
  get size(): number {
    return this.#results.size + this.#released.size;
  }

  /** The estimated memory of the results. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Grows whenever `load` changes a result. */
  get version(): number {
    return this.#version;
  }

  get hasMissing(): boolean {
    return this.#missing.length > 0 || this.#awaited.length > 0;
  }

  /** Whether a result came from the cache, and so may predate the request. */
  get hasCached(): boolean {
    return this.#fromCache.size > 0;
  }

  values(): MapIterator<Lookup> {
    return this.#results.values();
  }

  get(keyspace: string, key: string): LookupResult | undefined {
    const ref = { keyspace, key };
    const id = lookupId(ref);
    const written = this.#earlier?.(id);
    if (written?.ready && !written.result) this.#awaited.push(written.ready);
    if (written) return written.result;
    const known = this.#results.get(id);
    const found = known ?? this.#reader.get(this.#tenant, ref, this.#writeStartMs);
    if (!found) return void this.#missing.push(ref);
    if (!known || this.#expired.delete(id)) this.#fromCache.set(id, ref);
    if (!known) this.#keep(id, found);
    this.#used?.add(found);
    return found.result;
  }

  /** Returns a result only if a decision has already used it. */
  peek(keyspace: string, key: string): LookupResult | undefined {
    return this.#results.get(lookupId({ keyspace, key }))?.result;
  }

  /** Treats the results so far as cached. Only those that are used again are read again. Call it between loads. */
  expire(): void {
    if (this.#results.size === 0) return;
    this.#expired = new Set(this.#results.keys());
    this.#fromCache.clear();
  }

  /** Returns the lookups on which `isAllowed` is true, or undefined if it is false. */
  allowing(isAllowed: () => boolean): ReadonlySet<Lookup> | undefined {
    const used = (this.#used = new Set());
    try {
      return isAllowed() ? used : undefined;
    } finally {
      this.#used = undefined;
    }
  }

  /**
   * Reads the missing keys or, if there are none, the keys that came from the cache. `refusesStale` reads both. Keeps
   * nothing if `memory` refuses the values.
   */
  async load(options: LoadOptions = {}): Promise<void> {
    const { refusesStale = false, horizon, memory } = options;
    if (this.#awaited.length > 0) {
      await Promise.all(this.#awaited.splice(0));
      if (this.#missing.length === 0) return;
    }
    const missing = this.#missing.splice(0);
    const rereads = refusesStale || missing.length === 0;
    const isCurrent = rereads || this.#writeStartMs !== undefined;
    const startMs = this.#reader.nowMs();
    const reading = { horizon, meter: memory?.meterRead() };
    const lookups = rereads
      ? await this.#reader.read(this.#tenant, [...missing, ...this.#fromCache.values()], reading)
      : await this.#readMissing(missing, reading);
    if (memory) this.#charge(memory, lookups);
    for (const lookup of lookups) {
      const id = lookupId(lookup);
      const known = this.#results.get(id);
      if (known && !isSameResult(known, lookup)) this.#version += 1;
      this.#keep(id, lookup);
      if (isCurrent || lookup.readMs >= startMs) this.#fromCache.delete(id);
      else this.#fromCache.set(id, lookup);
    }
  }

  /** Records later reads of the keys. Returns false, and keeps the earlier result, if one has changed its effect. */
  confirm(
    reads: ReadonlyMap<string, Lookup>,
    hasSameEffect: (known: Lookup, latest: LookupResult) => boolean,
  ): boolean {
    for (const [id, known] of this.#results) {
      const latest = reads.get(id);
      if (!latest || latest.readMs < known.readMs) continue;
      if (!isSameResult(known, latest) && !hasSameEffect(known, latest.result)) return false;
      this.#keep(id, latest);
    }
    return true;
  }

  /** Drops the results, which are read again if a later decision needs them. Call it between loads. */
  release(memory: LookupMemory | undefined): void {
    const ids = [...this.#released, ...this.#results.keys()];
    memory?.free(this.#results.keys());
    this.clear();
    for (const id of ids) this.#released.add(id);
  }

  clear(): void {
    this.#results.clear();
    this.#released.clear();
    this.#fromCache.clear();
    this.#missing = [];
    this.#bytes = 0;
  }

  /** Concurrent writes, such as those of a batch, share a read that starts after all of them. */
  async #readMissing(refs: readonly KeyRef[], options: ReadOptions): Promise<readonly Lookup[]> {
    const [reader, tenant, sinceMs] = [this.#reader, this.#tenant, this.#writeStartMs];
    if (sinceMs === undefined) return reader.getOrRead(tenant, refs, options);
    const ids = new Set(refs.map(lookupId));
    if (ids.size > maxSharedKeys) return reader.read(tenant, refs, options);
    const shared = await reader.readSince(tenant, refs, sinceMs);
    return shared.filter((lookup) => ids.has(lookupId(lookup)));
  }

  /** Results from the cache are charged only by the next load, because an evaluation must not throw. */
  #charge(memory: LookupMemory, added: readonly Lookup[]): void {
    for (const [id, { result }] of this.#results) memory.keep(id, result);
    try {
      for (const lookup of added) memory.keep(lookupId(lookup), lookup.result);
    } catch (error) {
      memory.free(added.map(lookupId).filter((id) => !this.#results.has(id)));
      throw error;
    }
  }

  #keep(id: string, lookup: Lookup): void {
    this.#bytes += heapBytesOf(lookup.result) - heapBytesOf(this.#results.get(id)?.result);
    this.#results.set(id, lookup);
    this.#released.delete(id);
  }
}

export function byId(lookups: readonly Lookup[]): ReadonlyMap<string, Lookup> {
  return new Map(lookups.map((lookup) => [lookupId(lookup), lookup]));
}

function isSameResult(one: Lookup, other: Lookup): boolean {
  const [a, b] = [one.result, other.result];
  if ('error' in a || 'error' in b) return 'error' in a && 'error' in b;
  return (
    a.exists === b.exists && a.value?.text === b.value?.text && one.shapeText === other.shapeText
  );
}
