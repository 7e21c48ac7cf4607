import type { Topology } from '../../../../replication/placement/membership.ts';
import { intentPages } from '../../../../replication/replica/intent-source.ts';
import type { CellRef } from '../../../../replication/replica/replica.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../../base/runtime/deadline.ts';
import type { Cluster } from '../../../metadata/cluster/cluster.ts';
import { recordKeyspaceName } from '../transaction-records.ts';

const listTimeoutMs = 5_000;

/** The IDs of the transactions that have an intent, or undefined if they cannot be determined. */
type Unfinished = ReadonlySet<string> | undefined;

/**
 * Keeps the tombstone reaper from purging the record of a transaction that still has an intent. Without its record, a
 * committed transaction would be aborted on its remaining keys.
 */
export class RecordGuard {
  readonly #clock: Clock;
  readonly #cluster: Cluster;
  #running: Promise<Unfinished> = Promise.resolve(undefined);
  #next: Promise<Unfinished> | undefined;

  constructor({ clock, cluster }: { readonly clock: Clock; readonly cluster: Cluster }) {
    this.#clock = clock;
    this.#cluster = cluster;
  }

  /**
   * Returns true if the cell is a transaction's record that an intent may still need. Call it after reading the record:
   * an attempt that commits later changes the record's digest, which fails the purge.
   */
  async isNeeded({ tenant, storageName, key }: CellRef): Promise<boolean> {
    if (tenant !== '$system' || storageName !== recordKeyspaceName) return false;
    return (await this.#nextListing())?.has(key) ?? true;
  }

  /** Concurrent callers share a listing, but never one that started before their call. */
  #nextListing(): Promise<Unfinished> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return (this.#running = this.#list().catch(() => undefined));
    });
    return this.#next;
  }

  /**
   * During a move, an intent can pass from a replica that is listed later to one that was listed earlier. Within an
   * epoch it passes only once, so a second listing finds it.
   */
  async #list(): Promise<Unfinished> {
    const { epoch, move } = this.#cluster.topology;
    if (!this.#isStable({ epoch, move })) return undefined;
    const transactions = new Set<string>();
    const callOptions = () => deadlineIn(this.#clock, listTimeoutMs);
    const listAll = () =>
      Promise.all(
        this.#cluster.members.map(async (member) => {
          for await (const page of intentPages(member, callOptions))
            for (const { transaction } of page) transactions.add(transaction);
        }),
      );
    await listAll();
    if (move) await listAll();
    return this.#isStable({ epoch, move }) ? transactions : undefined;
  }

  #isStable({ epoch, move }: Pick<Topology, 'epoch' | 'move'>): boolean {
    const { topology, members, unconfigured } = this.#cluster;
    const areAllUp = unconfigured.length === 0 && members.every(({ state }) => state === 'UP');
    return areAllUp && topology.epoch === epoch && topology.move === move;
  }
}
