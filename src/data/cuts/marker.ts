import type { Deps } from '../../replication/coordinator/deps.ts';
import { jobLease, type Lease } from '../../replication/replica/lease.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import { takeCut, type CutOptions } from './take-cut.ts';
import type { Caller } from '../service/store.ts';
import { positionOf, type Mark, type MarkLog } from './mark-log.ts';

export interface MarkerDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'log' | 'random' | 'gatewayId'>;
  readonly cluster: Cluster;
  readonly marks: Pick<MarkLog, 'add' | 'latest'>;
  readonly cutOptions: Omit<CutOptions, 'keyspaces'>;
}

/** The minimum time between two marks that requests cause, across all tenants and gateways. */
const requestIntervalMs = 10_000;
/** The longest time that a request waits for its mark. */
const maxWaitMs = 1_000;
/** A mark pauses writes, so a new gateway warms up before it takes one that is due. */
const catchUpAfterMs = 120_000;

/** Takes marks periodically and on request. */
export class Marker {
  readonly #deps: MarkerDeps;
  #requested: { readonly startMs: number; readonly done: Promise<void> } | undefined;

  constructor(deps: MarkerDeps) {
    this.#deps = deps;
  }

  /** Pauses writes briefly, and stores that moment. Throws if too few replicas take part. */
  async take(reason: string): Promise<Mark> {
    const { coordinator, cluster, marks, cutOptions } = this.#deps;
    // A replay checks the coverage of the keyspaces that it reads.
    const options = { ...cutOptions, keyspaces: cluster.systemKeyspaces };
    const result = await takeCut({ ...coordinator, cluster }, options);
    if (result.status === 'failed') throw new Error(`Cannot take a mark: ${result.reason}.`);
    result.cut.close();
    const mark = { ...positionOf(result.cut), reason };
    await marks.add(mark);
    return mark;
  }

  /**
   * Takes a mark every `everyMs`, on the one gateway that holds the lease. Gateways may restart more often than that,
   * so each also checks early whether a mark is due.
   */
  start(everyMs: number): Loop {
    const { coordinator, marks } = this.#deps;
    const { clock, log, gatewayId } = coordinator;
    const lease = this.#lease('marks', gatewayId, 2 * everyMs);
    const takeIfHolder = async (): Promise<void> => {
      if (await lease.acquire()) await this.take('periodic');
    };
    const options = { clock, log, name: 'marks', isSteady: true } as const;
    const periodic = repeat({ ...options, everyMs }, takeIfHolder);
    if (everyMs <= catchUpAfterMs) return periodic;
    const early = repeat({ ...options, everyMs: catchUpAfterMs }, async () => {
      const last = await marks.latest();
      if (!last || clock.nowMs() - last.atMs >= everyMs) await takeIfHolder();
      early.stop();
    });
    return { stop: () => [periodic, early].forEach((loop) => loop.stop()) };
  }

  /**
   * Tries to take a mark before an administrator's destructive request. It does nothing for other roles, and never
   * rejects. A mark pauses every tenant's writes, so requests share a rate limit.
   */
  async before({ role }: Caller, operation: string): Promise<void> {
    if (role !== 'ADMIN' && role !== 'OPERATOR') return;
    const { clock } = this.#deps.coordinator;
    const startMs = clock.monotonicMs();
    if (!this.#requested || startMs >= this.#requested.startMs + requestIntervalMs)
      this.#requested = { startMs, done: this.#takeUnlessRecent(`before ${operation}`) };
    await withTimeout(clock, this.#requested.done, this.#requested.startMs + maxWaitMs - startMs);
  }

  async #takeUnlessRecent(reason: string): Promise<void> {
    const { log, random } = this.#deps.coordinator;
    // The lease has a new owner each time and is never released, so it is granted once per interval.
    const lease = this.#lease('requested marks', random.hex(8), requestIntervalMs);
    try {
      if (await lease.acquire()) await this.take(reason);
    } catch (error) {
      log.warn({ error, reason }, 'failed to take a mark');
    }
  }

  #lease(name: string, owner: string, leaseMs: number): Lease {
    const { coordinator, cluster } = this.#deps;
    const replicas = () => cluster.members;
    return jobLease(name, { clock: coordinator.clock, owner, leaseMs, replicas });
  }
}
