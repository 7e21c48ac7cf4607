import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import { forReading } from '../../../replication/causality/trimmed-cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { readMany } from '../../../replication/coordinator/read/read-many.ts';
import type { ReadResult } from '../../../replication/coordinator/read/read.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { CacheEntry } from './cache-entry.ts';
import type { CacheLookup } from './cache-lookup.ts';
import type { Filled, Flight } from './keyspace-cache.ts';
import type { CachedRead, ReadCache } from './read-cache.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { cellBytes, nextExpiryMs } from './sizes.ts';

type Results = Map<string, ReadResult | undefined>;
type KeyLookup = CacheLookup<Cell, Results>;

interface KeyDeps {
  readonly coordinator: Deps;
  readonly cache: ReadCache;
}

/** Like `readMany`, and takes from the cache the keys that `read.reuse` allows. */
export function readKeys(
  { coordinator, cache }: KeyDeps,
  keys: readonly PlacedKey[],
  read: CachedRead,
): Promise<readonly (ReadResult | undefined)[]> {
  const { plan } = read;
  const lookup = cache.lookup<Cell, Results>('key', read);
  if (!lookup) return readMany(coordinator, keys, { plan, trims: true });
  return new KeyBatch(coordinator, lookup, plan).read(keys);
}

/** Returns a key's cell and its age if they meet `reuse.maxAgeMs`, without calling a replica. */
export function recentKey(
  cache: ReadCache,
  key: string,
  read: CachedRead,
): { readonly cell: Cell; readonly currentAtMs: number } | undefined {
  const lookup = cache.lookup<Cell, Results>('key', read);
  const entry = lookup?.table.entries.get(key);
  if (!entry || !lookup?.isWithinBound(entry)) return undefined;
  lookup.use(entry);
  lookup.count('hit');
  lookup.finish();
  return { cell: entry.value, currentAtMs: entry.currentAt.monotonicMs };
}

/** Returns the replicas that responded, if they all had the same cell. */
export const agreeingReplicas = memoize(({ stale, replicas }: Receipt) =>
  stale > 0 || replicas.some(({ status }) => status === 'REPAIRED')
    ? undefined
    : replicas.filter(({ status }) => status === 'OK').map(({ replica }) => replica),
);

class KeyBatch {
  readonly #deps: Deps;
  readonly #lookup: KeyLookup;
  readonly #plan: Plan;
  readonly #results: Results = new Map();
  #hasRead = false;

  constructor(deps: Deps, lookup: KeyLookup, plan: Plan) {
    this.#deps = deps;
    this.#lookup = lookup;
    this.#plan = plan;
  }

