import { LRUCache } from 'lru-cache';
import { StoreError } from '../../errors.ts';
import { recordTypeOf } from '../../models/record-type.ts';
import { JsonInput } from '../../rules/json-input.ts';
import type { LookupResult } from '../../rules/scope.ts';
import type { Clock } from '../../runtime/clock.ts';
import { currentVersion } from '../../service/entry.ts';
import type { Keyspace } from '../../service/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../service/levels.ts';
import { checkKey } from '../../service/request/validation.ts';
import type { Entry, KeyRef, Store } from '../../service/store.ts';

/** A key that a rule looked up. */
export interface Lookup extends KeyRef {
  readonly result: LookupResult;
  /** The start of the read, in monotonic time. The result includes every write acknowledged by a quorum before it. */
  readonly readMs: number;
  /** When the first of the key's versions expires, in Unix milliseconds. */
  readonly expiresAtMs: number;
}

/** How long a request may use a cached lookup. */
const maxAgeMs = 1_000;
const maxCacheChars = 8_000_000;
const entryOverheadChars = 100;
/** Bounds the values that one read holds in memory. */
const batchSize = 100;

export function lookupId({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`;
}

/** Returns QUORUM, or the keyspace's minimum read level if that is stronger. */
export function quorumLevelOf({ minimumReadLevel }: Keyspace): LevelName {
  return levels[minimumReadLevel].strength > levels.QUORUM.strength ? minimumReadLevel : 'QUORUM';
}

/**
 * Returns the level of the reads that rules make. Only the keyspace's settings can make it local. If the request's level
 * did, a user could choose one that misses a revocation.
 */
function ruleLevelOf(keyspace: Keyspace, hasLocalCopies: HasLocalCopies): LevelName {
  const isLocal = keyspace.defaultReadLevel === 'LOCAL_QUORUM' && hasLocalCopies(keyspace);
  return isLocal ? 'LOCAL_QUORUM' : quorumLevelOf(keyspace);
}

type HasLocalCopies = (keyspace: Keyspace) => boolean;

/** Reads the keys that rules look up, from a quorum and without access checks, and caches them for one second. */
export class LookupCache {
  readonly #store: Pick<Store, 'keyspace' | 'getMany'>;
  readonly #clock: Clock;
  readonly #hasLocalCopies: HasLocalCopies;
  readonly #lookups = new LRUCache<string, Lookup>({
    maxSize: maxCacheChars,
    sizeCalculation: ({ key, result }) =>
      entryOverheadChars + key.length + ('value' in result ? (result.value?.text.length ?? 0) : 0),
  });
  readonly #inFlight = new Map<string, Promise<unknown>>();

  constructor(
    store: Pick<Store, 'keyspace' | 'getMany'>,
    clock: Clock,
    hasLocalCopies: HasLocalCopies = () => false,
  ) {
    this.#hasLocalCopies = hasLocalCopies;
    this.#store = store;
    this.#clock = clock;
  }

  levelFor(keyspace: Keyspace): LevelName {
    return ruleLevelOf(keyspace, this.#hasLocalCopies);
  }

  /** Returns the time on the clock of `Lookup.readMs`. */
  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  get(tenant: string, ref: KeyRef): Lookup | undefined {
    const cached = this.#lookups.get(`${tenant}/${lookupId(ref)}`);
    return cached && this.#clock.monotonicMs() - cached.readMs <= maxAgeMs ? cached : undefined;
  }

  /** Like `read`, but accepts the result of a read that another request has started within the last second. */
  async getOrRead(tenant: string, refs: readonly KeyRef[]): Promise<readonly Lookup[]> {
    const idOf = (ref: KeyRef): string => `${tenant}/${lookupId(ref)}`;
    const inFlight = new Set(refs.flatMap((ref) => this.#inFlight.get(idOf(ref)) ?? []));
    // A read that fails, or takes too long, leaves its keys to the read below.
    if (inFlight.size > 0) await Promise.allSettled(inFlight);
    const cached = refs.map((ref) => this.get(tenant, ref));
    const missing = refs.filter((_, index) => !cached[index]);
    const reading = this.read(tenant, missing);
    for (const ref of missing) this.#inFlight.set(idOf(ref), reading);
    try {
      return [...cached.filter((lookup) => lookup !== undefined), ...(await reading)];
    } finally {
      for (const ref of missing) this.#inFlight.delete(idOf(ref));
    }
  }

  /** Reads the keys in batches. Rejects with the read's error, so that an outage is not reported as a denial. */
  async read(tenant: string, refs: Iterable<KeyRef>): Promise<readonly Lookup[]> {
    const groups = [...Map.groupBy(refs, ({ keyspace }) => keyspace)];
    const reading = groups.map(([name, group]) =>
      this.#readKeyspace(tenant, name, [...new Set(group.map(({ key }) => key))]),
    );
    const lookups = (await Promise.all(reading)).flat();
    for (const lookup of lookups) {
      const id = `${tenant}/${lookupId(lookup)}`;
      if ((this.#lookups.peek(id)?.readMs ?? -Infinity) <= lookup.readMs)
        this.#lookups.set(id, lookup);
    }
    return lookups;
  }

  async #readKeyspace(tenant: string, name: string, keys: readonly string[]): Promise<Lookup[]> {
    const readMs = this.#clock.monotonicMs();
    const failed = (key: string, error: string): Lookup => {
      return { keyspace: name, key, result: { error }, readMs, expiresAtMs: Infinity };
    };
    const keyspace = await this.#store.keyspace({ tenant }, name);
    // An error rather than "absent", so that `!exists('banned', …)` denies if the name is misspelled.
    if (!keyspace) return keys.map((key) => failed(key, `Keyspace "${name}" does not exist.`));
    const lookups = keys
      .filter((key) => !isValidKey(key))
      .map((key) => failed(key, 'The looked-up key is empty, too long or malformed.'));
    const remaining = keys.filter(isValidKey);
    const options = { level: this.levelFor(keyspace) };
    while (remaining.length > 0) {
      const batch = { keyspace: name, keys: remaining.splice(0, batchSize) };
      const batchMs = this.#clock.monotonicMs();
      const { entries } = await this.#store.getMany({ tenant }, batch, options);
      lookups.push(...entries.map((entry) => toLookup(entry, batchMs)));
    }
    return lookups;
  }
}

function toLookup(entry: Entry, readMs: number): Lookup {
  const { keyspace, key, live } = entry;
  const text = currentVersion(entry)?.value ?? undefined;
  const value = text === undefined ? undefined : new JsonInput(text);
  const recordType = keyspace.model && recordTypeOf(keyspace.model);
  return {
    keyspace: keyspace.name,
    key,
    result:
      live.length === 0 ? { exists: false, value: null } : { exists: true, value, recordType },
    readMs,
    expiresAtMs: Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs)),
  };
}

function isValidKey(key: string): boolean {
  try {
    checkKey(key);
    return true;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}
