import type { LookupResult } from '../../rules/scope.ts';
import type { KeyRef } from '../../service/store.ts';
import { lookupId, type Lookup, type LookupReader } from './lookup-reader.ts';

/**
 * The lookups of one request or subscription. Each key keeps its first result, so that all decisions agree. Evaluation
 * is synchronous: a key that has not been read is recorded as missing, and the caller evaluates again after `load`.
 */
export class Lookups {
  readonly #reader: LookupReader;
  readonly #tenant: string;
  readonly #results = new Map<string, Lookup>();
  #missing: KeyRef[] = [];
  #fromCache: KeyRef[] = [];

  constructor(reader: LookupReader, tenant: string) {
    this.#reader = reader;
    this.#tenant = tenant;
  }

  get size(): number {
    return this.#results.size;
  }

  get hasMissing(): boolean {
    return this.#missing.length > 0;
  }

  /** Whether a result came from the cache, and so may predate the request. */
  get hasCached(): boolean {
    return this.#fromCache.length > 0;
  }

  values(): MapIterator<Lookup> {
    return this.#results.values();
  }

  get(keyspace: string, key: string): LookupResult | undefined {
    const ref = { keyspace, key };
    const known = this.#results.get(lookupId(ref));
    if (known) return known.result;
    const cached = this.#reader.get(this.#tenant, ref);
    (cached ? this.#fromCache : this.#missing).push(ref);
    if (cached) this.#results.set(lookupId(ref), cached);
    return cached?.result;
  }

  /** Reads the missing keys or, if there are none, the keys that came from the cache. */
  async load(): Promise<void> {
    const isReread = !this.hasMissing;
    const startMs = this.#reader.nowMs();
    const lookups = isReread
      ? await this.#reader.read(this.#tenant, this.#fromCache.splice(0))
      : await this.#reader.getOrRead(this.#tenant, this.#missing.splice(0));
    for (const lookup of lookups) {
      this.#results.set(lookupId(lookup), lookup);
      if (lookup.readMs < startMs) this.#fromCache.push(lookup);
    }
  }

  /** Records later reads of the keys. Returns false, and keeps the earlier result, if one has changed. */
  confirm(reads: ReadonlyMap<string, Lookup>): boolean {
    for (const [id, known] of this.#results) {
      const latest = reads.get(id);
      if (!latest || latest.readMs < known.readMs) continue;
      if (!isSameResult(known.result, latest.result)) return false;
      this.#results.set(id, latest);
    }
    return true;
  }

  clear(): void {
    this.#results.clear();
    [this.#missing, this.#fromCache] = [[], []];
  }
}

export function byId(lookups: readonly Lookup[]): ReadonlyMap<string, Lookup> {
  return new Map(lookups.map((lookup) => [lookupId(lookup), lookup]));
}

function isSameResult(a: LookupResult, b: LookupResult): boolean {
  if ('error' in a || 'error' in b) return 'error' in a && 'error' in b;
  return a.exists === b.exists && a.value?.text === b.value?.text;
}
