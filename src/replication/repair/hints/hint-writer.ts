import { digestOf, encodeCell } from '../../causality/cell-codec.ts';
import type { Cell } from '../../causality/cell.ts';
import type { Convergence } from '../../causality/convergence.ts';
import type { CellRef } from '../../replica/cell-ref.ts';
import type { HintStore } from '../../replica/hint-store.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { SlotMap, Slots } from '../../../base/runtime/slots.ts';
import type { HintStats } from './hint-stats.ts';
import { untilDelivered, type HintSettings } from './hint-settings.ts';

export type HintHolder = Pick<HintStore, 'putHint'> & { readonly id: string };

export interface MissedWrite {
  readonly target: string;
  readonly ref: CellRef;
  readonly cell: Cell;
  readonly convergence: Convergence;
  readonly epoch: number;
  /** True if the hint counts as an acknowledgement. Such a hint never expires. */
  readonly counts?: true;
}

export interface HintWriterDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly stats: HintStats;
  readonly settings: HintSettings;
}

const maxInFlightHints = 10_000;
/** Timeout for each holder. */
const putTimeoutMs = 2_000;

/**
 * Stores hints for writes that a replica missed.
 *
 * A hint is dropped, and counted in the metrics, if every holder is at `maxHints` or `maxBytes`, or if
 * `maxInFlightHints` are already being stored. Read repair and anti-entropy recover such writes.
 */
export class HintWriter {
  readonly #deps: HintWriterDeps;
  /** Deduplicates concurrent puts, so that writes merged into one cell leave one hint. */
  readonly #pendingPuts = new SlotMap<Promise<void>>();
  readonly #inFlight = new Slots<Promise<unknown>>();

  constructor(deps: HintWriterDeps) {
    this.#deps = deps;
  }

  get isEnabled(): boolean {
    return this.#deps.settings.enabled;
  }

  /** Tries each holder in order. Returns the one that stored the hint, or undefined if none did. */
  async store(
    missed: MissedWrite,
    holders: readonly HintHolder[],
  ): Promise<HintHolder | undefined> {
    for (const holder of holders) {
      try {
        await this.storeAt(holder, missed);
        return holder;
      } catch (error) {
        this.#deps.log.debug({ error, holder: holder.id }, 'cannot store hint on this replica');
      }
    }
    this.#deps.metrics.hints.inc({ result: 'dropped' });
    return undefined;
  }

  /** Stores the hint on `holder`. Rejects with a `ReplicaError`, or with a plain `Error` if a limit is reached. */
  storeAt(holder: HintHolder, missed: MissedWrite, deadlineMs = Infinity): Promise<void> {
    const { target, ref, cell, counts = false } = missed;
    const identity = [holder.id, target, ref.tenant, ref.storageName, ref.key];
    const name = [...identity, digestOf(cell), counts].join('\0');
    const pending = this.#pendingPuts.get(name);
    if (pending) return pending;
    const put = this.#put(holder, missed, deadlineMs).finally(() => this.#pendingPuts.delete(name));
    this.#pendingPuts.set(name, put);
    return put;
  }

  /** Registers a write or hint that `idle` should wait for. */
  track(work: Promise<unknown>): void {
    const end = (): void => this.#inFlight.remove(slot);
    const slot = this.#inFlight.add(work.then(end, end));
  }

  /** Resolves when all tracked work has finished, or after `timeoutMs`. */
  async idle(timeoutMs: number): Promise<void> {
    const { clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (this.#inFlight.size > 0 && clock.monotonicMs() < deadlineMs)
      await withDeadline(clock, Promise.all(this.#inFlight), deadlineMs);
  }

  async #put(holder: HintHolder, missed: MissedWrite, deadlineMs: number): Promise<void> {
    const { clock, stats, metrics, settings } = this.#deps;
    const { target, ref, cell, convergence, epoch, counts } = missed;
    const { siblings, context, outcomes } = encodeCell(cell);
    const bytes = Buffer.byteLength(siblings) + context.length + outcomes.length;
    const totals = stats.totalsAt(holder.id);
    const isFull = totals.hints >= settings.maxHints || totals.bytes + bytes > settings.maxBytes;
    if (isFull || this.#pendingPuts.size >= maxInFlightHints) throw new Error('hint limit reached');
    const stamp = convergence.stampOf(cell);
    const ttlMs = counts ? untilDelivered : settings.expireMs;
    await holder.putHint(
      { target, ref, cell, stamp, epoch, ttlMs, counts },
      { deadlineMs: Math.min(clock.monotonicMs() + putTimeoutMs, deadlineMs) },
    );
    stats.recordHint(holder.id, target, bytes);
    metrics.hints.inc({ result: 'kept' });
  }
}
