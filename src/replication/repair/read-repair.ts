import { emptyCell, type Cell } from '../causality/cell.ts';
import { digestOf } from '../causality/cell-codec.ts';
import type { Convergence } from '../causality/convergence.ts';
import { refName } from '../replica/cell-ref.ts';
import type { CellRef, CellStore, StoredCell } from '../replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import { Slots } from '../../base/runtime/slots.ts';
import { ComparisonBudget } from './comparison-budget.ts';
import type { JoinOutcome } from './join-into.ts';
import { joinInTurn } from './join-queue.ts';
import { AbandonedPromises, type RunRound } from './abandoned-promises.ts';
import { needFullRead } from '../causality/trimmed-cell.ts';

export interface ReplicaCopy {
  readonly store: CellStore & { readonly id: string };
  readonly stored: StoredCell;
}

export interface RepairDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Maximum keys per second compared with replicas that a read did not need. Default: 100. */
  readonly comparedPerSecond?: number | undefined;
}

export interface RepairRequest {
  readonly ref: CellRef;
  readonly convergence: Convergence;
  readonly settle?: RunRound;
}

export interface DivergentKey {
  readonly request: RepairRequest;
  readonly copies: readonly ReplicaCopy[];
}

const maxInFlightRepairs = 1_000;
const repairTimeoutMs = 5_000;

export function converge(
  copies: readonly ReplicaCopy[],
  { join }: Convergence,
): { cell: Cell; digest: bigint; behind: readonly ReplicaCopy[] } {
  const [first] = copies;
  if (first && copies.every(({ stored }) => stored.digest === first.stored.digest))
    return { cell: first.stored.cell, digest: first.stored.digest, behind: [] };
  const cell = copies.reduce((state, { stored }) => join(state, stored.cell), emptyCell);
  const digest = digestOf(cell);
  return { cell, digest, behind: copies.filter(({ stored }) => stored.digest !== digest) };
}

/** Reads the trimmed copies again, and leaves out those that fail. */
async function readInFull(
  ref: CellRef,
  copies: readonly ReplicaCopy[],
  deadlineMs: number,
): Promise<readonly ReplicaCopy[]> {
  const reads = copies.map(async ({ store, stored }) => ({
    store,
    stored: stored.cell.isTrimmed ? await store.read(ref, { deadlineMs }) : stored,
  }));
  return (await Promise.all(reads.map((read) => read.catch(() => [])))).flat();
}

/**
 * Repairs, in the background, replicas that a read found to be stale.
 *
 * Repairs beyond `maxInFlightRepairs` are dropped and counted. A later read or anti-entropy finds those keys again.
 */
export class ReadRepair {
  readonly comparisonBudget: ComparisonBudget;
  readonly #deps: RepairDeps;
  readonly #abandonedPromises: AbandonedPromises;
  readonly #inFlight = new Slots<Promise<void>>();

  constructor(deps: RepairDeps) {
    this.#deps = deps;
    this.comparisonBudget = new ComparisonBudget(deps.clock, deps.comparedPerSecond);
    this.#abandonedPromises = new AbandonedPromises(deps);
  }

  /** Waits for all responses to a read, then merges the result into the stale replicas. */
  schedule(request: RepairRequest, responses: Promise<readonly ReplicaCopy[]>): void {
    this.#runInBackground(async () => this.#repair(request, await responses));
  }

  /**
   * Repairs several keys sequentially, as one job. They share one deadline, because repairing from an old read could
   * resurrect data that has since been deleted and purged.
   */
  scheduleMany(find: () => Promise<readonly DivergentKey[]>): void {
    const deadlineMs = this.#deps.clock.monotonicMs() + repairTimeoutMs;
    this.#runInBackground(async () => {
      for (const { request, copies } of await find())
        await this.#repair(request, copies, deadlineMs);
    });
  }

  async idle(): Promise<void> {
    while (this.#inFlight.size > 0) await Promise.allSettled(this.#inFlight);
  }

  #runInBackground(work: () => Promise<void>): void {
    if (this.#inFlight.size >= maxInFlightRepairs) {
      this.#deps.metrics.repairs.inc({ kind: 'background', result: 'dropped' });
      return;
    }
    const repair = work().catch((error: unknown) => {
      const message = 'background repair failed; a later read will retry it';
      this.#deps.log.debug({ error }, message);
    });
    const slot = this.#inFlight.add(repair);
    void repair.then(() => this.#inFlight.remove(slot));
  }

  async #repair(
    request: RepairRequest,
    copies: readonly ReplicaCopy[],
    deadlineMs = this.#deps.clock.monotonicMs() + repairTimeoutMs,
  ): Promise<void> {
    if (this.#deps.clock.monotonicMs() >= deadlineMs) return;
    const whole = needFullRead(copies) ? await readInFull(request.ref, copies, deadlineMs) : copies;
    const { cell, behind } = converge(whole, request.convergence);
    const job = { ...request, cell, deadlineMs };
    await Promise.all(behind.map((copy) => this.#repairReplica(copy, job)));
  }

  async #repairReplica(
    { store, stored }: ReplicaCopy,
    job: RepairRequest & { cell: Cell; deadlineMs: number },
  ): Promise<void> {
    const { clock, metrics } = this.#deps;
    const { ref, convergence, cell, settle } = job;
    const join = (guess?: StoredCell): Promise<JoinOutcome | undefined> => {
      const deadlineMs = guess ? job.deadlineMs : clock.monotonicMs() + repairTimeoutMs;
      const request = { ref, convergence, cell, ...(guess ? { guess } : {}) };
      return joinInTurn(clock, store, request, { deadlineMs }).catch(() => undefined);
    };
    const outcome = await join(stored);
    metrics.repairs.inc({ kind: 'background', result: outcome?.status ?? 'failed' });
    if (outcome?.status !== 'refused' || !settle) return;
    const name = refName(ref);
    await this.#abandonedPromises.watch({ name, promised: outcome.promised, retry: join, settle });
  }
}
