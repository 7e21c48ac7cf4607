import type { Cell } from '../../causality/cell.ts';
import { deletedAtMs } from '../../causality/deleted-at.ts';
import { withoutReplacedByChosen } from '../../paxos/proposer.ts';
import type { Tombstone } from '../../replica/digest-source.ts';
import type { CallOptions, CellRef, Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { joinInto } from '../join-into.ts';
import { refIn, type RepairKeyspace } from './repair-keyspace.ts';

export interface ReaperDeps {
  readonly clock: Clock;
  readonly metrics: Metrics;
  /**
   * Minimum age of a tombstone before it is purged. It must outlast anything that can carry older state: a hint, a
   * repair, a statement in a frozen server or a lagging clock.
   */
  readonly graceMs: number;
  /** Returns true if a hint for the key exists or cannot be ruled out. */
  readonly hasHint: (ref: CellRef) => Promise<boolean>;
  /** Returns true if the cell must be kept although it is dead. It is called after the cell has been read. */
  readonly isNeeded?: (ref: CellRef, cell: Cell) => Promise<boolean>;
  /** Returns true if the replica is neither down nor under repair, and the keyspace is not moving. */
  readonly isHealthy: (replica: Replica, keyspace: RepairKeyspace) => boolean;
}

export interface ReapResult {
  readonly collected: number;
  /** Tombstones that were examined but cannot be purged yet. */
  readonly kept: number;
}

const callTimeoutMs = 10_000;
const pageKeys = keysAtOnce(256);
/** How long the outcome of an idempotent write is retained for retries. */
const outcomeRetentionMs = 10 * 60 * 1_000;

/**
 * Purges keys that hold only tombstones, once the grace period has passed, all N primaries hold an identical cell and
 * no hint for the key exists.
 *
 * Invariant: when a tombstone is purged, no primary holds the deleted value and nothing in flight carries it. If only
 * some primaries purge it, the next repair restores it and it is purged again.
 */
export class TombstoneReaper {
  readonly #deps: ReaperDeps;

  constructor(deps: ReaperDeps) {
    this.#deps = deps;
  }

  /** Purges all eligible keys of a keyspace. Rejects if a replica cannot list its tombstones. */
  async reap(keyspace: RepairKeyspace): Promise<ReapResult> {
    const result = { collected: 0, kept: 0 };
    for (const replica of firstPrimaries(keyspace)) {
      if (!this.#deps.isHealthy(replica, keyspace)) continue;
      for await (const page of this.#listTombstones(keyspace, replica)) {
        const owned = page.filter(
          ({ key }) => keyspace.primariesOf(keyspace.partitionOf(key))[0] === replica,
        );
        const outcomes = await Promise.all(
          owned.map((tombstone) => this.#collect(keyspace, tombstone)),
        );
        const collected = outcomes.filter(Boolean).length;
        result.collected += collected;
        result.kept += owned.length - collected;
      }
    }
    this.#deps.metrics.tombstones.inc({ result: 'collected' }, result.collected);
    this.#deps.metrics.tombstones.inc({ result: 'kept' }, result.kept);
    return result;
  }

  /** Returns the time, in Unix ms, by which a cell must have died to be purged now. */
  purgesUpToMs({ extraGraceMs = 0 }: RepairKeyspace): number {
    return this.#deps.clock.nowMs() - this.#deps.graceMs - extraGraceMs;
  }

  async *#listTombstones(
    keyspace: RepairKeyspace,
    replica: Replica,
  ): AsyncGenerator<readonly Tombstone[]> {
    const { tenant, storageName } = keyspace;
    const request = { tenant, storageName, beforeMs: this.purgesUpToMs(keyspace), limit: pageKeys };
    for (let after: Tombstone | undefined; ;) {
      const page = await replica.listTombstones({ ...request, after }, this.#callOptions());
      if (page.length > 0) yield page;
      if (page.length < pageKeys) return;
      after = page.at(-1);
    }
  }

  /** Returns true if all primaries purged the key. */
  async #collect(keyspace: RepairKeyspace, { key }: Tombstone): Promise<boolean> {
    const ref = refIn(keyspace, key);
    const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
    if (!primaries.every((replica) => this.#deps.isHealthy(replica, keyspace))) return false;
    try {
      const options = this.#callOptions();
      const states = await Promise.all(primaries.map((replica) => replica.read(ref, options)));
      const [first] = states;
      if (!first || states.some(({ digest }) => digest !== first.digest)) return false;
      if (!states.every(({ cell }) => this.#canPurge(keyspace, cell))) return false;
      if ((await this.#deps.isNeeded?.(ref, first.cell)) || (await this.#deps.hasHint(ref)))
        return false;
      const cell = withoutReplacedByChosen(first.cell, { isChosen: true });
      if (cell !== first.cell) {
        // After a partial purge, a new consensus version would displace the register without hiding these versions.
        // They go first, and the tombstone in a later pass, when no repair can still carry them.
        const request = { ref, cell, convergence: keyspace.convergence, guess: first };
        await Promise.all(primaries.map((replica) => joinInto(replica, request, options)));
        return false;
      }
      const collected = await Promise.all(
        primaries.map((replica) => replica.collect(ref, first.digest, options)),
      );
      return collected.every(Boolean);
    } catch {
      // A partial purge is harmless: repair restores the tombstone and a later pass retries.
      return false;
    }
  }

  #canPurge(keyspace: RepairKeyspace, cell: Cell): boolean {
    const nowMs = this.#deps.clock.nowMs();
    const atMs = deletedAtMs(cell);
    if (atMs === undefined || atMs > this.purgesUpToMs(keyspace)) return false;
    const outcomes = [...(cell.outcomes?.values() ?? [])];
    // A fenced write can arrive at any time, so its key is never purged.
    return outcomes.every(
      ({ atUs, settlement }) =>
        settlement?.stage !== 'fenced' && atUs / 1_000 < nowMs - outcomeRetentionMs,
    );
  }

  #callOptions(): CallOptions {
    return deadlineIn(this.#deps.clock, callTimeoutMs);
  }
}

function firstPrimaries(keyspace: RepairKeyspace): ReadonlySet<Replica> {
  const partitions = Array.from({ length: keyspace.partitions }, (_, partition) => partition);
  return new Set(partitions.flatMap((partition) => keyspace.primariesOf(partition).slice(0, 1)));
}
