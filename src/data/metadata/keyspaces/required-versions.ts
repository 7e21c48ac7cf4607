import { LRUCache } from 'lru-cache';
import { createLwwCell, lastWriteWins } from '../../../replication/causality/convergence.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { cannot, StoreError } from '../../../base/errors.ts';
import type { CellRef } from '../../../replication/replica/cell-ref.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Keyspace } from './keyspace.ts';

const timeoutMs = 5_000;
const maxConcurrentKeyspaces = 8;
/** Must be less than `keyspaceCacheMs`, which a push waits after it has stored a version. */
const recheckMs = 1_000;

/**
 * Stores on every member the oldest version of a keyspace's record under which a gateway may write.
 *
 * Three replicas hold the record itself, and a gateway that cannot reach them keeps using its copy. It can write only
 * through a member, and so learns here that the copy no longer protects the model's fields.
 */
export class RequiredVersions {
  readonly #clock: Deps['clock'];
  readonly #cluster: Cluster;
  readonly #known = new LRUCache<string, { version: number; readMs: number }>({
    maxSize: 10_000,
    sizeCalculation: () => 1,
  });

  constructor({ clock }: Pick<Deps, 'clock'>, cluster: Cluster) {
    this.#clock = clock;
    this.#cluster = cluster;
  }

  /** Throws QUORUM_UNAVAILABLE unless all these members store the keyspace's version. */
  async store(keyspace: Keyspace, members = this.#cluster.members): Promise<void> {
    const dot = { actor: 'directory', counter: keyspace.version ?? 1 };
    const cell = createLwwCell({ dot, writeId: dot.actor, writtenAtUs: 0, value: 'true' });
    const next = { cell, stamp: lastWriteWins.stampOf(cell) };
    const options = deadlineIn(this.#clock, timeoutMs);
    const storing = members.map((member) =>
      member.keepNewest(refOf(keyspace), next, options).catch(() => {
        throw new StoreError('QUORUM_UNAVAILABLE', `Replica "${member.id}" does not respond.`);
      }),
    );
    await Promise.all(storing);
  }

  /**
   * Gives members that are new or have lost data the current versions of all models, before they respond to `check`.
   * These may be later than a push has required, which only refuses more writes.
   */
  async install(keyspaces: readonly Keyspace[], members: readonly GuardedReplica[]): Promise<void> {
    const changed = keyspaces.filter(({ model, version = 1 }) => model && version > 1);
    await forEachLimited(changed, maxConcurrentKeyspaces, (one) => this.store(one, members));
  }

  /** Throws QUORUM_UNAVAILABLE if a later version is required, or if no member responds. */
  async check(keyspace: Keyspace, deadlineMs: number): Promise<void> {
    const ref = refOf(keyspace);
    const readMs = this.#clock.monotonicMs();
    if (readMs - (this.#known.get(ref.key)?.readMs ?? -Infinity) > recheckMs) {
      const { members, joining, topology } = this.#cluster;
      // A new member gets the versions during FILL. One that has lost data refuses reads until it has them.
      const unfilled = topology.move?.stage === 'FILL' ? joining : [];
      const filled = members.filter((member) => !unfilled.includes(member));
      const reading = filled.map(async (member) => {
        const { cell } = await member.read(ref, { deadlineMs });
        const stored = cell.siblings[0]?.dot.counter ?? 0;
        const version = Math.max(stored, this.#known.get(ref.key)?.version ?? 0);
        this.#known.set(ref.key, { version, readMs });
      });
      await Promise.any(reading).catch(() => {
        throw unavailable(keyspace, 'no replica responds');
      });
    }
    if ((this.#known.get(ref.key)?.version ?? 0) > (keyspace.version ?? 0))
      throw unavailable(
        keyspace,
        'its model has changed, and this gateway cannot load the new one',
      );
  }
}

function refOf({ tenant, storageName }: Keyspace): CellRef {
  return { tenant: '$system', storageName: 'required-versions', key: `${tenant}/${storageName}` };
}

function unavailable({ name }: Keyspace, reason: string): StoreError {
  const message = cannot('write to', name, `${reason}. Retry later, or at another gateway.`);
  return new StoreError('QUORUM_UNAVAILABLE', message, { required: 1, alive: 0 });
}
