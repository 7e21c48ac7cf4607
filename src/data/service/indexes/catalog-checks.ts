import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { withDecodings } from '../../metadata/indexes/catalog-changes.ts';

interface CatalogChecksDeps {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly directory: Directory;
}

export const maxConcurrentChecks = 4;
const callTimeoutMs = 5_000;

/**
 * Finds the keyspaces whose indexes still need work. A replica keeps a catalog that it has built until it loses its
 * data, so each incarnation is asked about each version only until it has it.
 */
export class CatalogChecks {
  readonly #deps: CatalogChecksDeps;
  /** The incarnations that have built a catalog, by tenant, storage name and version. */
  #builtOn = new Map<string, Set<string>>();
  /** The state of the directory and of the members when nothing was last found. */
  #settledState: string | undefined;

  constructor(deps: CatalogChecksDeps) {
    this.#deps = deps;
  }

  /** Throws QUORUM_UNAVAILABLE or READ_TIMEOUT if the directory cannot be read. */
  async forEachUnbuilt(resume: (keyspace: Keyspace) => Promise<unknown>): Promise<void> {
    const { cluster, directory } = this.#deps;
    const replicas = cluster.members.filter(({ state }) => state !== 'DOWN');
    const fingerprint = await directory.fingerprint().catch(() => undefined);
    const canDecode = isFenced(cluster, 'decodings');
    const state = fingerprint && [fingerprint, canDecode, ...replicas.map(historyOf)].join();
    if (state !== undefined && state === this.#settledState) return;
    const indexed = (await directory.all()).filter((one) => one.indexVersion !== undefined);
    const builtOn = new Map<string, Set<string>>();
    let unbuilt = 0;
    await forEachLimited(indexed, maxConcurrentChecks, async (listed) => {
      const keyspace = canDecode ? await this.#addDecodings(listed) : listed;
      const name = [keyspace.tenant, keyspace.storageName, keyspace.indexVersion].join('/');
      const known = this.#builtOn.get(name) ?? new Set();
      builtOn.set(name, known);
      if (await this.#isBuilt(keyspace, replicas, known)) return;
      unbuilt += 1;
      await resume(keyspace);
    });
    this.#builtOn = builtOn;
    this.#settledState = unbuilt === 0 ? state : undefined;
  }

  /** Upgrades the indexes that were created while older gateways could still run. */
  async #addDecodings(keyspace: Keyspace): Promise<Keyspace> {
    const { clock, directory } = this.#deps;
    const { indexVersion: version = 0, indexes = [] } = keyspace;
    if (!withDecodings({ version, indexes }, keyspace, 0)) return keyspace;
    const changed = await directory.changeCatalog(keyspace, (catalog, settings) =>
      withDecodings(catalog, settings, clock.nowMs()),
    );
    return changed ?? keyspace;
  }

  async #isBuilt(
    { tenant, storageName, indexVersion, indexes = [] }: Keyspace,
    replicas: readonly GuardedReplica[],
    known: Set<string>,
  ): Promise<boolean> {
    if (
      indexes.some(({ isReady, failure, isConverting }) => isConverting ?? (!isReady && !failure))
    )
      return false;
    const options = deadlineIn(this.#deps.clock, callTimeoutMs);
    await Promise.allSettled(
      replicas.map(async (replica) => {
        const history = historyOf(replica);
        if (known.has(history)) return;
        const { catalog, backfill } = await replica.readIndexes({ tenant, storageName }, options);
        if (catalog.version === indexVersion && !backfill) known.add(history);
      }),
    );
    return replicas.every((replica) => known.has(historyOf(replica)));
  }
}

/** Changes whenever the replica may have lost data. */
export function historyOf({ id, incarnation }: GuardedReplica): string {
  return incarnation ?? id;
}
