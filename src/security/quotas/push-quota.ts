import { StoreError } from '../../base/errors.ts';
import type { PushDeps } from '../../data/schemas/pushes/push.ts';
import type { Store } from '../../data/service/store.ts';
import type { Admission } from './admission.ts';
import { countIndexes } from './index-size.ts';
import { StorageQuota } from './storage-quota.ts';
import type { StorageUsage } from './storage-usage.ts';

/** Returns the check that a schema push makes once, for all the keyspaces and indexes that it creates. */
export function pushQuotaCheck(deps: {
  readonly store: Store;
  readonly admission: Admission;
  readonly sizes: StorageUsage;
}): PushDeps['checkQuotas'] {
  const storageQuota = new StorageQuota(deps);
  return async (caller, growth) => {
    const account = deps.admission.of(caller.tenant);
    for (const quota of ['keyspaces', 'indexes'] as const) {
      const limit = account.quota[quota];
      if (limit === undefined || growth[quota] <= 0) continue;
      const keyspaces = await deps.store.keyspaces(caller);
      const used = quota === 'indexes' ? countIndexes(keyspaces) : keyspaces.length;
      if (used + growth[quota] <= limit) continue;
      account.countRejection({ quota, limit, used });
      throw new StoreError(
        'LIMIT_EXCEEDED',
        `The schema would bring the tenant's ${quota} to ${used + growth[quota]} (limit ${limit}). Remove some, or ask the operator to raise the quota.`,
        { quota, limit, used, retryable: false },
      );
    }
    if (growth.indexes > 0) await storageQuota.checkStoredBytes(caller);
  };
}
