import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { isEnforced } from '../../metadata/indexes/catalog-changes.ts';
import { catalogOf } from '../indexes/index-lookup.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

const maxConcurrentKeyspaces = 4;
const callTimeoutMs = 5_000;

/**
 * Gives a replica that has lost data the catalogs with a unique index, so that it refuses writes that were decided
 * without one. `IndexBuilder` fills the indexes later. Rejects if a call fails.
 */
export async function installCatalogs(
  clock: Clock,
  replica: GuardedReplica,
  keyspaces: readonly Keyspace[],
): Promise<void> {
  const constrained = keyspaces.filter(({ indexes }) => indexes?.some(isEnforced));
  await forEachLimited(constrained, maxConcurrentKeyspaces, async (keyspace) => {
    const stored = { tenant: keyspace.tenant, storageName: keyspace.storageName };
    const catalog = catalogOf(keyspace);
    const state = await replica.readIndexes(stored, deadlineIn(clock, callTimeoutMs));
    if (state.catalog.version < catalog.version)
      await replica.installIndexes(stored, catalog, deadlineIn(clock, callTimeoutMs));
  });
}
