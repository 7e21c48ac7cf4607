import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { rulesCacheMs } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { findMisfits, type ScanDeps } from '../records/stored-data.ts';
import type { Index, IndexFailure } from '../../metadata/indexes/index-record.ts';
import { countSkipped } from './index-status.ts';
import { storedListCheckOf } from './overflow-check.ts';

const reason = 'TOO_MANY_ELEMENTS';
const countTimeoutMs = 5_000;

/**
 * The last step of the build of an index that has `checksLists`. Users can write long lists until the replicas
 * have the index, so an earlier check is not enough. Throws if too few replicas respond, or `signal` is aborted.
 */
export async function checkBuiltLists(
  deps: Omit<ScanDeps, 'onPage'>,
  keyspace: Keyspace,
  index: Index,
  signal: AbortSignal,
): Promise<{ readonly failure: IndexFailure | undefined }> {
  const { clock } = deps.coordinator;
  await clock.sleep(rulesCacheMs);
  signal.throwIfAborted();
  const skipped = await countSkipped(deps, {
    keyspace,
    index,
    ...deadlineIn(clock, countTimeoutMs),
  });
  if (!skipped.some((count) => count.reason === reason)) return { failure: undefined };
  // An entry can belong to an outdated or expired version, so only the keys' values decide.
  const onPage = async (): Promise<void> => signal.throwIfAborted();
  const found = await findMisfits({ ...deps, onPage }, keyspace, storedListCheckOf(index));
  const violations = found?.ids?.map((key) => ({ key, reason }) as const);
  return { failure: violations && { violations, hasMore: found?.hasMore === true } };
}
