import { pastOf } from '../../../replication/causality/cell.ts';
import { includes } from '../../../replication/causality/version-vector.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import type {
  Change,
  ChangePage,
  ChangePosition,
} from '../../../replication/replica/change-source.ts';

export type LogItem =
  | { readonly kind: 'change'; readonly change: Change }
  /** The end of a window. `windowStart` is the number of the window's first read. */
  | { readonly kind: 'end'; readonly position: ChangePosition; readonly windowStart: number }
  | { readonly kind: 'gap'; readonly reason: string; readonly position: ChangePosition };

export function toLogItems(page: ChangePage, window: number): readonly LogItem[] {
  if (page.kind === 'gap') return [{ kind: 'gap', reason: page.reason, position: page.position }];
  const items: LogItem[] = page.changes.map((change) => ({ kind: 'change', change }));
  if (!page.more) items.push({ kind: 'end', position: page.position, windowStart: window });
  return items;
}

export interface ReleasedItem {
  readonly replica: string;
  readonly item: LogItem;
  /**
   * True if the change is released ahead of its log order, so the replica's position has not reached it. It is released
   * again in order.
   */
  readonly early: boolean;
}

interface Batch {
  readonly items: readonly LogItem[];
  /** For each replica, the number of the read that must finish before this batch is released. */
  readonly needs: Map<string, number>;
}

interface PendingChange {
  readonly replica: string;
  readonly change: Change;
  releasedEarly: boolean;
}

/**
 * Merges the replicas' logs so that no change is delivered before one that it replaced.
 *
 * Each log is ordered, but the logs are read concurrently. Suppose v2 replaced v1, B's log has only v2, and v1 is in
 * A's log. If B is read first, v1 is later dropped as outdated and never delivered. But v1 was committed at A before
 * any write could replace it. So a page from B waits until the other live holders of its keys have finished a read that
 * started after the page arrived. Each change on the page then first releases the pending changes that it replaced.
 *
 * The class uses read numbers instead of a clock. The caller reports failed or slow replicas with `stopWaitingFor`.
 */
export class CausalOrder {
  readonly #queues = new Map<string, Batch[]>();
  readonly #finished = new Map<string, number>();
  readonly #pendingByKey = new Map<string, PendingChange[]>();
  #draining: Promise<void> | undefined;

  /** Queues a page from `replica`, to be released after the reads in `needs` have finished. */
  offer(
    replica: string,
    batch: { readonly items: readonly LogItem[]; readonly needs: ReadonlyMap<string, number> },
  ): void {
    const queue = this.#queues.get(replica) ?? [];
    queue.push({ items: batch.items, needs: new Map(batch.needs) });
    this.#queues.set(replica, queue);
    for (const item of batch.items) if (item.kind === 'change') this.#index(replica, item.change);
  }

  /** Must be called after the read's page has been offered. */
  markReadFinished(replica: string, read: number): void {
    this.#finished.set(replica, read);
  }

  stopWaitingFor(replica: string): void {
    for (const queue of this.#queues.values()) for (const { needs } of queue) needs.delete(replica);
  }

  awaitedReplicas(): ReadonlySet<string> {
    const awaited = new Set<string>();
    for (const queue of this.#queues.values())
      for (const { needs } of queue) for (const replica of needs.keys()) awaited.add(replica);
    return awaited;
  }

  /** Releases every item that is ready, in causal order. If `release` returns a promise, all later items wait for it. */
  drain(release: (released: ReleasedItem) => unknown): Promise<void> | undefined {
    if (this.#draining) return this.#draining;
    const items = this.#readyItems();
    const work = (): Promise<unknown> | undefined => {
      for (let next = items.next(); !next.done; next = items.next()) {
        const waiting = release(next.value);
        if (waiting instanceof Promise) return waiting;
      }
      return undefined;
    };
    const finish = async (first: Promise<unknown>): Promise<void> => {
      try {
        for (let waiting: typeof first | undefined = first; waiting; waiting = work())
          await waiting;
      } finally {
        this.#draining = undefined;
      }
    };
    const first = work();
    return (this.#draining = first && finish(first));
  }

  *#readyItems(): Generator<ReleasedItem, void> {
    for (let progress = true; progress;) {
      progress = false;
      for (const [replica, queue] of this.#queues) {
        const [batch] = queue;
        if (!batch || !this.#isReady(batch)) continue;
        queue.shift();
        for (const item of batch.items) yield* this.#withReplaced(replica, item);
        progress = true;
      }
    }
  }

  /** Lets the replica's changes be released early again, for a subscription that has just joined and missed them. */
  resetEarlyReleases(replica: string): void {
    for (const pending of this.#pendingByKey.values()) {
      for (const other of pending) if (other.replica === replica) other.releasedEarly = false;
    }
  }

  #isReady(batch: Batch): boolean {
    for (const [replica, read] of batch.needs) {
      if ((this.#finished.get(replica) ?? 0) < read) return false;
      batch.needs.delete(replica);
    }
    return true;
  }

  *#withReplaced(replica: string, item: LogItem): Generator<ReleasedItem, void> {
    if (item.kind === 'change') {
      this.#unindex(item.change);
      for (const other of this.#pendingByKey.get(refName(item.change)) ?? []) {
        if (
          other.replica === replica ||
          other.releasedEarly ||
          !isReplacedBy(other.change, item.change)
        )
          continue;
        other.releasedEarly = true;
        yield {
          replica: other.replica,
          item: { kind: 'change', change: other.change },
          early: true,
        };
      }
    }
    yield { replica, item, early: false };
  }

  #index(replica: string, change: Change): void {
    const name = refName(change);
    const pending = this.#pendingByKey.get(name);
    if (pending) pending.push({ replica, change, releasedEarly: false });
    else this.#pendingByKey.set(name, [{ replica, change, releasedEarly: false }]);
  }

  #unindex(change: Change): void {
    const name = refName(change);
    const pending = this.#pendingByKey.get(name);
    const remaining = pending?.filter((other) => other.change !== change) ?? [];
    if (remaining.length > 0) this.#pendingByKey.set(name, remaining);
    else this.#pendingByKey.delete(name);
  }
}

/** Returns whether `later` strictly dominates `earlier`. Equal states need no ordering. */
function isReplacedBy(earlier: Change, later: Change): boolean {
  const [a, b] = [pastOf(earlier.cell), pastOf(later.cell)];
  return includes(b, a) && !includes(a, b);
}
