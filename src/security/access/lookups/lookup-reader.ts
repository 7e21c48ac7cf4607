import { unreplacedVersions, type Sibling } from '../../../replication/causality/cell.ts';
import { StoreError } from '../../../base/errors.ts';
import { recordTypeOf } from '../../../data/models/record-type.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { DataStore } from '../../../data/service/data-store.ts';
import { currentVersion } from '../../../data/service/entry.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../../data/metadata/levels.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type {
  ConsistencyOptions,
  Entry,
  KeyRef,
  OperationScope,
  ReadHorizon,
  ResponseSizeMeter,
} from '../../../data/service/store.ts';
import { shapeTextOf } from '../rule-sets.ts';

/** A key that a rule looked up. */
export interface Lookup extends KeyRef {
  readonly result: LookupResult;
  /** The `shapeTextOf` the keyspace, whose defaults are part of the result. Undefined after an error. */
  readonly shapeText?: string;
  /** Differs after any write to the key, even one that restores its value. Undefined after an error. */
  readonly writeIds?: string;
  /** The start of the read, in monotonic time. The result includes every write acknowledged by a quorum before it. */
  readonly readMs: number;
  /** When the first of the key's versions expires, in Unix milliseconds. */
  readonly expiresAtMs: number;
}

/** How long a cached lookup may plan a read. It never allows a later write, or reveals a record that was read later. */
const maxAgeMs = 1_000;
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

export interface ReadOptions {
  /** With it, the result need only be as recent as the other reads of its query. */
  readonly horizon?: ReadHorizon | undefined;
  /** Counts the values as they arrive, and stops the read by throwing. */
  readonly meter?: ResponseSizeMeter | undefined;
}

interface Freshness extends ReadOptions {
  readonly boundMs: number;
}

interface Flight {
  /** Infinity until the read is sent. */
  startMs: number;
  readonly lookups: Promise<readonly Lookup[]>;
}

type LookupStore = Pick<DataStore, 'keyspace' | 'getMany' | 'recentEntry'>;

/** Reads the keys that rules look up, from a quorum and without access checks. The store's cache keeps them. */
export class LookupReader {
  readonly #store: LookupStore;
  readonly #clock: Clock;
  readonly #hasLocalCopies: HasLocalCopies;
  /** The latest read of `readSince` that is in flight, by tenant and key. */
  readonly #flights = new Map<string, Flight>();

  constructor(store: LookupStore, clock: Clock, hasLocalCopies: HasLocalCopies = () => false) {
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

  /** Returns the key as it was at most a second ago, and after `sinceMs`, if that takes no read. */
  get(tenant: string, ref: KeyRef, sinceMs = -Infinity): Lookup | undefined {
    const recent = this.#store.recentEntry(tenant, ref, (keyspace) =>
      this.#optionsFor(keyspace, maxAgeMs),
    );
    const isRecent = recent !== undefined && recent.currentAtMs > sinceMs;
    return isRecent ? toLookup(recent.entry, recent.currentAtMs) : undefined;
  }

  /** Like `read`, but accepts a result from the last second, or a read that another request has started since. */
  getOrRead(
    tenant: string,
    refs: Iterable<KeyRef>,
    options?: ReadOptions,
  ): Promise<readonly Lookup[]> {
    return this.#read(tenant, refs, { ...options, boundMs: maxAgeMs });
  }

  /** Reads the keys in batches. Rejects with the read's error, so that an outage is not reported as a denial. */
  read(tenant: string, refs: Iterable<KeyRef>, options?: ReadOptions): Promise<readonly Lookup[]> {
    return this.#read(tenant, refs, { ...options, boundMs: 0 });
  }

