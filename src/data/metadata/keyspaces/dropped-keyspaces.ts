import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Loop } from '../../../base/runtime/loop.ts';
import { repeatOnDuty, type ScanDuty } from '../../../replication/gossip/scan-duty.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { keyspaceOf, type DroppedGeneration, type KeyspaceRecord } from './keyspace-record.ts';
import type { Records } from '../system/system-records.ts';

export interface DroppedKeyspacesDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly duty: Pick<ScanDuty, 'isOnDuty'>;
  readonly cluster: Cluster;
  readonly records: Records<KeyspaceRecord>;
}

interface Leftover {
  /** The key of the directory record. */
  readonly key: string;
  readonly record: KeyspaceRecord;
  readonly left: DroppedGeneration;
}

/** Exceeds `keyspaceCacheMs`. A gateway that has not seen the drop would take half-erased keys for older states. */
const removeAfterMs = 5_000;
const removeTimeoutMs = 60_000;
const sweepEveryMs = 300_000;
/**
 * How long after a drop the sweep keeps deleting rows. A gateway that has not seen the drop keeps writing for a few
 * seconds, or for as long as it cannot reach the directory.
 */
const sweepUntilAgeMs = 24 * 3_600_000;

/**
 * Deletes the rows of dropped keyspaces from every replica.
 *
 * One deletion is not enough: other gateways keep writing for a moment, and an unavailable replica keeps its rows. So
 * the directory record lists each dropped generation until a sweep succeeds on all replicas at least a day after the
 * drop.
 */
export class DroppedKeyspaces {
  readonly #deps: DroppedKeyspacesDeps;
  /** When each leftover is due for its next sweep. The interval grows with its age. */
  readonly #nextSweepMs = new Map<string, number>();
  /** Each function starts a scheduled removal, or returns the one that is running. */
  readonly #removals = new Set<() => Promise<unknown>>();

  constructor(deps: DroppedKeyspacesDeps) {
    this.#deps = deps;
  }

  /** Starts periodic sweeps. Deletion is idempotent, so several gateways may sweep concurrently. */
  start(): Loop {
    const { clock, log, duty } = this.#deps;
    const options = { clock, log, duty, name: 'dropped keyspaces', everyMs: sweepEveryMs };
    return repeatOnDuty(options, () => this.sweep(clock.nowMs() - removeAfterMs));
  }

  removeSoon(tenant: string, storageName: string): void {
    let running: Promise<unknown> | undefined;
    const start = (): Promise<unknown> => {
      cancel();
      return (running ??= this.remove(tenant, storageName).finally(() =>
        this.#removals.delete(start),
      ));
    };
    const cancel = this.#deps.clock.after(removeAfterMs, () => void start());
    this.#removals.add(start);
  }

  async finishRemovals(): Promise<void> {
    await Promise.allSettled([...this.#removals].map((start) => start()));
  }

  /** Sweeps every leftover that is due. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT if the directory cannot be read. */
  async sweep(droppedByMs = Infinity): Promise<void> {
    const rows = await this.#deps.records.list('');
    const leftovers = rows.flatMap(({ key, record }) =>
      record.left.map((left): Leftover => ({ key, record, left })),
    );
    const pendingNames = new Set(leftovers.map(nameOf));
    for (const name of this.#nextSweepMs.keys())
      if (!pendingNames.has(name)) this.#nextSweepMs.delete(name);
    for (const leftover of leftovers)
      if (leftover.left.droppedAtMs <= droppedByMs) await this.#sweepLeftover(leftover);
  }

  /** Deletes the keyspace's rows from all replicas, in bounded batches. Returns false if any replica failed. */
  async remove(tenant: string, storageName: string): Promise<boolean> {
    const { clock, cluster, log } = this.#deps;
    const options = deadlineIn(clock, removeTimeoutMs);
    const removals = cluster.replicas.map(async (replica) => {
      try {
        await replica.deleteKeyspace({ tenant, storageName }, options);
        return true;
      } catch (error) {
        const fields = { error, replica: replica.id, tenant, storageName };
        log.warn(fields, 'failed to delete rows of a dropped keyspace, will retry');
        return false;
      }
    });
    return (await Promise.all(removals)).every((isDone) => isDone);
  }

  async #sweepLeftover(leftover: Leftover): Promise<void> {
    const { clock, records } = this.#deps;
    const { key, record, left } = leftover;
    const startMs = clock.nowMs();
    if (startMs < (this.#nextSweepMs.get(nameOf(leftover)) ?? 0)) return;
    const slash = key.indexOf('/');
    const [tenant, name] = [key.slice(0, slash), key.slice(slash + 1)];
    for (
      let generation = left.from ?? left.generation;
      generation <= left.generation;
      generation += 1
    ) {
      const { storageName } = keyspaceOf(tenant, name, { ...record, generation });
      if (!(await this.remove(tenant, storageName))) return;
    }
    const ageMs = startMs - left.droppedAtMs;
    this.#nextSweepMs.set(nameOf(leftover), startMs + ageMs / 4);
    if (ageMs < sweepUntilAgeMs) return;
    await records.change(key, (before) => {
      const remaining = before?.left.filter(
        ({ generation, from }) => generation !== left.generation || from !== left.from,
      );
      return before && remaining ? { ...before, left: remaining } : undefined;
    });
  }
}

function nameOf({ key, left }: Leftover): string {
  return `${key}@${left.generation}`;
}
