import {
  hasCell,
  ReplicaError,
  type BriefCell,
  type CellRef,
  type ReadOptions,
  type StoredCell,
} from '../../replica/replica.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import { hedgeLimits, minTimerMs, type Hedging } from '../hedging.ts';
import type { Target } from '../plan.ts';

/** With less time than this before the deadline, no further call is sent. */
const minRemainingMs = 20;
/** From this many keys on, even small cells add up to more than their digests. */
const manyKeys = 8;
const spareRoundTrips = 10;

interface FullRead {
  readonly target: Target;
  readonly sentMs: number;
  readonly response: Promise<readonly StoredCell[]>;
}

/**
 * Reads full cells from the first replica and digests from the others, so that a large value is transferred once
 * instead of N times, as in Cassandra. A few small cells are sent in full, because the statement and the row cost as
 * much as the cell.
 *
 * A digest counts as a response only once a full cell with that digest has arrived. If the full read differs, fails or
 * is slow, the cell is fetched from the replica that sent the digest. Callers therefore see only full cells.
 */
export class DigestRead {
  readonly #deps: { readonly clock: Clock; readonly hedging: Hedging };
  readonly #refs: readonly CellRef[];
  readonly #options: ReadOptions;
  #fullRead: FullRead | undefined;
  /** The result of the full read, or undefined if it failed or is due to be hedged. */
  #timelyCells: Promise<readonly StoredCell[] | undefined> | undefined;

  constructor(
    deps: { readonly clock: Clock; readonly hedging: Hedging },
    refs: readonly CellRef[],
    options: ReadOptions,
  ) {
    this.#deps = deps;
    this.#refs = refs;
    this.#options = options;
  }

  /** Returns the replica's cells in the order of `refs`. */
  read(target: Target): Promise<readonly StoredCell[]> {
    const fullRead = this.#fullRead;
    if (!fullRead) return this.#readFull(target);
    return target.replica
      .readDigests(this.#refs, { ...this.#options, omitsAll: this.#prefersDigests(target) })
      .then((responses) =>
        responses.every(hasCell) ? responses : this.#complete(target, responses, fullRead),
      );
  }

  readOne(target: Target): Promise<StoredCell> {
    const fullRead = this.#fullRead;
    if (!fullRead) return this.#readFull(target).then(single);
    return target.replica.readDigests(this.#refs, this.#options).then((responses) => {
      const response = single(responses);
      return hasCell(response)
        ? response
        : this.#complete(target, responses, fullRead).then(single);
    });
  }

  /** A digest that differs costs further round trips, which must be short and fit well before the deadline. */
  #prefersDigests({ replica, isRemote }: Target): boolean {
    if (isRemote || this.#refs.length < manyKeys) return false;
    const leftMs = this.#options.deadlineMs - this.#deps.clock.monotonicMs();
    return leftMs >= spareRoundTrips * Math.max(minRemainingMs, replica.latencyMs ?? 0);
  }

  #readFull(target: Target): FullRead['response'] {
    const sentMs = this.#deps.clock.monotonicMs();
    const response = target.replica.readMany(this.#refs, this.#options);
    this.#fullRead = { target, sentMs, response };
    return response;
  }

  async #complete(
    { replica }: Target,
    responses: readonly BriefCell[],
    fullRead: FullRead,
  ): Promise<readonly StoredCell[]> {
    this.#timelyCells ??= this.#waitUntilHedge(fullRead);
    const fullCells = await this.#timelyCells;
    const cells = responses.map((response, index): StoredCell | undefined => {
      if (hasCell(response)) return response;
      const same = fullCells?.[index];
      return same?.digest === response.digest ? { cell: same.cell, ...response } : undefined;
    });
    const missing = this.#refs.filter((_, index) => cells[index] === undefined);
    if (missing.length === 0) return cells.filter((cell) => cell !== undefined);
    const { deadlineMs } = this.#options;
    // The call would time out, and a healthy replica would be marked as suspect.
    if (deadlineMs - this.#deps.clock.monotonicMs() < minRemainingMs)
      throw new ReplicaError('TIMEOUT', 'no time left to fetch the full cell', false);
    const more = (await replica.readMany(missing, { deadlineMs })).values();
    return cells.flatMap((cell) => cell ?? more.next().value ?? []);
  }

  #waitUntilHedge({
    target,
    sentMs,
    response,
  }: FullRead): Promise<readonly StoredCell[] | undefined> {
    const { clock, hedging } = this.#deps;
    const hedge = hedging.forCall('read');
    const { deadlineMs } = this.#options;
    // Measure from the first digest response, because under load all replicas are equally late.
    const nowMs = clock.monotonicMs();
    const forceAfterMs = nowMs - sentMs + Math.min(hedgeLimits.silenceMs, (deadlineMs - nowMs) / 2);
    return new Promise((resolve) => {
      const schedule = (waitedMs: number): Cancel =>
        clock.after(Math.max(minTimerMs, sentMs + waitedMs - clock.monotonicMs()), check);
      const check = (): void => {
        if (hedge.allows(target, sentMs, forceAfterMs)) resolve(undefined);
        else cancel = schedule(forceAfterMs);
      };
      let cancel = schedule(Math.min(hedge.delayMs(target), forceAfterMs));
      const finish = (cells?: readonly StoredCell[]): void => {
        cancel();
        resolve(cells);
      };
      response.then(finish, () => finish());
    });
  }
}

function single<T>([first]: readonly T[]): T {
  if (first === undefined) throw new Error('Expected one cell for a single-key read; got none.');
  return first;
}
