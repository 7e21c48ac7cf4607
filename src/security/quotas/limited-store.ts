import type { PageArguments } from '../../data/service/indexes/index-api.ts';
import { withOptions, withoutBound } from '../../data/service/call.ts';
import { toStore } from '../../data/service/store-layer.ts';
import type {
  Call,
  Caller,
  Data,
  Request,
  ScanRequest,
  Store,
  StoreLayer,
} from '../../data/service/store.ts';
import type { Admission } from './admission.ts';
import { checkLevel, checkRequestedLevel } from './allowed-levels.ts';
import { countIndexes } from './index-size.ts';
import { limitExceeded } from './rejection.ts';
import { StorageQuota } from './storage-quota.ts';
import type { StorageUsage } from './storage-usage.ts';

interface LimitStoreDeps {
  readonly store: StoreLayer;
  readonly admission: Admission;
  readonly sizes: StorageUsage;
}

type Side = 'read' | 'write';

/**
 * Wraps a store to enforce tenant quotas on consistency levels, keyspaces, indexes, value size, keys and stored
 * bytes. All tenant reads and writes pass through it; repair and hints do not.
 *
 * For a tenant without these quotas, the only cost is an account lookup.
 */
export function limitStore(deps: LimitStoreDeps): Store {
  const { store, admission } = deps;
  const storage = new StorageQuota(deps);
  const scan = meterScans(store, admission);

  /** Rejects with LEVEL_NOT_ALLOWED. Reporting a missing keyspace is left to the store. */
  async function checkAllowedLevel(call: Call, request: Request, side: Side): Promise<void> {
    const { caller } = call;
    const { allowedLevels } = admission.of(caller.tenant).quota;
    // `resolveWrite` completes a request that was already admitted.
    if (!allowedLevels || request.kind === 'resolveWrite') return;
    if (
      request.kind === 'compareAndSet' ||
      request.kind === 'transact' ||
      request.kind === 'snapshot'
    ) {
      checkLevel(allowedLevels, 'LINEARIZABLE');
      return;
    }
    const keyspace = await store.keyspace(caller, request.keyspace);
    if (keyspace) checkRequestedLevel(allowedLevels, levelOf(request, call), { keyspace, side });
  }

  const atAllowedLevel =
    <R extends Request, Result>(side: Side, send: (call: Call, request: R) => Promise<Result>) =>
    (call: Call, request: R): Promise<Result> =>
      admission.of(call.caller.tenant).quota.allowedLevels
        ? checkAllowedLevel(call, request, side).then(() => send(call, request))
        : send(call, request);

  /** Throws LIMIT_EXCEEDED at the limit. The check is not atomic, so concurrent creations can exceed it. */
  async function checkCount(caller: Caller, quota: 'keyspaces' | 'indexes'): Promise<void> {
    const limit = admission.of(caller.tenant).quota[quota];
    if (limit === undefined) return;
    const keyspaces = await store.keyspaces(caller);
    const used = quota === 'indexes' ? countIndexes(keyspaces) : keyspaces.length;
    if (used < limit) return;
    throw limitExceeded(admission.of(caller.tenant).countRejection({ quota, limit, used }), caller);
  }

  return toStore({
    ...store,
    read: atAllowedLevel('read', store.read),
    scan: atAllowedLevel('read', scan),
    write: atAllowedLevel('write', storage.write),
    resolve: atAllowedLevel('write', store.resolve),
    async skippedKeys(caller, args) {
      const call: Call = { caller, options: { level: 'QUORUM' } };
      await checkAllowedLevel(call, { ...args, kind: 'find' }, 'read');
      return store.skippedKeys(caller, args);
    },
    async createKeyspace(caller, name, settings) {
      await checkCount(caller, 'keyspaces');
      return store.createKeyspace(caller, name, settings);
    },
    async createIndex(caller, keyspace, input) {
      await checkCount(caller, 'indexes');
      await storage.checkStoredBytes(caller);
      return store.createIndex(caller, keyspace, input);
    },
  });
}

/** Returns the call that decides the level of a request. */
function levelOf(request: Request, call: Call): Call {
  if (request.kind === 'awaitReplication') return withOptions(call, { level: request.level });
  return request.kind === 'conflicts' ? withoutBound(call) : call;
}

/**
 * A scan reaches this page size after about a thousand rows. Smaller pages are free, because a finer charge would let a
 * user count the keys that the rules hide.
 */
const chargedRows = 1_000;
const scanCost = 250;

/**
 * Returns a `scan` that charges long pages to a USER's own cost limit. Access rules can scan thousands of rows to fill a
 * page of one, which the cost of the document does not reflect.
 */
export function meterScans(data: Pick<Data, 'scan'>, admission: Admission): Data['scan'] {
  return (call, request) => {
    for (const { first, last } of pagesOf(request))
      if ((first ?? last ?? 0) >= chargedRows) admission.chargeUserCost(call.caller, scanCost);
    return data.scan(call, request);
  };
}

function pagesOf(request: ScanRequest): readonly PageArguments[] {
  if (request.kind === 'findEach') return request.queries;
  return request.kind === 'conflicts' || request.kind === 'count' ? [] : [request];
}