  /**
   * Like `read`, but accepts any read that started after `sinceMs`, so that concurrent writes, or the subscribers of
   * one event, share it. The result may have further keys of the tenant.
   */
  async readSince(
    tenant: string,
    refs: readonly KeyRef[],
    sinceMs: number,
  ): Promise<readonly Lookup[]> {
    const cached: Lookup[] = [];
    const flights = new Set<Flight>();
    const own = new Map<string, KeyRef>();
    for (const ref of refs) {
      const id = `${tenant}/${lookupId(ref)}`;
      const [known, flight] = [this.get(tenant, ref, sinceMs), this.#flights.get(id)];
      if (known) cached.push(known);
      else if (flight && flight.startMs > sinceMs) flights.add(flight);
      else own.set(id, ref);
    }
    if (own.size > 0) flights.add(this.#startFlight(tenant, own));
    return cached.concat(...(await Promise.all([...flights].map(({ lookups }) => lookups))));
  }

  /** Sends the read at the end of the tick, when the event has reached all its subscribers. */
  #startFlight(tenant: string, refs: ReadonlyMap<string, KeyRef>): Flight {
    const read = async (): Promise<readonly Lookup[]> => {
      await new Promise<void>((resolve) => this.#clock.endOfTick(resolve));
      flight.startMs = this.nowMs();
      return this.read(tenant, refs.values()).finally(() => {
        for (const id of refs.keys())
          if (this.#flights.get(id) === flight) this.#flights.delete(id);
      });
    };
    const flight: Flight = { startMs: Infinity, lookups: read() };
    for (const id of refs.keys()) this.#flights.set(id, flight);
    return flight;
  }

  async #read(
    tenant: string,
    refs: Iterable<KeyRef>,
    freshness: Freshness,
  ): Promise<readonly Lookup[]> {
    const groups = [...Map.groupBy(refs, ({ keyspace }) => keyspace)];
    const reading = groups.map(([name, group]) =>
      this.#readKeyspace(tenant, name, [...new Set(group.map(({ key }) => key))], freshness),
    );
    return (await Promise.all(reading)).flat();
  }

  #optionsFor(keyspace: Keyspace, maxStalenessMs: number): ConsistencyOptions {
    const level = this.levelFor(keyspace);
    return level === 'LINEARIZABLE' ? { level } : { level, maxStalenessMs };
  }

  async #readKeyspace(
    tenant: string,
    name: string,
    keys: readonly string[],
    { boundMs, horizon, meter }: Freshness,
  ): Promise<Lookup[]> {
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
    const options = this.#optionsFor(keyspace, boundMs);
    const scope: OperationScope = {
      // The read advances a copy of the horizon, because no relation has to be as recent as a lookup.
      horizon: horizon && { ...horizon },
      // Outside a query, no other read shares the poll, which costs more than reading a few keys.
      bypassesCache: !horizon,
      responseSize: meter,
    };
    while (remaining.length > 0) {
      const batch = { keyspace: name, keys: remaining.splice(0, batchSize), isLookup: true };
      const batchMs = this.#clock.monotonicMs();
      const { entries, receipt } = await this.#store.getMany({ tenant }, batch, options, scope);
      // An age of 0 may be rounded, and the result may still be from an earlier request's read.
      const ageMs = receipt.answered === 0 ? Math.max(1, receipt.stalenessMs ?? boundMs) : 0;
      lookups.push(...entries.map((entry) => toLookup(entry, batchMs - ageMs)));
    }
    return lookups;
  }
}

function toLookup(entry: Entry, readMs: number): Lookup {
  const { keyspace, key, live } = entry;
  return {
    keyspace: keyspace.name,
    key,
    result: lookupResultOf(entry),
    shapeText: shapeTextOf(keyspace),
    writeIds: writeIdsOf(entry),
    readMs,
    expiresAtMs: Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs)),
  };
}

export function writeIdsOf({ cell }: Pick<Entry, 'cell'>): string {
  return unreplacedVersions(cell)
    .map(({ writeId }) => writeId)
    .join();
}

export function lookupResultOf(entry: Entry): LookupResult {
  if (entry.live.length === 0) return { exists: false, value: null };
  const { model } = entry.keyspace;
  const version = currentVersion(entry);
  const value = version && inputOfVersion(version);
  return { exists: true, value, recordType: model && recordTypeOf(model) };
}

/** A cached version is parsed once, whether rules look it up or check it as a row. */
export const inputOfVersion = memoize(({ value }: Sibling) => new JsonInput(value ?? 'null'));

function isValidKey(key: string): boolean {
  try {
    checkKey(key);
    return true;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}
