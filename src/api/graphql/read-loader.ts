import DataLoader from 'dataloader';
import { maxBatchSize } from '../../data/service/request/validation.ts';
import type { ConsistencyOptions, EntryResult, KeyRef, Store } from '../../data/service/store.ts';
import type { Principal } from '../../security/tenancy/principal.ts';

interface ReadRequest extends KeyRef {
  readonly consistency: ConsistencyOptions;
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
  readonly #principal: Principal;
  #first: (ReadRequest & { readonly result: Promise<EntryResult> }) | undefined;
  #loader: DataLoader<ReadRequest, EntryResult, string> | undefined;

  constructor(store: Store, principal: Principal) {
    this.#store = store;
    this.#principal = principal;
  }

  load(request: ReadRequest): Promise<EntryResult> {
    if (!this.#first) {
      const { keyspace, key, consistency } = request;
      const result = this.#store.get(this.#principal, { keyspace, key }, consistency);
      this.#first = { keyspace, key, consistency, result };
      return result;
    }
    const readKeys: ReadKeys = ({ keyspace, consistency }, keys) =>
      this.#store.getEach(this.#principal, { keyspace, keys }, consistency);
    this.#loader ??= new DataLoader<ReadRequest, EntryResult, string>(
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
export function createReadBatcher(store: Store, principal: Principal): Pick<ReadLoader, 'load'> {
  const readKeys: ReadKeys = async ({ keyspace, consistency }, keys) => {
    const [key] = keys;
    // `getEach` would give a single key only half of its timeout for the first attempt.
    return key !== undefined && keys.length === 1
      ? [await store.get(principal, { keyspace, key }, consistency)]
      : store.getEach(principal, { keyspace, keys }, consistency);
  };
  return new DataLoader<ReadRequest, EntryResult>((requests) => readBatch(requests, readKeys), {
    cache: false,
    maxBatchSize,
  });
}

/** Reads distinct keys with the keyspace and options of `request`. */
type ReadKeys = (request: ReadRequest, keys: readonly string[]) => Promise<readonly ReadOutcome[]>;

async function readBatch(
  requests: readonly ReadRequest[],
  readKeys: ReadKeys,
): Promise<readonly ReadOutcome[]> {
  const outcomes = new Map<ReadRequest, ReadOutcome | undefined>();
  const readGroup = async (group: readonly ReadRequest[]): Promise<void> => {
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
function batchKeyOf({ keyspace, consistency }: ReadRequest): string {
  const {
    level,
    replicas,
    timeoutMs,
    maxStalenessMs,
    session = '',
    omitValues = false,
  } = consistency;
  return `${level} ${replicas} ${timeoutMs} ${maxStalenessMs} ${omitValues} ${session.length} ${keyspace.length} ${session}${keyspace}`;
}
