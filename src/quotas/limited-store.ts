import { withoutBound } from '../service/cache/bound.ts';
import { delegate } from '../service/delegate.ts';
import type { LevelName } from '../service/levels.ts';
import type { ConsistencyOptions, Caller, Store, Transactions } from '../service/store.ts';
import { transactionLimits } from '../service/transactions/transaction-api.ts';
import type { Quota } from '../tenancy/tenant-record.ts';
import type { Admission } from './admission.ts';
import { checkRequestedLevel, checkLevel } from './allowed-levels.ts';
import { countIndexes } from './index-size.ts';
import { meterScans } from './metered-scans.ts';
import { pendingEdit, pendingWritesOf } from './pending-write.ts';
import { limitExceeded } from './rejection.ts';
import { StorageQuota } from './storage-quota.ts';
import type { StorageUsage } from './storage-usage.ts';

interface LimitStoreDeps {
  readonly store: Store;
  readonly admission: Admission;
  readonly sizes: StorageUsage;
}

/**
 * Wraps a store to enforce tenant quotas on consistency levels, keyspaces, indexes, value size, keys and stored
 * bytes. All tenant reads and writes pass through it; repair and hints do not.
 *
 * For a tenant without these quotas, the only cost is an account lookup. `resolveWrite` is not limited, because it
 * completes a request that was already admitted.
 */
export function limitStore(deps: LimitStoreDeps): Store {
  const { store } = deps;
  const rules = createRules(deps);
  const scans = meterScans(store, deps.admission);
  const storageQuota = new StorageQuota(deps);
  return {
    ...delegate(store, [
      'dropIndex',
      'indexProgress',
      'skippedCounts',
      'verifyIndex',
      'copies',
      'resolveWrite',
      'keyspace',
      'keyspaces',
      'updateKeyspace',
      'dropKeyspace',
      'joinSessions',
      'contextOf',
      'cluster',
    ]),
    get(caller, request, options) {
      const levelCheck = rules.level(caller, request.keyspace, { options, side: 'read' });
      if (!levelCheck) return store.get(caller, request, options);
      return levelCheck.then(() => store.get(caller, request, options));
    },
    getEach: rules.withLevelCheck('read', (...request) => store.getEach(...request)),
    getMany: rules.withLevelCheck('read', (...request) => store.getMany(...request)),
    range: rules.withLevelCheck('read', scans.range),
    find: rules.withLevelCheck('read', scans.find),
    async skippedKeys(caller, request) {
      await rules.level(caller, request.keyspace, { options: { level: 'QUORUM' }, side: 'read' });
      return store.skippedKeys(caller, request);
    },
    async conflicts(caller, request, options) {
      await rules.level(caller, request.keyspace, { options: withoutBound(options), side: 'read' });
      return store.conflicts(caller, request, options);
    },
    ...limitWrites(store, rules, storageQuota),
    ...limitTransactions(store, rules, storageQuota),
    delete: rules.withLevelCheck('write', (...request) => store.delete(...request)),
    deleteMany: rules.withLevelCheck('write', (...request) => store.deleteMany(...request)),
    deleteRange: rules.withLevelCheck('write', (...request) => store.deleteRange(...request)),
    async awaitReplication(caller, request, options) {
      const level = { ...options, level: request.level };
      await rules.level(caller, request.keyspace, { options: level, side: 'write' });
      return store.awaitReplication(caller, request, options);
    },
    async createKeyspace(caller, name, settings) {
      await rules.checkCount(caller, 'keyspaces');
      return store.createKeyspace(caller, name, settings);
    },
    async createIndex(caller, keyspace, input) {
      await rules.checkCount(caller, 'indexes');
      await storageQuota.checkStoredBytes(caller);
      return store.createIndex(caller, keyspace, input);
    },
  };
}