  /** Keys that are certainly missing are read while the others are validated. */
  async read(keys: readonly PlacedKey[]): Promise<readonly (ReadResult | undefined)[]> {
    const lookup = this.#lookup;
    const [missing, watched]: [PlacedKey[], PlacedKey[]] = [[], []];
    const entries: CacheEntry[] = [];
    for (const key of keys) {
      const entry = lookup.table.entries.get(key.ref.key);
      if (entry && lookup.isWithinBound(entry)) {
        const receipt = lookup.serveBounded(entry, key);
        this.#results.set(entry.name, { cell: entry.value, receipt });
      } else if (entry && lookup.canValidate(entry)) {
        watched.push(key);
        entries.push(entry);
      } else missing.push(key);
    }
    lookup.count('hit', this.#results.size);
    if (missing.length > 0 && !lookup.isWorthPolling(entries)) {
      for (const entry of entries) lookup.use(entry);
      await this.#fill(keys, missing);
      return keys.map(({ ref }) => this.#results.get(ref.key));
    }
    const polling = lookup.poll(entries);
    const validating = polling
      ? polling.then(() => this.#validate(watched))
      : this.#validate(watched);
    if (missing.length > 0) await Promise.all([this.#readMissing(missing), validating]);
    else if (validating) await validating;
    lookup.finish(this.#hasRead);
    return keys.map(({ ref }) => this.#results.get(ref.key));
  }

  #validate(keys: readonly PlacedKey[]): Promise<void> | undefined {
    const lookup = this.#lookup;
    const changed: PlacedKey[] = [];
    for (const key of keys) {
      const entry = lookup.table.entries.get(key.ref.key);
      const witnesses = entry && lookup.confirmed(entry);
      if (!witnesses) changed.push(key);
      else {
        const receipt = lookup.serveValidated(entry, witnesses);
        this.#results.set(entry.name, { cell: entry.value, receipt });
      }
    }
    lookup.count('validated', keys.length - changed.length);
    return changed.length > 0 ? this.#readMissing(changed) : undefined;
  }

  /** A read with a staleness bound shares the reads in flight, unless this process has since written the key. */
  async #readMissing(keys: readonly PlacedKey[]): Promise<void> {
    const lookup = this.#lookup;
    this.#hasRead = true;
    if (!lookup.isBounded) return this.#fill(keys);
    const byFlight = Map.groupBy(keys, ({ ref: { key } }) => {
      const flight = lookup.flight(key);
      return flight && !lookup.cache.writes.mayInclude(flight.logPosition, key)
        ? flight
        : undefined;
    });
    await Promise.all(
      Array.from(byFlight, ([flight, group]) =>
        flight ? this.#join(flight, group) : this.#fill(group),
      ),
    );
  }

  async #join(flight: Flight<Results>, keys: readonly PlacedKey[]): Promise<void> {
    const lookup = this.#lookup;
    const results = await lookup.join(flight);
    const nowMs = this.#deps.clock.nowMs();
    const unread: PlacedKey[] = [];
    for (const key of keys) {
      const result = results?.get(key.ref.key);
      if (result && nowMs < nextExpiryMs(result.cell, flight.start.wallMs)) {
        const receipt = lookup.sharedReceipt(flight, result.receipt);
        this.#results.set(key.ref.key, { cell: result.cell, receipt });
      } else unread.push(key);
    }
    lookup.count('shared', keys.length - unread.length);
    if (unread.length > 0) await this.#fill(unread);
  }

  /** Reads `keys`, and offers the cache those that are `missing`. */
  async #fill(keys: readonly PlacedKey[], missing = keys): Promise<void> {
    const lookup = this.#lookup;
    const admitted = lookup.admit(missing.map(({ ref }) => ref.key));
    lookup.count('miss', admitted.length);
    lookup.count('declined', keys.length - admitted.length);
    const read = async (): Promise<Results> => {
      const results = await readMany(this.#deps, keys, { plan: this.#plan, trims: true });
      return new Map(keys.map(({ ref }, index) => [ref.key, results[index]]));
    };
    const { writes } = lookup.cache;
    const { position } = writes;
    const nowMs = this.#deps.clock.nowMs();
    const resultsOf = (results: Results): Filled<Cell>[] => {
      const filled: Filled<Cell>[] = [];
      for (const key of admitted) {
        const result = results.get(key);
        if (result && !intentOf(result.cell) && !writes.mayInclude(position, key))
          filled.push(this.#toFilled(key, result, nowMs));
      }
      return filled;
    };
    const sharedAs = lookup.isBounded ? keys.map(({ ref }) => ref.key) : [];
    const results = await (admitted.length > 0 || lookup.isBounded
      ? lookup.fill({ sharedAs, scope: admitted, read, resultsOf })
      : lookup.bypass(read()));
    for (const [key, result] of results) this.#results.set(key, result);
  }

  #toFilled(name: string, { cell: read, receipt }: ReadResult, sentWallMs: number): Filled<Cell> {
    const cell = forReading(read);
    const key = detached(name);
    const replicas = agreeingReplicas(receipt);
    return {
      name: key,
      value: cell,
      bytes: cellBytes(cell, this.#lookup.cache.keyspace),
      expiresAtMs: nextExpiryMs(cell, sentWallMs),
      basis: replicas && { replicas, receipt, dependencies: { keys: [key] } },
    };
  }
}
