import DataLoader from 'dataloader';
import { maxBatchSize } from '../../data/service/request/validation.ts';
import type { ValueFlags } from '../../data/service/request-flags.ts';
import type { Call, EntryResult, KeyRef, Store } from '../../data/service/store.ts';

export interface KeyRead extends KeyRef, ValueFlags {
  readonly call: Call;
}

type ReadOutcome = EntryResult | Error;

/**
 * Deduplicates the single-key reads of one operation, and batches those with the same keyspace and consistency options.
 *
 * Most operations read one key, so the first read goes straight to the store and batching starts with the second.
 * Batches use `getEach`, because each field needs its own receipt.
 */
export class ReadLoader {
  readonly #store: Store;
  #first: (KeyRead & { readonly result: Promise<EntryResult> }) | undefined;
  #loader: DataLoader<KeyRead, EntryResult, string> | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  load(request: KeyRead): Promise<EntryResult> {
    if (!this.#first) {
      const { keyspace, key, omitValues, call } = request;
      const result = readKey(this.#store, request);
      this.#first = { keyspace, key, omitValues, call, result };
      return result;
    }
    const readKeys: ReadKeys = (first, keys) => readEach(this.#store, first, keys);
    this.#loader ??= new DataLoader<KeyRead, EntryResult, string>(
      (requests) => readBatch(requests, readKeys),
      { cacheKeyFn: (request) => `${batchKeyOf(request)}${request.key}` },
    ).prime(this.#first, this.#first.result);
    return this.#loader.load(request);
  }

  /** Forgets the results so far, which a write may have made stale. */
  clear(): void {
    this.#first = undefined;
    this.#loader = undefined;
  }
}

/**
 * Returns a loader that batches and deduplicates the reads of one event loop tick, and caches nothing. Every read thus
 * starts after it was requested, which code that writes, polls or retries relies on.
 */
export function createReadBatcher(store: Store): Pick<ReadLoader, 'load'> {
  // `getEach` would give a single key only half of its timeout for the first attempt.
  const readKeys: ReadKeys = async (first, keys) =>
    keys.length === 1 ? [await readKey(store, first)] : readEach(store, first, keys);
  return new DataLoader<KeyRead, EntryResult>((requests) => readBatch(requests, readKeys), {
    cache: false,
    maxBatchSize,
  });
}

export function readKey(
  store: Store,
  { call, keyspace, key, omitValues }: KeyRead,
): Promise<EntryResult> {
  return store.read(call, { kind: 'get', keyspace, key, omitValues });
}

function readEach(store: Store, { call, keyspace, omitValues }: KeyRead, keys: readonly string[]) {
  return store.read(call, { kind: 'getEach', keyspace, keys, omitValues });
}

/** Reads distinct keys with the keyspace and options of `request`. */
type ReadKeys = (request: KeyRead, keys: readonly string[]) => Promise<readonly ReadOutcome[]>;

async function readBatch(
  requests: readonly KeyRead[],
  readKeys: ReadKeys,
): Promise<readonly ReadOutcome[]> {
  const outcomes = new Map<KeyRead, ReadOutcome | undefined>();
  const readGroup = async (group: readonly KeyRead[]): Promise<void> => {
    const [first] = group;
    if (!first) return;
    const keys = [...new Set(group.map(({ key }) => key))];
    const results = await readKeys(first, keys).catch((error: unknown) =>
      keys.map(() => error as Error),
    );
    const byKey = new Map(keys.map((key, index) => [key, results[index]]));
    for (const request of group) outcomes.set(request, byKey.get(request.key));
  };
  await Promise.all([...Map.groupBy(requests, batchKeyOf).values()].map(readGroup));
  return requests.map(
    (request) =>
      outcomes.get(request) ?? new Error('the batch returned no result for a requested key'),
  );
}

/** Encodes everything except the key. Length prefixes keep different requests from colliding. */
function batchKeyOf({ keyspace, call, omitValues = false }: KeyRead): string {
  const { level, replicas, timeoutMs, maxStalenessMs, session = '' } = call.options;
  return `${level} ${replicas} ${timeoutMs} ${maxStalenessMs} ${omitValues} ${session.length} ${keyspace.length} ${session}${keyspace}`;
}