/** Wraps the methods that store data, which must also fit the storage quotas. */
function limitWrites(
  store: Store,
  rules: ReturnType<typeof createRules>,
  storageQuota: StorageQuota,
): Pick<Store, 'put' | 'update' | 'putMany' | 'compareAndSet'> {
  return {
    put(caller, request, options) {
      const levelCheck = rules.level(caller, request.keyspace, { options, side: 'write' });
      const put = () => store.put(caller, rules.withSizeLimit(caller, request), options);
      const putWithinQuota = () => storageQuota.guardWrite(caller, [request], put);
      return levelCheck ? levelCheck.then(putWithinQuota) : putWithinQuota();
    },
    async update(caller, request, options) {
      await rules.level(caller, request.keyspace, { options, side: 'write' });
      return storageQuota.guardWrite(caller, [pendingEdit(request)], () =>
        store.update(caller, rules.withSizeLimit(caller, request), options),
      );
    },
    async putMany(caller, request, options) {
      await rules.level(caller, request.keyspace, { options, side: 'write' });
      const items = request.items.flatMap(({ key, value }) =>
        value === null ? [] : [{ keyspace: request.keyspace, key, value }],
      );
      const boundedItems = request.items.map((item) => rules.withSizeLimit(caller, item));
      const boundedRequest = { ...request, items: boundedItems };
      return storageQuota.guardWrite(caller, items, () =>
        store.putMany(caller, boundedRequest, options),
      );
    },
    async compareAndSet(caller, request, options) {
      const { value } = request;
      rules.checkLinearizable(caller);
      if (value === undefined) return store.compareAndSet(caller, request, options);
      const run = () => store.compareAndSet(caller, request, options);
      return storageQuota.guardWrite(caller, [{ ...request, value }], run);
    },
  };
}

function limitTransactions(
  store: Store,
  rules: ReturnType<typeof createRules>,
  storageQuota: StorageQuota,
): Transactions {
  return {
    async transact(caller, request, options) {
      rules.checkLinearizable(caller);
      const writes = request.writes.map((write) => rules.withSizeLimit(caller, write));
      const run = () => store.transact(caller, { ...request, writes }, options);
      // The store refuses this many writes. Checking them here would cost reads and hide its error.
      if (writes.length > transactionLimits.keys) return run();
      return storageQuota.guardTransaction(caller, pendingWritesOf(writes), run);
    },
    async snapshot(caller, request, options) {
      rules.checkLinearizable(caller);
      return store.snapshot(caller, request, options);
    },
  };
}

interface LevelRequest {
  readonly options: ConsistencyOptions;
  readonly side: 'read' | 'write';
}

function createRules({ store, admission }: LimitStoreDeps) {
  const quotaOf = ({ tenant }: Caller): Quota => admission.of(tenant).quota;

  async function checkKeyspaceLevel(
    caller: Caller,
    name: string,
    { options, side, allowed }: LevelRequest & { readonly allowed: readonly LevelName[] },
  ): Promise<void> {
    const keyspace = await store.keyspace(caller, name);
    if (keyspace) checkRequestedLevel(allowed, options, { keyspace, side });
  }

  return {
    /** Rejects with LEVEL_NOT_ALLOWED. Reporting a missing keyspace is left to the store. */
    level(caller: Caller, name: string, levelRequest: LevelRequest): Promise<void> | undefined {
      const allowed = quotaOf(caller).allowedLevels;
      return allowed && checkKeyspaceLevel(caller, name, { ...levelRequest, allowed });
    },

    /** Passes the value size limit on to the store, because a merged document can be larger than the write. */
    withSizeLimit<Request extends object>(caller: Caller, request: Request): Request {
      const { valueBytes: maxDocumentBytes } = quotaOf(caller);
      return maxDocumentBytes === undefined ? request : { ...request, maxDocumentBytes };
    },

    /** Wraps a read or delete, which needs only the level check. */
    withLevelCheck<Request extends { readonly keyspace: string }, T>(
      side: LevelRequest['side'],
      run: (caller: Caller, request: Request, options: ConsistencyOptions) => Promise<T>,
    ) {
      return async (caller: Caller, request: Request, options: ConsistencyOptions): Promise<T> => {
        await this.level(caller, request.keyspace, { options, side });
        return run(caller, request, options);
      };
    },

    checkLinearizable(caller: Caller): void {
      const { allowedLevels } = quotaOf(caller);
      if (allowedLevels) checkLevel(allowedLevels, 'LINEARIZABLE');
    },

    /** Throws LIMIT_EXCEEDED at the limit. The check is not atomic, so concurrent creations can exceed it. */
    async checkCount(caller: Caller, quota: 'keyspaces' | 'indexes'): Promise<void> {
      const limit = quotaOf(caller)[quota];
      if (limit === undefined) return;
      const keyspaces = await store.keyspaces(caller);
      const used = quota === 'indexes' ? countIndexes(keyspaces) : keyspaces.length;
      if (used < limit) return;
      const rejection = { quota, limit, used };
      throw limitExceeded(admission.of(caller.tenant).countRejection(rejection), caller);
    },
  };
}
