import { digestOf } from '../../causality/cell-codec.ts';
import type { Cell } from '../../causality/cell.ts';
import type { CellRef } from '../../replica/cell-ref.ts';
import type { Replica } from '../../replica/replica.ts';
import { asDeletedCell, type DeadCell } from '../../replica/retirement.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { JoinOutcome } from '../join-into.ts';

type MarkTarget = Pick<Replica, 'id' | 'retire'>;

/** Pending marks for one replica, ordered by due time. */
interface MarkQueue {
  readonly replica: MarkTarget;
  readonly pending: { readonly dead: DeadCell; readonly dueMs: number }[];
}

const callTimeoutMs = 2_000;
/** Time to collect marks into a batch. One statement costs a replica about as much as ten marks. */
const batchDelayMs = 10;
/**
 * Delay before retiring an LWW deletion. A gateway with a slow clock must see the deletion's timestamp before it writes
 * the key again.
 */
export const lwwDelayMs = 2_000;
/** Kept small, because a write to any of these keys waits for the whole statement. */
const maxCellsPerStatement = 250;
/** Marks beyond this limit are dropped and left to the `Retirer`. */
const maxQueuedMarks = 20_000;

/**
 * Retires deletions as they are written (see `Retirement`).
 *
 * The writing gateway learns from the acknowledgements when a majority holds the deletion. The replica that completes
 * the majority retires it in the same swap. Replicas that acknowledged earlier are marked afterward, in batches.
 *
 * The `Retirer` handles expired cells and any deletion missed here.
 */
export class DeletionMarker {
  readonly #deps: { readonly clock: Clock; readonly metrics: Metrics };
  readonly #queues = new Map<string, MarkQueue>();
  readonly #sending = new Set<Promise<unknown>>();
  #stopped = false;

  constructor(deps: { readonly clock: Clock; readonly metrics: Metrics }) {
    this.#deps = deps;
  }

  /**
   * Starts tracking which replicas hold a deletion. Returns undefined if `cell` is not a deletion, or if `majority` is
   * omitted because the write was minted on a fallback.
   */
  track(
    ref: CellRef,
    cell: Cell,
    { majority, isTimed = false }: { majority?: number; isTimed?: boolean },
  ): PendingDeletion | undefined {
    const dead = majority === undefined ? undefined : asDeletedCell(ref, cell);
    if (!dead || majority === undefined) return undefined;
    return new PendingDeletion(dead, majority, {
      mark: (replica) => this.#add(replica, dead, isTimed ? lwwDelayMs : batchDelayMs),
      marked: () => this.#deps.metrics.tombstones.inc({ result: 'retired' }),
    });
  }

  /** Waits for marks in flight. Queued marks are left to other gateways. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#sending);
  }

  #add(replica: MarkTarget, dead: DeadCell, afterMs: number): void {
    const { clock } = this.#deps;
    const name = `${afterMs} ${replica.id}`;
    const queue = this.#queues.get(name) ?? { replica, pending: [] };
    if (queue.pending.length >= maxQueuedMarks) return;
    queue.pending.push({ dead, dueMs: clock.monotonicMs() + afterMs });
    if (this.#queues.has(name)) return;
    this.#queues.set(name, queue);
    clock.after(afterMs, () => void this.#flush(name, queue));
  }

  /** Sends one statement at a time, leaving the other connections to user requests. */
  async #flush(name: string, { replica, pending }: MarkQueue): Promise<void> {
    const { clock, metrics } = this.#deps;
    while (!this.#stopped) {
      const nowMs = clock.monotonicMs();
      const firstNotDue = pending.findIndex(({ dueMs }) => dueMs > nowMs);
      const due = pending.splice(
        0,
        Math.min(maxCellsPerStatement, firstNotDue < 0 ? Infinity : firstNotDue),
      );
      const [next] = pending;
      if (due.length === 0 && !next) break;
      if (due.length === 0 && next) {
        clock.after(next.dueMs - nowMs, () => void this.#flush(name, { replica, pending }));
        return;
      }
      const options = { deadlineMs: nowMs + callTimeoutMs };
      const marking = Promise.all(
        due.map(({ dead }) => replica.retire(dead, options).catch(() => false)),
      );
      this.#sending.add(marking);
      const marked = (await marking).filter(Boolean).length;
      this.#sending.delete(marking);
      metrics.tombstones.inc({ result: 'retired' }, marked);
    }
    this.#queues.delete(name);
  }
}

/** A deletion being replicated, and the primaries known to hold exactly that cell. */
export class PendingDeletion {
  readonly #dead: DeadCell;
  readonly #majority: number;
  readonly #marks: { readonly mark: (replica: MarkTarget) => void; readonly marked: () => void };
  readonly #holders = new Set<MarkTarget>();

  constructor(
    dead: DeadCell,
    majority: number,
    marks: { readonly mark: (replica: MarkTarget) => void; readonly marked: () => void },
  ) {
    this.#dead = dead;
    this.#majority = majority;
    this.#marks = marks;
  }

  /** Carries the epoch in which the majority is counted. */
  get ref(): CellRef {
    return this.#dead.ref;
  }

  /** The value for `JoinRequest.retiresAs`. Defined once one more holder would make a majority. */
  get retiresAs(): bigint | undefined {
    return this.#holders.size + 1 >= this.#majority ? this.#dead.digest : undefined;
  }

  /** Counts `replica` as a holder if the join left it with exactly this cell. */
  recordJoin(replica: MarkTarget, outcome: JoinOutcome): void {
    if (outcome.status !== 'joined' || digestOf(outcome.cell) !== this.#dead.digest) return;
    this.recordHolder(replica, outcome.retired);
  }

  recordHolder(replica: MarkTarget, isMarked = false): void {
    if (this.#holders.has(replica)) return;
    const before = this.#holders.size;
    this.#holders.add(replica);
    if (isMarked) this.#marks.marked();
    if (this.#holders.size < this.#majority) return;
    const unmarked = before < this.#majority ? [...this.#holders] : [replica];
    for (const holder of unmarked) if (holder !== replica || !isMarked) this.#marks.mark(holder);
  }
}
