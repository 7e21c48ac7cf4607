import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { policies } from '../../data/metadata/policies.ts';
import type {
  Caller,
  Data,
  Entry,
  ResultOf,
  StoreLayer,
  WriteRequest,
} from '../../data/service/store.ts';
import { StoreError } from '../../base/errors.ts';
import type { Quota } from '../tenancy/tenant-record.ts';
import type { Admission } from './admission.ts';
import { indexBytesOfEntry } from './index-size.ts';
import {
  addressOf,
  growthOf,
  pendingWritesOf,
  withIndexBytes,
  withSizeLimit,
  type PendingWrite,
  type SizedWrite,
} from './pending-write.ts';
import { checkLimit, limitExceeded, type QuotaRejection } from './rejection.ts';
import type { StorageSize, StorageUsage } from './storage-usage.ts';

interface StorageQuotaDeps {
  readonly store: StoreLayer;
  readonly admission: Admission;
  readonly sizes: StorageUsage;
}

type ResultOfWrite = ResultOf<WriteRequest>;

/** The writes of one request. */
interface Batch<Item = PendingWrite> {
  readonly caller: Caller;
  readonly items: readonly Item[];
  /** Whether a request that seems not to fit may read its keys, to find out what it replaces. */
  readonly readsKeys: boolean;
}

const countTimeoutMs = 1_000;

/** Enforces a tenant's quotas on value size, key count and stored bytes. */
export class StorageQuota {
  readonly #deps: StorageQuotaDeps;

  constructor(deps: StorageQuotaDeps) {
    this.#deps = deps;
  }

  /**
   * Sends a write if it fits the tenant's quotas; otherwise rejects with LIMIT_EXCEEDED. A single write that overwrites
   * at least as many bytes is allowed even at the limit. So is each such write of a transaction, whose others must fit
   * together.
   */
  readonly write: Data['write'] = (call, request) => {
    const { store, admission } = this.#deps;
    const { caller } = call;
    const { quota } = admission.of(caller.tenant);
    const { valueBytes, keys, storedBytes } = quota;
    const isBounded = valueBytes !== undefined || keys !== undefined || storedBytes !== undefined;
    const items = isBounded ? pendingWritesOf(request) : undefined;
    if (!items) return store.write(call, request);
    const readsKeys = items.length === 1 || request.kind === 'transact';
    return this.#writeWithinQuota(quota, { caller, items, readsKeys }, () =>
      store.write(call, withSizeLimit(request, valueBytes)),
    );
  };

  /** Rejects with LIMIT_EXCEEDED if the tenant has used up its stored bytes. */
  async checkStoredBytes(caller: Caller): Promise<void> {
    const { storedBytes } = this.#deps.admission.of(caller.tenant).quota;
    if (storedBytes === undefined) return;
    const batch = { caller, items: [], readsKeys: false };
    await this.#checkCapacity(batch, { storedBytes }, { keys: 0, bytes: 1 });
  }

  async #writeWithinQuota<T extends ResultOfWrite>(
    quota: Quota,
    batch: Batch,
    write: () => Promise<T>,
  ): Promise<T> {
    const { sizes } = this.#deps;
    const { caller } = batch;
    if (quota.valueBytes !== undefined) {
      const largest = Math.max(...batch.items.map(({ value }) => Buffer.byteLength(value)));
      const tooLarge = checkLimit('valueBytes', quota.valueBytes, largest);
      if (tooLarge) throw this.#quotaError(caller, tooLarge);
    }
    if (quota.keys === undefined && quota.storedBytes === undefined) return write();
    const indexed = await this.#findIndexedKeyspaces(quota, batch);
    const items = batch.items.map((item) => withIndexBytes(item, indexed.get(item.keyspace)));
    const growth = growthOf(items);
    await this.#checkCapacity({ ...batch, items }, quota, growth);
    const undoGrowth = sizes.addGrowth(caller.tenant, growth);
    try {
      const result = await write();
      if ('applied' in result && !result.applied) undoGrowth();
      else
        for (const keyspace of indexed.values()) {
          const bytes = unforeseenIndexBytes(keyspace, items, result);
          if (bytes > 0) sizes.addGrowth(caller.tenant, { keys: 0, bytes });
        }
      return result;
    } catch (error) {
      // A write with an unknown outcome counts as growth until the next count.
      if (error instanceof StoreError && error.outcome === 'NONE') undoGrowth();
      throw error;
    }
  }

  /** Returns the keyspaces of the writes that have indexes, by name, if their size is limited. */
  async #findIndexedKeyspaces(
    quota: Quota,
    { caller, items }: Batch,
  ): Promise<Map<string, Keyspace>> {
    if (quota.storedBytes === undefined) return new Map();
    const names = [...new Set(items.map(({ keyspace }) => keyspace))];
    const found = await Promise.all(names.map((name) => this.#deps.store.keyspace(caller, name)));
    return new Map(
      found.flatMap((keyspace) => (keyspace?.indexes?.length ? [[keyspace.name, keyspace]] : [])),
    );
  }

  async #checkCapacity(batch: Batch<SizedWrite>, quota: Quota, growth: StorageSize): Promise<void> {
    const { sizes } = this.#deps;
    const { caller } = batch;
    const { tenant } = caller;
    const check = (size: StorageSize): QuotaRejection | undefined =>
      checkGrowth(quota, sizes.upperBound(tenant), size);
    // Only the first write waits for a count; later counts run in the background.
    await sizes.refresh(tenant, sizes.upperBound(tenant) ? 0 : countTimeoutMs);
    if (!check(growth)) return;
    await sizes.refresh(tenant, countTimeoutMs);
    let rejection = check(growth);
    // A USER has no exemption, because it would reveal the size of a value that the rules hide.
    if (rejection && batch.readsKeys && caller.role !== 'USER') {
      const growing = await this.#withoutReplacements(batch);
      rejection = growing.length === 0 ? undefined : check(growthOf(growing));
    }
    if (!rejection) return;
    const retryAfterMs = Math.max(100, Math.ceil(sizes.msUntilRecount(tenant)));
    throw this.#quotaError(caller, { ...rejection, retryAfterMs });
  }

  async #withoutReplacements({ caller, items }: Batch<SizedWrite>): Promise<SizedWrite[]> {
    const replaces = await Promise.all(
      items.map((item) => this.#replacesLargerValue(caller, item)),
    );
    return items.filter((_item, index) => replaces[index] !== true);
  }

  async #replacesLargerValue(caller: Caller, item: SizedWrite): Promise<boolean> {
    const { keyspace, key, value, indexBytes } = item;
    const result = await this.#deps.store
      .read({ caller, options: { level: 'ONE' } }, { kind: 'get', keyspace, key })
      .catch(() => undefined);
    const live = result?.entry.live ?? [];
    const bytes = live.reduce((sum, version) => sum + Buffer.byteLength(version.value ?? ''), 0);
    if (!result || live.length === 0) return false;
    const { entry } = result;
    // The entries that an edit adds are not known in advance.
    if (item.isEdit === true && value !== '' && entry.keyspace.indexes?.length) return false;
    const oldIndexBytes = indexBytes > 0 ? indexBytesOfEntry(entry.keyspace, entry) : 0;
    return bytes + oldIndexBytes >= Buffer.byteLength(value) + indexBytes;
  }

  #quotaError(caller: Caller, rejection: QuotaRejection): Error {
    return limitExceeded(this.#deps.admission.of(caller.tenant).countRejection(rejection), caller);
  }
}

