import { combineReceipts, emptyReceipt } from '../../coordinator/receipt.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import { withLevel } from '../request/request-plan.ts';
import { afterUnlistedReads } from '../request/request-scope.ts';
import { checkCount, checkKey } from '../request/validation.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { GetManyResult, Store } from '../store.ts';
import type { CachedReader } from '../cache/cached-reader.ts';

interface GetManyDeps {
  readonly cluster: Cluster;
  readonly cachedReader: CachedReader;
  readonly requests: RequestLifecycle;
  readonly sessions: SessionManager;
}

export async function getMany(
  { cluster, cachedReader, requests, sessions }: GetManyDeps,
  [caller, { keyspace: name, keys }, options]: Parameters<Store['getMany']>,
): Promise<GetManyResult> {
  checkCount(keys.length, 'keys');
  const scope = await requests.start(caller, name, {
    options,
    path: 'read',
    mayBeStale: true,
    keys,
  });
  for (const key of keys) checkKey(key, 'keys');
  const { keyspace, resolved, session } = scope;
  const readOptions = { ...resolved, session };
  const results = await cachedReader.readMany(
    { keyspace, keys },
    { ...options, readOptions, sharesReceipt: true },
  );
  const reads = [...results.values()];
  // Keys that were read in one batch share a receipt.
  const receipts = [...new Set(reads.map((read) => read.receipt))];
  const { replicationFactor } = keyspace;
  const receipt =
    receipts.length > 0
      ? combineReceipts(receipts)
      : emptyReceipt({
          replicationFactor,
          required: resolved.plan.need,
          epoch: cluster.topology.epoch,
        });
  const entries = keys.map((key) => results.get(key)?.entry).filter((entry) => entry !== undefined);
  const next = scope.isListed
    ? sessions.afterReads(session, reads, resolved)
    : afterUnlistedReads(scope, entries);
  return requests.finish(scope, await requests.fitSession(scope, next), {
    entries,
    receipt: withLevel(keyspace, resolved, receipt),
  });
}