function checkGrowth(
  quota: Quota,
  stored: StorageSize | undefined,
  growth: StorageSize,
): QuotaRejection | undefined {
  if (!stored) return undefined;
  const { keys, storedBytes } = quota;
  if (keys !== undefined && stored.keys + growth.keys > keys)
    return { quota: 'keys', limit: keys, used: stored.keys };
  if (storedBytes !== undefined && stored.bytes + growth.bytes > storedBytes)
    return { quota: 'storedBytes', limit: storedBytes, used: stored.bytes };
  return undefined;
}

/** The index entries of a merged document also depend on members that the write did not name. */
function unforeseenIndexBytes(
  keyspace: Keyspace,
  items: readonly SizedWrite[],
  result: ResultOfWrite,
): number {
  if (!policies[keyspace.conflicts].merges) return 0;
  const own = items.filter((item) => item.keyspace === keyspace.name);
  // The entries of a transaction include keys that it only checked.
  const written = new Set(own.map(addressOf));
  const actual = entriesOf(result)
    .filter((entry) => written.has(addressOf({ keyspace: entry.keyspace.name, key: entry.key })))
    .reduce((sum, entry) => sum + indexBytesOfEntry(keyspace, entry), 0);
  return actual - own.reduce((sum, { indexBytes }) => sum + indexBytes, 0);
}

function entriesOf(result: ResultOfWrite): readonly Entry[] {
  if ('entry' in result) return [result.entry];
  if ('entries' in result) return result.entries;
  if (!('results' in result)) return [];
  return result.results.flatMap((item) => ('result' in item ? item.result.entry : []));
}
